// The types of requests and replies by their route, from those that replies.d.ts has of the catalogue.
// That file is not in git: `cargo xtask console` and `cargo xtask docs` generate it.

import type { Verbs } from "./replies.js";

/** Any record. It is only for pages that show whatever a record has, and for the console's own routes. */
export type Row = Record<string, any>;

/** A route that is not known before the program runs has loose types. */
export type Verb<V extends string> = string extends V ? V : V extends keyof Verbs ? V : never;
export type Fields<V extends string> = string extends V ? Row : V extends keyof Verbs ? Verbs[V]["fields"] : never;
export type Reply<V extends string> = string extends V ? Row : V extends keyof Verbs ? Verbs[V]["reply"] : never;

type Items<T> = T extends (infer Item extends object)[] ? Item : never;
/** A row of the list in a reply. */
export type RowOf<V extends string> = string extends V ? Row : Items<Reply<V>[keyof Reply<V>]>;

export type Task = RowOf<"queue/list">;
export type Step = Items<Reply<"queue/steps">["steps"]>;
export type Entry = Items<Reply<"queue/steps">["transcript"]>;
export type Limit = RowOf<"queue/limits">;
export type Account = RowOf<"fleet/spent">;
export type Usage = NonNullable<Task["usage"]>;

/** Sends a command, also in the name of another agent. */
export type Send = <V extends string>(verb: Verb<V>, body: Fields<V>, agent?: string) => Promise<Reply<V>>;

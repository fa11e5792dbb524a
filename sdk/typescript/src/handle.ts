// The base class of the generated methods.

import { fromApi, toApi } from "./names.js";

/** The content of a payload: any JSON, or bytes. */
// eslint-disable-next-line @typescript-eslint/no-explicit-any
export type Payload = any;

/** The reply to a command or query. */
export interface Reply {
  /** The position of the command in the log, or the position up to which a query has read. */
  index: number;
  /** Of a query: the time of its answer, in milliseconds since 1970. */
  time?: number;
}

/** What sends the calls of a handle. */
export interface Caller {
  send(machine: string, verb: string, fields: Record<string, unknown>): Promise<object>;
  /** Of a transaction: what is returned for a reply that is not there yet. */
  later?<T>(reply: Promise<T>): Promise<T>;
}

/** One page of a list if it is awaited; all rows of all pages with `for await`. */
export class Pages<Page extends Reply, Row> implements PromiseLike<Page>, AsyncIterable<Row> {
  constructor(
    private readonly load: (after?: unknown) => Promise<Page>,
    private readonly rows: string,
  ) {}

  then<A = Page, B = never>(
    done?: ((page: Page) => A | PromiseLike<A>) | null,
    failed?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    return this.load().then(done, failed);
  }

  async *[Symbol.asyncIterator](): AsyncIterator<Row> {
    let next: unknown;
    for (;;) {
      const page = (await this.load(next)) as unknown as Record<string, unknown>;
      yield* (page[this.rows] as Row[] | undefined) ?? [];
      // A journal has a next position even at its end.
      if (page.next === undefined || page.next === next) return;
      next = page.next;
    }
  }
}

/** Accepts a single value where the node takes a list. */
export function many<T extends string | number>(value: T | T[] | undefined): T[] | undefined {
  return value === undefined || Array.isArray(value) ? value : [value];
}

/** The methods of a machine. */
export abstract class Handle<C extends Caller = Caller> {
  protected abstract readonly machine: string;

  constructor(protected readonly caller: C) {}

  protected perform<R>(verb: string, fields: object): Promise<R> {
    const sent = this.caller.send(this.machine, verb, toApi(this.machine, fields));
    const reply = sent.then((answer) => fromApi<R>(this.machine, answer));
    return this.caller.later?.(reply) ?? reply;
  }

  protected pages<Page extends Reply, Row>(
    verb: string,
    rows: string,
    after: string,
    fields: object,
  ): Pages<Page, Row> {
    return new Pages((next) => this.perform(verb, next === undefined ? fields : { ...fields, [after]: next }), rows);
  }
}

// What a handler waits for without a slot: a time, a signal, or its children.

import { FailedError, FatalError } from "../errors.js";
import type { Payload } from "../handle.js";
import type { Shown } from "./recorded.js";
import type { Run } from "./run.js";
import type { Schema } from "../values/schema.js";
import type { PushOptions } from "../verbs/queue.js";

/** Options of `task.spawn`: the terms of a push, and the name of its step. */
export interface SpawnOptions extends Omit<PushOptions, "step" | "occurrence" | "fence" | "parent" | "unique"> {
  /** The name of the step. Default: the queue. Parallel branches need different names. */
  name?: string | undefined;
}

/** Options of `task.receive`. */
export interface ReceiveOptions<Body = Payload> {
  /** After this time it returns `undefined`. Default: no limit. */
  timeoutMs?: number | undefined;
  /** A Standard Schema for the body of the signal. */
  schema?: Schema<Payload, Body> | undefined;
}

/** A task that `task.spawn` has pushed. */
export class Child<Result = Payload> {
  constructor(
    /** Its number. */
    readonly id: number,
    /** The schema of its result, if its queue has one. */
    readonly schema?: Schema<Payload, Result>,
  ) {}
}

/** The results of children, in their order. */
export type Results<Children extends readonly Child[]> = { -readonly [N in keyof Children]: Children[N] extends Child<infer Result> ? Result : never };
/** The same as `Promise.allSettled` has them. */
export type Outcomes<Children extends readonly Child[]> = { -readonly [N in keyof Children]: PromiseSettledResult<Results<Children>[N]> };

/** @internal Waits for a sleep or a signal, and returns its step. */
export async function waitFor(run: Run, kind: "sleep" | "signal", name: string, ms: number | undefined): Promise<Shown> {
  const call = kind === "sleep" ? kind : "receive";
  const occurrence = run.count(kind, call, name);
  if (ms === undefined ? kind === "sleep" : typeof ms !== "number" || !Number.isFinite(ms)) throw new FatalError(`\`task.${call}\` takes a number of milliseconds, not ${ms}`);
  const since = performance.now();
  const step = (): Shown | undefined => run.recorded.find(kind, name, occurrence);
  await run.wait({
    ended: () => step()?.ended,
    // Steps of other branches may have taken a part of the time.
    terms: () => ({ [kind]: name, occurrence, forMs: ms && Math.max(Math.ceil(ms - (performance.now() - since)), 0) }),
  });
  return step()!;
}

/** @internal Waits until all children are done, or one has failed. */
export async function gather(run: Run, children: readonly Child[]): Promise<unknown[]> {
  const steps = await ends(run, children, false);
  const [first] = steps.filter(hasFailed).sort((a, b) => a.ended! - b.ended! || a.child! - b.child!);
  if (first) throw failure(first);
  return Promise.all(steps.map((step, n) => run.resultOf(step!, children[n]!.schema)));
}

/** @internal Waits until all children have ended. */
export async function gatherSettled(run: Run, children: readonly Child[]): Promise<unknown[]> {
  const steps = await ends(run, children, true);
  return Promise.allSettled(steps.map((step, n) => (step!.state === "done" ? run.resultOf(step!, children[n]!.schema) : Promise.reject(failure(step!)))));
}

async function ends(run: Run, children: readonly Child[], all: boolean): Promise<(Shown | undefined)[]> {
  run.checkOutside("gather");
  if (!Array.isArray(children) || !children.every((child) => child instanceof Child)) throw new FatalError("`task.gather` takes a list of children; await each `task.spawn` first");
  const numbers = children.map(({ id }) => id);
  const steps = (): (Shown | undefined)[] => numbers.map((child) => run.recorded.endOf(child));
  await run.wait({
    ended() {
      const known = steps();
      const failed = all ? [] : known.filter(hasFailed);
      if (failed.length) return failed.reduce((first, step) => Math.min(first, step.ended!), Infinity);
      return known.every(Boolean) ? known.reduce((last, step) => Math.max(last, step!.ended!), 0) : undefined;
    },
    terms: () => ({ children: numbers.filter((child) => !run.recorded.endOf(child)), all }),
  });
  return steps();
}

function hasFailed(step: Shown | undefined): step is Shown {
  return step !== undefined && step.state !== "done";
}

function failure({ child, name, state, reason }: Shown): FailedError {
  return new FailedError(`task ${child}, the child \`${name}\`,`, state, reason, child);
}

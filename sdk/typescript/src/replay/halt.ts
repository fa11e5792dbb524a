// How a run ends before its handler.

import { Refusal, SynodError } from "../errors.js";

/** Tells the worker that the task is parked, suspended or released already. */
export class Halted extends Error {}

/** Whether a call that failed with this error would fail in every attempt: for its content, not for its time. */
export function isFinal(error: unknown): boolean {
  if (error instanceof Refusal) return error.code !== "stale" && error.retryAfterMs === undefined;
  return !(error instanceof SynodError || (error instanceof Error && error.name === "AbortError"));
}

/** @internal A new promise each time, so that what awaits it can be collected. */
export function never(): Promise<never> {
  return new Promise(() => undefined);
}

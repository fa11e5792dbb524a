// How a cancel with a grace period reaches recorded calls of models, and calls that get no money.

import { FatalError } from "../errors.js";
import type { Scope } from "../replay/call.js";
import { isActedOn } from "../replay/machine.js";
import type { Run } from "../replay/run.js";
import { outcome } from "../replay/steps.js";

/** Waits until the cancel is an outcome, and returns its error. */
export function takeCancel(run: Run, scope: Scope): Promise<unknown> {
  scope.isRefused = true;
  const call = Object.assign(run.replay.call(scope, "step", "(model)"), { seen: 0, isShielded: false });
  return outcome(run, call).catch((error: unknown) => error);
}

/** The error for a call that gets no money. In a compensation it must not pass for the cancel. */
export async function refusal(run: Run, why: string): Promise<unknown> {
  const [{ scope }, { records }] = [run, run.replay];
  const order = records.cancel?.order ?? Infinity;
  if (run.current?.call.mustEnd || (scope.seen >= order && !scope.isRefused)) return new FatalError(why);
  const later = records.unclaimed(scope.path, (record) => isActedOn(record) && record.number! < order);
  if (!later) return takeCancel(run, scope);
  const text = `it cannot compensate, because a call before \`${later.name}\` has no step and no money (${why})`;
  return run.fail(new FatalError(`${text}; raise the budget and retry the task`));
}

/** An answer whose body throws an error. Clients would wrap an error of `fetch`, and retry. */
export function throwing(error: unknown): Response {
  return new Response(new ReadableStream({ start: (out) => out.error(error) }), {
    headers: { "content-type": "application/json" },
  });
}

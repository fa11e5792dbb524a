// How a cancel with a grace period reaches recorded calls of models, and calls that get no money.

import { FatalError } from "../errors.js";
import { type Scope, pathOf } from "../replay/call.js";
import { isActedOn } from "../replay/machine.js";
import type { Run } from "../replay/run.js";
import { outcome } from "../replay/steps.js";
import { MARK } from "../replay/turns.js";
import type { FinishUsage } from "../verbs/queue.js";

const COUNTERS = ["cost", "tokens", "seconds", "calls"] as const;

interface Payer {
  readonly hasPaid: boolean;
}

/** Waits until the cancel is an outcome, and returns its error. */
export function takeCancel(run: Run, scope: Scope): Promise<unknown> {
  scope.isRefused = true;
  const call = Object.assign(run.replay.call(scope, "step", "(model)"), { seen: 0, isShielded: false });
  return outcome(run, call).catch((error: unknown) => error);
}

/** The error for a call that gets no money. In a compensation it must not pass for the cancel. */
export async function refusal(run: Run, payer: Payer, why: string, estimate: FinishUsage = {}): Promise<unknown> {
  const [{ scope }, { records }] = [run, run.replay];
  const order = records.cancel?.order ?? Infinity;
  const call = run.current?.call;
  if (call && scope.seen <= records.resumedAt && records.resumedAt < order) {
    const lost = await unrecorded(run).catch((error: unknown) => run.fail(error as Error));
    if (lost.some((amount) => amount > 0) && !payer.hasPaid) {
      // The program would not undo such work.
      const text = `\`${call.name}\` may have had its effect before an interruption, and its repeat gets no money (${why})`;
      if (COUNTERS.some((counter, n) => estimate[counter] && estimate[counter] <= lost[n]!))
        return run.fail(new FatalError(`${text}; raise the budget and retry the task`));
      run.checks.note(`${text}; check whether you must undo it`);
    }
  }
  if (scope.isShielded) return new FatalError(why);
  const later = records.unclaimed(scope.path, (record) => isActedOn(record) && record.number! < order);
  if (!later) return takeCancel(run, scope);
  const text = `it cannot compensate, because a call before \`${later.name}\` has no step and no money (${why})`;
  return run.fail(new FatalError(`${text}; raise the budget and retry the task`));
}

/** For each counter, what the task has used beyond the records of its steps. */
async function unrecorded(run: Run): Promise<number[]> {
  const [own] = (await run.task.holder.queue.tree(run.task.id, { limit: 1 })).tasks;
  const steps = (await run.read())[0].filter(({ kind }) => kind === "step");
  return COUNTERS.map((name) => {
    // The usage of an answer is also in the record of the step around it.
    const recorded = new Map<string | undefined, number>();
    for (const { inside, usage } of steps.filter(({ digest }) => digest === MARK))
      recorded.set(inside, (recorded.get(inside) ?? 0) + (usage?.[name] ?? 0));
    for (const step of steps.filter(({ digest }) => digest !== MARK))
      recorded.set(pathOf(step), Math.max(recorded.get(pathOf(step)) ?? 0, step.usage?.[name] ?? 0));
    return [...recorded.values()].reduce((rest, amount) => rest - amount, own?.usage?.[name] ?? 0);
  });
}

/** An answer whose body throws an error. Clients would wrap an error of `fetch`, and retry. */
export function throwing(error: unknown): Response {
  return new Response(new ReadableStream({ start: (out) => out.error(error) }), {
    headers: { "content-type": "application/json" },
  });
}

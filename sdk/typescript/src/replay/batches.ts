// `task.each`: a step with one inner step for each item.
//
// All of them are counted before the first begins, so none follows the failure of another, and only failed ones run again.

import { FatalError, TaskCancelled } from "../errors.js";
import { checksum } from "./call.js";
import { type Described, copied, described } from "./failures.js";
import type { Run } from "./run.js";
import type { Step, StepOptions } from "./step.js";
import { cancelled, step } from "./steps.js";

/** Options of `task.each`. Those of a step apply to each item. */
export interface EachOptions<Item = unknown> extends Omit<StepOptions, "schema" | "digest"> {
  /** How many items are at work at the same time. Default: 1. */
  concurrency?: number | undefined;
  /** Gives an item its name. Default: its position, from 0. */
  name?: ((item: Item) => string | number) | undefined;
}

/** The result of the step around all items, if its errors are returned. */
type Settled = ({ value?: unknown } | { failure: Described })[];

/** Stands for a value as far as it is JSON. */
function digestOf(value: unknown): string | undefined {
  try {
    return `${checksum(JSON.stringify(value))}`;
  } catch {
    return undefined;
  }
}

/** @internal */
export async function each<Item>(
  run: Run,
  name: string,
  given: Iterable<Item>,
  body: (item: Item, step: Step) => unknown,
  { concurrency = 1, name: nameOf, ...terms }: EachOptions<Item>,
  settles: boolean,
): Promise<unknown[]> {
  if (typeof body !== "function" || !(concurrency >= 1))
    throw new FatalError(`\`task.each\` of \`${name}\` takes its items, a function, and a \`concurrency\` from 1`);
  const items = [...given];
  const all = async ({ scope }: Step): Promise<unknown[]> => {
    const calls = items.map((item, n) => run.call("step", "each", String(nameOf?.(item) ?? n))).entries();
    const [values, thrown] = [items.map((): unknown => undefined), new Map<number, unknown>()];
    const slot = async (): Promise<void> => {
      for (const [n, call] of calls) {
        const item = items[n] as Item;
        values[n] = await step(run, call, (own) => body(item, own), { ...terms, digest: digestOf(item) }).catch(
          (error: unknown) => void thrown.set(n, error),
        );
      }
    };
    await Promise.all(Array.from({ length: Math.min(concurrency, items.length) }, slot));
    const errors = [...thrown]
      .sort(([a], [b]) => a - b)
      .flatMap(([, one]) => (one instanceof TaskCancelled ? [] : [one]));
    // The next attempt must go on with a compensation that has failed.
    const hasFailedUndo = errors.length > 0 && scope.hasFailedUndo;
    if (errors.length < thrown.size && !hasFailedUndo) throw cancelled(run);
    if (settles && !hasFailedUndo) {
      const failure = (n: number): unknown => JSON.parse(JSON.stringify(described(thrown.get(n))));
      return values.map((value, n) => (thrown.has(n) ? { failure: failure(n) } : { value }));
    }
    // A record keeps only the first errors.
    errors.sort((a, b) => Number(b instanceof FatalError) - Number(a instanceof FatalError));
    if (errors.length) throw new AggregateError(errors, `${errors.length} of ${items.length} items have failed`);
    return values;
  };
  const outer = { shielded: terms.shielded, digest: digestOf(items) };
  const outcomes = (await step(run, run.call("step", "each", name), all, outer)) as unknown[];
  if (!settles) return outcomes;
  return (outcomes as Settled).map((one) =>
    "failure" in one
      ? { status: "rejected", reason: copied(one.failure, run.terms.errors ?? [])[0] }
      : { status: "fulfilled", value: one.value },
  );
}

// Races whose losers are withdrawn. A promise cannot be cancelled, so each call of a task runs as a branch that can be given up.

import { FatalError } from "../errors.js";
import { branchAround, inBranch } from "../transport/blocks.js";
import { Branch } from "./call.js";

/** A call of the task, or a function that makes several. */
export type Entrant = PromiseLike<unknown> | (() => unknown);

/** The position of the winner, and its result. */
export type Winner<Entrants extends readonly Entrant[]> = {
  [N in keyof Entrants]: [
    N extends `${infer Position extends number}` ? Position : number,
    Awaited<Entrants[N] extends () => infer Result ? Result : Entrants[N]>,
  ];
}[number];

const branches = new WeakMap<PromiseLike<unknown>, Branch>();

/** @internal Calls a function as a branch inside of the present one. */
export function branched<T>(call: () => T | PromiseLike<T>): Promise<T> {
  const branch = new Branch();
  const forget = branchAround()?.atDrop(branch.drop);
  const promise = inBranch(branch, async () => await call());
  // A lost lease rejects all calls of a handler, also those that it has not awaited yet. That must not end the process.
  const ended = (): unknown => branch.cleanups.size || forget?.();
  promise.then(ended, ended);
  branches.set(promise, branch);
  return promise;
}

/** @internal */
export async function first(entrants: readonly Entrant[]): Promise<[number, unknown]> {
  if (!entrants.length || !entrants.every((entrant) => typeof entrant === "function" || branches.has(entrant))) {
    throw new FatalError(
      "`task.first` takes calls of the task, or functions; write `() => …` around any other promise",
    );
  }
  const promises = entrants.map((entrant) => (typeof entrant === "function" ? branched(entrant) : entrant));
  const dropOthers = (winner?: number): void =>
    promises.forEach((promise, n) => n === winner || branches.get(promise)!.drop());
  const forget = branchAround()?.atDrop(dropOthers);
  const winner = await Promise.race(
    promises.map((promise, n) =>
      promise.then(
        () => n,
        () => n,
      ),
    ),
  );
  forget?.();
  dropOthers(winner);
  return [winner, await promises[winner]];
}

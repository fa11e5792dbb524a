// When a task gives up an exclusive key whose block has not ended normally.
//
// An error may lead to another try or attempt, which replays the block and goes on inside of it. So the key stays:
//
//   an error leaves the block ─▶ the key passes outwards with each step that ends ─▶ the program goes on: release

import { FatalError } from "../errors.js";
import { callAround } from "../transport/blocks.js";
import { type Call, type Identity, type Scope, idOf, isBookkeeping, pathOf } from "./call.js";
import type { Shown } from "./records.js";
import { advice } from "./results.js";
import type { Run } from "./run.js";
import type { Step } from "./step.js";
import { barrier } from "./timeouts.js";
import { MARK } from "./turns.js";

/** One execution of the code under a key. */
export interface Block {
  readonly hold: Shown;
  /** Its own, or the one that its key has passed to. */
  scope: Scope;
  isRunning?: boolean;
  isGivenUp?: boolean;
}

/** What the program goes on with. */
export type Next = Identity & Pick<Call, "scope" | "terms">;

const isWithin = (path = "", around?: string): boolean => !around || `${path}/`.startsWith(`${around}/`);

/** The identity of the wait that takes a released key again. */
export function renewal({ path }: Scope, { name, holdFence }: Shown): Identity {
  const inside = pathOf({ inside: path, kind: "step", name: `(again ${holdFence})`, occurrence: 1 });
  return { inside, kind: "hold", name, occurrence: 1 };
}

/** The error for a step that would begin in a block whose key is released. */
export function withoutKey(task: number, call: Identity): FatalError | undefined {
  const { lapsed } = callAround();
  if (!lapsed?.isRunning || isBookkeeping(call)) return undefined;
  return new FatalError(
    `\`${call.name}\` would run without the key \`${lapsed.hold.name}\`, because the task has left its block; ${advice(task, lapsed.hold)}`,
  );
}

/** The blocks of one run, by their fences. */
export class Keys {
  readonly blocks = new Map<number, Block>();

  constructor(private readonly run: Run) {}

  /** Gives the keys inside of a step that has ended to the scope around it. */
  passOut(call: Call): void {
    for (const [fence, hold] of this.run.replay.records.held)
      if (isWithin(hold.inside, pathOf(call)))
        this.blocks.set(
          fence,
          Object.assign(this.blocks.get(fence) ?? { hold }, { scope: call.scope, isGivenUp: true }),
        );
  }

  /** Returns the holds to release before a call, or for the waits that are open. */
  takeDue(call?: Next): Shown[] {
    const { records, waits } = this.run.replay;
    const calls = (call ? [call] : [...waits]).filter((one) => !isBookkeeping(one));
    const due = [...records.held.values()].filter((hold) => calls.some((one) => this.frees(one, hold)));
    for (const { holdFence } of due) records.release(holdFence!, records.highest + 1);
    return due;
  }

  private frees(call: Next, hold: Shown): boolean {
    const block = this.blocks.get(hold.holdFence!);
    const step = block && this.stepOf(block.scope);
    if (!block || (block.scope.path && (!step || step.branch.isDropped))) {
      // A try that takes another way would wait for its own task.
      const isOpen = this.run.replay.records.byId.get(idOf(call))?.order === undefined;
      return (
        call.kind === "hold" && call.name === hold.name && isOpen && hold.order! < this.triedAt(call.scope, hold.inside)
      );
    }
    if (!block.isGivenUp || barrier(this.stepOf(call.scope))) return false;
    // With a wait, the task may be suspended for a long time, or wait for this key.
    return call.terms ? isWithin(call.scope.path, block.scope.path) : call.scope === block.scope && !block.isRunning;
  }

  private stepOf(scope: Scope): Step | undefined {
    return scope.path ? [...this.run.steps].find((step) => step.scope === scope) : undefined;
  }

  /** The number of the newest failed try of the steps around both. */
  private triedAt(scope: Scope, path?: string): number {
    let newest = 0;
    for (let step = this.stepOf(scope); step; step = step.outer)
      if (isWithin(path, step.scope.path)) newest = Math.max(newest, step.call.lastTry?.order ?? 0);
    return newest;
  }

  /** Whether a released block is repeated for its effect, and has no results that may be outdated. */
  needsRenewal(scope: Scope, hold: Shown): boolean {
    const { byId, released, highest } = this.run.replay.records;
    const end = released.get(hold.holdFence!);
    if (!end) return false;
    if (byId.has(idOf(renewal(scope, hold)))) return true;
    const own = [...this.outcomes(scope, hold.order!, end)];
    if (own.some(({ state, digest }) => state !== "failed" && digest !== MARK)) return false;
    if (own.some(({ reopened }) => reopened)) return true;
    // Otherwise it may only be on the way to later records.
    const later = this.outcomes(scope, Math.max(end, this.triedAt(scope, scope.path)), highest + 1);
    const isWait = ({ state, kind, inside }: Shown): boolean =>
      state === "open" && kind !== "child" && isWithin(inside, scope.path);
    return Boolean(scope.path && later.next().done) && ![...byId.values()].some(isWait);
  }

  /** The records in a scope between two numbers. */
  private *outcomes(scope: Scope, after: number, before: number): Generator<Shown> {
    for (let order = after + 1; order < before; order++) {
      const record = this.run.replay.records.byOrder.get(order);
      if (record && !isBookkeeping(record) && isWithin(record.inside, scope.path)) yield record;
    }
  }
}

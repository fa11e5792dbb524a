// When a task gives up an exclusive key whose block has not ended normally.
//
// An error may lead to another try or attempt, which replays the block and goes on inside of it. So the key stays:
//
//   an error leaves the block ─▶ the key passes outwards with each step that ends ─▶ the program goes on: release

import { FatalError } from "../errors.js";
import { callAround } from "../transport/blocks.js";
import { chain, verdict } from "../values/providers.js";
import { type Call, type Identity, type Scope, idOf, isBookkeeping, pathOf } from "./call.js";
import type { Shown } from "./records.js";
import { advice } from "./results.js";
import type { Run } from "./run.js";
import type { Step } from "./step.js";
import { LINGER_MS, LOOK_MS, barrier } from "./timeouts.js";
import { MARK } from "./turns.js";

/** One execution of the code under a key. */
export interface Block {
  readonly hold: Shown;
  /** Its own, or the one that its key has passed to. */
  scope: Scope;
  isRunning?: boolean;
  isGivenUp?: boolean;
  /** The next number of an outcome when it was left. */
  end?: number;
  readonly outer?: readonly Block[];
  /** Whether it is replayed after its release. */
  isLapsed?: boolean;
  /** What the step around it has thrown. */
  error?: unknown;
  /** Its function and those of its steps, while they run. */
  readonly atWork: Set<Promise<unknown>>;
}

/** What the program goes on with. */
export type Next = Identity & Pick<Call, "scope">;

const isWithin = (path = "", around?: string): boolean => !around || `${path}/`.startsWith(`${around}/`);

/** The identity of the record which says that the timeout of a hold has ended an attempt. */
const timeoutOf = ({ order }: Shown): Identity => ({ kind: "step", name: `(timeout ${order})`, occurrence: 1 });

/** The identity of the wait that asks for a key again, after its release or a timeout. */
export function renewal({ path }: Scope, hold: Shown): Identity {
  const name = hold.holdFence ? `(again ${hold.holdFence})` : timeoutOf(hold).name;
  return {
    inside: pathOf({ inside: path, kind: "step", name, occurrence: 1 }),
    kind: "hold",
    name: hold.name,
    occurrence: 1,
  };
}

/** Delays the release of these keys while a function runs. */
export function atWork<T>(blocks: readonly Block[], body: () => T | PromiseLike<T>): Promise<T> {
  const running = new Promise<T>((done) => done(body()));
  for (const block of blocks) block.atWork.add(running);
  return running.finally(() => blocks.forEach((block) => block.atWork.delete(running)));
}

/** The blocks of one run, by their fences. */
export class Keys {
  readonly blocks = new Map<number, Block>();
  /** The holds that have timed out, by their errors. */
  readonly timeouts = new Map<unknown, Shown>();
  /** Frees the keys that are due, and returns whether the task has work again. */
  beforeSuspension?: () => boolean;
  /** The steps that have had their time to end. */
  private readonly outlasting = new Set<Step>();

  constructor(private readonly run: Run) {}

  /** Fails a step whose key is released: in a replay of its block, or in a branch that an error has left behind. */
  check(call: Call): void {
    const { run } = this;
    for (const { hold, isLapsed, isRunning, isGivenUp } of callAround().keys ?? []) {
      const text = `\`${call.name}\` would run without the key \`${hold.name}\`, because the task has left its block`;
      if (isLapsed && isRunning)
        throw new FatalError(`${text}; undo the effects of all steps since its hold, and ${advice(run.task.id, hold)}`);
      if (isGivenUp && !run.replay.records.held.has(hold.holdFence!)) throw new FatalError(text);
    }
  }

  /** Settles when nothing runs in a block any more, or leaves a warning. */
  linger(block: Block): Promise<void> {
    return this.awaitEnd(() => (block.atWork.size ? block.hold.name : undefined), block);
  }

  /** The same for the steps that go on after their timeout or the end of their block: in this block, or else under any key. */
  awaitLateSteps(block?: Block): Promise<void> {
    return this.awaitEnd(() => this.lateSteps(block)[0]?.name, block);
  }

  private lateSteps(block?: Block): Step[] {
    const hasKey = ({ blocks = [] }: Step): unknown =>
      block ? blocks.includes(block) : blocks.length || this.run.task.exclusive;
    const isLate = ({ givenUp, branch, blocks }: Step): unknown =>
      givenUp ?? (branch.isDropped && blocks?.some((one) => one.isGivenUp ?? (!block && one.isRunning)));
    return [...this.run.bodies.values()].filter((step) => isLate(step) && hasKey(step) && !this.outlasting.has(step));
  }

  private async awaitEnd(running: () => string | undefined, block?: Block): Promise<void> {
    const [{ checks, task }, end] = [this.run, performance.now() + LINGER_MS];
    while (running() && performance.now() < end) await new Promise((done) => setTimeout(done, LOOK_MS));
    if (!running() || task.lost) return;
    checks.note(`\`${running()}\` was still running when its key was released; check whether it had its effect`);
    for (const step of this.lateSteps(block)) this.outlasting.add(step);
    await checks.sent;
  }

  /** Ends the try of an agent whose tool has had an outage under a key, if its framework waits for a tool that needs a key. */
  endTry(): boolean {
    const { waits, records } = this.run.replay;
    for (const fence of records.held.keys()) {
      const { error, scope } = this.blocks.get(fence) ?? {};
      const [step, kind] = [scope && this.stepOf(scope), verdict(error)];
      if (!step?.call.hasRetries || step.givenUp || !kind || kind instanceof FatalError) continue;
      const isRival = (call: Call): boolean => call.kind === "hold" && isWithin(call.inside, step.scope.path);
      if (![...waits].some((call) => isRival(call) && this.stepOf(call.scope)?.call.isOfTool)) continue;
      step.giveUp!(error as Error, "its agent failed");
      return true;
    }
    return false;
  }

  /** Gives the keys inside of a step that has ended to the scope around it. */
  passOut(call: Call, error?: unknown): void {
    for (const [fence, hold] of this.run.replay.records.held)
      if (isWithin(hold.inside, pathOf(call)))
        this.blocks.set(
          fence,
          Object.assign(this.blocks.get(fence) ?? { hold, atWork: new Set<never>() }, {
            scope: call.scope,
            isGivenUp: true,
            error,
          }),
        );
  }

  /** Returns the holds to release before a call, or else before the task is suspended. */
  takeDue(call?: Next): Shown[] {
    const { records, waits } = this.run.replay;
    const calls = (call ? [call] : [...waits]).filter((one) => !isBookkeeping(one));
    const due = [...records.held.values()].filter((hold) => calls.some((one) => this.frees(one, hold, !call)));
    for (const { holdFence } of due)
      records.release(holdFence!, this.blocks.get(holdFence!)?.end ?? records.highest + 1);
    return due;
  }

  private frees(call: Next, hold: Shown, isResting: boolean): boolean {
    const block = this.blocks.get(hold.holdFence!);
    const step = block && this.stepOf(block.scope);
    if (!block || (block.scope.path && (!step || step.branch.isDropped))) {
      // A try that takes another way would wait for its own task.
      return (
        call.kind === "hold" &&
        call.name === hold.name &&
        isResting &&
        hold.order! < this.triedAt(call.scope, hold.inside)
      );
    }
    if (!block.isGivenUp || barrier(this.stepOf(call.scope))) return false;
    if (isResting) return isWithin(call.scope.path, block.scope.path);
    // Work under another key may be that of a parallel branch, after which the error ends the attempt.
    const isOther = callAround().keys?.some((one) => one.isRunning && !block.outer?.includes(one));
    return call.scope === block.scope && !block.isRunning && !isOther;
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

  /** Records that this error ends the attempt, if it is the timeout of a hold. If that fails, a later attempt does. */
  async noteTimeout(error: unknown): Promise<void> {
    const { task, replay } = this.run;
    replay.enter("closed");
    for (const hold of chain(error).flatMap((one) => this.timeouts.get(one) ?? []))
      await task.holder.queue.step(task.id, task.fence, timeoutOf(hold).name, { seen: 0 }).catch(() => undefined);
  }

  /** Whether an error is the timeout of a hold that a step has followed. Each further attempt would get it too. */
  keepsTimeout(error: unknown): boolean {
    return chain(error).some((one) => (this.timeouts.get(one)?.order ?? Infinity) <= this.run.checks.actedOn);
  }

  /** Whether a timeout has ended a try or an attempt, and the program has not acted on it. */
  waitsAgain(scope: Scope, hold: Shown): boolean {
    const { byId, highest } = this.run.replay.records;
    const hasEscaped = byId.has(idOf(timeoutOf(hold))) || hold.order! < this.triedAt(scope, scope.path);
    return (
      byId.has(idOf(renewal(scope, hold))) ||
      (hasEscaped && Boolean(this.outcomes(scope, hold.order!, highest + 1).next().done))
    );
  }

  /** Whether a released block is repeated for its effect, and has no results that may be outdated. */
  needsRenewal(scope: Scope, hold: Shown, since: number): boolean {
    const { byId, released, highest } = this.run.replay.records;
    const end = released.get(hold.holdFence!);
    if (!end) return false;
    if (byId.has(idOf(renewal(scope, hold)))) return true;
    // Calls from before its first hold are of other branches.
    const own = [...this.outcomes(scope, hold.order!, end)].filter(({ place = since }) => place >= since);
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

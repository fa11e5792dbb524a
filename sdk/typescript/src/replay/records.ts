// The records of a task as the node lists them, and the outcome that they hold for a call.

import type { Payload } from "../handle.js";
import type { StepsStep, SuspendWait } from "../verbs/queue.js";
import { type Call, type Identity, idOf, isBookkeeping, pathOf } from "./call.js";

export const VERSION = "(version) ";
/** Marks the key of a conversation, which the record of its turn releases. */
const TURN = "/turn/conversation-";
/** In a process with the adapter, the digest of the steps that a handler makes while no call of an agent is open. */
export const OWN = "own";
const RELEASE = /^\(release (\d+)\) /;

/** A record. One that this run has made lacks what only the node knows. */
export interface Shown extends Identity, Partial<Omit<StepsStep, keyof Identity | "result">> {
  result?: Payload;
  resultRedacted?: boolean;
  causes?: readonly number[] | undefined;
  /** Whether its step has used up its `retries`. */
  last?: boolean | undefined;
  discard?: readonly number[] | undefined;
}

/** A number, and the record that has it. */
export interface Outcome {
  order: number;
  record: Shown;
}

/** Whether a failure is in doubt. */
export const isMarked = (record?: { result?: unknown }): boolean =>
  Boolean((record?.result as { inDoubt?: boolean } | undefined)?.inDoubt);

/** Whether a forced retry has accepted a record, so that a replay may leave it unused. */
export const isForced = ({ exempt }: Shown): boolean => exempt === "forced";

/** Whether no framework can have made a record. */
function isOwn({ kind, state, digest, inside }: Shown): boolean {
  if (kind === "child") return !inside;
  return kind === "step" && state === "done" && (digest === OWN || Boolean(digest && !inside));
}

/** What earlier runs and this one have recorded. */
export class Records {
  readonly byId = new Map<string, Shown>();
  readonly children = new Map<number, Shown>();
  /** The paths of the steps in which earlier runs have recorded calls. */
  readonly entered = new Set<string>();
  /** For each scope, the records of earlier runs that no call has asked for, the oldest last. */
  private readonly earlier = new Map<string | undefined, Shown[]>();
  /** Those of them that the handler has made outside of its agents. */
  private readonly earlierOwn = new Map<string | undefined, Shown[]>();
  private readonly claimed = new WeakSet<Shown>();
  /** The versions that the task follows, by the names of their steps. */
  readonly versions = new Map<string, number>();
  /** The holds of exclusive keys that are not released, by their fences. */
  readonly held = new Map<number, Shown>();
  /** For the other fences, the number of the release. */
  readonly released = new Map<number, number>();
  /** The records by the numbers of their calls' outcomes. */
  readonly byOrder = new Map<number | undefined, Shown>();
  /** By id: for the steps that have failed before a retry gave the others new idempotency keys. */
  readonly restarts = new Map<string, number>();
  cancel?: Shown;
  /** Whether an operator has overruled a stop, so that a replay may leave records unused. */
  isForced = false;
  /** In a forced run, for each call the one whose outcome its scope had got last when it was first made. */
  private readonly before = new Map<string, Shown>();
  private forcedUntil = 0;
  highest = 0;
  /** The newest outcome of earlier runs. */
  resumedAt = 0;

  /** The newest outcome of earlier runs, if the last one may have ended inside of a step. */
  brokenAt?: number;

  /** Takes the records of earlier runs. */
  begin(records: Shown[], isRetry = false): void {
    // Only code that asks for it may go on from a version: the step behind it may have begun.
    const last = isRetry ? records.findLast(({ reopened }) => !reopened) : undefined;
    const expected = last?.name.startsWith(VERSION) && last.result ? last : undefined;
    for (const record of [...records].reverse()) {
      this.add(record);
      if (record.restarts !== undefined) this.restarts.set(idOf(record), record.restarts);
      if (record.name.startsWith(VERSION) && typeof record.result === "number")
        this.versions.set(record.name, record.result);
      if (!this.earlier.has(record.inside)) this.earlier.set(record.inside, []);
      if (record === expected || (!isBookkeeping(record) && !(record.reopened && record.kind === "step")))
        this.earlier.get(record.inside)!.push(record);
      if (isOwn(record)) {
        if (!this.earlierOwn.has(record.inside)) this.earlierOwn.set(record.inside, []);
        this.earlierOwn.get(record.inside)!.push(record);
      }
      for (let path = record.inside; path && !this.entered.has(path); path = path.replace(/\/?[^/]*$/, ""))
        this.entered.add(path);
    }
    this.resumedAt = this.highest;
    if (isRetry) this.brokenAt = this.highest;
    this.force(records.filter(isForced));
  }

  /** Lets the replay of these records leave some of them unused. */
  private force(records: Shown[]): void {
    this.isForced = records.length > 0;
    const numbered = new Map(records.flatMap((one) => [[one.number, one] as const, [one.order, one] as const]));
    for (const record of records) {
      // A wait or a child may have ended since the retry.
      this.forcedUntil = Math.max(this.forcedUntil, (record.kind === "step" && record.order) || record.number!);
      const before = numbered.get(record.place ?? record.number! - 1);
      if (before && before !== record && before.inside === record.inside && before.kind !== "cancel")
        this.before.set(idOf(record), before);
    }
  }

  /** Whether a call takes a forced record unchecked. Behind a new outcome, it may be that of another call. */
  accepts(call: Call, record: Shown): boolean {
    return isForced(record) && call.seen <= this.forcedUntil;
  }

  /** Whether the result of an undo is older than a step that a forced retry has run since. */
  isOutdated({ id, seen }: Call): boolean {
    const record = this.byId.get(id);
    return record?.state === "done" && isForced(record) && record.order! < seen;
  }

  /** In a forced run, the call that had preceded the record of this one, if that may belong to another. */
  missedBefore(call: Call, digest?: string): Shown | undefined {
    const [before, record] = [this.before.get(call.id), this.byId.get(call.id)];
    const hasOwnInput = digest ? record?.digest === digest : call.input !== undefined && record?.input === call.input;
    const isOwn = hasOwnInput || (record && this.accepts(call, record));
    return !before || isOwn || call.scope.got?.has(idOf(before)) ? undefined : before;
  }

  add(record: Shown): void {
    this.byId.set(idOf(record), record);
    this.byOrder.set(record.child === undefined ? record.order : record.number, record);
    this.highest = Math.max(this.highest, record.order ?? 0);
    if (record.child !== undefined) this.children.set(record.child, record);
    if (record.kind === "cancel") this.cancel = record;
    if (record.holdFence && !record.name.includes(TURN) && !this.released.has(record.holdFence))
      this.held.set(record.holdFence, record);
    const release = record.state === "done" && RELEASE.exec(record.name);
    if (release) this.release(Number(release[1]), record.input ?? record.order!);
  }

  release(fence: number, order: number): void {
    this.released.set(fence, Math.min(order, this.released.get(fence) ?? order));
    this.held.delete(fence);
  }

  claim(id: string): void {
    const record = this.byId.get(id);
    if (record) this.claimed.add(record);
  }

  ofEarlierRuns(path: string | undefined): Shown[] {
    return [...(this.earlier.get(path) ?? [])];
  }

  isClaimed(record: Shown): boolean {
    return this.claimed.has(record);
  }

  isEntered(call: Call): boolean {
    return this.entered.size > 0 && call.kind === "step" && this.entered.has(pathOf(call));
  }

  /** The oldest such record of a scope that no call has asked for. */
  unclaimed(path: string | undefined, fits: (record: Shown) => boolean = Boolean, onlyOwn = false): Shown | undefined {
    const records = (onlyOwn ? this.earlierOwn : this.earlier).get(path);
    while (records?.length && this.claimed.has(records.at(-1)!)) records.pop();
    return records?.findLast((record) => !this.claimed.has(record) && fits(record));
  }

  /** The outcome of a call, which may be the cancel of the task. */
  outcome(call: Call): Outcome | undefined {
    const own = call.kind === "gather" ? this.gathered(call.terms!) : this.own(call);
    if (!this.cancel || call.isShielded) return own;
    // A step that has begun gets the cancel through the calls inside of it.
    if (!call.terms && (own || call.stage === "running" || this.isEntered(call))) return own;
    // What is recorded goes on, and a gather has no effect of its own.
    const order = this.cancel.order!;
    if (call.seen >= order && (this.byId.has(call.id) || call.kind === "gather")) return own;
    return own && own.order < order ? own : { order, record: this.cancel };
  }

  private own(call: Call): Outcome | undefined {
    const record = this.byId.get(call.id);
    if (record?.child !== undefined) return { order: record.number!, record };
    return record?.order === undefined || record.reopened ? undefined : { order: record.order, record };
  }

  /** The children whose ends have no number yet. */
  awaited(children: number[]): number[] {
    return children.filter((child) => this.children.get(child)?.order === undefined);
  }

  private gathered({ children = [], all }: SuspendWait): Outcome | undefined {
    const ended = children
      .flatMap((child) => this.children.get(child) ?? [])
      .filter(({ order }) => order !== undefined);
    ended.sort((a, b) => a.order! - b.order!);
    const record = ended.find(({ state }) => !all && state !== "done") ?? ended[children.length - 1];
    return record && { order: record.order!, record };
  }
}

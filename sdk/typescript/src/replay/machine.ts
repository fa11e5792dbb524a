// The rules of a run, without I/O: which call gets its outcome next, and when the node is needed.
//
//   open ──▶ begin ──▶ learn its record ──▶ deliver        whenever the handler is at rest,
//     └────── an earlier run has recorded it ──┘           the open call with the lowest number goes first
//
// A first run and a replay differ only in what `Records` has at the start.

import type { SuspendWait } from "../verbs/queue.js";
import { type Call, type Kind, Scope, fieldsOf, idOf, isBookkeeping, isByInput } from "./call.js";
import { type Outcome, Records, type Shown, isForced, isMarked } from "./records.js";

/** The most children in one `suspend`. The others are sent when these have ended. */
const CHILDREN_MAX = 10_000;
/** The sleep between two tries of a step. */
export const PAUSE = "(retry)";

/** What may happen in a run. It only moves down this list, except from `cancelling` to `running`. */
const PHASES = [
  "running",
  // No step begins until the cancel of the task is an outcome.
  "cancelling",
  // No step begins: a budget is used up, or the worker stops.
  "stopping",
  // The handler gets no more outcomes, but running steps still record.
  "closed",
  // The worker no longer holds the task.
  "gone",
] as const;
export type Phase = (typeof PHASES)[number];

/** What a run needs from the node when it has nothing to deliver or begin. `watch`: waits may end next to running steps. */
export type Need = "nothing" | "watch" | "suspend" | "release";

/** Whether a run that leaves this record out has departed from the earlier ones. */
export const isActedOn = (record: Shown): boolean =>
  record.state !== "failed" && record.kind !== "answer" && !isByInput(record);

/** The calls of one run. */
export class Replay {
  /** Whether the process has the adapter, whose steps a replay must tell from those of the handler. */
  static marksSteps = false;

  readonly records = new Records();
  /** Whether the adapter makes calls. The branches of a framework await more than calls. */
  isAdapted = false;
  /** Its open calls. */
  readonly adapted = new Set<Call>();
  readonly root = new Scope();
  phase: Phase = "running";
  /** Steps and spawns that have no outcome, and have not begun. */
  readonly fresh = new Set<Call>();
  readonly running = new Set<Call>();
  /** Running steps that deliver their outcomes themselves. */
  readonly unordered = new Set<object>();
  /** Waits that have no outcome. */
  readonly waits = new Set<Call>();
  /** Whether the node has yet to hear of the waits, or may end one of them now. */
  hasNewWaits = false;
  private readonly ready = new Map<Call, Outcome>();
  /** The same calls, the lowest number last once they are sorted. */
  private lowest: { call: Call; order: number; place: number }[] = [];
  private isSorted = true;
  private readonly places = new WeakMap<Call, number>();
  private calls = 0;

  get isOver(): boolean {
    return this.phase === "closed" || this.phase === "gone";
  }

  enter(phase: Phase): void {
    if (PHASES.indexOf(phase) > PHASES.indexOf(this.phase) && !(phase === "cancelling" && this.records.cancel))
      this.phase = phase;
  }

  /** Makes a call. Without an occurrence it gets the next one. */
  call(scope: Scope, kind: Kind, name: string, occurrence?: number, inside = scope.path): Call {
    if (occurrence === undefined)
      scope.counts.set(`${kind} ${name}`, (occurrence = (scope.counts.get(`${kind} ${name}`) ?? 0) + 1));
    const id = idOf({ inside, kind, name, occurrence });
    const call: Call = { inside, kind, name, occurrence, id, scope, seen: scope.seen, stage: "open" };
    call.isShielded = scope.isShielded;
    this.records.claim(id);
    this.places.set(call, this.calls++);
    return call;
  }

  /** Makes the call for a question: it takes the first free occurrence that has no other options. */
  question(scope: Scope, name: string, options: string[]): Call {
    for (let occurrence = 1; ; occurrence++) {
      const id = idOf({ inside: scope.path, kind: "answer", name, occurrence });
      const record = this.records.byId.get(id);
      if (scope.asked.has(id) || (record && JSON.stringify(record.options ?? []) !== JSON.stringify(options))) continue;
      scope.asked.add(id);
      return this.call(scope, "answer", name, occurrence);
    }
  }

  open(call: Call): void {
    call.scope.calls.add(call);
    if (this.review(call)) return;
    (call.terms ? this.waits : this.fresh).add(call);
    this.hasNewWaits ||= call.terms !== undefined;
  }

  /** Makes a call ready if it has an outcome. */
  private review(call: Call): boolean {
    const outcome = this.records.outcome(call);
    if (!outcome) return false;
    this.fresh.delete(call);
    this.waits.delete(call);
    this.ready.set(call, outcome);
    this.lowest.push({ call, order: outcome.order, place: this.places.get(call)! });
    this.isSorted = false;
    return true;
  }

  /** The call whose outcome has the lowest number, with its record. */
  first(): [Call, Shown] | undefined {
    if (!this.isSorted) this.lowest.sort((a, b) => b.order - a.order || b.place - a.place);
    this.isSorted = true;
    for (let next; (next = this.lowest.at(-1)); this.lowest.pop()) {
      const outcome = this.ready.get(next.call);
      if (outcome?.order === next.order) return [next.call, outcome.record];
    }
    return undefined;
  }

  deliver(call: Call): void {
    const { order, record } = this.ready.get(call)!;
    call.scope.seen = Math.max(call.scope.seen, order);
    call.scope.isKeyed ||= Boolean(record.keyed) || (record.state === "failed" && isMarked(record));
    call.scope.followsStep = record.kind === "step";
    if (this.records.isForced) (call.scope.got ??= new Set()).add(call.kind === "gather" ? idOf(record) : call.id);
    call.stage = "delivered";
    this.ready.delete(call);
    call.scope.calls.delete(call);
  }

  begin(call: Call): void {
    call.stage = "running";
    this.fresh.delete(call);
    this.running.add(call);
  }

  /** Takes the record of a step or a spawn that this run has carried out. */
  recorded(call: Call, record: Shown): void {
    this.records.add(record);
    this.running.delete(call);
    if (call.stage === "running") this.review(call);
  }

  /** Takes the records of waits that have ended. */
  learn(records: Shown[]): void {
    for (const record of records) if (record.kind !== "step") this.records.add(record);
    if (this.phase === "cancelling" && this.records.cancel) this.phase = "running";
    for (const call of [...this.waits, ...this.fresh]) this.review(call);
    this.hasNewWaits = this.waits.size > 0;
  }

  /** Ends a call without an outcome. */
  withdraw(call: Call): void {
    this.hasNewWaits ||= this.waits.has(call) && (call.kind === "answer" || call.kind === "hold");
    call.stage = "withdrawn";
    for (const calls of [this.fresh, this.waits, this.ready, call.scope.calls]) calls.delete(call);
  }

  /** The oldest record of a scope that this run still has to ask for. */
  expected(path: string | undefined): Shown | undefined {
    return this.records.unclaimed(path, (record) => isActedOn(record) && !isForced(record), this.isAdapted);
  }

  /** A record that earlier runs had made before this call, and that this run has not asked for. */
  skipped(call: Call): Shown | undefined {
    const oldest = isBookkeeping(call) || call.kind === "gather" ? undefined : this.expected(call.inside);
    const own = oldest && this.records.byId.get(call.id);
    // Other calls cannot wait for the branch of an agent, which may take any time.
    if (this.isAdapted && (own || this.adapted.size > Number(this.adapted.has(call)))) return undefined;
    return (own ? oldest.number! < (own.number ?? 0) : !this.ready.has(call)) ? oldest : undefined;
  }

  /** Whether a step or a spawn is at work. A step that only awaits the calls inside of it is not. */
  isBusy(countsLosers: boolean): boolean {
    for (const call of this.running)
      if (!call.inner?.calls.size && (countsLosers || call.stage === "running")) return true;
    return false;
  }

  /** Whether a step begins although the phase stops others. */
  exempts(call: Call): boolean {
    if (this.phase !== "cancelling") return this.phase === "stopping" && Boolean(call.isFree);
    // A step that has begun gets the cancel through the calls inside of it.
    return Boolean(call.isShielded) || (call.stage === "open" && this.records.isEntered(call));
  }

  need(): Need {
    if (this.isBusy(false) || this.unordered.size || this.ready.size)
      return this.waits.size || this.hasNewWaits ? "watch" : "nothing";
    if (this.fresh.size && this.phase === "stopping") return "release";
    return this.waits.size || this.fresh.size ? "suspend" : "nothing";
  }

  /** The waits for a `suspend`. */
  terms(): SuspendWait[] {
    let room = CHILDREN_MAX;
    this.hasNewWaits = false;
    const waits = [...this.waits].flatMap((call): SuspendWait[] => {
      if (!call.terms?.children) return [{ ...call.terms, ...fieldsOf(call) }];
      const children = this.records.awaited(call.terms.children).slice(0, room);
      room -= children.length;
      return children.length ? [{ ...call.terms, children }] : [];
    });
    return [...this.waits].some((call) => call.isShielded) ? waits : [{ cancel: true }, ...waits];
  }
}

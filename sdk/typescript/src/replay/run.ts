// Drives one run of a handler that has steps, children, waits or output. `machine.ts` has the rules.
//
//   a call, a reply ─▶ the next turn of the event loop ─▶ deliver one outcome · begin new steps · ask the node
//
// Within one turn, every branch of the handler reaches its next call.
// Nothing is delivered while a request is on its way, so the run knows all lower numbers.
// A halt lets running steps record first. Calls that cannot go on never settle, so that the handler cannot catch it.

import type { Synod } from "../client/client.js";
import { FatalError, Refusal, WithdrawnError } from "../errors.js";
import type { Payload } from "../handle.js";
import { branchAround, stepAround } from "../transport/blocks.js";
import { atMost, sleep, turn } from "../transport/http.js";
import { StaleError } from "../verbs/errors.js";
import type { ClaimTask, EmitChunk, StepsOptions, StepsReply } from "../verbs/queue.js";
import type { Task } from "../worker/task.js";
import { Between } from "./between.js";
import { type Call, type Kind, NAME_MAX, type Scope, isBookkeeping } from "./call.js";
import { Checks } from "./checks.js";
import type { ErrorClass } from "./failures.js";
import { Halted, isFinal, never } from "./halt.js";
import { Keys } from "./keys.js";
import { type Need, Replay } from "./machine.js";
import { Outbox } from "./output.js";
import type { Shown } from "./records.js";
import { fromBlob } from "./results.js";
import type { Step } from "./step.js";

/** The most steps in one reply. */
const PAGE_MAX = 1_000;
/** How long a replay waits for a branch that is behind its records. */
const LATE_MS = 1_000;
/** The same next to an agent, whose stream may be slowed down on purpose. */
const AGENT_LATE_MS = 10_000;
/** Waits next to running steps are watched with a long poll, which begins only after a moment: most steps are over by then. */
const POLL_DELAY_MS = 50;
const POLL_MS = 20_000;
/** The pause after a request next to running steps, for each of its waits. */
const WAIT_COST_MS = 0.2;

/** How many calls of withdrawn branches throw; later ones never settle. */
const LATE_CALLS_MAX = 10_000;

/** The options of a worker that concern durable runs. */
export interface Durable {
  /** @deprecated Has no effect; the checks of a replay are always on. */
  strict?: boolean | undefined;
  /** The classes of errors that the handler tells apart with `instanceof` when it catches the failure of a step. */
  errors?: readonly ErrorClass[] | undefined;
  /** After a cancel, calls throw `TaskCancelled`, and shielded steps have this long to undo. */
  cancelGraceMs?: number | undefined;
  /** Restarts a task whose handler returns while a signal that it has waited for is unread. */
  restartUnread?: boolean | undefined;
  /** Stores the prompts of models in the transcript of a task: instructions, messages of users, history and tools. */
  prompts?: boolean | undefined;
}

/** The branch that awaits a call. */
interface Waiter {
  done(record: Shown | undefined): void;
  work?: (() => Promise<void>) | undefined;
}

/** Carries out and replays the calls of a task. */
export class Run {
  readonly replay = new Replay();
  readonly checks = new Checks(this);
  readonly keys = new Keys(this);
  readonly between = new Between(this);
  /** Set until the records of earlier runs are read. */
  loading: Promise<void> | undefined;
  /** Why the run has ended before its handler. */
  cause?: Error;
  /** With a record, output that the node has refused would be missing permanently. */
  hasLostOutput = false;
  /** The number of the newest outcome that the machine does not deliver. */
  newestOrder = 0;
  outbox?: Outbox;
  readonly steps = new Set<Step>();
  /** The functions of steps while they run, also after their timeouts. */
  readonly bodies = new Map<Promise<unknown>, Step>();
  /** For the path of each scope, and each agent in it: the newest reply of its model. */
  readonly replies = new Map<string | undefined, Map<string | undefined, { order: number; text: string }>>();
  /** The paths of the scopes whose newest call of a model has failed, or that have rejected the task. */
  readonly troubled = new Set<string | undefined>();
  /** Calls that a framework makes just after it has given the handler its result. */
  readonly owed: Promise<void>[] = [];
  private readonly waiters = new Map<Call, Waiter>();
  private writes = 0;
  private request?: Promise<void>;
  private poll?: AbortController;
  private alarm?: ReturnType<typeof setTimeout>;
  private tick?: Promise<void>;
  private readonly onChange: (() => void)[] = [];
  private lateCalls = 0;
  /** When the last call began or ended. */
  moved = 0;
  private nextRequest = 0;
  /** The grace period that the node has. */
  private graceMs?: number | undefined;

  constructor(
    readonly task: Task<unknown>,
    readonly agent: Synod,
    readonly claimed: ClaimTask,
    public terms: Durable,
  ) {
    if (claimed.attempt > 1) this.replay.records.brokenAt = 0;
    if (claimed.cancelling) this.replay.enter("cancelling");
    if (claimed.steps || terms.cancelGraceMs)
      this.loading = this.load()
        .catch((error: Error) => this.abort(error))
        .finally(() => (this.loading = undefined));
  }

  private async load(): Promise<void> {
    const {
      task,
      terms: { cancelGraceMs },
    } = this;
    const [records, about] = this.claimed.steps ? await this.read() : [[]];
    this.replay.records.begin(records, this.claimed.attempt > 1);
    task.questions.addSteps(records);
    this.graceMs = about?.cancelGraceMs;
    if (cancelGraceMs) await this.askForGrace(cancelGraceMs);
  }

  /** Lets a cancel reach the handler. */
  async askForGrace(cancelGraceMs: number): Promise<void> {
    const { holder, id, fence } = this.task;
    if (cancelGraceMs !== this.graceMs) await holder.queue.annotate(id, fence, { cancelGraceMs, renews: true });
  }

  /** Returns records, and the last page. */
  async read({ after, ...which }: StepsOptions = {}): Promise<[Shown[], StepsReply]> {
    const { holder, id } = this.task;
    for (const records: Shown[] = []; ;) {
      const page = await holder.queue.steps(id, { ...which, after, all: true, limit: PAGE_MAX });
      for (const record of (page.steps ?? []) as Shown[])
        records.push(record.form === "blob" && record.result ? await fromBlob(holder, record) : record);
      if ((after = page.next) === undefined) return [records, page];
    }
  }

  /** The step that the running code belongs to. */
  get current(): Step | undefined {
    const step = stepAround();
    return step?.run === this && !step.hasEnded ? step : undefined;
  }

  get scope(): Scope {
    return this.current?.scope ?? this.replay.root;
  }

  /** Whether a call inside of this step has ended the run. A stream throws nothing then, so the step returns a part of its text. */
  isTroubled(path: string): boolean {
    return this.cause !== undefined && [...this.troubled].some((inner) => `${inner}/`.startsWith(`${path}/`));
  }

  /** Checks and counts a call. */
  call(kind: Kind, method: string, name: string, occurrence?: number): Call {
    checkText(`the name of \`task.${method}\``, name, NAME_MAX);
    return this.replay.call(this.scope, kind, name, occurrence);
  }

  /** Opens a call, and returns its record when its turn has come. `work` carries out a step or a spawn that has none. */
  async outcome(call: Call, work?: () => Promise<void>): Promise<Shown> {
    if (this.task.lost) return this.throwLost();
    const isLate = branchAround()?.isDropped;
    if (isLate && !this.lateCalls && !isBookkeeping(call))
      this.task.holder.logger.warn(
        `task ${this.task.id}: \`${call.name.slice(0, 60)}\` is not carried out, because its branch was withdrawn; clean up after \`task.first\``,
      );
    const record = await new Promise<Shown | undefined>((done, fail) => {
      this.moved = performance.now();
      this.replay.open(call);
      const forget = branchAround()?.atDrop(() => {
        this.withdraw(call);
        // A loop that catches everything must come to an end.
        if (!isLate || this.lateCalls++ < LATE_CALLS_MAX)
          fail(
            new WithdrawnError(
              `\`${call.name.slice(0, 60)}\` was withdrawn, because it has lost in \`task.first\` or its step has timed out`,
            ),
          );
      });
      if (call.stage === "open") this.waiters.set(call, { done: (record) => (forget?.(), done(record)), work });
      this.wake();
    });
    return record ?? this.throwLost();
  }

  /** Ends a call without settling it. */
  withdraw(call: Call): void {
    this.replay.withdraw(call);
    this.waiters.delete(call);
    this.wake();
  }

  private async throwLost(): Promise<never> {
    // A loop that catches everything must not block the process.
    await turn();
    throw this.task.lost!;
  }

  get mayBegin(): boolean {
    if ((this.task.stop !== undefined && !this.task.opened?.stays) || this.task.stopping?.aborted)
      this.replay.enter("stopping");
    return this.replay.phase === "running";
  }

  wake(): void {
    this.tick ??= turn().then(() => {
      this.tick = undefined;
      if (!this.replay.isOver && !this.writes && !this.request) this.move();
      for (const done of this.onChange.splice(0)) done();
    });
  }

  /** Whether a moment has yet to come. If so, it looks again then. */
  private isBefore(moment: number): boolean {
    const left = moment - performance.now();
    if (left < 1) return false;
    clearTimeout(this.alarm);
    this.alarm = setTimeout(() => this.wake(), left);
    return true;
  }

  /** Whether to wait for a branch that awaits something other than a call. */
  private isBehind(calls: Iterable<Call>): boolean {
    for (const call of this.claimed.steps ? calls : []) {
      const skipped = this.replay.skipped(call);
      const lateMs = this.replay.isAdapted ? AGENT_LATE_MS : LATE_MS;
      if (skipped && (this.replay.unordered.size || this.isBefore(this.moved + lateMs))) return true;
      if (skipped) this.checks.skipped(`called \`${call.name.slice(0, 60)}\``, skipped);
    }
    return this.replay.isOver;
  }

  private move(): void {
    const { replay } = this;
    const first = replay.first();
    if (first) return this.isBehind([first[0]]) ? undefined : this.deliver(...first);
    if (this.isBehind(replay.fresh) || (replay.hasNewWaits && this.isBehind(replay.waits))) return;
    const fresh = [...replay.fresh].filter((call) => this.mayBegin || replay.exempts(call));
    if (fresh.length) {
      // Steps with records inside of them replay those before anything new happens.
      const entered = fresh.filter((call) => replay.records.isEntered(call));
      for (const call of entered.length ? entered : fresh) this.begin(call);
      // A step may have made its first calls already.
      if (entered.length || this.tick) return this.wake();
    }
    this.ask(replay.need());
  }

  private deliver(call: Call, record: Shown): void {
    // A child is continued, and its spawn keeps its turn.
    if (record.reopened) return call.stage === "open" ? this.begin(call) : undefined;
    this.moved = performance.now();
    this.replay.deliver(call);
    this.waiters.get(call)!.done(record);
    this.waiters.delete(call);
    this.wake();
  }

  private begin(call: Call): void {
    const work = this.waiters.get(call)?.work;
    if (!work) return;
    this.replay.begin(call);
    void work()
      .catch((error: Error) => this.abort(error))
      .finally(() => {
        this.replay.running.delete(call);
        if (this.task.lost) this.waiters.get(call)?.done(undefined);
        this.wake();
      });
  }

  /** Awaits a function that numbers an outcome and gives it to the machine. */
  async write(send: () => Promise<void>): Promise<void> {
    if (this.outbox) await this.outbox.flush();
    // A signal that a request takes must be the next outcome.
    while (this.request) await this.request;
    if (this.replay.phase === "gone" || this.hasLostOutput) return;
    this.writes++;
    try {
      await send();
    } finally {
      this.writes--;
      this.wake();
    }
  }

  private ask(need: Need): void {
    const { task, replay } = this;
    if (need === "nothing" || (need === "watch" && (!replay.hasNewWaits || this.isBefore(this.nextRequest)))) return;
    if (need === "release")
      return void this.endWith(({ queue }) => [
        this.between.mark(queue),
        this.terms.cancelGraceMs && queue.annotate(task.id, task.fence, { rests: true }),
        queue.release(task.id, task.fence),
      ]);
    if (need === "suspend" && this.keys.beforeSuspension?.()) return;
    this.checks.waits(need === "suspend");
    if (replay.isOver) return;
    this.poll?.abort();
    this.request = this.suspend(need === "watch")
      .catch((error: Error) => this.abort(error))
      .finally(() => {
        this.request = task.gate = undefined;
        this.wake();
      });
  }

  private async suspend(stay: boolean): Promise<void> {
    const { task, replay } = this;
    const [waits, since] = [replay.terms(), replay.records.highest];
    await Promise.all([this.outbox?.flush(), this.checks.sent]);
    if (replay.isOver) return;
    if (!stay) {
      task.gate = this.request;
      for (const step of this.steps) step.abandon();
      if (task.hasUsage || task.questions.hasLoose) this.heard(await task.storeNote(task.note));
      await this.between.mark(task.holder.queue);
    }
    const reply = await task.holder.queue.suspend(task.id, task.fence, waits, { ordered: true, stay });
    if (reply.state !== "leased") {
      task.isHalted = true;
      replay.enter("gone");
      return this.abort(new Halted());
    }
    if (reply.cancelling) replay.enter("cancelling");
    this.nextRequest = performance.now() + WAIT_COST_MS * waits.length;
    if (reply.news === undefined) replay.learn((await this.read({ after: reply.after, since }))[0]);
    else if (!replay.isOver) void this.awaitNews(reply.news, Math.min(reply.leftMs ?? POLL_MS, POLL_MS));
  }

  private async awaitNews(news: number, leftMs: number): Promise<void> {
    const { signal } = (this.poll = new AbortController());
    const waitMs = leftMs - POLL_DELAY_MS;
    try {
      await sleep(Math.min(leftMs, POLL_DELAY_MS), signal);
      if (waitMs > 0 && this.replay.waits.size)
        await this.task.holder.endingWith(signal).queue.steps(this.task.id, { news, waitMs });
    } catch {
      // The next request gets the error too.
      if (signal.aborted) return;
    }
    this.replay.hasNewWaits ||= this.replay.waits.size > 0;
    this.wake();
  }

  emit(data: Payload, step = this.current): void {
    if (this.task.isHalted || this.task.lost || (step ? step.hasEnded || step.branch.isDropped : this.replay.isOver))
      return;
    this.outbox ??= new Outbox(this.claimed.emitted ?? 0, (chunks) => this.send(chunks));
    this.outbox.add(data, step?.call);
  }

  private async send(chunks: EmitChunk[]): Promise<void> {
    const { task } = this;
    if (task.gate) await task.gate;
    if (task.lost || task.isHalted || this.hasLostOutput) return;
    try {
      this.heard(await task.holder.queue.emit(task.id, task.fence, chunks));
    } catch (error) {
      this.hasLostOutput = true;
      if (task.gate) await task.gate;
      this.abort(explained(error as Error, "emit output"));
    }
  }

  heard(reply: { stop?: string; cancelling?: boolean }): void {
    // Paid calls without a record wait for a budget in the worker.
    if (reply.stop !== undefined && !this.task.opened?.stays) this.replay.enter("stopping");
    if (reply.cancelling) this.replay.enter("cancelling");
    this.task.heard(reply);
  }

  /** Ends the run with an error that the handler cannot catch. */
  abort(error: Error): void {
    const { task } = this;
    if (error instanceof StaleError && !this.cause) return task.lose(error.message);
    this.cause ??= error;
    void task.end(() => task.halt());
  }

  /** Like `abort`, for a call of the handler. */
  fail(error: Error): Promise<never> {
    this.abort(error);
    return this.stall();
  }

  /** Never settles. A step around it gets an open call, or else the end of the run would wait for that step. */
  stall(): Promise<never> {
    this.current?.scope.calls.add(this.replay.call(this.scope, "step", "(end)"));
    this.wake();
    return never();
  }

  /** Ends the run with commands that give the task back. */
  endWith(commands: (txn: ReturnType<Synod["txn"]>) => unknown): Promise<never> {
    void this.task.end(async () => {
      await this.task.halt();
      await this.task.putAside(commands);
    });
    return this.stall();
  }

  /** After the handler has returned: carries out the steps and the question that it has not awaited. */
  async returned(): Promise<void> {
    const { replay } = this;
    if (this.owed.length) await atMost(LATE_MS, Promise.all(this.owed));
    if (!replay.isOver) this.checks.stopUnshielded();
    if (!replay.isOver) this.checks.leaves();
    const isAsked = (call: Call): boolean => call.kind === "answer" && !call.inside && call.seen === replay.root.seen;
    const isLeft = (): boolean => [...replay.fresh].some((call) => !call.inside) || [...replay.waits].some(isAsked);
    while (!replay.isOver && isLeft()) await new Promise<void>((done) => this.onChange.push(done));
    if (!replay.isOver) this.checks.returned();
  }

  /** Lets no step begin, and waits until the node has the running ones and all output. After a failure, a race may get another winner, so its losers count too. */
  async close(hasFailed = false): Promise<void> {
    const { replay } = this;
    replay.enter("closed");
    this.wake();
    while (this.request || this.writes || (replay.phase !== "gone" && replay.isBusy(hasFailed)))
      await new Promise<void>((done) => this.onChange.push(done));
    this.leave();
    await Promise.all([this.outbox?.flush(), this.checks.sent]);
  }

  private leave(): void {
    this.replay.enter("gone");
    this.poll?.abort();
    clearTimeout(this.alarm);
    for (const step of this.steps) step.abandon();
  }

  /** After a lost lease: the worker reports the usage of running steps, and calls throw. */
  lose(): void {
    this.leave();
    for (const [call, waiter] of this.waiters) if (!this.replay.running.has(call)) waiter.done(undefined);
    this.wake();
  }
}

/** A refusal of the node does not say which call of the handler has caused it. */
export function explained(error: Error, action: string): Error {
  return error instanceof FatalError || (error instanceof Refusal && isFinal(error))
    ? new FatalError(`cannot ${action}: ${error.message}`)
    : error;
}

export function checkText(what: string, text: string, bytesMax: number): void {
  const fits =
    typeof text === "string" &&
    text &&
    (text.length * 3 <= bytesMax || new TextEncoder().encode(text).length <= bytesMax);
  if (!fits)
    throw new FatalError(
      `${what} takes a text of 1 to ${bytesMax} bytes, not ${JSON.stringify(String(text).slice(0, 40))}`,
    );
}

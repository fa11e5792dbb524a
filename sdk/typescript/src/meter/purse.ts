// The holds of one attempt.
//
//   reserve ─┬─ no budget or limit applies ─▶ no request
//            ├─ a hold, perhaps after a wait for other holds or a rate limit
//            └─ a person is asked ─┬─ the call is a step of an adapter ─▶ the task is given back
//                                  └─ otherwise ─▶ it waits here, so that nothing is repeated, and lends its slot

import type { Synod } from "../client/client.js";
import { FatalError, Refusal, TaskCancelled } from "../errors.js";
import { type Call, isBookkeeping } from "../replay/call.js";
import type { Run } from "../replay/run.js";
import type { Step } from "../replay/step.js";
import { callAround, inCall, stepAround } from "../transport/blocks.js";
import { chain, verdict } from "../values/providers.js";
import { type Amounts, DOLLAR, addUsage, nothing } from "../values/usage.js";
import type { ReserveOptions, SettleOptions } from "../verbs/fleet.js";
import type { FinishUsage } from "../verbs/queue.js";
import type { Held } from "../worker/held.js";
import type { Task } from "../worker/task.js";
import { refusal } from "./cancels.js";
import { Reports } from "./reports.js";
import { Swallowed } from "./swallowed.js";

const WAIT_MS = 300_000;
/** A hold that took longer than this may have ended with its lease, while the process was frozen. */
const FRESH_MS = 1_000;
const INCLUDED =
  "the estimate of `task.reserve` is taken to include the calls inside of it; say with `hold.used` what the rest has cost";
/** Codes of errors for a request that no provider has accepted. */
const UNSENT = /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UNREACH|CONNECT_TIMEOUT|CERT|ConnectionRefused/;

const warned = new Set<string>();

export const wasNotSent = (error: unknown): boolean => chain(error).some(({ code }) => UNSENT.test(`${code}`));

/** Whether a service has not done the work. After a timeout, it may have. */
function wasRefused(error: unknown): boolean {
  const kind = error instanceof Error && !error.constructor.name.includes("Timeout") && verdict(error);
  return wasNotSent(error) || Boolean(kind && !(kind instanceof FatalError));
}

export function warnOnce(logger: { warn(text: string): void }, text: string): void {
  if (warned.size < 1_000 && warned.size < warned.add(text).size) logger.warn(text);
}

/** What `task.reserve` holds. */
export interface Estimate extends Amounts {
  /** A key whose limit for requests and tokens applies too. */
  rateKey?: string | undefined;
}

/** What the calls of a task, a job or a message share. Without one, they count for the agent. */
export class Purse {
  /** Whether an adapter has turned the meter on. */
  isOn = false;
  /** Whether a call has passed before that. */
  hasMissed = false;
  hasPaid = false;
  readonly reports: Reports;
  readonly swallowed = new Swallowed();
  /** The steps that have paid for a call of their own; `undefined` for the handler. */
  readonly unrecorded = new Set<Step | undefined>();
  /** Reports that are on their way. */
  sent: Promise<unknown> = Promise.resolve();
  /** The calls that wait for a person. */
  private readonly asking = new Set<Reservation>();
  private surplus = 0;
  private readonly unsent: (() => Promise<unknown>)[] = [];

  constructor(
    readonly client: Synod,
    readonly held?: Held,
    public isLimited = true,
  ) {
    this.reports = new Reports(held);
  }

  /** The step that the running code is in. */
  get step(): Step | undefined {
    const step = stepAround();
    return step?.run.task === this.held && !step?.hasEnded ? step : undefined;
  }

  /** Whether paid calls would be repeated if the task were given back. */
  get stays(): boolean {
    for (const step of this.unrecorded) if (step?.hasEnded) this.unrecorded.delete(step);
    return this.unrecorded.size > 0;
  }

  /** Rounds up, and lets the next call have the difference: many calls cost less than a few units. */
  cost(dollars: number): number {
    const exact = dollars * DOLLAR - this.surplus;
    const whole = Math.max(Math.ceil(Number(exact.toFixed(6))), 0);
    this.surplus = whole - exact;
    return whole;
  }

  heard({ limited }: { limited: boolean }): void {
    // Only a hold ties the usage of a job to its pipeline.
    this.isLimited = limited || this.held?.kind === "job";
  }

  /** Tells the reservations around a step or a wait of it. */
  noteCall(run: Run, call: Call): void {
    const block = callAround().covering;
    if (!block || isBookkeeping(call)) return;
    block.noteStep(Boolean(run.replay.records.outcome(call)));
    if (call.terms && !block.isSettled)
      run.checks.stop(
        `\`task.reserve\` around the wait for \`${call.name.slice(0, 60)}\` counts again; reserve inside of a step`,
      );
  }

  noteAsking(own: Reservation, asks: boolean): void {
    const before = Math.sign(this.asking.size);
    this.asking[asks ? "add" : "delete"](own);
    const change = Math.sign(this.asking.size) - before;
    if (change && this.held?.kind === "task") this.held.lend?.(change);
  }

  /** Says that the cost of a task lacks calls. */
  reportUnknown(why: string): void {
    this.client.logger.warn(`the cost of task ${this.held?.id} is unknown: ${why}`);
    void this.report({}, undefined, { task: this.held?.id, unpriced: true });
  }

  get compensatingRun(): Run | undefined {
    const run = this.held?.kind === "task" ? (this.held as Task).run : undefined;
    return run?.terms.cancelGraceMs ? run : undefined;
  }

  /** The error for a call that gets no money. */
  ended(why: string): Error {
    const run = this.compensatingRun;
    if (run) run.task.stop = undefined;
    run?.heard({ cancelling: true });
    return new (this.held?.kind === "task" ? TaskCancelled : FatalError)(why);
  }

  /** Throws the error of a reservation, which for a task that compensates may be its cancel. */
  readonly refused = async (error: unknown, estimate?: FinishUsage): Promise<never> => {
    const run = this.compensatingRun;
    throw run && error instanceof TaskCancelled ? await refusal(run, this, error.message, estimate) : error;
  };

  /** Waits until no budget is used up, or until the task has to compensate. */
  async awaitBudget(): Promise<void> {
    this.isLimited = true;
    const probe = new Reservation(this, {}, { covered: true });
    await probe.reserve().catch((error: unknown) => {
      if (!(error instanceof FatalError && this.compensatingRun)) throw error;
    });
    this.held!.stop = undefined;
    await probe.settle({}, { unused: true });
  }

  /** Calls a function while an estimate is held. */
  async holding<T>({ rateKey, ...amounts }: Estimate, work: (hold: Reservation) => T | PromiseLike<T>): Promise<T> {
    const estimate = addUsage(nothing(), amounts);
    const own = new Reservation(this, estimate, { rateKeys: rateKey ? [rateKey] : undefined });
    await own.reserve().catch((error: unknown) => this.refused(error, estimate));
    let hasFailed = true;
    try {
      const result = await inCall({ covering: own }, () => work(own));
      hasFailed = false;
      return result;
    } catch (error) {
      if (!own.usage && wasRefused(error)) await own.settle({});
      throw error;
    } finally {
      const { cost, tokens } = own.inner;
      if (own.isReplayed && !cost && !tokens) await own.settle({}, { unused: true });
      if (!own.isSettled) this.unrecorded.add(own.step);
      if (cost && !own.usage && !hasFailed) warnOnce(this.client.logger, INCLUDED);
      const rest = {
        ...estimate,
        cost: Math.max(estimate.cost - cost, 0),
        tokens: Math.max(estimate.tokens - tokens, 0),
      };
      await own.settle(own.usage ?? rest, { estimated: (hasFailed || cost + tokens > 0) && !own.usage });
    }
  }

  /** Sends a report. The program gets no error, because it has paid for its answer. */
  async report(usage: FinishUsage, hold: number | undefined, options: SettleOptions): Promise<void> {
    this.hasPaid ||= Object.values(usage).some(Boolean);
    const own = this.client.fleet.settle(usage, hold, options).then(
      (reply) => this.heard(reply),
      (error: Error) => {
        this.client.logger.warn(`cannot report a call: ${error.message}`);
        if (!hold) this.held?.count(usage);
        else if (!(error instanceof Refusal)) this.unsent.push(() => this.report(usage, hold, options));
      },
    );
    this.sent = this.sent.then(() => own);
    await own;
  }

  /** Sends what the code before a call has reported, so that it counts for its hold. */
  async catchUp(step?: Step): Promise<void> {
    for (const send of this.unsent.splice(0)) await send();
    if (this.held?.kind !== "task") return;
    this.held.count({ cost: step?.takeCost() });
    const usage = this.held.takeUsage();
    if (usage) await this.report(usage, undefined, { task: this.held.id });
  }
}

/** An estimate that is held, as the function of `task.reserve` gets it. */
export class Reservation {
  /** @internal */
  readonly step: Step | undefined;
  /** @internal */
  usage?: Required<FinishUsage>;
  /** @internal */
  isSettled = false;
  /** @internal Whether earlier runs have paid for all steps inside of it, if it has any. */
  isReplayed?: boolean;
  /** @internal What is counted already of the work inside of it. */
  readonly inner = nothing();
  private readonly outer = callAround().covering;
  private hold?: number;
  private isPatient = false;

  /** @internal */
  constructor(
    private readonly purse: Purse,
    private readonly estimate: FinishUsage,
    private readonly terms: ReserveOptions,
  ) {
    this.step = purse.step;
  }

  /** Says what the work has used. Without this, the estimate counts. */
  readonly used = (usage: Amounts): void => void addUsage((this.usage ??= nothing()), usage);

  /** @internal */
  noteStep(isReplayed: boolean): void {
    this.isReplayed = isReplayed && this.isReplayed !== false;
    this.outer?.noteStep(isReplayed);
  }

  /** @internal Takes what is counted elsewhere off the estimate. */
  include(usage: Amounts): void {
    addUsage(this.inner, usage);
    this.outer?.include(usage);
  }

  /** Books its cost so far, before a call inside of it. */
  private async sendCost(): Promise<void> {
    const { usage, purse } = this;
    if (!usage?.cost || this.isSettled || purse.held?.kind !== "task") return;
    const { cost } = usage;
    usage.cost = 0;
    purse.unrecorded.add(this.step);
    await new Reservation(purse, {}, {}).settle({ cost });
  }

  /** @internal Waits for a hold. With `leave`, it calls that instead of waiting for a person. After an abort, a late hold is freed. */
  async reserve(signal?: AbortSignal | null, leave?: (why: string) => Promise<unknown>): Promise<void> {
    signal?.throwIfAborted();
    if (!this.purse.isLimited) return;
    let abort = (): void => undefined;
    const leaveLine = (): void => this.purse.noteAsking(this, false);
    const forget = this.purse.held?.atHalt(leaveLine);
    this.step?.countWaiting(1);
    try {
      await new Promise<void>((done, fail) => {
        // The timeout of a client would use up its retries before a person answers, so it hears of it afterwards.
        abort = () => (this.isPatient && !this.step?.branch.isDropped ? undefined : done());
        signal?.addEventListener("abort", abort);
        this.ask(leave).then(done, fail);
      });
    } finally {
      signal?.removeEventListener("abort", abort);
      this.step?.countWaiting(-1);
      leaveLine();
      forget?.();
    }
    if (signal?.aborted) await this.settle({}, { unused: true });
    signal?.throwIfAborted();
  }

  private async ask(leave?: (why: string) => Promise<unknown>): Promise<void> {
    const {
      purse,
      purse: { client, held },
    } = this;
    const lease = (held?.kind === "task" || held?.kind === "job") &&
      !held.hasReturned && { task: held.id, fence: held.fence };
    const options = { ...lease, within: this.outer?.hold, ...this.terms, waitMs: WAIT_MS };
    await this.outer?.sendCost();
    await purse.catchUp(this.step);
    while (!this.isSettled && !this.hold) {
      const send = async () => {
        const began = Date.now();
        const reply = await client.fleet.reserve(this.estimate, options);
        if (reply.hold && lease && held.kind === "task" && Date.now() > began + FRESH_MS)
          await client.queue.extend(lease.task, lease.fence).catch(async (error: unknown) => {
            await purse.report({}, reply.hold, { unused: true });
            throw error;
          });
        return reply;
      };
      const { because = "", ...reply } = await (held?.unlessHalted(send) ?? send());
      if (reply.ended) throw purse.ended(because);
      purse.heard(reply);
      if ((this.hold = reply.hold) && this.isSettled) await purse.report({}, reply.hold, { unused: true });
      if (reply.usedUp && !purse.stays && !this.isSettled) await leave?.(because);
      if (reply.asked)
        client.logger.warn(`${held ? `${held.kind} ${held.id}` : "a call"} waits for a person: ${because}`);
      options.patient = this.isPatient ||= reply.asked;
      purse.noteAsking(this, this.isPatient && !this.isSettled);
    }
  }

  /** @internal */
  get holdsMoney(): boolean {
    return Boolean(this.hold && this.estimate.cost);
  }

  /** @internal Replaces the hold, or the estimate of an abandoned call. */
  correct(usage: FinishUsage): Promise<void> {
    return this.isSettled ? this.purse.report(usage, this.hold, {}) : this.settle(usage);
  }

  /** @internal Replaces the hold, once. */
  async settle(usage: FinishUsage, marks: SettleOptions = {}): Promise<void> {
    if (this.isSettled) return;
    this.isSettled = true;
    this.outer?.include(usage);
    const { purse, step, hold } = this;
    const isAny = Object.values(usage).some(Boolean);
    if (step && isAny) addUsage((step.settled ??= nothing()), usage);
    const task = purse.held?.kind === "task" ? purse.held.id : undefined;
    if (hold || isAny || marks.unpriced) await purse.report(usage, hold, { task, model: this.terms.model, ...marks });
  }
}

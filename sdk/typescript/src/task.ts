// Tasks and jobs, as workers give them to their handlers.
//
//   ask ─┬─ has an answer ─▶ returns it
//        └─ has none ─▶ halt: release what the handler holds ─▶ park the task, or fail it if that is impossible
//
// An error could be caught. So after a halt, `ask` and the calls of `task.client` never settle, and the worker goes on without the handler.

import type { Synod, Transaction } from "./client.js";
import { Refusal, SetupError, SynodError, UnknownError } from "./errors.js";
import type { Payload } from "./handle.js";
import { atMost } from "./http.js";
import { bytes, toApi } from "./names.js";
import { type Entry, Questions } from "./questions.js";
import type { TakeJob, TakeJobInput } from "./verbs/pipeline.js";
import type { ClaimTask, FinishUsage } from "./verbs/queue.js";

/** The largest amount of a usage that the node takes. */
const USAGE_MAX = 1e12;
/** After this many unused answers in a row, a task fails instead of asking again. */
const UNUSED_MAX = 3;
/** How long a new question waits for another branch of the handler to use the newest answer. */
const OVERTAKEN_MS = 2_000;
const ADVICE = "an answer counts only for the same words and options; store what the question quotes with `task.progress`, and read it from `task.note` in the next run";

/** Throw it in a handler if trying the task again would not help. */
export class FatalError extends Error {
  override readonly name = "FatalError";
}

/** An amount cannot be counted. Another attempt would pay for the work again, and fail in the same way. */
export class UsageError extends SetupError {}

/** Tells the worker that the task waits for a person. */
export class Asked extends Error {}

/** Whether a call that failed with this error would fail in every attempt: for its content, not for its time. */
export function isFinal(error: unknown): boolean {
  if (error instanceof Refusal) return error.code !== "stale" && error.retryAfterMs === undefined;
  return !(error instanceof SynodError || (error instanceof Error && error.name === "AbortError"));
}

/** What tasks and jobs have in common. */
export abstract class Held {
  /** The fence of the lease. Send it to other systems that you write to. */
  readonly fence: number;
  /** The content. */
  readonly body: Payload;
  /** The number of this attempt, from 1. */
  readonly attempt: number;
  /** Why the worker gets nothing more: it was paused, or a budget is used up. A long handler can end early. */
  stop?: string;
  /** A client for this work. Its locks and request keys belong to it; so do the trace and pushes of a task. */
  readonly client: Synod;
  /** @internal Whether the handler has reached a question without an answer. */
  isHalted = false;
  protected readonly cleanups = new Set<() => unknown>();
  private usage = nothing();

  constructor(
    /** For the calls of the worker itself. */
    protected readonly own: Synod,
    /** The number of the task or job. */
    readonly id: number,
    held: { fence: number; body?: Payload; attempt: number },
    /** Fires when the lease is lost. Stop working then: another worker may have it. */
    readonly signal: AbortSignal,
  ) {
    this.fence = held.fence;
    this.body = held.body;
    this.attempt = held.attempt;
    this.client = own.forWork(this);
  }

  /** @internal The client of the worker, which a halt does not stop. */
  get holder(): Synod {
    return this.own;
  }

  /**
   * Counts what the work uses, for budgets. It is sent with the next progress note, or at the end.
   *
   * Fractions are rounded up. A cost between 0 and 1 is refused, because it is probably meant in dollars.
   */
  used(usage: FinishUsage): void {
    const amounts = Object.entries(usage) as [keyof FinishUsage, number | undefined][];
    for (const [name, amount = 0] of amounts) {
      if (!(name in this.usage)) throw new UsageError(`usage has no \`${name}\`; it has ${Object.keys(this.usage).join(", ")}`);
      const isValid = typeof amount === "number" && amount >= 0 && amount <= USAGE_MAX && !(name === "cost" && amount > 0 && amount < 1);
      const unit = name === "cost" ? "; 100000 is one dollar" : "";
      if (!isValid) throw new UsageError(`${name} takes a whole number from 0 to ${USAGE_MAX}, not ${amount}${unit}`);
    }
    // 0.07 * 100 is a little more than 7.
    for (const [name, amount = 0] of amounts) this.usage[name] = Math.min(this.usage[name] + Math.ceil(Number(amount.toFixed(6))), USAGE_MAX);
  }

  /** @internal Calls this at a halt, in place of a `finally` of the handler. Returns the function that withdraws it. */
  atHalt(cleanup: () => unknown): () => void {
    if (this.isHalted) void Promise.resolve().then(cleanup);
    else this.cleanups.add(cleanup);
    return () => void this.cleanups.delete(cleanup);
  }

  /** @internal Makes a call. After a halt it is not made, and the handler does not get its error. */
  async unlessHalted<T = undefined>(call?: () => Promise<T>): Promise<T> {
    try {
      if (!this.isHalted) return (await call?.()) as T;
    } catch (error) {
      if (!this.isHalted) throw error;
    }
    return never();
  }

  /** @internal Completes the fields of a `queue.progress` that the handler sends itself. */
  withAnswers(fields: Record<string, unknown>): Record<string, unknown> {
    return fields;
  }

  /** @internal Waits for the handler. If it asks in vain, throws `Asked`, or why the task is not parked. */
  outcome(handled: Promise<unknown>): Promise<unknown> {
    return handled;
  }

  /** @internal Sends what was used since the last report. It is kept for the next one if the node has not counted it. */
  async report<T>(send: (usage?: FinishUsage) => Promise<T>): Promise<T> {
    const usage = this.usage;
    this.usage = nothing();
    try {
      return await send(Object.values(usage).some(Boolean) ? usage : undefined);
    } catch (error) {
      // After an unknown outcome it may be counted.
      if (!(error instanceof UnknownError)) this.used(usage);
      throw error;
    }
  }

  /** @internal Remembers what a reply says about more work. */
  heard({ stop }: { stop?: string }): void {
    if (stop && !this.stop) this.client.logger.warn(`${this instanceof Job ? "job" : "task"} ${this.id}: ${stop}`);
    this.stop = stop;
  }
}

/** A task, as a handler gets it. */
export class Task extends Held {
  /** The newest progress note, also of earlier attempts. */
  note: Payload;
  /** The W3C traceparent that the task was pushed with. */
  readonly trace?: string;
  private readonly questions: Questions;
  private readsAnswers = false;
  private settled?: Promise<void>;
  /** Rejects when the first question without an answer is dealt with. */
  private parked?: Promise<never>;
  private onAsked?: () => void;
  private onUsed?: () => void;

  constructor(
    client: Synod,
    /** The queue. */
    readonly queue: string,
    claimed: ClaimTask,
    signal: AbortSignal,
  ) {
    super(client, claimed.task, claimed, signal);
    this.trace = claimed.trace;
    this.questions = new Questions(claimed);
    this.note = this.questions.note;
  }

  /** The answers of people to the questions of this task: the newest one for each text. */
  get answers(): Record<string, Payload> {
    this.readsAnswers = true;
    return this.questions.answers;
  }

  /** Stores a note about the progress. People see it in `synod top`, and a later attempt in `task.note`. */
  async progress(note: Payload): Promise<void> {
    const stored = this.questions.stored(note);
    this.heard(await this.unlessHalted(() => this.report((usage) => this.own.queue.progress(this.id, this.fence, stored, { usage }))));
    this.note = note;
  }

  /** @internal */
  override withAnswers({ note, note_base64: encoded, ...fields }: Record<string, unknown>): Record<string, unknown> {
    this.note = typeof encoded === "string" ? bytes(encoded) : note;
    return { ...fields, ...toApi("queue", { note: this.questions.stored(this.note) }) };
  }

  /** @internal Parks or releases the task. These commands take no usage, so a note takes it. */
  putAside(command: (txn: Transaction) => void, client = this.own, asking?: Entry): Promise<void> {
    return this.report(async (usage) => {
      const txn = client.txn();
      const stored = this.questions.stored(this.note, asking);
      if (usage || stored !== (this.note ?? null)) void txn.queue.progress(this.id, this.fence, stored, { usage });
      command(txn);
      await txn.commit();
    });
  }

  /**
   * Asks a person, and returns the answer.
   *
   * Without an answer the promise never settles, so no `catch` or `finally` runs; the worker releases what the handler holds, and takes other tasks.
   * When a person has answered, the handler is called again, by any worker of the queue; this time `ask` returns the answer.
   * So do the work before it only once, or make it harmless to repeat.
   *
   * An answer counts for one call with the same words and options: the first answer for the first such call of a run, and so on.
   * Name the object in the question, above all if a later run skips what is done.
   */
  async ask(question: string, options: string[] = []): Promise<Payload> {
    options = Array.isArray(options) ? [...options] : options;
    if (this.questions.doubtful) this.settled ??= this.settle();
    // Concurrent questions keep their order.
    if (this.settled) await this.settled;
    const entry = this.isHalted ? undefined : this.questions.take(question, options);
    if (entry) {
      if (!this.questions.unused().length) this.onUsed?.();
      return entry.answer;
    }
    this.parked ??= this.park({ question, options });
    this.parked.catch(() => undefined); // The worker gets it.
    this.onAsked?.();
    return never();
  }

  /** Finds out whether the open question was answered. If it was cancelled, the claim has an older answer. */
  private async settle(): Promise<void> {
    try {
      this.questions.settle((await this.own.queue.show(this.id)).question === undefined);
    } catch (error) {
      this.own.logger.warn(`task ${this.id} asks again, because it cannot check its answer: ${String(error)}`);
      this.questions.settle(false);
    }
  }

  private async park(asking: Entry): Promise<never> {
    if (this.questions.unused().length) await atMost(OVERTAKEN_MS, new Promise<void>((done) => (this.onUsed = done)));
    this.isHalted = true;
    // The innermost first: a session that has left cannot resign.
    for (const cleanup of [...this.cleanups].reverse()) await cleanup();
    await this.checkUnused(asking);
    await this.putAside((txn) => void txn.queue.park(this.id, this.fence, asking.question, { options: asking.options }), this.own, asking);
    throw new Asked(asking.question);
  }

  /** Warns about a question that changes between runs, and ends that after a few rounds. */
  private async checkUnused(asking: Entry): Promise<void> {
    const unused = this.questions.unused();
    if (!unused.length) return;
    const change = `the answer to ${shown(unused.at(-1)!)} was not used, and the question is now ${shown(asking)}`;
    // A handler that reads `answers` may have used them there.
    if (unused.length < UNUSED_MAX || this.readsAnswers) return this.own.logger.warn(`task ${this.id}: ${change}; ${ADVICE}`);
    // After `queue.retry`, the count begins again.
    for (const entry of unused) delete entry.unused;
    await this.own.queue.progress(this.id, this.fence, this.questions.stored(this.note));
    throw new FatalError(`the question changed in ${unused.length} runs in a row: ${change}; ${ADVICE}`);
  }

  /** @internal */
  override async outcome(handled: Promise<unknown>): Promise<unknown> {
    const asked = new Promise<void>((done) => (this.parked ? done() : (this.onAsked = done)));
    // A handler may end without awaiting its question.
    const result = await Promise.race([handled, asked]).finally(() => this.settled).finally(() => this.parked);
    const unused = this.readsAnswers ? undefined : this.questions.unused().at(-1);
    if (unused) this.own.logger.warn(`task ${this.id}: the answer to ${shown(unused)} was not used; ${ADVICE}`);
    return result;
  }
}

function shown({ question, options }: Entry): string {
  return `${JSON.stringify(`${question}`.slice(0, 100))} ${options?.length ? JSON.stringify(options).slice(0, 50) : ""}`.trimEnd();
}

/** A new promise each time, so that what awaits it can be collected. */
function never(): Promise<never> {
  return new Promise(() => undefined);
}

/** A job of a pipeline, as a handler gets it. */
export class Job extends Held {
  /** The stage. */
  readonly stage: string;
  /** The item that the job belongs to. */
  readonly item: number;
  /** The inputs with their stages, if there can be several. `body` then is a list of their contents. */
  readonly inputs: TakeJobInput[];
  /** The number of inputs that are missing because a dead letter was skipped. */
  readonly missing: number;
  /** @internal */
  readonly fanOut: boolean;

  constructor(
    client: Synod,
    /** The pipeline. */
    readonly pipeline: string,
    taken: TakeJob,
    signal: AbortSignal,
  ) {
    const body = taken.several ? taken.inputs.map((input) => input.body) : taken.body;
    super(client, taken.job, { ...taken, body }, signal);
    this.stage = taken.stage;
    this.item = taken.item;
    this.inputs = taken.inputs;
    this.missing = taken.missing;
    this.fanOut = taken.fanOut;
  }
}

function nothing(): Required<FinishUsage> {
  return { tokens: 0, cost: 0, seconds: 0, calls: 0 };
}

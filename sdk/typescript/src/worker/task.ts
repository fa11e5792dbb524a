// Tasks, as workers give them to their handlers.
//
//   ask ─┬─ has an answer ─▶ returns it
//        └─ has none ─▶ halt: running steps record; release what the handler holds ─▶ park the task, or fail it if that is impossible
//
// An error could be caught. So after a halt, `ask` and the calls of `task.client` never settle, and the worker goes on without the handler.
// Steps and waits halt in the same way: see `run.ts`. A task that has none does not pay for them.

import { type AgentOptions, callAgent } from "../a2a/call.js";
import { textOf } from "../a2a/remote.js";
import type { TypedQueue } from "../client/calls.js";
import type { Synod, Transaction } from "../client/client.js";
import { FatalError } from "../errors.js";
import type { Payload } from "../handle.js";
import { Halted, Held, never } from "./held.js";
import { atMost } from "../transport/http.js";
import { bytes, toApi } from "../names.js";
import { type Entry, Questions } from "../replay/questions.js";
import { Run } from "../replay/run.js";
import { checked } from "../values/schema.js";
import type { Step, StepOptions } from "../replay/step.js";
import { StaleError } from "../verbs/errors.js";
import type { ClaimTask, ExtendReply, FinishUsage, ParkOptions } from "../verbs/queue.js";
import { Child, type Outcomes, type ReceiveOptions, type Results, type SpawnOptions, gather, gatherSettled, waitFor } from "../replay/waits.js";

/** After this many unused answers in a row, a task fails instead of asking again. */
const UNUSED_MAX = 3;
/** How long a new question waits for another branch of the handler to use the newest answer. */
const OVERTAKEN_MS = 2_000;
const ADVICE = "an answer counts only for the same words and options; make what the question quotes in a `task.step`, or store it with `task.progress` and read it from `task.note`";

/** A task, as a handler gets it. */
export class Task<Body = Payload> extends Held<Body> {
  readonly kind = "task";
  /** The newest progress note, also of earlier attempts. */
  note: Payload;
  /** The W3C traceparent that the task was pushed with. */
  readonly trace?: string;
  private readonly questions: Questions;
  private readsAnswers = false;
  private settled?: Promise<void>;
  /** Rejects when the run has ended before its handler. */
  private ending?: Promise<never>;
  private onEnding?: () => void;
  private begun?: Run;
  private onUsed?: () => void;

  constructor(
    client: Synod,
    /** The queue. */
    readonly queue: string,
    private readonly claimed: ClaimTask,
    signal?: AbortSignal,
  ) {
    super(client, claimed.task, claimed, signal);
    this.trace = claimed.trace;
    this.questions = new Questions(claimed);
    this.note = this.questions.note;
  }

  /** @internal */
  protected override ownClient(agent: Synod): Synod {
    return agent.withOptions({ parent: this.id, ...(this.trace && { traceparent: this.trace }) });
  }

  /** The text of the message, if the task came over A2A; the body itself, if that is a text. */
  get text(): string {
    return textOf(this.claimed.body);
  }

  /** The answers of people to the questions of this task: the newest one for each text. */
  get answers(): Record<string, Payload> {
    this.readsAnswers = true;
    return this.questions.answers;
  }

  /** Stores a note about the progress. People see it in `synod top`, and a later attempt in `task.note`. */
  async progress(note: Payload): Promise<void> {
    this.heard(await this.unlessHalted(() => this.storeNote(note)));
    this.note = note;
  }

  /** @internal Sends a note, and the usage so far. */
  storeNote(note: Payload): Promise<ExtendReply> {
    return this.report((usage) => this.holder.queue.progress(this.id, this.fence, this.questions.stored(note), { usage }));
  }

  /** @internal */
  get run(): Run {
    return (this.begun ??= new Run(this, this.agent, this.claimed));
  }

  /**
   * Calls a function, and records its result. In later runs of the handler it returns that result without a call.
   *
   * The result is the decoded JSON, also in the first run. An error is not recorded.
   * Calls with the same name are told apart by their order, so parallel branches need different names.
   */
  step<Returned, Result = Returned>(name: string, call: (step: Step) => Returned | PromiseLike<Returned>, options: StepOptions<Returned, Result> = {}): Promise<Result> {
    return quiet(async () => this.run.step(name, this.run.count("step", "step", name), call, options));
  }

  /** Pushes a child, once for all runs. It is cancelled if it is unfinished when this task ends. */
  spawn<Result, Sent>(queue: TypedQueue<Payload, Result, Sent, Payload>, body: NoInfer<Sent>, options?: SpawnOptions): Promise<Child<Result>>;
  spawn<Result = Payload>(queue: string, body?: Payload, options?: SpawnOptions): Promise<Child<Result>>;
  spawn(queue: string | TypedQueue, body?: Payload, options: SpawnOptions = {}): Promise<Child> {
    return quiet(async () => {
      const { name: to, shapes } = typeof queue === "string" ? { name: queue, shapes: undefined } : queue;
      const { name = to, ...terms } = options;
      const occurrence = this.run.count("child", "spawn", name);
      if (shapes?.body) await checked(shapes.body, body, "body");
      return new Child(await this.run.spawn(name, occurrence, to, body, terms), shapes?.result);
    });
  }

  /** Waits for children without a slot, and returns their results. Throws a `FailedError` for the first that is dead or cancelled. */
  gather<const Children extends readonly Child[]>(children: Children): Promise<Results<Children>> {
    return quiet(() => gather(this.run, children)) as Promise<Results<Children>>;
  }

  /** Waits until all children have ended, and returns their outcomes like `Promise.allSettled`. */
  gatherSettled<const Children extends readonly Child[]>(children: Children): Promise<Outcomes<Children>> {
    return quiet(() => gatherSettled(this.run, children)) as Promise<Outcomes<Children>>;
  }

  /** Waits for this many milliseconds without a slot. Later runs keep the deadline of the first. */
  sleep(name: string, ms: number): Promise<void> {
    return quiet(async () => void (await waitFor(this.run, "sleep", name, ms)));
  }

  /** Waits without a slot for a signal of `queue.signal`, which may have come already. Returns its body, `null` if it has none, or `undefined` after `timeoutMs`. */
  receive<Signal = Payload>(name: string, options?: ReceiveOptions<Signal> & { timeoutMs?: undefined }): Promise<Signal>;
  receive<Signal = Payload>(name: string, options: ReceiveOptions<Signal>): Promise<Signal | undefined>;
  receive(name: string, { timeoutMs, schema }: ReceiveOptions = {}): Promise<Payload> {
    return quiet(async () => {
      const step = await waitFor(this.run, "signal", name, timeoutMs);
      return step.state === "done" ? this.run.resultOf({ ...step, result: step.result ?? null }, schema) : undefined;
    });
  }

  /**
   * Calls an outside agent over A2A as steps, and returns its result. A later run attaches to the same remote task.
   *
   * Message and result are a text, `{ parts }`, or other JSON as data. A question of the agent goes to the caller of this task, or to a person. Throws an `AgentError`.
   */
  callAgent(url: string, message: Payload, options: AgentOptions = {}): Promise<Payload> {
    return quiet(() => callAgent(this, url, message, options));
  }

  /** Appends output for `queue.follow`, such as tokens. Inside of a step it belongs to that step; outside, every run must emit the same pieces. */
  emit(data: Payload): void {
    this.run.emit(data);
  }

  /** Counts what the task uses, for budgets. Inside of a step it is recorded with that step; otherwise it is sent with the next note or wait, or at the end. */
  override used(usage: FinishUsage): void {
    const step = this.begun?.current;
    if (step) step.used(usage);
    else this.count(usage);
  }

  /** @internal */
  override lose(why: string): void {
    this.begun?.lose();
    super.lose(why);
  }

  /** @internal */
  override withAnswers({ note, note_base64: encoded, ...fields }: Record<string, unknown>): Record<string, unknown> {
    this.note = typeof encoded === "string" ? bytes(encoded) : note;
    return { ...fields, ...toApi("queue", { note: this.questions.stored(this.note) }) };
  }

  /** @internal Parks or releases the task. These commands take no usage, so a note takes it. */
  putAside(command: (txn: Transaction) => void, client = this.holder, asking?: Entry): Promise<void> {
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
   * So do the work before it in steps, or make it harmless to repeat.
   *
   * An answer counts for one call with the same words and options: the first answer for the first such call of a run, and so on.
   * Name the object in the question, above all if a later run skips what is done.
   *
   * With `to: "caller"`, the agent that has called the task over A2A is asked; without such a caller, a person is.
   */
  async ask(question: string, options: string[] = [], { to }: { to?: ParkOptions["to"] } = {}): Promise<Payload> {
    options = Array.isArray(options) ? [...options] : options;
    this.begun?.checkOutside("ask");
    if (this.questions.doubtful || this.claimed.steps) this.settled ??= this.settle();
    // Concurrent questions keep their order.
    if (this.settled) await this.settled;
    const entry = this.isHalted || this.begun?.cause ? undefined : this.questions.take(question, options);
    if (entry) {
      if (!this.questions.unused().length) this.onUsed?.();
      const step = this.questions.stepOf(entry);
      return step?.resultRedacted ? this.run.resultOf(step) : entry.answer;
    }
    return this.end(() => this.park({ question, options, step: `${this.fence}` }, to));
  }

  /** @internal Ends the run with these commands, unless it is ending already. */
  end(last: () => Promise<void>): Promise<never> {
    this.ending ??= last().then(() => Promise.reject(new Halted()));
    this.ending.catch(() => undefined); // The worker gets it.
    this.onEnding?.();
    return never();
  }

  /** @internal Lets running steps record, stops the handler, and releases what it holds. Throws if the run has ended for another cause. */
  async halt(): Promise<void> {
    if (this.begun) await this.begun.close();
    this.isHalted = true;
    // The innermost first: a session that has left cannot resign.
    for (const cleanup of [...this.cleanups].reverse()) await cleanup();
    const cause = this.lost ?? this.begun?.cause;
    if (cause) throw cause;
  }

  /** Reads the answers of earlier runs. */
  private async settle(): Promise<void> {
    const { doubtful } = this.questions;
    if (doubtful && !(doubtful.step && this.claimed.steps)) await this.checkAnswered();
    if (!this.claimed.steps) return;
    await this.run.loaded;
    if (!this.run.cause) this.questions.merge(this.run.recorded.answers());
  }

  /** Finds out whether the open question was answered. If it was cancelled, the claim has an older answer. */
  private async checkAnswered(): Promise<void> {
    try {
      this.questions.settle((await this.holder.queue.show(this.id)).question === undefined);
    } catch (error) {
      this.holder.logger.warn(`task ${this.id} asks again, because it cannot check its answer: ${String(error)}`);
      this.questions.settle(false);
    }
  }

  private async park(asking: Entry, to: ParkOptions["to"]): Promise<void> {
    if (this.questions.unused().length) await atMost(OVERTAKEN_MS, new Promise<void>((done) => (this.onUsed = done)));
    await this.halt();
    await this.checkUnused(asking);
    const parked = this.putAside((txn) => void txn.queue.park(this.id, this.fence, asking.question, { options: asking.options, step: true, digest: asking.step, to }), this.holder, asking);
    await parked.catch((error: unknown) => {
      if (error instanceof StaleError) this.lose(error.message);
      throw error;
    });
  }

  /** Warns about a question that changes between runs, and ends that after a few rounds. */
  private async checkUnused(asking: Entry): Promise<void> {
    const unused = this.questions.unused();
    if (!unused.length) return;
    const change = `the answer to ${shown(unused.at(-1)!)} was not used, and the question is now ${shown(asking)}`;
    // A handler that reads `answers` may have used them there.
    if (unused.length < UNUSED_MAX || this.readsAnswers) return this.holder.logger.warn(`task ${this.id}: ${change}; ${ADVICE}`);
    // After `queue.retry`, the count begins again.
    for (const entry of unused) delete entry.unused;
    await this.holder.queue.progress(this.id, this.fence, this.questions.stored(this.note));
    throw new FatalError(`the question changed in ${unused.length} runs in a row: ${change}; ${ADVICE}`);
  }

  /** @internal */
  override async outcome(handled: Promise<unknown>): Promise<unknown> {
    const ends = new Promise<void>((done) => (this.ending ? done() : (this.onEnding = done)));
    // A handler may end without awaiting its question or its steps.
    const result = await Promise.race([handled, ends]).finally(() => (this.begun ? Promise.all([this.settled, this.begun.close()]) : this.settled)).finally(() => this.ending);
    const unused = this.readsAnswers ? undefined : this.questions.unused().at(-1);
    if (unused) this.holder.logger.warn(`task ${this.id}: the answer to ${shown(unused)} was not used; ${ADVICE}`);
    return result;
  }
}

/** A lost lease rejects all calls of a handler, also those that it has not awaited yet. That must not end the process. */
function quiet<T>(call: () => Promise<T>): Promise<T> {
  const promise = call();
  promise.catch(() => undefined);
  return promise;
}

function shown({ question, options }: Entry): string {
  return `${JSON.stringify(`${question}`.slice(0, 100))} ${options?.length ? JSON.stringify(options).slice(0, 50) : ""}`.trimEnd();
}

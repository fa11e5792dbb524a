// Tasks, as workers give them to their handlers.
//
// A task that has to wait halts: running steps record, and what the handler holds is released.
// An error could be caught. So after a halt, the calls of the task and of `task.client` never settle, and the worker goes on without the handler.
// Steps and waits are in `replay`. A task that has none does not pay for them.

import { type AgentOptions, callAgent } from "../a2a/call.js";
import { metadataOf, textOf } from "../a2a/parts.js";
import type { TypedQueue } from "../client/calls.js";
import type { Synod, Transaction } from "../client/client.js";
import { FatalError } from "../errors.js";
import type { Payload } from "../handle.js";
import { bytes, toApi } from "../names.js";
import { type EachOptions, each } from "../replay/batches.js";
import { doubtOfRestart } from "../replay/doubts.js";
import { type Entrant, type Winner, branched, first } from "../replay/first.js";
import { Halted, never } from "../replay/halt.js";
import { Questions } from "../replay/questions.js";
import { type Durable, Run } from "../replay/run.js";
import { Saga } from "../replay/sagas.js";
import { LEAVING } from "../transport/lease.js";
import type { Step, StepOptions } from "../replay/step.js";
import { DISCARDS_MAX, step } from "../replay/steps.js";
import { version } from "../replay/versions.js";
import {
  type AskOptions,
  Child,
  type HoldOptions,
  type Outcomes,
  type ReceiveOptions,
  type Results,
  type SpawnOptions,
  ask,
  bodyOf,
  gather,
  hold,
  spawn,
  waitFor,
} from "../replay/waits.js";
import { type Trace, traceOf } from "../transport/trace.js";
import { Rejected, REASON_MAX, cut } from "../values/reason.js";
import { checked } from "../values/schema.js";
import { type Amounts, addUsage, nothing } from "../values/usage.js";
import type { ClaimTask, ExtendReply, FailOptions } from "../verbs/queue.js";
import { Held } from "./held.js";

/** After this many attempts with a reply that a framework cannot use, the task is dead. */
const REPLIES_MAX = 3;

/** A task, as a handler gets it. */
export class Task<Body = Payload> extends Held<Body> {
  readonly kind = "task";
  /** The newest progress note, also of earlier attempts. */
  note: Payload;
  /** The W3C traceparent that the task was pushed with. */
  readonly trace?: string;
  /** The W3C tracestate that the task was pushed with. */
  readonly tracestate?: string;
  /** The W3C baggage that the task was pushed with. */
  readonly baggage?: string;
  /** The principal that has called the task over A2A. */
  readonly caller?: string;
  /** The key of its conversation over A2A. Unlike `contextId`, it is never the same for two callers. */
  readonly conversation?: string;
  /** The `metadata` of its request over A2A; empty if there is none. The caller chooses it. */
  readonly metadata: Record<string, Payload>;
  /** @internal */
  readonly questions: Questions;
  /** Rejects when the run has ended before its handler. */
  private ending?: Promise<never>;
  private onEnding?: () => void;
  private begun?: Run;

  constructor(
    client: Synod,
    /** The queue. */
    readonly queue: string,
    private readonly claimed: ClaimTask,
    signal?: AbortSignal,
    private readonly terms: Durable = {},
  ) {
    super(client, claimed.task, claimed, signal);
    ({ trace: this.trace, tracestate: this.tracestate, baggage: this.baggage } = claimed);
    ({ caller: this.caller, conversation: this.conversation } = claimed);
    this.metadata = metadataOf(claimed.body);
    this.isLimited = Boolean(claimed.limited);
    this.questions = new Questions(claimed);
    this.note = this.questions.note;
  }

  /** @internal */
  protected override ownClient(agent: Synod): Synod {
    const origin = (this.tracestate ?? this.baggage) && { origin: this.origin() };
    return agent.withOptions({ parent: this.id, ...(this.trace && { traceparent: this.trace }), ...origin });
  }

  /** @internal */
  override origin(): Trace {
    return traceOf(this.trace, this.tracestate, this.baggage);
  }

  /** The text of the message, if the task came over A2A; the body itself, if that is a text. */
  get text(): string {
    return textOf(this.claimed.body);
  }

  /** The answers of people to the questions of this task: the newest one for each text. */
  get answers(): Record<string, Payload> {
    this.questions.areRead = true;
    return Object.fromEntries(this.questions.byWords);
  }

  /** Stores a note about the progress. People see it in `synod top`, and a later attempt in `task.note`. */
  async progress(note: Payload): Promise<void> {
    this.heard(await this.unlessHalted(() => this.storeNote(note)));
    this.note = note;
  }

  /** @internal Sends a note, and the usage so far. */
  storeNote(note: Payload): Promise<ExtendReply> {
    return this.report((usage) =>
      this.holder.queue.progress(this.id, this.fence, this.questions.stored(note), { usage }),
    );
  }

  /** @internal */
  get run(): Run {
    return (this.begun ??= new Run(this, this.agent, this.claimed, this.terms));
  }

  /** @internal Settles when the functions of its steps have ended. */
  stepsEnded(): Promise<unknown> {
    return Promise.allSettled([...(this.begun?.bodies.keys() ?? [])]);
  }

  /** @internal Tells the node when no step runs any more, after a lost lease. Its exclusive keys wait for that. */
  async freeKeys(): Promise<void> {
    await this.stepsEnded();
    const leases = [{ task: this.id, fence: this.fence }];
    // Without it they are freed later.
    await this.agent.withOptions(LEAVING).queue.releaseAll({ leases }).catch(String);
  }

  /** @internal */
  get storesPrompts(): boolean {
    return Boolean(this.terms.prompts);
  }

  /** @internal Set if its handler has to wait until the records are read. */
  get loading(): Promise<void> | undefined {
    return this.claimed.steps || this.terms.cancelGraceMs
      ? this.run.loading?.then(() => (this.ending ? never() : undefined))
      : undefined;
  }

  private calling<T>(call: (run: Run) => T | PromiseLike<T>): Promise<T> {
    const { run } = this;
    return branched(() => run.loading?.then(() => call(run)) ?? call(run));
  }

  /**
   * Calls a function, and records its result or error. Later runs of the handler get that without a call.
   *
   * The function may make calls of the task itself. An error that ends the attempt is tried again in the next.
   * The result is read from its record also in the first run, and comes back as it went in.
   */
  step<Returned, Result = Returned>(
    name: string,
    call: (step: Step) => Returned | PromiseLike<Returned>,
    options: StepOptions<Returned, Result> = {},
  ): Promise<Result> {
    return this.calling((run) => step(run, run.call("step", "step", name), call, options));
  }

  /**
   * Makes a step for each item, and returns their results when all have ended, or throws an `AggregateError`.
   *
   * The next attempt repeats only the failed items. The items must be the same in each run.
   */
  each<Item, Result>(
    name: string,
    items: Iterable<Item>,
    call: (item: Item, step: Step) => Result | PromiseLike<Result>,
    options: EachOptions<Item> = {},
  ): Promise<Result[]> {
    return this.calling((run) => each(run, name, items, call, options, false)) as Promise<Result[]>;
  }

  /** Like `each`, but returns the outcomes like `Promise.allSettled`. The failures among them are then final. */
  eachSettled<Item, Result>(
    name: string,
    items: Iterable<Item>,
    call: (item: Item, step: Step) => Result | PromiseLike<Result>,
    options: EachOptions<Item> = {},
  ): Promise<PromiseSettledResult<Result>[]> {
    return this.calling((run) => each(run, name, items, call, options, true)) as Promise<
      PromiseSettledResult<Result>[]
    >;
  }

  /**
   * Calls a function in which `saga.undo` registers steps that compensate.
   *
   * When an error or a cancel leaves it, its running steps and its children end first. Then the undos run in reverse, and the error goes on.
   * A worker without `cancelGraceMs` gets one of 15 minutes for this task.
   */
  saga<T>(body: (saga: Saga) => T | PromiseLike<T>): Promise<T> {
    return this.calling((run) => new Saga(run).around(body));
  }

  /** Pushes a child, once for all runs. It is cancelled if it is unfinished when this task ends. */
  spawn<Result, Sent>(
    queue: TypedQueue<Payload, Result, Sent, Payload>,
    body: NoInfer<Sent>,
    options?: SpawnOptions,
  ): Promise<Child<Result>>;
  spawn<Result = Payload>(queue: string, body?: Payload, options?: SpawnOptions): Promise<Child<Result>>;
  spawn(queue: string | TypedQueue, body?: Payload, options: SpawnOptions = {}): Promise<Child> {
    return this.calling(async (run) => {
      const { name: to, shapes } = typeof queue === "string" ? { name: queue, shapes: undefined } : queue;
      const { name = to, ...terms } = options;
      const call = run.call("child", "spawn", name);
      if (shapes?.body) await checked(shapes.body, body, "body");
      return new Child(await spawn(run, call, to, body, terms), shapes?.result);
    });
  }

  /** Waits for children without a slot, and returns their results. Throws a `FailedError` for the first that is dead or cancelled. */
  gather<const Children extends readonly Child[]>(children: Children): Promise<Results<Children>> {
    return this.calling((run) => gather(run, children, false)) as Promise<Results<Children>>;
  }

  /** Waits until all children have ended, and returns their outcomes like `Promise.allSettled`. */
  gatherSettled<const Children extends readonly Child[]>(children: Children): Promise<Outcomes<Children>> {
    return this.calling((run) => gather(run, children, true)) as Promise<Outcomes<Children>>;
  }

  /** Waits for this many milliseconds without a slot. Later runs keep the deadline of the first. */
  sleep(name: string, ms: number): Promise<void> {
    return this.calling(async (run) => void (await waitFor(run, "sleep", name, ms)));
  }

  /** Waits without a slot for a signal of `queue.signal`, which may have come already. Returns its body, `null` if it has none, or `undefined` after `timeoutMs`. */
  receive<Signal = Payload>(
    name: string,
    options?: ReceiveOptions<Signal> & { timeoutMs?: undefined },
  ): Promise<Signal>;
  receive<Signal = Payload>(name: string, options: ReceiveOptions<Signal>): Promise<Signal | undefined>;
  receive(name: string, { timeoutMs, schema }: ReceiveOptions = {}): Promise<Payload> {
    return this.calling(async (run) => bodyOf(run, await waitFor(run, "signal", name, timeoutMs), schema));
  }

  /**
   * Calls an outside agent over A2A as steps, and returns its result. A later run attaches to the same remote task.
   *
   * Message and result are a text, `{ parts }`, or other JSON as data. A question of the agent goes to the caller of this task, or to a person. Throws an `AgentError`.
   */
  callAgent(url: string, message: Payload, options: AgentOptions = {}): Promise<Payload> {
    return branched(() => callAgent(this, url, message, options));
  }

  /** Appends output for `queue.follow`, such as tokens. Inside of a step it belongs to that step; outside, every run must emit the same pieces. */
  emit(data: Payload): void {
    this.run.emit(data);
  }

  /** Counts what the task uses, for budgets. Inside of a step it is recorded with that step; otherwise it is sent with the next note or wait, or at the end. */
  override used(usage: Amounts): void {
    const step = this.begun?.current;
    if (step) step.used(usage);
    else {
      const own = addUsage(nothing(), this.unmetered(usage));
      if (Object.values(own).some(Boolean) && (this.begun?.between.counts() ?? true)) this.count(own);
    }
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

  /** @internal Gives the task back. Such commands take no usage, so a note takes it. */
  putAside(command: (txn: Transaction) => unknown, client = this.holder): Promise<void> {
    return this.report(async (usage) => {
      const txn = client.txn();
      const stored = this.questions.stored(this.note);
      if (usage || stored !== (this.note ?? null)) void txn.queue.progress(this.id, this.fence, stored, { usage });
      command(txn);
      await txn.commit();
    });
  }

  /**
   * Asks a person, and returns the answer.
   *
   * The task takes no slot until the answer; then the handler runs again, and this time `ask` returns it.
   * An answer counts for one call with the same words and options, so name the object in the question.
   * People see its first 4,000 bytes; give a long text as `details`.
   */
  ask(question: string, options: string[] = [], terms: AskOptions = {}): Promise<Payload> {
    return this.calling((run) => ask(run, question, options, terms));
  }

  /**
   * Returns the position and the result of the call or function that ends first, or throws its error. Every run has the same winner.
   *
   * Unlike `Promise.race`, it withdraws the others: a `receive` takes no signal, and the `signal` of a step fires.
   */
  first<const Entrants extends readonly Entrant[]>(...entrants: Entrants): Promise<Winner<Entrants>> {
    return branched(() => first(entrants)) as Promise<Winner<Entrants>>;
  }

  /**
   * Calls a function while the task holds an exclusive key, also across waits and attempts. The function gets a fence.
   *
   * Tasks get a key in the order of their requests, and wait without a slot. Throws a `TimeoutError` after `timeoutMs`.
   */
  hold<T>(name: string, body: (fence: number) => T | PromiseLike<T>, options: HoldOptions = {}): Promise<T> {
    return this.calling((run) => hold(run, name, body, options));
  }

  /** Returns the time, and records it. */
  async now(): Promise<Date> {
    return new Date(await this.step("(now)", () => new Date().toISOString()));
  }

  /** Returns a random number from 0 to below 1, and records it. */
  random(): Promise<number> {
    return this.step("(random)", () => Math.random());
  }

  /** Returns the `newest` with which this task first came here; 0 if it passed before this call was added. */
  version(name: string, newest = 1): Promise<number> {
    return this.calling<number>((run) => version(run, name, newest));
  }

  /** Inside of a step: its `key`. */
  get stepKey(): string {
    if (!this.run.current)
      throw new FatalError("`stepKey` has a value only inside of a step; read it in the function of the step");
    return this.run.current.key;
  }

  /** Ends the handler, and lets the task begin again without its steps and children, perhaps with a new body. It keeps its number, unread signals, exclusive key and budget. Unfinished children are cancelled, except gathered ones that an operator has retried. */
  restart(body?: Payload): Promise<never> {
    const doubt = doubtOfRestart(this.run, body);
    if (doubt) return this.run.fail(doubt);
    this.run.checks.noteLostAnswers();
    this.run.checks.leavesChildren("restarts");
    return this.run.endWith((txn) => txn.queue.restart(this.id, this.fence, { body }));
  }

  /**
   * Ends the handler, also from inside of a step. The task is dead at once, and its caller reads the reason.
   *
   * Over A2A its state is `rejected`. The reason is cut to 1,000 bytes. It throws; catching that does not undo it.
   */
  reject(reason: string): never {
    const [{ run }, rejected] = [this, new Rejected(cut(String(reason), REASON_MAX))];
    // With a record, a later run would pass the steps around it.
    run.troubled.add(run.scope.path);
    run.abort(rejected);
    throw rejected;
  }

  /** @internal What the report of a failure says about recorded steps. */
  causes(error: unknown): Pick<FailOptions, "causes" | "discard" | "fatal"> {
    const causes = this.begun?.checks.causes(error).map(({ order }) => order!);
    if (this.begun?.checks.followsBadReply(error) || this.begun?.keys.keepsTimeout(error))
      return { causes, fatal: true };
    const discard = this.begun?.checks.badReply(error);
    const again = discard !== undefined && {
      discard: [discard],
      ...(this.attempt % REPLIES_MAX === 0 && { fatal: true }),
    };
    // The calls of a parallel agent are no reaction to a failure.
    const unhandled = causes?.filter((order) => this.begun!.replay.root.unhandled.has(order)).slice(0, DISCARDS_MAX);
    if (!again && unhandled?.length) return { causes, discard: unhandled };
    return causes ? { causes, ...again } : {};
  }

  /** @internal Whether the step that has thrown an error may be tried again. */
  hasTries(error: unknown): boolean {
    if (this.begun?.checks.hasActedOn(error)) return false;
    return !this.begun?.checks.causes(error).some((record) => record.last);
  }

  /** The exclusive key that the task was pushed with, such as that of its conversation. */
  get exclusive(): string | undefined {
    return this.claimed.exclusive;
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

  /** @internal */
  override async outcome(handled: Promise<unknown>): Promise<unknown> {
    const ends = new Promise<void>((done) => (this.ending ? done() : (this.onEnding = done)));
    let hasFailed = false;
    try {
      const result = await Promise.race([handled, ends]);
      if (this.begun) await this.begun.returned();
      return result;
    } catch (error) {
      if (this.begun?.checks.followsBadReply(error)) this.begun.checks.noteHandledReply();
      // The node ends such a task as cancelled.
      if (this.begun?.checks.endsCancel(error)) return this.begun.checks.stopUnshielded();
      hasFailed = true;
      if (this.begun?.keys.timeouts.size) await this.begun.keys.noteTimeout(error);
      throw error;
    } finally {
      if (this.begun) await this.begun.close(hasFailed);
      if (this.ending) await this.ending;
      if (this.begun?.bodies.size) await this.begun.keys.awaitLateSteps();
    }
  }
}

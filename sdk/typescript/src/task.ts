// Tasks, as workers give them to their handlers.
//
//   ask ─┬─ has an answer ─▶ returns it
//        └─ has none ─▶ halt: release what the handler holds ─▶ park the task, or fail it if that is impossible
//
// An error could be caught. So after a halt, `ask` and the calls of `task.client` never settle, and the worker goes on without the handler.

import type { Synod, Transaction } from "./client.js";
import { FatalError } from "./errors.js";
import type { Payload } from "./handle.js";
import { Held, never } from "./held.js";
import { atMost } from "./http.js";
import { bytes, toApi } from "./names.js";
import { type Entry, Questions } from "./questions.js";
import type { ClaimTask } from "./verbs/queue.js";

/** After this many unused answers in a row, a task fails instead of asking again. */
const UNUSED_MAX = 3;
/** How long a new question waits for another branch of the handler to use the newest answer. */
const OVERTAKEN_MS = 2_000;
const ADVICE = "an answer counts only for the same words and options; store what the question quotes with `task.progress`, and read it from `task.note` in the next run";

/** Tells the worker that the task waits for a person. */
export class Asked extends Error {}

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
  /** Rejects when the first question without an answer is dealt with. */
  private parked?: Promise<never>;
  private onAsked?: () => void;
  private onUsed?: () => void;

  constructor(
    client: Synod,
    /** The queue. */
    readonly queue: string,
    claimed: ClaimTask,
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

  /** The answers of people to the questions of this task: the newest one for each text. */
  get answers(): Record<string, Payload> {
    this.readsAnswers = true;
    return this.questions.answers;
  }

  /** Stores a note about the progress. People see it in `synod top`, and a later attempt in `task.note`. */
  async progress(note: Payload): Promise<void> {
    const stored = this.questions.stored(note);
    this.heard(await this.unlessHalted(() => this.report((usage) => this.holder.queue.progress(this.id, this.fence, stored, { usage }))));
    this.note = note;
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
      this.questions.settle((await this.holder.queue.show(this.id)).question === undefined);
    } catch (error) {
      this.holder.logger.warn(`task ${this.id} asks again, because it cannot check its answer: ${String(error)}`);
      this.questions.settle(false);
    }
  }

  private async park(asking: Entry): Promise<never> {
    if (this.questions.unused().length) await atMost(OVERTAKEN_MS, new Promise<void>((done) => (this.onUsed = done)));
    this.isHalted = true;
    // The innermost first: a session that has left cannot resign.
    for (const cleanup of [...this.cleanups].reverse()) await cleanup();
    await this.checkUnused(asking);
    await this.putAside((txn) => void txn.queue.park(this.id, this.fence, asking.question, { options: asking.options }), this.holder, asking);
    throw new Asked(asking.question);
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
    const asked = new Promise<void>((done) => (this.parked ? done() : (this.onAsked = done)));
    // A handler may end without awaiting its question.
    const result = await Promise.race([handled, asked]).finally(() => this.settled).finally(() => this.parked);
    const unused = this.readsAnswers ? undefined : this.questions.unused().at(-1);
    if (unused) this.holder.logger.warn(`task ${this.id}: the answer to ${shown(unused)} was not used; ${ADVICE}`);
    return result;
  }
}

function shown({ question, options }: Entry): string {
  return `${JSON.stringify(`${question}`.slice(0, 100))} ${options?.length ? JSON.stringify(options).slice(0, 50) : ""}`.trimEnd();
}

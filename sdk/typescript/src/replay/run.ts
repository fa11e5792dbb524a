// One run of a handler that has steps, children, waits or output.
//
//   step, spawn ─┬─ recorded ─▶ its result; for steps, the earliest end first
//                ├─ the node said `stop` ─▶ halt, and release the task
//                └─ carry it out ─▶ record it
//   wait ─┬─ has ended ─▶ its result; the earliest end first, so that a race has the same winner in every run
//         └─ when no step runs: one `suspend` for all waits ─┬─ `leased` ─▶ read the outcomes, and go on
//                                                            └─ `waiting` ─▶ halt
//
// A halt lets running steps record first. Calls that cannot go on never settle, so that the handler cannot catch it.

import { stepAround, stepping } from "../transport/blocks.js";
import type { Synod } from "../client/client.js";
import { FatalError, Refusal, UnknownError } from "../errors.js";
import type { Payload } from "../handle.js";
import { Halted, isFinal, never } from "../worker/held.js";
import { turn } from "../transport/http.js";
import { decoded } from "../values/json.js";
import { Outbox } from "./output.js";
import { Recorded, type Shown } from "./recorded.js";
import { checkShapes, fitted } from "../values/schema.js";
import { Step, type StepOptions } from "./step.js";
import type { Task } from "../worker/task.js";
import { StaleError } from "../verbs/errors.js";
import type { ClaimTask, EmitChunk, PushOptions, SuspendWait } from "../verbs/queue.js";

/** The limits of the node: for one `suspend`, and for names and digests in bytes. */
const WAITS_MAX = 100;
const AWAITED_MAX = 10_000;
const NAME_MAX = 200;
const DIGEST_MAX = 64;

/** Something that the handler waits for. */
export interface Wait {
  /** When it has ended, if the recorded steps show that. */
  ended(): number | undefined;
  /** What `suspend` gets for it now. */
  terms(): SuspendWait;
}

/** The identity of the space of each worker. */
const spaces = new WeakMap<Synod, Promise<string>>();

/** Carries out and replays the steps of a task. */
export class Run {
  readonly recorded: Recorded;
  /** Settles when the steps of earlier runs are read, or the run has ended. */
  readonly loaded: Promise<void> | undefined;
  /** Why the run has ended before its handler. */
  cause?: Error;
  private isClosed = false;
  private isStopped = false;
  /** Steps, spawns and reads that have not ended. */
  private busy = 0;
  private readonly onIdle: (() => void)[] = [];
  private readonly steps = new Set<Step>();
  /** With the function that ends each. */
  private readonly waits = new Map<Wait, () => void>();
  /** The waits and recorded steps that have ended but not returned, the earliest last. */
  private readonly over: { ended: number; place: number; done: () => void }[] = [];
  private isWaking = false;
  private isLooking = false;
  private outbox?: Outbox;
  private hasLostOutput = false;
  private space?: string;

  constructor(readonly task: Task<unknown>, private readonly agent: Synod, private readonly claimed: ClaimTask) {
    this.recorded = new Recorded(task.holder, task.id);
    this.loaded = claimed.steps ? this.during(() => this.recorded.read().catch((error: Error) => this.abort(error))) : undefined;
  }

  /** What the keys of its steps have in common. */
  get identity(): unknown[] {
    return [this.space, this.task.id, this.claimed.restarts ?? 0];
  }

  /** The step that the running code belongs to. */
  get current(): Step | undefined {
    const step = stepAround();
    return step?.run === this && !step.hasEnded ? step : undefined;
  }

  /** Refuses a call inside of a step, whose replay would skip it. */
  checkOutside(call: string): void {
    const outer = this.current;
    if (outer) throw new FatalError(`\`task.${call}\` was called inside of the step \`${outer.name}\`; steps cannot contain steps or waits, so call it before or after`);
  }

  /** Checks a call, and returns its occurrence. */
  count(kind: Shown["kind"], call: string, name: string): number {
    this.checkOutside(call);
    checkText(`the name of \`task.${call}\``, name, NAME_MAX);
    return this.recorded.count(kind, name);
  }

  /** Returns the recorded result of a step, or calls its function and records that. */
  async step(name: string, occurrence: number, call: (step: Step) => unknown, { schema, digest }: StepOptions): Promise<Payload> {
    if (typeof call !== "function") throw new FatalError(`the step \`${name}\` needs a function, not its result; write \`() => …\``);
    if (digest !== undefined) checkText("a digest", digest, DIGEST_MAX);
    if (schema) checkShapes({ result: schema });
    if (this.loaded) await this.loaded;
    if (!this.recorded.find("step", name, occurrence)) {
      if (this.space === undefined) await this.during(() => this.identify());
      const fresh = await this.begin(() => this.carryOut(new Step(this, name, occurrence), call, { schema, digest }));
      if (fresh) return fresh.result;
    }
    await this.goOn();
    const known = this.recorded.find("step", name, occurrence)!;
    await new Promise<void>((done) => this.inOrder(known.ended ?? 0, known.place, done));
    await this.goOn();
    if (digest !== undefined && (known.digest ?? digest) !== digest) return this.fail(this.recorded.unusable(known, "was recorded with another digest of its input"));
    return this.resultOf(known, schema);
  }

  /** Returns nothing if there is an earlier record, or the run has ended. */
  private async carryOut(step: Step, call: (step: Step) => unknown, { schema, digest }: StepOptions): Promise<{ result: unknown } | undefined> {
    const began = performance.now();
    this.steps.add(step);
    try {
      const value = await stepping(step, async () => await call(step)).finally(() => (step.hasEnded = true));
      const tookMs = Math.round(performance.now() - began);
      let json: unknown;
      try {
        json = decoded(value);
      } catch (error) {
        return void this.abort(new FatalError(`cannot store the result of the step \`${step.name}\`; return JSON or bytes`, { cause: error }));
      }
      // A schema may change what it reads.
      const result: unknown = schema ? await fitted(schema, decoded(json), "result") : json;
      const isNew = await this.record(step, json, digest, tookMs).catch((error: Error) => this.abort(explained(error, `record the step \`${step.name}\``)));
      return isNew ? { result } : undefined;
    } finally {
      this.steps.delete(step);
      step.abandon();
    }
  }

  private async record(step: Step, result: unknown, digest: string | undefined, tookMs: number): Promise<boolean> {
    const { task } = this;
    const { name, occurrence } = step;
    if (this.outbox) await this.outbox.flush();
    // With a record, output that the node has refused would be missing permanently.
    if (task.lost || this.hasLostOutput) return false;
    const usage = step.takeUsage();
    const reply = await task.holder.queue.step(task.id, task.fence, name, { result, occurrence, usage, digest, tookMs }).catch((error: unknown) => {
      // After an unknown outcome it may be counted.
      if (usage && !(error instanceof UnknownError)) task.count(usage);
      throw error;
    });
    this.heard(reply);
    if (reply.existing) await this.recorded.read({ name, occurrence });
    return !reply.existing;
  }

  /** Returns the number of a child, which is pushed unless it is recorded. */
  async spawn(name: string, occurrence: number, queue: string, body: Payload, terms: PushOptions): Promise<number> {
    const { task } = this;
    if (this.loaded) await this.loaded;
    const child = this.recorded.find("child", name, occurrence)?.child ?? (await this.begin(async () => {
      await this.outbox?.flush();
      const pushed = await task.client.queue.push(queue, body, { ...terms, step: name, occurrence, parent: task.id, fence: task.fence }).catch((error: Error) => {
        if (error instanceof StaleError) this.abort(error);
        throw error;
      });
      return pushed.task;
    }));
    await this.goOn();
    return child;
  }

  /** Returns when a wait has ended. */
  async wait(wait: Wait): Promise<void> {
    if (this.loaded) await this.loaded;
    if (!this.task.lost) {
      await new Promise<void>((done) => {
        this.waits.set(wait, done);
        this.wake(wait, done);
        this.look();
      });
    }
    await this.goOn();
  }

  /** Lets a wait return, if it has ended. Its branch moves on before the next one returns. */
  private wake(wait: Wait, done: () => void): void {
    const ended = wait.ended();
    if (ended === undefined) return;
    this.waits.delete(wait);
    this.inOrder(ended, 0, done);
  }

  /** Calls `done` after those for earlier ends. `place` tells ends of the same millisecond apart. */
  private inOrder(ended: number, place: number, done: () => void): void {
    const isLater = (other: { ended: number; place: number }): boolean => (other.ended - ended || other.place - place) > 0;
    this.over.splice(this.over.findLastIndex(isLater) + 1, 0, { ended, place, done });
    if (this.isWaking) return;
    this.isWaking = true;
    void this.during(async () => {
      for (await turn(); this.over.length && !this.isClosed; await turn()) this.over.pop()!.done();
      this.isWaking = false;
    });
  }

  /** The result of a recorded step. */
  resultOf(step: Shown, schema?: StepOptions["schema"]): Promise<Payload> {
    if (step.resultRedacted) return this.fail(this.recorded.unusable(step, "has a result that was redacted"));
    return schema ? fitted(schema, step.result, "result") : Promise.resolve(step.result);
  }

  emit(data: Payload, step = this.current): void {
    if (this.task.isHalted || this.task.lost || (step ? step.hasEnded : this.isClosed)) return;
    this.outbox ??= new Outbox(this.claimed.emitted ?? 0, (chunks) => this.send(chunks));
    this.outbox.add(data, step?.name, step?.occurrence);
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

  private heard(reply: { stop?: string }): void {
    // An older reply may come later, and clear `task.stop`.
    this.isStopped ||= reply.stop !== undefined;
    this.task.heard(reply);
  }

  private async identify(): Promise<void> {
    const { agent } = this;
    const byName = (error: unknown): string => {
      // A token may lack the right to read the identity.
      if (error instanceof Refusal && isFinal(error)) return agent.spaceName;
      spaces.delete(agent);
      throw error;
    };
    if (!spaces.has(agent)) spaces.set(agent, agent.space.show().then(({ id }) => id, byName));
    await spaces.get(agent)!.then((space) => (this.space = space), (error: Error) => this.abort(error));
  }

  /** Begins something that is not recorded, if the run may. */
  private async begin<T>(work: () => Promise<T>): Promise<T> {
    const { task } = this;
    while (task.gate) await task.gate;
    if (task.lost) return this.throwLost();
    if (this.isClosed || task.isHalted) return never();
    if (!this.isStopped && task.stop === undefined) return this.during(work);
    return task.end(async () => {
      await task.halt();
      await task.putAside((txn) => void txn.queue.release(task.id, task.fence));
    });
  }

  /** Returns unless the run has ended. */
  goOn(): Promise<never> | undefined {
    if (this.task.lost) return this.throwLost();
    return this.cause || this.task.isHalted ? never() : undefined;
  }

  private async throwLost(): Promise<never> {
    // A loop that catches everything must not block the process.
    await turn();
    throw this.task.lost!;
  }

  private async during<T>(work: () => Promise<T>): Promise<T> {
    this.busy++;
    try {
      return await work();
    } finally {
      if (--this.busy === 0) for (const done of this.onIdle.splice(0)) done();
      this.look();
    }
  }

  /** Suspends the task soon, if all branches of the handler wait by then. */
  private look(): void {
    if (this.isLooking || this.busy || !this.waits.size) return;
    this.isLooking = true;
    void turn().then(async () => {
      const { task } = this;
      const isIdle = (): boolean => !this.busy && !this.isClosed && !task.lost && !task.isHalted;
      if (isIdle()) await this.outbox?.flush();
      if (isIdle()) await (task.gate = this.suspend().catch((error: Error) => this.abort(error)).finally(() => (task.gate = undefined)));
      this.isLooking = false;
      if (isIdle()) this.look();
    });
  }

  private async suspend(): Promise<void> {
    const { task } = this;
    if (task.hasUsage) this.heard(await task.storeNote(task.note));
    const { state, after } = await task.holder.queue.suspend(task.id, task.fence, this.terms());
    if (state !== "leased") {
      task.isHalted = true;
      return this.abort(new Halted());
    }
    await this.recorded.read({ after });
    for (const [wait, done] of this.waits) this.wake(wait, done);
  }

  /** The waits that fit in one command. The others follow when one of these has ended. */
  private terms(): SuspendWait[] {
    let room = AWAITED_MAX;
    return [...this.waits.keys()].slice(0, WAITS_MAX).flatMap((wait) => {
      const terms = wait.terms();
      if (!terms.children) return [terms];
      const children = terms.children.slice(0, room);
      room -= children.length;
      return children.length ? [{ ...terms, children }] : [];
    });
  }

  /** Ends the run with an error that the handler cannot catch. */
  abort(error: Error): void {
    const { task } = this;
    if (error instanceof StaleError && !this.cause) return task.lose(error.message);
    this.cause ??= error;
    this.isClosed = true;
    void task.end(() => task.halt());
  }

  /** Like `abort`, for a call of the handler. */
  fail(error: Error): Promise<never> {
    this.abort(error);
    return never();
  }

  /** Lets no step begin, and waits until the node has the running ones and all output. */
  async close(): Promise<void> {
    this.isClosed = true;
    await this.task.gate;
    while (this.busy) await new Promise<void>((done) => this.onIdle.push(done));
    await this.outbox?.flush();
  }

  /** After a lost lease: the worker reports the usage of running steps, and waits throw. */
  lose(): void {
    for (const step of this.steps) step.abandon();
    for (const done of this.waits.values()) done();
    for (const { done } of this.over.splice(0)) done();
    this.waits.clear();
  }
}

/** A refusal of the node does not say which call of the handler has caused it. */
function explained(error: Error, action: string): Error {
  return error instanceof Refusal && isFinal(error) ? new FatalError(`cannot ${action}: ${error.message}`) : error;
}

function checkText(what: string, text: string, bytesMax: number): void {
  const fits = typeof text === "string" && text && (text.length * 3 <= bytesMax || new TextEncoder().encode(text).length <= bytesMax);
  if (!fits) throw new FatalError(`${what} takes a text of 1 to ${bytesMax} bytes, not ${JSON.stringify(String(text).slice(0, 40))}`);
}

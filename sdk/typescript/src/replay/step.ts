// A step, as its function gets it.

import type { Synod } from "../client/client.js";
import { Refusal } from "../errors.js";
import type { Payload } from "../handle.js";
import { blake3, hex } from "../values/blake3.js";
import type { Schema } from "../values/schema.js";
import { type Amounts, addUsage, nothing } from "../values/usage.js";
import type { FinishUsage } from "../verbs/queue.js";
import { Branch, type Call, Scope, pathOf } from "./call.js";
import { isFinal } from "./halt.js";
import type { Run } from "./run.js";

/** How long a cost that a step has reported waits for the record of that step. */
const REPORT_DELAY_MS = 100;

/** Options of a step. */
export interface StepOptions<Returned = Payload, Result = Returned> {
  /** A Standard Schema. The step returns what it makes of the JSON; a result that does not fit is a failure. */
  schema?: Schema<Returned, Result> | undefined;
  /** A digest of the input, of at most 64 bytes. The task fails if the step was recorded with another one. */
  digest?: string | undefined;
  /** How often the function is called again after an error other than `FatalError`. The handler gets only the last error; if it does not catch that, the task is dead. */
  retries?: number | undefined;
  /** The pause before the second try. It doubles, and takes no slot. Default: 1 s. */
  backoffMs?: number | undefined;
  /** After this time a try fails with a `TimeoutError`, and its `signal` fires. */
  timeoutMs?: number | undefined;
  /** Whether the step runs to its end although the task is cancelled, as a compensation must. */
  shielded?: boolean | undefined;
}

/** What stands for the space of each worker in common keys, and in those of older tasks. */
const spaces = [new WeakMap<Synod, Promise<string>>(), new WeakMap<Synod, Promise<string>>()];

/** @internal */
export function spaceOf(agent: Synod, isOld: boolean): Promise<string> {
  const known = spaces[Number(isOld)]!;
  const byName = (error: unknown): string => {
    // A token may lack the right to show the space.
    if (isOld && error instanceof Refusal && isFinal(error)) return agent.spaceName;
    known.delete(agent);
    throw error;
  };
  if (!known.has(agent))
    known.set(
      agent,
      (isOld ? agent.space.show().then(({ id }) => id) : agent.space.me().then(({ spaceId }) => spaceId!)).catch(
        byName,
      ),
    );
  return known.get(agent)!;
}

/** A step that is running. */
export class Step {
  /** @internal Whether its function has ended. What that left running is outside of the step. */
  hasEnded = false;
  /** Its name. */
  readonly name: string;
  /** Which step with this name it is, from 1. */
  readonly occurrence: number;
  /** @internal */
  readonly scope: Scope;
  /** @internal */
  readonly branch = new Branch();
  /** @internal */
  onAbandon?: () => unknown;
  /** @internal What its calls have reported to the node themselves. */
  settled?: Required<FinishUsage>;
  /** @internal Settles when the node has its cost so far. */
  reported?: Promise<unknown>;
  /** @internal Lets it fail with an error, once its tools have ended. `when` is for the warning if they do not. */
  giveUp?: (error: Error, when: string, since?: number) => void;
  /** @internal Exists from then on, and rejects when it fails. */
  givenUp?: Promise<never>;
  /** @internal Whether the meter records answers of models in it. */
  hasAnswers = false;
  /** @internal The newest outcome of a tool in it. */
  toolAt = 0;
  /** @internal The same among those that a model has asked for, or that a request has followed. */
  actedAt = 0;
  /** @internal The blocks of exclusive keys around it. */
  blocks?: readonly { isRunning?: boolean; isGivenUp?: boolean }[];
  /** @internal The step around it. */
  outer?: Step;
  /** How many calls inside of it wait for a hold. Its clock stands at `mark` then, or else is behind by that. */
  private waiting = 0;
  private mark = 0;
  private usage?: Required<FinishUsage>;
  private reporter?: ReturnType<typeof setTimeout>;
  private controller?: AbortController;

  /** @internal */
  constructor(
    /** @internal */
    readonly run: Run,
    /** @internal */
    readonly call: Call,
    private readonly space: string,
  ) {
    [this.name, this.occurrence] = [call.name, call.occurrence];
    this.scope = new Scope(pathOf(call), call.seen, call.isShielded);
  }

  /** An idempotency key for other services. It is the same in every try, and changes with a restart or a retry from a step. */
  get key(): string {
    this.noteKey();
    return this.unreadKey;
  }

  private noteKey(): void {
    this.call.atKey?.();
    this.scope.isKeyed = true;
    this.outer?.noteKey();
  }

  /** @internal The same for checks, which do not put the step in doubt. */
  get unreadKey(): string {
    const {
      space,
      name,
      occurrence,
      call: { inside },
    } = this;
    const { task, restarts: newest = 0, oldKeys, keyBase = task } = this.run.claimed;
    const restarts = this.run.replay.records.restarts.get(this.call.id) ?? newest;
    const common = `${space} ${keyBase} ${restarts} ${inside ? `/${this.scope.path}` : `${occurrence} ${name}`}`;
    const parts = oldKeys && !inside ? JSON.stringify([space, task, restarts, name, occurrence]) : common;
    return hex(blake3(new TextEncoder().encode(parts))).slice(0, 32);
  }

  /** Fires when its result is no longer needed: after its timeout, when it has lost in `task.first`, or when the lease is lost. */
  get signal(): AbortSignal {
    const controller = (this.controller ??= new AbortController());
    this.branch.atDrop(() => controller.abort());
    return AbortSignal.any([controller.signal, this.run.task.signal]);
  }

  /** @internal Whether its function was told to stop. */
  get isInterrupted(): boolean {
    return (
      this.branch.isDropped && (this.controller !== undefined || this.scope.counts.size + this.scope.asked.size > 0)
    );
  }

  /** Counts what the step uses, like `task.used`. It is recorded with the result. */
  readonly used = (given: Amounts): void => {
    const usage = this.run.task.unmetered(given, this);
    if (this.hasEnded || this.branch.isDropped || this.run.task.lost) this.run.task.count(usage);
    else addUsage((this.usage ??= nothing()), usage);
    if (this.hasCost && this.run.claimed.limited) this.reporter ??= setTimeout(() => this.report(), REPORT_DELAY_MS);
  };

  /** Sends the cost of a long step before its end: a kill would lose it, and parallel calls must count it. */
  private report(): void {
    this.reporter = undefined;
    if (this.hasCost && !this.hasEnded) this.reported = Promise.all([this.reported, this.run.task.purse.catchUp(this)]);
  }

  /** Appends output, like `task.emit`. It is withdrawn unless the step is recorded. */
  readonly emit = (data: Payload): void => this.run.emit(data, this);

  /** @internal The time for its timeout. Waiting for a hold does not count. */
  get clock(): number {
    return this.waiting ? this.mark : performance.now() - this.mark;
  }

  /** @internal */
  countWaiting(change: number): void {
    const now = this.clock;
    this.waiting += change;
    this.mark = this.waiting ? now : performance.now() - now;
    this.outer?.countWaiting(change);
  }

  /** @internal Takes the cost so far, for a report of its own. */
  takeCost(): number {
    const cost = this.usage?.cost ?? 0;
    if (cost) [this.usage!.cost, this.settled] = [0, addUsage(this.settled ?? nothing(), { cost })];
    return cost;
  }

  /** @internal */
  get hasCost(): boolean {
    return Boolean(this.usage?.cost);
  }

  /** @internal */
  takeUsage(): FinishUsage | undefined {
    const { usage } = this;
    this.usage = undefined;
    return usage && Object.fromEntries(Object.entries(usage).filter(([, amount]) => amount));
  }

  /** @internal Leaves its usage to the task: a step without a record has cost something too. */
  abandon(): void {
    this.onAbandon?.();
    this.run.task.count(this.takeUsage() ?? {});
  }
}

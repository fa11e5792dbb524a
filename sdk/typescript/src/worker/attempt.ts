// One call of a worker's handler, and what follows from its end.
//
//   handler ─┬─ returns ───────────▶ a result, encoded at once; one that cannot be stored is a fatal failure
//            ├─ throws ────────────▶ a failure: the work is tried again later
//            ├─ RateLimitedError ──▶ the task is released, and its key held back
//            ├─ asks or waits ─────▶ nothing: the task is parked or suspended already
//            └─ the lease is lost ─▶ its signal fires; its usage is reported

import type { Synod } from "../client/client.js";
import { AgentError, FailedError, FatalError, OutageError, RateLimitedError, Refusal } from "../errors.js";
import { fromApi } from "../names.js";
import { Halted, isFinal } from "../replay/halt.js";
import { handling } from "../transport/blocks.js";
import { atMost, sleep } from "../transport/http.js";
import { LEAVING } from "../transport/lease.js";
import { processing } from "../transport/trace.js";
import { stringify } from "../values/json.js";
import { verdict } from "../values/providers.js";
import { Rejected, membersOf, reason } from "../values/reason.js";
import { type Shapes, checked, fitted } from "../values/schema.js";
import { UsageError } from "../values/usage.js";
import { StaleError } from "../verbs/errors.js";
import type { FinishUsage } from "../verbs/queue.js";
import { type Held, Job } from "./held.js";
import { type Ask, type Command, type Failure, type Fields, Market, Office, type Source, Tasks } from "./sources.js";
import { Task } from "./task.js";

/** How long a handler that lost its lease may take to count its usage. The node takes only one late report. */
const CLEANUP_MS = 1_000;

/** A handler has returned: the command that hands in its result. */
export interface Result {
  readonly held: Held;
  readonly verb: string;
  /** Its fields as JSON. */
  readonly fields: string;
  readonly usage: FinishUsage | undefined;
  /** Whether it can share a request with others. */
  readonly isPlain: boolean;
}

/** An attempt has ended without a result. */
export interface Failed {
  readonly held: Held;
  readonly error: unknown;
  /** Whether the handler has returned something that cannot be stored. */
  readonly isUnstorable?: boolean;
  /** The handler, which may still run after a lost lease. */
  readonly handled?: Promise<unknown>;
}

/** Calls the handler of a worker, and reports its failures. */
export class Attempts {
  /** What waits for the running steps of lost tasks. */
  readonly lingering = new Set<Promise<unknown>>();

  constructor(
    private readonly source: Source,
    private readonly handler: (held: Held) => unknown,
    private readonly shapes: Shapes,
    /** Fires when the worker stops. */
    private readonly stop: AbortSignal,
    readonly onError: (error: unknown, held: Held) => void,
  ) {}

  /** Calls the handler. Settles when it has ended, or its lease has. */
  run(held: Held): Promise<Result | Failed> {
    held.stopping = this.stop;
    return new Promise((done) => {
      const handled =
        this.source instanceof Office && this.source.everyMs ? this.repeat(held, this.source.everyMs) : this.call(held);
      const failed = (error: unknown): void => done({ held, error, handled });
      held.onLost = failed;
      held.outcome(handled).then((value) => held.lost ?? done(this.result(held, value)), failed);
    });
  }

  private call(held: Held): Promise<unknown> {
    const { body, result } = this.shapes;
    const call = async (): Promise<unknown> => {
      const loading = held instanceof Task && held.loading;
      if (loading) await loading;
      if (held.lost) throw held.lost;
      if (held.isRedacted) throw new FatalError("its body was redacted; send the work again");
      if (body) Object.assign(held, { body: await fitted(body, held.body, "body") });
      let value: unknown = await this.handler.call(undefined, held);
      // An error of a generator is one of the handler.
      if (held instanceof Job && held.fanOut && Symbol.iterator in Object(value))
        value = [...(value as Iterable<unknown>)];
      if (held.opened?.reports.end())
        held.opened.reportUnknown("a model without a price was called, and no cost reported; use `meter({ prices })`");
      if (held.opened) await held.opened.sent;
      if (result) await checked(result, value, "result");
      return value;
    };
    return handling(held, () => processing(held, this.source.name, call));
  }

  private async repeat(held: Held, everyMs: number): Promise<void> {
    const end = AbortSignal.any([this.stop, held.signal]);
    do {
      await this.call(held);
      await sleep(everyMs, end).catch(() => undefined);
    } while (!end.aborted);
  }

  private result(held: Held, value: unknown): Result | Failed {
    const { source } = this;
    held.hasReturned = true;
    const usage = source.takesUsage ? held.takeUsage() : undefined;
    try {
      const [verb, fields] = source.finish(held, value, usage);
      // The event of a result has the trace of its request, and only a queue counts usage for each of a batch.
      const isPlain =
        source instanceof Tasks
          ? !(held as Task).trace && !fields.restart_unread
          : !(usage || held.hasUsage || source instanceof Market || source instanceof Office);
      return { held, verb, fields: stringify(fields), usage, isPlain };
    } catch (error) {
      if (usage) held.count(usage);
      return { held, error, isUnstorable: true };
    }
  }

  /** Reports work that has ended without a result. */
  async report({ held, error, isUnstorable = false, handled }: Failed): Promise<void> {
    if (error instanceof Halted) return;
    if (held instanceof Task && error instanceof Rejected && !held.lost) {
      const failure = { reason: error.message, reject: true, ...held.causes(error) };
      return void (await this.fail(held, failure).catch((refused: unknown) => this.refused(refused, held)));
    }
    const kind = verdict(error);
    if (held instanceof Task && kind instanceof RateLimitedError && !held.lost && held.hasTries(error)) {
      held.holder.logger.warn(`task ${held.id} is held back for ${kind.retryAfterMs} ms: ${kind.message}`);
      const throttled = held.putAside(
        (txn) =>
          void txn.queue.throttle(held.id, held.fence, kind.retryAfterMs, {
            reason: kind.message.slice(0, 200),
            causes: held.causes(error).causes,
          }),
      );
      return throttled.catch((refused: unknown) => this.refused(refused, held));
    }
    this.onError(error, held);
    if (held.lost) {
      // Work that is being released must not fail.
      if (held.isReleased) return;
      const ended = Promise.resolve(handled).catch(() => undefined);
      if (held instanceof Task) this.linger(held.stepsEnded());
      void ended.then(() => this.freeKeys(held));
      await atMost(CLEANUP_MS, ended);
      await this.reportLate(held);
      // A slow handler may count its first usage only at its end.
      void ended.then(() => this.reportLate(held));
      return;
    }
    const remark = isUnstorable ? `cannot store the result, so the ${held.kind} is not tried again` : "";
    // Another attempt would find the same failed child.
    const isOfOther =
      (error instanceof FailedError && error.child !== undefined) || (error instanceof AgentError && error.isFatal);
    const fatal =
      isUnstorable ||
      isOfOther ||
      (held.isHalted && !kind && isFinal(error)) ||
      kind instanceof FatalError ||
      membersOf(error).some((member) => member instanceof FatalError) ||
      error instanceof UsageError;
    const retryMs = kind instanceof RateLimitedError ? kind.retryAfterMs : undefined;
    const steps = held instanceof Task ? held.causes(error) : {};
    await this.fail(held, {
      reason: reason(error, remark),
      fatal: fatal || undefined,
      retryMs,
      ...(held instanceof Task && kind instanceof OutageError && { outage: true, retryMs: kind.retryAfterMs }),
      ...steps,
    }).catch((failure: unknown) => this.refused(failure, held));
    const why = steps.causes?.length ? await held.holder.queue.why(held.id).catch(() => undefined) : undefined;
    if (why?.remedy) held.holder.logger.warn(`task ${held.id} is dead: ${why.remedy}`);
    await this.spend(held);
  }

  private refused(error: unknown, held: Held): void {
    this.onError(error, held);
    if (error instanceof StaleError) this.freeKeys(held);
  }

  freeKeys(held: Held): void {
    if (held instanceof Task) this.linger(held.freeKeys());
  }

  private linger(until: Promise<unknown>): void {
    this.lingering.add(until);
    void until.then(() => this.lingering.delete(until));
  }

  private fail(held: Held, failure: Failure, client = held.holder): Promise<unknown> {
    const send = (usage?: FinishUsage): Promise<unknown> =>
      client.send(this.source.machine, ...this.source.fail(held, failure, usage));
    return this.source.takesUsage ? held.report(send) : send();
  }

  /** Reports the usage of a lost lease. The node refuses the command, but counts its usage once. */
  private async reportLate(held: Held, client = held.holder): Promise<void> {
    if (!this.source.takesUsage || !held.hasUsage) return this.spend(held, client);
    await this.fail(held, { reason: "the lease was lost" }, client).catch(
      (error: unknown) => error instanceof StaleError || this.onError(error, held),
    );
  }

  /** Reports the usage of work whose commands take none. */
  async spend(held: Held, client?: Synod): Promise<void> {
    if (this.source.takesUsage || !held.hasUsage) return;
    await held
      .report((usage) => (client ?? held.holder).send("fleet", "spend", { usage }))
      .catch((error: unknown) => this.onError(error, held));
  }

  /** Gives work back, and fires its signal. A task keeps its usage. */
  async release(held: Held): Promise<void> {
    held.isReleased = true;
    held.lose(`the worker was stopped, and the ${held.kind} is released`);
    const client = held.holder.withOptions(LEAVING);
    try {
      if (held instanceof Task) await held.putAside((txn) => void txn.queue.release(held.id, held.fence), client);
      else await client.send(this.source.machine, ...this.source.release(held));
      await this.spend(held, client);
    } catch (error) {
      if (error instanceof StaleError) await this.reportLate(held, client);
      else this.onError(error, held);
    }
  }

  /** Answers a call for bids. */
  async bid(client: Synod, call: Fields, isFree: boolean): Promise<void> {
    const ask = fromApi<Ask>("auction", call);
    const [verb, fields] = await this.offer(ask, isFree).catch((error: unknown): Command => {
      client.logger.error(`cannot bid in auction ${ask.auction}:`, error);
      return ["decline", { reason: reason(error) }];
    });
    await client.send("auction", verb, { auction: ask.auction, ...fields }).catch((error: unknown) => {
      // Bidding may be over.
      if (!(error instanceof Refusal)) throw error;
    });
  }

  private async offer(ask: Ask, isFree: boolean): Promise<Command> {
    if (!isFree) return ["decline", { reason: "all its slots are busy" }];
    if (this.shapes.body) ask.task = await fitted(this.shapes.body, ask.task, "body");
    const cost = await (this.source as Market).bid(ask);
    if (cost === undefined || cost === null) return ["decline", {}];
    if (!(cost === 0 || (cost >= 1 && cost < 2 ** 53)))
      throw new RangeError(`a bid is 0 or at least 1, not ${cost}; count in smaller units with \`Scale\``);
    return ["bid", { cost: Number(cost.toFixed(6)) }];
  }
}

// The dispatcher of a worker: it claims and reports in batches.
//
//   free slots ──▶ one waiting claim for all of them ──▶ handlers
//       ▲                                                   │ results gather while a report is on its way
//       └── fewer tasks came ◀── one request: finish all, and claim as many ◀──┘
//
// A slot is free, asked for, or busy, so the worker never begins more than it has slots.
// A batch that is refused is sent again result by result, so one bad result fails only its own task.

import type { Synod } from "../client/client.js";
import { LeaseLostError, Refusal, UnknownError } from "../errors.js";
import { isFinal } from "../replay/halt.js";
import { here } from "../transport/blocks.js";
import { sleep, turn } from "../transport/http.js";
import { stringify } from "../values/json.js";
import { ExhaustedError, HeldError, StaleError } from "../verbs/errors.js";
import type { Attempts, Failed, Result } from "./attempt.js";
import type { Held } from "./held.js";
import { Presence } from "./presence.js";
import { type Fields, Market, Office, type Source, Tasks } from "./sources.js";
import { Task } from "./task.js";
import { Watch } from "./watch.js";

/** How long one claim waits; then it is repeated. */
const CLAIM_MS = 20_000;
/** The most work in one claim. */
const CLAIM_MAX = 1_000;
/** The most results in one request, and their size. */
const BATCH_MAX = 200;
const BATCH_BYTES = 256 << 10;
/** How many results that need a request of their own are on their way at a time. */
const ALONE_MAX = 64;
/** How many tasks may lend their slots. */
const LENT_MAX = 1_000;
/** The shortest pause between two terms of the same worker. */
const TERM_PAUSE_MS = 1_000;

/** Gets work for the slots of a worker, and reports it. */
export class Dispatcher {
  readonly watch: Watch;
  readonly presence: Presence;
  /** Called when nothing is held, and no request is on its way. */
  onIdle?: () => void;
  private requests = 0;
  private isClaiming = false;
  private isReporting = false;
  private readonly results: Result[] = [];
  /** Work that came while no slot was free. */
  private readonly backlog: Held[] = [];
  private readonly singles: (Result | Failed)[] = [];
  private senders = 0;
  private restsUntil = 0;
  private lenders = 0;

  constructor(
    private readonly client: Synod,
    private readonly source: Source,
    private readonly attempts: Attempts,
    private free: number,
    private readonly leaseMs: number,
    /** Fires when nothing more is to be claimed. */
    private readonly stop: AbortSignal,
    /** Gets an error that ends the worker. */
    private readonly onFault: (error: unknown) => void,
  ) {
    this.watch = new Watch(client, source, leaseMs);
    this.presence = new Presence(client, this.watch.held);
  }

  get isIdle(): boolean {
    return !this.requests && !this.watch.held.size;
  }

  private spawn(request: () => Promise<unknown>): void {
    this.requests++;
    void request()
      .catch(this.onFault)
      .finally(() => {
        this.requests--;
        if (this.isIdle) this.onIdle?.();
      });
  }

  /** Awards come whenever a bid wins, so their claim takes no slot. */
  private get wantsWork(): boolean {
    return (this.free > 0 || this.source instanceof Market) && !this.stop.aborted;
  }

  /** Whether a report should also claim. While a claim waits, there is nothing to get. */
  private get reportClaims(): boolean {
    return !this.isClaiming && !this.stop.aborted && !this.backlog.length && this.free >= 0;
  }

  /** Begins to wait for work, if a slot is free. */
  claim(): void {
    if (!this.wantsWork || this.isClaiming) return;
    this.isClaiming = true;
    this.spawn(async () => {
      const claims = this.client.claiming(this.stop);
      while (this.wantsWork) {
        const asked = this.source instanceof Market ? 0 : Math.min(this.free, CLAIM_MAX);
        this.free -= asked;
        const [verb, fields] = this.source.take(asked, this.leaseMs);
        const reply = await claims
          .send(this.source.machine, verb, { ...fields, wait_ms: CLAIM_MS })
          .catch((error: unknown) => this.rest(error));
        this.start(reply ? this.source.grants(reply) : [], asked);
        for (const ask of (reply as { asks?: Fields[] } | undefined)?.asks ?? [])
          this.spawn(() => this.attempts.bid(this.client, ask, this.free > 0));
      }
      this.isClaiming = false;
    });
  }

  /** Waits while the node refuses claims: after too many failures, during a pause, or at a limit of leases. */
  private async rest(refusal: unknown): Promise<void> {
    if (this.stop.aborted) return;
    if (!(refusal instanceof HeldError || refusal instanceof ExhaustedError)) throw refusal;
    // A campaign is refused when its wait is over, and names the leader.
    if (this.source instanceof Office && refusal.holder) return;
    const pause = Math.max(refusal.retryAfterMs ?? 1_000, 100);
    // Otherwise it is reported already.
    if (Date.now() > this.restsUntil)
      this.client.logger.warn(`${this.source.machine} ${this.source.name}: ${refusal.message}`);
    // The next claim comes before, and may be refused for the same reason.
    this.restsUntil = Date.now() + 2 * pause;
    await sleep(pause, this.stop).catch(() => undefined);
  }

  /** A task that waits for a person in the middle of a call lends its slot, and goes on without waiting to get it back. */
  private readonly lend = here((change: number): void => {
    const before = Math.min(this.lenders, LENT_MAX);
    this.start([], Math.min((this.lenders += change), LENT_MAX) - before);
  });

  /** Frees the slots that were asked for, and gives them to work. */
  private start(grants: Fields[], asked: number): void {
    this.free += asked;
    for (const grant of grants) {
      const held = this.source.hold(this.client, grant);
      this.restsUntil = 0;
      held.lend = this.lend;
      this.watch.add(held, grant.until as number);
      this.backlog.push(held);
    }
    if (grants.length) void this.presence.attend();
    const begun = this.backlog.splice(0, this.free);
    this.free -= begun.length;
    for (const held of begun) void this.attempts.run(held).then((end) => this.ended(end));
    this.claim();
  }

  private ended(end: Result | Failed): void {
    end.held.onLost = undefined;
    if (!("isPlain" in end && end.isPlain)) return this.sendAlone(end);
    this.results.push(end);
    if (this.isReporting) return;
    this.isReporting = true;
    this.spawn(async () => {
      do {
        if (this.results.length < this.watch.held.size) await turn();
        await this.report(this.nextBatch());
      } while (this.results.length);
      this.isReporting = false;
    });
  }

  private nextBatch(): Result[] {
    let size = 0;
    const over = this.results.findIndex(
      ({ fields }, n) => n >= BATCH_MAX || ((size += fields.length) > BATCH_BYTES && n > 0),
    );
    return this.results.splice(0, over < 0 ? Infinity : over);
  }

  private async report(batch: Result[]): Promise<void> {
    let grants: Fields[] = [];
    try {
      grants = await (batch.length === 1 && this.source instanceof Tasks
        ? this.finish(batch[0]!)
        : this.exchange(batch));
    } catch (error) {
      if (error instanceof Refusal) return batch.forEach((result) => this.sendAlone(result));
      // Their leases end at their deadlines.
      for (const { held } of batch) this.attempts.onError(error, held);
    }
    for (const { held } of batch) this.watch.held.delete(held);
    this.start(grants, batch.length);
  }

  /** Reports results in one request, and returns new work. */
  private async exchange(batch: Result[]): Promise<Fields[]> {
    const { source, reportClaims } = this;
    const commands =
      source instanceof Tasks
        ? [`{"queue.finish_all":{"tasks":[${batch.map(({ fields }) => fields).join()}]}}`]
        : batch.map(({ verb, fields }) => `{"${source.machine}.${verb}":${fields}}`);
    const [verb, fields] = source.take(batch.length, this.leaseMs);
    if (reportClaims) commands.push(stringify({ [`${source.machine}.${verb}`]: fields }));
    const { replies } = (await this.client.post("txn", `{"commands":[${commands.join()}]}`)) as {
      replies: { stale?: number[]; unread?: number[] }[];
    };
    for (const task of replies[0]?.unread ?? []) this.warnOfUnread(task);
    // The slot of a stale task may have new work already, so it is only explained.
    for (const stale of replies[0]?.stale ?? []) {
      this.spawn(() =>
        this.explain(
          batch.find(({ held }) => held.id === stale)!.held,
          new LeaseLostError(`the lease of task ${stale} has ended`),
        ),
      );
    }
    return reportClaims ? source.grants(replies.at(-1)!) : [];
  }

  /** Hands in one result. For a task, the next one comes in the same step. */
  private async finish({ held, verb, fields }: Result): Promise<Fields[]> {
    const { source } = this;
    const claims = source instanceof Tasks && this.reportClaims;
    const client = held instanceof Task && held.trace ? held.holder : this.client;
    const reply = await client.post(
      `${source.machine}/${verb}`,
      claims ? `${fields.slice(0, -1)},"then_claim":1,"lease_ms":${this.leaseMs}}` : fields,
    );
    if (source instanceof Tasks && (reply as Fields).unread) this.warnOfUnread(held.id);
    return claims ? source.grants(reply) : [];
  }

  private warnOfUnread(task: number): void {
    this.client.logger.warn(
      `task ${task} has ended with signals that it has not received; see \`synod why ${task}\`, and the option \`restartUnread\``,
    );
  }

  private sendAlone(end: Result | Failed): void {
    // It may wait for its handler, and must not keep others waiting.
    if (end.held.lost) return this.spawn(() => this.settle(end));
    this.singles.push(end);
    if (this.senders === ALONE_MAX) return;
    this.senders++;
    this.spawn(async () => {
      for (let next; (next = this.singles.shift());) await this.settle(next);
      this.senders--;
    });
  }

  /** Reports the end of one piece of work, and frees its slot. */
  private async settle(end: Result | Failed): Promise<void> {
    const grants = await ("verb" in end ? this.handIn(end) : this.attempts.report(end)).finally(() =>
      this.watch.held.delete(end.held),
    );
    if (this.source instanceof Office)
      await sleep(Math.max(TERM_PAUSE_MS, this.source.everyMs ?? 0), this.stop).catch(() => undefined);
    this.start(grants ?? [], 1);
  }

  private async handIn(result: Result): Promise<Fields[] | void> {
    const { held, usage } = result;
    try {
      const grants = await this.finish(result);
      await this.attempts.spend(held);
      return grants;
    } catch (error) {
      if (error instanceof StaleError) return this.explain(held, error);
      // After an unknown outcome it may be counted.
      if (usage && !(error instanceof UnknownError)) held.used(usage);
      return this.attempts.report({ held, error, isUnstorable: isFinal(error) });
    }
  }

  /** Reports a result that came too late, unless the handler has ended its work itself, in a transaction. */
  private async explain(held: Held, error: Error): Promise<void> {
    const now = held instanceof Task ? await this.client.queue.show(held.id).catch(() => undefined) : undefined;
    if (!(now ? now.state === "done" && now.attempts === held.attempt : held.endsItself)) {
      this.attempts.onError(error, held);
      this.attempts.freeKeys(held);
    }
    await this.attempts.spend(held);
  }
}

// Keeps the leases of a worker, with one timer.
//
//   twice a second: `space.lost`, a query ─▶ those that it names, and those that are due ─▶ renew them in batches
//                                                                                           └─ refused: lost
//
// Only a refusal ends a lease: see `lease.ts`. The query only tells when to ask for one early.

import type { Synod } from "../client/client.js";
import { Refusal } from "../errors.js";
import { OFTEN_MS } from "../transport/lease.js";
import type { Held } from "./held.js";
import { type Source, Tasks } from "./sources.js";

/** How often the node is asked for lost leases. */
const LOOK_MS = 400;
/** Renewals in one request. */
const BATCH_MAX = 200;
/** How often a worker that never had a task looks for tasks in other spaces, and in how many. */
const ELSEWHERE_MS = 3_000;
const SPACES_MAX = 20;

/** The work that a worker holds, and when each lease is renewed. */
export class Watch {
  /** With the time of its next renewal. */
  readonly held = new Map<Held, number>();
  private readonly ended = new AbortController();
  private readonly client: Synod;
  private timer?: ReturnType<typeof setTimeout>;
  /** When the timer fires; 0 during a round. */
  private next = 0;
  private lookAt = Date.now() + LOOK_MS;
  private known = new Set<Held>();
  /** The other spaces that were named in the log; nothing once the worker has had a task. */
  private told?: Set<string>;
  private tellAt = Date.now() + 1_000;

  constructor(
    client: Synod,
    private readonly source: Source,
    private readonly leaseMs: number,
  ) {
    this.client = client.withOptions({ patienceMs: 0 }).endingWith(this.ended.signal);
    if (source instanceof Tasks && !client.isSpaceNamed) this.told = new Set([client.spaceName]);
    this.wakeAt(this.lookAt);
  }

  /** Begins to renew a lease. */
  add(held: Held, until?: number): void {
    const due = this.due(until);
    this.told = undefined;
    this.held.set(held, due);
    if (due < this.next) this.wakeAt(due);
  }

  end(): void {
    this.ended.abort();
    clearTimeout(this.timer);
  }

  private due(until?: number): number {
    // The clock of this machine may be behind that of the node.
    const now = Date.now();
    return now + Math.max((until ? Math.min(until - now, this.leaseMs) : this.leaseMs) / 3, OFTEN_MS);
  }

  private wakeAt(time: number): void {
    clearTimeout(this.timer);
    this.next = time;
    if (this.ended.signal.aborted) return;
    this.timer = setTimeout(
      () => {
        this.next = 0;
        const again = (): void => this.wakeAt([...this.held.values()].reduce((a, b) => Math.min(a, b), this.lookAt));
        this.round().then(again, () => this.wakeAt(Date.now() + OFTEN_MS * 4));
      },
      Math.max(time - Date.now(), 0),
    );
  }

  private async round(): Promise<void> {
    const now = Date.now();
    const held = [...this.held].filter(([, due]) => due < Infinity).map(([one]) => one);
    const due = new Set(held.filter((one) => this.held.get(one)! <= now));
    if (now >= this.lookAt) {
      // Work that has ended since the last look causes no query.
      const isLong = held.some((one) => this.known.has(one));
      this.known = new Set(held);
      this.lookAt = now + LOOK_MS;
      if (isLong) for (const one of await this.suspects(held)) due.add(one);
      await this.nameOtherSpaces(now).catch(() => undefined);
    }
    for (const all = [...due]; all.length;) await this.renew(all.splice(0, BATCH_MAX));
  }

  /** The work whose leases the node does not know. */
  private async suspects(held: Held[]): Promise<Held[]> {
    try {
      const shown = await this.client.space.lost(
        this.client.agentName!,
        held.map(({ fence }) => fence),
      );
      const lost = new Set(shown.lost);
      for (const one of held)
        if (shown.stop && !one.stop && !lost.has(one.fence)) one.heard({ stop: `${shown.stop}; finish what you hold` });
      return held.filter(({ fence }) => lost.has(fence));
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      // The renewals tell why.
      return [];
    }
  }

  private async renew(due: Held[]): Promise<void> {
    const { client, source } = this;
    const commands = due.map((one) => source.renew(one, this.leaseMs));
    const all = commands.map(([verb, fields]) => ({ [`${source.machine}.${verb}`]: fields }));
    try {
      const replies =
        due.length === 1
          ? [await client.send(source.machine, ...commands[0]!)]
          : ((await client.post("txn", { commands: all })) as { replies: object[] }).replies;
      replies.forEach((reply: { until?: number; stop?: string }, n) => {
        due[n]!.heard(reply);
        this.renewAt(due[n]!, this.due(reply.until));
      });
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      if (due.length === 1) return this.lose(due[0]!, error.message);
      const rest = source instanceof Tasks ? await this.sift(due) : due;
      for (const half of [rest.splice(0, rest.length >> 1), rest]) if (half.length) await this.renew(half);
    }
  }

  /** Finds many lost tasks in one request, and returns the others. */
  private async sift(due: Held[]): Promise<Held[]> {
    const leases = due.map(({ id: task, fence }) => ({ task, fence }));
    const sifted = await this.client.queue.extendAll({ leases, leaseMs: this.leaseMs }).catch((error: unknown) => {
      if (!(error instanceof Refusal)) throw error;
    });
    const stale = new Set(sifted?.stale);
    for (const one of due)
      if (stale.has(one.id)) this.lose(one, `the lease of task ${one.id} has ended; stop working on it`);
    return due.filter(({ id }) => !stale.has(id));
  }

  private renewAt(held: Held, time: number): void {
    if (this.held.has(held)) this.held.set(held, time);
  }

  private lose(held: Held, why: string): void {
    this.renewAt(held, Infinity);
    // The signal would throw an error into a handler that has parked or ended its work.
    if (held.gate) void held.gate.then(() => this.lose(held, why));
    else if (held.onLost && !held.isHalted && !held.endsItself) held.lose(why);
  }

  /** Logs where tasks of the queue wait: in a git repository, the command line uses another space. */
  private async nameOtherSpaces(now: number): Promise<void> {
    const {
      told,
      client,
      source: { name },
    } = this;
    if (!told || now < this.tellAt) return;
    this.tellAt = now + ELSEWHERE_MS;
    for (const space of (await client.spaces()).filter((one) => !told.has(one)).slice(0, SPACES_MAX)) {
      const ready = (
        await client
          .inSpace(space)
          .queue.stats(name)
          .catch(() => undefined)
      )?.ready;
      if (!ready) continue;
      told.add(space);
      client.logger.warn(
        `queue ${name} has ${ready} ready in space ${space}, but this worker is in space ${client.spaceName}; ` +
          `start it with SYNOD_SPACE=${space}, or push with --space ${client.spaceName}`,
      );
    }
  }
}

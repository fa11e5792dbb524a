// Workers: functions that carry out the tasks of a queue, or the jobs of a stage of a pipeline.
//
//   claim ─▶ handler(task) ─┬─ returns ──────────▶ finish with this result, and claim the next task
//                           │                      a result that cannot be stored fails the task at once
//            lease renewed  ├─ throws ───────────▶ fail: the task is tried again later
//                           ├─ await task.ask(…) ▶ put aside until a person has answered
//                           └─ the lease is lost ▶ task.signal fires; the usage is reported
//
//   SIGTERM, SIGINT or a signal ─▶ claim nothing more ─▶ wait for running handlers ─▶ release the tasks of those that take too long

import { handling } from "./blocks.js";
import type { Synod } from "./client.js";
import { SetupError } from "./errors.js";
import { isServer } from "./find.js";
import type { Payload } from "./handle.js";
import { atMost, sleep } from "./http.js";
import { LEAVING, Lease } from "./lease.js";
import { reason } from "./reason.js";
import { Asked, FatalError, type Held, Job, Task, UsageError, isFinal } from "./task.js";
import { HeldError, StaleError } from "./verbs/errors.js";
import type { TakeJob } from "./verbs/pipeline.js";
import type { ClaimTask, FinishUsage } from "./verbs/queue.js";

/** How long one claim waits; then it is repeated. */
const CLAIM_MS = 20_000;
/** How long a worker counts as alive without a call: long enough for a restart of the node. */
const SESSION_MS = 60_000;
/** How long a worker waits for a node that is away. */
const PATIENCE_MS = 3_600_000;
/** How long a handler that lost its lease may take to count its usage. The node takes only one late report. */
const CLEANUP_MS = 1_000;

/** What a worker does with a task or a job. It returns the result. */
export type Handler<H extends Held = Task> = (task: H) => unknown;

/** Options of a worker. */
export interface WorkOptions<H extends Held = Task> {
  /** How many tasks it carries out at the same time. Default: 1. */
  concurrency?: number | undefined;
  /** How long a task stays with this worker if the process dies. The lease is renewed while it lives. Default: 30 s. */
  leaseMs?: number | undefined;
  /** How long running handlers may take to end after SIGTERM. Then their tasks are released. Default: 10 s. */
  graceMs?: number | undefined;
  /** Capabilities of this worker, for tasks that need one. */
  capabilities?: string[] | undefined;
  /** The agent's name. Default: the node chooses one. */
  name?: string | undefined;
  /** Stops the worker, in addition to SIGTERM and SIGINT. */
  signal?: AbortSignal | undefined;
  /** Called when a task failed or was lost. Default: writes to the logger of the client. */
  onError?: ((error: unknown, task: H) => void) | undefined;
}

/** How a worker gets and ends its work. `C` is what the node grants, `H` what the handler gets. */
interface Source<C extends { until: number }, H extends Held> {
  readonly name: string;
  /** What a worker waits for. */
  readonly work: string;
  take(client: Synod, leaseMs: number): Promise<C[]>;
  hold(agent: Synod, granted: C, signal: AbortSignal): H;
  extend(client: Synod, held: H, leaseMs: number): Promise<{ until: number; stop?: string }>;
  /** Finishes it. With a lease for it, the next one can come in the same step. */
  finish(held: H, result: unknown, usage: FinishUsage | undefined, leaseMs?: number): Promise<C[]>;
  fail(client: Synod, held: H, failure: { reason: string; fatal: boolean; usage?: FinishUsage }): Promise<unknown>;
  release(client: Synod, held: H): Promise<unknown>;
}

/** The tasks of a queue. */
export function tasks(queue: string): Source<ClaimTask, Task> {
  return {
    name: `queue ${queue}`,
    work: `tasks of queue ${queue}`,
    take: async (client, leaseMs) => (await client.queue.claim(queue, { leaseMs, waitMs: CLAIM_MS })).tasks,
    hold(agent, claimed, signal) {
      const trace = claimed.trace && { traceparent: claimed.trace };
      return new Task(agent.withOptions({ parent: claimed.task, ...trace }), queue, claimed, signal);
    },
    extend: (client, { id, fence }, leaseMs) => client.queue.extend(id, fence, { leaseMs }),
    async finish({ holder: client, id, fence, attempt }, result, usage, leaseMs) {
      const then = leaseMs === undefined ? {} : { thenClaim: 1, leaseMs };
      try {
        return (await client.queue.finish(id, fence, { result, usage, ...then })).tasks;
      } catch (error) {
        // The handler may have finished the task itself, in a transaction.
        const now = error instanceof StaleError ? await client.queue.show(id).catch(() => undefined) : undefined;
        if (now?.state === "done" && now.attempts === attempt) return [];
        throw error;
      }
    },
    fail: (client, { id, fence }, failure) => client.queue.fail(id, fence, failure),
    release: (client, task) => task.putAside((txn) => void txn.queue.release(task.id, task.fence), client),
  };
}

/** The jobs of a stage. */
export function jobs(pipeline: string, stage: string): Source<TakeJob, Job> {
  return {
    name: `pipeline ${pipeline}`,
    work: `jobs of stage ${stage} of pipeline ${pipeline}`,
    take: async (client, leaseMs) => (await client.pipeline.take(pipeline, stage, { leaseMs, waitMs: CLAIM_MS })).jobs,
    hold: (agent, taken, signal) => new Job(agent, pipeline, taken, signal),
    extend: (client, { id, fence }, leaseMs) => client.pipeline.extend(id, fence, { leaseMs }),
    async finish({ holder: client, id, fence, fanOut }, result, usage) {
      if (fanOut && !Array.isArray((result ??= []))) throw new TypeError("the stage fans out; return a list");
      const outputs = fanOut ? (result as Payload[]).map((body) => ({ body })) : undefined;
      await client.pipeline.finish(id, fence, fanOut ? undefined : result, { outputs, usage });
      // The next job would have the lease of the stage, which can be shorter.
      return [];
    },
    fail: (client, { id, fence }, { reason, ...options }) => client.pipeline.fail(id, fence, reason, options),
    release: (client, { id, fence }) => client.pipeline.release(id, fence),
  };
}

/** Carries out tasks or jobs until it is stopped. */
export async function work<C extends { until: number }, H extends Held>(
  synod: Synod,
  source: Source<C, H>,
  handler: Handler<H>,
  options: WorkOptions<H>,
): Promise<void> {
  const { concurrency = 1, leaseMs = 30_000, graceMs = 10_000, capabilities = [], signal } = options;
  if (!(concurrency >= 1)) throw new SetupError(`concurrency takes a number from 1, not ${concurrency}`);
  const stop = new AbortController();
  const end = (): void => stop.abort();
  signal?.addEventListener("abort", end);
  if (signal?.aborted) end();
  if (isServer) ["SIGTERM", "SIGINT"].forEach((name) => process.once(name, end));
  const { logger } = synod;
  const unlisten = (): void => {
    signal?.removeEventListener("abort", end);
    if (isServer) ["SIGTERM", "SIGINT"].forEach((name) => process.removeListener(name, end));
  };
  // Ends the calls that still wait for the node when the worker gives up: they would keep the process alive.
  const calls = new AbortController();
  const giveUp = (): void => calls.abort();
  synod = synod.endingWith(calls.signal);
  stop.signal.addEventListener("abort", giveUp);
  const session = await synod.join(options.name, { capabilities, ttlMs: SESSION_MS }).catch((error: unknown) => {
    unlisten();
    if (!stop.signal.aborted) throw error;
  });
  if (!session) return;
  stop.signal.removeEventListener("abort", giveUp);
  // By its name, without the session, the agent can go on after a pause that ended the session.
  const agent = synod.asAgent(session.agentName!.replace(/@[^@]*$/, "")).withOptions({ patienceMs: PATIENCE_MS });
  // The command line may use another space. `console.info` would write to stdout.
  logger.warn(`${agent.agentName} waits for ${source.work} in space ${agent.spaceName}`);
  const running = new Map<H, Lease>();
  const report = options.onError ?? ((error, task) => logger.error(`task ${task.id}:`, error));

  /** Reports the usage of a lost lease. The node refuses the command, but counts its usage once. */
  async function reportLate(task: H, client = task.holder): Promise<void> {
    await task.report(async (usage) => {
      if (!usage) return;
      await source.fail(client, task, { reason: "the lease was lost", fatal: false, usage }).catch((error: unknown) => {
        if (!(error instanceof StaleError)) report(error, task);
      });
    });
  }

  async function carryOut(granted: C): Promise<C[]> {
    const calm = agent.withOptions({ patienceMs: 0 });
    const lease = new Lease(granted.until, leaseMs, async (ended) => {
      const extended = await source.extend(calm.endingWith(ended), task, leaseMs).catch((error: unknown) => {
        // The task is being parked, and the signal would throw an error into its handler.
        if (task.isHalted) return { until: 0, stop: task.stop };
        throw error;
      });
      task.heard(extended);
      return extended;
    });
    const task = source.hold(agent, granted, lease.signal);
    running.set(task, lease);
    const handled = new Promise((done) => done(handling(task, () => handler(task))));
    let hasResult = false;
    try {
      let result: unknown = await Promise.race([task.outcome(handled), lost(lease.signal)]);
      // An error of a generator is one of the handler.
      if (task instanceof Job && task.fanOut && Symbol.iterator in Object(result)) result = [...(result as Iterable<unknown>)];
      hasResult = true;
      const next = stop.signal.aborted ? undefined : leaseMs;
      return await task.report((usage) => source.finish(task, result, usage, next));
    } catch (error) {
      if (error instanceof Asked) return [];
      report(error, task);
      if (lease.signal.aborted) {
        // A task that is being released must not fail.
        if (!running.has(task)) return [];
        const ended = handled.catch(() => undefined);
        await atMost(CLEANUP_MS, ended);
        await reportLate(task);
        // A slow handler may count its first usage only at its end.
        void ended.then(() => reportLate(task));
        return [];
      }
      const isUnstorable = hasResult && isFinal(error);
      const remark = isUnstorable ? `cannot store the result, so the ${task instanceof Job ? "job" : "task"} is not tried again` : "";
      const fatal = isUnstorable || (task.isHalted && isFinal(error)) || error instanceof FatalError || error instanceof UsageError;
      const failed = task.report((usage) => source.fail(task.holder, task, { reason: reason(error, remark), fatal, usage }));
      await failed.catch((failure: unknown) => report(failure, task));
      return [];
    } finally {
      lease.end();
      running.delete(task);
    }
  }

  let restsUntil = 0;
  /** Waits until the node accepts claims again: it refuses them after too many failures, and during a pause. */
  async function rest(refusal: HeldError): Promise<void> {
    const pause = Math.max(refusal.retryAfterMs ?? 1_000, 100);
    // Otherwise it is reported already.
    if (Date.now() > restsUntil) logger.warn(`${source.name}: ${refusal.message}`);
    // The next claim comes before, and may be refused for the same reason.
    restsUntil = Date.now() + 2 * pause;
    await sleep(pause, stop.signal).catch(() => undefined);
  }

  async function slot(): Promise<void> {
    const claims = agent.withOptions({ signal: stop.signal });
    while (!stop.signal.aborted) {
      let granted = await source.take(claims, leaseMs).catch(async (error: unknown) => {
        if (stop.signal.aborted) return [];
        if (!(error instanceof HeldError)) throw error;
        await rest(error);
        return [];
      });
      if (granted[0]) restsUntil = 0;
      while (granted[0]) granted = await carryOut(granted[0]);
    }
  }

  const slots = Promise.all(Array.from({ length: concurrency }, slot)).finally(end);
  try {
    const isOver = new Promise<void>((done) => stop.signal.addEventListener("abort", () => done()));
    await Promise.race([slots, isOver]);
    await atMost(graceMs, slots);
    const release = async ([task, lease]: [H, Lease]): Promise<void> => {
      running.delete(task);
      lease.lose("the worker was stopped, and the task is released");
      const client = task.holder.withOptions(LEAVING);
      const released = source.release(client, task);
      await released.catch((error: unknown) => (error instanceof StaleError ? reportLate(task, client) : report(error, task)));
    };
    if (running.size) await Promise.all([...running].map(release)).finally(giveUp);
  } finally {
    unlisten();
    await session.leave();
  }
}

function lost(signal: AbortSignal): Promise<never> {
  return new Promise((_, failed) => signal.addEventListener("abort", () => failed(signal.reason as Error), { once: true }));
}

// Workers: they join, let a dispatcher carry out work, and stop.
//
//   SIGTERM, SIGINT or a signal ─▶ claim nothing more, and begin no step ─▶ wait for running handlers ─▶ release the work of those that take too long

import type { Session, Synod } from "../client/client.js";
import { Refusal, SetupError } from "../errors.js";
import { builtin, isServer } from "../find.js";
import type { Durable } from "../replay/run.js";
import { WORKER_PATIENCE_MS, atMost } from "../transport/http.js";
import { ensureNode } from "../transport/program.js";
import { type Shapes, checkShapes } from "../values/schema.js";
import { Attempts } from "./attempt.js";
import { Dispatcher } from "./dispatch.js";
import type { Held } from "./held.js";
import { bidderInstance, isFirstBidder, isPrincipal } from "./sharing.js";
import { Jobs, Market, type Source, Tasks } from "./sources.js";
import type { Task } from "./task.js";

/** How long a worker counts as alive without a call: long enough for a restart of the node. */
const SESSION_MS = 60_000;
/** How long a worker that stops waits for a claim that was granted just now. */
const LAST_CLAIM_MS = 1_000;

/** What a worker does with a task or other work. It returns the result. */
export type Handler<H extends Held = Task, Result = unknown> = (task: H) => Result | PromiseLike<Result>;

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
  /** The agent's name. Default: that of the client, else the queue and the host, such as `review-laptop`. */
  name?: string | undefined;
  /** Stops the worker, in addition to SIGTERM and SIGINT. */
  signal?: AbortSignal | undefined;
  /** Called when a task failed or was lost. Default: writes to the logger of the client. */
  onError?: ((error: unknown, task: H) => void) | undefined;
  /** Starts the node of this machine if it does not run. It keeps running afterwards. */
  startNode?: boolean | undefined;
}

/** The options that only the worker of a queue has. */
export interface Exposing extends Durable {
  /** Makes the queue an agent that others can call over A2A, with this description. */
  expose?: string | undefined;
}

/** @internal The workers that run, with their clients. */
export const running = new Map<{ stop(): void; ended: Promise<void> }, Synod>();

/** Carries out work until it is stopped. */
export function work<H extends Held>(
  synod: Synod,
  source: Source<H>,
  handler: Handler<H>,
  options: WorkOptions<H> & Shapes,
): Promise<void> {
  const { signal } = options;
  const stopping = new AbortController();
  const stop = (): void => stopping.abort();
  signal?.addEventListener("abort", stop);
  if (signal?.aborted) stop();
  if (isServer) onSignal(stop);
  const ended = serve(synod, source, handler as Handler<Held>, options as WorkOptions<Held>, stopping).finally(() => {
    signal?.removeEventListener("abort", stop);
    if (isServer) offSignal(stop);
    running.delete(worker);
  });
  const worker = { stop, ended };
  running.set(worker, synod);
  return ended;
}

/** All workers share one listener: Node.js warns at the eleventh. After the first signal, another one ends the process. */
const stops = new Set<() => void>();
const SIGNALS = ["SIGTERM", "SIGINT"];

function onSignal(stop: () => void): void {
  if (stops.add(stop).size === 1) for (const name of SIGNALS) process.on(name, stopAll);
}

function offSignal(stop: () => void): void {
  if (stops.delete(stop) && !stops.size) for (const name of SIGNALS) process.removeListener(name, stopAll);
}

function stopAll(): void {
  for (const stop of stops) {
    offSignal(stop);
    stop();
  }
}

async function serve(
  synod: Synod,
  source: Source,
  handler: Handler<Held>,
  options: WorkOptions<Held> & Shapes,
  stopping: AbortController,
): Promise<void> {
  const { concurrency = 1, leaseMs = 30_000, graceMs = 10_000 } = options;
  const { signal: stop } = stopping;
  if (!(concurrency >= 1)) throw new SetupError(`concurrency takes a number from 1, not ${concurrency}`);
  if (typeof handler !== "function") throw new SetupError("a worker needs a function; the options come after it");
  checkShapes(options);
  if (options.startNode) await ensureNode(synod);
  // Ends the calls that still wait for the node when the worker gives up: they would keep the process alive.
  const calls = new AbortController();
  const giveUp = (): void => calls.abort();
  if (stop.aborted) return;
  stop.addEventListener("abort", giveUp);
  synod = synod.endingWith(calls.signal);
  let session: Session | undefined;
  const faults: unknown[] = [];
  try {
    session = await join(synod, source, options);
    // By its name, without the session, the agent can go on after a pause that ended the session.
    const agent = synod.asAgent(session.agentName!.replace(/@[^@]*$/, "")).withOwnKey(undefined);
    await source.prepare?.(agent);
    stop.removeEventListener("abort", giveUp);
    // The command line may use another space. `console.info` would write to stdout.
    agent.logger.warn(`${agent.agentName} waits for ${source.work} in space ${agent.spaceName}`);
    const report = options.onError ?? ((error, held) => agent.logger.error(`${held.kind} ${held.id}:`, error));
    const attempts = new Attempts(source, handler, options, stop, report);
    const onFault = (error: unknown): void => void (faults.push(error), stopping.abort());
    // A node that is missing at the start is soon an error; one that goes away later is waited for.
    const dispatcher = new Dispatcher(
      agent.forWorker(WORKER_PATIENCE_MS),
      source,
      attempts,
      Math.floor(concurrency),
      leaseMs,
      stop,
      onFault,
    );
    if (source instanceof Tasks) source.process = await dispatcher.presence.begin();
    dispatcher.claim();
    if (!stop.aborted) await new Promise((done) => stop.addEventListener("abort", done));
    const idle = new Promise<void>((done) => (dispatcher.isIdle ? done() : (dispatcher.onIdle = done)));
    const quiet = idle.then(() => Promise.all(attempts.lingering));
    await atMost(Math.max(graceMs, dispatcher.watch.held.size ? 0 : LAST_CLAIM_MS), quiet);
    dispatcher.watch.end();
    dispatcher.presence.end();
    if (!dispatcher.isIdle)
      await Promise.all([...dispatcher.watch.held.keys()].map((held) => attempts.release(held))).finally(giveUp);
    if (faults.length) throw faults[0];
  } catch (error) {
    if (faults.length || !stop.aborted) throw error;
  } finally {
    await session?.leave();
  }
}

let bidders = 0;

/** Begins a session. */
async function join(synod: Synod, source: Source, { name, capabilities = [] }: WorkOptions<Held>): Promise<Session> {
  const as = (agent?: string): Promise<Session> => synod.join(agent, { capabilities, ttlMs: SESSION_MS });
  if (name !== undefined) return as(name);
  const host = isServer ? (await builtin<typeof import("node:os")>("os")).hostname() : "browser";
  // Without a name, the node would make one up for an agent that is named like its token.
  const given = synod.agentName?.split("@")[0];
  if (given !== undefined) {
    const canShare = !capabilities.length && !(source instanceof Market);
    if (canShare || !(await isPrincipal(synod, given))) return as(given);
    if (!capabilities.length) {
      const instance = bidderInstance(source.name, host);
      const session = await synod.join(given, { instance, ttlMs: SESSION_MS });
      if (await isFirstBidder(session, instance).catch(() => false)) return session;
      await session.leave();
    }
    synod.logger.warn(
      `this worker does not act as \`${given}\`, whose other workers would share its ${capabilities.length ? "capabilities" : "bids"}; set \`name\` for the votes, account, budget and pause of that agent`,
    );
  }
  // Capabilities belong to the agent, so workers with other ones need another name.
  const parts = [source.name, source instanceof Jobs && source.stage, ...[...capabilities].sort(), host];
  const whole = parts
    .filter(Boolean)
    .join("-")
    .replace(/[^\p{L}\p{N}_./-]+/gu, "-");
  // An agent has one bid, and any of its processes gets the award.
  const bidder = source instanceof Market ? `-${isServer ? process.pid : Date.now()}-${++bidders}` : "";
  const own = new TextDecoder().decode(new TextEncoder().encode(whole).subarray(0, 100), { stream: true }) + bidder;
  const ifRefused = (other: () => Promise<Session>) => (error: Error) =>
    error instanceof Refusal ? other() : Promise.reject(error);
  // The name belongs to another token, or this one is limited to prefixes.
  const asToken = async (): Promise<Session> => {
    const { prefixes, principal } = await synod.space.me();
    return as(`${prefixes?.[0] ?? `${principal}-`}${own}`);
  };
  return as(own).catch(ifRefused(asToken)).catch(ifRefused(as));
}

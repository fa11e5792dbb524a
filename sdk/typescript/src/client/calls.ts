// Calls that wait for an outcome, and a handle for a queue whose bodies and results have types.

import { FailedError } from "../errors.js";
import type { Payload } from "../handle.js";
import { handled } from "../transport/blocks.js";
import { sleep } from "../transport/http.js";
import { stringify } from "../values/json.js";
import { type Shapes, checkShapes, checked, fitted } from "../values/schema.js";
import type { AskOptions } from "../verbs/auction.js";
import { GoneError, NotFoundError } from "../verbs/errors.js";
import type { RequestOptions } from "../verbs/mail.js";
import type { PushOptions } from "../verbs/queue.js";
import type { Task } from "../worker/task.js";
import type { Exposing, Handler, WorkOptions } from "../worker/work.js";
import type { Synod } from "./client.js";
import { report, stepKey, unlessFailed } from "./repeats.js";

/** How long one request waits; then it is repeated. */
const WAIT_MS = 20_000;
/** How long `mail.call` waits by default. */
const REPLY_MS = 60_000;
/** How often a repeated `mail.call` looks for its reply. */
const LOOK_MS = 200;

/** The time limit of a call. */
export interface Waiting {
  /** After this time the call throws a `TimeoutError`; the work goes on. Default: no limit, for mail 60 s. */
  waitMs?: number | undefined;
}

const late = (message: string): Error => new DOMException(message, "TimeoutError");

/** Gives the time for each request, until the whole time is over. */
function* waits(waitMs: number, what: string): Generator<number, never> {
  const end = Date.now() + waitMs;
  do yield Math.min(WAIT_MS, Math.max(end - Date.now(), 0));
  while (Date.now() < end);
  throw late(`${what} has not ended within ${waitMs} ms; it goes on`);
}

/** @internal Gives nothing instead of the error that something does not exist. */
export function orMissing(error: unknown): undefined {
  if (!(error instanceof NotFoundError)) throw error;
}

/** @internal Pushes a task, and waits for its result. */
export async function taskResult(
  synod: Synod,
  queue: string,
  body: Payload,
  { waitMs = Infinity, ...terms }: PushOptions & Waiting,
): Promise<Payload> {
  const { task } = await synod.queue.push(queue, body, terms);
  for (const wait of waits(waitMs, `task ${task}`)) {
    const ended = await synod.withOwnKey(undefined).queue.await(task, { waitMs: wait });
    const { waiting, state, reason, result } = ended;
    if ("resultRedacted" in ended) throw new FailedError(`task ${task}`, state, "its result was redacted");
    if (state === "done") return result;
    if (!waiting) throw new FailedError(`task ${task}`, state, reason);
  }
}

/** @internal Opens an auction, and waits for the result of its first winner that has one. */
export async function awardResult(
  synod: Synod,
  market: string,
  task: Payload,
  { waitMs = Infinity, ...terms }: AskOptions & Waiting,
): Promise<Payload> {
  const key = stepKey(synod);
  const before = key ? (await synod.space.me()).index : 0;
  for (;;) {
    const { auction, index } = await synod.auction.ask(market, task, terms);
    try {
      return await unlessFailed(synod, award(synod, auction, waitMs));
    } catch (error) {
      if (!(key && error instanceof FailedError && error.state === "failed" && index <= before)) throw error;
    }
    // An earlier try of the step has opened it. All later tries follow the same chain of keys.
    synod = synod.withOptions({ key: `${key}/auction/${auction}` });
  }
}

async function award(synod: Synod, auction: number, waitMs: number): Promise<Payload> {
  const own = synod.withOwnKey(undefined).auction;
  const times = waits(waitMs, `auction ${auction}`);
  let shown = await own.show(auction);
  while (!["done", "failed", "cancelled"].includes(shown.state))
    shown = await own.show(auction, { after: shown.stage, waitMs: times.next().value });
  const done = shown.awards.find(({ state }) => state === "done");
  if (!done) throw new FailedError(`auction ${auction}`, shown.state, shown.reason);
  if ("resultRedacted" in done) throw new FailedError(`auction ${auction}`, shown.state, "its result was redacted");
  if (shown.state !== "done" || shown.awards.some((other) => other !== done && other.state === "done"))
    report(synod, "`auction.call` returns only one of the results that were asked for; use `ask` and `show`");
  return done.result;
}

/** @internal Refuses a fold of a truncated journal, unless it begins with the snapshot. */
export async function checkStart(synod: Synod, journal: string, initial: unknown): Promise<void> {
  const loaded = await synod.journal.load(journal, { limit: 1 }).catch((error: unknown) => {
    if (!(error instanceof GoneError)) throw error;
  });
  const snapshot = loaded?.snapshot;
  const isPlain = typeof initial !== "object" || !initial || Array.isArray(initial) || initial.constructor === Object;
  if (isPlain && snapshot && stringify(snapshot.state) === stringify(initial)) return;
  const text = `journal \`${journal}\` was truncated, so \`fold\` lacks its first events`;
  throw new GoneError(`${text}; begin with its snapshot, or use \`journal.read\``, { code: "gone" });
}

/** Waits for the reply to a request whose key has a stored timeout. */
async function lateReply(synod: Synod, message: number, end: number): Promise<{ body?: Payload } | undefined> {
  let sent;
  while ((sent = await synod.mail.show(message)).stage !== "answered") {
    if (!sent.stage || Date.now() >= end) return undefined;
    await sleep(LOOK_MS, synod.signal);
  }
  for await (const one of synod.mail.history(sent.from, sent.to))
    if (one.replyTo === message && one.from === sent.to) return one;
  return undefined;
}

/** @internal Sends a message, and waits for the content of its reply. */
export async function replyBody(
  synod: Synod,
  to: string,
  body: Payload,
  { waitMs = REPLY_MS, ...terms }: Omit<RequestOptions, "waitMs"> & Waiting,
): Promise<Payload> {
  const end = Date.now() + waitMs;
  const { reply: prompt, state, message } = await synod.mail.request(to, body, { ...terms, waitMs });
  const reply = prompt ?? (stepKey(synod) ? await lateReply(synod.withOwnKey(undefined), message, end) : undefined);
  if (reply && "bodyRedacted" in reply) throw new FailedError(`message ${message}`, state, "its reply was redacted");
  if (reply) return reply.body;
  if (state !== "dead" && state !== "cancelled")
    throw late(`\`${to}\` has not replied within ${waitMs} ms; message ${message} is ${state}`);
  throw new FailedError(
    `message ${message}`,
    state,
    (await synod.withOwnKey(undefined).mail.show(message)).history.at(-1)?.reason,
  );
}

/** A queue whose bodies and results have types. Inside of a handler, a new task belongs to the running one. */
export class TypedQueue<Body = Payload, Result = Payload, Sent = Body, Returned = Result> {
  constructor(
    private readonly synod: Synod,
    readonly name: string,
    /** The schemas of its bodies and results. */
    readonly shapes: Shapes<Body, Result, Sent, Returned>,
  ) {
    checkShapes(shapes);
  }

  /** Carries out its tasks: see `queue.work`. */
  work(handler: Handler<Task<Body>, Returned>, options: WorkOptions<Task<Body>> & Exposing = {}): Promise<void> {
    return this.synod.queue.work(this.name, handler, { ...options, ...this.shapes });
  }

  /** Pushes a task, and returns its number. A body that does not fit throws a `PayloadError`, and is not sent. */
  async push(body: Sent, options: PushOptions = {}): Promise<number> {
    return (await (await this.clientFor(body)).queue.push(this.name, body, options)).task;
  }

  /** Pushes a task, and returns its result: see `queue.call`. */
  async call(body: Sent, options: PushOptions & Waiting = {}): Promise<Result> {
    const result: unknown = await taskResult(await this.clientFor(body), this.name, body, options);
    return this.shapes.result ? fitted(this.shapes.result, result, "result") : (result as Result);
  }

  private async clientFor(body: Sent): Promise<Synod> {
    if (this.shapes.body) await checked(this.shapes.body, body, "body");
    const own = this.synod.work ? undefined : handled(this.synod)?.client;
    return own?.isInSpaceOf(this.synod) ? own : this.synod;
  }
}

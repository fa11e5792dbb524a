// Connections, retries and cancellation.
//
//   send ─▶ answer
//     └─ lost, or 503: look up the node again, pause, and repeat with the same request key

import {
  Fault,
  OverloadedError,
  type Problem,
  Refusal,
  SynodError,
  UnavailableError,
  UnknownError,
} from "../errors.js";
import { type Target, type Where, find, hasRun, isServer } from "../find.js";
import { parse } from "../values/json.js";
import { refusals } from "../verbs/errors.js";
import { ConnectError, overSockets } from "./wire.js";

/** The longest pause before the second try; it doubles with each try. */
const PAUSE_FIRST_MS = 20;
const PAUSE_MAX_MS = 500;
/** A try that breaks off after this time reached a node that worked. */
const ANSWERED_MS = 1_000;
/** After so many replies that a member has passed on, the leader is searched among the addresses, with this pause between searches. */
const SEARCH_AFTER = 16;
const SEARCH_PAUSE_MS = 10_000;
/** How long a stream may be silent. The node sends heartbeats more often. */
export const SILENCE_MAX_MS = 40_000;

/** A request without its address. */
export interface Ask {
  method: "GET" | "POST" | "PATCH";
  path: string;
  headers: Record<string, string>;
  body?: string | Uint8Array;
  /** How long the node is asked to wait. */
  waitMs?: number;
  patienceMs: number;
  timeoutMs: number;
  signal?: AbortSignal;
  /** Whether the answer may not end. */
  isStream?: boolean;
  /** Whether the signal closes only the sending half: the node then withdraws the request, or has answered it. */
  lingers?: boolean | undefined;
}

/** An answer whose content is not read yet. */
export interface Answer {
  status: number;
  /** The member of a cluster that has answered for the one that was asked; for `/healthz`, that one itself. */
  member?: string | undefined;
  /** For `/healthz`: whether the node sees the port that this process sends from. */
  isDirect?: () => boolean;
  /** Whether only the end of the connection ends the content. */
  lacksLength?: boolean;
  chunks: AsyncIterable<Uint8Array>;
  /** Reads the whole content. */
  whole(): Promise<Uint8Array>;
}

/** The connection of a stream. */
export interface Opened {
  chunks: AsyncIterable<Uint8Array>;
  /** Goes on to the next address: a frozen node would also accept the next connection. */
  lost(): Promise<void>;
}

/** Sends a request. `silenceMs`: how long the connection may be silent. */
export type Exchange = (url: string, ask: Ask, silenceMs: number, signal?: AbortSignal) => Promise<Answer>;

/** A try without an answer, which may be repeated. */
class Lost extends Error {
  constructor(
    readonly fault: Fault,
    readonly maybe: boolean,
    readonly retryAfterMs = 0,
    readonly isSilent = false,
  ) {
    super(fault.message);
  }
}

/** The node lacks memory or disk space. Giving up would lose paid work. */
class Shortage extends Lost {}

/** How long a worker waits for a node that is away. Such a client waits out a shortage, however long that lasts. */
export const WORKER_PATIENCE_MS = 3_600_000;

/** The connections to a node. */
export class Node {
  private target?: Target;
  private exchange?: Exchange;
  private turn = 0;
  private passedOn = 0;
  private searched = -Infinity;

  constructor(private readonly where: Where) {}

  /** How the node is looked up. */
  get place(): string {
    return JSON.stringify([this.where.url, this.where.data]);
  }

  /** Whether both lead to the same node, as far as their addresses tell. */
  is(other: Node): boolean {
    return this.place === other.place || !!this.target?.urls.some((url) => other.target?.urls.includes(url));
  }

  /** Sends a request until it is answered, and returns the content. */
  async send(ask: Ask): Promise<Uint8Array> {
    return this.retry(ask, async () => {
      const answer = await this.start(ask, ask.signal);
      const content = await answer.whole();
      // Without a length, only the JSON of a reply shows that it is whole. A blob cannot.
      if (answer.lacksLength && (ask.method === "GET" || !objectOf(content)))
        throw new Error("the answer has no length, and may have broken off");
      return content;
    });
  }

  /** Begins to read an answer that may not end. */
  open(ask: Ask, signal: AbortSignal): Promise<Opened> {
    return this.retry(ask, async () => {
      const { turn } = this;
      const { chunks } = await this.start(ask, signal);
      return { chunks, lost: () => this.lookAgain(turn) };
    });
  }

  private async retry<T>(ask: Ask, once: () => Promise<T>): Promise<T> {
    const last = Date.now() + (ask.waitMs ?? 0) + ask.patienceMs;
    let deadline = 0;
    let maybe = false;
    for (let attempt = 0; ; attempt++) {
      const begun = Date.now();
      const { turn } = this;
      let lost: Lost;
      try {
        return await once();
      } catch (error) {
        ask.signal?.throwIfAborted();
        if (error instanceof SynodError) throw error;
        const isSilent = error instanceof Error && error.name === "TimeoutError";
        if (error instanceof ConnectError) lost = new Lost(new UnavailableError(error.message), false, 0, true);
        else
          lost =
            error instanceof Lost
              ? error
              : new Lost(new UnavailableError(`${this.url}: ${reason(error)}`), true, 0, isSilent);
      }
      maybe ||= lost.maybe && ask.method !== "GET";
      const now = Date.now();
      if (!deadline || lost instanceof Shortage) {
        deadline = now + ask.patienceMs;
      } else if (now - begun > ANSWERED_MS && !lost.isSilent) {
        // The node was there while the call waited.
        deadline = Math.max(deadline, Math.min(now + ask.patienceMs, last));
        attempt = 0;
      }
      let pause = Math.random() * Math.min(PAUSE_MAX_MS, PAUSE_FIRST_MS * 2 ** Math.min(attempt, 9));
      if (lost.retryAfterMs) pause = lost.retryAfterMs + Math.min(pause, lost.retryAfterMs / 4);
      if (now + pause > deadline) {
        await this.lookAgain(turn);
        throw maybe ? new UnknownError(`the call may have been carried out: ${lost.message}`) : lost.fault;
      }
      await sleep(pause, ask.signal);
      await this.lookAgain(turn);
    }
  }

  /** Looks up the node after a failure: it may have restarted on another port, or another node answers. */
  private async lookAgain(turn: number): Promise<void> {
    this.target = await find(this.where).catch(() => this.target);
    // Otherwise another call has left the address that failed.
    if (turn === this.turn) this.turn++;
  }

  /** Moves to the member that a reply names, if it is at one of the addresses. No call waits for that, and no token is sent. */
  private seekLeader(leader: string, exchange: Exchange): void {
    if (++this.passedOn < SEARCH_AFTER || Date.now() - this.searched < SEARCH_PAUSE_MS) return;
    [this.passedOn, this.searched] = [0, Date.now()];
    const { turn: from, target: { urls = [] } = {} } = this;
    const tryAt = async (turn: number): Promise<void> => {
      const ask: Ask = { method: "GET", path: "/healthz", headers: {}, patienceMs: 0, timeoutMs: ANSWERED_MS };
      const answer = await exchange(urls[turn % urls.length] ?? "", ask, ANSWERED_MS);
      await answer.whole();
      // After a failure, the calls have chosen another address already.
      if (answer.member === leader && this.turn === from) this.turn = turn;
    };
    for (let step = 1; step < urls.length; step++) tryAt(from + step).catch(() => undefined);
  }

  /** Whether no proxy is between this process and the node. */
  async isDirect(): Promise<boolean> {
    const answer = await this.start({ method: "GET", path: "/healthz", headers: {}, patienceMs: 0, timeoutMs: 5_000 });
    const isDirect = answer.isDirect?.() ?? false;
    await answer.whole();
    return isDirect;
  }

  get url(): string {
    const urls = this.target?.urls ?? [];
    return urls[this.turn % urls.length] ?? "the node";
  }

  private async start(ask: Ask, signal?: AbortSignal): Promise<Answer> {
    this.target ??= await find(this.where).catch(async (error: unknown) => {
      throw error instanceof UnavailableError && (await hasRun(this.where)) ? new Lost(error, false) : error;
    });
    this.exchange ??= isServer ? await overSockets(() => this.target) : overFetch;
    ask.headers.authorization = `Bearer ${this.target.token}`;
    const answer = await this.exchange(
      this.url,
      ask,
      ask.isStream ? SILENCE_MAX_MS : ask.timeoutMs + (ask.waitMs ?? 0),
      signal,
    );
    if (answer.member) this.seekLeader(answer.member, this.exchange);
    if (answer.status < 300) return answer;
    const problem: Problem | undefined = objectOf(await answer.whole());
    // Gateways have numbers there.
    if (typeof problem?.code !== "string") {
      const fault = new UnavailableError(`${this.url} answered with status ${answer.status} and no problem document`);
      throw answer.status >= 500 ? new Lost(fault, true) : fault;
    }
    const { code, detail = problem.title ?? "" } = problem;
    const after = Math.max(Number(problem.retry_after_ms) || 0, 0);
    if ("shortage" in problem && ask.patienceMs >= WORKER_PATIENCE_MS)
      throw new Shortage(new UnavailableError(detail), false, after);
    if (code === "unavailable") throw new Lost(new UnavailableError(detail), false, after);
    if (code === "overloaded") throw new Lost(new OverloadedError(detail), false, after);
    if (code === "unknown") throw new Lost(new UnknownError(detail), true, after);
    throw refusal(problem);
  }
}

/** The error for a problem document. */
export function refusal(problem: Problem): Refusal {
  const code = problem.code as keyof typeof refusals;
  const kind = typeof code === "string" && Object.hasOwn(refusals, code) ? refusals[code] : Refusal;
  return new kind(problem.detail ?? problem.title ?? "", problem);
}

/** Waits, but not longer than until the signal. */
export function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((done, failed) => {
    if (signal?.aborted) return failed(signal.reason as Error);
    const timer = setTimeout(end, ms);
    signal?.addEventListener("abort", end, { once: true });
    function end(): void {
      clearTimeout(timer);
      signal?.removeEventListener("abort", end);
      if (signal?.aborted) failed(signal.reason as Error);
      else done();
    }
  });
}

/** Waits until the code that needs no I/O has run. */
export const turn = (): Promise<void> => new Promise((done) => void (globalThis.setImmediate ?? setTimeout)(done));

/** Waits for a promise, but not longer than this time. */
export async function atMost(ms: number, promise: Promise<unknown>, signal?: AbortSignal): Promise<void> {
  const timer = new AbortController();
  await Promise.race([promise, sleep(ms, signal ? AbortSignal.any([signal, timer.signal]) : timer.signal)]).finally(
    () => timer.abort(),
  );
}

function reason(error: unknown): string {
  return error instanceof Error ? error.message || error.name : String(error);
}

/** Parses a JSON object. Gives nothing if the content is something else. */
export function objectOf(content: Uint8Array | string): object | undefined {
  try {
    const value = parse(typeof content === "string" ? content : new TextDecoder().decode(content));
    return value && typeof value === "object" && !Array.isArray(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

/** For browsers. */
async function overFetch(url: string, ask: Ask, silenceMs: number, signal?: AbortSignal): Promise<Answer> {
  const { method, headers, body, path } = ask;
  // For a stream only the head is limited here; its own signal ends it when it is silent later.
  const head = new AbortController();
  const late = setTimeout(
    () => head.abort(new DOMException(`no answer for ${silenceMs} ms`, "TimeoutError")),
    silenceMs,
  );
  const timeout = ask.isStream ? head.signal : AbortSignal.timeout(silenceMs);
  const ends = signal ? AbortSignal.any([signal, timeout]) : timeout;
  const response = await fetch(url + path, {
    method,
    headers,
    body: body as BodyInit | undefined,
    signal: ends,
  }).finally(() => clearTimeout(late));
  return {
    status: response.status,
    chunks: response.body ?? emptied(),
    whole: async () => new Uint8Array(await response.arrayBuffer()),
  };
}

async function* emptied(): AsyncGenerator<Uint8Array> {
  // Nothing to read.
}

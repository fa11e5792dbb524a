// The client.
//
//   Synod ──inSpace · asAgent · withOptions──▶ Synod     cheap copies that share the connections
//     ├─ queue · kv · mail · lock · …                    each command and query as a method
//     ├─ txn()                                           several commands, all or nothing
//     └─ events()                                        a stream that resumes after a lost connection

import { SetupError } from "../errors.js";
import { type Where, env } from "../find.js";
import { type Caller } from "../handle.js";
import { handled, locksAround } from "../transport/blocks.js";
import { type Event, type EventFilter, type Open, endable, follow } from "../transport/events.js";
import { type Ask, Node, sleep } from "../transport/http.js";
import { LEAVING, Lease } from "../transport/lease.js";
import { PUSHES, type Trace, active, current, sending, traceOf } from "../transport/trace.js";
import { hex } from "../values/blake3.js";
import { parse, stringify } from "../values/json.js";
import { Agent, type JoinOptions } from "../verbs/agent.js";
import { NotFoundError } from "../verbs/errors.js";
import { Fleet } from "../verbs/fleet.js";
import { Ledger } from "../verbs/ledger.js";
import { Schedule } from "../verbs/schedule.js";
import { Space } from "../verbs/space.js";
import type { Held } from "../worker/held.js";
import { orMissing } from "./calls.js";
import {
  Auction,
  Ballot,
  Blob,
  Doc,
  Election,
  Journal,
  Kv,
  Lock,
  Mail,
  Pipeline,
  Queue,
  Text,
  Topic,
} from "./handles.js";
import { checkTimeout, checking, withoutKey } from "./repeats.js";
import { Table, type TableInfo } from "./table.js";

/** How long a stream that was open waits for a node that is away. */
const STREAM_PATIENCE_MS = 3_600_000;
/** What the client of a task can still do after its question: keep and give back what blocks hold. */
const LEASES = new Set([
  "agent/heartbeat",
  "agent/leave",
  "election/renew",
  "election/resign",
  "lock/release",
  "lock/renew",
]);
/** The requests that name their task: they can push tasks, or store what is erased with it. */
const OF_TASKS = new Set([
  ...["queue/push", "queue/push_all", "txn", "schedule/fire", "kv/put", "journal/append"],
  ...["mail/send", "mail/request", "mail/reply", "topic/publish", "topic/publish_all"],
]);
/** How often a stream looks whether its space or journal exists. */
const LOOK_MS = 200;
/** The commands that end a lease. */
const ENDS = new Set(["queue.finish", "pipeline.finish", "mail.ack", "mail.reply", "topic.ack", "auction.done"]);
const decoder = new TextDecoder();

/** Options of a client. Without any it uses the node of this machine. */
export interface Options extends Where, CallOptions {
  /** The space to use. Default: `$SYNOD_SPACE`, else `default`. */
  space?: string | undefined;
  /** The agent to act as, by name or handle. Default: `$SYNOD_AGENT`, else that of the token. */
  agent?: string | undefined;
  /** How long one request may take, in addition to the time that it asks the node to wait. Default: 15 s. */
  timeoutMs?: number | undefined;
  /** Gets the messages of workers and leases, such as the start of a worker. Default: `console`. */
  logger?: Logger | undefined;
  /** @internal The task or job whose handler uses this client. */
  work?: Held | undefined;
  /** @internal Its number, while this client acts as its holder: locks and request keys belong to it. */
  workId?: number | undefined;
  /** @internal Whether the handler of a task has named an agent, or the SDK has chosen the request key. */
  keysOf?: "agent" | "sdk" | undefined;
  /** @internal Whether the active span replaces `traceparent`. Default: if that is not given. */
  followsSpans?: boolean | undefined;
  /** @internal Whether a cancelled call still returns an answer that is on its way. */
  lingers?: boolean | undefined;
  /** @internal The hash table that gets the calls instead of the space. */
  table?: string | undefined;
}

/** Where messages are logged. */
export type Logger = Pick<Console, "warn" | "error">;

/** Options of calls. */
export interface CallOptions {
  /** The request key. The node carries out a key only once for each agent, even if another process sends it again. With `task.client`, it does so once for each task, whichever worker holds it. */
  key?: string | undefined;
  /** A name and a fence: commands are refused as stale unless the agent holds this lock. */
  ifLock?: [name: string, fence: number] | undefined;
  /** An election and a term: commands are refused as stale unless the agent leads it. */
  ifTerm?: [election: string, term: number] | undefined;
  /** Queries are answered from the state at this index or later. */
  minIndex?: number | undefined;
  /** How long a call is repeated after lost connections and overload. Default: 30 s. */
  patienceMs?: number | undefined;
  /** Cancels calls. The node then withdraws them. */
  signal?: AbortSignal | undefined;
  /** The W3C trace context that calls belong to. Default: the active span of OpenTelemetry, else `$TRACEPARENT` with `$TRACESTATE` and `$BAGGAGE`. */
  traceparent?: string | undefined;
  /** @internal The whole trace context of a task. */
  origin?: Trace | undefined;
  /** The task that led to the tasks that are pushed. */
  parent?: number | undefined;
}

/** A client of a node. */
export class Synod implements Caller {
  readonly agent = new Agent(this);
  readonly auction = new Auction(this);
  readonly ballot = new Ballot(this);
  readonly blob = new Blob(this);
  readonly doc = new Doc(this);
  readonly election = new Election(this);
  readonly fleet = new Fleet(this);
  readonly journal = new Journal(this);
  readonly kv = new Kv(this);
  readonly ledger = new Ledger(this);
  readonly lock = new Lock(this);
  readonly mail = new Mail(this);
  readonly pipeline = new Pipeline(this);
  readonly queue = new Queue(this);
  readonly schedule = new Schedule(this);
  readonly space = new Space(this);
  readonly text = new Text(this);
  readonly topic = new Topic(this);

  /** The name of the space. */
  readonly spaceName: string;
  /** The name or the handle of the agent. */
  readonly agentName?: string;
  /** The task that led to the tasks that this client pushes. */
  readonly parent?: number;
  /** @internal */
  readonly logger: Logger;

  constructor(
    private readonly options: Options = {},
    private readonly node = new Node(options),
  ) {
    this.spaceName = options.space ?? env("SYNOD_SPACE") ?? "default";
    this.agentName = options.agent ?? env("SYNOD_AGENT");
    this.parent = options.parent;
    this.logger = options.logger ?? console;
  }

  /** @internal */
  isDirect(): Promise<boolean> {
    return this.node.isDirect();
  }

  /** Returns a client for another space of the node. */
  inSpace(space: string): Synod {
    // The numbers of tasks are those of this space.
    return new Synod({ ...this.options, space, parent: undefined, workId: undefined }, this.node);
  }

  /** Returns a client that acts as another agent, by its name or handle. */
  asAgent(agent: string): Synod {
    // Another agent does not hold the task.
    const workId = agent.split("@")[0] === this.agentName?.split("@")[0] ? this.options.workId : undefined;
    const keysOf = agent.includes("@") && workId !== undefined ? this.options.keysOf : "agent";
    return new Synod({ ...this.options, agent, workId, keysOf }, this.node);
  }

  /** Returns a client whose calls have these options. */
  withOptions(options: CallOptions): Synod {
    const trace = options.traceparent && { followsSpans: false, origin: undefined };
    return new Synod({ ...this.options, ...trace, ...options }, this.node);
  }

  /** @internal Returns the client for the handler of a task or job. */
  forWork(work: Held | undefined): Synod {
    const workId = work?.kind === "task" || work?.kind === "job" ? work.id : undefined;
    return new Synod({ ...this.options, work, workId, keysOf: undefined, followsSpans: true }, this.node);
  }

  /** @internal Returns the client for the calls of a worker, which belong to no span. */
  forWorker(patienceMs: number): Synod {
    return new Synod({ ...this.options, patienceMs, followsSpans: false }, this.node);
  }

  /** @internal Returns a client whose claims end with this signal, and lose no grant by that. */
  claiming(signal: AbortSignal): Synod {
    return new Synod({ ...this.options, signal, lingers: true }, this.node);
  }

  /** @internal */
  get where(): Where {
    return this.options;
  }

  /** @internal */
  get isSpaceNamed(): boolean {
    return (this.options.space ?? env("SYNOD_SPACE")) !== undefined;
  }

  /** Returns the spaces that the token gives access to, without the shards of hash tables. */
  async spaces(): Promise<string[]> {
    const reply = await this.node.send({ ...this.ask("GET", "", {}), path: "/spaces", headers: {} });
    return (parse(decoder.decode(reply)) as { spaces: string[] }).spaces;
  }

  /** Returns the hash tables that the token gives access to. */
  async tables(): Promise<TableInfo[]> {
    const reply = await this.node.send({ ...this.ask("GET", "", {}), path: "/dht", headers: {} });
    return (parse(decoder.decode(reply)) as { tables: TableInfo[] }).tables;
  }

  /** Returns a hash table of the node. Its calls have this client's agent and options, but not its space. */
  dht(table: string): Table {
    return new Table(new Synod({ ...this.options, table }, this.node));
  }

  /** @internal Returns a client for calls that the SDK adds, which must not use the request key of the program. */
  withOwnKey(key: string | undefined): Synod {
    return new Synod({ ...this.options, key, workId: undefined, keysOf: "sdk" }, this.node);
  }

  /** @internal The request key, and what it belongs to. */
  get keying(): Pick<Options, "key" | "keysOf" | "workId" | "table"> {
    return this.options;
  }

  /** @internal */
  get work(): Held | undefined {
    return this.options.work;
  }

  /** @internal */
  get signal(): AbortSignal | undefined {
    return this.options.signal;
  }

  /** @internal The address in use. */
  get address(): string {
    return this.node.url;
  }

  /** @internal The trace context that a call would have now. */
  get trace(): Trace {
    const { origin, traceparent: given, followsSpans = !given } = this.options;
    const own = origin ?? (given ? traceOf(given) : traceOf(env("TRACEPARENT"), env("TRACESTATE"), env("BAGGAGE")));
    return followsSpans ? current(own) : own;
  }

  /** @internal Names the node and the space. */
  get place(): string {
    return this.node.place + this.spaceName;
  }

  /** @internal */
  isInSpaceOf(other: Synod): boolean {
    return this.spaceName === other.spaceName && this.node.is(other.node);
  }

  /** @internal Adds the fields that follow from the task and from the enclosing blocks, unless the caller has set them. */
  protected completed(command: string, fields: Record<string, unknown>): Record<string, unknown> {
    const { work, workId } = this.options;
    if (command === "queue.progress" && work && workId && fields.task === workId) return work.withAnswers(fields);
    if (work && fields.fence === work.fence && ENDS.has(command)) work.endsItself = true;
    if (command !== "lock.acquire") return fields;
    const inside = locksAround(this);
    return { ...fields, inside: fields.inside ?? (inside.length ? inside : undefined), task: fields.task ?? workId };
  }

  /** @internal Returns a client whose calls also end with this signal. */
  endingWith(end: AbortSignal): Synod {
    const { signal } = this.options;
    return this.withOptions({ signal: signal ? AbortSignal.any([signal, end]) : end });
  }

  /** Carries out `machine.verb` with the fields of the API, and returns the reply as the node sent it. */
  send(machine: string, verb: string, fields: Record<string, unknown>): Promise<object> {
    return this.post(`${machine}/${verb}`, this.completed(`${machine}.${verb}`, fields), Number(fields.wait_ms ?? 0));
  }

  /** Sends JSON, which may be encoded already, to a path of the space. */
  post(path: string, fields: object | string, waitMs = 0): Promise<object> {
    return checking(this, path, fields, (sender) =>
      PUSHES.has(path)
        ? sending(this, path, fields, (trace) => sender.request(path, fields, waitMs, trace))
        : sender.request(path, fields, waitMs),
    );
  }

  /** The task whose labels and budgets pass to what this client pushes: that of its handler, or of `synod work`. */
  private sender(): string | undefined {
    const { workId, url, data } = this.options;
    if (this.parent !== undefined) return this.parent === workId ? `${workId}` : undefined;
    const isHolder = env("SYNOD_HOLDER") === `${this.spaceName}/${this.agentName?.split("@")[0]}`;
    return isHolder && !url && !data ? env("SYNOD_TASK") : undefined;
  }

  private async request(path: string, fields: object | string, waitMs: number, trace?: Trace): Promise<object> {
    const { key: given, work, workId } = this.options;
    if (work && !work.isHalted && !LEASES.has(path)) checkTimeout(this, path);
    const sender = OF_TASKS.has(path) && this.sender();
    const headers = {
      "idempotency-key": given === undefined ? key() : latin1(given),
      ...(given !== undefined && workId !== undefined && { "synod-task": `${workId}` }),
      ...(sender && { "synod-parent": sender }),
      ...trace,
    };
    const body = typeof fields === "string" ? fields : stringify(fields);
    const send = (): Promise<Uint8Array> => this.node.send(this.ask("POST", path, { headers, body, waitMs }));
    const answer = await (work && !LEASES.has(path) ? work.unlessHalted(send) : send());
    return parse(decoder.decode(answer)) as object;
  }

  /** Sends and reads bytes. */
  bytes(
    method: Ask["method"],
    path: string,
    headers: Record<string, string> = {},
    body?: Uint8Array,
  ): Promise<Uint8Array> {
    return this.node.send(this.ask(method, path, { headers, body }));
  }

  private ask(method: Ask["method"], path: string, more: Partial<Ask>): Ask {
    const {
      table,
      ifLock,
      ifTerm,
      minIndex,
      timeoutMs = 15_000,
      patienceMs = 30_000,
      signal,
      lingers,
      traceparent: given,
      followsSpans = !given,
    } = this.options;
    const traceparent = (followsSpans ? active() : undefined) ?? given ?? env("TRACEPARENT");
    const headers: Record<string, string> = { "synod-timeout-ms": `${timeoutMs}` };
    if (typeof more.body === "string") headers["content-type"] = "application/json";
    if (this.agentName !== undefined) headers["synod-agent"] = latin1(this.agentName);
    if (ifLock) headers["synod-if-lock"] = latin1(ifLock.join("@"));
    if (ifTerm) headers["synod-if-term"] = latin1(ifTerm.join("@"));
    if (minIndex !== undefined) headers["synod-min-index"] = `${minIndex}`;
    // The node ignores what is no trace context, so what cannot be a header is left out.
    if (traceparent !== undefined && /^[\x21-\x7e]+$/.test(traceparent)) headers.traceparent = traceparent;
    Object.assign(headers, more.headers);
    for (const [name, value] of Object.entries(headers)) {
      if (/[^\t\x20-\xff]|\x7f/.test(value))
        throw new SetupError(`${name} has a control character: ${JSON.stringify(value)}; remove it`);
    }
    return {
      patienceMs,
      timeoutMs,
      signal,
      lingers,
      ...more,
      method,
      path:
        table === undefined
          ? `/v1/${encodeURIComponent(this.spaceName)}/${path}`
          : `/dht/${encodeURIComponent(table)}/${path.split("/")[1]}`,
      headers,
    };
  }

  /**
   * Waits with several commands until the first one has a result; the others are withdrawn.
   *
   * Each command is `{"machine.verb": {…}}` with the fields of the API. Give all of them the same `wait_ms`.
   * A result has the number `n` of its command, from 0, and a `reply` or a `refusal`.
   */
  async first(
    ...commands: Record<string, { wait_ms?: number }>[]
  ): Promise<{ n: number; reply?: object; refusal?: object }[]> {
    const waits = commands.flatMap((command) => Object.values(command).map((fields) => fields.wait_ms ?? 0));
    const sent = commands.map((command) =>
      Object.fromEntries(Object.entries(command).map(([name, fields]) => [name, this.completed(name, fields)])),
    );
    const answer = await this.post("first", { commands: sent }, Math.max(...waits));
    return (answer as { first: { n: number }[] }).first;
  }

  /** Begins a transaction: several commands, all or nothing. */
  txn(): Transaction {
    return new Transaction(this.options, this.node);
  }

  /**
   * Iterates over the events of the space, from now on or after the event with the id `after`.
   *
   * Like all streams, it waits for a space that does not exist yet.
   */
  events({ after, ...only }: EventFilter = {}): AsyncGenerator<Event> {
    // `type` of an event has this prefix, the filter has not.
    const words = { ...only, event: only.event?.replace(/^synod\./, "") };
    return endable(this, (synod) => synod.stream("events", words, after, (event) => event as Event));
  }

  /** Iterates over the records of a stream. */
  async *stream<T>(
    path: string,
    words: Record<string, string | undefined>,
    after: string | undefined,
    read: (record: object) => T,
  ): AsyncGenerator<T> {
    const query = new URLSearchParams(
      Object.entries(words).filter((word): word is [string, string] => word[1] !== undefined),
    );
    // With the present position, a connection that is lost before the first event loses none.
    after ??= words.from === undefined ? `${(await this.space.show().catch(orMissing))?.index ?? 0}` : undefined;
    const { signal: own, work } = this.options;
    let { patienceMs } = this.options;
    let wasOpen = false;
    // A handler that stays at its question never leaves its loop.
    const halt = new AbortController();
    const forget = work?.atHalt(() => halt.abort());
    const ends = own ? AbortSignal.any([own, halt.signal]) : halt.signal;
    const open: Open = async (last, signal) => {
      const headers = { accept: "text/event-stream", ...(last === undefined ? {} : { "last-event-id": last }) };
      const ask = this.ask("GET", `${path}?${query}`, {
        headers,
        isStream: true,
        signal: ends,
        ...(patienceMs === undefined ? {} : { patienceMs }),
      });
      for (let tries = 0; ; tries++) {
        try {
          const opened = await this.node.open(ask, AbortSignal.any([ends, signal]));
          [patienceMs, wasOpen] = [STREAM_PATIENCE_MS, true];
          return opened;
        } catch (error) {
          // One that has existed is not waited for.
          if (wasOpen || !(error instanceof NotFoundError)) throw error;
          if (!tries) this.logger.warn(`the stream waits, because ${error.message.split(";")[0]}`);
          await sleep(LOOK_MS, ends);
        }
      }
    };
    try {
      yield* follow(work ? (last, signal) => work.unlessHalted(() => open(last, signal)) : open, after, read, own);
    } finally {
      forget?.();
    }
  }

  /** Joins as an agent, so that others see that it is alive. Returns a client that acts as this agent until it is disposed: `await using heron = await synod.join("heron")`. */
  async join(name?: string, options: JoinOptions = {}): Promise<Session> {
    const speaker = name === undefined ? this : this.asAgent(name);
    const { handle, ttlMs } = await withoutKey(speaker, "join").agent.join(name, options);
    return new Session(this.asAgent(handle).options, this.node, ttlMs);
  }
}

/** A client that has joined as an agent. */
export class Session extends Synod implements AsyncDisposable {
  private readonly lease: Lease;
  private readonly forget = handled(this)?.atHalt(() => this.leave());

  constructor(options?: Options, node?: Node, ttlMs?: number) {
    super(options, node);
    const calm = this.withOwnKey(undefined).withOptions({ patienceMs: 0 });
    this.lease = new Lease(0, ttlMs, (end) =>
      calm
        .endingWith(end)
        .agent.heartbeat()
        .then(() => ({})),
    );
  }

  /** Leaves. */
  async leave(): Promise<void> {
    this.lease.end();
    this.forget?.();
    await this.withOwnKey(undefined)
      .withOptions(LEAVING)
      .agent.leave()
      .catch(() => undefined); // It also ends by itself.
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.leave();
  }
}

/** Several commands, all or nothing. Its methods return promises that are kept when `commit` has succeeded. */
export class Transaction extends Synod {
  private isCommitted = false;
  private commands: Record<string, object>[] = [];
  private waiting: { done: (reply: object) => void; failed: (error: unknown) => void }[] = [];

  override send(machine: string, verb: string, fields: Record<string, unknown>): Promise<object> {
    const command = `${machine}.${verb}`;
    this.commands.push({ [command]: this.completed(command, fields) });
    return new Promise((done, failed) => this.waiting.push({ done, failed }));
  }

  /** Throws: a transaction covers one space. */
  override dht(table: string): never {
    throw new SetupError(`table \`${table}\` cannot be part of a transaction; use \`ifRevision\`, or \`kv\``);
  }

  /** The reply. Await it only after `commit`; until then it does not settle. */
  later<T>(reply: Promise<T>): Promise<T> {
    reply.catch(() => undefined); // `commit` reports the error.
    const early = new SetupError("this command is part of a transaction; call `commit` first, then await its reply");
    const own = (): Promise<T> => (this.isCommitted ? reply : Promise.reject(early));
    return {
      then: (done, failed) => own().then(done, failed),
      catch: (failed) => own().catch(failed),
      finally: (end) => own().finally(end),
      [Symbol.toStringTag]: "Promise",
    };
  }

  /** Sends the commands. */
  async commit(): Promise<void> {
    this.isCommitted = true;
    const { commands, waiting } = this;
    [this.commands, this.waiting] = [[], []];
    try {
      const { replies } = (await this.post("txn", { commands })) as { replies: object[] };
      waiting.forEach(({ done }, n) => done(replies[n]!));
    } catch (error) {
      waiting.forEach(({ failed }) => failed(error));
      throw error;
    }
  }
}

const session = hex(crypto.getRandomValues(new Uint8Array(16)));
let calls = 0;

/** A new request key. */
function key(): string {
  return `${session}${calls++}`;
}

/** UTF-8 in a header, as the node reads it. */
function latin1(text: string): string {
  return /^[\x20-\x7e]*$/.test(text) ? text : String.fromCharCode(...new TextEncoder().encode(text));
}

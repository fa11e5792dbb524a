// The methods that do more than send one command. They extend the generated ones.

import { Refusal, SetupError } from "../errors.js";
import type { Payload } from "../handle.js";
import { fromApi } from "../names.js";
import { followTask } from "../replay/output.js";
import { entered } from "../transport/blocks.js";
import { endable } from "../transport/events.js";
import type { Shapes } from "../values/schema.js";
import * as auction from "../verbs/auction.js";
import * as ballot from "../verbs/ballot.js";
import * as blob from "../verbs/blob.js";
import * as doc from "../verbs/doc.js";
import * as election from "../verbs/election.js";
import { GoneError } from "../verbs/errors.js";
import * as journal from "../verbs/journal.js";
import * as kv from "../verbs/kv.js";
import * as lock from "../verbs/lock.js";
import * as mail from "../verbs/mail.js";
import * as pipeline from "../verbs/pipeline.js";
import * as queue from "../verbs/queue.js";
import * as text from "../verbs/text.js";
import * as topic from "../verbs/topic.js";
import type { Award, Held, Job, Mail as Received, Message, Term } from "../worker/held.js";
import { type Bid, Group, Jobs, Mailbox, Market, Office, Tasks } from "../worker/sources.js";
import type { Task } from "../worker/task.js";
import { type Exposing, type Handler, type WorkOptions, work } from "../worker/work.js";
import { type Key, vote } from "./ballot.js";
import { TypedQueue, type Waiting, awardResult, checkStart, orMissing, replyBody, taskResult } from "./calls.js";
import type { Synod } from "./client.js";
import type { DocCopy } from "./doc.js";
import { type Holding, hold, lead } from "./holding.js";
import { report, unlessFailed, withoutKey } from "./repeats.js";
import { type Synced, sync } from "./sync.js";
import { TextCopy, type TextStep } from "./text.js";

/** Bytes of a blob in one request. */
const PIECE = 4 << 20;
/** How long a followed copy waits for a node that is away. */
const FOLLOW_PATIENCE_MS = 3_600_000;

/** The options of a worker, with the schemas of its payloads. */
type Working<H extends Held, Body, Returned> = WorkOptions<H> & Shapes<Body, Payload, Payload, Returned>;

export class Queue extends queue.Queue<Synod> {
  // The client of a task names it as the parent of what it pushes.
  override push(name: string, body?: Payload, options: queue.PushOptions = {}): Promise<queue.PushReply> {
    return super.push(name, body, { parent: this.caller.parent, ...options });
  }

  override pushAll(name: string, tasks: queue.PushAllTask[]): Promise<queue.PushAllReply> {
    const { parent } = this.caller;
    return super.pushAll(name, parent === undefined ? tasks : tasks.map((task) => ({ parent, ...task })));
  }

  /**
   * Carries out the tasks of a queue until the process gets SIGTERM or SIGINT, or `options.signal` fires.
   *
   * `handler` gets a task and returns its result. If it throws, the task is tried again later.
   */
  work<Body = Payload, Returned = unknown>(
    name: string,
    handler: Handler<Task<Body>, Returned>,
    options: Working<Task<Body>, Body, Returned> & Exposing = {},
  ): Promise<void> {
    return work(this.caller, new Tasks(name, options.expose, options), handler, options);
  }

  /** Returns a handle whose bodies and results have types: those of the schemas, or `of<Body, Result>(name)` without checks. */
  of<Body = Payload, Result = Payload, Sent = Body, Returned = Result>(
    name: string,
    shapes: Shapes<Body, Result, Sent, Returned> = {},
  ): TypedQueue<Body, Result, Sent, Returned> {
    return new TypedQueue(this.caller, name, shapes);
  }

  /** Pushes a task, and returns its result. Throws a `FailedError` if it is dead or cancelled. */
  call<Result = Payload>(name: string, body?: Payload, options: queue.PushOptions & Waiting = {}): Promise<Result> {
    return unlessFailed(this.caller, taskResult(this.caller, name, body, options));
  }

  /**
   * Iterates over the output of a task, with changes of its state and note, until it has ended. `from`: the `cursor` of a record.
   *
   * At a record of the kind `reset`, discard the chunks so far: those that still count follow.
   */
  follow(task: number, { from }: { from?: string | undefined } = {}): AsyncGenerator<queue.OutputRecord> {
    return followTask(this.caller, task, from);
  }
}

export class Mail extends mail.Mail<Synod> {
  /** Handles the mail of an agent, like `queue.work`. What `handler` returns is the reply; there is none for `undefined`, or to a reply. */
  work<Body = Payload, Returned = unknown>(
    agent: string,
    handler: Handler<Received<Body>, Returned>,
    options: Omit<Working<Received<Body>, Body, Returned>, "name"> = {},
  ): Promise<void> {
    return work(this.caller, new Mailbox(agent), handler, { ...options, name: agent });
  }

  /** Sends a message, and returns the content of the reply. Throws a `FailedError` if it becomes a dead letter. */
  call<Result = Payload>(
    to: string,
    body: Payload,
    options: Omit<mail.RequestOptions, "waitMs"> & Waiting = {},
  ): Promise<Result> {
    return unlessFailed(this.caller, replyBody(this.caller, to, body, options));
  }
}

export class Auction extends auction.Auction<Synod> {
  /**
   * Bids in a market, and carries out the auctions that it wins, like `queue.work`.
   *
   * Bids rank with up to six decimals; for costs below 1, use `Scale`. A worker without a free slot declines.
   * Each bidder needs a name of its own, so the default one also has the number of the process.
   */
  async work<Body = Payload, Returned = unknown>(
    market: string,
    handler: Handler<Award<Body>, Returned>,
    options: Working<Award<Body>, Body, Returned> & { bid: Bid<Body> },
  ): Promise<void> {
    return work(this.caller, new Market(market, options?.bid), handler, options);
  }

  /** Opens an auction, and returns the result of its winner. Throws a `FailedError` if no winner delivers. */
  call<Result = Payload>(market: string, task?: Payload, options: auction.AskOptions & Waiting = {}): Promise<Result> {
    return awardResult(this.caller, market, task, options);
  }
}

export class Kv extends kv.Kv<Synod> {
  /** Returns the value of a key, or `fallback` if the key or the space does not exist. */
  async value(key: string, fallback?: Payload): Promise<Payload> {
    const found = await this.get(key).catch(orMissing);
    // A missing table has the same code.
    if (!found && this.caller.keying.table !== undefined) await this.perform("show", {});
    if (found && "valueRedacted" in found) {
      const text = `the value of \`${key}\` was redacted; write or delete the key, or read it with \`get\``;
      report(this.caller, text);
    }
    return found ? found.value : fallback;
  }
}

export class Pipeline extends pipeline.Pipeline<Synod> {
  /**
   * Carries out the jobs of a stage until the process gets SIGTERM or SIGINT, or `options.signal` fires.
   *
   * `handler` gets a job and returns its output; if the stage fans out, a list of outputs. If it throws, the job is tried again later.
   */
  work<Body = Payload, Returned = unknown>(
    name: string,
    stage: string,
    handler: Handler<Job<Body>, Returned>,
    options: Working<Job<Body>, Body, Returned> = {},
  ): Promise<void> {
    return work(this.caller, new Jobs(name, stage), handler, options);
  }
}

export class Lock extends lock.Lock<Synod> {
  /**
   * Locks names or paths, and renews the lock until it is released: `await using lock = await synod.lock.hold("src/**")`.
   *
   * If another holds it, this waits for `waitMs` and then throws a `HeldError`; by default it does not wait.
   * Holders exclude each other, also in one client. The code after `await` is inside of the lock, so its own `hold` re-enters.
   */
  hold(names: string | string[], options: lock.AcquireOptions = {}): Promise<Holding<lock.AcquireReply>> {
    return entered(() => hold(this.caller, names, options));
  }
}

export class Election extends election.Election<Synod> {
  /** Campaigns, and renews the term until it is released. One caller leads at a time, also in one client. */
  lead(name: string, options: election.CampaignOptions = {}): Promise<Holding<election.CampaignReply>> {
    return entered(() => lead(this.caller, name, options));
  }

  /**
   * Calls `handler` in only one of several processes, like `queue.work`.
   *
   * With `everyMs`, the leader calls it again after each pause of this time. Without, it resigns when the handler ends.
   * After an error it resigns too. It campaigns again after the same pause, or one second. A new leader calls the handler at once.
   */
  async work(
    name: string,
    handler: Handler<Term>,
    options: Omit<WorkOptions<Term>, "concurrency"> & { everyMs?: number | undefined } = {},
  ): Promise<void> {
    return work(this.caller, new Office(name, options.everyMs), handler, { ...options, concurrency: 1 });
  }

  /** Waits until this agent leads, calls `task`, and resigns. `task` must stop when the signal of the term fires. Throws the error of `task`, or a `LeaseLostError` if the term was lost. */
  async whileLeader<T>(
    name: string,
    task: (term: Holding<election.CampaignReply>) => Promise<T>,
    options: election.CampaignOptions = {},
  ): Promise<T> {
    const term = await this.lead(name, { waitMs: 3_600_000, ...options });
    let result: T;
    try {
      result = await task(term);
    } catch (error) {
      const isStopped = term.signal.aborted && error instanceof Error && error.name === "AbortError";
      // The error of the task matters more than one of the release.
      await term.release().catch(() => undefined);
      throw isStopped ? term.signal.reason : error;
    }
    await term.release();
    return result;
  }
}

export class Topic extends topic.Topic<Synod> {
  /** Handles messages as a member of a consumer group, like `queue.work`. A new group begins at the oldest message, or with `from: "end"` at the next one. */
  work<Body = Payload>(
    group: string,
    name: string,
    handler: Handler<Message<Body>>,
    options: Omit<Working<Message<Body>, Body, unknown>, "result"> & { from?: string | undefined } = {},
  ): Promise<void> {
    return work(this.caller, new Group(group, name, options.from), handler, options);
  }

  /** Iterates over the messages of a topic or pattern, also of a topic that does not exist yet. `from`: `start`, `end`, or the `cursor` of a message. */
  subscribe(
    name: string,
    { from = "end", ...only }: { from?: string | undefined; key?: string | undefined; type?: string | undefined } = {},
  ): AsyncGenerator<topic.ReadMessage> {
    return endable(this.caller, async function* (synod) {
      if (from === "end")
        from = (await synod.topic.read(name, "end", { max: 1, expect: true }).catch(orMissing))?.next ?? "start";
      const words = { topic: name, from, expect: "true", ...only };
      yield* synod.stream("topic/subscribe", words, undefined, (message) =>
        fromApi<topic.ReadMessage>("topic", message),
      );
    });
  }
}

/** Which journals to subscribe to. */
export type Which = { journal: string } | { category: string } | { pattern: string };

/** The state that results from the events of a journal. */
export interface Folded<State> {
  state: State;
  /** The revision of the newest event, if there is one. */
  revision: number | undefined;
  /** The options with which `append` is refused as a conflict if there are newer events. */
  unchanged: journal.AppendOptions;
}

export class Journal extends journal.Journal<Synod> {
  /** Appends events, or one event of this type, optionally only at an expected revision. */
  override append(
    name: string,
    events: journal.AppendEvent[],
    options?: journal.AppendOptions,
  ): Promise<journal.AppendReply>;
  override append(
    name: string,
    type: string,
    data?: Payload,
    options?: journal.AppendOptions,
  ): Promise<journal.AppendReply>;
  override append(
    name: string,
    events: journal.AppendEvent[] | string,
    data?: unknown,
    options?: journal.AppendOptions,
  ): Promise<journal.AppendReply> {
    return typeof events === "string"
      ? super.append(name, [{ type: events, data }], options)
      : super.append(name, events, data as journal.AppendOptions | undefined);
  }

  /** Computes `{ state, revision, unchanged }` from all events of a journal, which need not exist: `step` returns the next state. */
  async fold<State>(
    name: string,
    step: (state: State, event: journal.ReadEvent) => State,
    state: State,
  ): Promise<Folded<State>> {
    let revision: number | undefined;
    let page = await this.read(name).then(undefined, orMissing);
    const oldest = page ? (page.events[0]?.revision ?? page.revision + 1) : 0;
    if (page && oldest > page.begins) {
      await checkStart(this.caller, name, state);
      revision = oldest - 1;
    }
    for (; page?.events.length; page = await this.read(name, page.next)) {
      for (const event of page.events) {
        const { revision: at } = event;
        if ("dataRedacted" in event) {
          const text = `event ${at} of journal \`${name}\` was redacted, so \`fold\` lacks it`;
          throw new GoneError(`${text}; use \`journal.read\``, { code: "gone" });
        }
        state = step(state, event);
        revision = at;
      }
    }
    return {
      state,
      revision,
      unchanged: revision === undefined ? { expected: "none" } : { expectedRevision: revision },
    };
  }

  /** Iterates over the events of a journal, or of all journals of a category or pattern. `from`: `start`, `end`, or a revision; for several journals the `place` of an event. */
  subscribe(
    which: string | Which,
    { from = "end", types = [] }: { from?: string | number | undefined; types?: string[] | undefined } = {},
  ): AsyncGenerator<journal.ReadEvent> {
    const what = typeof which === "string" ? { journal: which } : which;
    return endable(this.caller, async function* (synod) {
      if (from === "end") {
        from =
          (await (
            "journal" in what
              ? synod.journal
                  .read(what.journal, undefined, { backwards: true, limit: 1 })
                  .then(({ revision }) => revision + 1)
              : synod.space.show().then(({ index }) => index)
          ).catch(orMissing)) ?? "start";
      }
      const words = { ...what, from: `${from}`, types: types.join(",") || undefined };
      yield* synod.stream("journal/subscribe", words, undefined, (event) =>
        fromApi<journal.ReadEvent>("journal", event),
      );
    });
  }
}

type Chunk = Uint8Array | string;
type Content = Chunk | AsyncIterable<Chunk>;

function bytesOf(chunk: Chunk): Uint8Array {
  if (typeof chunk === "string") return new TextEncoder().encode(chunk);
  if (chunk instanceof Uint8Array) return chunk;
  throw new SetupError(
    `a blob takes a Uint8Array, a string or a stream of them, not ${Object.prototype.toString.call(chunk)}`,
  );
}

export class Blob extends blob.Blob<Synod> {
  /** Stores bytes of any length; text is stored as UTF-8. The reply has the name of the blob, which payloads can mention. */
  async store(content: Content, options: blob.BeginOptions = {}): Promise<blob.SealReply> {
    const chunks = typeof content === "object" && Symbol.asyncIterator in content ? content : [bytesOf(content)];
    const begun = await withoutKey(this.caller, "blob.store").blob.begin(options);
    const size = Math.max(1, Math.floor(PIECE / begun.partBytes)) * begun.partBytes;
    let offset = 0;
    for await (const { piece, isLast } of pieces(chunks, size)) {
      const headers = { "upload-offset": `${offset}`, "upload-complete": isLast ? "?1" : "?0" };
      const sent = this.caller.bytes("PATCH", `blob/upload/${begun.upload}`, headers, piece).catch((error: unknown) => {
        // The answer to an earlier try was lost: the node already has this piece.
        if (error instanceof Refusal && error.code === "conflict" && error.current === offset + piece.length && !isLast)
          return undefined;
        throw error;
      });
      const answer = await sent;
      offset += piece.length;
      if (isLast) return fromApi("blob", JSON.parse(new TextDecoder().decode(answer)) as object);
    }
    throw new Error("the last piece ends the upload");
  }

  /** Reads a whole blob. */
  load(name: string): Promise<Uint8Array> {
    return this.caller.bytes("GET", `blob/${encodeURIComponent(name)}`);
  }
}

/** Cuts content into pieces of this size; the last one may be shorter. */
async function* pieces(
  chunks: Iterable<Chunk> | AsyncIterable<Chunk>,
  size: number,
): AsyncGenerator<{ piece: Uint8Array; isLast: boolean }> {
  let rest = new Uint8Array();
  for await (const given of chunks) {
    const chunk = bytesOf(given);
    const all = new Uint8Array(rest.length + chunk.length);
    all.set(rest);
    all.set(chunk, rest.length);
    rest = all;
    while (rest.length > size) {
      yield { piece: rest.subarray(0, size), isLast: false };
      rest = rest.subarray(size);
    }
  }
  yield { piece: rest, isLast: true };
}

export class Doc extends doc.Doc<Synod> {
  /** Synchronises a copy with the node, in both directions. Safe to repeat after an interruption. Do not edit the copy until it is done. */
  async sync(copy: DocCopy): Promise<Synced> {
    return sync(withoutKey(this.caller, "doc.sync"), copy);
  }
}

export class Text extends text.Text<Synod> {
  /** Returns a copy of a text that can be edited at once. */
  async copy(name: string): Promise<TextCopy> {
    let page = await this.read(name);
    let content = page.content;
    while (page.nextLine !== undefined) {
      page = await this.read(name, { version: page.version, fromLine: page.nextLine });
      content += page.content;
    }
    return new TextCopy(name, content, page.version);
  }

  /**
   * Sends the edits of a copy, and merges the edits of others into it. Returns what those changed, in order: each edit as steps on the text that the one before it left.
   *
   * Safe to repeat after an interruption, by the same agent. Edits that are made during a sync are sent by the next one.
   * If the node refuses an edit, for example because a text may not be that long, the edit stays in the copy, and the next sync sends it again.
   * A copy that is so old that the node no longer keeps its version gets a `GoneError`: make a new one.
   */
  sync(copy: TextCopy): Promise<TextStep[][]> {
    return copy.sync(this.caller);
  }

  /**
   * Syncs a copy at once, and then whenever the text changes. Iterates over what others changed, as `sync` returns it.
   *
   * Own edits that are made inside of the loop are sent too. What another `sync` of this copy returns is not repeated here.
   */
  follow(copy: TextCopy): AsyncGenerator<TextStep[][]> {
    return endable(this.caller, (synod) => followed(synod, copy));
  }
}

async function* followed(synod: Synod, copy: TextCopy): AsyncGenerator<TextStep[][]> {
  const patient = synod.withOptions({ patienceMs: FOLLOW_PATIENCE_MS });
  for (let caller = synod; ; caller = patient) {
    const after = `${(await caller.space.show()).index}`;
    yield* synced(caller, copy);
    try {
      for await (const { data } of synod.events({ after, event: "text.edited,text.deleted", match: copy.name })) {
        const { text, version = Infinity } = data as { text: string; version?: number };
        // `match` also finds texts whose names begin with this one.
        if (text === copy.name && version > copy.version) yield* synced(patient, copy);
      }
    } catch (error) {
      // The node no longer keeps the events since the last one; another sync brings what they announced.
      if (!(error instanceof GoneError)) throw error;
    }
  }
}

async function* synced(synod: Synod, copy: TextCopy): AsyncGenerator<TextStep[][]> {
  do {
    const changes = await copy.sync(synod);
    if (changes.length) yield changes;
  } while (copy.isAhead);
}

export class Ballot extends ballot.Ballot<Synod> {
  /** Votes. A ballot that needs signatures gets one by `key`; default: the stored key of this agent. */
  vote(number: number, choice: string, key?: Key): Promise<ballot.CastReply> {
    return vote(this.caller, number, choice, key);
  }
}

// Writes the transcript of one attempt. It is only for people, so nothing here fails a task.
//
//   calls that have ended ─▶ one request: ids of new prompts, replies, calls ─┬─ stored
//                                                                             ├─ ids are missing ─▶ again, with their data
//                                                                             └─ refused ─▶ again, without texts

import { Refusal } from "../../errors.js";
import type { Task } from "../../worker/task.js";
import { type Call, Reading } from "../apis.js";
import { warnOnce } from "../purse.js";
import { type Noted, dialectOf } from "./calls.js";
import { type Message, type Part, fitted, idOf, sorted, valueOf } from "./messages.js";
import type { Items } from "./openai.js";

/** The most entries in one request, and the size at which the next one begins. */
const BATCH_MAX = 1_000;
const BATCH_MAX_BYTES = 1 << 20;
/** How many calls that models have asked for are remembered. */
const EXPECTED_MAX = 1_000;

/** An entry on its way. A message has an `id` and a call has a `step`, if any. */
interface Entry {
  id?: number;
  step?: string;
  data?: unknown;
  bytes: number;
  /** Of a message that is only offered. */
  withheld?: unknown;
  call?: Noted;
}

const begun = new WeakMap<Task<unknown>, Transcript>();

export class Transcript {
  readonly hasPrompts: boolean;
  readonly items: Items = new Map();
  /** The calls that models have asked for and no function has made, the newest reply first. */
  private expected: Part[] = [];
  private readonly stored = new Set<number>();
  /** Those that wait for the request before them. */
  private waiting: Entry[] = [];
  private sent: Promise<void> = Promise.resolve();
  private isRefused = false;
  private hasWarned = false;

  private constructor(private readonly task: Task<unknown>) {
    this.hasPrompts = task.storesPrompts;
  }

  static of(task: Task<unknown>): Transcript {
    if (!begun.has(task)) begun.set(task, new Transcript(task));
    return begun.get(task)!;
  }

  private warn(error: unknown): void {
    if (!this.hasWarned)
      warnOnce(
        this.task.holder.logger,
        `a transcript is incomplete: ${error instanceof Error ? error.message : "a fault"}`,
      );
    this.hasWarned = true;
  }

  /** Calls a function that reads what a program or a provider has made. */
  trying<T>(read: () => T): T | undefined {
    try {
      return read();
    } catch (error) {
      return void this.warn(error);
    }
  }

  /** Remembers the calls that a reply asks for. */
  expect(reply: Message[]): void {
    const calls = reply.flatMap(({ parts }) => parts.filter(({ type }) => type === "tool_call"));
    if (calls.length) this.expected = [...calls, ...this.expected].slice(0, EXPECTED_MAX);
  }

  /** The same for an answer that an earlier run has recorded. */
  replayed(call: Call, type: string, body: string): void {
    this.trying(() => {
      const reading = Reading.of(call, type);
      reading.feed(new TextEncoder().encode(body));
      reading.feed();
      this.expect(dialectOf(call).reply(reading.events, this.items).messages);
    });
  }

  /** Returns the id of the call that a function carries out. Its name and its arguments may differ from those of the tool. */
  claim(name: string, input: unknown): string | undefined {
    if (!this.expected.length) return undefined;
    const own = this.trying(() => sorted(valueOf(input ?? {})));
    const named = this.expected.filter((call) => call.name === name);
    const found =
      [...named, ...this.expected].find((call) => sorted(call.arguments) === own) ??
      (named.length === 1 ? named[0] : undefined);
    this.expected = this.expected.filter((call) => call !== found);
    return found?.id;
  }

  /** Whether a model has asked for a tool with this name, or with just these arguments. */
  expects(name: string, input: unknown): boolean {
    const own = this.expected.length > 0 && this.trying(() => sorted(valueOf(input ?? {})));
    return this.expected.some((call) => call.name === name || (own !== sorted({}) && sorted(call.arguments) === own));
  }

  /** Settles when the node has the call, or will not get it. */
  append(call: Noted): Promise<void> {
    if (this.isRefused) return this.sent;
    const isFirst = !this.waiting.length;
    this.waiting = this.waiting.concat(this.trying(() => this.entriesOf(call)) ?? entryOf(call));
    if (isFirst) this.sent = this.sent.then(() => this.flush(this.waiting.splice(0)));
    const [{ purse }, { sent }] = [this.task, this];
    purse.sent = purse.sent.then(() => sent);
    return sent;
  }

  private entriesOf(call: Noted): Entry[] {
    const { prompt, output, attributes } = call.content();
    const entries: Entry[] = [];
    const refer = (value: unknown, isNew = false): number => {
      const id = idOf(value);
      if (!this.stored.has(id)) entries.push(isNew ? whole(id, value) : { id, bytes: 0, withheld: value });
      return id;
    };
    const texts = {
      ...attributes,
      "gen_ai.tool.definitions": prompt?.tools.length ? refer(prompt.tools) : undefined,
      "gen_ai.input.messages": prompt?.messages.map((message) => refer(message)),
      "gen_ai.output.messages": output?.length
        ? output.map((one) => (this.hasPrompts ? refer(one, true) : one))
        : undefined,
    };
    return [...entries, entryOf(call, texts)];
  }

  private async flush(entries: Entry[]): Promise<void> {
    const left = new Set(entries.flatMap(({ call }) => call ?? []));
    try {
      await this.send(entries, left);
    } catch (error) {
      this.warn(error);
      // After a fault the node may have them.
      if (!(error instanceof Refusal)) return;
      await this.send(
        [...left].map((call) => entryOf(call)),
        left,
      ).catch(() => (this.isRefused = true));
    }
  }

  /** Takes the calls that are stored from `left`. */
  private async send(entries: Entry[], left: Set<Noted>): Promise<void> {
    const { task, stored } = this;
    for (const batch of batches(entries, stored)) {
      if (task.lost || task.isHalted || task.hasReturned || this.isRefused) return;
      const transcript = batch.map(({ id, data, step }) => ({ id, data, step }));
      const missing = new Set((await task.holder.queue.annotate(task.id, task.fence, { transcript })).missing);
      const isAsked = ({ id, withheld }: Entry): boolean => withheld !== undefined && missing.has(id!);
      if (batch.some(isAsked))
        await this.send(
          batch.map((one) => (isAsked(one) ? whole(one.id!, one.withheld) : one)),
          left,
        );
      else for (const { id, call } of batch) void (call ? left.delete(call) : stored.add(id!));
    }
  }
}

function whole(id: number, message: unknown): Entry {
  const [data, bytes] = fitted(message);
  return { id, data, bytes };
}

function entryOf(call: Noted, texts?: object): Entry {
  const [data, bytes] = fitted({ ...call.attributes, ...texts });
  return { data, bytes, step: call.step, call };
}

/** Splits entries into requests, with each message once. */
function* batches(entries: Entry[], stored: Set<number>): Generator<Entry[]> {
  const seen = new Set<number>();
  let [batch, bytes] = [[] as Entry[], 0];
  for (const entry of entries) {
    const { id } = entry;
    if (id && (stored.has(id) || seen.size === seen.add(id).size)) continue;
    if (batch.length === BATCH_MAX || (batch.length && bytes + entry.bytes > BATCH_MAX_BYTES)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(entry);
    bytes += entry.bytes;
  }
  if (batch.length) yield batch;
}

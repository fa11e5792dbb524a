// The history of a conversation: a journal with one event for each finished turn, as the SDK for Python keeps it.
//
//   step: which revisions? ─▶ read them ─▶ the agent runs ─▶ step: append its new messages, under the task's fence

import { FatalError, Refusal } from "../errors.js";
import { NAME_MAX, shortened } from "../replay/call.js";
import type { Terms } from "../replay/steps.js";
import { waitFor } from "../replay/waits.js";
import { parse, stringify } from "../values/json.js";
import type { Task } from "../worker/task.js";
import { base64 } from "../names.js";

/** A larger turn is stored as a blob. */
const EVENT_MAX = 512 << 10;

/** Which conversation an agent continues, and how much of it the model gets. */
export interface History {
  /** Its name. Default: the `exclusive` key that the task was pushed with. */
  key?: string | undefined;
  /** The model gets the newest whole turns that fit into this size. All turns stay stored. Default: 400,000. */
  maxBytes?: number | undefined;
}

export interface Message {
  role: string;
  content: string | { type: string; toolCallId?: string }[];
}

interface Stored {
  turn: string;
  key: string;
  bytes: number;
  messages?: Message[];
  blob?: string;
}

/** How many turns each run has begun in each scope. */
const begun = new WeakMap<object, number>();

/** One run of an agent in a conversation. */
export class Turn {
  private readonly key: string | undefined;
  private readonly journal: string;
  private readonly id: string;
  private readonly read = new Map<number, Stored | undefined>();
  private readonly earlier: Message[] = [];
  private fence: number | undefined;
  private onSave?: () => void;

  constructor(
    private readonly task: Task<unknown>,
    private readonly history: History,
    private readonly input: Message[],
  ) {
    const { scope } = task.run;
    this.key = history.key ?? task.exclusive;
    this.journal = shortened(`conversation-${encodeURIComponent(this.key ?? "")}`, NAME_MAX).replaceAll(" ", "");
    this.id = `${task.id} ${scope.path ?? ""} ${begun.set(scope, (begun.get(scope) ?? 0) + 1).get(scope)}`;
  }

  /** Waits for the turn of this task, and reads the earlier ones. */
  async load(): Promise<void> {
    const { task, key, read } = this;
    if (!key)
      throw new FatalError("`history` has no conversation; push the task with `exclusive`, or pass `history: KEY`");
    const held = shortened(`${shortened(task.queue, 150)}/turn/${this.journal}`, NAME_MAX).replaceAll(" ", "");
    if (key !== task.exclusive) this.fence = (await waitFor(task.run, "hold", held, undefined)).holdFence;
    task.run.owed.push(new Promise((done) => (this.onSave = done)));
    const revisions = await task.step("(history)", () => this.choose());
    if (revisions.length && !read.size)
      for await (const [revision, turn] of this.newest(revisions.at(-1)))
        if (read.set(revision, turn).has(revisions[0]!)) break;
    for (const revision of revisions) {
      const { blob, messages } = read.get(revision) ?? {};
      const own = blob
        ? parse(new TextDecoder().decode(await task.holder.blob.load(blob.slice("blob:".length))))
        : messages;
      if (!own)
        throw new FatalError(`the journal \`${this.journal}\` has lost turns that this task has read; push it again`);
      this.earlier.push(...(own as Message[]));
    }
  }

  private async *newest(from?: number, limit = 1_000): AsyncGenerator<[number, Stored | undefined]> {
    try {
      for await (const { revision, data } of this.task.holder.journal.read(this.journal, from, {
        backwards: true,
        limit,
      }))
        yield [revision, data as Stored | undefined];
    } catch (error) {
      if (!(error instanceof Refusal && ["gone", "not_found"].includes(error.code))) throw error;
    }
  }

  private async choose(): Promise<number[]> {
    const { maxBytes = 400_000 } = this.history;
    const turns = new Set([this.id]);
    let room = maxBytes;
    for await (const [revision, turn] of this.newest()) {
      // It is redacted, was replaced by a retry, or would leave room for nothing.
      if (!turn || turns.has(turn.turn) || turn.bytes > maxBytes) continue;
      if ((room -= turn.bytes) < 0) break;
      turns.add(turn.turn);
      this.read.set(revision, turn);
    }
    return [...this.read.keys()].reverse();
  }

  /** The messages of a call with the history. Version 7 keeps the messages of one call for the next. */
  before(messages: Message[], isKept: boolean): Message[] {
    const at = Math.max(
      messages.findIndex(({ role }) => role !== "system"),
      0,
    );
    return isKept ? messages : [...messages.slice(0, at), ...this.earlier, ...messages.slice(at)];
  }

  /** Appends the input and the new messages. */
  save(made: Message[]): Promise<void> {
    const terms: Terms = { release: this.fence, isFree: true, shielded: true };
    const saved = this.task.step(
      "(turn)",
      ({ key }) => this.append(key, whole([...this.input, ...made])),
      terms as object,
    );
    this.onSave?.();
    return saved;
  }

  private async append(key: string, messages: Message[]): Promise<void> {
    const { holder, id, fence, attempt } = this.task;
    const content = new TextEncoder().encode(stringify(messages));
    const data: Stored = { turn: this.id, key, bytes: content.length };
    if (content.length > EVENT_MAX) data.blob = `blob:${(await holder.blob.store(content)).blob}`;
    else data.messages = messages;
    const last = attempt > 1 ? await this.newest(undefined, 1).next() : undefined;
    if (last?.done === false && stringify(last.value[1]) === stringify(data)) return;
    const txn = holder.txn();
    void txn.queue.extend(id, fence);
    void txn.journal.append(this.journal, [{ type: "Turn", data }]);
    await txn.commit();
  }
}

/** Leaves out instructions and calls without a result, and writes files in base64. */
function whole(messages: Message[]): Message[] {
  const parts = messages.flatMap(({ content }) => (typeof content === "string" ? [] : content));
  const answered = new Set(parts.filter(({ type }) => type === "tool-result").map((part) => part.toolCallId));
  const text = ([name, value]: [string, unknown]) => [name, value instanceof Uint8Array ? base64(value) : value];
  const kept = (content: typeof parts) =>
    content
      .filter(({ toolCallId }) => !toolCallId || answered.has(toolCallId))
      .map((part) => Object.fromEntries(Object.entries(part).map(text)) as typeof part);
  return messages
    .map((message) => (typeof message.content === "string" ? message : { ...message, content: kept(message.content) }))
    .filter(({ role, content }) => role !== "system" && content.length);
}

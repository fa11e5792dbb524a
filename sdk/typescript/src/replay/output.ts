// The output of a task: the handler's pieces on their way to the node, and the stream that reads them.
//
//   emit ─▶ the first piece at once ─▶ then one batch every 100 ms, and before each record, spawn or wait
//
// One request is on its way at a time, so the pieces keep their order.

import type { Synod } from "../client/client.js";
import { Refusal } from "../errors.js";
import type { Payload } from "../handle.js";
import { fromApi } from "../names.js";
import { endable } from "../transport/events.js";
import { decoded, stringify } from "../values/json.js";
import type { EmitChunk, OutputRecord } from "../verbs/queue.js";
import type { Identity } from "./call.js";

const BATCH_MS = 100;
/** The most chunks in one request, and about their size in characters. */
const BATCH_MAX = 1_000;
const BATCH_LENGTH = 128 << 10;
/** Texts are joined up to this length. */
const JOINED_LENGTH = 8 << 10;

/** Sends the pieces that a handler emits. */
export class Outbox {
  private readonly chunks: EmitChunk[] = [];
  private sending = Promise.resolve();
  private timer?: ReturnType<typeof setTimeout>;

  /** `send` must not reject. */
  constructor(
    /** How many pieces outside of steps the node has from earlier runs. */
    private kept: number,
    private readonly send: (chunks: EmitChunk[]) => Promise<void>,
  ) {}

  add(data: Payload, { name: step, occurrence, inside }: Partial<Identity> = {}): void {
    const isText = typeof data === "string";
    // The handler may change an object before it is sent.
    if (!isText) data = decoded(data) ?? null;
    if (step === undefined && this.kept > 0) return void this.kept--;
    const last = this.chunks.at(-1);
    const joins =
      isText &&
      typeof last?.data === "string" &&
      last.step === step &&
      last.occurrence === occurrence &&
      last.inside === inside;
    const joined = joins ? `${last.data}${data}` : "";
    if (joins && Math.max(joined.length, last.pieces ?? 1) <= JOINED_LENGTH) {
      last.data = joined;
      last.pieces = (last.pieces ?? 1) + 1;
    } else {
      this.chunks.push({ data, step, occurrence, inside });
    }
    if (!this.timer) this.sendAndPause();
  }

  private sendAndPause(): void {
    this.timer = undefined;
    if (!this.chunks.length) return;
    this.timer = setTimeout(() => this.sendAndPause(), BATCH_MS);
    void this.flush();
  }

  /** Waits until the node has all pieces so far. */
  flush(): Promise<void> {
    if (!this.chunks.length) return this.sending;
    return (this.sending = this.sending.then(async () => {
      for (const all = this.chunks.splice(0); all.length;) await this.send(all.splice(0, batchSize(all)));
    }));
  }
}

function batchSize(chunks: EmitChunk[]): number {
  let length = 0;
  const lengthOf = (data: Payload): number =>
    (typeof data === "string" || data instanceof Uint8Array ? data : stringify(data)).length;
  const over = chunks.findIndex(
    ({ data }, n) => n >= BATCH_MAX || ((length += lengthOf(data)) > BATCH_LENGTH && n > 0),
  );
  return over < 0 ? chunks.length : over;
}

/** @internal Iterates over the output of a task until it has ended. */
export function followTask(client: Synod, task: number, from = "start"): AsyncGenerator<OutputRecord> {
  return endable(client, async function* (synod) {
    // A stream would wait for a task that does not exist.
    await synod.queue.steps(task, { brief: true, limit: 1 });
    try {
      yield* synod.stream("queue/subscribe", { task: `${task}`, from }, undefined, (record) =>
        fromApi<OutputRecord>("queue", record),
      );
    } catch (error) {
      if (!(error instanceof Refusal && error.code === "ended")) throw error;
    }
  });
}

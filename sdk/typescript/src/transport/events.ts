// Streams: events of a space, messages of a topic, events of a journal.
//
// A stream continues after a lost connection where it was: each record has an id, and a new connection sends the last one.

import type { Synod } from "../client/client.js";
import { type Problem, SynodError } from "../errors.js";
import { parse } from "../values/json.js";
import { type Opened, SILENCE_MAX_MS, refusal, sleep } from "./http.js";

/** An event of a space, as a CloudEvent. */
export interface Event {
  /** The id. A stream can continue after it. */
  id: string;
  /** The type, such as `synod.queue.finished`. */
  type: string;
  /** The object of the event. */
  subject?: string;
  /** When it happened. */
  time: string;
  /** The agent that caused it. */
  agent?: string;
  /** The fields of the event, with the names of the API. */
  data: Record<string, unknown>;
}

/** Which events a stream has. */
export interface EventFilter {
  /** The id of an event, or an index. Default: from now on. */
  after?: string | undefined;
  /** `start` begins at the oldest event. */
  from?: string | undefined;
  /** Names of machines, separated by commas. */
  machine?: string | undefined;
  /** Names of events, such as `queue.finished`, separated by commas. */
  event?: string | undefined;
  /** The beginning of their subject. */
  match?: string | undefined;
}

/** Opens a connection that continues after an id. */
export type Open = (last: string | undefined, signal: AbortSignal) => Promise<Opened>;

/** Makes a generator whose `return` also ends it while it waits. `make` gets a client whose calls end then. */
export function endable<T>(synod: Synod, make: (synod: Synod) => AsyncGenerator<T>): AsyncGenerator<T> {
  const end = new AbortController();
  const records = (async function* () {
    try {
      yield* make(synod.endingWith(end.signal));
    } catch (error) {
      if (!end.signal.aborted) throw error;
    }
  })();
  const finish = records.return.bind(records);
  records.return = (value): ReturnType<typeof finish> => {
    end.abort();
    return finish(value);
  };
  return records;
}

/** Iterates over a stream until the signal fires. Leaving the loop closes the connection. */
export async function* follow<T>(
  open: Open,
  last: string | undefined,
  read: (data: object) => T,
  signal?: AbortSignal,
): AsyncGenerator<T> {
  for (;;) {
    const silence = new AbortController();
    const opened = await open(last, silence.signal);
    let timer = setTimeout(() => silence.abort(), SILENCE_MAX_MS);
    try {
      for await (const event of split(opened.chunks)) {
        clearTimeout(timer);
        last = event.id ?? last;
        if (event.event === "end") throw refusal(parse(event.data ?? "{}") as Problem);
        if (event.data !== undefined) yield read(parse(event.data) as object);
        timer = setTimeout(() => silence.abort(), SILENCE_MAX_MS);
      }
    } catch (error) {
      signal?.throwIfAborted();
      // Otherwise the connection was lost, or was silent for too long.
      if (error instanceof SynodError) throw error;
      await opened.lost();
    } finally {
      clearTimeout(timer);
      silence.abort();
    }
    await sleep(20, signal);
  }
}

/** Parses `text/event-stream`, as far as the node uses it. */
async function* split(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Record<string, string | undefined>> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of chunks) {
    const events = (rest + decoder.decode(chunk, { stream: true })).split("\n\n");
    rest = events.pop()!;
    for (const event of events) {
      yield Object.fromEntries(
        event.split("\n").map((line) => {
          const colon = line.indexOf(": ");
          return [line.slice(0, colon), line.slice(colon + 2)];
        }),
      );
    }
    // A heartbeat also shows that the node is alive.
    if (!events.length) yield {};
  }
}

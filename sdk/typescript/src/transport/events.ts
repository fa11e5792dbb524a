// Streams: events of a space, messages of a topic, events of a journal.
//
// A stream continues after a lost connection where it was: each record has an id, and a new connection sends the last one.

import type { Synod } from "../client/client.js";
import { Fault, SynodError } from "../errors.js";
import { type Opened, SILENCE_MAX_MS, objectOf, refusal, sleep } from "./http.js";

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
  const recordOf = (fields: object): T => {
    try {
      return read(fields);
    } catch (cause) {
      throw invalid(last, { cause });
    }
  };
  for (;;) {
    const silence = new AbortController();
    const opened = await open(last, silence.signal);
    let timer = setTimeout(() => silence.abort(), SILENCE_MAX_MS);
    try {
      for await (const event of split(opened.chunks)) {
        clearTimeout(timer);
        const fields = event.data === undefined ? {} : objectOf(event.data);
        if (!fields) throw invalid(last);
        if (event.event === "end") throw refusal(fields);
        if (event.data !== undefined) yield recordOf(fields);
        last = event.id ?? last;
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

function invalid(last = "its start", options?: ErrorOptions): Fault {
  return new Fault(`the stream has an invalid event after ${last}; check the proxy`, options);
}

type Fields = Partial<Record<"id" | "event" | "data", string>>;

/** Parses `text/event-stream` whose lines end with LF or CRLF. An event that is cut off is dropped. */
async function* split(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Fields> {
  const decoder = new TextDecoder();
  let rest = "";
  let event: Fields = {};
  for await (const chunk of chunks) {
    const lines = decoder.decode(chunk, { stream: true }).split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop()!;
    const unfinished = event;
    for (const line of lines) {
      if (line && line !== "\r") addField(event, line.endsWith("\r") ? line.slice(0, -1) : line);
      else {
        yield event;
        event = {};
      }
    }
    // A part of an event also shows that the node is alive.
    if (event === unfinished) yield {};
  }
}

function addField(event: Fields, line: string): void {
  const colon = line.includes(":") ? line.indexOf(":") : line.length;
  const name = line.slice(0, colon);
  const value = line.slice(colon + (line[colon + 1] === " " ? 2 : 1));
  if (name === "data") event.data = event.data === undefined ? value : `${event.data}\n${value}`;
  else if (name === "id" || name === "event") event[name] = value;
}

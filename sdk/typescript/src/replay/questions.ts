// The note of a task, and the answers that it has from earlier runs.
//
// A program that parks its task itself gets only the newest answer with each claim.
// Such answers are no steps, so they are kept in the progress note; the SDK for Python stores the same:
//
//   {"note": NOTE, "answers": {WORDS: ANSWER, …, "": {"questions": [{"question", "options", "answer"}, …]}}}

import { FatalError } from "../errors.js";
import type { Payload } from "../handle.js";
import { base64, bytes } from "../names.js";
import { stringify } from "../values/json.js";
import type { ClaimTask } from "../verbs/queue.js";
import { type Call, checksum } from "./call.js";
import type { Shown } from "./records.js";
import { advice } from "./results.js";
import type { Run } from "./run.js";

/** The other bits of a question's `input` are a checksum of its details. Release 0.4 has stored a count in these. */
const COUNT = 0xff;
const detailsOf = (input = 0): number => input - (input & COUNT);

/** A question. What other programs have asked has no known options. */
export interface Entry {
  question: string;
  options?: string[];
  answer?: Payload;
  /** Whether it is known to have no step. */
  loose?: boolean;
}

/** The questions of a task, during one run of its handler. */
export class Questions {
  readonly note: Payload;
  /** The newest answer for each text. */
  readonly byWords: Map<string, Payload>;
  /** The newest outcome of earlier runs, if it is an answer. */
  newest?: Shown;
  /** Whether the handler has read `task.answers`, and may have used them there. */
  areRead = false;
  /** For the path of each scope, the number of the newest reply of a model that it has got. */
  readonly replies = new Map<string | undefined, number>();
  /** The paths of the scopes that have dropped the replies of a failed try. */
  readonly retried = new Set<string | undefined>();
  /** Those that have got a reply without a record. */
  readonly unrecorded = new Set<string | undefined>();
  /** The answers that are no steps. */
  private readonly loose: Entry[];
  private readonly taken = new Set<Entry>();

  constructor({ progress, asked, answer = null }: ClaimTask) {
    const { note, byWords, entries } = read(progress);
    [this.note, this.byWords] = [note, byWords];
    if (asked !== undefined) byWords.set(asked, answer);
    const listed = entries.filter((entry) => "answer" in entry);
    const others = [...byWords].filter(([words]) => !listed.some((entry) => entry.question === words));
    this.loose = [...others.map(([question, answer]) => ({ question, answer })), ...listed];
  }

  get hasLoose(): boolean {
    return this.loose.length > 0;
  }

  /** Takes the records of earlier runs. Release 0.3 kept each answer in the note too. */
  addSteps(records: Shown[]): void {
    const answered = records
      .filter(({ kind, state }) => kind === "answer" && state === "done")
      .sort((a, b) => (a.order ?? 0) - (b.order ?? 0));
    for (const { name, options, result = null } of answered) {
      this.byWords.set(name, result);
      const same = this.loose.findLastIndex((entry) => !entry.loose && entry.question === name && fits(entry, options));
      if (same >= 0) this.loose.splice(same, 1);
    }
    const last = answered.at(-1);
    if (records.every(({ order = 0 }) => order <= (last?.order ?? 0))) this.newest = last;
  }

  /** Returns the first answer without a step that this run has not had. */
  take(question: string, options: string[]): Entry | undefined {
    const entry = this.loose.find(
      (entry) => !this.taken.has(entry) && entry.question === question && fits(entry, options),
    );
    if (entry) this.taken.add(Object.assign(entry, { options }));
    return entry;
  }

  /** Returns a progress note as it is stored. */
  stored(note: Payload = null): Payload {
    if (!this.hasLoose && !isWrapped(note)) return note;
    const own = {
      questions: this.loose.map((entry) => ({ ...entry, loose: true })),
      base64: note instanceof Uint8Array || undefined,
    };
    const byWords = Object.fromEntries(this.loose.map(({ question, answer }) => [question, answer]));
    return { note: note instanceof Uint8Array ? base64(note) : note, answers: { ...byWords, "": own } };
  }
}

function sumOf(details: unknown): number | undefined {
  const sorted = (_: string, value: unknown): unknown =>
    isObject(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value;
  try {
    const text = stringify(details instanceof Uint8Array ? base64(details) : details);
    return detailsOf(checksum(JSON.stringify(JSON.parse(text, sorted))));
  } catch {
    // Sending them fails too.
    return undefined;
  }
}

/** Checks that a question of an earlier run is still about the same thing. */
export function checkSubject(run: Run, call: Call): void {
  if (call.terms?.details !== undefined) call.input = sumOf(call.terms.details);
  const [{ records }, { replies, retried, unrecorded }] = [run.replay, run.task.questions];
  const asked = records.byId.get(call.id);
  if (!asked || asked.state === "timed_out") return;
  const parts = call.inside?.split("/") ?? [];
  const paths = [undefined, ...parts.map((_, n) => parts.slice(0, n + 1).join("/"))];
  const isOlder = ({ name, state, number }: Shown): boolean =>
    name.startsWith("model ") && state === "done" && number! < asked.number!;
  const isReplaced = (path?: string): boolean =>
    (replies.get(path) ?? 0) > asked.number! && (retried.has(path) || Boolean(records.unclaimed(path, isOlder)));
  const name = call.name.slice(0, 60);
  const again = `make what it is about in a \`task.step\` before it, and ${advice(run.task.id, asked)}`;
  const other = `a model was called again before \`${name}\`, so that answer is about another reply; ${again}`;
  if (paths.some(isReplaced)) run.abort(new FatalError(other));
  else if (paths.some((path) => unrecorded.has(path))) run.checks.stop(other);
  else if (![0, call.input].includes(detailsOf(asked.input)))
    run.checks.stop(`the details of \`${name}\` differ from those that were shown; ${again}`);
}

function fits(entry: Entry, options: string[] = []): boolean {
  return JSON.stringify(entry.options ?? options) === JSON.stringify(options);
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value) && !(value instanceof Uint8Array);
}

function isWrapped(note: unknown): note is { note: Payload; answers: Record<string, Payload> } {
  return isObject(note) && Object.keys(note).sort().join() === "answers,note" && isObject(note.answers);
}

/** Splits a stored note, which any earlier holder may have written. */
function read(stored: unknown): { note: Payload; byWords: Map<string, Payload>; entries: Entry[] } {
  const plain = { note: stored, byWords: new Map<string, Payload>(), entries: [] };
  if (!isWrapped(stored)) return plain;
  const byWords = new Map(Object.entries(stored.answers));
  try {
    const { questions = [], base64 } = (byWords.get("") ?? {}) as { questions?: Entry[]; base64?: boolean };
    byWords.delete("");
    const entries = questions.filter((entry) => typeof entry.question === "string");
    return { note: base64 ? bytes(stored.note as string) : stored.note, byWords, entries };
  } catch {
    return plain;
  }
}

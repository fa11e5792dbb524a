// The questions of a task and their answers. Each answer is a step; the progress note has them too, for workers that read no steps.
//
//   {"note": NOTE, "answers": {WORDS: ANSWER, …, "": {"questions": [{"question", "options", "answer", "unused", "step"}, …]}}}
//
// The node keeps only the newest answer, without its options, and sends it with every later claim.
// So a park stores the list of all questions; the last one has no `answer` yet. In one run, each entry answers one `ask`.
// No question is empty, so workers of release 0.2, which know only the words, carry the list along.
// The SDK for Python stores the same.
// A retry from a step deletes the note; the steps before it then bring their answers back.

import type { Payload } from "../handle.js";
import { base64, bytes } from "../names.js";
import type { Shown } from "./recorded.js";
import type { ClaimTask } from "../verbs/queue.js";

/** A question. What other programs have asked has no known options. */
export interface Entry {
  question: string;
  options?: string[];
  answer?: Payload;
  /** Whether no run has had the answer. */
  unused?: boolean;
  /** The digest of its step. */
  step?: string;
}

/** The questions of a task, during one run of its handler. */
export class Questions {
  readonly note: Payload;
  readonly answers: Record<string, Payload>;
  /** The open question, if the answer in the claim may be that of an earlier one with the same words. */
  doubtful?: Entry;
  private readonly byWords: Map<string, Payload>;
  private readonly answered: Entry[];
  private readonly taken = new Set<Entry>();
  private readonly answer: Payload;
  private steps?: Map<Entry, Shown>;

  constructor({ progress, asked, answer = null }: ClaimTask) {
    const { note, byWords, entries } = read(progress);
    [this.note, this.byWords, this.answer] = [note, byWords, answer];
    this.answered = entries.filter((entry) => "answer" in entry);
    const last = entries.at(-1);
    if (last && !("answer" in last) && last.question === asked) {
      this.doubtful = last;
      if (!byWords.has(asked)) this.settle(true);
    }
    if (asked !== undefined) byWords.set(asked, answer);
    const others = [...byWords].filter(([words]) => !this.answered.some((entry) => entry.question === words));
    this.answered.unshift(...others.map(([question, answer]) => ({ question, answer })));
    this.answers = Object.fromEntries(byWords);
  }

  /** Ends the doubt about the open question. */
  settle(isAnswered: boolean): void {
    if (this.doubtful && isAnswered) this.answered.push({ ...this.doubtful, answer: this.answer, unused: true });
    this.doubtful = undefined;
  }

  /** Adds the answers that are steps. One that the note has too counts once. */
  merge(steps: Shown[]): void {
    const known = (this.steps = new Map<Entry, Shown>());
    const isOf = (step: Shown) => (entry: Entry) => !known.has(entry) && entry.question === step.name && (entry.step === undefined ? fits(entry, step.options) : entry.step === step.digest);
    const open = this.doubtful;
    if (open?.step !== undefined) this.settle(steps.some((step) => isOf(step)(open)));
    for (const step of steps) {
      const same = this.answered.filter(isOf(step));
      const entry = same.find((entry) => entry.step !== undefined) ?? same[0] ?? { question: step.name, options: step.options ?? [] };
      if (!same.length) this.answered.push(entry);
      known.set(Object.assign(entry, { answer: step.result ?? null, step: step.digest }), step);
      this.byWords.set(step.name, entry.answer);
    }
    // Assigning would lose a question `__proto__`.
    Object.defineProperties(this.answers, Object.getOwnPropertyDescriptors(Object.fromEntries(this.byWords)));
  }

  /** The step of an answer, unless only the note has it. */
  stepOf(entry: Entry): Shown | undefined {
    return this.steps?.get(entry);
  }

  /** Returns the first answer to this question that this run has not had. */
  take(question: string, options: string[]): Entry | undefined {
    const entry = this.answered.find((entry) => !this.taken.has(entry) && entry.question === question && fits(entry, options));
    if (!entry) return undefined;
    this.taken.add(entry);
    entry.options = options;
    delete entry.unused;
    return entry;
  }

  /** Returns the newest answers that no run has used, back to one that was used. */
  unused(): Entry[] {
    return this.answered.slice(this.answered.findLastIndex((entry) => !entry.unused) + 1);
  }

  /** Returns a progress note as it is stored. */
  stored(note: Payload = null, asking = this.doubtful): Payload {
    const questions = asking ? [...this.answered, asking] : this.answered;
    if (!questions.length && !isWrapped(note)) return note;
    const own = { questions, base64: note instanceof Uint8Array || undefined };
    return { note: note instanceof Uint8Array ? base64(note) : note, answers: { ...Object.fromEntries(this.byWords), "": own } };
  }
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

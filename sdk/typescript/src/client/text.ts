// A copy of a text that accepts edits at once, and merges them with those of others (operational transformation).
//
//   newest version ── sent ──▶ ── next ──▶ ●      own edits: on their way to the node, and not sent yet
//                                          ▲
//                  text of the copy ─ late ┘      edits of others that the text gets at the end of the sync
//
// At most one edit is on its way. While its answer is unknown it is sent again unchanged, so that the node recognises it.
// The text changes only by own edits, and at the end of a sync, which returns those of others. So a program that shows the text and passes on both at once always shows this text.
//
// An edit has one form: neighbours of one kind are joined, nothing is empty, an insertion stands before a deletion at the same place, and it does not end with `retain`.

import { Refusal } from "../errors.js";
import { hex } from "../values/blake3.js";
import { InvalidError } from "../verbs/errors.js";
import type { Synod } from "./client.js";
import { checkSync, report, withoutKey } from "./repeats.js";

/** A step of an edit, from the beginning of the text: leaves, inserts or deletes characters. Lengths count UTF-16 code units, as in JavaScript. What follows the last step stays as it is. */
export type TextStep = { retain: number } | { insert: string } | { delete: number };

/** Versions in one answer. */
const PAGE = 1_000;

/** A copy of a text, made by `synod.text.copy`. Positions count UTF-16 code units, as in JavaScript. */
export class TextCopy {
  /** The newest version that was received. `sent` and `next` follow it. */
  private base: number;
  /** The edit that is on its way, its request key, and its version once the node has answered. */
  private sent?: { steps: TextStep[]; key: string; version?: number };
  private next: TextStep[] = [];
  private late: TextStep[][] = [];
  private turn: Promise<unknown> = Promise.resolve();

  /** Makes a copy of this version of a text. */
  constructor(
    readonly name: string,
    private content: string,
    private shown: number,
  ) {
    this.base = shown;
  }

  /** The text with all own edits. */
  get text(): string {
    return this.content;
  }

  /** The newest version that was merged. */
  get version(): number {
    return this.shown;
  }

  /** Whether there are own edits that the node has not confirmed. */
  get isAhead(): boolean {
    return this.sent !== undefined || this.next.length > 0;
  }

  /** Replaces the part between two positions. If they are equal it inserts; an empty text deletes. */
  replace(from: number, to: number, text: string): void {
    this.edit([{ retain: from }, { insert: text }, { delete: to - from }]);
  }

  /** Replaces the whole text. What is equal at the beginning and at the end stays as it is. */
  write(text: string): void {
    const old = this.content;
    const most = Math.min(old.length, text.length);
    let from = 0;
    while (from < most && old[from] === text[from]) from++;
    if (splits(old, from)) from--;
    let after = 0;
    while (after < most - from && old.at(-1 - after) === text.at(-1 - after)) after++;
    if (splits(old, old.length - after)) after--;
    this.replace(from, old.length - after, text.slice(from, text.length - after));
  }

  /** Makes an edit. An edit that does not fit the text, or splits a character, is refused and changes nothing. */
  edit(steps: readonly TextStep[]): void {
    check(this.content, steps);
    let edit = joined(steps);
    this.content = apply(this.content, edit);
    // Those who made `late` did not know this edit.
    this.late = this.late.map((change) => {
      const [later, own] = transform(change, edit);
      edit = own;
      return later;
    });
    this.next = compose(this.next, edit);
  }

  /** @internal */
  sync(synod: Synod): Promise<TextStep[][]> {
    const result = this.turn.catch(() => undefined).then(() => this.exchange(synod));
    this.turn = result;
    return result;
  }

  private async exchange(synod: Synod): Promise<TextStep[][]> {
    withoutKey(synod, "text.sync");
    if (this.isAhead) checkSync(synod);
    // The edit of an interrupted sync goes first, and newer ones follow.
    for (let rounds = this.sent ? 2 : 1; rounds > 0; rounds--) {
      const refusal = await this.push(synod);
      // Also after a refusal, so that the copy does not become too old.
      await this.pull(synod);
      if (refusal) throw refusal;
    }
    const changes = this.late;
    this.late = [];
    this.content = changes.reduce(apply, this.content);
    this.shown = this.base;
    return changes;
  }

  /** Sends the next edit. Returns why it was refused. */
  private async push(synod: Synod): Promise<Refusal | undefined> {
    if (!this.sent && this.next.length) {
      this.sent = { steps: this.next, key: `text-${hex(crypto.getRandomValues(new Uint8Array(16)))}` };
      this.next = [];
    }
    const { sent } = this;
    if (!sent || sent.version !== undefined) return undefined;
    try {
      const { text } = synod.withOwnKey(sent.key);
      sent.version = (await text.apply(this.name, { base: this.base, steps: sent.steps, unit: "utf16" })).version;
    } catch (error) {
      // A yes carries it out, so it keeps its request key.
      if (error instanceof Refusal && error.reason === "awaits_approval") throw error;
      // Without an index the refusal came before the request key was looked up, so an earlier try may have succeeded.
      if (!(error instanceof Refusal && (error.index !== undefined || error instanceof InvalidError))) throw error;
      this.next = compose(sent.steps, this.next);
      this.sent = undefined;
      return error;
    }
    return undefined;
  }

  private async pull(synod: Synod): Promise<void> {
    let next: number | undefined;
    do {
      const page = await synod.text.changes(this.name, this.base, { limit: PAGE, unit: "utf16" });
      for (const { version, steps } of page.changes) this.receive(synod, version, steps as TextStep[]);
      next = page.next;
      // The node was restored from a backup that does not have it: send the edit again.
      if (next === undefined && (this.sent?.version ?? 0) > page.version) this.sent!.version = undefined;
    } while (next !== undefined);
  }

  private receive(synod: Synod, version: number, change: TextStep[]): void {
    this.base = version;
    if (this.sent?.version === version) {
      this.sent = undefined;
      return;
    }
    if (this.sent) {
      const before = this.sent.steps;
      [change, this.sent.steps] = transform(change, before);
      if (
        deleted(this.sent.steps) < deleted(before) &&
        [change, before].every((edit) => edit.some((step) => "insert" in step))
      )
        report(
          synod,
          `two edits have replaced the same part of \`${this.name}\`, and both new parts stay; check the text, or use \`text.write\` with \`base\`, which refuses that`,
        );
    }
    [change, this.next] = transform(change, this.next);
    this.late.push(change);
  }
}

const deleted = (edit: TextStep[]): number => edit.reduce((sum, step) => sum + ("delete" in step ? step.delete : 0), 0);

/**
 * Transforms two edits of one text: returns the first one as it follows the second one, and the second one as it follows the first one.
 *
 * If both insert at the same place, the text of the first one stands first.
 */
export function transform(first: readonly TextStep[], second: readonly TextStep[]): [TextStep[], TextStep[]] {
  const [one, two] = [new Walk(first), new Walk(second)];
  const later: [TextStep[], TextStep[]] = [[], []];
  while (!one.isOver || !two.isOver) {
    const yields = "insert" in two.step && one.replaces && !two.replaces;
    if ("insert" in one.step && !yields) {
      push(later[1], { retain: one.left });
      push(later[0], one.take());
    } else if ("insert" in two.step) {
      push(later[0], { retain: two.left });
      push(later[1], two.take());
    } else {
      const length = Math.min(one.left, two.left);
      const [a, b] = [one.take(length), two.take(length)];
      // What both delete is gone already.
      if ("retain" in b) push(later[0], a);
      if ("retain" in a) push(later[1], b);
    }
  }
  return [ended(later[0]), ended(later[1])];
}

/** One edit with the effect of the first one and then the next one. */
export function compose(first: readonly TextStep[], next: readonly TextStep[]): TextStep[] {
  const [one, two] = [new Walk(first), new Walk(next)];
  const both: TextStep[] = [];
  while (!one.isOver || !two.isOver) {
    if ("delete" in one.step) push(both, one.take());
    else if ("insert" in two.step) push(both, two.take());
    else {
      const length = Math.min(one.left, two.left);
      const [a, b] = [one.take(length), two.take(length)];
      if ("retain" in b) push(both, a);
      else if ("retain" in a) push(both, b);
    }
  }
  return ended(both);
}

/** The text after an edit that fits it. */
export function apply(text: string, edit: readonly TextStep[]): string {
  let [at, done] = [0, ""];
  for (const step of edit) {
    if ("insert" in step) done += step.insert;
    else if ("delete" in step) at += step.delete;
    else done += text.slice(at, (at += step.retain));
  }
  return done + text.slice(at);
}

/** The place of a reader in the steps of an edit. After them, it retains all that follows. */
class Walk {
  private at = 0;
  /** How much of the present step was taken. */
  private taken = 0;

  constructor(private readonly steps: readonly TextStep[]) {}

  get isOver(): boolean {
    return this.at === this.steps.length;
  }

  get step(): TextStep {
    return this.steps[this.at] ?? { retain: Infinity };
  }

  /** Whether a deletion follows the present step. */
  get replaces(): boolean {
    return "delete" in (this.steps[this.at + 1] ?? {});
  }

  /** The length of what is left of the present step. */
  get left(): number {
    return lengthOf(this.step) - this.taken;
  }

  /** Takes this much of the present step. */
  take(length = this.left): TextStep {
    const { step, taken } = this;
    if (length < this.left) this.taken += length;
    else [this.at, this.taken] = [this.at + 1, 0];
    if ("insert" in step) return { insert: step.insert.slice(taken, taken + length) };
    return "delete" in step ? { delete: length } : { retain: length };
  }
}

function lengthOf(step: TextStep): number {
  if ("insert" in step) return step.insert.length;
  return "delete" in step ? step.delete : step.retain;
}

/** Adds a step, and keeps the form. */
function push(edit: TextStep[], step: TextStep): void {
  if (!lengthOf(step)) return;
  const last = edit.at(-1);
  if (last && "delete" in last && "insert" in step) {
    edit.pop();
    push(edit, step);
    edit.push(last);
  } else if (last && "insert" in last && "insert" in step) {
    edit[edit.length - 1] = { insert: last.insert + step.insert };
  } else if (last && "delete" in last && "delete" in step) {
    edit[edit.length - 1] = { delete: last.delete + step.delete };
  } else if (last && "retain" in last && "retain" in step) {
    edit[edit.length - 1] = { retain: last.retain + step.retain };
  } else {
    edit.push(step);
  }
}

/** Removes `retain` from the end. */
function ended(edit: TextStep[]): TextStep[] {
  const last = edit.at(-1);
  if (last && "retain" in last) edit.pop();
  return edit;
}

function joined(steps: readonly TextStep[]): TextStep[] {
  const edit: TextStep[] = [];
  for (const step of steps) push(edit, step);
  return ended(edit);
}

/** Whether a position lies within a character. */
function splits(text: string, at: number): boolean {
  return /[\uDC00-\uDFFF]/.test(text[at] ?? "");
}

/** Fails if the steps do not fit the text. */
function check(text: string, steps: readonly TextStep[]): void {
  const invalid = (why: string): InvalidError => new InvalidError(why, { code: "invalid" });
  let at = 0;
  for (const step of steps) {
    if ("insert" in step) {
      if (/\p{Surrogate}/u.test(step.insert))
        throw invalid("the inserted text has half of a surrogate pair; insert whole characters");
      continue;
    }
    const length = lengthOf(step);
    if (!Number.isSafeInteger(length) || length < 0)
      throw invalid(`${length} is not a valid length; use a whole number from 0`);
    at += length;
    if (at > text.length) throw invalid(`position ${at} lies beyond the end of the text at ${text.length}`);
    if (splits(text, at)) throw invalid(`position ${at} splits the character at ${at - 1}`);
  }
}

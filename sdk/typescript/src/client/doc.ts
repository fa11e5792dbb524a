// A copy of a doc that is edited offline and synchronised later.
//
// The text of a copy is the same in every SDK of Synod, so that it can be moved between programs.

import type { Payload } from "../handle.js";
import { blake3 } from "../values/blake3.js";
import { byteLength, canonical, compare } from "../values/canonical.js";
import {
  type Entry,
  KEY_MAX,
  type Rule,
  type Shown,
  type Span,
  type Stamp,
  State,
  byStamp,
  isStamped,
  latest,
  rules,
} from "../values/merge.js";
import { ConflictError, InvalidError } from "../verbs/errors.js";

/** The number of an edit of a copy, and the hash over all its edits up to there. */
export interface Tip {
  n: number;
  trace: number;
}

interface Written {
  doc: string;
  actor: string;
  id: number | null;
  rule: Rule;
  rules: Record<string, Rule>;
  declared: string[];
  was: Tip | null;
  past: Tip[];
  traces: Tip[];
  edits: { made: number; heard: number };
  state: { entries: Shown[]; seen: Span[] };
}

/** A copy of a doc. */
export class DocCopy {
  /** The edits. */
  state = new State();
  /** @internal */
  id: number | null = null;
  /** @internal */
  rule: Rule = "last";
  /** @internal */
  rules = new Map<string, Rule>();
  /** @internal */
  declared = new Set<string>();
  /** @internal */
  was: Tip | null = null;
  /** @internal */
  past: Tip[] = [];
  /** @internal */
  traces: Tip[] = [];
  /** @internal */
  edits = { made: 0, heard: 0 };

  /**
   * Makes an empty copy.
   *
   * `actor` is `AGENT@PLACE`, such as `heron@laptop`: the agent that will synchronise the copy, and a place name that no other copy of this agent ever uses.
   */
  constructor(
    readonly doc: string,
    readonly actor: string,
  ) {
    if (!/^[^@\p{Cc}]+@\P{Cc}+$/u.test(actor) || byteLength(actor) > 265) {
      throw new InvalidError(`\`${actor}\` is not a valid name for a copy; use AGENT@PLACE, such as \`heron@laptop\``, {
        code: "invalid",
      });
    }
  }

  /** How many own edits the node has not seen, as far as the copy knows. */
  get pending(): number {
    return Math.max(0, this.edits.made - this.edits.heard);
  }

  /** The hash of the state. Copies with the same edits have the same digest, and so has the node. */
  get digest(): string {
    return this.state.digest();
  }

  /** The merge rule of a key. */
  ruleOf(key: string): Rule {
    return this.rules.get(key) ?? this.rule;
  }

  /** Sets the merge rule of a key that has no value here. The next sync sends it to the node. */
  declare(key: string, rule: Rule): void {
    checkKey(key);
    if (!rules.includes(rule))
      throw new InvalidError(`\`${rule}\` is not a merge rule; the rules are ${rules.join(", ")}`, { code: "invalid" });
    if (this.ruleOf(key) !== rule && this.state.has(key)) {
      throw new ConflictError(`\`${key}\` has a value and merges by \`${this.ruleOf(key)}\`; remove the key first`, {
        code: "conflict",
      });
    }
    this.rules.set(key, rule);
    this.declared.add(key);
  }

  /** Writes a key by its rule: adds to a `sum`, adds an element to a `set`, replaces the value under `last`. */
  write(key: string, value: Payload, ms = Date.now()): void {
    this.edit(key, "write", canonical(value), ms);
  }

  /** Removes one value of a key, or all its values, as far as this copy knows them. */
  remove(key: string, value?: Payload): void {
    this.edit(key, "remove", value === undefined ? undefined : canonical(value), Date.now());
  }

  /** Reads a key by its rule. Without a value this is `null`, 0, an empty list or `false`. */
  read(key: string): Payload {
    return this.state.read(key, this.ruleOf(key));
  }

  /** Every key that has a value or a declared rule, with its value. */
  values(): Record<string, Payload> {
    const keys = [...new Set([...this.rules.keys(), ...this.state.keys()])].sort(compare);
    return Object.fromEntries(keys.map((key) => [key, this.read(key) as unknown]));
  }

  /** Merges the state of another copy, without a node. */
  join(other: State): void {
    this.state.join(other);
  }

  private edit(key: string, change: "write" | "remove", value: string | undefined, ms: number): void {
    checkKey(key);
    const rule = this.ruleOf(key);
    const stamp = isStamped(rule) ? next(this.state.clock(), ms) : { ms: 0, n: 0 };
    const delta = this.state.edit(this.actor, key, rule, change, value, stamp);
    this.trace(delta);
    if (delta.seen.of.size) this.edits.made++;
  }

  /** Adds own edits to the running hash, by which the node recognises a copy that was restored from a backup. */
  private trace(delta: State): void {
    for (const { n } of delta.entries) {
      const before = new DataView(new ArrayBuffer(8));
      before.setBigUint64(0, BigInt((this.traces.at(-1) ?? this.was)?.trace ?? 0), true);
      const text = new TextEncoder().encode(delta.text());
      const digest = blake3(Uint8Array.from([...new Uint8Array(before.buffer), ...text]));
      this.traces.push({ n, trace: Number(new DataView(digest.buffer).getBigUint64(0, true) >> 12n) });
    }
  }

  /** Gives new timestamps to own unseen edits that lie in the future, and returns their number. */
  stampAnew(ms = Date.now()): number {
    const isWrong = ({ actor, n, stamp }: Entry): boolean =>
      actor === this.actor && n > (this.was?.n ?? 0) && (stamp?.ms ?? 0) > ms;
    const entries = this.state.entries;
    const wrong = entries.filter(isWrong);
    let clock = latest(entries.filter((entry) => !isWrong(entry)));
    for (const entry of wrong) {
      clock = next(clock, ms);
      const delta = new State();
      delta.seen.add(entry.actor, entry.n, entry.n);
      delta.put({ ...entry, n: this.state.seen.last(this.actor) + 1, stamp: clock });
      this.state.join(delta);
      this.trace(delta);
    }
    return wrong.length;
  }

  /** Writes the copy as JSON for `DocCopy.parse`. */
  text(): string {
    const copy: Written = {
      actor: this.actor,
      declared: [...this.declared].sort(compare),
      doc: this.doc,
      edits: { heard: this.edits.heard, made: this.edits.made },
      id: this.id,
      past: this.past,
      rule: this.rule,
      rules: Object.fromEntries([...this.rules].sort(([a], [b]) => compare(a, b))),
      state: JSON.parse(this.state.text()) as Written["state"],
      traces: this.traces,
      was: this.was,
    };
    return `${JSON.stringify(copy, null, 2)}\n`;
  }

  /** Reads the text that `text` wrote, here or in another SDK. */
  static parse(text: string): DocCopy {
    try {
      const copy = JSON.parse(text) as Written;
      const read = new DocCopy(copy.doc, copy.actor);
      read.state = State.parse(copy.state);
      read.rules = new Map(Object.entries(copy.rules));
      read.declared = new Set(copy.declared);
      const { id, rule, was, past, traces, edits } = copy;
      return Object.assign(read, { id, rule, was, past, traces, edits });
    } catch (error) {
      throw new InvalidError(`this is not a copy of a doc (${String(error)}); restore the file, or create a new copy`, {
        code: "invalid",
      });
    }
  }
}

/** The stamp of a hybrid logical clock: later than all that the copy knows, and at least the wall clock. */
function next(clock: Stamp, ms: number): Stamp {
  return byStamp({ ms, n: 0 }, { ms: clock.ms, n: 0 }) > 0 ? { ms, n: 0 } : { ms: clock.ms, n: clock.n + 1 };
}

function checkKey(key: string): void {
  if (!/^\P{Cc}+$/u.test(key) || byteLength(key) > KEY_MAX) {
    throw new InvalidError(`a key takes 1 to ${KEY_MAX} bytes without control characters`, { code: "invalid" });
  }
}

// Synchronises a copy of a doc with the node.
//
//   copy ── doc.delta: the edits that I have ──▶ node
//   copy ◀─ the edits that I lack, those that you lack, and your last edit that I have seen
//   copy ── doc.merge: the edits that you lack ▶ node
//
// A sync can be interrupted at any point and repeated. A node that was restored from an older backup gets the lost edits again.

import { type Rule, Seen, type Shown, type Span, State } from "../values/merge.js";
import { ConflictError, DeniedError, NotFoundError } from "../verbs/errors.js";
import type { Synod } from "./client.js";
import type { DocCopy, Tip } from "./doc.js";

/** Entries or spans in one command. Larger changes are split into several commands, all or nothing. */
const PART = 2_000;
/** The actor of edits that were made at the node itself. */
const NODE = "@";

/** The result of a sync. */
export interface Synced {
  /** How many own edits the node has now that it did not have before. */
  sent: number;
  /** How many entries the copy received. */
  came: number;
}

interface Delta {
  id: number;
  rule: Rule;
  rules?: { key: string; rule: Rule }[];
  entries?: Shown[];
  seen?: Span[];
  lacks?: Span[];
  tip?: Tip;
  digest?: string;
}

/** Synchronises a copy with the node, in both directions. */
export async function sync(synod: Synod, copy: DocCopy): Promise<Synced> {
  const answer = await ask(synod, copy);
  await declare(synod, copy, answer);
  let was = heard(copy, answer);
  const lacks = new Seen(answer.lacks);
  // Edits made at the node exist nowhere else, so a node that lacks them has lost them.
  const isOlder = (was?.n ?? 0) < (copy.was?.n ?? 0) || lacks.of.has(NODE);
  const missing = State.parse(answer);
  const part = partFor(copy, missing, lacks);
  copy.state.join(missing);
  copy.id = answer.id;
  checkRules(copy);
  const tip = copy.traces.at(-1) ?? copy.was;
  if (part.entries.length || part.seen.of.size || !isSame(tip, was)) {
    await push(synod, copy, part, was, tip);
    was = tip;
  }
  if (copy.was && !isSame(copy.was, was)) copy.past = [...copy.past, copy.was].slice(-100);
  copy.was = was;
  copy.traces = [];
  const sent = copy.pending;
  copy.edits.heard = copy.edits.made;
  if (isOlder) {
    await giveBack(synod, copy, lacks);
    await checkNumbers(synod, copy);
  }
  return { sent, came: missing.entries.length };
}

async function ask(synod: Synod, copy: DocCopy): Promise<Delta> {
  const fields = { doc: copy.doc, since: [...copy.state.seen], actor: copy.actor, id: copy.id };
  try {
    return (await synod.send("doc", "delta", fields)) as Delta;
  } catch (error) {
    if (!(error instanceof NotFoundError) || copy.id !== null) throw error;
  }
  const rules = [...copy.rules].map(([key, rule]) => ({ key, rule }));
  await synod.send("doc", "create", { doc: copy.doc, rule: copy.rule, rules });
  return (await synod.send("doc", "delta", fields)) as Delta;
}

/** Sends the rules that were declared here, and takes over those of the node. */
async function declare(synod: Synod, copy: DocCopy, answer: Delta): Promise<void> {
  const theirs = new Map((answer.rules ?? []).map(({ key, rule }) => [key, rule]));
  for (const key of copy.declared) {
    if (theirs.has(key)) continue;
    await synod.send("doc", "rule", { doc: copy.doc, key, rule: copy.ruleOf(key) });
    theirs.set(key, copy.ruleOf(key));
  }
  copy.declared = new Set();
  copy.rule = answer.rule;
  copy.rules = theirs;
}

function isSame(a: Tip | null, b: Tip | null): boolean {
  return a?.n === b?.n && a?.trace === b?.trace;
}

/** The last edit of this copy that the node has seen, if the copy recognises it. */
function heard(copy: DocCopy, answer: Delta): Tip | null {
  const tip = answer.tip ?? null;
  if (isSame(tip, copy.was) || copy.traces.some((own) => isSame(tip, own))) return tip;
  const isEarlier = copy.was !== null && (tip === null || tip.n < copy.was.n);
  // The node was restored from an older backup.
  if (isEarlier && copy.past.every((past) => past.n !== tip?.n || isSame(past, tip))) return tip;
  throw conflict(
    `the node has seen edits of \`${copy.actor}\` that this copy does not know: it was restored from a backup, or another copy has its name; start a new copy with another place after the \`@\`, and repeat its edits`,
  );
}

function conflict(detail: string): ConflictError {
  return new ConflictError(detail, { code: "conflict" });
}

function checkRules(copy: DocCopy): void {
  const wrong = copy.state.entries.find((entry) => entry.rule !== copy.ruleOf(entry.key));
  if (!wrong) return;
  throw conflict(
    `\`${wrong.key}\` merges by \`${copy.ruleOf(wrong.key)}\` at the node, but edit ${wrong.n} was written under \`${wrong.rule}\`; read the value, remove the key from the copy, write the value again, and sync`,
  );
}

/** What the node lacks: edits that it has not seen, and removals of entries that it still has. */
function partFor(copy: DocCopy, missing: State, lacks: Seen): State {
  const agentOf = (actor: string): string | undefined => actor.split("@")[0];
  // An agent may not write in the name of another.
  const part = copy.state.about(new Seen([...lacks].filter(({ actor }) => agentOf(actor) === agentOf(copy.actor))));
  // Edits that both have seen and the node did not report as removed still exist there.
  for (const { actor, from, to } of copy.state.seen.minus(lacks).minus(missing.seen)) {
    for (let n = from; n <= to; n++) if (!copy.state.entry({ actor, n })) part.seen.add(actor, n, n);
  }
  return part;
}

async function push(
  synod: Synod,
  copy: DocCopy,
  part: State,
  was: Tip | null,
  tip: Tip | null,
  relay = false,
): Promise<void> {
  const base = { doc: copy.doc, id: copy.id, relay };
  const first = { ...base, actor: copy.actor, was, tip };
  const entries = part.entries.map(({ value, ...entry }) => ({ ...entry, value: JSON.parse(value) as unknown }));
  const spans = [...part.seen.minus(new Seen(part.entries.map(({ actor, n }) => ({ actor, from: n, to: n }))))];
  if (entries.length <= PART && spans.length <= PART) {
    await synod.send("doc", "merge", { ...first, entries, seen: spans });
    return;
  }
  const cut = <T>(all: T[]): T[][] =>
    Array.from({ length: Math.ceil(all.length / PART) }, (_, n) => all.slice(n * PART, (n + 1) * PART));
  const commands = [
    first,
    ...cut(spans).map((seen) => ({ ...base, seen })),
    ...cut(entries).map((entries) => ({ ...base, entries })),
  ];
  await synod.post("txn", { commands: commands.map((command) => ({ "doc.merge": command })) });
}

/** Restores edits that were made at the node itself and lost in a restore. Only an admin may do this. */
async function giveBack(synod: Synod, copy: DocCopy, lacks: Seen): Promise<void> {
  const lost = new Seen([...lacks].filter(({ actor }) => actor === NODE));
  if (!lost.of.size) return;
  try {
    await push(synod, copy, copy.state.about(lost), copy.was, copy.was, true);
  } catch (error) {
    if (!(error instanceof DeniedError)) throw error;
    throw conflict(
      `the node was restored from an older backup and lost edits of \`${copy.doc}\` that were made there; let an admin sync this copy, or start a new one`,
    );
  }
}

/** Refuses if a restored node has reused the numbers of lost edits: neither side can tell them apart. */
async function checkNumbers(synod: Synod, copy: DocCopy): Promise<void> {
  const fields = { doc: copy.doc, since: [...copy.state.seen], id: copy.id, digest: true };
  const answer = (await synod.send("doc", "delta", fields)) as Delta;
  const both = copy.state.seen.minus(new Seen(answer.lacks));
  if (answer.entries?.length || answer.digest === copy.state.about(both).digest()) return;
  throw conflict(
    `the node was restored from an older backup, and newer edits of \`${copy.doc}\` have the numbers of lost ones, which this copy still has; start a new copy, compare the two, and repeat the missing edits`,
  );
}

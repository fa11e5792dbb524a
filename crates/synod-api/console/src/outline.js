// The steps, calls and children of one task as a tree.
//
// A step is recorded when it ends, after the steps inside of it. Until then it is known only from their paths.
// A step that is one call of a model or a tool is one item with that call; other calls are items of their own.
// The calls of an earlier try stand next to their step, whose record has neither their time nor their cost.

import { callsOf, gist, replyOf } from "./calls.js";
import { textOf } from "./show.js";
import { hasEnded } from "./tree.js";
import { memory } from "./view.js";

/** @import { Call } from "./calls.js" */
/** @import { Branch } from "./tree.js" */
/** @import { Entry, Step, Usage } from "./types.js" */
/** @import { View } from "./view.js" */
/**
 * @typedef {object} Item
 * @property {string} key Names it in an address, within its task.
 * @property {string} title
 * @property {Item[]} inner
 * @property {number} began
 * @property {number} [ended]
 * @property {Usage} usage With all that is inside of it.
 * @property {Item} [outer]
 * @property {Step} [step]
 * @property {Call} [call]
 * @property {Branch} [child]
 * @property {string} [path] That of a step, also if it has no record.
 * @property {boolean} [isUndone] Whether it is a call of an earlier try of its step.
 * @property {boolean} [isEstimated]
 * @property {boolean} [isUnpriced]
 * @property {Item[]} [repeats] The calls that are the same as this one, if there are many.
 * @property {number} [loop] The most repeats of a call inside of it.
 */
/** @typedef {{items: Item[], all: Item[], calls: Call[], warnings: string[], hidden: number, isCut: boolean}} Outline */
/** @typedef {Awaited<ReturnType<typeof read>>} Records */

/** How many pages of steps, and of a transcript, are read unless the address asks for all. */
const [STEP_PAGES, TRANSCRIPT_PAGES] = [100, 4];
/** The same call this many times is marked as a loop. */
const LOOP = 3;
/** Steps that are nested deeper are shown at this level. */
const DEPTH_MAX = 50;
/** A step seems to begin later than it did, by the time that its record took to reach the node. */
const LAG_MS = 1000;

/** @param {Pick<Step, "name" | "occurrence" | "inside"> & {kind?: string}} step */
export const keyOf = ({ kind = "step", occurrence, name, inside }) =>
  `${inside ? `${inside}/` : ""}${kind}:${occurrence}:${name}`;

/** @param {Step} step */
export const pathOf = ({ inside, name, occurrence }) =>
  `${inside ? `${inside}/` : ""}${name.replaceAll("%", "%25").replaceAll("/", "%2F")}#${occurrence}`;

/** The node has titles only for recorded steps, so the others lose their hashes and ids here. @param {string} name */
const untitled = (name) =>
  name.replace(/^.+ tool (\S+) \S+$/, "$1").replace(/ (?:[\da-f]{16}|(?:call|toolu|pyd_ai)_\w*\d\w*)\b/g, "");

/** @param {View} view @param {number} task */
async function readSteps(view, task) {
  /** @type {Step[]} */
  const steps = [];
  for (let [pages, after] = [1, 0]; ; pages++) {
    const page = await view.maybe("queue/steps", { task, all: true, brief: true, after, limit: 1000 });
    steps.push(...(page.steps ?? []));
    if (page.next === undefined || pages === STEP_PAGES) return { steps, warnings: page.warnings ?? [] };
    after = page.next;
  }
}

/** A live page reads only from its last entry on; if that is gone, the task was restarted. @param {View} view @param {number} task @returns {Promise<{entries: Entry[], isCut: boolean}>} */
async function readTranscript(view, task) {
  const key = `transcript ${task} ${view.at}`;
  /** @type {{entries: Entry[], isCut: boolean}} */
  const known = memory.get(key) ?? { entries: [], isCut: false };
  if (known.isCut) return known;
  const [entries, last] = [known.entries.slice(0, -1), known.entries.at(-1)];
  /** @type {number | undefined} */
  let after = entries.at(-1)?.number ?? 0;
  for (let pages = 0; after !== undefined && (pages < TRANSCRIPT_PAGES || view.route.query.whole); pages++) {
    /** @type {{transcript?: Entry[], next?: number}} */
    const page = await view.maybe("queue/steps", { task, transcript: true, after, limit: 1000 });
    entries.push(...(page.transcript ?? []));
    after = page.next;
  }
  if (last && entries[known.entries.length - 1]?.at !== last.at) {
    memory.delete(key);
    return readTranscript(view, task);
  }
  return memory.set(key, { entries, isCut: after !== undefined }).get(key);
}

/** @param {View} view @param {number} task */
async function read(view, task) {
  const [steps, transcript] = await Promise.all([readSteps(view, task), readTranscript(view, task)]);
  return { ...steps, ...transcript };
}

/** Reads the outlines of a run's tasks, each of them once. */
export class Outlines {
  /** @type {Map<number, Promise<Records>>} */
  #records = new Map();
  /** Those that were read. @type {Map<Branch, Outline>} */
  known = new Map();

  /** @param {View} view */
  constructor(view) {
    this.view = view;
  }

  /** It needs only the number, and so can begin before the tree is known. @param {number} task */
  read(task) {
    const records = this.#records.get(task) ?? read(this.view, task);
    this.#records.set(task, records);
    return records;
  }

  /** @param {Branch} task */
  async of(task) {
    const records = await this.read(task.task);
    const outline = this.known.get(task) ?? outlineOf(task, records, Boolean(this.view.route.query.bookkeeping));
    this.known.set(task, outline);
    return outline;
  }
}

/** The items as they are recorded, below one for the task. @param {Branch} task @param {Step[]} steps @param {Call[]} calls */
function nest(task, steps, calls) {
  /** @type {Item} */
  const root = { key: "", title: "", inner: [], began: 0, usage: {} };
  const scopes = new Map([["", root]]);
  /** @param {Item} outer @param {Pick<Item, "key" | "title"> & Partial<Item>} fields */
  const add = (outer, fields) => {
    const item = { inner: [], began: Infinity, usage: {}, outer, ...fields };
    outer.inner.push(item);
    return item;
  };
  /** @param {string} path @returns {Item} */
  const scope = (path) => {
    const known = scopes.get(path);
    if (known) return known;
    const parts = path.split("/");
    const [, escaped = "", nth = 1] = parts.pop()?.match(/^(.*?)(?:#(\d+))?$/s) ?? [];
    const name = escaped.replaceAll("%2F", "/").replaceAll("%25", "%");
    const key = keyOf({ kind: "step", name, occurrence: Number(nth), inside: parts.join("/") });
    const item = add(scope(parts.slice(0, DEPTH_MAX).join("/")), { key, title: untitled(name), path });
    scopes.set(path, item);
    return item;
  };
  const spawned = new Map(steps.filter(({ kind }) => kind === "child").map((step) => [step.child, step]));
  for (const step of steps.filter(({ kind }) => kind !== "child")) {
    const own = { step, title: step.title ?? step.name, began: step.began, ended: step.ended };
    if (step.kind === "step") Object.assign(scope(pathOf(step)), own);
    else add(scope(step.inside ?? ""), { key: keyOf(step), ...own });
  }
  for (const child of task.below) {
    const about = { key: `task:${child.task}`, title: child.queue, began: child.pushed, ended: child.ended };
    add(scope(spawned.get(child.task)?.inside ?? ""), { ...about, child });
  }
  for (const [path, own] of Map.groupBy(calls, ({ path }) => path)) {
    const item = scope(path);
    const isErased = own.length === 1 && own[0]?.kind === "erased" && !item.inner.length;
    if (path) item.call = isErased ? own[0] : own.findLast(({ isStep }) => isStep);
    for (const call of own.filter((call) => call !== item.call)) {
      const isReplaced = Boolean(item.call) && call.isStep && !call.error;
      const isUndone = isReplaced || call.ended < (item.step?.began ?? 0) - LAG_MS;
      // The record of a step that has failed counts its tries.
      const outer = isUndone && !item.step?.tries ? item.outer : item;
      add(outer ?? item, { key: `call:${call.number}`, title: call.name, call, isUndone });
    }
  }
  return root;
}

/** Adds times and sums to an item, and sorts what is inside of it. @param {Item} item @param {Branch} task */
function total(item, task) {
  const { step, call, child, inner } = item;
  for (const one of inner) total(one, task);
  // The record of a step that has waited has only the time of its last run.
  const own = step || child ? item.began : (call?.began ?? Infinity);
  item.began = inner.filter(({ isUndone }) => !isUndone).reduce((first, { began }) => Math.min(first, began), own);
  if (!step && !child) {
    const last = inner.reduce((last, { ended }) => Math.max(last, ended ?? Infinity), call?.ended ?? 0);
    const isOver = call || hasEnded(task) || (task.state !== "leased" && inner.every((one) => one.call && !one.path));
    item.ended = isOver && last < Infinity ? last : undefined;
  }
  inner.sort((one, other) => one.began - other.began);
  const sum = (/** @type {Item[]} */ items, /** @type {"cost" | "tokens"} */ field) =>
    items.reduce((all, { usage }) => all + (usage[field] ?? 0), 0);
  // The usage of a step has that of its own calls, but not that of the steps inside of it.
  const isOwn = (/** @type {Item} */ one) => !one.path && one.call && one.call.path === (item.path ?? "");
  const [calls, others] = [inner.filter(isOwn), inner.filter((one) => !isOwn(one))];
  for (const field of /** @type {const} */ (["cost", "tokens"])) {
    const called = (call?.usage[field] ?? 0) + sum(calls, field);
    item.usage[field] = Math.max((child?.total ?? step?.usage)?.[field] ?? 0, called) + sum(others, field);
  }
  item.isEstimated = call?.isEstimated || inner.some(({ isEstimated }) => isEstimated);
  item.isUnpriced = call?.isUnpriced || inner.some(({ isUnpriced }) => isUnpriced);
}

/** @param {Item} item */
const isBookkeeping = ({ step, call }) => step?.bookkeeping && !call && step.state !== "failed";

/** Puts what is inside of bookkeeping in its place. @param {Item[]} items @returns {Item[]} */
function withoutBookkeeping(items) {
  return items.flatMap((item) => {
    item.inner = withoutBookkeeping(item.inner);
    return isBookkeeping(item) ? item.inner : [item];
  });
}

/** Lists items with all that is inside of them, and links each to the one around it. @param {Item[]} items @param {Item} [outer] @returns {Item[]} */
const flatten = (items, outer) =>
  items.flatMap((item) => [Object.assign(item, { outer }), ...flatten(item.inner, item)]);

/** An item, and those around it. @param {Item} [item] @returns {Item[]} */
export const around = (item) => (item ? [item, ...around(item.outer)] : []);

/** What makes two calls the same: a tool and its arguments, a model and its reply, or a step and its input. @param {Item} item */
function signature({ call, step, title, isUndone }) {
  if (!call)
    return step?.input === undefined || step.kind !== "step" || step.bookkeeping ? "" : `${title} ${step.input}`;
  if (call.error || isUndone) return "";
  if (call.kind === "tool") return call.arguments === undefined ? "" : `${call.name} ${textOf(call.arguments)}`;
  const reply = replyOf(call).map((part) => `${gist([part])} ${textOf(part.value).length}`);
  return reply.length ? `${call.agent} ${call.name} ${reply.join()}` : "";
}

/** @param {Branch} task @param {Records} records @param {boolean} showsAll @returns {Outline} */
function outlineOf(task, { steps, entries, warnings, isCut }, showsAll) {
  const calls = callsOf(entries);
  const root = nest(task, steps, calls);
  total(root, task);
  const hidden = flatten(root.inner).filter(isBookkeeping).length;
  const items = showsAll ? root.inner : withoutBookkeeping(root.inner);
  const all = flatten(items);
  for (const [same, repeats] of Map.groupBy(all, signature)) {
    if (!same || repeats.length < LOOP) continue;
    for (const item of repeats) {
      item.repeats = repeats;
      for (const outer of around(item.outer)) outer.loop = Math.max(outer.loop ?? 0, repeats.length);
    }
  }
  return { items, all, calls, warnings, hidden, isCut };
}

/** The error of a failed step, as the SDKs record it. @param {unknown} result */
export function errorOf(result) {
  const { name, message } = /** @type {{name?: unknown, message?: unknown}} */ (result ?? {});
  return typeof message === "string" ? [name && textOf(name), message].filter(Boolean).join(": ") : textOf(result);
}

/** A step with its result. @param {View} view @param {Branch} task @param {Step} step */
export async function withResult(view, { task }, { number = 1 }) {
  const { steps } = await view.maybe("queue/steps", { task, all: true, after: number - 1, limit: 1 });
  return steps?.find((step) => step.number === number);
}

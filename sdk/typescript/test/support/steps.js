// Observes tasks with steps in tests.

import assert from "node:assert/strict";
import { working } from "./workers.js";

/** @typedef {import("synod").Synod} Synod */

/** Waits for the end of a task, and shows it. */
export async function ended(/** @type {Synod} */ { queue }, /** @type {number} */ task) {
  assert.equal((await queue.await(task, { waitMs: 30_000 })).waiting, false, "the task has not ended");
  return queue.show(task);
}

/**
 * Carries out one task, and shows it.
 * @param {import("node:test").TestContext} context
 * @param {Synod} synod
 * @param {import("synod").Handler} handler
 * @param {unknown} body
 */
export async function outcome(context, synod, handler, body = null) {
  working(context, synod, handler);
  return ended(synod, (await synod.queue.push("work", body, { backoffMs: 0, attemptsMax: 4 })).task);
}

/** Waits until an event of queues, such as `suspended`, has happened to a task this many times. */
export async function happens(/** @type {Synod} */ synod, /** @type {string} */ event, /** @type {number} */ task, times = 1) {
  for await (const { data } of synod.events({ after: "0", event: `queue.${event}` })) if (data.task === task && --times === 0) return;
}

/** The text that a reader of these records ends with. */
export function text(/** @type {import("synod").verbs.queue.OutputRecord[]} */ records) {
  return records.reduce((shown, { kind, data }) => (kind === "reset" ? "" : kind === "chunk" ? `${shown}${data}` : shown), "");
}

/**
 * Reads a stream, or all pages of a list.
 * @template T
 * @param {AsyncIterable<T>} items
 */
export async function all(items) {
  const list = [];
  for await (const item of items) list.push(item);
  return list;
}

/** A promise that `open` fulfils. */
export function latch() {
  let open = () => {};
  /** @type {Promise<void>} */
  const opened = new Promise((done) => (open = done));
  return { open, opened };
}

/** Stops the clock of a step. Returns a function that moves it, and resolves when the timeout has read it. */
export function clockOf(/** @type {object} */ step) {
  let [now, read] = [Number(Reflect.get(step, "clock")), latch()];
  Object.defineProperty(step, "clock", { get: () => (read.open(), now) });
  return (/** @type {number} */ ms) => ((now += ms), (read = latch()).opened);
}

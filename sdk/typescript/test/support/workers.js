// Runs workers in tests.

import { PassThrough } from "node:stream";
import { after, before, test } from "node:test";
import { Synod } from "synod";
import { withNode } from "synod/testing";
import { startNode } from "../node.js";

/**
 * Runs a worker of the queue `work` until the end of a test.
 * @param {import("node:test").TestContext} context
 * @param {import("synod").Synod} synod
 * @param {import("synod").Handler} handler
 * @param {Parameters<import("synod").Synod["queue"]["work"]>[2]} options
 */
export function working(context, synod, handler, options = {}) {
  const stop = new AbortController();
  const work = synod.queue.work("work", handler, { onError: () => undefined, ...options, signal: stop.signal });
  const end = () => (stop.abort(), work);
  context.after(end);
  return end;
}

/**
 * Returns a function that waits until the task is parked, done or dead once more, and shows it.
 * @param {import("synod").Synod} synod
 * @param {number} task
 * @param {string[]} more Other events that count.
 */
export function stops(synod, task, ...more) {
  let after = "0";
  return async () => {
    for await (const { id, data } of synod.events({ after, event: ["queue.parked,queue.finished,queue.failed", ...more].join() })) {
      after = id;
      if (data.task === task && (data.state ?? "dead") === "dead") break;
    }
    return synod.queue.show(task);
  };
}

/**
 * Pushes a task, answers its questions, and shows it when it has ended.
 * @param {import("synod").Synod} synod
 * @param {unknown[]} answers
 * @param {unknown} body
 */
export async function play(synod, answers = [], body = null) {
  const { task } = await synod.queue.push("work", body, { backoffMs: 0, attemptsMax: 3 });
  const next = stops(synod, task);
  for (const answer of answers) {
    await next();
    await synod.queue.answer(task, answer);
  }
  return next();
}

/** Starts a node for the tests of a file. Returns a function that makes a client in a new space, with the list of its warnings. */
export function spaces() {
  /** @type {Awaited<ReturnType<typeof startNode>>} */
  let node;
  let count = 0;
  before(async () => {
    node = await startNode();
  });
  after(() => node.end());
  return () => {
    /** @type {string[]} */
    const warnings = [];
    const logger = { ...console, warn: (/** @type {string} */ text) => warnings.push(text) };
    return { synod: new Synod({ data: node.data, space: `space-${count++}`, logger }), warnings, data: node.data };
  };
}

/**
 * Returns the first item of a stream, and ends the stream.
 * @template T
 * @param {AsyncIterable<T>} stream
 */
export async function first(stream) {
  for await (const item of stream) return item;
  throw new Error("the stream has ended");
}

/** Values that handlers `put`, and a test awaits with `take`. */
export function channel() {
  const stream = new PassThrough({ objectMode: true });
  const values = stream[Symbol.asyncIterator]();
  return { put: (/** @type {unknown} */ value) => void stream.write(value), take: async () => (await values.next()).value };
}

/** Like `test`; each test gets a private node, and a client that logs nothing. */
export const onNode = (/** @type {string} */ name, /** @type {(synod: Synod) => unknown} */ body) =>
  withNode(test)(name, () => body(new Synod({ logger: { warn() {}, error() {} } })), { timeout: 60_000 });

// The dispatcher: slots, batches, lost leases and rate limits, for every kind of work.

import assert from "node:assert/strict";
import { once } from "node:events";
import { FatalError, RateLimitedError } from "synod";
import { channel, first, onNode } from "./support/workers.js";

/** @typedef {import("synod").Synod} Synod */

/** With this lease, no renewal can tell a test that a lease is lost. */
const leaseMs = 600_000;

const push = async (/** @type {Synod} */ { queue }, /** @type {number} */ length, terms = {}) =>
  (await queue.pushAll("work", Array.from({ length }, (_, body) => ({ body, ...terms })))).tasks.map(({ task }) => task);

async function states(/** @type {Synod} */ { queue }, /** @type {number[]} */ tasks, waitMs = 30_000) {
  const found = [];
  for (const task of tasks) found.push((await queue.await(task, { waitMs })).state);
  return found.join();
}

const all = (/** @type {string} */ state, /** @type {number} */ count) => Array(count).fill(state).join();

onNode("a worker holds no more than its slots, and uses batches", async (synod) => {
  const tasks = await push(synod, 400);
  const before = (await synod.space.show()).index;
  synod.queue.work("work", (task) => task.body, { concurrency: 20 });
  let [held, most, finished] = [0, 0, 0];
  for await (const { type } of synod.events({ after: "0", event: "queue.claimed,queue.finished" })) {
    if (type.endsWith("claimed")) most = Math.max(most, ++held);
    else if ((held--, ++finished) === tasks.length) break;
  }
  assert.equal(most, 20);
  assert.ok((await synod.space.show()).index - before < tasks.length / 2, "entries of the log");
});

/** @type {{ self?: unknown }} */
const cycle = {};
cycle.self = cycle;
for (const [name, bad] of Object.entries({ "is too large for a request": "x".repeat(2e6), "the node refuses": "x".repeat(2e3), "is a cycle": cycle })) {
  onNode(`a result that ${name} does not fail its batch`, async (synod) => {
    const tasks = await push(synod, 10);
    await synod.space.set("body_max_bytes", 1_024);
    synod.queue.work("work", (task) => (task.body === 5 ? bad : task.body), { concurrency: 10 });
    assert.equal(await states(synod, tasks), `${all("done", 5)},dead,${all("done", 4)}`);
    assert.deepEqual((await synod.queue.list("work")).tasks.map(({ attempts }) => attempts), Array(10).fill(1));
  });
}

for (const count of [1, 40]) {
  onNode(`a cancel of ${count} of 50 tasks reaches their handlers and no others`, async (synod) => {
    const [tasks, begun, fired, end] = [await push(synod, 50), channel(), channel(), channel()];
    const ended = end.take();
    synod.queue.work("work", async ({ id, signal }) => {
      begun.put(id);
      await Promise.race([once(signal, "abort").then(() => fired.put(id)), ended]);
    }, { concurrency: 50, leaseMs });
    await Promise.all(tasks.map(begun.take));
    const cancelled = tasks.splice(0, count);
    await Promise.all(cancelled.map((task) => synod.queue.cancel(task)));
    assert.deepEqual(new Set(await Promise.all(cancelled.map(fired.take))), new Set(cancelled));
    end.put(true);
    assert.equal(await states(synod, tasks), all("done", tasks.length));
  });
}

onNode("a handler that has finished its task is not interrupted", async (synod) => {
  const [[, other = 0], lost, outcome] = [await push(synod, 2), channel(), channel()];
  synod.queue.work("work", async ({ id, fence, client, signal }) => {
    if (id === other) return once(signal, "abort").then(lost.put);
    await client.queue.finish(id, fence);
    await synod.queue.cancel(other);
    await lost.take();
    outcome.put(signal.aborted);
  }, { concurrency: 2, leaseMs });
  assert.equal(await outcome.take(), false);
});

onNode("a refusal of a provider holds the key back, and costs no attempt", async (synod) => {
  const tasks = await push(synod, 2, { rateKey: "model", attemptsMax: 1 });
  let calls = 0;
  synod.queue.work("work", () => (calls++ ? 1 : Promise.reject(new RateLimitedError(600_000))));
  await first(synod.events({ after: "0", event: "queue.throttled" }));
  assert.equal(await states(synod, await push(synod, 1)), "done");
  assert.equal(await states(synod, tasks, 0), all("ready", 2));
  assert.match(JSON.stringify(await synod.space.why(`task:${tasks[0]}`)), /`model`/);
  await synod.queue.limit("model", undefined, { key: true, holdMs: 0 });
  assert.equal(await states(synod, tasks), all("done", 2));
});

/** @typedef {(held: { fence: number, attempt: number, signal: AbortSignal }) => unknown} Handler */
/** @type {Record<string, [(synod: Synod, handler: Handler, options: object) => Promise<void>, (synod: Synod) => Promise<unknown>]>} */
const KINDS = {
  mail: [(synod, ...rest) => synod.mail.work("wren", ...rest), (synod) => synod.asAgent("heron").mail.send("wren", 1)],
  group: [(synod, ...rest) => synod.topic.work("billing", "orders", ...rest), (synod) => synod.topic.publish("orders", 1)],
  stage: [(synod, ...rest) => synod.pipeline.work("line", "read", ...rest), (synod) => synod.pipeline.start("line", 1)],
  auction: [(synod, handler, options) => synod.auction.work("texts", handler, { ...options, bid: () => 1 }), (synod) => synod.auction.ask("texts", 1, { bidsMax: 1, leaseMs: 1_000 })],
  leader: [(synod, ...rest) => synod.election.work("nightly", ...rest), () => Promise.resolve()],
};

for (const [kind, [work, submit]] of Object.entries(KINDS)) {
  const prepare = async (/** @type {Synod} */ synod) => {
    await synod.asAgent("wren").agent.heartbeat();
    await synod.pipeline.define("line", { stages: [{ name: "read" }] });
    await submit(synod);
    return channel();
  };

  onNode(`${kind}: its lease is renewed`, async (synod) => {
    const lost = await prepare(synod);
    work(synod, async ({ signal }) => {
      // A lock that nothing renews ends long after the first lease.
      await synod.asAgent("clock").lock.acquire("time", { ttlMs: 2_000 });
      await synod.asAgent("reader").lock.acquire("time", { waitMs: 30_000 });
      lost.put(signal.aborted);
    }, { leaseMs: 1_000, graceMs: 0 });
    assert.equal(await lost.take(), false);
  });

  // An auction goes to the next bidder instead.
  if (kind === "auction") continue;

  onNode(`${kind}: it is tried again`, async (synod) => {
    const fences = await prepare(synod);
    work(synod, ({ fence }) => (fences.put(fence), Promise.reject(new Error("not yet"))), {});
    assert.ok((await fences.take()) < (await fences.take()));
  });

  onNode(`${kind}: it is handed back at a stop`, async (synod) => {
    const [fences, stop] = [await prepare(synod), new AbortController()];
    await work(synod, ({ fence, signal }) => (fences.put(fence), stop.abort(), once(signal, "abort")), { leaseMs, graceMs: 0, signal: stop.signal });
    work(synod, ({ fence, attempt }) => [fence, attempt].forEach(fences.put), {});
    assert.ok((await fences.take()) < (await fences.take()));
    assert.equal(await fences.take(), 1, "the attempt");
  });

  if (kind !== "mail" && kind !== "group") continue;

  onNode(`${kind}: a refusal of a provider costs no attempt`, async (synod) => {
    const attempts = await prepare(synod);
    work(synod, ({ attempt }) => (attempts.put(attempt), Promise.reject(new RateLimitedError(1))), {});
    assert.deepEqual(await Promise.all(Array.from({ length: 8 }, attempts.take)), Array(8).fill(1));
  });
}

onNode("failures reach the callers of mail and auctions", async (synod) => {
  const refuse = () => Promise.reject(new FatalError("it cannot be done"));
  await synod.asAgent("wren").agent.heartbeat();
  const heron = synod.asAgent("heron");
  await assert.rejects(heron.mail.call("wren", 1, { waitMs: 20 }), { name: "TimeoutError" });
  synod.mail.work("wren", refuse);
  synod.auction.work("texts", refuse, { bid: () => 1 });
  await assert.rejects(heron.mail.call("wren", 1), /is dead: .*it cannot be done/s);
  await assert.rejects(heron.auction.call("texts", 1, { bidsMax: 1 }), /is failed/);
});

onNode("bidders without names are different agents", async ({ auction }) => {
  for (const cost of [100, null, 1]) auction.work("texts", ({ price }) => [cost, price], { bid: () => cost });
  assert.deepEqual(await auction.call("texts", 1, { bidsMax: 2 }), [1, 1]);
});

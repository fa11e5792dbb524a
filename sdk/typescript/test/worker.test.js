// Workers and leases on a real node: results, failures, questions, lost leases and streams.

import assert from "node:assert/strict";
import { once } from "node:events";
import { Readable } from "node:stream";
import { after, before, test } from "node:test";
import { FatalError, InvalidError, LeaseLostError, Synod } from "synod";
import { startNode } from "./node.js";

/** @type {Awaited<ReturnType<typeof startNode>>} */
let node;
before(async () => {
  node = await startNode();
});
after(() => node.end());

/** @param {string} space */
const connect = (space) => new Synod({ data: node.data, space });

/**
 * Waits for the next event of this type.
 * @param {Synod} synod
 * @param {string} event
 */
async function next(synod, event) {
  for await (const one of synod.events({ after: "0", event })) return one.data;
}

test("a result, a failure and a question", async () => {
  const synod = connect("results");
  const stop = new AbortController();
  /** @type {string[]} */
  const errors = [];
  const work = synod.queue.work(
    "work",
    async (task) => {
      if (task.body === "fail") throw new FatalError("it cannot be done");
      if (task.body !== "ask") return task.body;
      const first = await task.ask("first?", ["yes", "no"]);
      await task.progress("half");
      return [first, await task.ask("second?"), task.note];
    },
    { concurrency: 2, signal: stop.signal, onError: (error) => errors.push(String(error)) },
  );
  const tasks = [];
  for (const body of ["plain", "fail", "ask"]) tasks.push((await synod.queue.push("work", body)).task);
  const [plain = 0, failed = 0, asked = 0] = tasks;
  let answers = 0;
  for await (const { type } of synod.events({ after: "0" })) {
    if (type === "synod.queue.parked") await synod.queue.answer(asked, ["yes", 7][answers++]);
    if (type === "synod.queue.finished" && (await synod.queue.show(asked)).state === "done") break;
  }
  stop.abort();
  await work;
  assert.equal((await synod.queue.show(plain)).result, "plain");
  assert.deepEqual((await synod.queue.show(asked)).result, ["yes", 7, "half"]);
  assert.equal((await synod.queue.show(failed)).state, "dead");
  assert.deepEqual(errors, ["FatalError: it cannot be done"]);
});

test("a handler may finish its task in a transaction", async () => {
  const synod = connect("own-finish");
  const stop = new AbortController();
  /** @type {unknown[]} */
  const errors = [];
  const options = { signal: stop.signal, onError: (/** @type {unknown} */ error) => errors.push(error) };
  const work = synod.queue.work("work", async (task) => {
    const txn = task.client.txn();
    void txn.queue.finish(task.id, task.fence, { result: "own" });
    await txn.commit();
  }, options);
  const { task } = await synod.queue.push("work", 1);
  assert.equal((await synod.queue.await(task, { waitMs: 20_000 })).result, "own");
  stop.abort();
  await work;
  assert.deepEqual(errors, []);
});

test("a blob takes text, and refuses what has no bytes", async () => {
  const { blob } = connect("blobs");
  for (const content of ["hello 123 ü", Readable.from(["hello ", new Uint8Array([49]), "23 ü"])]) {
    assert.equal(new TextDecoder().decode(await blob.load((await blob.store(content)).blob)), "hello 123 ü");
  }
  for (const wrong of /** @type {never[]} */ ([[1, 2], new Uint16Array(2), 17])) await assert.rejects(blob.store(wrong), /a blob takes/);
});

test("workers carry out the stages of a pipeline", async (context) => {
  const warn = context.mock.fn();
  const synod = new Synod({ data: node.data, space: "stages", logger: { ...console, warn } });
  const stop = new AbortController();
  const stages = [{ name: "split", fanOut: true }, { name: "read" }, { name: "vote", gather: "split" }];
  await synod.pipeline.define("review", { stages });
  await synod.space.set("backoff_ms", 0);
  const options = { signal: stop.signal, onError: () => undefined };
  const workers = [
    synod.pipeline.work("review", "split", () => ["style", "tests"], { ...options, name: "heron" }),
    synod.pipeline.work("review", "read", (job) => {
      if (job.body === "tests" && job.attempt === 1) throw new Error("try again");
      return `${job.body}: yes`;
    }, options),
    synod.pipeline.work("review", "vote", (job) => [job.inputs.length, job.body], options),
  ];
  const { item } = await synod.pipeline.start("review", 17);
  const shown = await synod.pipeline.show(item, { waitMs: 20_000 });
  stop.abort();
  await Promise.all(workers);
  assert.equal(shown.state, "done");
  const vote = shown.jobs.find((job) => job.stage === "vote");
  assert.deepEqual(vote?.results[0]?.body, [2, ["style: yes", "tests: yes"]]);
  const lines = warn.mock.calls.map((call) => call.arguments[0]);
  assert(lines.includes("heron waits for jobs of stage split of pipeline review in space stages"));
});

test("a worker goes on after too many failures", async (context) => {
  const synod = connect("rests");
  await synod.space.set("failures_max", 1);
  await synod.space.set("rest_ms", 500);
  await synod.space.set("attempts_max", 1);
  await synod.queue.push("work");
  await synod.asAgent("healthy").queue.claim("work");
  const stop = new AbortController();
  const warnings = context.mock.method(console, "warn", () => undefined).mock;
  const work = synod.queue.work(
    "work",
    (task) => {
      if (task.body === "fail") throw new Error("it cannot be done");
    },
    { signal: stop.signal, onError: () => undefined },
  );
  await synod.queue.push("work", "fail");
  await next(synod, "queue.rested");
  await synod.queue.push("work", "plain");
  await Promise.race([work, next(synod, "queue.finished")]);
  // The first line is that of the start.
  assert.match(String(warnings.calls[1]?.arguments[0]), /cannot claim for a while/);
  assert.equal(warnings.callCount(), 2);
  await synod.space.set("rest_ms", 600_000);
  await synod.queue.push("work", "fail");
  while (warnings.callCount() < 3) await synod.space.show();
  const since = Date.now();
  stop.abort();
  await work;
  assert(Date.now() - since < 5_000, "it stops at once");
});

test("a lost lease fires the signal, and a stopped worker hands back what it holds", async () => {
  const synod = connect("leases");
  const stop = new AbortController();
  /** @type {unknown[]} */
  const reasons = [];
  const work = synod.queue.work(
    "work",
    async (task) => {
      if (!task.signal.aborted) await once(task.signal, "abort");
      task.signal.throwIfAborted();
    },
    { concurrency: 2, leaseMs: 500, graceMs: 100, signal: stop.signal, onError: (error) => reasons.push(error) },
  );
  const { task: lost } = await synod.queue.push("work", "lost");
  await next(synod, "queue.claimed");
  const first = await synod.queue.show(lost);
  // Until a renewal that came after the end of the first lease.
  for (let now = first; now.at < first.at + 500; now = await synod.queue.show(lost)) {
    assert.equal(now.fence, first.fence, "the lease was not renewed");
  }
  await synod.queue.cancel(lost);
  const { task: held } = await synod.queue.push("work", "held");
  for (let state = ""; state !== "leased" || !reasons.length; ) ({ state } = await synod.queue.show(held));
  stop.abort();
  await work;
  assert(reasons.every((reason) => reason instanceof LeaseLostError));
  const { state, attempts } = await synod.queue.show(held);
  assert.deepEqual([state, attempts], ["ready", 0]);
});

/**
 * What a task and those that it led to have used.
 * @param {Synod} synod
 * @param {number} task
 */
async function spent(synod, task) {
  const { accounts } = await synod.fleet.spent();
  return accounts.find((account) => account.of === "task" && account.name === `${task}`)?.total;
}

test("usage is counted once", async () => {
  const synod = connect("usage");
  const stop = new AbortController();
  const work = synod.queue.work(
    "work",
    async (task) => {
      task.used({ tokens: 1 });
      await task.progress("first");
      task.used({ tokens: 2, cost: 5 });
      await assert.rejects(task.progress("x".repeat(2_000_000)), InvalidError);
      task.used({ tokens: 4 });
      if (task.body === "ask") await task.ask("enough?");
      if (task.body === "fail") throw new FatalError("it cannot be done");
      assert.throws(() => task.used({ cost: 0.5 }), /whole number/);
    },
    { signal: stop.signal, onError: () => undefined },
  );
  for (const { body, event } of [
    { body: "finish", event: "finished" },
    { body: "fail", event: "failed" },
    { body: "ask", event: "parked" },
  ]) {
    const { task } = await synod.queue.push("work", body);
    await next(synod, `queue.${event}`);
    assert.deepEqual(await spent(synod, task), { tokens: 7, cost: 5 });
  }
  stop.abort();
  await work;
});

for (const how of ["timeout", "cancel", "pause", "job", "endless", "lock"]) {
  test(`usage counts after the lease is lost: ${how}`, async () => {
    const synod = connect(`late-${how}`);
    const stop = new AbortController();
    const limits = { timeoutMs: 500, attemptsMax: 1 };
    await synod.pipeline.define("work", { stages: [{ name: "read", ...limits }] });
    await synod.pipeline.start("work");
    await synod.queue.push("work", null, ["timeout", "endless"].includes(how) ? limits : {});
    /** @param {import("synod").Task | import("synod").Job} task */
    const handler = async (task) => {
      const lost = once(task.signal, "abort");
      stop.abort();
      task.used({ tokens: 1 });
      if (how === "cancel") await synod.queue.cancel([task.id]);
      if (how === "pause") await synod.fleet.pause({ agent: "heron" });
      if (how !== "lock") await lost;
      task.used({ tokens: 2 });
      if (how === "lock") throw new LeaseLostError("a lock of the handler is lost");
      if (how === "endless") await new Promise(() => undefined);
    };
    const options = { name: "heron", leaseMs: 1_000, signal: stop.signal, onError: () => undefined };
    await (how === "job" ? synod.pipeline.work("work", "read", handler, options) : synod.queue.work("work", handler, options));
    const { accounts } = await synod.fleet.spent();
    assert.deepEqual(accounts.find(({ name }) => name === "work")?.total, { tokens: 3 });
  });
}

test("what a task pushes belongs to it", async () => {
  const synod = connect("children");
  const stop = new AbortController();
  let held = 0;
  const both = new AbortController();
  const work = synod.queue.work(
    "work",
    async (task) => {
      if (task.body === "child") return task.used({ tokens: 10 });
      // With two tasks, the node cannot tell which one pushes.
      if (++held === 2) both.abort();
      else await once(both.signal, "abort");
      const txn = task.client.txn();
      void txn.queue.pushAll("work", [{ body: "child" }, { body: "child" }]);
      await txn.commit();
      await task.client.queue.push("work", "child");
      await task.client.inSpace("children-2").queue.push("work", "child");
    },
    { concurrency: 2, signal: stop.signal },
  );
  /** @type {Map<number, string>} */
  const traces = new Map();
  for (const n of [1, 2]) {
    const traceparent = `00-${String(n).repeat(32)}-${String(n).repeat(16)}-01`;
    traces.set((await synod.withOptions({ traceparent }).queue.push("work", "root")).task, traceparent);
  }
  const found = [];
  let finished = 0;
  for await (const event of synod.events({ after: "0", event: "queue.finished" })) {
    if (!traces.has(Number(event.data.task))) found.push(Object(event).traceparent);
    if (++finished === 8) break;
  }
  const [first, second] = traces.values();
  assert.deepEqual(found.sort(), [first, first, first, second, second, second]);
  for (const task of traces.keys()) assert.deepEqual(await spent(synod, task), { tokens: 30 });
  stop.abort();
  await work;
});

for (const leaseMs of [300, 600_000]) {
  test(`a running task gets the reason of a pause, with a lease of ${leaseMs} ms`, async (context) => {
    const synod = connect(`pause-${leaseMs}`);
    const stop = new AbortController();
    const warnings = context.mock.method(console, "warn", () => undefined).mock;
    const work = synod.queue.work(
      "work",
      async (task) => {
        // With the short lease, a renewal brings the reason.
        while (!task.stop) await (leaseMs === 300 ? synod.space.show() : task.progress("working"));
        for (let n = 0; n < 3; n++) await task.progress("ending");
        return task.stop;
      },
      { name: "heron", leaseMs, signal: stop.signal },
    );
    const { task } = await synod.queue.push("work");
    await next(synod, "queue.claimed");
    await synod.fleet.pause({ agent: "heron", gently: true, reason: "it repeats itself" });
    await next(synod, "queue.finished");
    stop.abort();
    await work;
    assert.match(String((await synod.queue.show(task)).result), /it repeats itself/);
    const told = warnings.calls.filter((call) => /finish what you hold/.test(String(call.arguments[0])));
    assert.equal(told.length, 1);
  });
}

test("a command of a transaction cannot be awaited before the transaction", async () => {
  const txn = connect("transactions").txn();
  const later = txn.kv.put("a", 1);
  await assert.rejects(async () => later, /call `commit` first/);
  await txn.commit();
  assert((await later).revision > 0);
});

test("a signed vote is accepted", async () => {
  const synod = connect("votes");
  const { Key } = await import("synod");
  const key = await Key.of("heron", node.data);
  const seats = [{ voter: "heron", key: key.did }];
  const { ballot } = await synod.ballot.open("release", "Release?", { seats, signed: true });
  await synod.asAgent("heron").ballot.vote(ballot, "yes", key);
  assert.equal((await synod.ballot.await(ballot)).choice, "yes");
});

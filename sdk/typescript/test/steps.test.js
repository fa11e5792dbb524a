// Steps and output: what is recorded is not paid for again.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { NotFoundError, Synod } from "synod";
import { z } from "zod";
import { all, ended, happens, latch, outcome, text } from "./support/steps.js";
import { first, play, spaces, stops, working } from "./support/workers.js";

/** @typedef {import("synod").Task} Task */

const connect = spaces();
const again = () => Promise.reject(new Error("again"));

test("each run gets the same values, and each attempt of a step the same key", async (context) => {
  /** @type {[unknown[][], string[]]} */
  const [runs, keys] = [[], []];
  const values = [undefined, null, 0, "", new Date(0), { gone: undefined, big: 2n ** 60n, snake_case: 1 }, new Uint8Array([255])];
  const shown = await outcome(context, connect().synod, async (task) => {
    const run = [];
    for (const value of values) {
      run.push(await task.step("value", ({ key }) => {
        keys.push(key);
        task.used({ tokens: 5 });
        return task.attempt === 1 ? again() : value;
      }));
    }
    runs.push([...run, await task.step("date", () => "1970-01-01", { schema: z.string().transform((day) => new Date(day)) })]);
    if (task.attempt === 2) await again();
  });
  const decoded = [undefined, null, 0, "", new Date(0), { big: 2n ** 60n, snake_case: 1 }, new Uint8Array([255]), new Date(0)];
  assert.deepEqual(runs, [decoded, decoded]);
  assert.equal(keys[0], keys[1]);
  assert.deepEqual([keys.length, new Set(keys).size, shown.usage?.tokens], [8, 7, 40]);
});

test("keys differ between tasks and between spaces, and not between workers", async (context) => {
  /** @type {string[]} */
  const keys = [];
  for (const { synod } of [connect(), connect()]) {
    const tasks = [(await synod.queue.push("work", null, { attemptsMax: 1 })).task, (await synod.queue.push("work", null, { attemptsMax: 1 })).task];
    for (const name of ["heron", "wren"]) {
      const stop = working(context, synod, (task) => task.step("pay", ({ key }) => (keys.push(key), again())), { name });
      for (const task of tasks) await ended(synod, task);
      await stop();
      for (const task of tasks) await synod.queue.retry(task);
    }
  }
  assert.deepEqual([keys.length, new Set(keys).size], [8, 4]);
});

test("parallel steps may end in any order, and have their own usage", async (context) => {
  const [{ synod }, second] = [connect(), latch()];
  let calls = 0;
  const shown = await outcome(context, synod, async (task) => {
    const call = (/** @type {number} */ tokens) => (calls++, task.used({ tokens }), tokens);
    const found = await Promise.all([task.step("look", () => second.opened.then(() => call(1))), task.step("look", () => call(2)).finally(second.open)]);
    return task.attempt === 1 ? again() : found;
  });
  assert.deepEqual([shown.result, calls], [[1, 2], 2]);
  assert.deepEqual((await all(synod.queue.steps(shown.task))).map(({ occurrence, usage }) => [occurrence, usage?.tokens]), [[2, 2], [1, 1]]);
});

test("a failure lets a parallel step record", async (context) => {
  let calls = 0;
  const shown = await outcome(context, connect().synod, async (task) => {
    const failed = latch();
    // The round trip ends after the handler.
    const slow = task.step("slow", () => (calls++, failed.opened.then(() => task.client.kv.increment("slow"))));
    await Promise.all([slow, task.step("flaky", () => task.attempt > 1 || again())]).finally(failed.open);
  });
  assert.deepEqual([shown.state, shown.attempts, calls], ["done", 2, 1]);
});

/** @type {{ self?: unknown }} */
const cycle = {};
cycle.self = cycle;
/** @type {[string, (task: Task) => Promise<unknown>, RegExp][]} */
const mistakes = [
  ["an empty name", (task) => task.step("", () => 1), /1 to 200 bytes/],
  ["a long name", (task) => task.sleep("é".repeat(101), 1), /1 to 200 bytes/],
  // @ts-expect-error It needs a function.
  ["a promise for a function", (task) => task.step("eager", Promise.resolve(1)), /`eager` needs a function/],
  ["a cycle as a result, even with a catch,", (task) => task.step("odd", () => cycle).catch(() => 1), /result of the step `odd`; return JSON/],
  ["a function as a result", (task) => task.step("odd", () => again), /result of the step `odd`; return JSON/],
  ["a result that is too large", (task) => task.step("large", () => new Uint8Array(70e6)), /cannot record the step `large`/],
  ["output that is too large", (task) => task.step("large", ({ emit }) => emit("x".repeat(1_500_000))), /cannot emit output: too large/],
  ["a result that does not fit", (task) => task.step("count", () => 1.5, { schema: z.int() }), /result/],
  // @ts-expect-error It needs children.
  ["a child that is not awaited", (task) => task.gather([task.spawn("other")]), /await each `task.spawn`/],
  // @ts-expect-error It needs a time.
  ["a sleep without a time", (task) => task.sleep("nap"), /number of milliseconds/],
];
for (const [name, mistake, reason] of mistakes) {
  test(`${name} is fatal`, async (context) => {
    const { state, attempts, history } = await outcome(context, connect().synod, mistake);
    assert.deepEqual([state, attempts], ["dead", 1]);
    assert.match(history[0]?.reason ?? "", reason);
  });
}

test("another digest is fatal", async (context) => {
  const shown = await outcome(context, connect().synod, (task) => task.step("plan", () => 1, { digest: `${task.attempt > 2}` }).then(again));
  assert.equal(shown.attempts, 3);
  assert.match(shown.history.at(-1)?.reason ?? "", /`plan` was recorded with another digest/);
});

test("a redacted result is fatal until a retry from its step", async (context) => {
  const { synod } = connect();
  const [{ task }, old] = [await synod.queue.push("work"), synod.asAgent("old")];
  const fence = (await old.queue.claim("work")).tasks[0]?.fence ?? 0;
  const { index = 0 } = await old.queue.step(task, fence, "look up", { result: "secret" });
  await old.queue.release(task, fence);
  await synod.space.redact(index, [], { reason: "a test" });
  working(context, synod, (task) => task.step("look up", () => "new").catch(() => "fallback"));
  assert.match((await ended(synod, task)).history[0]?.reason ?? "", new RegExp(`redacted; run it again with \`synod queue retry ${task} --from 'look up'\``));
  await synod.queue.retry(task, { from: "look up" });
  assert.equal((await ended(synod, task)).result, "new");
});

test("a long task reads all pages of its steps", async (context) => {
  let calls = 0;
  const { result } = await outcome(context, connect().synod, async (task) => {
    const found = [];
    for (let round = 0; round < 21; round++) found.push(...(await Promise.all(Array.from({ length: 50 }, (_, n) => task.step("n", () => (calls++, round * 50 + n))))));
    await task.sleep("no time", 0);
    return task.attempt === 1 ? again() : found;
  });
  assert.deepEqual([result, calls], [Array.from({ length: 1_050 }, (_, n) => n), 1_050]);
});

for (const depth of [0, 1]) {
  test(`a loop at depth ${depth} stops at its budget, and goes on after a yes`, async (context) => {
    const { synod } = connect();
    /** @type {number[]} */
    const calls = [];
    const { task } = await synod.queue.push("work", depth);
    await synod.fleet.budget("task", `${task}`, { tokens: 30 });
    working(context, synod, async (task) => {
      if (task.body) return task.gather([await task.spawn("work", 0)]);
      for (let n = 0; n < 5; n++) await task.step("think", ({ used }) => void (calls.push(n), used({ tokens: 10 }))).catch(() => undefined);
    });
    await first(synod.events({ after: "0", event: "queue.released" }));
    const { data } = await first(synod.events({ after: "0", event: "queue.parked" }));
    assert.deepEqual(calls, [0, 1, 2]);
    await synod.queue.answer(Number(data.task), "go on with the same amount again");
    const { state, attempts, usage } = await ended(synod, task);
    assert.deepEqual([state, attempts, usage?.tokens, calls], ["done", 1, 50, [0, 1, 2, 3, 4]]);
  });
}

test("a worker that stops in a step keeps the earlier ones, and reports the usage", async (context) => {
  const [{ synod }, inside] = [connect(), latch()];
  const { task } = await synod.queue.push("work");
  const stop = working(context, synod, async (task) => {
    await task.step("plan", () => "old");
    await task.step("write", ({ used }) => (used({ tokens: 3 }), inside.open(), once(task.signal, "abort")));
  }, { graceMs: 0 });
  await inside.opened;
  await stop();
  working(context, synod, async (task) => [await task.step("plan", () => "new"), await task.step("write", () => "new")]);
  const { result, attempts, usage } = await ended(synod, task);
  assert.deepEqual([result, attempts, usage?.tokens], [["old", "new"], 1, 3]);
});

test("equal questions need an answer each, and a retry from a step keeps what came before", async (context) => {
  const { synod } = connect();
  /** @type {string[]} */
  const keys = [];
  working(context, synod, async (task) => {
    const call = (/** @type {string} */ name) => task.step(name, ({ key }) => keys.push(key));
    return [await call("plan"), await task.ask("Go on?", ["yes"]), await call("write"), await task.ask("Go on?", ["yes"])];
  });
  const { task, result } = await play(synod, ["a", "b"]);
  assert.deepEqual(result, [1, "a", 2, "b"]);
  await synod.queue.retry(task, { from: "write" });
  await happens(synod, "parked", task, 3);
  await synod.queue.answer(task, "c");
  assert.deepEqual([(await ended(synod, task)).result, new Set(keys).size], [[1, "a", 3, "c"], 3]);
});

test("a reader that reconnects across a retry ends with the exact text", async (context) => {
  const [{ synod }, read] = [connect(), latch()];
  working(context, synod, async (task) => {
    for (const piece of "abc") task.emit(piece);
    await task.step("plan", () => task.emit("-plan-"));
    task.emit("d");
    await task.step("write", async ({ emit }) => {
      emit(task.attempt === 1 ? "wrong" : "right");
      await read.opened;
      if (task.attempt === 1) await again();
    });
    for (let n = 0; n < 500; n++) task.emit(`${n % 10}`);
  });
  const { task } = await synod.queue.push("work", null, { backoffMs: 0 });
  const records = [];
  for await (const record of synod.queue.follow(task)) if (records.push(record) && text(records).endsWith("wrong")) break;
  read.open();
  await happens(synod, "failed", task);
  records.push(...(await all(synod.queue.follow(task, { from: records.at(-1)?.cursor }))));
  const whole = `abc-plan-dright${"0123456789".repeat(50)}`;
  assert.deepEqual([text(records), text(await all(synod.queue.follow(task)))], [whole, whole]);
  assert.deepEqual([records.at(-1)?.state, records.length < 100], ["done", true]);
  await assert.rejects(first(synod.queue.follow(task + 1_000)), NotFoundError);
});

test("output may be any payload, and more than fits in a request; a question does not repeat it", async (context) => {
  const { synod } = connect();
  const pieces = ["", { snake_case: 1 }, null, new Uint8Array([255]), ...Array.from({ length: 1_100 }, (_, n) => n), ...Array(12).fill("x".repeat(100_000))];
  working(context, synod, async (task) => {
    for (const piece of pieces) task.emit(piece);
    task.emit(await task.ask("More?"));
  });
  const records = await all(synod.queue.follow((await play(synod, [true])).task));
  assert.deepEqual(records.filter(({ kind }) => kind !== "state" && kind !== "note").map(({ data }) => data), [...pieces, true]);
});

test("a plain task costs no request but its claim and its result, and a step costs one", async (context) => {
  const { synod } = connect();
  const post = context.mock.method(Synod.prototype, "post").mock;
  const ours = /^queue\/(?!push|await|show|claim|attend)|^space\/me/;
  const sent = () => post.calls.map(({ arguments: [path] }) => path).filter((path) => ours.test(path) || path === "txn");
  working(context, synod, async (task) => {
    task.used({ tokens: 1 });
    for (let n = 0; n < task.body; n++) await task.step("n", () => n);
  });
  for (const steps of [0, 2, 1]) await stops(synod, (await synod.queue.push("work", steps)).task)();
  assert.deepEqual(sent(), ["queue/finish", "space/me", "queue/step", "queue/step", "queue/finish", "queue/step", "queue/finish"]);
  // One at the start of the worker, and one that waits for all three tasks.
  assert.equal(post.calls.filter(({ arguments: [path] }) => path === "queue/attend").length, 2);
});

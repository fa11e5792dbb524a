// Children, sleeps and signals: a task that waits holds no slot, and no code runs behind its wait.

import assert from "node:assert/strict";
import { test } from "node:test";
import { FailedError, FatalError, LeaseLostError } from "synod";
import { z } from "zod";
import { all, ended, happens, latch, outcome } from "./support/steps.js";
import { channel, spaces, working } from "./support/workers.js";

/** @typedef {import("synod").Task} Task */

const connect = spaces();
const HOUR_MS = 3_600_000;

/** Spawns two children one level lower, and gathers them. */
const branch = async (/** @type {Task} */ task) => task.gather(await Promise.all([task.spawn("work", task.body - 1), task.spawn("work", task.body - 1)]));

test("one slot completes a tree three levels deep", async (context) => {
  const { result, attempts } = await outcome(context, connect().synod, async (task) => {
    const [left = 0, right = 0] = task.body ? await branch(task) : await task.gather([]);
    return 1 + left + right;
  }, 3);
  assert.deepEqual([result, attempts], [15, 1]);
});

test("the first failure of a child is fatal, and a retry continues the failed children", async (context) => {
  const { synod } = connect();
  const words = synod.queue.of("work", { body: z.string(), result: z.string().transform((word) => [word]) });
  let isFixed = false;
  /** @type {unknown[]} */
  let settled = [];
  const { task, state, attempts, history } = await outcome(context, synod, async (task) => {
    if (task.body === "ok" || (task.body && isFixed)) return task.body;
    if (task.body) throw new FatalError(String(task.body));
    const children = await Promise.all(["last", "ok", "first"].map((body, priority) => task.spawn(words, body, { priority })));
    settled = (await task.gatherSettled(children)).map((one) => (one.status === "fulfilled" ? one.value : one.reason instanceof FailedError && one.reason.state));
    return task.gather(children);
  });
  assert.deepEqual([state, attempts, settled], ["dead", 1, ["dead", ["ok"], "dead"]]);
  assert.match(history[0]?.reason ?? "", /the child `work`, is dead: FatalError: first/);
  isFixed = true;
  await synod.queue.retry(task);
  assert.deepEqual((await ended(synod, task)).result, [["last"], ["ok"], ["first"]]);
});

test("a parent can catch a failure before its other children end, which are cancelled with it", async (context) => {
  const { synod } = connect();
  const { task, result } = await outcome(context, synod, async (task) => {
    if (task.body) throw new FatalError("broken");
    const children = [await task.spawn("unserved"), await task.spawn("work", true)];
    return task.gather(children).catch((/** @type {FailedError} */ error) => error.child === children[1]?.id);
  });
  const [, unserved] = await all(synod.queue.tree(task));
  assert.deepEqual([result, (await ended(synod, unserved?.task ?? 0)).state], [true, "cancelled"]);
});

test("after a cancel no descendant begins a step", async (context) => {
  const [{ synod }, inside, left, cancelled] = [connect(), channel(), channel(), latch()];
  let begun = 0;
  working(context, synod, async (task) => {
    if (task.body) return branch(task);
    await task.step("first", () => (inside.put(task.id), cancelled.opened)).catch(() => undefined);
    left.put(await task.step("second", () => ++begun).catch((/** @type {unknown} */ error) => error instanceof LeaseLostError));
  }, { concurrency: 4 });
  const { task } = await synod.queue.push("work", 2);
  const leaves = await Promise.all([1, 2, 3, 4].map(inside.take));
  await synod.queue.cancel(task);
  cancelled.open();
  assert.deepEqual([await Promise.all(leaves.map(left.take)), begun], [Array(4).fill(true), 0]);
  assert.deepEqual((await all(synod.queue.tree(task))).map(({ state }) => state), Array(7).fill("cancelled"));
});

test("a sleep lasts its time once, and costs no attempt", async (context) => {
  const { synod } = connect();
  const { task, attempts, history } = await outcome(context, synod, async (task) => {
    const isFirst = (await task.step("fence", () => task.fence)) === task.fence;
    await task.sleep("nap", isFirst ? 100.5 : HOUR_MS);
  });
  const [before = 0, after = 0] = (await all(synod.queue.steps(task))).map((step) => step.ended);
  assert.deepEqual([attempts, history], [1, []]);
  assert.ok(after - before >= 100, `it lasted ${after - before} ms`);
});

test("early signals are kept, and a timeout stays one", async (context) => {
  const { synod } = connect();
  const { task } = await synod.queue.push("work");
  for (const body of ["1", undefined]) await synod.queue.signal(task, "hint", body);
  let runs = 0;
  working(context, synod, async (task) => {
    runs++;
    const early = [await task.receive("hint", { schema: z.string().transform(Number) }), await task.receive("hint", { timeoutMs: HOUR_MS })];
    return [...early, typeof (await task.receive("hint", { timeoutMs: 0 })), await task.receive("hint")];
  });
  await happens(synod, "suspended", task);
  await synod.queue.signal(task, "hint", 3);
  assert.deepEqual([(await ended(synod, task)).result, runs], [[1, null, "undefined", 3], 2]);
});

test("a timeout ends the wait of a suspended task", async (context) => {
  const { result } = await outcome(context, connect().synod, async (task) => (await task.receive("hint", { timeoutMs: 50 })) ?? "none");
  assert.equal(result, "none");
});

test("parallel waits overlap", async (context) => {
  const { synod } = connect();
  working(context, synod, (task) => Promise.all(Array.from({ length: 120 }, () => task.receive("n"))));
  const { task } = await synod.queue.push("work");
  await happens(synod, "suspended", task);
  assert.equal((await synod.queue.show(task)).steps, 120);
  const numbers = Array.from({ length: 120 }, (_, n) => n);
  for (const part of [numbers.slice(0, 60), numbers.slice(60)]) {
    const txn = synod.txn();
    for (const n of part) txn.queue.signal(task, "n", n);
    await txn.commit();
  }
  assert.deepEqual((await ended(synod, task)).result, numbers);
});

test("a race of waits has the same winner in every run", async (context) => {
  const { synod } = connect();
  /** @type {unknown[]} */
  const winners = [];
  working(context, synod, async (task) => {
    winners.push(await Promise.race([task.receive("late"), task.sleep("nap", HOUR_MS), task.receive("early").then(String).then(String)]));
    await task.sleep("pause", 20);
    await task.receive("end");
  });
  const { task } = await synod.queue.push("work");
  await happens(synod, "suspended", task);
  await synod.queue.signal(task, "early", "early");
  await happens(synod, "suspended", task, 3);
  for (const name of ["late", "end"]) await synod.queue.signal(task, name, name);
  assert.equal((await ended(synod, task)).state, "done");
  assert.deepEqual(new Set(winners), new Set(["early"]));
});

/** @type {[string, (task: Task) => Promise<unknown>][]} */
const waits = [
  ["a question", (task) => task.ask("Go on?")],
  ["a receipt", (task) => task.receive("go")],
  ["a gather", async (task) => (await task.gather([await task.spawn("other")]))[0]],
];

/** Waits until the task is given back, and returns the function that ends its wait with `on`. */
async function waiting(/** @type {import("synod").Synod} */ synod, /** @type {number} */ task, /** @type {string} */ kind) {
  await happens(synod, kind === "a question" ? "parked" : "suspended", task);
  return async () => {
    if (kind === "a question") return synod.queue.answer(task, "on");
    if (kind === "a receipt") return synod.queue.signal(task, "go", "on");
    const [{ task: child = 0, fence = 0 } = {}] = (await synod.queue.claim("other")).tasks;
    return synod.queue.finish(child, fence, { result: "on" });
  };
}

for (const [kind, wait] of waits) {
  test(`a catch-all cannot pass ${kind}`, async (context) => {
    const { synod } = connect();
    /** @type {string[]} */
    const passed = [];
    working(context, synod, async (task) => {
      task.used({ tokens: 3 });
      try {
        return await wait(task);
      } catch {
        passed.push("catch");
      } finally {
        passed.push("finally");
      }
    });
    const { task } = await synod.queue.push("work");
    const end = await waiting(synod, task, kind);
    assert.deepEqual(passed, []);
    await end();
    const { result, history, usage } = await ended(synod, task);
    assert.deepEqual([result, history, usage?.tokens, passed], ["on", [], 6, ["finally"]]);
  });

  test(`${kind} lets running steps record`, async (context) => {
    const [{ synod }, inside] = [connect(), latch()];
    working(context, synod, async (task) => {
      // The round trips end after the wait has begun.
      const count = () => (inside.open(), task.client.kv.increment("calls").then(() => task.client.kv.value("calls")));
      return Promise.all([task.step("slow", count), inside.opened.then(() => wait(task))]);
    });
    const { task } = await synod.queue.push("work");
    const end = await waiting(synod, task, kind);
    assert.equal((await all(synod.queue.steps(task, { name: "slow" }))).length, 1);
    await end();
    assert.deepEqual((await ended(synod, task)).result, [1, "on"]);
  });
}

test("a wait that the handler has left does not keep its task", async (context) => {
  const { result } = await outcome(context, connect().synod, (task) => Promise.race([task.sleep("limit", HOUR_MS), task.step("quick", () => "done")]));
  assert.equal(result, "done");
});

test("a race of steps has the same winner in a replay", async (context) => {
  /** @type {unknown[]} */
  const winners = [];
  const { state } = await outcome(context, connect().synod, async (task) => {
    let decide = () => {};
    const decided = new Promise((done) => (decide = () => done("slow")));
    const slow = task.step("slow", () => decided);
    winners.push(await Promise.race([slow, task.step("fast", () => "fast")]));
    decide();
    await slow;
    if (winners.length === 1) throw new Error("once more");
  });
  assert.deepEqual([state, winners], ["done", ["fast", "fast"]]);
});

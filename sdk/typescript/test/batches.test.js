// `task.each`, and forced retries of the batches that do without it.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { ended, outcome } from "./support/steps.js";
import { spaces, working } from "./support/workers.js";

const connect = spaces();

for (const concurrency of [1, 3])
  test(`each repeats only the failed items and reports once, with ${concurrency} at a time`, async (context) => {
    const [{ synod }, calls, keys] = [connect(), /** @type {string[]} */ ([]), new Set()];
    const { result } = await outcome(context, synod, async (task) => {
      const paid = await task.each("bill", ["a", "b", "c"], (item, { key }) => (calls.push(item), keys.has(key) || (keys.add(key) && item === "b") ? item : Promise.reject(new Error("busy"))), { concurrency });
      return task.step("report", () => (calls.push("report"), paid));
    });
    assert.deepEqual([result, calls, keys.size], [["a", "b", "c"], ["a", "b", "c", "a", "c", "report"], 3]);
  });

test("the failures that eachSettled returns are final", async (context) => {
  const [{ synod }, calls] = [connect(), /** @type {number[]} */ ([])];
  const { result } = await outcome(context, synod, async (task) => {
    const ends = await task.eachSettled("bill", [0, 1], (item) => calls.push(item) > 1 || Promise.reject(new Error("busy")));
    assert.ok(task.attempt > 1);
    return ends.map((end) => (end.status === "rejected" ? String(end.reason) : end.value));
  });
  assert.deepEqual([result, calls], [["Error: busy", true], [0, 1]]);
});

test("a cancel ends the items that have not begun", async (context) => {
  const [{ synod }, calls] = [connect(), /** @type {number[]} */ ([])];
  working(context, synod, (task) => task.each("bill", [0, 1, 2, 3], async (item) => void (calls.push(item) === 2 && (await synod.queue.cancel(task.id)))), { cancelGraceMs: 600_000 });
  assert.deepEqual([(await ended(synod, (await synod.queue.push("work")).task)).state, calls], ["cancelled", [0, 1]]);
});

test("after force no item takes the record of another", async (context) => {
  const [{ synod }, paid, faults] = [connect(), /** @type {string[]} */ ([]), new Set(["b"])];
  working(context, synod, async (task) => {
    const errors = /** @type {Error[]} */ ([]);
    for (const item of "abc")
      await task.step("check", () => assert.ok(!faults.delete(item)))
        .then(() => task.step("pay", () => paid.push(item)), (/** @type {Error} */ error) => errors.push(error));
    if (errors[0]) throw errors[0];
  });
  const { task } = await synod.queue.push("work");
  await ended(synod, task);
  await synod.queue.retry(task, { force: true });
  assert.match(String((await ended(synod, task)).history.at(-1)?.reason), /\(rule 6\)/);
  assert.deepEqual(paid, ["a", "c"]);
});

test("force repeats only the failed item of a batch", async (context) => {
  const { synod } = connect();
  const keys = /** @type {string[]} */ ([]);
  working(context, synod, async (task) => {
    const errors = /** @type {Error[]} */ ([]);
    for (let item = 0; item < 3; item++)
      await task.step(`debit ${item}`, ({ key }) => (keys.push(key) === 2 ? Promise.reject(new Error("busy")) : null))
        .then(() => task.step(`slip ${item}`, () => null), (/** @type {Error} */ error) => errors.push(error));
    if (errors[0]) throw errors[0];
  });
  const { task } = await synod.queue.push("work", null);
  assert.equal((await ended(synod, task)).state, "dead");
  await synod.queue.retry(task, { force: true });
  assert.deepEqual([(await ended(synod, task)).state, keys.slice(3)], ["done", [keys[1]]]);
});

test("a forced step may keep its place in a pool", async (context) => {
  const { synod } = connect();
  const calls = /** @type {number[]} */ ([]);
  working(context, synod, async (task) => {
    const [items, errors, last] = [[0, 1, 2, 3], /** @type {Error[]} */ ([]), new EventTarget()];
    const debit = async (/** @type {number} */ item) => {
      if (calls.push(item) === 1) throw new Error("busy");
      if (item === 1) await once(last, "begun");
      if (item === 3) last.dispatchEvent(new Event("begun"));
    };
    const bill = async () => {
      for (let item; (item = items.shift()) !== undefined; )
        await task.step(`debit ${item}`, debit.bind(null, item)).catch((/** @type {Error} */ error) => errors.push(error));
    };
    await Promise.all([bill(), bill()]);
    if (errors[0]) throw errors[0];
  });
  const { task } = await synod.queue.push("work", null);
  assert.equal((await ended(synod, task)).state, "dead");
  await synod.queue.retry(task, { force: true });
  assert.deepEqual([(await ended(synod, task)).state, calls], ["done", [0, 1, 2, 3, 0]]);
});

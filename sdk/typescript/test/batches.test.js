// Batches whose items have names of their own, and whose payments use their keys.

import assert from "node:assert/strict";
import { test } from "node:test";
import { FatalError } from "../dist/index.js";
import { ended } from "./support/steps.js";
import { spaces, working } from "./support/workers.js";

const connect = spaces();

/** A service whose listed calls fail once. Each call that gets a key is a payment. */
function bankWith(/** @type {string[]} */ ...faults) {
  const paid = new Map();
  const call = (/** @type {string} */ name, /** @type {string | undefined} */ key = undefined) => {
    if (faults.includes(name)) throw new Error(`${faults.splice(faults.indexOf(name), 1)[0]}: connection reset`);
    if (key) paid.set(key, name);
  };
  return { call, paid: () => [...paid.values()].sort() };
}

test("an error of the batch itself does not repeat a failure that a fallback has replaced", async (context) => {
  const [{ synod }, { call, paid }] = [connect(), bankWith("transfer 1", "read 2")];
  working(context, synod, async (task) => {
    const pay = (/** @type {string} */ name) => task.step(name, ({ key }) => call(name, key));
    let failed = 0;
    for (const item of [0, 1, 2, 3])
      try {
        await task.step(`read ${item}`, () => call(`read ${item}`));
        await pay(`transfer ${item}`).catch(() => pay(`cheque ${item}`));
      } catch {
        failed++;
      }
    if (failed) throw new Error(`${failed} items have failed`);
  });
  const { state } = await ended(synod, (await synod.queue.push("work", null, { backoffMs: 0 })).task);
  assert.deepEqual([state, paid()], ["done", ["cheque 1", "transfer 0", "transfer 2", "transfer 3"]]);
});

for (const [cap, isNested] of /** @type {const} */ ([[2, false], [2, true], [4, false]]))
  test(`a repeat under a cap of ${cap}${isNested ? " with nested steps" : ""} is no success if it has taken the place of a payment`, async (context) => {
    const [{ synod }, { call, paid }] = [connect(), bankWith("read 1")];
    working(context, synod, async (task) => {
      const errors = [];
      let left = cap;
      for (const item of [0, 1, 2, 3])
        try {
          await task.step(`read ${item}`, () => call(`read ${item}`));
          const pay = (/** @type {string} */ name) => task.step(name, ({ key }) => call(`pay ${item}`, key));
          if (left-- > 0) await (isNested ? task.step(`pay ${item}`, () => pay("bank")) : pay(`pay ${item}`));
        } catch (error) {
          errors.push(error);
          await task.step(`alert ${item}`, ({ key }) => key);
        }
      if (errors.length) throw new AggregateError(errors);
    });
    const { task } = await synod.queue.push("work", null, { backoffMs: 0 });
    const { state, history } = await ended(synod, task);
    const isSaid = history?.at(-1)?.reason?.includes("`pay 2` has had its effect before the repeat of `read 1`");
    assert.deepEqual([state, isSaid], cap === 2 ? ["dead", true] : ["done", false]);
    await synod.queue.retry(task, { keep: true });
    assert.deepEqual([(await ended(synod, task)).state, paid().length], ["done", cap === 2 ? 3 : 4]);
  });

test("pages that throw their errors go on without a step between them", async (context) => {
  const [{ synod }, { call, paid }] = [connect(), bankWith("1")];
  working(context, synod, async (task) => {
    for (const page of ["012", "345"]) {
      const errors = /** @type {unknown[]} */ ([]);
      for (const item of page) await task.step("pay", ({ key }) => call(item, key)).catch((error) => errors.push(error));
      if (errors.length) throw errors[0];
    }
  });
  const { state } = await ended(synod, (await synod.queue.push("work", null, { backoffMs: 0 })).task);
  assert.deepEqual([state, paid().join("")], ["done", "012345"]);
});

for (const [read, pay, fails] of [["read 7", "refund 7", "notify 7"], ["calculate refund 7", "pay 7", "pay 7"]])
  test(`neither \`${read}\` nor \`${pay}\` is a compensation in its own round`, async (context) => {
    const [{ synod }, { call }, keys] = [connect(), bankWith(`${fails}`), new Set()];
    working(context, synod, async (task) => {
      for (let round = 0; round < 2; round++)
        try {
          for (const name of [`${read}`, `${pay}`, "notify 7"]) await task.step(name, (step) => void [name === pay && keys.add(step.key), call(name)]);
          return;
        } catch (error) {
          if (error instanceof FatalError) throw error;
        }
    }, { strict: true });
    const { history } = await ended(synod, (await synod.queue.push("work", null, { backoffMs: 0 })).task);
    assert.deepEqual([history?.[0]?.reason?.includes("is called again"), keys.size], [true, 1]);
  });

for (const cancelledIn of ["read", "pay", "notify"])
  test(`a loop that catches a cancel after \`${cancelledIn}\` begins no later item`, async (context) => {
    const [{ synod }, calls] = [connect(), /** @type {string[]} */ ([])];
    working(context, synod, async (task) => {
      const call = async (/** @type {string} */ name) => void (calls.push(name) && name === `${cancelledIn} 2` && (await synod.queue.cancel(task.id)));
      const errors = [];
      for (let item = 0; item < 6; item++)
        try {
          for (const what of ["read", "pay", "notify"]) await task.step(`${what} ${item}`, () => call(`${what} ${item}`));
          await task.sleep("pace", 0);
        } catch (error) {
          errors.push(error);
        } finally {
          await task.step(`close ${item}`, () => void (item === 2 && calls.push("close 2")));
        }
      throw errors[0];
    }, { cancelGraceMs: 600_000 });
    const { state } = await ended(synod, (await synod.queue.push("work", null)).task);
    assert.deepEqual([state, calls.slice(-2)], ["cancelled", [`${cancelledIn} 2`, "close 2"]]);
  });

test("one name serves the refunds of several items", async (context) => {
  const [{ synod }, { call, paid }] = [connect(), bankWith("book inn", "book lodge")];
  working(context, synod, async (task) => {
    for (const hotel of ["inn", "lodge"]) {
      await task.step(`charge ${hotel}`, ({ key }) => call("charge", key));
      await task.step(`book ${hotel}`, () => call(`book ${hotel}`)).catch(() => task.step("refund", ({ key }) => call("refund", key)));
    }
  }, { strict: true });
  const { state } = await ended(synod, (await synod.queue.push("work", null)).task);
  assert.deepEqual([state, paid()], ["done", ["charge", "charge", "refund", "refund"]]);
});

test("the cleanup of an item runs after the cancel, also if only its name has a number", async (context) => {
  const [{ synod }, stopped] = [connect(), /** @type {number[]} */ ([])];
  working(context, synod, async (task) => {
    for (const item of [1, 2, 3])
      try {
        await task.step("start", async () => void (item === 2 && (await synod.queue.cancel(task.id))));
        await task.sleep("work", 0);
      } finally {
        await task.step(`stop ${item}`, () => stopped.push(item));
      }
  }, { cancelGraceMs: 600_000 });
  const { state } = await ended(synod, (await synod.queue.push("work", null)).task);
  assert.deepEqual([state, stopped], ["cancelled", [1, 2]]);
});

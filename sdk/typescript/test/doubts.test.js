// Rule 7: a step that may have had its effect is not called again under a new key.

import assert from "node:assert/strict";
import { test } from "node:test";
import { FatalError } from "synod";
import { described } from "../dist/replay/failures.js";
import { ended } from "./support/steps.js";
import { spaces, working } from "./support/workers.js";

const connect = spaces();

test("a loop pays again only for a call that is new", async (context) => {
  const [{ synod }, keys] = [connect(), /** @type {string[]} */ ([])];
  working(context, synod, async (task) => {
    const pay = () => keys.push(task.body === "no key" ? "" : task.stepKey) > 1 || Promise.reject(task.body === "fatal" ? new FatalError("timeout") : new Error("declined"));
    for (let round = 0; round < 2; round++) {
      if (await task.step("pay", pay, task.body === "digest" ? { digest: String(round) } : {}).catch(() => false)) return;
      if (task.body === "paused") await task.sleep("pause", 0);
    }
  });
  for (const [kind, expected] of Object.entries({ tight: ["done", 1], paused: ["dead", 1], fatal: ["done", 2], digest: ["done", 2], "no key": ["done", 0] })) {
    keys.length = 0;
    const { state } = await ended(synod, (await synod.queue.push("work", kind, { backoffMs: 0 })).task);
    assert.deepEqual([state, new Set(keys.filter(Boolean)).size], expected, kind);
  }
});

test("a task does not begin a payment again in another way", async (context) => {
  const { synod } = connect();
  const keys = new Set();
  let kind = "";
  const reset = () => Promise.reject(new Error("socket hang up"));
  const order = async (/** @type {import("synod").Task} */ task) => {
    const losesAnswer = ["restart", "child"].includes(kind);
    await task.step("pay", () => (keys.add(task.stepKey).size === 1 && losesAnswer ? reset() : null), { retries: 0 });
    await task.step("send", () => (keys.size === 1 ? reset() : null)).catch(async (error) => {
      if (kind === "undone") await task.step("refund", () => null);
      throw error;
    });
  };
  const handle = async (/** @type {import("synod").Task} */ task) => {
    if (task.body) return order(task);
    for (let round = 0; round < 2; round++)
      try {
        if (kind === "child") return void (await task.gather([await task.spawn("work", "child")]));
        return await task.step("order", () => order(task), { retries: 0 });
      } catch {
        if (kind === "restart") await task.restart();
      }
  };
  working(context, synod, handle);
  for (kind of ["nested", "undone", "restart", "child"]) {
    keys.clear();
    const { task } = await synod.queue.push("work", null);
    const { state } = await ended(synod, task);
    const isSaid = (await synod.queue.why(task)).because.join().includes("(rule 7)");
    assert.deepEqual([state, keys.size, isSaid], ["dead", 1, true], kind);
  }
});

test("work that the handler does not wait for is reported", async (context) => {
  const { synod } = connect();
  const handle = async (/** @type {import("synod").Task} */ task) =>
    void (task.body === "child" ? await task.spawn("others", null) : task.step("refund", () => null));
  working(context, synod, handle);
  for (const kind of ["step", "child"]) {
    const { task } = await synod.queue.push("work", kind);
    assert.equal((await ended(synod, task)).state, "dead");
    assert.match((await synod.queue.why(task)).because.join(), /the handler has returned without/);
  }
});

test("the copy of an error keeps the parsed body of a response, unless that may quote a credential", () => {
  const data = { code: "do_not_honor" };
  class Reply {
    data = data;
    headers = { authorization: "secret" };
    constructor(/** @type {number} */ status) {
      this.status = status;
    }
  }
  const kept = [402, 401].map((status) => described(Object.assign(new Error(), { response: new Reply(status) })).fields?.response);
  assert.deepEqual(kept, [{ status: 402, data }, { status: 401 }]);
});

test("a restart does not cancel children silently", async (context) => {
  const { synod } = connect();
  working(context, synod, async (task) => {
    await task.spawn("pay", null);
    await task.restart();
  });
  const { task } = await synod.queue.push("work", null);
  assert.equal((await ended(synod, task)).state, "dead");
  assert.match((await synod.queue.why(task)).because.join(), /restarts without gathering `pay`/);
});

test("the warning about lost answers counts them", async (context) => {
  const { synod } = connect();
  working(context, synod, async (task) => {
    for (let item = 0; item < 3; item++)
      await task.step(`pay ${item}`, ({ key }) => Promise.reject(new Error(`socket hang up ${key}`))).catch(() => null);
  });
  const { task } = await synod.queue.push("work", null);
  await ended(synod, task);
  assert.match((await synod.queue.why(task)).because.join(), /`pay 0` may have lost only its answer, and so may 2 more/);
});

test("a retry continues a child that its parent would replace", async (context) => {
  const { synod } = connect();
  const keys = /** @type {string[]} */ ([]);
  working(context, synod, async (task) => {
    if (task.body === "second") return null;
    if (task.body) return task.step("pay", ({ key }) => (keys.push(key) === 1 ? Promise.reject(new Error("socket hang up")) : null), { retries: 0 });
    const [first] = await task.gatherSettled([await task.spawn("work", "first"), await task.spawn("work", "second")]);
    await task.step("log", () => null);
    return first?.status === "rejected" ? task.gather([await task.spawn("work", "first")]) : null;
  });
  for (const retriesChild of [false, true]) {
    keys.length = 0;
    const { task } = await synod.queue.push("work", null);
    assert.equal((await ended(synod, task)).state, "dead");
    if (retriesChild) {
      const child = Number((await synod.queue.steps(task)).steps?.[0]?.child);
      await synod.queue.retry(child, { force: true });
      assert.equal((await ended(synod, child)).state, "done");
      await synod.queue.retry(task);
      assert.equal((await ended(synod, task)).state, "dead");
    }
    await synod.queue.retry(task, { force: true });
    assert.deepEqual([(await ended(synod, task)).state, new Set(keys).size], ["done", 1]);
  }
});

// What the judge does not generate: sagas, cancels, keys, values, changed code, warnings, and the programs of docs/guide/durable-execution.md.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { compileFunction } from "node:vm";
import { ended, happens } from "./support/steps.js";
import { channel, spaces, working } from "./support/workers.js";

/** @typedef {import("synod").Handler} Handler */

const connect = spaces();
const PAGE = readFileSync(new URL("../../../docs/guide/durable-execution.md", import.meta.url), "utf8");

class Declined extends Error {
  response = new Response("no", { status: 402 });
}

/** A space, the effects in it, and ways to run a task. @param {import("node:test").TestContext} context */
function setUp(context) {
  const { synod, warnings } = connect();
  /** @type {string[]} */
  const effects = [];
  const act = (/** @type {string} */ name, failures = 0) => {
    effects.push(name);
    if (effects.filter((one) => one === name).length <= failures) throw new Declined(name);
    return name;
  };
  const push = async (body = "", terms = {}) => (await synod.queue.push("work", body, { backoffMs: 0, ...terms })).task;
  const run = async (/** @type {Handler} */ handler, options = {}, body = "") => ended(synod, await push(body)).finally(working(context, synod, handler, options));
  /** Runs a task until it waits for `delivered`, and then to its end, perhaps with another handler. */
  const resumed = async (/** @type {Handler} */ handler, options = {}, first = handler) => {
    const task = await push();
    await happens(synod, "suspended", task).finally(working(context, synod, first, options));
    await synod.queue.signal(task, "delivered", "ok");
    return ended(synod, task).finally(working(context, synod, handler, options));
  };
  const why = async (/** @type {number} */ task) => (await synod.queue.why(task)).because.join("\n");
  return { synod, warnings, effects, act, push, run, resumed, why };
}

test("the programs of the page do what it says", async (context) => {
  const { synod, effects, act, push, run, resumed } = setUp(context);
  /** @type {[Handler, object][]} */
  const workers = [];
  const services = ["charge", "debit", "remind", "send", "refund", "screen", "report"].map((name) => [name, (body = "") => act(name, ["charge", body].includes(name) ? 9 : 0)]);
  const work = (/** @type {[string, Handler, object?]} */ ...[, handler, options = {}]) => workers.push([handler, options]);
  const code = [...PAGE.matchAll(/```js\n(.*?)```/gs)].map(([, block]) => block).join("");
  const names = { ...Object.fromEntries(services), Declined, DAY: 50, synod: { queue: { work } } };
  Reflect.apply(compileFunction(code, [], { contextExtensions: [names] }), undefined, []);
  const [order, invoice, ship, bill, signup] = workers;
  assert.ok(order && invoice && ship && bill && signup);
  assert.deepEqual([(await resumed(...order)).result, effects.splice(0)], ["debit", ["charge", "debit"]]);
  assert.deepEqual([(await run(...invoice)).state, effects.splice(0).length], ["done", 3]);
  assert.deepEqual([(await run(...ship, "send")).state, effects.splice(0)], ["dead", ["debit", "send", "send", "send", "refund"]]);
  assert.deepEqual([(await run(...bill, "a")).result, effects.splice(0)], ["report", ["screen", "debit", "report"]]);
  await resumed(...signup, (task) => task.step("debit", () => act("debit")).then(() => task.receive("delivered")));
  assert.deepEqual([(await resumed(...signup)).result, effects.splice(0)], ["ok", ["debit", "screen", "debit"]]);
  working(context, synod, ...ship);
  const task = await push();
  await happens(synod, "suspended", task);
  await synod.queue.cancel([task]);
  assert.deepEqual([(await ended(synod, task)).state, effects], ["cancelled", ["debit", "send", "refund"]]);
});

test("a renamed step and a followed failure are reported", async (context) => {
  const { effects, act, run, resumed, why } = setUp(context);
  /** @type {(name: string) => Handler} */
  const code = (name) => (task) => task.step(name, () => act("pay")).then(() => task.receive("delivered"));
  assert.match(await why((await resumed(code("new"), {}, code("old"))).task), /must be deterministic/);
  const saga = await run((task) => task.step("ship", () => act("ship", 1)).finally(() => task.step("notify", () => null)));
  assert.match(await why(saga.task), /`notify` followed/);
  assert.deepEqual(effects, ["pay", "ship"]);
});

test("values come back", async (context) => {
  const { run, resumed } = setUp(context);
  const exact = [{ at: new Date(7), bytes: Buffer.from("a"), n: 1n }, [undefined], new URL("https://a.example/")];
  const values = [new Map([[1, new Set([{ $: NaN }])]]), { $: "Map" }, "é".repeat(600_000), new Uint8Array(2e6), new Set(["x".repeat(2e6)]), ...exact];
  const { state } = await resumed(async (task) => {
    for (const value of values) assert.deepEqual(await task.step("value", () => value), value);
    await task.receive("delivered");
  });
  const { history } = await run((task) => task.step("odd", () => ({ reply: new Response() })));
  assert.deepEqual([state, /reply is a Response/.test(history[0]?.reason ?? "")], ["done", true]);
});

test("timeouts, the time and a random number stay as they were", async (context) => {
  const { effects, act, resumed } = setUp(context);
  /** @type {unknown[][]} */
  const runs = [];
  const slow = (/** @type {import("synod").Step} */ { signal }) => (act("slow"), once(signal, "abort"));
  await resumed(async (task) => {
    const late = await task.step("slow", slow, { timeoutMs: 20, retries: 1, backoffMs: 0 }).catch((/** @type {Error} */ { name }) => name);
    const [winner] = await task.first(task.step("slow", slow), task.sleep("limit", 200));
    runs.push([late, winner, await task.ask("Now?", [], { timeoutMs: 0 }), await task.now(), await task.random()]);
    await task.receive("delivered");
  });
  assert.deepEqual([runs[0]?.slice(0, 3), runs[1], effects.length], [["TimeoutError", 1, undefined], runs[0], 3]);
});

test("a wait that cannot work is reported", async (context) => {
  const { run } = setUp(context);
  const locked = await run(async (task) => [await task.client.lock.hold("account"), await task.receive("go")]);
  assert.match(locked.history[0]?.reason ?? "", /the lock on `account`/);
  const raced = await run(async (task) => {
    for (let day = 0; day < 2; day++) await Promise.race([task.receive("paid"), task.sleep("day", 0)]);
  });
  assert.match(raced.history[0]?.reason ?? "", /`paid` is still open/);
});

test("a key is held across waits and attempts", async (context) => {
  const { synod, act, push } = setUp(context);
  let balance = 100;
  working(context, synod, (task) => task.hold("account", async () => {
    const read = await task.step("read", () => balance);
    await task.sleep("clearing", 50);
    await task.step("write", () => act(`${task.id}`, 1) && (balance = read - 10));
  }), { concurrency: 4 });
  for (const task of await Promise.all([push(), push(), push()])) await ended(synod, task);
  assert.equal(balance, 70);
});

for (const restartUnread of [false, true]) {
  test(`a session loses no message; restartUnread: ${restartUnread}`, async (context) => {
    const { synod, warnings, effects, push } = setUp(context);
    let task = 0;
    for (const signalBody of "abc") task = await push("", { unique: "chat", signalName: "message", signalBody });
    const stop = working(context, synod, async (task) => effects.push(String(await task.receive("message"))) && (task.body || task.restart("second")), { concurrency: 1, ...{ restartUnread } });
    assert.deepEqual([(await ended(synod, task).finally(stop)).result, effects.join("")], ["second", restartUnread ? "abc" : "ab"]);
    assert.equal(warnings.join().includes("has not received"), !restartUnread);
  });
}

test("a worker stops between steps", async (context) => {
  const { synod, effects, act, push } = setUp(context);
  const [begun, goOn, task] = [channel(), channel(), await push()];
  const stop = working(context, synod, async (task) => [await task.step("first", () => (begun.put(1), goOn.take())), await task.step("second", () => act("second"))]);
  await begun.take();
  await Promise.all([stop(), Promise.resolve(1).then(goOn.put)]);
  const { state, steps } = await synod.queue.show(task);
  assert.deepEqual([state, steps, effects], ["ready", 1, []]);
});

test("a loser unwinds, and makes no further call", async (context) => {
  const { effects, act, run } = setUp(context);
  const { history } = await run(async (task) => {
    const end = task.sleep("end", 3_600_000);
    const loser = () => task.receive("go").catch(() => task.step("fallback", () => act("fallback"))).finally(() => act("finally"));
    await task.first(loser, end, task.sleep("now", 0));
    await task.sleep("later", 0);
    await end;
  });
  assert.deepEqual([effects, /`end` was withdrawn/.test(history[0]?.reason ?? "")], [["finally"], true]);
});

// An order is cancelled at each of its effects, and code is deployed under it. Its books must balance.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { RateLimitedError, TaskCancelled } from "synod";
import { ended, happens } from "./support/steps.js";
import { spaces, working } from "./support/workers.js";

/** @typedef {import("synod").Handler} Handler */

const connect = spaces();
const [SAGA, SHIELDED] = [{ cancelGraceMs: 600_000 }, { shielded: true }];

for (const trouble of ["send", "timeout", "own"])
  test(`a cancel at any effect leaves no debit without its refund: ${trouble}`, async (context) => {
    const { synod } = connect();
    let [at, isInterrupted, isNested] = ["", false, false];
    /** The effects, by their keys. @type {Map<string, string>} */
    const books = new Map();
    const order = async (/** @type {import("synod").Task} */ task) => {
      const effect = async (/** @type {{ name: string, key: string }} */ { name, key }) => {
        const isFirst = !books.has(key);
        books.set(key, name);
        if (name === at && isFirst) {
          await synod.queue.cancel([task.id]);
          // The step gets no record, as if its worker had died.
          if (isInterrupted) await synod.asAgent("shop").queue.release(task.id, task.fence);
        }
        if (name === trouble || (name === "unpack" && isFirst)) throw new Error("the service says no");
      };
      await task.saga(async ({ undo }) => {
        for (const name of ["refund", "unpack"]) undo(name, effect, { retries: 1, backoffMs: 10 });
        await task.step("debit", effect);
        await task.step("send", effect, { retries: 0 });
        if (trouble === "own" || !(await task.receive("delivered", { timeoutMs: 0 }))) throw new Error("not delivered");
      }).catch(String);
    };
    working(context, synod, (task) => (isNested ? task.step("order", () => order(task)) : order(task)), { name: "shop" });
    for (at of ["debit", "send", "unpack", "refund"])
      for (isInterrupted of [false, true])
        for (isNested of [false, true]) {
          books.clear();
          assert.match((await ended(synod, (await synod.queue.push("work", null, { backoffMs: 0 })).task)).state, /cancelled|done/);
          assert.deepEqual([...books.values()], ["debit", ...(at === "debit" ? [] : ["send"]), "unpack", "refund"], `${at} ${isInterrupted} ${isNested}`);
        }
  });

for (const first of [0, 1, 2])
  for (const second of [0, 1, 2].filter((other) => other !== first))
    test(`an order is charged once when version ${second} follows ${first}`, async (context) => {
      const { synod } = connect();
      /** @type {number[]} */
      const charged = [];
      /** Each version charges later than the one before. @type {(newest: number) => Handler} */
      const code = (newest) => async (task) => {
        for (const place of [0, 1, 2]) {
          if ((newest && (await task.version("charge", newest))) === place) await task.step(`charge ${place}`, () => charged.push(place));
          if (place === 0) await task.receive("delivered");
        }
      };
      const { task } = await synod.queue.push("work");
      await happens(synod, "suspended", task).finally(working(context, synod, code(first), SAGA));
      await synod.queue.signal(task, "delivered");
      if (second < first) await happens(synod, "failed", task).finally(working(context, synod, code(second), SAGA));
      working(context, synod, code(Math.max(first, second)), SAGA);
      assert.deepEqual([(await ended(synod, task)).state, charged], ["done", [first]]);
    });

for (const first of [0, 1])
  test(`a step that version ${first} has begun is not replaced silently`, async (context) => {
    const { synod } = connect();
    const codes = [first, 1 - first, 1];
    /** @type {number[]} */
    const charged = [];
    const order = async (/** @type {import("synod").Task} */ task) => {
      const version = codes.shift() ? await task.version("charge") : 0;
      // The first step gets no record, as if its worker had died.
      await task.step(`charge ${version}`, async () => void (charged.push(version) === 1 && (await synod.asAgent("shop").queue.fail(task.id, task.fence))));
    };
    working(context, synod, order, { ...SAGA, name: "shop" });
    const { task } = await synod.queue.push("work", null, { backoffMs: 0 });
    assert.deepEqual([(await ended(synod, task)).state, charged], ["done", [first, 1]]);
    assert.equal((await synod.queue.why(task)).because.join().includes("older code had begun"), !first);
  });

test("an order does not go on after a child has compensated", async (context) => {
  const { synod } = connect();
  let tries = 0;
  const send = () => tries++ || Promise.reject(new RateLimitedError(1));
  working(context, synod, (task) => task.step("send", send).catch(async (error) => {
    await task.spawn("refunds", task.id);
    throw error;
  }), SAGA);
  const { state } = await ended(synod, (await synod.queue.push("work", null, { backoffMs: 0 })).task);
  assert.deepEqual([state, tries], ["dead", 1]);
});

test("a cancel between two tries leaves a warning", async (context) => {
  const { synod } = connect();
  const pay = (/** @type {number} */ task) => synod.queue.cancel([task]).then(() => Promise.reject(new Error("no reply")));
  working(context, synod, (task) => task.step("pay", () => pay(task.id), { retries: 1, backoffMs: 600_000 }), SAGA);
  const { task, state } = await ended(synod, (await synod.queue.push("work")).task);
  assert.equal(state, "cancelled");
  assert.match((await synod.queue.why(task)).because.join(), /`pay` was cancelled between two tries/);
});

test("a cancel outlasts a step that keeps failing", async (context) => {
  const [{ synod }, books] = [connect(), /** @type {string[]} */ ([])];
  working(context, synod, async (task) => {
    try {
      await task.step("book", () => synod.queue.cancel([task.id]).then(() => Promise.reject(new Error("no reply"))));
    } catch (error) {
      if (error instanceof TaskCancelled) await task.step("refund", () => books.push("refund"), SHIELDED);
      throw error;
    }
  }, SAGA);
  const { task, state } = await ended(synod, (await synod.queue.push("work", null, { backoffMs: 0, attemptsMax: 3 })).task);
  assert.deepEqual([state, books], ["cancelled", ["refund"]]);
  assert.match((await synod.queue.why(task)).because.join(), /`book` was cancelled between two tries/);
});

test("a cancelled tree is undone from its leaves upwards", async (context) => {
  const { synod } = connect();
  /** @type {number[]} */
  const undone = [];
  const { task: root } = await synod.queue.push("work", 2);
  const book = async (/** @type {import("synod").Task} */ task) => {
    try {
      if (task.body === 0) await task.step("book", () => synod.queue.cancel([root]));
      else await task.gather([await task.spawn("work", task.body - 1)]);
      await task.receive("arrived");
    } catch (error) {
      await task.step("undo", () => undone.push(Number(task.body)), SHIELDED);
      throw error;
    }
  };
  working(context, synod, book, { ...SAGA, concurrency: 3 });
  assert.deepEqual([(await ended(synod, root)).state, undone], ["cancelled", [0, 1, 2]]);
});

test("no step begins after a cancel that meets the end of a budget", async (context) => {
  const { synod } = connect();
  /** @type {string[]} */
  const books = [];
  const order = async (/** @type {import("synod").Task} */ task) => {
    await task.step("draft", async ({ used }) => (await synod.queue.cancel([task.id]), used({ calls: 1 })));
    await task.step("submit", () => books.push("submit")).catch(() => task.step("refund", () => books.push("refund"), SHIELDED));
  };
  working(context, synod, order, SAGA);
  const { state } = await ended(synod, (await synod.queue.push("work", null, { budget: { calls: 1 } })).task);
  assert.deepEqual([state, books], ["cancelled", ["refund"]]);
});

test("a step that outlasts the grace period is named", async (context) => {
  const { synod } = connect();
  const order = (/** @type {import("synod").Task} */ task) =>
    task.step("draft", () => Promise.all([once(task.signal, "abort"), synod.queue.cancel([task.id])]));
  working(context, synod, order, { cancelGraceMs: 100, leaseMs: 9_000 });
  const { history } = await ended(synod, (await synod.queue.push("work", null)).task);
  assert.match(String(history.at(-1)?.reason), /before it had compensated/);
});

for (const paid of [0, 0.01, 0.1])
  test(`the repeat of an interrupted step that has paid $${paid} gets no money`, async (context) => {
    const { synod } = connect();
    /** @type {string[]} */
    const books = [];
    const order = async (/** @type {import("synod").Task} */ task) => {
      const book = async () => {
        await task.reserve({ dollars: 0.1 }, ({ used }) => used({ dollars: paid }));
        if (books.push("book") > 1) return;
        await synod.queue.cancel([task.id]);
        await synod.fleet.budget("task", String(task.id), { cost: "$0.10" });
        await task.client.queue.release(task.id, task.fence);
      };
      await task.step("charge", ({ used }) => used({ dollars: 0.2 }));
      const undo = (/** @type {string} */ name) => () => task.step(name, () => books.push(name), SHIELDED);
      await task.step("book", book).then(() => task.receive("visited").catch(undo("unbook")), undo("refund"));
    };
    working(context, synod, order, SAGA);
    const { task } = await synod.queue.push("work", null, { budget: 1 });
    const expected = paid === 0.1 ? ["dead", "book"] : ["cancelled", "book", "refund"];
    assert.deepEqual([(await ended(synod, task)).state, ...books], expected);
    assert.equal(String((await synod.queue.why(task)).because).includes("`book` may have had its effect"), paid > 0);
    if (paid < 0.1) return;
    await synod.fleet.budget("task", String(task), { cost: "$1" });
    await synod.queue.retry([task]);
    assert.deepEqual([(await ended(synod, task)).state, ...books], ["cancelled", "book", "book", "unbook"]);
  });

for (const [what, reason] of /** @type {const} */ ([["ask", /takes a text/], ["digest", /another digest/], ["spawn", /another input/], ["restart", /takes a text/]]))
  test(`an error that ends the run does so inside of a step: ${what}`, async (context) => {
    const { synod } = connect();
    const order = (/** @type {import("synod").Task} */ task) =>
      task.step("outer", async () => {
        if (what === "restart" && !task.body) await task.restart("again");
        if (what === "spawn") await task.spawn("other", task.attempt);
        if (what === "ask" || task.body) await task.ask(/** @type {never} */ ({}));
        await task.step("inner", () => 1, { digest: String(task.attempt) });
        throw new Error("once more");
      });
    working(context, synod, order, SAGA);
    const { state, history } = await ended(synod, (await synod.queue.push("work", null, { backoffMs: 0 })).task);
    assert.equal(state, "dead");
    assert.match(String(history.at(-1)?.reason), reason);
  });

test("a step with retries repeats the refund inside of it", async (context) => {
  const { synod } = connect();
  let [isNested, waits] = [false, false];
  /** @type {string[]} */
  const books = [];
  const order = async (/** @type {import("synod").Task} */ task) => {
    await task.step("pay", () => synod.queue.cancel([task.id]));
    try {
      await (waits ? task.receive("delivered") : task.step("send", () => books.push("send")));
    } catch (error) {
      await task.step("refund", () => assert.ok(books.push("refund") > 2), SHIELDED).catch((failure) => {
        throw new Error("no refund", { cause: failure });
      });
      throw error;
    }
  };
  /** @type {Handler} */
  const handler = (task) => task.step("order", () => (isNested ? task.step("middle", () => order(task)) : order(task)), { retries: 5, backoffMs: 10 });
  working(context, synod, handler, SAGA);
  for (isNested of [false, true])
    for (waits of [false, true]) {
      books.length = 0;
      const { state } = await ended(synod, (await synod.queue.push("work")).task);
      assert.deepEqual([state, books], ["cancelled", ["refund", "refund", "refund"]], `${isNested} ${waits}`);
    }
});

test("a cancel between the last pause and the end is refunded", async (context) => {
  const { synod } = connect();
  const order = async (/** @type {import("synod").Task} */ task) => {
    try {
      await task.sleep("end", 0);
    } catch (error) {
      await task.step("refund", () => refunded.push(task.id), SHIELDED);
      throw error;
    }
    await synod.queue.cancel([task.id]);
    if (task.body) await task.restart();
  };
  /** @type {number[]} */
  const refunded = [];
  const tasks = await Promise.all([0, 0, 1, 1].map(async (restarts) => (await synod.queue.push("work", restarts)).task));
  working(context, synod, order, { ...SAGA, concurrency: 4 });
  for (const task of tasks) assert.equal((await ended(synod, task)).state, "cancelled");
  assert.deepEqual([new Set(refunded), refunded.length], [new Set(tasks), 4]);
});

test("an unshielded call after a cancel is dead until the code is corrected", async (context) => {
  const [{ synod, warnings }, books] = [connect(), /** @type {string[]} */ ([])];
  let shielded = false;
  working(context, synod, (task) => task.step("order", async () => {
    await task.step("pay", () => synod.queue.cancel([task.id]));
    await task.step("bill", () => books.push("bill")).catch(() => task.step("refund", () => books.push("refund"), { shielded })).catch(String);
  }), SAGA);
  const { task, state, history } = await ended(synod, (await synod.queue.push("work")).task);
  assert.deepEqual([state, books], ["dead", []], warnings.join());
  assert.match(String(history.at(-1)?.reason), /`refund` is called after the cancel, and is not shielded \(rule 8\)/);
  shielded = true;
  await synod.queue.retry(task);
  assert.deepEqual([(await ended(synod, task)).state, books], ["cancelled", ["refund"]]);
});

test("an undo marks its pushes, which take their request keys from it", async (context) => {
  const { synod } = connect();
  working(context, synod, (task) => task.saga(async ({ undo }) => {
    undo("refund", () => task.client.queue.push("refunds").then(() => assert.ok(task.attempt > 1)));
    await task.step("write", () => task.client.queue.push("letters").then(() => Promise.reject(new Error("no van"))));
  }));
  await ended(synod, (await synod.queue.push("work", null, { backoffMs: 0 })).task);
  assert.deepEqual((await synod.queue.list(undefined, { compensations: true })).tasks.map(({ queue }) => queue), ["refunds"]);
});

test("a saga begins next to a wait, and is undone if it loses", async (context) => {
  const [{ synod }, books] = [connect(), /** @type {string[]} */ ([])];
  working(context, synod, (task) => task.first(() => task.saga(async ({ undo }) => {
    undo("refund", () => books.push("refund"));
    await task.step("debit", () => books.push("debit"));
    await task.receive("delivered");
  }), task.receive("abort")).then(() => task.step("mail", () => null)));
  const { task } = await synod.queue.push("work");
  await happens(synod, "suspended", task);
  await synod.queue.signal(task, "abort");
  assert.deepEqual([(await ended(synod, task)).state, books], ["done", ["debit", "refund"]]);
});

test("an undo from before a forced retry runs anew", async (context) => {
  const [{ synod }, keys] = [connect(), /** @type {string[]} */ ([])];
  working(context, synod, (task) => task.saga(async ({ undo }) => {
    undo("refund", ({ key }) => keys.push(key));
    await task.step("debit", ({ key }) => assert.ok(keys.push(key) > 1));
    await task.receive("delivered");
  }));
  const { task } = await synod.queue.push("work");
  assert.equal((await ended(synod, task)).state, "dead");
  await synod.queue.retry(task, { force: true });
  await happens(synod, "suspended", task);
  await synod.queue.cancel([task]);
  assert.deepEqual([(await ended(synod, task)).state, keys.length, new Set(keys).size], ["cancelled", 4, 3]);
});

for (const [words, options] of Object.entries({ "a replay would lose it": {}, "a timeout would cut off": { timeoutMs: 600_000 } }))
  test(`a saga whose undos could get lost stops: ${words}`, async (context) => {
    const [{ synod }, books] = [connect(), /** @type {string[]} */ ([])];
    working(context, synod, (task) => task.step("order", () => task.saga(({ undo }) => task.each("trip", ["car"], (name) => {
      undo("refund", () => books.push("refund"));
      return task.step("debit", () => books.push(name));
    })), options));
    const { state, history } = await ended(synod, (await synod.queue.push("work")).task);
    assert.deepEqual([state, history.at(-1)?.reason.includes(words), books], ["dead", true, []]);
  });

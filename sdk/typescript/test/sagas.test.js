// An order is cancelled at each of its effects, and code is deployed under it. Its books must balance.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { RateLimitedError, TaskCancelled } from "synod";
import { ended, happens } from "./support/steps.js";
import { spaces, working } from "./support/workers.js";

/** @typedef {import("synod").Handler} Handler */

const connect = spaces();
const SAGA = { strict: true, cancelGraceMs: 600_000 };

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
      await task.hold("account", () => task.step("debit", effect));
      try {
        await task.step("send", effect, { retries: 0 });
        if (trouble === "own" || !(await task.receive("delivered", { timeoutMs: 0 }))) throw new Error("not delivered");
      } catch {
        // Nothing tells the SDK of an error that the program throws without a failure or a timeout.
        for (const name of ["unpack", "refund"]) await task.step(name, effect, { retries: 1, backoffMs: 10, shielded: trouble === "own" });
      }
    };
    working(context, synod, (task) => (isNested ? task.step("order", () => order(task)) : order(task)), { ...SAGA, name: "shop" });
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

for (const [shape, count] of Object.entries({ question: 0, loop: 10, own: 20 }))
  test(`the shield of a failure also ends inside of a step: ${shape}`, async (context) => {
    const [{ synod }, books] = [connect(), /** @type {string[]} */ ([])];
    working(context, synod, async (task) => {
      const choose = async () => {
        if (shape === "question") await task.ask("Which?");
        for (let n = 0; n < 20; n++) await task.step("think", () => books.push("think"));
      };
      await task.step("coupon", () => synod.queue.cancel([task.id]).then(() => Promise.reject(new Error("expired")))).catch(String);
      await task.step("choose", choose, { retries: 2, shielded: shape === "own" })
        .then(() => task.receive("returned"))
        .catch(() => task.step("refund", () => books.push("refund")));
    }, SAGA);
    const { state } = await ended(synod, (await synod.queue.push("work")).task);
    assert.deepEqual([state, books], ["cancelled", [...Array(count).fill("think"), "refund"]]);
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
      if (error instanceof TaskCancelled) await task.step("refund", () => books.push("refund"));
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
      await task.step("undo", () => undone.push(Number(task.body)));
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
    await task.step("submit", () => books.push("submit")).catch(() => task.step("refund", () => books.push("refund")));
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
      const undo = (/** @type {string} */ name) => () => task.step(name, () => books.push(name));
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

for (const retries of [undefined, 3])
  test(`a retry loop does not swallow a cancel, with ${retries ?? "no"} retries in its step`, async (context) => {
    const { synod } = connect();
    /** @type {string[]} */
    const books = [];
    const order = async (/** @type {import("synod").Task} */ task) => {
      const bank = async (/** @type {string} */ entry) => {
        books.push(entry);
        if (entry === (retries ? "bill" : "pay")) await synod.queue.cancel([task.id]);
        if (entry === "bill") throw new Error("the service says no");
      };
      await task.step("bank", () => bank("pay"));
      const bill = () => task.step("bank", () => bank("bill"), { retries, backoffMs: 600_000 });
      const withRetry = async () => {
        for (let round = 0; round < 3; round++) await bill().catch(() => undefined);
      };
      await withRetry();
      await task.step("bank", () => bank("refund"));
    };
    working(context, synod, order, SAGA);
    const { task } = await synod.queue.push("work");
    assert.deepEqual([(await ended(synod, task)).state, books], ["cancelled", ["pay", ...(retries ? ["bill"] : []), "refund"]]);
    assert.match((await synod.queue.why(task)).because.join(), /after its cancel, and gets it again/);
  });

for (const strict of [false, true])
  test(`a step with retries repeats the refund inside of it, ${strict ? "with" : "without"} strict`, async (context) => {
    const { synod } = connect();
    let [isNested, waits] = [false, false];
    /** @type {string[]} */
    const books = [];
    const order = async (/** @type {import("synod").Task} */ task) => {
      await task.step("pay", () => synod.queue.cancel([task.id]));
      try {
        await (waits ? task.receive("delivered") : task.step("send", () => books.push("send")));
      } catch (error) {
        await task.step("refund", () => assert.ok(books.push("refund") > 2)).catch((failure) => {
          throw strict ? new Error("no refund") : failure;
        });
        throw error;
      }
    };
    /** @type {Handler} */
    const handler = (task) => task.step("order", () => (isNested ? task.step("middle", () => order(task)) : order(task)), { retries: 5, backoffMs: 10 });
    working(context, synod, handler, { ...SAGA, strict });
    for (isNested of [false, true])
      for (waits of [false, true]) {
        books.length = 0;
        const { state } = await ended(synod, (await synod.queue.push("work")).task);
        assert.deepEqual([state, books], ["cancelled", ["refund", "refund", "refund"]], `${isNested} ${waits}`);
      }
  });

test("a handler may use the helper whose step has got the cancel", async (context) => {
  const { synod } = connect();
  /** @type {string[]} */
  const books = [];
  const order = async (/** @type {import("synod").Task} */ task) => {
    const bank = (/** @type {string} */ entry) => task.step("bank", () => books.push(entry));
    await task.step("pay", () => synod.queue.cancel([task.id]));
    await bank("bill").catch(() => bank("refund"));
  };
  working(context, synod, order, SAGA);
  assert.deepEqual([(await ended(synod, (await synod.queue.push("work")).task)).state, books], ["cancelled", ["refund"]]);
});

test("a cancel between the last pause and the end is refunded", async (context) => {
  const { synod } = connect();
  const order = async (/** @type {import("synod").Task} */ task) => {
    try {
      await task.sleep("end", 0);
    } catch (error) {
      await task.step("refund", () => refunded.push(task.id));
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

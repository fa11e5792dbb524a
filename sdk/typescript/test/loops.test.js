// Loops around a payment whose first answer is lost. A strict task never pays twice, and any other says that it may.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { test } from "node:test";
import { isAmount, isNewRound, settles, showsDoubt, showsRefusal } from "../dist/replay/doubts.js";
import { described } from "../dist/replay/failures.js";
import { ended } from "./support/steps.js";
import { spaces, working } from "./support/workers.js";

const connect = spaces();

/** Under `strict`: the state of the task, its payments, and whether the loop is reported. @type {Record<string, [string, number, boolean]>} */
const CASES = {
  reset: ["done", 1, true],
  status: ["done", 1, true],
  timeout: ["done", 1, true],
  nested: ["done", 1, true],
  page: ["done", 1, true],
  round: ["dead", 1, true],
  library: ["done", 1, true],
  busy: ["dead", 1, true],
  race: ["dead", 1, true],
  batch: ["done", 2, true],
  logged: ["dead", 1, true],
  paused: ["dead", 1, true],
  retries: ["dead", 1, true],
  unclear: ["done", 1, true],
  returned: ["dead", 1, true],
  refund: ["done", 2, false],
  release: ["dead", 1, true],
  declined: ["done", 2, false],
  names: ["done", 2, false],
  digests: ["done", 2, false],
  passes: ["dead", 2, true],
  search: ["done", 0, false],
};

for (const strict of [false, true])
  test(`a loop that retries a payment is reported, ${strict ? "with" : "without"} strict`, async (context) => {
    const { synod } = connect();
    let [kind, requests, current] = ["", 0, 0];
    const keys = new Set();
    const bank = createServer((request, response) => {
      if (request.url !== "/") keys.add(request.url);
      if (requests++) response.writeHead(kind === "busy" && requests === 2 ? 429 : 200).end();
      else if (kind === "page") response.writeHead(504).end("<html>");
      else if (kind === "race") void synod.queue.signal(current, "late");
      else if (["status", "unclear", "returned", "declined"].includes(kind)) response.writeHead(kind === "declined" ? 402 : 504).end();
      else request.socket.destroy();
    }).listen(0, "127.0.0.1");
    context.after(() => void bank.close().closeAllConnections());
    await once(bank, "listening");
    const { port } = /** @type {import("node:net").AddressInfo} */ (bank.address());
    /** @type {(step: { key: string }) => Promise<any>} */
    const pay = async (step) => {
      const response = await fetch(`http://127.0.0.1:${port}/${kind === "search" ? "" : step.key}`).catch((error) => {
        throw kind === "timeout" ? new DOMException("no answer", "TimeoutError") : error;
      });
      if (kind === "page" && !response.ok) await response.json();
      if (kind === "returned") return { status: response.status };
      if (kind === "unclear" && !response.ok) throw new TypeError("cannot read `id`");
      if (!response.ok) throw new Error(kind === "declined" ? "the card network has declined 500 GBP" : `the bank says ${response.status}`);
    };
    const order = async (/** @type {import("synod").Task} */ task) => {
      current = task.id;
      for (const digest of kind === "passes" ? ["a", "b", "a"] : []) await task.step("pay", pay, { digest }).catch(() => null);
      for (const round of kind === "passes" ? [] : ["a", "b"])
        try {
          if (kind === "round" || kind === "library") await task.step("reserve", () => null);
          if (kind === "race" && (await task.first(() => task.step("pay", pay), task.receive("late")))[0]) continue;
          if (kind === "race") return;
          const options = { ...(kind === "retries" && { retries: 0 }), ...(kind === "busy" && { retries: 1, backoffMs: 1 }), ...(kind === "digests" && { digest: round }) };
          const paid = await task.step(kind === "names" ? round : "pay", kind === "nested" ? () => task.step("inner", pay) : pay, options);
          if (kind !== "batch" && paid?.status !== 504) return;
        } catch {
          if (["logged", "refund", "release"].includes(kind)) await task.step(kind, () => null);
          if (kind === "paused") await task.sleep("pause", 0);
        }
    };
    const withRetry = async (/** @type {import("synod").Task} */ task) => void (await order(task));
    working(context, synod, (task) => (kind === "library" ? withRetry(task) : order(task)), { strict });
    for (const [name, [state, paid, isReported]] of Object.entries(CASES)) {
      [kind, requests] = [name, 0];
      keys.clear();
      const { task } = await synod.queue.push("work", null, { backoffMs: 0 });
      const end = await ended(synod, task);
      const isSaid = JSON.stringify([end.history, await synod.queue.why(task)]).includes("with a new idempotency key");
      const isDoubted = (await synod.queue.why(task)).because.join().includes("lost only its answer");
      assert.equal(isDoubted, (keys.size >= 2 || name === "race") && !["declined", "unclear", "returned", ...(strict ? ["batch", "passes"] : [])].includes(name), name);
      assert.deepEqual([end.state, keys.size, isSaid], strict ? [state, paid, isReported] : ["done", paid && (name === "passes" ? 3 : 2), isReported], name);
    }
  });

test("a loop around two steps does not repeat the first one, but a handler may", async (context) => {
  const { synod } = connect();
  const keys = new Set();
  const order = async (/** @type {import("synod").Task} */ task) => {
    const pay = async () => void (await task.step("pay", ({ key }) => keys.add(key).size));
    const ship = (/** @type {{ key: string }} */ { key }) => (key && keys.size === 1 ? Promise.reject(new Error("socket hang up")) : null);
    for (let round = 0; round < 2; round++) {
      await pay();
      try {
        return await task.step("ship", ship, { retries: 0 });
      } catch {
        if (task.body === "handler") return await pay();
        await task.step(String(task.body), () => null);
      }
    }
    return null;
  };
  working(context, synod, order, { strict: true });
  for (const [name, expected] of Object.entries({ loop: ["dead", 1], "no key": ["dead", 1], handler: ["done", 2], refund: ["done", 2] })) {
    keys.clear();
    const { state } = await ended(synod, (await synod.queue.push("work", name)).task);
    assert.deepEqual([state, keys.size], expected, name);
  }
});

test("results and names are read as in the other SDKs", () => {
  const cases = JSON.parse(readFileSync(new URL("../../judge/doubts.json", import.meta.url), "utf8"));
  /** @type {[string, string, (value: any) => boolean][]} */
  const rules = [["in_doubt", "clear", showsDoubt], ["amounts", "statuses", isAmount], ["settles", "leaves", ([name, missed]) => settles(String(name), String(missed))],
    ["refusals", "no_refusals", showsRefusal], ["new_rounds", "same_rounds", ([before, body]) => isNewRound(before, body)]];
  for (const [yes, no, rule] of rules) assert.deepEqual([...cases[yes], ...cases[no]].filter(rule), cases[yes]);
});

test("a strict task does not begin a payment again in another way", async (context) => {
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
  working(context, synod, handle, { strict: true });
  for (kind of ["nested", "undone", "restart", "child"]) {
    keys.clear();
    const { task } = await synod.queue.push("work", null);
    const { state } = await ended(synod, task);
    const isSaid = (await synod.queue.why(task)).because.join().includes("with a new idempotency key");
    assert.deepEqual([state, keys.size, isSaid], kind === "undone" ? ["done", 2, false] : ["dead", 1, true], kind);
  }
});

test("a retry does not send after a refund that has failed", async (context) => {
  const { synod } = connect();
  const books = /** @type {string[]} */ ([]);
  working(context, synod, async (task) => {
    const bank = (/** @type {string} */ name) => task.step(name, () => (books.push(name) < 3 ? Promise.reject(new Error("reset")) : null), { retries: 0 });
    await bank("send").catch(async (error) => {
      await bank("refund");
      throw error;
    });
  });
  const { task } = await synod.queue.push("work", null);
  await ended(synod, task);
  await synod.queue.retry(task);
  assert.deepEqual([(await ended(synod, task)).state, books], ["dead", ["send", "refund", "refund"]]);
});

for (const strict of [false, true])
  test(`work that the handler does not wait for is reported, ${strict ? "with" : "without"} strict`, async (context) => {
    const { synod } = connect();
    const handle = async (/** @type {import("synod").Task} */ task) =>
      void (task.body === "child" ? await task.spawn("others", null) : task.step("refund", () => null));
    working(context, synod, handle, { strict });
    for (const kind of ["step", "child"]) {
      const { task } = await synod.queue.push("work", kind);
      assert.equal((await ended(synod, task)).state, strict ? "dead" : "done");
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

for (const strict of [false, true])
  test(`reminders and the mail of a handler are no retries, ${strict ? "with" : "without"} strict`, async (context) => {
    const [{ synod }, keys] = [connect(), new Set()];
    const handle = async (/** @type {import("synod").Task} */ task) => {
      const mail = () => task.step("mail", ({ key }) => void keys.add(key));
      while (!(await task.step("delivered", () => keys.size === 3))) await mail();
      await task.step("archive", () => Promise.reject(new Error("reset"))).catch(async () => void (await mail()));
    };
    working(context, synod, handle, { strict });
    const { task } = await synod.queue.push("work", null);
    assert.deepEqual([(await ended(synod, task)).state, keys.size], ["done", 4]);
    assert.doesNotMatch((await synod.queue.why(task)).because.join(), /idempotency key/);
  });

test("a refused payment is repeated although another step has failed, and a new body begins a new round", async (context) => {
  const { synod } = connect();
  const keys = new Set();
  working(context, synod, async (task) => {
    const debit = () => (keys.add(task.stepKey).size % 2 ? Promise.reject(new Error("declined")) : Promise.resolve({ ok: false, cause: "no funds" }));
    for (let round = 0; round < 3; round++) {
      await task.step("debit", debit).catch(() => null);
      await task.step("read", () => Promise.reject(new Error("down"))).catch(() => null);
    }
    await task.step(`receipt ${String(task.body)}`, ({ key }) => Promise.reject(new Error(`socket hang up: ${key.length}`))).catch(() => null);
    if (task.body === "May") await task.restart("June");
  }, { strict: true });
  const { task } = await synod.queue.push("work", "May");
  assert.deepEqual([(await ended(synod, task)).state, keys.size], ["done", 6]);
  assert.match((await synod.queue.why(task)).because.join(), /`receipt May` may have lost only its answer/);
});

test("a restart does not cancel children silently", async (context) => {
  const { synod } = connect();
  working(context, synod, async (task) => {
    await task.spawn("pay", null);
    await task.restart();
  }, { strict: true });
  const { task } = await synod.queue.push("work", null);
  assert.equal((await ended(synod, task)).state, "dead");
  assert.match((await synod.queue.why(task)).because.join(), /restarts without gathering `pay`/);
});

test("force repeats only the failed item of a strict batch", async (context) => {
  const { synod } = connect();
  const keys = /** @type {string[]} */ ([]);
  working(context, synod, async (task) => {
    const errors = /** @type {Error[]} */ ([]);
    for (let item = 0; item < 3; item++)
      await task.step(`debit ${item}`, ({ key }) => (keys.push(key) === 2 ? Promise.reject(new Error("busy")) : null))
        .then(() => task.step(`slip ${item}`, () => null), (/** @type {Error} */ error) => errors.push(error));
    if (errors[0]) throw errors[0];
  }, { strict: true });
  const { task } = await synod.queue.push("work", null);
  assert.equal((await ended(synod, task)).state, "dead");
  await assert.rejects(synod.queue.retry(task, { force: true }), /the results of `slip 2` in task/);
  await synod.queue.retry(task, { force: true, keep: true });
  assert.deepEqual([(await ended(synod, task)).state, keys.slice(3)], ["done", [keys[1]]]);
});

test("a forced batch makes its report again", async (context) => {
  const { synod } = connect();
  const keys = /** @type {string[]} */ ([]);
  working(context, synod, async (task) => {
    const errors = /** @type {Error[]} */ ([]);
    for (let item = 0; item < 3; item++)
      await task.step(`debit ${item}`, ({ key }) => (keys.push(key) === 2 ? Promise.reject(new Error("busy")) : null))
        .catch((/** @type {Error} */ error) => errors.push(error));
    const paid = await task.step("report", () => 3 - errors.length);
    if (errors[0]) throw errors[0];
    return paid;
  }, { strict: true });
  const { task } = await synod.queue.push("work", null);
  assert.equal((await ended(synod, task)).state, "dead");
  await assert.rejects(synod.queue.retry(task, { force: true }), /the results of `report` in task/);
  await synod.queue.retry(task, { force: true, again: ["report"] });
  assert.deepEqual([(await ended(synod, task)).result, keys.slice(3)], [3, [keys[1]]]);
});

test("a failed step keeps its key when later steps get new ones", async (context) => {
  const { synod } = connect();
  const [keys, reports] = [/** @type {string[]} */ ([]), new Set()];
  working(context, synod, async (task) => {
    await task.step("pay", ({ key }) => keys.push(key) > 1 || Promise.reject(new Error("socket hang up"))).catch(() => null);
    await task.step("report", ({ key }) => reports.add(key).size);
  }, { strict: true, cancelGraceMs: 600_000 });
  const { task } = await synod.queue.push("work", null);
  await ended(synod, task);
  await assert.rejects(synod.queue.retry(task, { from: "pay" }), /`pay` may have lost only the answer/);
  await synod.queue.retry(task, { from: "report" });
  assert.deepEqual([(await ended(synod, task)).state, keys.slice(1), reports.size], ["done", [keys[0]], 2]);
});

for (const kind of ["steps", "children"])
  test(`a cancel stops the rest of a batch of ${kind}`, async (context) => {
    const [{ synod }, keys] = [connect(), new Set()];
    const { task: root } = await synod.queue.push("work", null);
    const pay = async (/** @type {{ key: string }} */ { key }) =>
      void (!keys.has(key) && keys.add(key).size === 3 && (await synod.queue.cancel(root)));
    working(context, synod, async (task) => {
      if (task.body) return task.step("pay", pay).then(() => task.step("next", () => null));
      const [items, errors] = [[...Array(20).keys()], /** @type {Error[]} */ ([])];
      const bill = async () => {
        for (let item; (item = items.shift()) !== undefined; )
          try {
            if (kind === "steps") await task.step(`pay ${item}`, pay);
            else await task.gather([await task.spawn("work", [item], { name: `pay ${item}` })]);
          } catch (error) {
            errors.push(/** @type {Error} */ (error));
          }
      };
      await Promise.all([bill(), bill()]);
      if (!errors[0]) return;
      await task.step("notify", () => null);
      throw errors[0];
    }, { strict: true, cancelGraceMs: 600_000 });
    assert.deepEqual([(await ended(synod, root)).state, keys.size < 20], ["cancelled", true]);
    await synod.queue.retry(root, { force: true, keep: true });
    assert.deepEqual([(await ended(synod, root)).state, keys.size], ["done", 20]);
  });

test("a rate limit says nothing about a step that was killed", async (context) => {
  for (const isKilled of [false, true]) {
    const [{ synod }, keys] = [connect(), /** @type {string[]} */ ([])];
    const { task } = await synod.queue.push("work", null, { backoffMs: 0 });
    if (isKilled) await synod.queue.claim("work", { leaseMs: 100 });
    const limited = Object.assign(new Error("slow down"), { status: 429 });
    working(context, synod, async (task) => {
      for (let round = 0; round < 2; round++)
        if (await task.step("pay", ({ key }) => keys.push(key) > 1 || Promise.reject(limited)).catch(() => false)) break;
    }, { strict: true });
    assert.deepEqual([(await ended(synod, task)).state, new Set(keys).size], ["done", isKilled ? 1 : 2]);
  }
});

test("the warning about lost answers counts them", async (context) => {
  const { synod } = connect();
  working(context, synod, async (task) => {
    for (let item = 0; item < 3; item++)
      await task.step(`pay ${item}`, ({ key }) => Promise.reject(new Error(`socket hang up ${key}`))).catch(() => null);
  }, { strict: true });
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
  }, { strict: true });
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
    await synod.queue.retry(task, { force: true, keep: true });
    assert.deepEqual([(await ended(synod, task)).state, new Set(keys).size], ["done", 1]);
  }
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
  }, { strict: true });
  const { task } = await synod.queue.push("work", null);
  assert.equal((await ended(synod, task)).state, "dead");
  await synod.queue.retry(task, { force: true });
  assert.deepEqual([(await ended(synod, task)).state, calls], ["done", [0, 1, 2, 3, 0]]);
});

for (const [declined, state] of [["", "cancelled"], ["pay 0", "cancelled"], ["report", "dead"]])
  test(`a batch passes its cancel on in an AggregateError (declined: ${declined || "nothing"})`, async (context) => {
    const { synod } = connect();
    const { task: root } = await synod.queue.push("work", null, { backoffMs: 0 });
    const call = async (/** @type {string} */ name) => {
      if (name === declined) throw new Error("declined");
      if (name === "pay 1") await synod.queue.cancel(root);
    };
    working(context, synod, async (task) => {
      const step = (/** @type {string} */ name) => task.step(name, () => call(name));
      const outcomes = await Promise.allSettled(["pay 0", "pay 1"].map((name) => step(name).then(() => task.receive(name))));
      outcomes.push(...(await Promise.allSettled([step("report")])));
      throw new AggregateError(outcomes.flatMap((one) => (one.status === "rejected" ? [/** @type {unknown} */ (one.reason)] : [])));
    }, { strict: true, cancelGraceMs: 600_000 });
    assert.equal((await ended(synod, root)).state, state);
  });

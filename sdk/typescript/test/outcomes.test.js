// Programs without an adapter that must not end with a wrong result or a wrong bill.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { after, beforeEach, test } from "node:test";
import { FatalError, OutageError, RateLimitedError, TaskCancelled, dollars } from "synod";
import { meter, step } from "synod/meter";
import { clockOf, ended, happens, latch } from "./support/steps.js";
import { spaces, working } from "./support/workers.js";

const connect = spaces();
let calls = 0;
/** @type {(nth: number) => unknown} */
let beforeAnswer = Number;
beforeEach(() => ((calls = 0), (beforeAnswer = Number), meter({ replay: true })));

const provider = createServer((request, response) => {
  void text(request).then(async (asked) => {
    const id = ++calls;
    const isFirst = id === 1;
    await beforeAnswer(id);
    if (asked.includes("flaky") && isFirst) return response.writeHead(503).end('{"error":{"message":"overloaded"}}');
    const message = { tool_calls: [{ id: "a", type: "function", function: { name: "order", arguments: '{"item":"tea"}' } }] };
    const usage = { prompt_tokens: 1_000, total_tokens: 1_000 };
    if (!asked.includes("stream")) return response.end(JSON.stringify({ id, choices: [{ message }], usage }));
    response.writeHead(200, { "content-type": "text/event-stream" }).write('data: {"choices":[{"delta":{"content":"J\\u00fcr"}}]}\n\n');
    return response.end(isFirst ? "" : 'data: {"choices":[{"delta":{"content":"gen"},"finish_reason":"stop"}]}\n\n');
  });
}).listen(0, "127.0.0.1");
await once(provider, "listening");
after(() => provider.close().closeAllConnections());
const { port } = /** @type {import("node:net").AddressInfo} */ (provider.address());

async function call(fields = {}, path = "chat/completions") {
  const body = JSON.stringify({ model: "gpt-4o", messages: [], ...fields });
  return (await fetch(`http://127.0.0.1:${port}/v1/${path}`, { method: "POST", body })).text();
}

/** Runs a task to its end, and says yes to its questions. @param {import("node:test").TestContext} context @param {import("synod").Handler} handler */
async function approved(context, handler) {
  const { synod } = connect();
  working(context, synod, handler);
  const { task } = await synod.queue.push("work", null, { budget: 1, attemptsMax: 2, backoffMs: 0 });
  for await (const { data } of synod.events({ after: "0", event: "queue.parked,queue.finished,queue.failed" }))
    if (data.question) await synod.queue.answer(task, "yes");
    else if (["done", "dead"].includes((await synod.queue.show(task)).state)) break;
  const [shown, { steps, warnings }] = [await synod.queue.show(task), await synod.queue.steps(task, { all: true })];
  return { ...shown, reason: `${shown.history.at(-1)?.reason}`, steps, warnings };
}

test("a stream without its end fails the attempt, and a whole one is stored with its text", async (context) => {
  const { state, steps } = await approved(context, () => call({ stream: true }));
  assert.deepEqual([state, calls, JSON.stringify(steps).includes("Jürgen")], ["done", 2, true]);
});

test("a cut stream cannot be ignored", async (context) => {
  assert.match((await approved(context, () => call({ stream: true }).catch(String))).reason, /has returned, although/);
});

for (const name of ["order", "other"])
  for (const error of [new FatalError("stop"), new OutageError("down"), new RateLimitedError(1)])
    test(`a framework cannot swallow the ${error.name} of the tool ${name}`, async (context) => {
      let tries = 0;
      const tool = step(name, () => (tries++ ? "ordered" : Promise.reject(error)));
      const agent = async () => (await call(), tool().catch((caught) => call({ system: name === "order" ? "sorry" : `${caught}` })));
      const { state } = await approved(context, name === "order" ? agent : (task) => task.step("crew", agent));
      assert.deepEqual([state, tries, calls], error instanceof FatalError ? ["dead", 1, 1] : ["done", 2, 1]);
    });

test("a framework cannot swallow an outage", async (context) => {
  const { state } = await approved(context, async (task) => {
    const system = await call({ system: "flaky" });
    await task.step("other work", () => 1);
    await call({ system });
  });
  assert.deepEqual([state, calls], ["done", 3]);
});

test("a program can fall back", async (context) => {
  const { state, warnings } = await approved(context, async (task) => {
    await call({ system: "flaky" });
    await step("search", () => Promise.reject(new OutageError("down")))().catch(() => call({ system: "the search is down" }));
    await task.ask("Publish?");
  });
  assert.deepEqual([state, calls, warnings?.length], ["done", 2, 2]);
});

for (const terms of [{}, { retries: 1, backoffMs: 0 }, { retries: 1, backoffMs: 100 }])
  test(`a step keeps its answers until it fails: ${JSON.stringify(terms)}`, async (context) => {
    const { state } = await approved(context, (task) => task.step("crew", async () => (await call(), assert.ok(calls > 1), task.ask("Publish?")), terms));
    assert.deepEqual([state, calls], ["done", 2]);
  });

for (const replay of [true, false])
  test(`an approval does not count for a draft that was made again; replay: ${replay}`, async (context) => {
    meter({ replay });
    const { reason } = await approved(context, (task) => task.step("crew", async () => (await call(), await task.ask("Publish?"), assert.ok(calls > 1))));
    assert.match(reason, /about another reply/);
  });

test("an approval does not count for other details", async (context) => {
  const { reason } = await approved(context, async (task) => {
    await task.ask("Begin?", [], { details: calls++ ? { a: 1, b: 2 } : { b: 2, a: 1 } });
    await task.ask("Publish?", [], { details: task.fence });
  });
  assert.match(reason, /the details of `Publish\?` differ/);
});

test("a reservation counts once around a step, and not for a service that is down", async (context) => {
  const { usage } = await approved(context, async (task) => {
    await task.reserve({ dollars: 0.1 }, () => task.step("search", () => 1));
    await task.reserve({ dollars: 0.2 }, () => Promise.reject(new OutageError())).catch(String);
    await task.ask("Go on?");
  });
  assert.equal(dollars(usage), 0.1);
});

test("embeddings count once", async (context) => {
  const { usage } = await approved(context, async (task) => [await call({ model: "text-embedding-3-large", input: "tea" }, "embeddings"), await task.ask("Go on?")]);
  assert.deepEqual([usage?.cost, calls], [13, 1]);
});

for (const end of ["cancel", "budget", "cancel at the question"])
  for (const shape of ["bare", "nested", "steps", "caught"])
    test(`a ${end} reaches the handler of a saga that calls a model: ${shape}`, async (context) => {
      const { synod } = connect();
      const { task: own } = await synod.queue.push("work", null, { budget: end === "cancel" ? 100 : 0.0001, unattended: end === "budget" });
      let undone = 0;
      const think = async (/** @type {number} */ seed) => {
        if (seed === 2 && end === "cancel") await synod.queue.cancel([own]);
        await call({ seed });
      };
      const agent = async (/** @type {import("synod").Task} */ task) => {
        for (let n = 0; n < 40; n++) await (shape === "steps" ? task.step("think", () => think(n)) : think(n).catch(shape === "caught" ? String : undefined));
        await think(40);
      };
      const trip = (/** @type {import("synod").Task} */ task) =>
        (shape === "nested" ? task.step("agent", () => agent(task)) : agent(task)).catch(async (error) => {
          if (error instanceof TaskCancelled) await task.step("undo", () => undone++, { shielded: true });
          throw error;
        });
      working(context, synod, trip, { cancelGraceMs: 600_000 });
      if (end.endsWith("question")) {
        for await (const { data } of synod.events({ after: "0", event: "queue.parked" })) if (data.question) break;
        await synod.queue.cancel([own]);
      }
      assert.deepEqual([(await ended(synod, own)).state, undone, calls], ["cancelled", 1, end === "cancel" ? 3 : 1]);
    });

for (const replay of [false, true])
  for (const afterFailure of [false, true])
    for (const shape of ["bare", "step", "parallel", "reserved", "caught", "wrapped", "shielded", "before"])
      test(`a saga without money compensates: ${JSON.stringify({ replay, afterFailure, shape })}`, async (context) => {
        meter({ replay });
        const { synod } = connect();
        /** @type {string[]} */
        const books = [];
        const agent = async () => [await call({ seed: 1 }), await call({ seed: 2 })];
        const fail = () => Promise.reject(new Error("it has failed"));
        /** @type {Record<string, (task: import("synod").Task) => Promise<unknown>>} */
        const shapes = {
          bare: agent,
          step: (task) => task.step("agent", agent),
          parallel: (task) => Promise.all([1, 2, 3].map((seed) => task.step("think", () => call({ seed })))),
          reserved: (task) => task.step("agent", () => call().then(() => task.reserve({ dollars: 1 }, () => 1))),
          caught: (task) => task.step("agent", () => agent().catch(String)),
          wrapped: (task) => task.step("agent", () => agent().catch(fail)),
          shielded: (task) => task.step("agent", agent, { shielded: true }).then(() => task.receive("go")),
          before: (task) => task.step("plan", () => call()).then(() => task.receive("go")),
        };
        const order = async (/** @type {import("synod").Task} */ task) => {
          if (shape === "before") await task.reserve({ dollars: 0.00005 }, () => 1);
          if (afterFailure) await task.step("card", fail).catch(String);
          try {
            await shapes[shape]?.(task);
            await task.step("ship", () => books.push("ship"));
          } catch (error) {
            if (error instanceof TaskCancelled) await task.step("refund", () => books.push("refund"), { shielded: true });
            throw error;
          }
        };
        working(context, synod, order, { cancelGraceMs: 600_000 });
        const { task } = await synod.queue.push("work", null, { budget: 0.0001, unattended: shape !== "before" });
        if (shape === "before") await happens(synod, "suspended", task).then(() => synod.queue.cancel([task]));
        const { state } = await ended(synod, task);
        assert.equal(calls, 1);
        if (shape === "shielded" || shape === "before") {
          assert.deepEqual([state, books], ["dead", []]);
          await synod.fleet.budget("task", `${task}`, { cost: 1_000_000 });
          await synod.queue.retry([task]);
        }
        assert.deepEqual([(await ended(synod, task)).state, books], ["cancelled", ["refund"]]);
      });

for (const trouble of ["stream", "rate limit"])
  test(`a saga does not go on after it has compensated for a ${trouble}`, async (context) => {
    const { state } = await approved(context, (task) =>
      (trouble === "stream" ? call({ stream: true }) : task.step("hotel", () => calls++ || Promise.reject(new RateLimitedError(1)))).catch(async (error) => {
        await task.step("undo", () => 1, { shielded: true });
        throw error;
      }),
    );
    assert.deepEqual([state, calls], ["dead", 1]);
  });

test("changed code is noticed behind a model", async (context) => {
  let paid = 0;
  const { state } = await approved(context, async (task) => {
    await step("plan", call)();
    await task.step(`pay ${paid}`, () => paid++);
    await task.ask("Ship?");
  });
  assert.deepEqual([state, paid], ["dead", 1]);
});

for (const [isSlow, isSubAgent] of [[false, false], [true, false], [false, true], [true, true]])
  test(`a ${isSubAgent ? "sub-agent" : "framework"} stops at the timeout of its step${isSlow ? ", with a warning for a slow tool" : ""}`, async (context) => {
    const [books, undone, over] = [/** @type {string[]} */ ([]), latch(), latch()];
    const { state, warnings } = await approved(context, async (task) => {
      const agent = async (/** @type {ReturnType<typeof clockOf>} */ pass) => {
        const book = step("order", (/** @type {string} */ room) => task.step("book", async () => {
          await pass(isSlow ? 31_000 : 1_000);
          for (let n = 0; n < 20; n++) await task.client.queue.show(task.id).catch(String);
          if (isSlow) await undone.opened;
          books.push(room);
          if (isSlow) over.open();
        }));
        for (const room of ["first", "second"]) await call({ room }).catch(String).then(() => book(room).catch(String));
      };
      let talk = Promise.resolve();
      const top = (/** @type {ReturnType<typeof clockOf>} */ pass) => (isSubAgent ? step("helper", () => (talk = agent(pass)))() : (talk = agent(pass)));
      await assert.rejects(task.step("agent", (own) => top(clockOf(own)), { timeoutMs: 500 }), { name: "TimeoutError" });
      await task.step("undo", async () => void (books.push("undo"), undone.open(), await talk, isSlow && (await over.opened)), { shielded: true });
    });
    assert.deepEqual([state, calls, books], ["done", 1, isSlow ? ["undo", "first"] : ["first", "undo"]]);
    assert.equal(String(warnings).includes("still running when the step around it timed out"), isSlow);
  });

for (const [backoffMs, name] of /** @type {const} */ ([[0, "order"], [50, "order"], [0, "renamed"]]))
  for (const plan of ["tool outage check", "tool check check", "check outage outage", "outage check outage", "check outage check"])
    test(`a try asks again only for an answer that it could not use: ${plan}, ${backoffMs}, ${name}`, async (context) => {
      const [faults, books, drafts] = [plan.split(" "), new Set(), new Set()];
      const meets = (/** @type {string} */ fault) => faults[0] === fault && faults.shift();
      const order = step(name, (/** @type {string} */ answer, /** @type {string} */ tag) => {
        if (tag === "b" && meets("tool")) throw new OutageError("down");
        books.add(answer);
      });
      const agent = async () => {
        for (const tag of "ab") await call({ tag }).then((answer) => order(answer, tag)).catch(name === "order" ? String : undefined);
        const draft = await call();
        if (meets("outage")) throw new OutageError("down");
        if (meets("check")) drafts.add(draft);
        assert(!drafts.has(draft));
      };
      const { state, warnings } = await approved(context, (task) => task.step("agent", agent, { retries: 3, backoffMs }));
      assert.deepEqual([state, faults, books.size, calls, warnings ?? []], ["done", [], 2, 3 + drafts.size, []]);
    });

for (const depth of [0, 1])
  for (const kind of [FatalError, OutageError])
    test(`the ${kind.name} of a tool reaches the saga, through ${depth} sub-agents`, async (context) => {
      let tries = 0;
      const order = step("order", (/** @type {number} */ left) => (left ? agent(left - 1) : (tries++, Promise.reject(new kind("sold out")))));
      /** @type {(left: number) => Promise<void>} */
      const agent = async (left) => {
        for (const tag of "ab") await call({ tag }).then(() => order(left)).catch(String);
      };
      const { state } = await approved(context, async (task) => {
        await assert.rejects(task.step("agent", () => agent(depth), { retries: 1, backoffMs: 0 }), /sold out/);
        await task.ask("Refund?");
      });
      assert.deepEqual([state, calls, tries], ["done", 1 + depth, kind === FatalError ? 1 : 2]);
    });

test("a saga without a step around its agent is told to add one", async (context) => {
  const { synod } = connect();
  working(context, synod, () => call().then(step("order", () => Promise.reject(new FatalError("sold out")))), { cancelGraceMs: 600_000 });
  const { task, state } = await ended(synod, (await synod.queue.push("work")).task);
  assert.equal(state, "dead");
  assert.match(String((await synod.queue.why(task)).because), /put the agent into `task.step`/);
});

test("an interrupted step is noticed after a step with answers, if the budget cancels its task", async (context) => {
  const { synod } = connect();
  const order = async (/** @type {import("synod").Task} */ task) => {
    await task.step("plan", () => call());
    await task.step("book", () => task.reserve({ dollars: 0.1 }, async () => void (await task.client.queue.release(task.id, task.fence))));
  };
  working(context, synod, order, { cancelGraceMs: 600_000 });
  const { state, history } = await ended(synod, (await synod.queue.push("work", null, { budget: 0.1, unattended: true })).task);
  assert.equal(state, "dead");
  assert.match(String(history.at(-1)?.reason), /`book` may have had its effect/);
});

test("a cancel that a framework wraps after its sub-agent has had it stays a cancel", async (context) => {
  const { synod } = connect();
  const order = (/** @type {import("synod").Task} */ task) =>
    task.step("agent", async () => {
      await step("helper", () => task.step("book", () => synod.queue.cancel([task.id])).then(() => call()))().catch(String);
      await call().catch((cause) => Promise.reject(new Error("cannot read the response", { cause })));
    }).catch(async (/** @type {Error} */ error) => {
      await task.step("refund", () => error instanceof TaskCancelled, { shielded: true });
      throw error;
    });
  working(context, synod, order, { cancelGraceMs: 600_000 });
  const { task, state } = await ended(synod, (await synod.queue.push("work")).task);
  assert.deepEqual([state, (await synod.queue.steps(task)).steps.at(-1)?.result], ["cancelled", true]);
});

test("the try after a timeout keeps the answers so far, and a late one changes nothing", async (context) => {
  const [retried, late, answers] = [latch(), latch(), /** @type {string[]} */ ([])];
  let tries = 0;
  const { state } = await approved(context, (task) =>
    task.step("agent", async (own) => {
      const pass = clockOf(own);
      if (!tries++) beforeAnswer = (nth) => (nth === 2 ? pass(1_000).then(() => retried.opened) : nth === 3 && (retried.open(), late.opened));
      const isFirst = tries === 1;
      const got = [await call({ tag: "plan" }), await call({ tag: "draft" }).finally(late.open)];
      if (!isFirst) answers.push(got.map((one) => JSON.parse(one).id).join());
      await task.ask("Send?");
    }, { retries: 1, backoffMs: 0, timeoutMs: 500 }));
  assert.deepEqual([state, calls, answers], ["done", 3, ["1,3", "1,3"]]);
});

test("after the error of a tool its running sibling ends before the compensation, and no other call begins", async (context) => {
  const [books, begun, failed] = [/** @type {string[]} */ ([]), latch(), latch()];
  const { state, steps } = await approved(context, async (task) => {
    const order = step("order", async (/** @type {string} */ item) => {
      if (item === "tea") return begun.opened.then(() => Promise.reject(new FatalError("sold out")));
      begun.open();
      await failed.opened;
      for (let n = 0; n < 20; n++) await task.client.queue.show(task.id);
      return books.push(item);
    });
    const agent = async (/** @type {object} */ own) => {
      const pass = clockOf(own);
      await call();
      const tools = Promise.allSettled([order("tea"), order("cake")]);
      await pass(0);
      const others = Promise.allSettled([task.step("late", () => 1), task.spawn("others", 1, { name: "late" }), task.ask("late"), task.hold("late", () => 1)]);
      failed.open();
      await Promise.all([tools, others]);
    };
    await assert.rejects(task.step("agent", agent), /sold out/);
    await task.step("undo", () => books.push("undo"), { shielded: true });
  });
  assert.deepEqual([state, books, steps.filter(({ name }) => name === "late")], ["done", ["cake", "undo"], []]);
});

/** @param {import("synod").Synod} synod @param {string} exclusive */
async function isTaken({ queue }, exclusive) {
  const { task } = await queue.push("probes", null, { exclusive });
  const { state } = await queue.show(task);
  await queue.cancel([task]);
  return state === "waiting";
}

for (const around of ["step", "tries", "pauses", "nested", "tool"])
  test(`a block has its key in each try and then frees it: ${around}`, async (context) => {
    const { synod } = connect();
    /** @type {{ name: string, fence: number, isHeld: boolean }[]} */
    const books = [];
    const count = (/** @type {string} */ name) => books.filter((one) => one.name === name).length;
    working(context, synod, async (task) => {
      const effect = async (/** @type {string} */ name, fence = 0) => {
        books.push({ name, fence, isHeld: await isTaken(synod, "account") });
        if (name === task.body.fails && count(name) <= task.body.times) throw around === "tool" ? new OutageError("down") : new Error("down");
      };
      const block = () => task.hold("account", async (fence) => {
        for (const name of ["read", "write"]) await (task.body.hasSteps ? task.step(name, () => effect(name, fence)) : effect(name, fence));
      }).then(() => effect("check"));
      const nested = () => task.step("inner", block);
      const body = { nested, tool: () => call().then(() => step("order", block)()).catch(String) }[around] ?? block;
      await (around === "step" ? nested() : task.step("outer", async () => body(), { retries: 1, backoffMs: around === "pauses" ? 50 : 0 }).catch(String));
      await task.ask("Go on?");
    });
    for (const body of [true, false].flatMap((hasSteps) => ["read", "write", "check"].flatMap((fails) => [1, 2].map((times) => ({ hasSteps, fails, times }))))) {
      books.length = 0;
      const { task } = await synod.queue.push("work", body, { backoffMs: 0 });
      await happens(synod, "parked", task);
      const story = JSON.stringify([body, books]);
      assert(!(await isTaken(synod, "account")) && count(body.fails) >= 2, story);
      assert(books.every(({ name, isHeld }) => isHeld === (name !== "check")), story);
      if (body.hasSteps && body.fails === "write") assert.equal(new Set(books.map(({ fence }) => fence).filter(Boolean)).size, 1, story);
      await synod.queue.answer(task, "yes");
      assert.deepEqual([(await ended(synod, task)).state, (await synod.queue.steps(task)).warnings ?? []], ["done", []], story);
    }
  });

for (const reads of [false, true])
  test(`no step of a block begins after its release: ${reads}`, async (context) => {
    const { synod } = connect();
    const writes = /** @type {boolean[]} */ ([]);
    const write = async () => assert(writes.push(await isTaken(synod, "account")) > 1);
    working(context, synod, (task) =>
      task.hold("account", async () => [reads && (await task.step("read", () => 1)), await task.step("write", write)]).catch(async (error) => {
        await task.step("notify", () => 1);
        throw error;
      }));
    const { task, state } = await ended(synod, (await synod.queue.push("work", null, { backoffMs: 0 })).task);
    assert.deepEqual([state, writes], ["dead", [true]]);
    await synod.queue.retry([task], { from: "account", force: true });
    assert.deepEqual([(await ended(synod, task)).state, writes], ["done", [true, true]]);
  });

test("a step that times out frees its key", async (context) => {
  const { state } = await approved(context, async (task) => {
    const over = latch();
    const book = (/** @type {ReturnType<typeof clockOf>} */ pass) => task.hold("account", () => pass(1_000).then(() => over.opened));
    await assert.rejects(task.step("book", (own) => book(clockOf(own)), { timeoutMs: 500 }), { name: "TimeoutError" });
    over.open();
    await task.hold("account", () => task.step("undo", () => 1, { shielded: true }), { timeoutMs: 20_000 });
  });
  assert.equal(state, "done");
});

test("a task does not wait for a key that its failed try or branch has kept", async (context) => {
  const names = ["first"];
  const { state } = await approved(context, async (task) => {
    const block = () => task.hold("account", () => Promise.reject(new Error("down")));
    await Promise.allSettled([block(), task.step("inner", block), block()]);
    await assert.rejects(task.step("book", () => task.step(names.pop() ?? "second", block), { retries: 1, backoffMs: 0 }), /down/);
  });
  assert.equal(state, "done");
});

test("a tool with another name is known by its arguments", async (context) => {
  const tool = step("renamed", (/** @type {{ item: string }} */ { item }) => Promise.reject(new FatalError(`no ${item}`)));
  assert.equal((await approved(context, () => call().then(() => tool({ item: "tea" })).catch(String))).state, "dead");
});

test("a branch that an error leaves behind ends its step under the key, and begins no other", async (context) => {
  const [{ synod }, writes, noted] = [connect(), /** @type {boolean[]} */ ([]), latch()];
  working(context, synod, async (task) => {
    const write = () => task.step("write", async () => {
      await noted.opened;
      for (let n = 0; n < 10; n++) writes.push(await isTaken(synod, "account"));
    });
    let behind = Promise.resolve();
    await task.hold("account", () => Promise.all([(behind = write().then(write)), task.step("pay", () => Promise.reject(new Error("down")))])).catch(String);
    await task.step("note", noted.open);
    await assert.rejects(behind, /without the key/);
  });
  assert.deepEqual([(await ended(synod, (await synod.queue.push("work")).task)).state, writes], ["done", Array(10).fill(true)]);
});

test("a nested block enters with the same fence", async (context) => {
  const { state } = await approved(context, (task) => task.hold("account", (outer) => task.hold("account", (inner) => (assert.equal(inner, outer), task.ask("Go on?")))));
  assert.equal(state, "done");
});

test("a cancel does not take the hold of a compensation", async (context) => {
  const [{ synod }, shielded] = [connect(), { shielded: true }];
  let restocked = 0;
  working(context, synod, async (task) => {
    await task.step("refund", () => synod.queue.cancel([task.id]), shielded);
    await task.hold("account", () => task.step("restock", () => restocked++, shielded), shielded);
  }, { cancelGraceMs: 600_000 });
  await ended(synod, (await synod.queue.push("work")).task);
  assert.equal(restocked, 1);
});

test("a tool that waits for the key of a failed sibling gets it in the next try", async (context) => {
  const books = /** @type {string[]} */ ([]);
  const { state } = await approved(context, (task) => {
    const tool = step("book", (/** @type {string} */ item) => task.hold("account", async () => {
      await task.step("read", () => 1);
      await task.step("write", () => books.push(item) > 1 || Promise.reject(new OutageError("down")));
    }));
    return task.step("agent", async () => {
      const tools = [tool("tea"), tool("cake")];
      await Promise.allSettled(tools);
      await Promise.all(tools);
    }, { retries: 1, backoffMs: 0 });
  });
  assert.deepEqual([state, books], ["done", ["tea", "tea", "cake"]]);
});

for (const by of ["attempt", "try", "handler"])
  test(`the timeout of a hold is followed by a new wait, unless it was handled: ${by}`, async (context) => {
    const { synod } = connect();
    const { task: holder } = await synod.queue.push("others", null, { exclusive: "account" });
    working(context, synod, (task) => {
      const block = () => task.hold("account", () => 1, { timeoutMs: 0 }).catch(async (error) => {
        await synod.queue.cancel([holder]);
        if (by === "handler") await task.step("refund", () => 1, { shielded: true });
        throw error;
      });
      return by === "try" ? task.step("book", block, { retries: 1, backoffMs: 0 }) : block();
    });
    const { task } = await synod.queue.push("work", null, { attemptsMax: 2, backoffMs: 0 });
    assert.equal((await ended(synod, task)).state, by === "handler" ? "dead" : "done");
  });

test("a key stays while a branch ends its work under another", async (context) => {
  const { synod } = connect();
  let writes = 0;
  working(context, synod, (task) => {
    const blocks = [1, 9].map((reads) => task.step(`branch ${reads}`, () => task.hold(`key${reads}`, async () => {
      for (let n = 0; n < reads; n++) await task.step(`read ${reads}`, () => n);
      await task.step(`write ${reads}`, () => assert(writes++));
    })));
    return Promise.allSettled(blocks).then(() => Promise.all(blocks));
  });
  assert.equal((await ended(synod, (await synod.queue.push("work", null, { backoffMs: 0 })).task)).state, "done");
});

test("a key may look like that of a conversation", async (context) => {
  assert.equal((await approved(context, (task) => task.hold("game/turn/3", () => task.step("move", () => 1)))).state, "done");
});

test("a step that does not end loses its key with a warning", async (context) => {
  const over = latch();
  const { state, warnings } = await approved(context, async (task) => {
    let slow = Promise.resolve();
    await task.hold("account", () => Promise.all([(slow = task.step("slow", () => over.opened)), task.step("pay", () => Promise.reject(new Error("down")))])).catch(String);
    await task.hold("account", over.open);
    await slow;
  });
  assert.equal(state, "done");
  assert.match(String(warnings), /still running when its key was released/);
});

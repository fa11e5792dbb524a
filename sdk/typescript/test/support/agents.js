// Runs real agents of the Vercel AI SDK with a scripted model, and counts their calls.
//
// `ai-versions.js` starts it in a namespace, with the version as its argument.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { FatalError, RateLimitedError, TaskCancelled } from "synod";
import { z } from "zod";
import { call, script } from "./scripted.js";
import { all, ended, happens, latch, outcome, text } from "./steps.js";
import { play, spaces, stops, working } from "./workers.js";
import { ToolLoopAgent, generateText, stepCountIs, streamText, tool } from "ai";
import { durable } from "synod/ai";
import { MOCK, Mock, busy, common, fail, forms, readers, using, version } from "./forms.js";

/** @typedef {import("synod").Task} Task */

const connect = spaces();
const ANSWER = JSON.stringify({ a: "A", b: "B", p: "published" });

/**
 * An agent that looks up two words in parallel, and publishes with an approval.
 * @param {{ before?: (n: number) => unknown, during?: (n: number) => import("./scripted.js").Part | void }} hooks They get the number of the model call.
 * @param {boolean | (() => boolean)} needsApproval
 */
function writer({ before, during } = {}, needsApproval = true) {
  const [calls, second] = [{ model: 0, a: 0, b: 0, publish: 0 }, latch()];
  const look = tool({
    inputSchema: z.object({ word: z.enum(["a", "b"]) }),
    async execute({ word }) {
      calls[word]++;
      await (word === "a" ? second.opened : second.open());
      return word.toUpperCase();
    },
  });
  const publish = tool({ inputSchema: z.object({ text: z.string() }), needsApproval, execute: () => (calls.publish++, "published") });
  const turns = [[call("look", "a", { word: "a" }), call("look", "b", { word: "b" })], [call("publish", "p", { text: "AB" })]];
  const model = new Mock(script(turns, { before: () => (calls.model++, before?.(calls.model)), during: () => during?.(calls.model) }));
  return { calls, settings: { model, tools: { look, publish } } };
}

for (const [form, run] of Object.entries(forms)) {
  test(`${form}: a failed attempt and an approval repeat no call`, async (context) => {
    const [{ synod }, { calls, settings }] = [connect(), writer({ before: (n) => n === 2 && fail() })];
    working(context, synod, (task) => run(task, settings));
    const { task } = await synod.queue.push("work", null, { backoffMs: 0 });
    const next = stops(synod, task);
    assert.deepEqual([(await next()).question, calls.publish], ['Allow the call p of the tool publish with {"text":"AB"}?', 0]);
    await synod.queue.answer(task, "yes");
    const { result, usage, history } = await next();
    assert.deepEqual([result, usage?.tokens, usage?.calls, calls], [ANSWER, 30, 3, { model: 3 + 1, a: 1, b: 1, publish: 1 }]);
    assert.match(history[0]?.reason ?? "", /the provider is down/);
    const steps = (await all(synod.queue.steps(task))).filter(({ kind }) => kind === "step");
    assert.deepEqual(steps.map(({ name, usage }) => `${name} ${usage?.tokens ?? 0}`).sort(), ["look a 0", "look b 0", "model 10", "model 10", "model 10", "publish p 0"]);
    assert.doesNotMatch(JSON.stringify(steps), /the conversation/);
    assert.equal(text(await all(synod.queue.follow(task))), `wait;wait;${ANSWER}`);
  });

  test(`${form}: a payment whose answer is lost is not left to the model silently`, async (context) => {
    const [{ synod }, keys] = [connect(), /** @type {string[]} */ ([])];
    const handler = (/** @type {Task} */ task) => {
      const execute = () => task.step("fee", ({ key }) => (keys.push(key) === 1 ? fail(new TypeError("fetch failed")) : "paid"));
      return run(task, { model: new Mock(script([[call("pay", "p", {})]])), tools: { pay: tool({ inputSchema: z.object({}), execute }) } });
    };
    working(context, synod, handler);
    const { task } = await synod.queue.push("work", null, { backoffMs: 0 });
    const { state } = await ended(synod, task);
    const isWarned = (await synod.queue.why(task)).because.join().includes("lost only its answer");
    assert.deepEqual([state, keys.length, new Set(keys).size, isWarned], ["done", 2, 1, false]);
  });

  test(`${form}: a call that the framework repeats is one step`, async (context) => {
    const [{ synod }, { calls, settings }] = [connect(), writer({ before: (n) => n === 1 && fail(busy()) })];
    working(context, synod, (task) => run(task, settings));
    const { result, attempts } = await play(synod, ["yes"]);
    assert.deepEqual([result, attempts, calls], [ANSWER, 1, { model: 3 + 1, a: 1, b: 1, publish: 1 }]);
  });

  test(`${form}: a call that the framework repeats does not delay a cancel`, async (context) => {
    const [{ synod }, books] = [connect(), /** @type {string[]} */ ([])];
    const { task } = await synod.queue.push("work");
    const model = new Mock(script([], { before: () => (books.push("model") === 1 ? fail(busy()) : synod.queue.cancel(task)) }));
    working(context, synod, (task) => run(task, { model }).then(() => task.step("ship", () => books.push("ship"))), { cancelGraceMs: 600_000 });
    assert.deepEqual([(await ended(synod, task)).state, books], ["cancelled", ["model", "model"]]);
  });

  test(`${form}: a tool whose refund fails after a cancel tries it again`, async (context) => {
    const [{ synod }, books] = [connect(), /** @type {string[]} */ ([])];
    const order = async (/** @type {Task} */ task) => {
      await task.step("pay", () => synod.queue.cancel(task.id));
      await task.ask("Send?").catch(() => task.step("refund", () => books.push("refund") === 1 && fail(), { shielded: true }));
    };
    const model = new Mock(script([[call("only", "o", {})]]));
    working(context, synod, (task) => run(task, { model, tools: { only: tool({ inputSchema: z.object({}), execute: () => order(task) }) } }), { cancelGraceMs: 600_000 });
    const { task } = await synod.queue.push("work", null, { backoffMs: 0 });
    assert.deepEqual([(await ended(synod, task)).state, books], ["cancelled", ["refund", "refund"]]);
  });

  test(`${form}: a denial stays one if the rule changes, and the model reads it`, async (context) => {
    let rulings = 0;
    const [{ synod }, { calls, settings }] = [connect(), writer({}, () => rulings++ === 0)];
    working(context, synod, (task) => run(task, settings));
    assert.match(String((await play(synod, ["not today"])).result), /a person has denied this call, with the answer \\"not today/);
    assert.deepEqual(calls, { model: 3, a: 1, b: 1, publish: 0 });
  });

  test(`${form}: a budget stops the agent at its next step`, async (context) => {
    const [{ synod }, { calls, settings }] = [connect(), writer()];
    const { task } = await synod.queue.push("work");
    await synod.fleet.budget("task", `${task}`, { tokens: 5 });
    working(context, synod, (task) => run(task, settings));
    await happens(synod, "released", task);
    assert.deepEqual([calls, (await synod.queue.show(task)).usage?.tokens], [{ model: 1, a: 0, b: 0, publish: 0 }, 10]);
  });

  test(`${form}: the error of a tool is recorded, unless it is meant for the worker`, async (context) => {
    const errors = [new RateLimitedError(1), new Error("no such file")];
    const settings = using(() => fail(errors.shift() ?? new FatalError("called again")));
    const shown = await outcome(context, connect().synod, async (task) => [await run(task, settings), task.attempt > 1 || fail()]);
    assert.match(String(shown.result?.[0]), /^{"c":"(Error: )?no such file"}$/);
    assert.equal(shown.attempts, 2);
  });

  test(`${form}: a sub-agent in a tool has its own steps, and asks`, async (context) => {
    const [{ synod }, { calls, settings }] = [connect(), writer()];
    working(context, synod, (task) => run(task, using(() => run(task, settings))));
    const { task } = await synod.queue.push("work");
    await happens(synod, "parked", task);
    await synod.queue.answer(task, "yes");
    const { result, usage } = await ended(synod, task);
    assert.deepEqual([result, usage?.tokens, calls], [JSON.stringify({ c: ANSWER }), 50, { model: 3, a: 1, b: 1, publish: 1 }]);
  });

  test(`${form}: a cancel aborts a running model and a running tool`, async (context) => {
    for (const place of ["model", "tool"]) {
      const [{ synod }, inside, aborted] = [connect(), latch(), latch()];
      const hang = (/** @type {{ abortSignal?: AbortSignal }} */ { abortSignal }) => {
        inside.open();
        return new Promise((_, failed) => abortSignal?.addEventListener("abort", () => (aborted.open(), failed(new Error("aborted")))));
      };
      const settings = place === "tool" ? using((_, call) => hang(call)) : { model: new Mock(script([], { before: hang })) };
      const stop = working(context, synod, (task) => run(task, settings), { leaseMs: 1_000 });
      const { task } = await synod.queue.push("work");
      await inside.opened;
      await synod.queue.cancel(task);
      await aborted.opened;
      await stop();
    }
  });
}

for (const form of ["generateText", "agent.generate"])
  test(`${form}: the handler can catch the failure of a model`, async (context) => {
    const model = new Mock(script([], { before: () => fail() }));
    const { result, attempts } = await outcome(context, connect().synod, (task) => forms[form]?.(task, { model }).then(null, () => "fallback"));
    assert.deepEqual([result, attempts], ["fallback", 1]);
  });

for (const [reader, run] of Object.entries(readers))
  for (const place of ["before", "model", "last round", "tool", "wait", "approval", "sub-agent", ...(version === "6" ? [] : ["toolApproval"])])
    test(`${reader}: a cancel with a grace period reaches the handler: ${place}`, async (context) => {
      const [{ synod }, books] = [connect(), /** @type {string[]} */ ([])];
      working(context, synod, async (task) => {
        const at = { before: "charge", tool: "tool", model: "model", "last round": "model", "sub-agent": "inner" }[place];
        const effect = async (/** @type {string} */ name) => void (books.push(name), name === at && (await synod.queue.cancel(task.id)));
        const modelOf = (/** @type {string} */ name) => new Mock(script([[call("only", "c")]], { before: () => effect(name) }));
        const execute = async () => (place === "wait" ? task.ask("Now?") : place === "sub-agent" ? (forms[reader] ?? forms.streamText)?.(task, { ...using(() => effect("late")), model: modelOf("inner") }) : effect("tool"));
        const more = { "last round": { stopWhen: stepCountIs(1) }, toolApproval: { toolApproval: { only: "user-approval" } } }[place];
        await task.step("charge", () => effect("charge"));
        try {
          await run(task, { model: modelOf("model"), tools: { only: tool({ inputSchema: z.object({}), needsApproval: place === "approval", execute }) }, ...more });
        } catch (error) {
          assert.ok(error instanceof TaskCancelled, String(error));
          await task.step("agree", () => task.ask("Refund?"), { shielded: true });
          await task.step("refund", () => effect("refund"), { shielded: true });
          throw error;
        }
        await task.step("ship", () => effect("ship"));
      }, { cancelGraceMs: 600_000 });
      const { task } = await synod.queue.push("work");
      const next = stops(synod, task, "queue.cancelled");
      let shown;
      while ((shown = await next()).state === "parked") await (shown.question === "Refund?" ? synod.queue.answer(task, "yes") : synod.queue.cancel(task));
      const paid = { before: [], tool: ["model", "tool"], "sub-agent": ["model", "inner"] }[place] ?? ["model"];
      assert.deepEqual([shown.state, books], ["cancelled", ["charge", ...paid, "refund"]]);
    });

/** @type {Record<string, () => import("./scripted.js").Part>} */
const breaks = { "an error part": () => ({ type: "error", error: new Error("the provider is down") }), "a lost connection": fail };
for (const [cause, broken] of Object.entries(breaks)) {
  test(`${cause} in a stream fails the attempt, and withdraws its text`, async (context) => {
    const [{ synod }, { calls, settings }] = [connect(), writer({ during: (n) => (n === 2 ? broken() : undefined) }, false)];
    let errors = 0;
    const more = { onError: () => void errors++, streamRetries: 1 };
    const { task, result, history } = await outcome(context, synod, (task) => streamText(durable(task, { ...common, ...settings, ...more })).text);
    assert.deepEqual([result, errors, history.length, calls], [ANSWER, 1, 1, { model: 3 + 1, a: 1, b: 1, publish: 1 }]);
    assert.match(history[0]?.reason ?? "", /the provider is down/);
    assert.equal(text(await all(synod.queue.follow(task))), `wait;wait;${ANSWER}`);
  });
}

test("readers and the handler get text while the model streams, and a replay has the same", async (context) => {
  const [{ synod }, read, heard] = [connect(), latch(), latch()];
  const model = new Mock(script([[call("none", "c")]], { during: () => read.opened.then(() => heard.opened) }));
  /** @type {unknown[]} */
  const runs = [];
  working(context, synod, async (task) => {
    const stream = streamText(durable(task, { model, prompt: "write" }));
    let whole = "";
    for await (const piece of stream.textStream) [whole] = [whole + piece, heard.open()];
    runs.push([whole, (await stream.response).timestamp, (await stream.usage).totalTokens]);
    await task.receive("end");
  });
  const { task } = await synod.queue.push("work");
  for await (const { kind, data } of synod.queue.follow(task)) if (kind === "chunk" && (assert.equal(data, "wa"), true)) break;
  read.open();
  await happens(synod, "suspended", task);
  await synod.queue.signal(task, "end");
  await ended(synod, task);
  assert.deepEqual([runs, model.doStreamCalls.length], [Array(2).fill(["wait;", new Date(0), 10]), 1]);
});

test("named agents run in parallel, a model of `prepareStep` is durable, and a tool may yield", async (context) => {
  const { synod } = connect();
  const other = new Mock(script([]));
  const yielding = using(async function* () {
    yield* [await Promise.resolve("half"), "whole"];
  });
  const { task, result } = await outcome(context, synod, async (task) => {
    const replies = await Promise.all(["writer", "critic"].map((name) => generateText(durable(task, {
      ...common,
      ...yielding,
      prepareStep: (/** @type {{ stepNumber: number, model: import("ai").LanguageModel }} */ { stepNumber, model }) => ({ model: stepNumber ? other : model }),
    }, { name, emit: false }))));
    return task.attempt === 1 ? fail() : replies.map((reply) => [reply.text, reply.response.timestamp.getTime()]);
  });
  assert.deepEqual([result, yielding.model.doGenerateCalls.length, other.doGenerateCalls.length], [Array(2).fill(['{"c":"whole"}', 0]), 2, 2]);
  const names = new Set((await all(synod.queue.steps(task))).map(({ name }) => name));
  assert.deepEqual([names, text(await all(synod.queue.follow(task)))], [new Set(["writer model", "writer only c", "critic model", "critic only c"]), ""]);
});

const approvals = {
  "a status": { publish: "user-approval" },
  "a rule": { publish: () => ({ type: "user-approval" }) },
  "a function": (/** @type {{ toolCall: { toolName: string } }} */ { toolCall }) => (toolCall.toolName === "publish" ? "user-approval" : undefined),
};
for (const [kind, toolApproval] of version === "6" ? [] : Object.entries(approvals)) {
  test(`\`toolApproval\` with ${kind} asks once`, async (context) => {
    for (const run of Object.values(forms).slice(0, 2)) {
      for (const answer of ["yes", "no"]) {
        const [{ synod }, { calls, settings }] = [connect(), writer()];
        const more = { toolApproval };
        working(context, synod, (task) => run(task, { ...settings, ...more }));
        assert.match(String((await play(synod, [answer])).result), answer === "yes" ? /"p":"published"/ : /"p":"a person has denied/);
        assert.deepEqual(calls, { model: 3, a: 1, b: 1, publish: Number(answer === "yes") });
      }
    }
  });
}

test("each call of a conversation has the earlier turns once", async (context) => {
  const [{ synod }, settings] = [connect(), using(() => "found")];
  const model = new Mock(script([[call("only", "c")], [call("only", "d")]]));
  working(context, synod, async (task) => (await new ToolLoopAgent(durable(task, { ...settings, ...(task.body === "two" && { model }) }, { history: "ada" })).generate({ prompt: task.body })).text);
  for (const text of ["one", "two"]) await synod.queue.call("work", text);
  const roles = model.doGenerateCalls.map(({ prompt }) => prompt.map(({ role }) => role[0]).join(""));
  assert.deepEqual(roles, ["uatau", "uatauat"]);
});

test("an answer fits the schema of its question", async (context) => {
  const { synod } = connect();
  working(context, synod, (task) => task.ask("How many?", [], { schema: z.number().max(9).transform(String) }));
  const { task } = await synod.queue.push("work");
  await happens(synod, "parked", task);
  await assert.rejects(synod.queue.answer(task, 10), /must have maximum 9/);
  await synod.queue.answer(task, 9);
  assert.equal((await ended(synod, task)).result, "9");
});

test("the agent of the README repeats only the running call of a killed process", async (context) => {
  const { synod, data } = connect();
  const [, program] = /```ts\n(.*?)```/s.exec(readFileSync("README.md", "utf8")) ?? [];
  const start = (/** @type {number} */ hangsAt) => {
    const provider = `import { ${MOCK} as Mock } from "ai/test";
      import { call, script } from "./test/support/scripted.js";
      let calls = 0;
      const before = () => (console.log(++calls), calls === ${hangsAt} && new Promise(() => {}));
      globalThis.AI_SDK_DEFAULT_PROVIDER = { languageModel: () => new Mock(script([[call("publish", "p", { text: "AB" })]], { before })) };`;
    const env = { ...process.env, SYNOD_DATA: data, SYNOD_SPACE: synod.spaceName, SYNOD_AGENT: "writer" };
    const child = spawn(process.execPath, ["--input-type=module", "--eval", `${provider}\n${program}`], { env, stdio: ["ignore", "pipe", "ignore"] });
    const exit = once(child, "exit");
    const kill = () => (child.kill("SIGKILL"), exit);
    context.after(kill);
    return { kill, calls: createInterface({ input: child.stdout })[Symbol.asyncIterator]() };
  };
  const { task } = await synod.queue.push("write", "herons", { backoffMs: 0 });
  const killed = start(2);
  await happens(synod, "parked", task);
  await synod.queue.answer(task, "yes");
  assert.deepEqual([await killed.calls.next(), await killed.calls.next()].map(({ value }) => value), ["1", "2"]);
  await killed.kill();
  const next = start(0);
  const { result, usage } = await ended(synod, task);
  await next.kill();
  assert.deepEqual([result, usage?.tokens, usage?.calls, await all(next.calls)], ['{"p":"published AB"}', 20, 1, ["1"]]);
});

test("a call before the first agent leaves the cost unknown once, and is then metered", async (context) => {
  const { synod } = connect();
  const answer = JSON.stringify({ usage: { prompt_tokens: 400, completion_tokens: 500 } });
  const provider = createServer((_, response) => response.end(answer)).listen(0, "127.0.0.1");
  await once(provider, "listening");
  context.after(() => provider.close().closeAllConnections());
  const { port } = /** @type {import("node:net").AddressInfo} */ (provider.address());
  working(context, synod, async (task) => {
    await (await fetch(`http://127.0.0.1:${port}/v1/chat/completions`, { method: "POST", body: '{"model":"m","messages":[]}' })).json();
    durable(task, using(() => 1));
  });
  for (const tokens of [undefined, 900]) {
    const { task } = await synod.queue.push("work", null, { budget: { tokens: 10_000 } });
    await ended(synod, task);
    const { total, unpriced } = (await synod.fleet.spent("task", `${task}`)).accounts[0] ?? {};
    assert.deepEqual([total?.tokens, unpriced], [tokens, 1]);
  }
});

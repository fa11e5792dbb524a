// Gives agents of the Vercel AI SDK errors and unusable replies, in sagas and in steps with retries.
//
// `ai-versions.js` starts it in a namespace, with the version as its argument.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { FatalError, OutageError } from "synod";
import { z } from "zod";
import { call, script } from "./scripted.js";
import { all, clockOf, ended, latch, outcome } from "./steps.js";
import { play, spaces, working } from "./workers.js";
import { generateText, streamText } from "ai";
import { durable } from "synod/ai";
import { Mock, busy, common, fail, forms, readers, using } from "./forms.js";

/** @typedef {import("synod").Task} Task */

const connect = spaces();

for (const unified of /** @type {const} */ (["stop", "length"])) test(`an object that does not fit is asked for three times: ${unified}`, async (context) => {
  const whole = new Mock(script([]));
  const model = new Mock({ doGenerate: async (call) => ({ ...(await whole.doGenerate(call)), finishReason: { unified, raw: unified } }) });
  const output = (await import("ai")).Output.object({ schema: z.object({ n: z.number() }) });
  const { synod } = connect();
  const shown = await outcome(context, synod, (task) => generateText(durable(task, { model, output, prompt: "count" }, { history: "ada" })));
  assert.deepEqual([shown.state, model.doGenerateCalls.length, await all(synod.journal.list())], ["dead", 3, []]);
});

for (const [form, run] of Object.entries(readers))
  test(`${form}: a saga gets the fatal error of a tool`, async (context) => {
    const { synod } = connect();
    let calls = 0;
    const settings = using(() => (calls++, fail(new FatalError("no such order"))));
    working(context, synod, (task) => run(task, settings).then(null, (error) => task.ask("Refund?").then(() => String(error))));
    assert.deepEqual([(await play(synod, ["yes"])).result, calls, settings.model.doGenerateCalls.length + settings.model.doStreamCalls.length], ["FatalError: no such order", 1, 1]);
  });

for (const [reader, run] of Object.entries(readers))
  for (const place of ["model", "busy model", "tool", "sub-agent", ...(reader.includes("generate") ? [] : ["stream"])])
    test(`${reader}: a step with retries gets the error of a ${place}`, async (context) => {
      const { synod } = connect();
      let [calls, failures] = [0, 0];
      const down = () => void (calls++ < failures && fail(place === "busy model" ? busy() : place === "tool" ? new OutageError("down") : undefined));
      const model = new Mock(script([], place === "stream" ? { during: down } : { before: down }));
      working(context, synod, (task) => {
        const settings = place === "tool" ? using(down) : place === "sub-agent" ? using(() => forms.streamText?.(task, { model })) : { model };
        return task.step("agent", () => run(task, settings).then(() => "chosen"), { retries: 1, backoffMs: 0 }).catch(() => "refund");
      });
      const perTry = place === "busy model" ? 3 : 1;
      for (const tries of [1, 2]) {
        [calls, failures] = [0, tries * perTry];
        const { result } = await ended(synod, (await synod.queue.push("work", null, { attemptsMax: 1 })).task);
        assert.deepEqual([result, calls], tries === 1 ? ["chosen", perTry + 1] : ["refund", 2 * perTry]);
      }
    });

for (const shape of ["step", "retries", "retries step", "retries tool", "step retries", "step tool", "tool step"])
  test(`an unusable reply is replaced inside of: ${shape}`, async (context) => {
    const [{ synod }, whole] = [connect(), new Mock(script([]))];
    const output = (await import("ai")).Output.object({ schema: z.object({ n: z.number() }) });
    /** @type {string[]} */
    let texts = [];
    const model = new Mock({ doGenerate: async (call) => ({ ...(await new Mock(script([])).doGenerate(call)), content: [{ type: "text", text: texts.shift() ?? "" }] }) });
    /** @type {(task: Task, layers: string[]) => Promise<unknown>} */
    const inside = async (task, [layer, ...rest]) => {
      if (!layer) return (await generateText(durable(task, { model, output, prompt: "count" }))).output;
      if (layer !== "tool") return task.step(layer, () => inside(task, rest), layer === "step" ? {} : { retries: 2, backoffMs: 0 });
      return (await generateText(durable(task, { ...using(() => inside(task, rest)), prompt: "ask" }))).steps[0]?.toolResults[0]?.output;
    };
    working(context, synod, async (task) => (await generateText(durable(task, { model: whole, prompt: "greet" })), inside(task, shape.split(" "))));
    for (const bad of [2, 3]) {
      texts = [...Array(bad).fill("no"), '{"n":1}'];
      const { state, result } = await ended(synod, (await synod.queue.push("work", null, { backoffMs: 0 })).task);
      assert.deepEqual([state, result, texts.length], bad === 2 ? ["done", { n: 1 }, 0] : ["dead", undefined, 1]);
    }
    assert.equal(whole.doGenerateCalls.length, 2);
  });

for (const fault of ["reply", "streamed reply", "sub-agent"])
  for (const refunds of [false, true])
    test(`a parallel agent does not keep a try from replacing a ${fault}${refunds ? ", but a refund does" : ""}`, async (context) => {
      const [{ synod }, failed] = [connect(), latch()];
      const output = (await import("ai")).Output.object({ schema: z.object({ c: z.number() }) });
      const calls = { own: 0, other: 0 };
      const [bad, good] = [new Mock(script([], { before: () => fault === "sub-agent" && fail() })), using(() => 1)];
      const next = () => (calls.own++ ? good.model : bad);
      const settings = { ...good, model: new Mock({ doGenerate: (call) => next().doGenerate(call), doStream: (call) => next().doStream(call) }) };
      const other = { ...using(() => 2), model: new Mock(script([[call("only", "c")]], { before: () => (calls.other++, failed.opened) })) };
      const own = async (/** @type {Task} */ task) => {
        if (fault === "sub-agent") return forms.generateText?.(task, using(() => forms.generateText?.(task, settings)));
        const given = durable(task, { ...common, ...settings, output });
        return fault === "reply" ? generateText(given) : streamText(given).output;
      };
      const both = async (/** @type {Task} */ task) => {
        const [first] = await Promise.allSettled([own(task).finally(failed.open), generateText(durable(task, { ...common, ...other }, { name: "other" }))]);
        if (first.status === "fulfilled") return;
        if (refunds) await task.step("refund", () => 1, { shielded: true });
        throw first.reason;
      };
      working(context, synod, (task) => task.step("both", () => both(task), { retries: 1, backoffMs: 200 }));
      const { state } = await ended(synod, (await synod.queue.push("work")).task);
      assert.deepEqual([state, calls], refunds ? ["dead", { own: 1, other: 2 }] : ["done", { own: 3, other: 2 }]);
    });

for (const refunds of [false, true])
  test(`a parallel agent does not keep an attempt from repeating a failed call${refunds ? ", but a refund does" : ""}`, async (context) => {
    const [{ synod }, failed] = [connect(), latch()];
    let calls = 0;
    const flaky = { model: new Mock(script([], { before: () => calls++ || fail() })) };
    const other = { ...using(() => 2), model: new Mock(script([[call("only", "c")]], { before: () => failed.opened })) };
    working(context, synod, async (task) => {
      const [first] = await Promise.allSettled([generateText(durable(task, { ...common, ...flaky })).finally(failed.open), generateText(durable(task, { ...common, ...other }, { name: "other" }))]);
      if (first.status === "fulfilled") return;
      if (refunds) await task.step("refund", () => 1, { shielded: true });
      throw first.reason;
    });
    const { state } = await ended(synod, (await synod.queue.push("work", null, { backoffMs: 0 })).task);
    assert.deepEqual([state, calls], refunds ? ["dead", 1] : ["done", 2]);
  });

for (const [before, after, state] of /** @type {const} */ ([["a b", "b", "dead"], ["b", "a b", "dead"], ["a b", "c d", "done"], ["a", "a a", "done"]]))
  test(`a task with the runs ${before} is ${state} with the runs ${after}`, async (context) => {
    const [{ synod }, model] = [connect(), new Mock(script([]))];
    working(context, synod, async (task) => {
      for (const prompt of (task.attempt === 1 ? before : after).split(" ")) await generateText(durable(task, { model, prompt }));
      if (task.attempt === 1) fail();
    });
    const end = await ended(synod, (await synod.queue.push("work", null, { backoffMs: 0 })).task);
    assert.deepEqual([end.state, /recorded for another call/.test(end.history.at(-1)?.reason ?? "")], [state, state === "dead"]);
  });

test("a model is not asked again after a compensation", async (context) => {
  const [{ synod }, model] = [connect(), new Mock(script([]))];
  const output = (await import("ai")).Output.object({ schema: z.object({ n: z.number() }) });
  const refund = (/** @type {Task} */ task, /** @type {Error} */ error) => task.step("refund", () => 1, { shielded: true }).then(() => fail(error));
  working(context, synod, (task) => generateText(durable(task, { model, output, prompt: "count" })).catch((/** @type {Error} */ error) => refund(task, error)));
  const { task } = await ended(synod, (await synod.queue.push("work")).task);
  await synod.queue.retry(task);
  assert.deepEqual([(await ended(synod, task)).state, model.doGenerateCalls.length], ["dead", 1]);
});

for (const form of ["generateText", "streamText"])
  for (const retries of [0, 1])
    test(`${form}: a timeout waits for the running tool of a sub-agent, with ${retries} retries`, async (context) => {
      const { synod } = connect();
      /** @type {string[]} */
      const books = [];
      const model = new Mock(script([[call("only", "c")]], { before: () => void books.push("model") }));
      const talk = (/** @type {Task} */ task, /** @type {ReturnType<typeof clockOf>} */ pass) => {
        const book = async () => {
          await pass(1_000);
          for (let n = 0; n < 20; n++) await task.step("work", () => n);
          return books.push("book");
        };
        return forms[form]?.(task, using(() => forms[form]?.(task, { ...using(book), model })));
      };
      const order = (/** @type {Task} */ task) =>
        task.step("agent", (step) => talk(task, clockOf(step)), { retries, backoffMs: 0, timeoutMs: 500 }).catch((/** @type {Error} */ { name }) => books.push(name));
      assert.equal((await outcome(context, synod, order)).state, "done");
      assert.deepEqual(books, ["model", "book", retries ? "model" : "TimeoutError"]);
    });

test("next to an agent, a replay waits for a branch that takes seconds to reach its record", async (context) => {
  const { synod } = connect();
  const handle = async (/** @type {Task} */ task) => {
    await forms.generateText?.(task, using(() => "found"));
    // The pause stands for a slow call that is no step.
    const slow = async () => (await delay(task.attempt > 1 ? 2_000 : 0), task.step("old", () => "old"));
    if (task.attempt === 1) fail(new Error(await slow()));
    return Promise.all([slow(), task.step("new", () => "new")]);
  };
  working(context, synod, handle);
  assert.deepEqual((await play(synod)).result, ["old", "new"]);
});

// An answer covers one question, and no code runs behind a question without an answer.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { play, spaces, stops, working } from "./support/workers.js";

const connect = spaces();
const DELETE = "Delete the next file?";

test("an answer counts for one call with its words and options", async (context) => {
  const { synod } = connect();
  working(context, synod, async (task) => {
    const answers = [];
    for (const options of [["yes", "no"], ["yes", "no"], ["all", "none"], []]) answers.push(await task.ask(DELETE, options));
    return [...answers, await task.ask("constructor"), await task.ask("__proto__")];
  });
  const answers = ["yes", "no", "none", null, 1, 2];
  assert.deepEqual((await play(synod, answers)).result, answers);
});

test("an answer that is delivered again is no new one", async (context) => {
  const { synod } = connect();
  working(context, synod, async (task) => {
    const first = await task.ask(DELETE);
    if (task.attempt === 2) await task.client.queue.progress(task.id, task.fence, new Uint8Array([255]));
    if (task.attempt < 3) throw new Error("again");
    return [first, await task.ask(DELETE), [...task.note], task.answers];
  });
  assert.deepEqual((await play(synod, ["yes", "no"])).result, ["yes", "no", [255], { [DELETE]: "no" }]);
});

test("a question that was cancelled has no answer, and answers survive a worker that is stopped", async (context) => {
  const { synod } = connect();
  const { task } = await synod.queue.push("work");
  const next = stops(synod, task);
  const answered = new AbortController();
  const stop = working(context, synod, async (task) => {
    await task.ask(DELETE);
    answered.abort();
    await once(task.signal, "abort");
  }, { graceMs: 0 });
  await next();
  await Promise.all([once(answered.signal, "abort"), synod.queue.answer(task, "yes")]);
  await stop();
  working(context, synod, async (task) => [await task.ask(DELETE), await task.ask(DELETE)]);
  await next();
  await synod.queue.cancel(task);
  await synod.queue.retry(task);
  assert.equal((await next()).state, "parked");
  await synod.queue.answer(task, "no");
  assert.deepEqual((await next()).result, ["yes", "no"]);
});

test("a cancel just before a question is a lost lease, and no failure", async (context) => {
  const { synod } = connect();
  await synod.queue.push("work");
  /** @type {string[]} */
  const errors = [];
  const reported = new AbortController();
  const onError = (/** @type {unknown} */ error) => {
    errors.push(/** @type {Error} */ (error).name);
    reported.abort();
  };
  const stop = working(context, synod, async (task) => {
    await synod.queue.cancel(task.id);
    await task.ask(DELETE);
  }, { onError });
  await once(reported.signal, "abort");
  await stop();
  assert.deepEqual(errors, ["LeaseLostError"]);
});

test("a task that an older worker parked goes on", async (context) => {
  const { synod } = connect();
  const { task } = await synod.queue.push("work");
  const [old, next] = [synod.asAgent("old"), stops(synod, task)];
  const fence = (await old.queue.claim("work")).tasks[0]?.fence ?? 0;
  await old.queue.progress(task, fence, { note: "half", answers: { "first?": "yes" } });
  await old.queue.park(task, fence, "second?", { options: ["yes"] });
  working(context, synod, async (task) => [await task.ask("first?"), await task.ask("second?", ["yes"]), await task.ask("first?"), task.note]);
  for (const answer of ["no", "again"]) {
    await next();
    await synod.queue.answer(task, answer);
  }
  assert.deepEqual((await next()).result, ["yes", "no", "again", "half"]);
});

test("a question that changes stops the task", async (context) => {
  const { synod } = connect();
  const drafts = [1, 2, 1];
  working(context, synod, (task) => task.ask(`Publish draft ${drafts.shift()}?`).catch(() => "published"));
  const { task, history } = await play(synod, ["no"]);
  assert.match(String(history[0]?.reason), /rule 6|was not used/);
  await synod.queue.retry(task);
  assert.equal((await synod.queue.await(task, { waitMs: 20_000 })).result, "no");
});

test("concurrent questions get their own answers", async (context) => {
  const { synod, warnings } = connect();
  let order = ["a", "b", "c", "d", "e"];
  working(context, synod, async (task) => {
    const same = await Promise.all([1, 2, 3].map(() => task.ask(DELETE)));
    order = [...order.slice(1), ...order.slice(0, 1)]; // In each run, a question without an answer comes first.
    return [same, await Promise.all(order.map(async (name) => name === (await task.ask(name))))];
  });
  const { task } = await synod.queue.push("work");
  const next = stops(synod, task);
  let shown = await next();
  for (let n = 0; shown.state === "parked"; shown = await next()) await synod.queue.answer(task, shown.question === DELETE ? n++ : shown.question);
  assert.deepEqual(shown.result, [[0, 1, 2], [true, true, true, true, true]]);
  assert.deepEqual(warnings.slice(1), []);
});

/** @type {Record<string, (task: import("synod").Task, pass: () => void) => Promise<unknown>>} */
const evasions = {
  catch: (task, pass) => task.ask(DELETE).catch(() => undefined).then(pass),
  finally: (task, pass) => task.ask(DELETE).finally(pass),
  allSettled: (task, pass) => Promise.allSettled([task.ask(DELETE)]).then(pass),
  "a branch that fails": async (task, pass) => {
    let isOver = false;
    const branch = async () => {
      while (!isOver) await task.progress("busy");
    };
    await Promise.all([task.ask(DELETE).then(() => (isOver = true)), branch()]).catch(() => undefined);
    pass();
  },
  "a client that goes on": async (task, pass) => {
    void task.ask(DELETE);
    await task.client.space.show();
    await task.client.kv.put("deleted", true).finally(pass);
  },
};
for (const [name, evade] of Object.entries(evasions)) {
  test(`no code runs behind a question: ${name}`, async (context) => {
    const { synod } = connect();
    let passed = 0;
    working(context, synod, (task) => evade(task, () => void passed++));
    const { state, history } = await play(synod, ["yes"]);
    assert.deepEqual([state, history, passed], ["done", [], 1]);
  });
}

test("a handler that does not await its question is not finished", async (context) => {
  const { synod } = connect();
  /** @type {unknown[]} */
  const errors = [];
  working(context, synod, (task) => Promise.race([task.ask(DELETE), Promise.resolve("deleted")]), { onError: (error) => errors.push(error) });
  assert.equal((await play(synod)).state, "parked");
  assert.deepEqual(errors, []);
});

test("a question that cannot be asked fails the task", async (context) => {
  const { synod } = connect();
  working(context, synod, (task) => task.ask("Which?", [..."x".repeat(33)]).catch(() => "deleted"));
  const { state, attempts, history } = await play(synod);
  assert.deepEqual([state, attempts], ["dead", 1]);
  assert.match(String(history[0]?.reason), /^InvalidError: /);
});

// If a renewal or a stream were left, the process of this file would not end.
test("a question releases what its handler holds", async (context) => {
  const { synod } = connect();
  await synod.topic.publish("news", 1);
  const stop = working(context, synod, async (task) => {
    const helper = await synod.join("helper");
    await helper.election.lead("c");
    for await (const { body } of task.client.topic.subscribe("news", { from: "start" })) await task.ask(`${body}?`);
  });
  assert.equal((await play(synod).finally(stop)).state, "parked");
  assert.equal((await synod.election.observe("c")).leader, undefined);
  assert.equal((await synod.agent.show("helper")).state, "left");
});

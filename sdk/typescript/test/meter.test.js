// The meter and holds. `sdk/python/tests/money` has the random trees and the real clients.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { after, beforeEach, test } from "node:test";
import { dollars } from "synod";
import { Call, Reading } from "../dist/meter/apis.js";
import { ended, latch } from "./support/steps.js";
import { first, spaces, working } from "./support/workers.js";

const plain = fetch;
const { meter } = await import("synod/meter");
const connect = spaces();
meter();

/** @type {import("synod").Payload[]} */
const ANSWERS = readFileSync(new URL("../../python/tests/money/answers.jsonl", import.meta.url), "utf8")
  .trim()
  .split("\n")
  .map((line) => JSON.parse(line));

/** The costs of the calls so far. A stream waits after its first event. */
let [bill, goesOn, isSent] = [0, latch(), latch()];
beforeEach(() => void ([bill, goesOn, isSent] = [0, latch(), latch()]));
const provider = createServer((request, response) => {
  void json(request).then(async (/** @type {import("synod").Payload} */ asked) => {
    if (asked.messages === "refused" || request.headers.trouble === "status") return response.writeHead(500).end();
    if (request.headers.trouble === "connection") return response.destroy();
    if (request.headers.trouble === "timeout") return undefined;
    if (request.headers.trouble === "cut") return response.writeHead(200, { "content-type": "application/json" }).write("{", () => response.destroy());
    isSent.open();
    if (asked.messages === "slow") await goesOn.opened;
    const answer = ANSWERS[Number(request.headers.answer)]?.answer;
    if (typeof answer === "string") return response.writeHead(200, { "content-type": "text/event-stream" }).end(answer);
    if (answer) return response.end(JSON.stringify(answer));
    if (asked.messages === "long") return (bill++, response.end(JSON.stringify({ usage: { prompt_tokens: 1, completion_tokens: 30_000 } })));
    bill += 600;
    const usage = { prompt_tokens: 400, completion_tokens: 500 };
    const usageMetadata = { promptTokenCount: 400, candidatesTokenCount: 400, thoughtsTokenCount: 100 };
    if (!asked.stream) return response.end(JSON.stringify({ usage, usageMetadata }));
    response.writeHead(200, { "content-type": "text/event-stream" }).write('data: {"choices":[{}]}\n\n');
    await goesOn.opened;
    return response.end(
      `data: {"choices":[{"finish_reason":"stop"}]}\n\ndata: ${JSON.stringify({ choices: [], usage })}\n\ndata: [DONE]\n\n`,
    );
  });
}).listen(0, "127.0.0.1");
await once(provider, "listening");
after(() => provider.close().closeAllConnections());
const { port } = /** @type {import("node:net").AddressInfo} */ (provider.address());

const call = (fields = {}, send = fetch, path = "chat/completions", init = {}) =>
  send(`http://127.0.0.1:${port}/v1/${path}`, {
    ...init,
    method: "POST",
    body: JSON.stringify({ model: "gpt-4o", messages: "", max_tokens: 500, ...fields }),
  });

/** Runs one task, and shows it with its account. @param {import("node:test").TestContext} context @param {import("synod").Handler} handler */
async function ran(context, handler, terms = {}) {
  const { synod } = connect();
  working(context, synod, handler);
  const { task } = await synod.queue.push("work", null, { budget: 1, unattended: true, attemptsMax: 1, ...terms });
  const { state, history } = await ended(synod, task);
  return { state, reason: `${history.at(-1)?.reason}`, ...(await synod.fleet.spent("task", `${task}`)).accounts[0] };
}

test("a stream is passed on at once, and without the usage that the meter has asked for", async (context) => {
  let text = "";
  const { state, total } = await ran(context, async () => {
    for await (const part of (await call({ stream: true })).body ?? []) {
      text += Buffer.from(part).toString();
      goesOn.open();
    }
  });
  assert.deepEqual([state, total?.cost, text.match(/data:|usage/g)], ["done", bill, ["data:", "data:", "data:"]]);
});

test("a stream that is left counts as its estimate, and a refused call not at all", async (context) => {
  const { total, estimated, held } = await ran(context, async () => {
    await call({ messages: "refused" });
    await (await call({ stream: true })).body?.cancel();
  });
  assert.deepEqual([total?.cost, estimated?.cost, held], [506, 506, undefined]);
});

for (const [n, { name, path, request, tokens, dollars: price }] of ANSWERS.entries())
  test(`all tokens count: ${name}`, async (context) => {
    const init = { method: "POST", headers: { answer: `${n}` }, body: JSON.stringify(request) };
    const { total } = await ran(
      context,
      async () => (await fetch(`http://127.0.0.1:${port}/v1/${path}`, init)).text(),
      { budget: { tokens: 100_000 } },
    );
    assert.equal(total?.tokens, tokens);
    if (price) assert.equal(dollars(total), price);
  });

test("the thoughts of Gemini count", async (context) => {
  const { total } = await ran(context, async () =>
    (await call({ model: undefined, contents: "" }, fetch, "models/gemini-2.5-flash:generateContent")).json(),
  );
  assert.deepEqual([total?.tokens, dollars(total)], [900, 0.00137]);
});

test("a model without a price is not called under a budget for cost", async (context) => {
  const { reason } = await ran(context, () => call({ model: "mine" }));
  assert.deepEqual([reason.includes('meter({ prices: { "mine"'), bill], [true, 0]);
});

test("without that budget its cost is unknown", async (context) => {
  const { state, total, unpriced } = await ran(context, async () => (await call({ model: "mine" })).json(), {
    budget: undefined,
  });
  assert.deepEqual([state, total?.cost, unpriced], ["done", undefined, 1]);
});

test("a report of the same call does not count twice", async (context) => {
  const { total } = await ran(context, async (task) => {
    await task.step(
      "think",
      async ({ used }) => (await (await call()).json(), used({ cost: 600, tokens: 900, dollars: 0.001 })),
    );
    await task.step("search", ({ used }) => used({ cost: 7 }));
  });
  assert.deepEqual([total?.cost, total?.tokens], [707, 900]);
});

test("a client with an earlier fetch is not free", async (context) => {
  const { state, reason } = await ran(context, async () => (await call({}, plain)).json());
  assert.deepEqual([state, reason.includes("import synod/meter first")], ["dead", true]);
});

test("parallel reservations stay within a budget", async (context) => {
  const search = (/** @type {import("synod").Task} */ task) =>
    task.step("search", () => task.reserve({ dollars: 0.3 }, ({ used }) => (bill++, used({ dollars: 0.25 }))));
  const { state, total } = await ran(context, (task) => Promise.all(Array.from({ length: 50 }, () => search(task))));
  assert.deepEqual([state, dollars(total), bill], ["cancelled", 1, 4]);
});

const think = async (init = {}) => (await call({ max_tokens: 600 }, fetch, undefined, init)).json();
const question = async (/** @type {import("synod").Synod} */ synod) =>
  Number((await first(synod.events({ after: "0", event: "queue.parked" }))).data.task);

test("parallel calls inside of a reservation stay within a budget", async (context) => {
  const all = () => Promise.allSettled(Array.from({ length: 20 }, () => think()));
  const { state } = await ran(context, (task) => task.reserve({ dollars: 0.001 }, all), { budget: 0.03 });
  assert.deepEqual([state, bill], ["cancelled", 3_000]);
});

test("long answers without a limit stay within a budget", async (context) => {
  const write = async () => (await call({ model: "gpt-4o-2024-11-20", messages: "long", max_tokens: undefined })).json();
  const { state } = await ran(context, () => Promise.all(Array.from({ length: 20 }, write)));
  assert.deepEqual([state, bill], ["cancelled", 4]);
});

test("a long wait without an answer counts as a long answer", async (context) => {
  const { total } = await ran(context, async () => {
    const [now, timeout] = [Date.now, new AbortController()];
    const asked = call({ max_tokens: undefined }, fetch, undefined, { headers: { trouble: "timeout" }, signal: timeout.signal });
    await once(provider, "request");
    context.mock.method(Date, "now", () => now() + 600_000);
    timeout.abort();
    await assert.rejects(asked);
    context.mock.restoreAll();
  });
  assert.equal(total?.tokens, 32_768 + 10);
});

test("a report between two calls counts for the second", async (context) => {
  const { state } = await ran(context, (task) => task.step("all", async () => (await think(), task.used({ dollars: 1 }), think())));
  assert.deepEqual([state, bill], ["cancelled", 600]);
});

test("a report after a step stops the next one, and counts once", async (context) => {
  const { synod } = connect();
  working(context, synod, async (task) => {
    for (let n = 0; n < 5; n++) {
      await task.step("search", () => bill++);
      task.used({ dollars: 0.01 });
      if (n % 4 === 0) await task.ask("Go on?");
    }
  });
  const { task } = await synod.queue.push("work", null, { budget: 0.03 });
  const bills = [];
  for await (const { data } of synod.events({ after: "0", event: "queue.parked" })) {
    bills.push(bill);
    await synod.queue.answer(Number(data.task), "yes");
    if (bills.at(-1) === 5) break;
  }
  assert.deepEqual(bills, [1, 3, 5]);
  assert.deepEqual([dollars((await ended(synod, task)).usage), bill], [0.05, 5]);
});

test("a call that waits for a person takes no slot, and one retry of its client", async (context) => {
  const [{ synod }, timeout] = [connect(), new AbortController()];
  let retries = 0;
  working(context, synod, async () => [await think(), await think({ signal: timeout.signal }).catch(() => (retries++, think()))]);
  const { task } = await synod.queue.push("work", null, { budget: 0.006 });
  await ended(synod, (await synod.queue.push("work")).task);
  timeout.abort();
  const asked = await question(synod);
  assert.equal(retries, 0);
  await synod.queue.answer(asked, "yes");
  assert.deepEqual([(await ended(synod, task)).state, retries, bill], ["done", 1, 2_400]);
});

test("waiting for a hold does not count for a timeout", async (context) => {
  const { synod } = connect();
  const { task } = await synod.queue.push("work", null, { attemptsMax: 1 });
  await synod.queue.limit("work", undefined, { requests: 1, perMs: 4_000 });
  working(context, synod, async (task) => {
    const search = () => task.step("search", () => task.reserve({ calls: 1 }, () => 1));
    await search();
    await task.step("outer", search, { timeoutMs: 3_000 });
  });
  assert.equal((await ended(synod, task)).state, "done");
});

test("a loop that outlives its task gets an error", async (context) => {
  let late = Promise.resolve();
  await ran(context, () => void (late = goesOn.opened.then(async () => void (await think()))));
  goesOn.open();
  await assert.rejects(late, /whose task has ended/);
});

test("a recorded stream that is left early is paid once", async (context) => {
  meter({ replay: true });
  context.after(() => meter({ replay: false }));
  const { synod } = connect();
  working(context, synod, async (task) => {
    const leaving = new AbortController();
    await (await call({ stream: true }, fetch, undefined, { signal: leaving.signal })).body?.cancel();
    leaving.abort();
    goesOn.open();
    await task.ask("Go on?");
  });
  const { task } = await synod.queue.push("work", null, { budget: 1 });
  await synod.queue.answer(await question(synod), "yes");
  const { state } = await ended(synod, task);
  const { estimated } = (await synod.fleet.spent("task", `${task}`)).accounts[0] ?? {};
  assert.deepEqual([state, estimated, bill], ["done", undefined, 600]);
});

test("work inside of a reservation is part of its estimate", async (context) => {
  const { total } = await ran(context, (task) => task.reserve({ dollars: 0.1 }, () => (task.used({ dollars: 0.05 }), think())));
  assert.equal(dollars(total), 0.1);
});

test("the cost of a reservation so far counts for a call inside of it", async (context) => {
  const { state } = await ran(context, (task) => task.reserve({ dollars: 1 }, ({ used }) => (used({ dollars: 1 }), think())));
  assert.deepEqual([state, bill], ["cancelled", 0]);
});

test("an approval is not taken for another reply", async (context) => {
  meter({ replay: true });
  context.after(() => meter({ replay: false }));
  const { synod } = connect();
  working(context, synod, async (task) => [await (await call({ messages: task.fence })).json(), await task.ask("Send it?")]);
  const { task } = await synod.queue.push("work");
  await synod.queue.answer(await question(synod), "yes");
  assert.match(`${(await ended(synod, task)).history.at(-1)?.reason}`, /is about another reply/);
});

for (const trouble of ["status", "connection", "timeout", "cut"])
  test(`a replay takes the same fallback: ${trouble}`, async (context) => {
    meter({ replay: true });
    context.after(() => meter({ replay: false }));
    const handler = async (/** @type {import("synod").Task} */ { attempt }) => {
      const init = () => ({ headers: attempt > 1 ? {} : { trouble }, signal: trouble === "timeout" ? AbortSignal.timeout(20) : null });
      await think(init())
        .catch(() => think(init()))
        .catch(async () => (await call({ messages: "fallback" })).json());
      assert.ok(attempt > 1);
    };
    assert.deepEqual([(await ran(context, handler, { attemptsMax: 2, backoffMs: 0 })).state, bill], ["done", 600]);
  });

test("the cost of a step counts while it runs, and once", async (context) => {
  const { total } = await ran(context, (task) =>
    task.step("search", async ({ used }) => {
      used({ dollars: 0.25 });
      await first(task.client.events({ after: "0", event: "fleet.spent" }));
      used({ dollars: 0.5 });
    }),
  );
  assert.equal(dollars(total), 0.75);
});

test("a replay has the same winner of a race", async (context) => {
  meter({ replay: true });
  context.after(() => meter({ replay: false }));
  /** @type {string[]} */
  const winners = [];
  const handler = async (/** @type {import("synod").Task} */ task) => {
    const calls = ["slow", "fast"].map(async (messages) => (await (await call({ messages })).json(), messages));
    winners.push(await Promise.race(calls));
    await task.step("show", () => 1);
    goesOn.open();
    await Promise.all(calls);
    assert.ok(task.attempt > 1);
  };
  await ran(context, handler, { attemptsMax: 2, backoffMs: 0 });
  assert.deepEqual([winners, bill], [["fast", "fast"], 1_200]);
});

for (const replay of [false, true])
  test(`an abandoned call delays no other, and has its real cost: replay ${replay}`, async (context) => {
    meter({ replay });
    context.after(() => meter({ replay: false }));
    const handler = async (/** @type {import("synod").Task} */ { client }) => {
      const leaving = new AbortController();
      void isSent.opened.then(() => leaving.abort());
      const slow = { model: "gpt-4o-2024-08-06", messages: "slow", max_tokens: undefined };
      await assert.rejects(call(slow, fetch, undefined, { signal: leaving.signal }), /aborted/);
      await think();
      goesOn.open();
      let reports = 0;
      for await (const event of client.events({ after: "0", event: "fleet.spent" })) if (event && ++reports === 3) break;
    };
    const { state, total, estimated } = await ran(context, handler, { budget: 0.25 });
    assert.deepEqual([state, total?.cost, estimated, bill], ["done", 1_200, undefined, 1_200]);
  });

test("no call begins on a hold that has ended on its way", async (context) => {
  let freezes = 1;
  const { state, total } = await ran(context, async ({ client, id, fence }) => {
    const verbs = Object.getPrototypeOf(client.fleet);
    const reserve = client.fleet.reserve.bind(client.fleet);
    /** @type {typeof reserve} */
    const frozen = async (...terms) => {
      const [reply, now] = [await reserve(...terms), Date.now];
      await client.queue.release(id, fence);
      context.mock.method(Date, "now", () => now() + 2_000);
      return reply;
    };
    if (freezes-- > 0) context.mock.method(verbs, "reserve", frozen, { times: 1 });
    await think();
  });
  assert.deepEqual([state, total?.cost, bill, freezes], ["done", 600, 600, -1]);
});

test("a cut stream counts its seconds up to the longest answer", () => {
  const asked = Call.of(new URL("http://127.0.0.1/v1/chat/completions"), '{"model":"cut","messages":[],"stream":true}') ?? assert.fail();
  const [earlier, cut] = [new Reading(asked, false, false), new Reading(asked, true, false)];
  earlier.feed(Buffer.from('{"usage":{"prompt_tokens":1,"completion_tokens":20000}}'));
  earlier.feed();
  assert(earlier.tokens());
  assert.deepEqual([1, 30, 600].map((seconds) => cut.assumed(seconds).output), [4_096, 15_000, 20_000]);
});

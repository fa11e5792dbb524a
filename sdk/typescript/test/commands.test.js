// Judges commands inside of steps: after a step has run twice, each effect exists once, or the task has failed.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { DocCopy, GoneError, Synod, TextCopy } from "synod";
import { blake3, hex } from "../dist/values/blake3.js";
import { program } from "./node.js";
import { all, latch } from "./support/steps.js";
import { channel, first, spaces, working } from "./support/workers.js";

const connect = spaces();

/** @type {(context: import("node:test").TestContext, synod: Synod, handler: import("synod").Handler, options?: object) => Promise<import("synod").verbs.queue.AwaitReply>} */
async function outcome(context, synod, handler, options = {}) {
  const { task } = await synod.queue.push("work", null, { backoffMs: 0, attemptsMax: 2, budget: 1 });
  const end = working(context, synod, handler, options);
  return synod.queue.await(task, { waitMs: 30_000 }).finally(end);
}

/** @typedef {(own: Synod, task: import("synod").Task) => Promise<any>} Send */

/** @type {(send: Send, name?: string) => import("synod").Handler} */
const inStep = (send, name = "send") => (task) => task.step(name, ({ key }) => send(task.client.withOptions({ key }), task));
const add = (/** @type {Synod} */ own) => own.kv.increment("n");
const count = (/** @type {Synod} */ own) => own.kv.value("n");

/** @type {Record<string, [Send, ((synod: Synod) => Promise<unknown>)?]>} */
const effects = {
  plain: [add],
  "a command without a key": [(_, task) => add(task.client)],
  asAgent: [(own) => add(own.asAgent("heron"))],
  inSpace: [(own) => add(own.inSpace("b").asAgent("heron")), (own) => count(own.inSpace("b"))],
  txn: [(own) => Promise.resolve(own.txn()).then((txn) => (void add(txn), txn.commit()))],
  "lock.hold": [(own) => own.lock.hold("lock").then((lock) => add(own).then(() => lock.release()))],
  "election.lead": [(own) => own.election.whileLeader("chair", () => add(own))],
  join: [(own) => own.join("guest").then((guest) => add(guest).finally(() => guest.leave()))],
  "blob.store": [(own) => own.blob.store(new Uint8Array(100_000)), async (own) => (await all(own.blob.list())).length],
  "queue.call": [(own) => own.queue.call("count")],
  "mail.call": [(own) => own.mail.call("count", 1)],
  "auction.call": [(own) => own.auction.call("count", 1, { bidsMax: 1 })],
  "doc.sync": [
    (own) => {
      const copy = new DocCopy("doc", "clerk@task");
      copy.declare("n", "sum");
      copy.write("n", 1);
      return own.asAgent("clerk").doc.sync(copy);
    },
    async (own) => (await own.doc.get("doc", "n")).value,
  ],
};

for (const [name, [send, read = count]] of Object.entries(effects))
  test(`${name} has one effect if another worker repeats its step`, async (context) => {
    const [{ synod }, sent, stop] = [connect(), latch(), new AbortController()];
    const { task } = await synod.queue.push("work");
    const options = { signal: stop.signal, bid: () => 1 };
    const helpers = [synod.queue.work("count", () => add(synod), options), synod.mail.work("count", () => add(synod), options), synod.auction.work("count", () => add(synod), options)];
    context.after(() => (stop.abort(), Promise.all(helpers)));
    const [heron, wren] = ["heron", "wren"].map((name) => ({ name, graceMs: 0 }));
    const end = working(context, synod, inStep((own, task) => send(own, task).finally(sent.open).then(() => latch().opened)), heron);
    await sent.opened.then(end);
    working(context, synod, inStep(send), wren);
    const { state, reason } = await synod.queue.await(task, { waitMs: 30_000 });
    assert.deepEqual([state, await read(synod)], ["done", 1], reason);
  });

/** @type {Record<string, Send>} */
const misuses = {
  "twice with one request key": (own) => Promise.all([add(own), add(own)]),
  "other content": (own) => add(own).then(() => own.kv.put("n", 2)),
  "name of the worker": (own) => add(own.inSpace("other")),
  "an enclosing step": (own, task) => task.step("inner", () => add(own)),
  "`text.sync`": (own) => {
    const copy = new TextCopy("text", "old", 1);
    copy.replace(0, 0, "new ");
    return own.text.sync(copy);
  },
};

for (const [text, send] of Object.entries(misuses))
  test(`a misuse is reported: ${text}`, async (context) => {
    const { synod } = connect();
    const handler = inStep((own, task) => send(own, task).catch(() => undefined));
    assert.match((await outcome(context, synod, handler)).reason ?? "", new RegExp(text));
  });

test("a step sends nothing after its timeout", async (context) => {
  const [{ synod }, over, late] = [connect(), latch(), channel()];
  const { result } = await outcome(context, synod, async (task) => {
    const send = () => over.opened.then(() => task.client.kv.put("n", 1)).then(late.put, late.put);
    await task.step("late", send, { timeoutMs: 1 }).catch(over.open);
    return String(await late.take());
  });
  assert.match(String(result), /has timed out/);
});

test("a repeated step replaces a failed auction, and gets a late reply", async (context) => {
  const { synod } = connect();
  await outcome(context, synod, inStep((own) => own.auction.call("m", 1, { replyMs: 1 })));
  assert.equal((await synod.auction.list(undefined, { state: "failed" })).auctions.length, 2);
  const { mail } = synod.asAgent("wren");
  const ask = inStep(async (own, { attempt }) => {
    for (const { message } of attempt > 1 ? (await mail.receive()).messages : []) await mail.reply(message, "late");
    return own.mail.call("wren", "?", { waitMs: 10 });
  });
  assert.equal((await outcome(context, synod, ask)).result, "late");
});

test("a push that leaves the budget is logged, and an empty key refused", async (context) => {
  const { synod, warnings } = connect();
  await outcome(context, synod, () => synod.queue.push("free"));
  assert.match(warnings.join(), /outside of its budget/);
  await assert.rejects(add(synod.withOptions({ key: "" })));
});

test("a push inside of another command joins the run", async (context) => {
  const { synod } = connect();
  await synod.queue.push("other");
  await synod.schedule.set("letter", undefined, { everyMs: 86_400_000, commands: [{ "queue.push": { queue: "letters" } }] });
  const ended = await outcome(context, synod, async ({ client, id }) => {
    assert.equal((await client.queue.claim("other")).tasks.length, 1);
    const txn = client.txn();
    void txn.queue.push("letters");
    await txn.commit();
    await client.schedule.fire("letter");
    await client.send("queue", "push", { queue: "letters" });
    return id;
  });
  const { tasks } = await synod.queue.list("letters");
  const parents = await Promise.all(tasks.map(async ({ task }) => (await synod.queue.show(task)).parent));
  assert.deepEqual(parents, [ended.result, ended.result, ended.result]);
});

test("a program of `synod work` pushes into its run", async () => {
  const { synod, data } = connect();
  await synod.queue.push("q", null, { labels: ["tenant=1"], attemptsMax: 1 });
  await synod.queue.push("other", null, { labels: ["tenant=2"] });
  const code = `const { queue } = new (await import("synod")).Synod(); await queue.claim("other"); await queue.push("letters");`;
  const options = { env: { SYNOD_DATA: data, SYNOD_SPACE: synod.spaceName }, cwd: new URL("..", import.meta.url) };
  execFileSync(program, ["work", "q", "--drain", "--", process.execPath, "--input-type=module", "-e", code], { ...options, stdio: "ignore" });
  assert.equal((await synod.queue.list("letters", { label: "tenant=1" })).tasks.length, 1);
});

test("a task fails if JSON loses a part of its result", async (context) => {
  for (const part of [new Map([[1, 2]]), new Set([1]), NaN])
    assert.match((await outcome(context, connect().synod, () => ({ part }))).reason ?? "", /JSON cannot keep/);
});

test("missing data is not taken for a value", async () => {
  const { synod, warnings } = connect();
  await assert.rejects(synod.dht("typo").value("key", 0), /no table/);
  await synod.send("space", "redact", { index: (await synod.kv.put("key", "secret")).index, reason: "test" });
  assert.notEqual(await synod.kv.value("key", 0), 0);
  assert.match(warnings.splice(0).join(), /redacted/);
  for (let n = 0; n < 5; n++) await synod.journal.append("j", "Added", 1);
  await synod.journal.snapshot("j", 2, 3);
  await synod.journal.truncate("j", 3);
  const total = async (initial = 0) => (await synod.journal.fold("j", (sum) => sum + 1, initial)).state;
  await assert.rejects(total(1), GoneError);
  assert.deepEqual([await total(3), warnings], [5, []]);
});

test("workers act as the agent of their token", async (context) => {
  const [{ synod, data }, stop] = [connect(), new AbortController()];
  await add(synod);
  execFileSync(program, ["agent", "token", "buyer", "--out", `${data}/buyer`], { env: { SYNOD_DATA: data, SYNOD_SPACE: synod.spaceName }, stdio: "ignore" });
  const own = new Synod({ data, space: synod.spaceName, agent: "buyer", token: readFileSync(`${data}/buyer`, "utf8").trim(), logger: { warn() {}, error() {} } });
  assert.equal((await outcome(context, own, ({ client }) => client.agentName)).result, "buyer");
  const bidders = [1, 2].map((cost) => own.auction.work("m", () => 1, { bid: () => cost, signal: stop.signal }));
  context.after(() => (stop.abort(), Promise.all(bidders)));
  const { auction } = await synod.auction.ask("m", 1, { bidsMax: 2, replyMs: 30_000 });
  for (let shown = await synod.auction.show(auction); !shown.awards.length; ) shown = await synod.auction.show(auction, { after: shown.stage, waitMs: 30_000 });
  assert.deepEqual((await all(synod.auction.bids(auction))).map(({ agent }) => agent === "buyer").sort(), [false, true]);
});

test("copies warn if they replace the same part, and make an approved edit once", async () => {
  const { synod, warnings } = connect();
  const { text } = synod.asAgent("heron");
  await synod.send("text", "write", { text: "price", content: "10" });
  const [one, two] = [await text.copy("price"), await text.copy("price")];
  one.write("20");
  two.write("30");
  for (const copy of [one, two]) await text.sync(copy);
  assert.match(warnings.join(), /the same part/);
  await synod.fleet.protect("text");
  two.replace(0, 0, "$");
  await assert.rejects(text.sync(two));
  await synod.queue.answer(Number((await first(synod.events({ after: "0", event: "queue.parked" }))).data.task), "yes");
  await text.sync(two);
  assert.equal((await text.read("price")).content, "$230");
});

test("a spawned task makes its keys from the base in its claim", async (context) => {
  const { synod } = connect();
  await synod.queue.push("top");
  const [top] = (await synod.queue.claim("top")).tasks;
  assert(top);
  await synod.queue.push("work", null, { parent: top.task, fence: top.fence, step: "child", input: 1 });
  const [child] = (await synod.queue.claim("work")).tasks;
  assert(child?.keyBase);
  await synod.queue.release(child.task, child.fence);
  const end = working(context, synod, (task) => task.step("charge", ({ key }) => key));
  const { result } = await synod.queue.await(child.task, { waitMs: 30_000 }).finally(end);
  const { id } = await synod.space.show();
  assert.equal(result, hex(blake3(Buffer.from(`${id} ${child.keyBase} 0 1 charge`))).slice(0, 32));
});

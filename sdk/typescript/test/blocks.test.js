// Blocks exclude each other, nested ones re-enter, and the locks and keys of a handler belong to its task.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { HeldError, SetupError, Synod, UnauthenticatedError } from "synod";
import { play, spaces, working } from "./support/workers.js";

const connect = spaces();

/** @type {Record<string, (client: Synod, options?: { waitMs?: number; session?: boolean }) => Promise<import("synod").Holding<object>>>} */
const kinds = {
  lock: (client, options) => client.lock.hold("n", options),
  election: (client, options) => client.election.lead("n", options),
};

for (const [kind, block] of Object.entries(kinds)) {
  for (const hasOuter of [false, true]) {
    test(`promises of one session take turns: ${kind}${hasOuter ? ", inside of an outer block" : ""}`, async (context) => {
      const heron = await connect().synod.join("heron");
      context.after(() => heron.leave());
      const add = async () => {
        const held = await block(heron, { waitMs: 20_000 });
        const inner = await block(heron);
        const { value } = await heron.kv.get("n");
        await inner.release();
        await heron.kv.put("n", value + 1);
        await held.release();
      };
      await heron.kv.put("n", 0);
      const outer = hasOuter ? await block(heron) : undefined;
      await Promise.all([add(), add(), add(), add()]);
      await outer?.release();
      assert.equal((await heron.kv.get("n")).value, 4);
    });
  }

  test(`the caller of a function is not inside of its block: ${kind}`, async (context) => {
    const heron = await connect().synod.join("heron");
    context.after(() => heron.leave());
    const [isInside, isOver] = [new AbortController(), new AbortController()];
    const other = (async () => {
      const held = await block(heron);
      isInside.abort();
      await once(isOver.signal, "abort");
      await held.release();
    })();
    await once(isInside.signal, "abort");
    await assert.rejects(block(heron, { waitMs: 50 }), HeldError).finally(() => isOver.abort());
    await other;
  });

  test(`what is bound to a short session keeps it alive: ${kind}`, async () => {
    const { synod } = connect();
    const { handle } = await synod.asAgent("heron").agent.join("heron", { ttlMs: 2_000 });
    const held = await block(synod.asAgent(handle), { session: true });
    await assert.rejects(block(synod, { waitMs: 3_000 }), HeldError);
    await held.release();
  });
}

test("a session beats in time", async (context) => {
  const { synod } = connect();
  const heron = await synod.join("heron", { ttlMs: 2_000 });
  context.after(() => heron.leave());
  await heron.lock.acquire("n", { session: true });
  await assert.rejects(synod.lock.acquire("n", { waitMs: 3_000 }), HeldError);
});

test("a plain acquire enters the blocks of its space, and `await using` one from another function", async () => {
  const [one, other] = [connect().synod, connect().synod];
  const plain = await other.lock.acquire("n");
  const take = async () => await one.lock.hold("n");
  const held = await take();
  await assert.rejects(one.lock.acquire("n"), HeldError);
  const dispose = held[Symbol.asyncDispose];
  await one.lock.acquire("n");
  assert.equal(held.lock, plain.lock);
  await assert.rejects(other.lock.acquire("n"), HeldError);
  await dispose();
});

test("two tasks can use the same key", async (context) => {
  const { synod } = connect();
  working(context, synod, async ({ client }) => (await client.withOptions({ key: "one" }).kv.increment("n")).value);
  assert.deepEqual([(await play(synod)).result, (await play(synod)).result], [1, 2]);
});

test("a data directory never replaces a given token", async (context) => {
  const { data } = connect();
  await assert.rejects(new Synod({ data, token: "" }).kv.put("a", 1), SetupError);
  process.env.SYNOD_TOKEN = "ended";
  context.after(() => delete process.env.SYNOD_TOKEN);
  await assert.rejects(new Synod({ data }).kv.put("a", 1), UnauthenticatedError);
});

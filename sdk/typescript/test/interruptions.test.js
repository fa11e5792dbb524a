// Streams and waits continue after a restart of the node, and throw when their token is revoked.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { Synod } from "synod";
import { blake3, hex } from "../dist/values/blake3.js";
import { startNode } from "./node.js";

for (const cause of /** @type {const} */ (["SIGTERM", "SIGKILL", "revoke"])) {
  test(`no stream or wait ends as if complete: ${cause}`, async (context) => {
    let node = await startNode();
    const [synod, token, end] = [new Synod({ data: node.data }), randomBytes(32).toString("hex"), new AbortController()];
    context.after(() => (end.abort(), node.end()));
    const write = (n = 0) =>
      Promise.all([synod.kv.put(`key${n}`, n), synod.topic.publish("news", n), synod.journal.append("diary", [{ type: "noted", data: n }])]);
    await write(1);
    await synod.space.grant("ann", "agent", { token: hex(blake3(Buffer.from(token))) });
    const reader = new Synod({ data: node.data, token, signal: end.signal });
    const result = reader.queue.call("work");
    const { task, fence } = (await synod.queue.claim("work", { waitMs: 30_000 })).tasks[0] ?? assert.fail();
    const output = reader.queue.follow(task);
    const events = reader.events({ after: "0", machine: "kv" });
    const messages = reader.topic.subscribe("news", { from: "start" });
    const entries = reader.journal.subscribe("diary", { from: "start" });
    for (const stream of [output, events, messages, entries]) assert.equal((await stream.next()).done, false);
    const lastState = async () => {
      let state;
      for await (const record of output) state = record.state;
      return state;
    };
    const second = async (/** @type {AsyncIterable<object>} */ stream, field = "") => {
      for await (const record of stream) return /** @type {unknown} */ (Reflect.get(record, field));
    };
    const waits = [result, lastState(), second(events, "subject"), second(messages, "body"), second(entries, "data")];
    const outcomes = Promise.all(waits.map((wait) => wait.catch((/** @type {Error} */ error) => error.name)));
    if (cause !== "revoke") node = await node.stop(cause).then(() => startNode(node.data));
    else await synod.space.revoke("ann");
    await write(2);
    await synod.queue.finish(task, fence, { result: "whole" });
    assert.deepEqual(await outcomes, cause !== "revoke" ? ["whole", "done", "key2", 2, 2] : Array(5).fill("UnauthenticatedError"));
  });
}

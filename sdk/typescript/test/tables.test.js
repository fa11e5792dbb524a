// Hash tables.

import assert from "node:assert/strict";
import { test } from "node:test";
import { ConflictError, NotFoundError, SetupError, Synod, UnsupportedError } from "synod";
import { startNode } from "./node.js";

test("a table has the methods of kv and one grant", async (t) => {
  const node = await startNode();
  t.after(node.end);
  const synod = new Synod({ data: node.data });
  const table = synod.dht("t");
  assert.deepEqual(await table.create({ shards: 3 }), { table: "t", shards: 3, missing: [] });
  assert.deepEqual(await synod.tables(), [await table.show()]);
  assert.deepEqual(await synod.spaces(), ["default"]);

  const keys = [..."abcdefghij"];
  const value = { snake_case: 1, camelCase: 2 };
  for (const key of keys) await table.put(key, value);
  const rows = [];
  for await (const row of table.list("", { limit: 3 })) rows.push([row.key, row.value]);
  assert.deepEqual(rows, keys.map((key) => [key, value]));
  await assert.rejects(table.put("a", 1, { ifAbsent: true }), ConflictError);
  for (let n = 0; n < 2; n++) await synod.withOptions({ key: "once" }).dht("t").increment("n");
  assert.deepEqual([await table.value("n"), await table.value("none", 7)], [1, 7]);
  await assert.rejects(synod.withOptions({ minIndex: 1 }).dht("t").get("n"), UnsupportedError);
  assert.throws(() => synod.txn().dht("t"), SetupError);

  const stop = new AbortController();
  const work = synod.queue.work("count", (task) => task.step("add", () => task.client.asAgent("counter").dht("t").increment("n")), {
    signal: stop.signal,
  });
  await synod.queue.call("count", null, { waitMs: 30_000 }).finally(() => stop.abort());
  await work;
  assert.equal(await synod.inSpace((await table.where("n")).space).kv.value("n"), 2);

  await table.grant("app", "reader", { ttlMs: 60_000 });
  await table.revoke("app");
  await assert.rejects(table.revoke("app"), NotFoundError);
  assert.deepEqual([await table.drop(), await table.drop()], [true, false]);
});

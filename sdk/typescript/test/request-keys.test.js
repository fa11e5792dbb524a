// A given request key is honoured or refused, never ignored.

import assert from "node:assert/strict";
import { test } from "node:test";
import { DocCopy, TextCopy } from "synod";
import * as handles from "../dist/client/handles.js";
import { Table } from "../dist/client/table.js";
import { spaces } from "./support/workers.js";

const connect = spaces();
const idle = () => Promise.resolve();

/** @typedef {import("synod").Synod} Synod */

/** @type {Record<string, (own: Synod) => Promise<unknown>>} */
const honouring = {
  "Auction.call": (own) => own.auction.call("market", 1, { waitMs: 1 }),
  "Ballot.vote": async (own) => own.ballot.vote(Number(await own.kv.value("ballot")), "yes"),
  "Journal.append": (own) => own.journal.append("journal", "Added", 1),
  "Mail.call": (own) => own.mail.call("wren", "?", { waitMs: 1 }),
  "Queue.call": (own) => own.queue.call("queue", 1, { waitMs: 1 }),
  "Queue.push": (own) => own.queue.push("queue"),
  "Queue.pushAll": (own) => own.queue.pushAll("queue", [{}]),
  "Table.grant": (own) => own.dht("t").grant("reader", "reader", { token: "2".repeat(64) }),
  "Table.revoke": (own) => own.dht("t").revoke("reader"),
};

/** @type {Record<string, (own: Synod) => Promise<unknown>>} */
const refusing = {
  "Auction.work": (own) => own.auction.work("market", idle, { bid: () => 1 }),
  "Blob.store": (own) => own.blob.store("content"),
  "Doc.sync": (own) => own.doc.sync(new DocCopy("doc", "heron@here")),
  "Election.lead": (own) => own.election.lead("chair"),
  "Election.whileLeader": (own) => own.election.whileLeader("chair", idle),
  "Election.work": (own) => own.election.work("chair", idle),
  "Lock.hold": (own) => own.lock.hold("lock"),
  "Mail.work": (own) => own.mail.work("heron", idle),
  "Pipeline.work": (own) => own.pipeline.work("pipeline", "stage", idle),
  "Queue.work": (own) => own.queue.work("queue", idle),
  "Table.create": (own) => own.dht("t").create(),
  "Table.drop": (own) => own.dht("t").drop(),
  "Text.follow": (own) => own.text.follow(new TextCopy("text", "", 1)).next(),
  "Text.sync": (own) => own.text.sync(new TextCopy("text", "", 1)),
  "Topic.work": (own) => own.topic.work("topic", "group", idle),
};

const withoutCommands = `Blob.load Journal.fold Journal.subscribe Kv.value Queue.follow Queue.of Table.show Table.where
  Text.copy Topic.subscribe`.split(/\s+/);

test("every handwritten method is listed", () => {
  const found = [...Object.values(handles), Table].flatMap(({ name, prototype }) =>
    Object.getOwnPropertyNames(prototype).flatMap((method) => (method === "constructor" ? [] : `${name}.${method}`)),
  );
  assert.deepEqual(found.sort(), [...Object.keys({ ...honouring, ...refusing }), ...withoutCommands].sort());
});

test("each method uses up its key, or refuses it", async () => {
  const heron = connect().synod.asAgent("heron");
  await heron.dht("t").create({ shards: 2 });
  await heron.kv.put("ballot", (await heron.ballot.open("b", "?", { voters: ["heron"] })).ballot);
  await heron.asAgent("wren").agent.join("wren");
  for (const [key, call] of Object.entries(honouring)) {
    const own = heron.withOptions({ key });
    await (key.endsWith(".call") ? assert.rejects(call(own), /has not/) : call(own)); // No worker answers.
    await assert.rejects((key.startsWith("Table") ? own.dht("t") : own.kv).put("other", 1), /request key/, key);
  }
  for (const [key, call] of Object.entries(refusing))
    await assert.rejects(call(heron.withOptions({ key })), /takes no request key/, key);
  await assert.rejects(heron.withOptions({ key: "once" }).join("guest"), /takes no request key/);
});

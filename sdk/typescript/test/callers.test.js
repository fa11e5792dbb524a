// What a task knows of its caller, and how it rejects a call.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { spaces, working } from "./support/workers.js";

const space = spaces();

/** Calls the queue `work` over A2A as the owner, and returns the task when it has ended. */
async function call(/** @type {ReturnType<typeof space>} */ { synod, data }, more = {}) {
  await synod.queue.expose("work", "Works");
  const message = { messageId: randomUUID(), role: "ROLE_USER", contextId: "chat", parts: [{ text: "hello" }] };
  const [{ http: url }, token] = [JSON.parse(readFileSync(`${data}/node.json`, "utf8")), readFileSync(`${data}/token`, "utf8").trim()];
  const response = await fetch(`${url}/a2a/${synod.spaceName}/work`, {
    method: "POST",
    headers: { authorization: `Bearer ${token}`, "a2a-version": "1.0", "content-type": "application/json" },
    body: JSON.stringify({ jsonrpc: "2.0", id: 1, method: "SendMessage", params: { message, ...more } }),
  });
  return (await response.json()).result.task;
}

test("a task knows its caller, conversation and metadata", async (context) => {
  const own = space();
  /** @type {unknown[][]} */
  const seen = [];
  working(context, own.synod, (task) => void seen.push([task.conversation, task.caller, task.metadata, task.text]));
  await call(own, { metadata: { the_tone: "dry" } });
  await call(own);
  await own.synod.queue.call("work", { parts: [{ text: "bolt" }], requestMetadata: { a: 1 } });
  const [key, { principal }] = [String(seen[0]?.[0]), await own.synod.space.me()];
  assert.deepEqual(seen, [[key, principal, { the_tone: "dry" }, "hello"], [key, principal, {}, "hello"], [undefined, undefined, {}, "bolt"]]);
});

const reject = (/** @type {import("synod").Task} */ task) => Promise.resolve().then(() => task.reject("€".repeat(400)));
/** @type {Record<string, import("synod").Handler>} */
const places = {
  "at once": reject,
  "after a replay": (task) => task.sleep("nap", 10).then(() => reject(task)),
  "in nested steps": (task) => task.step("check", () => task.step("check", () => reject(task), { retries: 2 })),
  "that the handler catches": (task) => reject(task).catch(() => "accepted"),
  "that a step catches": (task) => task.step("check", () => reject(task).catch(() => "accepted")),
};
for (const [place, handler] of Object.entries(places))
  test(`a rejection ${place} ends the task`, async (context) => {
    const [own, onError] = [space(), context.mock.fn()];
    working(context, own.synod, handler, { onError });
    const { id, status } = await call(own);
    const [{ state, attempts }, { steps }] = [await own.synod.queue.show(Number(id)), await own.synod.queue.steps(Number(id), { all: true })];
    assert.deepEqual([state, attempts, steps.filter(({ name }) => name === "check"), onError.mock.callCount()], ["dead", 1, [], 0]);
    assert.deepEqual([status.state, status.message.parts[0].text.slice(-333)], ["TASK_STATE_REJECTED", "€".repeat(333)]);
  });

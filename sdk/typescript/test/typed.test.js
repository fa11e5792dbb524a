// Bodies and results with the schemas of Zod.

import assert from "node:assert/strict";
import { test } from "node:test";
import { FailedError, PayloadError, Scale } from "synod";
import { z } from "zod";
import { onNode } from "./support/workers.js";

const body = z.object({ files: z.array(z.object({ lines: z.array(z.number()) })), due: z.iso.date().transform((text) => new Date(text)) });
const result = z.object({ year: z.number() });

onNode("a handle submits and awaits", async ({ queue }) => {
  const review = queue.of("review", { body, result });
  review.work((task) => ({ year: task.body.due.getUTCFullYear() }));
  assert.deepEqual(await review.call({ files: [], due: "2030-01-02" }), { year: 2030 });
});

onNode("a body that does not fit fails once, and names the field", async ({ queue }) => {
  const wrong = { files: [{ lines: [1, "two"] }], due: "2030-01-02" };
  queue.work("review", () => assert.fail("it is not called"), { body });
  await assert.rejects(queue.call("review", wrong), /is dead: .*body\.files\[0\]\.lines\[1\]/);
  // @ts-expect-error The compiler knows it too.
  await assert.rejects(queue.of("review", { body }).push(wrong), PayloadError);
  assert.deepEqual((await queue.list("review")).tasks.map(({ attempts }) => attempts), [1]);
});

onNode("a result that does not fit fails once", async ({ queue }) => {
  // @ts-expect-error The compiler knows it too.
  queue.of("review", { result }).work(() => ({ year: "soon" }));
  await assert.rejects(queue.call("review"), (error) => error instanceof FailedError && error.message.includes("result.year"));
  assert.deepEqual((await queue.list("review")).tasks.map(({ attempts }) => attempts), [1]);
});

onNode("a schema checks the JSON that is sent", async ({ queue }) => {
  const dated = z.object({ due: z.date() });
  await assert.rejects(queue.of("review", { body: dated }).push({ due: new Date() }), /body\.due/);
  queue.of("review", { result: dated }).work(() => ({ due: new Date() }));
  await assert.rejects(queue.call("review"), /is dead: .*result\.due/);
});

onNode("wrong arguments are refused before a claim", async ({ queue }) => {
  // @ts-expect-error The compiler knows it too.
  await assert.rejects(queue.work("review", { concurrency: 2 }), /needs a function/);
  // @ts-expect-error The compiler knows it too.
  assert.throws(() => queue.of("review", { body: { file: z.string() } }), /takes a Standard Schema/);
});

onNode("a call in a handler pushes a subtask", async ({ queue }) => {
  const factorial = queue.of("factorial", { body: z.number(), result: z.number() });
  factorial.work(async ({ body: n }) => (n ? n * (await factorial.call(n - 1)) : 1), { concurrency: 4 });
  assert.equal(await factorial.call(3), 6);
  const shown = await Promise.all((await queue.list("factorial")).tasks.map(({ task }) => queue.show(task)));
  assert.deepEqual(shown.map(({ parent }) => parent), [undefined, ...shown.slice(0, -1).map(({ task }) => task)]);
});

onNode("a call ends at its time limit", async ({ queue }) => {
  await assert.rejects(queue.call("review", 1, { waitMs: 20 }), { name: "TimeoutError" });
});

test("a scale rounds halves away from zero", () => {
  assert.deepEqual([0.93, 1.005, -0.005, 0.004].map((number) => new Scale(100).whole(number)), [93, 101, -1, 0]);
});

// The first minutes of a user: no node, another space, a listener before its space, and tests of one's own.

import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { Synod } from "synod";
import { program } from "./node.js";
import { channel, first, onNode } from "./support/workers.js";

const sdk = fileURLToPath(new URL("..", import.meta.url));

/** The folder of a user, in which the SDK and Vitest are installed. */
function project(/** @type {import("node:test").TestContext} */ context) {
  const cwd = mkdtempSync(`${tmpdir()}/synod-user-`);
  context.after(() => rmSync(cwd, { recursive: true }));
  mkdirSync(`${cwd}/node_modules`);
  symlinkSync(sdk, `${cwd}/node_modules/synod`);
  symlinkSync(`${sdk}/node_modules/vitest`, `${cwd}/node_modules/vitest`);
  return { cwd, env: { ...process.env, NODE_TEST_CONTEXT: undefined, NO_COLOR: "1", SYNOD_DATA: `${cwd}/data` } };
}

test("a worker without a node says how to start one, and can start it", { timeout: 90_000 }, async (context) => {
  const place = project(context);
  const start = (/** @type {boolean} */ startNode) => {
    const code = `import { Synod } from "synod"; await new Synod().queue.work("review", () => "looks good", { startNode: ${startNode} });`;
    const worker = spawn("node", ["--input-type=module", "--eval", code], place);
    context.after(() => worker.kill("SIGKILL"));
    return worker;
  };
  const waiting = start(false);
  assert.match(String(await once(waiting.stderr, "data")), /synod serve.*startNode/);
  waiting.kill("SIGKILL");
  const [worker, { queue }] = [start(true), new Synod({ data: place.env.SYNOD_DATA })];
  try {
    assert.match(String(await once(worker.stderr, "data")), /stop it with: synod stop/);
    assert.equal(await queue.call("review"), "looks good");
    worker.kill();
    assert.deepEqual(await once(worker, "exit"), [0, null]);
    assert.equal((await queue.stats("review")).done, 1, "the node outlives the worker");
  } finally {
    execFileSync(program, ["stop"], { ...place, stdio: "ignore" });
  }
});

onNode("a worker has a stable name, and says where tasks wait", async (synod) => {
  await synod.inSpace("shop").queue.push("review");
  const said = channel();
  new Synod({ logger: { warn: said.put, error: said.put } }).queue.work("review", () => undefined);
  assert.equal(await said.take(), `review-${hostname()} waits for tasks of queue review in space default`);
  assert.match(String(await said.take()), /has 1 ready in space shop.*SYNOD_SPACE=shop/);
});

onNode("a listener may start before its space", async (synod) => {
  const heard = first(synod.events({ event: "kv.put" }));
  assert.equal(await synod.kv.value("missing", 7), 7);
  // The listener begins at some time.
  for (let isHeard = false; !isHeard; ) isHeard = await Promise.race([heard.then(() => true), synod.kv.put("a", null).then(() => false)]);
  assert.deepEqual([(await heard).subject, await synod.kv.value("a", 7)], ["a", null]);
});

onNode("a request key may be in any script", async (synod) => {
  for (const key of ["注文-17", "заказ 17", "🧾"]) {
    const { queue } = synod.withOptions({ key });
    assert.equal((await queue.push("work")).task, (await queue.push("work")).task);
  }
});

const USER_TESTS = `
import assert from "node:assert/strict";
import { withNode } from "synod/testing";

const review = async (synod) => {
  void synod.queue.work("review", (task) => "looks good: " + task.body);
  assert.equal(await synod.queue.call("review", "a.rs"), "looks good: a.rs");
};
for (const round of [1, 2]) {
  withNode(test)("private " + round, async (synod) => {
    await review(synod);
    assert.equal((await synod.queue.stats("review")).pushed, 1);
  });
}
withNode(test)("safe (under faults)", review, { chaos: true, seconds: 2, seed: 1 });
withNode(test)("without retries", async (synod) => {
  for (let n = 0; n < 100; n++) await synod.withOptions({ patienceMs: 0 }).kv.increment("paid");
}, { chaos: "brutal", seconds: 20, seed: 1, shrink: 0 });
`;

for (const [runner, command, summary] of /** @type {const} */ ([
  ["node:test", ["--test", "--test-reporter=tap"], /^not ok 4 - without retries.*# pass 3\n# fail 1/ms],
  ["vitest", ["node_modules/vitest/vitest.mjs", "run"], /× without retries.*1 failed \| 3 passed/s],
])) {
  test(`a user tests with ${runner}, with a private node and under faults`, (context) => {
    const place = project(context);
    writeFileSync(`${place.cwd}/user.test.mjs`, `import { test } from "${runner}";${USER_TESTS}`);
    const { stdout, stderr } = spawnSync("node", [...command, "user.test.mjs"], { ...place, encoding: "utf8", timeout: 300_000 });
    assert.match(stdout, summary, stdout + stderr);
    assert.match(stdout, /synod chaos found a mistake/);
  });
}

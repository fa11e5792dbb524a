// An exclusive key passes on when a step that was cancelled or has timed out has ended.

import assert from "node:assert/strict";
import { test } from "node:test";
import { ended, latch } from "./support/steps.js";
import { spaces, working } from "./support/workers.js";

const connect = spaces();

for (const exclusive of [undefined, "key"])
  test(`a cancelled task keeps its ${exclusive ? "pushed" : "held"} key until its step has ended`, async (context) => {
    const [{ synod }, began, noticed, over] = [connect(), latch(), latch(), latch()];
    working(context, synod, (task) => {
      task.signal.addEventListener("abort", () => noticed.open());
      const write = () => task.step("write", () => (began.open(), over.opened));
      return task.body && task.hold(exclusive ? "other" : "key", () => Promise.all([write(), task.receive("never")]));
    });
    const first = await synod.queue.push("work", "writes", { exclusive });
    await began.opened;
    await synod.queue.cancel([first.task]);
    const second = await synod.queue.push("next", null, { exclusive: "key" });
    await noticed.opened;
    await ended(synod, (await synod.queue.push("work", null)).task);
    assert.equal((await synod.queue.show(second.task)).state, "waiting");
    over.open();
    assert.equal((await synod.queue.claim("next", { waitMs: 20_000 })).tasks[0]?.task, second.task);
  });

test("a worker that stops waits for the step of a cancelled task", async () => {
  const [{ synod }, began, over, stop] = [connect(), latch(), latch(), new AbortController()];
  const worker = synod.queue.work("work", (task) => task.step("write", () => (began.open(), over.opened)), { signal: stop.signal, onError: String });
  const { task } = await synod.queue.push("work", null, { exclusive: "key" });
  await synod.queue.push("next", null, { exclusive: "key" });
  await began.opened;
  await synod.queue.cancel([task]);
  stop.abort();
  // Longer than the node takes to notice that a worker is gone.
  const early = await synod.queue.claim("next", { waitMs: 5_000 });
  over.open();
  await worker;
  assert.deepEqual([early.tasks.length, (await synod.queue.claim("next", { waitMs: 20_000 })).tasks.length], [0, 1]);
});

for (const exclusive of [undefined, "key"])
  for (const caught of ["inside", "outside", "nowhere"])
    test(`a ${exclusive ? "pushed" : "held"} key waits for a step whose timeout is caught ${caught}`, async (context) => {
      const [{ synod }, left, over] = [connect(), latch(), latch()];
      const at = (/** @type {string} */ place) => (place === caught ? String : undefined);
      working(context, synod, (task) => {
        const write = () => task.step("write", () => over.opened, { timeoutMs: 50 }).finally(() => left.open()).catch(at("inside"));
        return (exclusive ? write() : task.hold("key", write)).catch(at("outside"));
      });
      await synod.queue.push("work", null, { exclusive, attemptsMax: 1 });
      await left.opened;
      await synod.queue.push("next", null, { exclusive: "key" });
      const early = await synod.queue.claim("next", { waitMs: 500 });
      over.open();
      assert.equal(early.tasks.length, 0);
      assert.equal((await synod.queue.claim("next", { waitMs: 20_000 })).tasks.length, 1);
    });

test("a block that has lost a race keeps its key until its step has ended", async (context) => {
  const [{ synod }, began, left, over] = [connect(), latch(), latch(), latch()];
  working(context, synod, async (task) => {
    await task.first(() => task.hold("key", () => task.step("write", () => (began.open(), over.opened))), task.step("other", () => began.opened));
    left.open();
  });
  await synod.queue.push("work");
  await left.opened;
  await synod.queue.push("next", null, { exclusive: "key" });
  const early = await synod.queue.claim("next", { waitMs: 500 });
  over.open();
  assert.equal(early.tasks.length, 0);
  assert.equal((await synod.queue.claim("next", { waitMs: 20_000 })).tasks.length, 1);
});

test("a hold that is not awaited is no success", async (context) => {
  const { synod } = connect();
  working(context, synod, (task) => void task.hold("key", () => task.step("pay", () => 1)));
  const { state, reason } = await synod.queue.await((await synod.queue.push("work")).task, { waitMs: 30_000 });
  assert.match(`${state}: ${reason}`, /^dead: .*the hold of `key` was never awaited/);
});

test("a task dies at once if it has compensated for the timeout of a hold", async (context) => {
  const { synod } = connect();
  await synod.queue.push("others", null, { exclusive: "key" });
  const refund = (/** @type {import("synod").Task} */ task, /** @type {Error} */ error) => task.step("refund", () => null, { shielded: true }).then(() => Promise.reject(error));
  working(context, synod, (task) => task.hold("key", () => null, { timeoutMs: 10 }).catch((/** @type {Error} */ error) => refund(task, error)));
  const end = await ended(synod, (await synod.queue.push("work", null)).task);
  assert.deepEqual([end.state, end.attempts], ["dead", 1]);
});

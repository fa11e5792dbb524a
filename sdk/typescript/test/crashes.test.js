// An agent whose worker or node is killed at every point repeats only the calls that were running.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { Synod } from "synod";
import { startNode } from "./node.js";
import { all, ended, happens, text } from "./support/steps.js";

const RESEARCHER = fileURLToPath(new URL("support/researcher.mjs", import.meta.url));

function start(/** @type {string} */ data, /** @type {string} */ name) {
  const child = spawn(process.execPath, [RESEARCHER, name], { env: { SYNOD_DATA: data }, stdio: ["pipe", "pipe", "inherit"] });
  const [lines, exit] = [createInterface({ input: child.stdout })[Symbol.asyncIterator](), once(child, "exit")];
  return {
    name,
    /** @returns {Promise<[task: number, fence: number, point: string]>} */
    reached: async () => JSON.parse(String((await lines.next()).value)),
    goOn: () => child.stdin.write("\n"),
    kill: () => (child.kill("SIGKILL"), exit),
  };
}

for (const victim of ["nothing", "the worker", "the node"]) {
  test(`an agent with 5 subtasks and an approval records 7 calls if ${victim} is killed`, { timeout: 120_000 }, async (context) => {
    let node = await startNode();
    let worker = start(node.data, "researcher");
    const leave = new AbortController();
    context.after(async () => {
      leave.abort();
      await worker.kill();
      await node.end();
    });
    const synod = new Synod({ data: node.data, signal: leave.signal });
    const { task } = await synod.queue.push("work", "topic", { attemptsMax: 20, backoffMs: 0 });
    const approval = happens(synod, "parked", task).then(() => synod.queue.answer(task, "yes"));
    const live = all(synod.queue.follow(task));
    /** @type {Record<string, number>} */
    const seen = {};
    const times = victim === "the worker" ? 2 : 1;
    while (seen.answered !== times) {
      const [held, fence, point] = await worker.reached();
      seen[point] = (seen[point] ?? 0) + 1;
      if (seen[point] === 1 && victim === "the worker") {
        await worker.kill();
        // Instead of waiting for the end of its lease.
        await synod.asAgent(worker.name).queue.fail(held, fence, { reason: "killed" });
        worker = start(node.data, `researcher-${fence}`);
        continue;
      }
      if (seen[point] === 1 && victim === "the node") {
        await node.stop("SIGKILL");
        node = await startNode(node.data);
      }
      worker.goOn();
    }
    await approval;
    const { result, usage } = await ended(synod, task);
    assert.deepEqual([result, usage?.tokens], ["ABCDE", 70]);
    assert.deepEqual(Object.keys(seen).filter((point) => point.startsWith("in ")).map((point) => seen[point]), Array(7).fill(times));
    assert.deepEqual([text(await live), text(await all(synod.queue.follow(task)))], ["plan;write;", "plan;write;"]);
  });
}

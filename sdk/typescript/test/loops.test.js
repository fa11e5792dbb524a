// Loops around a payment whose first answer is lost. A strict task never pays twice, and any other says that it may.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { ended } from "./support/steps.js";
import { spaces, working } from "./support/workers.js";

const connect = spaces();

/** Under `strict`: the state of the task, its payments, and whether the loop is reported. @type {Record<string, [string, number, boolean]>} */
const CASES = {
  reset: ["done", 1, true],
  status: ["done", 1, true],
  timeout: ["done", 1, true],
  nested: ["done", 1, true],
  page: ["done", 1, true],
  round: ["dead", 1, true],
  library: ["done", 1, true],
  busy: ["done", 2, true],
  race: ["dead", 1, true],
  batch: ["done", 2, true],
  logged: ["dead", 1, true],
  paused: ["dead", 1, true],
  retries: ["done", 2, true],
  declined: ["done", 2, false],
  names: ["done", 2, false],
  digests: ["done", 2, false],
  search: ["done", 0, false],
};

for (const strict of [false, true])
  test(`a loop that retries a payment is reported, ${strict ? "with" : "without"} strict`, async (context) => {
    const { synod } = connect();
    let [kind, requests, current] = ["", 0, 0];
    const keys = new Set();
    const bank = createServer((request, response) => {
      if (request.url !== "/") keys.add(request.url);
      if (requests++) response.writeHead(kind === "busy" && requests === 2 ? 429 : 200).end();
      else if (kind === "page") response.writeHead(504).end("<html>");
      else if (kind === "race") void synod.queue.signal(current, "late");
      else if (kind === "status" || kind === "declined") response.writeHead(kind === "status" ? 504 : 402).end();
      else request.socket.destroy();
    }).listen(0, "127.0.0.1");
    context.after(() => void bank.close().closeAllConnections());
    await once(bank, "listening");
    const { port } = /** @type {import("node:net").AddressInfo} */ (bank.address());
    const pay = async (/** @type {{ key: string }} */ step) => {
      const response = await fetch(`http://127.0.0.1:${port}/${kind === "search" ? "" : step.key}`).catch((error) => {
        throw kind === "timeout" ? new DOMException("no answer", "TimeoutError") : error;
      });
      if (kind === "page" && !response.ok) await response.json();
      if (!response.ok) throw new Error(kind === "declined" ? "the card network has declined 500 GBP" : `the bank says ${response.status}`);
    };
    const order = async (/** @type {import("synod").Task} */ task) => {
      current = task.id;
      for (const round of ["a", "b"])
        try {
          if (kind === "round" || kind === "library") await task.step("reserve", () => null);
          if (kind === "race" && (await task.first(() => task.step("pay", pay), task.receive("late")))[0]) continue;
          if (kind === "race") return;
          const options = { ...(kind === "retries" && { retries: 0 }), ...(kind === "busy" && { retries: 1, backoffMs: 1 }), ...(kind === "digests" && { digest: round }) };
          await task.step(kind === "names" ? round : "pay", kind === "nested" ? () => task.step("inner", pay) : pay, options);
          if (kind !== "batch") return;
        } catch {
          if (kind === "logged") await task.step("log", () => null);
          if (kind === "paused") await task.sleep("pause", 0);
        }
    };
    const withRetry = async (/** @type {import("synod").Task} */ task) => void (await order(task));
    working(context, synod, (task) => (kind === "library" ? withRetry(task) : order(task)), { strict });
    for (const [name, [state, paid, isReported]] of Object.entries(CASES)) {
      [kind, requests] = [name, 0];
      keys.clear();
      const { task } = await synod.queue.push("work", null, { backoffMs: 0 });
      const end = await ended(synod, task);
      const isSaid = JSON.stringify([end.history, await synod.queue.why(task)]).includes("with a new idempotency key");
      const isDoubted = (await synod.queue.why(task)).because.join().includes("lost only its answer");
      assert.equal(isDoubted, keys.size === 2 && !["declined", "race", strict && "batch"].includes(name), name);
      assert.deepEqual([end.state, keys.size, isSaid], strict ? [state, paid, isReported] : ["done", paid && 2, isReported], name);
    }
  });

// Runs the programs of `programs.py`, and reports to `oracle.py`.

import { openSync, writeSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { FailedError, FatalError, Synod } from "../typescript/dist/index.js";

const report = openSync(process.env.REPORT, "a");

class AwayError extends Error {}

function say(task, what, site, value) {
  writeSync(report, `${JSON.stringify([task.id, task.fence, what, site, value])}\n`);
  return value;
}

async function decide(task, site, choice) {
  say(task, "chose", site, choice);
  await run(task, { op: "step", name: "a", ms: 0, fails: 0 }, `${site}!${choice.replaceAll(" ", "")}`);
  say(task, "acted", site, choice);
}

async function run(task, op, site) {
  const listed = op.op === "loop" ? [...op.parts, ...op.parts] : (op.parts ?? []);
  const parts = listed.map((part, n) => () => run(task, part, `${site}.${n}`));
  const [got, fresh] = [(value) => say(task, "got", site, value), () => `${site} ${Math.random()}`];
  const inOrder = async () => {
    for (const part of parts) await part();
  };
  const effect = async () => {
    if (op.ms) await delay(Math.random() * op.ms);
    if (Math.random() < op.fails) throw new AwayError(fresh());
    return say(task, "did", site, fresh());
  };
  const limit = { timeoutMs: op.ms ?? undefined };
  switch (op.op) {
    case "step":
      return got(await task.step(op.name, effect, { retries: op.retries, backoffMs: 2 }));
    case "all":
      return Promise.all(parts.map((part) => part()));
    case "first":
      return decide(task, site, `${(await task.first(...parts))[0]}`);
    case "race":
      return decide(task, site, await Promise.race(parts.map((part, n) => part().then(() => `${n}`))));
    case "try":
      try {
        await parts[0]();
      } catch (error) {
        if (!(error instanceof AwayError || error instanceof FailedError)) throw error;
        await decide(task, site, error.message.slice(0, 60));
        return parts[1]();
      }
      return decide(task, site, "ok");
    case "nest":
      return got(await task.step(op.name, () => inOrder().then(fresh)));
    case "hold":
      return task.hold(op.name, (fence) => got(`${site} ${fence}`) && inOrder());
    case "sleep":
      return task.sleep(op.name, op.ms);
    case "receive":
      return task.receive(op.name, limit).then((body) => (body ? say(task, "signal", site, body) : got(site)));
    case "ask":
      return got((await task.ask(site, [], limit)) ?? site);
    case "child": {
      const child = await task.spawn(task.queue, { ...op, op: "seq", site }, { attemptsMax: 1_000, backoffMs: 0 });
      return got((await task.gather([child]))[0]);
    }
    case "crash":
      if (task.attempt === 1) throw new Error("a bug");
      return undefined;
    default:
      return inOrder();
  }
}

async function handle(task) {
  await run(task, task.body, "0");
  if (task.body.dies) throw new FatalError("it dies");
  return `${task.body.site} ${Math.random()}`;
}

const options = { concurrency: 16, leaseMs: 1_500, errors: [AwayError], onError() {} };
const { queue } = new Synod();
await Promise.all(["strict", "plain"].map((name) => queue.work(name, handle, { ...options, strict: name === "strict" })));

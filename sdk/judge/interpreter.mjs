// Runs the ops of `programs.py` and `stories.py`, and reports what it sees.

import { appendFileSync, openSync, statSync, writeSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { FailedError, FatalError, Synod, TaskCancelled } from "../typescript/dist/index.js";

const report = openSync(process.env.REPORT, "a");
const { queue } = new Synod();
/** Those that are running, by their sites. */
const sagas = new Map();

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

const scripted = (task, op) => (step) => {
  const [key, tries] = [op.reads_key ? step.key : "none", `${process.env.REPORT}.${op.at}`];
  appendFileSync(tries, ".");
  const how = op.tries[statSync(tries).size - 1] ?? "ok";
  say(task, "effect", op.at, `${how} ${key}`);
  if (how !== "ok") throw new (how === "lost" ? AwayError : FatalError)(op.error);
  return op.result;
};

async function pay(task, op) {
  const terms = { retries: op.retries ?? undefined, backoffMs: 2, shielded: op.shielded, digest: op.at };
  const result = await task.step(op.name, scripted(task, op), terms).catch((error) => {
    if (error instanceof TaskCancelled) say(task, "cancelled", op.at, "");
    throw error;
  });
  say(task, "paid", op.at, JSON.stringify(result));
}

async function again([first, ...between], left = 2) {
  try {
    await first();
  } catch (error) {
    if (!left || !(error instanceof AwayError)) throw error;
    for (const part of between) await part();
    await again([first, ...between], left - 1);
  }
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
  const [root, end] = [task.body.root ?? task.id, () => say(task, "end", op.at, "")];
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
      return got(await task.step(op.name, () => inOrder().then(fresh), { digest: site }));
    case "hold":
      return task.hold(op.name, (fence) => got(`${site} ${fence}`) && inOrder());
    case "sleep":
      return task.sleep(op.name, op.ms);
    case "receive":
      return task.receive(op.name, limit).then((body) => (body ? say(task, "signal", site, body) : got(site)));
    case "ask":
      return got((await task.ask(site, [], limit)) ?? site);
    case "child": {
      const child = await task.spawn(task.queue, { ...op, op: "seq", site, root }, { backoffMs: 0 });
      return got((await task.gather([child]))[0]);
    }
    case "crash":
      if (task.attempt === 1) throw new Error("a bug");
      return undefined;
    case "pay":
      return pay(task, op);
    case "cancel":
      return task.step(op.name, async () => void (await queue.cancel([root])));
    case "body":
      return inOrder().then(end);
    case "catch":
      return parts[0]().catch(async (error) => {
        await parts[1]();
        if (op.raises) throw error;
      });
    case "again":
      return again(parts);
    case "each":
      return task.each(op.name, parts.keys(), async (n) => void (await parts[n]()), { concurrency: op.concurrency });
    case "saga":
      return task.saga((saga) => sagas.set(op.at, saga) && inOrder()).then(end);
    case "undo":
      return sagas.get(op.saga).undo(op.name, scripted(task, op), { digest: say(task, "owes", op.at, op.at) });
    default:
      return inOrder();
  }
}

async function handle(task) {
  await run(task, task.body, "0");
  if (task.body.dies) throw new FatalError("it dies");
  return `${task.body.site} ${Math.random()}`;
}

const options = { concurrency: 32, leaseMs: 1_500, cancelGraceMs: 60_000, errors: [AwayError], onError() {} };
await queue.work("work", handle, options);

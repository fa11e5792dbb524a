// An agent with five subtasks and an approval, on one slot. It prints each point that it reaches, and waits for a line.
//
// The argument is the name of the worker.

import { createInterface } from "node:readline";
import { Synod } from "synod";

const name = process.argv[2];
const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();

await new Synod({ logger: { ...console, warn() {} } }).queue.work("work", async (task) => {
  const point = async (/** @type {string} */ name) => {
    console.log(JSON.stringify([task.id, task.fence, name]));
    if ((await lines.next()).done) process.exit(0);
  };
  /** @type {<T>(name: string, answer: T) => Promise<T>} */
  const model = async (name, answer) => {
    const result = await task.step(name, async () => {
      task.used({ tokens: 10 });
      task.emit(`${name};`);
      await point(`in ${name}`);
      return answer;
    });
    await point(`after ${name}`);
    return result;
  };
  if (task.body !== "topic") return model(`search ${task.body}`, task.body.toUpperCase());
  const children = [];
  for (const query of await model("plan", [..."abcde"])) {
    children.push(await task.spawn("work", query, { attemptsMax: 20, backoffMs: 0 }));
    await point(`spawned ${query}`);
  }
  const found = await task.gather(children);
  await point("gathered");
  const draft = await model("write", found.join(""));
  const answer = await task.ask(`Publish this? ${draft}`, ["yes", "no"]);
  await point("answered");
  return answer === "yes" ? draft : null;
}, { name });

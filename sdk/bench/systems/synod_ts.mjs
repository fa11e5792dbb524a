import { Synod } from "synod";
import { handle, main } from "./harness.mjs";

const { queue } = new Synod();

await main(
  { bulk: (name, bodies) => queue.pushAll(name, bodies.map((body) => ({ body }))), call: (name, body) => queue.call(name, body) },
  (name, concurrency) => queue.work(name, (task) => handle(task.body), { concurrency }),
);

import { Queue, QueueEvents, Worker } from "bullmq";
import { handle, main } from "./harness.mjs";

const connection = { host: "127.0.0.1", port: 6379 };
/** @type {Record<string, Queue>} */
const queues = {};
/** @type {Record<string, QueueEvents>} */
const events = {};
const named = (/** @type {string} */ name) => (queues[name] ??= new Queue(name, { connection }));

await main(
  {
    bulk: (name, bodies) => named(name).addBulk(bodies.map((data) => ({ name: "task", data }))),
    async call(name, body) {
      if (!events[name]) await (events[name] = new QueueEvents(name, { connection, lastEventId: "0" })).waitUntilReady();
      return (await named(name).add("task", body)).waitUntilFinished(events[name], 30_000);
    },
  },
  (name, concurrency) => new Worker(name, (job) => handle(job.data), { connection, concurrency }),
);

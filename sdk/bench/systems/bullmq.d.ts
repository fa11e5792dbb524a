// What `bullmq.mjs` uses of its package, which is installed only for a run of the benchmark.

declare module "bullmq" {
  class QueueEvents {
    constructor(name: string, options: object);
    waitUntilReady(): Promise<unknown>;
  }
  class Queue {
    constructor(name: string, options: object);
    add(name: string, data: object): Promise<{ waitUntilFinished(events: QueueEvents, ms: number): Promise<unknown> }>;
    addBulk(jobs: object[]): Promise<unknown>;
  }
  class Worker {
    constructor(name: string, handle: (job: { data: { kind: string; text: string } }) => unknown, options: object);
  }
}

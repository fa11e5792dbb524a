// Steps for any framework: answers of models and results of tools, found by their input and not by their position.

import { SetupError } from "../errors.js";
import { type Identity, type Scope, idOf, shortened } from "../replay/call.js";
import { inBlob } from "../replay/results.js";
import type { Run } from "../replay/run.js";
import type { Step } from "../replay/step.js";
import { resultOf } from "../replay/steps.js";
import { workAround } from "../transport/blocks.js";
import { blake3, hex } from "../values/blake3.js";
import { stringify } from "../values/json.js";
import { type Amounts, addUsage, nothing } from "../values/usage.js";
import type { Held } from "../worker/held.js";
import type { Task } from "../worker/task.js";
import type { Call } from "./apis.js";
import type { Purse } from "./purse.js";

/** A longer answer may not fit into `body_max_bytes`, in characters. */
const TEXT_MAX = 300_000;

/** Clients take quadratic time for the events of one part, in bytes. */
const PART_MAX = 16_384;

const tools = new WeakSet<Step>();

const taskOf = (held?: Held): Task | undefined =>
  held?.kind === "task" && !held.hasReturned ? (held as Task) : undefined;
const named = (name: string, input: string): string =>
  `${shortened(name, 180)} ${hex(blake3(new TextEncoder().encode(input))).slice(0, 16)}`;

/** Timers run between the parts, so that the lease is renewed. */
function inParts(text: string): ReadableStream<Uint8Array> {
  const bytes = new TextEncoder().encode(text);
  let start = 0;
  return new ReadableStream({
    async pull(out) {
      if (start) await new Promise((done) => setTimeout(done));
      out.enqueue(bytes.slice(start, (start += PART_MAX)));
      if (start >= bytes.length) out.close();
    },
  });
}

/** The step for one answer. It has no order among the calls of the run. */
export class Memo {
  private readonly own: Identity;

  private constructor(
    private readonly run: Run,
    private readonly scope: Scope,
    name: string,
  ) {
    const own = (this.own = { inside: scope.path, kind: "step" as const, name, occurrence: 1 });
    while (scope.asked.has(idOf(own))) own.occurrence++;
    scope.asked.add(idOf(own));
    run.checks.areOn = false;
  }

  /** There is none inside of `task.step`, whose retry wants a new answer. */
  static of({ held, step }: Purse, call: Call): Memo | undefined {
    const run = step && !tools.has(step) ? undefined : taskOf(held)?.run;
    return run && new Memo(run, run.scope, named(`model ${call.model}`, call.url.pathname + call.body));
  }

  /** Returns the answer of an earlier run. Without one, the step begins. */
  async answer(): Promise<Response | undefined> {
    const { run } = this;
    const record = run.replay.records.byId.get(idOf(this.own));
    if (!record) return (run.replay.unordered.add(this), void run.checks.paidIn.add(this.scope));
    const { type, body } = (await resultOf(run, record)) as Record<"type" | "body", string>;
    return new Response(inParts(body), { headers: { "content-type": type } });
  }

  /** Ends without a record. A client repeats a failed request, and a replay makes one for both. */
  giveBack(): void {
    this.scope.asked.delete(idOf(this.own));
    this.run.replay.unordered.delete(this);
    this.run.wake();
  }

  async write(type: string, body: string, usage: Amounts): Promise<void> {
    const {
      run,
      run: { task },
      own: { name, occurrence, inside },
    } = this;
    const send = async (): Promise<void> => {
      const stored =
        body.length > TEXT_MAX ? await inBlob(task.holder, { result: { type, body } }) : { result: { type, body } };
      run.heard(
        await task.holder.queue.step(task.id, task.fence, name, {
          ...stored,
          occurrence,
          inside,
          settled: addUsage(nothing(), usage),
        }),
      );
    };
    task.purse.unrecorded.add(run.current);
    await run.write(send).catch((error: Error) => run.abort(error));
    run.replay.unordered.delete(this);
    run.wake();
  }
}

/**
 * Returns a function whose calls are steps of the running task. Outside of a task it only calls the given one.
 *
 * A step is named by `name` and the arguments. Objects after the first argument do not count, because frameworks pass their context there.
 */
export function step<Args extends unknown[], Result>(
  name: string,
  tool: (...args: Args) => Result | PromiseLike<Result>,
): (...args: Args) => Promise<Result> {
  if (typeof tool !== "function") throw new SetupError("`step` takes a name and then a function");
  return async (...args) => {
    const task = taskOf(workAround());
    if (!task) return tool(...args);
    task.run.checks.areOn = false;
    const input = stringify(args.filter((arg, n) => !n || typeof arg !== "object" || Array.isArray(arg)));
    return task.step(named(name, input), (own) => (tools.add(own), tool(...args)));
  };
}

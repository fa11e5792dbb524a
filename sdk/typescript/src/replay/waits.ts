// What a handler waits for without a slot: a time, a signal, an answer, a key, or its children.

import { FailedError, FatalError, Refusal } from "../errors.js";
import type { Payload } from "../handle.js";
import { around, callAround, here, inCall } from "../transport/blocks.js";
import { stringify } from "../values/json.js";
import { type Schema, jsonSchema } from "../values/schema.js";
import type { PushOptions, SuspendWait } from "../verbs/queue.js";
import { type Call, QUESTION_MAX, checksum, fieldsOf, shortened } from "./call.js";
import { checkSpawn } from "./doubts.js";
import { type Block, atWork, renewal } from "./keys.js";
import type { Shown } from "./records.js";
import type { Run } from "./run.js";
import { outcome, release, resultOf } from "./steps.js";

/** How much of a question that is cut becomes its details, in bytes. */
const DETAILS_MAX = 400_000;
const AGAIN = " (The last answer was not valid.)";

/** Options of `task.hold`. */
export interface HoldOptions {
  /** How long to wait for the key. */
  timeoutMs?: number | undefined;
  /** A cancel does not end that wait. */
  shielded?: boolean | undefined;
}

/** Options of `task.ask`. */
export interface AskOptions {
  /** With `caller`, the agent that has called the task over A2A is asked; without such a caller, a person is. */
  to?: SuspendWait["to"];
  /** What a person needs to answer, such as a draft: any JSON. */
  details?: Payload;
  /** An answer that does not fit is refused. A JSON Schema, or a schema that can make one, such as those of Zod 4. */
  schema?: object | undefined;
  /** After this time it returns `undefined`. Default: no limit. */
  timeoutMs?: number | undefined;
}

/** Options of `task.spawn`: the terms of a push, and the name of its step. */
export interface SpawnOptions extends Omit<
  PushOptions,
  | "step"
  | "occurrence"
  | "fence"
  | "parent"
  | "unique"
  | "uniqueForMs"
  | "signalName"
  | "signalBody"
  | "inside"
  | "seen"
  | "input"
  | "checked"
  | "shielded"
> {
  /** The name of the step. Default: the queue. */
  name?: string | undefined;
}

/** Options of `task.receive`. */
export interface ReceiveOptions<Body = Payload> {
  /** After this time it returns `undefined`. Default: no limit. */
  timeoutMs?: number | undefined;
  /** A Standard Schema for the body of the signal. */
  schema?: Schema<Payload, Body> | undefined;
}

/** A task that `task.spawn` has pushed. */
export class Child<Result = Payload> {
  constructor(
    /** Its number. */
    readonly id: number,
    /** The schema of its result, if its queue has one. */
    readonly schema?: Schema<Payload, Result>,
  ) {}
}

/** The results of children, in their order. */
export type Results<Children extends readonly Child[]> = {
  -readonly [N in keyof Children]: Children[N] extends Child<infer Result> ? Result : never;
};
/** The same as `Promise.allSettled` has them. */
export type Outcomes<Children extends readonly Child[]> = {
  -readonly [N in keyof Children]: PromiseSettledResult<Results<Children>[N]>;
};

function wait(run: Run, call: Call, terms: SuspendWait): Promise<Shown> {
  const lock = around(run.task.holder).find(({ names }) => names)?.names;
  if (lock) run.checks.locks.set(call, lock);
  call.terms = terms;
  return outcome(run, call);
}

function span(method: string, ms: number | undefined): number | undefined {
  if (ms === undefined ? method === "sleep" : typeof ms !== "number" || !Number.isFinite(ms))
    throw new FatalError(`\`task.${method}\` takes a number of milliseconds, not ${ms}`);
  return ms && Math.max(Math.ceil(ms), 0);
}

/** @internal Waits for a sleep, a signal or a key, and returns its record. */
export function waitFor(
  run: Run,
  kind: "sleep" | "signal" | "hold",
  name: string,
  ms: number | undefined,
): Promise<Shown> {
  const method = kind === "signal" ? "receive" : kind;
  const call = run.call(kind, method, name);
  if (
    kind === "signal" &&
    call.occurrence > 1 &&
    [...call.scope.calls].some((other) => other.kind === kind && other.name === name && other.seen < call.seen)
  ) {
    run.checks.stop(
      `an earlier \`receive\` of \`${name}\` is still open, and takes the next signal; race it with \`task.first\``,
    );
  }
  return wait(run, call, { [kind]: name, forMs: span(method, ms) });
}

/** @internal The body of a signal or an answer; `undefined` after a timeout. */
export function bodyOf(run: Run, record: Shown, schema?: Schema): Payload {
  return record.state === "done" ? resultOf(run, { ...record, result: record.result ?? null }, schema) : undefined;
}

/** @internal */
export async function ask(run: Run, words: string, given: string[], terms: AskOptions): Promise<Payload> {
  const { to, timeoutMs, schema } = terms;
  if (typeof words !== "string" || !words || !Array.isArray(given))
    return run.fail(new FatalError("`task.ask` takes a text, and then a list of options"));
  const [question, options] = [shortened(words, QUESTION_MAX), [...given]];
  const loose = run.replay.isOver ? undefined : run.task.questions.take(question, options);
  if (loose) return loose.answer;
  const answer: unknown = await bodyOf(
    run,
    await wait(run, run.replay.question(run.scope, question, options), {
      question,
      options,
      to,
      details: (terms.details as unknown) ?? (question === words ? undefined : shortened(words, DETAILS_MAX)),
      schema: schema && jsonSchema(schema),
      forMs: span("ask", timeoutMs),
    }),
  );
  // The node knows no refinements of a schema.
  const read =
    answer === undefined ? undefined : await (schema as Partial<Schema> | undefined)?.["~standard"]?.validate(answer);
  if (read?.issues) return ask(run, words.replace(AGAIN, "") + AGAIN, given, terms);
  return read ? read.value : answer;
}

/** @internal Calls a function while the task holds an exclusive key. The release is a step. */
export async function hold<T>(
  run: Run,
  name: string,
  body: (fence: number) => T | PromiseLike<T>,
  { timeoutMs, shielded = false }: HoldOptions,
): Promise<T> {
  if (typeof body !== "function") throw new FatalError("`task.hold` takes a name, and then a function");
  const { scope, keys, replay } = run;
  const outer = callAround().keys ?? [];
  let outerFence: number | undefined;
  // Nested blocks re-enter, and exclude each other.
  for (const { hold, isRunning } of outer)
    if (isRunning && hold.name === name) [name, outerFence] = [`${name}/nested`, outerFence ?? hold.holdFence];
  const acquire = (call: Call): Promise<Shown> => {
    call.isShielded ||= shielded;
    return wait(run, call, { hold: name, forMs: span("hold", timeoutMs) });
  };
  let record = await acquire(run.call("hold", "hold", name));
  const since = record.order!;
  while (record.holdFence ? keys.needsRenewal(scope, record, since) : keys.waitsAgain(scope, record))
    record = await acquire(replay.call(scope, "hold", name, 1, renewal(scope, record).inside));
  const fence = record.holdFence;
  if (fence === undefined) {
    const error = new DOMException(`task ${run.task.id} got no hold of \`${name}\` in time`, "TimeoutError");
    keys.timeouts.set(error, record);
    throw error;
  }
  // Its name may look like that of a conversation.
  if (!replay.records.released.has(fence)) replay.records.held.set(fence, record);
  const block: Block = {
    hold: record,
    outer,
    scope,
    isRunning: true,
    isLapsed: !replay.records.held.has(fence),
    atWork: new Set(),
  };
  keys.blocks.set(fence, block);
  try {
    const result = await inCall({ keys: [...outer, block] }, () => atWork([block], () => body(outerFence ?? fence)));
    block.isRunning = false;
    await release(run, run.scope, record);
    return result;
  } catch (error) {
    [block.isRunning, block.isGivenUp] = [false, true];
    if (!block.atWork.size) block.end = replay.records.highest + 1;
    throw error;
  }
}

/** @internal Returns the number of a child, which is pushed unless it is recorded. */
export async function spawn(run: Run, call: Call, queue: string, body: Payload, terms: PushOptions): Promise<number> {
  const { task, replay } = run;
  const { inside, kind, name, occurrence } = call;
  let refusal: Refusal | undefined;
  const push = async (): Promise<void> => {
    if (dead && !replay.records.byId.has(call.id)) {
      await checkSpawn(run, call, ...dead);
      if (run.cause) return;
    }
    try {
      const pushed = await task.client.queue.push(queue, body, {
        ...terms,
        ...fieldsOf(call),
        step: name,
        parent: task.id,
        fence: task.fence,
        checked: true,
        shielded: call.isShielded || undefined,
      });
      replay.recorded(call, { inside, kind, name, occurrence, child: pushed.task, number: pushed.order });
    } catch (error) {
      if (!(error instanceof Refusal) || error.code === "stale") throw error;
      refusal = error;
      replay.recorded(call, { inside, kind, name, occurrence, order: replay.records.highest });
      replay.records.byId.delete(call.id);
    }
  };
  call.input = checksum(stringify([queue, body instanceof Uint8Array ? null : body]));
  const dead = run.checks.dead.get(`${call.input} ${name}`);
  run.checks.dead.delete(`${call.input} ${name}`);
  const known = replay.records.byId.get(call.id);
  const isExempt = known && (known.exempt === "input" || replay.records.accepts(call, known));
  if (known && !isExempt && (known.input ?? call.input) !== call.input && !replay.isAdapted) {
    run.checks.depart(`the child \`${name}\` was recorded with another input`, known);
    return run.stall();
  }
  const record = await outcome(
    run,
    call,
    here(() => run.write(push)),
  );
  if (refusal) throw refusal;
  run.checks.children.set(record.child!, [call, call.scope.seen]);
  return replay.isOver && !task.lost ? run.stall() : record.child!;
}

/** @internal Waits until all children are done, or one has failed; with `all`, until all have ended. */
export async function gather(run: Run, children: readonly Child[], all: boolean): Promise<unknown[]> {
  if (!Array.isArray(children) || !children.every((child) => child instanceof Child))
    throw new FatalError("`task.gather` takes a list of children; await each `task.spawn` first");
  if (!children.length) return [];
  const ids = children.map(({ id }) => id);
  for (const id of ids) run.checks.children.delete(id);
  const deciding = await wait(run, run.call("gather", "gather", "children"), { children: ids, all });
  if (!all && deciding.state !== "done") throw failure(run, deciding);
  const results = children.map(({ id, schema }) => {
    const record = run.replay.records.children.get(id)!;
    return record.state === "done" ? resultOf(run, record, schema) : Promise.reject(failure(run, record));
  });
  return all ? Promise.allSettled(results) : Promise.all(results);
}

function failure(run: Run, record: Shown): FailedError {
  const { child, name, state, reason } = record;
  const error = new FailedError(`task ${child}, the child \`${name}\`,`, state!, reason, child);
  run.checks.thrown.set(error, record);
  if (state === "dead") run.checks.dead.set(`${record.input} ${name}`, [error, child!]);
  return error;
}

// Steps for any framework: answers of models and results of tools, found by their input and not by their position.
//
// A request that has failed is recorded too, so that a replay takes the same fallback.
// Clients repeat such a request: a replay lets it fail as often as before, and then sends it.

import { FatalError, OutageError, RateLimitedError, SetupError, SynodError } from "../errors.js";
import { type Identity, type Scope, idOf, pathOf, shortened } from "../replay/call.js";
import type { Shown } from "../replay/records.js";
import { advice, inBlob } from "../replay/results.js";
import type { Run } from "../replay/run.js";
import { staleBefore } from "../replay/stale.js";
import type { Step } from "../replay/step.js";
import { freeKeys, resultOf } from "../replay/steps.js";
import { barrier, stopAtBarrier } from "../replay/timeouts.js";
import { MARK, Turns } from "../replay/turns.js";
import { callAround, workAround } from "../transport/blocks.js";
import { sleep } from "../transport/http.js";
import { blake3, hex } from "../values/blake3.js";
import { stringify } from "../values/json.js";
import { CUT } from "../values/providers.js";
import { type Amounts, addUsage, nothing } from "../values/usage.js";
import type { StepOptions } from "../verbs/queue.js";
import type { Held } from "../worker/held.js";
import type { Task } from "../worker/task.js";
import { type Call, parsed } from "./apis.js";
import { takeCancel, throwing } from "./cancels.js";
import { hiddenTexts } from "./plain.js";
import type { Purse } from "./purse.js";
import { endAttempt, isForWorker, passOn, words } from "./swallowed.js";
import { ToolCall, messageOf } from "./transcript/calls.js";
import { Transcript } from "./transcript/transcript.js";

/** A longer answer may not fit into `body_max_bytes`, in characters. */
const TEXT_MAX = 300_000;
/** The wait after a rate limit that names none. */
const RETRY_AFTER_MS = 5_000;

/** Clients take quadratic time for the events of one part, in bytes. */
const PART_MAX = 16_384;

const KEPT_HEADERS = ["content-type", "x-should-retry", "retry-after", "retry-after-ms"];
/** How much later than before a replay expects the program to abort a request. */
const ABORT_MARGIN_MS = 1_000;

/** What is recorded of a request that has failed. Texts that may quote an API key are left out. */
interface Failure {
  message: string;
  tries: number;
  status?: number;
  headers?: Record<string, string>;
  body?: string;
  code?: string;
  abortedMs?: number;
}

const turns = new WeakMap<Scope, Turns>();
const tools = new WeakSet<Step>();

const taskOf = (held?: Held): Task | undefined =>
  held?.kind === "task" && !held.hasReturned ? (held as Task) : undefined;
const named = (name: string, input: string): string =>
  `${shortened(name, 180)} ${hex(blake3(new TextEncoder().encode(input))).slice(0, 16)}`;

/** Timers run between the parts, so that the lease is renewed. */
function inParts(text: string, error?: Error): ReadableStream<Uint8Array> {
  const bytes = new TextEncoder().encode(text);
  let start = 0;
  return new ReadableStream(
    {
      async pull(out) {
        if (start) await new Promise((done) => setTimeout(done));
        if (start && start >= bytes.length) return out.error(error);
        out.enqueue(bytes.slice(start, (start += PART_MAX)));
        if (start >= bytes.length && !error) out.close();
      },
    },
    { highWaterMark: 0 },
  );
}

/** For a failure that may pass: the error for the worker, and a pattern for what clients say about it. */
function troubleOf(model: string, { status, body = "", headers, code }: Failure): [Error, string] | undefined {
  if (code && status) return [new SynodError(CUT), `${CUT}|terminated`];
  if (!status)
    return code ? [new OutageError(`\`${model}\` has not answered`), "Connection error|fetch failed"] : undefined;
  const said = `${status} status code|${words(messageOf(parsed(body) ?? body) ?? "")}`;
  const text = `\`${model}\` has answered with status ${status}`;
  const afterMs = Number(headers?.["retry-after"]) * 1_000 || undefined;
  if (status === 408 || status >= 500 || /insufficient_quota|credit balance/.test(body))
    return [new OutageError(text, afterMs), said];
  const isLimit = status === 429 && !body.includes("Request too large");
  return isLimit ? [new RateLimitedError(afterMs ?? RETRY_AFTER_MS, text), said] : undefined;
}

/** The steps of `task.step` around a request. */
const stepsAround = (step?: Step): Step[] =>
  step ? [...(tools.has(step) ? [] : [step]), ...stepsAround(step.outer)] : [];

/** Returns a test for the records that failed tries of those steps have made void. */
function staleness({ current: step, task, replay: { records } }: Run): (record: Shown) => boolean {
  const steps = stepsAround(step);
  const spans = steps.flatMap(({ call }) => staleBefore(call));
  const last = Math.max(0, ...steps.map(({ call }) => call.lastTry?.order ?? 0));
  for (const one of steps) [one.hasAnswers, one.actedAt] = [true, one.toolAt];
  const isStale = ({ state, order = 0 }: Shown): boolean =>
    state === "done" ? spans.some(([start, end]) => start < order && order <= end) : order <= last;
  if (step && last) {
    task.questions.retried.add(step.scope.path);
    for (const record of records.ofEarlierRuns(step.scope.path))
      if (record.digest === MARK && isStale(record)) records.claim(idOf(record));
  }
  return isStale;
}

/** The step for one answer. */
export class Memo {
  private readonly own: Identity;
  private readonly made = performance.now();
  private readonly seen: number;
  private readonly step: Step | undefined;
  private readonly isStale: (record: Shown) => boolean;

  private constructor(
    private readonly run: Run,
    private readonly scope: Scope,
    private readonly call: Call,
  ) {
    [this.step, this.isStale] = [run.current, staleness(run)];
    const name = named(`${call.isEmbedding ? "embedding " : ""}model ${call.model}`, call.url.pathname + call.body);
    const own = (this.own = { inside: scope.path, kind: "step" as const, name, occurrence: 1 });
    const isVoid = (record?: Shown): boolean => record?.state === "done" && this.isStale(record);
    while (scope.asked.has(idOf(own)) || isVoid(run.replay.records.byId.get(idOf(own)))) own.occurrence++;
    scope.asked.add(idOf(own));
    run.replay.records.claim(idOf(own));
    if (!turns.has(scope)) turns.set(scope, new Turns(run.replay.records, scope.path));
    this.seen = Math.max(run.replay.records.highest, run.newestOrder);
  }

  /** Embeddings inside of `task.step` have none, because an index can take gigabytes. */
  static of({ held, step }: Purse, call: Call): Memo | undefined {
    const run = call.isEmbedding && stepsAround(step).length ? undefined : taskOf(held)?.run;
    return run && new Memo(run, run.scope, call);
  }

  get path(): string {
    return pathOf(this.own);
  }

  /** Returns or throws what an earlier run has got. Without that, the step begins. */
  async answer(signal?: AbortSignal | null): Promise<Response | undefined> {
    const { run } = this;
    const known = run.replay.records.byId.get(idOf(this.own));
    const record = known && !this.isStale(known) ? known : undefined;
    callAround().covering?.noteStep(Boolean(record && !record.reopened));
    if (record?.resultRedacted && !record.reopened)
      endAttempt(
        run,
        new FatalError(`the result of \`${record.name}\` was redacted; ${advice(run.task.id, record)}`),
        this.path,
      );
    if (run.isTroubled(this.scope.path ?? "")) throw run.cause!;
    run.replay.unordered.add(this);
    if (record && !record.reopened && (record.result as Failure | undefined)?.abortedMs === undefined)
      await turns
        .get(this.scope)!
        .take(record, signal ?? undefined)
        .catch((error: unknown) => {
          this.giveBack();
          throw error;
        });
    if (record?.state === "done") {
      this.end();
      const { type, body } = (await resultOf(run, record)) as Record<"type" | "body", string>;
      this.noteAnswer(record.order);
      if (!this.call.isEmbedding) Transcript.of(run.task).replayed(this.call, type, body);
      return new Response(inParts(body), { headers: { "content-type": type } });
    }
    if (!record)
      await run.task.purse.swallowed
        .checkRequest(run, stepsAround(run.current)[0], this.scope.path, this.call.body)
        .catch((error: unknown) => {
          this.giveBack();
          throw error;
        });
    freeKeys(run, { ...this.own, scope: this.scope });
    const again = record?.result && !record.reopened && (await this.failAgain(record, signal));
    return again ? (again as Response) : ((await this.cancelled()) ?? void run.checks.paidIn.add(this.scope));
  }

  /** If the task is cancelled, or its step is given up: an answer whose body throws that. */
  private async cancelled(): Promise<Response | undefined> {
    const {
      run,
      scope,
      run: { replay },
    } = this;
    const refusal = stopAtBarrier(this.step);
    if (refusal) {
      this.giveBack();
      return refusal.catch(throwing);
    }
    if (scope.isShielded || (replay.phase !== "cancelling" && !replay.records.cancel)) return undefined;
    this.giveBack();
    return throwing(await takeCancel(run, scope));
  }

  /** Whether its try was given up. The next one may have taken its name. */
  private get isLate(): boolean {
    return Boolean(this.step?.branch.isDropped && barrier(this.step));
  }

  private get tries(): number {
    return this.run.checks.failedRequests.get(idOf(this.own))?.tries ?? 0;
  }

  private noteAnswer(order = 0): void {
    const [{ purse, questions }, { path }] = [this.run.task, this.scope];
    purse.swallowed.succeeded(this.own);
    if (!this.call.isEmbedding) questions.replies.set(path, Math.max(questions.replies.get(path) ?? 0, order));
  }

  private async sendFailure(failure: Failure): Promise<number | undefined> {
    return this.send({ ...(await this.stored(failure)), failed: true, seen: 0 });
  }

  private countFailure(failure: Failure, order?: number): void {
    this.scope.seen = Math.max(this.scope.seen, order ?? 0);
    const trouble = troubleOf(this.call.model, failure);
    const forget = () => this.record(async () => void (await this.sendFailure({ ...failure, tries: 0 })));
    if (trouble) this.run.task.purse.swallowed.add(this.own, ...trouble, this.call.body, forget);
    const [failed, tries] = [this.run.checks.failedRequests, this.tries + 1];
    failed.delete(idOf(this.own));
    failed.set(idOf(this.own), { ...this.own, order, tries });
  }

  private async failAgain({ result, order }: Shown, signal?: AbortSignal | null): Promise<Response | undefined> {
    const { tries, status, headers, body, code, abortedMs } = result as Failure;
    if (this.tries >= tries) return undefined;
    this.countFailure(result as Failure, order);
    if (abortedMs !== undefined) {
      if (signal) await sleep(abortedMs + ABORT_MARGIN_MS, signal).catch(() => undefined);
      if (!signal?.aborted) return undefined;
    }
    this.giveBack();
    signal?.throwIfAborted();
    const cause = Object.assign(new Error(code), { code });
    if (!status) throw new TypeError("fetch failed", { cause });
    const broken = code === "CUT" ? new SynodError(CUT) : new TypeError("terminated", { cause });
    return new Response(inParts(body ?? "", code ? broken : undefined), {
      status,
      headers: { ...headers, ...(this.tries < tries && { "retry-after-ms": "1" }) },
    });
  }

  /** Records what has come instead of a whole answer, and what has ended it. */
  async fail(response?: Response, error?: Error, isAborted = false): Promise<void> {
    const result: Failure = { message: "the request has failed", tries: this.tries + 1 };
    if (response) {
      result.message = `no whole answer, with status ${(result.status = response.status)}`;
      result.headers = Object.fromEntries([...response.headers].filter(([name]) => KEPT_HEADERS.includes(name)));
      result.body = [401, 403].includes(response.status) ? "{}" : await response.text().catch(() => "");
    }
    if (isAborted) result.abortedMs = Math.round(performance.now() - this.made);
    else if (error?.message === CUT) result.code = "CUT";
    else if (error) result.code = (error.cause as { code?: string } | undefined)?.code ?? "UNKNOWN";
    if (this.run.replay.isOver || this.isLate) return;
    await this.record(async () => this.countFailure(result, await this.sendFailure(result)));
  }

  private async stored(answer: { body?: string }): Promise<StepOptions> {
    const result = { ...answer, texts: this.call.isEmbedding ? [] : hiddenTexts(answer.body ?? "") };
    return (result.body?.length ?? 0) + result.texts.join().length > TEXT_MAX
      ? inBlob(this.run.task.holder, { result })
      : { result };
  }

  /** Ends, and leaves its name to the next request with the same input. */
  giveBack(): void {
    this.scope.asked.delete(idOf(this.own));
    this.end();
  }

  private end(): void {
    this.run.moved = performance.now();
    this.run.replay.unordered.delete(this);
    this.run.wake();
  }

  private async send(fields: StepOptions): Promise<number | undefined> {
    const {
      run,
      run: { task },
      own: { name, occurrence, inside },
    } = this;
    const reply = await task.holder.queue.step(task.id, task.fence, name, {
      ...fields,
      occurrence,
      inside,
      input: this.seen,
      digest: MARK,
      tookMs: Math.round(performance.now() - this.made),
    });
    run.heard(reply);
    run.newestOrder = Math.max(run.newestOrder, reply.order ?? 0);
    return reply.order;
  }

  private record(send: () => Promise<void>): Promise<void> {
    return this.run.write(send).catch((error: Error) => this.run.abort(error));
  }

  async write(type: string, body: string, usage: Amounts): Promise<void> {
    if (this.isLate) return this.end();
    const [{ run, seen }, result] = [this, { type, body }];
    run.task.purse.unrecorded.add(run.current);
    run.checks.failedRequests.delete(idOf(this.own));
    run.replay.records.byId.delete(idOf(this.own));
    await this.record(async () => {
      const order = await this.send({ ...(await this.stored(result)), seen, settled: addUsage(nothing(), usage) });
      // The next try may come in this run.
      if (this.own.inside) run.replay.records.byId.set(idOf(this.own), { ...this.own, state: "done", order, result });
      run.replay.records.claim(idOf(this.own));
      this.noteAnswer(order);
    });
    this.end();
  }
}

/** Tells the steps around a tool that it has acted on the answers before its record. */
function noteAction(
  { current, replay: { records } }: Run,
  call: Pick<Identity, "inside" | "name">,
  isAsked: boolean,
): void {
  for (
    let occurrence = 1, record;
    (record = records.byId.get(idOf({ ...call, kind: "step", occurrence })));
    occurrence++
  )
    for (const step of stepsAround(current)) {
      step.toolAt = Math.max(step.toolAt, record.order ?? 0);
      if (isAsked) step.actedAt = step.toolAt;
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
    const given = args.filter((arg, n) => !n || typeof arg !== "object" || Array.isArray(arg));
    const [transcript, input] = [Transcript.of(task), given.length > 1 ? given : given[0]];
    const isAsked = transcript.expects(name, input);
    const id = transcript.claim(name, input);
    const call = { inside: task.run.scope.path, name: named(name, stringify(given)) };
    const run = async (own: Step): Promise<Result> => {
      tools.add(own);
      if (isAsked) await stopAtBarrier(own);
      own.call.isOfTool = true;
      return new ToolCall(transcript, own.scope.path, { name, id, input })
        .around(() => tool(...args))
        .catch(async (error: unknown) => {
          // A model has asked for the tool, so its framework would catch the error.
          if (isAsked && isForWorker(error)) {
            passOn(task.run, stepsAround(own)[0], error, own.scope.path!);
            await stopAtBarrier(own);
          }
          throw error;
        });
    };
    try {
      const result = await task.step(call.name, run);
      noteAction(task.run, call, isAsked);
      task.opened?.swallowed.succeeded(call);
      return result;
    } catch (error) {
      if (isForWorker(error)) task.purse.swallowed.add(call, error, words(error.message));
      throw error;
    }
  };
}

// A language model whose calls are steps. The types have only what versions 6 and 7 of the AI SDK share.
//
//   stream ─┬─ text ─▶ to the framework and to `emit`, at once
//           └─ from the first tool call on ─▶ to the framework after the record, so no tool runs for a reply that may be lost

import { FatalError, SynodError, type TaskCancelled } from "../errors.js";
import { base64 } from "../names.js";
import type { Step } from "../replay/step.js";
import { step as recorded } from "../replay/steps.js";
import { stringify } from "../values/json.js";
import { TOO_LONG, troubles, verdict } from "../values/providers.js";
import type { Task } from "../worker/task.js";
import { cancelledStream, checkCancel, passes, passesToStep } from "./passing.js";
import { type Usage, metered } from "./metering.js";
import { checkPlace } from "./runs.js";

/** Takes the usage of a reply, and its parts for the transcript. */
interface Report {
  count: (usage?: Usage) => void;
  parts: Part[];
}

/** A part of a reply or of a stream. */
interface Part {
  type: string;
  id?: string;
  text?: string;
  delta?: string;
  data?: Uint8Array | string | { data?: Uint8Array | string; url?: URL | string };
  timestamp?: Date | string;
  usage?: Usage;
  error?: unknown;
  finishReason?: string | { unified: string; raw?: string };
  providerMetadata?: unknown;
}

interface Reply {
  content: Part[];
  usage?: Usage;
  finishReason?: Part["finishReason"];
  request?: unknown;
  response?: { id?: string; modelId?: string; timestamp?: Date | string };
}

interface Call {
  prompt: object;
  tools?: unknown;
  abortSignal?: AbortSignal;
}

/** A model of any provider. */
export interface Model {
  specificationVersion: string;
  provider: string;
  modelId: string;
  supportedUrls: unknown;
  doGenerate(call: Call): PromiseLike<Reply>;
  doStream(call: Call): PromiseLike<{ stream: ReadableStream<Part> }>;
}

/** The versions of the interface for models that this one passes on. */
const VERSIONS = ["v2", "v3", "v4"];

/** Returns a model whose calls are steps of the agent with this name. */
export function durableModel(
  task: Task<unknown>,
  model: Model,
  agent: string | undefined,
  emits: boolean,
  hasHistory: boolean,
  maxRetries = 2,
): Model {
  if (!VERSIONS.includes(model.specificationVersion))
    throw new FatalError(
      `cannot make a model of specification ${model.specificationVersion} durable; upgrade synod, or use version 6 or 7 of the AI SDK`,
    );
  // The framework repeats a failed call with the same prompt. That is the same step: a replay makes one call for both.
  const failed = new Map<string, number>();
  /** How often in a row the provider has refused to open a stream. */
  let refusals = 0;
  const isRepeated = (error: unknown): boolean =>
    Boolean((error as { isRetryable?: boolean } | undefined)?.isRetryable) && refusals++ < maxRetries;
  const inStep = async <Result extends Reply | Part[]>(
    call: Call,
    carryOut: (call: Call, step: Step, report: Report) => Promise<Result>,
  ): Promise<Result> => {
    const prompt = failed.size ? stringify(call.prompt) : "";
    const [{ scope, current }, before] = [task.run, failed.get(prompt)];
    if (current && task.purse.reports.tools.has(scope.path!)) checkCancel(task.run, current.call.seen);
    const own = task.run.call("step", "step", agent ? `${agent} model` : "model", before);
    failed.delete(prompt);
    checkPlace(task.run, own, call.prompt);
    try {
      const parts: Part[] = [];
      const framed = { provider: model.provider, model: model.modelId, agent, call, parts };
      const body = (step: Step) =>
        metered(step, framed, (count) => carryOut(endingWith(task, call), step, { count, parts }));
      const reply = (await recorded(task.run, own, body, { isAdapted: true })) as Result;
      const { replies, replay } = task.run;
      if (!replies.has(scope.path)) replies.set(scope.path, new Map());
      replies.get(scope.path)!.set(agent, { order: replay.records.byId.get(own.id)!.order!, text: textOf(reply) });
      task.run.troubled.delete(own.scope.path);
      return reply;
    } catch (error) {
      task.run.troubled.add(own.scope.path);
      if (error instanceof Error && !call.abortSignal?.aborted) troubles.add(error);
      if (hasHistory && TOO_LONG.test(verdict(error)?.message ?? ""))
        task.run.checks.note("the conversation is too long for the model; lower `maxBytes` of `history`");
      failed.set(stringify(call.prompt), own.occurrence);
      throw error;
    }
  };
  return {
    specificationVersion: model.specificationVersion,
    provider: model.provider,
    modelId: model.modelId,
    get supportedUrls() {
      return model.supportedUrls;
    },
    async doGenerate(call) {
      const reply = await inStep(call, async (call, step, report) =>
        storedReply(await model.doGenerate(call), step, emits, report),
      );
      return { ...reply, content: reply.content.map(revived), response: reply.response && revived(reply.response) };
    },
    doStream: (call) =>
      new Promise((opened, refused) => {
        const relay = new Relay();
        let isOpen = false;
        const parts = inStep(call, async (call, step, report) => {
          const source = await model.doStream(call);
          [isOpen, refusals] = [true, 0];
          opened({ ...source, stream: relay.stream });
          return relay.read(source.stream, step, emits, report);
        });
        parts.then(
          (parts) => (relay.end(parts), opened({ stream: relay.stream })),
          (error: Error) => {
            const isLast = !call.abortSignal?.aborted && (isOpen || !isRepeated(error));
            if (isLast) refusals = 0;
            const isPassed = passes(error) || (isLast && passesToStep(task.run, error));
            relay.fail(error, isPassed || call.abortSignal?.aborted);
            if (isPassed) opened({ stream: relay.stream });
            else refused(error);
          },
        );
      }),
  };
}

function textOf(reply: Reply | Part[]): string {
  const parts = Array.isArray(reply) ? reply : reply.content;
  return parts.map(({ type, text, delta }) => (type === "text" ? text : type === "text-delta" ? delta : "")).join("");
}

/** Returns a model like this one whose calls throw a cancel. */
export function cancelledModel(model: Model, cancel: TaskCancelled): Model {
  return {
    ...model,
    doGenerate: () => Promise.reject(cancel),
    doStream: () => Promise.resolve(cancelledStream(cancel)),
  };
}

/** Returns the options of a call with a signal that also fires when the lease is lost. */
export function endingWith<Options extends { abortSignal?: AbortSignal }>(
  { signal }: Task<unknown>,
  options: Options,
): Options {
  return { ...options, abortSignal: options.abortSignal ? AbortSignal.any([options.abortSignal, signal]) : signal };
}

/** The reply without the request and the raw response, which would store the conversation again in every step. */
function storedReply(reply: Reply, step: Step, emits: boolean, { count, parts }: Report): Reply {
  count(reply.usage);
  parts.push(...reply.content, { type: "finish", finishReason: reply.finishReason });
  for (const { type, text } of reply.content) if (emits && type === "text" && text) step.emit(text);
  const { id, modelId, timestamp } = reply.response ?? {};
  return { ...reply, content: reply.content.map(stored), request: undefined, response: { id, modelId, timestamp } };
}

/** The framework also takes files in base64. */
function stored(part: Part): Part {
  const { data } = part;
  if (data instanceof Uint8Array) return { ...part, data: base64(data) };
  return typeof data === "object" && data?.data instanceof Uint8Array
    ? { ...part, data: { ...data, data: base64(data.data) } }
    : { ...part };
}

function revived<T extends Pick<Part, "timestamp" | "data">>(part: T): T {
  const { timestamp, data } = part;
  if (typeof timestamp === "string") return { ...part, timestamp: new Date(timestamp) };
  return typeof data === "object" && data && "url" in data && data.url
    ? { ...part, data: { ...data, url: new URL(data.url) } }
    : part;
}

/** For a stream that has broken off, some providers make up an end without a reason. */
function isEnd({ type, finishReason: reason }: Part): boolean {
  const { unified = "", raw } = typeof reason === "object" ? reason : { unified: reason, raw: reason === "other" };
  return type === "finish" && (Boolean(raw) || ["stop", "length", "tool-calls", "content-filter"].includes(unified));
}

/** Passes the parts of a stream from its step to the framework. */
class Relay {
  private readonly ready: Part[] = [];
  /** How many parts of the record the framework has had. */
  private passed = 0;
  private hasEnded = false;
  private failure?: { error: unknown };
  private wake?: () => void;

  // It pulls: a push would run the framework, and so its tools, in the context of this step.
  readonly stream = new ReadableStream<Part>(
    {
      pull: async (out) => {
        while (!this.ready.length && !this.hasEnded) await new Promise<void>((done) => (this.wake = done));
        if (this.ready.length) out.enqueue(this.ready.shift());
        else if (this.failure) out.error(this.failure.error);
        else out.close();
      },
    },
    { highWaterMark: 0 },
  );

  /** Reads the stream of the provider, and returns the parts to record. */
  async read(source: ReadableStream<Part>, step: Step, emits: boolean, { count, parts }: Report): Promise<Part[]> {
    let isHeld = false;
    let broken: Part | undefined;
    for await (const part of source) {
      if (part.type === "error") broken ??= part;
      if (part.type === "finish") count(part.usage);
      if (emits && part.type === "text-delta" && part.delta) step.emit(part.delta);
      isHeld ||= ["tool-call", "finish", "error"].includes(part.type);
      const last = parts.at(-1);
      const joins =
        last?.delta !== undefined && last.type === part.type && last.id === part.id && !part.providerMetadata;
      if (joins) last.delta += part.delta ?? "";
      else if (part.type !== "raw") parts.push(stored(part));
      if (isHeld) continue;
      this.passed = parts.length;
      this.ready.push(part);
      this.wake?.();
    }
    // A reply that broke off must not be recorded.
    if (broken)
      throw broken.error instanceof Error
        ? broken.error
        : Object.assign(new Error(stringify(broken.error)), { data: broken.error });
    if (!parts.some(isEnd)) throw new SynodError("the stream of the model has closed before its end");
    return parts;
  }

  end(recorded: Part[]): void {
    for (const part of recorded.slice(this.passed)) this.ready.push(revived(part));
    this.hasEnded = true;
    this.wake?.();
  }

  /** The framework calls `onError` only for a part, and passes on only an error of the stream. */
  fail(error: unknown, isThrown = false): void {
    if (isThrown) this.failure = { error };
    else this.ready.push({ type: "error", error });
    this.end([]);
  }
}

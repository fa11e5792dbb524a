// Takes cancels and fatal errors through the framework to the handler, which may have to compensate.
// A step with `retries` also gets the errors that would otherwise fail the attempt.
//
// The framework gives the error of a tool to the model, and that of a streaming model to `onError`.
// It passes on only two: an error of the model's stream itself, and one from the conversion of a tool's output.

import { streamText } from "ai";
import { FatalError, TaskCancelled } from "../errors.js";
import type { Run } from "../replay/run.js";
import { cancelled } from "../replay/steps.js";
import { verdict } from "../values/providers.js";

interface Consumable {
  consumeStream: (options?: { onError?: (error: unknown) => void }) => PromiseLike<void>;
}

/** Converts the output of a tool for the model. */
export type Conversion = (call: { output: unknown }) => unknown;

/** The errors that were thrown through the framework. */
const passed = new WeakSet<object>();

/** Whether the handler is to get an error, and notes it if so. */
export function passes(error: unknown): boolean {
  const isPassed = error instanceof TaskCancelled || verdict(error) instanceof FatalError;
  if (isPassed) passed.add(error as Error);
  return isPassed;
}

/** Like `passes`, for the errors that only a step with `retries` gets. */
export function passesToStep(run: Run, error: unknown): boolean {
  const isPassed = Boolean(run.current?.call.hasRetries) && Object(error) === error;
  if (isPassed) passed.add(error as Error);
  return isPassed;
}

export const wasPassed = (error: unknown): boolean => error instanceof TaskCancelled || passed.has(error as Error);

/** Throws the cancel again if the running code has had it since this outcome: tools catch all errors. */
export function checkCancel(run: Run, seen: number): void {
  const order = run.replay.records.cancel?.order ?? Infinity;
  if (seen < order && order <= run.scope.seen && !run.scope.isShielded) throw cancelled(run);
}

/** Whether a step has failed with which the running tool compensates. No model would read that error. */
export function isFailedUndo(run: Run, error: unknown): boolean {
  const order = run.replay.records.cancel?.order ?? Infinity;
  const hasHadCancel = Boolean(run.current && run.current.call.seen < order && order <= run.scope.seen);
  return hasHadCancel && run.checks.causes(error).some((one) => one.order! > order);
}

/** Returns a cancel, and throws any other error. */
export function onlyCancel(error: unknown): TaskCancelled {
  if (error instanceof TaskCancelled) return error;
  throw error;
}

/** Returns a conversion that throws the error that a tool has returned. */
export function throwing(tool: { toModelOutput?: Conversion }): Conversion {
  return (call) => {
    const { output } = call;
    if (wasPassed(output)) throw output;
    if (tool.toModelOutput) return tool.toModelOutput(call);
    return { type: typeof output === "string" ? "text" : "json", value: output ?? null };
  };
}

/** The answer of a model whose stream throws the cancel. */
export function cancelledStream(cancel: TaskCancelled): { stream: ReadableStream<never> } {
  return { stream: new ReadableStream<never>({ pull: (out) => out.error(cancel) }, { highWaterMark: 0 }) };
}

let isGuarded = false;

/** Lets `consumeStream`, which ignores all errors, throw these. Otherwise the handler would go on as after a reply. */
export function guardConsumers(): void {
  if (isGuarded) return;
  isGuarded = true;
  // The class is not exported. A call without messages makes an instance, and fails before it uses its model.
  const model = { specificationVersion: "v3", provider: "synod", modelId: "none" } as never;
  const results = Object.getPrototypeOf(streamText({ model, messages: [], onError() {} })) as Consumable;
  const { consumeStream } = results;
  results.consumeStream = function (options) {
    let failure: unknown;
    const onError = (error: unknown) => ((failure = error), options?.onError?.(error));
    const consumed = consumeStream.call(this, { ...options, onError }).then(() => {
      if (wasPassed(failure)) throw failure;
    });
    // Prevents an unhandled rejection if the caller does not await it.
    consumed.then(undefined, () => undefined);
    return consumed;
  };
}

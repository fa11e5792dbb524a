// Takes the cancel of a task through the framework to the handler.
//
// The framework gives the error of a tool to the model, and that of a streaming model to `onError`.
// It passes on only two: an error of the model's stream itself, and one from the conversion of a tool's output.

import { streamText } from "ai";
import { TaskCancelled } from "../errors.js";

interface Consumable {
  consumeStream: (options?: { onError?: (error: unknown) => void }) => PromiseLike<void>;
}

/** Converts the output of a tool for the model. */
export type Conversion = (call: { output: unknown }) => unknown;

/** Returns a cancel, and throws any other error. */
export function onlyCancel(error: unknown): TaskCancelled {
  if (error instanceof TaskCancelled) return error;
  throw error;
}

/** Returns a conversion that throws the cancel that a tool has returned. */
export function throwingCancel(tool: { toModelOutput?: Conversion }): Conversion {
  return (call) => {
    const { output } = call;
    if (output instanceof TaskCancelled) throw output;
    if (tool.toModelOutput) return tool.toModelOutput(call);
    return { type: typeof output === "string" ? "text" : "json", value: output ?? null };
  };
}

/** The answer of a model whose stream throws the cancel. */
export function cancelledStream(cancel: TaskCancelled): { stream: ReadableStream<never> } {
  return { stream: new ReadableStream<never>({ pull: (out) => out.error(cancel) }, { highWaterMark: 0 }) };
}

let isGuarded = false;

/** Lets `consumeStream`, which ignores all errors, throw a cancel. Otherwise the handler would go on as after a reply. */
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
      if (failure instanceof TaskCancelled) throw failure;
    });
    // Often nobody awaits it.
    consumed.then(undefined, () => undefined);
    return consumed;
  };
}

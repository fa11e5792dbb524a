/**
 * Makes an agent of the Vercel AI SDK durable: its model calls and tool calls become steps of a task.
 *
 * ```js
 * import { generateText } from "ai";
 * import { durable } from "synod/ai";
 *
 * await synod.queue.work("agent", async (task) => (await generateText(durable(task, { model, tools, prompt: task.body }))).text);
 * ```
 *
 * @module
 */

import { gateway } from "ai";
import { type Model, durableModel } from "./ai/model.js";
import { type Approval, type Tool, durableApproval, durableTools } from "./ai/tools.js";
import { FatalError, RateLimitedError, SynodError } from "./errors.js";
import type { Task } from "./worker/task.js";

/** Options of `durable`. */
export interface DurableOptions {
  /** Begins the names of its steps. Agents that run in parallel in one task need different names. */
  name?: string | undefined;
  /** Whether the text of the model becomes output of the task. Default: true. */
  emit?: boolean | undefined;
}

/** The settings that are replaced. */
interface Settings {
  model: Model | string;
  tools?: Record<string, Tool>;
  toolApproval?: Approval;
  prepareStep?: (step: unknown) => Promise<{ model?: Model | string } | undefined>;
  onError?: (event: { error: unknown }) => unknown;
}

/**
 * Returns the settings of `generateText`, `streamText` or a `ToolLoopAgent` with a model and tools whose calls are steps.
 *
 * The tokens of each model call count as its usage. A tool that needs approval asks a person with `task.ask`; only `yes` allows the call.
 * An error in a stream fails the attempt.
 */
export function durable<const Given extends { model: unknown }>(
  task: Task<unknown>,
  settings: Given,
  { name, emit = true }: DurableOptions = {},
): Given {
  const { model, tools, toolApproval, prepareStep, onError } = settings as unknown as Settings;
  const prefix = name ? `${name} ` : "";
  const wrapped = new WeakMap<Model, Model>();
  const wrap = (given: Model | string): Model => {
    const inner =
      typeof given === "string"
        ? ((globalThis.AI_SDK_DEFAULT_PROVIDER ?? gateway).languageModel(given) as unknown as Model)
        : given;
    const outer = wrapped.get(inner) ?? durableModel(task, inner, `${prefix}model`, emit);
    wrapped.set(inner, outer).set(outer, outer);
    return outer;
  };
  const own: Settings = {
    model: wrap(model),
    // `streamText` throws nothing, so the task would end with a part of its text.
    async onError(event) {
      const { error } = event;
      const isForWorker = error instanceof FatalError || error instanceof RateLimitedError;
      task.run.abort(isForWorker ? error : new SynodError("the stream of the model has failed", { cause: error }));
      await onError?.(event);
    },
  };
  if (tools) own.tools = durableTools(task, tools, prefix, toolApproval);
  if (toolApproval) own.toolApproval = durableApproval(task, toolApproval, prefix);
  if (prepareStep) {
    own.prepareStep = async (step) => {
      const prepared = await prepareStep(step);
      return prepared?.model ? { ...prepared, model: wrap(prepared.model) } : prepared;
    };
  }
  return { ...settings, ...own };
}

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
import { guardConsumers, onlyCancel, wasPassed } from "./ai/passing.js";
import { type History, type Message, Turn } from "./ai/history.js";
import { turnOn } from "./ai/metering.js";
import { type Model, cancelledModel, durableModel } from "./ai/model.js";
import { type Approval, type Tool, durableApproval, durableTools } from "./ai/tools.js";
import { FatalError, SynodError, TaskCancelled } from "./errors.js";
import { install } from "./meter/fetch.js";
import { Replay } from "./replay/machine.js";
import { verdict } from "./values/providers.js";
import type { Task } from "./worker/task.js";

export type { History } from "./ai/history.js";

// The clients of providers keep the `fetch` that exists when they are made.
install();
Replay.marksSteps = true;

/** Options of `durable`. */
export interface DurableOptions {
  /** Names the agent in the transcript, and begins the names of its steps. Agents that run in parallel in one task need different names. */
  name?: string | undefined;
  /** Whether the text of the model becomes output of the task. Default: true. */
  emit?: boolean | undefined;
  /** Continues a conversation: that of the task's `exclusive` key, or the one with this name. Give only the new messages. */
  history?: boolean | string | History | undefined;
}

/** The settings that are replaced. */
interface Settings {
  maxRetries?: number;
  model: Model | string;
  tools?: Record<string, Tool>;
  toolApproval?: Approval;
  prepareStep?: (step: {
    stepNumber: number;
    messages: Message[];
  }) => Promise<{ model?: Model | string; messages?: Message[] } | undefined>;
  onFinish?: (event: {
    finishReason: string;
    responseMessages?: Message[];
    response: { messages: Message[] };
  }) => unknown;
  output?: { parseCompleteOutput(result: object, context: object): Promise<unknown> };
  onEnd?: Settings["onFinish"];
  onError?: (event: { error: unknown }) => unknown;
}

/**
 * Returns the settings of `generateText`, `streamText` or a `ToolLoopAgent` with a model and tools whose calls are steps.
 *
 * Each model call is metered. A tool that needs approval asks a person with `task.ask`; only `yes` allows the call.
 * An error in a stream fails the attempt, but its reader gets cancels and fatal errors.
 * In a step with `retries` it gets all errors of models.
 */
export function durable<const Given extends { model: unknown }>(
  task: Task<unknown>,
  settings: Given,
  { name, emit = true, history = false }: DurableOptions = {},
): Given {
  turnOn(task);
  guardConsumers();
  task.run.scope.unhandled.clear();
  const plain = settings as unknown as Settings;
  const given =
    history === false
      ? plain
      : remembering(task, plain, history === true ? {} : typeof history === "string" ? { key: history } : history);
  const { model, tools, toolApproval, prepareStep, onError } = given;
  const agent = name || undefined;
  const wrapped = new WeakMap<Model, Model>();
  const uses = new Uses();
  const wrap = (given: Model | string): Model => {
    const inner =
      typeof given === "string"
        ? ((globalThis.AI_SDK_DEFAULT_PROVIDER ?? gateway).languageModel(given) as unknown as Model)
        : given;
    const outer =
      wrapped.get(inner) ?? uses.watch(durableModel(task, inner, agent, emit, history !== false, plain.maxRetries));
    wrapped.set(inner, outer).set(outer, outer);
    return outer;
  };
  const own: Settings = {
    model: wrap(model),
    // `streamText` throws nothing, so the task would end with a part of its text.
    async onError(event) {
      const { error } = event;
      if (!uses.throws(error))
        task.run.abort(verdict(error) ?? new SynodError("the stream of the model has failed", { cause: error }));
      await onError?.(event);
    },
  };
  if (tools) own.tools = durableTools(task, tools, agent, toolApproval);
  if (toolApproval) own.toolApproval = durableApproval(task, toolApproval, agent);
  if (prepareStep) {
    own.prepareStep = async (step) => {
      try {
        const prepared = await prepareStep(step);
        return prepared?.model ? { ...prepared, model: wrap(prepared.model) } : prepared;
      } catch (error) {
        return { model: uses.watch(cancelledModel(wrap(model), onlyCancel(error))) };
      }
    };
  }
  return { ...settings, ...given, ...own };
}

/** Whether settings are used with streams. In version 7, `agent.generate` calls `onError` too, and then throws. */
class Uses {
  private hasStreamed = false;
  private isGenerating = false;

  watch(model: Model): Model {
    const [generate, stream] = [model.doGenerate.bind(model), model.doStream.bind(model)];
    model.doGenerate = (call) => ((this.isGenerating = true), generate(call));
    model.doStream = (call) => (([this.isGenerating, this.hasStreamed] = [false, true]), stream(call));
    return model;
  }

  /** Whether the handler gets this error anyway. */
  throws(error: unknown): boolean {
    return this.isGenerating && (!this.hasStreamed || wasPassed(error));
  }
}

/** Returns settings that give the model the earlier turns, and store this one when it has ended. */
function remembering(task: Task<unknown>, settings: Settings, history: History): Settings {
  const [{ run }, end] = [task, settings.onEnd ? "onEnd" : "onFinish"] as const;
  // The framework ignores the errors of its callbacks.
  const fail = (error: Error) =>
    error instanceof TaskCancelled
      ? Promise.reject(error)
      : run.fail(error instanceof FatalError ? error : new SynodError("cannot keep the history", { cause: error }));
  let turn: Turn;
  const own: Settings = {
    ...settings,
    async prepareStep(step) {
      if (step.stepNumber === 0) await (turn = new Turn(task, history, step.messages)).load().catch(fail);
      const messages = turn.before(step.messages, step.stepNumber > 0 && "initialMessages" in step);
      return { messages, ...(await settings.prepareStep?.({ ...step, messages })) };
    },
  };
  own[end] = async (event) => {
    // The framework parses an object only after this callback.
    const parsed = event.finishReason !== "tool-calls" ? settings.output?.parseCompleteOutput(event, event) : undefined;
    const [{ status }] = await Promise.allSettled([parsed]);
    if (status === "fulfilled") await turn.save(event.responseMessages ?? event.response.messages).catch(fail);
    await settings[end]?.(event);
  };
  return own;
}

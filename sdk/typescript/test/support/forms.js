// The ways to run an agent of the Vercel AI SDK. Only programs in the namespace of `ai-versions.js` import it.

import { z } from "zod";
import { call, script } from "./scripted.js";
import { all } from "./steps.js";

export const version = process.argv[2];
const { APICallError, ToolLoopAgent, generateText, stepCountIs, streamText, tool } = await import("ai");
const { durable } = await import("synod/ai");
const mocks = await import("ai/test");
export const MOCK = version === "6" ? "MockLanguageModelV3" : "MockLanguageModelV4";
export const Mock = mocks[/** @type {"MockLanguageModelV3"} */ (MOCK)];

/** @typedef {import("synod").Task} Task */
/** @typedef {{ model: import("ai").LanguageModel, tools?: import("ai").ToolSet }} Settings */

export const common = { prompt: "write", stopWhen: stepCountIs(9) };

/** @type {Record<string, (task: Task, settings: Settings) => PromiseLike<string>>} */
export const forms = {
  generateText: async (task, settings) => (await generateText(durable(task, { ...common, ...settings }))).text,
  streamText: (task, settings) => streamText(durable(task, { ...common, ...settings })).text,
  "agent.generate": async (task, settings) => (await new ToolLoopAgent(durable(task, settings)).generate({ prompt: "write" })).text,
  "agent.stream": async (task, settings) => (await new ToolLoopAgent(durable(task, settings)).stream({ prompt: "write" })).text,
};

/** An agent that calls one tool once. */
export const using = (/** @type {(input: unknown, call: { abortSignal?: AbortSignal }) => unknown} */ execute) =>
  ({ model: new Mock(script([[call("only", "c")]])), tools: { only: tool({ inputSchema: z.object({}), execute }) } });

export const fail = (/** @type {Error} */ error = new Error("the provider is down")) => {
  throw error;
};

export const busy = () => new APICallError({ message: "busy", url: "", requestBodyValues: {}, statusCode: 429, responseHeaders: { "retry-after-ms": "1" } });

/** @type {Record<string, (task: Task, settings: Settings) => PromiseLike<unknown>>} */
export const readers = {
  ...forms,
  textStream: (task, settings) => all(streamText(durable(task, { ...common, ...settings })).textStream),
  consumeStream: (task, settings) => streamText(durable(task, { ...common, ...settings })).consumeStream(),
  response: (task, settings) => streamText(durable(task, { ...common, ...settings })).toUIMessageStreamResponse().text(),
  history: (task, settings) => streamText(durable(task, { ...common, ...settings }, { history: "ada" })).text,
};

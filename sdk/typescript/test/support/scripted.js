// A model of the Vercel AI SDK that follows a script. It imports nothing, so it is harmless outside of the namespace of `ai-versions.js`.

/** @typedef {import("ai/test").MockLanguageModelV3} Model */
/** @typedef {Awaited<ReturnType<Model["doGenerate"]>>} Reply */
/** @typedef {Awaited<ReturnType<Model["doStream"]>>["stream"] extends ReadableStream<infer Part> ? Part : never} Part */
/** @typedef {Model["doGenerateCalls"][number]} Call */
/** @typedef {{ type: "tool-call", toolCallId: string, toolName: string, input: string }} ToolCall */

const usage = { inputTokens: { total: 7, noCache: 7, cacheRead: 0, cacheWrite: 0 }, outputTokens: { total: 3, text: 3, reasoning: 0 } };
const response = { id: "reply", timestamp: new Date(0) };

/** @returns {ToolCall} */
export const call = (/** @type {string} */ toolName, /** @type {string} */ toolCallId, input = {}) => ({ type: "tool-call", toolName, toolCallId, input: JSON.stringify(input) });

/**
 * Returns the options of a mock that makes the calls of each turn, and then answers with the outputs of all tools.
 * @param {ToolCall[][]} turns
 * @param {object} hooks
 * @param {(call: Call) => unknown} [hooks.before] Called before each reply.
 * @param {() => Part | void | Promise<Part | void>} [hooks.during] Called in the middle of the text of a stream, to which it may add a part.
 */
export function script(turns, { before, during } = {}) {
  /** @returns {Promise<Reply & { text: string, calls: ToolCall[] }>} */
  const reply = async (/** @type {Call} */ call) => {
    await before?.(call);
    const results = call.prompt.flatMap((message) => (message.role === "tool" ? message.content : [])).filter((part) => part.type === "tool-result");
    const outputs = Object.fromEntries(results.map(({ toolCallId, output }) => [toolCallId, "value" in output ? output.value : output.reason]).sort());
    const calls = turns.find(([first]) => !(`${first?.toolCallId}` in outputs)) ?? [];
    const text = calls.length ? "wait;" : JSON.stringify(outputs);
    const finishReason = /** @type {const} */ ({ unified: calls.length ? "tool-calls" : "stop", raw: undefined });
    return { content: [{ type: "text", text }, ...calls], text, calls, finishReason, usage, warnings: [], response, request: { body: "the conversation" } };
  };
  /** @returns {AsyncGenerator<Part, void>} */
  async function* parts(/** @type {Awaited<ReturnType<typeof reply>>} */ { text, calls, finishReason }) {
    yield* /** @type {Part[]} */ ([{ type: "response-metadata", ...response }, { type: "text-start", id: "t" }, { type: "text-delta", id: "t", delta: text.slice(0, 2) }]);
    const added = await during?.();
    if (added) yield added;
    yield* /** @type {Part[]} */ ([{ type: "text-delta", id: "t", delta: text.slice(2) }, { type: "text-end", id: "t" }, ...calls, { type: "finish", finishReason, usage }]);
  }
  return {
    async doGenerate(/** @type {Call} */ call) {
      return { ...(await reply(call)), text: undefined, calls: undefined };
    },
    async doStream(/** @type {Call} */ call) {
      const source = parts(await reply(call));
      /** @type {ReadableStream<Part>} */
      const stream = new ReadableStream({ pull: (out) => source.next().then(({ done, value }) => (done ? out.close() : out.enqueue(value))) }, { highWaterMark: 0 });
      return { stream };
    },
  };
}

// The programs in TypeScript for `sdk/python/tests/released`, written as the manual of release 0.4 says.
// The stored runs were begun with them, so a change must keep their requests and steps.

import { openai } from "@ai-sdk/openai";
import { stepCountIs, streamText, tool } from "ai";
import OpenAI from "openai";
import { OutageError, Synod } from "synod";
import { durable } from "synod/ai";
import { meter, step } from "synod/meter";
import { z } from "zod";

/** @typedef {import("synod").Task<string>} Task */

const [MODEL, INSTRUCTIONS] = ["gpt-4.1", "Help."];

// The node stores stack traces, which would name the folders of this machine.
Error.stackTraceLimit = 0;

/** @param {string} tool @param {string} order @param {string | null} key */
async function effect(tool, order, key = null) {
  const reply = await fetch(`${process.env.OPENAI_BASE_URL}/effect`, { method: "POST", body: JSON.stringify({ tool, order, key }) });
  if ((await reply.text()) === "down") throw new OutageError("the bank is down");
  return `[${tool}]`;
}

/** @param {Task} task @returns {Record<string, (order: string) => PromiseLike<string>>} */
const toolsOf = (task) => ({
  look: (order) => effect("look", order),
  reserve: (order) => effect("reserve", order).then(() => Promise.reject(new RangeError("[sold out]"))),
  pay: (order) => task.step("pay", ({ key }) => effect("pay", order, key)),
  refund: (order) => task.step("refund", ({ key }) => effect("refund", order, key)),
});

/** @param {Task} task @param {string} prompt @returns {PromiseLike<string>} */
function vercel(task, prompt, name = "clerk") {
  const inputSchema = z.object({ order: z.string() });
  const all = Object.entries({ ...toolsOf(task), delegate: (/** @type {string} */ order) => vercel(task, order, "helper") });
  const tools = Object.fromEntries(all.map(([name, use]) => [name, tool({ inputSchema, needsApproval: name === "refund", execute: async ({ order }) => use(order) })]));
  const settings = { model: openai.chat(MODEL), system: INSTRUCTIONS, prompt, tools, stopWhen: stepCountIs(9) };
  return streamText(durable(task, settings, { name, history: name === "clerk" })).text;
}

/** @param {Task} task @param {string} content @returns {Promise<string>} */
async function metered(task, content) {
  const use = async (/** @type {string} */ name, /** @type {string} */ order) => {
    if (name === "delegate") return task.step(name, () => metered(task, order));
    if (name === "refund" && (await task.ask(`Allow the refund of ${order}?`)) !== "yes") return "denied";
    return step(name, toolsOf(task)[name] ?? String)(order).catch((error) => {
      if (!(error instanceof RangeError)) throw error;
      return error.message;
    });
  };
  /** @type {OpenAI.ChatCompletionMessageParam[]} */
  const messages = [{ role: "system", content: INSTRUCTIONS }, { role: "user", content }];
  for (;;) {
    const reply = (await new OpenAI().chat.completions.create({ model: MODEL, messages })).choices[0]?.message;
    const call = reply?.tool_calls?.[0];
    if (!reply || call?.type !== "function") return reply?.content ?? "";
    const result = await use(call.function.name, String(JSON.parse(call.function.arguments).order));
    messages.push(reply, { role: "tool", tool_call_id: call.id, content: result });
  }
}

const isMetered = process.argv[2] === "meter.js";
if (isMetered) meter({ replay: true });
const work = (/** @type {Task} */ task) => (isMetered ? metered : vercel)(task, task.body);
void new Synod().queue.work("plain", work, { concurrency: 10 });
await new Synod().queue.work("strict", work, { concurrency: 10, prompts: true });

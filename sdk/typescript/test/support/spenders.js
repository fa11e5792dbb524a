// The workers for `sdk/python/tests/money`, with the real clients of providers.

import { openai } from "@ai-sdk/openai";
import Anthropic from "@anthropic-ai/sdk";
import { generateText, stepCountIs, streamText, tool } from "ai";
import OpenAI from "openai";
import { Synod } from "synod";
import { durable } from "synod/ai";
import { meter, step } from "synod/meter";
import { z } from "zod";

/** @typedef {import("synod").Task} Task */

const [MODEL, CLAUDE] = ["gpt-4o", "claude-sonnet-4-5"];
const inputSchema = z.object({ item: z.string() });
const order = async (/** @type {unknown} */ input) => (await fetch(`${process.env.OPENAI_BASE_URL}/effect`, { method: "POST", body: JSON.stringify(input) })).text();
const settings = (/** @type {string} */ prompt, /** @type {(input: { item: string }) => Promise<string>} */ execute) => ({
  model: openai.chat(MODEL),
  prompt,
  tools: { order: tool({ inputSchema, execute }) },
  stopWhen: stepCountIs(99),
  maxOutputTokens: 500,
});

/** @param {Task} task @param {string} prompt @returns {Promise<void>} */
async function agent(task, prompt) {
  const nesting = settings(prompt, async ({ item }) => {
    if (item.includes("nested")) await agent(task, `JOB<${item.split(" ")[1]} 1>`);
    return `RECEIPT ${item}`;
  });
  await generateText(durable(task, nesting));
}

/** @param {string} model @param {string} content @param {string} inner */
async function call(model, content, inner = "") {
  const fields = { model, messages: [{ role: /** @type {const} */ ("user"), content }], max_tokens: 500, stream: /** @type {const} */ (true) };
  for await (const event of await (model === MODEL ? new OpenAI().chat.completions.create(fields) : new Anthropic().messages.create(fields))) {
    if (event && inner) await call(model, inner);
    inner = "";
  }
}

/** @param {Task} task @param {unknown} op @returns {Promise<unknown>} */
async function tree(task, op) {
  const [kind, name, ...parts] = /** @type {[string, string, string, string, string]} */ (op);
  if (kind === "children") return task.gather(await Promise.all(parts.map((part) => task.spawn("work", part, { name, backoffMs: 0 }))));
  if (kind === "all") return Promise.all(parts.map((part) => tree(task, part)));
  return task.step(name, () => (kind === "agent" ? agent(task, parts[0]) : call(parts[0], parts[1], parts[2])));
}

/** @type {Record<string, (task: Task) => unknown>} */
const handlers = {
  "trees.js": (task) => (meter(), tree(task, task.body)),
  "vercel.js": (task) => streamText(durable(task, settings(task.text, order))).text,
  "openai.js"({ body: content }) {
    meter({ replay: true });
    const own = { name: "order", description: "", parameters: {}, parse: JSON.parse, function: step("order", order) };
    return new OpenAI().chat.completions.runTools({ model: MODEL, stream: true, messages: [{ role: "user", content }], tools: [{ type: "function", function: own }] }).finalContent();
  },
  async "anthropic.js"({ body: content }) {
    meter({ replay: true });
    /** @type {Anthropic.MessageParam[]} */
    const messages = [{ role: "user", content }];
    for (;;) {
      const [block] = (await new Anthropic().messages.create({ model: CLAUDE, messages, max_tokens: 999 })).content;
      if (block?.type !== "tool_use") return;
      const result = await step("order", order)(block.input);
      messages.push({ role: "assistant", content: [block] }, { role: "user", content: [{ type: "tool_result", tool_use_id: block.id, content: result }] });
    }
  },
};

await new Synod().queue.work("work", (task) => handlers[`${process.argv[2]}`]?.(task), { concurrency: 100 });

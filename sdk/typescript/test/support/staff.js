// The worker for `sdk/python/tests/chats`, on the Vercel AI SDK with its real client for OpenAI.

import { openai } from "@ai-sdk/openai";
import { stepCountIs, streamText, tool } from "ai";
import { Synod, TaskCancelled } from "synod";
import { durable } from "synod/ai";
import { z } from "zod";

const inputSchema = z.object({ input: z.string() });

/** @param {import("synod").Task<string>} task @param {string} prompt @param {boolean} history @returns {PromiseLike<string>} */
function answer(task, prompt, history) {
  const effect = async (/** @type {string} */ tool, /** @type {string} */ input, /** @type {string} */ key) => {
    await fetch(`${process.env.OPENAI_BASE_URL}/effect`, { method: "POST", body: JSON.stringify({ tool, input, key, process: process.pid }) });
    return tool === "refund" ? "refunded" : input.includes("long") ? input.padEnd(60_000, ".") : "found";
  };
  const errand = async () => {
    await task.sleep("pause", 100);
    const [got] = await task.gather([await task.spawn("chat", "child")]);
    return `${got} ${await task.ask("And then?")}`;
  };
  const delegate = async (/** @type {string} */ input) => answer(task, input, false);
  const carelessly = (/** @type {string} */ input) => delegate(input).catch(() => delegate(input)).catch(() => "unavailable");
  const tools = {
    look: tool({ inputSchema, execute: ({ input }, { toolCallId }) => effect("look", input, toolCallId) }),
    refund: tool({ inputSchema, needsApproval: true, execute: ({ input }, { toolCallId }) => effect("refund", input, toolCallId) }),
    errand: tool({ inputSchema, execute: errand }),
    delegate: tool({ inputSchema, execute: ({ input }) => (input.includes("careless") ? carelessly : delegate)(input) }),
  };
  return streamText(durable(task, { model: openai.chat("scripted"), system: "Help.", prompt, tools, maxRetries: 0, stopWhen: stepCountIs(9) }, { history })).text;
}

/** @param {import("synod").Task<string>} task */
async function order(task) {
  try {
    const agent = () => answer(task, task.body, true);
    const bug = (/** @type {string} */ place) => {
      if (task.body.includes(place) && task.attempt === 1) throw new RangeError("the next deployment knows this");
    };
    bug("bug before");
    await (task.body.includes("nested") ? task.step("agent", agent) : agent());
    bug("bug after");
    await task.step("ship", () => null);
  } catch (error) {
    await task.step("approve", () => task.ask("Undo?"), { shielded: true });
    await task.step("undo", () => error instanceof TaskCancelled, { shielded: true });
    throw error;
  }
}

void new Synod().queue.work("order", order, { cancelGraceMs: 600_000 });
await new Synod().queue.work("chat", (/** @type {import("synod").Task<string>} */ task) => (task.body === "child" ? task.ask("Which?") : answer(task, task.body.trim(), true)), { concurrency: 50 });

// Compares the transcripts in the node with what a provider has received and sent.
//
// `ai-versions.js` starts it in a namespace, with the version of the AI SDK as its argument.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { generateText, stepCountIs, streamText, tool } from "ai";
import * as mocks from "ai/test";
import { Synod } from "synod";
import { durable } from "synod/ai";
import { meter, step } from "synod/meter";
import { z } from "zod";
import { provider, result, used } from "./provider.js";
import { call, script } from "./scripted.js";
import { models, shop } from "./shop.js";
import { all, ended, happens, latch } from "./steps.js";
import { first, spaces, working } from "./workers.js";

/** @typedef {import("synod").Payload} Json */
/** @typedef {import("./shop.js").Job} Job */
/** @typedef {import("node:test").TestContext} Context */

const isOld = process.argv[2] === "6";
const Mock = mocks[/** @type {"MockLanguageModelV3"} */ (isOld ? "MockLanguageModelV3" : "MockLanguageModelV4")];
const connect = spaces();
const APIS = /** @type {Job["api"][]} */ (Object.keys(models));
/** The meter does not depend on the version. @type {Job["way"][]} */
const WAYS = isOld ? ["adapter", "meter", "replay"] : ["adapter"];
const [INPUT, OUTPUT] = ["gen_ai.input.messages", "gen_ai.output.messages"];

/** Reads the transcript of a task. */
async function read(/** @type {Synod} */ synod, /** @type {number} */ task) {
  /** @type {Json[]} */
  const entries = [];
  for (let /** @type {number | undefined} */ after; ;) {
    const page = await synod.queue.steps(task, { transcript: true, after });
    entries.push(...(page.transcript ?? []));
    if ((after = page.next) === undefined) break;
  }
  const stored = new Map(entries.filter(({ id }) => id).map(({ id, data }) => [id, data]));
  const calls = entries.filter(({ id }) => !id).map(({ data, step }) => ({ ...data, step }));
  const messages = (/** @type {Json} */ listed = []) => /** @type {Json[]} */ (listed).map((one) => (typeof one === "number" ? (stored.get(one) ?? assert.fail(`${one} is missing`)) : one));
  const of = (/** @type {string} */ operation) => calls.filter((one) => one["gen_ai.operation.name"] === operation);
  return { entries, stored, messages, chats: of("chat"), tools: of("execute_tool") };
}

/** Messages as the provider notes them. */
const lines = (/** @type {Json[]} */ messages) =>
  messages.flatMap(({ role, parts }) => /** @type {Json[]} */ (parts).map((part) =>
    part.type === "tool_call" ? used(part.name, part.arguments) : role === "tool" ? result(part.response) : `${role}: ${part.content}`));

/** The calls of models as the provider notes them. */
function exchanges(/** @type {Awaited<ReturnType<typeof read>>} */ { chats, stored, messages }) {
  return chats.map((one) => ({
    prompt: lines(messages(one[INPUT])),
    tools: /** @type {Json[]} */ (stored.get(one["gen_ai.tool.definitions"]) ?? []).map(({ name }) => name),
    reply: lines(messages(one[OUTPUT])),
    tokens: ["input_tokens", "output_tokens", "cache_read.input_tokens"].map((name) => one[`gen_ai.usage.${name}`]),
  }));
}

/** Checks the transcript of a task that has had no failure. */
async function judge(/** @type {Synod} */ synod, /** @type {number} */ task, /** @type {import("./provider.js").Served[]} */ served, /** @type {Job["way"]} */ way) {
  const [shown, transcript] = [await ended(synod, task), await read(synod, task)];
  const { chats, tools, stored, messages } = transcript;
  assert.equal(shown.state, "done", shown.history.at(-1)?.reason);
  assert.deepEqual(exchanges(transcript), served);
  assert.equal(chats.reduce((sum, one) => sum + one["synod.cost"], 0), shown.usage?.cost);
  assert.deepEqual(chats.map((one) => one["gen_ai.response.finish_reasons"]), served.map(({ reply }) => [reply?.[1] ? "tool_calls" : "stop"]));
  // Each text of the script is different, so equal lines are one message under two ids. Without a replay, a result answers two calls.
  const texts = [...stored.values()].filter(({ role }) => role && (role !== "tool" || way !== "meter")).map((one) => lines([one]).join());
  assert.deepEqual(texts, [...new Set(texts)]);
  const asked = chats.flatMap((one) => messages(one[OUTPUT])).flatMap(({ parts }) => parts);
  for (const one of tools) {
    const { name, arguments: given } = asked.find(({ id }) => id && id === one["gen_ai.tool.call.id"]);
    assert.deepEqual([one["gen_ai.tool.name"], one["gen_ai.tool.call.arguments"]], [name, given]);
    assert.ok(way === "meter" || chats.some((chat) => chat[INPUT].includes(one[OUTPUT][0])), "a model has got the result");
  }
  const steps = (await all(synod.queue.steps(task, { all: true }))).filter(({ kind, name, state }) => kind === "step" && state === "done" && !name.startsWith("("));
  const paths = steps.map(({ inside, name, occurrence }) => `${inside ? `${inside}/` : ""}${name}#${occurrence}`);
  assert.deepEqual([...tools, ...(way === "meter" ? [] : chats)].map(({ step }) => step).sort(), paths.sort());
  return transcript;
}

/** Starts a provider and a worker. @param {Context} context @param {Omit<Job, "url" | "text">} job @param {Parameters<typeof provider>[1]} script */
async function open(context, job, script = {}, prompts = true) {
  const [own, { url, served }] = [connect(), await provider(context, { hasIds: job.api !== "gemini" || job.way !== "adapter", ...script })];
  const push = async (text = "wish", terms = {}) => (await own.synod.queue.push("work", { ...job, url, text }, { backoffMs: 0, ...terms })).task;
  const work = () => working(context, own.synod, (task) => shop(task), /** @type {object} */ ({ prompts }));
  return { ...own, served, push, work };
}

/** Carries out one task with the option `prompts`. @param {Context} context @param {import("synod").Handler} handler */
async function ran(context, handler, { synod, warnings } = connect()) {
  working(context, synod, handler, /** @type {object} */ ({ prompts: true }));
  const shown = await ended(synod, (await synod.queue.push("work", null, { attemptsMax: 1 })).task);
  assert.equal(shown.state, "done", shown.history.at(-1)?.reason);
  return { ...(await read(synod, shown.task)), warnings: warnings.filter((text) => text.includes("transcript")) };
}

/** Lets a function see and change all commands. @param {Context} context @param {(verb: string, fields: Json, send: (fields: Json) => Promise<object>) => Promise<object>} around */
function intercept(context, around) {
  const send = Reflect.get(Synod.prototype, "send");
  context.mock.method(Synod.prototype, "send", /** @this {Synod} */ function (/** @type {string} */ machine, /** @type {string} */ verb, /** @type {Json} */ fields) {
    return around(verb, fields, (/** @type {Record<string, unknown>} */ own) => send.call(this, machine, verb, own));
  });
}

for (const way of WAYS) {
  for (const api of APIS) {
    for (const streams of [false, true]) {
      const job = { way, api, streams };
      const title = `${way}, ${api}, ${streams ? "streamed" : "whole"}`;

      test(`${title}: sub-agents and a question`, async (context) => {
        const { synod, served, push, work } = await open(context, { ...job, asks: way !== "meter" });
        const task = await push();
        work();
        // Without a record of the reply before it, a question would be about another one after the wait.
        if (way !== "meter") await happens(synod, "parked", task).then(() => synod.queue.answer(task, "yes"));
        const { chats } = await judge(synod, task, served, way);
        if (way !== "meter") assert.deepEqual(chats.map((one) => [one["gen_ai.agent.name"], one.step.split("/").length]), [1, 2, 3, 3, 2, 1].map((depth) => [way === "adapter" ? ["boss", "clerk", "porter"][depth - 1] : undefined, depth]));
      });

      test(`${title}: failed calls`, async (context) => {
        for (const error of /** @type {const} */ (["status", "cut", "connection"])) {
          const { synod, served, push, work } = await open(context, job, { trouble: () => error });
          const [task, stop] = [await push("wish", { attemptsMax: 1 }), work()];
          await happens(synod, "failed", task);
          await stop();
          const transcript = await read(synod, task);
          const [only] = transcript.chats;
          assert.deepEqual(exchanges(transcript).map(({ prompt }) => prompt), served.map(({ prompt }) => prompt));
          assert.match(`${only["error.type"]} ${only["error.message"]}`, { status: /^500 out of order$/, cut: /^TypeError terminated/, connection: /^TypeError fetch failed: ./ }[error]);
          assert.deepEqual([only["synod.estimated"], exchanges(transcript)[0]?.reply], [error === "status" ? undefined : true, error === "cut" && streams ? ["assistant: Rep"] : []]);
        }
      });
    }

    test(`${way}, ${api}: without \`prompts\`, no entry has the text of a prompt`, async (context) => {
      const { synod, served, push, work } = await open(context, { way, api, streams: true }, { trouble: (n) => (n > 6 ? "status" : undefined) }, false);
      const [done, failed] = [await push(), await push("wish", { attemptsMax: 1 })];
      work();
      await happens(synod, "failed", failed);
      const [own, other] = [await read(synod, done), await read(synod, failed)];
      assert.doesNotMatch(JSON.stringify([own.entries, other.entries]), /SECRET/);
      assert.deepEqual(exchanges(own), served.slice(0, 6).map(({ reply, tokens }) => ({ prompt: [], tools: [], reply: way === "meter" ? [] : reply, tokens })));
      assert.deepEqual([own.stored.size, own.tools.filter((one) => one[OUTPUT][0].role === "tool").length, other.chats[0]["error.type"]], [0, 5, "500"]);
    });
  }

  test(`${way}: a killed worker leaves each paid call once`, async (context) => {
    const hangs = latch();
    const { synod, data, served, push, work } = await open(context, { way, api: "responses", streams: true }, { trouble: (n) => (n === 5 ? (hangs.open(), "hang") : undefined) });
    const task = await push();
    const child = spawn(process.execPath, ["test/support/shop.js", "work"], { env: { ...process.env, SYNOD_DATA: data, SYNOD_SPACE: synod.spaceName }, stdio: "ignore" });
    context.after(() => child.kill("SIGKILL"));
    await hangs.opened;
    child.kill("SIGKILL");
    await once(child, "exit");
    work();
    await judge(synod, task, served, way);
    assert.equal(served.length, way === "meter" ? 8 : 6);
  });

  test(`${way}: the node has an entry before the record of its step`, async (context) => {
    const [written, early] = [new Set(), /** @type {boolean[]} */ ([])];
    intercept(context, async (verb, { inside, name, occurrence, ...fields }, send) => {
      if (verb === "step") early.push(written.has(`${inside ? `${inside}/` : ""}${name}#${occurrence}`));
      const reply = /** @type {Json} */ (await send({ inside, name, occurrence, ...fields }));
      if (!reply.missing?.length) for (const { step, data } of fields.transcript ?? []) if (way !== "meter" || data?.["gen_ai.tool.name"]) written.add(step);
      return reply;
    });
    const { synod, push, work } = await open(context, { way, api: "chat", streams: true });
    work();
    await ended(synod, await push());
    assert.deepEqual(early, Array(way === "meter" ? 5 : 11).fill(true));
  });
}

for (const api of APIS)
  test(`${api}: the turns of a conversation send each message once`, async (context) => {
    const sent = /** @type {number[]} */ ([]);
    intercept(context, async (verb, fields, send) => {
      const reply = /** @type {Json} */ (await send(fields));
      if (verb === "annotate" && !reply.missing?.length) for (const { id, data } of fields.transcript ?? []) if (id && data) sent.push(Number(id));
      return reply;
    });
    const { synod, served, push, work } = await open(context, { way: "adapter", api, streams: true });
    work();
    for (const text of ["one", "two", "three"]) {
      const task = await push(text, { exclusive: "ada" });
      await ended(synod, task);
      await judge(synod, task, served.splice(0), "adapter").then(({ chats }) => assert.ok(text === "one" || chats[0][INPUT].length > 6));
    }
    assert.deepEqual(sent, [...new Set(sent)]);
  });

for (const run of [generateText, streamText])
  test(`${run.name}: a model that the meter cannot see has the texts of the framework`, async (context) => {
    const model = new Mock(script([[call("find", "f", { n: 1 }), call("lose", "l")]]));
    const broken = new Mock(script([], { before: () => Promise.reject(new RangeError("no capacity")) }));
    const tools = {
      find: tool({ inputSchema: z.object({ n: z.number() }), execute: () => ({ price: 1.5 }) }),
      lose: tool({ inputSchema: z.object({}), execute: () => /** @type {Promise<string>} */ (Promise.reject(new SyntaxError("no such file"))) }),
    };
    const messages = [{ role: /** @type {const} */ ("user"), content: [{ type: /** @type {const} */ ("file"), mediaType: "image/png", data: new Uint8Array(999) }] }];
    const own = await ran(context, async (task) => {
      await (await Promise.resolve(run(durable(task, { model, tools, system: "Help.", messages, stopWhen: stepCountIs(9) })))).text;
      await generateText(durable(task, { model: broken, prompt: "again" })).catch(() => undefined);
    });
    const [[first, second, third], [find, lose]] = [own.chats, own.tools.sort((a, b) => a.step.localeCompare(b.step))];
    assert.deepEqual(own.messages(second[INPUT]).slice(0, 4), [
      { role: "system", parts: [{ type: "text", content: "Help." }] },
      { role: "user", parts: [{ type: "blob", modality: "image", mime_type: "image/png" }] },
      { role: "assistant", parts: [{ type: "text", content: "wait;" }, { type: "tool_call", id: "f", name: "find", arguments: { n: 1 } }, { type: "tool_call", id: "l", name: "lose", arguments: {} }] },
      { role: "tool", parts: [{ type: "tool_call_response", id: "f", response: { price: 1.5 } }] },
    ]);
    assert.deepEqual(second[INPUT].slice(0, 4), [...first[INPUT], ...first[OUTPUT], ...find[OUTPUT]]);
    assert.deepEqual([exchanges(own)[0]?.tools, exchanges(own)[0]?.tokens, first["gen_ai.response.finish_reasons"], first["synod.cost"]], [["find", "lose"], [7, 3, undefined], ["tool_calls"], undefined]);
    assert.deepEqual([lose, third].map((one) => [one.step, one["error.type"], one["error.message"]]), [["lose l#1", "SyntaxError", "no such file"], ["model#3", "RangeError", "no capacity"]]);
  });

/** Calls the provider with these messages, and returns the status. @param {string} url @param {Json[]} messages */
async function post(url, messages, fields = {}) {
  meter({ replay: false });
  const response = await fetch(`${url}/chat/completions`, { method: "POST", body: JSON.stringify({ model: "gpt-4o", messages, ...fields }) });
  await response.text();
  return response.status;
}
const user = (/** @type {unknown} */ content) => ({ role: "user", content });

const [PDF, IMAGE, message] = ["application/pdf", "https://shop.example/a.png", "too busy"];
const [inline, uri] = [`data:${PDF};base64,AAAA`, { type: "uri", modality: "image", uri: IMAGE }];
const THOUGHTS = [
  {
    path: "chat/completions",
    fields: { messages: [user([{ type: "file", file: { file_data: inline } }, { type: "image_url", image_url: { url: IMAGE } }])] },
    events: [...[{ reasoning_content: "Hm, " }, { reasoning_content: "well." }, { content: "Yes" }].map((delta) => ({ choices: [{ delta }] })), { error: { type: "server_error", message } }],
    media: uri,
    error: "server_error",
  },
  {
    path: "responses",
    fields: { input: [user([{ type: "input_file", file_data: inline }, { type: "input_image", file_id: "f" }])] },
    events: [
      { type: "response.output_item.done", output_index: 0, item: { type: "reasoning", summary: [{ text: "Hm, well." }] } },
      { type: "response.output_item.added", output_index: 1, item: { type: "message", role: "assistant", content: [] } },
      { type: "response.output_text.delta", output_index: 1, delta: "Yes" },
      { type: "error", code: "server_error", message },
    ],
    media: { type: "file", modality: "image", file_id: "f" },
    error: "server_error",
  },
  {
    path: "messages",
    fields: { messages: [user([{ type: "document", source: { media_type: PDF, data: "AAAA" } }, { type: "image", source: { url: IMAGE } }])] },
    events: [
      { index: 0, content_block: { type: "thinking", thinking: "" } },
      ...[{ thinking: "Hm, " }, { thinking: "well." }, { signature: "AAAA" }].map((delta) => ({ index: 0, delta })),
      { index: 1, content_block: { type: "text", text: "Yes" } },
      { type: "error", error: { type: "overloaded_error", message } },
    ],
    media: uri,
    error: "overloaded_error",
  },
  {
    path: "models/gemini:streamGenerateContent",
    fields: { contents: [{ parts: [{ inline_data: { mime_type: PDF, data: "AAAA" } }, { fileData: { mimeType: "image/png", fileUri: IMAGE } }] }] },
    events: [...[{ text: "Hm, ", thought: true }, { text: "well.", thought: true }, { text: "Yes" }].map((part) => ({ candidates: [{ content: { parts: [part] } }] })), { error: { code: 503, message } }],
    media: { ...uri, mime_type: "image/png" },
    error: "503",
  },
];

if (isOld) {
  test("large, deep and odd prompts and results fit into the node", async (context) => {
    const { url } = await provider(context);
    const many = Array.from({ length: 2_500 }, (_, n) => user(`${n}`));
    const heavy = Array.from({ length: 30 }, (_, n) => user(`${n}${"漢".repeat(199_000)}`));
    const image = { type: "image_url", image_url: { url: `data:image/png;base64,${"A".repeat(9_999)}` } };
    const odd = [user(`a${"𝄞".repeat(200_000)}z`), user(Array(9).fill({ type: "text", text: "\0".repeat(150_000) })), user([image, { type: "smell", text: "x" }])];
    const { chats, tools, messages, warnings } = await ran(context, async () => {
      await post(url, [...odd, ...many, ...heavy]);
      await step("deep", () => `${"[".repeat(200)}${"]".repeat(200)}`)();
      await step("wide", (/** @type {unknown} */ given) => given)(Array(99_999).fill({ a: "\ud800" }));
    });
    const [long, parts, media, ...rest] = messages(chats[0][INPUT]);
    assert.deepEqual([warnings, tools.map((one) => messages(one[OUTPUT]).length)], [[], [1, 1]]);
    assert.match(`${long.parts[0].content}`, /^a𝄞{49999}\uFFFD\n\[… 200002 characters left out …\]\n\uFFFD𝄞{49999}z$/u);
    assert.deepEqual([parts.parts.length, media.parts], [9, [{ type: "blob", modality: "image", mime_type: "image/png" }, { type: "smell" }]]);
    assert.ok(lines(rest).join() === [...many, ...heavy].map(({ content }) => `user: ${String(content)}`).join());
  });

  for (const { path, fields, events, media, error } of THOUGHTS)
    test(`${path}: reasoning, files and an error inside of a stream`, async (context) => {
      const body = events.map((event) => `data: ${JSON.stringify(event)}\n\n`).join("");
      const server = createServer((_, response) => response.writeHead(200, { "content-type": "text/event-stream" }).end(body)).listen(0, "127.0.0.1");
      await once(server, "listening");
      context.after(() => server.close().closeAllConnections());
      const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
      meter({ replay: false });
      const { chats: [only], messages } = await ran(context, async () =>
        (await fetch(`http://127.0.0.1:${port}/v1/${path}`, { method: "POST", body: JSON.stringify({ model: "gpt-4o", ...fields }) })).text());
      assert.deepEqual(messages(only[INPUT]), [{ role: "user", parts: [{ type: "blob", modality: "document", mime_type: PDF }, media] }]);
      assert.deepEqual(messages(only[OUTPUT]), [{ role: "assistant", parts: [{ type: "reasoning", content: "Hm, well." }, { type: "text", content: "Yes" }] }]);
      assert.deepEqual([only["error.type"], only["error.message"]], [error, "too busy"]);
    });

  test("a refused key is not quoted", async (context) => {
    const { url } = await provider(context, { trouble: () => "key" });
    const { entries, chats } = await ran(context, () => post(url, []));
    assert.deepEqual([chats[0]["error.type"], JSON.stringify(entries).includes("sk-secret")], ["401", false]);
  });

  test("a call whose texts the node refuses, or that cannot be read, keeps its tokens", async (context) => {
    const [{ url }, own] = [await provider(context), connect()];
    await own.synod.kv.put("exists", 1);
    await own.synod.space.set("body_max_bytes", 1_024);
    const { chats, warnings } = await ran(context, async () => {
      await post(url, [user("x".repeat(2_000))]);
      await post(url, [user([{ type: { toString: 1 } }].map((part) => ({ ...part, text: "x" })))]);
      await post(url, [user("short")]);
    }, own);
    assert.deepEqual([chats.map((one) => [one["gen_ai.usage.input_tokens"], one[INPUT]?.length]), warnings.length], [[[101, undefined], [102, undefined], [103, 1]], 1]);
  });

  test("a node that knows no transcripts costs one warning", async (context) => {
    let requests = 0;
    intercept(context, (verb, fields, send) => send(verb === "annotate" ? { ...fields, unknown: ++requests } : fields));
    const { synod, warnings, served, push, work } = await open(context, { way: "adapter", api: "chat", streams: false });
    work();
    const { result } = await ended(synod, await push());
    assert.deepEqual([result, served.length, requests, warnings.filter((text) => text.includes("transcript")).length], ["Reply 6 𝄞", 6, 2, 1]);
  });

  test("mail, and a task without calls, write nothing", async (context) => {
    const [{ url, served }, { synod }, stop, verbs] = [await provider(context), connect(), new AbortController(), new Set()];
    intercept(context, (verb, fields, send) => (verbs.add(verb), send(fields)));
    await ran(context, (task) => task.step("plain", () => 1));
    const worker = synod.mail.work("owl", () => post(url, []), { signal: stop.signal });
    await first(synod.events({ after: "0", event: "agent.joined" }));
    context.after(() => (stop.abort(), worker));
    assert.deepEqual([await synod.mail.call("owl", null), served.length, verbs.has("step"), verbs.has("annotate")], [200, 1, true, false]);
  });
}

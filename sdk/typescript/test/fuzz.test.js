// Feeds the readers of HTTP and events with whole, cut and mutated answers, in random pieces. Bytes are Latin-1 strings.
//
// Each case follows from its number. `SYNOD_FUZZ_SECONDS=600` runs each fuzzer that long, from case `SYNOD_FUZZ_FIRST`.

import assert from "node:assert/strict";
import { isUtf8 } from "node:buffer";
import { EventEmitter } from "node:events";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { Refusal, SynodError } from "../dist/errors.js";
import { Call, Reading } from "../dist/meter/apis.js";
import { follow } from "../dist/transport/events.js";
import { Node } from "../dist/transport/http.js";
import { Wire } from "../dist/transport/wire.js";
import { parse } from "../dist/values/json.js";

const CASES = 500;
const [OK, CHUNKED] = ["HTTP/1.1 200 OK\r\n", "Transfer-Encoding: chunked\r\n\r\n"];
const HEADERS = ["content-type: application/json", "Server: nginx", "Via: 1.1 Caddy", "Connection: close"];
const NEWS = ["", "", "", "HTTP/1.1 100 Continue\r\n\r\n", "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n"];
const TEXT = Buffer.from("data: 1000 € 🦩").toString("latin1");
const REPLIES = ['{"index":7}', `{"value":{"text":"${TEXT}"},"index":9007199254740993}`];
const BLOBS = ["", '{"a":1}\n{"a":2}\n', `\r\n0\r\n\r\n${String.fromCharCode(...Array(256).keys())}`];
const ERRORS = [
  ["409 Conflict", '{"code":"held","detail":"a is held; wait","holder":"heron"}'],
  ["503 Service Unavailable", '{"code":"unavailable","detail":"the node is stopping","retry_after_ms":1000}'],
  ["502 Bad Gateway", "<html><h1>502 Bad Gateway</h1></html>\r\n"],
];
const EVENTS = ["retry: 1000\nid: 3\n\n", ": alive\n\n", ": alive\nid: 5.1\n\n", 'id: 6\n: ping\ndata:{"a":\ndata: 1}\n\n'];
EVENTS.push(...REPLIES.map((reply, n) => `id: 7.${n}\nevent: kv.put\ndata: ${reply}\n\n`));
const ENDS = ["", ...["ended", "gone"].map((code) => `event: end\ndata: {"code":"${code}","detail":"why"}\n\n`)];
const MODELS = {
  "chat/completions": [
    `{"choices":[{"index":0,"delta":{"content":"${TEXT}"},"finish_reason":"stop"}],"usage":null}`,
    '{"choices":[{"index":1,"delta":{"content":"LAST"},"finish_reason":"stop"}]}',
    '{"choices":[],"usage":{"prompt_tokens":11,"completion_tokens":5,"total_tokens":18,"prompt_tokens_details":{"cached_tokens":0}}}',
    "[DONE]",
  ],
  messages: [
    '{"type":"message_start","message":{"usage":{"input_tokens":11,"output_tokens":1}}}',
    '{"delta":{"text":"LAST"},"usage":{"iterations":[{"input_tokens":11,"output_tokens":7}]}}',
    '{"type":"message_stop"}',
  ],
  responses: [
    '{"type":"response.output_text.delta","delta":"LAST"}',
    '{"type":"response.completed","response":{"id":"r","usage":{"input_tokens":11,"output_tokens":7}}}',
  ],
  generateContent: [
    `{"candidates":[{"text":"${TEXT}"}],"usageMetadata":{"promptTokenCount":11}}`,
    '{"candidates":[{"text":"LAST","finishReason":"STOP"}],"usageMetadata":{"promptTokenCount":11,"candidatesTokenCount":7}}',
  ],
};
const WORDS = ["\r\n", "\n\n", "9".repeat(14), "content-length: 1\r\n", ..."\r\n :;-+_0x\xff"];
const VALUES = 'null true -1 1.5 1e999 "x" "constructor" [] [null] {} {"a":1}'.split(" ");
const VALUE = /(?<=[: [])(?=("[^"]*"|\d+|\{[^{}]*\}|\[[^[\]]*\]))/g;

let state = 0;
function below(limit = 0) {
  let mixed = (state = (state + 0x9e3779b9) | 0);
  for (const factor of [0x85ebca6b, 0xc2b2ae35, 1]) mixed = Math.imul(mixed ^ (mixed >>> 16), factor);
  return (mixed >>> 0) % limit;
}
/** @type {<T>(choices: T[]) => T} */
const pick = (choices) => choices[below(choices.length)] ?? assert.fail();
const bytes = (data = "") => Buffer.from(data, "latin1");
const sized = (body = "") => `content-length: ${body.length}\r\n\r\n${body}`;

/** Returns the bytes whole, cut off, or with a few changes. */
function damaged(data = "") {
  if (!below(4)) return data.slice(0, below(data.length + 1));
  for (let left = pick([0, 0, 1, 1, 2, 5]); left--; ) {
    let [start, length] = [below(data.length + 1), pick([0, 0, 1, 2, 9])];
    let added = pick(["", String.fromCharCode(below(256)), pick(WORDS), data.slice(below(data.length + 1)).slice(0, 30)]);
    const values = below(5) < 2 ? [...data.matchAll(VALUE)] : [];
    if (values.length) {
      const { index, 1: old = "" } = pick(values);
      [start, length, added] = [index, old.length, pick(VALUES)];
    } else if (!below(500)) added = pick([..."[9 "]).repeat(70_000);
    data = data.slice(0, start) + added + data.slice(start + length);
  }
  return data;
}

function pieces(data = "") {
  const cuts = Array.from({ length: pick([1, 3, 10, 100]) }, () => below(data.length + 1)).sort((a, b) => a - b);
  return [0, ...cuts].map((start, n) => data.slice(start, cuts[n])).filter(Boolean);
}

function chunks(body = "") {
  const [width, extension] = [pick([0, 0, 8]), pick(["", "", ";a=b"])];
  return CHUNKED + pieces(body).map((one) => `${one.length.toString(16).padStart(width, "0")}${extension}\r\n${one}\r\n`).join("");
}

/** Reads from a socket that gives the next piece whenever its reader waits. A reader that hangs fails the test. */
function answer([...parts] = [""]) {
  const next = () => (parts.length ? socket.emit("data", bytes(parts.shift())) : ((socket.readableEnded = true), socket.emit("end")));
  const socket = Object.assign(new EventEmitter(), { readableEnded: false, isPaused: () => true });
  for (const name of ["setTimeout", "ref", "write", "pause", "destroy"]) Object.assign(socket, { [name]: () => socket });
  Object.assign(socket, { resume: () => void Promise.resolve().then(next) });
  return new Wire(/** @type {never} */ (socket), []).request(bytes(), 1);
}

/** @param {"GET" | "POST"} method */
async function bodyOf(parts = [""], method = "GET") {
  const node = new Node({});
  Object.assign(node, { target: { urls: [] }, exchange: () => answer(parts), lookAgain: () => undefined });
  try {
    return { body: Buffer.from(await node.send({ method, path: "/", headers: {}, patienceMs: -1, timeoutMs: 1 })).toString("latin1") };
  } catch (error) {
    assert(error instanceof SynodError);
    return { error: error.name };
  }
}

/** Decodes the last header and the body by RFC 9112. */
function referenceBody(framing = "") {
  const [, length, content = ""] = /^content-length: *(\d{1,15}) *\r\n\r\n(.*)/s.exec(framing) ?? [];
  if (!framing.startsWith(CHUNKED)) return content.length >= Number(length) ? content.slice(0, Number(length)) : undefined;
  for (let body = "", rest = framing.slice(CHUNKED.length); ; ) {
    const [, digits = "", after = ""] = /^([\da-f]{1,16})[ \t]*(?:;[^\r\n]*)?\r\n(.*)/is.exec(rest) ?? [];
    const size = parseInt(digits, 16);
    if (!size) return `\r\n${after}`.includes("\r\n\r\n") ? body : undefined;
    if (!after.startsWith("\r\n", size)) return undefined;
    [body, rest] = [body + after.slice(0, size), after.slice(size + 2)];
  }
}

async function responses() {
  const [method, isError] = /** @type {const} */ ([below(2) ? "GET" : "POST", !below(5)]);
  const [status, seed] = isError ? pick(ERRORS) : ["200 OK", pick(method === "GET" ? BLOBS : REPLIES)];
  const body = isError ? damaged(seed) : seed;
  const head = `${pick(NEWS)}HTTP/1.1 ${status}\r\n${pick(HEADERS)}\r\n${pick(HEADERS)}\r\n`;
  const framing = pick([sized(body), chunks(body) + pick(["0\r\n\r\n", "0\r\nServer-Timing: a\r\n\r\n"]), `\r\n${body}`]);
  const data = below(2) ? damaged(head + framing) : head + damaged(framing);
  const [got, rest] = [await bodyOf([data], method), data.slice(head.length)];
  assert.deepEqual(await bodyOf(pieces(data), method), got);
  if ((head + framing).startsWith(data)) assert(got.error ?? (got.body === body && !isError), "a cut answer has passed");
  if (isError || !data.startsWith(head) || data.length > 1 << 16) return;
  if (/^content-length:[ -~]*\r\n\r\n/.test(rest) || rest.startsWith(CHUNKED)) assert.equal(got.body, referenceBody(rest));
}

/** Returns the records of a stream, and then how it ends or where it continues. */
async function recordsOf(parts = [""]) {
  const seen = [];
  let opened = 0;
  const open = async (/** @type {string | undefined} */ last) => {
    if (opened++) throw new Error(`after ${last}`);
    return { chunks: (await answer(parts)).chunks, lost: () => Promise.resolve() };
  };
  // Skips the pause before the next connection.
  const { setTimeout } = globalThis;
  Object.assign(globalThis, { setTimeout: (/** @type {() => void} */ done, ms = 0) => void (ms < 1_000 && Promise.resolve().then(done)) });
  try {
    for await (const record of follow(open, undefined, (record) => record)) seen.push(record);
  } catch (error) {
    if (error instanceof SynodError) seen.push(error instanceof Refusal && error.code === "ended" ? "ended" : "error");
    else seen.push(/** @type {Error} */ (error).message);
  }
  Object.assign(globalThis, { setTimeout });
  return seen;
}

/** The same by the HTML standard, except that a lone CR ends no line. */
function referenceRecords(data = "") {
  const seen = [];
  let last;
  for (const event of new TextDecoder().decode(bytes(data)).replaceAll("\r\n", "\n").split("\n\n").slice(0, -1)) {
    const all = (name = "") => [...event.matchAll(RegExp(`(?<=^|\n)${name}(?:: ?([^\n]*))?(?=\n|$)`, "g"))].map(([, value = ""]) => value);
    let record;
    try {
      if (all("data").length) record = /** @type {{ code?: string }} */ (parse(all("data").join("\n")));
      if (record !== undefined && Object.getPrototypeOf(record) !== Object.prototype) return [...seen, "error"];
    } catch {
      return [...seen, "error"];
    }
    if (all("event").at(-1) === "end") return [...seen, record?.code === "ended" ? "ended" : "error"];
    if (record) seen.push(record);
    last = all("id").at(-1) ?? last;
  }
  return [...seen, `after ${last}`];
}

async function streams() {
  const data = damaged([EVENTS, EVENTS, EVENTS, EVENTS, ENDS].map(pick).join("").replaceAll("\n", pick(["\n", "\n", "\r\n"])));
  // The node breaks the connection, and a proxy may turn that into a regular end.
  const sent = OK + (below(4) ? chunks(data) + pick(["", "0\r\n\r\n", "9\r\n"]) : `\r\n${data}`);
  assert.deepEqual(await recordsOf(pieces(sent)), referenceRecords(data));
}

function metered(path = "", parts = [""], isStream = true, hidesUsage = false) {
  const body = JSON.stringify({ model: "m", messages: [], input: "", contents: [], n: path.startsWith("chat") ? 2 : 1 });
  const reading = new Reading(Call.of(new URL(`http://model.invalid/${path}`), body) ?? assert.fail(), isStream, hidesUsage);
  const passed = parts.map((part) => reading.feed(bytes(part))).join("") + reading.feed();
  const tokens = reading.tokens();
  assert(Object.values(tokens ?? reading.assumed()).every((count) => Number.isInteger(count) && count >= 0), "no count");
  return { passed, isWhole: reading.isWhole, tokens };
}

function modelAnswers() {
  const [[path, texts], isStream, hides, end] = [pick(Object.entries(MODELS)), below(5) > 0, !below(2), pick(["\n\n", "\r\n\r\n"])];
  const whole = isStream ? texts.map((one) => `data: ${one}${end}`).join("") : `[${texts.filter((one) => one !== "[DONE]").join()}]`;
  const data = damaged(whole);
  const got = metered(path, [data], isStream, hides);
  assert.deepEqual(metered(path, pieces(data), isStream, hides), got);
  if (!hides && isUtf8(bytes(data))) assert.equal(got.passed, bytes(data).toString());
  if (data === whole) assert(got.isWhole && got.tokens);
  if (!whole.startsWith(data)) return;
  if (got.tokens) assert.deepEqual(got.tokens, { input: 11, output: 7, cached: 0 });
  assert(!got.isWhole || data.includes("LAST"), "a cut answer has passed");
}

for (const fuzzer of [responses, streams, modelAnswers]) {
  test(`fuzz ${fuzzer.name}`, async (context) => {
    const [first, end] = [Number(process.env.SYNOD_FUZZ_FIRST ?? 0), Date.now() + 1_000 * Number(process.env.SYNOD_FUZZ_SECONDS ?? 0)];
    const before = process.cpuUsage();
    let n = first;
    try {
      for (; n < first + CASES || Date.now() < end; n++) {
        state = n;
        await Promise.resolve(fuzzer());
        if (n % 100 === 0) await turn();
      }
    } finally {
      const { user, system } = process.cpuUsage(before);
      context.diagnostic(`cases ${first} to ${n}, ${Math.round((user + system) / 1e6)} s of processor time`);
    }
  });
}

for (const data of [
  `${OK}\r\nTransfer 1`,
  `${OK}content-length: 1x4\r\n\r\n1000`,
  `${OK}${CHUNKED}1\r\n1000\r\n\r\n`,
  `${OK}${CHUNKED}0x4\r\n1000\r\n0\r\n\r\n`,
  `HTTP/1.1 503 No\r\n${sized('{"code":503}')}`,
]) {
  test(`a fault: ${JSON.stringify(data)}`, async () => assert.deepEqual(await bodyOf([data]), { error: "UnavailableError" }));
}

test("an invalid event is not skipped", async () => {
  assert.deepEqual(await recordsOf([OK + chunks('id: 1\ndata: {"a\n\n')]), ["error"]);
});

test("a stream that is cut anywhere continues after its last event", async () => {
  for (const event of [`id: 2\r\ndata: {"a":"${TEXT}"}\r\n: ping\r\n\r\n`, ...ENDS])
    for (const last of ["", "0\r\n\r\n"])
      for (let length = 0; length < event.length; length++)
        assert.deepEqual(await recordsOf([OK + chunks(`id: 1\ndata: {}\n\n${event.slice(0, length)}`) + last]), [{}, "after 1"]);
});

test("a provider may give fewer choices than were asked for", () => {
  assert(metered("chat/completions", ['data: {"choices":[{"finish_reason":"stop"}]}\n\ndata: [DONE]\n\n']).isWhole);
});

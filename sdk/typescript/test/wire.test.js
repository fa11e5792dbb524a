// The forms of answers that proxies and other servers send, byte by byte.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { SetupError, Synod } from "synod";

const BODY = '{"value":"ü"}';
const WHOLE = `HTTP/1.1 200 OK\r\nContent-Length: 14\r\n\r\n${BODY}`;

/**
 * A server that sends this answer to each request, and then closes the connection if `closes`.
 * @param {import("node:test").TestContext} context
 * @param {string} answer
 */
async function answering(context, answer, closes = false) {
  /** @type {import("node:net").Socket[]} */
  const connections = [];
  const reply = async (/** @type {import("node:net").Socket} */ socket) => {
    for (const byte of Buffer.from(answer)) await turn(socket.write(Uint8Array.of(byte)));
    if (closes) socket.end();
  };
  const server = createServer({ noDelay: true }, (socket) => connections.push(socket.on("error", () => undefined).on("data", () => void reply(socket))));
  await once(server.listen(0, "127.0.0.1"), "listening");
  context.after(() => (connections.forEach((socket) => socket.destroy()), server.close()));
  const url = `http://127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (server.address()).port}`;
  return { url, synod: new Synod({ url, token: "token", patienceMs: 0 }), connections };
}

for (const [name, answer, closes] of /** @type {const} */ ([
  ["a length", WHOLE, false],
  ["news before it", `HTTP/1.1 103 Early Hints\r\nlink: x\r\n\r\n${WHOLE}`, false],
  ["chunks and a trailer", 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4;x=y\r\n{"va\r\nA\r\nlue":"ü"}\r\n0\r\nx: y\r\n\r\n', false],
  ["the last use of its connection", WHOLE.replace("OK", "OK\r\nConnection: close"), true],
  ["no length", `HTTP/1.0 200 OK\r\n\r\n${BODY}`, true],
])) {
  test(`an answer with ${name}`, async (context) => {
    const { synod, connections } = await answering(context, answer, closes);
    assert.deepEqual([await synod.kv.value("a"), await synod.kv.value("a")], ["ü", "ü"]);
    assert.equal(connections.length, closes ? 2 : 1);
  });
}

for (const answer of ["", "HTTP/1.1 20", WHOLE.slice(0, -1), "SSH-2.0\r\n\r\n", "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\nxyz\r\n"]) {
  test(`a broken answer is a fault: ${JSON.stringify(answer)}`, async (context) => {
    const { synod } = await answering(context, answer, true);
    await assert.rejects(synod.kv.get("a"), /broke off|is not HTTP/);
  });
}

test("a line break in a token or a verb is not sent", async (context) => {
  const { url, synod, connections } = await answering(context, WHOLE);
  await assert.rejects(new Synod({ url, token: "to\r\nken" }).kv.get("a"), SetupError);
  await assert.rejects(synod.send("kv", "get\r\n", {}), SetupError);
  assert.equal(connections.length, 0);
});

// OpenTelemetry, with its official SDK and an exporter in memory.

import assert from "node:assert/strict";
import { beforeEach } from "node:test";
import { SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from "@opentelemetry/sdk-trace-node";
import { FatalError } from "synod";
import { onNode } from "./support/workers.js";

const exporter = new InMemorySpanExporter();
new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register();
beforeEach(() => exporter.reset());

const inSpan = (/** @type {string} */ name, /** @type {() => Promise<unknown>} */ call) =>
  trace.getTracer("user").startActiveSpan(name, (span) => call().finally(() => span.end()));
const named = (/** @type {string} */ name) => exporter.getFinishedSpans().find((span) => span.name === name) ?? assert.fail(name);

onNode("a handler runs in a span that is linked to its push", async ({ queue }) => {
  queue.work("work", (task) => inSpan("inner", () => task.client.queue.push("later").then(() => task.id)));
  const task = await inSpan("request", () => queue.call("work"));
  const [request, process, inner] = [named("request").spanContext(), named("process work"), named("inner")];
  const [send, later] = [named("send work"), named("send later")];
  assert.deepEqual(process.links.map(({ context }) => context.spanId), [send.spanContext().spanId]);
  assert.deepEqual(
    [send, process, inner, later].map((span) => span.parentSpanContext?.spanId),
    [named("request"), send, process, inner].map((span) => span.spanContext().spanId),
  );
  const operation = { "messaging.operation.type": "send", "messaging.operation.name": "send" };
  assert.deepEqual([send.kind, send.attributes], [SpanKind.PRODUCER, { ...process.attributes, ...operation }]);
  assert.equal(process.kind, SpanKind.CONSUMER);
  assert.deepEqual(process.attributes, {
    "messaging.system": "synod",
    "messaging.operation.type": "process",
    "messaging.operation.name": "process",
    "messaging.destination.name": "work",
    "messaging.message.id": String(task),
    "server.address": "127.0.0.1",
    "server.port": Number(send.attributes["server.port"]),
  });
  assert.equal((await queue.claim("later")).tasks[0]?.trace, `00-${request.traceId}-${later.spanContext().spanId}-01`);
});

onNode("a failure is an error of its span", async ({ queue }) => {
  queue.work("work", () => Promise.reject(new FatalError("it cannot be done")));
  await assert.rejects(queue.call("work"));
  const { status, attributes } = named("process work");
  assert.deepEqual([status.code, attributes["error.type"]], [SpanStatusCode.ERROR, "FatalError"]);
});

onNode("a request with several pushes has one span", async (synod) => {
  await synod.queue.pushAll("work", [{}, {}, {}]);
  const txn = synod.txn();
  for (const queue of ["work", "later"]) txn.queue.push(queue);
  await txn.commit();
  assert.deepEqual(["send work", "send"].map((name) => named(name).attributes["messaging.batch.message_count"]), [3, 2]);
});

onNode("a push continues the trace of the environment", async (synod) => {
  const [first, second] = ["1".repeat(32), "2".repeat(32)];
  const variables = { TRACEPARENT: `00-${first}-00f067aa0ba902b7-01`, TRACESTATE: "a=1, b=2", BAGGAGE: "bad=%E9,n=7" };
  Object.assign(process.env, variables);
  try {
    await synod.queue.push("work");
    await synod.withOptions({ traceparent: `00-${second}-00f067aa0ba902b7-01` }).queue.push("work");
  } finally {
    for (const name in variables) delete process.env[name];
  }
  const { tasks } = await synod.queue.claim("work", { max: 2 });
  const found = tasks.map((task) => [task.trace?.slice(3, 35), task.tracestate, task.baggage]);
  assert.deepEqual(found, [[first, "a=1,b=2", "n=7"], [second, undefined, undefined]]);
});

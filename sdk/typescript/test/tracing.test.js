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
  assert.deepEqual(process.links.map(({ context }) => context.spanId), [request.spanId]);
  assert.deepEqual([process.parentSpanContext?.spanId, inner.parentSpanContext?.spanId], [request.spanId, process.spanContext().spanId]);
  assert.equal(process.kind, SpanKind.CONSUMER);
  assert.deepEqual(process.attributes, {
    "messaging.system": "synod",
    "messaging.operation.type": "process",
    "messaging.operation.name": "process",
    "messaging.destination.name": "work",
    "messaging.message.id": String(task),
  });
  assert.equal((await queue.claim("later")).tasks[0]?.trace, `00-${request.traceId}-${inner.spanContext().spanId}-01`);
});

onNode("a failure is an error of its span", async ({ queue }) => {
  queue.work("work", () => Promise.reject(new FatalError("it cannot be done")));
  await assert.rejects(queue.call("work"));
  const { status, attributes, links, parentSpanContext } = named("process work");
  assert.deepEqual([status.code, attributes["error.type"], links, parentSpanContext], [SpanStatusCode.ERROR, "FatalError", [], undefined]);
});

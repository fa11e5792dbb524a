// The same as `traced.py`, in TypeScript's SDK.

import { SpanKind, context, propagation } from "@opentelemetry/api";
import { NodeTracerProvider } from "@opentelemetry/sdk-trace-node";
import { Synod } from "synod";

const spans = {};
function onEnd(span) {
  const { spanId, traceId: trace } = span.spanContext();
  if (!span.status.code) spans[spanId] = { name: `${SpanKind[span.kind]} ${span.name}`, trace, parent: span.parentSpanContext?.spanId };
}
if (process.env.SPANS) new NodeTracerProvider({ spanProcessors: [{ onStart() {}, onEnd }] }).register();

function marked(call) {
  const baggage = propagation.getActiveBaggage();
  return context.with(propagation.setBaggage(context.active(), baggage?.setEntry("seen", { value: baggage.getEntry("user").value })), call);
}

const { kv, queue } = new Synod();
queue.work("child", async (task) => {
  await kv.put("baggage", task.baggage);
  return task.callAgent(process.env.A2A_URL, task.text);
});
queue.work("work", async (task) => {
  await task.spawn("idle");
  const child = await task.step("plan", () => marked(async () => (await task.spawn("child", task.text)).id));
  await task.sleep("replay", 10);
  await task.client.queue.await(child, { waitMs: 30_000 });
  return JSON.stringify(spans);
});

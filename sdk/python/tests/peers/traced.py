"""A task spawns a child in a step, and the child calls an agent. The result lists the spans, if `$SPANS` is set."""

import json
import os
import sys

import synod

spans = {}
if HAS_SPANS := os.environ["SPANS"]:
    from opentelemetry import baggage, context, trace
    from opentelemetry.sdk.trace import SpanProcessor, TracerProvider

    class Noting(SpanProcessor):
        def on_end(self, span):
            ids = {"trace": f"{span.context.trace_id:032x}", "parent": f"{span.parent.span_id:016x}"}
            if span.status.is_ok:
                spans[f"{span.context.span_id:016x}"] = {"name": f"{span.kind.name} {span.name}", **ids}

    trace.set_tracer_provider(provider := TracerProvider())
    provider.add_span_processor(Noting())


def mark():
    if HAS_SPANS:
        context.attach(baggage.set_baggage("seen", baggage.get_baggage("user")))


def parent(task):
    def plan():
        mark()
        return task.spawn("child", task.text).id

    task.spawn("idle")
    child = task.step("plan", plan)
    task.sleep("replay", 0.01)
    task.client.queue.await_(child, wait_ms=30_000)
    return json.dumps(spans)


async def async_parent(task):
    async def plan():
        mark()
        return (await task.spawn("child", task.text)).id

    await task.spawn("idle")
    child = await task.step("plan", plan)
    await task.sleep("replay", 0.01)
    await task.client.queue.await_(child, wait_ms=30_000)
    return json.dumps(spans)


def child(task):
    synod.Client().kv.put("baggage", task.baggage)
    return task.call_agent(os.environ["A2A_URL"], task.text)


async def async_child(task):
    return await child(task)


synod.worker("work")(parent if sys.argv[1] == "def" else async_parent)
synod.worker("child")(child if sys.argv[1] == "def" else async_child)
synod.run()

"""OpenTelemetry, with its official SDK and an exporter in memory."""

from collections.abc import Iterator
from typing import Any

import pytest
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from workers import both, working

import synod
from synod import Client


@pytest.fixture
def spans(monkeypatch: pytest.MonkeyPatch) -> Iterator[InMemorySpanExporter]:
    monkeypatch.delenv("OTEL_SDK_DISABLED")
    provider, exporter = TracerProvider(), InMemorySpanExporter()
    provider.add_span_processor(SimpleSpanProcessor(exporter))
    # `set_tracer_provider` cannot be undone for later tests.
    monkeypatch.setattr(trace, "_TRACER_PROVIDER", provider)
    yield exporter
    provider.shutdown()


@both
def test_a_function_runs_in_a_span_that_is_linked_to_its_push(
    client: Client, spans: InMemorySpanExporter, form: Any
) -> None:
    async def handle(task: Any, wait: Any) -> int:
        with trace.get_tracer("user").start_as_current_span("inner"):
            return (await wait(task.client.queue.push("later"))).task

    with working(client, form(handle)), trace.get_tracer("user").start_as_current_span("request"):
        subtask = client.queue.call("work")
    found = {span.name: span for span in spans.get_finished_spans()}
    request, process, inner = found["request"], found["process work"], found["inner"]
    assert [link.context.span_id for link in process.links] == [request.context.span_id]
    assert (process.parent.span_id, inner.parent.span_id) == (request.context.span_id, process.context.span_id)
    assert process.kind is trace.SpanKind.CONSUMER
    assert dict(process.attributes) == {
        "messaging.system": "synod",
        "messaging.operation.type": "process",
        "messaging.operation.name": "process",
        "messaging.destination.name": "work",
        "messaging.message.id": str(client.queue.show(subtask).parent),
    }
    [later] = client.queue.claim("later").tasks
    assert later.trace.startswith(f"00-{request.context.trace_id:032x}-{inner.context.span_id:016x}-")


@both
def test_a_failure_is_an_error_of_its_span(client: Client, spans: InMemorySpanExporter, form: Any) -> None:
    async def handle(task: Any, wait: Any) -> None:
        raise synod.FatalError("it cannot be done")

    with working(client, form(handle)), pytest.raises(synod.FailedError):
        client.queue.call("work")
    [span] = spans.get_finished_spans()
    assert (span.status.status_code, span.attributes["error.type"]) == (trace.StatusCode.ERROR, "FatalError")
    assert (span.parent, span.links) == (None, ())

"""OpenTelemetry, with its official SDK and an exporter in memory."""

import itertools
import json
import sys
from collections.abc import Iterator
from typing import Any

import pytest
from exposed import PEERS, Caller, javascript, message, running
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from outside import Agent, sdks
from workers import both, working

import synod
from synod import Client

TRACE_ID, SPAN_ID = "4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"
TRACE = {"traceparent": f"00-{TRACE_ID}-{SPAN_ID}-01", "tracestate": "a=1,b=2", "baggage": "user=Ann%20Lee;p=1,n=7"}
CHAIN = [
    "CONSUMER process work",
    "INTERNAL step plan",
    "PRODUCER send child",
    "CONSUMER process child",
    "INTERNAL step a2a send",
    "CLIENT SendMessage",
]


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
    send, next_send = found["send work"], found["send later"]
    assert [link.context.span_id for link in process.links] == [send.context.span_id]
    for parent, child in itertools.pairwise([request, send, process, inner, next_send]):
        assert child.parent.span_id == parent.context.span_id
    operation = {"messaging.operation.type": "send", "messaging.operation.name": "send"}
    assert (send.kind, dict(send.attributes)) == (trace.SpanKind.PRODUCER, {**process.attributes, **operation})
    assert process.kind is trace.SpanKind.CONSUMER
    assert dict(process.attributes) == {
        "messaging.system": "synod",
        "messaging.operation.type": "process",
        "messaging.operation.name": "process",
        "messaging.destination.name": "work",
        "messaging.message.id": str(client.queue.show(subtask).parent),
        "server.address": "127.0.0.1",
        "server.port": int(client.url.rpartition(":")[2]),
    }
    [later] = client.queue.claim("later").tasks
    assert later.trace.startswith(f"00-{request.context.trace_id:032x}-{next_send.context.span_id:016x}-")


@both
def test_a_failure_is_an_error_of_its_span(client: Client, spans: InMemorySpanExporter, form: Any) -> None:
    async def handle(task: Any, wait: Any) -> None:
        raise synod.FatalError("it cannot be done")

    with working(client, form(handle)), pytest.raises(synod.FailedError):
        client.queue.call("work")
    [span] = (span for span in spans.get_finished_spans() if span.name == "process work")
    assert (span.status.status_code, span.attributes["error.type"]) == (trace.StatusCode.ERROR, "FatalError")


def test_a_request_with_several_pushes_has_one_span(client: Client, spans: InMemorySpanExporter) -> None:
    client.queue.push_all("work", [{}, {}, {}])
    with client.txn() as txn:
        txn.queue.push("work")
        txn.queue.push("later")
    with client.txn() as txn:
        txn.kv.put("key", 1)
    found = [(span.name, span.attributes["messaging.batch.message_count"]) for span in spans.get_finished_spans()]
    assert found == [("send work", 3), ("send", 2)]


def test_a_push_continues_the_trace_of_the_environment(
    client: Client, spans: InMemorySpanExporter, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name, value in TRACE.items():
        monkeypatch.setenv(name.upper(), value)
    Client(space=client.space_name).queue.push("work")
    Client(space=client.space_name).with_options(traceparent=f"00-{'1' * 32}-{'2' * 16}-01").queue.push("work")
    found = [(task.trace[3:35], task.tracestate, task.baggage) for task in client.queue.claim("work", max=2).tasks]
    assert found == [(TRACE_ID, TRACE["tracestate"], TRACE["baggage"]), ("1" * 32, None, None)]


@sdks
@pytest.mark.parametrize("has_spans", [True, False], ids=["spans", "plain"])
def test_one_trace_leads_from_a_caller_to_an_outside_agent(client: Client, bridge: str, has_spans: bool) -> None:
    words = [sys.executable, str(PEERS / "traced.py"), bridge]
    if bridge == "typescript":
        words = javascript((PEERS / "traced.js").read_text())
    more = {"SPANS": "1" * has_spans, "OTEL_SDK_DISABLED": "false", "no_proxy": "*"}
    request = {"jsonrpc": "2.0", "id": 1, "method": "SendMessage", "params": {"message": message()}}
    with Agent().serving() as agent, running(client, *words, A2A_URL=agent.url, **more):
        done = Caller(client).exchange(request, **TRACE)[1]["result"]["task"]
    [heard], spans = agent.headers, json.loads(done["artifacts"][0]["parts"][0]["text"])
    baggage = TRACE["baggage"] + ",seen=Ann%20Lee" * has_spans
    assert (heard["tracestate"], heard.get("baggage")) == (TRACE["tracestate"], None)
    assert client.kv.get("baggage").value == baggage
    if not has_spans:
        assert heard["traceparent"] == TRACE["traceparent"]
        return
    assert {heard["traceparent"][3:35], *(span["trace"] for span in spans.values())} == {TRACE_ID}
    chain, parent = [], heard["traceparent"][36:52]
    while span := spans.pop(parent, None):
        chain, parent = [span["name"], *chain], span["parent"]
    assert (parent, chain) == (SPAN_ID, CHAIN)
    others = [span["name"] for span in spans.values() if span["name"] != CHAIN[0]]
    assert others == ["PRODUCER send idle"], "a replay adds no span for a step or a spawn"

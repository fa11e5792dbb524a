"""The W3C trace context of requests, and spans of OpenTelemetry if the program has imported it.

    send QUEUE ─▶ process QUEUE ─┬─ step NAME ─▶ SendMessage
                                 └─ send QUEUE ─▶ …

A trace context is a dictionary of its headers. Without OpenTelemetry, that of a task is passed on as it is.
"""

from __future__ import annotations

import asyncio
import importlib
import re
import sys
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from typing import TYPE_CHECKING, Any
from urllib.parse import quote, unquote, urlsplit

if TYPE_CHECKING:
    from .._client.blocking import Client
    from .._replay.steps import Key
    from .._worker.task import Held

Headers = dict[str, str]
Fields = dict[str, Any]

API, BAGGAGE = "opentelemetry.trace", "opentelemetry.baggage"
HEADERS = ("traceparent", "tracestate", "baggage")
PUSHES = {"queue/push", "queue/push_all", "txn", "first"}
"""The requests that can push tasks. Only they need more than `traceparent`."""
_PARENT = re.compile(r"[0-9a-f]{2}-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})")
_NOTHING = nullcontext()


def headers(*values: str | None) -> Headers:
    """Name values in the order of `HEADERS`. What cannot be a header is left out, as the node would ignore it."""
    named = zip(HEADERS, values, strict=False)
    return {name: value for name, value in named if value and value.isascii() and value.isprintable()}


def is_on() -> bool:
    """Whether OpenTelemetry is loaded."""
    return API in sys.modules and hasattr(sys.modules[API], "get_tracer")


def active() -> str | None:
    """Return the W3C traceparent of the active span."""
    if not is_on() or not (span := sys.modules[API].get_current_span().get_span_context()).is_valid:
        return None
    return f"00-{span.trace_id:032x}-{span.span_id:016x}-{span.trace_flags:02x}"


def _entries(own: Headers) -> dict[tuple[str, str], str]:
    """Return the text of each entry of the baggage, by its name and value."""
    found = {}
    for entry in own.get("baggage", "").split(","):
        name, has_value, value = entry.partition(";")[0].partition("=")
        if has_value:
            found[unquote(name.strip()), unquote(value.strip())] = entry.strip()
    return found


def current(own: Headers) -> Headers:
    """Return the active trace context, or else the given one."""
    if not is_on():
        return own
    # An entry that has not changed keeps its properties, which OpenTelemetry has no place for.
    known = _entries(own)
    baggage = ",".join(
        known.get((name, str(value))) or "=".join(quote(str(text), "", errors="replace") for text in (name, value))
        for name, value in getattr(sys.modules.get(BAGGAGE), "get_all", dict)().items()
    )
    if not (parent := active()):
        return {**own, **headers(None, None, baggage)}
    state = sys.modules[API].get_current_span().get_span_context().trace_state
    return headers(parent, state and state.to_header(), baggage)


@contextmanager
def _restored(own: Headers) -> Iterator[Any]:
    """Make a trace context the active one, and give the context of its span."""
    trace, contexts, baggage = map(importlib.import_module, (API, "opentelemetry.context", BAGGAGE))
    origin = trace.INVALID_SPAN_CONTEXT
    if found := _PARENT.match(own.get("traceparent", "")):
        trace_id, span_id, flags = (int(part, 16) for part in found.groups())
        state = trace.TraceState.from_header([own.get("tracestate", "")])
        origin = trace.SpanContext(trace_id, span_id, True, trace.TraceFlags(flags), state)
    context = baggage.clear(trace.set_span_in_context(trace.NonRecordingSpan(origin)))
    for name, value in _entries(own):
        context = baggage.set_baggage(name, value, context)
    token = contexts.attach(context)
    try:
        yield origin
    finally:
        contexts.detach(token)


@contextmanager
def _span(
    name: str, kind: str, attributes: Fields, held: Held | None, origin: Any = None, harmless: tuple[type, ...] = ()
) -> Iterator[Any]:
    trace = sys.modules[API]
    with trace.get_tracer("synod").start_as_current_span(
        name,
        kind=trace.SpanKind[kind],
        attributes=attributes,
        links=[trace.Link(origin)] if origin and origin.is_valid else [],
        record_exception=False,
        set_status_on_exception=False,
    ) as span:
        try:
            yield span
        except BaseException as error:
            if not (held and held._is_halted) and not isinstance(error, harmless):  # A question is no error.
                span.record_exception(error)
                span.set_attribute("error.type", type(error).__qualname__)
                span.set_status(trace.StatusCode.ERROR, str(error))
            raise


def _server(url: str) -> Fields:
    parts = urlsplit(url)
    return {"server.address": parts.hostname, "server.port": parts.port or (443 if parts.scheme == "https" else 80)}


def _messaging(operation: str, destination: str | None, client: Client) -> Fields:
    return {
        "messaging.system": "synod",
        "messaging.operation.type": operation,
        "messaging.operation.name": operation,
        **({"messaging.destination.name": destination} if destination else {}),
        **(_server(client.url) if client._node._known else {}),
    }


def processing(held: Held, destination: str) -> AbstractContextManager[object]:
    """Return a block that runs in a span for this work, by the conventions for messaging."""
    return _processing(held, destination) if is_on() else _NOTHING


@contextmanager
def _processing(held: Held, destination: str) -> Iterator[None]:
    attributes = _messaging("process", destination, held._client)
    attributes.update({"messaging.message.id": str(held.id), **held._attributes()})
    with _restored(held._origin()) as origin, _span(f"process {destination}", "CONSUMER", attributes, held, origin):
        yield


def _queues(command: str, fields: Fields) -> list[str | None]:
    """Return the queue of each task that a command pushes."""
    if command == "queue.push_all":
        return [fields.get("queue")] * len(fields.get("tasks", ()))
    if command == "queue.push":
        return [fields.get("queue")]
    inner = fields.get("commands", ()) if command == "txn" else ()
    return [queue for one in inner for name, own in one.items() for queue in _queues(name, own)]


def sending(client: Client, path: str, fields: Fields | str) -> AbstractContextManager[Any]:
    """Return a block for a request. If that pushes tasks, the block runs in a span, and gives it."""
    if path in PUSHES and is_on() and isinstance(fields, dict) and (queues := _queues(path.replace("/", "."), fields)):
        return _sending(client, queues)
    return _NOTHING


@contextmanager
def _sending(client: Client, queues: list[str | None]) -> Iterator[Any]:
    queue = queues[0] if queues.count(queues[0]) == len(queues) else None
    attributes = _messaging("send", queue, client)
    if len(queues) > 1:
        attributes["messaging.batch.message_count"] = len(queues)
    with (
        _NOTHING if client._follows_spans and active() else _restored(client._trace_context()),
        _span(f"send {queue}" if queue else "send", "PRODUCER", attributes, client._work) as span,
    ):
        yield span


def sent(span: Any, reply: Fields) -> None:
    """Give the span of a push the number of its task."""
    if span and "task" in reply:
        span.set_attribute("messaging.message.id", str(reply["task"]))


def stepping(held: Held, key: Key, control: list[type[BaseException]]) -> AbstractContextManager[object]:
    """Return a block that runs in a span for one try of a step. The exceptions of `control` are no errors."""
    if not is_on() or key.is_bookkeeping:
        return _NOTHING
    attributes = {"synod.step.name": key.name, "synod.step.occurrence": key.occurrence}
    return _span(f"step {key.name}", "INTERNAL", attributes, held, None, (asyncio.CancelledError, *control))


def calling(held: Held, url: str) -> AbstractContextManager[object]:
    """Return a block that runs in a span for a message to an outside agent, by the conventions for RPC."""
    if not is_on():
        return _NOTHING
    return _span("SendMessage", "CLIENT", {"rpc.system": "jsonrpc", "rpc.method": "SendMessage", **_server(url)}, held)

"""OpenTelemetry, if the program has imported it: calls take the active span, and handlers run in one."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from .._worker.task import Held

API = "opentelemetry.trace"
_NOTHING = nullcontext()


def active() -> str | None:
    """Return the W3C traceparent of the active span."""
    current = getattr(sys.modules.get(API), "get_current_span", None)
    if current is None or not (span := current().get_span_context()).is_valid:
        return None
    return f"00-{span.trace_id:032x}-{span.span_id:016x}-{span.trace_flags:02x}"


def processing(held: Held, destination: str) -> AbstractContextManager[object]:
    """Return a block that runs in a span for this work, by the conventions for messaging."""
    trace = sys.modules.get(API)
    return _span(trace, held, destination) if hasattr(trace, "get_tracer") else _NOTHING


@contextmanager
def _span(trace: Any, held: Held, destination: str) -> Iterator[None]:
    origin = trace.INVALID_SPAN_CONTEXT
    if traceparent := getattr(held, "trace", None):
        _, trace_id, span_id, flags, *_ = (int(part, 16) for part in traceparent.split("-")[:4])
        origin = trace.SpanContext(trace_id, span_id, is_remote=True, trace_flags=trace.TraceFlags(flags))
    attributes = {
        "messaging.system": "synod",
        "messaging.operation.type": "process",
        "messaging.operation.name": "process",
        "messaging.destination.name": destination,
        "messaging.message.id": str(held.id),
        **held._attributes(),
    }
    with trace.get_tracer("synod").start_as_current_span(
        f"process {destination}",
        trace.set_span_in_context(trace.NonRecordingSpan(origin)),
        trace.SpanKind.CONSUMER,
        attributes,
        [trace.Link(origin)] if origin.is_valid else [],
        record_exception=False,
        set_status_on_exception=False,
    ) as span:
        try:
            yield
        except BaseException as error:
            if not held._is_halted:  # A question is no error.
                span.record_exception(error)
                span.set_attribute("error.type", type(error).__qualname__)
                span.set_status(trace.StatusCode.ERROR, str(error))
            raise

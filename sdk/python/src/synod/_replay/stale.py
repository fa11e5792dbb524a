"""Which recorded answers of models the next try of a step asks for again.

A try that fails may have been unable to use an answer. But an outage or a timeout says nothing about the answers,
and one that a tool has acted on must stay: a new one could call that tool again with other arguments.
The record of each failed try lists the spans of stale numbers so far, each without its start.
"""

from __future__ import annotations

from .._errors import OutageError, RateLimitedError, StreamError
from .._values.providers import verdict
from .steps import Call, Scope

Spans = list[list[int]]


def listed(call: Call) -> Spans | None:
    failure = call.last_try and call.last_try.get("result")
    return failure.get("stale") if isinstance(failure, dict) else None


def before(call: Call) -> Spans:
    """Return those of the failed tries of a step."""
    spans = listed(call)
    return [[0, call.last_try["order"]]] if call.last_try and spans is None else spans or []


def after(scope: Scope, error: BaseException, newest: int) -> Spans:
    """Add that of a try that fails with this error."""
    assert scope.call
    spans = before(scope.call)
    is_passing = isinstance(verdict(error) or error, (OutageError, RateLimitedError, StreamError))
    if is_passing or scope.timed_out or scope.failure:
        return spans
    return [*(span for span in spans if span[0] < scope.acted_at), [scope.acted_at, newest]]

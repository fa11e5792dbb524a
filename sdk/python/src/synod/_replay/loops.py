"""Notices a program that retries a payment by calling its step again, which gives it a new idempotency key."""

from __future__ import annotations

import functools
import re
from contextlib import suppress
from typing import Any

from .._errors import FatalError, SynodError
from .._values.providers import chain
from . import reruns
from .run import Run
from .steps import Call, Fields, Scope

IN_DOUBT = "in_doubt"
"""Marks the failure of a step that has read its key, and may have lost only its answer."""
NETWORK = re.compile(r"time.?out|timed.out|connect|network|gateway|unavailable|\b(408|50[0-4])\b", re.IGNORECASE)
"""Finds the errors that a client or a program makes of a lost answer, by their classes and messages."""


def _parts(function: Any) -> list[Any]:
    """Return the code of a function, and the values that it has captured."""
    while isinstance(function, functools.partial):  # The input of the call covers these arguments.
        function = function.func
    parts = [getattr(function, "__code__", function), getattr(function, "__self__", None)]
    for cell in getattr(function, "__closure__", None) or ():
        with suppress(ValueError):
            parts.append(cell.cell_contents)
    return [*parts, *(getattr(function, "__defaults__", None) or ())]


def _is_marked(record: Fields) -> bool:
    return isinstance(failure := record.get("result"), dict) and bool(failure.get(IN_DOUBT))


def is_in_doubt(run: Run, scope: Scope, error: BaseException) -> bool:
    """Whether a step that fails with this error, or one inside of it, may have lost only its answer."""
    if isinstance(error, FatalError):
        return False
    is_lost = reruns.is_of_network(error) or any(NETWORK.search(f"{one!r:.1000}") for one in chain(error))
    return (scope.has_read_key and is_lost) or any(map(_is_marked, run.causes(error)))


def note(call: Call, function: Any, record: Fields) -> None:
    """Take the failure that a step of the program has got."""
    if _is_marked(record):
        call.scope.in_doubt.append((call, _parts(function), record))


def check(run: Run, call: Call, function: Any) -> None:
    """Report a new step that repeats such a failed one. A strict attempt ends with that failure."""
    doubts, own = call.scope.in_doubt, (call.key.name, call.input, [*map(id, _parts(function))])
    same = [one for one in doubts if (one[0].key.name, one[0].input, [*map(id, one[1])]) == own]
    # In a graph, the rules for its retries decide what a handler in between has undone.
    call.scope.in_doubt = [one for one in doubts if not one[0].visit and all(one is not other for other in same)]
    if not same or call.key in run.records.by_key:
        return
    text = (
        f"`{call.key.name:.60}` is called again after an error of the network, with a new idempotency key; "
        "give the step `retries`, or retry inside of it"
    )
    failure = same[-1][2]
    # After the last try of `retries` and a further call, this may be the next round of a periodic job.
    if not run.is_strict or (failure.get("last") and failure["order"] < call.seen):
        return run._note(text)
    error = SynodError(text)
    run.raised[id(error)] = error, failure
    run.abort(error)
    return run.check()

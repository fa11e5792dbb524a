"""Notices a program that retries a payment by calling its step again, which gives it a new idempotency key."""

from __future__ import annotations

import functools
from contextlib import suppress
from typing import Any

from .run import Run
from .steps import Call, Fields

IN_DOUBT = "in_doubt"
"""Marks the failure of a step that has read its key, and may have lost only its answer."""


def _parts(function: Any) -> list[Any]:
    """Return the code of a function, and the values that it has captured."""
    while isinstance(function, functools.partial):  # The input of the call covers these arguments.
        function = function.func
    parts = [getattr(function, "__code__", function), getattr(function, "__self__", None)]
    for cell in getattr(function, "__closure__", None) or ():
        with suppress(ValueError):
            parts.append(cell.cell_contents)
    return [*parts, *(getattr(function, "__defaults__", None) or ())]


def note(call: Call, function: Any, record: Fields) -> None:
    """Take the failure that a step of the program has got."""
    if isinstance(failure := record.get("result"), dict) and failure.get(IN_DOUBT):
        call.scope.in_doubt.append((call, _parts(function)))


def check(run: Run, call: Call, function: Any) -> None:
    """Report a step that repeats such a failed one. Any other step in between may have undone that."""
    earlier, call.scope.in_doubt = call.scope.in_doubt, []
    same = (parts for one, parts in earlier if (one.key.name, one.input) == (call.key.name, call.input))
    if [*map(id, _parts(function))] in ([*map(id, parts)] for parts in same) and call.key not in run.records.by_key:
        run.warn(
            f"`{call.key.name:.60}` is called again after an error of the network, with a new idempotency key; "
            "give the step `retries`, or retry inside of it"
        )
        run.check()

"""Notices a program that retries by calling a step again, which gives that step a new idempotency key.

After a lost answer it would pay twice. After a cancel it would go on with the order, as if that were a compensation.
"""

from __future__ import annotations

import functools
import re
import sys
from contextlib import suppress
from typing import Any

from .._errors import FatalError, SynodError
from .._values.providers import chain
from . import nodes, reruns
from .records import is_marked
from .run import Run
from .steps import LOST_ANSWER, Call, Fields, Miss, Scope

LOST = re.compile(
    r"timeout|timed.out|connection|network.?error|bad.gateway|service.?unavailable|server.?error|incompleteread"
    r"|valid.json|jsondecode|(http|status|code|error|answered|returned|responded|says)\W{1,3}(408|50[0-4])\b",
    re.IGNORECASE,
)
"""Finds the errors that a client or a program makes of a lost answer, such as the error page of a proxy."""
ADVICE = "give the step `retries`, or retry inside of it"


def _parts(function: Any) -> list[Any]:
    """Return the code of a function, and the values that it has captured."""
    while isinstance(function, functools.partial):  # The input of the call covers these arguments.
        function = function.func
    parts = [getattr(function, "__code__", function), getattr(function, "__self__", None)]
    for cell in getattr(function, "__closure__", None) or ():
        with suppress(ValueError):
            parts.append(cell.cell_contents)
    return [*parts, *(getattr(function, "__defaults__", None) or ())]


def _is_same(miss: Miss, call: Call, function: Any) -> bool:
    return miss.call.input == call.input and [*map(id, miss.parts)] == [*map(id, _parts(function))]


def is_in_doubt(run: Run, scope: Scope, error: BaseException) -> bool:
    """Whether a step that fails with this error, or one inside of it, may have lost only its answer."""
    if isinstance(error, FatalError):
        return False
    if any(map(is_marked, run.causes(error))):
        return True
    errors = [*chain(error), *(chain(error.__context__) if error.__context__ else ())]
    if not scope.has_read_key or any(map(reruns.is_declined, errors)):
        return False
    return any(reruns.is_of_network(one) or LOST.search(f"{one!r:.1000}") for one in errors)


def ends_attempt(run: Run, error: BaseException) -> bool:
    """Whether a model must not read the error of its tool, because it may call that again under a new key."""
    causes, tool = run.causes(error), run.scope.call if run.scope.is_of_tool else None
    if tool and not causes and is_in_doubt(run, run.scope, error):
        if not run.is_strict:  # Its record will be a result, with the text for the model.
            run._note(LOST_ANSWER.format(tool.key.name))
        return run.is_strict
    is_open = any(is_marked(one) and not one.get("last") and one["order"] > run.acted_on for one in causes)
    return run.is_strict and is_open


def note_failure(call: Call, function: Any, record: Fields) -> None:
    """Take the failure that a step of the program has got."""
    if is_marked(record):
        call.scope.misses[call.key.name] = call.scope.newest_miss = Miss(call, _parts(function), record)


def note_withdrawal(call: Call, function: Any) -> None:
    """Take a step that the program has given up, for example after a timeout of asyncio."""
    if call.inner and call.inner.has_read_key and not call.visit:
        call.scope.misses[call.key.name] = Miss(call, _parts(function))


def note_cancel(call: Call, function: Any) -> None:
    call.scope.misses[call.key.name] = Miss(call, _parts(function), is_cancel=True)


def check(run: Run, call: Call, function: Any) -> None:
    """Look whether a step repeats one that has missed its result, or begins the round of that step again."""
    scope, name = call.scope, f"`{call.key.name:.60}`"
    miss, newest, scope.newest_miss = scope.misses.pop(call.key.name, None), scope.newest_miss, None
    if call.visit:  # In a graph, the rules for its retries decide what a handler in between has undone.
        scope.misses = {other: one for other, one in scope.misses.copy().items() if one.is_cancel}
    if call.key in run.records.by_key:
        return
    if miss and miss.is_cancel:
        if not _is_in_handler(call) and _is_same(miss, call, function):
            call.seen, call.is_shielded = miss.call.seen, False
            run._note(f"{name} is called again after its cancel, and gets it again; let `TaskCancelled` pass")
    elif miss:
        text = f"{name} is called again after an error of the network, with a new idempotency key; {ADVICE}"
        _stop(run, call, miss, text) if _is_same(miss, call, function) else run._note(text)
    elif newest and not (newest.failure or {}).get("last") and _begins_round(run, call):
        failed = f"`{newest.call.key.name:.60}`"
        text = f"{name} is called again after an error of the network in {failed}, with a new idempotency key"
        _stop(run, call, newest, f"{text}; give {failed} `retries`")


def _begins_round(run: Run, call: Call) -> bool:
    previous = run.records.by_key.get(call.key._replace(occurrence=call.key.occurrence - 1))
    return bool(previous and previous.get("input") == call.input and not _is_in_handler(call))


def _is_in_handler(call: Call) -> bool:
    return bool(call.must_end or sys.exc_info()[1] or nodes.handled_error())


def _stop(run: Run, call: Call, miss: Miss, text: str) -> None:
    """End a strict attempt with the failure, so that the next one repeats that step under its own key."""
    if not miss.failure:
        run.warn(text)
    # After the last try of `retries` and a further call, this may be the next round of a periodic job.
    elif not run.is_strict or (miss.failure.get("last") and miss.failure["order"] < call.seen):
        run._note(text)
    else:
        error = SynodError(text)
        run.raised[id(error)] = error, miss.failure
        run.abort(error)
    run.check()

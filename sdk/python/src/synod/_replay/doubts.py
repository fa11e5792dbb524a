"""Rule 7: a step is in doubt if it has read its key, and has lost a race or failed with anything but a `FatalError`.

A second call would have another key, and so could pay again. Its scope may not make that call.
"""

from __future__ import annotations

import functools
import inspect
from contextlib import suppress
from typing import Any

from .._client.repeats import steps_from
from .._errors import FatalError, Refusal, SynodError
from .._values.types import sendable
from .records import is_marked
from .run import Run
from .steps import Call, Doubt, Fields, Scope, checksum

DEPTH = 2
"""How far the captured values of captured functions count."""
REMEDIES = "give it `retries`, raise a `FatalError` for a clear no, or give a new call another name"


def _captured(function: Any) -> dict[str, Any]:
    while isinstance(function, functools.partial):
        function = function.func
    values = {"self": getattr(function, "__self__", None), **(getattr(function, "__kwdefaults__", None) or {})}
    if inspect.iscode(code := getattr(function, "__code__", None)):
        names, defaults = code.co_varnames[: code.co_argcount], function.__defaults__ or ()
        values.update(zip(names[::-1], defaults[::-1], strict=False))
        for name, cell in zip(code.co_freevars, function.__closure__ or (), strict=False):
            with suppress(ValueError):
                values[name] = cell.cell_contents
    return values


def _agree(one: dict[str, Any], other: dict[str, Any], depth: int = DEPTH) -> bool:
    """Whether the variables that two functions have both captured are equal, as far as they are data."""

    def is_equal(own: Any, its: Any) -> bool:
        if inspect.isroutine(own) and inspect.isroutine(its):
            return not depth or _agree(_captured(own), _captured(its), depth - 1)
        return own is its or checksum(own) == checksum(its)

    return all(is_equal(one[name], other[name]) for name in one.keys() & other.keys())


def is_in_doubt(scope: Scope, error: BaseException) -> bool:
    """Whether the step of this scope would be in doubt after this error."""
    last_try = scope.call and scope.call.last_try
    return not isinstance(error, FatalError) and (scope.is_keyed or bool(last_try and is_marked(last_try)))


def note(call: Call, function: Any, digest: str | None, failure: Fields | None) -> None:
    """Take a step that has failed in doubt, or has lost a race. A loop changes its variables, so read them now."""
    call.scope.doubts.setdefault((call.key.name, call.input, digest), []).append(Doubt(_captured(function), failure))


def check(run: Run, call: Call, function: Any, digest: str | None) -> None:
    """End the attempt if a new step repeats one that is in doubt."""
    same = call.scope.doubts.get((call.key.name, call.input, digest), ())
    if not same or call.key in run.records.by_key:
        return
    values = _captured(function)
    for doubt in (one for one in same if _agree(one.values, values)):
        if doubt.failure:
            end(run, again(call.key.name, "has failed", REMEDIES), doubt.failure)
        # The loser of a race has no record that tells whether it has read its key. So its second call shows that.
        text = again(call.key.name, "has lost a race", "give it a `timeout` and `retries`, or another name")
        call.at_key = functools.partial(end, run, text, None)


def check_key(scope: Scope) -> None:
    """Take a step that reads its key, and with it the steps around it."""
    for step in steps_from(scope):
        if step.call and step.call.at_key:
            step.call.at_key()
        step.is_keyed = True


def check_restart(run: Run, body: Any) -> None:
    """End the attempt if a restart would repeat a step that is in doubt."""
    doubts = ((name, one.failure) for (name, *_), own in run.replay.root.doubts.copy().items() for one in own)
    for name, failure in doubts:
        if failure and sendable(run.task.body, "body") == sendable(body, "body"):
            how = "has failed, by a restart with the same body"
            end(run, again(name, how, "give it `retries`, or give a new round another body"), failure)


async def check_spawn(run: Run, call: Call) -> None:
    """End the attempt if a child takes the place of one that has died in doubt, or that an operator has retried."""
    dead = run.dropped.dead.pop((call.key.name, call.input), None)
    if not dead or call.key in run.records.by_key:
        return
    try:
        state = (await run.blocking(lambda: run.task._client.queue.show(dead["child"]))).state
        steps = (await run.blocking(lambda: run.read(task=dead["child"])))[0]
    except Refusal:  # The child is deleted, or its queue is not for this token.
        return
    if state != "dead" or any(map(is_marked, steps)):
        remedies = "let this task fail, because its retry continues the child; or give a new child another name"
        end(run, again(call.key.name, "has died", remedies), dead)


def ends_attempt(run: Run, error: BaseException) -> bool:
    """Whether a model must not read the error of its tool, because it may call that again under a new key."""
    if not (causes := run.causes(error)):
        return run.scope.is_of_tool and is_in_doubt(run.scope, error)
    return any(is_marked(one) and not one.get("last") and one["order"] > run.acted_on for one in causes)


def again(name: str, how: str, remedies: str) -> str:
    """Return the reason of a stop."""
    return f"`{name:.60}` is called again after it {how}, and may have had its effect (rule 7); {remedies}"


def end(run: Run, text: str, failure: Fields | None) -> None:
    """End the attempt with a failure, so that the next one repeats that call under its own key. Without one, stop."""
    if failure:
        error = SynodError(text)
        run.raised[id(error)] = error, failure
        run.abort(error)
    else:
        run.stop(text)
    run.check()

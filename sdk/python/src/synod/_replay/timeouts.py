"""What follows the timeout of a step, so that no tool of an agent in it acts after the compensation.

    the time is over ──▶ the running tools end and record ──▶ the step is cut off ──▶ `TimeoutError`

From the first moment on, only the steps of those tools begin. Other calls wait, and then are refused.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

from .._client.repeats import steps_from
from . import keys
from .machine import Phase
from .run import STILL, Run
from .steps import Call, Scope, current, running

LINGER = 30.0
"""How long a step may go on after the work around it has failed, in seconds."""


class OverdueError(Exception):
    """The function of a step has not ended in time."""

    def __init__(self, *, is_last: bool) -> None:
        self.is_last = is_last


def linger(run: Run, at_work: Callable[[], list[Call]], when: str, *, has_ended: bool = False) -> None:
    """Block until these steps have ended, or leave a warning."""
    end = time.monotonic() + LINGER
    with run.changed:
        while (late := at_work()) and not (run.task.lost if has_ended else run.is_over):
            if time.monotonic() > end:
                run._note(f"`{late[0].key.name}` was still running when {when}; check whether it had its effect")
                run.keys.outlasting.update(late)
                return
            run.changed.wait(STILL)


def await_late_steps(run: Run) -> None:
    """Block before the end of a task passes its keys on. One that is given back keeps them."""
    if run.is_at_work and run.replay.phase is not Phase.GONE:
        linger(run, run.late_steps, "its key was released", has_ended=True)


def noted(function: Callable[..., Any]) -> Callable[..., Any]:
    """Count what the present step gives to `asyncio.to_thread` as its own thread. A cancel does not stop that."""
    scope, held = current.get(), running.get()
    if not scope or not scope.call or not held or not (run := held.__dict__.get("_run")):
        return function

    @keys.at_work(scope.call, keys.around.get())
    def work(*args: Any) -> Any:
        ended = run.note_thread(scope, Future())
        try:
            return function(*args)
        finally:
            ended.set_result(None)

    return work


async def overdue(run: Run, scope: Scope, *, is_last: bool) -> OverdueError:
    """Return the error for a step whose time is over, once its tools have ended."""
    scope.timed_out = threading.Event()
    await await_tools(run, scope, "the step around it timed out")
    return OverdueError(is_last=is_last)


async def await_tools(run: Run, scope: Scope, when: str) -> None:
    if _tools(run, scope):
        await run.blocking(lambda: linger(run, lambda: _tools(run, scope), when))


def _tools(run: Run, scope: Scope) -> list[Call]:
    """Return the tools inside of a step that do not only wait for a sub-agent or a person."""

    def is_at_work(call: Call) -> bool:
        inner = call.inner.calls.copy() if call.inner else ()
        return call.is_of_tool and (not inner or any(map(is_at_work, inner)))

    calls = (*run.replay.running.copy(), *run.replay.unordered.copy())
    return [call for call in calls if is_at_work(call) and scope in steps_from(call.scope)]


def barrier(call: Call) -> threading.Event | None:
    """If a timeout keeps this call from beginning, return the event at which it is refused."""
    for step in steps_from(call.scope):
        if step.timed_out and (step.timed_out.is_set() or not call.is_of_tool):
            return step.timed_out
    return None


def cut_off(scope: Scope) -> bool:
    """Return whether a step around this scope has timed out or failed. Those between the two then get no record."""
    steps = list(steps_from(scope))
    end = next((n for n, step in enumerate(steps) if step.timed_out or step.failure), None)
    for step in steps[: end or 0]:
        step.is_cut_off = True
    return end is not None

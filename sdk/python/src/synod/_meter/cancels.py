"""How a cancel with a grace period reaches steps that are named by their input, and calls that get no money.

Such calls may block the event loop, so they cannot always wait for the machine to record the cancel.
The first one ends the execution instead, and gets the cancel in the replay.
"""

from __future__ import annotations

import asyncio
import sys
import threading
from collections import Counter, defaultdict
from concurrent.futures import CancelledError
from contextlib import suppress

from .._errors import FatalError, SynodError
from .._replay import calls, timeouts
from .._replay.machine import Phase, is_acted_on
from .._replay.records import CANCEL, key_of
from .._replay.run import Run
from .._replay.steps import Call, Fields, Options, Scope, StepError, Suspended, TaskCancelled
from .._replay.turns import Turns
from .swallowed import check_run

PASSED_ON = {"openai": "OpenAIError", "anthropic": "AnthropicError"}
"""Clients wrap all exceptions of their HTTP library but their own."""
BLOCKED = 2.0
"""An event loop that has not answered after this many seconds may be waiting for the thread that asks."""


def due(run: Run, call: Call) -> Fields | None:
    """Return the record of the cancel, if a call without an outcome gets it."""
    cancel = run.records.by_key.get(CANCEL)
    return cancel if cancel and not _is_exempt(run, call) else None


def check(run: Run, call: Call, *, is_request: bool) -> None:
    """Raise an exception unless the call may begin."""
    if (timeouts.barrier(call) or not call.is_of_tool) and timeouts.cut_off(call.scope):
        raise given_up(call)
    if cancel := due(run, call):
        call.scope.seen = max(call.scope.seen, cancel["order"])
        call.scope.is_refused |= is_request
        raise _passed_on(calls.cancelled(run)) if is_request else calls.cancelled(run)
    if run.replay.phase is Phase.CANCELLING and not _is_exempt(run, call):
        _end_execution(run)
    check_run(run)


def given_up(call: Call) -> Exception:
    return _passed_on(FatalError(f"the step around `{call.key.name}` has timed out or failed"))


def refusal(run: Run, scope: Scope, why: str, estimate: Fields) -> Exception:
    """Return the error for a call that gets no money, and block. In a compensation it must not pass for the cancel."""
    order = run.records.by_key.get(CANCEL, {}).get("order", sys.maxsize)
    if scope.call and scope.seen <= run.resumed_at < order:
        _check_repeat(run, scope.call.key.name, why, estimate)
    if scope.is_shielded:
        return _passed_on(FatalError(why))
    for _, later in run.records.all_unclaimed(scope.path):
        if is_acted_on(later) and later["number"] < order:
            text = f"it cannot compensate, because a call before `{later['name']}` has no step and no money ({why})"
            run.abort(StepError(f"{text}; raise the budget and retry the task"))
            check_run(run)
    scope.is_refused = True
    if scope.seen < order and not _await_cancel(run, scope) and CANCEL not in run.records.by_key:
        _end_execution(run)
    run.task._purse.swallowed.has_waiting_tool |= run.is_over
    check_run(run)
    scope.seen = max(scope.seen, run.records.by_key.get(CANCEL, {}).get("order", 0))
    return _passed_on(TaskCancelled(why))


def _check_repeat(run: Run, name: str, why: str, estimate: Fields) -> None:
    """End the run if an earlier one has paid this estimate without a record: the program would not undo that work."""
    try:
        own = run.task._client._send("queue/tree", {"task": run.task.id, "limit": 1})["tasks"][0]
        unrecorded = Counter[str](own.get("usage")) - _recorded(run.read()[0])
    except SynodError as error:
        run.abort(error)
    else:
        if +unrecorded and not run.task._purse.has_paid:
            text = f"`{name}` may have had its effect before an interruption, and its repeat gets no money ({why})"
            if any(0 < amount <= unrecorded[counter] for counter, amount in estimate.items()):
                run.abort(StepError(f"{text}; raise the budget and retry the task"))
            else:
                run._note(f"{text}; check whether you must undo it")
    check_run(run)


def _recorded(records: list[Fields]) -> Counter[str]:
    """Return the usage of these steps. That of an answer is also in the record of the step around it."""
    usage, answers = dict[str, Counter[str]](), defaultdict[str, Counter[str]](Counter)
    for record in records:
        if record.get("digest") == Turns.MARK and record["name"].startswith(("model ", "embedding model ")):
            answers[record.get("inside", "")].update(record.get("usage"))
        elif record["kind"] == "step":
            usage[key_of(record).path] = Counter(record.get("usage"))
    return sum((usage.get(path, Counter()) | answers[path] for path in {*usage, *answers}), Counter[str]())


def _await_cancel(run: Run, scope: Scope) -> bool:
    """Make a call that gets the cancel, unless waiting for it would block an event loop."""

    async def take() -> None:
        with run.changed:
            call = run.replay.call(scope, "step", "(model)")
        call.seen, call.is_shielded = 0, False
        with suppress(TaskCancelled, Suspended):
            await calls.step(run, call, type(None), Options())

    with suppress(RuntimeError):
        asyncio.get_running_loop()
        return False
    if not run.is_ordered:
        asyncio.run(take())
    elif function := run.task._coroutine:
        function.get_loop().call_soon_threadsafe((is_free := threading.Event()).set)
        if not is_free.wait(BLOCKED):
            return False
        with suppress(CancelledError):
            asyncio.run_coroutine_threadsafe(take(), function.get_loop()).result()
    return True


def _end_execution(run: Run) -> None:
    run.task._purse.swallowed.has_waiting_tool = True
    run.take_cancel()


def _passed_on(error: Exception) -> Exception:
    bases = [getattr(sys.modules.get(module), name, None) for module, name in PASSED_ON.items()]
    kind: type[Exception] = (
        type(type(error).__name__, (type(error), *filter(None, bases)), {}) if any(bases) else type(error)
    )
    return kind(*error.args)


def _is_exempt(run: Run, call: Call) -> bool:
    return call.is_shielded or call.key.path in run.records.entered

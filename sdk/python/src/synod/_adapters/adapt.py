"""What the adapters for agent frameworks share: steps and questions for a coroutine, in any kind of worker.

Frameworks repeat a failed call by themselves, or fall back to another model. So a failed call gives its occurrence
back, and a replay gets the result of the call that succeeded without making the failed one again.
"""

from __future__ import annotations

import asyncio
import contextvars
import hashlib
import heapq
from collections import Counter, defaultdict
from collections.abc import Awaitable, Callable, Sequence
from concurrent.futures import Future
from typing import Any, TypeVar

from .._replay import calls, results
from .._replay.steps import NAME_MAX, Call, Key, Options, StepError, running
from .._replay.steps import shortened as shortened
from .._replay.threads import on_new_thread
from .._transport.io import finish
from .._worker.task import AsyncTask, Task

T = TypeVar("T")

ADAPTED = Options(is_adapted=True)


def running_task() -> Task[Any] | None:
    """Return the task of the running function, if there is one."""
    held = running.get()
    return held if isinstance(held, Task) else None


def recording_task() -> Task[Any] | None:
    """Return the running task, unless a step is running: what happens in a step is part of it."""
    task = running_task()
    return task if task and not task._step() else None


def required_task(caller: str) -> Task[Any]:
    """Return the running task for a function that cannot work without steps."""
    if task := recording_task():
        return task
    raise StepError(f"`{caller}` needs a task; call it in the function of a worker, outside of steps")


def count_tokens(tokens: int) -> None:
    """Add tokens to the running step, or else to the running task."""
    if tokens and (held := running.get()):
        held.used(tokens=tokens)


def digest(text: str) -> str:
    """Return a short digest."""
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:16]


class _Numbers:
    """Numbers the calls with each name, during one run of a task's function."""

    def __init__(self) -> None:
        self.runs: Counter[str] = Counter()
        self._last: Counter[str] = Counter()
        self._free: defaultdict[str, list[int]] = defaultdict(list)

    def take(self, name: str) -> int:
        if free := self._free.get(name):
            return heapq.heappop(free)
        self._last[name] += 1
        return self._last[name]

    def give_back(self, name: str, number: int) -> None:
        heapq.heappush(self._free[name], number)


def _numbers(task: Task[Any]) -> _Numbers:
    task._run.is_checked = False  # Frameworks resume from checkpoints, and their branches have no order.
    numbers: _Numbers = vars(task).get("_numbers") or vars(task).setdefault("_numbers", _Numbers())
    return numbers


def run_name(task: Task[Any], agent: str) -> str:
    """Name a run of an agent by the order in which runs begin, so that parallel runs have their own steps."""
    runs = _numbers(task).runs
    runs[agent] += 1
    return agent if runs[agent] == 1 else f"{agent}#{runs[agent]}"


async def step(task: Task[Any], name: str, body: Callable[[], Awaitable[Any]]) -> Any:
    """Return the JSON that `body` returns, or has returned in an earlier run."""
    name, numbers = shortened(name, NAME_MAX), _numbers(task)
    run = task._run
    with run.changed:
        own = run.replay.call_as(run.scope, Key(run.scope.path, "step", name, numbers.take(name)))

    # Without the annotation of `body`, which the step would use to convert the result.
    async def call() -> Any:
        return await body()

    try:
        if isinstance(task, AsyncTask):
            return await calls.step(run, own, call, ADAPTED)
        return await _blocking_step(task, own, call)
    except BaseException:
        numbers.give_back(name, own.key.occurrence)
        raise


async def _blocking_step(task: Task[Any], own: Call, call: Callable[[], Awaitable[Any]]) -> Any:
    """Run the step of a `def` function on a thread, and its body in this event loop."""
    loop = asyncio.get_running_loop()
    begun: Future[contextvars.Context] = Future()
    outcome: Future[Any] = Future()

    def wait() -> Any:
        begun.set_result(contextvars.copy_context())
        return outcome.result()

    recorded = on_thread(lambda: finish(calls.step(task._run, own, wait, ADAPTED)))
    try:
        context = asyncio.wrap_future(begun)
        await asyncio.wait([recorded, context], return_when=asyncio.FIRST_COMPLETED)
        if context.done():
            try:
                outcome.set_result(await context.result().run(lambda: asyncio.ensure_future(call(), loop=loop)))
            except Exception as error:
                outcome.set_exception(error)
        return await recorded
    finally:
        if not outcome.done():
            outcome.set_exception(asyncio.CancelledError())
        recorded.cancel()


async def recorded(task: Task[Any], name: str) -> list[Any]:
    """Return what `record` has stored under a name in earlier runs."""
    run, found = task._run, list[Any]()
    run.is_checked = False
    while one := run.records.by_key.pop(Key("", "step", name, len(found) + 1), None):
        found.append(results.result(task.id, one))
    return found


def record(task: Task[Any], name: str, occurrence: int, result: Any) -> None:
    """Store JSON as a step, and block. It saves finished work, so it also works in a step and past the budget."""
    task._run.store(Key("", "step", name, occurrence), result)


def on_thread(function: Callable[[], T]) -> asyncio.Future[T]:
    """Run a function on a new thread."""
    return asyncio.wrap_future(on_new_thread(function))


async def ask(task: Task[Any], question: str, options: Sequence[str] = ()) -> Any:
    """Ask a person."""
    if isinstance(task, AsyncTask):
        return await task.ask(question, options)
    return await on_thread(lambda: task.ask(question, options))


async def denial(task: Task[Any], tool: str, arguments: str) -> str | None:
    """Ask whether a tool may be called. Return `None` for a yes, and otherwise a text for the model."""
    answer = await ask(task, f"Allow the call of {tool} with {arguments}?", ["yes", "no"])
    if answer is True or (isinstance(answer, str) and answer.strip().lower() == "yes"):
        return None
    return f"A person has denied this call. The answer was: {answer}"

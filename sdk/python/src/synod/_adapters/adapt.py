"""What the adapters for agent frameworks share: steps and questions for a coroutine, in any kind of worker.

Frameworks repeat a failed call by themselves, or fall back to another model. So a failed call gives its occurrence
back, and a replay gets the result of the call that succeeded without making the failed one again.
"""

from __future__ import annotations

import asyncio
import contextvars
import hashlib
import heapq
import threading
from collections import Counter, defaultdict
from collections.abc import Awaitable, Callable, Sequence
from concurrent.futures import Future
from typing import Any, TypeVar

from .._errors import Refusal
from .._replay.run import NAME_MAX
from .._replay.steps import Key, StepError
from .._transport.io import finish
from .._worker.attempt import running
from .._worker.task import AsyncTask, Task

T = TypeVar("T")

QUESTION_MAX = 4_000
"""The longest question, in bytes."""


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


def shortened(text: str, limit: int) -> str:
    """Cut a text to a number of bytes. Different texts stay different."""
    data = text.encode(errors="replace")
    if len(data) <= limit:
        return data.decode()
    end = f"... (cut; {digest(text)})"
    return data[: limit - len(end)].decode(errors="ignore") + end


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
    key = ("step", name, numbers.take(name))

    # Without the annotation of `body`, which the step would use to convert the result.
    async def call() -> Any:
        return await body()

    try:
        if isinstance(task, AsyncTask):
            return await task._run.step(key, None, call, (), {})
        return await _blocking_step(task, key, call)
    except BaseException:
        numbers.give_back(name, key[2])
        raise


async def _blocking_step(task: Task[Any], key: Key, call: Callable[[], Awaitable[Any]]) -> Any:
    """Run the step of a `def` function on a thread, and its body in this event loop."""
    loop = asyncio.get_running_loop()
    begun: Future[contextvars.Context] = Future()
    outcome: Future[Any] = Future()

    def wait() -> Any:
        begun.set_result(contextvars.copy_context())
        return outcome.result()

    recorded = on_thread(lambda: finish(task._run.step(key, None, wait, (), {})))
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
        outcome.cancel()
        recorded.cancel()


async def recorded(task: Task[Any], name: str) -> list[Any]:
    """Return what `record` has stored under a name in earlier runs."""
    run = task._run
    await (run.enter() if isinstance(task, AsyncTask) else on_thread(lambda: finish(run.enter())))
    results: list[Any] = []
    while found := run.records.steps.pop(("step", name, len(results) + 1), None):
        results.append(run.records.result(found))
    return results


def record(task: Task[Any], name: str, occurrence: int, result: Any) -> None:
    """Store JSON as a step, and block. It saves finished work, so it also works in a step and past the budget."""
    run, sending = task._run, object()
    with run._changed:
        run._changed.wait_for(lambda: not run._gate)
        if task._is_halted or run._has_ended:
            return
        run._running.add(sending)
    fields = {"task": task.id, "fence": task.fence, "name": name, "occurrence": occurrence, "result": result}
    try:
        run._heard(task._client._send("queue/step", fields))
    except Refusal as refusal:
        raise run._explained(refusal, f"record step `{name}`") from None
    finally:
        run._leave(sending)


def on_thread(function: Callable[[], T]) -> asyncio.Future[T]:
    """Run a function on a new thread. In a pool, waiting steps could take all threads that their bodies need."""
    future: Future[T] = Future()
    future.set_running_or_notify_cancel()

    def run() -> None:
        try:
            future.set_result(function())
        except BaseException as error:
            future.set_exception(error)

    threading.Thread(target=contextvars.copy_context().run, args=(run,), name="synod-step", daemon=True).start()
    return asyncio.wrap_future(future)


async def ask(task: Task[Any], question: str, options: Sequence[str] = ()) -> Any:
    """Ask a person."""
    question = shortened(question, QUESTION_MAX)
    if isinstance(task, AsyncTask):
        return await task.ask(question, options)
    return await on_thread(lambda: task.ask(question, options))


async def denial(task: Task[Any], tool: str, arguments: str) -> str | None:
    """Ask whether a tool may be called. Return `None` for a yes, and otherwise a text for the model."""
    answer = await ask(task, f"Allow the call of {tool} with {arguments}?", ["yes", "no"])
    if answer is True or (isinstance(answer, str) and answer.strip().lower() == "yes"):
        return None
    return f"A person has denied this call. The answer was: {answer}"

"""The running task for a tool, which may be `def` while its worker is `async def`, or the reverse."""

from __future__ import annotations

import asyncio
import concurrent.futures
import inspect
import sys
from typing import Any
from weakref import WeakKeyDictionary, WeakSet

from .._replay.steps import StepError, Suspended, running
from .._replay.threads import caller, in_loop, on_new_thread
from .task import AsyncTask, Task

AWAITED = {"step", "checked_step", "spawn", "gather", "sleep", "receive", "ask", "now", "random", "version"}
AWAITED |= {"progress", "call_agent"}
_pending: WeakKeyDictionary[object, WeakSet[concurrent.futures.Future[Any]]] = WeakKeyDictionary()
"""The calls of each coroutine that may not have ended."""


def current_task() -> Any:
    """Return the task of the running function. Its calls are awaited in an `async def`, and block on a thread."""
    if not isinstance(task := running.get(), Task):
        raise StepError("no task is running; call `current_task` in code that the function of a worker has called")
    if not isinstance(task, AsyncTask):
        return _Awaiting(task, task) if sys._getframe(1).f_code.co_flags & inspect.CO_COROUTINE else task
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return _Blocking(task, task)
    return task


class _View:
    """A task, or its steps with options, for the other kind of function."""

    def __init__(self, task: Task[Any], inner: Any) -> None:
        self._task, self._inner = task, inner

    def __getattr__(self, name: str) -> Any:
        found = getattr(self._inner, name)
        if name == "with_options":
            return lambda **options: type(self)(self._task, found(**options))
        return (lambda *args, **named: self._call(lambda: found(*args, **named))) if name in AWAITED else found

    def _call(self, call: Any) -> Any:
        raise NotImplementedError


class _Awaiting(_View):
    def _call(self, call: Any) -> Any:
        own = asyncio.current_task() or self
        pending = _pending.setdefault(own, WeakSet())
        token = caller.set(own if all(one.done() for one in pending) else None)
        pending.add(future := on_new_thread(call))
        caller.reset(token)
        return asyncio.wrap_future(future)


class _Blocking(_View):
    @property
    def client(self) -> Any:
        return self._task._for_function

    def _call(self, call: Any) -> Any:
        if not (function := self._task._coroutine):
            raise Suspended(f"the function of task {self._task.id} has ended")
        try:
            return in_loop(call(), function.get_loop())
        except concurrent.futures.CancelledError:
            raise asyncio.CancelledError from None  # Frameworks would take the other for a failure of the tool.

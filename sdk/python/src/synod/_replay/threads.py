"""Drives the run of a function that blocks. Its branches are threads, which have no order.

Each thread carries out its own steps, and takes an outcome as soon as there is one.
One of the threads that wait talks to the node for all of them. No step begins while that may give the task back.
"""

from __future__ import annotations

import asyncio
import contextvars
import inspect
import threading
import time
import traceback
from collections.abc import Callable, Coroutine, Iterator, Sequence
from concurrent.futures import Future, wait
from contextlib import contextmanager
from types import FrameType
from typing import TYPE_CHECKING, Any, TypeVar

from .._transport.io import Blocking, finish
from .calls import before_suspension
from .machine import Need
from .run import STILL, Run
from .steps import Call, Fields, Key, Scope, Stage, StepError, Suspended
from .timeouts import await_late_steps, overdue
from .turns import LATE

if TYPE_CHECKING:
    from .._worker.task import Task

T = TypeVar("T")

LOOK = 0.1
"""How often a thread that waits next to running steps asks for news, in seconds."""
START = 0.001
"""How long threads that the function has just started get for their first calls."""

caller: contextvars.ContextVar[object] = contextvars.ContextVar("caller", default=None)
"""The coroutine for which this thread makes its next call. Its calls have an order, although their threads differ."""


class _AwaitedBy(threading.local):
    loop: object = None
    """The event loop that is blocked until this thread has done its work."""


awaited_by = _AwaitedBy()


def in_loop(work: Coroutine[Any, Any, T], loop: asyncio.AbstractEventLoop) -> T:
    """Run a call of a task in the event loop of its function, and block."""
    if awaited_by.loop is loop:
        work.close()
        raise StepError("cannot make a call below `invoke` in a node that is `async def`; await `ainvoke` there")
    return asyncio.run_coroutine_threadsafe(work, loop).result()


def for_future(function: Callable[[], T]) -> T:
    """Call a function. A future of asyncio takes no `StopIteration`, and would never end."""
    try:
        return function()
    except StopIteration as error:
        raise RuntimeError("the function raised StopIteration") from error


def on_new_thread(function: Callable[[], T]) -> Future[T]:
    """Run a function in the present context. In a pool, waiting steps could take all threads that others need."""
    future: Future[T] = Future()
    future.set_running_or_notify_cancel()

    def run() -> None:
        try:
            future.set_result(for_future(function))
        except BaseException as error:
            future.set_exception(error)

    threading.Thread(target=contextvars.copy_context().run, args=(run,), name="synod-step", daemon=True).start()
    return future


class ThreadedRun(Run):
    """The run of a `def` function. Its coroutines never suspend."""

    rule = f"{Run.rule}, and threads inside of a step need `contextvars.copy_context().run`"

    def __init__(self, task: Task[Any]) -> None:
        super().__init__(task)
        self._moved = self._due = 0.0
        """When the last call began or ended, and when the first wait ends."""
        self._news = 0
        self._callers: dict[object, object] = {}
        self._is_asking = False
        self._inputs_change = False
        self._has_own_branches = False
        """Whether the program has threads, and not only the framework of its agent."""

    @contextmanager
    def running_agent(self) -> Iterator[None]:
        self._has_own_branches |= bool(self.replay.agents) or self.task._interrupt._thread != threading.get_ident()
        with super().running_agent():
            yield

    def _count(self, scope: Scope, kind: str, name: str, input: int | None) -> Call:
        own = caller.get() or threading.get_ident()
        caller.set(None)
        # Threads come in another order in each run, so equal names are told apart only by their arguments.
        is_branch = own != self.task._interrupt._thread and kind in ("step", "child")
        is_checked = self.is_checked and not self.replay.is_adapted
        if is_branch and is_checked and self._callers.setdefault((scope, kind, name, input), own) != own:
            self.stop(f"threads call the {kind} `{name}` alike, and may swap its results; give each its own name")
        if is_branch and input is not None:
            self._await_owner(kind, name, input)
        call = self.replay.call_with(scope, kind, name, input)
        call.is_of_thread = is_branch and kind == "step" and not call.node and not self.replay.agents
        return call

    def _await_owner(self, kind: str, name: str, input: int) -> None:
        """Leave the next record to another thread, if it has other arguments and this call has none of its own."""
        scope, records = self.scope, self.records

        def is_for_other() -> bool:
            key = Key(scope.path, kind, name, scope.counts.get((kind, name), 0) + 1)
            if key not in records.by_key:
                return records.claims.get(key, input) != input
            return records.is_unclaimed(key) and records.by_key[key].get("input", input) != input

        if (scope.path, kind, name, input) not in records.by_input and not self._inputs_change:
            began = time.monotonic()
            while is_for_other() and not self.is_over and time.monotonic() < max(began, self._moved) + LATE:
                self.changed.wait(LOOK)
            self._inputs_change |= is_for_other()

    async def outcome(self, call: Call) -> Fields:
        replay = self.replay
        with self.lock:
            if self.task._interrupt._thread != threading.get_ident():
                self.has_branches = True
                self._has_own_branches |= not replay.agents
            self._moved = time.monotonic()
            replay.open(call)
            # The branches of a node get their time to ask for their records.
            while call.node and replay.skipped(call) and not self.is_over and time.monotonic() < self._moved + LATE:
                self.changed.wait(LOOK)
            if (call.node or not self._has_own_branches) and (skipped := replay.skipped(call)):
                self.report_skipped(call, skipped)
        try:
            while (record := self._wait(call)) is None:
                assert call.work
                await call.work()
            return record
        finally:
            with self.lock:
                replay.withdraw(call)
                replay.running.discard(call)
                self._moved = time.monotonic()
                self.changed.notify_all()

    def _wait(self, call: Call) -> Fields | None:
        """Return the record of a call, or `None` when it has begun."""
        replay = self.replay
        with self.lock:
            while True:
                self.check()
                if call.stage is Stage.WITHDRAWN or (call.scope.is_cut_off and not (call.terms and call.error)):
                    raise Suspended(f"the step around `{call.key.name}` has ended")
                if self._is_asking:
                    self.changed.wait(LOOK)
                elif call in replay.ready and not replay.ready[call][1].get("reopened"):
                    return replay.deliver(call)
                elif call in replay.ready or (call.work and self.may_begin(call)):
                    replay.begin(call)
                    return None
                else:
                    self._attend()

    def _attend(self) -> None:
        """Send what the machine needs, or wait for a change."""
        need = self.replay.need()
        left = self._moved + (STILL if self.has_branches else START) - time.monotonic()
        if need is Need.NOTHING or self.replay.ready or (need is not Need.WATCH and left > 0):
            self.changed.wait(left if left > 0 else LOOK)
        elif need is Need.WATCH and not self.replay.has_new_waits and time.monotonic() < self._due:
            if not self.changed.wait(LOOK) and not self._is_asking:
                self._unlocked(self._ask_for_news)
        elif need is Need.SUSPEND and before_suspension(self):
            self.changed.notify_all()
        else:
            if need is Need.SUSPEND:
                self.check_waits()
            if request := self.request(need):
                self._unlocked(lambda: self.send(request))
                self.answered(request)
                self._news = request.reply.get("news", 0)
                self._due = time.monotonic() + request.reply.get("left_ms", 1e15) / 1000

    def _ask_for_news(self) -> None:
        if not self.task._client.queue.steps(self.task.id, news=self._news).waiting:
            self._due = 0.0

    def _unlocked(self, send: Callable[[], None]) -> None:
        self._is_asking = True
        self.changed.release()
        try:
            send()
        finally:
            self.changed.acquire()
            self._is_asking = False
            self.changed.notify_all()

    async def apply(self, scope: Scope, function: Callable[[], Any], timeout: float | None, tries: int) -> Any:
        if timeout is not None:
            future = self.note_thread(scope, on_new_thread(function))
            if not any(wait([future], span).done for span in scope.spans(timeout * tries)):
                raise await overdue(self, scope, is_last=True)
            function = future.result
        if inspect.iscoroutine(value := function()):
            value.close()
            raise StepError(f"`{value.__name__}` is asynchronous; make the function of the worker `async def` too")
        return value

    async def write(self, send: Callable[[], Any]) -> Any:
        return await send()

    async def send_step(self, fields: str) -> Fields:
        recorder = self.task._recorder
        return (recorder and recorder.record(fields)) or self.task._client._send("queue/step", fields)

    async def blocking(self, function: Callable[[], T]) -> T:
        return function()

    def io(self) -> Blocking:
        return Blocking(self.task._client)

    def aside(self, call: Callable[[], Any]) -> None:
        finish(call())

    def drop(self, calls: Sequence[Call]) -> None:
        self.stir()

    def frames(self) -> Iterator[FrameType]:
        return (frame for frame, _ in traceback.walk_stack(inspect.currentframe()))

    def stir(self) -> None:
        with self.lock:
            self.changed.notify_all()

    def end(self, error: BaseException | None) -> None:
        with self.lock:
            self.close(error)
            self.changed.notify_all()
            # The next run would pay again for the steps of other threads.
            while self._is_asking or (self.replay.running and error is not None and not self.task.lost):
                self.changed.wait(LOOK)
        await_late_steps(self)
        super().end(error)

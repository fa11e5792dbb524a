"""One run of a task's function: its steps, and the waits that end it.

    step ─┬─ recorded ─▶ its result
          └─ new ─▶ running ─▶ recorded
    wait ─┬─ ended ─▶ its outcome
          └─ open ─▶ no step runs, no branch moves ─▶ suspend ─┬─ leased ─▶ read the outcomes, go on
                                                               └─ waiting ─▶ Suspended

No step begins while a request that may give the task back is on its way.
The calls are written once, as coroutines: those of `Run` block, those of `AsyncRun` need an event loop.
A task makes its run on first use, so plain tasks do not pay for it.
"""

from __future__ import annotations

import asyncio
import contextvars
import functools
import inspect
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future
from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING, Any, NoReturn

from .._errors import Refusal, UnknownError, is_final
from .._record import encoded
from .._transport.io import Blocking, Native
from .._transport.lease import LeaseLostError
from .._values.types import Shapes, read_returned, sendable
from ..verbs.errors import StaleError
from .order import Order
from .output import Output
from .steps import Child, Fields, Key, Records, Running, StepError, Suspended, current, moment

if TYPE_CHECKING:
    from .._worker.task import Task

NAME_MAX = 200
"""The longest name of a step, in bytes."""
WAITS_MAX = 100
CHILDREN_MAX = 10_000
"""The most waits in one `suspend`, and the most children in them. The others are sent when these have ended."""
STILL = 0.001
STILL_BRANCHES = 0.05
"""How long a function must not move before its task is given back, in seconds: without and with parallel branches."""
HOPS = 32
"""How many turns the event loop gets in addition."""
LOOK = 0.1
"""How often a thread that waits for steps looks whether the lease is lost, in seconds."""


class Run:
    """The steps of a function that blocks. Its threads are its branches."""

    def __init__(self, task: Task[Any]) -> None:
        self._task, claimed = task, task._claimed
        self.records = Records(task.id)
        self.output = Output(self._emit, claimed.emitted or 0)
        self._is_loaded, self._loading = not claimed.steps, threading.Lock()
        self._changed = threading.Condition()
        self._occurrences: Counter[tuple[str, str]] = Counter()
        self._running: set[object] = set()
        """Steps, spawns, and waits that have ended but not returned."""
        self._moves = 0
        self._waits: dict[Future[None], Fields | None] = {}
        """`None` waits for the release of the task."""
        self._gate: Future[None] | None = None
        """Pending while the task is being given back."""
        self._has_thread = self._has_branches = self._must_stop = self._has_ended = False

    async def _blocking(self, function: Callable[[], None]) -> None:
        function()

    async def _until(self, future: Future[None]) -> None:
        future.result()

    async def _call(self, function: Callable[..., Any], args: Sequence[Any], kwargs: Fields) -> Any:
        value = function(*args, **kwargs)
        if inspect.iscoroutine(value):
            value.close()
            raise StepError(f"{function!r} is asynchronous; make the function of the worker `async def` too")
        return value

    async def _send(self, step: Running, fields: Fields) -> Fields:
        recorder = self._task._recorder
        return (recorder and recorder.record(fields)) or self._task._client._send("queue/step", fields)

    def _io(self) -> Blocking:
        return Blocking(self._task._client)

    def _is_branch(self) -> bool:
        return self._task._interrupt._thread != threading.get_ident()

    def _let_branches_move(self) -> None:
        time.sleep(STILL_BRANCHES if self._has_branches else STILL)

    async def _in_order(self, recorded: Fields | None) -> None:
        """Wait until other branches have the outcomes that ended earlier. Threads have no such order."""

    async def halt(self) -> NoReturn:
        """End the function, because its task was given back."""
        raise Suspended(f"task {self._task.id} waits")

    def refuse_in_step(self, what: str) -> None:
        """A replay skips the function of a step, with all calls in it."""
        if step := self._task._step():
            raise StepError(f"cannot use {what} inside of step `{step.name}`; call it before or after that step")

    def key(self, kind: str, name: str) -> Key:
        """Count a call."""
        self.refuse_in_step(f"the {kind} `{name}`")
        if not isinstance(name, str) or not 0 < len(name.encode()) <= NAME_MAX:
            raise StepError(f"the name of a {kind} is a text of 1 to {NAME_MAX} bytes, not {name!r:.60}")
        with self._changed:
            self._moves += 1
            self._occurrences[kind, name] += 1
            return kind, name, self._occurrences[kind, name]

    async def enter(self) -> None:
        """Begin any call: read the recorded steps, once."""
        self._has_branches = self._has_branches or self._is_branch()
        if self._task._is_halted:
            await self.halt()
        if not self._is_loaded:
            await self._load()

    async def _load(self) -> None:
        await self._blocking(self._read_all)

    def _read_all(self) -> None:
        with self._loading:
            if not self._is_loaded:
                self._running.add(self._loading)
                try:
                    self.records.read(self._task._client)
                finally:
                    self._leave(self._loading)
                self._is_loaded = True

    async def _check(self) -> None:
        if self._task._is_halted or self._has_ended:
            await self.halt()
        if self._task.lost:
            raise LeaseLostError(self._task._interrupt.why)

    async def _begin(self, what: object) -> None:
        """Count something as running, if the task may go on."""
        while True:
            with self._changed:
                gate, task = self._gate, self._task
                if not (gate or task._is_halted or self._has_ended or task.lost or self._must_stop or task.stop):
                    self._running.add(what)
                    return
            await (self._until(gate) if gate else self._wait(None))

    def _leave(self, what: object) -> None:
        with self._changed:
            self._running.discard(what)
            self._moves += 1
            self._changed.notify_all()

    def _heard(self, reply: Fields) -> None:
        if stop := reply.get("stop"):
            self._must_stop = True
            self._task._heard(stop)

    def _explained(self, refusal: Refusal, what: str) -> Exception:
        if isinstance(refusal, StaleError):
            self._task.lost, self._task._interrupt.why = True, refusal.detail
            return LeaseLostError(refusal.detail)
        return StepError(f"cannot {what}: {refusal}") if is_final(refusal) else refusal

    def _emit(self, chunks: list[Fields]) -> None:
        task = self._task
        try:
            self._heard(task._client._send("queue/emit", {"task": task.id, "fence": task.fence, "chunks": chunks}))
        except Refusal as refusal:
            raise self._explained(refusal, "emit output") from None

    async def _flush(self) -> None:
        if self.output.needs_flush:
            await self._blocking(self.output.flush)

    async def step(
        self, key: Key, digest: str | None, function: Callable[..., Any], args: Sequence[Any], kwargs: Fields
    ) -> Any:
        """Return the recorded result, or call the function and record its result."""
        await self.enter()
        if key not in self.records.steps:
            await self._begin(step := Running(self._task, *key[1:]))
            try:
                token, began = current.set(step), time.monotonic()
                try:
                    value = await self._call(function, args, kwargs)
                finally:
                    current.reset(token)
                value = sendable(value, f"the result of step `{step.name}`")
                if await self._record(step, value, digest, time.monotonic() - began):
                    return read_returned(function, value, f"step `{step.name}`")
                only = {"name": step.name, "occurrence": step.occurrence}
                await self._blocking(lambda: self.records.read(self._task._client, **only))
            finally:
                self._task._adopt_usage(step)
                self._leave(step)
        recorded = self.records.steps.pop(key)
        await self._in_order(recorded)
        if digest and recorded.get("digest", digest) != digest:
            raise StepError(f"step `{key[1]}` was recorded with another input; {self.records.advice(recorded)}")
        return read_returned(function, self.records.result(recorded), f"step `{key[1]}`")

    async def _record(self, step: Running, value: Any, digest: str | None, seconds: float) -> bool:
        """Send a result. False if the node has an earlier one."""
        await self._flush()
        task = self._task
        fields = {"task": task.id, "fence": task.fence, "name": step.name, "occurrence": step.occurrence}
        usage = task._take_usage(step)
        more = {"result": value, "usage": usage or None, "digest": digest, "took_ms": int(seconds * 1000) or None}
        fields.update(encoded({name: own for name, own in more.items() if own is not None}))
        try:
            reply = await self._send(step, fields)
        except Exception as error:
            if not isinstance(error, UnknownError):  # Otherwise it may be counted.
                task._count(usage)
            if isinstance(error, Refusal):
                raise self._explained(error, f"record step `{step.name}`") from None
            raise
        self._heard(reply)
        return not reply.get("existing")

    def keep_usage(self) -> None:
        """Give the usage of running steps to the task, because they will not be recorded."""
        for step in self._running.copy():
            if isinstance(step, Running):
                self._task._adopt_usage(step)

    async def spawn(self, key: Key, queue: str, shapes: Shapes, body: Any, terms: Fields) -> Child[Any]:
        """Return the recorded child, or push it."""
        await self.enter()
        if recorded := self.records.steps.get(key):
            return Child(recorded["child"], key[1], shapes.result)
        body, task = shapes.write_body(body), self._task
        await self._begin(key)
        try:
            await self._flush()
            pushed = await self._io().queue.push(queue, body, step=key[1], occurrence=key[2], fence=task.fence, **terms)
        except Refusal as refusal:
            if isinstance(refusal, StaleError):
                raise self._explained(refusal, "spawn") from None
            raise
        finally:
            self._leave(key)
        return Child(pushed.task, key[1], shapes.result)

    async def gather(self, children: Sequence[Child[Any]], return_exceptions: bool) -> list[Any]:
        """Wait for children."""
        await self.enter()
        while awaited := self.records.awaited(children, needs_all=return_exceptions):
            await self._wait({"children": awaited[:CHILDREN_MAX], "all": return_exceptions})
        await self._in_order(self.records.deciding(children, needs_all=return_exceptions))
        return self.records.outcomes(children, return_exceptions=return_exceptions)

    async def wait_for(self, key: Key, for_ms: int | None) -> Any:
        """Wait for the end of a sleep, or for a signal."""
        await self.enter()
        kind, name, occurrence = key
        while not (step := self.records.ended(key)):
            await self._wait({kind: name, "occurrence": occurrence, **({} if for_ms is None else {"for_ms": for_ms})})
        await self._in_order(step)
        if step["state"] == "timed_out":
            raise TimeoutError(f"task {self._task.id} got no signal `{name}` in time")
        return self.records.result(step)

    async def _wait(self, wait: Fields | None) -> None:
        await self._check()
        future = _pending()
        with self._changed:
            self._waits[future] = wait
            self._moves += 1
            if not self._has_thread:
                threading.Thread(target=self._attend, name="synod-waits", daemon=True).start()
                self._has_thread = True
        try:
            await self._until(future)
        finally:
            with self._changed:
                self._waits.pop(future, None)
                self._leave(future)
        await self._check()

    @contextmanager
    def still(self) -> Iterator[None]:
        """Wait until no step runs and no branch moves. In the block, no step begins."""
        while True:
            with self._changed:
                self._wait_for_steps()
                moves = self._moves
            self._let_branches_move()
            with self._changed:
                if not self._gate and (self._task.lost or (moves == self._moves and not self._running)):
                    gate = self._gate = _pending()
                    break
        try:
            yield
        finally:
            with self._changed:
                self._gate = None
                self._changed.notify_all()
            gate.set_result(None)

    def _wait_for_steps(self) -> None:
        while self._gate or (self._running and not self._task.lost):
            self._changed.wait(LOOK)

    def _attend(self) -> None:
        """Send the waits of all branches, until none is left."""
        task = self._task
        while True:
            with self.still():
                with self._changed:
                    is_over = task._is_halted or task.lost or self._has_ended
                    waits = dict(self._waits)
                    if is_over or not waits:
                        self._has_thread = False
                        self._wake(list(waits))
                        return
                if task._open is None:
                    with task._giving_back():
                        self._give_back(waits)
                    if task._is_halted:
                        self._wake(list(waits))
            task._park()  # A question goes first: a person needs time too.

    def _wake(self, futures: Sequence[Future[None]]) -> None:
        with self._changed:
            for future in futures:
                if future in self._waits:
                    del self._waits[future]
                    if not self._task._is_halted:
                        self._running.add(future)
                    future.set_result(None)

    def _give_back(self, waits: dict[Future[None], Fields | None]) -> None:
        task = self._task
        self.output.flush()
        if None in waits.values():
            with task._put_aside() as txn:
                txn.queue.release(task.id, task.fence)
            task._is_halted = True
            return
        sent: dict[Future[None], Any] = {}
        room = CHILDREN_MAX
        for future, wait in waits.items():
            if wait and len(sent) < WAITS_MAX and (children := len(wait.get("children", ()))) <= room:
                sent[future], room = wait, room - children
        with task._put_aside() as txn:
            reply = txn.queue.suspend(task.id, task.fence, list(sent.values()))
        if reply.state != "leased":
            task._is_halted = True
            return
        self.records.read(task._client, after=reply.after or 0)
        futures = list(sent)
        self._wake([futures[n] for n in reply.over])

    def close(self) -> bool:
        """Let nothing more begin, because the function has ended. Return whether `end` can block."""
        with self._changed:
            self._has_ended = True
            return bool(self._running or self._gate or self.output.needs_flush)

    def end(self, *, has_returned: bool) -> None:
        """Send the rest of the output. After an exception, let the steps of other branches record first."""
        self.close()
        with self._changed:
            while self._gate or (self._running and not has_returned and not self._task.lost):
                self._changed.wait(LOOK)
        self.keep_usage()
        if not self._task._is_halted and not self._task.lost:
            with suppress(LeaseLostError if has_returned else Exception):
                self.output.flush()


class AsyncRun(Run):
    """The steps of a coroutine. The tasks of its event loop are its branches."""

    def __init__(self, task: Task[Any]) -> None:
        super().__init__(task)
        self._loop: asyncio.AbstractEventLoop | None = None
        self._turn, self._order = asyncio.Lock(), Order()
        self._is_cancelled = False

    async def _blocking(self, function: Callable[[], None]) -> None:
        await asyncio.get_running_loop().run_in_executor(self._task._async_client._threads, function)

    async def _until(self, future: Future[None]) -> None:
        await asyncio.wrap_future(future)

    async def _call(self, function: Callable[..., Any], args: Sequence[Any], kwargs: Fields) -> Any:
        if inspect.iscoroutinefunction(function):
            return await function(*args, **kwargs)
        call = functools.partial(contextvars.copy_context().run, function, *args, **kwargs)
        value = await asyncio.get_running_loop().run_in_executor(self._task._async_client._threads, call)
        return await value if inspect.isawaitable(value) else value

    async def _send(self, step: Running, fields: Fields) -> Fields:
        recorder = self._task._recorder
        try:
            reply = recorder and await recorder.record_async(fields)
            return reply or await self._task._client._send_async("queue/step", fields)
        except asyncio.CancelledError:
            # The result is paid for, and the node takes it only once.
            self._running.add(again := object())
            self._task._async_client._threads.submit(self._send_again, again, fields)
            raise

    def _send_again(self, again: object, fields: Fields) -> None:
        try:
            self._heard(self._task._client._send("queue/step", fields))
        except Refusal:
            self._task._count(fields.get("usage", {}))
        finally:
            self._leave(again)

    def _io(self) -> Blocking:
        return Native(self._task._client)

    def _is_branch(self) -> bool:
        return self._task._coroutine is not asyncio.current_task()

    async def _in_order(self, recorded: Fields | None) -> None:
        if recorded and self._is_branch():
            self._running.add(turn := object())
            try:
                await self._order.turn(moment(recorded))
            finally:
                self._leave(turn)

    async def enter(self) -> None:
        self._loop = asyncio.get_running_loop()
        await super().enter()

    async def _load(self) -> None:
        async with self._turn:  # Branches keep their order.
            if not self._is_loaded:
                await super()._load()

    def _let_branches_move(self) -> None:
        super()._let_branches_move()
        if (loop := self._loop) is None:
            return
        done = threading.Event()

        def hop(left: int) -> None:
            if left:
                loop.call_soon(hop, left - 1)
            else:
                done.set()

        with suppress(RuntimeError):  # The loop is closed.
            loop.call_soon_threadsafe(hop, HOPS)
            while not done.wait(LOOK) and loop.is_running():
                pass

    async def halt(self) -> NoReturn:
        whole = self._task._coroutine
        if whole is asyncio.current_task():
            await super().halt()
        # `gather` can turn an exception of a branch into a result, but not the cancellation of the whole function.
        if whole and not self._is_cancelled:
            self._is_cancelled = whole.cancel()
        await asyncio.sleep(0)
        raise asyncio.CancelledError


def _pending() -> Future[None]:
    """Return a future that a cancelled branch cannot cancel."""
    future: Future[None] = Future()
    future.set_running_or_notify_cancel()
    return future

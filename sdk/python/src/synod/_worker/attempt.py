"""One call of a worker's function, and what follows from its end.

function ─┬─ returns ───────────────▶ a result, encoded at once; one that cannot be stored is a fatal failure
          ├─ raises an exception ───▶ a failure: the work is tried again later
          ├─ RateLimitedError ──────▶ the task is released, and its key held back
          ├─ Suspended ─────────────▶ nothing: the task is parked, suspended or released already
          └─ the lease is lost ─────▶ it is interrupted or cancelled; its usage is reported
"""

from __future__ import annotations

import asyncio
import functools
import inspect
import threading
import time
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import nullcontext, suppress
from dataclasses import dataclass
from queue import SimpleQueue
from types import AsyncGeneratorType, CoroutineType, GeneratorType
from typing import Any

from .._client.blocking import Client
from .._errors import FatalError, Fault, OutageError, RateLimitedError, Refusal, SynodError
from .._meter.libraries import install
from .._meter.place import Settings
from .._replay.run import is_cancel
from .._replay.sets import order_asyncio
from .._replay.steps import RejectedError, Suspended, running
from .._replay.timeouts import LINGER
from .._transport import trace as _trace
from .._transport.http import log
from .._transport.lease import LeaseLostError
from .._values.json import encode
from .._values.providers import verdict
from .._values.reason import members, reason
from .._values.types import Shapes
from ..verbs.auction import AttendAsk
from ..verbs.errors import StaleError
from .forms import AWAITS_CALLS, PASSES_WORK, either, outline
from .held import Message
from .sources import Command, Failure, Market, Office, Source, Tasks
from .task import Held, Job, Task

LOOK = 0.05
"""How often a leader that waits for its next run looks whether the worker stops, in seconds."""


@dataclass(eq=False, slots=True)
class Result:
    """How a function has ended: with the command that hands in its result, or without a verb and with an error."""

    held: Held
    verb: str = ""
    fields: str = ""
    usage: Any = None
    error: BaseException | None = None
    is_plain: bool = False
    """Whether it can share a request with others."""


class _Stray(Held[None]):
    """Stands for the work of a model call that has none."""

    _kind = "call"


class Attempts:
    """Calls the function of a worker: a coroutine function in the event loop, any other on threads."""

    def __init__(self, source: Source, function: Callable[[Any], Any], shapes: Shapes, *, is_async: bool) -> None:
        self._source, self._function, self._shapes = source, function, shapes
        self.is_async = is_async
        """Whether the function gets the objects for coroutines."""
        self.is_stopping = False
        self._is_coroutine = inspect.iscoroutinefunction(function)
        self._is_open = is_async and not self._is_coroutine and not AWAITS_CALLS.search(outline(function))
        """Whether it may call its client in both ways."""
        self._blocks = self._is_open and not PASSES_WORK.search(outline(function))
        """Whether it gets the objects for coroutines only once it has returned something to await."""
        self._coroutines: set[asyncio.Task[None]] = set()
        self.lingering: set[asyncio.Task[None]] = set()
        """What waits for the running steps of lost tasks."""
        self._inbox: SimpleQueue[Held | None] = SimpleQueue()
        self._outbox: deque[tuple[Held, Any, Result | None]] = deque()
        self._threads = self._busy = 0
        self._is_signalled = False

    def connect(self, loop: asyncio.AbstractEventLoop, ended: Callable[[Result], None]) -> None:
        """Name the event loop, and what takes each result in it."""
        self._loop, self._ended = loop, ended
        if isinstance(self._source, Tasks):
            order_asyncio()
            if Settings.has_adapter:
                install(imports=False)

    def start(self, held: Held) -> None:
        """Call the function. There are as many threads as calls have run at the same time."""
        if Settings.is_on:
            Settings.stray = functools.partial(_Stray, held._agent, 0, 0, None, 1)
        if self.is_stopping:
            held._is_stopping = True
        if self._is_coroutine:
            self._spawn(held, None)
            return
        self._busy += 1
        if self._busy > self._threads:
            self._threads += 1
            threading.Thread(target=self._thread, name="synod-slot", daemon=True).start()
        self._inbox.put(held)

    def close(self) -> None:
        """End the threads, once their functions have ended."""
        for _ in range(self._threads):
            self._inbox.put(None)

    def lose(self, held: Held, why: str) -> None:
        """Interrupt the function, from any thread."""
        held.lost = True
        held._interrupt.lost(why)
        with suppress(RuntimeError):  # The loop is closed.
            self._loop.call_soon_threadsafe(lambda: held._coroutine and held._coroutine.cancel())

    def _spawn(self, held: Held, begun: Any) -> None:
        self._coroutines.add(task := self._loop.create_task(self._await(held, begun)))
        task.add_done_callback(self._coroutines.discard)

    def _call(self, held: Held) -> Any:
        if held.lost:
            raise LeaseLostError(held._interrupt.why)
        if held._is_redacted:
            raise FatalError("its body was redacted; send the work again")
        if self._shapes.is_typed:
            held.body = self._shapes.read_body(held.body)
        return self._function(held)

    def _pauses(self) -> Iterator[float]:
        """Give short pauses until the next run of a leader's job; none if there is no next run."""
        every = self._source.every if isinstance(self._source, Office) else None
        end = time.monotonic() + (every or 0)
        while every and not self.is_stopping and (left := end - time.monotonic()) > 0:
            yield min(left, LOOK)

    def _repeats(self) -> bool:
        return isinstance(self._source, Office) and self._source.every is not None and not self.is_stopping

    def _thread(self) -> None:
        while (held := self._inbox.get()) is not None:
            self._outbox.append((held, *self._block(held)))
            if not self._is_signalled:
                self._is_signalled = True
                with suppress(RuntimeError):  # The loop is closed.
                    self._loop.call_soon_threadsafe(self._collect)

    def _collect(self) -> None:
        self._is_signalled = False
        while self._outbox:
            held, begun, result = self._outbox.popleft()
            self._busy -= 1
            if result is None:
                self._spawn(held, begun)
            else:
                self._ended(result)

    def _block(self, held: Held) -> tuple[Any, Result | None]:
        """Run a function on this thread. Return how it has ended, or what it has left to be awaited."""
        running.set(held)
        value, error, kind = None, None, type(held)
        if self._is_open:
            held._either, held._is_passed_on = either(held), not self._blocks
        if self._blocks:
            held.__class__ = kind.__bases__[-1]  # Each class for coroutines extends the one that blocks.
        try:
            with held._interrupt:
                if held._needs_run:
                    held._prepare()
                while True:
                    with _trace.processing(held, self._source.name):
                        value = self._call(held)
                        if self.is_async and inspect.isawaitable(value):
                            held.__class__, held._either, held._is_passed_on = kind, None, True
                            if self._blocks and held.__dict__.pop("_run", None):
                                held._prepare()
                            return value, None
                        value = _whole(held, value)
                    for pause in self._pauses():
                        time.sleep(pause)
                    if not self._repeats():
                        break
        except BaseException as raised:  # Also `sys.exit()`: one task must not end the worker.
            error = raised
        return None, self._result(held, value, error)

    async def _await(self, held: Held, begun: Any) -> None:
        running.set(held)
        value, error, held._coroutine = None, None, asyncio.current_task()
        try:
            if held._needs_run and not begun:
                await self._loop.run_in_executor(held._async_client._threads, held._prepare)
            while True:
                with _trace.processing(held, self._source.name):
                    value, begun = _whole(held, await (begun or self._call(held))), None
                for pause in self._pauses():
                    await asyncio.sleep(pause)
                if not self._repeats():
                    break
            if isinstance(held, Task) and not ((run := held.__dict__.get("_run")) and run.has_branches):
                await asyncio.sleep(0)  # What it has given to `create_task` makes its first call, and is reported.
        except BaseException as raised:
            error = raised
        held._coroutine = None
        if run := held.__dict__.get("_run"):
            await run.settle(error)
        if run and (run.last_words or run.paid_in or run.output.needs_flush or run.is_at_work):
            self._ended(await self._loop.run_in_executor(held._async_client._threads, self._result, held, value, error))
        else:
            self._ended(self._result(held, value, error))

    def _result(self, held: Held, value: Any, error: BaseException | None) -> Result:
        try:
            held._end(error)
        except BaseException as asked:
            error = asked
        held._has_ended, held._has_returned, purse = True, error is None, held.__dict__.get("_purse")
        if error is not None:
            if purse and purse.stale and not held.lost:
                held.lost, held._interrupt.why = True, purse.stale
            return Result(held, error=error)
        if purse and purse.reports.end():
            purse.report_unknown(
                "a model without a price was called, and no cost reported; use `synod.meter(prices=…)`"
            )
        source = self._source
        try:
            value = self._shapes.write_result(value)
            with held._report() if held._usage and source.takes_usage else nullcontext() as usage:
                verb, fields = source.finish(held, value, usage)
                text = encode(fields)
                text.encode()  # It may have a lone surrogate.
        except Exception as unstorable:
            held._final = unstorable
            return Result(held, error=unstorable)
        # The event of a result has the trace of its request, and only a queue counts usage for each of a batch.
        is_plain = (
            not getattr(held, "trace", None)
            and not isinstance(source, (Market, Office))
            and "restart_unread" not in fields
        )
        return Result(
            held, verb, text, usage, None, is_plain and (isinstance(source, Tasks) or not (usage or held._usage))
        )

    async def report(self, held: Held, error: BaseException | None, *, is_released: bool) -> None:
        """Report work that has ended with an exception."""
        assert error is not None
        if isinstance(error, Suspended) and held._is_halted:
            log.info("task %s waits%s", held.id, " for a person" if held._is_parked else "")
        elif held.lost:
            log.warning("%s %s was lost: %s", held._kind, held.id, held._interrupt.why)
            if not is_released:  # Otherwise it must not fail.
                await self._send(held, Failure("the lease was lost"), is_late=True)
                await self.free_keys(held)
        elif isinstance(error, RejectedError):
            log.info("task %s is rejected: %s", held.id, error)
            await self._send(held, Failure(str(error), steps={**held._causes(error), "reject": True}), is_late=False)
        elif (
            isinstance(held, Task) and isinstance(limit := verdict(error), RateLimitedError) and held._has_tries(error)
        ):
            log.warning("task %s is held back for %g s: %s", held.id, limit.retry_ms / 1000, limit)
            await self._throttle(held, limit, held._causes(error).get("causes"))
        elif _ends_cancel(held, error):
            log.info("task %s has handled its cancel", held.id)
            try:
                with held._report() as usage:  # The node ends it as cancelled.
                    await held._client._send_async("queue/finish", self._source.finish(held, None, usage)[1])
            except SynodError as refused:
                await self._after_refusal(held, refused)
        else:
            log.warning("%s %s failed", held._kind, held.id, exc_info=_own(error))
            await self._send(held, failure := _failure(held, error), is_late=False)
            if failure.steps and failure.steps.get("causes"):
                with suppress(SynodError):
                    if remedy := (await held._client._send_async("queue/why", {"task": held.id})).get("remedy"):
                        log.warning("task %s is dead: %s", held.id, remedy)

    async def _throttle(self, task: Task, error: RateLimitedError, causes: Any) -> None:
        try:
            txn = task._client.txn()
            with task._report() as usage:
                task._note_usage(txn, usage)
                txn.queue.throttle(task.id, task.fence, error.retry_ms, reason=str(error)[:200], causes=causes)
                await txn._send_async("txn", {"commands": txn._commands})
        except SynodError as refused:
            log.warning("task %s: %s", task.id, refused)
            await self._after_refusal(task, refused)

    async def _send(self, held: Held, failure: Failure, *, is_late: bool) -> None:
        """Report a failure. For a lost lease the node refuses it, but counts its usage once."""
        source = self._source
        try:
            if source.takes_usage:
                with held._report() as usage, suppress(*[StaleError] * is_late):
                    if usage or not is_late:
                        verb, fields = source.fail(held, failure, usage)
                        await held._client._send_async(f"{source.machine}/{verb}", fields)
            elif not is_late:
                verb, fields = source.fail(held, failure, None)
                await held._client._send_async(f"{source.machine}/{verb}", fields)
        except Refusal as refusal:
            log.warning("%s %s: %s", held._kind, held.id, refusal)
            await self._after_refusal(held, refusal)
        except Fault as fault:
            log.warning("cannot report the end of %s %s: %s", held._kind, held.id, fault)
        await self.spend(held)

    async def _after_refusal(self, held: Held, error: SynodError) -> None:
        if isinstance(error, StaleError):
            await self.free_keys(held)

    async def free_keys(self, held: Held) -> None:
        """Tell the node when nothing of a lost task runs any more. Its exclusive keys wait for that."""
        run, end = held.__dict__.get("_run"), time.monotonic() + LINGER

        async def send() -> None:
            while run and run.is_at_work and time.monotonic() < end:
                await asyncio.sleep(LOOK)
            with suppress(SynodError):
                await held._client._send_async(
                    "queue/release_all", {"leases": [{"task": held.id, "fence": held.fence}]}
                )

        if run and run.is_at_work:  # The slot does not wait for its steps.
            self.lingering.add(task := self._loop.create_task(send()))
            task.add_done_callback(self.lingering.discard)
        elif isinstance(held, Task):
            await send()

    async def spend(self, held: Held) -> None:
        """Report the usage of work whose commands take none."""
        if not self._source.takes_usage and held._usage:
            with suppress(SynodError), held._report() as usage:
                if usage:
                    await held._client._send_async("fleet/spend", {"usage": usage})

    async def bid(self, call: dict[str, Any], *, is_free: bool) -> Command:
        """Answer a call for bids."""
        assert isinstance(self._source, Market)
        bid, ask, number = self._source.bid, AttendAsk(call), {"auction": call["auction"]}
        if not is_free:
            return "decline", {**number, "reason": "all its slots are busy"}
        try:
            if self._shapes.is_typed:
                ask.task = self._shapes.read_body(ask.task)
            cost = await bid(ask) if inspect.iscoroutinefunction(bid) else await asyncio.to_thread(bid, ask)
            if cost is None:
                return "decline", number
            if not (cost == 0 or 1 <= cost < 2**53):
                raise ValueError(f"a bid is 0 or at least 1, not {cost!r}; count in smaller units with `synod.Scale`")
        except Exception as error:
            log.warning("cannot bid in auction %s", ask.auction, exc_info=_own(error))
            return "decline", {**number, "reason": reason(error)}
        exact = round(float(cost), 6)
        return "bid", {**number, "cost": int(exact) if exact.is_integer() else exact}


def release(source: Source, held: Held, client: Client) -> None:
    """Give work back. A task keeps its usage."""
    held._client = client
    if isinstance(held, Task):
        if "_run" in held.__dict__:
            held._run.keep_usage()
        try:
            with held._put_aside() as txn:
                txn.queue.release(held.id, held.fence)
            return
        except StaleError:
            command = None
    else:
        command = source.release(held)
        with suppress(StaleError):
            client.call(source.machine, *command)
    with held._report() as usage, suppress(StaleError):
        if usage and command is None:
            client.call(source.machine, *source.fail(held, Failure("the lease was lost"), usage))
        elif usage:
            client.fleet.spend(usage)


def _whole(held: Held, value: Any) -> Any:
    """An exception of a generator is one of the function. Nothing else would notice an unused one for a message."""
    if isinstance(held, Message) and isinstance(value, (AsyncGeneratorType, CoroutineType, GeneratorType)):
        raise FatalError(
            f"the function has returned `{value.__name__}` without running it; add `await`, or remove `yield`"
        )
    return list(value) if isinstance(held, Job) and held._is_fan_out and isinstance(value, Iterator) else value


def _failure(held: Held, error: BaseException) -> Failure:
    kind, more = verdict(error), held._causes(error)
    is_fatal = error is held._final or any(isinstance(member, FatalError) for member in (kind, *members(error)))
    if isinstance(kind, OutageError) and isinstance(held, Task):
        more.update(outage=True, retry_ms=kind.retry_ms)
    is_result = error is held._final and not held._is_halted
    text = reason(error, f"cannot store the result, so the {held._kind} is not tried again" if is_result else "")
    return Failure(text, is_fatal, kind.retry_ms if isinstance(kind, RateLimitedError) else None, more)


def _ends_cancel(held: Held, error: BaseException) -> bool:
    """Whether an error passes the cancel on. A batch may add the failures from before the cancel."""
    others = [one for one in members(error) if not is_cancel(one)]
    return len(others) < len(members(error)) and held._has_cancel_after(others)


def _own(error: BaseException) -> BaseException:
    """Remove the frames of this module from the traceback."""
    trace = error.__traceback__
    while trace and trace.tb_next and trace.tb_frame.f_code.co_filename == __file__:
        trace = trace.tb_next
    return error.with_traceback(trace)

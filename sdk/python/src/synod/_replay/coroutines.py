"""Drives the run of a coroutine, whose branches get their outcomes one at a time.

    a call, a reply ─▶ tick ─┬─ the program has scheduled a callback since ─▶ tick again
                             └─ it is at rest ─▶ deliver one outcome · begin new steps · ask the node

The event loop tells the run of each callback that its program schedules; the function of a plain step does not count.
Nothing is delivered while a request is on its way, so the run knows all lower numbers.
Until its first branch, a new step has no other call to be ordered with: it begins and is delivered without a tick.
"""

from __future__ import annotations

import asyncio
import contextvars
import inspect
import math
from collections.abc import Callable, Coroutine, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from types import FrameType
from typing import TYPE_CHECKING, Any, NoReturn, TypeVar

from .._errors import SynodError
from .._transport.io import Blocking, Native
from .._values.json import encode
from .calls import before_suspension
from .cleanups import awaiting
from .machine import Need, Phase
from .records import is_forced, withdrawal_of
from .run import STILL, Request, Run
from .steps import Call, Fields, Scope, Stage, current, running
from .threads import for_future
from .timeouts import LINGER, await_late_steps, noted, overdue

if TYPE_CHECKING:
    from .._worker.task import Task

T = TypeVar("T")

SPIN_MAX = 5.0
TURNS_MAX = 1_000
"""A program that has not come to rest after this many seconds and turns of the loop loses its order."""
STREAK_MAX = 200
"""After this many replayed calls, other tasks get a turn of the loop."""
LATE = 1.0
"""How long a replay waits for a branch that is behind its records, in seconds."""
POLL_MS = 20_000
WAIT_COST = 0.0002
"""The pause after a request next to running steps, for each of its waits."""
TIMEOUTS = ("_on_timeout", "_release_waiter", "_timeout")
"""The callbacks of the timeouts of asyncio and anyio."""


def _run_of(context: contextvars.Context | None) -> OrderedRun | None:
    """Return the run whose program has this context."""
    held = running.get() if context is None else context.get(running)
    if held is None or type(run := held.__dict__.get("_run")) is not OrderedRun:
        return None
    step = current.get() if context is None else context.get(current)
    return run if step is None or step.has_calls else None


def _watch(loop: Any) -> None:
    """Let a loop tell runs of their callbacks, timers and threads."""
    if "call_soon" in vars(loop):
        return
    soon, at, elsewhere = loop.call_soon, loop.call_at, loop.run_in_executor

    def call_soon(callback: Any, *args: Any, context: Any = None) -> Any:
        if run := _run_of(context):
            run.has_moved = True
        return soon(callback, *args, context=context)

    def call_at(when: float, callback: Any, *args: Any, context: Any = None) -> Any:
        timer = at(when, callback, *args, context=context)
        if run := _run_of(context):
            run.has_timers = True
            if getattr(callback, "__name__", "") in TIMEOUTS:
                run.timeouts = [*(one for one in run.timeouts[-100:] if not one.cancelled()), timer]
        return timer

    def run_in_executor(executor: Any, func: Any, *args: Any) -> Any:
        return elsewhere(executor, noted(func) if executor is None else func, *args)

    loop.call_soon, loop.call_at, loop.run_in_executor = call_soon, call_at, run_in_executor


@dataclass(slots=True)
class _Waiter:
    """The branch that awaits a call."""

    future: asyncio.Future[Fields | None]
    context: contextvars.Context
    since: float
    branch: object


class OrderedRun(Run):
    """The run of an `async def` function."""

    is_ordered = True

    def __init__(self, task: Task[Any]) -> None:
        super().__init__(task)
        self.has_moved, self.has_timers = True, False
        self.timeouts: list[asyncio.TimerHandle] = []
        self._woken: object = None
        """The branch that has got an outcome since the last tick. All others were at rest then."""
        self._loop: Any = None
        self._own = contextvars.Context()
        """Of the callbacks of the driver, which are no movement."""
        self._waiters: dict[Call, _Waiter] = {}
        self._bodies: dict[Call, asyncio.Task[None]] = {}
        self._awaiting: dict[Scope, asyncio.Task[Any] | None] = {}
        """The steps that can be interrupted now."""
        self._spared: list[Call] | None = None
        """While a failure is passed on: the steps that the program has cancelled for it."""
        self._helpers: set[asyncio.Task[Any]] = set()
        self._writes = self._turns = 0
        self._request: asyncio.Future[None] | None = None
        self._poll: asyncio.Task[None] | None = None
        self._alarm: asyncio.TimerHandle | None = None
        self._tick: asyncio.Handle | None = None
        self._moved = self._next_request = 0.0
        self._is_reacting = self._is_unwinding = self._spins = False

    def _count(self, scope: Scope, kind: str, name: str, input: int | None) -> Call:
        self.has_moved |= not scope.has_calls  # The callbacks of a step count only from its first call.
        if self._loop is None:
            with suppress(RuntimeError):  # A thread makes the call.
                _watch(asyncio.get_running_loop())
        return self.replay.call_with(scope, kind, name, input)

    async def outcome(self, call: Call) -> Fields:
        loop = asyncio.get_running_loop()
        if self._loop is None or self._loop.is_closed():
            self._loop, self._tick = loop, None
            _watch(loop)
        if loop is not self._loop:
            return await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(self.outcome(call), self._loop))
        self.check()
        owner = self._bodies.get(call.scope.call) if call.scope.call else self.task._coroutine
        branch = asyncio.current_task()
        self.has_branches |= owner is not branch
        is_alone = not self.has_moved and self._is_alone(call) and self.replay.is_new(call) and self.may_begin(call)
        if is_alone:
            call.scope.calls[call] = None
        else:
            self.replay.open(call)
            if branch is self._woken and self._is_next(call):
                return self.replay.deliver(call)
        self._moved = loop.time()
        waiter = self._waiters[call] = _Waiter(loop.create_future(), contextvars.copy_context(), self._moved, branch)
        self._begin(call) if is_alone else self._wake()
        try:
            record = await waiter.future
        except asyncio.CancelledError:
            if not self.is_over and call.stage is not Stage.WITHDRAWN:
                self._cancelled(call, loop.time() - waiter.since)
            raise
        finally:
            del self._waiters[call]
        self.check()
        assert record
        return record

    def _is_alone(self, call: Call) -> bool:
        """Whether no other call is open, and the driver has nothing to do."""
        if self.has_branches or len(self._waiters) > (call in self._waiters):
            return False
        is_driving = self._tick or self._writes or self._request or self._spared is not None
        return not (is_driving or self.replay.has_new_waits or self.replay.is_adapted)

    def _is_next(self, call: Call) -> bool:
        """Whether the next tick would only deliver the result of this call, so that it need not wait for that."""
        replay = self.replay
        if self.has_moved or self._spared is not None or not call.place % STREAK_MAX or replay.first() is not call:
            return False
        return replay.ready[call][1]["state"] == "done" and not replay.skipped(call)

    def _halt(self) -> NoReturn:
        whole, is_first, self._is_unwinding = self.task._coroutine, not self._is_unwinding, True
        with suppress(RuntimeError):  # A thread makes the call.
            if whole is not asyncio.current_task():
                # `gather` can turn an exception of a branch into a result, but not the cancellation of the whole.
                if whole and is_first:
                    whole.cancel()
                raise asyncio.CancelledError
        super()._halt()

    # Cancellation by the program.

    def _cancelled(self, call: Call, seconds: float) -> None:
        """Withdraw a call. Unless an outcome has caused that, a replay needs a record to wait for the same."""
        if self.troubles:  # A framework cancels the other branches for a failed call, perhaps some ticks later.
            self._spared = self._spared or []
            self.drop(self.replay.withdraw(call))
            return
        if earlier := self.records.withdrawal(call.key):
            call.scope.seen = max(call.scope.seen, earlier["order"])
        elif self.has_timers or not self._is_reacting:
            self._writes += 1
            self._help(self._record_withdrawal(call, seconds, set(call.scope.calls)))
        self.drop(self.replay.withdraw(call))
        if not self._is_reacting:  # A timeout of the program has given up on its thread.
            self.replay.running.discard(call)

    async def _record_withdrawal(self, call: Call, seconds: float, before: set[Call]) -> None:
        task, scope = self.task, call.scope
        fields = {"task": task.id, "fence": task.fence, "name": withdrawal_of(call.key).name, **call.fields()}
        fields.update(failed=True, took_ms=round(seconds * 1000), result={"message": "the program has cancelled it"})
        try:
            if reply := await self.write(lambda: self.send_step(encode(fields))):
                scope.seen = reply["order"]
                # The next try of a step around it may come in this run.
                own = {"kind": "step", "state": "failed", "order": scope.seen, "began": 0, "ended": fields["took_ms"]}
                self.records.add(withdrawal_of(call.key), {**fields, **own})
                for later in scope.calls.keys() - before:
                    later.seen = scope.seen
        except SynodError as error:
            self.abort(error)
        finally:
            self._writes -= 1
            self._wake()

    def drop(self, calls: Sequence[Call]) -> None:
        for call in calls:
            if self._spared is not None and call.inner in self._awaiting and call.inner and not call.inner.has_calls:
                self._spared.append(call)
            elif call.inner and (body := self._awaiting.pop(call.inner, None)):
                call.inner.is_cut_off = True
                body.cancel()
            if waiter := self._waiters.get(call):
                waiter.future.cancel()
        self._wake()

    def _drop_spared(self) -> None:
        spared, self._spared = self._spared or [], None
        self.drop(spared)

    def is_awaited(self, call: Call) -> bool:
        return not self._waiters[call].future.done()

    def frames(self) -> Iterator[FrameType]:
        for branch in {self.task._coroutine, *(waiter.branch for waiter in self._waiters.values())}:
            if isinstance(branch, asyncio.Task):
                yield from awaiting(branch.get_coro())

    # Rest.

    def stir(self) -> None:
        if self._loop:
            with suppress(RuntimeError):  # The loop is closed.
                self._loop.call_soon_threadsafe(self._wake, context=self._own)

    def _wake(self) -> None:
        if self._tick is None:
            self.has_moved = False  # The callbacks so far run before the tick.
            self._tick = type(self._loop).call_soon(self._loop, self._look, context=self._own)

    def _look(self) -> None:
        self._tick = self._woken = None
        if self.has_moved and not self._spins and not self.is_over:
            self._turns += 1
            if self._turns > TURNS_MAX and self._loop.time() > self._moved + SPIN_MAX:
                self._spins = True
                self.stop("the function never comes to rest, so its branches have no order; do not poll in a loop")
            return self._wake()
        self._turns, self._is_reacting = 0, False
        if not self.is_over and not self._writes and not self._request:
            self._move()
        if self.is_over:
            self._release_waiters()
        return None

    def _release_waiters(self) -> None:
        for waiter in self._waiters.values():
            if not waiter.future.done():
                waiter.future.set_result(None)

    def _is_before(self, moment: float) -> bool:
        """Whether a moment has yet to come. If so, look again then."""
        if self._loop.time() >= moment:
            return False
        if self._alarm:
            self._alarm.cancel()
        self._alarm = self._loop.call_at(moment, self._wake, context=self._own)
        return True

    def _is_behind(self, calls: Sequence[Call]) -> bool:
        """Whether to wait for a branch that awaits something other than a call."""
        if coming := self.replay.coming:
            orders = (self.replay.ready[call][0] if call in self.replay.ready else math.inf for call in calls)
            if max(orders, default=0) > min(coming) and self._is_before(self._moved + LINGER):
                return True
        for call in calls if self.is_checked and self.task._claimed.steps else ():
            if skipped := self.replay.skipped(call):
                awaits_model = any(not one.inner for one in self.replay.unordered.copy())
                if awaits_model or self._is_before(max(self._moved, self.unordered_at) + LATE):
                    return True
                self.report_skipped(call, skipped)
        return self.is_over

    def _move(self) -> None:
        replay = self.replay
        call = replay.first()
        if call and replay.ready[call][1]["state"] == "failed":
            self._spared = self._spared or []
        elif self._spared is not None and not self.troubles:
            self._drop_spared()
        if call:
            if not self._is_behind([call]):
                self._deliver(call)
            return
        if self.task._claimed.steps and self._is_behind(
            [*replay.fresh, *(replay.waits if replay.has_new_waits else ())]
        ):
            return
        if fresh := list(filter(self.may_begin, replay.fresh)):
            # Steps with records inside of them replay those before anything new happens.
            entered = [one for one in fresh if self.records.entered and one.key.path in self.records.entered]
            for call in entered or fresh:
                self._begin(call)
            if entered:
                return self._wake()
            if not replay.waits and not replay.has_new_waits:
                return
        self._ask()

    def _deliver(self, call: Call) -> None:
        record, waiter = self.replay.ready[call][1], self._waiters[call]
        if record is self.records.withdrawal(call.key):
            if not self._is_before(waiter.since + (record["ended"] - record["began"]) / 1000 + LATE):
                if self.is_checked and not is_forced(record):
                    self.depart(f"the function has not cancelled `{call.key.name:.60}` as it did before", record)
                record["reopened"] = True
                del self.replay.ready[call]
                self.replay.open(call)
                self._wake()
        elif record.get("reopened"):  # A child is continued, and its spawn keeps its turn.
            if call.stage is Stage.OPEN:
                self._begin(call)
        else:
            if not waiter.future.done():
                self._moved, self._is_reacting, self._woken = self._loop.time(), True, waiter.branch
                waiter.future.set_result(self.replay.deliver(call))
            self._wake()

    # Steps.

    def _begin(self, call: Call) -> None:
        self.replay.begin(call)
        self._bodies[call] = self._waiters[call].context.run(self._loop.create_task, self._carry_out(call))

    async def _carry_out(self, call: Call) -> None:
        assert call.work
        try:
            if call.stage is Stage.RUNNING:
                await call.work()
        finally:
            del self._bodies[call]
            self.replay.running.discard(call)
            if self._is_alone(call) and self._may_take(call):
                self._moved = self._loop.time()
                self._waiters[call].future.set_result(self.replay.deliver(call))
                self.has_moved = False  # The program was at rest when this step began.
            elif self._tick is None:
                self._look()

    def _may_take(self, call: Call) -> bool:
        ready, waiter = self.replay.ready.get(call), self._waiters.get(call)
        return bool(ready and ready[1]["state"] == "done" and waiter and not waiter.future.done() and not self.is_over)

    async def apply(self, scope: Scope, function: Callable[[], Any], timeout: float | None, tries: int) -> Any:
        if inspect.iscoroutinefunction(function):
            value = function()
        else:
            future = self.task._async_client._threads.submit(contextvars.copy_context().run, for_future, function)
            thread = asyncio.wrap_future(self.note_thread(scope, future), loop=self._loop)
            if timeout is not None and not await self._ends_within(scope, thread, timeout * tries):
                raise await overdue(self, scope, is_last=True)
            if not inspect.isawaitable(value := await thread):
                return value
        self._awaiting[scope] = asyncio.current_task()
        if scope.call and scope.call.stage is Stage.WITHDRAWN:
            self.drop([scope.call])
        try:
            if timeout is not None and not await self._ends_within(
                scope, value := asyncio.ensure_future(value), timeout
            ):
                raise await overdue(self, scope, is_last=False)
            return await value
        finally:
            self._awaiting.pop(scope, None)
            if timeout is not None:
                value.cancel()

    async def _ends_within(self, scope: Scope, future: asyncio.Future[Any], seconds: float) -> bool:
        """Wait with a timer that is not one of the program."""
        for span in scope.spans(seconds):
            over = self._loop.create_future()
            timer = self._loop.call_later(span, over.set_result, None, context=self._own)
            try:
                await asyncio.wait([future, over], return_when=asyncio.FIRST_COMPLETED)
            finally:
                timer.cancel()
            if future.done():
                return True
        return False

    async def write(self, send: Callable[[], Any]) -> Any:
        # A signal that a request takes must be the next outcome.
        while self._request:
            await asyncio.wait([self._request])
        self._writes += 1
        try:
            return None if self.replay.phase is Phase.GONE else await send()
        finally:
            self._writes -= 1

    async def send_step(self, fields: str) -> Fields:
        shared = self.task._recorder and self.task._recorder.record_soon(fields)
        return (shared and await shared) or await self.task._client._send_async("queue/step", fields)

    async def blocking(self, function: Callable[[], T]) -> T:
        return await asyncio.get_running_loop().run_in_executor(self.task._async_client._threads, function)

    def io(self) -> Blocking:
        return Native(self.task._client)

    def _help(self, work: Coroutine[Any, Any, Any]) -> asyncio.Task[Any]:
        helper: asyncio.Task[Any] = contextvars.Context().run(self._loop.create_task, work)
        self._helpers.add(helper)
        helper.add_done_callback(self._helpers.discard, context=self._own)
        return helper

    def aside(self, call: Callable[[], Any]) -> None:
        if self._loop and asyncio._get_running_loop() is self._loop:
            self._help(call())
            self.has_moved = True  # Or the next tick would suspend the task first.
        elif self._loop:
            self._loop.call_soon_threadsafe(lambda: self.is_over or self._help(call()))

    # Waits.

    def _ask(self) -> None:
        if (need := self.replay.need()) is Need.NOTHING:
            return
        # A branch may await something other than a call, and go on in a moment.
        if need is not Need.WATCH and self.has_branches and self._is_before(self._moved + STILL):
            if self.replay.phase is Phase.CANCELLING:  # A wait that ended now would overtake the cancel.
                return
            need = Need.WATCH
        if need is Need.WATCH and (not self.replay.has_new_waits or self._is_before(self._next_request)):
            return
        if need is Need.SUSPEND:
            if before_suspension(self):
                self._wake()
                return
            self.check_waits()
            if any(not timer.cancelled() and timer.when() > self._loop.time() for timer in self.timeouts):
                self.stop("a timeout of asyncio does not run while the task waits; race the wait with `task.sleep`")
        if request := self.request(need):
            self._request = self._help(self._exchange(request))

    async def _exchange(self, request: Request) -> None:
        if self._poll:
            self._poll.cancel()
        await self.blocking(lambda: self.send(request))
        self._request, self._next_request = None, self._loop.time() + WAIT_COST * (len(request.waits) - 2)
        self.answered(request)
        if "news" in request.reply and not self.is_over:
            self._poll = self._help(self._await_news(request.reply["news"], request.reply.get("left_ms", POLL_MS)))
        self._wake()

    async def _await_news(self, news: int, left_ms: int) -> None:
        # Most runs are given back before this is over, and a cancelled poll costs a connection.
        await asyncio.sleep(pause := min(left_ms / 1000, 1.5 * STILL))
        with suppress(SynodError):  # The next request gets the error too.
            if self.replay.waits and (wait_ms := min(left_ms - round(pause * 1000), POLL_MS)) > 0:
                await self.task._client._send_async(
                    "queue/steps", {"task": self.task.id, "news": news, "wait_ms": wait_ms}
                )
        self.replay.has_new_waits |= bool(self.replay.waits)
        self._wake()

    # The end.

    async def settle(self, error: BaseException | None) -> None:
        """Close the run. After an exception, let running steps record: the next run would pay for them again."""
        self.close(error)
        self._release_waiters()
        while not self.task.lost:
            if self._spared and (error is None or self._loop.time() > self._moved + LINGER):
                self._drop_spared()
            is_needed = error is not None or self.task._is_halted
            bodies = [self._bodies[call] for call in self.replay.running] if is_needed else []
            if not (pending := [*bodies, *filter(None, [self._request])]):
                break
            await asyncio.wait(pending, timeout=STILL)
        for other in (self._poll, self._alarm, *(self._bodies.values() if self.task.lost else ())):
            if other:
                other.cancel()

    def end(self, error: BaseException | None) -> None:
        self.close(error)
        await_late_steps(self)
        super().end(error)

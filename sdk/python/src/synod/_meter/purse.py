"""The holds of one attempt. All requests block; coroutines make them on a thread, so that a cancel loses no hold.

reserve ─┬─ no budget or limit applies ─▶ no request
         ├─ a hold, perhaps after a wait for other holds or a rate limit
         └─ a person is asked ─┬─ the call is a step of an adapter ─▶ the task is given back
                               └─ otherwise ─▶ it waits here, so that nothing is repeated, and lends its slot
"""

from __future__ import annotations

import asyncio
import functools
import math
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any, TypeVar

from .._errors import FatalError, Fault, Refusal
from .._replay.run import Run
from .._replay.steps import Call, Fields, Scope, TaskCancelled
from .._replay.threads import on_new_thread
from .._transport.http import log
from .._transport.lease import LeaseLostError
from .._values.providers import verdict
from .._values.usage import DOLLAR, amounts
from ..verbs.errors import StaleError
from . import cancels
from .apis import is_unsent
from .branches import Branches
from .reports import Reports
from .swallowed import Swallowed

if TYPE_CHECKING:
    from .._worker.task import Held

T = TypeVar("T")

WAIT_MS = 300_000
FRESH = 1.0
"""A hold that took longer than this may have ended with its lease, while the process was frozen."""
REPORT_DELAY = 0.1
"""How long a cost that a step has reported waits for the record of that step, in seconds."""
INCLUDED = (
    "the estimate of `task.reserve` is taken to include the calls inside of it; "
    "say with `hold.used` what the rest has cost"
)

covering: ContextVar[Reservation | None] = ContextVar("synod_reservation", default=None)
"""The block of `task.reserve` around the running code."""
_awaited: dict[Reservation, asyncio.AbstractEventLoop] = {}
"""The open reservations of coroutines."""


@functools.lru_cache(1024)
def warn_once(text: str) -> None:
    log.warning("%s", text)


def _was_refused(error: BaseException | None) -> bool:
    """Whether a service has not done the work. After a timeout, it may have."""
    kind = error and "Timeout" not in type(error).__name__ and verdict(error)
    return bool(error and is_unsent(error)) or bool(kind and not isinstance(kind, FatalError))


class UsedUp(BaseException):
    """Ends a call whose task will be given back. Clients and frameworks would retry after an `Exception`."""


class Purse:
    """What the calls of a task, a job or a message share."""

    def __init__(self, held: Held) -> None:
        self.held, self.lock, self.reports = held, threading.Lock(), Reports(held)
        self.branches, self.swallowed = Branches(), Swallowed()
        self.is_on = False
        """Whether an adapter has turned the meter on."""
        self.has_missed = False
        """Whether a call has passed before that."""
        self.has_paid = False
        self.is_limited = held._is_limited
        self._waiting: dict[Reservation, bool] = {}
        """The calls in line, and whether a person has to decide."""
        self.unrecorded: set[Scope | None] = set()
        """The steps that have paid for a call of their own; `None` for the function."""
        self.stale: str | None = None
        """Why a call has found the lease ended."""
        self._surplus = 0.0
        self._unsent: list[Fields] = []

    @property
    def stays(self) -> bool:
        """Whether paid calls would be repeated if the task were given back."""
        with self.lock:
            self.unrecorded = {step for step in self.unrecorded if not (step and step.has_ended)}
            return bool(self.unrecorded)

    def cost(self, dollars: float) -> int:
        """Round up, and let the next call have the difference: many calls cost less than a few units."""
        with self.lock:
            exact = dollars * DOLLAR - self._surplus
            self._surplus = (whole := max(math.ceil(round(exact, 6)), 0)) - exact
        return whole

    def note_call(self, run: Run, call: Call) -> None:
        """Tell the reservations around a step or a wait of it."""
        if not (block := covering.get()) or call.key.is_bookkeeping:
            return
        block._note_step(is_replayed=bool(run.records.outcome(call)))
        if not call.work and not block._is_settled:
            run.stop(f"`task.reserve` around the wait for `{call.key.name:.60}` counts again; reserve inside of a step")

    def note_wait(self, own: Reservation, *, waits: bool = True, for_person: bool = False) -> None:
        """Stop the clocks of the steps around a call that waits, or let them go on."""
        with self.lock:
            count, has_lent = len(self._waiting), any(self._waiting.values())
            self._waiting.pop(own, None)
            if waits and not own._is_settled:
                self._waiting[own] = for_person
            if own._step:
                own._step.count_waiting(len(self._waiting) - count)
            if (change := any(self._waiting.values()) - has_lent) and self.held._kind == "task" and self.held._lend:
                self.held._lend(change)

    def catch_up(self, step: Scope | None) -> None:
        """Send what the code before a call has reported, so that it counts for its hold."""
        held = self.held
        if held._kind != "task":
            return
        with self.lock, held._usage_lock:
            usage, held._usage = held._usage, Counter()
            if step and step.usage and (cost := step.usage.pop("cost", 0)):
                usage["cost"] += cost
                step.settled = (step.settled or Counter()) + Counter(cost=cost)
        if +usage:
            self.flush({"usage": +usage, "task": held.id})

    def report_soon(self, step: Scope) -> None:
        """Send the cost of a long step before its end: a kill would lose it, and parallel calls must count it."""

        def send() -> None:
            while not has_ended.wait(REPORT_DELAY) and not step.has_ended:
                if (step.usage or Counter())["cost"]:
                    self.catch_up(step)

        def stop() -> None:
            has_ended.set()
            sender.result()

        with self.lock:
            if not step.stop_reports:
                has_ended = threading.Event()
                sender, step.stop_reports = on_new_thread(send), stop

    def report_unknown(self, why: str) -> None:
        """Say that the cost of a task lacks calls."""
        log.warning("the cost of task %s is unknown: %s", self.held.id, why)
        self.flush({"usage": {}, "task": self.held.id, "unpriced": True})

    def replies(self, fields: Fields) -> Iterator[Fields]:
        """Ask for a hold again and again."""
        held, fields = self.held, {**fields, "wait_ms": WAIT_MS}
        if held._kind in ("task", "job") and not held._has_returned:
            fields.update(task=held.id, fence=held.fence)
        self.flush()
        while True:
            try:
                began, reply = time.monotonic(), held._client._send("fleet/reserve", fields)
                if "hold" in reply and "task" in fields and held._kind == "task" and time.monotonic() > began + FRESH:
                    self._confirm(reply["hold"])
            except StaleError as stale:
                self.stale = stale.detail
                raise LeaseLostError(stale.detail) from None
            if reply["ended"]:
                raise self._ended(reply["because"])
            self._heard(reply)
            yield reply
            if reply["asked"]:
                log.warning("%s %s waits for a person: %s", held._kind, held.id, reply["because"])
                fields["patient"] = True

    def _confirm(self, hold: int) -> None:
        try:
            self.held._client.queue.extend(self.held.id, self.held.fence)
        except (Fault, Refusal):
            self.flush({"usage": {}, "hold": hold, "unused": True})
            raise

    @property
    def _compensating_run(self) -> Run | None:
        run: Run | None = vars(self.held).get("_run")
        return run if run and run.task._terms.cancel_grace else None

    def _ended(self, why: str) -> Exception:
        """Return the error for a call that gets no money."""
        if run := self._compensating_run:
            self.held.stop = None
            run.heard({"cancelling": True})
        return (TaskCancelled if self.held._kind == "task" else FatalError)(why)

    def _heard(self, reply: Fields) -> None:
        # Only a hold ties the usage of a job to its pipeline.
        self.is_limited = reply["limited"] or self.held._kind == "job"

    def await_budget(self) -> None:
        """Wait until no budget is used up, or until the task has to compensate."""
        self.is_limited = True
        probe = Reservation(self, self.held._step(), {}, covered=True)
        with suppress(*[FatalError] * bool(self._compensating_run)):
            probe._ask(leaves=False)
        self.held.stop = None
        probe._settle({}, unused=True)

    def flush(self, *reports: Fields) -> None:
        """Send reports. The program gets no error, because it has paid for its answer."""
        with self.lock:
            self.has_paid |= any(any(one["usage"].values()) for one in reports)
            unsent, self._unsent = [*self._unsent, *reports], []
        for fields in unsent:
            try:
                self._heard(self.held._client._send("fleet/settle", fields))
            except (Fault, Refusal) as error:
                log.warning("%s %s: cannot report a call: %s", self.held._kind, self.held.id, error)
                if "hold" not in fields:
                    self.held._count(fields["usage"])
                elif isinstance(error, Fault):
                    self._unsent.append(fields)


class Reservation:
    """What `task.reserve` returns: a block for `with` or `async with`, in which an estimate is held."""

    def __init__(self, purse: Purse, step: Scope | None, estimate: Fields, **terms: Any) -> None:
        self._purse, self._step, self._estimate, self._terms = purse, step, estimate, terms
        self._hold: int | None = None
        self._used: Counter[str] | None = None
        self._is_settled = False
        self._is_replayed: bool | None = None
        """Whether earlier runs have paid for all steps inside of it; `None` if it has none."""
        self._outer, self._inner = covering.get(), Counter[str]()
        """The block around it, and what is counted already of the work inside of it."""

    def used(self, *, dollars: float = 0, tokens: float = 0, seconds: float = 0, calls: float = 0) -> None:
        """Say what the work has used. Without this, the estimate counts."""
        usage = amounts(dollars=dollars, tokens=tokens, seconds=seconds, calls=calls)
        with self._purse.lock:
            self._used = (self._used or Counter()) + usage

    def _note_step(self, *, is_replayed: bool) -> None:
        self._is_replayed = is_replayed and self._is_replayed is not False
        if self._outer:
            self._outer._note_step(is_replayed=is_replayed)

    def _include(self, usage: Fields) -> None:
        """Take what is counted elsewhere off the estimate."""
        with self._purse.lock:
            self._inner.update({name: usage.get(name, 0) for name in ("cost", "tokens")})
        if self._outer:
            self._outer._include(usage)

    def _send_cost(self) -> None:
        """Book its cost so far, before a call inside of it."""
        with self._purse.lock:
            is_due = self._purse.held._kind == "task" and not self._is_settled
            if not (cost := self._used.pop("cost", 0) if self._used and is_due else 0):
                return
            self._purse.unrecorded.add(self._step)
        Reservation(self._purse, self._step, {})._settle({"cost": cost})

    def _reserve(self, *, leaves: bool = False) -> None:
        """Wait for a hold. With `leaves`, raise `UsedUp` instead of waiting for a person."""
        try:
            self._ask(leaves=leaves)
        except TaskCancelled as error:
            if self._is_settled or not (run := self._purse._compensating_run):
                raise
            estimate = {} if "model" in self._terms else self._estimate
            raise cancels.refusal(run, self._step or run.replay.root, str(error), estimate) from None

    def _ask(self, *, leaves: bool) -> None:
        purse, outer = self._purse, covering.get()
        if not purse.is_limited:
            return
        terms = {"usage": self._estimate, "within": outer and outer._hold, **self._terms}
        with suppress(RuntimeError):  # The holds of an event loop that this call blocks cannot end before it.
            terms.setdefault("covered", asyncio.get_running_loop() in _awaited.copy().values())
        if outer:
            outer._send_cost()
        purse.catch_up(self._step)
        purse.note_wait(self)
        try:
            for reply in purse.replies(terms):
                with purse.lock:
                    self._hold, is_withdrawn = reply.get("hold"), self._is_settled
                if is_withdrawn and self._hold:
                    purse.flush({"usage": {}, "hold": self._hold, "unused": True})
                if is_withdrawn or self._hold:
                    return
                if reply["used_up"] and leaves and not purse.stays:
                    raise UsedUp(reply["because"])
                if reply["asked"]:
                    purse.note_wait(self, for_person=True)
        finally:
            purse.note_wait(self, waits=False)

    async def _awaiting(self, reserve: Callable[[], T]) -> T:
        """Call a function that reserves. After a cancel, its hold is freed."""
        if not self._purse.is_limited:
            return reserve()
        _awaited[self] = asyncio.get_running_loop()
        try:
            return await asyncio.wrap_future(on_new_thread(reserve))
        except BaseException:
            on_new_thread(lambda: self._settle({}, unused=True))
            raise

    def _settle(self, usage: Fields, **marks: bool) -> None:
        """Replace the hold, once."""
        purse, step = self._purse, self._step
        with purse.lock:
            if self._is_settled:
                return
            self._is_settled, hold = True, self._hold
            if step:
                step.settled = (step.settled or Counter()) + Counter(usage)
        _awaited.pop(self, None)
        if self._outer:
            self._outer._include(usage)
        purse.note_wait(self, waits=False)
        if hold:
            purse.flush({"usage": usage, "hold": hold, **marks})
        elif usage:
            task = purse.held.id if purse.held._kind == "task" else None
            purse.flush({"usage": usage, "task": task, "model": self._terms.get("model"), **marks})

    def _end(self, error: BaseException | None) -> None:
        is_paid = bool(self._is_replayed and not +self._inner)
        if is_paid or (self._used is None and _was_refused(error)):
            self._settle({}, unused=is_paid)
            return
        if self._used is None and self._inner["cost"] and not error:
            warn_once(INCLUDED)
        if usage := Counter(self._estimate) - self._inner if self._used is None else self._used:
            with self._purse.lock:
                self._purse.unrecorded.add(self._step)
        self._settle(usage, estimated=bool(error or +self._inner) and self._used is None)

    def __enter__(self) -> Reservation:
        self._outer = covering.get()
        self._reserve()
        self._token = covering.set(self)
        return self

    def __exit__(self, _kind: object, error: BaseException | None, *_: object) -> None:
        covering.reset(self._token)
        self._end(error)

    async def __aenter__(self) -> Reservation:
        self._outer = covering.get()
        await self._awaiting(self._reserve)
        self._token = covering.set(self)
        return self

    async def __aexit__(self, _kind: object, error: BaseException | None, *_: object) -> None:
        covering.reset(self._token)
        await asyncio.wrap_future(on_new_thread(lambda: self._end(error)))

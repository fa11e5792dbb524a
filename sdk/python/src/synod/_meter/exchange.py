"""One call of a model, whichever library sends it. Without `prompts`, only its model and host reach the node.

begin ─┬─ a recorded answer
       └─ reserve ─▶ send ─┬─ not sent, or an error status ─▶ the hold is freed
                           ├─ a whole answer ─▶ its usage counts
                           ├─ cut off ─▶ the estimate counts
                           └─ abandoned ─▶ the estimate counts, until the answer has come
"""

from __future__ import annotations

import asyncio
import functools
import math
import threading
import time
from collections.abc import Callable
from contextvars import ContextVar
from typing import Any, cast
from urllib.parse import urlsplit

from .._errors import FatalError, StreamError
from .._replay.steps import Fields, shortened
from .._replay.threads import on_new_thread
from .._transcript import wire, writer
from .._transport.lease import LeaseLostError
from .._values.usage import DOLLAR, USAGE_MAX
from . import prices
from .answers import CUT, Answer, Reply
from .apis import Reading, Request, Tokens, is_unsent
from .place import Place, Settings, here
from .purse import Reservation, UsedUp, covering, warn_once

LATE = (
    "a model is called by code whose task has ended, such as a loop that tasks share, so no budget can tell who pays; "
    "make and await each call in the task that pays for it"
)

is_sending = ContextVar("synod_sending", default=False)
"""Set while a library sends a metered request, perhaps through another library."""
_strict_hosts: set[str] = set()
"""The URLs that have refused the option for the usage of a stream."""


def _is_unknown(place: Place, model: str, cost: int | None) -> bool:
    """Whether a call has no price, and the program does not report its cost."""
    if cost is not None or covering.get() or (not Settings.is_on and place.held._purse.reports.expect_cost()):
        return False
    warn_once(f"the cost of `{model}` is unknown; {prices.advice(model)}")
    return True


def reservation_for(place: Place, model: str, most: Tokens, if_lost: Tokens, request: Request | None) -> Reservation:
    """Prepare the hold of a call."""
    purse, name, url = place.held._purse, shortened(model, 200), request.url if request else ""
    if not purse.is_limited:
        return Reservation(purse, place.step, {}, model=name)

    def estimate(tokens: Tokens) -> Fields:
        written = tokens._replace(input=round(tokens.input * (request.input_factor() if request else 1)))
        dollars = prices.dollars(model, written, request)
        cost = {} if dollars is None else {"cost": min(math.ceil(round(dollars * DOLLAR, 6)), USAGE_MAX)}
        return {"tokens": min(tokens.input + tokens.output, USAGE_MAX), **cost}

    held = most._replace(output=max(most.output, request.open_end() if request else 0))
    usage, keys = estimate(held), list(filter(None, [prices.provider_of(model, url), urlsplit(url).hostname]))
    lost = None if if_lost == held else estimate(if_lost)
    paced = None if held == most else most.input + most.output
    advice = prices.advice(model) if _is_unknown(place, model, usage.get("cost")) else None
    return Reservation(
        purse, place.step, usage, model=name, if_lost=lost, rate_keys=keys, rate_tokens=paced, unpriced=advice
    )


def cost_of(place: Place, dollars: float | None) -> int | None:
    """Return what a call is booked with. Ask once for each, because the rounding is carried over."""
    return None if dollars is None else place.held._purse.cost(dollars)


def settle(place: Place, own: Reservation, model: str, tokens: Tokens, cost: int | None, **marks: bool) -> None:
    """Book a call, and block."""
    purse = place.held._purse
    usage = {"tokens": tokens.input + tokens.output, **({} if cost is None else {"cost": cost})}
    with purse.lock:
        # No program reports the tokens of an adapter's steps.
        purse.reports.book(place.step, {**usage, "tokens": 0} if place.model_step else usage)
        if not place.model_step:
            purse.unrecorded.add(place.step)
    own._settle(usage, unpriced=_is_unknown(place, model, cost), **marks)


class Exchange:
    """A request and its answer. `reserve` and `end` block."""

    def __init__(self, place: Place, request: Request) -> None:
        self._place, self._request, self.held = place, request, place.held
        self._is_plain = not request.fields.get("stream") and ":stream" not in request.url
        self.outlives_lease = self._is_plain and (Settings.is_on or place.held._purse.is_limited)
        """Whether it goes on after a lost lease. Closing its connection would save nothing."""
        self.body = (request.url not in _strict_hosts and request.asking_for_usage()) or request.body
        """What to send."""
        self._memo = Answer.of(place, request) if Settings.replays and not place.model_step else None
        self._reservation = reservation_for(place, request.model, *request.estimates(), request)
        self._passed: list[bytes] = []
        self._is_read = self._is_abandoned = False
        self.broken: Exception | None = None
        """What has ended its stream."""
        self._ending, self._has_ended, self._type = threading.Lock(), False, ""
        self.reading = Reading(request, is_stream=False, hides_usage=False)
        self._transcript = None if request.is_embedding else writer.transcript_of(place.held)
        self._sent_at: float | None = None
        if place.model_step:
            place.model_step.is_tried = True

    @staticmethod
    def of(method: str, url: object, body: Callable[[], Any]) -> Exchange | None:
        """Return the exchange for a request, unless that passes untouched."""
        place = here()
        if method.upper() != "POST" or is_sending.get() or not (place or Settings.is_on):
            return None
        if not (request := Request.of(str(url), body)):
            return None
        if not place:
            counts = "counts only for the worker" if Settings.stray else "is not counted"
            warn_once(f"a call of `{request.model}` has no task, and {counts}; make it in the task that pays for it")
            return Exchange(Place(Settings.stray(), None, None), request) if Settings.stray else None
        if request.is_embedding:
            # An adapter alone stops no program for a price that it has not needed before.
            if not Settings.is_on and (not place.is_metered or prices.dollars(request.model, Tokens(1, 0)) is None):
                return None
            place = place._replace(model_step=None)
        if place.held.lost and Settings.is_on:  # Clients repeat the request that it has interrupted.
            raise LeaseLostError(place.held._interrupt.why)
        if not place.is_metered:
            place.held._purse.has_missed = True
            return None
        if place.held._has_ended:
            warn_once(LATE)
            if Settings.is_on and place.held._purse.is_limited:
                raise FatalError(LATE)
        return Exchange(place, request)

    @property
    def is_recorded(self) -> bool:
        """Whether its answer is read to the end, also if the program leaves it: a replay needs a whole one."""
        return bool(self._memo)

    @property
    def is_being_paid(self) -> bool:
        """Whether it is sent, and the node holds money for it."""
        own = self._reservation
        return bool(self._sent_at and own._hold and own._estimate.get("cost") and not self._has_ended)

    def recorded(self) -> Reply | None:
        """Return or raise what an earlier run has got."""
        if self._memo:
            self._memo.take_turn()
        return self._replayed()

    async def recorded_async(self) -> Reply | None:
        if self._memo:
            await self._memo.await_turn()
        return self._replayed()

    def _replayed(self) -> Reply | None:
        if (reply := self._memo.recorded() if self._memo else None) and self._transcript:
            is_stream = self._is_stream(reply.headers.get("content-type", ""))
            self._transcript.replies.append(wire.said(self._request, reply.body, is_stream=is_stream))
        if self._memo and not reply:
            self._memo.check_cancel()
        return reply

    def _is_stream(self, media_type: str) -> bool:
        return "event-stream" in media_type or bool(self._request.fields.get("stream") and "json" not in media_type)

    def reserve(self) -> None:
        step = self._place.model_step
        if step and step.reservation:
            step.reservation._settle({}, unused=True)
        try:
            self._reservation._reserve(leaves=bool(step and not step.is_seen))
        except UsedUp as stop:
            assert step
            step.used_up = str(stop)
            raise
        with self._ending:
            self._sent_at = time.monotonic()
            if self._memo and not self._has_ended:
                self._memo.begin()

    async def reserve_async(self) -> None:
        try:
            await self._reservation._awaiting(self.reserve)
        except asyncio.CancelledError as error:
            if self._memo:
                await asyncio.wrap_future(on_new_thread(functools.partial(self.end, error, is_free=True)))
            raise

    def asks_again(self, status: int, content: bytes) -> bool:
        """Whether a provider has refused only the option that the meter has added."""
        if self.body is self._request.body or status not in (400, 422) or b"stream_options" not in content:
            return False
        self.body = self._request.body
        return True

    def answered(self, media_type: str) -> None:
        """Begin to read an answer with a status of success."""
        self._type, hides = media_type, self.body is not self._request.body
        if not hides and self._request.asking_for_usage():
            _strict_hosts.add(self._request.url)
        self.reading = Reading(self._request, is_stream=self._is_stream(media_type), hides_usage=hides)
        if step := self._place.model_step:
            step.is_seen = True

    def feed(self, data: bytes | None) -> bytes:
        """Take a part of the answer, or its end. Return what the program gets."""
        passed = self.reading.end() if data is None else self.reading.feed(data)
        # Clients take such a stream for a whole one. Adapters check theirs.
        if data is None and self.reading.is_cut and Settings.is_on and not self._place.model_step:
            self.broken = StreamError(CUT)
            raise self.broken
        self._passed.append(passed)
        self._is_read = data is None
        return passed

    def end(self, failure: Reply | BaseException | None = None, *, is_free: bool = False) -> None:
        """Record and book the call, once."""
        with self._ending:
            if self._has_ended:
                self._correct(failure)
                return
            self._has_ended, reading = True, self.reading
            content, (model, tokens) = b"".join(self._passed), (self._request.model, reading.tokens())
            counted = tokens or reading.assumed(content, time.monotonic() - self._sent_at if self._sent_at else 0)
            dollars = prices.dollars(model, counted, self._request, tokens and reading.summary)
            is_free |= isinstance(failure, Reply)
            self._is_abandoned = not is_free and not tokens and self._has_left(failure or self.broken)
            cost = 0 if is_free else cost_of(self._place, dollars)
            try:
                used = {"synod.cost": 0} if is_free else writer.usage(counted, cost)
                self._tell(content, failure, {**used, "synod.estimated": not (tokens or is_free) or None})
                if self._memo and reading.is_whole and not reading.summary.get("error"):
                    with self._place.held._purse.lock:
                        self._place.held._purse.unrecorded.add(self._place.step)
                    shown = {"tokens": sum(counted[:2]), "cost": round((dollars or 0) * DOLLAR)}
                    self._memo.succeed(self._type, content, shown)
                elif self._memo and self._type and (self.broken or self._is_read or reading.is_over):
                    self._memo.fail(Reply(200, {"content-type": self._type}, content, self.broken))
                elif self._memo:
                    self._memo.fail(failure)
                elif reading.is_whole and Settings.is_on and self._transcript and not self._place.model_step:
                    cast("Any", self.held)._questions.unrecorded.add(self._place.step.path if self._place.step else "")
            finally:
                if is_free:
                    self._reservation._settle({}, unused=isinstance(failure, asyncio.CancelledError))
                else:
                    marks = {"estimated": not tokens, "abandoned": self._is_abandoned}
                    settle(self._place, self._reservation, model, counted, cost, **marks)

    def _has_left(self, failure: Reply | BaseException | None) -> bool:
        """Whether the program has given up on an answer that the provider goes on with."""
        is_own = self.held.lost or not isinstance(failure, Exception) or "Timeout" in type(failure).__name__
        return self._is_plain and is_own and bool(failure or not self._is_read)

    def _correct(self, failure: Reply | BaseException | None) -> None:
        """Replace the estimate of an abandoned call, if its answer has come after all."""
        if not self._is_abandoned or not (hold := self._reservation._hold):
            return
        report: Fields = {"hold": hold, "usage": {}}
        if tokens := self.reading.tokens():
            cost = cost_of(
                self._place, prices.dollars(self._request.model, tokens, self._request, self.reading.summary)
            )
            report.update(usage={"tokens": tokens.input + tokens.output, "cost": cost or 0}, unpriced=cost is None)
        if tokens or isinstance(failure, Reply) or (failure and is_unsent(failure)):
            self._is_abandoned = False
            self.held._purse.flush(report)

    def _tell(self, content: bytes, failure: Reply | BaseException | None, used: Fields) -> None:
        """Write the call to the transcript."""
        request, place, transcript = self._request, self._place, self._transcript
        if not transcript or self._sent_at is None:
            return
        if isinstance(failure, Reply):
            failed = wire.refused(failure.status, failure.body)
        else:
            failed = wire.failed(self.reading, failure or self.broken)
        about = {
            "gen_ai.agent.name": place.model_step and place.model_step.agent,
            "gen_ai.provider.name": prices.provider_of(request.model, request.url) or request.api.provider,
            "gen_ai.request.model": request.model,
            **used,
            **failed,
            **writer.took(self._sent_at),
        }
        said, step = wire.said(request, content, is_stream=self.reading.is_stream), self._memo or place.step
        if not place.model_step:
            transcript.replies.append(said)
        is_recorded = bool(self._memo or place.model_step) and not failed
        transcript.chat(step.path if step else "", about, wire.prompt(request), said, is_recorded=is_recorded)

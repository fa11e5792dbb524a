"""Calls that wait for an outcome, or stand in for a missing one. Both kinds of clients use them."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, Generic, TypeVar

from .._errors import FailedError
from .._transport.io import Blocking
from .._values.json import as_sent
from ..verbs.errors import GoneError, NotFoundError
from ..verbs.journal import ReadEvent
from .repeats import report, step_key, unless_failed

T = TypeVar("T")

WAIT_MS = 20_000
"""How long one request waits; then it is repeated."""
REPLY_MS = 60_000
"""How long `mail.call` waits by default."""
LOOK = 0.2
"""How often a repeated `mail.call` looks for its reply, in seconds."""


@dataclass(frozen=True)
class Folded(Generic[T]):
    """The state that results from the events of a journal."""

    state: T
    revision: int | None
    """The revision of the newest event; `None` if there is none."""

    @property
    def unchanged(self) -> dict[str, Any]:
        """The arguments with which `append` is refused as a conflict if there are newer events."""
        return {"expected": "none"} if self.revision is None else {"expected_revision": self.revision}


def _waits(wait_ms: int | None, what: str) -> Iterator[int]:
    """Give the time for each request, until the whole time is over."""
    end = None if wait_ms is None else time.monotonic() + wait_ms / 1000
    while True:
        yield WAIT_MS if end is None else min(WAIT_MS, max(int((end - time.monotonic()) * 1000), 0))
        if end is not None and time.monotonic() >= end:
            raise TimeoutError(f"{what} has not ended within {wait_ms} ms; it goes on")


async def task_result(io: Blocking, task: int, wait_ms: int | None) -> Any:
    """Wait for the result of a task."""
    io, waits = io.of(io.client._with_own_key(None)), _waits(wait_ms, f"task {task}")
    while (ended := await io.queue.await_(task, wait_ms=next(waits))).waiting:
        pass
    if ended.state != "done":
        raise FailedError(f"task {task}", ended.state, ended.reason)
    if hasattr(ended, "result_redacted"):
        raise FailedError(f"task {task}", ended.state, "its result was redacted")
    return ended.result


async def task(io: Blocking, queue: str, body: Any, wait_ms: int | None, terms: dict[str, Any]) -> Any:
    """Push a task, and wait for its result."""
    with unless_failed(io.client):
        return await task_result(io, (await io.queue.push(queue, body, **terms)).task, wait_ms)


async def auction(io: Blocking, market: str, task: Any, wait_ms: int | None, terms: dict[str, Any]) -> Any:
    """Open an auction, and wait for the result of its first winner that has one."""
    key = step_key(io.client)
    before = (await io.space.me()).index if key else 0
    while True:
        asked = await io.auction.ask(market, task, **terms)
        try:
            with unless_failed(io.client):
                return await _award(io, asked.auction, wait_ms)
        except FailedError as error:
            if not key or error.state != "failed" or asked.index > before:
                raise
        # An earlier try of the step has opened it. All later tries follow the same chain of keys.
        io = io.of(io.client.with_options(key=f"{key}/auction/{asked.auction}"))


async def _award(io: Blocking, number: int, wait_ms: int | None) -> Any:
    io, waits = io.of(io.client._with_own_key(None)), _waits(wait_ms, f"auction {number}")
    shown = await io.auction.show(number)
    while shown.state not in ("done", "failed", "cancelled"):
        shown = await io.auction.show(number, after=shown.stage, wait_ms=next(waits))
    for award in shown.awards:
        if award.state == "done":
            if hasattr(award, "result_redacted"):
                raise FailedError(f"auction {number}", shown.state, "its result was redacted")
            if shown.state != "done" or sum(one.state == "done" for one in shown.awards) > 1:
                report("`auction.call` returns only one of the results that were asked for; use `ask` and `show`")
            return award.result
    raise FailedError(f"auction {number}", shown.state, shown.reason)


async def reply(io: Blocking, to: str, body: Any, wait_ms: int, terms: dict[str, Any]) -> Any:
    """Send a message, and wait for the content of its reply."""
    with unless_failed(io.client):
        return await _reply(io, to, body, wait_ms, terms)


async def _late_reply(io: Blocking, message: int, end: float) -> Any:
    """Wait for the reply to a request whose key has a stored timeout."""
    while (sent := await io.mail.show(message)).stage != "answered":
        if sent.stage is None or time.monotonic() >= end:
            return None
        await io.sleep(LOOK)
    async for one in await io.mail.history(sent.from_, sent.to):
        if (one.reply_to, one.from_) == (message, sent.to):
            return one
    return None


async def _reply(io: Blocking, to: str, body: Any, wait_ms: int, terms: dict[str, Any]) -> Any:
    end, key = time.monotonic() + wait_ms / 1000, step_key(io.client)
    asked = await io.mail.request(to, body, wait_ms=wait_ms, **terms)
    io, answer = io.of(io.client._with_own_key(None)), asked.reply
    if answer is None and key:
        answer = await _late_reply(io, asked.message, end)
    if answer is not None:
        if hasattr(answer, "body_redacted"):
            raise FailedError(f"message {asked.message}", asked.state, "its reply was redacted")
        return answer.body
    if asked.state in ("dead", "cancelled"):
        history = (await io.mail.show(asked.message)).history
        raise FailedError(f"message {asked.message}", asked.state, history[-1].reason if history else None)
    raise TimeoutError(f"`{to}` has not replied within {wait_ms} ms; message {asked.message} is {asked.state}")


async def value(io: Blocking, key: str, default: Any) -> Any:
    """Return the value of a key, or the default."""
    try:
        found = await io.kv.get(key)
    except NotFoundError:
        if io.client._table is not None:  # A missing table has the same code.
            await io.call("kv", "show", {})
        return default
    if hasattr(found, "value_redacted"):
        report(f"the value of `{key}` was redacted; write or delete the key, or read it with `get`")
    return found.value


async def _check_start(io: Blocking, journal: str, initial: Any) -> None:
    """Refuse a fold of a truncated journal, unless it begins with the snapshot."""
    with suppress(GoneError, TypeError):
        snapshot = (await io.journal.load(journal, limit=1)).snapshot
        if snapshot and snapshot.state == (initial if isinstance(initial, bytes) else as_sent(initial, "")):
            return
    text = f"journal `{journal}` was truncated, so `fold` lacks its first events; begin with its snapshot"
    raise GoneError(f"{text}, or use `journal.read`", {"code": "gone"})


async def fold(io: Blocking, journal: str, step: Callable[[T, ReadEvent], T], state: T) -> Folded[T]:
    """Apply all events of a journal to a state."""
    try:
        page = await io.journal.read(journal)
    except NotFoundError:
        return Folded(state, None)
    revision = None
    if (oldest := page.events[0].revision if page.events else page.revision + 1) > page.begins:
        await _check_start(io, journal, state)
        revision = oldest - 1
    async for event in page:
        if hasattr(event, "data_redacted"):
            text = f"event {event.revision} of journal `{journal}` was redacted, so `fold` lacks it; use `journal.read`"
            raise GoneError(text, {"code": "gone"})
        state, revision = step(state, event), event.revision
    return Folded(state, revision)

"""Calls that wait for an outcome, or stand in for a missing one. Both kinds of clients use them."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any, Generic, TypeVar

from .._errors import FailedError
from .._transport.io import Blocking
from ..verbs.errors import NotFoundError
from ..verbs.journal import ReadEvent

T = TypeVar("T")

WAIT_MS = 20_000
"""How long one request waits; then it is repeated."""
REPLY_MS = 60_000
"""How long `mail.call` waits by default."""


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
    return await task_result(io, (await io.queue.push(queue, body, **terms)).task, wait_ms)


async def auction(io: Blocking, market: str, task: Any, wait_ms: int | None, terms: dict[str, Any]) -> Any:
    """Open an auction, and wait for the result of its first winner that has one."""
    number = (await io.auction.ask(market, task, **terms)).auction
    io, waits = io.of(io.client._with_own_key(None)), _waits(wait_ms, f"auction {number}")
    shown = await io.auction.show(number)
    while shown.state not in ("done", "failed", "cancelled"):
        shown = await io.auction.show(number, after=shown.stage, wait_ms=next(waits))
    for award in shown.awards:
        if award.state == "done":
            if hasattr(award, "result_redacted"):
                raise FailedError(f"auction {number}", shown.state, "its result was redacted")
            return award.result
    raise FailedError(f"auction {number}", shown.state, shown.reason)


async def reply(io: Blocking, to: str, body: Any, wait_ms: int, terms: dict[str, Any]) -> Any:
    """Send a message, and wait for the content of its reply."""
    asked = await io.mail.request(to, body, wait_ms=wait_ms, **terms)
    io = io.of(io.client._with_own_key(None))
    if asked.reply is not None:
        if hasattr(asked.reply, "body_redacted"):
            raise FailedError(f"message {asked.message}", asked.state, "its reply was redacted")
        return asked.reply.body
    if asked.state in ("dead", "cancelled"):
        history = (await io.mail.show(asked.message)).history
        raise FailedError(f"message {asked.message}", asked.state, history[-1].reason if history else None)
    raise TimeoutError(f"`{to}` has not replied within {wait_ms} ms; message {asked.message} is {asked.state}")


async def value(io: Blocking, key: str, default: Any) -> Any:
    """Return the value of a key, or the default."""
    try:
        return (await io.kv.get(key)).value
    except NotFoundError:
        return default


async def fold(io: Blocking, journal: str, step: Callable[[T, ReadEvent], T], state: T) -> Folded[T]:
    """Apply all events of a journal to a state."""
    try:
        page = await io.journal.read(journal)
    except NotFoundError:
        return Folded(state, None)
    revision = None
    async for event in page:
        state, revision = step(state, event), event.revision
    return Folded(state, revision)

"""Streams: events of a space, messages of a topic, events of a journal, output of a task.

A stream continues after a lost connection where it was: each record has an id, and a new connection sends the last one.
If its space or journal does not exist yet, it waits for it, and begins at its start.
"""

from __future__ import annotations

import asyncio
import copy
import re
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable, Generator, Iterator, Mapping, Sequence
from contextlib import suppress
from http.client import HTTPException
from typing import TYPE_CHECKING, Any, Generic, TypeVar
from urllib.parse import urlencode

from .._errors import CancelledError, Fault, Refusal, refusal
from .._record import Record
from ..verbs import journal, queue, topic
from ..verbs.errors import NotFoundError
from . import wire as _wire
from .framing import EventReader, json_object
from .http import PAUSE_FIRST, Cancellation, Tries, cancellation, log
from .io import Blocking, Native

if TYPE_CHECKING:
    from .._client.blocking import Client

T = TypeVar("T")

SILENCE_MAX = 40.0
"""How long a stream may be silent, in seconds. The node sends heartbeats more often."""
PATIENCE = 3600.0
"""How long a stream that was open waits for a node that is away, in seconds."""
LOOK = 0.2
"""How often a stream looks whether its space exists, in seconds."""

_ID = re.compile(rb"[ -~]*")


class Event(Record):
    """An event as a CloudEvent."""

    id: str
    """The id. A stream can continue after it."""

    type: str
    """The type, such as `synod.queue.finished`."""

    subject: str | None = None
    """The object of the event."""

    time: str
    """When it happened."""

    source: str
    """The space."""

    agent: str | None = None
    """The agent that caused it."""

    traceparent: str | None = None
    """The W3C trace context of the command that caused it."""

    data: dict[str, Any]
    """The fields of the event."""


class Stream(Generic[T]):
    """Iterates over records. Each `next` waits for the next one, until `close` is called, also by another thread."""

    def __init__(self, records: Generator[T, None, None]) -> None:
        self._records, self._closing = records, Cancellation()

    def __iter__(self) -> Iterator[T]:
        return self

    def __next__(self) -> T:
        with self._closing:
            try:
                return next(self._records)
            except CancelledError:
                if self._closing.cancelled:
                    raise StopIteration from None
                raise

    def close(self) -> None:
        """Close the connection. If another thread waits for the next record, its loop ends."""
        self._closing.cancel()
        with suppress(ValueError):  # That thread closes the connection.
            self._records.close()


class Ended(Exception):
    """The stream has sent its last record."""


class Feed(Generic[T]):
    """What a stream reads, and how far it has come."""

    def __init__(
        self, path: str, words: Mapping[str, str | None], last: str | None, read: Callable[[dict[str, Any]], T]
    ) -> None:
        self._path = f"{path}?{urlencode({name: word for name, word in words.items() if word is not None})}"
        self.last, self._read = last, read
        self._reader = EventReader()
        self.was_open = self._has_waited = False

    def await_source(self, refused: NotFoundError) -> None:
        """Log once that the space or journal does not exist yet. One that has existed is not waited for."""
        if self.was_open:
            raise refused
        if not self._has_waited:
            self._has_waited = True
            log.warning("the stream waits, because %s", refused.detail.partition(";")[0])

    def request(self, client: Client) -> tuple[str, dict[str, str]]:
        """Return path and headers for a new connection."""
        self._reader = EventReader()
        resumed = {} if self.last is None else {"last-event-id": self.last}
        return client._path + self._path, {**client._headers, "accept": "text/event-stream", **resumed}

    def parse(self, line: bytes) -> T | None:
        """Read a whole line without its LF. Return the record that it ends."""
        if not (event := self._reader.read(line)):
            return None
        last, data = event.get(b"id"), event.get(b"data")
        fields = {} if data is None else json_object(data)
        if fields is None or (last and not _ID.fullmatch(last)):
            raise self._damage()
        if event.get(b"event") == b"end":
            if (code := fields.get("code")) == "ended":
                raise Ended
            raise refusal(fields) if isinstance(code, str) else Refusal(fields.get("detail", "the stream has ended"))
        try:
            record = None if data is None else self._read(fields)
        except (ValueError, TypeError, AttributeError) as error:
            raise self._damage() from error
        self.last = self.last if last is None else last.decode()
        return record

    def _damage(self) -> Fault:
        return Fault(f"the stream has an invalid event after {self.last or 'its start'}; check the proxy")


async def _index(io: Blocking) -> int | None:
    """Return the newest index of the space; `None` if it does not exist."""
    try:
        return (await io.space.show()).index
    except NotFoundError:
        return None


async def of_events(
    io: Blocking,
    *,
    after: str | None = None,
    event: str | None = None,
    machine: str | None = None,
    match: str | None = None,
) -> Feed[Event]:
    """Begin with the events of a space."""
    # With the present position, a connection that is lost before the first event loses none.
    after = str(await _index(io) or 0) if after is None else after
    # `type` of an event has this prefix, the filter has not.
    return Feed(
        "events", {"event": event and event.removeprefix("synod."), "machine": machine, "match": match}, after, Event
    )


async def of_topic(
    io: Blocking, topic_name: str, from_: str = "end", *, key: str | None = None, type: str | None = None
) -> Feed[topic.ReadMessage]:
    """Begin with the messages of a topic or pattern."""
    if from_ == "end" and await _index(io) is None:
        from_ = "start"
    elif from_ == "end":
        from_ = str((await io.topic.read(topic_name, from_="end", max=1, expect=True)).next)
    words = {"topic": topic_name, "from": from_, "key": key, "type": type, "expect": "true"}
    return Feed("topic/subscribe", words, None, topic.ReadMessage)


async def of_journal(
    io: Blocking,
    journal_name: str | None = None,
    from_: str | int = "end",
    *,
    category: str | None = None,
    pattern: str | None = None,
    types: Sequence[str] = (),
) -> Feed[journal.ReadEvent]:
    """Begin with the events of a journal, or of several."""
    if from_ == "end" and journal_name is not None:
        try:
            from_ = (await io.journal.read(journal_name, backwards=True, limit=1)).revision + 1
        except NotFoundError:
            from_ = "start"
    elif from_ == "end":
        from_ = await _index(io) or "start"
    words = {
        "journal": journal_name, "category": category, "pattern": pattern,
        "from": str(from_), "types": ",".join(types) or None,
    }  # fmt: skip
    return Feed("journal/subscribe", words, None, journal.ReadEvent)


async def of_task(task: int, after: str | None) -> Feed[queue.OutputRecord]:
    """Begin with the output of a task."""
    feed = Feed("queue/subscribe", {"task": str(task)}, after, queue.OutputRecord)
    feed.was_open = True  # A task that does not exist is not waited for.
    return feed


class Events(Stream[T]):
    """Iterates over a stream. Each `next` waits for the next record."""

    def __init__(self, client: Client, feed: Feed[T]) -> None:
        self._client, self._feed = client, feed
        super().__init__(self._stream())

    @property
    def last(self) -> str | None:
        """The id of the last record. Give it to a new stream to continue after it."""
        return self._feed.last

    @last.setter
    def last(self, last: str | None) -> None:
        self._feed.last = last

    def again(self, last: str | None) -> Events[T]:
        """Return the same stream, continued after the record with this id."""
        feed = copy.copy(self._feed)
        feed.last = last
        return Events(self._client, feed)

    def _stream(self) -> Generator[T, None, None]:
        client, patience = self._client, self._client._patience
        while True:
            try:
                with client._node.open(*self._feed.request(client), SILENCE_MAX, patience) as response:
                    patience, self._feed.was_open = PATIENCE, True
                    yield from (record for line in response if (record := self._feed.parse(line)) is not None)
            except Ended:
                return
            except NotFoundError as refused:
                self._feed.await_source(refused)
                cancellation().wait(LOOK)
            except (OSError, HTTPException):
                pass  # The connection was lost, or has been silent for too long.
            cancellation().wait(PAUSE_FIRST)


class AsyncEvents(Generic[T]):
    """Iterates over a stream. Each step waits for the next record."""

    def __init__(self, client: Client, begin: Callable[[Blocking], Awaitable[Feed[T]]]) -> None:
        self._client, self._begin, self._patience = client, begin, client._patience
        self._feed: Feed[T] | None = None
        self._wire: _wire.Wire | None = None
        self._lines: deque[bytes] = deque()
        self._rest, self._turn, self._has_ended = bytearray(), 0, False

    @property
    def last(self) -> str | None:
        """The id of the last record. Give it to a new stream to continue after it."""
        return self._feed.last if self._feed else None

    def __aiter__(self) -> AsyncIterator[T]:
        return self

    async def __anext__(self) -> T:
        if not self._has_ended:
            try:
                return await self._next()
            except Ended:
                pass
            except Fault:
                self.close()  # Another step must not skip an invalid event.
                raise
        self._has_ended = True
        self.close()
        raise StopAsyncIteration

    async def _next(self) -> T:
        if self._feed is None:
            self._feed = await self._begin(Native(self._client))
        while True:
            while self._lines:
                if (record := self._feed.parse(self._lines.popleft())) is not None:
                    return record
            self._wire = self._wire or await self._open(self._feed)
            try:
                piece = await self._wire.piece()
            except TimeoutError:
                self._client._node._look_again(self._turn)  # A frozen node would also accept the next connection.
                piece = b""
            except OSError:
                piece = b""
            except BaseException:
                self.close()
                raise
            self._rest += piece
            if b"\n" in piece:
                self._lines.extend(bytes(self._rest).split(b"\n"))
                self._rest = bytearray(self._lines.pop())
            if not piece:
                self.close()
                await asyncio.sleep(PAUSE_FIRST)

    async def _open(self, feed: Feed[T]) -> _wire.Wire:
        node = self._client._node

        def once() -> Awaitable[_wire.Wire]:
            (path, headers), self._turn = feed.request(self._client), node._turn
            return _wire.start(node, ("GET", path, None, headers), SILENCE_MAX)

        while True:
            try:
                wire = await _wire.retry(node, once, Tries(node, self._patience, False))
            except NotFoundError as refused:
                feed.await_source(refused)
                await asyncio.sleep(LOOK)
            else:
                self._patience, feed.was_open = PATIENCE, True
                return wire

    def close(self) -> None:
        """Close the connection. Another step opens a new one."""
        if self._wire:
            self._wire.sock.close()
        self._wire, self._rest = None, bytearray()
        self._lines.clear()

    def __del__(self) -> None:
        self.close()

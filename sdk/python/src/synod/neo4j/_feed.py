"""Follows a topic or journals.

The position is stored in the database, as a node with the label `SynodCursor`. It moves in the transaction that writes
what was read, and only from where this program believes it to be. So a crash loses nothing, and of two programs that
follow the same source, one writes each batch.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import chain
from typing import Any, NamedTuple

from .._client.blocking import Client
from .._transport.http import Cancellation, cancellation
from ..verbs.errors import NotFoundError
from ..verbs.journal import ReadEvent
from ._changes import BodyError, Change, Version
from ._faults import Halving
from ._graph import Move, MovedError, Writer
from ._report import Report
from ._run import line

PAUSE = 1.0
"""How long to wait for a journal that does not exist yet, in seconds."""


class Entry(NamedTuple):
    """A message or an event."""

    name: str
    """What it is, for people."""
    record: Any
    body: Any
    version: Version
    position: str
    """The position after it."""


Checked = tuple[Entry, Sequence[Change]]


class Page(NamedTuple):
    """What was read at once."""

    entries: Sequence[Entry]
    next: str
    is_last: bool


Read = Callable[[Client, str | None, int, int], Page]
"""Reads from a position: at most so many entries, waiting for so many milliseconds."""


def topic(name: str) -> Read:
    """Read a topic, or all topics that match a pattern."""

    def read(client: Client, position: str | None, most: int, wait_ms: int) -> Page:
        page = client.topic.read(name, from_=position, max=most, wait_ms=wait_ms, expect=True)
        entries = [
            Entry(f"message {one.offset} of topic {one.topic or name}", one, one.body, version(one.cursor), one.cursor)
            for one in page.messages
        ]
        return Page(entries, page.next, page.waiting)

    return read


def journal(name: str) -> Read:
    """Read one journal."""

    def read(client: Client, position: str | None, most: int, wait_ms: int) -> Page:
        start = None if position is None else int(position)
        page = client.journal.read(name, from_=start, limit=most, wait_ms=wait_ms)
        return Page([_event(one, str(one.revision + 1)) for one in page.events], str(page.next), page.waiting)

    return read


def journals(*, category: str | None = None, pattern: str | None = None) -> Read:
    """Read the journals of a category, or those whose names match a pattern."""

    def read(client: Client, position: str | None, most: int, wait_ms: int) -> Page:
        if category is not None:
            page = client.journal.category(category, after=position, limit=most, wait_ms=wait_ms)
        else:
            page = client.journal.all(pattern, after=position, limit=most, wait_ms=wait_ms)
        return Page([_event(one, one.place) for one in page.events], page.next, page.waiting)

    return read


def _event(event: ReadEvent, position: str) -> Entry:
    name = f"event {event.revision} of journal {event.journal}"
    return Entry(name, event, event.data, version(event.place), position)


def version(position: str) -> Version:
    """Turn a position into a version.

    `17@8` is offset 17 of topic number 8, and `412.3@980` payload 3 of request 412. What the node gives out after it
    was restored from a backup ends in `~` and a number, and is newer than everything before.
    """
    place, _, restored = position.partition("~")
    place, _, number = place.partition("@")
    numbers = place.split(".")
    return tuple(int(part or 0) for part in [restored, *([number] if len(numbers) == 1 else []), *numbers])


class Feed:
    """A topic or journals, as a source."""

    def __init__(
        self,
        name: str,
        read: Read,
        writer: Writer,
        report: Report,
        stop: Cancellation,
        *,
        batch: int,
        convert: Callable[[Any], Any] | None = None,
        from_start: bool = False,
        skip_invalid: bool = False,
    ) -> None:
        self.name = name
        self._read, self._writer, self._report, self._stop = read, writer, report, stop
        self._batches, self._convert = Halving(batch, report.note), convert
        self._from_start, self._skip_invalid = from_start, skip_invalid
        self._source: str | None = None
        self._stored: str | None = None
        self._next: str | None = None

    def step(self, client: Client, wait_ms: int) -> bool:
        """Read the next entries, and write them."""
        if self._source is None:
            source = f"{self.name} of space {client.space.show().id}"
            self._stored = self._writer.position(source)
            self._next = None if self._from_start else self._stored
            self._source = source
        with self._stop:
            try:
                page = self._read(client, self._next, self._batches.most, wait_ms)
            except NotFoundError:
                cancellation().wait(PAUSE if wait_ms else 0)
                return False
        try:
            if page.entries:
                self._write(self._source, [(entry, self._check(entry)) for entry in page.entries])
            self._next = page.next
        except MovedError as moved:
            self._report.count("repeated", len(page.entries))
            self._stored = self._next = moved.position
        return not page.is_last

    def left(self, client: Client) -> str:
        """Other writers hold nothing back."""
        return ""

    def hand_back(self, patience: float) -> None:
        """Nothing is held: what was not written is read again."""

    def _check(self, entry: Entry) -> list[Change]:
        """Return what an entry says."""
        try:
            body = self._convert(entry.record) if self._convert else entry.body
            return self._writer.schema.changes(body, entry.version)
        except Exception as error:
            self._refuse(entry, str(error) if isinstance(error, BodyError) else f"{type(error).__name__}: {error}")
            return []

    def _refuse(self, entry: Entry, reason: str) -> None:
        """Skip an entry that cannot be written, or stop."""
        if not self._skip_invalid:
            raise BodyError(f"cannot write {entry.name}: {reason}; to go on without it, use --skip-invalid")
        self._report.note(f"skipped {entry.name}: {reason}")
        self._report.count("skipped")

    def _write(self, source: str, batch: Sequence[Checked]) -> None:
        """Write entries and move the position."""

        def write(part: Sequence[Checked]) -> None:
            end = part[-1][0].position
            self._writer.apply(chain.from_iterable(changes for _, changes in part), Move(source, self._stored, end))
            self._stored = self._next = end
            self._report.count("written", len(part))

        def refuse(checked: Checked, error: Exception) -> None:
            self._refuse(checked[0], line(error))
            write([(checked[0], [])])

        self._batches.write(batch, write, refuse)

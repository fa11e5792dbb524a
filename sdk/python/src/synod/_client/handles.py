"""The methods that do more than send one command. They extend the generated ones."""

from __future__ import annotations

import io
import json
from collections.abc import Callable, Generator, Sequence
from typing import IO, Any, Literal, TypeVar

from .._errors import Refusal
from .._transport.events import PATIENCE, Events, Stream, of_journal, of_task, of_topic
from .._transport.io import Blocking, finish
from ..verbs import auction, ballot, blob, doc, election, journal, kv, lock, mail, queue, text, topic
from ..verbs.errors import ConflictError, GoneError
from . import ballot as _ballot
from . import calls as _calls
from . import sync as _sync
from .doc import DocCopy
from .holding import HeldElection, HeldLock, Holding, Leading, Locking
from .repeats import check_sync, without_key
from .text import Changes, TextCopy

T = TypeVar("T")

PIECE = 4 << 20
"""Bytes of a blob in one request."""


class Queue(queue.Queue):
    """The commands and queries of `queue`."""

    def call(self, queue_name: str, body: Any = None, *, wait_ms: int | None = None, **terms: Any) -> Any:
        """Push a task with the arguments of `push`, and return its result.

        Raises `FailedError` if it is dead or cancelled, and `TimeoutError` after `wait_ms`; by default it has no limit.
        """
        return finish(_calls.task(Blocking(self._client), queue_name, body, wait_ms, terms))

    def follow(self, task: int, *, after: str | None = None) -> Events[queue.OutputRecord]:
        """Iterate over the output of a task, with its notes and states, until it has ended.

        A record of the kind `chunk` has `data`. At one of the kind `reset`, discard all chunks: those that still count
        follow. It begins at the start, or after the record whose `cursor` is `after`.
        """
        return Events(self._client, finish(of_task(task, after)))


class Mail(mail.Mail):
    """The commands and queries of `mail`."""

    def call(self, to: str, body: Any, *, wait_ms: int = _calls.REPLY_MS, **terms: Any) -> Any:
        """Send a message with the arguments of `request`, and return the content of the reply.

        Raises `FailedError` if it becomes a dead letter, and `TimeoutError` after `wait_ms`.
        """
        return finish(_calls.reply(Blocking(self._client), to, body, wait_ms, terms))


class Auction(auction.Auction):
    """The commands and queries of `auction`."""

    def call(self, market: str, task: Any, *, wait_ms: int | None = None, **terms: Any) -> Any:
        """Open an auction with the arguments of `ask`, and return the result of its winner.

        Raises `FailedError` if no winner delivers, and `TimeoutError` after `wait_ms`; by default it has no limit.
        """
        return finish(_calls.auction(Blocking(self._client), market, task, wait_ms, terms))


class Kv(kv.Kv):
    """The commands and queries of `kv`."""

    def value(self, key: str, default: Any = None) -> Any:
        """Return the value of a key, or the default if the key or the space does not exist."""
        return finish(_calls.value(Blocking(self._client), key, default))


class Lock(lock.Lock):
    """The commands and queries of `lock`."""

    def hold(
        self,
        names: str | Sequence[str],
        *,
        shared: bool = False,
        wait_ms: int | None = None,
        ttl_ms: int | None = None,
        note: str | None = None,
    ) -> Holding[HeldLock]:
        """Lock names or paths for a `with` block. The arguments are those of `acquire`.

        Blocks exclude each other, also in threads and coroutines of one client. A nested block re-enters.
        """
        return Locking(
            self._client,
            names if isinstance(names, str) else ", ".join(map(str, names)),
            lambda own: own.lock.acquire(
                names, shared=shared, wait_ms=wait_ms, ttl_ms=ttl_ms, note=note, separate=True
            ),
            ttl_ms,
        )


class Election(election.Election):
    """The commands and queries of `election`."""

    def lead(
        self, name: str, *, wait_ms: int | None = None, ttl_ms: int | None = None, value: str | None = None
    ) -> Holding[HeldElection]:
        """Lead an election for a `with` block. The arguments are those of `campaign`.

        One block leads at a time, also among threads and coroutines of one client.
        """
        return Leading(self._client, name, wait_ms, ttl_ms, value)


class Topic(topic.Topic):
    """The commands and queries of `topic`."""

    def subscribe(
        self, topic_name: str, from_: str = "end", *, key: str | None = None, type: str | None = None
    ) -> Events[topic.ReadMessage]:
        """Iterate over the messages of a topic or pattern. A topic need not exist yet.

        Args:
            topic_name: The topic, or a pattern such as `orders.*`.
            from_: `start`, `end`, or the `cursor` of a message.
            key: Only messages with this key.
            type: Only messages of this type.
        """
        return Events(self._client, finish(of_topic(Blocking(self._client), topic_name, from_, key=key, type=type)))


def listed_events(events: Sequence[journal.AppendEvent] | str, data: Any) -> Sequence[journal.AppendEvent]:
    """Return the events of a call of `append`."""
    if isinstance(events, str):
        return [{"type": events, "data": data}]
    if data is not None:
        raise TypeError("a list of events takes no `data`; put it into each event")
    return events


class Journal(journal.Journal):
    """The commands and queries of `journal`."""

    def append(
        self,
        journal: str,
        events: Sequence[journal.AppendEvent] | str,
        data: Any = None,
        *,
        expected: Literal["any", "none", "exists"] | None = None,
        expected_revision: int | None = None,
    ) -> journal.AppendReply:
        """Append events, or one event of this type with `data`, optionally only at an expected revision."""
        listed = listed_events(events, data)
        return super().append(journal, listed, expected=expected, expected_revision=expected_revision)

    def subscribe(
        self,
        journal_name: str | None = None,
        from_: str | int = "end",
        *,
        category: str | None = None,
        pattern: str | None = None,
        types: Sequence[str] = (),
    ) -> Events[journal.ReadEvent]:
        """Iterate over the events of a journal, or of all journals of a category or pattern.

        Args:
            journal_name: The journal.
            from_: `start`, `end`, or a revision; for several journals the `place` of an event.
            category: A category, instead of a journal.
            pattern: A pattern, instead of a journal.
            types: Only events of these types.
        """
        own = Blocking(self._client)
        feed = of_journal(own, journal_name, from_, category=category, pattern=pattern, types=types)
        return Events(self._client, finish(feed))

    def fold(self, journal_name: str, step: Callable[[T, journal.ReadEvent], T], initial: T) -> _calls.Folded[T]:
        """Compute a state from all events of a journal, which need not exist: `step(state, event)` returns the next."""
        return finish(_calls.fold(Blocking(self._client), journal_name, step, initial))


class Blob(blob.Blob):
    """The commands and queries of `blob`."""

    def store(
        self, content: bytes | str | IO[bytes], *, media_type: str | None = None, name: str | None = None
    ) -> blob.SealReply:
        """Store bytes, text as UTF-8, or a file of any length. The reply has its name, which payloads can mention."""
        content = content.encode() if isinstance(content, str) else content
        source = io.BytesIO(content) if isinstance(content, (bytes, bytearray, memoryview)) else content
        if isinstance(source, io.TextIOBase) or not hasattr(source, "read"):
            raise TypeError(f"a blob takes bytes, text or a file opened with 'rb', not {type(source).__name__}")
        begun = without_key(self._client, "blob.store").blob.begin(media_type=media_type, name=name)
        size, offset = PIECE // begun.part_bytes * begun.part_bytes or begun.part_bytes, 0
        while True:
            piece = _read(source, size)
            is_last = len(piece) < size
            headers = {
                **self._client._headers,
                "upload-offset": str(offset),
                "upload-complete": "?1" if is_last else "?0",
            }
            path = f"{self._client._path}blob/upload/{begun.upload}"
            try:
                answer = self._client._node.send("PATCH", path, piece, headers)
            except ConflictError as error:
                # The answer to an earlier try was lost: the node already has this piece.
                if error.current != offset + len(piece) or is_last:
                    raise
                answer = b""
            offset += len(piece)
            if is_last:
                return blob.SealReply(json.loads(answer))

    def load(self, name: str) -> bytes:
        """Read a whole blob."""
        path = f"{self._client._path}blob/{name}"
        return self._client._node.send("GET", path, None, dict(self._client._headers))


def _read(source: IO[bytes], size: int) -> bytes:
    """Read this many bytes, or the rest. A pipe returns fewer at a time, and only an empty read is its end."""
    content = bytearray()
    while len(content) < size and (more := source.read(size - len(content))) != b"":
        content += more
    return bytes(content)


class Doc(doc.Doc):
    """The commands and queries of `doc`."""

    def sync(self, copy: DocCopy) -> _sync.Synced:
        """Synchronise a copy with the node, in both directions. Safe to repeat after an interruption."""
        return _sync.sync(without_key(self._client, "doc.sync"), copy)


class Text(text.Text):
    """The commands and queries of `text`."""

    def copy(self, name: str) -> TextCopy:
        """Return a copy of a text."""
        page = self.read(name)
        content, version = page.content, page.version
        while page.next_line is not None:
            page = self.read(name, version=version, from_line=page.next_line)
            content += page.content
        return TextCopy(name, content, version)

    def sync(self, copy: TextCopy) -> Changes:
        """Send the edits of a copy, and merge those of others into it. Its text changes at the end.

        Safe to repeat after an interruption. If the node refuses an edit, for example because the text would be too
        long, the edit stays in the copy, and the next call sends it again together with later ones.
        Use the same agent each time, because the node recognises a repeated edit by its agent.
        A copy that is so old that the node no longer keeps its version is refused as `gone`: make a new one.

        Returns:
            What others changed in the text of the copy, in order: the steps of each edit.
        """
        check_sync(self._client, has_edits=copy.is_ahead)
        with copy._turn:
            copy._begin()
            while True:
                verb, fields, key = copy._ask()
                try:
                    reply = self._client._with_own_key(key).call("text", verb, fields)
                except Refusal as refusal:
                    copy._refused(verb, refusal)
                    continue
                if (changes := copy._answer(verb, reply)) is not None:
                    return changes

    def follow(self, copy: TextCopy) -> Stream[Changes]:
        """Sync a copy now and whenever the text changes, and iterate over what others changed: see `sync`.

        Own edits that are made inside of the loop are sent too. What another sync of this copy returns is not repeated.
        """
        return Stream(self._follow(copy))

    def _follow(self, copy: TextCopy) -> Generator[Changes, None, None]:
        client, events = self._client, None
        while True:
            if events is None:  # From a position before the sync, so that no change is missed.
                events = client.events(after=str(client.space.show().index), **copy._events())
            if changes := client.text.sync(copy):
                yield changes
            client = self._client.with_options(patience=PATIENCE)
            try:
                while not copy.is_ahead and not copy._lacks(next(events)):
                    pass
            except GoneError:
                events = None


class Ballot(ballot.Ballot):
    """The commands and queries of `ballot`."""

    def vote(self, ballot_number: int, choice: str, *, key: _ballot.Key | None = None) -> ballot.CastReply:
        """Vote. A ballot that needs signatures gets one by `key`; default: the stored key of this agent."""
        return _ballot.vote(self._client, ballot_number, choice, key)

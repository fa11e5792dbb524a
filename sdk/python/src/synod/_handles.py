"""The methods that do more than send one command. They extend the generated ones."""

from __future__ import annotations

import io
import json
import time
from collections.abc import Callable, Generator, Sequence
from contextlib import ExitStack
from types import TracebackType
from typing import IO, TYPE_CHECKING, Any, Generic, TypeVar

from . import _ballot, _sync
from ._blocks import Block, around, take_turn
from ._doc import DocCopy
from ._errors import Fault, Refusal, SynodError
from ._events import PATIENCE, Events, Stream
from ._http import log
from ._lease import Interrupt, Lease, LeaseLostError
from ._record import Reply
from ._text import Changes, TextCopy
from .verbs import ballot, blob, doc, election, journal, lock, text, topic
from .verbs.errors import ConflictError, GoneError, HeldError

if TYPE_CHECKING:
    from ._client import Client

H = TypeVar("H", bound="Leased")

PIECE = 4 << 20
"""Bytes of a blob in one request."""


class Leased(Reply):
    """What a `with` block holds."""

    lost: bool = False
    """Whether the lease is lost, so that another agent may have the resource now."""


class HeldLock(Leased, lock.AcquireReply):
    """A lock that a `with` block holds."""


class HeldElection(Leased, election.CampaignReply):
    """An election that a `with` block leads."""


class Holding(Generic[H]):
    """Holds something in a `with` block: renews it there, and releases it at the end.

    If it is lost, for example because an admin broke the lock, `LeaseLostError` is raised inside of the block.
    """

    _machine: str
    _release: str

    def __init__(self, client: Client, ttl_ms: int | None) -> None:
        self._client, self._ttl_ms = client, ttl_ms
        self._is_borrowed = False
        """Whether an enclosing block releases it."""
        self.interrupt = Interrupt()

    def _acquire(self, at_end: ExitStack) -> tuple[H, Block, dict[str, Any]]:
        """Return what is held, its block, and the fields that renew and release it."""
        raise NotImplementedError

    def __enter__(self) -> H:
        with ExitStack() as at_end:
            held, self.block, self._fields = self._acquire(at_end)
            self._at_end = at_end.pop_all()

        def lost(why: str) -> None:
            held.lost = True
            self.interrupt.lost(why)

        until: int = getattr(held, "until")  # noqa: B009, every lease has it
        self._lease = Lease(self._client, until, self._machine, "renew", self._fields, lost, self._ttl_ms)
        self.block.enter()
        self.interrupt.__enter__()
        return held

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        with self._at_end:
            self.block.has_ended = True
            self.interrupt.__exit__()
            self._lease.end()
            if self.interrupt.why is not None:
                raise LeaseLostError(self.interrupt.why) from None
            try:
                if not self._is_borrowed:
                    self._client._leaving().call(self._machine, self._release, self._fields)
            except Fault as fault:
                log.warning("cannot %s the %s, which ends at its deadline: %s", self._release, self._machine, fault)
            except SynodError:
                if kind is None:
                    raise


class _Locking(Holding[HeldLock]):
    _machine, _release = "lock", "release"

    def __init__(self, client: Client, acquire: Callable[[], Reply], ttl_ms: int | None) -> None:
        super().__init__(client, ttl_ms)
        self._send = acquire

    def _acquire(self, at_end: ExitStack) -> tuple[HeldLock, Block, dict[str, Any]]:
        held = HeldLock(vars(self._send()))
        return held, Block(self._client, held.lock), {"lock": held.lock, "fence": held.fence}


class _Leading(Holding[HeldElection]):
    """The node gives a session its own term again, so the blocks of one session take turns in this process."""

    _machine, _release = "election", "resign"

    def __init__(self, client: Client, name: str, wait_ms: int | None, ttl_ms: int | None, value: str | None) -> None:
        super().__init__(client, ttl_ms)
        self._name, self._wait_ms, self._value = name, wait_ms, value

    def _acquire(self, at_end: ExitStack) -> tuple[HeldElection, Block, dict[str, Any]]:
        client, name, wait_ms = self._client, self._name, self._wait_ms
        agent = client.agent_name or ""
        outer = next((block for block in reversed(around(client)) if block.holds == (agent, name)), None)
        if "@" in agent:
            since = time.monotonic()
            turn = take_turn((client._node.where, client.space_name, agent, name, outer), (wait_ms or 0) / 1000)
            if turn is None:
                detail = f"another block of `{agent}` leads `{name}` or waits for it; send `wait_ms` to wait longer"
                raise HeldError(detail, {"code": "held", "holder": agent.partition("@")[0]})
            at_end.callback(turn.release)
            wait_ms = wait_ms and max(wait_ms - int((time.monotonic() - since) * 1000), 1)
        led = client.election.campaign(name, wait_ms=wait_ms, ttl_ms=self._ttl_ms, value=self._value)
        self._is_borrowed = outer is not None and outer.term == led.term
        return HeldElection(vars(led)), Block(client, (agent, name), led.term), {"election": name, "term": led.term}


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
        return _Locking(
            self._client,
            lambda: self.acquire(names, shared=shared, wait_ms=wait_ms, ttl_ms=ttl_ms, note=note, separate=True),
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
        return _Leading(self._client, name, wait_ms, ttl_ms, value)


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
        if from_ == "end":
            from_ = str(self.read(topic_name, from_="end", max=1, expect=True).next)
        words = {"topic": topic_name, "from": from_, "key": key, "type": type, "expect": "true"}
        return Events(self._client, "topic/subscribe", words, None, topic.ReadMessage)


class Journal(journal.Journal):
    """The commands and queries of `journal`."""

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
        if from_ == "end":
            from_ = (
                self.read(journal_name, backwards=True, limit=1).revision + 1
                if journal_name is not None
                else self._client.space.show().index
            )
        words = {
            "journal": journal_name, "category": category, "pattern": pattern,
            "from": str(from_), "types": ",".join(types) or None,
        }  # fmt: skip
        return Events(self._client, "journal/subscribe", words, None, journal.ReadEvent)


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
        begun = self.begin(media_type=media_type, name=name)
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
        return _sync.sync(self._client, copy)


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

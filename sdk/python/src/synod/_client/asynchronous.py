"""The client for asyncio.

Calls and streams use no thread. Cancelling one closes its connection, which withdraws it from the node.
Leases are renewed on one thread, so a slow coroutine delays no renewal. What reads files or signs runs on threads too.
"""

from __future__ import annotations

import asyncio
import contextvars
import os
from collections.abc import AsyncIterator, Callable, Coroutine, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from types import TracebackType
from typing import Any, Generic, Literal, TypeVar

from .._errors import Fault, Refusal, SynodError
from .._lazy import Lazy, copied
from .._record import Record, takes
from .._transport import wire as _wire
from .._transport.events import PATIENCE, AsyncEvents, Event, of_events, of_journal, of_task, of_topic
from .._transport.http import Cancellation, Tries
from .._transport.io import Native
from .._transport.lease import LeaseLostError
from ..verbs import (
    agent,
    auction,
    ballot,
    blob,
    doc,
    election,
    fleet,
    journal,
    kv,
    ledger,
    lock,
    mail,
    pipeline,
    queue,
    schedule,
    space,
    text,
    topic,
)  # fmt: skip
from ..verbs.errors import GoneError
from . import calls as _calls
from . import handles
from .blocking import Client, Session, Transaction
from .doc import DocCopy
from .holding import HeldElection, HeldLock, Holding
from .repeats import check_sync
from .sync import Synced
from .table import AsyncTable, TableInfo
from .text import Changes, TextCopy

T = TypeVar("T")
R = TypeVar("R", bound=Record)

THREADS_MAX = 1_000
"""How many functions `run` calls at the same time."""
TURN = 0.01
"""How often a sync of a text looks whether another one of the same copy has ended, in seconds."""


class AsyncHolding(Generic[T]):
    """An `async with` block around something that is held.

    If a lease is lost, the block is cancelled, and `LeaseLostError` is raised at its end.
    """

    def __init__(
        self, client: AsyncClient, held: Holding[Any] | Session, give: Callable[[Any], T] = lambda value: value
    ) -> None:
        self._client, self._held, self._give = client.sync, held, give

    async def __aenter__(self) -> T:
        cancellation = Cancellation()
        entering = asyncio.ensure_future(self._held.enter(Native(self._client, cancellation)))
        try:
            value = await asyncio.shield(entering)
        except asyncio.CancelledError:
            cancellation.cancel()
            with suppress(SynodError):  # It may be granted already, and the block is not entered.
                await entering
                await self._leave(has_failed=True)
            raise
        if isinstance(self._held, Holding):
            task, loop = asyncio.current_task(), asyncio.get_running_loop()
            assert task is not None
            self._held.interrupt.on_lost = lambda: loop.call_soon_threadsafe(task.cancel)
            self._held.begin()
        return self._give(value)

    async def _leave(self, *, has_failed: bool) -> None:
        """Release it, also if this coroutine is cancelled."""
        leaving = asyncio.ensure_future(self._held.exit(Native(self._client), has_failed))
        try:
            await asyncio.shield(leaving)
        except asyncio.CancelledError:
            with suppress(Fault, Refusal):
                await leaving
            raise

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        try:
            await self._leave(has_failed=kind is not None)
        except LeaseLostError:
            if kind is asyncio.CancelledError and (task := asyncio.current_task()) and hasattr(task, "uncancel"):
                task.uncancel()
            raise


class AsyncTransaction:
    """An `async with` block whose commands take effect together, or not at all."""

    def __init__(self, txn: Transaction) -> None:
        self._txn = txn

    async def __aenter__(self) -> Transaction:
        return self._txn

    async def __aexit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if kind is None and self._txn._commands:
            self._txn._committed(await self._txn._send_async("txn", self._txn._fields()))


class Queue(queue.AsyncQueue):
    """The commands and queries of `queue`."""

    async def call(self, queue_name: str, body: Any = None, *, wait_ms: int | None = None, **terms: Any) -> Any:
        """Push a task, and return its result: see the method of `Client`."""
        return await _calls.task(Native(self._client.sync), queue_name, body, wait_ms, terms)

    def follow(self, task: int, *, after: str | None = None) -> AsyncEvents[queue.OutputRecord]:
        """Iterate over the output of a task until it has ended: see the method of `Client`."""
        return AsyncEvents(self._client.sync, lambda io: of_task(task, after))


class Mail(mail.AsyncMail):
    """The commands and queries of `mail`."""

    async def call(self, to: str, body: Any, *, wait_ms: int = _calls.REPLY_MS, **terms: Any) -> Any:
        """Send a message, and return the content of the reply: see the method of `Client`."""
        return await _calls.reply(Native(self._client.sync), to, body, wait_ms, terms)


class Auction(auction.AsyncAuction):
    """The commands and queries of `auction`."""

    async def call(self, market: str, task: Any, *, wait_ms: int | None = None, **terms: Any) -> Any:
        """Open an auction, and return the result of its winner: see the method of `Client`."""
        return await _calls.auction(Native(self._client.sync), market, task, wait_ms, terms)


class Kv(kv.AsyncKv):
    """The commands and queries of `kv`."""

    async def value(self, key: str, default: Any = None) -> Any:
        """Return the value of a key, or the default if the key or the space does not exist."""
        return await _calls.value(Native(self._client.sync), key, default)


class Lock(lock.AsyncLock):
    """The commands and queries of `lock`."""

    @takes(handles.Lock.hold)
    def hold(self, *args: Any, **terms: Any) -> AsyncHolding[HeldLock]:
        """Lock names or paths for an `async with` block: see the method of `Client`."""
        return AsyncHolding(self._client, self._client.sync.lock.hold(*args, **terms))


class Election(election.AsyncElection):
    """The commands and queries of `election`."""

    @takes(handles.Election.lead)
    def lead(self, *args: Any, **terms: Any) -> AsyncHolding[HeldElection]:
        """Lead an election for an `async with` block: see the method of `Client`."""
        return AsyncHolding(self._client, self._client.sync.election.lead(*args, **terms))


class Topic(topic.AsyncTopic):
    """The commands and queries of `topic`."""

    @takes(handles.Topic.subscribe)
    def subscribe(self, *args: Any, **only: Any) -> AsyncEvents[topic.ReadMessage]:
        """Iterate over the messages of a topic or pattern: see the method of `Client`."""
        return AsyncEvents(self._client.sync, lambda io: of_topic(io, *args, **only))


class Journal(journal.AsyncJournal):
    """The commands and queries of `journal`."""

    async def append(
        self,
        journal: str,
        events: Sequence[journal.AppendEvent] | str,
        data: Any = None,
        *,
        expected: Literal["any", "none", "exists"] | None = None,
        expected_revision: int | None = None,
    ) -> journal.AppendReply:
        """Append events, or one event of this type with `data`, optionally only at an expected revision."""
        listed = handles.listed_events(events, data)
        return await super().append(journal, listed, expected=expected, expected_revision=expected_revision)

    @takes(handles.Journal.subscribe)
    def subscribe(self, *args: Any, **only: Any) -> AsyncEvents[journal.ReadEvent]:
        """Iterate over the events of a journal, or of several: see the method of `Client`."""
        return AsyncEvents(self._client.sync, lambda io: of_journal(io, *args, **only))

    async def fold(self, journal_name: str, step: Callable[[T, journal.ReadEvent], T], initial: T) -> _calls.Folded[T]:
        """Compute a state from all events of a journal: see the method of `Client`."""
        return await _calls.fold(Native(self._client.sync), journal_name, step, initial)


class Blob(blob.AsyncBlob):
    """The commands and queries of `blob`."""

    @takes(handles.Blob.store)
    def store(self, *args: Any, **about: Any) -> Coroutine[Any, Any, blob.SealReply]:
        """Store bytes or a file of any length: see the method of `Client`."""
        return self._client.run(lambda: self._client.sync.blob.store(*args, **about))

    async def load(self, name: str) -> bytes:
        """Read a whole blob."""
        client = self._client.sync
        request = "GET", f"{client._path}blob/{name}", None, client._headers
        return await _wire.send(client._node, request, Tries(client._node, client._patience, False), client._timeout)


class Doc(doc.AsyncDoc):
    """The commands and queries of `doc`."""

    def sync(self, copy: DocCopy) -> Coroutine[Any, Any, Synced]:
        """Synchronise a copy with the node, in both directions. Do not edit it until this is done."""
        return self._client.run(self._client.sync.doc.sync, copy)


class Text(text.AsyncText):
    """The commands and queries of `text`."""

    async def copy(self, name: str) -> TextCopy:
        """Return a copy of a text."""
        page = await self.read(name)
        content, version = page.content, page.version
        while page.next_line is not None:
            page = await self.read(name, version=version, from_line=page.next_line)
            content += page.content
        return TextCopy(name, content, version)

    async def sync(self, copy: TextCopy) -> Changes:
        """Send the edits of a copy, and merge those of others into it: see the method of `Client`.

        The text changes in the event loop, so it stays as it is between two `await`.
        """
        check_sync(self._client.sync, has_edits=copy.is_ahead)
        while not copy._turn.acquire(blocking=False):
            await asyncio.sleep(TURN)
        try:
            copy._begin()
            while True:
                verb, fields, key = copy._ask()
                try:
                    reply = await self._client.sync._with_own_key(key)._send_async(f"text/{verb}", fields)
                except Refusal as refusal:
                    copy._refused(verb, refusal)
                    continue
                if (changes := copy._answer(verb, reply)) is not None:
                    return changes
        finally:
            copy._turn.release()

    async def follow(self, copy: TextCopy) -> AsyncIterator[Changes]:
        """Sync a copy now and whenever the text changes: see the method of `Client`."""
        client, events = self._client, None
        while True:
            if events is None:
                events = client.events(after=str((await client.space.show()).index), **copy._events())
            if changes := await client.text.sync(copy):
                yield changes
            client = self._client.with_options(patience=PATIENCE)
            try:
                while not copy.is_ahead and not copy._lacks(await events.__anext__()):
                    pass
            except GoneError:
                events = None


class Ballot(ballot.AsyncBallot):
    """The commands and queries of `ballot`."""

    @takes(handles.Ballot.vote)
    def vote(self, *args: Any, **vote: Any) -> Coroutine[Any, Any, ballot.CastReply]:
        """Vote: see the method of `Client`."""
        if "number" in vote:  # The earlier name.
            vote["ballot_number"] = vote.pop("number")
        return self._client.run(lambda: self._client.sync.ballot.vote(*args, **vote))


class AsyncClient:
    """A client of a node for asyncio. The arguments are those of `Client`."""

    agent = Lazy(agent.AsyncAgent)
    auction = Lazy(Auction)
    ballot = Lazy(Ballot)
    blob = Lazy(Blob)
    doc = Lazy(Doc)
    election = Lazy(Election)
    fleet = Lazy(fleet.AsyncFleet)
    journal = Lazy(Journal)
    kv = Lazy(Kv)
    ledger = Lazy(ledger.AsyncLedger)
    lock = Lazy(Lock)
    mail = Lazy(Mail)
    pipeline = Lazy(pipeline.AsyncPipeline)
    queue = Lazy(Queue)
    schedule = Lazy(schedule.AsyncSchedule)
    space = Lazy(space.AsyncSpace)
    text = Lazy(Text)
    topic = Lazy(Topic)

    def __init__(
        self,
        url: str | None = None,
        token: str | None = None,
        *,
        space: str | None = None,
        agent: str | None = None,
        data: str | os.PathLike[str] | None = None,
        ca: str | os.PathLike[str] | None = None,
        timeout: float = 15.0,
        patience: float = 30.0,
        traceparent: str | None = None,
    ) -> None:
        self.sync = Client(
            url, token, space=space, agent=agent, data=data, ca=ca,
            timeout=timeout, patience=patience, traceparent=traceparent,
        )  # fmt: skip
        """The same client with blocking methods."""
        self._threads = ThreadPoolExecutor(THREADS_MAX, "synod")

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, *_: object) -> None:
        self._threads.shutdown(wait=False, cancel_futures=True)

    @classmethod
    def _over(cls, client: Client) -> AsyncClient:
        """Make one that shares the connections of a blocking client."""
        made = cls.__new__(cls)
        made._threads = ThreadPoolExecutor(THREADS_MAX, "synod")
        return made._derived(client)

    def _derived(self, client: Client) -> AsyncClient:
        other = copied(self, type(self))
        other.sync = client
        return other

    async def spaces(self) -> list[str]:
        """Return the spaces that the token gives access to, without the shards of hash tables."""
        return await self.run(self.sync.spaces)

    async def tables(self) -> list[TableInfo]:
        """Return the hash tables that the token gives access to."""
        return await self.run(self.sync.tables)

    def dht(self, table: str) -> AsyncTable:
        """Return a hash table of the node: see `Client.dht`."""
        return AsyncTable(self._derived(self.sync.dht(table)._client))

    def in_space(self, name: str) -> AsyncClient:
        """Return a client for another space of the node."""
        return self._derived(self.sync.in_space(name))

    def as_agent(self, name: str) -> AsyncClient:
        """Return a client that acts as another agent, by its name or handle."""
        return self._derived(self.sync.as_agent(name))

    @takes(Client.with_options)
    def with_options(self, **options: Any) -> AsyncClient:
        """Return a client whose calls have these options: see `Client.with_options`."""
        return self._derived(self.sync.with_options(**options))

    async def run(self, function: Callable[..., T], *args: Any) -> T:
        """Run a function that makes calls on a thread. If this coroutine is cancelled, its call is withdrawn."""
        cancellation, context = Cancellation(), contextvars.copy_context()  # With the enclosing blocks.

        def work() -> T:
            with cancellation:
                return function(*args)

        try:
            return await asyncio.get_running_loop().run_in_executor(self._threads, context.run, work)
        except asyncio.CancelledError:
            cancellation.cancel()
            raise

    async def call(self, machine: str, verb: str, fields: dict[str, Any] | None = None) -> dict[str, Any]:
        """Carry out `machine.verb` with these fields, and return the reply as a dictionary."""
        return await self.sync._send_async(f"{machine}/{verb}", self.sync._completed(machine, verb, fields or {}))

    async def _call(self, machine: str, verb: str, reply: type[R], fields: dict[str, Any]) -> R:
        return reply(await self.call(machine, verb, fields))

    async def first(self, *commands: dict[str, dict[str, Any]]) -> list[dict[str, Any]]:
        """Wait with several commands until the first one has a result: see `Client.first`."""
        first: list[dict[str, Any]] = (await self.sync._send_async("first", *self.sync._first(commands)))["first"]
        return first

    def txn(self) -> AsyncTransaction:
        """Begin a transaction: see `Client.txn`. The methods inside of its `async with` block are not awaited."""
        return AsyncTransaction(self.sync.txn())

    @takes(Client.join)
    def join(self, *args: Any, **options: Any) -> AsyncHolding[AsyncClient]:
        """Join as an agent for an `async with` block: see `Client.join`. It gives a client that acts as this agent."""
        session = self.sync.join(*args, **options)
        return AsyncHolding(self, session, self._derived)

    @takes(Client.events)
    def events(self, **only: Any) -> AsyncEvents[Event]:
        """Iterate over the events of the space: see `Client.events`."""
        return AsyncEvents(self.sync, lambda io: of_events(io, **only))

"""The client for asyncio.

Each call runs on a thread, so there is one implementation of connections, retries and leases, and a slow coroutine
delays no renewal. Cancelling a call closes its connection, which withdraws it from the node.
"""

from __future__ import annotations

import asyncio
import contextvars
import copy
import functools
import os
from collections.abc import AsyncIterator, Callable, Coroutine
from concurrent.futures import Future, ThreadPoolExecutor
from threading import Thread
from types import TracebackType
from typing import Any, Generic, TypeVar

from . import _handles as handles
from ._client import Client, Transaction
from ._doc import DocCopy
from ._errors import Refusal
from ._events import PATIENCE, Event, Events
from ._http import Cancellation
from ._lease import LeaseLostError
from ._record import Record, takes
from ._sync import Synced
from ._text import Changes, TextCopy
from .verbs import (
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
from .verbs.errors import GoneError

T = TypeVar("T")
R = TypeVar("R", bound=Record)

CALLS_MAX = 1_000
"""How many calls of one client can wait at the same time."""
TURN = 0.01
"""How often a sync of a text looks whether another one of the same copy has ended, in seconds."""


class AsyncClient:
    """A client of a node for asyncio. The arguments are those of `Client`."""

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
        self._threads = ThreadPoolExecutor(CALLS_MAX, "synod")
        self._set_handles()

    def _set_handles(self) -> None:
        self.agent = agent.AsyncAgent(self)
        self.auction = auction.AsyncAuction(self)
        self.ballot = Ballot(self)
        self.blob = Blob(self)
        self.doc = Doc(self)
        self.election = Election(self)
        self.fleet = fleet.AsyncFleet(self)
        self.journal = Journal(self)
        self.kv = kv.AsyncKv(self)
        self.lock = Lock(self)
        self.mail = mail.AsyncMail(self)
        self.pipeline = pipeline.AsyncPipeline(self)
        self.queue = queue.AsyncQueue(self)
        self.ledger = ledger.AsyncLedger(self)
        self.schedule = schedule.AsyncSchedule(self)
        self.space = space.AsyncSpace(self)
        self.text = Text(self)
        self.topic = Topic(self)

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, *_: object) -> None:
        self._threads.shutdown(wait=False, cancel_futures=True)

    @classmethod
    def _over(cls, client: Client) -> AsyncClient:
        """Make one that shares the connections of a blocking client."""
        made = cls.__new__(cls)
        made._threads = ThreadPoolExecutor(CALLS_MAX, "synod")
        return made._derived(client)

    def _derived(self, client: Client) -> AsyncClient:
        other = copy.copy(self)
        other.sync = client
        other._set_handles()
        return other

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
        return await self.run(self.sync.call, machine, verb, fields)

    async def _call(self, machine: str, verb: str, reply: type[R], fields: dict[str, Any]) -> R:
        return await self.run(self.sync._call, machine, verb, reply, fields)

    async def first(self, *commands: dict[str, dict[str, Any]]) -> list[dict[str, Any]]:
        """Wait with several commands until the first one has a result: see `Client.first`."""
        return await self.run(self.sync.first, *commands)

    def txn(self) -> AsyncHolding[Transaction]:
        """Begin a transaction: see `Client.txn`. The methods inside of its `async with` block are not awaited."""
        return AsyncHolding(self, self.sync.txn(), is_lease=False)

    @takes(Client.join)
    def join(self, *args: Any, **options: Any) -> AsyncHolding[AsyncClient]:
        """Join as an agent for an `async with` block: see `Client.join`. It gives a client that acts as this agent."""
        session = self.sync.join(*args, **options)
        return AsyncHolding(self, session, is_lease=False, give=self._derived)

    @takes(Client.events)
    def events(self, **only: Any) -> AsyncEvents[Event]:
        """Iterate over the events of the space: see `Client.events`."""
        return AsyncEvents(self, lambda: self.sync.events(**only))


class AsyncEvents(Generic[T]):
    """Iterates over a stream. Each step waits for the next record."""

    def __init__(self, client: AsyncClient, begin: Callable[[], Events[T]]) -> None:
        self._client, self._begin = client, begin
        self._events: Events[T] | None = None

    @property
    def last(self) -> str | None:
        """The id of the last record. Give it to a new stream to continue after it."""
        return self._events.last if self._events else None

    def __aiter__(self) -> AsyncIterator[T]:
        return self

    async def __anext__(self) -> T:
        if self._events is None:
            self._events = await self._client.run(self._begin)
        events, last = self._events, self._events.last
        try:
            record: T | None = await self._client.run(next, events, None)
        except asyncio.CancelledError:
            self._events = events.again(last)  # The thread may read one more record, which would be lost.
            raise
        if record is None:
            raise StopAsyncIteration
        return record


class AsyncHolding(Generic[T]):
    """An `async with` block around something that is held.

    If a lease is lost, the block is cancelled, and `LeaseLostError` is raised at its end.
    """

    def __init__(
        self, client: AsyncClient, held: Any, *, is_lease: bool = True, give: Callable[[Any], T] = lambda value: value
    ) -> None:
        self._client, self._held, self._is_lease, self._give = client, held, is_lease, give

    async def __aenter__(self) -> T:
        if self._is_lease:
            task, loop = asyncio.current_task(), asyncio.get_running_loop()
            assert task is not None
            self._held.interrupt.on_lost = lambda: loop.call_soon_threadsafe(task.cancel)
        entered: Future[None] = Future()

        def enter() -> Any:
            value = self._held.__enter__()
            entered.set_result(None)
            return value

        try:
            value = await self._client.run(enter)
        except asyncio.CancelledError:
            # It may be held already, or soon, and the block is not entered.
            leave = Thread(target=self._held.__exit__, args=(asyncio.CancelledError, None, None))
            entered.add_done_callback(lambda _: leave.start())
            raise
        if self._is_lease:
            self._held.block.enter()  # The thread had only a copy of this context.
        return self._give(value)

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        leave = functools.partial(self._held.__exit__, kind, error, trace)
        try:
            if isinstance(self._held, Transaction):
                await self._client.run(leave)
            else:  # A release goes on if this is cancelled.
                await asyncio.shield(asyncio.wrap_future(self._client._threads.submit(leave)))
        except LeaseLostError:
            if kind is asyncio.CancelledError and (task := asyncio.current_task()) and hasattr(task, "uncancel"):
                task.uncancel()
            raise


class Lock(lock.AsyncLock):
    """The commands and queries of `lock`."""

    @takes(handles.Lock.hold)
    def hold(self, *args: Any, **terms: Any) -> AsyncHolding[handles.HeldLock]:
        """Lock names or paths for an `async with` block: see the method of `Client`."""
        return AsyncHolding(self._client, self._client.sync.lock.hold(*args, **terms))


class Election(election.AsyncElection):
    """The commands and queries of `election`."""

    @takes(handles.Election.lead)
    def lead(self, *args: Any, **terms: Any) -> AsyncHolding[handles.HeldElection]:
        """Lead an election for an `async with` block: see the method of `Client`."""
        return AsyncHolding(self._client, self._client.sync.election.lead(*args, **terms))


class Topic(topic.AsyncTopic):
    """The commands and queries of `topic`."""

    @takes(handles.Topic.subscribe)
    def subscribe(self, *args: Any, **only: Any) -> AsyncEvents[topic.ReadMessage]:
        """Iterate over the messages of a topic or pattern: see the method of `Client`."""
        return AsyncEvents(self._client, lambda: self._client.sync.topic.subscribe(*args, **only))


class Journal(journal.AsyncJournal):
    """The commands and queries of `journal`."""

    @takes(handles.Journal.subscribe)
    def subscribe(self, *args: Any, **only: Any) -> AsyncEvents[journal.ReadEvent]:
        """Iterate over the events of a journal, or of several: see the method of `Client`."""
        return AsyncEvents(self._client, lambda: self._client.sync.journal.subscribe(*args, **only))


class Blob(blob.AsyncBlob):
    """The commands and queries of `blob`."""

    @takes(handles.Blob.store)
    def store(self, *args: Any, **about: Any) -> Coroutine[Any, Any, blob.SealReply]:
        """Store bytes or a file of any length: see the method of `Client`."""
        return self._client.run(lambda: self._client.sync.blob.store(*args, **about))

    def load(self, name: str) -> Coroutine[Any, Any, bytes]:
        """Read a whole blob."""
        return self._client.run(self._client.sync.blob.load, name)


class Doc(doc.AsyncDoc):
    """The commands and queries of `doc`."""

    def sync(self, copy: DocCopy) -> Coroutine[Any, Any, Synced]:
        """Synchronise a copy with the node, in both directions. Do not edit it until this is done."""
        return self._client.run(self._client.sync.doc.sync, copy)


class Text(text.AsyncText):
    """The commands and queries of `text`."""

    def copy(self, name: str) -> Coroutine[Any, Any, TextCopy]:
        """Return a copy of a text."""
        return self._client.run(self._client.sync.text.copy, name)

    async def sync(self, copy: TextCopy) -> Changes:
        """Send the edits of a copy, and merge those of others into it: see the method of `Client`.

        The text changes in the event loop, so it stays as it is between two `await`.
        """
        while not copy._turn.acquire(blocking=False):
            await asyncio.sleep(TURN)
        try:
            copy._begin()
            while True:
                verb, fields, key = copy._ask()
                try:
                    reply = await self._client.run(self._client.sync._with_own_key(key).call, "text", verb, fields)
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

"""Writes steps with several calls once, as coroutines, for both kinds of clients.

With `Blocking`, such a coroutine never suspends, and `finish` runs it to its end without an event loop.
"""

from __future__ import annotations

from collections.abc import Coroutine
from typing import TYPE_CHECKING, Any, TypeVar, cast

from .._record import Record
from ..verbs import agent, auction, election, journal, kv, lock, mail, queue, space, topic
from . import wire as _wire
from .http import Cancellation, cancellation

if TYPE_CHECKING:
    from .._client.asynchronous import AsyncClient
    from .._client.blocking import Client

T = TypeVar("T")
R = TypeVar("R", bound=Record)


class Blocking:
    """Has the methods of `AsyncClient`, but blocks in them."""

    def __init__(self, client: Client) -> None:
        self.client = client
        own = cast("AsyncClient", self)
        self.agent, self.auction = agent.AsyncAgent(own), auction.AsyncAuction(own)
        self.election, self.journal, self.kv = election.AsyncElection(own), journal.AsyncJournal(own), kv.AsyncKv(own)
        self.lock, self.mail, self.queue = lock.AsyncLock(own), mail.AsyncMail(own), queue.AsyncQueue(own)
        self.space, self.topic = space.AsyncSpace(own), topic.AsyncTopic(own)

    def of(self, client: Client) -> Blocking:
        """Return the same for another client."""
        return Blocking(client)

    async def call(self, machine: str, verb: str, fields: dict[str, Any]) -> dict[str, Any]:
        """Carry out a command or query."""
        return self.client.call(machine, verb, fields)

    async def _call(self, machine: str, verb: str, reply: type[R], fields: dict[str, Any]) -> R:
        return reply(await self.call(machine, verb, fields))

    async def sleep(self, seconds: float) -> None:
        """Sleep until the time is over or the call is cancelled."""
        cancellation().wait(seconds)


class Native(Blocking):
    """The same in an event loop."""

    def __init__(self, client: Client, cancellation: Cancellation | None = None) -> None:
        super().__init__(client)
        self._cancellation = cancellation

    def of(self, client: Client) -> Native:
        return Native(client, self._cancellation)

    async def call(self, machine: str, verb: str, fields: dict[str, Any]) -> dict[str, Any]:
        fields = self.client._completed(machine, verb, fields)
        return await self.client._send_async(f"{machine}/{verb}", fields, cancellation=self._cancellation)

    async def sleep(self, seconds: float) -> None:
        await _wire.sleep(seconds, self._cancellation)


def finish(steps: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine that awaits only the methods of `Blocking`."""
    try:
        steps.send(None)
    except StopIteration as end:
        result: T = end.value
        return result
    steps.close()
    raise RuntimeError("a blocking call has waited for an event loop")

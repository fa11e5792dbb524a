"""What `hold` and `lead` return: locks and terms that are renewed in a `with` block, and released at its end."""

from __future__ import annotations

import time
from collections.abc import Awaitable, Callable
from contextlib import ExitStack
from types import TracebackType
from typing import TYPE_CHECKING, Any, Generic, TypeVar

from .._errors import Fault, SynodError
from .._record import Reply
from .._transport.blocks import Block, around, take_turn
from .._transport.http import log
from .._transport.io import Blocking, finish
from .._transport.lease import Interrupt, Lease, LeaseLostError
from ..verbs import election, lock
from ..verbs.errors import HeldError
from .repeats import without_key

if TYPE_CHECKING:
    from .blocking import Client

H = TypeVar("H", bound="Leased")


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

    _method: str
    _machine: str
    _release: str

    def __init__(self, client: Client, ttl_ms: int | None) -> None:
        self._client, self._ttl_ms = client, ttl_ms
        self._is_borrowed = False
        """Whether an enclosing block releases it."""
        self.interrupt = Interrupt()

    async def _acquire(self, io: Blocking, at_end: ExitStack) -> tuple[H, Block, dict[str, Any]]:
        """Return what is held, its block, and the fields that renew and release it."""
        raise NotImplementedError

    async def enter(self, io: Blocking) -> H:
        """Acquire it, and begin to renew it."""
        with ExitStack() as at_end:
            held, self.block, self._fields = await self._acquire(io.of(without_key(io.client, self._method)), at_end)
            self._at_end = at_end.pop_all()

        def lost(why: str) -> None:
            held.lost = True
            self.interrupt.lost(why)

        until: int = getattr(held, "until")  # noqa: B009, every lease has it
        self._lease = Lease(self._client, until, self._machine, "renew", self._fields, lost, self._ttl_ms)
        return held

    def begin(self) -> None:
        """Let the running code be inside of the block."""
        self.block.enter()
        self.interrupt.__enter__()

    def __enter__(self) -> H:
        held = finish(self.enter(Blocking(self._client)))
        self.begin()
        return held

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        finish(self.exit(Blocking(self._client), kind is not None))

    async def exit(self, io: Blocking, has_failed: bool) -> None:
        """Release it."""
        with self._at_end:
            self.block.has_ended = True
            self.interrupt.__exit__()
            self._lease.end()
            if self.interrupt.why is not None:
                raise LeaseLostError(self.interrupt.why) from None
            try:
                if not self._is_borrowed:
                    await io.of(self._client._leaving()).call(self._machine, self._release, self._fields)
            except Fault as fault:
                log.warning("cannot %s the %s, which ends at its deadline: %s", self._release, self._machine, fault)
            except SynodError:
                if not has_failed:
                    raise


class Locking(Holding[HeldLock]):
    _method, _machine, _release = "lock.hold", "lock", "release"

    def __init__(
        self, client: Client, names: str, acquire: Callable[[Blocking], Awaitable[Reply]], ttl_ms: int | None
    ) -> None:
        super().__init__(client, ttl_ms)
        self._names, self._send = names, acquire

    async def _acquire(self, io: Blocking, at_end: ExitStack) -> tuple[HeldLock, Block, dict[str, Any]]:
        held = HeldLock(vars(await self._send(io)))
        return held, Block(self._client, held.lock, names=self._names), {"lock": held.lock, "fence": held.fence}


class Leading(Holding[HeldElection]):
    """The node gives a session its own term again, so the blocks of one session take turns in this process."""

    _method, _machine, _release = "election.lead", "election", "resign"

    def __init__(self, client: Client, name: str, wait_ms: int | None, ttl_ms: int | None, value: str | None) -> None:
        super().__init__(client, ttl_ms)
        self._name, self._wait_ms, self._value = name, wait_ms, value

    async def _acquire(self, io: Blocking, at_end: ExitStack) -> tuple[HeldElection, Block, dict[str, Any]]:
        client, name, wait_ms = self._client, self._name, self._wait_ms
        agent = client.agent_name or ""
        outer = next((block for block in reversed(around(client)) if block.holds == (agent, name)), None)
        if "@" in agent:
            since = time.monotonic()
            key = client._node.where, client.space_name, agent, name, outer
            turn = await take_turn(io, key, (wait_ms or 0) / 1000)
            if turn is None:
                detail = f"another block of `{agent}` leads `{name}` or waits for it; send `wait_ms` to wait longer"
                raise HeldError(detail, {"code": "held", "holder": agent.partition("@")[0]})
            at_end.callback(turn.release)
            wait_ms = wait_ms and max(wait_ms - int((time.monotonic() - since) * 1000), 1)
        led = await io.election.campaign(name, wait_ms=wait_ms, ttl_ms=self._ttl_ms, value=self._value)
        self._is_borrowed = outer is not None and outer.term == led.term
        return HeldElection(vars(led)), Block(client, (agent, name), led.term), {"election": name, "term": led.term}

"""Leases, renewed on a thread of their own: a busy program or a blocked event loop loses none.

    Lease ──after a third of its time──▶ renew ─┬─▶ repeat
                                                └─▶ refused: lost; the work is interrupted

A node that does not answer ends no lease: it grants nothing to others, and after its restart it gives leases their full
time again. So only a refusal ends a lease.
"""

from __future__ import annotations

import ctypes
import heapq
import itertools
import os
import threading
import time
from collections import defaultdict
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from .._errors import Fault, Refusal, SynodError

if TYPE_CHECKING:
    from .._client.blocking import Client

OFTEN = 0.025
"""The shortest time between two renewals, in seconds."""
SESSION_MS = 30_000
"""The assumed time of a session whose time is not known."""
LEAVE_PATIENCE = 3.0
"""How long a release waits for a node that is away, in seconds. What is not released ends at its deadline."""
LEAVE_TIMEOUT = 1.5
"""How long one try of a release may take, in seconds: a frozen node accepts connections, but does not answer."""


class LeaseLostError(SynodError):
    """The lease has ended, and another agent may have the resource now. Stop working on it."""


class Lease:
    """Renews something that the node leases to this agent, until `end` is called."""

    def __init__(
        self,
        client: Client,
        until: int,
        machine: str,
        verb: str,
        fields: dict[str, Any],
        on_lost: Callable[[str], object],
        ttl_ms: int | None = None,
        on_renewed: Callable[[dict[str, Any]], object] = lambda reply: None,
    ) -> None:
        self._client, self._path, self._fields = client._with_own_key(None), f"{machine}/{verb}", fields
        self._on_lost, self._on_renewed, self._ttl_ms = on_lost, on_renewed, ttl_ms
        self.ended = False
        _keepers[client._node.where].add(self, self._left(until) / 3)

    def end(self) -> None:
        """Stop the renewals. The lease itself ends when it is released, or at its deadline."""
        self.ended = True

    def _left(self, until: int) -> float:
        """Return the seconds until this timestamp; 0 stands for the session."""
        left_ms = until - time.time() * 1000 if until else self._ttl_ms or SESSION_MS
        # The clock of this machine may be behind that of the node.
        return min(left_ms, self._ttl_ms or left_ms) / 1000

    def renew(self) -> float | None:
        """Renew the lease once. Return the pause before the next time, or `None` if the lease is lost."""
        try:
            reply = self._client._send(self._path, self._fields, patience=0.0)
        except Refusal as refusal:
            self.ended = True
            self._on_lost(refusal.detail)
            return None
        except Fault:
            return OFTEN * 4
        self._on_renewed(reply)
        return self._left(reply.get("until", 0)) / 3


class _Keeper:
    """The thread that renews all leases on a node. It ends when there are none."""

    def __init__(self) -> None:
        self._due: list[tuple[float, int, Lease]] = []
        self._changed = threading.Condition()
        self._count = itertools.count()
        self._is_running = False

    def add(self, lease: Lease, pause: float) -> None:
        with self._changed:
            heapq.heappush(self._due, (time.monotonic() + max(pause, OFTEN), next(self._count), lease))
            if not self._is_running:
                threading.Thread(target=self._run, name="synod-leases", daemon=True).start()
                self._is_running = True
            self._changed.notify()

    def _run(self) -> None:
        while lease := self._next():
            if not lease.ended and (again := lease.renew()) is not None:
                self.add(lease, again)

    def _next(self) -> Lease | None:
        """Wait until a lease is due."""
        with self._changed:
            while self._due and (pause := self._due[0][0] - time.monotonic()) > 0:
                self._changed.wait(pause)
            self._is_running = bool(self._due)
            return heapq.heappop(self._due)[2] if self._due else None


_keepers: defaultdict[object, _Keeper] = defaultdict(_Keeper)
"""Each node has its own, so that one that hangs delays no renewal on others."""
os.register_at_fork(after_in_child=_keepers.clear)


class Interrupt:
    """Raises `LeaseLostError` in the thread that entered a `with` block, when the lease is lost."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._thread: int | None = None
        self.why: str | None = None
        self.on_lost: Callable[[], object] | None = None
        """Called instead of raising an exception in the thread."""

    def lost(self, why: str) -> None:
        """Interrupt the block."""
        with self._lock:
            self.why = why
            if self._thread is None:
                return  # The block has ended.
            if self.on_lost:
                self.on_lost()
            else:
                _raise_in(self._thread, LeaseLostError)
            self._thread = None

    def __enter__(self) -> Interrupt:
        self._thread = threading.get_ident()
        return self

    def __exit__(self, *_: object) -> None:
        with self._lock:
            self._thread = None


def _raise_in(thread: int, error: type[BaseException]) -> None:
    """Raise an exception in another thread, as soon as it runs Python code again."""
    ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread), ctypes.py_object(error))

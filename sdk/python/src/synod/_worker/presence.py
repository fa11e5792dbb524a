"""Keeps a request waiting while a worker holds tasks, so that the node notices at once when its process dies.

A proxy closes connections of living workers too. So this is done only if the node sees the worker's own port.
"""

from __future__ import annotations

import copy
import os
import secrets
import threading
import time
import weakref
from collections.abc import Sized
from contextlib import suppress

from .._client.blocking import Client
from .._errors import SetupError, SynodError
from .._transport.http import Cancellation

WAIT_MS = 20_000
PAUSE = 0.2
"""The time between two tries, in seconds: well below the node's `gone_ms`."""


class Presence:
    """The waiting request of one worker."""

    def __init__(self, client: Client, held: Sized) -> None:
        self._client, self._held = client.with_options(patience=0.0), held
        self._has_work, self._ending = threading.Event(), Cancellation()
        # A connection of its own, which no fork keeps open.
        self._client._node = copy.copy(client._node)
        self._client._node._idle = []
        _all.add(self)

    def begin(self) -> int:
        """Return the number that claims send as `process`. It ends no lease if the node cannot watch this worker."""
        process = 1 + secrets.randbits(52)
        with suppress(SynodError):
            if self._client._node.is_direct():
                self._client.call("queue", "attend", {"process": process})
                threading.Thread(target=self._run, args=(process,), name="synod-presence", daemon=True).start()
                return process
        self._check_version()
        return process

    def _check_version(self) -> None:
        """An older node would refuse the record of a step after it has run."""
        try:
            is_older = not self._client.space.me().space_id
        except SynodError:
            return
        if is_older:
            raise SetupError("the node is older than this SDK; upgrade the node first, or use the SDK of its release")

    def note_work(self) -> None:
        if not self._has_work.is_set():
            self._has_work.set()

    def end(self) -> None:
        self._ending.cancel()
        self._has_work.set()

    def let_go(self) -> None:
        """Close the connection in a forked process, so that it ends with the parent."""
        for own in filter(None, [self._ending._socket, *(idle.sock for idle in self._client._node._idle)]):
            with suppress(OSError):
                os.close(own.detach())

    def _run(self, process: int) -> None:
        with self._ending, suppress(SynodError):
            while not self._ending.cancelled and (self._held or self._has_work.wait()):
                self._has_work.clear()
                next_try = time.monotonic() + PAUSE
                with suppress(SynodError):
                    self._client.call("queue", "attend", {"process": process, "wait_ms": WAIT_MS})
                self._ending.wait(next_try - time.monotonic())


def _after_fork() -> None:
    for presence in _all:
        presence.let_go()


_all: weakref.WeakSet[Presence] = weakref.WeakSet()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)

"""Keeps the leases of a worker, on one thread, so that a busy function or a blocked event loop loses none.

    twice a second: `space.lost`, a query ─▶ those that it names, and those that are due ─▶ renew them in batches
                                                                                             └─ refused: lost

Only a refusal ends a lease: see `_lease`. The query only tells when to ask for one early.
"""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Callable
from contextlib import suppress

from .._client.blocking import Client
from .._errors import Fault, Refusal, SynodError
from .._transport.http import log
from .._transport.lease import OFTEN
from .sources import Source, Tasks
from .task import Held

LOOK = 0.4
"""How often the node is asked for lost leases, in seconds."""
BATCH_MAX = 200
"""Renewals in one request."""
ELSEWHERE = 3.0
"""How often a worker that never had a task looks for tasks in other spaces, in seconds."""
SPACES_MAX = 20
"""In how many."""


class Watch:
    """The work that a worker holds, and when each lease is renewed."""

    def __init__(self, client: Client, source: Source, lease_ms: int, lose: Callable[[Held, str], None]) -> None:
        self._client, self._source, self._lease_ms = client.with_options(patience=0.0), source, lease_ms
        self._lose = lose
        self.held: dict[Held, float] = {}
        """With the time of its next renewal."""
        self._renewed: dict[Held, float] = {}
        self._wake, self._is_over = threading.Event(), False
        self._next = 0.0
        self._told: set[str] | None = set() if isinstance(source, Tasks) and not client._is_space_named else None
        """The other spaces that were named in the log; `None` once the worker has had a task."""
        self._told_at = time.monotonic() - ELSEWHERE + 1

    def add(self, held: Held, until: int) -> None:
        """Begin to renew a lease."""
        self._told = None
        self.held[held] = due = self._due(until)
        if due < self._next:
            self._wake.set()

    def _due(self, until: int) -> float:
        # The clock of this machine may be behind that of the node.
        left_ms = min(until - time.time() * 1000, self._lease_ms) if until else self._lease_ms
        return time.monotonic() + max(left_ms / 3000, OFTEN)

    def end(self) -> None:
        """End the thread."""
        self._is_over = True
        self._wake.set()

    def run(self) -> None:
        """Renew leases until `end` is called."""
        known: set[Held] = set()
        look_at = time.monotonic() + LOOK
        while not self._is_over:
            now, self._next = time.monotonic(), math.inf
            self._wake.clear()
            held = {one: self._renewed.get(one, due) for one, due in self.held.copy().items()}
            self._renewed = {one: due for one, due in self._renewed.items() if one in held}
            held = {one: due for one, due in held.items() if due < math.inf and not one.lost}
            due = [one for one, at in held.items() if at <= now]
            try:
                if now >= look_at:
                    # Work that has ended since the last look causes no query.
                    is_long, known, look_at = not known.isdisjoint(held), set(held), now + LOOK / (1 if held else 2)
                    due += [one for one in self._suspects(list(held) if is_long else []) if held[one] > now]
                    self._name_other_spaces(now)
                for start in range(0, len(due), BATCH_MAX):
                    self._renew(due[start : start + BATCH_MAX])
            except Fault:
                self._wake.wait(OFTEN * 4)
                continue
            if not due:
                self._next = min([look_at, *held.values()])
                self._wake.wait(self._next - time.monotonic())

    def _suspects(self, held: list[Held]) -> list[Held]:
        """Return the work whose leases the node does not know."""
        if not held:
            return []
        try:
            shown = self._client.space.lost(self._client.agent_name or "", [one.fence for one in held])
        except Refusal:
            return []  # The renewals tell why.
        lost = set(shown.lost)
        for one in held:
            if shown.stop and not one.stop and one.fence not in lost:
                one._heard(f"{shown.stop}; finish what you hold")
        return [one for one in held if one.fence in lost]

    def _renew(self, due: list[Held]) -> None:
        machine, commands = self._source.machine, [self._source.renew(one, self._lease_ms) for one in due]
        try:
            if len(due) == 1:
                replies = [self._client.call(machine, *commands[0])]
            else:
                all_of = [{f"{machine}.{verb}": fields} for verb, fields in commands]
                replies = self._client._send("txn", {"commands": all_of})["replies"]
        except Refusal as refusal:
            if len(due) == 1:
                self._ended(due[0], refusal.detail)
                return
            rest = self._sift(due) if isinstance(self._source, Tasks) else due
            for half in filter(None, (rest[: len(rest) // 2], rest[len(rest) // 2 :])):
                self._renew(half)
            return
        for one, reply in zip(due, replies, strict=True):
            one._heard(reply.get("stop"))
            self._renewed[one] = self._due(reply.get("until", 0))

    def _sift(self, due: list[Held]) -> list[Held]:
        """Find many lost tasks in one request, and return the others."""
        stale: set[int] = set()
        with suppress(Refusal):
            leases = [{"task": one.id, "fence": one.fence} for one in due]
            reply = self._client.call("queue", "extend_all", {"leases": leases, "lease_ms": self._lease_ms})
            stale.update(reply.get("stale", ()))
        for one in due:
            if one.id in stale:
                self._ended(one, f"the lease of task {one.id} has ended; stop working on it")
        return [one for one in due if one.id not in stale]

    def _ended(self, held: Held, why: str) -> None:
        self._renewed[held] = math.inf
        if not held._ends_itself:
            self._lose(held, why)

    def _name_other_spaces(self, now: float) -> None:
        """Log where tasks of the queue wait: in a git repository, the command line uses another space."""
        if (told := self._told) is None or now < self._told_at + ELSEWHERE:
            return
        self._told_at, client, queue = now, self._client, self._source.name
        with suppress(SynodError):
            for space in sorted(set(client.spaces()) - told - {client.space_name})[:SPACES_MAX]:
                with suppress(Refusal):
                    if ready := client.in_space(space).queue.stats(queue).ready:
                        told.add(space)
                        log.warning(
                            "queue %s has %d ready in space %s, but this worker is in space %s; "
                            "start it with SYNOD_SPACE=%s, or push with --space %s",
                            queue, ready, space, client.space_name, space, client.space_name,
                        )  # fmt: skip

"""Runs a source until it is stopped, and waits while the database is unavailable."""

from __future__ import annotations

import random
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from typing import Protocol

from .._client.blocking import Client
from .._errors import CancelledError
from .._transport.http import Cancellation, cancellation
from ..verbs.errors import DeniedError
from ._faults import is_outage
from ._graph import Writer
from ._report import Report

WAIT_MS = 20_000
"""How long one request waits for new work; then it is repeated."""
DRAIN_MS = 1_000
"""The same while only work that other writers may finish is left."""
SESSION_MS = 60_000
"""How long the program counts as alive without a call."""
PATIENCE = 3600.0
"""How long a running program waits for a node that is away, in seconds."""
PAUSE_FIRST = 0.1
"""The first pause between two attempts to reach the database, in seconds; it doubles each time."""
PAUSE_MAX = 2.0
RELAPSE_MAX = 30.0
"""The longest pause if the database takes the small write that tests it, but no batch."""
LINE_MAX = 500
"""The longest error in a note, in characters."""


class Source(Protocol):
    """Where bodies come from."""

    name: str
    """What it is, for people."""

    def step(self, client: Client, wait_ms: int) -> bool:
        """Write one batch. Returns whether there may be more."""

    def left(self, client: Client) -> str:
        """Describe the unwritten work that `step` did not get. Empty if there is none."""

    def hand_back(self, patience: float) -> None:
        """Give up what is being written. A node that is away is waited for, at most so many seconds."""


def run(
    source: Source,
    client: Client,
    writer: Writer,
    address: str,
    report: Report,
    stop: Cancellation,
    *,
    drain: bool = False,
) -> None:
    """Write until `stop` is cancelled, or with `drain` until nothing is left."""
    name, pause, written = client.agent_name, PAUSE_FIRST, -1
    with suppress(CancelledError):
        while True:
            with _present(client, name, f"writes {source.name} to {address}") as agent:
                # A node that is missing at the start is an error; one that goes away later is waited for.
                name, client = agent.agent_name, client.with_options(patience=PATIENCE)
                try:
                    writer.prepare()
                    agent = agent.with_options(patience=PATIENCE)
                    while not drain:
                        source.step(agent, report.pause_ms(WAIT_MS))
                        report.show()
                    _drain(source, agent, report)
                    return
                except Exception as error:
                    if not is_outage(error):
                        raise
                    reason = f"unavailable since {time.strftime('%H:%M:%S UTC', time.gmtime())}: {line(error)}"
            report.note(f"{address} has been {reason}; waiting for it")
            pause = min(pause * 2, RELAPSE_MAX) if written == report.total else PAUSE_FIRST
            written = report.total
            # Lists of agents show only the beginning.
            with _present(client, name, f"database {reason} ({address})"), stop:
                seconds = _wait_for(writer, pause)
            report.note(f"{address} is available again after {seconds:.0f} s")


def _drain(source: Source, client: Client, report: Report) -> None:
    """Write until nothing is left. The work of a dead writer comes back when its lease ends."""
    left = ""
    while True:
        if not source.step(client, DRAIN_MS if left else 0):
            before, left = left, source.left(client)
            if not left:
                return
            if left != before:
                report.note(f"waiting for {left}")
        report.show()


@contextmanager
def _present(client: Client, name: str | None, description: str) -> Iterator[Client]:
    """Join as an agent, so that `synod agent show` says what this program does."""
    with ExitStack() as stack:
        with suppress(DeniedError):  # A token that may only read cannot join, but can follow a topic.
            joined = stack.enter_context(client.join(name, description=description, ttl_ms=SESSION_MS))
            # By its name, without the session, the agent can go on after a pause that ended the session.
            client = client.as_agent((joined.agent_name or "").rpartition("@")[0])
        yield client


def _wait_for(writer: Writer, pause: float) -> float:
    """Wait until the database accepts writes. Return how long that took, in seconds."""
    begun = time.monotonic()
    while True:
        cancellation().wait(random.uniform(pause / 2, pause))
        pause = min(pause * 2, PAUSE_MAX)
        try:
            writer.transaction(lambda tx: tx.run("CREATE (c:SynodCursor) DELETE c").consume())
            return time.monotonic() - begun
        except Exception as error:
            if not is_outage(error):
                raise


def line(error: BaseException) -> str:
    """Return what an error says, as one line. For a lost connection, that is the reason that the system gives."""
    # The driver puts the reason into a chain of its own errors, and for a cluster into a group.
    while deeper := error.__cause__ or next(iter(getattr(error, "exceptions", ())), None):
        error = deeper
    text = getattr(error, "strerror", None) or getattr(error, "message", None) or str(error)
    return " ".join((text or type(error).__name__).split())[:LINE_MAX]

"""The calls that a program makes in the nodes of a graph.

A resumed graph skips its finished nodes, so their calls are not counted again, and a later call with the same name
would get one of their records. Therefore a record names the node of each such call, and other code passes it by.
"""

from __future__ import annotations

import hashlib
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any

from .steps import Call, Fields, Key

NODE = "(node) "
"""Begins the name of that record."""

locate: ContextVar[Callable[[], str | None] | None] = ContextVar("synod_node", default=None)
"""Set by a running graph."""


class Visit:
    """One run of a node or of a part of it, with the calls that it and the nodes of its subgraphs make."""

    def __init__(self, outer: Visit | None, node: str | None = None, step: int | None = None) -> None:
        self.outer, self.has_graph, self.has_ended = outer, False, False
        self.node: str | None = node or (outer.node if outer else None)
        self.round: list[list[Any]] = [*(outer.round if outer else ()), *([] if step is None else [[step, node]])]
        """For its node and those around it, the outermost first: the step of the graph, and the id of the node."""
        self.untold: dict[object, Exception] = {}
        """The errors of its tools that their model must not read."""
        self.has_skipped = False
        """Whether one of its graphs was resumed, so that `calls` lacks those of finished nodes."""
        self.has_trouble: bool = outer is not None and outer.has_trouble
        """Whether it has got a failure or the cancel, or has begun after that. Its calls follow it (rules 3 and 8)."""
        self.error: BaseException | None = None
        """The newest failure of a call."""
        self.calls: list[Call] = []
        self.check: Callable[[Call], Awaitable[None]] | None = None
        """Awaited before a step or a child that has no record."""
        self.failures: dict[int, tuple[Fields, int]] = {}
        """By its number: each failure that the program has got, and how many calls it had made by then."""

    def around(self) -> Iterator[Visit]:
        yield self
        yield from self.outer.around() if self.outer else ()

    def follows(self, other: list[list[Any]]) -> bool:
        """Whether it has begun after the end of the node with that round."""
        return next((own[0] > its[0] for own, its in zip(self.round, other, strict=False) if own != its), False)

    def note_graph(self, *, is_resumed: bool = False) -> None:
        for one in self.around():
            one.has_graph = True
            one.has_skipped |= is_resumed

    def note_trouble(self) -> None:
        for one in self.around():
            one.has_trouble = True

    def note_failure(self, record: Fields, error: BaseException) -> None:
        for one in self.around():
            one.error, one.has_trouble = error, True
            one.failures.setdefault(record["order"], (record, len(one.calls)))

    def calls_after(self, order: int) -> list[Call]:
        return self.calls[self.failures[order][1] :] if order in self.failures else []

    def note(self, call: Call) -> None:
        self.calls.append(call)
        if self.outer:
            self.outer.note(call)

    def forget(self) -> None:
        self.calls, self.failures = [], {}


visit: ContextVar[Visit | None] = ContextVar("synod_visit", default=None)


@contextmanager
def part() -> Iterator[Visit]:
    """Collect the calls of a block in a node."""
    own = Visit(outer := visit.get())
    token = visit.set(own if outer else None)
    try:
        yield own
    finally:
        visit.reset(token)


def node_of() -> str | None:
    """Return the execution of a node that is running, if it has the same id in each replay."""
    return find() if (find := locate.get()) else None


def has_owner(kind: str, name: str) -> bool:
    """Whether such a call is the program's own, and has a record."""
    return kind != "gather" and (name[0] != "(" or name in ("(now)", "(random)"))


def owner_key(key: Key) -> Key:
    """Return the identity of the record that names the node of a call."""
    return Key("", "step", NODE + hashlib.sha256(repr(tuple(key)).encode()).hexdigest()[:16], 1)

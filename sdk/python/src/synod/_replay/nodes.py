"""The calls that a program makes in the nodes of a graph.

A resumed graph skips its finished nodes, so their calls are not counted again, and a later call with the same name
would get one of their records. Therefore a record names the node of each such call, and other code passes it by.
"""

from __future__ import annotations

import asyncio
import hashlib
import sys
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
        self.falls_back = False
        """Whether its calls after a failure are fallbacks."""
        self.error: BaseException | None = None
        """The newest failure of a call."""
        self.calls: list[Call] = []
        self.handled: list[tuple[BaseException, Call]] = []
        """Those that were made in the handler of an exception."""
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

    def note_failure(self, record: Fields, error: BaseException) -> None:
        for one in self.around():
            one.error = error
            one.failures.setdefault(record["order"], (record, len(one.calls)))

    def calls_after(self, order: int) -> list[Call]:
        return self.calls[self.failures[order][1] :] if order in self.failures else []

    def note(self, call: Call) -> None:
        self.calls.append(call)
        if (error := handled_error()) and not call.key.is_bookkeeping and call.key.kind in ("step", "child"):
            self.handled.append((error, call))
        if self.outer:
            self.outer.note(call)

    def forget(self) -> None:
        self.calls, self.handled, self.failures = [], [], {}


visit: ContextVar[Visit | None] = ContextVar("synod_visit", default=None)
handling: ContextVar[BaseException | None] = ContextVar("synod_handling", default=None)
"""Carries the exception of a handler to the threads and coroutines in which a framework makes its calls."""


def handled_error() -> BaseException | None:
    """Return the exception in whose handler a node is."""
    if not (own := visit.get()):
        return None
    return sys.exc_info()[1] or handling.get() or next((one.error for one in own.around() if one.falls_back), None)


@contextmanager
def in_handler(error: BaseException | None = None) -> Iterator[None]:
    """Let the threads and coroutines of a block know that error, or else the one that is being handled."""
    token = handling.set(error or handled_error())
    try:
        yield
    finally:
        handling.reset(token)


class _Carrier:
    """Makes the tasks of an event loop. Those that a node starts in a handler know its exception."""

    def __init__(self, plain: Any) -> None:
        self._plain = plain

    def __call__(self, loop: asyncio.AbstractEventLoop, work: Any, **named: Any) -> Any:
        error = sys.exc_info()[1] if visit.get() else None
        own = self._carried(work, error) if error else work
        task = self._plain(loop, own, **named) if self._plain else asyncio.Task(own, loop=loop, **named)
        if error:  # It may be cancelled before it begins.
            task.add_done_callback(lambda _: work.close())
        return task

    @staticmethod
    async def _carried(work: Any, error: BaseException) -> Any:
        handling.set(error)
        return await work


def carry_handlers(loop: asyncio.AbstractEventLoop) -> None:
    """Let a tool know its handler also through `asyncio.gather`, and through the wrappers of LangChain."""
    if not isinstance(plain := loop.get_task_factory(), _Carrier):
        loop.set_task_factory(_Carrier(plain))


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

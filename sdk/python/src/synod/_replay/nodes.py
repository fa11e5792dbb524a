"""The calls that a program makes in the nodes of a graph.

A resumed graph skips its finished nodes, so their calls are not counted again, and a later call with the same name
would get one of their records. Therefore a record names the node of each such call, and other code passes it by.
"""

from __future__ import annotations

import hashlib
import sys
from collections.abc import Callable
from contextvars import ContextVar

from .steps import Call, Key

NODE = "(node) "
"""Begins the name of that record."""

locate: ContextVar[Callable[[], str | None] | None] = ContextVar("synod_node", default=None)
"""Set by a running graph."""


class Visit:
    """One run of a node, with the calls that it and the nodes of its subgraphs make."""

    def __init__(self, outer: Visit | None) -> None:
        self.outer, self.has_graph, self.has_ended = outer, False, False
        self.calls: list[Call] = []
        self.handled: list[BaseException] = []
        """The exceptions in whose handlers they were made."""
        if outer:
            outer.has_graph = True

    def note(self, call: Call) -> None:
        self.calls.append(call)
        if (error := sys.exc_info()[1]) and not call.key.is_bookkeeping and call.key.kind in ("step", "child"):
            self.handled.append(error)
        if self.outer:
            self.outer.note(call)

    def forget(self) -> None:
        self.calls, self.handled = [], []


visit: ContextVar[Visit | None] = ContextVar("synod_visit", default=None)


def node_of() -> str | None:
    """Return the execution of a node that is running, if it has the same id in each replay."""
    return find() if (find := locate.get()) else None


def has_owner(kind: str, name: str) -> bool:
    """Whether such a call is the program's own, and has a record."""
    return kind != "gather" and (name[0] != "(" or name in ("(now)", "(random)"))


def owner_key(key: Key) -> Key:
    """Return the identity of the record that names the node of a call."""
    return Key("", "step", NODE + hashlib.sha256(repr(tuple(key)).encode()).hexdigest()[:16], 1)

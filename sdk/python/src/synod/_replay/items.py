"""Gives the cancel that one item of a batch has got to the later ones, which are no compensation."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    from .steps import Call

NUMBERED = re.compile(r"[^\W_]*\d[^\W_]*")
"""Finds the words in which the items of a batch differ."""


def series(name: str) -> str:
    """Return what the same step of all items has in common."""
    return NUMBERED.sub("0", name)


class Item(NamedTuple):
    call: Call
    code: Any
    """That of a step's function."""


class Items:
    """What one scope knows about its batches."""

    def __init__(self) -> None:
        self._cancelled: dict[str, Item] = {}
        """For each series, the first step or child that has met the cancel."""
        self._opener: Item | None = None
        """The call that has begun the newest item before the cancel."""
        self._numbers: list[str] = []

    def note_call(self, call: Call, code: Any) -> None:
        """Take a step or a child of a scope that has not got the cancel."""
        if (numbers := NUMBERED.findall(call.key.name)) and numbers != self._numbers:
            self._numbers, self._opener = numbers, self._opener if call.scope.calls else Item(call, code)

    def note_cancel(self, call: Call, code: Any = None) -> None:
        self._cancelled.setdefault(series(call.key.name), Item(call, code))

    def earlier(self, call: Call, code: Any) -> Call | None:
        """Return a call from before the cancel that is the same step of another item."""
        own = series(call.key.name)
        for item in self._cancelled.get(own), self._opener if call.key.occurrence == 1 else None:
            if item and item.code is code and series(name := item.call.key.name) == own and name != call.key.name:
                return item.call
        return None

"""Gives the cancel that one item of a batch has got to the later ones, which are no compensation."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    from .steps import Call

NUMBERED = re.compile(r"[^\W_]*\d[^\W_]*")
"""Finds the words in which the items of a batch differ."""
GONE_ON = "a loop has come to a step like `{:.60}` after the cancel; let that pass, and make a compensation `shielded`"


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
        self._has_followers = False
        """Whether items have further steps after such a call. One that stands alone may be a cleanup."""
        self._numbers: list[str] = []

    def note_call(self, call: Call, code: Any) -> None:
        """Take a step or a child of a scope that has not got the cancel."""
        if not (numbers := NUMBERED.findall(call.key.name)):
            return
        first = self._opener and self._opener.call.key.name
        is_other = not first or series(first) != series(call.key.name)
        if numbers != self._numbers and not call.scope.calls:
            self._opener, self._has_followers = Item(call, code), self._has_followers and not is_other
        elif first and is_other:
            self._has_followers = True
        self._numbers = numbers

    def note_cancel(self, call: Call, code: Any = None) -> None:
        self._cancelled.setdefault(series(call.key.name), Item(call, code))

    def earlier(self, call: Call, code: Any, note: Callable[[str], None]) -> Call | None:
        """Return a call from before the cancel that is the same step of another item."""
        own = series(call.key.name)

        def is_same(item: Item) -> bool:
            return item.code is code and series(name := item.call.key.name) == own and name != call.key.name

        if (item := self._cancelled.get(own)) and is_same(item):
            return item.call
        if not (item := self._opener) or not is_same(item) or call.key.occurrence > 1:
            return None
        note(GONE_ON.format(item.call.key.name))
        return item.call if self._has_followers else None

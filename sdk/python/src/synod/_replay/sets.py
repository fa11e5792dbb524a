"""Gives `asyncio.as_completed` and `asyncio.wait` a fixed order inside of tasks.

Both put their arguments into sets, whose order follows addresses in memory.
So `as_completed` would start branches in another order in each run, and their steps would swap records.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Iterator
from typing import Any

from .steps import running


class _Ordered(set[Any]):
    """Has coroutines in the order in which they were given, and tasks by their names, which count up."""

    def __init__(self, items: Iterable[Any]) -> None:
        self._places = {item: n for n, item in enumerate(items)}
        super().__init__(self._places)

    def _rank(self, item: Any) -> tuple[int, str, int]:
        name = item.get_name() if isinstance(item, asyncio.Task) else ""
        return len(name), name, self._places.get(item, 0)

    def __iter__(self) -> Iterator[Any]:
        return iter(sorted(super().__iter__(), key=self._rank))

    def pop(self) -> Any:
        self.remove(item := next(iter(self), None))
        return item


def order_asyncio() -> None:
    """Replace the name `set` in the one module of asyncio that has both. Outside of workers it makes plain sets."""
    vars(asyncio.tasks)["set"] = lambda items=(): _Ordered(items) if running.get() else set(items)

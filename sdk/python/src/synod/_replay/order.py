"""Gives recorded outcomes to the branches of a coroutine in the order in which they ended.

Without that, the branch that asks first would win a race in a replay, whichever had won it before.
"""

from __future__ import annotations

import asyncio
import heapq
import itertools

Moment = tuple[int, int]
"""When something has ended, and its place among the records."""

HOPS = 8
"""How many turns the event loop gets before the next outcome, so that the winner's code goes on."""


class Order:
    """The branches that wait for their turn."""

    def __init__(self) -> None:
        self._waiting: list[tuple[Moment, int, asyncio.Future[None]]] = []
        self._calls = itertools.count()
        self._is_moving = False

    async def turn(self, ended: Moment) -> None:
        """Return when no branch waits for an earlier outcome."""
        loop = asyncio.get_running_loop()
        heapq.heappush(self._waiting, (ended, next(self._calls), future := loop.create_future()))
        if not self._is_moving:
            self._is_moving = True
            self._hop(loop, HOPS)
        await future

    def _hop(self, loop: asyncio.AbstractEventLoop, left: int) -> None:
        if not left:
            if not self._waiting:
                self._is_moving = False
                return
            if not (future := heapq.heappop(self._waiting)[2]).done():
                future.set_result(None)
        loop.call_soon(self._hop, loop, left - 1 if left else HOPS)

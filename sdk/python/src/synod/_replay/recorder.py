"""Records the steps of a worker's tasks: those that end while a request is on its way share the next one.

A step is sent by its own task if the worker holds no other, if it is large, or if its batch was refused.
So one bad step fails only its task.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Callable, Coroutine, Sized
from concurrent.futures import Future
from typing import Any

from .._client.blocking import Client
from .._errors import Fault, Refusal

Reply = dict[str, Any] | None
"""`None` if the task has to send the step itself."""
Waiter = Future[Reply] | asyncio.Future[Reply]

TURNS = 2
"""How many turns of the loop lead from the record of one step to the end of the next."""
STEPS_MAX = 100
STEP_BYTES = 32 << 10
BATCH_BYTES = 80 << 10
"""The most steps in one request, the size of each, and the size from which it takes no more."""


class Recorder:
    """The steps that wait for the next request, in the event loop of the dispatcher."""

    def __init__(
        self,
        client: Client,
        loop: asyncio.AbstractEventLoop,
        held: Sized,
        spawn: Callable[[Coroutine[Any, Any, None]], None],
    ) -> None:
        self._client, self._loop, self._held, self._spawn = client, loop, held, spawn
        self._steps: deque[tuple[str, Waiter]] = deque()
        self._is_sending = False

    def _shared(self, fields: str) -> str | None:
        if len(self._held) < 2 or len(fields) > STEP_BYTES:
            return None
        return '{"queue.step":' + fields + "}"

    def _is_in_loop(self) -> bool:
        try:
            return asyncio.get_running_loop() is self._loop
        except RuntimeError:
            return False

    def record(self, fields: str) -> Reply:
        """Send a step from a thread."""
        if (command := self._shared(fields)) is None or self._is_in_loop():
            return None
        waiter: Future[Reply] = Future()
        try:
            self._loop.call_soon_threadsafe(self._add, command, waiter)
        except RuntimeError:  # The loop is closed.
            return None
        return waiter.result()

    def record_soon(self, fields: str) -> asyncio.Future[Reply] | None:
        """Send a step from a coroutine."""
        if (command := self._shared(fields)) is None or not self._is_in_loop():
            return None
        waiter: asyncio.Future[Reply] = self._loop.create_future()
        self._add(command, waiter)
        return waiter

    def _add(self, command: str, waiter: Waiter) -> None:
        self._steps.append((command, waiter))
        if not self._is_sending:
            self._is_sending = True
            self._spawn(self._send_all())

    async def _send_all(self) -> None:
        try:
            while self._steps:
                batch, has_more = self._next_batch(), bool(self._steps)
                await self._send(batch)
                # Short steps end now, and are in the next batch. After a full one, they run while the node writes.
                for _ in range(0 if has_more else TURNS):
                    await asyncio.sleep(0)
        finally:
            self._is_sending = False
            while self._steps:
                _tell(self._steps.popleft()[1], None)

    def _next_batch(self) -> list[tuple[str, Waiter]]:
        batch: list[tuple[str, Waiter]] = []
        size = 0
        while self._steps and len(batch) < STEPS_MAX and size < BATCH_BYTES:
            batch.append(self._steps.popleft())
            size += len(batch[-1][0])
        return batch

    async def _send(self, batch: list[tuple[str, Waiter]]) -> None:
        outcomes: list[Reply | Fault] = [None] * len(batch)
        try:
            commands = ",".join(command for command, _ in batch)
            outcomes = (await self._client._send_async("txn", '{"commands":[' + commands + "]}"))["replies"]
        except Refusal:
            pass
        except Fault as fault:
            outcomes = [fault] * len(batch)
        finally:
            for (_, waiter), outcome in zip(batch, outcomes, strict=True):
                _tell(waiter, outcome)


def _tell(waiter: Waiter, outcome: Reply | Fault) -> None:
    if waiter.cancelled():
        return
    if isinstance(outcome, Fault):
        waiter.set_exception(outcome)
    else:
        waiter.set_result(outcome)

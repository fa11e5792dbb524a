"""A handle for a queue whose bodies and results have types."""

from __future__ import annotations

import os
from typing import Any, Generic, TypeVar, overload

from .._client import calls as _calls
from .._client.asynchronous import AsyncClient
from .._client.blocking import Client
from .._replay.steps import running
from .._transport.io import Blocking, Native, finish
from .._values.types import Shapes

In = TypeVar("In")
Out = TypeVar("Out")


class Queue(Generic[In, Out]):
    """Pushes tasks and waits for their results, without importing the function that carries them out.

    A body that does not fit its type raises `PayloadError` before it is sent.
    Inside of a worker's function, the new task belongs to the running one.

    Args:
        name: The queue.
        body: The type of its bodies.
        result: The type of its results.
        client: The client to use. Default: that of the running task, else the node of this machine or `$SYNOD_URL`.
    """

    @overload
    def __init__(
        self, name: str, body: type[In], result: type[Out], *, client: Client | AsyncClient | None = None
    ) -> None: ...
    @overload
    def __init__(
        self: Queue[Any, Any],
        name: str,
        body: Any = ...,
        result: Any = ...,
        *,
        client: Client | AsyncClient | None = None,
    ) -> None: ...
    def __init__(
        self, name: str, body: Any = Any, result: Any = Any, *, client: Client | AsyncClient | None = None
    ) -> None:
        self.name, self._shapes = name, Shapes(body, result)
        self._given = client.sync if isinstance(client, AsyncClient) else client
        self._found: tuple[object, Client] | None = None

    def _client(self) -> Client:
        work, given = running.get(), self._given
        if work and (not given or (given._node.is_(work._client._node) and given._path == work._client._path)):
            return work._for_function
        if given:
            return given
        # Each test may have a node of its own.
        place = [os.environ.get(f"SYNOD_{name}") for name in ("URL", "TOKEN", "DATA", "SPACE", "AGENT")]
        if not self._found or self._found[0] != place:
            self._found = place, Client()
        return self._found[1]

    async def _push(self, io: Blocking, body: In, terms: dict[str, Any]) -> int:
        return (await io.queue.push(self.name, self._shapes.write_body(body), **terms)).task

    async def _call(self, io: Blocking, body: In, wait_ms: int | None, terms: dict[str, Any]) -> Out:
        result: Out = self._shapes.read_result(await _calls.task_result(io, await self._push(io, body, terms), wait_ms))
        return result

    async def push(self, body: In, **terms: Any) -> int:
        """Push a task with the arguments of `queue.push`, and return its number."""
        return await self._push(Native(self._client()), body, terms)

    async def call(self, body: In, *, wait_ms: int | None = None, **terms: Any) -> Out:
        """Push a task, and return its result.

        Raises `FailedError` if it is dead or cancelled, and `TimeoutError` after `wait_ms`; by default it has no limit.
        """
        return await self._call(Native(self._client()), body, wait_ms, terms)

    def push_sync(self, body: In, **terms: Any) -> int:
        """Like `push`, but blocks."""
        return finish(self._push(Blocking(self._client()), body, terms))

    def call_sync(self, body: In, *, wait_ms: int | None = None, **terms: Any) -> Out:
        """Like `call`, but blocks."""
        return finish(self._call(Blocking(self._client()), body, wait_ms, terms))

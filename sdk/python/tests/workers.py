"""Runs workers and calls in tests, with `def` and with `async def`."""

import asyncio
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import AsyncExitStack, asynccontextmanager, contextmanager
from threading import Thread
from typing import Any

import pytest

from synod import AsyncClient, Client, Worker


@contextmanager
def working(client: Client, handler: Callable[[Any], Any], queue: str = "work", **options: Any) -> Iterator[None]:
    """Run a worker of a queue or pipeline for the time of a block."""
    worker = Worker(queue, handler, client=client, **options)
    thread = Thread(target=worker.run, daemon=True)
    thread.start()
    try:
        yield
    finally:
        worker.stop()
        thread.join(30)


def stops(client: Client, task: int) -> Iterator[Any]:
    """The task, each time that it is parked, done or dead."""
    for event in client.events(after="0", event="queue.parked,queue.finished,queue.failed"):
        if event.data["task"] == task and event.data.get("state", "dead") == "dead":
            yield client.queue.show(task)


def _blocking(body: Callable[..., Any]) -> Callable[[Any], Any]:
    async def at_once(value: Any) -> Any:
        return value

    def handler(task: Any) -> Any:
        try:
            body(task, at_once).send(None)
        except StopIteration as end:
            return end.value

    return handler


def _coroutine(body: Callable[..., Any]) -> Callable[[Any], Any]:
    async def handler(task: Any) -> Any:
        return await body(task, lambda call: call)

    return handler


@asynccontextmanager
async def within(block: Any) -> AsyncIterator[Any]:
    """Enter a block of the task in the way that its form needs."""
    async with AsyncExitStack() as stack:
        yield await stack.enter_async_context(block) if block._run.is_ordered else stack.enter_context(block)


both = pytest.mark.parametrize("form", [_blocking, _coroutine], ids=["def", "async"])
"""Gives a test `form`, which makes a handler from `async def body(task, wait)`. It writes calls as `await wait(…)`."""


class _Awaited:
    """Calls the methods of an `AsyncClient`, each in an event loop of its own."""

    def __init__(self, inner: Any) -> None:
        self._inner = inner

    def __getattr__(self, name: str) -> Any:
        return _Awaited(getattr(self._inner, name))

    def __call__(self, *args: Any, **named: Any) -> Any:
        return asyncio.run(self._inner(*args, **named))


transports = pytest.mark.parametrize(
    "over", [lambda client: client, lambda client: _Awaited(AsyncClient._over(client))], ids=["blocking", "asyncio"]
)
"""Gives a test `over`, which makes the calls of a client use one of the two HTTP clients."""

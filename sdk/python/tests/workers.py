"""Runs workers in tests, with `def` and with `async def`."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from threading import Thread
from typing import Any

import pytest

from synod import Client, Worker


@contextmanager
def working(client: Client, handler: Callable[[Any], Any], **options: Any) -> Iterator[None]:
    """Run a worker of the queue or pipeline `work` for the time of a block."""
    worker = Worker("work", handler, client=client, **options)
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


both = pytest.mark.parametrize("form", [_blocking, _coroutine], ids=["def", "async"])
"""Gives a test `form`, which makes a handler from `async def body(task, wait)`. It writes calls as `await wait(…)`."""

"""The step around an agent times out while a tool runs. Nothing of that agent may follow the compensation."""

import asyncio
from collections.abc import Iterator
from contextlib import suppress
from threading import Event
from typing import Any

import pytest
from billing import Billing
from test_meter import billing, call
from workers import stops, working

import synod
from synod import AsyncTask, Client, Task

__all__ = ["billing"]


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize("kind", ["saga", "slow tool", "no saga"])
def test_a_framework_stops_at_the_timeout_of_its_step(
    client: Client, billing: Billing, monkeypatch: pytest.MonkeyPatch, kind: str, is_async: bool
) -> None:
    synod.meter(replay=True)
    books, (begun, overdue, undone, ended) = list[str](), (Event() for _ in range(4))

    def spans(*_: Any) -> Iterator[float]:
        while not begun.is_set():
            yield 0.01
        overdue.set()

    monkeypatch.setattr("synod._replay.steps.Scope.spans", spans)
    if kind == "slow tool":
        monkeypatch.setattr("synod._replay.timeouts.LINGER", 0)

    @synod.step
    def book(room: str) -> None:
        begun.set()
        overdue.wait()
        for _ in range(100):
            client.queue.show(pushed)
        if kind != "saga":
            undone.wait()
        books.append(room)

    def agent() -> None:
        for room in ("first", "second"):
            with suppress(Exception):
                call(room)
            with suppress(Exception):
                book(room)
        ended.set()

    def undo() -> None:
        books.append("undo")
        undone.set()
        ended.wait()

    def plain(task: Task) -> None:
        with pytest.raises(TimeoutError):
            task.with_options(timeout=1).step("agent", agent)
        task.step("undo", undo)

    async def awaited(task: AsyncTask) -> None:
        with pytest.raises(TimeoutError):
            await task.with_options(timeout=1).step("agent", asyncio.to_thread, agent)
        await task.step("undo", undo)

    pushed = client.queue.push("work", attempts_max=1).task
    with working(client, awaited if is_async else plain, strict=kind != "no saga"):
        assert next(stops(client, pushed)).state == "done", client.queue.why(pushed)
    assert (books, len(billing.bill)) == (["first", "undo"] if kind == "saga" else ["undo", "first"], 1)
    assert ("still running when the step around it" in str(client.queue.why(pushed))) == (kind == "slow tool")

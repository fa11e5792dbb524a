"""The step around an agent times out while a tool runs. Nothing of that agent may follow the compensation."""

import asyncio
from collections.abc import Iterator
from contextlib import suppress
from threading import Event
from typing import Any

import pytest
from billing import Billing, Handler
from test_meter import billing, call
from test_outcomes import approved
from test_steps import Form
from workers import both, stops, working

import synod
from synod import AsyncTask, Client, Task

__all__ = ["billing"]


def times_out_at(monkeypatch: pytest.MonkeyPatch, begun: Event) -> Event:
    """Let one step time out at this event. Return the event that follows."""
    overdue = Event()

    def spans(*_: Any) -> Iterator[float]:
        while overdue.is_set() or not begun.is_set():
            yield 0.01
        overdue.set()

    monkeypatch.setattr("synod._replay.steps.Scope.spans", spans)
    return overdue


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize("kind", ["agent", "sub-agent", "slow tool"])
def test_a_framework_stops_at_the_timeout_of_its_step(
    client: Client, billing: Billing, monkeypatch: pytest.MonkeyPatch, kind: str, is_async: bool
) -> None:
    synod.meter(replay=True)
    is_awaited = kind != "slow tool"
    books, (begun, undone, ended) = list[str](), (Event() for _ in range(3))
    overdue = times_out_at(monkeypatch, begun)
    if kind == "slow tool":
        monkeypatch.setattr("synod._replay.timeouts.LINGER", 0)

    @synod.step
    def book(room: str) -> None:
        begun.set()
        overdue.wait()
        for _ in range(100):
            client.queue.show(pushed)
        if not is_awaited:
            undone.wait()
        books.append(room)

    def agent() -> None:
        for room in ("first", "second"):
            with suppress(Exception):
                call(room)
            with suppress(Exception):
                book(room)
        ended.set()

    top = synod.step(agent) if kind == "sub-agent" else agent

    def undo() -> None:
        books.append("undo")
        undone.set()
        ended.wait()

    def plain(task: Task) -> None:
        with pytest.raises(TimeoutError):
            task.with_options(timeout=1).step("agent", top)
        task.with_options(shielded=True).step("undo", undo)

    async def awaited(task: AsyncTask) -> None:
        with pytest.raises(TimeoutError):
            await task.with_options(timeout=1).step("agent", asyncio.to_thread, top)
        await task.with_options(shielded=True).step("undo", undo)

    pushed = client.queue.push("work", attempts_max=1).task
    with working(client, awaited if is_async else plain):
        assert next(stops(client, pushed)).state == "done", client.queue.why(pushed)
    assert (books, len(billing.bill)) == (["first", "undo"] if is_awaited else ["undo", "first"], 1)
    assert ("still running when the step around it" in str(client.queue.why(pushed))) == (kind == "slow tool")


@both
def test_the_tries_of_a_function_that_blocks_wait_for_one_call(client: Client, form: Form) -> None:
    calls, begun, over = list[None](), Event(), Event()

    async def handler(task: Any, wait: Any) -> None:
        steps = task.with_options(timeout=0.01, retries=2, backoff=0)
        with pytest.raises(TimeoutError):
            await wait(steps.step("slow", lambda: calls.append(None) or begun.set() or over.wait()))
        over.set()

    with working(client, form(handler)):
        assert next(stops(client, client.queue.push("work").task)).state == "done"
    assert (begun.wait(60), len(calls)) == (True, 1)


def test_the_next_try_keeps_the_answers_so_far_and_a_late_one_changes_nothing(
    client: Client, billing: Billing, monkeypatch: pytest.MonkeyPatch
) -> None:
    synod.meter(replay=True)
    begun, retried, late = Event(), Event(), Event()
    times_out_at(monkeypatch, begun)
    answers, answer = list[list[str]](), Handler.do_POST
    turns = iter([int, lambda: begun.set() or retried.wait(60), lambda: retried.set() or late.wait(60)])
    monkeypatch.setattr(Handler, "do_POST", lambda own: [next(turns, int)(), answer(own)])

    def think() -> list[str]:
        try:
            return [call(words).json()["id"] for words in ("plan", "draft")]
        finally:
            late.set()

    async def agent(task: AsyncTask) -> None:
        answers.append(await asyncio.to_thread(think))
        await task.ask("Send?")

    async def handler(task: AsyncTask) -> None:
        await task.with_options(timeout=1, retries=1, backoff=0).step("agent", agent, task)

    assert (approved(client, handler).state, len(billing.bill), answers) == ("done", 3, answers[:1] * 2)

"""An exclusive key passes on when a step that was cancelled or has timed out has ended, and no later."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext, suppress
from threading import Event
from typing import Any

import pytest
from test_steps import Form, ended
from workers import both, stops, working

from synod import Client, Worker


@both
@pytest.mark.parametrize("is_pushed", [False, True])
@pytest.mark.parametrize("fails", [False, True])
def test_the_next_holder_waits_for_the_step(client: Client, form: Form, is_pushed: bool, fails: bool) -> None:
    began, noticed, go_on = Event(), Event(), Event()

    def write() -> None:
        began.set()
        go_on.wait(30)
        assert not fails

    async def handler(task: Any, wait: Any) -> None:
        if not task.body:
            return
        interrupt = task._interrupt.lost
        task._interrupt.lost = lambda why: (interrupt(why), noticed.set())
        async with task.hold("other" if is_pushed else "key"):
            await wait(task.step("write", write))

    with working(client, form(handler), concurrency=2):
        first = client.queue.push("work", "writes", exclusive="key" if is_pushed else None).task
        assert began.wait(30)
        client.queue.cancel(first)
        second = client.queue.push("next", exclusive="key").task
        assert noticed.wait(30)
        assert ended(client, client.queue.push("work").task).state == "done"
        assert client.queue.show(second).state == "waiting"
        go_on.set()
        assert [one.task for one in client.queue.claim("next", wait_ms=20_000).tasks] == [second]


@both
def test_a_worker_that_stops_waits_for_that_step(client: Client, form: Form) -> None:
    began, go_on = Event(), Event()

    async def handler(task: Any, wait: Any) -> None:
        await wait(task.step("write", lambda: began.set() or go_on.wait(30)))

    worker = Worker("work", form(handler), client=client)
    with ThreadPoolExecutor() as pool:
        pool.submit(worker.run)
        first = client.queue.push("work", exclusive="key").task
        client.queue.push("next", exclusive="key")
        began.wait(30)
        client.queue.cancel(first)
        worker.stop()
        # Longer than the node takes to notice that a worker is gone.
        assert not client.queue.claim("next", wait_ms=4_000).tasks
        go_on.set()
        assert client.queue.claim("next", wait_ms=20_000).tasks


def check_late_write(client: Client, handler: Any, left: Event, go_on: Event, *, is_pushed: bool) -> None:
    with working(client, handler):
        client.queue.push("work", exclusive="key" if is_pushed else None, attempts_max=1)
        assert left.wait(30)
        client.queue.push("next", exclusive="key")
        early = client.queue.claim("next", wait_ms=500).tasks
        go_on.set()
        assert not early
        assert client.queue.claim("next", wait_ms=20_000).tasks


@both
@pytest.mark.parametrize("is_pushed", [False, True])
@pytest.mark.parametrize("caught", ["inside", "outside", "nowhere"])
def test_it_waits_for_a_step_that_has_timed_out(client: Client, form: Form, is_pushed: bool, caught: str) -> None:
    left, go_on = Event(), Event()

    async def handler(task: Any, wait: Any) -> None:
        with suppress(*[TimeoutError] * (caught == "outside")):
            async with nullcontext() if is_pushed else task.hold("key"):
                try:
                    await wait(task.with_options(timeout=0.2).step("write", lambda: go_on.wait(30)))
                except TimeoutError:
                    left.set()
                    if caught != "inside":
                        raise

    check_late_write(client, form(handler), left, go_on, is_pushed=is_pushed)


@pytest.mark.parametrize("is_pushed", [False, True])
@pytest.mark.parametrize("timeout", [0.5, None])
def test_it_waits_for_a_thread_of_a_coroutine(client: Client, is_pushed: bool, timeout: float | None) -> None:
    left, go_on = Event(), Event()

    async def handler(task: Any) -> None:
        async def write() -> None:
            try:
                await asyncio.to_thread(lambda: (timeout or client.queue.cancel(task.id), go_on.wait(30)))
            finally:
                left.set()

        async with nullcontext() if is_pushed else task.hold("key"):
            await task.with_options(timeout=timeout).step("write", write)

    check_late_write(client, handler, left, go_on, is_pushed=is_pushed)


@both
@pytest.mark.parametrize("key", ["key", None])
def test_a_step_that_hangs_does_not_keep_its_task(
    client: Client, form: Form, key: str | None, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("synod._replay.timeouts.LINGER", 0)
    go_on = Event()

    async def handler(task: Any, wait: Any) -> None:
        with suppress(TimeoutError):
            await wait(task.with_options(timeout=0.05).step("write", lambda: go_on.wait(60)))

    with working(client, form(handler)):
        task = client.queue.push("work", exclusive=key).task
        assert ended(client, task).state == "done"
        go_on.set()
    assert ("`write` was still running" in str(client.queue.why(task).because)) == bool(key)


def test_it_waits_for_a_block_that_has_lost_a_race(client: Client) -> None:
    began, left, go_on = Event(), Event(), Event()

    async def handler(task: Any) -> None:
        async def write() -> None:
            async with task.hold("key"):
                await task.step("write", lambda: began.set() or go_on.wait(30))

        await task.first(write(), task.step("other", began.wait, 30))
        left.set()

    check_late_write(client, handler, left, go_on, is_pushed=False)


def test_a_block_that_has_lost_a_race_replays_beside_a_step_that_was_to_be_tried_again(client: Client) -> None:
    async def handler(task: Any) -> Any:
        holds = asyncio.Event()

        async def fail() -> None:
            await holds.wait()
            raise ConnectionError

        async def block() -> None:
            async with task.hold("key"):
                holds.set()
                await task.sleep("nap", 600)

        await task.first(task.with_options(retries=1, backoff=600).step("try", fail), task.receive("go"), block())
        await task.sleep("nap", 0)
        return await task.ask("Go on?")

    with working(client, handler):
        task = client.queue.push("work").task
        next(one for one in client.events(after="0", event="queue.stepped") if one.data["name"] == "(retry)")
        client.queue.signal(task, "go")
        next(stops(client, task))
    with working(client, handler):
        client.queue.answer(task, "yes")
        assert ended(client, task).result == "yes"


def test_a_key_is_released_although_the_program_has_cancelled_its_release(client: Client) -> None:
    async def handler(task: Any) -> Any:
        ends = asyncio.Event()

        async def block() -> None:
            async with task.hold("key"):
                # A program with a timer has its cancellations recorded.
                asyncio.get_running_loop().call_later(600, int).cancel()
                ends.set()

        await task.first(block(), ends.wait())
        await task.step("next", int)
        return await task.ask("Go on?")

    with working(client, handler):
        task = next(stops(client, client.queue.push("work").task)).task
        client.queue.answer(task, "yes")
        assert ended(client, task).result == "yes"

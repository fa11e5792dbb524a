"""Blocks exclude each other, nested ones re-enter, and the locks and keys of a handler belong to its task."""

import asyncio
import contextvars
import os
import subprocess
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import AsyncExitStack, ExitStack
from typing import Any

import pytest
from workers import both, stops, working

import synod
from synod import AsyncClient, Client

kinds = pytest.mark.parametrize("kind", ["lock", "election"])


def block(client: Any, kind: str, **terms: Any) -> Any:
    return client.lock.hold("n", **terms) if kind == "lock" else client.election.lead("n", **terms)


def guarded(client: Any, kind: str, held: Any) -> Any:
    return client.with_options(**{"if_lock": ("n", held.fence)} if kind == "lock" else {"if_term": ("n", held.term)})


@kinds
@pytest.mark.parametrize("has_outer", [False, True])
def test_coroutines_of_one_session_take_turns(client: Client, kind: str, has_outer: bool) -> None:
    async def add(heron: AsyncClient) -> None:
        async with block(heron, kind, wait_ms=20_000) as held:
            async with block(heron, kind):
                value = (await heron.kv.get("n")).value
            await guarded(heron, kind, held).kv.put("n", value + 1)

    async def play() -> None:
        async with AsyncClient(space=client.space_name).join("heron") as heron, AsyncExitStack() as outer:
            if has_outer:
                await outer.enter_async_context(block(heron, kind))
            await asyncio.gather(*(add(heron) for _ in range(4)))

    client.kv.put("n", 0)
    asyncio.run(play())
    assert client.kv.get("n").value == 4


@kinds
@pytest.mark.parametrize("has_outer", [False, True])
def test_threads_of_one_session_take_turns(client: Client, kind: str, has_outer: bool) -> None:
    def add() -> None:
        with block(heron, kind, wait_ms=20_000) as held:
            with block(heron, kind):
                value = heron.kv.get("n").value
            guarded(heron, kind, held).kv.put("n", value + 1)

    client.kv.put("n", 0)
    with client.join("heron") as heron, ExitStack() as outer, ThreadPoolExecutor(4) as threads:
        if has_outer:
            outer.enter_context(block(heron, kind))
            with pytest.raises(synod.HeldError):
                threads.submit(block(heron, kind).__enter__).result()
        for done in [threads.submit(contextvars.copy_context().run, add) for _ in range(4)]:
            done.result()
    assert client.kv.get("n").value == 4


def test_a_plain_acquire_enters_the_blocks_of_its_space(client: Client) -> None:
    async def play() -> None:
        later = AsyncClient(space=client.space_name)
        async with later.lock.hold("a"):
            await later.lock.acquire("a")

    asyncio.run(play())
    with client.lock.hold("b"), client.txn() as txn:
        txn.lock.acquire("b")
    # Two new spaces give their first locks the same number.
    one, other = (client.in_space(f"{client.space_name}-{n}") for n in (1, 2))
    plain = other.lock.acquire("c")
    with one.lock.hold("c") as held, pytest.raises(synod.HeldError):
        other.lock.acquire("c")
    assert held.lock == plain.lock


def test_tasks_of_two_workers_share_one_lock_without_failures(client: Client) -> None:
    def handle(task: synod.Task) -> None:
        with task.client.lock.hold("n", wait_ms=30_000):
            task.client.kv.put("n", task.client.kv.get("n").value + 1)

    client.kv.put("n", 0)
    tasks = client.queue.push_all("work", [{}] * 20).tasks
    with working(client, handle, concurrency=4), working(client, handle, concurrency=4):
        for one in tasks:
            client.queue.await_(one.task, wait_ms=60_000)
    attempts = [client.queue.show(one.task).attempts for one in tasks]
    assert (attempts, client.kv.get("n").value) == ([1] * 20, 20)


KILLED = """
import sys, time, synod
@synod.worker("work", stage=sys.argv[1] or None, lease_ms=1_000)
def work(task):
    task.client.with_options(key="one").queue.push("sub", 1)
    with task.client.with_options(key="two").txn() as txn:
        txn.queue.push("sub", 2)
    with task.client.lock.hold("n", ttl_ms=600_000):
        print("holds", flush=True)
        time.sleep(600)
synod.run()
"""


@both
@pytest.mark.parametrize("stage", ["", "read"])
def test_the_next_holder_has_the_keys_and_locks_of_a_killed_worker(
    client: Client, form: Callable[..., Any], stage: str
) -> None:
    async def handle(task: Any, wait: Any) -> None:
        await wait(task.client.with_options(key="one").queue.push("sub", 1))
        with getattr(task.client, "sync", task.client).with_options(key="two").txn() as txn:
            txn.queue.push("sub", 2)
        await wait(task.client.lock.acquire("n"))
        # These do not hold the task, so their keys are their own.
        await wait(task.client.as_agent("wren").with_options(key="one").kv.put("other", 1))
        await wait(task.client.in_space(f"{client.space_name}-2").with_options(key="one").kv.put("other", 1))
        await wait(task.client.kv.put("done", task.attempt))

    client.space.set("backoff_ms", 0)
    client.pipeline.define("work", stages=[{"name": "read"}])
    client.pipeline.start("work")
    client.queue.push("work")
    env = {**os.environ, "SYNOD_SPACE": client.space_name}
    with subprocess.Popen([sys.executable, "-c", KILLED, stage], env=env, stdout=subprocess.PIPE) as first:
        assert first.stdout
        assert first.stdout.readline()
        first.kill()
    with working(client, form(handle), stage=stage or None):
        next(client.events(after="0", event="queue.finished,queue.failed,pipeline.finished,pipeline.failed"))
    assert client.kv.get("done").value == 2
    assert len(client.queue.list("sub").tasks) == 2


def test_two_tasks_can_use_the_same_key(client: Client) -> None:
    with working(client, lambda task: task.client.with_options(key="one").kv.increment("n").value):
        assert [next(stops(client, client.queue.push("work").task)).result for _ in "12"] == [1, 2]

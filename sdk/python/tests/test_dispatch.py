"""The dispatcher: slots, batches, threads, lost leases and rate limits, for every kind of work."""

import asyncio
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from queue import Queue
from typing import Any

import pytest
from workers import both, working

import synod
from synod import AsyncTask, Client, Task, Worker
from synod.testing import Node

NEVER_RENEWED_MS = 600_000
"""With this lease, no renewal can tell a test that a lease is lost."""


def push(client: Client, count: int, **terms: Any) -> list[int]:
    return [one.task for one in client.queue.push_all("work", [{"body": n, **terms} for n in range(count)]).tasks]


def ended(client: Client, tasks: list[int]) -> list[Any]:
    return [client.queue.await_(task, wait_ms=60_000) for task in tasks]


def spent(client: Client, task: int) -> Any:
    return client.fleet.spent("task", str(task)).accounts[0].total


@both
def test_a_worker_holds_no_more_than_its_slots_and_uses_batches(client: Client, form: Any) -> None:
    async def handle(task: Any, wait: Any) -> int:
        return task.body

    tasks, before = push(client, 400), client.space.show().index
    with working(client, form(handle), concurrency=20):
        assert [task.result for task in ended(client, tasks)] == list(range(400))
    held = most = finished = 0
    for event in client.events(after="0", event="queue.claimed,queue.finished"):
        is_claim = event.type.endswith("claimed")
        held, finished = held + (1 if is_claim else -1), finished + (not is_claim)
        most = max(most, held)
        if finished == len(tasks):
            break
    assert most == 20
    assert client.space.show().index - before < len(tasks) / 2, "entries of the log"


@pytest.mark.parametrize("bad", ["x" * 2_000_000, float("nan"), "\ud800"], ids=["large", "nan", "surrogate"])
def test_one_bad_result_does_not_fail_its_batch(client: Client, bad: Any) -> None:
    async def handle(task: AsyncTask) -> Any:
        return bad if task.body == 5 else task.body

    tasks = push(client, 10)
    with working(client, handle, concurrency=10):
        assert [task.state for task in ended(client, tasks)] == ["done"] * 5 + ["dead"] + ["done"] * 4
    assert {client.queue.show(task).attempts for task in tasks} == {1}


def test_a_result_that_the_node_refuses_does_not_fail_its_batch(client: Client) -> None:
    tasks = push(client, 10)
    client.space.set("body_max_bytes", 1_024)

    async def handle(task: AsyncTask) -> Any:
        task.used(tokens=1)
        return "x" * (2_000 if task.body == 5 else 1)

    with working(client, handle, concurrency=10):
        assert [task.state for task in ended(client, tasks)] == ["done"] * 5 + ["dead"] + ["done"] * 4
    assert [spent(client, task).tokens for task in tasks] == [1] * 10


def test_coroutines_need_no_threads(client: Client) -> None:
    tasks, before = push(client, 300), set(threading.enumerate())
    begun, full, added = [], asyncio.Event(), []

    async def handle(task: AsyncTask) -> None:
        await task.client.kv.put(f"task-{task.id}", 1)
        await task.progress("begun")
        begun.append(task.id)
        if len(begun) == len(tasks):
            added.extend(set(threading.enumerate()) - before)
            full.set()
        await full.wait()

    with working(client, handle, concurrency=300):
        assert {task.state for task in ended(client, tasks)} == {"done"}
    assert len(added) < 8, added


@pytest.mark.parametrize("cancelled", [1, 40])
def test_a_cancel_reaches_its_function_and_no_other(client: Client, cancelled: int) -> None:
    begun: Queue[int] = Queue()
    interrupted: Queue[int] = Queue()
    may_end = threading.Event()

    async def handle(task: AsyncTask) -> None:
        begun.put(task.id)
        try:
            while not may_end.is_set():
                await asyncio.sleep(0.02)
        except asyncio.CancelledError:
            interrupted.put(task.id)
            raise

    tasks = push(client, 50)
    with working(client, handle, concurrency=50, lease_ms=NEVER_RENEWED_MS):
        assert sorted(begun.get(timeout=30) for _ in tasks) == tasks
        for task in tasks[:cancelled]:
            client.queue.cancel(task)
        assert sorted(interrupted.get(timeout=5) for _ in range(cancelled)) == tasks[:cancelled]
        may_end.set()
        assert {task.state for task in ended(client, tasks[cancelled:])} == {"done"}
    assert interrupted.empty()


def test_a_function_that_has_finished_its_task_is_not_interrupted(client: Client) -> None:
    other_is_lost, outcomes = threading.Event(), Queue[Any]()

    def handle(task: Task) -> None:
        try:
            if task.body == 0:
                task.client.queue.finish(task.id, task.fence, result="own")
                client.queue.cancel(tasks[1])
            while not other_is_lost.wait(0.01):
                pass
            outcomes.put((task.body, "returned"))
        except synod.LeaseLostError:
            outcomes.put((task.body, "interrupted"))
            other_is_lost.set()

    tasks = push(client, 2)
    with working(client, handle, concurrency=2, lease_ms=NEVER_RENEWED_MS):
        assert {outcomes.get(timeout=30) for _ in tasks} == {(0, "returned"), (1, "interrupted")}


def test_a_limit_holds_across_workers_and_why_names_it(client: Client) -> None:
    client.queue.limit("model", 3, key=True, per_ms=600_000)
    limited, [free] = push(client, 5, rate_key="model"), push(client, 1)
    with working(client, lambda task: 1, name="heron"), working(client, lambda task: 2, name="wren", concurrency=8):
        ended(client, [*limited[:3], free])
        assert [client.queue.show(task).state for task in limited[3:]] == ["ready"] * 2
        assert "key `model` is reached" in str(client.space.why(f"task:{limited[3]}"))
        client.queue.limit("model", 0, key=True)
        assert {task.state for task in ended(client, limited)} == {"done"}


@both
def test_a_refusal_of_a_provider_holds_the_key_back_and_costs_no_attempt(client: Client, form: Any) -> None:
    attempts = []

    async def handle(task: Any, wait: Any) -> None:
        attempts.append(task.attempt)
        task.used(calls=1)
        if len(attempts) == 1:
            raise synod.RateLimitedError(600, "429 from the provider")

    tasks = push(client, 2, rate_key="model", attempts_max=1)
    with working(client, form(handle)):
        next(client.events(after="0", event="queue.throttled"))
        ended(client, push(client, 1))
        assert [client.queue.show(task).state for task in tasks] == ["ready"] * 2
        client.queue.limit("model", key=True, hold_ms=0)
        assert {task.state for task in ended(client, tasks)} == {"done"}
    assert attempts == [1] * 4
    assert spent(client, tasks[0]).calls == 2


Submit = Callable[[Client], object]
KINDS: dict[str, tuple[Callable[..., Any], Submit]] = {
    "mail": (lambda **o: synod.mail_worker("wren", **o), lambda c: c.as_agent("heron").mail.send("wren", 1)),
    "group": (lambda **o: synod.group_worker("billing", "orders", **o), lambda c: c.topic.publish("orders", 1)),
    "stage": (lambda **o: synod.worker("line", stage="read", **o), lambda c: c.pipeline.start("line", 1)),
    "auction": (
        lambda **o: synod.auction_worker("texts", bid=lambda ask: 1, **o),
        lambda c: c.auction.ask("texts", 1, bids_max=1, lease_ms=1_000),
    ),
    "leader": (lambda **o: synod.leader("nightly", **o), lambda c: None),
}


@contextmanager
def at_work(node: Node, kind: str, handler: Any, **options: Any) -> Iterator[Worker]:
    node.client.pipeline.define("line", stages=[{"name": "read"}])
    decorator, submit = KINDS[kind]
    with node.running(worker := decorator(**options)(handler)):
        submit(node.client)
        yield worker


@pytest.mark.parametrize("kind", KINDS)
def test_every_kind_of_lease_is_renewed(synod_node: Node, kind: str, caplog: pytest.LogCaptureFixture) -> None:
    lost: Queue[bool] = Queue()

    async def handle(held: Any) -> None:
        # A lock that nothing renews ends long after the first lease.
        await synod_node.async_client.as_agent("clock").lock.acquire(["time"], ttl_ms=2_000)
        await synod_node.async_client.as_agent("reader").lock.acquire(["time"], wait_ms=30_000)
        lost.put(held.lost)

    with at_work(synod_node, kind, handle, lease_ms=1_000):
        assert lost.get(timeout=30) is False
    assert "lost" not in caplog.text


@both
@pytest.mark.parametrize("kind", ["mail", "group", "stage", "leader"])
def test_every_kind_of_work_is_tried_again(synod_node: Node, kind: str, form: Any) -> None:
    fences: Queue[int] = Queue()

    async def handle(held: Any, wait: Any) -> None:
        fences.put(held.fence)
        raise ValueError("not yet")

    with at_work(synod_node, kind, form(handle)):
        assert fences.get(timeout=30) < fences.get(timeout=30)


@pytest.mark.parametrize("kind", ["mail", "group", "stage", "leader"])
def test_every_kind_of_work_is_handed_back_at_a_stop(synod_node: Node, kind: str) -> None:
    begun: Queue[Any] = Queue()

    def endless(held: Any) -> None:
        begun.put(held)
        while True:
            time.sleep(0.01)

    with at_work(synod_node, kind, endless, grace=0, lease_ms=NEVER_RENEWED_MS):
        first = begun.get(timeout=30)
    with synod_node.running(KINDS[kind][0]()(begun.put)):
        second = begun.get(timeout=30)
    assert (second.fence > first.fence, second.attempt) == (True, 1)


@pytest.mark.parametrize("kind", ["mail", "group"])
def test_a_refusal_of_a_provider_costs_a_message_no_attempt(synod_node: Node, kind: str) -> None:
    attempts: Queue[int] = Queue()

    def refused(held: Any) -> None:
        attempts.put(held.attempt)
        raise synod.RateLimitedError("0.001")

    with at_work(synod_node, kind, refused):
        assert [attempts.get(timeout=30) for _ in range(8)] == [1] * 8
    assert {synod.RateLimitedError(header).retry_ms for header in (None, "Fri, 31 Dec 2027 23:59:59 GMT")} == {1_000}


def test_bidders_without_names_are_different_agents(synod_node: Node) -> None:
    def bidder(cost: int | None) -> Worker:
        return synod.auction_worker("texts", bid=lambda ask: cost)(lambda award: [cost, award.price])

    with synod_node.running(bidder(100), bidder(None), bidder(1)):
        assert synod_node.client.auction.call("texts", 1, bids_max=2) == [1, 1]


def test_failures_reach_the_callers_of_mail_and_auctions(synod_node: Node) -> None:
    def refuse(held: Any) -> None:
        raise synod.FatalError("it cannot be done")

    client = synod_node.client.as_agent("heron")
    with synod_node.running(KINDS["mail"][0]()(refuse), KINDS["auction"][0]()(refuse)):
        with pytest.raises(synod.FailedError, match=r"(?s)is dead: .*it cannot be done"):
            client.mail.call("wren", 1)
        with pytest.raises(synod.FailedError, match="is failed"):
            client.auction.call("texts", 1, bids_max=1)
    with pytest.raises(TimeoutError, match="`wren` has not replied within 20 ms"):
        client.mail.call("wren", 1, wait_ms=20)


def test_a_bid_below_one_names_the_scale(synod_node: Node, caplog: pytest.LogCaptureFixture) -> None:
    with synod_node.running(synod.auction_worker("texts", bid=lambda ask: 0.4)(print)):
        synod_node.client.auction.ask("texts", 1)
        next(synod_node.client.events(after="0", event="auction.refuse"))
    assert "count in smaller units with `synod.Scale`" in caplog.text

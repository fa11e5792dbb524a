"""A cancel that a saga has accepted leads to its refund, however late it comes."""

from collections.abc import Callable
from itertools import count
from random import Random
from threading import Barrier
from typing import Any
from urllib.parse import urlsplit

import pytest
from test_erased_runs import run
from test_presence import Proxy
from test_sagas import SAGA
from test_steps import ended
from workers import working

from synod import Client, Task, TaskCancelled

MISSED = "became done before a call could raise that"


class Shop:
    """Sagas that end with a pause, and their books."""

    def __init__(self, then: Callable[[Task[Any]], Any] = id) -> None:
        self.then, self.books = then, {}

    def order(self, task: Task[Any]) -> None:
        def book(amount: int) -> None:
            self.books[task.id, task.step_key] = amount

        task.step("debit", book, 1)
        try:
            task.sleep("end", 0)
        except TaskCancelled:
            task.with_options(shielded=True).step("refund", book, -1)
            raise
        self.then(task)

    def end(self, client: Client, task: int) -> tuple[str, int]:
        return ended(client, task).state, sum(amount for (of, _), amount in self.books.items() if of == task)


def test_a_cancel_before_any_request_of_the_worker_is_refunded(client: Client) -> None:
    shop, met = Shop(), []

    class Late(Proxy):
        def see(self, data: bytes) -> None:
            is_write = data.startswith(b"POST") and any(it in data for it in (b"/step ", b"/suspend ", b"/finish "))
            if is_write and next(requests) == nth:
                met.append(data.split()[1].rpartition(b"/")[2])
                assert client.queue.cancel([task]).compensating == [task]

    port = Late(urlsplit(client._node.url).port).server.getsockname()[1]
    far = Client(f"http://127.0.0.1:{port}", client._node._target.token, space=client.space_name)
    for nth in range(10):
        requests, task = count(), client.queue.push("work").task
        with working(far, shop.order, **SAGA):
            end = shop.end(client, task)
        if len(met) == nth:
            break
        assert end == ("cancelled", 0), met
    assert (met[-1], end) == (b"finish", ("done", 1))


@pytest.mark.parametrize("seed", range(5))
def test_results_that_are_reported_together_get_their_own_cancels(client: Client, seed: int) -> None:
    def meet(task: Task[Any]) -> None:
        client.queue.cancel([task.id]) if task.body else None
        together.wait(20)

    shop, together, wishes = Shop(meet), Barrier(12), Random(seed).choices([False, True], k=12)
    tasks = [client.queue.push("work", wish, attempts_max=1).task for wish in wishes]
    with working(client, shop.order, concurrency=12, **SAGA):
        assert [shop.end(client, it) for it in tasks] == [("cancelled", 0) if it else ("done", 1) for it in wishes]


@pytest.mark.parametrize("follows", ["step", "push", "transaction", "gather"])
def test_the_pause_is_not_repeated_if_work_has_followed_it(client: Client, follows: str) -> None:
    def ship(task: Task[Any]) -> None:
        if follows == "gather":
            task.gather([task.spawn("parcels")])
        if follows == "push":
            task.client.queue.push("parcels", parent=task.id)
        task.step("ship", withdraw, task) if follows == "step" else withdraw(task)
        if follows == "transaction":
            with client.as_agent("shop").txn() as txn:
                txn.queue.finish(task.id, task.fence)
                txn.queue.push("parcels")

    def withdraw(task: Task[Any]) -> None:
        assert "becomes done if its last step was running" in run(client, "queue", "cancel", task.id).stderr

    shop, task = Shop(ship), client.queue.push("work").task
    with working(client, shop.order, name="shop", **SAGA), working(client, lambda _: None, "parcels"):
        assert shop.end(client, task) == ("done", 1)
    assert MISSED in str(client.queue.why(task).because)


@pytest.mark.parametrize("how", ["restart", "restart_unread"])
def test_a_round_is_refunded_before_it_is_forgotten(client: Client, how: str) -> None:
    def order(task: Task[Any]) -> None:
        task.receive("rent")
        shop.order(task)

    def next_round(task: Task[Any]) -> None:
        client.queue.signal(task.id, "rent")
        client.queue.cancel([task.id])
        if how == "restart":
            task.restart()

    shop, task = Shop(next_round), client.queue.push("work", signal_name="rent").task
    with working(client, order, restart_unread=True, **SAGA):
        assert shop.end(client, task) == ("cancelled", 0)


@pytest.mark.parametrize("losses", [0, 1, 3])
def test_a_pause_is_repeated_until_a_holder_has_passed_it_with_a_known_cancel(client: Client, losses: int) -> None:
    task, states = client.queue.push("work").task, []
    for turn in range(2 + losses):
        if 0 < turn <= losses:
            client.queue.release(task, client.queue.claim("work").tasks[0].fence)
        [held] = client.queue.claim("work").tasks
        client.queue.annotate(task, held.fence, cancel_grace_ms=600_000)
        client.queue.suspend(task, held.fence, [{"sleep": "end", "for_ms": 0}])
        client.queue.cancel([task])
        states.append(client.queue.finish(task, held.fence).state)
    assert (states, MISSED in str(client.queue.why(task).because)) == (["ready"] * (1 + losses) + ["done"], True)

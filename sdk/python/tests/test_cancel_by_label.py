"""A cancel by label ends the work of a run, but not its refunds."""

import json
import subprocess
from contextlib import suppress
from typing import Any

import pytest
from conftest import SYNOD
from test_erased_runs import run
from test_sagas import SAGA, fail
from test_steps import ended, happens
from workers import working

from synod import Client, FatalError, Task, TaskCancelled


def cancel(client: Client, *words: str, label: str = "order=1") -> Any:
    said = run(client, "queue", "cancel", "--label", label, "--json", *words)
    assert said.returncode == 0, said.stderr
    return json.loads(said.stdout)


def push(task: Task[Any], queue: str, *labels: str) -> None:
    steps = task.with_options(shielded=queue == "refunds")
    steps.step(queue, lambda: task.client.queue.push(queue, labels=labels).task)


def states(client: Client, queue: str) -> list[str]:
    return [task.state for task in client.queue.list(queue=queue)]


def test_a_pushed_refund_and_its_follow_up_are_left(client: Client) -> None:
    def order(task: Task[Any]) -> None:
        push(task, "letters")
        push(task, "refunds", "kind=refund")

    with working(client, order):
        ended(client, client.queue.push("work", labels=["order=1"]).task)
    refund = client.queue.list(queue="refunds").tasks[0].task
    assert cancel(client)["left"] == [refund]
    assert (states(client, "letters"), states(client, "refunds")) == (["cancelled"], ["ready"])

    with working(client, lambda task: task.client.queue.push("receipts").task, "refunds"):
        receipt = ended(client, refund).result
    assert cancel(client)["left"] == [receipt]
    assert f"left {receipt}, which" in run(client, "queue", "cancel", "--label", "order=1").stdout
    assert cancel(client, label="kind=refund") == {"tasks": [receipt]}


def test_a_second_cancel_does_not_reach_the_child_of_a_compensation(client: Client) -> None:
    def order(task: Task[Any]) -> None:
        try:
            task.receive("delivered")
        except TaskCancelled:
            task.gather([task.with_options(shielded=True).spawn("refunds")])
            raise

    top = client.queue.push("work", labels=["order=1"]).task
    waits = (event for event in client.events(after="0", event="queue.suspended"))
    with working(client, order, **SAGA):
        for _ in range(2):
            next(waits)
            cancel(client)
            client.queue.cancel([top])
        assert states(client, "refunds") == ["ready"]
        with working(client, lambda _: None, "refunds"):
            assert (ended(client, top).state, states(client, "refunds")) == ("cancelled", ["done"])


@pytest.mark.parametrize("words", [[], ["--state", "dead"]])
@pytest.mark.parametrize("is_child", [False, True])
def test_a_dead_saga_is_named_and_compensates_at_its_retry(client: Client, words: list[str], is_child: bool) -> None:
    faults = [fail]

    def order(task: Task[Any]) -> None:
        try:
            task.step("debit", lambda: faults and faults.pop()())
            task.receive("delivered")
        except TaskCancelled:
            push(task, "refunds")
            raise

    def batch(task: Task[Any]) -> None:
        task.gather([task.spawn("work", attempts_max=1)], return_exceptions=True)

    top = client.queue.push("batches" if is_child else "work", labels=["order=1"], attempts_max=1).task
    with working(client, order, **SAGA), working(client, batch, "batches"):
        ended(client, top)
        [top] = [task.task for task in client.queue.list(state="dead")]
        assert cancel(client, *words) == {"tasks": [], "dead": [top]}
        run(client, "queue", "retry", "--label", "order=1").check_returncode()
        assert (ended(client, top).state, states(client, "refunds")) == ("cancelled", ["ready"])


def test_a_retry_keeps_delays_and_skips_the_follow_ups_of_a_compensated_saga(client: Client) -> None:
    def order(task: Task[Any]) -> None:
        push(task, "letters")
        with suppress(TaskCancelled):
            task.receive("delivered")
        task.with_options(shielded=True).step("refund", lambda: None)

    top = client.queue.push("work", labels=["order=1"]).task
    later = client.queue.push("balance", labels=["order=1"], delay_ms=3_600_000).task
    due = client.queue.show(later).at
    with working(client, order, **SAGA):
        happens(client, "suspended", top)
        cancel(client)
        ended(client, top)
    assert "gone on without it" in run(client, "queue", "retry", "--label", "order=1", "--state", "cancelled").stderr
    assert (states(client, "letters"), states(client, "balance")) == (["cancelled"], ["waiting"])
    assert client.queue.show(later).at == due


@pytest.mark.parametrize("words", [["--force"], ["--queue", "refunds"]])
def test_a_shielded_child_is_left_to_its_saga(client: Client, words: list[str]) -> None:
    def order(task: Task[Any]) -> None:
        task.with_options(shielded=True).step("undo", lambda: task.gather([task.spawn("refunds")]))

    top = client.queue.push("work", labels=["order=1"]).task
    with working(client, order, **SAGA):
        happens(client, "suspended", top)
        refund = client.queue.list(queue="refunds").tasks[0].task
        for _ in range(2):
            assert cancel(client) == {"tasks": [top], "compensating": [top], "left": [refund]}
        assert "left" not in cancel(client, *words)
        assert ended(client, refund).state == "cancelled"


def test_ordinary_children_and_pushes_are_cancelled(client: Client) -> None:
    def batch(task: Task[Any]) -> None:
        push(task, "letters")
        task.gather([task.spawn("parts")])

    top = client.queue.push("work", labels=["order=1"]).task
    with working(client, batch, **SAGA):
        happens(client, "suspended", top)
        assert "left" not in cancel(client)
        assert ended(client, top).state == "cancelled"
    assert states(client, "letters") + states(client, "parts") == ["cancelled"] * 2


def test_the_follow_up_of_a_finish_is_cancelled_with_its_task(client: Client) -> None:
    def order(task: Task[Any]) -> None:
        task.step("send", list)
        cancel(client)
        with task.client.txn() as txn:
            txn.queue.push("letters")
            txn.queue.finish(task.id, task.fence)

    with working(client, order, **SAGA):
        ended(client, top := client.queue.push("work", labels=["order=1"]).task)
    assert states(client, "letters") == ["cancelled"]
    assert "was cancelled with it" in str(client.queue.why(top).because)


def test_a_retry_skips_a_run_that_was_pushed_again_but_not_its_refund(client: Client) -> None:
    def order(task: Task[Any]) -> None:
        push(task, "refunds")
        raise FatalError("sold out")

    with working(client, order), working(client, lambda _: fail(), "refunds"):
        client.space.set("attempts_max", 1)
        ended(client, first := client.queue.push("work", unique="order", labels=["order=1"]).task)
        ended(client, client.queue.list(queue="refunds").tasks[0].task)
    client.queue.push("work", unique="order", labels=["order=1"])
    assert "with the same unique key" in run(client, "queue", "retry", "--label", "order=1").stderr
    assert (client.queue.show(first).state, states(client, "refunds")) == ("dead", ["ready"])


def test_a_schedule_with_the_label_is_named(client: Client) -> None:
    for name, label in [("mine", "order=1"), ("other", "order=11"), ("paused", "order=1")]:
        words = ["every", name, "2h", "--space", client.space_name, "--", "queue", "push", "fees", "--labels", label]
        subprocess.run([SYNOD, "schedule", *words], capture_output=True, check=True)
    client.schedule.pause("paused")
    assert cancel(client) == {"tasks": [], "schedules": ["mine"]}

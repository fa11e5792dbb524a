"""A cancel by label ends the work of a run, but not its refunds."""

import json
import time
from contextlib import suppress
from typing import Any

import pytest
from test_erased_runs import run
from test_sagas import SAGA, fail
from test_steps import ended, happens
from workers import working

from synod import Client, Task, TaskCancelled


def cancel(client: Client, *words: str, label: str = "order=1") -> Any:
    said = run(client, "queue", "cancel", "--label", label, "--json", *words)
    assert said.returncode == 0, said.stderr
    return json.loads(said.stdout)


def push(task: Task[Any], queue: str, *labels: str) -> None:
    task.step(queue, lambda: task.client.with_options(key=task.step_key).queue.push(queue, labels=labels).task)


def states(client: Client, queue: str) -> list[str]:
    return [task.state for task in client.queue.list(queue=queue)]


@pytest.mark.parametrize("trouble", ["cancel", "failure", "timeout"])
@pytest.mark.parametrize("is_raised", [False, True])
def test_a_pushed_refund_and_its_follow_up_are_left(client: Client, trouble: str, is_raised: bool) -> None:
    def order(task: Task[Any]) -> None:
        push(task, "letters")
        task.step("later", time.sleep, 0.002)  # The node orders pushes and steps by their milliseconds.
        try:
            if trouble == "failure":
                task.step("send", fail)
            task.receive("delivered", timeout=0 if trouble == "timeout" else None)
        except (OSError, TaskCancelled):
            push(task, "refunds", "kind=refund")
            if is_raised:
                raise

    top = client.queue.push("work", labels=["order=1"], attempts_max=1).task
    with working(client, order, **SAGA):
        if trouble == "cancel":
            happens(client, "suspended", top)
            client.queue.cancel([top])
        ended(client, top)
    refund = client.queue.list(queue="refunds").tasks[0].task
    assert cancel(client)["left"] == [refund]
    assert (states(client, "letters"), states(client, "refunds")) == (["cancelled"], ["ready"])

    with working(client, lambda task: task.client.queue.push("receipts").task, "refunds"):
        receipt = ended(client, refund).result
    assert cancel(client) == {"tasks": [], "left": [receipt]}
    assert f"left {receipt} running" in run(client, "queue", "cancel", "--label", "order=1").stdout
    assert cancel(client, label="kind=refund") == {"tasks": [receipt]}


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


def test_ordinary_children_and_later_pushes_are_cancelled(client: Client) -> None:
    def batch(task: Task[Any]) -> None:
        with suppress(OSError):
            task.step("look", fail)
        for item in range(10):
            task.step(f"item {item}", lambda: None)
        task.step("later", time.sleep, 0.002)  # The node orders pushes and steps by their milliseconds.
        push(task, "letters")
        task.gather([task.spawn("parts")])

    top = client.queue.push("work", labels=["order=1"]).task
    with working(client, batch, **SAGA):
        next(event for event in client.events(after="0", event="queue.pushed") if event.data["queue"] == "parts")
        cancel(client)
        assert ended(client, top).state == "cancelled"
    assert states(client, "letters") + states(client, "parts") == ["cancelled"] * 2

"""Commands that a protection or a pause holds back, and what people read about limits."""

import subprocess
from typing import Any

import pytest
from conftest import SYNOD
from workers import stops, working

import synod
from synod import Client, Task


def pay(task: Task) -> Any:
    return task.step("pay", lambda: task.client.with_options(key=task.step_key).kv.increment("paid").value)


def question(client: Client) -> Any:
    return next(iter(client.events(after="0", event="queue.parked"))).data["task"]


def test_a_task_gets_the_reply_of_its_command_after_the_yes(client: Client) -> None:
    client.fleet.protect("kv")
    task = client.queue.push("work", attempts_max=2, backoff_ms=0).task
    with working(client, pay):
        ends = stops(client, task)
        assert ["DeniedError" in attempt.reason for attempt in next(ends).history] == [True, True]
        client.queue.answer(question(client), "yes")
        client.queue.retry([task])
        assert (next(ends).result, client.kv.value("paid")) == (1, 1)


def test_a_yes_after_the_cancel_of_the_task_is_refused(client: Client) -> None:
    client.fleet.protect("kv")
    task = client.queue.push("work").task
    with working(client, pay):
        asked = question(client)
    client.queue.cancel([task])
    with pytest.raises(synod.ConflictError, match=f"task {task} was cancelled"):
        client.queue.answer(asked, "yes")
    client.queue.answer(asked, "no")
    assert client.kv.value("paid", 0) == 0


def test_a_compensation_can_be_approved(client: Client) -> None:
    def handle(task: Task) -> None:
        try:
            task.receive("never")
        except synod.TaskCancelled:
            task.with_options(shielded=True).step("refund", lambda: task.client.kv.increment("paid").value)
            raise

    client.fleet.protect("kv")
    task = client.queue.push("work").task
    with working(client, handle, cancel_grace=600):
        next(iter(client.events(after="0", event="queue.suspended")))
        client.queue.cancel([task])
        client.queue.answer(question(client), "yes")
    assert client.kv.value("paid") == 1


@pytest.mark.parametrize("confirms", ["signal", "question"])
def test_an_approved_child_pays_once_after_the_retry_of_its_parent(client: Client, confirms: str) -> None:
    keys = []

    def payout(task: Task) -> Any:
        task.step("pay", lambda: keys.append(task.step_key))
        return task.receive("confirmed") if confirms == "signal" else task.ask("confirmed?")

    client.fleet.protect("queue.push", "payouts")
    parent = client.queue.push("work").task
    with working(client, lambda task: task.gather([task.spawn("payouts")])), working(client, payout, "payouts"):
        child = question(client)
        client.queue.answer(child, "yes")
        parks = stops(client, child)
        next(parks)
        waits = client.events(after="0", event="queue.suspended")
        next(parks if confirms == "question" else (it for it in waits if it.data["task"] == child))
        client.queue.cancel([parent])
        client.queue.retry([parent])
        assert ("may it go on" if confirms == "signal" else "confirmed?") in next(parks).question
        client.queue.answer(child, "yes")
        if confirms == "signal":
            client.queue.signal(child, "confirmed", "yes")
        assert next(stops(client, parent)).result == ["yes"]
    assert len(keys) == 1


def test_budgets_are_shown_as_they_hold(client: Client) -> None:
    client.kv.put("any", 1)
    words = [SYNOD, "fleet", "budget", "--space", client.space.show().name, "account"]
    assert b"a cost of" in subprocess.check_output([*words, "--cost", "5", "--unattended"])
    assert subprocess.check_output([*words, "ada", "--cost", "$0.01"]).count(b"$") == 1
    assert [budget.unattended for budget in client.fleet.show().budgets] == [True, True]

"""A retry by label does not revive work that was dropped or undone."""

import json
from subprocess import CompletedProcess
from typing import Any

import pytest
from test_cancel_by_label import cancel, push, states, tick
from test_erased_runs import run
from test_sagas import SAGA, fail
from test_steps import ended, happens
from workers import working

from synod import Client, FatalError, Task


def retry(client: Client, *words: str) -> CompletedProcess[str]:
    return run(client, "queue", "retry", "--label", "order=1", *words)


def kill(client: Client, queue: str) -> None:
    [held] = client.queue.claim(queue).tasks
    client.queue.fail(held.task, held.fence, reason="down", fatal=True)


@pytest.mark.parametrize("who", ["end", "parent", "app"])
@pytest.mark.parametrize("is_child", [False, True])
def test_it_takes_back_only_a_cancel_by_a_filter(client: Client, who: str, is_child: bool) -> None:
    def order(task: Task[Any]) -> None:
        task.spawn("fees") if is_child else push(task, "fees")
        task.receive("returned")
        if who == "parent":
            task.step("drop", lambda: task.client.queue.cancel([fee]).tasks)

    top = client.queue.push("work", labels=["order=1"]).task
    other = client.queue.push("letters", labels=["order=1"]).task
    with working(client, order, **SAGA):
        happens(client, "suspended", top)
        fee = client.queue.list(queue="fees").tasks[0].task
        if who == "app":
            client.queue.cancel([fee])
        client.queue.signal(top, "returned")
        assert ended(client, top).state == "done"
    cancel(client)
    said = json.loads(retry(client, "--state", "cancelled", "--json").stdout)
    if who == "end" and not is_child:
        assert said == {"tasks": [other, fee]}
        return
    assert said == {"tasks": [other], "skipped": [fee]}
    assert f"on their own: {fee};" in retry(client, "--state", "cancelled", "--force").stderr
    retry(client, "--state", "cancelled", "--force", "--queue", "fees").check_returncode()
    cancel(client)
    assert json.loads(retry(client, "--state", "cancelled", "--json").stdout) == {"tasks": [other, fee]}


def test_it_skips_the_children_of_a_task_that_was_cancelled_on_its_own(client: Client) -> None:
    top = client.queue.push("work", labels=["order=1"]).task
    with working(client, lambda task: task.gather([task.spawn("parts")])):
        happens(client, "suspended", top)
    client.queue.cancel([top])
    ended(client, client.queue.list(queue="parts").tasks[0].task)
    assert retry(client, "--state", "cancelled").returncode == 3
    assert states(client, "work") + states(client, "parts") == ["cancelled"] * 2


@pytest.mark.parametrize("trouble", ["cancel", "failure", "own"])
@pytest.mark.parametrize("state", ["dead", "cancelled"])
@pytest.mark.parametrize("begins_again", [False, True])
def test_it_skips_the_follow_up_of_a_saga_but_not_its_refund(
    client: Client, trouble: str, state: str, begins_again: bool
) -> None:
    def order(task: Task[Any]) -> None:
        push(task, "fees")
        tick(task)
        try:
            if task.receive("returned") == "own":
                raise FatalError("faulty")
            task.with_options(retries=0).step("inspect", fail)
        except Exception:
            tick(task)
            push(task, "refunds")
            raise

    top = client.queue.push("work", labels=["order=1"]).task
    with working(client, order, **SAGA):
        happens(client, "suspended", top)
        client.queue.cancel([top]) if trouble == "cancel" else client.queue.signal(top, "returned", trouble)
        ended(client, top)
    kill(client, "fees") if state == "dead" else cancel(client, "--queue", "fees")
    kill(client, "refunds")
    if begins_again:
        run(client, "queue", "retry", top, "--from", "fees", "--force").check_returncode()
    else:
        retry(client, "--queue", "refunds").check_returncode()
        assert states(client, "refunds") == ["ready"]
    assert "without it, and may have compensated" in retry(client, "--state", state, "--force").stderr
    assert states(client, "fees") == [state]


def test_force_does_not_deliver_a_refunded_order(client: Client) -> None:
    def order(task: Task[Any]) -> None:
        try:
            task.gather([task.spawn("vans")])
        except Exception:
            task.step("refund", list)
            raise

    top = client.queue.push("work", labels=["order=1"]).task
    with working(client, order, **SAGA):
        happens(client, "suspended", top)
        kill(client, "vans")
        assert ended(client, top).state == "dead"
    assert "may have compensated" in retry(client, "--force").stderr
    assert states(client, "vans") == ["dead"]


def test_a_corrected_step_does_not_go_past_a_refund(client: Client) -> None:
    def order(task: Task[Any]) -> None:
        task.step("address", list)
        task.step("refund", list)
        raise FatalError("no address")

    with working(client, order, **SAGA):
        ended(client, top := client.queue.push("work").task)
    words = ["queue", "retry", top, "--again", "address", "--keep"]
    assert "`refund` followed `address`" in run(client, *words).stderr
    run(client, *words, "--force").check_returncode()


def test_a_refund_without_a_budget_is_dead_and_not_cancelled(client: Client) -> None:
    def order(task: Task[Any]) -> None:
        def advise() -> None:
            with task.reserve(dollars=0.02):
                pass

        push(task, "letters")
        tick(task)
        try:
            for number in range(3):
                task.step(f"advise {number}", advise)
        except Exception:
            task.with_options(shielded=True).step("undo", push, task, "refunds")
            raise

    top = client.queue.push("work", labels=["order=1"], budget=0.03, unattended=True).task
    with working(client, order, **SAGA):
        assert ended(client, top).state == "cancelled"
    assert (states(client, "letters"), states(client, "refunds")) == (["cancelled"], ["dead"])
    assert "retry that first if it is a refund" in str(client.queue.why(top).because)
    run(client, "fleet", "budget", "task", top, "--cost", "$1").check_returncode()
    retry(client).check_returncode()
    assert (states(client, "letters"), states(client, "refunds")) == (["cancelled"], ["ready"])


def test_it_skips_a_task_that_was_pushed_again_and_is_done(client: Client) -> None:
    old, other = (client.queue.push(queue, labels=["order=1"], unique="1").task for queue in ("work", "letters"))
    cancel(client)
    with working(client, lambda _: None):
        ended(client, new := client.queue.push("work", labels=["order=1"], unique="1").task)
    assert f"task {old}: task {new} has the same unique key" in retry(client, "--state", "cancelled").stderr
    assert [client.queue.show(task).state for task in (old, other)] == ["cancelled", "ready"]

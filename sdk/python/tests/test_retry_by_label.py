"""A retry by label does not revive work that was dropped or undone."""

import json
from contextlib import suppress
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
    assert f"another cancel has stopped: {fee};" in retry(client, "--state", "cancelled", "--force").stderr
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
@pytest.mark.parametrize(("begins_again", "has_fallback"), [(False, False), (True, False), (False, True)])
def test_it_skips_the_follow_up_of_a_saga_but_not_its_refund(
    client: Client, trouble: str, state: str, begins_again: bool, has_fallback: bool
) -> None:
    def order(task: Task[Any]) -> None:
        with suppress(OSError):
            task.with_options(retries=0).step("first card", fail if has_fallback else list)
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


@pytest.mark.parametrize("is_stopped", [False, True])
def test_force_does_not_deliver_a_refunded_order(client: Client, is_stopped: bool) -> None:
    def order(task: Task[Any]) -> None:
        try:
            task.gather([task.spawn("vans")])
        except Exception:
            task.step("refund", list)
            raise

    top = client.queue.push("work", labels=["order=1"]).task

    def van(task: Task[Any]) -> None:
        task.with_options(retries=0).step("drive", fail)

    with working(client, order, **SAGA), working(client, van, "vans", **SAGA):
        assert ended(client, top).state == "dead"
    if is_stopped:
        assert "not compensated" not in run(client, "queue", "cancel", "--label", "order=1").stdout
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


@pytest.mark.parametrize("is_done", [False, True])
def test_it_skips_a_task_that_was_pushed_again(client: Client, is_done: bool) -> None:
    old, other = (client.queue.push(queue, labels=["order=1"], unique="1").task for queue in ("work", "letters"))
    cancel(client)
    new = client.queue.push("work", labels=["order=1"], unique="1").task
    if is_done:
        with working(client, lambda _: None):
            ended(client, new)
    else:
        cancel(client)
    assert f"task {old}: task {new} was pushed later" in retry(client, "--state", "cancelled").stderr
    assert [client.queue.show(it).state for it in (old, other, new)] == [
        "cancelled",
        "ready",
        "done" if is_done else "ready",
    ]


@pytest.mark.parametrize("how", ["before", "during", "number", "deadline"])
def test_it_takes_back_no_other_cancel(client: Client, how: str) -> None:
    def order(task: Task[Any]) -> None:
        push(task, "fees")
        task.receive("delivered")

    stays = client.queue.push("letters", labels=["order=1"]).task
    if how == "deadline":
        ended(client, client.queue.push("work", labels=["order=1"], deadline_ms=1).task)
    else:
        top = client.queue.push("work", labels=["order=1", "student=2"]).task
        with working(client, order):
            happens(client, "suspended", top)
    if how == "before":
        cancel(client, label="student=2")
        assert retry(client, "--state", "cancelled").returncode == 3
    cancel(client)
    if how in ("during", "number"):
        run(client, "queue", "cancel", *(["--label", "student=2"] if how == "during" else [top]))
    assert json.loads(retry(client, "--state", "cancelled", "--json").stdout)["tasks"] == [stays]


def test_the_dead_tasks_of_a_stopped_customer_wait_for_its_own_retry(client: Client) -> None:
    def order(task: Task[Any]) -> None:
        with suppress(OSError):
            task.with_options(retries=0).step("send", fail)
        push(task, "refunds")

    with working(client, order, **SAGA):
        ended(client, client.queue.push("work", labels=["order=1"]).task)
    client.queue.push("fees", labels=["order=1"])
    client.queue.push("letters", labels=["order=1"])
    kill(client, "fees")
    kill(client, "refunds")
    cancel(client)
    assert "another cancel has stopped" in run(client, "queue", "retry", "--queue", "fees").stderr
    retry(client).check_returncode()
    assert (states(client, "fees"), states(client, "refunds")) == (["dead"], ["ready"])
    retry(client, "--state", "dead").check_returncode()
    assert states(client, "fees") == ["ready"]


def test_it_names_the_tasks_that_still_compensate(client: Client) -> None:
    top = client.queue.push("work", labels=["order=1"]).task
    with working(client, lambda task: task.receive("delivered"), **SAGA):
        happens(client, "suspended", top)
    cancel(client)
    assert f"task {top}: it is still being cancelled" in retry(client, "--state", "cancelled").stderr


def family(task: Task[Any]) -> Any:
    """Spawn a line of so many descendants, and then a task in `pay`."""
    return task.gather([task.spawn("work", task.body - 1) if task.body else task.spawn("pay")])


@pytest.mark.parametrize("depth", [0, 2])
@pytest.mark.parametrize("scope", [["--label", "order=1"], ["--queue", "pay"], ["--queue", "work"]], ids=" ".join)
@pytest.mark.parametrize("state", ["dead", "cancelled"])
@pytest.mark.parametrize("then", ["nothing", "withdrawn", "pay withdrawn", "pushed again", "done again"])
def test_a_run_is_revived_or_skipped_as_a_whole(
    client: Client, then: str, state: str, scope: list[str], depth: int
) -> None:
    top = client.queue.push("work", depth, labels=["order=1"], unique="grant").task
    with working(client, family):
        pay = next(
            it.data["task"] for it in client.events(after="0", event="queue.pushed") if it.data["queue"] == "pay"
        )
        for parent in client.queue.list(queue="work").tasks:
            happens(client, "suspended", parent.task)
        if state == "dead":
            client.queue.cancel([pay]) if then == "pay withdrawn" else kill(client, "pay")
            assert ended(client, top).state == "dead"
    if state == "cancelled":
        client.queue.cancel([pay]) if then == "pay withdrawn" else None
        run(client, "queue", "cancel", "--label", "order=1").check_returncode()
    if then == "withdrawn":
        client.queue.cancel([top])
    if then.endswith("again"):
        client.queue.push("work", 0, labels=["order=1"], unique="grant", delay_ms=600_000 * (then == "pushed again"))
    if then == "done again":
        [held] = client.queue.claim("work").tasks
        client.queue.finish(held.task, held.fence)

    said = run(client, "queue", "retry", *scope, "--state", state)
    revived = list(client.queue.claim("work").tasks) + list(client.queue.claim("pay").tasks)
    is_wanted = then == "nothing" and (state == "dead" or scope[0] == "--label")
    if (then, state, scope[0]) == ("pay withdrawn", "cancelled", "--label"):
        assert (len(revived), states(client, "pay"), said.returncode) == (1, ["cancelled"], 0), said
    else:
        assert (bool(revived), said.returncode == 0) == (is_wanted, is_wanted), said


def test_it_retries_the_refund_of_a_run_that_was_pushed_again(client: Client) -> None:
    def order(task: Task[Any]) -> None:
        try:
            task.with_options(retries=0).step("deliver", fail)
        except OSError:
            push(task, "refunds")
            raise

    top = client.queue.push("work", labels=["order=1"], unique="order").task
    with working(client, order, **SAGA):
        assert ended(client, top).state == "dead"
    kill(client, "refunds")
    client.queue.push("work", labels=["order=1"], unique="order")
    assert "with the same unique key" in retry(client).stderr
    assert states(client, "refunds") == ["ready"]

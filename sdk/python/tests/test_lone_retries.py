"""A child that an operator has retried without its parent is stopped with its run, and named when the run goes on."""

import json
from typing import Any

import pytest
from test_cancel_by_label import states
from test_erased_runs import run
from test_retry_by_label import family, kill
from test_sagas import SAGA, fail
from test_steps import ended, happens
from test_withdrawn_children import customer, restart
from workers import working

from synod import Client, Task, TaskCancelled


def pushed(client: Client, queue: str) -> int:
    return next(it for it in client.events(after="0", event="queue.pushed") if it.data["queue"] == queue).data["task"]


def settle(client: Client, idle: str = "") -> None:
    """Wait until the workers have nothing to do. The queue `idle` has none."""
    events = iter(client.events(after="0"))
    while any(it.state in ("ready", "leased") and it.queue != idle for it in client.queue.list()):
        next(events)


def outage(client: Client, end: str, *, restarts: bool = False, **options: Any) -> tuple[int, int]:
    """Return a supervisor that waits, and a payment two levels below it that has died and was retried."""
    top = client.queue.push("work", [end]).task
    with working(client, customer, **options):
        pay = pushed(client, "pay")
        kill(client, "pay")
        next(it for it in client.events(after="0", event="queue.stepped") if it.data["name"] == "go on")
        if restarts:
            restart(client, top)
    client.queue.retry([pay], force=True)
    return top, pay


@pytest.mark.parametrize("end", ["dead", "done"])
@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("how", ["number", "--queue", "purge"])
def test_the_resume_of_a_run_names_what_stays_cancelled(client: Client, end: str, restarts: bool, how: str) -> None:
    top, pay = outage(client, end, restarts=restarts)
    scope = ["--queue", "work"] if how == "--queue" else [top]
    run(client, "queue", *(["purge", "work"] if how == "purge" else ["cancel", *scope])).check_returncode()
    assert states(client, "pay") == ["cancelled"]
    assert f"retried alone (tasks: 1, the first is {pay})" in str(client.queue.why(top).because)
    said = run(client, "queue", "retry", *scope, *(["--state", "cancelled"] if how == "--queue" else []))
    assert (said.returncode, f"retried without their parents: {pay};" in said.stderr) == (0, True), said.stderr
    run(client, "queue", "retry", pay).check_returncode()
    assert states(client, "pay") == ["ready"]


@pytest.mark.parametrize("whom", ["payment", "document"])
def test_it_does_not_name_withdrawn_work(client: Client, whom: str) -> None:
    top, pay = outage(client, "dead")
    client.queue.cancel([pay if whom == "payment" else client.queue.show(pay).parent])
    client.queue.cancel([top])
    assert not client.queue.retry([top]).left


def test_it_does_not_name_what_it_continues(client: Client) -> None:
    top = client.queue.push("work", 1).task
    with working(client, family):
        pay = pushed(client, "pay")
        kill(client, "pay")
        assert ended(client, top).state == "dead"
        client.queue.retry([pay])
        client.queue.cancel([top])
        assert not json.loads(run(client, "queue", "retry", top, "--json").stdout).get("left")
        with working(client, lambda _: None, "pay"):
            assert ended(client, top).state == "done"


def test_a_purge_warns_of_the_retried_children_of_a_saga(client: Client) -> None:
    top, pay = outage(client, "done", **SAGA)
    client.queue.purge("work")
    assert f"have outlasted its cancel (tasks: 1, the first is {pay})" in str(client.queue.why(top).because)
    assert states(client, "pay") == ["ready"]


@pytest.mark.parametrize("order", ["parents first", "children first"])
@pytest.mark.parametrize("depth", [0, 2])
@pytest.mark.parametrize("has_failed", [False, True])
def test_a_script_of_release_0_3_gets_back_what_it_has_cancelled_one_by_one(
    client: Client, order: str, depth: int, has_failed: bool
) -> None:
    top = client.queue.push("work", depth).task
    with working(client, family, strict=has_failed):
        settle(client, "pay")
        if has_failed:
            kill(client, "pay")
            settle(client, "pay")
            client.queue.retry([top])
            settle(client, "pay")
    for task in sorted((it.task for it in client.queue.list()), reverse=order == "children first"):
        client.queue.cancel([task])
    client.queue.retry([top])
    with working(client, family), working(client, lambda _: None, "pay"):
        assert ended(client, top).state == "done"


def test_the_cancel_of_only_some_children_withdraws_them(client: Client) -> None:
    def both(task: Task[Any]) -> Any:
        ends = task.gather([task.spawn("pay"), task.spawn("ship")], return_exceptions=True)
        return [isinstance(it, Exception) for it in ends]

    top = client.queue.push("work").task
    with working(client, both):
        happens(client, "suspended", top)
    client.queue.cancel([top])
    client.queue.cancel([pushed(client, "pay")])
    client.queue.retry([top])
    with working(client, both), working(client, lambda _: None, "ship"), working(client, lambda _: None, "pay"):
        assert ended(client, top).result == [True, False]


@pytest.mark.parametrize("depth", [0, 1, 2])
@pytest.mark.parametrize("stop", ["label", "numbers"])
@pytest.mark.parametrize("is_saga", [True, False])
def test_a_retry_of_the_run_does_not_charge_a_refunded_member_unasked(
    client: Client, depth: int, stop: str, is_saga: bool
) -> None:
    def member(task: Task[Any]) -> None:
        task.with_options(retries=0).step("pay", fail if is_down else lambda: bank.append("pay"))
        try:
            task.receive("confirmed")
        except TaskCancelled:
            task.step("refund", bank.append, "refund")
            raise

    def city(task: Task[Any]) -> None:
        task.gather([task.spawn("work", depth)])

    bank, is_down, top = [], True, client.queue.push("cities", labels=["city=1"]).task
    with (
        working(client, city, "cities", **(SAGA if is_saga else {})),
        working(client, family, **SAGA),
        working(client, member, "pay", **SAGA),
    ):
        assert ended(client, top).state == "dead"
        is_down = False
        client.queue.retry([pushed(client, "pay")])
        settle(client)
        everyone = [it.task for it in client.queue.list()]
        run(client, "queue", "cancel", *(["--label", "city=1"] if stop == "label" else everyone)).check_returncode()
        settle(client)
        said = run(client, "queue", "retry", top, *([] if is_saga else ["--force"]))
        settle(client)
    assert bank == ["pay", "refund"]
    assert (said.returncode == 0, "--children replace" in said.stderr) == (is_saga, not is_saga), said.stderr
    assert client.queue.show(top).state == ("cancelled" if is_saga else "dead")

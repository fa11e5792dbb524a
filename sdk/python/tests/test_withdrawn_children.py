"""A child that a customer has withdrawn stays cancelled, whichever retry comes before or after that."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import islice
from threading import Event
from typing import Any
from urllib.parse import urlsplit

import pytest
from test_cancel_by_label import cancel, states
from test_erased_runs import run
from test_presence import Proxy
from test_retry_by_label import family, kill, retry
from test_sagas import SAGA, fail
from test_steps import ended, happens
from workers import working

from synod import Client, Task, TaskCancelled


@pytest.mark.parametrize("how", ["purge", "no", "cancel after the death", "cancel after the retry"])
@pytest.mark.parametrize("scope", ["number", "--queue"])
def test_a_batch_goes_on_without_a_withdrawn_child(client: Client, how: str, scope: str) -> None:
    def both(task: Task[Any]) -> Any:
        pay = task.spawn("pay")
        task.gather([task.spawn("ship")])
        return isinstance(task.gather([pay], return_exceptions=True)[0], Exception)

    if how == "no":
        client.fleet.protect("queue.push", "pay")
    top = client.queue.push("work").task
    with working(client, both):
        happens(client, "suspended", top)
        pay = client.queue.list(queue="pay").tasks[0].task
        if how == "purge":
            client.queue.purge("pay")
        if how == "no":
            client.queue.answer(pay, "no")
        kill(client, "ship")
        assert ended(client, top).state == "dead"
    if how == "cancel after the death":
        client.queue.cancel([pay])
    run(client, "queue", "retry", *([top] if scope == "number" else [scope, "work"])).check_returncode()
    if how == "cancel after the retry":
        client.queue.cancel([pay])
    with working(client, both), working(client, lambda _: None, "ship"), working(client, lambda _: None, "pay"):
        assert ended(client, top).result is True
    assert states(client, "pay") + states(client, "ship") == ["cancelled", "done"]


@pytest.mark.parametrize("depth", [0, 2])
def test_the_cancel_of_a_dead_run_reaches_a_child_that_was_retried_alone(client: Client, depth: int) -> None:
    top = client.queue.push("work", depth).task
    with working(client, family):
        next(it for it in client.events(after="0", event="queue.pushed") if it.data["queue"] == "pay")
        kill(client, "pay")
        assert ended(client, top).state == "dead"
    run(client, "queue", "retry", "--queue", "pay").check_returncode()
    client.queue.cancel([top])
    assert states(client, "pay") == ["cancelled"]


def test_the_cancel_of_a_dead_saga_leaves_its_retried_refund(client: Client) -> None:
    def order(task: Task[Any]) -> None:
        try:
            task.with_options(retries=0).step("deliver", fail)
        except OSError:
            task.gather([task.spawn("refunds")])
            raise

    top = client.queue.push("work").task
    with working(client, order, **SAGA):
        happens(client, "suspended", top)
        kill(client, "refunds")
        assert ended(client, top).state == "dead"
    refunds = client.queue.retry([client.queue.list(queue="refunds").tasks[0].task]).tasks
    assert client.queue.cancel([top]).left == refunds
    assert states(client, "refunds") == ["ready"]


@pytest.mark.parametrize("how", ["restart", "--from"])
def test_a_retried_child_of_forgotten_steps_ends_with_its_parent(client: Client, how: str) -> None:
    def supervisor(task: Task[Any]) -> None:
        if task.body == "first":
            task.gather([task.spawn("pay", name="pay")], return_exceptions=how == "restart")
            task.restart("second")
        task.receive("idle")

    top = client.queue.push("work", "first").task
    with working(client, supervisor):
        happens(client, "suspended", top)
        [pay] = (it.task for it in client.queue.list(queue="pay").tasks)
        kill(client, "pay")
        if how == "restart":
            next(it for it in client.events(after="0", event="queue.stepped") if it.data["name"] == "idle")
        else:
            assert ended(client, top).state == "dead"
    if how == "--from":
        client.queue.retry([top], from_="pay")
    client.queue.retry([pay], force=True)
    client.queue.cancel([top])
    assert states(client, "pay") == ["cancelled"]


@pytest.mark.parametrize("depth", [0, 1])
@pytest.mark.parametrize("scope", [("--queue", "pay"), ("--label", "order=1")])
def test_a_filter_revives_no_dead_task_below_a_cancelled_saga(client: Client, depth: int, scope: Any) -> None:
    def show(task: Task[Any]) -> None:
        child = task.spawn("work", task.body - 1) if task.body else task.spawn("pay")
        if task.body == depth:
            task.receive("close")
        task.gather([child])

    top = client.queue.push("work", depth, labels=["order=1"]).task
    with working(client, show, **SAGA):
        next(it for it in client.events(after="0", event="queue.pushed") if it.data["queue"] == "pay")
        kill(client, "pay")
        assert [ended(client, it.task).state for it in client.queue.list() if it.task != top] == ["dead"] * (depth + 1)
        client.queue.cancel([top])
        assert ended(client, top).state == "cancelled"
        said = run(client, "queue", "retry", *scope)
    assert ("skipped those that another cancel has stopped" in said.stderr, states(client, "pay")) == (True, ["dead"])


def test_a_filter_retries_the_dead_refund_of_a_cancelled_saga(client: Client) -> None:
    def order(task: Task[Any]) -> None:
        try:
            task.receive("delivered")
        except TaskCancelled:
            task.gather([task.spawn("refunds")], return_exceptions=True)
            raise

    top = client.queue.push("work").task
    with working(client, order, **SAGA):
        happens(client, "suspended", top)
        client.queue.cancel([top])
        next(it for it in client.events(after="0", event="queue.pushed") if it.data["queue"] == "refunds")
        kill(client, "refunds")
        assert ended(client, top).state == "cancelled"
    [refund] = (it.task for it in client.queue.list(queue="refunds"))
    assert client.queue.retry([refund], selected_by="").tasks == [refund]


def test_one_cancel_of_a_parent_and_its_child_withdraws_nothing(client: Client) -> None:
    top = client.queue.push("work", 0).task
    with working(client, family):
        happens(client, "suspended", top)
        client.queue.cancel([it.task for it in client.queue.list()])
        client.queue.retry([top])
        with working(client, lambda _: None, "pay"):
            assert ended(client, top).state == "done"


@pytest.mark.parametrize("strict", [False, True])
def test_a_restart_does_not_cancel_children_silently(client: Client, strict: bool) -> None:
    def supervisor(task: Task[Any]) -> None:
        if task.body == 0:
            task.spawn("pay")
        if task.body < 2:
            task.restart(task.body + 1)

    top = client.queue.push("work", 0).task
    with working(client, supervisor, strict=strict):
        assert ended(client, top).state == ("dead" if strict else "done")
    words = "restarts without gathering `pay`" if strict else "a restart has cancelled unfinished children (tasks: 1,"
    assert words in str(client.queue.why(top).because)


def test_a_cancel_says_that_a_dead_task_may_have_paid(client: Client) -> None:
    def order(task: Task[Any]) -> None:
        def charge() -> None:
            raise TimeoutError(task.step_key)

        task.with_options(retries=0).step("charge", charge)

    task = client.queue.push("work").task
    with working(client, order, strict=True):
        assert ended(client, task).state == "dead"
    assert "may have had its effect" in run(client, "queue", "cancel", task).stderr


def customer(task: Task[Any]) -> None:
    """A supervisor, its document, and a payment below that. A signal lets the supervisor restart."""
    if task.body in ("dead", "done"):
        task.gather([task.spawn("pay")], return_exceptions=task.body == "done")
        return
    if task.body:
        task.gather([task.spawn("work", *task.body)], return_exceptions=True)
    task.receive("go on")
    task.restart(None)


@pytest.mark.parametrize("end", ["dead", "done"])
@pytest.mark.parametrize("whom", ["supervisor", "restarted supervisor", "document"])
@pytest.mark.parametrize("retried", ["before", "after"])
def test_a_cancel_holds_below_ended_tasks(client: Client, end: str, whom: str, retried: str) -> None:
    top = client.queue.push("work", [end]).task
    with working(client, customer):
        pay = next(it for it in client.events(after="0", event="queue.pushed") if it.data["queue"] == "pay").data[
            "task"
        ]
        document = client.queue.show(pay).parent
        kill(client, "pay")
        assert ended(client, document).state == end
        if whom == "restarted supervisor":
            restart(client, top)
    if retried == "before":
        client.queue.retry([pay])
    client.queue.cancel([document if whom == "document" else top])
    if retried == "after":
        assert client.queue.retry([pay], selected_by="").skipped == [pay]
    assert states(client, "pay") == ["cancelled" if retried == "before" else "dead"]


def restart(client: Client, top: int) -> None:
    client.queue.signal(top, "go on")
    waits = (it for it in client.events(after="0", event="queue.stepped") if it.data["name"] == "go on")
    assert len(list(islice(waits, 2))) == 2


def test_a_restart_spares_a_gathered_child_that_an_operator_has_retried(client: Client) -> None:
    top = client.queue.push("work", ["dead"]).task
    with working(client, customer):
        pay = next(it for it in client.events(after="0", event="queue.pushed") if it.data["queue"] == "pay").data[
            "task"
        ]
        document = client.queue.show(pay).parent
        kill(client, "pay")
        next(it for it in client.events(after="0", event="queue.stepped") if it.data["name"] == "go on")
        client.queue.retry([document])
        restart(client, top)
        with working(client, lambda _: None, "pay"):
            assert ended(client, document).state == "done"
    assert "a restart has cancelled" not in str(client.queue.why(top).because)


def route_commands(client: Client, proxy: type[Proxy], monkeypatch: pytest.MonkeyPatch) -> None:
    port = proxy(urlsplit(client._node.url).port).server.getsockname()[1]
    monkeypatch.setenv("SYNOD_URL", f"http://127.0.0.1:{port}")
    monkeypatch.setenv("SYNOD_TOKEN", client._node._target.token)


def test_a_cancel_stands_if_the_node_is_lost_before_its_notes(client: Client, monkeypatch: pytest.MonkeyPatch) -> None:
    class Broken(Proxy):
        def see(self, data: bytes) -> None:
            if b"/queue/why" in data:
                self.cut()

    task = client.queue.push("pay").task
    kill(client, "pay")
    route_commands(client, Broken, monkeypatch)
    said = run(client, "queue", "cancel", task)
    assert (said.returncode, f"see `synod queue why {task}`" in said.stderr) == (0, True), said.stderr


def test_a_withdrawal_holds_while_a_retry_runs(client: Client, monkeypatch: pytest.MonkeyPatch) -> None:
    class Late(Proxy):
        """Withdraws a task when the command has selected it, just before the node gets the retry."""

        def see(self, data: bytes) -> None:
            if b"/queue/retry" in data:
                client.queue.cancel([late])

    stays, late = (client.queue.push("pay", labels=["order=1"]).task for _ in range(2))
    cancel(client)
    route_commands(client, Late, monkeypatch)
    said = retry(client, "--state", "cancelled", "--json")
    assert (json.loads(said.stdout), states(client, "pay")) == (
        {"tasks": [stays], "skipped": [late]},
        ["ready", "cancelled"],
    )


@pytest.mark.parametrize("by", ["order=1", "order=2", ""])
def test_the_node_skips_what_another_cancel_has_stopped(client: Client, by: str) -> None:
    stopped, withdrawn, dead = (client.queue.push(queue).task for queue in ("pay", "pay", "ship"))
    kill(client, "ship")
    client.queue.cancel([stopped, withdrawn], selected_by="order=1")
    client.queue.cancel([withdrawn])
    reply = client.queue.retry([stopped, withdrawn, dead], selected_by=by)
    expected = ([stopped, dead], [withdrawn]) if by == "order=1" else ([dead], [stopped, withdrawn])
    assert (reply.tasks, reply.skipped) == expected


def test_a_skipped_task_keeps_its_steps(client: Client) -> None:
    task = client.queue.push("pay").task
    client.queue.step(task, client.queue.claim("pay").tasks[0].fence, "charge", result=1)
    client.queue.cancel([task])
    assert client.queue.retry([task], from_="charge", selected_by="order=1").skipped == [task]
    assert [step.name for step in client.queue.steps(task).steps] == ["charge"]


class Shipments:
    """A batch of two sagas, each of which pays through a child."""

    def __init__(self, client: Client, *, has_last_wait: bool = True) -> None:
        self.client, self.has_last_wait = client, has_last_wait
        self.paid: list[str] = []
        self.is_down = self.waits = False

    def week(self, task: Task[Any]) -> Any:
        children = [task.spawn("sagas", name, name=name) for name in "ab"]
        return [isinstance(end, Exception) for end in task.gather(children, return_exceptions=True)]

    def saga(self, task: Task[Any]) -> None:
        try:
            task.gather([task.spawn("pay", task.body)])
            if self.waits:
                task.receive("delivered")
            if self.has_last_wait:
                task.sleep("end", 0)
        except TaskCancelled:
            task.step("refund", self.paid.remove, task.body)
            raise

    def pay(self, task: Task[Any]) -> None:
        task.with_options(retries=0).step("pay", fail if self.is_down else lambda: self.paid.append(task.body))

    @contextmanager
    def workers(self) -> Iterator[None]:
        with working(self.client, self.saga, "sagas", **SAGA), working(self.client, self.pay, "pay", **SAGA):
            yield

    def start(self, *labels: str) -> list[int]:
        """Return the batch and its sagas, before these have begun."""
        top = self.client.queue.push("work", labels=labels).task
        with working(self.client, self.week, strict=True):
            happens(self.client, "suspended", top)
        return [top, *(it.task for it in self.client.queue.list(queue="sagas"))]


@pytest.mark.parametrize("when", ["during its refund", "after its refund", "after the retry"])
def test_no_new_child_replaces_a_withdrawn_one(client: Client, when: str) -> None:
    shipments = Shipments(client)
    top, a, b = shipments.start()
    shipments.waits = True
    with shipments.workers():
        for _ in islice(client.events(after="0", event="queue.finished"), 2):
            pass
    client.queue.cancel([top])
    if when == "during its refund":
        client.queue.cancel([a])
    with shipments.workers():
        assert [ended(client, saga).state for saga in (a, b)] == ["cancelled"] * 2
    if when == "after its refund":
        client.queue.cancel([a])
    client.queue.retry([top], children="replace")
    if when == "after the retry":
        client.queue.cancel([a])
    shipments.waits = False
    with shipments.workers(), working(client, shipments.week, strict=True):
        assert (ended(client, top).result, shipments.paid) == ([True, False], ["b"])
    assert "does not reach the new task" in run(client, "queue", "cancel", b).stderr


@pytest.mark.parametrize("has_last_wait", [True, False])
def test_a_dead_child_keeps_a_cancel_by_its_number(client: Client, has_last_wait: bool) -> None:
    shipments = Shipments(client, has_last_wait=has_last_wait)
    top, a, b = shipments.start()
    shipments.is_down = True
    with shipments.workers():
        assert [ended(client, saga).state for saga in (a, b)] == ["dead"] * 2
        shipments.is_down = False
        assert (
            f"has not compensated; let it do so with `synod queue retry {a}`"
            in run(client, "queue", "cancel", a).stderr
        )
        run(client, "queue", "retry", "--queue", "sagas").check_returncode()
        assert [ended(client, saga).state for saga in (a, b)] == ["cancelled" if has_last_wait else "done", "done"]
    assert sorted(shipments.paid) == (["b"] if has_last_wait else ["a", "b"])
    client.queue.cancel([top])
    assert ("became done before a call could raise that" in str(client.queue.why(top).because)) != has_last_wait


def test_a_withdrawn_child_stays_cancelled_after_its_late_refund(client: Client) -> None:
    shipments = Shipments(client)
    top, a, b = shipments.start()
    shipments.is_down = True
    with shipments.workers():
        assert [ended(client, saga).state for saga in (a, b)] == ["dead"] * 2
        shipments.is_down = False
        client.queue.cancel([top, a])
        client.queue.retry([a])
        assert ended(client, a).state == "cancelled"
        client.queue.retry([top])
        with working(client, shipments.week, strict=True):
            assert (ended(client, top).result, shipments.paid) == ([True, False], ["b"])


def test_a_stopped_batch_goes_on_when_its_dead_sagas_have_compensated(client: Client) -> None:
    shipments = Shipments(client)
    top, a, b = shipments.start("order=1")
    shipments.is_down = True
    with shipments.workers():
        assert [ended(client, saga).state for saga in (a, b)] == ["dead"] * 2
    shipments.is_down = False
    client.queue.cancel([top], selected_by="order=1")
    cancel(client)
    with shipments.workers(), working(client, shipments.week, strict=True):
        retry(client, "--state", "dead").check_returncode()
        assert ([ended(client, saga).state for saga in (a, b)], shipments.paid) == (["cancelled"] * 2, [])
        retry(client, "--state", "cancelled", "--children", "replace")
        assert (ended(client, top).result, sorted(shipments.paid)) == ([False, False], ["a", "b"])


def test_a_retry_says_how_to_take_back_the_cancel_of_a_dead_task(client: Client) -> None:
    client.queue.push("pay", labels=["order=1"])
    kill(client, "pay")
    run(client, "queue", "cancel", "--label", "order=1")
    assert "`--state dead` takes back a cancel by the same filter" in retry(client).stderr
    assert (retry(client, "--state", "dead").returncode, states(client, "pay")) == (0, ["ready"])


def test_a_purge_does_not_count_the_children_that_it_keeps(client: Client) -> None:
    top = client.queue.push("work", 0).task
    with working(client, family):
        happens(client, "suspended", top)
    kill(client, "pay")
    client.queue.cancel([client.queue.push("pay").task])
    assert (client.queue.purge("pay", ended=True).tasks, states(client, "pay")) == (1, ["dead"])


def test_a_cancelled_saga_undoes_the_child_that_has_outlasted_its_death(client: Client) -> None:
    began, may_end, undone = Event(), Event(), []

    def order(task: Task[Any]) -> None:
        children = [task.spawn("pay"), task.spawn("ship")]
        try:
            task.gather(children)
            task.sleep("end", 0)
        except TaskCancelled:
            results = task.gather(children, return_exceptions=True)
            task.step("undo", undone.extend, [it for it in results if isinstance(it, str)])
            raise

    def pay() -> str:
        began.set()
        assert may_end.wait(20)
        return "paid"

    top = client.queue.push("work").task
    with working(client, order, **SAGA), working(client, lambda task: task.step("pay", pay), "pay", **SAGA):
        assert began.wait(20)
        happens(client, "suspended", top)
        kill(client, "ship")
        assert ended(client, top).state == "dead"
        may_end.set()
        child = client.queue.list(queue="pay").tasks[0].task
        assert ended(client, child).state == "done"
        assert "became done before a call could raise that" in str(client.queue.why(top).because)
        client.queue.cancel([top])
        client.queue.retry([top])
        assert (ended(client, top).state, undone) == ("cancelled", ["paid"])
    assert "undo its work yourself" not in str(client.queue.why(top).because)


def test_a_retry_by_a_filter_skips_a_payment_that_no_saga_would_undo(client: Client) -> None:
    shipments = Shipments(client)
    _, a, _ = shipments.start()
    shipments.is_down, shipments.paid = True, ["a"]
    with shipments.workers():
        assert ended(client, a).state == "dead"
        client.queue.cancel([a])
        client.queue.retry([a])
        assert ended(client, a).state == "cancelled"
    [child] = (it.task for it in client.queue.list(queue="pay") if it.body == "a")
    assert f"task {child}: its parent has ended without it" in run(client, "queue", "retry", "--queue", "pay").stderr
    assert client.queue.retry([child], selected_by="").skipped == [child]
    assert "check whether its failed step had its effect" in str(client.queue.why(a).because)


def test_a_retry_by_a_filter_skips_a_child_that_has_died_before_the_cancel_reached_it(client: Client) -> None:
    def order(task: Task[Any]) -> None:
        child = task.spawn("pay")
        try:
            task.receive("delivered")
        except TaskCancelled:
            task.step("undo", lambda: len(task.gather([child], return_exceptions=True)))
            raise

    top = client.queue.push("work").task
    with working(client, order, **SAGA):
        happens(client, "suspended", top)
        kill(client, "pay")
        client.queue.cancel([top])
        assert ended(client, top).state == "cancelled"
    assert "may have compensated" in run(client, "queue", "retry", "--queue", "pay").stderr
    assert states(client, "pay") == ["dead"]

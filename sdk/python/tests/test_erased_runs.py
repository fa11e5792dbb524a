"""Large results of steps, and what a redaction does to the tasks around it."""

import json
import subprocess
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import pytest
from conftest import SYNOD, Node
from workers import stops, working

from synod import Client, FatalError, SynodError, Task

REDACT = ("redact", "--yes", "--reason", "asked")


def run(client: Client, *words: Any) -> subprocess.CompletedProcess[str]:
    command = [SYNOD, *map(str, words), "--space", client.space.show().name]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def replays(client: Client, worker: Client, value: Any) -> int:
    """Run a task that stores a value twice, and reads it back."""

    def handle(task: Task) -> Any:
        got = task.step("outer", lambda: task.step("inner", lambda: value))
        assert task.attempt > 1
        return got == value

    task = client.queue.push("work", backoff_ms=0, attempts_max=2).task
    with working(worker, handle):
        assert next(stops(client, task)).result is True
    return task


def test_a_confined_worker_has_large_results(client: Client, tmp_path: Path) -> None:
    client.kv.put("any", 1)
    run(client, "agent", "token", "cf", "--out", tmp_path / "token").check_returncode()
    client.space.grant("cf", "agent", prefixes=["queue:work"])
    worker = Client(token=(tmp_path / "token").read_text().strip(), space=client.space.show().name)
    replays(client, worker, "x" * 1_200_000)


@pytest.mark.parametrize("word", ["private é", b"private \xff"], ids=["text", "bytes"])
def test_a_large_result_is_erased_whole_and_for_one_task(client: Client, node: Node, word: Any) -> None:
    run(client, *REDACT, "--task", replays(client, client, word * 130_000)).check_returncode()
    assert subprocess.call(["grep", "-rqs", "private ", node.data / "spaces" / client.space.show().name]) != 0
    replays(client, client, word * 130_000)


def test_a_compensating_task_is_not_erased(client: Client) -> None:
    task = client.queue.push("work", "order", labels=["ada"]).task
    with working(client, lambda task: task.receive("never"), cancel_grace=600):
        next(iter(client.events(after="0", event="queue.suspended")))
    assert "could not compensate" in run(client, *REDACT, "--label", "ada").stderr
    assert f"still compensating: {task}" in run(client, "queue", "cancel", "--label", "ada").stdout
    assert "still compensate" in run(client, *REDACT, "--label", "ada").stderr
    assert client.queue.show(task).body == "order"
    client.queue.cancel([task], force=True)
    run(client, *REDACT, "--label", "ada").check_returncode()


def test_a_purge_names_what_goes_on(client: Client) -> None:
    client.queue.push_all("work", [{}, {}, {}])
    _, asking = (client.queue.claim("work").tasks[0] for _ in range(2))
    client.queue.park(asking.task, asking.fence, "Go on?")
    notes = run(client, "queue", "purge", "work").stderr
    assert ("not purged: 1 leased" in notes, "not purged: 1 parked" in notes) == (True, True)
    run(client, *notes.rpartition("synod ")[2].split()).check_returncode()
    assert client.queue.show(asking.task).state == "cancelled"


def test_erasing_one_run_of_a_schedule_spares_the_others(client: Client) -> None:
    def fire() -> int:
        client.schedule.fire("daily")
        return max(task.task for task in client.queue.list("work").tasks)

    push = {"queue.push": {"queue": "work", "body": "all shops"}}
    client.call("schedule", "set", {"schedule": "daily", "cron": "@yearly", "commands": [push]})
    first = fire()
    client.queue.finish(first, client.queue.claim("work").tasks[0].fence, result="private")
    assert "a schedule also gives" in run(client, *REDACT, "--task", first).stdout
    second = fire()
    assert (client.queue.show(first).result, client.queue.show(second).body) == (None, "all shops")
    client.schedule.delete("daily")
    assert "a schedule also gives" in run(client, *REDACT, "--task", first).stderr
    assert client.queue.show(second).body == "all shops"
    client.queue.cancel(second)
    run(client, *REDACT, "--task", first).check_returncode()
    assert client.queue.show(first).body is None


def test_a_failed_compensation_is_erased_only_by_force(client: Client) -> None:
    def refuse() -> None:
        raise FatalError("closed")

    def handle(task: Task) -> None:
        task.step("debit", str, "receipt")
        try:
            task.step("send", refuse)
        except FatalError:
            task.step("refund", refuse)

    task = client.queue.push("work", "order").task
    with working(client, handle, cancel_grace=600):
        assert next(stops(client, task)).state == "dead"
    assert "a compensation that has failed" in run(client, *REDACT, "--task", task).stderr
    assert client.queue.show(task).body == "order"
    run(client, *REDACT, "--task", task, "--force").check_returncode()


@pytest.mark.parametrize("grace", [0, 600])
def test_a_saga_keeps_its_done_children(client: Client, grace: int) -> None:
    children, has_gathered = list[int](), threading.Event()

    def handle(task: Task) -> Any:
        if task.body == "part":
            return "booked"
        children.append((child := task.spawn("work", "part")).id)
        task.gather([child])
        has_gathered.set()
        return task.receive("delivered")

    task = client.queue.push("work", "order").task
    with working(client, handle, **({"cancel_grace": grace} if grace else {})):
        assert has_gathered.wait(60)
        client.queue.purge("work", ended=True)
        assert (children[0] in [it.task for it in client.queue.list("work").tasks]) == bool(grace)
        if grace:
            assert "may still come" in run(client, *REDACT, "--task", children[0]).stderr
        client.queue.signal(task, "delivered")
        assert next(stops(client, task)).state == "done"
    client.queue.purge("work", ended=True)
    assert client.queue.list("work").tasks == []


def test_another_customer_does_not_join_a_held_task_by_accident(client: Client) -> None:
    shop = client.as_agent("north")
    held = shop.queue.push("work", labels=["customer=17"]).task
    fence = shop.queue.claim("work").tasks[0].fence
    with pytest.raises(SynodError, match="which is for `customer=17`"):
        shop.queue.push("other", labels=["customer=18"])
    shop.queue.push("other", labels=["customer=17", "part=1"])
    shop.queue.push("other", labels=["customer=18"], parent=held)
    with shop.txn() as txn:
        txn.queue.push("other", labels=["customer=18"])
        txn.queue.finish(held, fence)
    assert [len(client.queue.list("other", label=f"customer={n}").tasks) for n in (17, 18)] == [1, 2]


def test_work_for_another_customer_outlasts_the_run_that_has_led_to_it(client: Client) -> None:
    others = list[int]()

    def handle(task: Task) -> Any:
        if task.body != "first":
            return "second's result"
        offer = task.step("offer", lambda: task.client.queue.push("idle", "second", labels=["customer=2"]).task)
        others[:] = offer, (child := task.spawn("work", "second", labels=["customer=2"])).id
        task.gather([child])
        return "first's result"

    task = client.queue.push("work", "first", labels=["customer=1", "shop=north"]).task
    with working(client, handle):
        assert next(stops(client, task)).state == "done"
    run(client, "queue", "cancel", "--label", "customer=1")
    assert f"another value: {others[0]}, {others[1]}\n" in run(client, *REDACT, "--label", "customer=1").stdout
    assert [(it.state, it.body, it.result, it.labels) for it in map(client.queue.show, [task, *others])] == [
        ("done", None, None, ["customer=1", "shop=north"]),
        ("ready", "second", None, ["customer=2", "shop=north"]),
        ("done", "second", "second's result", ["customer=2", "shop=north"]),
    ]


def try_a_card(task: Task) -> None:
    def decline() -> None:
        raise FatalError("declined", {"card": "private"})

    with suppress(FatalError):
        task.step("charge", decline)


RECORDS: dict[str, Callable[[Task], Any]] = {
    "step": lambda task: task.step("charge", str, "private"),
    "failure": try_a_card,
    "child": lambda task: task.gather([task.spawn("work", "part", labels=["ada"])]),
    "child of several": lambda task: task.gather([task.spawn("work", "part", labels=["ada"])], return_exceptions=True),
    "signal": lambda task: task.receive("paid"),
}


@contextmanager
def waiting(client: Client, record: str, **options: Any) -> Iterator[tuple[int, list[str]]]:
    """Yield a task that has read a private result and waits for an answer, and the payments of its fallback."""
    debits = list[str]()

    def handle(task: Task) -> Any:
        if task.body == "part":
            return "private"
        try:
            RECORDS[record](task)
        except Exception:
            task.step("debit", debits.append, "debit")
        return task.ask("Close the month?")

    task = client.queue.push("work", "billing").task
    client.queue.signal(task, "paid", "private" if record == "signal" else None)
    with working(client, handle, **options):
        assert next(stops(client, task)).state == "parked"
    yield task, debits
    client.queue.answer(task, "yes")
    with working(client, handle, **options):
        shown = next(it for it in stops(client, task) if it.state in ("done", "dead"))
    assert (shown.state, "was redacted" in shown.history[-1].reason) == ("dead", True)


@pytest.mark.parametrize("record", RECORDS)
def test_no_handler_takes_an_erased_result_for_a_failure(client: Client, record: str) -> None:
    with waiting(client, record) as (task, debits):
        assert f"may die without them: {task}" in run(client, *REDACT, "--containing", "private").stderr
    assert debits == []


@pytest.mark.parametrize("record", RECORDS)
def test_a_text_that_a_saga_needs_is_erased_only_by_force(client: Client, record: str) -> None:
    with waiting(client, record, cancel_grace=600) as (task, _):
        for text in "private", "billing":
            assert f"may still come: {task};" in run(client, *REDACT, "--containing", text).stderr
        run(client, *REDACT, "--containing", "private", "--force").check_returncode()


@pytest.mark.parametrize("is_purged", [False, True])
def test_a_customer_of_an_open_run_is_erased_only_by_force(client: Client, is_purged: bool) -> None:
    with waiting(client, "child") as (task, _):
        if is_purged:
            client.queue.purge("work", ended=True)
        assert f"may die without them: {task}; let them end" in run(client, *REDACT, "--label", "ada").stderr
        assert json.loads(run(client, *REDACT, "--label", "ada", "--force", "--json").stdout)["needed_by"] == [task]


def test_an_unfinished_child_of_an_open_run_is_erased_only_by_force(client: Client) -> None:
    task = client.queue.push("work").task
    fence = client.queue.claim("work").tasks[0].fence
    client.queue.push("idle", "private", parent=task, step="charge", fence=fence, labels=["ada"])
    assert f"may die without them: {task}; let them end" in run(client, *REDACT, "--label", "ada").stderr


def test_an_erasure_names_the_runs_that_cannot_be_retried(client: Client) -> None:
    def handle(task: Task) -> Any:
        return "private" if task.body == "part" else (RECORDS["child"](task), task.ask("Close the month?"))

    task = client.queue.push("work", "billing").task
    with working(client, handle):
        assert next(stops(client, task)).state == "parked"
    client.queue.cancel(task)
    erased = run(client, *REDACT, "--label", "ada", "--json")
    assert f"cannot go on without the payloads: {task}" in erased.stderr
    assert json.loads(erased.stdout)["needed_by"] == [task]

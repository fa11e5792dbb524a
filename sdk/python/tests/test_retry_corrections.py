"""An operator corrects an input or a child, or continues an interrupted cancel. The bank must book each item once."""

import asyncio
import itertools
import shlex
import threading
from contextlib import suppress
from typing import Any

import pytest
from test_retry_choices import Bank
from test_sagas import SAGA, fail
from test_steps import Form, ended
from workers import both, working

import synod
from synod import Client, Task


@both
@pytest.mark.parametrize("strict", [False, True])
def test_again_reads_a_corrected_input_and_pays_only_the_rest(client: Client, form: Form, strict: bool) -> None:
    bank, accounts = Bank(), ["a", "b", "closed", "d"]

    async def handle(task: Any, wait: Any) -> None:
        def pay(account: str) -> None:
            if account == "closed":
                raise synod.FatalError("declined")
            bank.book(task.step_key, account, 1)

        for item, account in enumerate(await wait(task.step("read", accounts.copy))):
            await wait(task.step(f"pay {item}", pay, account))

    task = client.queue.push("work").task
    with working(client, form(handle), strict=strict):
        assert ended(client, task).state == "dead"
        accounts[2] = "c"
        with pytest.raises(synod.ConflictError, match=r"`pay 0` and 1 more like it .* add `--keep`"):
            client.queue.retry(task, again=["read"])
        client.queue.retry(task, again=["read"], keep=True)
        assert (ended(client, task).state, bank.balances()) == ("done", dict.fromkeys("abcd", 1))


@both
@pytest.mark.parametrize("strict", [False, True])
@pytest.mark.parametrize("is_named", [False, True])
def test_a_parent_takes_the_new_result_of_a_retried_child(
    client: Client, form: Form, strict: bool, is_named: bool
) -> None:
    bank, closed = Bank(), {"1b", "2a"}

    async def handle(task: Any, wait: Any) -> int:
        def pay(account: str) -> int:
            fail() if account in closed else bank.book(task.step_key, account, 1)
            return 1

        if task.body is None:
            names = [f"artist {n}" if is_named else None for n in range(4)]
            children = [await wait(task.spawn("work", n, name=name)) for n, name in enumerate(names)]
            total: int = await wait(task.step("total", sum, await wait(task.gather(children))))
            return total
        paid = 0
        for item, holder in enumerate("abc"):
            try:
                paid += await wait(task.step(f"pay {item}", pay, f"{task.body}{holder}"))
            except OSError:
                continue
        return paid

    task = client.queue.push("work").task
    with working(client, form(handle), strict=strict):
        assert ended(client, task).result == 10
        closed.clear()
        children = [one.child for one in client.queue.steps(task) if one.child]
        for child, item in (children[1], 1), (children[2], 0):
            client.queue.retry(child, force=True, again=[f"pay {item}"])
            assert ended(client, child).result == 3
        said = client.queue.why(task).because
        assert any(line.startswith(f"warning of task {children[1]}, below it: `pay 1` is tried again") for line in said)
        *_, name = shlex.split(next(line for line in said if "first result" in line).split("`")[1])
        with pytest.raises(synod.ConflictError, match="the results of `total`"):
            client.queue.retry(task, again=[name])
        client.queue.retry(task, again=[name, "total"])
        assert ended(client, task).result == 12
    assert [one.child for one in client.queue.steps(task) if one.child] == children
    assert list(bank.balances().values()) == [1] * 12
    assert "first result" not in " ".join(client.queue.why(task).because)


@pytest.mark.parametrize("choice", ["keep", "replace"])
@pytest.mark.parametrize("handler", ["hangs", "goes on and hangs", "fails"])
def test_a_retry_asks_about_a_child_that_has_not_finished_its_handler(
    client: Client, choice: Any, handler: str
) -> None:
    bank, cancels, begun, ends = Bank(), itertools.count(), threading.Event(), threading.Event()

    def handle(task: Task) -> None:
        def report() -> None:
            bank.book(task.step_key, "order", 0 if choice == "keep" else -1)
            begun.set()
            if handler == "fails":
                raise synod.FatalError("no report")
            assert ends.wait(60)

        if not task.body:
            return task.gather([task.spawn("work", "order")]) and None
        task.step("pay", lambda: bank.book(task.step_key, "order", 1))
        try:
            task.step("stop", lambda: next(cancels) or client.queue.cancel(root).index)
            task.step("next", int)
        except synod.TaskCancelled:
            if handler == "goes on and hangs":
                task.step("notify", int)
            task.step("report", report)
            raise

    root = client.queue.push("work").task
    with working(client, handle, concurrency=4, **SAGA):
        assert begun.wait(60)
        if handler != "fails":
            client.queue.cancel(next(one.child for one in client.queue.steps(root) if one.child), force=True)
        ended(client, root)
        ends.set()
        with pytest.raises(synod.ConflictError, match="--children keep"):
            client.queue.retry(root, force=True)
        client.queue.retry(root, force=True, children=choice)
        assert (ended(client, root).state, bank.balances()) == ("done", {"order": 1})


@pytest.mark.parametrize(("declined", "state"), [(None, "cancelled"), ("pay 0", "cancelled"), ("report", "dead")])
def test_a_batch_passes_its_cancel_on_in_a_group(client: Client, declined: str | None, state: str) -> None:
    def call(name: str) -> None:
        if name == declined:
            raise synod.FatalError("declined")
        if name == "pay 1":
            client.queue.cancel(root)

    async def handle(task: synod.AsyncTask) -> None:
        async def bill(name: str) -> None:
            await task.step(name, call, name)
            await task.receive(name)

        errors = await asyncio.gather(bill("pay 0"), bill("pay 1"), return_exceptions=True)
        errors += await asyncio.gather(task.step("report", call, "report"), return_exceptions=True)
        raise ExceptionGroup("payments", [one for one in errors if one])  # noqa: F821

    root = client.queue.push("work").task
    with working(client, handle, **SAGA):
        assert ended(client, root).state == state


def test_again_reads_the_corrected_input_of_a_done_task_but_repeats_no_item(client: Client) -> None:
    bank, accounts = Bank(), ["a", "b"]

    def handle(task: Task) -> int:
        for item, account in enumerate(read := task.step("read", accounts.copy)):
            task.step(f"pay {item}", lambda name: bank.book(task.step_key, name, 1), account)
        return task.step("count", len, read)

    task = client.queue.push("work").task
    with working(client, handle, strict=True):
        assert ended(client, task).result == 2
        accounts.append("c")
        with pytest.raises(synod.ConflictError, match="corrected what it reads, add `--keep`"):
            client.queue.retry(task, again=["read"])
        with pytest.raises(synod.ConflictError, match="`pay 1` is not outdated"):
            client.queue.retry(task, again=["read", "pay 1"], keep=True)
        client.queue.retry(task, again=["read", "count"], keep=True)
        assert (ended(client, task).result, bank.balances()) == (3, dict.fromkeys("abc", 1))


def test_only_replace_repeats_the_work_of_a_done_or_deleted_child(client: Client) -> None:
    calls = list[str]()

    def child(task: Task) -> None:
        task.step("pay", calls.append, task.body)
        if task.body == "dead":
            raise synod.FatalError("declined")

    def parent(task: Task) -> None:
        task.gather([task.spawn("work", name, name=name) for name in ("done", "dead")], return_exceptions=True)
        task.step("total", int)

    task = client.queue.push("top").task
    with working(client, child), working(client, parent, "top"):
        ended(client, task)
        client.queue.retry(done := client.queue.steps(task, all=True).steps[0].child, from_="pay")
        ended(client, done)
        client.queue.retry(task, from_="total")
        assert ended(client, task).state == "done"
        assert "keeps the first result" in " ".join(client.queue.why(task).because)
        client.queue.retry(task, again=["done", "total"])
        ended(client, task)
        client.queue.retry(done, from_="pay")
        ended(client, done)
        client.queue.purge("work", ended=True)
        client.queue.retry(task, again=["total"])
        assert ended(client, task).state == "done"
        assert "keeps the first result" in " ".join(client.queue.why(task).because)
        for name, said in ("done", "is a child with a result"), ("dead", "is deleted"):
            calls.clear()
            how: Any = {"again": [name], "force": True, "keep": True}
            with pytest.raises(synod.ConflictError, match=f"{said}.*--children replace"):
                client.queue.retry(task, **how)
            client.queue.retry(task, children="replace", **how)
            assert (ended(client, task).state, calls) == ("done", [name])


def test_retention_keeps_the_children_that_a_dead_parent_has_dismissed(client: Client) -> None:
    bank, is_mended, has_paid = Bank(), threading.Event(), threading.Event()

    def child(task: Task) -> None:
        if task.body == "slow":
            task.step("pay", lambda: bank.book(task.step_key, "slow", 1) or has_paid.set())
            task.receive("go")
        elif has_paid.wait(60) and not is_mended.is_set():
            raise synod.FatalError("declined")

    def parent(task: Task) -> None:
        task.gather([task.spawn("work", name) for name in ("slow", "failing")])

    task = client.queue.push("top").task
    with working(client, child, concurrency=2, **SAGA), working(client, parent, "top", **SAGA):
        assert ended(client, task).state == "dead"
        slow = client.queue.steps(task, all=True).steps[0].child
        assert ended(client, slow).state == "cancelled"
        client.queue.purge("work", ended=True)
        is_mended.set()
        client.queue.retry(task)
        next(one for one in client.events(after="0", event="queue.retried") if one.data["task"] == slow)
        client.queue.signal(slow, "go")
        assert (ended(client, task).state, bank.balances()) == ("done", {"slow": 1})


def test_the_plain_retry_of_a_plain_task_warns_of_a_deleted_child(client: Client) -> None:
    def child(task: Task) -> None:
        raise synod.FatalError("declined")

    def parent(task: Task) -> None:
        task.gather([task.spawn("work", None)], return_exceptions=True)

    task = client.queue.push("top").task
    with working(client, child), working(client, parent, "top"):
        assert ended(client, task).state == "done"
    client.queue.purge("work", ended=True)
    client.queue.retry(task, again=["work"], force=True, children="replace")
    client.queue.cancel(task)
    client.queue.retry(task)
    assert "is deleted, so a new child repeats its work" in " ".join(client.queue.why(task).because)


@pytest.mark.parametrize("strict", [False, True])
@pytest.mark.parametrize("end", ["raises", "reports"])
@pytest.mark.parametrize("failing", ["check 0", "check 2", "check 4", "pay 2", "slip 2"])
@pytest.mark.parametrize("is_parallel", [False, True])
def test_no_item_gets_the_records_of_another_one(
    client: Client, strict: bool, end: str, failing: str, is_parallel: bool
) -> None:
    calls, faults = list[str](), {failing}

    def call(name: str) -> None:
        fail() if name in faults and not faults.remove(name) else calls.append(name)

    async def handle(task: synod.AsyncTask) -> None:
        async def grant(item: int) -> None:
            for name in "check", "pay", "slip":
                await task.step(name, call, f"{name} {item}")

        groups = [range(5)] if is_parallel else [[item] for item in range(5)]
        outcomes = [one for own in groups for one in await asyncio.gather(*map(grant, own), return_exceptions=True)]
        for error in filter(None, outcomes):
            raise error if end == "raises" else ValueError("a grant has failed")

    task = client.queue.push("work", backoff_ms=0).task
    with working(client, handle, strict=strict):
        for how in {}, {"force": True, "keep": True}:
            if ended(client, task).state == "dead":
                with suppress(synod.ConflictError):
                    client.queue.retry(task, **how)
        state = ended(client, task).state
    assert len(calls) == len(set(calls))
    if failing in ("check 0", "check 2", "pay 2") and not is_parallel:
        assert state == "dead"
        assert (strict and end == "reports") or "each other's records" in " ".join(client.queue.why(task).because)
    elif not (strict and end == "reports"):
        assert (state, len(calls)) == ("done", 15)


def test_a_sum_that_was_named_twice_before_it_ran_can_be_made_again(client: Client) -> None:
    sums = itertools.count()

    def handle(task: Task) -> int:
        return task.step("sum", next, sums)

    task = client.queue.push("work").task
    for retries in 2, 1, 0:
        with working(client, handle):
            assert ended(client, task).result == 2 - retries
        for _ in range(retries):
            client.queue.cancel(task)
            client.queue.retry(task, again=["sum"], keep=True)

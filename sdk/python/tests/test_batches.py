"""`task.each`, and forced retries of the batches that do without it."""

import asyncio
import itertools
from collections import defaultdict
from functools import partial
from typing import Any

import pytest
from test_sagas import SAGA, fail
from test_steps import Form, ended
from workers import both, working

import synod
from synod import Client


@both
@pytest.mark.parametrize("concurrency", [1, 3])
def test_each_repeats_only_the_failed_items_and_reports_once(client: Client, form: Form, concurrency: int) -> None:
    keys, reports = defaultdict[str, list[str]](list), list[Any]()

    async def handle(task: Any, wait: Any) -> None:
        def pay(item: str) -> str:
            keys[item].append(task.step_key)
            fail() if len(keys[item]) <= item.count("!") else None
            return item

        paid = await wait(task.each("bill", ["a!!", "b", "c!"], pay, concurrency=concurrency, name=str))
        await wait(task.step("report", reports.append, paid))

    with working(client, form(handle)):
        end = ended(client, client.queue.push("work", backoff_ms=0).task)
    assert (end.state, reports) == ("done", [["a!!", "b", "c!"]])
    assert {item: (len(own), len({*own})) for item, own in keys.items()} == {"a!!": (3, 1), "b": (1, 1), "c!": (2, 1)}


@both
def test_the_errors_that_each_returns_are_final(client: Client, form: Form) -> None:
    calls = list[int]()

    def pay(item: int) -> tuple[int]:
        calls.append(item)
        fail() if item == 1 else None
        return (item,)

    async def handle(task: Any, wait: Any) -> str:
        ends = await wait(task.each("bill", range(3), pay, return_exceptions=True))
        fail() if task.attempt == 1 else None
        return repr(ends)

    with working(client, form(handle)):
        end = ended(client, client.queue.push("work", backoff_ms=0).task)
    assert (end.result, calls) == ("[(0,), OSError('the service says no'), (2,)]", [0, 1, 2])


@both
def test_a_cancel_ends_the_items_that_have_not_begun(client: Client, form: Form) -> None:
    calls = list[int]()

    async def handle(task: Any, wait: Any) -> None:
        await wait(
            task.each("bill", range(5), lambda n: calls.append(n) or (n == 1 and bool(client.queue.cancel(task.id))))
        )

    with working(client, form(handle), **SAGA):
        assert (ended(client, client.queue.push("work").task).state, calls) == ("cancelled", [0, 1])


@both
def test_after_force_no_item_takes_the_record_of_another(client: Client, form: Form) -> None:
    paid, faults = list[str](), {"b"}

    async def handle(task: Any, wait: Any) -> None:
        errors = list[OSError]()
        for item in "abc":
            try:
                await wait(task.step("check", partial(lambda own: own in faults and fail(), item)))
                await wait(task.step("pay", partial(paid.append, item)))
            except OSError as error:
                errors.append(error)
        for error in errors:
            raise error

    with working(client, form(handle)):
        task = client.queue.push("work").task
        assert ended(client, task).state == "dead"
        faults.clear()
        client.queue.retry(task, force=True)
        end = ended(client, task)
    assert (end.state, paid, "(rule 6)" in end.history[-1].reason) == ("dead", ["a", "c"], True)


@both
def test_force_repeats_only_the_failed_items_of_a_batch(client: Client, form: Form) -> None:
    keys = list[str]()

    async def handle(task: Any, wait: Any) -> None:
        def debit() -> None:
            keys.append(task.step_key)
            fail() if len(keys) in (1, 3) else None

        errors = list[OSError]()
        for item in range(4):
            try:
                await wait(task.step(f"debit {item}", debit))
            except OSError as error:
                errors.append(error)
        if errors[1:]:  # The first failure is handled, and so stays.
            raise errors[1]

    with working(client, form(handle)):
        task = client.queue.push("work").task
        assert ended(client, task).state == "dead"
        assert f"retry {task} --force" in " ".join(client.queue.why(task).because)
        client.queue.retry(task, force=True)
        assert (ended(client, task).state, keys[4:]) == ("done", [keys[2]])


def test_a_forced_step_may_keep_its_place_under_a_semaphore(client: Client) -> None:
    calls, ends = list[int](), itertools.count()

    async def handle(task: synod.AsyncTask) -> None:
        places, has_last_begun = asyncio.Semaphore(2), asyncio.Event()

        async def debit(item: int) -> None:
            calls.append(item)
            fail() if len(calls) == 1 else None
            has_last_begun.set() if item == 3 else None
            await has_last_begun.wait() if item == 1 else None

        async def bill(item: int) -> None:
            async with places:
                await task.step(f"debit {item}", debit, item)

        for error in filter(None, await asyncio.gather(*map(bill, range(4)), return_exceptions=True)):
            raise error
        fail() if next(ends) == 0 else None  # The replay after this has no reopened step.

    with working(client, handle):
        task = client.queue.push("work").task
        assert ended(client, task).state == "dead"
        client.queue.retry(task, force=True)
        assert (ended(client, task).state, calls) == ("done", [0, 1, 2, 3, 0])

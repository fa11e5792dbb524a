"""Rule 7: a step that may have had its effect is not called again under a new key."""

import asyncio
from collections import defaultdict
from contextlib import suppress
from functools import partial
from typing import Any

import pytest
from test_sagas import fail
from test_steps import Form, ended
from workers import both, working

import synod
from synod import Client, Task

LOOPS = {
    "tight": ("done", 1),
    "nested": ("done", 1),
    "paused": ("dead", 1),
    "retries": ("dead", 1),
    "fatal": ("done", 2),
    "no key": ("done", 0),
    "arguments": ("done", 2),
    "closure": ("done", 2),
    "digest": ("done", 2),
}
"""The state of the task, and its payments."""


@both
def test_a_loop_pays_again_only_for_a_call_that_is_new(client: Client, form: Form) -> None:
    keys: defaultdict[int, list[str]] = defaultdict(list)

    async def handle(task: Any, wait: Any) -> None:
        def pay(_: Any = None) -> None:
            keys[task.id].append("" if task.body == "no key" else task.step_key)
            if len(keys[task.id]) == 1:
                raise synod.FatalError("timeout") if task.body == "fatal" else OSError("declined")

        def pay_for(item: int) -> Any:
            return lambda: pay(item)

        async def order(task: Any, wait: Any) -> None:
            await wait(task.step("pay", pay))

        steps = task.with_options(retries=0) if task.body == "retries" else task
        for item in range(2):
            calls = {"arguments": (pay, item), "closure": (pay_for(item),), "nested": (form(order), task)}
            with suppress(OSError, synod.FatalError):
                if task.body == "digest":
                    return await wait(task.checked_step("pay", item, pay)) and None
                return await wait(steps.step("pay", *calls.get(task.body, (pay,)))) and None
            if task.body == "paused":
                await wait(task.sleep("pause", 0))

    with working(client, form(handle)):
        for case, expected in LOOPS.items():
            end = ended(client, task := client.queue.push("work", case, backoff_ms=0).task)
            assert (end.state, len({*keys[task]} - {""})) == expected, case
            assert any("(rule 7)" in one.reason for one in end.history or ()) == (expected[1] == 1), case


def test_a_loop_that_gives_up_a_payment_and_repeats_it_is_reported(client: Client) -> None:
    keys, begun = list[str](), asyncio.Event()

    async def handle(task: synod.AsyncTask) -> None:
        async def pay() -> None:
            keys.append(task.step_key)
            begun.set()
            await asyncio.Event().wait() if len(keys) == 1 else None

        paying = asyncio.ensure_future(task.step("pay", pay))
        await begun.wait()
        paying.cancel()
        await asyncio.wait([paying])
        await task.step("pay", pay)

    with working(client, handle):
        end = ended(client, task := client.queue.push("work").task)
    assert (end.state, len(keys)) == ("dead", 1)
    assert "(rule 7)" in " ".join(client.queue.why(task).because)


@both
def test_a_second_pass_over_the_failed_items_of_a_batch_is_a_retry(client: Client, form: Form) -> None:
    keys: defaultdict[int, set[str]] = defaultdict(set)

    async def handle(task: Any, wait: Any) -> None:
        def pay(item: int) -> None:
            keys[item].add(task.step_key)
            fail() if item == 1 else None

        for item in (0, 1, 2, 1):
            with suppress(OSError):
                await wait(task.step("pay", pay, item))

    with working(client, form(handle)):
        end = ended(client, client.queue.push("work").task)
    assert (end.state, [*map(len, keys.values())]) == ("dead", [1, 1, 1])


@both
@pytest.mark.parametrize("case", ["nested", "undone", "restart", "child"])
def test_a_task_does_not_begin_a_payment_again_in_another_way(client: Client, form: Form, case: str) -> None:
    keys = set[str]()

    async def handle(task: Any, wait: Any) -> None:
        def pay() -> None:
            keys.add(task.step_key)
            fail() if case in ("restart", "child") and len(keys) == 1 else None

        async def order(task: Any, wait: Any) -> None:
            await wait(task.with_options(retries=0).step("pay", pay))
            try:
                await wait(task.step("send", lambda: fail() if len(keys) == 1 else None))
            except OSError:
                await wait(task.step("refund", int)) if case == "undone" else None
                raise

        if task.body:
            return await order(task, wait)
        for _ in range(2):
            with suppress(OSError, synod.FailedError):
                if case == "child":
                    return await wait(task.gather([await wait(task.spawn("work", "child"))]))
                return await wait(task.with_options(retries=0).step("order", partial(form(order), task)))
            task.restart() if case == "restart" else None

    with working(client, form(handle)):
        end = ended(client, task := client.queue.push("work").task)
    assert (end.state, len(keys)) == ("dead", 1)
    assert "(rule 7)" in " ".join(client.queue.why(task).because)


@both
@pytest.mark.parametrize("retries_child", [False, True])
def test_a_retry_continues_a_child_that_its_parent_would_replace(
    client: Client, form: Form, retries_child: bool
) -> None:
    keys = defaultdict[str, list[str]](list)

    async def handle(task: Any, wait: Any) -> Any:
        def pay() -> None:
            keys[task.body].append(task.step_key)
            fail() if task.body == "first" and len(keys["first"]) == 1 else None

        if task.body:
            return await wait(task.with_options(retries=0).step("pay", pay))
        left = ["first", "second"]
        for _ in range(2):
            children = [await wait(task.spawn("work", member)) for member in left]
            ends = await wait(task.gather(children, return_exceptions=True))
            left = [member for member, end in zip(left, ends, strict=True) if end]
            await wait(task.step("log", int))

    with working(client, form(handle)):
        task = client.queue.push("work").task
        assert ended(client, task).state == "dead"
        if retries_child:
            client.queue.retry(child := next(one.child for one in client.queue.steps(task)), force=True)
            assert ended(client, child).state == "done"
            client.queue.retry(task)
            assert ended(client, task).state == "dead"
        client.queue.retry(task, force=True)
        assert (ended(client, task).state, [len({*own}) for own in keys.values()]) == ("done", [1, 1])


@both
@pytest.mark.parametrize("name", ["month", "attempt"])
def test_a_restart_with_another_body_is_a_new_round(client: Client, form: Form, name: str) -> None:
    async def handle(task: Any, wait: Any) -> None:
        with suppress(OSError):
            await wait(task.step("receipt", lambda: task.step_key and fail()))
        task.restart({name: 2}) if task.body[name] == 1 else None

    with working(client, form(handle)):
        assert ended(client, client.queue.push("work", {name: 1}).task).state == "done"


def test_the_warning_about_lost_answers_counts_them_and_outlasts_a_restart(client: Client) -> None:
    def handle(task: Task) -> None:
        def lose() -> None:
            raise ConnectionError(task.step_key)

        for item in range(3 * (task.body == "May")):
            with suppress(OSError):
                task.step(f"pay {item}", lose)
        task.restart("June") if task.body == "May" else None

    with working(client, handle):
        ended(client, task := client.queue.push("work", "May").task)
    assert "`pay 0` may have lost only its answer, and so may 2 more" in " ".join(client.queue.why(task).because)

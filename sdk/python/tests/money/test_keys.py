"""Errors leave the block of `task.hold`, and tries enter it again. The node tells at each effect who has the key."""

import asyncio
import itertools
from contextlib import suppress
from threading import Event
from typing import Any

import pytest
from test_meter import billing
from test_outcomes import replaying
from test_steps import Form, ended
from test_timeouts import times_out_at
from test_tries import asks_for_order
from workers import both, stops, working

import synod
from synod import Client

__all__ = ["billing", "replaying"]

AROUND = ["attempt", "step", "tries", "pauses", "nested", "tool"]


def is_taken(client: Client, key: str) -> bool:
    probe = client.queue.push("probes", exclusive=key).task
    state = client.queue.show(probe).state
    client.queue.cancel(probe)
    return state == "waiting"


@both
@pytest.mark.parametrize("around", AROUND)
def test_a_block_has_its_key_in_each_try_and_then_frees_it(client: Client, form: Form, around: str) -> None:
    books = list[tuple[str, int, bool]]()

    def effect(task: Any, name: str, fence: int) -> None:
        books.append((name, fence, is_taken(client, f"key-{task.id}")))
        if name == task.body["fails"] and [one[0] for one in books].count(name) <= task.body["times"]:
            raise (synod.OutageError if around == "tool" else OSError)("down")

    async def block(task: Any, wait: Any) -> None:
        async with task.hold(f"key-{task.id}") as fence:
            for name in ("read", "write"):
                if task.body["has_steps"]:
                    await wait(task.step(name, lambda name=name: effect(task, name, fence)))
                else:
                    effect(task, name, fence)
        effect(task, "check", 0)

    async def nested(task: Any, wait: Any) -> None:
        await wait(task.step("inner", form(block), task))

    async def agent(task: Any, wait: Any) -> None:
        order = form(block)
        order.__name__ = "order"
        with suppress(Exception):
            asks_for_order("a")
            await wait(synod.step(order)(task))

    async def handler(task: Any, wait: Any) -> None:
        if around == "attempt":
            await block(task, wait)
        elif around == "step":
            await nested(task, wait)
        else:
            steps = task.with_options(retries=1, backoff=0.05 * (around == "pauses"))
            with suppress(OSError, synod.OutageError):
                await wait(steps.step("outer", form({"nested": nested, "tool": agent}.get(around, block)), task))
        await wait(task.ask("Go on?"))

    with working(client, form(handler), strict=True):
        for has_steps, fails, times in itertools.product([True, False], ["read", "write", "check"], [1, 2]):
            if around == "attempt" and (fails == "check" or not has_steps):  # Those are effects outside of a step.
                continue
            books[:], body = [], {"has_steps": has_steps, "fails": fails, "times": times}
            task = client.queue.push("work", body, backoff_ms=0).task
            assert next(stops(client, task)).state == "parked", (body, client.queue.why(task))
            assert not is_taken(client, f"key-{task}"), (
                body,
                [one.name for one in client.queue.steps(task, all=True).steps],
            )
            assert [one[0] for one in books].count(fails) >= 2, (body, books)
            assert all(is_held == (name != "check") for name, _, is_held in books), (body, books)
            if has_steps and fails == "write":
                assert len({fence for _, fence, _ in books if fence}) == 1, (body, books)
            client.queue.answer(task, "yes")
            assert (ended(client, task).state, client.queue.steps(task).warnings or []) == ("done", []), body


@both
@pytest.mark.parametrize("reads", [False, True])
def test_no_step_of_a_block_begins_after_its_release(client: Client, form: Form, reads: bool) -> None:
    writes = list[bool]()

    def write() -> None:
        writes.append(is_taken(client, "account"))
        if len(writes) == 1:
            raise OSError("down")

    async def handler(task: Any, wait: Any) -> None:
        try:
            async with task.hold("account"):
                if reads:
                    await wait(task.step("read", int))
                await wait(task.step("write", write))
        except OSError:
            await wait(task.step("notify", int))
            raise

    with working(client, form(handler)):
        shown = ended(client, task := client.queue.push("work", backoff_ms=0).task)
        if reads:
            assert (shown.state, writes) == ("dead", [True])
            assert f"synod queue retry {task} --from account" in shown.history[-1].reason
            client.queue.retry(task, from_="account")
        assert (ended(client, task).state, writes) == ("done", [True, True])


@both
def test_a_step_that_times_out_frees_its_key(client: Client, form: Form, monkeypatch: pytest.MonkeyPatch) -> None:
    begun, over = Event(), Event()
    times_out_at(monkeypatch, begun)

    async def block(task: Any, wait: Any) -> None:
        async with task.hold("account"):
            await wait(task.step("slow", lambda: begun.set() or over.wait(60)))

    async def handler(task: Any, wait: Any) -> None:
        with pytest.raises(TimeoutError):
            await wait(task.with_options(timeout=1).step("book", form(block), task))
        over.set()
        async with task.hold("account", timeout=20):
            await wait(task.step("undo", int))

    with working(client, form(handler), strict=True):
        assert ended(client, client.queue.push("work", attempts_max=1).task).state == "done"


@both
def test_a_task_does_not_wait_for_a_key_that_its_failed_try_has_kept(client: Client, form: Form) -> None:
    names = iter(["first", "second"])

    async def block(task: Any, _: Any) -> None:
        async with task.hold("account"):
            raise OSError("down")

    async def book(task: Any, wait: Any) -> None:
        await wait(task.step(next(names, "second"), form(block), task))

    async def handler(task: Any, wait: Any) -> None:
        with pytest.raises(OSError, match="down"):
            await wait(task.with_options(retries=1, backoff=0).step("book", form(book), task))

    with working(client, form(handler)):
        assert ended(client, client.queue.push("work").task).state == "done"


def test_a_branch_gets_the_key_of_one_that_has_failed(client: Client) -> None:
    async def block(task: Any) -> None:
        async with task.hold("account"):
            await task.step("write", int, "none")

    async def handler(task: Any) -> list[str]:
        branches = [block(task), task.step("inner", block, task), block(task)]
        return [type(one).__name__ for one in await asyncio.gather(*branches, return_exceptions=True)]

    with working(client, handler, strict=True):
        assert client.queue.await_(client.queue.push("work").task, wait_ms=20_000).result == ["ValueError"] * 3


def test_no_retry_begins_inside_of_a_block(client: Client) -> None:
    writes = list[bool]()

    def book(task: Any) -> None:
        with task.hold("account"):
            task.step("write", lambda: writes.append(is_taken(client, "account")))

    with working(client, lambda task: [task.step("book", book, task), task.step("mail", int)]):
        ended(client, task := client.queue.push("work").task)
        with pytest.raises(synod.Refusal, match="--from 'account' --occurrence 1 --inside 'book#1'"):
            client.queue.retry(task, from_="write", inside="book#1")
        for step, inside, force in [("mail", None, False), ("account", "book#1", False), ("write", "book#1", True)]:
            client.queue.retry(task, from_=step, inside=inside, force=force)
            assert ended(client, task).state == "done"
    assert writes == [True, True, False]

"""Errors leave the block of `task.hold`, and tries enter it again. The node tells at each effect who has the key."""

import asyncio
import itertools
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from textwrap import dedent
from threading import Event
from types import SimpleNamespace
from typing import Any

import pytest
from test_meter import billing
from test_outcomes import approved, replaying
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

    with working(client, form(handler)):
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
        assert (shown.state, writes) == ("dead", [True])
        client.queue.retry(task, force=True)
        if reads:
            assert f"synod queue retry {task} --from account" in ended(client, task).history[-1].reason
            client.queue.retry(task, from_="account", force=True)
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
            await wait(task.with_options(shielded=True).step("undo", int))

    with working(client, form(handler)):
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

    with working(client, handler):
        assert client.queue.await_(client.queue.push("work").task, wait_ms=20_000).result == ["ValueError"] * 3


def test_no_retry_begins_inside_of_a_block(client: Client) -> None:
    writes = list[bool]()

    def book(task: Any) -> None:
        with task.hold("account"):
            task.step("write", lambda: writes.append(is_taken(client, "account")))

    with working(client, lambda task: [task.step("book", book, task), task.step("mail", int)]):
        ended(client, task := client.queue.push("work").task)
        with pytest.raises(synod.Refusal, match="--from 'book#1/account#1'"):
            client.queue.retry(task, from_="book#1/write#1")
        for step, force in [("mail", False), ("book#1/account#1", False), ("book#1/write#1", True)]:
            client.queue.retry(task, from_=step, force=force)
            assert ended(client, task).state == "done"
    assert writes == [True, True, False]


@pytest.mark.parametrize("how", ["from", "force", "nothing read", "child"])
def test_a_task_that_has_died_in_a_block_does_not_go_on_with_what_it_has_read(client: Client, how: str) -> None:
    books = list[str]()

    def write() -> None:
        books.append("write")
        if books.count("write") == 1:
            raise synod.FatalError("down")

    def handler(task: Any) -> None:
        if task.body == "child":
            return task.gather([task.spawn("work")])
        with task.hold("account"):
            task.step("pay", books.append, "pay")
        with task.hold("account"):
            if how != "nothing read":
                task.step("read", books.append, "read")
            return task.step("write", write)

    with working(client, handler):
        task = client.queue.push("work", how, attempts_max=1).task
        assert ended(client, task).state == "dead"
        if how in ("from", "force"):
            with pytest.raises(synod.Refusal, match="--from 'account#2'`"):
                client.queue.retry(task)
        client.queue.retry(task, **{"from": {"from_": "account#2"}, "force": {"force": True}}.get(how, {}))
        shown = ended(client, task)
    assert shown.state == ("dead" if how == "child" else "done")
    expected = {"from": "read write read write", "force": "read write write", "child": "read write"}
    assert books == ["pay", *expected.get(how, "write write").split()]


def test_a_branch_that_an_error_leaves_behind_ends_its_step_under_the_key_and_begins_no_other(client: Client) -> None:
    writes, begun, noted = list[bool](), Event(), Event()

    def write() -> None:
        begun.set()
        noted.wait(60)
        writes.append(all(is_taken(client, "account") for _ in range(10)))

    async def branch(task: Any) -> None:
        for _ in range(2):
            await task.step("write", write)

    async def handler(task: Any) -> None:
        with suppress(ValueError):
            async with task.hold("account"):
                behind = asyncio.create_task(branch(task))
                await task.step("pay", lambda: begun.wait(60) and int("none"))
        await task.step("note", noted.set)
        with pytest.raises(synod.FatalError, match="without the key"):
            await behind
        await task.ask("Go on?")

    assert (approved(client, handler).state, writes) == ("done", [True])


@both
def test_a_nested_block_enters_with_the_same_fence(client: Client, form: Form) -> None:
    async def handler(task: Any, wait: Any) -> bool:
        async with task.hold("account") as outer:
            async with task.hold("account"), task.hold("account") as inner:
                await wait(task.ask("Go on?"))
            return inner == outer and is_taken(client, "account")

    assert approved(client, form(handler)).result is True


def test_threads_that_could_swap_their_holds_are_told_to_use_steps(client: Client) -> None:
    def block(task: Any) -> None:
        with task.hold("account"):
            task.step("write", left.wait, 60)

    def handler(task: Any) -> None:
        with ThreadPoolExecutor() as pool:
            for _ in range(2):
                pool.submit(block, task).add_done_callback(lambda _: left.set())

    left = Event()
    with working(client, handler):
        assert "each thread into a `task.step`" in ended(client, client.queue.push("work").task).history[-1].reason


@both
def test_a_cancel_does_not_take_the_hold_of_a_compensation(client: Client, form: Form) -> None:
    books = list[str]()

    async def handler(task: Any, wait: Any) -> None:
        steps = task.with_options(shielded=True)
        await wait(steps.step("refund", lambda: client.queue.cancel(task.id).index))
        async with steps.hold("account"):
            await wait(steps.step("restock", books.append, "restock"))

    with working(client, form(handler), cancel_grace=600):
        ended(client, client.queue.push("work").task)
    assert books == ["restock"]


def test_a_tool_that_waits_for_the_key_of_a_failed_sibling_gets_it_in_the_next_try(client: Client) -> None:
    books = list[str]()

    def write(item: str) -> None:
        books.append(item)
        if len(books) == 1:
            raise synod.OutageError("down")

    @synod.step
    async def order(item: str) -> None:
        task: Any = synod.current_task()
        async with task.hold("account"):
            await task.step("read", int)
            await task.step("write", write, item)

    async def agent() -> None:
        asks_for_order("a")
        await asyncio.gather(order("tea"), order("cake"), return_exceptions=True)

    async def handler(task: Any) -> None:
        await task.with_options(retries=1, backoff=0).step("agent", agent)

    assert (approved(client, handler).state, books) == ("done", ["tea", "tea", "cake"])


def test_the_example_of_the_manual_loses_no_update_and_has_rising_fences(client: Client) -> None:
    page = (Path(__file__).parents[4] / "docs/reference/interfaces/exclusive-keys.md").read_text()
    example, writes = dedent(page.split("\n\n")[2]), [(5, 0)]
    stock = SimpleNamespace(read=lambda _: writes[-1][0], write=lambda *own: writes.append(own))
    with working(client, lambda task: exec(example, {"task": task, "stock": stock}), concurrency=5):
        for task in [client.queue.push("work").task for _ in range(5)]:
            ended(client, task)
    assert writes[-1][0] == 0
    assert all(one[1] < later[1] for one, later in itertools.pairwise(writes))


@both
@pytest.mark.parametrize("by", ["attempt", "try", "handler"])
def test_a_timeout_that_nothing_has_handled_is_followed_by_a_new_wait(client: Client, form: Form, by: str) -> None:
    holder = client.queue.push("others", exclusive="account").task

    async def block(task: Any, wait: Any) -> None:
        try:
            async with task.hold("account", timeout=0):
                pass
        except TimeoutError:
            client.queue.cancel(holder)
            if by == "handler":
                await wait(task.with_options(shielded=True).step("refund", int))
            raise

    async def tries(task: Any, wait: Any) -> None:
        await wait(task.with_options(retries=1, backoff=0).step("book", form(block), task))

    with working(client, form(tries if by == "try" else block)):
        task = client.queue.push("work", attempts_max=2, backoff_ms=0).task
        assert ended(client, task).state == ("dead" if by == "handler" else "done")


def test_such_waits_use_up_the_attempts(client: Client) -> None:
    client.queue.push("others", exclusive="account")
    with working(client, lambda task: task.hold("account", timeout=0.01).__enter__()):
        assert ended(client, client.queue.push("work", attempts_max=3, backoff_ms=0).task).state == "dead"


def test_a_key_stays_while_a_branch_ends_its_work_under_another(client: Client) -> None:
    values = iter(["none"])

    async def block(task: Any, key: str, reads: int) -> None:
        async with task.hold(key):
            for _ in range(reads):
                await task.step(f"read {key}", int)
            await task.step(f"write {key}", lambda: int(next(values, 1)))

    async def handler(task: Any) -> None:
        branches = [task.step(key, block, task, key, reads) for key, reads in (("a", 1), ("b", 9))]
        for error in filter(None, await asyncio.gather(*branches, return_exceptions=True)):
            raise error

    with working(client, handler):
        assert ended(client, client.queue.push("work", backoff_ms=0).task).state == "done"


@pytest.mark.parametrize("is_async", [False, True])
def test_tools_of_the_other_kind_take_turns(client: Client, is_async: bool) -> None:
    books = list[str]()

    def plain(name: str) -> None:
        with (task := synod.current_task()).hold("account"):
            for _ in range(2):
                task.step("write", books.append, name)

    @synod.step
    async def awaited(name: str) -> None:
        async with (task := synod.current_task()).hold("account"):
            for _ in range(2):
                await task.step("write", books.append, name)

    async def agent(task: Any) -> None:
        await asyncio.gather(*(task.step(name, plain, name) if is_async else awaited(name) for name in "ab"))

    assert approved(client, agent if is_async else lambda task: asyncio.run(agent(task))).state == "done"
    assert "".join(books) in ("aabb", "bbaa")


def test_a_retry_knows_a_block_that_an_error_has_left_and_one_with_a_child(client: Client) -> None:
    def handler(task: Any) -> None:
        if task.body:
            raise synod.FatalError("down")
        with suppress(ValueError), task.hold("first"):
            task.step("write", int, "none")
        with task.hold("second"):
            task.gather([task.spawn("work", "child")])

    with working(client, handler):
        ended(client, task := client.queue.push("work").task)
        with pytest.raises(synod.Refusal, match="has lost the key `second`"):
            client.queue.retry(task)
        assert client.queue.retry(task, from_="second").tasks == [task]


@both
@pytest.mark.parametrize("options", [{}, {"cancel_grace": 600}], ids=["default", "saga"])
def test_the_printed_retry_of_a_failed_refund_repeats_only_that(client: Client, form: Form, options: Any) -> None:
    books = list[str]()

    def write(key: str) -> None:
        books.append(key)
        assert books.count(key) > 1

    async def change(task: Any, wait: Any, key: str) -> None:
        async with task.hold(key):
            await wait(task.step("read", int))
            await wait(task.with_options(retries=0).step("write", write, key))

    async def handler(task: Any, wait: Any) -> None:
        await wait(task.step("sender", books.append, "debit"))
        try:
            await change(task, wait, "receiver")
        except AssertionError:
            await change(task, wait, "sender")

    with working(client, form(handler), **options):
        ended(client, task := client.queue.push("work").task)
        with pytest.raises(synod.Refusal, match="--from 'sender'`"):
            client.queue.retry(task)
        client.queue.retry(task, from_="sender")
        assert (ended(client, task).state, books) == ("done", ["debit", "receiver", "sender", "sender"])
    assert "--from" not in str(client.queue.why(task).because)


def test_no_grace_period_runs_while_a_refund_waits_for_its_key(client: Client) -> None:
    holder, books = client.queue.push("others", exclusive="account").task, list[str]()

    def handler(task: Any) -> None:
        task.step("pay", lambda: client.queue.cancel(task.id).index)
        with pytest.raises(synod.TaskCancelled):
            task.receive("go")
        with (shielded := task.with_options(shielded=True)).hold("account"):
            shielded.step("refund", books.append, "refund")

    with working(client, handler, cancel_grace=600):
        task = client.queue.push("work").task
        next(iter(client.events(after="0", event="queue.suspended")))
        because = str(client.queue.why(task).because)
        assert ("waits for the key" in because, "may compensate until" in because) == (True, False)
        client.queue.cancel(holder)
        assert (ended(client, task).state, books) == ("cancelled", ["refund"])


@pytest.mark.parametrize("key", ["account", "work/turn/3"])
@pytest.mark.parametrize("before", ["nothing", "timeout"])
@pytest.mark.parametrize("is_nested", [False, True])
def test_each_refused_retry_prints_one_that_repeats_the_block(
    client: Client, key: str, before: str, is_nested: bool
) -> None:
    holders = [client.queue.push("others", exclusive=key).task] if before == "timeout" else []
    errors = {"write": synod.FatalError("down")}
    books = list[tuple[str, bool]]()

    def effect(name: str) -> None:
        if error := errors.pop(name, None):
            raise error
        books.append((name, is_taken(client, key)))

    def block(task: Any) -> None:
        try:
            with task.hold(key, timeout=0):
                for name in ("read", "write"):
                    task.step(name, effect, name)
        except OSError:
            client.queue.cancel(holders)
            raise

    with working(client, (lambda task: task.step("book", block, task)) if is_nested else block):
        task = client.queue.push("work", backoff_ms=0).task
        assert ended(client, task).state == "dead"
        assert "has lost the key" in str(client.queue.why(task).because)
        for refused in ({}, {"from_": "book#1/write#1" if is_nested else "write"}):
            with pytest.raises(synod.Refusal, match="--from '") as refusal:
                client.queue.retry(task, **refused)
            client.queue.retry(task, from_=str(refusal.value).partition("--from '")[2].partition("'")[0])
            assert ended(client, task).state == "done"
    assert books == [(name, True) for name in ("read", "read", "write", "read", "write")]


def test_a_step_that_does_not_end_loses_its_key_with_a_warning(client: Client, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("synod._replay.timeouts.LINGER", 0)
    begun, over = Event(), Event()

    async def handler(task: Any) -> None:
        with suppress(ValueError):
            async with task.hold("account"):
                slow = asyncio.ensure_future(task.step("slow", lambda: begun.set() or over.wait(60)))
                await task.step("pay", lambda: begun.wait(60) and int("none"))
        async with task.hold("account"):
            over.set()
        assert await slow

    with working(client, handler):
        task = client.queue.push("work").task
        assert ended(client, task).state == "done"
    assert "`slow` was still running when its key was released" in str(client.queue.why(task).because)

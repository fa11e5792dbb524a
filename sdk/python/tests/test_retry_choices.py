"""A retry asks what the node cannot know. A bank that takes each idempotency key once judges the answers."""

import asyncio
import itertools
import sys
from collections import Counter
from contextlib import nullcontext, suppress
from typing import Any

import pytest
from test_cancelled_trees import TREE
from test_sagas import SAGA, fail
from test_steps import Form, ended, happens
from workers import both, working

import synod
from synod import Client, Task


class Bank:
    def __init__(self) -> None:
        self.entries = dict[str, tuple[str, int]]()

    def book(self, key: str, name: str, amount: int) -> None:
        assert self.entries.setdefault(key, (name, amount)) == (name, amount)

    def balances(self) -> dict[str, int]:
        sums = Counter[str]()
        for name, amount in self.entries.values():
            sums[name] += amount
        return dict(sums)


@both
@pytest.mark.parametrize("choice", ["keep", "replace"])
@pytest.mark.parametrize("end", ["cancel", "death"])
def test_each_member_of_a_retried_tree_pays_once(client: Client, form: Form, choice: Any, end: str) -> None:
    bank, halts, waiting = Bank(), list[int](), set[str]()
    members = [name for name in TREE if name != "t"]

    async def handle(task: Any, wait: Any) -> None:
        name = task.body

        def arrive() -> bool:
            waiting.add(name)
            if halts and waiting.issuperset(TREE):
                client.queue.cancel(root) if end == "cancel" else client.queue.signal(root, "stop")
            return bool(halts)

        if name != "t":
            await wait(task.step("pay", lambda: bank.book(task.step_key, name, 1)))
        try:
            children = [await wait(task.spawn("work", one)) for one in TREE if one[:-1] == name]
            await wait(task.step(f"arrive {len(halts)}", arrive))
            if halts:
                await wait(task.receive("stop"))
                raise synod.FatalError("a bad deployment")
            await wait(task.gather(children))
        except synod.TaskCancelled:
            if name != "t":
                amount = 0 if choice == "keep" else -1
                await wait(task.step("handle", lambda: bank.book(task.step_key, name, amount)))
            raise

    halts.append(1)
    root = client.queue.push("work", "t").task
    with working(client, form(handle), concurrency=4, cancel_grace=600):
        ended(client, root)
        for event in client.events(after="0", event="queue.pushed"):
            ended(client, event.data["task"])
            if not (waiting := waiting - {client.queue.show(event.data["task"]).body}):
                break
        halts.clear()
        assert "--children keep" in " ".join(client.queue.why(root).because)
        for force in False, True:
            with pytest.raises(synod.ConflictError, match=r"tasks: 2, .* descendants with `handle` and 3 more"):
                client.queue.retry(root, force=force)
        client.queue.retry(root, children=choice)
        assert ended(client, root).state == "done"
    left = [one.task for one in client.queue.list(queue="work", state="cancelled")]
    assert len(left) == (len(members) if choice == "replace" else 0)
    for task in left:
        with pytest.raises(synod.ConflictError, match="a new task in its place"):
            client.queue.retry(task, from_="pay")
    assert bank.balances() == dict.fromkeys(members, 1)


@pytest.mark.parametrize("strict", [False, True])
@pytest.mark.parametrize("choice", ["keep", "replace"])
def test_a_retry_asks_about_the_children_of_a_child_that_goes_on(client: Client, choice: Any, strict: bool) -> None:
    bank, cancels = Bank(), itertools.count()

    def handle(task: Task) -> None:
        if task.body < 2:
            return task.gather([task.spawn("work", task.body + 1)]) and None
        task.step("pay", lambda: bank.book(task.step_key, "order", 1))
        try:
            task.step("stop", lambda: next(cancels) or client.queue.cancel(root).index)
            task.step("next", int)
        except synod.TaskCancelled:
            task.step("handle", lambda: bank.book(task.step_key, "order", 0 if choice == "keep" else -1))
            raise

    root = client.queue.push("work", 0).task
    with working(client, handle, strict=strict, cancel_grace=600):
        assert ended(client, root).state == "cancelled"
        with pytest.raises(synod.ConflictError, match="--children keep"):
            client.queue.retry(root)
        client.queue.retry(root, children=choice)
        assert (ended(client, root).state, bank.balances()) == ("done", {"order": 1})


@pytest.mark.parametrize("reads", [False, True])
def test_a_child_that_goes_on_inside_of_a_hold_needs_its_key_again(client: Client, reads: bool) -> None:
    bank, fences = Bank(), list[int]()

    def handle(task: Task) -> None:
        if not task.body:
            return task.gather([task.spawn("work", "child")]) and None
        task.step("pay", lambda: bank.book(task.step_key, "order", 1))
        with task.hold("stock") as fence:
            task.step("read", int) if reads else None
            if not fences:
                fences.append(fence)
                client.queue.cancel(root)
            else:
                client.queue.signal(task.id, "go")
            task.receive("go")
            task.step("write", lambda: fences.append(fence))

    root = client.queue.push("work", attempts_max=1).task
    with working(client, handle, **SAGA):
        assert ended(client, root).state == "cancelled"
        client.queue.retry(root)
        end = ended(client, root)
    assert bank.balances() == {"order": 1}
    if reads:
        assert (end.state, "has lost the key `stock`" in end.history[-1].reason, fences[1:]) == ("dead", True, [])
    else:
        assert (end.state, fences[1] > fences[0]) == ("done", True)


@both
@pytest.mark.parametrize("strict", [False, True])
@pytest.mark.parametrize("is_late", [False, True])
def test_force_asks_whether_a_report_is_outdated(client: Client, form: Form, strict: bool, is_late: bool) -> None:
    bank, faults = Bank(), {1}

    async def handle(task: Any, wait: Any) -> Any:
        def pay(item: int) -> None:
            bank.book(task.step_key, str(item), 1)
            fail() if item in faults else None

        errors = list[OSError]()
        for item in range(5):
            try:
                await wait(task.with_options(retries=0).step(f"pay {item}", pay, item))
            except OSError as error:
                errors.append(error)
        paid = await wait(task.step("report", int, 5 - len(errors)))
        if errors:
            raise RuntimeError("some payments have failed") from errors[0]
        return paid

    task = client.queue.push("work").task
    with working(client, form(handle), strict=strict):
        assert ended(client, task).state == "dead"
        faults.clear()
        with pytest.raises(synod.ConflictError, match="the results of `report` in task"):
            client.queue.retry(task, force=True)
        with pytest.raises(synod.NotFoundError, match="no step `reprot`"):
            client.queue.retry(task, force=True, again=["reprot"])
        if is_late:
            client.queue.retry(task, force=True, keep=True)
            assert ended(client, task).result == 4
            with pytest.raises(synod.ConflictError, match="only this step with `--again`"):
                client.queue.retry(task, from_="report")
        client.queue.retry(task, force=not is_late, again=["report"])
        assert (ended(client, task).result, bank.balances()) == (5, dict.fromkeys("01234", 1))
    assert "keeps its record" not in " ".join(client.queue.why(task).because)


@both
@pytest.mark.parametrize("end", ["done", "dead"])
@pytest.mark.parametrize("place", ["step", "nested", "child"])
def test_again_repeats_the_failures_that_a_batch_has_handled(client: Client, form: Form, place: str, end: str) -> None:
    bank, faults = Bank(), {1, 3}

    async def handle(task: Any, wait: Any) -> Any:
        def pay(item: int) -> None:
            bank.book(task.step_key, str(item), 1)
            fail() if item in faults else None

        async def bill(item: int) -> None:
            if place == "child":
                await wait(task.gather([await wait(task.spawn("work", [item], name=f"pay {item}"))]))
            elif place == "nested":
                await wait(task.step(f"pay {item}", lambda: task.step("inner", pay, item)))
            else:
                await wait(task.step(f"pay {item}", pay, item))

        if task.body:
            return await wait(task.with_options(retries=0).step("pay", pay, *task.body))
        paid = 0
        for item in range(5):
            with suppress(OSError, synod.FailedError):
                await bill(item)
                paid += 1
        if await wait(task.step("report", int, paid)) < 5 and end == "dead":
            raise RuntimeError("some payments have failed")
        return paid

    task, failed = client.queue.push("work", attempts_max=2, backoff_ms=0).task, ["pay 1", "pay 3"]
    with working(client, form(handle), strict=True):
        assert ended(client, task).state == end
        assert ("such as that of `pay 1`" in " ".join(client.queue.why(task).because)) == (end == "dead")
        faults.clear()
        with pytest.raises(synod.ConflictError, match="add `--force`"):
            client.queue.retry(task, again=failed)
        with pytest.raises(synod.ConflictError, match="the results of `report`"):
            client.queue.retry(task, again=failed, force=True)
        client.queue.retry(task, again=[*failed, "report"], force=True)
        assert (ended(client, task).result, bank.balances()) == (5, dict.fromkeys("01234", 1))


@pytest.mark.parametrize("count", [5, 3])
def test_force_warns_of_calls_that_would_get_the_records_of_other_items(client: Client, count: int) -> None:
    faults = {0}

    def handle(task: Task) -> None:
        errors = list[OSError]()
        for item in range(count):
            try:
                task.step("pay", lambda number: number in faults and fail(), item)
                if item < 3:
                    task.step("ship", int, item)
            except OSError as error:
                errors.append(error)
        raise errors[0]

    with working(client, handle, strict=True):
        ended(client, task := client.queue.push("work").task)
    with pytest.raises(synod.ConflictError, match=r"of `ship` and 1 more like it .* by position"):
        client.queue.retry(task, force=True)
    for name in "pay", "ship":
        with pytest.raises(synod.ConflictError, match=f"several steps named `{name}`"):
            client.queue.retry(task, force=True, again=[name])
    faults.clear()
    client.queue.retry(task, force=True, keep=True)
    with working(client, handle, strict=True):
        assert "the calls of `ship` would get each other's records" in ended(client, task).history[-1].reason


def test_again_is_only_for_a_task_that_has_repeated_a_failure(client: Client) -> None:
    with working(client, lambda task: task.step("pay", int)):
        ended(client, task := client.queue.push("work").task)
    with pytest.raises(synod.ConflictError, match="`pay` is not outdated"):
        client.queue.retry(task, again=["pay"])
    assert client.queue.show(task).state == "done"


def test_later_warnings_do_not_bring_the_checks_of_a_forced_task_back(client: Client) -> None:
    faults = {0}

    def handle(task: Task) -> None:
        errors = list[OSError]()
        for item in range(8):
            try:
                task.step(f"pay {item}", lambda number, _: number in faults and fail(), item, len(errors))
            except OSError as error:
                errors.append(error)
        for error in errors:
            raise error
        task.receive("go")

    with working(client, handle, strict=True):
        ended(client, task := client.queue.push("work").task)
        faults.clear()
        client.queue.retry(task, force=True)
        happens(client, "suspended", task)
        client.queue.signal(task, "go")
        assert ended(client, task).state == "done"
    assert "is tried again, although" in " ".join(client.queue.why(task).because)


@both
@pytest.mark.parametrize("way", ["from", "again", "cancel", "keep"])
def test_a_failed_step_keeps_its_key_when_later_steps_get_new_ones(client: Client, form: Form, way: str) -> None:
    bank, faults, statements = Bank(), {"1", "2"}, dict[str, int]()
    cancels = way in ("cancel", "keep")

    async def handle(task: Any, wait: Any) -> None:
        def pay(item: str) -> None:
            bank.book(task.step_key, item, 1)
            if item in faults:
                client.queue.cancel(task.id) if cancels else None
                raise ConnectionError

        def report(paid: int) -> None:
            statements.setdefault(task.step_key, paid)

        paid, options = 0, task.with_options(retries=int(cancels), backoff=3600 if faults else 0)
        try:
            for item in "012":
                with suppress(ConnectionError):
                    await wait(options.step(f"pay {item}", pay, item))
                    paid += 1
        finally:
            if cancels and faults and sys.exc_info()[0] is synod.TaskCancelled:
                await wait(task.step("notify", int))
        await wait(task.step("report", report, paid))

    with working(client, form(handle), **SAGA):
        ended(client, task := client.queue.push("work").task)
        faults.clear()
        if way == "cancel":
            assert "`pay 1` may have lost only the answer" in " ".join(client.queue.why(task).because)
            client.queue.retry(task, from_="notify", force=True)
        elif way == "keep":
            client.queue.retry(task, force=True, keep=True)
        elif way == "from":  # No result follows the failures then, so they are tried again.
            client.queue.retry(task, from_="report")
        else:
            client.queue.retry(task, again=["pay 1", "pay 2", "report"], force=True)
        assert ended(client, task).state == "done"
    assert (bank.balances(), [*statements.values()][-1]) == (dict.fromkeys("012", 1), 3)


@pytest.mark.parametrize("place", ["step", "child"])
def test_again_keeps_the_other_calls_inside_of_a_page(client: Client, place: str) -> None:
    bank, faults = Bank(), {1}

    def handle(task: Task) -> Any:
        def pay(item: int) -> int:
            bank.book(task.step_key, str(item), 1)
            return fail() if item in faults else 1

        def page(first: int) -> int:
            paid = 0
            for item in range(first, first + 3):
                with suppress(OSError, synod.FailedError):
                    if place == "child":
                        paid += task.gather([task.spawn("work", [item], name=f"pay {item}")])[0]
                    else:
                        paid += task.step(f"pay {item}", pay, item)
            return paid

        if task.body:
            return task.with_options(retries=0).step("pay", pay, *task.body)
        return task.step("total", sum, [task.step(f"page {first}", page, first) for first in (0, 3)])

    with working(client, handle, strict=True):
        ended(client, task := client.queue.push("work").task)
        faults.clear()
        names = ["page 0#1/pay 1"]
        for name, asked in ("page 0", "add `--again 'page 0'`"), ("total", "the results of `total`"):
            with pytest.raises(synod.ConflictError, match=asked):
                client.queue.retry(task, force=True, again=names)
            names.append(name)
        client.queue.retry(task, force=True, again=names)
        assert (ended(client, task).result, bank.balances()) == (6, dict.fromkeys("012345", 1))
        with pytest.raises(synod.ConflictError, match="`page 3#1/pay 3` and 2 more like it"):
            client.queue.retry(task, again=["page 3"])
        client.queue.retry(task, again=["page 3"], keep=True)
        assert (ended(client, task).result, bank.balances()) == (6, dict.fromkeys("012345", 1))


@pytest.mark.parametrize("grace", [None, 600])
def test_a_saga_is_not_rewound_past_the_lost_answer_of_its_child(client: Client, grace: int | None) -> None:
    def handle(task: Task) -> None:
        def book() -> None:
            raise ConnectionError(task.step_key)

        if task.body:
            task.with_options(retries=0).step("book", book)
        task.step("deposit", int)
        try:
            task.gather([task.spawn("work", "flat")])
        except synod.FailedError:
            task.step("refund", int)
            raise

    with working(client, handle, strict=True, cancel_grace=grace):
        ended(client, task := client.queue.push("work").task)
    child = next(one.child for one in client.queue.steps(task) if one.child)
    assert f"in task {child}, below it, `book` may have lost" in " ".join(client.queue.why(task).because)
    client.queue.retry(task)
    with pytest.raises(synod.ConflictError, match="would not get a new result"):
        client.queue.retry(child)
    with working(client, handle, strict=True, cancel_grace=grace):
        assert ended(client, task).state == "dead"
    with pytest.raises(synod.ConflictError, match="`book` may have lost only the answer"):
        client.queue.retry(task, from_="deposit")
    client.queue.retry(task, from_="deposit", force=True)
    with pytest.raises(synod.ConflictError, match="a new task in its place"):
        client.queue.retry([child, task], force=True)
    assert client.queue.retry(child, force=True).tasks == [child]


def test_a_parent_is_warned_that_it_keeps_the_first_result_of_its_child(client: Client) -> None:
    with working(client, lambda task: task.step("fee", int) if task.body else task.gather([task.spawn("work", 1)])):
        ended(client, task := client.queue.push("work").task)
    client.queue.retry(next(one.child for one in client.queue.steps(task)), from_="fee")
    assert "keeps the first result of its child" in " ".join(client.queue.why(task).because)


def test_force_repeats_more_failures_than_an_attempt_can_name(client: Client) -> None:
    faults, rates = set(range(1_001)), list[int]()

    def handle(task: Task) -> None:
        errors = list[OSError]()
        with suppress(OSError):
            task.step("get rate", lambda: rates.append(1) or fail())
        for item in range(1_002):
            try:
                task.step(f"pay {item}", lambda number: number in faults and fail(), item)
            except OSError as error:
                errors.append(error)
        if errors:
            raise ExceptionGroup("payments", errors)  # noqa: F821

    with working(client, handle, strict=True):
        client.queue.await_(task := client.queue.push("work").task, wait_ms=120_000)
        faults.clear()
        client.queue.retry(task, force=True)
        assert client.queue.await_(task, wait_ms=120_000).state == "done"
    assert rates == [1]


def test_a_batch_that_was_tried_again_by_itself_says_how_to_renew_its_sum(client: Client) -> None:
    tries = itertools.count()

    def handle(task: Task) -> int:
        paid, errors = 0, list[OSError]()
        for item in range(3):
            try:
                paid += task.step(f"pay {item}", lambda: fail() if next(tries) == 1 else 1)
            except OSError as error:
                errors.append(error)
        total = task.step("sum", int, paid)
        if errors:
            raise errors[0]
        return total

    task = client.queue.push("work").task
    with working(client, handle):
        assert ended(client, task).state == "done"
        assert f"`synod queue retry {task} --again STEP`" in " ".join(client.queue.why(task).because)
        client.queue.retry(task, again=["sum"])
        assert (ended(client, task).result, next(tries)) == (3, 4)


def test_a_child_with_a_lost_answer_is_replaced_only_by_force(client: Client) -> None:
    def handle(task: Task) -> None:
        def book() -> None:
            client.queue.cancel(root)
            raise ConnectionError(task.step_key)

        if not task.body:
            return task.gather([task.spawn("work", "flat")]) and None
        with suppress(ConnectionError):
            task.with_options(retries=0).step("book", book)
        try:
            task.receive("never")
        except synod.TaskCancelled:
            task.step("notify", int)
            raise

    root = client.queue.push("work").task
    with working(client, handle, **SAGA):
        assert ended(client, root).state == "cancelled"
    with pytest.raises(synod.ConflictError, match="`book` may have lost only the answer"):
        client.queue.retry(root, children="replace")
    assert client.queue.retry(root, children="replace", force=True).tasks == [root]


@pytest.mark.parametrize("shape", ["gather", "group", "loop", "children"])
def test_a_cancel_stops_the_rest_of_a_batch(client: Client, shape: str) -> None:
    bank, halts = Bank(), {"3"}

    async def handle(task: synod.AsyncTask) -> None:
        places = asyncio.Semaphore(1 if shape == "loop" else 2)

        def pay(item: str) -> None:
            client.queue.cancel(root) if item in halts else None
            bank.book(task.step_key, item, 1)

        async def bill(item: int) -> None:
            async with places:
                if shape == "children":
                    await task.gather([await task.spawn("work", str(item), name=f"pay {item}")])
                else:
                    await task.step(f"pay {item}", pay, str(item))

        if task.body:
            await task.step("pay", pay, task.body)
            return await task.step("next", int)
        try:
            if shape == "group":
                async with asyncio.TaskGroup() as group:
                    [group.create_task(bill(item)) for item in range(20)]
            else:
                for error in filter(None, await asyncio.gather(*map(bill, range(20)), return_exceptions=True)):
                    raise error
        except Exception:
            await task.step("notify", int)
            raise

    root = task = client.queue.push("work").task
    with working(client, handle, **SAGA):
        ended(client, task)
        assert len(bank.entries) < 8
        halts.clear()
        with pytest.raises(synod.ConflictError, match="--force --keep"):
            client.queue.retry(task)
        client.queue.retry(task, force=True, keep=True)
        assert (ended(client, task).state, bank.balances()) == ("done", dict.fromkeys(map(str, range(20)), 1))


def test_again_gives_no_other_step_a_new_key_and_repeats_no_item(client: Client) -> None:
    bank, faults, sums = Bank(), {"0", "1", "cut"}, dict[str, int]()

    def handle(task: Task) -> int:
        def pay(item: str) -> None:
            bank.book(task.step_key, item, 1)
            fail() if item in faults else None
            client.queue.cancel(task.id) if item == "last" and "cut" in faults else None

        paid = 0
        for item in "01":
            with suppress(OSError):
                task.step(f"pay {item}", pay, item)
                paid += 1
        total = task.step("sum", lambda count: sums.setdefault(task.step_key, count), paid)
        task.step("fee", pay, "last")
        return total

    names = ["pay 0", "pay 1", "sum"]
    with working(client, handle, strict=True):
        ended(client, task := client.queue.push("work").task)
        faults -= {"0", "cut"}
        client.queue.retry(task, force=True, again=names)
        assert ended(client, task).result == 1
        faults.clear()
        with pytest.raises(synod.ConflictError, match=r"`pay 0` of task .* has succeeded"):
            client.queue.retry(task, force=True, again=names, keep=True)
        with pytest.raises(synod.ConflictError, match="the results of `fee`"):
            client.queue.retry(task, force=True, again=names[1:])
        client.queue.retry(task, force=True, again=names[1:], keep=True)
        assert (ended(client, task).result, bank.balances()) == (2, {"0": 1, "1": 1, "last": 1})


@pytest.mark.parametrize("has_hold", [False, True])
def test_force_asks_about_an_approval_and_needs_the_key_of_its_block(client: Client, has_hold: bool) -> None:
    faults = {0}

    def handle(task: Task) -> Any:
        errors = list[OSError]()
        with task.hold("account") if has_hold else nullcontext():
            for item in range(2):
                try:
                    task.step(f"pay {item}", lambda number: number in faults and fail(), item)
                except OSError as error:
                    errors.append(error)
        answer = task.ask("Send it?", details={"paid": 2 - len(errors)})
        for error in errors:
            raise error
        return answer

    with working(client, handle, strict=True):
        happens(client, "parked", task := client.queue.push("work").task)
        client.queue.answer(task, "first")
        assert ended(client, task).state == "dead"
        faults.clear()
        with pytest.raises(synod.ConflictError, match="the results of `Send it"):
            client.queue.retry(task, force=True)
        if has_hold:
            with pytest.raises(synod.ConflictError, match="would run without the key `account`"):
                client.queue.retry(task, force=True, again=["Send it?"])
            return
        client.queue.retry(task, force=True, again=["Send it?"])
        ends = client.events(after="0", event="queue.parked,queue.finished,queue.failed")
        next(itertools.islice(ends, 2, None))
        assert client.queue.show(task).state == "parked"
        client.queue.answer(task, "second")
        assert ended(client, task).result == "second"

"""Random loops with the same names in each round, whose errors are raised at the end.

No call may run twice, and a task that is done has given each item its own results.
One whose failures have skipped nothing must be done.
"""

import asyncio
import os
import random
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from test_steps import Form, ended
from workers import both, working

from synod import Client, FatalError, SynodError, Task

SEEDS = 2_000 if os.environ.get("SYNOD_LONG") else 100
HARD = [1_000]
"""Here an item fails again after a later one has succeeded."""
SAID = "each other's records"


class Loop:
    def __init__(self, seed: int) -> None:
        dice = self.dice = random.Random(seed)
        self.has_arguments, self.has_pauses, self.notifies, self.is_nested = (dice.random() < 0.4 for _ in range(4))
        opener = dice.choice([["check"], ["load", "check"], ["check {}"], *[[]] * self.has_arguments])
        closer, share = dice.choice([[], [], ["slip"], ["slip {}"]]), dice.choice([0.3, 0.7, 1])
        self.rounds: list[list[tuple[str, str]]] = []
        """For each item, the names of its steps and what they do."""
        for item in range(dice.randint(2, 7)):
            pays = ["pay"] * dice.choice([1, 1, 2]) * (dice.random() < share or not opener)
            names = [name.format(item) for name in (*opener, *pays, *closer)]
            self.rounds.append([(name, f"{name}/{item}/{place}") for place, name in enumerate(names)])
        self.skips = dice.random() < 0.7
        places = [what for calls in self.rounds for _, what in (calls if self.skips else calls[-1:])]
        self.faults = Counter(dice.choices(places, k=dice.randint(1, 4)))
        self.effects, self.got = Counter[str](), dict[str, str]()

    def call(self, what: str) -> str:
        if self.faults[what]:
            self.faults[what] -= 1
            raise OSError("busy")
        assert self.task.step_key
        self.effects[what] += 1
        return what

    async def run(self, task: Any, wait: Any) -> None:
        errors, self.task = list[OSError](), task
        for calls in self.rounds:
            try:
                for name, what in calls:
                    work = (self.call, what) if self.has_arguments else (lambda what=what: self.call(what),)
                    self.got[what] = await wait(task.step(name, *work))
                    if self.has_pauses:
                        await wait(task.sleep("pause", 0))
            except OSError as error:
                errors.append(error)
                if self.notifies:
                    await wait(task.step("notify", int))
        if errors:
            raise ExceptionGroup("items have failed", errors)  # noqa: F821


@both
def test_no_item_gets_the_records_of_another_one(client: Client, form: Form) -> None:
    loops, ends = {seed: Loop(seed) for seed in (*range(SEEDS), *HARD)}, Counter[str]()

    async def handle(task: Any, wait: Any) -> None:
        loop = loops[task.body]
        if loop.is_nested:
            await wait(task.with_options(retries=5, backoff=0).step("all", form(loop.run), task))
        else:
            await loop.run(task, wait)

    with working(client, form(handle)):
        for seed, loop in loops.items():
            shown = ended(client, client.queue.push("work", seed, backoff_ms=0, attempts_max=6).task)
            calls = [what for calls in loop.rounds for _, what in calls]
            ends[shown.state] += 1
            assert set(loop.effects.values()) <= {1}, seed
            if shown.state == "done":
                assert (loop.got, set(loop.effects)) == ({what: what for what in calls}, set(calls)), seed
            else:
                assert loop.skips, (seed, shown.history[-1].reason)
                assert SAID in shown.history[-1].reason, seed
    assert min(ends["done"], ends["dead"]) > SEEDS / 10


@pytest.mark.parametrize("seed", range(3))
def test_branches_that_come_in_another_order_are_not_stopped(client: Client, seed: int) -> None:
    dice, faults, calls = random.Random(seed), {"first"}, list[str]()

    def call(what: str) -> None:
        if what in faults:
            faults.remove(what)
            raise OSError("busy")
        calls.append(what)

    async def handle(task: Any) -> None:
        async def branch(name: str) -> None:
            for turn in range(5):
                await task.step(name, lambda turn=turn: call(f"{name} {turn}"))
                for _ in range(dice.randrange(3)):  # Work that is no call, and takes another time in each run.
                    await asyncio.to_thread(client.queue.show, task.id)

        first = (await asyncio.gather(task.step("first", call, "first"), return_exceptions=True))[0]
        await task.step("second", call, "second")
        await asyncio.gather(*map(branch, "abc"))
        if first:
            raise first

    with working(client, handle):
        assert ended(client, client.queue.push("work", backoff_ms=0).task).state == "done"
    assert len(calls) == len(set(calls)) == 17


@both
@pytest.mark.parametrize("between", ["random", "signal", "list"])
def test_no_payment_is_made_with_what_another_item_has_got(client: Client, form: Form, between: str) -> None:
    faults, paid = {0}, list[int]()

    def read(item: int) -> int:
        if item in faults:
            faults.remove(item)
            raise OSError("busy")
        return item

    async def handle(task: Any, wait: Any) -> None:
        errors, due = list[OSError](), list[int]()
        for item in range(3):
            try:
                due.append(await wait(task.step(f"read {item}", read, item)))
            except OSError as error:
                errors.append(error)
                continue
            if between != "list":
                await wait(task.random() if between == "random" else task.receive("approved"))
                await wait(task.step(f"pay {item}", paid.append, due.pop()))
        for item in due:
            await wait(task.step("pay", lambda item=item: task.step_key and paid.append(item)))
        for error in errors:
            raise error

    task = client.queue.push("work", backoff_ms=0).task
    for _ in range(2):
        client.queue.signal(task, "approved")
    with working(client, form(handle)):
        assert (SAID in ended(client, task).history[-1].reason, paid) == (True, [1, 2])


@both
@pytest.mark.parametrize("has_opener", [False, True])
def test_pages_that_raise_their_errors_go_on(client: Client, form: Form, has_opener: bool) -> None:
    faults, paid = {1}, list[int]()

    def pay(task: Any, item: int) -> None:
        if task.step_key and item in faults:
            faults.remove(item)
            raise OSError("busy")
        paid.append(item)

    async def handle(task: Any, wait: Any) -> None:
        for page in range(3):
            errors = list[OSError]()
            items = range(3 * page, 3 * page + 3)
            for item in await wait(task.step("page", list, items)) if has_opener else items:
                try:
                    await wait(task.step("pay", lambda item=item: pay(task, item)))
                except OSError as error:
                    errors.append(error)
            for error in errors:
                raise error

    with working(client, form(handle)):
        assert ended(client, client.queue.push("work", backoff_ms=0).task).state == "done"
    assert sorted(paid) == list(range(9))


@pytest.mark.parametrize("strict", [False, True])
def test_the_running_steps_of_threads_keep_their_keys(client: Client, strict: bool) -> None:
    keys: dict[str, set[str]] = {name: set() for name in "abc"}

    class Killed(BaseException):
        """Ends a step without a record."""

    def handle(task: Task) -> None:
        order = "abc" if task.attempt == 1 else "cba"
        has_begun = {name: threading.Event() for name in order}

        def pay(name: str) -> None:
            keys[name].add(task.step_key)
            has_begun[name].set()
            if task.attempt == 1 and has_begun["c"].wait(20):
                raise Killed

        def bill(place: int) -> None:
            assert not place or has_begun[order[place - 1]].wait(20)
            task.step("pay", pay, order[place])

        with ThreadPoolExecutor(3) as pool:
            if any([one.exception() for one in [pool.submit(bill, place) for place in range(3)]]):  # noqa: C419
                raise OSError("killed")

    with working(client, handle, strict=strict):
        shown = ended(client, client.queue.push("work", backoff_ms=0).task)
    assert (shown.state, shown.attempts, [len(own) for own in keys.values()]) == ("done", 2, [1, 1, 1])


def test_the_branches_of_a_pool_do_not_get_each_others_payments(client: Client) -> None:
    faults, paid, has_paid = {"read 0", "pay 2"}, list[str](), threading.Event()

    def call(what: str) -> None:
        # Item 2 begins before item 1 has been read, and is paid first.
        assert what != "read 1" or has_paid.wait(20)
        if what == "pay 2":
            has_paid.set()
        if what in faults:
            faults.remove(what)
            raise OSError("busy")
        paid.extend([what] * what.startswith("pay"))

    async def handle(task: Any) -> None:
        places = asyncio.Semaphore(2)

        async def bill(item: int) -> None:
            async with places:
                for name in "read", "pay":
                    await task.step(name, lambda name=name: call(f"{name} {item}"))

        errors = await asyncio.gather(*map(bill, range(3)), return_exceptions=True)
        if any(errors):
            raise ExceptionGroup("items have failed", list(filter(None, errors)))  # noqa: F821

    with working(client, handle):
        shown = ended(client, client.queue.push("work", backoff_ms=0).task)
    assert (SAID in shown.history[-1].reason, paid) == (True, ["pay 1"])


@both
@pytest.mark.parametrize("way", ["deploy", "log", "alert", "jitter"])
def test_a_loop_whose_items_keep_their_records_goes_on(client: Client, form: Form, way: str) -> None:
    faults, paid = {1}, list[int]()

    def pay(task: Any, item: int) -> None:
        if task.step_key and way != "deploy" and item in faults:
            faults.remove(item)
            raise OSError("busy")
        paid.append(item)

    async def handle(task: Any, wait: Any) -> None:
        errors = list[OSError]()
        if way == "log" or task.attempt > 1:
            await wait(task.step("log", int)) if way in ("log", "deploy") else None
        for item in range(3):
            if way == "deploy" and (item, task.attempt) == (2, 1):
                raise ValueError("old code")
            try:
                await wait(task.step(f"pay {item}" if way == "jitter" else "pay", lambda item=item: pay(task, item)))
                if way == "jitter":
                    await wait(task.sleep("pace", await wait(task.random()) / 1_000))
            except OSError as error:
                errors.append(error)
                await wait(task.step("log", int))
        await wait(task.step("alert" if errors else "finish", int))
        for error in errors:
            raise error

    with working(client, form(handle)):
        assert ended(client, client.queue.push("work", backoff_ms=0).task).state == "done"
    assert sorted(paid) == [0, 1, 2]


@pytest.mark.parametrize("again", range(3))
@pytest.mark.parametrize("has_arguments", [False, True])
@pytest.mark.parametrize("between", range(3))
def test_a_branch_does_not_take_the_payment_of_one_whose_price_is_read_again(
    client: Client, again: int, has_arguments: bool, between: int
) -> None:
    faults, paid, begun = {2}, list[int](), [threading.Event() for _ in range(3)]

    def pay(item: int) -> None:
        begun[item].set()
        if item in faults:
            raise OSError(f"{faults.pop()} is busy")
        paid.append(item)

    async def handle(task: Any) -> None:
        async def branch(item: int) -> None:
            await task.step(f"price {item}", lambda: not item or begun[item - 1].wait(30))
            for nth in range(between):
                await task.step(f"hold {item} {nth}", lambda: None)
            await task.step("pay", *((pay, item) if has_arguments else (lambda: pay(item),)))

        for error in filter(None, await asyncio.gather(*map(branch, range(3)), return_exceptions=True)):
            raise error

    task = client.queue.push("work", attempts_max=1).task
    with working(client, handle):
        ended(client, task)
        client.queue.retry([task], again=[f"price {again}"], keep=True)
        ended(client, task)
        # By now the new price may be recorded.
        client.queue.retry([task])
        shown = ended(client, task)
    if shown.state == "done":
        assert paid == [0, 1, 2]
    else:
        assert (again < 2, SAID in shown.history[-1].reason, paid) == (True, True, [0, 1])


def test_a_step_inside_of_a_result_is_repeated_only_with_it(client: Client) -> None:
    prices = [70, 999]
    with working(client, lambda task: task.step("leg", lambda: task.step("price", prices.pop))):
        ended(client, task := client.queue.push("work").task)
        with pytest.raises(SynodError, match="add `--again 'leg'`"):
            client.queue.retry([task], again=["leg#1/price"], keep=True)
        client.queue.retry([task], again=["leg#1/price", "leg"], keep=True)
        assert ended(client, task).result == 70


@pytest.mark.parametrize("price", [70, 999])
def test_a_failed_child_does_not_pay_a_price_that_was_corrected(client: Client, price: int) -> None:
    prices, faults, paid = [price, 999], [FatalError("declined")], list[int]()

    def pay(task: Task) -> None:
        if faults:
            raise faults.pop()
        paid.append(task.body)

    def book(task: Task) -> None:
        task.gather([task.spawn("pay", task.step("price", prices.pop))])

    with working(client, book, strict=True), working(client, pay, "pay"):
        ended(client, task := client.queue.push("work", attempts_max=1).task)
        client.queue.retry([task], again=["price"], keep=True)
        shown = ended(client, task)
    is_same = price == 999
    assert (shown.state, paid) == (("done", [999]) if is_same else ("dead", []))
    assert is_same or "would get another body" in shown.history[-1].reason

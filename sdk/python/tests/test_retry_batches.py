"""Random batches whose items have names of their own, and whose payments use their keys.

A task that is done has made the payments of a run without outages. One whose items are independent must be done.
"""

import asyncio
import itertools
import os
import random
import time
from collections import Counter
from contextlib import nullcontext, suppress
from typing import Any

import pytest
from test_steps import Form, ended
from workers import both, working

import synod
from synod import Client

SEEDS = 1_500 if os.environ.get("SYNOD_LONG") else 100
HARD = [931]
"""Here the payment that drops out has itself followed a repeat."""
SAID = "has had its effect before the repeat"
INDEPENDENT = ("plain", "fallback", "timestamps")


class Batch:
    def __init__(self, seed: int) -> None:
        dice = random.Random(seed)
        self.shape = dice.choice([*INDEPENDENT, "fallback", "all at once", "by index", "cap"])
        self.items = range(dice.randint(3, 7))
        self.has_own_error, self.alerts, self.reports = (dice.random() < 0.5 for _ in range(3))
        self.declined = set(dice.sample(self.items, 2)) if self.shape == "fallback" else set()
        self.faults = Counter(dice.choices(self.items, k=dice.randint(1, 2)))
        self.cap, self.clock = dice.randint(2, len(self.items)), itertools.count()
        self.ledger = dict[str, list[int]]()

    def read(self, item: int) -> int:
        if self.faults[item]:
            self.faults[item] -= 1
            raise OSError("busy")
        return item

    def transfer(self, item: int) -> None:
        if item in self.declined:
            self.declined.remove(item)
            raise synod.FatalError("declined")
        self.pay([item])

    def pay(self, items: list[int], now: int = 0) -> None:
        self.ledger[self.task.step_key] = list(items)

    async def run(self, task: Any, wait: Any) -> None:
        errors, due, self.task = list[OSError](), list[int](), task
        for item in self.items:
            try:
                due.append(await wait(task.step(f"read {item}", self.read, item)))
            except OSError as error:
                errors.append(error)
                await wait(task.step(f"alert {item}", int)) if self.alerts else None
                continue
            if self.shape == "fallback":
                try:
                    await wait(task.step(f"transfer {item}", self.transfer, item))
                except synod.FatalError:
                    await wait(task.step(f"cheque {item}", self.pay, [item]))
            elif self.shape in INDEPENDENT or (self.shape == "cap" and len(due) <= self.cap):
                now = next(self.clock) * (self.shape == "timestamps")
                await wait(task.step(f"pay {item}", self.pay, [item], now))
        if self.shape == "all at once":
            await wait(task.step("pay all", self.pay, due))
        for place, item in enumerate(due if self.shape == "by index" else ()):
            await wait(task.step(f"pay {place}", self.pay, [item]))
        if self.reports:
            await wait(task.step("report", lambda count: task.step_key, len(errors)))
        if errors:
            raise RuntimeError("items have failed") if self.has_own_error else ExceptionGroup("items", errors)  # noqa: F821

    @property
    def paid(self) -> list[int]:
        return sorted(itertools.chain(*self.ledger.values()))


@both
def test_a_batch_that_is_done_has_paid_what_is_due(client: Client, form: Form) -> None:
    batches, ends = {seed: Batch(seed) for seed in (*range(SEEDS), *HARD)}, set[tuple[str, str]]()

    async def handle(task: Any, wait: Any) -> None:
        await batches[task.body].run(task, wait)

    tasks = {seed: client.queue.push("work", seed, backoff_ms=0).task for seed in batches}
    with working(client, form(handle), concurrency=8):
        for seed, batch in batches.items():
            shown = ended(client, tasks[seed])
            ends.add((batch.shape, shown.state))
            assert len(batch.paid) == len(set(batch.paid)), seed
            if shown.state == "done":
                assert batch.paid == list(batch.items[: batch.cap if batch.shape == "cap" else None]), seed
            else:
                assert (batch.shape in INDEPENDENT, SAID in shown.history[-1].reason) == (False, True), seed
    assert {shape for shape, state in ends if state == "dead"} == {"all at once", "by index", "cap"}


@pytest.mark.parametrize(("attempts", "failures"), [(2, 1), (3, 2), (4, 3), (20, 3), (0, 1)])
def test_a_failure_that_the_program_tolerates_keeps_no_other_from_its_repeat(
    client: Client, attempts: int, failures: int
) -> None:
    """Without attempts, its error is fatal, and an operator retries it once."""
    faults = ["busy"] * failures

    def handle(task: synod.Task) -> None:
        def pay() -> None:
            if task.step_key and faults:
                raise OSError(faults.pop())

        with suppress(ValueError):
            task.step("logo", int, "none")
        try:
            return task.step("pay 1", pay)
        except OSError:
            task.step("alert 1", lambda: task.step_key)
        raise (RuntimeError if attempts else synod.FatalError)("an item has failed")

    task = client.queue.push("work", backoff_ms=0, attempts_max=attempts or 20).task
    with working(client, handle):
        if not attempts:
            ended(client, task)
            client.queue.retry(task)
        assert ended(client, task).state == "done"


@pytest.mark.parametrize("changes", ["attempt", "time"])
def test_an_input_that_changes_by_itself_stops_nothing_and_times_nothing_out(client: Client, changes: str) -> None:
    faults, paid = {0}, list[int]()

    def call(item: int, _: float, task: Any = None) -> None:
        if item in faults:
            faults.remove(item)
            raise OSError("busy")
        paid.extend([item] if task and task.step_key else ())

    async def handle(task: Any) -> None:
        errors = list[OSError]()
        for item in range(3):
            try:
                await task.step(f"read {item}", call, item, task.attempt * (changes == "attempt"))
            except OSError as error:
                errors.append(error)
                continue
            note = task.attempt if changes == "attempt" else int(time.time()) + task.attempt
            step = task.step(f"pay {item}", lambda item, note: call(item, note, task), item, note)
            # Only the replay of a payment has a short timeout.
            await asyncio.wait_for(step, 0.9 if item in paid else None)
        for error in errors:
            raise error

    with working(client, handle):
        shown = ended(client, client.queue.push("work", backoff_ms=0).task)
    assert (shown.state, len(shown.history), paid) == ("done", 1, [1, 2, 0])


def _first(shape: str) -> Batch:
    return next(one for one in map(Batch, range(SEEDS)) if one.shape == shape and not one.has_own_error)


@pytest.mark.parametrize("strict", [False, True])
def test_only_keep_accepts_an_outdated_effect(client: Client, strict: bool) -> None:
    batch = _first("all at once")
    batch.faults = Counter([1])

    async def handle(task: Any) -> None:
        await batch.run(task, lambda call: call)

    with working(client, handle, strict=strict):
        ended(client, task := client.queue.push("work", backoff_ms=0).task)
        client.queue.retry(task, force=strict, keep=strict)
        assert SAID in ended(client, task).history[-1].reason
        assert f"synod queue retry {task} --keep" in client.queue.why(task).because[1]
        client.queue.retry(task, keep=True)
        assert (ended(client, task).state, len(batch.ledger)) == ("done", 1)


@both
@pytest.mark.parametrize("names", ["{} {}", "{}", "{} customer-{:c}"])
@pytest.mark.parametrize("strict", [False, True])
def test_no_advice_repeats_a_failure_that_a_fallback_has_replaced(
    client: Client, form: Form, names: str, strict: bool
) -> None:
    faults, paid = {"transfer 98", "read 99"}, list[int]()

    async def handle(task: Any, wait: Any) -> None:
        def call(what: str, item: int) -> None:
            if f"{what} {item}" in faults:
                faults.remove(f"{what} {item}")
                raise synod.FatalError("declined")
            paid.extend([item] * bool(what != "read" and task.step_key))

        def step(what: str, item: int) -> Any:
            return wait(task.with_options(retries=0).step(names.format(what, item), call, what, item))

        failed = 0
        for item in range(97, 100):
            try:
                await step("read", item)
            except synod.FatalError:
                failed += 1
                continue
            try:
                await step("transfer", item)
            except synod.FatalError:
                await step("cheque", item)
        await wait(task.step("report", int))
        if failed:
            raise RuntimeError("items have failed")

    with working(client, form(handle), strict=strict):
        ended(client, task := client.queue.push("work", backoff_ms=0).task)
        said = " ".join(client.queue.why(task).because)
        assert ("of `read" in said, "of `transfer" in said) == (True, False)
        if not strict:
            client.queue.retry(task, force=True, keep=True)
            assert (ended(client, task).state, paid) == ("done", [97, 98, 99])


@both
@pytest.mark.parametrize(
    ("read", "pay", "fails"), [("read", "refund", "notify"), ("calculate refund", "pay", "pay"), ("read", "pay", "pay")]
)
def test_a_step_of_the_round_is_no_compensation_whatever_its_name(
    client: Client, form: Form, read: str, pay: str, fails: str
) -> None:
    faults, keys = {fails}, set[str]()

    async def handle(task: Any, wait: Any) -> None:
        def call(what: str) -> None:
            keys.update([task.step_key] if what == pay else ())
            if what in faults:
                faults.remove(what)
                raise ConnectionError("reset")

        for _ in range(2):
            try:
                for what in read, pay, "notify":
                    await wait(task.step(f"{what} 7", call, what))
                return
            except ConnectionError:
                continue

    with working(client, form(handle), strict=True):
        shown = ended(client, client.queue.push("work", backoff_ms=0).task)
    assert ("is called again" in shown.history[0].reason, len(keys)) == (True, 1)


@both
@pytest.mark.parametrize("cancelled_in", ["read", "pay", "notify"])
@pytest.mark.parametrize("has_pauses", [False, True])
def test_a_loop_that_catches_its_cancel_begins_no_later_item(
    client: Client, form: Form, cancelled_in: str, has_pauses: bool
) -> None:
    calls = list[str]()

    async def handle(task: Any, wait: Any) -> None:
        def call(what: str, item: int) -> None:
            calls.append(f"{what} {item}")
            client.queue.cancel(task.id) if (what, item) == (cancelled_in, 2) else None

        errors = list[Exception]()
        for item in range(6):
            try:
                for what in "read", "pay", "notify":
                    await wait(task.step(f"{what} {item}", call, what, item))
                await wait(task.sleep("pace", 0)) if has_pauses else None
            except Exception as error:
                errors.append(error)
        await wait(task.step("report", call, "report", 0))
        raise errors[0]

    with working(client, form(handle), cancel_grace=600):
        shown = ended(client, client.queue.push("work").task)
    assert (shown.state, calls[-2:]) == ("cancelled", [f"{cancelled_in} 2", "report 0"])


@pytest.mark.parametrize("shape", ["single steps", "branches in a handler"])
def test_a_rollback_with_the_function_of_the_work_is_no_later_item(client: Client, shape: str) -> None:
    calls = list[str]()

    async def handle(task: Any) -> None:
        def scale(name: str) -> None:
            calls.append(name)
            client.queue.cancel(task.id) if name == "scale 50" else None

        try:
            for share in 10, 50, 100:
                for what in ["scale"] if shape == "single steps" else ["scale", "verify"]:
                    await task.step(f"{what} {share}", scale, f"{what} {share}")
                await task.sleep("watch", 0)
        except synod.TaskCancelled:
            if shape != "single steps":
                await asyncio.gather(task.step("scale 0", scale, "scale 0"))
                raise
        await task.step("scale 0", scale, "scale 0")

    with working(client, handle, cancel_grace=600):
        assert ended(client, client.queue.push("work").task).state == "cancelled"
    assert calls[-2:] == ["scale 50", "scale 0"]


@both
@pytest.mark.parametrize("strict", [False, True])
def test_a_parent_that_is_done_takes_the_result_of_a_child_that_had_failed(
    client: Client, form: Form, strict: bool
) -> None:
    faults, paid, children = {2}, list[int](), dict[int, int]()

    def pay(item: int) -> None:
        if item in faults:
            raise synod.FatalError("declined")
        paid.append(item)

    async def handle(task: Any, wait: Any) -> int:
        if task.body:
            children[task.body] = task.id
            await wait(task.step("pay", pay, task.body))
            return 1
        own = [await wait(task.spawn("work", item, name=f"customer {item}")) for item in (1, 2, 3)]
        return int((await wait(task.gather(own, return_exceptions=True))).count(1))

    task = client.queue.push("work").task
    with working(client, form(handle), strict=strict):
        assert ended(client, task).result == 2
        faults.clear()
        client.queue.retry(children[2])
        assert ended(client, children[2]).state == "done"
        assert "--again 'customer 2'" in " ".join(client.queue.why(task).because)
        client.queue.retry(task, again=["customer 2"])
        assert (ended(client, task).result, sorted(paid)) == (3, [1, 2, 3])


@pytest.mark.parametrize("strict", [False, True])
@pytest.mark.parametrize("raises", ["the dead ones", "those that are retried", "all", "its own error"])
def test_the_retry_of_a_parent_leaves_a_withdrawn_child_cancelled(client: Client, strict: bool, raises: str) -> None:
    faults, paid, children = {3}, list[int](), dict[int, int]()

    def handle(task: synod.Task) -> None:
        if task.body:
            children[task.body] = task.id
            if task.body in faults:
                raise synod.FatalError("declined")
            if task.body == 2 and 3 in faults:
                client.as_agent("applicant").queue.cancel(task.id)
            return task.step("pay", lambda: task.step("book", int) or paid.append(task.body))
        own = [task.spawn("work", item) for item in (1, 2, 3)]
        errors = [one for one in task.gather(own, return_exceptions=True) if one]
        if errors := [one for one in errors if raises == "all" or one.state == "dead"]:
            raise RuntimeError("some have failed") if raises == "its own error" else ExceptionGroup("items", errors)  # noqa: F821

    task = client.queue.push("work", backoff_ms=0).task
    with working(client, handle, strict=strict):
        ended(client, task)
        faults.clear()
        if raises == "those that are retried":
            client.queue.retry(children[3])
            ended(client, children[3])
        if strict or raises != "its own error":
            client.queue.retry(task)
            assert (ended(client, task).state, paid) == ("dead" if raises == "all" else "done", [1, 3])
        if ended(client, task).state == "dead":
            assert f"the first is {children[2]})" in " ".join(client.queue.why(task).because)
            client.queue.retry(task)
            assert (ended(client, task).state, sorted(paid)) == ("done", [1, 2, 3])


@pytest.mark.parametrize("key", ["exclusive", "hold"])
def test_force_alone_does_not_pass_a_key_that_another_task_has_had_since(client: Client, key: str) -> None:
    faults = {1}

    def pay(item: int) -> None:
        if item in faults:
            faults.remove(item)
            raise OSError("busy")

    def handle(task: synod.Task) -> None:
        errors = list[OSError]()
        with task.hold("night") if key == "hold" else nullcontext():
            for item in range(3):
                try:
                    task.step(f"pay {item}", pay, item)
                except OSError as error:
                    errors.append(error)
            for error in errors:
                raise error

    terms = {"exclusive": "night"} if key == "exclusive" else {}
    with working(client, handle, strict=True):
        first, _ = (ended(client, client.queue.push("work", **terms).task).task for _ in range(2))
        assert "has lost the key `night`" in client.queue.why(first).because[1]
        with pytest.raises(synod.ConflictError, match=f"may be outdated.*retry {first} --force --keep"):
            client.queue.retry(first, force=True)
        client.queue.retry(first, force=True, keep=True)
        assert ended(client, first).state == "done"


def test_the_advice_for_a_strict_batch_covers_items_with_words_as_names(client: Client) -> None:
    faults, paid = {"ada"}, list[str]()

    def pay(name: str) -> None:
        if name in faults:
            raise OSError("the bank is closed")
        paid.append(name)

    def handle(task: synod.Task) -> None:
        errors = []
        for name in ("ada", "bob", "cy"):
            try:
                task.step(f"item {name}", pay, name)
            except OSError as error:
                errors.append(error)
        for failure in errors:
            raise failure

    with working(client, handle, strict=True):
        task = client.queue.push("work", backoff_ms=0).task
        assert ended(client, task).state == "dead"
        assert "may ask for `--keep`" in " ".join(client.queue.why(task).because)
        faults.clear()
        with pytest.raises(synod.SynodError, match="add `--keep` for the others"):
            client.queue.retry(task, force=True)
        client.queue.retry(task, force=True, keep=True)
        assert (ended(client, task).state, paid) == ("done", ["bob", "cy", "ada"])


@pytest.mark.parametrize("has_caught", [False, True])
def test_why_names_only_failures_that_the_task_has_seen(client: Client, has_caught: bool) -> None:
    def handle(task: synod.Task) -> None:
        if has_caught:
            with suppress(ValueError):
                task.step("read", int, "none")
        child: Any = task.spawn("nobody", 1)
        task.client.queue.cancel([child])

    with working(client, handle, strict=True):
        shown = ended(client, client.queue.push("work", attempts_max=1).task)
    assert "pass its number, `child.id`" in shown.history[-1].reason
    because = " ".join(client.queue.why(shown.task).because)
    assert f"`synod queue retry {shown.task}`" in because
    assert ("has handled" in because, "that of `read`" in because) == (has_caught, has_caught)

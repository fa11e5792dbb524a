"""An order is cancelled at each of its effects, deployed under it, and restored. Its books must balance."""

import asyncio
import itertools
import json
import subprocess
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext, suppress
from email.message import Message
from functools import partial
from pathlib import Path
from typing import Any
from urllib.error import HTTPError

import pytest
from conftest import SYNOD, Node
from test_steps import Form, ended, happens
from workers import both, working

import synod
from synod import Client, Task
from synod._replay import doubts

SAGA: dict[str, Any] = {"strict": True, "cancel_grace": 600}


def fail() -> None:
    raise OSError("the service says no")


@both
def test_a_cancel_at_any_effect_leaves_no_debit_without_its_refund(client: Client, form: Form) -> None:
    books: defaultdict[int, list[tuple[str, str]]] = defaultdict(list)

    async def order(task: Any, wait: Any) -> None:
        trouble, at, is_interrupted, _ = task.body

        def effect(name: str) -> None:
            books[task.id].append((name, task.step_key))
            is_first = [one for one, _ in books[task.id]].count(name) == 1
            if name == at and is_first:
                client.queue.cancel(task.id)
                if is_interrupted:  # The step gets no record, as if its worker had died.
                    task._client.queue.release(task.id, task.fence)
            if name == trouble or (name == "unpack" and is_first):
                fail()

        async with task.hold(f"account-{task.id}"):
            await wait(task.step("debit", effect, "debit"))
        try:
            await wait(task.with_options(retries=0).step("send", effect, "send"))
            if trouble == "own":
                fail()
            await wait(task.receive("delivered", timeout=0))
        except (OSError, synod.TaskCancelled):
            # Nothing tells the SDK of an error that the program raises itself.
            undo = task.with_options(retries=1, backoff=0.01, shielded=trouble == "own")
            await wait(undo.step("unpack", effect, "unpack"))
            await wait(undo.step("refund", effect, "refund"))

    async def handle(task: Any, wait: Any) -> None:
        await (wait(task.step("order", form(order), task)) if task.body[3] else order(task, wait))

    cases = itertools.product(["send", "timeout", "own"], ["debit", "send", "unpack", "refund"], [0, 1], [0, 1])
    with working(client, form(handle), concurrency=4, **SAGA):
        for case, task in [(case, client.queue.push("work", case, backoff_ms=0).task) for case in cases]:
            assert ended(client, task).state in ("cancelled", "done"), case
            sent = [] if case[1] == "debit" else ["send"]
            assert [name for name, _ in dict.fromkeys(books[task])] == ["debit", *sent, "unpack", "refund"], case


def test_a_cancel_between_two_tries_leaves_a_warning(client: Client) -> None:
    def handle(task: Task) -> None:
        task.with_options(retries=1, backoff=600).step("pay", lambda: (client.queue.cancel(task.id), fail()))

    with working(client, handle, **SAGA):
        assert ended(client, task := client.queue.push("work").task).state == "cancelled"
    assert "`pay` was cancelled between two tries" in " ".join(client.queue.why(task).because)


def test_a_caught_failure_of_a_refund_is_shown(client: Client) -> None:
    def handle(task: Task) -> None:
        try:
            task.step("pay", lambda: client.queue.cancel(task.id) and None)
            task.receive("delivered")
        except synod.TaskCancelled:
            task.step("unpack", int)
            with suppress(OSError):
                task.step("refund", fail)

    with working(client, handle, **SAGA):
        assert ended(client, task := client.queue.push("work").task).state == "cancelled"
    assert [one.split("`")[1] for one in client.queue.why(task).because if "after the cancel" in one] == ["refund"]


LOOPS = {
    "retry": ("done", 1, True),
    "status": ("done", 1, True),
    "nested": ("done", 1, True),
    "page": ("done", 1, True),
    "context": ("done", 1, True),
    "round": ("done", 1, True),
    "paused": ("dead", 1, True),
    "logged": ("dead", 1, True),
    "retries": ("dead", 1, True),
    "periodic": ("dead", 1, True),
    "refund": ("done", 2, False),
    "release": ("dead", 1, True),
    "unclear": ("done", 1, True),
    "returned": ("dead", 1, True),
    "counter": ("done", 1, True),
    "payload": ("done", 1, True),
    "429": ("done", 2, False),
    "in use": ("done", 1, True),
    "look up pay": ("done", 2, False),
    "checked": ("done", 2, False),
    "search": ("done", 0, False),
    "declined": ("done", 2, False),
    "402": ("done", 2, False),
    "arguments": ("done", 2, False),
    "closure": ("done", 2, False),
}
"""Under `strict`: the state of the task, its payments, and whether the loop is reported."""


@both
@pytest.mark.parametrize("strict", [False, True])
def test_a_loop_that_retries_a_payment_is_reported(client: Client, form: Form, strict: bool) -> None:
    keys: defaultdict[int, list[str]] = defaultdict(list)
    errors = {
        "declined": LookupError("the card network has declined 500 GBP"),
        "402": HTTPError("", 402, "no funds", Message(), None),
        "status": RuntimeError("the bank says 504"),
        "page": RuntimeError("invalid JSON in the answer"),
        "context": RuntimeError("no deposit"),
        "unclear": KeyError("id"),
        "429": HTTPError("", 429, "slow down", Message(), None),
        "in use": RuntimeError("invalid request: idempotency_key_in_use"),
    }
    errors["context"].__context__ = ConnectionError()

    async def handle(task: Any, wait: Any) -> None:
        def pay(_: Any = None, attempt: int = 0) -> int:
            keys[task.id].append("" if task.body == "search" else task.step_key)
            if len(keys[task.id]) == 1 and task.body != "returned":
                raise errors.get(task.body, ConnectionError())
            return 504 if len(keys[task.id]) == 1 else 200

        def pay_for(item: Any) -> Any:
            return lambda: pay(item)

        async def order_async() -> Any:
            return await task.step("pay", pay)

        order = order_async if isinstance(task, synod.AsyncTask) else lambda: task.step("pay", pay)
        steps = task.with_options(retries=0) if task.body in ("retries", "periodic") else task
        for item in range(2):
            if task.body == "round":
                await wait(task.step("reserve", int))
            with suppress(OSError, LookupError, RuntimeError):
                calls = {"arguments": (pay, item), "closure": (pay_for(item),), "nested": (order,)}
                calls.update(counter=(pay, "card", item), payload=(pay_for({"amount": 5}),))
                if task.body == "checked":
                    return await wait(task.checked_step("pay", item, pay))
                if await wait(steps.step("pay", *calls.get(task.body, (lambda: pay(),)))) == 200:
                    return None
            if task.body in ("paused", "periodic"):
                await wait(task.sleep("pause", 0))
            elif task.body in ("logged", "refund", "release", "look up pay"):
                await wait(task.step(task.body, int))

    with working(client, form(handle), strict=strict):
        for case, (state, paid, is_reported) in LOOPS.items():
            end = ended(client, task := client.queue.push("work", case, backoff_ms=0).task)
            expected = (state, paid) if strict else ("done", paid and 2)
            assert (end.state, len({*keys[task]} - {""})) == expected, case
            said = " ".join([*client.queue.why(task).because, *(one.reason for one in end.history or ())])
            assert ("with a new idempotency key" in said) == is_reported, case
            if (
                end.state == "done"
                and expected[1] == 2
                and case not in ("declined", "402", "429", "unclear", "returned")
            ):
                assert "may have lost only its answer" in said, case


@both
@pytest.mark.parametrize(
    ("case", "state", "paid"),
    [("loop", "dead", 1), ("no key", "dead", 1), ("handler", "done", 2), ("batch", "done", 2), ("refund", "done", 2)],
)
def test_a_loop_around_two_steps_does_not_repeat_the_first_one(
    client: Client, form: Form, case: str, state: str, paid: int
) -> None:
    keys = list[str]()

    async def handle(task: Any, wait: Any) -> None:
        def ship(_: int) -> None:
            fail() if (case == "no key" or task.step_key) and len(keys) == 1 else None

        async def order(item: int) -> bool:
            def pay() -> int:
                keys.append(task.step_key)
                return item

            await wait(task.step("pay", pay))
            try:
                await wait(task.with_options(retries=0).step("ship", lambda: ship(item)))
            except OSError:
                await wait(task.step("pay", pay) if case == "handler" else task.step(case, int))
                return case == "handler"
            return True

        for item in range(2):
            if await order(item if case == "batch" else 0):
                return

    with working(client, form(handle), strict=True):
        end = ended(client, client.queue.push("work").task)
    assert (end.state, len(set(keys))) == (state, paid)


def test_results_and_names_are_read_as_in_the_other_sdks() -> None:
    cases = json.loads((Path(__file__).parents[2] / "judge" / "doubts.json").read_text())
    rules = {
        ("in_doubt", "clear"): doubts.shows_doubt,
        ("amounts", "statuses"): doubts.is_amount,
        ("settles", "leaves"): lambda pair: doubts.settles(*pair),
        ("refusals", "no_refusals"): doubts.shows_refusal,
        ("new_rounds", "same_rounds"): lambda pair: doubts.is_new_round(*pair),
    }
    for (yes, no), rule in rules.items():
        assert [*filter(rule, cases[yes] + cases[no])] == cases[yes]


@pytest.mark.parametrize("strict", [False, True])
def test_a_loop_that_gives_up_a_payment_and_repeats_it_is_reported(client: Client, strict: bool) -> None:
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

    with working(client, handle, strict=strict):
        end = ended(client, task := client.queue.push("work").task)
    assert (end.state, len(keys)) == (("dead", 1) if strict else ("done", 2))
    assert "with a new idempotency key" in " ".join(client.queue.why(task).because)


@both
@pytest.mark.parametrize("retries", [None, 3])
def test_a_retry_loop_does_not_swallow_a_cancel(client: Client, form: Form, retries: int | None) -> None:
    books = list[str]()

    async def handle(task: Any, wait: Any) -> None:
        def bank(entry: str) -> None:
            books.append(entry)
            if entry == ("bill" if retries else "pay"):
                client.queue.cancel(task.id)
            if entry == "bill":
                fail()

        await wait(task.step("bank", bank, "pay"))
        for _ in range(3):
            with suppress(Exception):
                return await wait(task.with_options(retries=retries, backoff=600).step("bank", bank, "bill"))
        await wait(task.step("bank", bank, "refund"))

    with working(client, form(handle), **SAGA):
        assert ended(client, task := client.queue.push("work").task).state == "cancelled"
    assert books == ["pay", *["bill"] * bool(retries), "refund"]
    assert "after its cancel, and gets it again" in " ".join(client.queue.why(task).because)


@both
def test_a_handler_may_call_the_step_that_has_got_the_cancel(client: Client, form: Form) -> None:
    books = list[str]()

    async def handle(task: Any, wait: Any) -> None:
        await wait(task.step("pay", lambda: client.queue.cancel(task.id) and None))
        try:
            await wait(task.step("status", note))
        except synod.TaskCancelled:
            await wait(task.step("status", note))
            await wait(task.step("refund", books.append, "refund"))
            raise

    def note() -> None:
        books.append("status")

    with working(client, form(handle), **SAGA):
        assert (ended(client, client.queue.push("work").task).state, books) == ("cancelled", ["status", "refund"])


@both
@pytest.mark.parametrize("strict", [False, True])
@pytest.mark.parametrize("depth", [1, 2])
@pytest.mark.parametrize("call", ["step", "wait"])
def test_a_step_with_retries_repeats_the_refund_inside_of_it(
    client: Client, form: Form, strict: bool, depth: int, call: str
) -> None:
    books = list[str]()

    def refund() -> None:
        books.append("refund")
        fail() if len(books) < 3 else None

    async def order(task: Any, wait: Any) -> None:
        await wait(task.step("pay", lambda: client.queue.cancel(task.id) and None))
        try:
            await wait(task.step("send", books.append, "send") if call == "step" else task.receive("delivered"))
        except synod.TaskCancelled:
            with suppress(OSError) if strict else nullcontext():
                await wait(task.step("refund", refund))
                raise
            raise LookupError("no refund") from None

    async def middle(task: Any, wait: Any) -> None:
        await wait(task.step("middle", form(order), task))

    async def handle(task: Any, wait: Any) -> None:
        await wait(task.with_options(retries=5, backoff=0.01).step("order", form([order, middle][depth - 1]), task))

    with working(client, form(handle), strict=strict, cancel_grace=600):
        end = ended(client, client.queue.push("work").task)
    assert (end.state, books) == ("cancelled", ["refund"] * 3)


def test_a_parent_shows_that_warning_of_its_descendant(client: Client) -> None:
    def handle(task: Task) -> None:
        if task.body:
            task.gather([task.spawn("work", task.body - 1)])
        task.with_options(retries=1, backoff=600).step("pay", lambda: (client.queue.cancel(root), fail()))

    root = client.queue.push("work", 2).task
    with working(client, handle, **SAGA):
        assert ended(client, root).state == "cancelled"
    assert "below it: `pay` was cancelled between two tries" in " ".join(client.queue.why(root).because)


@both
def test_a_cancel_outlasts_a_step_that_keeps_failing(client: Client, form: Form) -> None:
    books: defaultdict[int, list[str]] = defaultdict(list)

    async def order(task: Any, wait: Any) -> None:
        def book() -> None:
            client.queue.cancel(task.id)
            books[task.id].append("try")
            if books[task.id].count("try") <= task.body["failures"]:
                raise (synod.OutageError if task.body["is_outage"] else OSError)("no answer")

        undo = ["refund"]
        await wait(task.step("charge", books[task.id].append, "charge"))
        try:
            await wait(task.step("book", book))
            undo.insert(0, "unbook")
            await wait(task.receive("delivered"))
        except synod.TaskCancelled:
            for name in undo:
                await wait(task.step(name, books[task.id].append, name))
            raise

    async def handle(task: Any, wait: Any) -> None:
        await (wait(task.step("order", form(order), task)) if task.body["is_nested"] else order(task, wait))

    # It recovers, uses up its attempts, or would next be tried too late.
    ways = [(2, 0, False), (2, 0, True), (99, 0, False), (99, 600_000, False), (99, 600_000, True)]
    with working(client, form(handle), strict=True, cancel_grace=120):
        for (failures, backoff_ms, is_outage), is_nested in itertools.product(ways, [False, True]):
            case = {"failures": failures, "is_outage": is_outage, "is_nested": is_nested}
            task = client.queue.push("work", case, backoff_ms=backoff_ms, attempts_max=4).task
            assert ended(client, task).state == "cancelled", case
            effects = [name for name in books[task] if name != "try"]
            warned = [one.split("`")[1] for one in client.queue.why(task).because if "between two tries" in one]
            expected = (["charge", "unbook", "refund"], []) if failures == 2 else (["charge", "refund"], ["book"])
            assert (effects, warned) == expected, case


def test_an_order_does_not_go_on_after_a_child_has_compensated(client: Client) -> None:
    tries = itertools.count()

    def send() -> None:
        if not next(tries):
            raise synod.RateLimitedError(0.01)

    def handle(task: Task) -> None:
        try:
            task.step("send", send)
        except synod.RateLimitedError:
            task.spawn("refunds", task.id)
            raise

    with working(client, handle, **SAGA):
        assert (ended(client, client.queue.push("work", backoff_ms=0).task).state, next(tries)) == ("dead", 1)


@both
def test_the_shield_of_a_failure_also_ends_inside_of_a_step(client: Client, form: Form) -> None:
    books: defaultdict[int, list[str]] = defaultdict(list)

    async def choose(task: Any, wait: Any) -> None:
        if task.body == "question":
            await wait(task.ask("Which?"))
        for _ in range(20):
            await wait(task.step("think", books[task.id].append, "think"))

    async def handle(task: Any, wait: Any) -> None:
        with suppress(OSError):
            await wait(task.step("coupon", lambda: (client.queue.cancel(task.id), fail())))
        try:
            await wait(task.with_options(retries=2, shielded=task.body == "own").step("choose", form(choose), task))
            await wait(task.receive("returned"))
        except synod.TaskCancelled:
            await wait(task.step("refund", books[task.id].append, "refund"))

    with working(client, form(handle), **SAGA):
        for case, count in {"question": 0, "loop": 10, "own": 20}.items():
            assert ended(client, task := client.queue.push("work", case).task).state == "cancelled"
            assert books[task] == ["think"] * count + ["refund"]


def test_an_order_outlasts_the_account_of_its_agent(client: Client) -> None:
    def handle(task: Task) -> Any:
        if task.body == "agent":
            return task.step("think", lambda: task.used(tokens=10))
        task.gather([task.spawn("work", "agent", account="ada")])
        task.ask("Returned?")
        return task.step("bill", str, "billed")

    with working(client, handle, **SAGA):
        happens(client, "parked", task := client.queue.push("work").task)
        client.fleet.budget("account", "ada", tokens=10, unattended=True)
        assert ended(client, client.queue.push("work", "agent", account="ada").task).state == "cancelled"
        client.queue.answer(task, "yes")
        assert ended(client, task).result == "billed"


def test_handled_failures_delay_a_cancel_by_ten_steps(client: Client) -> None:
    rounds: list[int] = []

    def handle(task: Task) -> None:
        with suppress(OSError):
            task.step("tool", lambda: (client.queue.cancel(task.id), fail()))
        for n in range(100):
            with suppress(OSError):
                task.step("think", lambda n: (rounds.append(n), n % 3 or fail()), n)

    with working(client, handle, **SAGA):
        assert (ended(client, task := client.queue.push("work").task).state, len(rounds)) == ("cancelled", 10)
    assert "`shielded`" in " ".join(client.queue.why(task).because)


@pytest.mark.parametrize("broken", ["code", "refund"])
def test_a_retry_continues_the_compensation(client: Client, broken: str) -> None:
    faults, refunds = set[str](), list[int]()

    def handle(task: Task) -> None:
        if "code" in faults:
            raise synod.FatalError("a bad deployment")
        try:
            task.receive("delivered")
        except synod.TaskCancelled:
            task.with_options(retries=0).step("refund", lambda: fail() if faults else refunds.append(1))

    with working(client, handle, **SAGA):
        happens(client, "suspended", task := client.queue.push("work").task)
        faults.add(broken)
        client.queue.cancel(task)
        assert ended(client, task).state == "dead"
        faults.clear()
        client.queue.retry(task)
        assert (ended(client, task).state, refunds) == ("cancelled", [1])


@both
@pytest.mark.parametrize(("first", "second"), list(itertools.permutations(range(3), 2)))
def test_an_order_is_charged_once_in_any_order_of_deployments(
    client: Client, form: Form, first: int, second: int
) -> None:
    charged: list[int] = []

    def code(newest: int) -> Any:
        async def handle(task: Any, wait: Any) -> None:
            for place in range(3):  # Each version charges later than the one before.
                if (newest and await wait(task.version("charge", newest))) == place:
                    await wait(task.step(f"charge {place}", charged.append, place))
                if place == 0:
                    await wait(task.receive("delivered"))

        return form(handle)

    with working(client, code(first), **SAGA):
        happens(client, "suspended", task := client.queue.push("work").task)
    client.queue.signal(task, "delivered")
    if second < first:
        with working(client, code(second), **SAGA):
            happens(client, "failed", task)
    with working(client, code(max(first, second)), **SAGA):
        assert (ended(client, task).state, charged) == ("done", [first])


def test_a_task_that_has_failed_in_the_old_step_keeps_the_old_version(client: Client) -> None:
    with working(client, lambda task: task.step("charge", fail), **SAGA):
        ended(client, task := client.queue.push("work", attempts_max=1).task)
    client.queue.retry(task)
    with working(client, lambda task: task.version("charge"), **SAGA):
        assert ended(client, task).result == 0


@pytest.mark.parametrize("begins_new", [False, True])
def test_a_step_that_was_interrupted_at_a_version_is_not_replaced_silently(client: Client, begins_new: bool) -> None:
    codes, charged = iter([begins_new, not begins_new, True]), list[int]()

    def handle(task: Task) -> None:
        def charge(version: int) -> None:
            charged.append(version)
            if len(charged) == 1:  # The step gets no record, as if its worker had died.
                task._client.queue.fail(task.id, task.fence)

        version = task.version("charge") if next(codes) else 0
        task.step(f"charge {version}", charge, version)

    with working(client, handle, **SAGA):
        assert ended(client, task := client.queue.push("work", backoff_ms=0).task).state == "done"
    assert charged == [begins_new, 1]
    assert ("older code had begun" in " ".join(client.queue.why(task).because)) != begins_new


def test_a_command_cannot_be_approved_after_its_task_has_compensated(client: Client) -> None:
    def handle(task: Task) -> None:
        try:
            task.step("put", lambda: task.client.with_options(key=task.step_key).kv.put("prod", 1).index)
        except synod.Refusal:
            task.step("refund", int)
            raise

    client.fleet.protect("kv.put")
    with working(client, handle, **SAGA):
        assert ended(client, client.queue.push("work").task).state == "dead"
    with pytest.raises(synod.ConflictError, match="has failed and compensated"):
        client.queue.answer(next(client.events(after="0", event="queue.parked")).data["task"], "yes")


def test_after_a_restore_only_the_same_task_has_the_same_key(tmp_path: Path) -> None:
    keys = []
    for name in ("lost", "restored"):
        if keys:
            subprocess.run([SYNOD, "restore", tmp_path / "copy", "--data", tmp_path / name], check=True)
        node = Node(tmp_path / name)
        try:
            client = Client(data=node.data)
            old = client.queue.push("work", unique="old").task
            if not keys:
                subprocess.run([SYNOD, "backup", tmp_path / "copy", "--data", node.data], check=True)
            new = client.queue.push("work").task
            with working(client, lambda task: task.step("charge", lambda: task.step_key)):
                keys.append((ended(client, old).result, ended(client, new).result, new))
            if name == "restored":
                with pytest.raises(synod.NotFoundError, match="restored from an older backup"):
                    client.queue.signal(keys[0][2] + 1_000, "delivered")
        finally:
            node.kill()
    assert [before == after for before, after in zip(*keys, strict=True)] == [True, False, False]


def test_after_a_restore_the_children_of_a_task_have_the_same_keys(tmp_path: Path) -> None:
    def handler(task: Task[Any]) -> list[str]:
        children = [task.spawn("work", task.body - 1) for _ in range(2 if task.body else 0)]
        return [task.step("charge", lambda: task.step_key), *itertools.chain(*task.gather(children))]

    keys: list[Any] = []
    for name in ("lost", "restored"):
        if keys:
            subprocess.run([SYNOD, "restore", tmp_path / "copy", "--data", tmp_path / name], check=True)
        node = Node(tmp_path / name)
        try:
            client = Client(data=node.data)
            top = client.queue.push("work", 2, unique="top").task
            if not keys:
                subprocess.run([SYNOD, "backup", tmp_path / "copy", "--data", node.data], check=True)
            with working(client, handler):
                keys.append(ended(client, top).result)
        finally:
            node.kill()
    assert keys[0] == keys[1]
    assert len(set(keys[0])) == 7


@pytest.mark.parametrize("ending", ["raise", "own", "child"])
def test_only_force_retries_past_a_compensation(client: Client, ending: str) -> None:
    books, faults = list[str](), {"send"}

    def send(task: Task) -> None:
        task.with_options(retries=0).step("send", lambda: fail() if faults else books.append("send"))

    def handle(task: Task) -> None:
        if task.body == "child":
            return send(task)
        try:
            task.gather([task.spawn("work", "child")]) if ending == "child" else send(task)
        except Exception:
            task.step("refund", books.append, "refund")
            if ending == "own":
                raise RuntimeError("the order has failed") from None
            raise

    with working(client, handle, cancel_grace=600 if ending == "child" else None):
        task = client.queue.push("work", attempts_max=3, backoff_ms=0).task
        assert ended(client, task).state == "dead"
        faults.clear()
        if ending == "own":  # It could be a bug that has been corrected.
            client.queue.retry(task)
        else:
            assert f"retry {task} --from STEP" in " ".join(client.queue.why(task).because)
            with pytest.raises(synod.ConflictError, match="may have compensated"):
                client.queue.retry(task)
        assert (ended(client, task).state, books) == ("dead", ["refund"])
        assert "--force" in " ".join(client.queue.why(task).because)
        with pytest.raises(synod.ConflictError, match="the results of `refund`"):
            client.queue.retry(task, force=True)
        client.queue.retry(task, force=True, keep=True)
        assert (ended(client, task).state, books) == ("done", ["refund", "send"])


@pytest.mark.parametrize("strict", [False, True])
def test_the_retry_of_a_parent_keeps_the_compensation_of_its_child(client: Client, strict: bool) -> None:
    tries = itertools.count()

    def handle(task: Task) -> None:
        if not task.body:
            task.gather([task.spawn("work", "child")])
        try:
            task.with_options(retries=0).step("send", lambda: next(tries) or fail())
        except OSError:
            task.step("refund", int)
            raise

    with working(client, handle, strict=strict):
        ended(client, task := client.queue.push("work").task)
        client.queue.retry(task)
        assert (ended(client, task).state, next(tries)) == ("dead", 1)
        client.queue.retry(child := next(one.child for one in client.queue.steps(task)), force=True, keep=True)
        assert (ended(client, child).state, next(tries)) == ("done", 3)
    assert "although `refund` followed" in " ".join(client.queue.why(child).because)


@both
def test_no_step_begins_after_a_cancel_that_meets_the_end_of_a_budget(client: Client, form: Form) -> None:
    books: list[str] = []

    async def order(task: Any, wait: Any) -> None:
        await wait(task.step("draft", lambda: client.queue.cancel(task.id) and task.used(calls=1)))
        try:
            await wait(task.step("submit", books.append, "submit"))
        except synod.TaskCancelled:
            await wait(task.step("refund", books.append, "refund"))
            raise

    with working(client, form(order), **SAGA):
        assert (ended(client, client.queue.push("work", budget={"calls": 1}).task).state, books) == (
            "cancelled",
            ["refund"],
        )


def test_a_step_that_outlasts_the_grace_period_is_named(client: Client) -> None:
    async def order(task: synod.AsyncTask) -> None:
        async def draft() -> None:
            client.queue.cancel(task.id)
            await asyncio.Event().wait()

        await task.step("draft", draft)

    with working(client, order, cancel_grace=0.1, lease_ms=9_000):
        assert "before it had compensated" in ended(client, client.queue.push("work").task).history[-1].reason


@both
@pytest.mark.parametrize("kind", ["ask", "receive", "hold"])
def test_an_order_that_has_waited_in_vain_frees_its_key(client: Client, form: Form, kind: str) -> None:
    books: list[str] = []
    client.queue.push("others", exclusive="vet")

    async def order(task: Any, wait: Any) -> None:
        try:
            call = getattr(task, kind)("vet", timeout=0.01)
            await (call.__aenter__() if kind == "hold" else wait(call))
        except TimeoutError:
            await wait(task.step("refund", books.append, "refund"))
            raise

    with working(client, form(order), **SAGA):
        ends = [ended(client, task) for task in [client.queue.push("work", exclusive="room").task for _ in range(2)]]
    assert ([(end.state, end.attempts) for end in ends], books) == ([("dead", 1)] * 2, ["refund"] * 2)
    assert "the timeout of a wait stays" in str(client.queue.why(ends[0].task).because)


def test_a_child_without_a_grace_period_is_not_retried_after_a_refund(client: Client) -> None:
    def order(task: Task) -> None:
        try:
            task.gather([task.spawn("pharmacy")])
        except synod.FailedError:
            task.step("refund", int)
            raise

    with working(client, order, **SAGA):
        task = client.queue.push("work").task
        happens(client, "suspended", task)
        [child] = client.queue.claim("pharmacy").tasks
        client.queue.fail(child.task, child.fence, fatal=True)
        assert ended(client, task).state == "dead"
    with pytest.raises(synod.ConflictError, match="would not get a new result"):
        client.queue.retry([task, child.task])
    assert client.queue.retry(child.task, force=True).tasks == [child.task]


@both
@pytest.mark.parametrize("end", ["purge", "cancel of a dead task"])
def test_other_ways_to_cancel_compensate_too(client: Client, form: Form, end: str) -> None:
    books, is_broken = list[str](), end != "purge"

    async def order(task: Any, wait: Any) -> None:
        await wait(task.step("charge", books.append, "charge"))
        if is_broken:
            raise synod.FatalError("a bad deployment")
        try:
            await wait(task.receive("delivered"))
        except synod.TaskCancelled:
            await wait(task.step("refund", books.append, "refund"))
            raise

    task = client.queue.push("work").task
    with working(client, form(order), **SAGA):
        happens(client, "failed" if is_broken else "suspended", task)
    if is_broken:
        assert client.queue.cancel(task).ended == [task]
        assert "before it had handled its cancel" in str(client.queue.why(task).because)
        client.queue.retry(task)
    else:
        assert [client.queue.purge("work").tasks for _ in range(2)] == [1, 0]
    is_broken = False
    with working(client, form(order), **SAGA):
        assert (ended(client, task).state, books) == ("cancelled", ["charge", "refund"])
    with pytest.raises(synod.ConflictError, match="`refund` has followed the cancel"):
        client.queue.retry(task, from_="refund")
    assert client.queue.retry(task, from_="charge").tasks == [task]


@both
@pytest.mark.parametrize("answer", ["yes", "no"])
def test_a_refund_follows_either_answer_about_a_budget(client: Client, form: Form, answer: str) -> None:
    books = list[str]()

    async def order(task: Any, wait: Any) -> None:
        def send() -> None:
            task.used(dollars=2)
            raise ValueError("no such address")

        try:
            await wait(task.step("send", send))
        except ValueError:
            await wait(task.step("refund", books.append, "refund"))

    task = client.queue.push("work", budget=1.5).task
    with working(client, form(order), **SAGA):
        question = next(iter(client.events(after="0", event="queue.parked"))).data["task"]
        assert books == []
        client.queue.answer(question, answer)
        assert (ended(client, task).state, books) == ("done", ["refund"])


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

    with working(client, form(handle), strict=True):
        end = ended(client, client.queue.push("work").task)
    assert (end.state, [*map(len, keys.values())]) == ("dead", [1, 1, 1])


@both
@pytest.mark.parametrize("case", ["nested", "undone", "restart", "child"])
def test_a_strict_task_does_not_begin_a_payment_again_in_another_way(client: Client, form: Form, case: str) -> None:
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

    with working(client, form(handle), strict=True):
        end = ended(client, task := client.queue.push("work").task)
    assert (end.state, len(keys)) == (("done", 2) if case == "undone" else ("dead", 1))
    assert ("with a new idempotency key" in " ".join(client.queue.why(task).because)) == (case != "undone")


@both
def test_a_retry_does_not_send_after_a_refund_that_has_failed(client: Client, form: Form) -> None:
    books = list[str]()

    async def handle(task: Any, wait: Any) -> None:
        def bank(entry: str) -> None:
            books.append(entry)
            fail() if len(books) < 3 else None

        try:
            await wait(task.with_options(retries=0).step("send", bank, "send"))
        except OSError:
            await wait(task.with_options(retries=0).step("refund", bank, "refund"))
            raise

    with working(client, form(handle)):
        ended(client, task := client.queue.push("work").task)
        client.queue.retry(task)
        assert (ended(client, task).state, books) == ("dead", ["send", "refund", "refund"])


@pytest.mark.parametrize("strict", [False, True])
@pytest.mark.parametrize("case", ["step", "function", "child"])
def test_work_that_the_function_does_not_wait_for_is_reported(client: Client, case: str, strict: bool) -> None:
    begun = list[Any]()

    async def handle(task: synod.AsyncTask) -> None:
        async def refund() -> None:
            await task.step("refund", asyncio.Event().wait)

        if case == "child":
            await task.spawn("others", name="refund")
        else:
            begun.append(asyncio.ensure_future(refund() if case == "function" else task.step("refund", int)))

    with working(client, handle, strict=strict):
        end = ended(client, task := client.queue.push("work").task)
    assert end.state == ("dead" if strict else "done")
    assert "the function has returned without" in " ".join(client.queue.why(task).because)


@both
def test_a_reminder_is_repeated_while_a_poll_says_no(client: Client, form: Form) -> None:
    keys = set[str]()

    async def handle(task: Any, wait: Any) -> None:
        while not await wait(task.step("delivered", lambda: len(keys) == 3)):
            await wait(task.step("remind", lambda: keys.add(task.step_key)))

    with working(client, form(handle), strict=True):
        assert (ended(client, client.queue.push("work").task).state, len(keys)) == ("done", 3)


@both
def test_a_fallback_that_loses_its_answer_is_in_doubt_after_a_refusal(client: Client, form: Form) -> None:
    async def handle(task: Any, wait: Any) -> None:
        def decline() -> None:
            raise HTTPError("", 402, "no funds", Message(), None)

        try:
            await wait(task.step("card", decline))
        except HTTPError:
            with suppress(OSError):
                await wait(task.step("bank", lambda: task.step_key and fail()))

    with working(client, form(handle)):
        ended(client, task := client.queue.push("work").task)
    assert "`bank` may have lost only its answer" in " ".join(client.queue.why(task).because)


@both
@pytest.mark.parametrize("refusal", [HTTPError("", 402, "", Message(), None), {"ok": False, "cause": "no funds"}])
def test_a_refused_payment_is_repeated_although_another_step_has_failed(
    client: Client, form: Form, refusal: Any
) -> None:
    keys = set[str]()

    async def handle(task: Any, wait: Any) -> None:
        def debit() -> Any:
            keys.add(task.step_key)
            if isinstance(refusal, Exception):
                raise refusal
            return refusal

        for _ in range(2):
            with suppress(HTTPError):
                await wait(task.step("debit", debit))
            with suppress(OSError):
                await wait(task.step("read", fail))

    with working(client, form(handle), strict=True):
        assert (ended(client, client.queue.push("work").task).state, len(keys)) == ("done", 2)


@both
def test_force_repeats_only_the_failed_items_of_a_strict_batch(client: Client, form: Form) -> None:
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

    with working(client, form(handle), strict=True):
        task = client.queue.push("work").task
        assert ended(client, task).state == "dead"
        assert f"retry {task} --force" in " ".join(client.queue.why(task).because)
        client.queue.retry(task, force=True)
        assert (ended(client, task).state, keys[4:]) == ("done", [keys[2]])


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

    with working(client, form(handle), strict=True):
        task = client.queue.push("work").task
        assert ended(client, task).state == "dead"
        if retries_child:
            client.queue.retry(child := next(one.child for one in client.queue.steps(task)), force=True)
            assert ended(client, child).state == "done"
            client.queue.retry(task)
            assert ended(client, task).state == "dead"
        client.queue.retry(task, force=True, keep=True)
        assert (ended(client, task).state, [len({*own}) for own in keys.values()]) == ("done", [1, 1])


@both
@pytest.mark.parametrize(("name", "state"), [("month", "done"), ("attempt", "dead")])
def test_a_restart_with_another_body_is_a_new_round(client: Client, form: Form, name: str, state: str) -> None:
    async def handle(task: Any, wait: Any) -> None:
        with suppress(OSError):
            await wait(task.step("receipt", lambda: task.step_key and fail()))
        task.restart({name: 2}) if task.body[name] == 1 else None

    with working(client, form(handle), strict=True):
        assert ended(client, client.queue.push("work", {name: 1}).task).state == state


def test_a_step_on_a_thread_of_a_pool_knows_its_task(client: Client) -> None:
    def handle(task: Task) -> list[bool]:
        def step(item: int) -> bool:
            return task.step(f"debit {item}", lambda: synod.current_task().step_key == task.step_key)

        with ThreadPoolExecutor() as pool:
            return list(pool.map(step, range(3)))

    with working(client, handle, strict=True):
        assert ended(client, client.queue.push("work").task).result == [True] * 3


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

    with working(client, handle, strict=True):
        task = client.queue.push("work").task
        assert ended(client, task).state == "dead"
        client.queue.retry(task, force=True)
        assert (ended(client, task).state, calls) == ("done", [0, 1, 2, 3, 0])


@both
def test_a_forced_task_may_take_another_way_and_is_not_rewound_past_its_payment(client: Client, form: Form) -> None:
    books = list[str]()

    async def handle(task: Any, wait: Any) -> None:
        errors = list[OSError]()
        for item in range(2):
            try:
                await wait(task.step(f"pay {item}", lambda: books.append("pay") or books[1:] or fail()))
                await wait(task.step(f"slip {item}", books.append, "slip"))
            except OSError as error:
                errors.append(error)
                await wait(task.step("notify", books.append, "notify"))
        await wait(task.step("report", str, len(errors)))
        for error in errors:
            raise error

    with working(client, form(handle), strict=True):
        ended(client, task := client.queue.push("work").task)
        client.queue.retry(task, force=True, keep=True)
        assert (ended(client, task).state, books) == ("done", ["pay", "notify", "pay", "slip", "pay", "slip"])
    said = " ".join(client.queue.why(task).because)
    assert ("`report` keeps its record" in said, "--force" in said) == (True, False)
    with pytest.raises(synod.ConflictError, match="out of its turn"):
        client.queue.retry(task, from_="report")


@both
@pytest.mark.parametrize("is_killed", [False, True])
def test_a_rate_limit_says_nothing_about_a_step_that_was_killed(client: Client, form: Form, is_killed: bool) -> None:
    keys = list[str]()

    async def handle(task: Any, wait: Any) -> None:
        def pay() -> None:
            keys.append(task.step_key)
            if len(keys) == 1:
                raise HTTPError("", 429, "slow down", Message(), None)

        for _ in range(2):
            with suppress(HTTPError):
                return await wait(task.step("pay", pay)) and None

    task = client.queue.push("work", backoff_ms=0).task
    if is_killed:
        client.queue.claim("work", lease_ms=100)
    with working(client, form(handle), strict=True):
        assert (ended(client, task).state, len({*keys})) == ("done", 1 if is_killed else 2)


def test_the_warning_about_lost_answers_counts_them_and_outlasts_a_restart(client: Client) -> None:
    def handle(task: Task) -> None:
        def lose() -> None:
            raise ConnectionError(task.step_key)

        for item in range(3 * (task.body == "May")):
            with suppress(OSError):
                task.step(f"pay {item}", lose)
        task.restart("June") if task.body == "May" else None

    with working(client, handle, strict=True):
        ended(client, task := client.queue.push("work", "May").task)
    assert "`pay 0` may have lost only its answer, and so may 2 more" in " ".join(client.queue.why(task).because)


def test_a_retry_by_label_leaves_out_the_children_of_a_saga_that_has_compensated(client: Client) -> None:
    def handler(task: Task[Any]) -> None:
        try:
            task.gather([task.spawn("suppliers")])
        except synod.TaskCancelled:
            task.step("refund", lambda: None)
            raise

    top = client.queue.push("work", labels=["customer=1"]).task
    with working(client, handler, **SAGA):
        happens(client, "suspended", top)
        client.queue.cancel([top])
        assert ended(client, top).state == "cancelled"
    words = ["queue", "retry", "--label", "customer=1", "--state", "cancelled", "--space", client.space_name]
    said = subprocess.run([SYNOD, *words], capture_output=True, text=True, check=False)
    assert "has ended without it" in said.stderr
    assert [task.state for task in client.queue.list(queue="suppliers")] == ["cancelled"]


@both
@pytest.mark.parametrize("call", ["bare", "nested", "shielded"])
@pytest.mark.parametrize("depth", [1, 2, 3])
@pytest.mark.parametrize("trouble", ["debit", "send"])
def test_a_saga_that_has_died_of_its_child_compensates_for_a_later_cancel(
    client: Client, form: Form, call: str, depth: int, trouble: str
) -> None:
    books, faults = defaultdict[int, list[str]](list), {trouble}

    def book(level: int, what: str) -> None:
        books[level].append(what)
        if not level and what in faults:
            raise synod.FatalError(faults.pop())

    async def below(task: Any, wait: Any) -> None:
        await wait(task.gather([await wait(task.spawn("work", task.body - 1))]))

    async def order(task: Any, wait: Any) -> None:
        level, shielded = task.body, task.with_options(shielded=True)
        await wait(shielded.step("debit", book, level, "debit"))
        try:
            if not level:
                await wait(task.step("send", book, level, "send"))
            elif call == "bare":
                await below(task, wait)
            else:
                await wait((shielded if call == "shielded" else task).step("below", form(below), task))
            if call != "shielded" or level == depth:
                await wait(task.receive("delivered"))
        except (synod.TaskCancelled, synod.FatalError) as error:
            if not level or isinstance(error, synod.TaskCancelled):
                await wait(shielded.step("refund", book, level, "refund"))
            raise

    top = client.queue.push("work", depth).task
    with working(client, form(order), **SAGA):
        assert ended(client, top).state == "dead"
        client.queue.cancel([top])
        client.queue.retry([top])
        shown = ended(client, top)
    if call == "shielded" and trouble == "send":
        # No cancel reaches that wait, and the child has undone its work.
        reasons = [client.queue.why(it.task).because for it in client.queue.list(queue="work")]
        assert (shown.state, "has acted on a failure" in str(reasons)) == ("dead", True)
        return
    refunded = [depth] if call == "shielded" else range(depth + 1)
    assert (shown.state, sorted(level for level in books if "refund" in books[level])) == ("cancelled", [*refunded])
    assert all(entries.count("refund") <= 1 for entries in books.values())

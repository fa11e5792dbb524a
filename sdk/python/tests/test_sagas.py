"""Rule 8 and `task.saga`: an order is cancelled or fails, and its books must balance."""

import asyncio
import itertools
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any

import pytest
from test_steps import Form, ended, happens
from workers import both, within, working

import synod
from synod import Client, Task

SAGA: dict[str, Any] = {"cancel_grace": 600}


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

        with suppress(OSError, TimeoutError, synod.TaskCancelled):
            async with within(task.with_options(retries=1, backoff=0.01).saga()) as saga:
                saga.undo("refund", effect, "refund")
                saga.undo("unpack", effect, "unpack")
                await wait(task.step("debit", effect, "debit"))
                await wait(task.with_options(retries=0).step("send", effect, "send"))
                fail() if trouble == "own" else None
                await wait(task.receive("delivered", timeout=0))

    async def handle(task: Any, wait: Any) -> None:
        await (wait(task.step("order", form(order), task)) if task.body[3] else order(task, wait))

    cases = itertools.product(["send", "timeout", "own"], ["debit", "send", "unpack", "refund"], [0, 1], [0, 1])
    with working(client, form(handle), concurrency=4):
        for case, task in [(case, client.queue.push("work", case, backoff_ms=0).task) for case in cases]:
            assert ended(client, task).state in ("cancelled", "done"), case
            sent = [] if case[1] == "debit" else ["send"]
            assert [name for name, _ in dict.fromkeys(books[task])] == ["debit", *sent, "unpack", "refund"], case


def test_a_saga_lets_its_branches_end_before_it_undoes(client: Client) -> None:
    books = list[str]()

    async def handle(task: synod.AsyncTask) -> None:
        has_failed = asyncio.Event()

        async def book() -> None:
            await has_failed.wait()
            books.append("book")

        async def hotel() -> None:
            await task.step("book", book)
            await task.step("upgrade", books.append, "upgrade")

        async with task.saga() as saga:
            saga.undo("refund", books.append, "refund")
            try:
                await asyncio.gather(hotel(), task.step("flight", fail))
            finally:
                has_failed.set()

    with working(client, handle):
        assert (ended(client, client.queue.push("work").task).state, books) == ("dead", ["book", "refund"])


@both
def test_an_unshielded_call_after_a_cancel_is_dead_until_the_code_is_corrected(client: Client, form: Form) -> None:
    books, is_shielded = list[str](), False

    async def order(task: Any, wait: Any) -> None:
        await wait(task.step("pay", lambda: client.queue.cancel(task.id) and None))
        for name in ("bill", "refund"):
            with suppress(Exception):
                await wait(task.with_options(shielded=is_shielded and name == "refund").step(name, books.append, name))

    async def handle(task: Any, wait: Any) -> None:
        await wait(task.step("order", form(order), task))

    with working(client, form(handle), **SAGA):
        end = ended(client, task := client.queue.push("work").task)
        assert (end.state, books) == ("dead", [])
        assert "`refund` is called after the cancel, and is not shielded (rule 8)" in end.history[-1].reason
        is_shielded = True
        client.queue.retry(task)
        assert (ended(client, task).state, books) == ("cancelled", ["refund"])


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
            task.with_options(shielded=True).step("unpack", int)
            with suppress(OSError):
                task.with_options(shielded=True).step("refund", fail)

    with working(client, handle, **SAGA):
        assert ended(client, task := client.queue.push("work").task).state == "cancelled"
    assert [one.split("`")[1] for one in client.queue.why(task).because if "after the cancel" in one] == ["refund"]


@both
@pytest.mark.parametrize("depth", [1, 2])
@pytest.mark.parametrize("call", ["step", "wait"])
def test_a_step_with_retries_repeats_the_refund_inside_of_it(client: Client, form: Form, depth: int, call: str) -> None:
    books = list[str]()

    def refund() -> None:
        books.append("refund")
        fail() if len(books) < 3 else None

    async def order(task: Any, wait: Any) -> None:
        await wait(task.step("pay", lambda: client.queue.cancel(task.id) and None))
        try:
            await wait(task.step("send", books.append, "send") if call == "step" else task.receive("delivered"))
        except synod.TaskCancelled:
            with suppress(OSError):
                await wait(task.with_options(shielded=True).step("refund", refund))
                raise
            raise LookupError("no refund") from None

    async def middle(task: Any, wait: Any) -> None:
        await wait(task.step("middle", form(order), task))

    async def handle(task: Any, wait: Any) -> None:
        await wait(task.with_options(retries=5, backoff=0.01).step("order", form([order, middle][depth - 1]), task))

    with working(client, form(handle), cancel_grace=600):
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
                await wait(task.with_options(shielded=True).step(name, books[task.id].append, name))
            raise

    async def handle(task: Any, wait: Any) -> None:
        await (wait(task.step("order", form(order), task)) if task.body["is_nested"] else order(task, wait))

    # It recovers, uses up its attempts, or would next be tried too late.
    ways = [(2, 0, False), (2, 0, True), (99, 0, False), (99, 600_000, False), (99, 600_000, True)]
    with working(client, form(handle), cancel_grace=120):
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


@pytest.mark.parametrize("broken", ["code", "refund"])
def test_a_retry_continues_the_compensation(client: Client, broken: str) -> None:
    faults, refunds = set[str](), list[int]()

    def handle(task: Task) -> None:
        if "code" in faults:
            raise synod.FatalError("a bad deployment")
        try:
            task.receive("delivered")
        except synod.TaskCancelled:
            task.with_options(retries=0, shielded=True).step("refund", lambda: fail() if faults else refunds.append(1))

    with working(client, handle, **SAGA):
        happens(client, "suspended", task := client.queue.push("work").task)
        faults.add(broken)
        client.queue.cancel(task)
        assert ended(client, task).state == "dead"
        faults.clear()
        client.queue.retry(task)
        assert (ended(client, task).state, refunds) == ("cancelled", [1])


def test_a_command_cannot_be_approved_after_its_task_has_compensated(client: Client) -> None:
    def handle(task: Task) -> None:
        try:
            task.step("put", lambda: task.client.with_options(key=task.step_key).kv.put("prod", 1).index)
        except synod.Refusal:
            task.with_options(shielded=True).step("refund", int)
            raise

    client.fleet.protect("kv.put")
    with working(client, handle, **SAGA):
        assert ended(client, client.queue.push("work").task).state == "dead"
    with pytest.raises(synod.ConflictError, match="has failed and compensated"):
        client.queue.answer(next(client.events(after="0", event="queue.parked")).data["task"], "yes")


@both
def test_no_step_begins_after_a_cancel_that_meets_the_end_of_a_budget(client: Client, form: Form) -> None:
    books: list[str] = []

    async def order(task: Any, wait: Any) -> None:
        await wait(task.step("draft", lambda: client.queue.cancel(task.id) and task.used(calls=1)))
        try:
            await wait(task.step("submit", books.append, "submit"))
        except synod.TaskCancelled:
            await wait(task.with_options(shielded=True).step("refund", books.append, "refund"))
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
            await wait(task.with_options(shielded=True).step("refund", books.append, "refund"))
            raise

    with working(client, form(order), **SAGA):
        ends = [ended(client, task) for task in [client.queue.push("work", exclusive="room").task for _ in range(2)]]
    assert ([(end.state, end.attempts) for end in ends], books) == ([("dead", 1)] * 2, ["refund"] * 2)
    assert "the timeout of a wait stays" in str(client.queue.why(ends[0].task).because)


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
            await wait(task.with_options(shielded=True).step("refund", books.append, "refund"))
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
            await wait(task.with_options(shielded=True).step("refund", books.append, "refund"))

    task = client.queue.push("work", budget=1.5).task
    with working(client, form(order), **SAGA):
        question = next(iter(client.events(after="0", event="queue.parked"))).data["task"]
        assert books == []
        client.queue.answer(question, answer)
        assert (ended(client, task).state, books) == ("done", ["refund"])


@pytest.mark.parametrize("case", ["step", "function", "child"])
def test_work_that_the_function_does_not_wait_for_is_reported(client: Client, case: str) -> None:
    begun = list[Any]()

    async def handle(task: synod.AsyncTask) -> None:
        async def refund() -> None:
            await task.with_options(shielded=True).step("refund", asyncio.Event().wait)

        if case == "child":
            await task.spawn("others", name="refund")
        else:
            begun.append(
                asyncio.ensure_future(
                    refund() if case == "function" else task.with_options(shielded=True).step("refund", int)
                )
            )

    with working(client, handle):
        end = ended(client, task := client.queue.push("work").task)
    assert end.state == "dead"
    assert "the function has returned without" in " ".join(client.queue.why(task).because)


def test_a_step_on_a_thread_of_a_pool_knows_its_task(client: Client) -> None:
    def handle(task: Task) -> list[bool]:
        def step(item: int) -> bool:
            return task.step(f"debit {item}", lambda: synod.current_task().step_key == task.step_key)

        with ThreadPoolExecutor() as pool:
            return list(pool.map(step, range(3)))

    with working(client, handle):
        assert ended(client, client.queue.push("work").task).result == [True] * 3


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
        assert (shown.state, "is final" in str(reasons)) == ("dead", True)
        return
    refunded = [depth] if call == "shielded" else range(depth + 1)
    assert (shown.state, sorted(level for level in books if "refund" in books[level])) == ("cancelled", [*refunded])
    assert all(entries.count("refund") <= 1 for entries in books.values())


def test_a_saga_that_loses_a_race_during_a_wait_is_undone(client: Client) -> None:
    books = list[str]()

    async def order(task: Any) -> None:
        async with task.saga() as saga:
            saga.undo("refund", books.append, "refund")
            await task.step("debit", books.append, "debit")
            await task.receive("delivered")

    async def handle(task: Any) -> None:
        await task.first(order(task), task.receive("abort"))
        await task.step("mail", books.append, "mail")

    with working(client, handle):
        happens(client, "suspended", task := client.queue.push("work").task)
        client.queue.signal(task, "abort")
        assert (ended(client, task).state, books[0], sorted(books)) == ("done", "debit", ["debit", "mail", "refund"])


@both
def test_an_undo_from_before_a_forced_retry_runs_anew(client: Client, form: Form) -> None:
    books = list[tuple[str, str]]()

    async def order(task: Any, wait: Any) -> None:
        def effect(name: str) -> None:
            books.append((name, task.step_key))
            fail() if len(books) == 1 else None

        async with within(task.saga()) as saga:
            saga.undo("refund", effect, "refund")
            await wait(task.step("debit", effect, "debit"))
            await wait(task.receive("delivered"))

    with working(client, form(order)):
        task = client.queue.push("work").task
        assert ended(client, task).state == "dead"
        client.queue.retry(task, force=True)
        happens(client, "suspended", task)
        client.queue.cancel(task)
        assert ended(client, task).state == "cancelled"
    assert ([name for name, _ in books], len(set(books))) == (["debit", "refund"] * 2, 3)


@pytest.mark.parametrize("words", ["a replay would lose it", "a timeout would cut off"])
def test_a_saga_whose_undos_could_get_lost_stops(client: Client, words: str) -> None:
    books = list[str]()

    async def order(task: Any) -> None:
        async def item(name: str) -> None:
            saga.undo("refund", books.append, "refund")
            await task.step("debit", books.append, name)

        async with task.saga() as saga:
            await task.each("trip", ["car"], item)

    async def handle(task: Any) -> None:
        await task.with_options(timeout=600 if "timeout" in words else None).step("order", order, task)

    with working(client, handle):
        shown = ended(client, client.queue.push("work").task)
    assert (shown.state, words in shown.history[-1].reason, books) == ("dead", True, [])

"""What the judge does not generate: sagas, cancels, keys, changed code, warnings, and the code of the guide."""

import asyncio
import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from threading import Barrier, Thread
from threading import Event as Flag
from types import SimpleNamespace
from typing import Any

import pytest
from test_steps import Form, ended, happens
from workers import both, stops, working

import synod
from synod import AsyncTask, Client, Task
from synod._replay.inputs import input_of

PAGE = (Path(__file__).parents[3] / "docs/guide/durable-execution.md").read_text()


class DeclinedError(Exception):
    def __init__(self, *, code: int) -> None:
        super().__init__(f"declined with {code}")
        self.code, self.response = code, SimpleNamespace(status_code=402, text="no")


@dataclass
class Item:
    n: int


class World(list[str]):
    """The effects so far."""

    def do(self, name: str, failures: int = 0) -> str:
        self.append(name)
        if self.count(name) <= failures:
            raise DeclinedError(code=7)
        return name


@pytest.fixture
def world() -> World:
    return World()


def push(client: Client, body: Any = None, **terms: Any) -> int:
    return client.queue.push("work", body, backoff_ms=0, **terms).task


def run(client: Client, handler: Any, **options: Any) -> Any:
    with working(client, handler, **options):
        return ended(client, push(client))


def why(client: Client, task: int) -> str:
    return "\n".join(client.queue.why(task).because)


def resumed(client: Client, old: Any, new: Any, **options: Any) -> Any:
    """Run a task until it waits for `delivered`, and then to its end with another function."""
    with working(client, old, **options):
        happens(client, "suspended", task := push(client))
    client.queue.signal(task, "delivered", "ok")
    with working(client, new, **options):
        return ended(client, task)


@pytest.fixture
def page(world: World) -> dict[str, Any]:
    names: dict[str, Any] = {"synod": synod, "Declined": DeclinedError, "DAY": 0.05}
    for name in ("charge", "debit", "remind", "send", "refund", "screen", "report"):
        names[name] = lambda body, name=name: world.do(name, 9 * (name in ("charge", body)))
    exec("\n".join(re.findall(r"```python\n(.*?)```", PAGE, re.DOTALL)), names)
    return names


def test_the_order_and_the_invoice_of_the_page(client: Client, page: Any, world: World) -> None:
    assert resumed(client, page["order"].handler, page["order"].handler).result == "debit"
    assert run(client, page["invoice"].handler).state == "done"
    assert world == ["charge", "debit", *["remind"] * 3]


def test_the_batch_of_the_page_debits_each_customer_once(client: Client, page: Any) -> None:
    faults, debited = ["a", "c", "a"], list[str]()

    def screen(customer: str) -> None:
        if customer in faults:
            faults.remove(customer)
            raise OSError("busy")

    page.update(screen=screen, debit=debited.append)
    with working(client, page["bill"].handler):
        assert (ended(client, push(client, list("abcd"))).result, sorted(debited)) == ("report", list("abcd"))


def test_the_saga_of_the_page_refunds_once(client: Client, page: Any, world: World) -> None:
    with working(client, page["ship"].handler):
        task = push(client, "send")
        assert ended(client, task).state == "dead"
        client.queue.retry(task)
        assert (ended(client, task).state, world) == ("dead", ["debit", *["send"] * 3, "refund"])
        happens(client, "suspended", task := push(client))
        assert client.queue.cancel(task).compensating == [task]
        assert (ended(client, task).state, world[5:]) == ("cancelled", ["debit", "send", "refund"])
        with pytest.raises(synod.ConflictError, match="its cancel is final"):
            client.queue.retry(task)


def test_a_version_keeps_old_runs_on_their_path(client: Client, page: Any, world: World) -> None:
    async def old(task: AsyncTask) -> None:
        await task.step("debit", page["debit"], task.body)
        await task.receive("delivered")

    for first in (old, page["signup"].handler):
        assert resumed(client, first, page["signup"].handler).result == "ok"
    assert world == ["debit", "screen", "debit"]


@both
@pytest.mark.parametrize("change", [("pay", "a"), ("charge", "b")])
def test_changed_code_is_noticed(client: Client, form: Form, world: World, change: Any) -> None:
    def code(name: str, whom: str) -> Any:
        async def handle(task: Any, wait: Any) -> None:
            await wait(task.step(name, world.do, whom))
            await wait(task.receive("delivered"))

        return form(handle)

    shown = resumed(client, code("charge", "a"), code(*change))
    assert "must be deterministic" in why(client, shown.task)
    assert (shown.state, world) == ("dead", ["a"])
    # The signal was received behind a step that is not called any more.
    for state in ["dead", "done"] if change[0] == "pay" else ["done"]:
        client.queue.retry(shown.task, force=True)
        with working(client, code(*change)):
            assert (ended(client, shown.task).state, world) == (state, ["a"] * (1 + (change[0] == "pay")))


def test_the_work_for_an_input_has_a_bound_that_its_arguments_share() -> None:
    history: list[Any] = [{"role": "user", "text": f"{n} " * 500} for n in range(20_000)]
    history.append(history)
    inputs = [(history, 5), (history, 6), (history[:-2] + history[-1:], 5), (["x", *history[1:]], 5)]
    assert len({input_of(args, {}) for args in inputs}) == len(inputs)
    assert input_of(([*history[:9_000], "x", *history[9_001:]], 5), {}) == input_of(inputs[0], {})


@both
def test_a_final_failure_is_named_in_the_log(client: Client, form: Form, world: World, caplog: Any) -> None:
    async def handle(task: Any, wait: Any) -> None:
        try:
            await wait(task.step("ship", world.do, "ship", 1))
        except DeclinedError as error:
            await wait(task.step("notify", world.do, "notify"))
            raise RuntimeError("not shipped") from error

    assert (run(client, form(handle)).state, world) == ("dead", ["ship", "notify"])
    assert "the failure of `ship` is final, because `notify` followed it (rule 3)" in caplog.text


@both
def test_each_execution_gets_the_same_copy_of_an_error(client: Client, form: Form, world: World) -> None:
    seen = list[Any]()

    async def handle(task: Any, wait: Any) -> None:
        try:
            await wait(task.step("card", world.do, "card", 9))
        except DeclinedError as error:
            seen.append((str(error), error.code, error.response.status_code, hasattr(error.response, "text")))
        await wait(task.receive("delivered"))

    resumed(client, form(handle), form(handle))
    assert (seen, world) == ([("declined with 7", 7, 402, False)] * 2, ["card"])


@both
def test_retries_keep_inner_results_and_only_an_operator_renews_them(client: Client, form: Form, world: World) -> None:
    async def tool(task: Any, wait: Any) -> None:
        await wait(task.step("paid", world.do, "paid"))
        await wait(task.step("flaky", world.do, "flaky", 4))

    async def handle(task: Any, wait: Any) -> None:
        await wait(task.with_options(retries=2, backoff=0).step("tool", form(tool), task))

    with working(client, form(handle)):
        task = push(client)
        assert (ended(client, task).attempts, world) == (1, ["paid", *["flaky"] * 3])
        client.queue.retry(task)
        assert (ended(client, task).state, len(world)) == ("done", 6)
        client.queue.retry(task, from_="tool")
        assert (ended(client, task).state, world[6:]) == ("done", ["paid", "flaky"])


@pytest.mark.parametrize("how", ["option", "thread", "wait_for", "sleep"])
def test_a_timeout_stays_one(client: Client, world: World, how: str) -> None:
    over = Flag()

    async def slow() -> None:
        world.do("slow")
        await asyncio.Event().wait()

    async def handle(task: AsyncTask) -> None:
        with suppress(TimeoutError, asyncio.TimeoutError):
            if how == "wait_for":
                await asyncio.wait_for(task.step("slow", slow), 0.5)
            elif how == "sleep":
                await task.first(task.step("slow", slow), task.sleep("limit", 0.2))
            else:
                await task.with_options(timeout=0.2).step(
                    "slow", slow if how == "option" else lambda: world.do("slow") and over.wait()
                )
        await task.step("fallback", world.do, "fallback")
        await task.receive("delivered")
        await task.step("last", world.do, "last", 1)

    state = resumed(client, handle, handle).state
    over.set()
    assert (state, world) == ("done", ["slow", "fallback", "last", "last"])


def test_the_next_try_of_a_step_gets_the_timeouts_inside_of_it_again(client: Client) -> None:
    world = list[str]()

    async def slow() -> None:
        world.append("slow")
        await asyncio.Event().wait()

    def last() -> None:
        world.append("last")
        assert world.count("last") > 1

    async def handle(task: AsyncTask) -> None:
        async def order() -> None:
            try:
                await asyncio.wait_for(task.step("slow", slow), 0.5)
            except asyncio.TimeoutError:
                await task.step("fallback", world.append, "fallback")
            await task.step("last", last)

        await task.with_options(retries=1, backoff=0).step("order", order)

    state = run(client, handle).state
    assert (state, world.count("slow") <= 1, world[-3:]) == ("done", True, ["fallback", "last", "last"])


@pytest.mark.parametrize("mistake", ["lock", "timeout", "receive"])
def test_a_wait_that_cannot_work_is_reported(client: Client, mistake: str) -> None:
    async def handle(task: AsyncTask) -> None:
        if mistake == "lock":
            async with task.client.lock.hold("account"):
                await task.receive("go")
        elif mistake == "timeout":
            await asyncio.wait_for(task.receive("go"), 60)
        for _ in range(2):
            waits = map(asyncio.ensure_future, [task.receive("go"), task.sleep("nap", 0)])
            await asyncio.wait(list(waits), return_when=asyncio.FIRST_COMPLETED)

    assert mistake in run(client, handle).history[0].reason


def test_a_thread_without_a_record_takes_none_of_another(client: Client) -> None:
    def handle(task: Task) -> Any:
        if task.attempt == 1:
            task.step("same", str, "recorded")
            raise OSError("killed")
        with ThreadPoolExecutor(2) as pool:
            return list(pool.map(lambda text: task.step("same", str, text), ["new", "recorded"]))

    assert run(client, handle).result == ["new", "recorded"]


def test_threads_get_their_own_results(client: Client) -> None:
    order = [*range(5)]

    def handle(task: Task) -> bool:
        order.reverse()
        with ThreadPoolExecutor(1) as pool:
            found = list(pool.map(lambda n: task.step("same", lambda one: one.n, Item(n)), order))
        return task.receive("delivered") and found == order

    assert resumed(client, handle, handle).result is True


@both
@pytest.mark.parametrize("by", ["hold", "push"])
def test_a_key_is_held_across_waits_and_attempts(client: Client, form: Form, world: World, by: str) -> None:
    async def handle(task: Any, wait: Any) -> None:
        async with task.hold("account" if by == "hold" else f"own-{task.id}"):
            balance = await wait(task.step("read", client.kv.value, "balance", 100))
            await wait(task.sleep("clearing", 0.05))
            await wait(task.step("check", world.do, str(task.id), 1))
            await wait(task.step("write", lambda: client.kv.put("balance", balance - 10).index))

    with working(client, form(handle), concurrency=4):
        tasks = [push(client, exclusive="account" if by == "push" else None) for _ in range(4)]
        assert [ended(client, task).state for task in tasks] == ["done"] * 4
    assert client.kv.value("balance") == 60
    assert by == "hold" or world[::2] == list(map(str, tasks))


@both
def test_a_cancel_lets_the_running_step_end_and_reaches_children(client: Client, form: Form, world: World) -> None:
    meet = Barrier(2)

    async def inner(task: Any, wait: Any) -> None:
        try:
            await wait(task.step("book", lambda: [meet.wait(20), meet.wait(20)]) if task.body else task.receive("go"))
            await wait(task.step("next", world.do, "next"))
        except synod.TaskCancelled:
            await wait(task.with_options(shielded=True).step("undo", world.do, f"undo {task.body}", 1))
            await wait(task.with_options(shielded=True).sleep("settle", 0.05))
            raise

    async def handle(task: Any, wait: Any) -> None:
        if task.body:
            await wait(task.spawn("work", 0))
        await wait(task.step("tool", form(inner), task))

    with working(client, form(handle), concurrency=2, cancel_grace=60):
        task = push(client, 1)
        meet.wait(20)
        happens(client, "suspended", child := client.queue.tree(task).tasks[1].task)
        client.queue.cancel(task)
        meet.wait(20)
        assert [ended(client, one).state for one in (task, child)] == ["cancelled"] * 2
    assert sorted(world) == ["undo 0", "undo 0", "undo 1", "undo 1"]


@both
def test_a_question_times_out_and_a_stale_answer_is_refused(client: Client, form: Form) -> None:
    async def handle(task: Any, wait: Any) -> Any:
        with suppress(TimeoutError):
            await wait(task.ask("Now?", timeout=0))
        return [await wait(task.ask("word " * 900 + amount)) for amount in ("5", "5000")]

    with working(client, form(handle)):
        parked = stops(client, task := push(client))
        client.queue.answer(task, "yes", question_id=(first := next(parked).question_id))
        second = next(parked).question_id
        with pytest.raises(synod.ConflictError):
            client.queue.answer(task, "yes", question_id=first)
        client.queue.answer(task, "no", question_id=second)
        assert next(parked).result == ["yes", "no"]


@both
@pytest.mark.parametrize("restarts", [False, True])
def test_a_session_loses_no_message(
    client: Client, form: Form, restarts: bool, caplog: pytest.LogCaptureFixture
) -> None:
    got = []

    async def handle(task: Any, wait: Any) -> Any:
        await wait(task.step("reply", lambda n: got.append((n, task.step_key)), await wait(task.receive("message"))))
        return task.body or task.restart("second")

    [task] = {push(client, unique="chat", signal_name="message", signal_body=n) for n in range(3)}
    with working(client, form(handle), restart_unread=restarts):
        assert ended(client, task).result == "second"
    assert list(dict(got)) == list(range(len(set(dict(got).values())))) == list(range(2 + restarts))
    assert ("has not received" in why(client, task)) == ("has not received" in caplog.text) == (not restarts)


@both
def test_time_and_chance_are_recorded(client: Client, form: Form) -> None:
    runs = []

    async def handle(task: Any, wait: Any) -> None:
        runs.append(((await wait(task.now())).timestamp(), await wait(task.random())))
        await wait(task.receive("delivered"))

    resumed(client, form(handle), form(handle))
    assert runs == [runs[0]] * 2


def test_progress_renews_attempts_but_new_records_alone_do_not(client: Client, world: World) -> None:
    client.space.set("attempts_max", 3)
    assert run(client, lambda task: [task.step("call", world.do, str(n), 1) for n in range(8)]).state == "done"
    assert run(client, lambda task: 1 / sum(task.step("new", int) for _ in range(task.attempt))).attempts == 3


def test_workers_share_a_loop_and_stop_between_steps(client: Client, world: World) -> None:
    loops, meet = set(), Barrier(3)

    async def handle(task: AsyncTask) -> None:
        loops.add(asyncio.get_running_loop())
        await task.step("first", lambda: [meet.wait(20), meet.wait(20)])
        await task.step("second", world.do, "second")

    workers = [synod.Worker(queue, handle, client=client) for queue in "ab"]
    tasks = [client.queue.push(queue).task for queue in "ab"]
    (thread := Thread(target=synod.run, args=workers)).start()
    meet.wait(20)
    for worker in workers:
        worker.stop()
    meet.wait(20)
    thread.join()
    assert [(one.state, one.steps) for one in map(client.queue.show, tasks)] == [("ready", 1)] * 2
    assert (len(loops), world) == (1, [])


def test_as_completed_and_wait_have_one_order(client: Client) -> None:
    async def handle(task: AsyncTask) -> Any:
        async def branch(n: int) -> int:
            return await task.step("same", lambda: n) - n

        found = [await one for one in asyncio.as_completed([branch(n) for n in range(20)])]
        done, _ = await asyncio.wait(set(branches := [asyncio.ensure_future(branch(n)) for n in range(20)]))
        await task.receive("delivered")
        return [found, list(done) == branches]

    assert resumed(client, handle, handle).result == [[0] * 20, True]


def test_a_step_that_is_cancelled_for_a_failure_still_records(client: Client, world: World) -> None:
    async def handle(task: AsyncTask) -> None:
        async def pay() -> None:
            world.do("pay")
            await over.wait()

        over = asyncio.Event()
        try:
            await task.first(task.step("pay", pay), task.step("mail", world.do, "mail", 1))
        finally:
            asyncio.get_running_loop().call_soon(over.set)

    assert (run(client, handle).state, world) == ("done", ["pay", "mail"])


def test_a_question_reaches_people_while_a_step_waits_for_it(client: Client) -> None:
    async def handle(task: AsyncTask) -> Any:
        answer = asyncio.ensure_future(task.ask("Go on?"))
        return await task.step("tool", lambda: answer)

    with working(client, handle):
        happens(client, "parked", task := push(client))
        assert [one.question for one in client.queue.list(state="parked")] == ["Go on?"]
        client.queue.answer(task, "yes")
        assert ended(client, task).result == "yes"


def test_a_compensation_that_fails_is_tried_again_and_not_its_cause(client: Client, world: World) -> None:
    def handle(task: Task) -> None:
        try:
            task.step("ship", world.do, "ship", 1)
        finally:
            task.step("refund", world.do, "refund", 1)

    assert (run(client, handle).state, world) == ("dead", ["ship", "refund", "refund"])


@both
@pytest.mark.parametrize("is_plain", [True, False], ids=["plain", "step"])
def test_a_plain_finally_around_a_wait_is_reported(client: Client, world: World, form: Form, is_plain: bool) -> None:
    async def plain(task: Any, wait: Any) -> None:
        try:
            await wait(task.ask("Go on?", timeout=0.3))
        except TimeoutError:
            pass
        finally:
            world.do("release")

    async def recorded(task: Any, wait: Any) -> None:
        try:
            await wait(task.sleep("pause", 0.3))
        finally:
            await wait(task.step("release", world.do, "release"))

    done = run(client, form(plain if is_plain else recorded))
    assert (done.state, "the `finally` at test_replay.py" in why(client, done.task)) == ("done", is_plain)


@both
def test_the_finally_of_a_context_manager_is_reported(client: Client, world: World, form: Form) -> None:
    @contextmanager
    def seat() -> Any:
        try:
            yield
        finally:
            world.do("release")

    async def handler(task: Any, wait: Any) -> None:
        with seat():
            await wait(task.sleep("pause", 0.3))

    assert "the `finally` at test_replay.py" in why(client, run(client, form(handler)).task)


def test_a_signal_of_a_step_that_loses_its_race_is_reported(client: Client) -> None:
    async def handler(task: AsyncTask) -> None:
        async def pair() -> Any:
            return [await task.receive("part") for _ in range(2)]

        await task.first(task.step("pair", pair), task.sleep("limit", 1))

    task = push(client, signal_name="part")
    with working(client, handler):
        ended(client, task)
    assert "before it was withdrawn: 1 (`part` in `pair#1`)" in why(client, task)

"""Shapes of programs that must neither exceed a budget nor pay twice."""

import asyncio
import random
import threading
from collections.abc import Iterator
from concurrent.futures import Future
from contextlib import suppress
from typing import Any

import httpx
import httpx2
import openai
import pytest
from billing import Billing, account, question
from conftest import closed_port
from pydantic_ai import Agent
from test_meter import CHAT, LIBRARIES, billing, call, fields, parts, ran
from workers import working

import synod
from synod import AsyncTask, Client, Task
from synod._meter import reports
from synod.pydantic_ai import Durability

__all__ = ["billing"]


def agreeing(client: Client) -> Iterator[Any]:
    """Give each question, and then answer it with yes."""
    for event in client.events(after="0", event="queue.parked,queue.finished,queue.failed"):
        shown = client.queue.show(event.data["task"])
        if "question" in event.data:
            yield shown
            client.queue.answer(shown.task, "yes")
        elif shown.queue == "work":
            return


def on_threads(count: int) -> None:
    def quietly() -> None:
        with suppress(synod.SynodError, synod.FatalError, synod.LeaseLostError):
            call()

    for thread in [thread for _ in range(count) if not (thread := threading.Thread(target=quietly)).start()]:
        thread.join()


def inside_of_a_reservation(task: Task) -> None:
    with task.reserve(dollars=0.001):
        on_threads(20)


def after_its_own_cost(task: Task) -> None:
    with task.reserve(dollars=0.03) as hold:
        hold.used(dollars=0.03)
        call()


def with_reports(task: Task) -> None:
    for _ in range(20):
        call()
        task.used(dollars=0.009)


@pytest.mark.parametrize(
    ("work", "calls"),
    [(lambda _: on_threads(20), 5), (inside_of_a_reservation, 5), (with_reports, 2), (after_its_own_cost, 0)],
)
def test_the_budget_holds(client: Client, billing: Billing, work: Any, calls: int) -> None:
    synod.meter()
    with working(client, lambda task: task.step("all", work, task)):
        task = client.queue.push("work", budget=0.03, unattended=True).task
        assert (client.queue.await_(task, wait_ms=60_000).state, len(billing.bill)) == ("cancelled", calls)


def test_a_report_after_a_step_stops_the_next_one_and_counts_once(client: Client) -> None:
    made = []

    async def handler(task: AsyncTask) -> None:
        for n in range(5):
            await task.step("search", made.append, n)
            task.used(dollars=0.01)
            if n in (0, 4):
                await task.ask("Go on?")

    with working(client, handler):
        task = client.queue.push("work", budget=0.03).task
        assert [list(made) for asked in agreeing(client) if asked.matter] == [[0, 1, 2]]
        assert client.queue.await_(task, wait_ms=60_000).state == "done"
    assert (len(made), account(client, "task", task).total.dollars) == (5, 0.05)


def test_a_customer_without_money_takes_no_slot(client: Client, billing: Billing) -> None:
    synod.meter()
    client.fleet.budget("account", "ada", cost="$0.01")
    with working(client, lambda _: [call().text for _ in range(3)]):
        first, second = (client.queue.push("work", account=name).task for name in ("ada", "bob"))
        assert client.queue.await_(second, wait_ms=60_000).state == "done"
        client.queue.answer(question(client).task, "yes")
        for task in first, client.queue.push("work").task:
            assert client.queue.await_(task, wait_ms=60_000).state == "done"
    assert len(billing.bill) == 9


@pytest.mark.parametrize("is_async", [False, True])
def test_waiting_for_a_hold_does_not_count_for_a_timeout(client: Client, billing: Billing, is_async: bool) -> None:
    client.queue.limit("shop", key=True, requests=1, per_ms=4_000)

    def search(task: Task) -> None:
        with task.reserve(calls=1), task.reserve(calls=1):
            pass

    def handler(task: Task) -> Any:
        return task.with_options(timeout=3).step("search", search, task)

    async def awaiting(task: Any) -> None:
        await handler(task)

    assert ran(client, awaiting if is_async else handler, rate_key="shop", timeout_ms=4_000).total.calls == 2


def test_a_loop_that_outlives_its_task_gets_an_error(client: Client, billing: Billing) -> None:
    synod.meter()
    has_ended, got = threading.Event(), Future[Exception]()

    def loop() -> None:
        has_ended.wait()
        with pytest.raises(synod.FatalError) as raised:
            call()
        got.set_result(raised.value)

    ran(client, lambda _: (call().text, threading.Thread(target=loop).start()))
    has_ended.set()
    assert ("whose task has ended" in str(got.result(60)), len(billing.bill)) == (True, 1)


def test_a_call_before_the_first_agent_is_unknown_once_and_then_metered(client: Client, billing: Billing) -> None:
    agent, reports._reporting["work"] = Agent("openai-chat:gpt-4o", name="a", capabilities=[Durability()]), False

    async def handler(_: AsyncTask) -> None:
        await asyncio.to_thread(call)
        await agent.run("JOB<a 0>")

    first, second = ran(client, handler), ran(client, handler)
    assert (first.unpriced, second.unpriced, second.total.cost) == (1, None, billing.paid() // 2)


def test_a_missing_report_leaves_the_cost_unknown(client: Client, billing: Billing) -> None:
    agent, reports._reporting["work"] = Agent("openai-chat:mine", name="a", capabilities=[Durability()]), True
    assert ran(client, lambda _: agent.run_sync("JOB<a 0>").output).unpriced == 1


def test_a_recorded_stream_that_is_left_early_is_paid_once(client: Client, billing: Billing) -> None:
    synod.meter(replay=True)

    async def handler(task: AsyncTask) -> None:
        await anext(left := parts("blocking httpx", billing.url + CHAT, fields("stall", stream=True)))
        await left.aclose()
        billing.goes_on.set()
        await task.ask("Go on?")

    with working(client, handler):
        task = client.queue.push("work", budget=1).task
        assert (len(list(agreeing(client))), client.queue.show(task).state) == (1, "done")
    assert (account(client, "task", task).estimated, len(billing.bill)) == (None, 1)


@pytest.mark.parametrize("inside", [lambda _: call(), lambda task: task.used(dollars=0.1)])
def test_work_inside_of_a_reservation_is_part_of_its_estimate(client: Client, billing: Billing, inside: Any) -> None:
    synod.meter()

    def handler(task: Task) -> None:
        with task.reserve(dollars=0.1):
            inside(task)

    assert ran(client, handler).total.dollars == 0.1


def test_an_approval_is_not_taken_for_another_reply(client: Client, billing: Billing) -> None:
    synod.meter(replay=True)
    with working(client, lambda task: (call(str(task.fence)).text, task.ask("Send it?"))):
        task = client.queue.push("work").task
        client.queue.answer(question(client).task, "yes")
        assert "is about another reply" in client.queue.await_(task, wait_ms=60_000).reason


async def fetched(library: str, url: str, words: str) -> bytes:
    return b"".join([part async for part in parts(library, url + CHAT, fields(words))])


@pytest.mark.parametrize("library", LIBRARIES)
def test_a_replay_gets_each_failure_again(client: Client, billing: Billing, library: str) -> None:
    synod.meter(replay=True)
    closed = closed_port()
    urls, got = [f"http://127.0.0.1:{closed.getsockname()[1]}", billing.url], []

    async def handler(task: AsyncTask) -> None:
        with pytest.raises((OSError, httpx.ConnectError, httpx2.ConnectError)):
            await fetched(library, urls.pop(0), "first")
        got.append([await fetched(library, billing.url, words) for words in ("flaky", "flaky", "fallback")])
        assert task.attempt > 1

    with closed:
        ran(client, handler, attempts_max=2)
    assert (got[0], b"error" in got[1][1], len(billing.bill)) == (got[1], True, 1)


def test_a_replay_lets_the_same_call_lose_a_race(client: Client, billing: Billing) -> None:
    synod.meter(replay=True)
    has_come = threading.Event()
    billing.working = lambda: has_come.is_set() or has_come.set() or billing.goes_on.wait()

    async def handler(task: AsyncTask) -> None:
        slow = asyncio.ensure_future(fetched("httpx", billing.url, "slow"))
        await asyncio.to_thread(has_come.wait)
        await fetched("httpx", billing.url, "fast")
        slow.cancel()
        await asyncio.wait([slow])
        await fetched("httpx", billing.url, "next")
        assert task.attempt > 1

    booked = ran(client, handler, attempts_max=2)
    assert (len(billing.bill), booked.estimated.tokens < 2_000) == (3, True)


def test_a_failure_that_ends_the_attempt_is_not_replayed(client: Client, billing: Billing) -> None:
    synod.meter(replay=True)

    def handler(_: Task) -> None:
        openai.OpenAI(max_retries=1).chat.completions.create(**fields("flaky"))

    ran(client, handler, attempts_max=2)
    assert len(billing.bill) == 1


def test_the_cost_of_a_step_counts_while_it_runs_and_once(client: Client) -> None:
    def search(task: Task) -> None:
        task.used(dollars=0.25)
        next(iter(client.events(after="0", event="fleet.spent")))
        task.used(dollars=0.5)

    assert ran(client, lambda task: task.step("search", search, task)).total.dollars == 0.75


@pytest.mark.parametrize("seed", range(4))
def test_parallel_branches_get_the_same_outcomes_in_a_replay(client: Client, billing: Billing, seed: int) -> None:
    synod.meter(replay=True)
    turns, effects, runs = random.Random(seed).sample(range(6), 6), [], []
    may_end = [threading.Event() for _ in range(7)]
    may_end[0].set()

    @synod.step
    async def look(branch: int) -> None:
        await asyncio.to_thread(may_end[turns[branch]].wait)

    @synod.step
    async def mail(branch: int, ticket: str) -> None:
        effects.append((branch, ticket))
        may_end[turns[branch] + 1].set()

    async def branch(n: int) -> None:
        await look(n)
        runs.append(n)
        await mail(n, (await fetched("httpx", billing.url, "the same prompt")).decode())

    async def handler(task: AsyncTask) -> None:
        await asyncio.gather(*map(branch, range(6)))
        assert task.attempt > 1

    ran(client, handler, attempts_max=2)
    assert (runs[:6], len(effects), len(billing.bill)) == (runs[6:], 6, 6)


def test_a_tool_that_has_timed_out_does_not_run_again(client: Client, billing: Billing) -> None:
    synod.meter(replay=True)
    begun = []

    @synod.step
    async def hang() -> None:
        begun.append(1)
        await asyncio.Future()

    async def handler(task: AsyncTask) -> None:
        with pytest.raises(asyncio.TimeoutError):
            await asyncio.wait_for(hang(), 0.01)
        await task.ask("Go on?")

    with working(client, handler):
        task = client.queue.push("work").task
        assert (len(list(agreeing(client))), client.queue.show(task).state, begun) == (1, "done", [1])


@pytest.mark.parametrize("library", LIBRARIES)
def test_a_stream_breaks_off_again_before_its_fallback(client: Client, billing: Billing, library: str) -> None:
    synod.meter(replay=True)
    errors = []

    async def handler(task: AsyncTask) -> None:
        try:
            _ = [part async for part in parts(library, billing.url + CHAT, fields("cut", stream=True))]
        except Exception as error:
            errors.append(type(error))
            call()
        assert task.attempt > 1

    ran(client, handler, attempts_max=2)
    assert (errors[:1], len(billing.bill)) == (errors[1:], 2)


@pytest.mark.parametrize(
    ("more", "least"), [({}, 0.32), ({"system": "tea" * 80_000, "cache_control": {"ttl": "1h"}}, 0.72)]
)
def test_a_call_holds_and_after_a_timeout_counts_all_that_it_may_cost(
    client: Client, billing: Billing, more: Any, least: float
) -> None:
    synod.meter()
    held = Future[float]()

    async def handler(task: AsyncTask) -> None:
        billing.working = lambda: (
            held.set_result(account(client, "task", task.id).held.dollars),
            billing.goes_on.wait(),
        )
        slow = asyncio.ensure_future(anext(parts("httpx", billing.url + CHAT, fields(max_tokens=32_000, **more))))
        await asyncio.wrap_future(held)
        slow.cancel()
        await asyncio.wait([slow])

    assert (ran(client, handler).estimated.tokens > 32_000, held.result() >= least) == (True, True)

"""A saga runs out of money in each place that a paid call can have. Its handler gets the cancel, and nothing else."""

import asyncio
import contextvars
import itertools
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, nullcontext, suppress
from typing import Any

import openai
import pytest
from billing import Billing, question
from test_meter import billing, call, fields
from test_outcomes import replaying
from test_sagas import SAGA, fail
from test_steps import Form, ended, happens
from workers import both, working

import synod
from synod import Client, Task

__all__ = ["billing", "replaying"]

SHAPES = ["bare", "step", "steps", "reserved", "caught", "wrapped", "nested"]
ONE_CALL = 0.0001


def starved(client: Client, end: str = "unattended") -> int:
    own = client.queue.push("work", budget=ONE_CALL, unattended=end == "unattended").task
    if end == "cancel":
        question(client)
        client.queue.cancel(own)
    return own


@both
@pytest.mark.parametrize("replay", [False, True])
@pytest.mark.parametrize("end", ["unattended", "cancel"])
@pytest.mark.parametrize("shape", SHAPES)
@pytest.mark.parametrize("after_failure", [False, True])
def test_it_compensates(
    client: Client, billing: Billing, form: Form, replay: bool, end: str, shape: str, after_failure: bool
) -> None:
    synod.meter(replay=replay)
    books, model = list[str](), openai.OpenAI()

    def think(task: Task, *seeds: int) -> None:
        try:
            for seed in seeds:
                with task.reserve(dollars=ONE_CALL) if shape == "reserved" else nullcontext():
                    model.chat.completions.create(**fields(seed=seed))
        except Exception as error:
            if shape != "caught":
                raise RuntimeError("the agent has failed") if shape == "wrapped" else error from None

    async def order(task: Any, wait: Any) -> None:
        with suppress(Exception):
            await wait(task.step("card", fail if after_failure else int))
        await wait(task.step("charge", books.append, "charge"))
        try:
            if shape == "bare":
                think(task, 1, 2)
            elif shape == "nested":
                await wait(task.step("team", form(lambda own, wait: wait(own.step("agent", think, own, 1, 2))), task))
            else:
                for seeds in [(1,), (2,)] if shape == "steps" else [(1, 2)]:
                    await wait(task.step("agent", lambda *seeds: think(task, *seeds), *seeds))
            await wait(task.step("ship", books.append, "ship"))
        except synod.TaskCancelled:
            await wait(task.with_options(shielded=True).step("refund", books.append, "refund"))
            raise

    with working(client, form(order), **SAGA):
        own = starved(client, end)
        state = ended(client, own).state
    assert (state, books, len(billing.bill)) == ("cancelled", ["charge", "refund"], 1), client.queue.why(own).because


@pytest.mark.parametrize(("replay", "shape"), list(itertools.product([False, True], ["bare", "steps", "blocked loop"])))
def test_parallel_calls_compensate_once(client: Client, billing: Billing, replay: bool, shape: str) -> None:
    synod.meter(replay=replay)
    books: list[str] = []

    async def think(seed: int) -> None:
        async with openai.AsyncOpenAI() as model:
            await model.chat.completions.create(**fields(seed=seed))

    async def order(task: Any) -> None:
        try:
            with ThreadPoolExecutor() as pool:
                for n in range(2 * (shape == "blocked loop")):
                    pool.submit(contextvars.copy_context().run, asyncio.run, think(n)).result()
            await asyncio.gather(*(task.step("think", think, n) if shape == "steps" else think(n) for n in range(4)))
        except synod.TaskCancelled:
            await task.with_options(shielded=True).step("refund", books.append, "refund")
            raise

    with working(client, order, **SAGA):
        assert (ended(client, starved(client)).state, books, len(billing.bill)) == ("cancelled", ["refund"], 1)


@pytest.mark.parametrize("place", ["before", "in the compensation", "shielded", "shielded tool", "nothing to undo"])
def test_what_cannot_end_without_money_goes_on_with_more(client: Client, place: str) -> None:
    synod.meter(replay=False)
    books, model = list[str](), openai.OpenAI()

    def think(times: int) -> None:
        for seed in range(times):
            model.chat.completions.create(**fields(seed=seed))

    def order(task: Task) -> None:
        if place == "before":
            with task.reserve(dollars=ONE_CALL / 2):
                pass
            task.step("charge", int)
        try:
            if place == "before":
                task.step("plan", think, 1)
                task.receive("go")
            agent = synod.step(think) if place == "shielded tool" else think
            task.with_options(shielded="shielded" in place).step("agent", agent, 2)
            task.step("ship", books.append, "ship")
        except synod.TaskCancelled:
            if place != "nothing to undo":
                task.with_options(shielded=True).step(
                    "refund", lambda: think(place == "in the compensation") or books.append("refund")
                )
            raise

    with working(client, order, **SAGA):
        own = client.queue.push("work", budget=ONE_CALL, unattended=place != "before").task
        if place == "before":
            happens(client, "suspended", own)
            client.queue.cancel(own)
        assert (ended(client, own).state, books) == ("cancelled" if place == "nothing to undo" else "dead", [])
        client.fleet.budget("task", str(own), cost=1_000_000)
        client.queue.retry(own)
        expected = ("done", ["ship"]) if place == "nothing to undo" else ("cancelled", ["refund"])
        assert (ended(client, own).state, books) == expected, client.queue.why(own).because


@both
@pytest.mark.parametrize("end", ["cancel", "budget"])
def test_a_call_gets_the_cancel_after_the_children(client: Client, billing: Billing, form: Form, end: str) -> None:
    synod.meter(replay=True)
    books, model = list[str](), openai.OpenAI()

    async def order(task: Any, wait: Any) -> None:
        try:
            if task.body:
                await wait(task.step("report", lambda: client.queue.signal(task.body, "booked").index))
                await wait(task.receive("arrived"))
            await wait(task.spawn("work", task.id))
            await wait(task.receive("booked"))
            billing.working = lambda: end == "cancel" and client.queue.cancel(task.id)
            for seed in range(3):
                model.chat.completions.create(**fields(seed=seed))
        except synod.TaskCancelled:
            await wait(task.with_options(shielded=True).step("undo", books.append, "child" if task.body else "parent"))
            raise

    with working(client, form(order), **SAGA):
        own = starved(client) if end == "budget" else client.queue.push("work").task
        assert (ended(client, own).state, books, len(billing.bill)) == ("cancelled", ["child", "parent"], 1)


@both
@pytest.mark.parametrize("shielded", [False, True])
@pytest.mark.parametrize("is_settled", [False, True])
@pytest.mark.parametrize("unattended", [False, True])
def test_an_interrupted_step_is_undone_although_its_repeat_gets_no_money(
    client: Client, form: Form, shielded: bool, is_settled: bool, unattended: bool
) -> None:
    synod.meter(replay=True)
    books: list[str] = []

    async def order(task: Any, wait: Any) -> None:
        def book() -> None:
            with ExitStack() as block:
                block.enter_context(task.reserve(dollars=0.1))
                books.append("book")
                if is_settled:
                    block.close()
                if len(books) == 1:  # The step gets no record, as if its worker had died.
                    if not unattended:
                        client.queue.cancel(task.id)
                    task._client.queue.release(task.id, task.fence)

        undo = ["refund"]
        await wait(task.step("plan", lambda: call().text))
        await wait(task.step("charge", lambda: task.used(dollars=0.2)))
        try:
            await wait(task.with_options(shielded=shielded).step("book", book))
            undo.append("unbook")
            await wait(task.receive("visited"))
        except Exception:
            await wait(task.with_options(shielded=True).step("undo", books.extend, undo))
            raise

    with working(client, form(order), **SAGA):
        own = client.queue.push("work", budget=0.25, unattended=unattended).task
        assert ((shown := ended(client, own)).state, books) == ("dead", ["book"])
        assert "`book` may have had its effect" in shown.history[-1].reason
        client.fleet.budget("task", str(own), cost="$1")
        client.queue.retry(own)
        assert (ended(client, own).state, books) == ("cancelled", ["book", "book", "refund", "unbook"])


@pytest.mark.parametrize("has_called", [False, True])
def test_a_step_that_has_reserved_nothing_gets_the_cancel_after_an_interruption(
    client: Client, has_called: bool
) -> None:
    synod.meter(replay=False)
    books, model = list[str](), openai.OpenAI()

    def order(task: Task) -> None:
        def book() -> None:
            if has_called:
                model.chat.completions.create(**fields())
            if not books:
                books.append("begun")
                client.queue.cancel(task.id)
                client.fleet.budget("task", str(task.id), cost="$0.10")
                task._client.queue.release(task.id, task.fence)
            with task.reserve(dollars=0.1):
                books.append("book")

        task.step("charge", lambda: task.used(dollars=0.2))
        try:
            task.step("book", book)
        except synod.TaskCancelled:
            task.with_options(shielded=True).step("refund", books.append, "refund")
            raise

    with working(client, order, **SAGA):
        own = client.queue.push("work", budget=1).task
        assert (ended(client, own).state, books) == ("cancelled", ["begun", "refund"])
    assert ("`book` may have had its effect" in str(client.queue.why(own).because)) == has_called

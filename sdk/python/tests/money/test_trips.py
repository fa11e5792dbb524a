"""A saga that calls a model without an adapter. However it ends, it undoes its booking and spends no more."""

import itertools
from contextlib import suppress
from typing import Any

import openai
import pytest
from billing import Billing, question
from test_meter import billing, call, fields
from test_outcomes import replaying
from test_sagas import SAGA, fail
from test_steps import Form, ended
from workers import both, working

import synod
from synod import Client, Task

__all__ = ["billing", "replaying"]

ROUNDS = 40


@both
@pytest.mark.parametrize("end", ["cancel", "budget", "cancel at the question"])
@pytest.mark.parametrize("shape", ["bare", "nested", "steps", "tools", "caught"])
def test_a_cancel_reaches_the_handler(client: Client, billing: Billing, form: Form, end: str, shape: str) -> None:
    books: list[str] = []
    model, tool = openai.OpenAI(), synod.step(lambda n: n)

    def think(n: int) -> None:
        if n == 2 and end == "cancel":
            client.queue.cancel(own)
        model.chat.completions.create(**fields(seed=n))

    def agent() -> None:
        for n in range(ROUNDS):
            with suppress(*[Exception] * (shape == "caught")):
                think(n)
            if shape == "tools":
                tool(n)
        think(ROUNDS)

    async def trip(task: Any, wait: Any) -> None:
        await wait(task.step("book", books.append, "book"))
        try:
            if shape == "steps":
                for n in range(ROUNDS):
                    await wait(task.step("think", think, n))
            elif shape == "nested":
                await wait(task.step("agent", agent))
            else:
                agent()
        except synod.TaskCancelled:
            await wait(task.with_options(shielded=True).step("undo", books.append, "undo"))
            raise

    own = client.queue.push("work", budget=100 if end == "cancel" else 0.0001, unattended=end == "budget").task
    with working(client, form(trip), **SAGA):
        if end == "cancel at the question":
            question(client)
            client.queue.cancel(own)
        assert (ended(client, own).state, books) == ("cancelled", ["book", "undo"]), client.queue.why(own).because
    assert len(billing.bill) == (3 if end == "cancel" else 1)


@pytest.mark.parametrize("trouble", ["stream", "tool", "rate limit", "nested rate limit"])
def test_it_does_not_go_on_after_it_has_compensated(client: Client, trouble: str) -> None:
    books, tries = list[str](), itertools.count()

    def limited() -> None:
        if not next(tries):
            raise synod.RateLimitedError(0.01)

    def trip(task: Task) -> None:
        try:
            if trouble == "stream":
                call("cut cleanly", stream=True)
            elif trouble == "tool":
                synod.step(lambda: next(tries) or fail())()
            else:
                task.step("hotel", limited)
            task.step("pay", books.append, "pay")
        except Exception:
            task.with_options(shielded=True).step("undo", books.append, "undo")
            raise

    with working(client, lambda task: task.step("trip", trip, task) if "nested" in trouble else trip(task), **SAGA):
        assert (ended(client, client.queue.push("work", backoff_ms=0).task).state, books) == ("dead", ["undo"])


def test_changed_code_is_noticed_behind_a_model(client: Client) -> None:
    books: list[str] = []

    def trip(task: Task) -> None:
        synod.step(lambda: call().text)()
        task.step(f"pay {len(books)}", books.append, "pay")
        fail()

    with working(client, trip, **SAGA):
        assert (ended(client, client.queue.push("work", backoff_ms=0).task).state, books) == ("dead", ["pay"])

"""An agent without an adapter, in a step of a saga. The provider's bill and the books judge each series of failures."""

import itertools
import json
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext, suppress
from threading import Event
from typing import Any

import pytest
from billing import Billing
from test_meter import billing, call
from test_outcomes import approved, replaying
from test_steps import Form, ended
from workers import both, working

import synod
from synod import Client

__all__ = ["billing", "replaying"]


def asks_for_order(tag: str) -> str:
    """Return an argument that is another one in each answer."""
    return call(messages=f"JOB<{tag} 1>").json()["id"]


@both
@pytest.mark.parametrize(("backoff", "name"), [(0, "order"), (0.05, "order"), (0, "renamed")])
def test_a_try_asks_again_only_for_an_answer_that_it_could_not_use(
    client: Client, billing: Billing, form: Form, backoff: float, name: str
) -> None:
    books, faults, drafts = list[str](), list[str](), list[str]()

    def meets(fault: str) -> bool:
        return faults[:1] == [fault] and bool(faults.pop(0))

    def order(item: str, is_paid: bool) -> None:
        if is_paid and meets("tool"):
            raise synod.OutageError("down")
        books.append(item)

    order.__name__ = name

    def agent() -> str:
        for tag in "ab":
            with suppress(Exception) if name == "order" else nullcontext():
                synod.step(order)(asks_for_order(tag), tag == "b")
        draft = call().text
        if meets("outage"):
            raise synod.OutageError("down")
        if meets("check"):
            drafts.append(draft)
        assert draft not in drafts
        return draft

    async def handler(task: Any, wait: Any) -> None:
        await wait(task.with_options(retries=3, backoff=backoff).step("agent", agent))

    with working(client, form(handler)):
        for plan in itertools.product(["tool", "outage", "check"], *[["outage", "check"]] * 2):
            faults[:], books[:], paid = plan, [], len(billing.bill)
            task = client.queue.push("work", attempts_max=1).task
            assert (ended(client, task).state, faults) == ("done", []), plan
            assert (len(books), len(billing.bill) - paid) == (2, 3 + plan.count("check")), plan
            assert not client.queue.steps(task, all=True).warnings


@both
@pytest.mark.parametrize("depth", [0, 1])
@pytest.mark.parametrize("error", [synod.FatalError, synod.OutageError])
def test_the_error_of_a_tool_reaches_the_saga(
    client: Client, billing: Billing, form: Form, depth: int, error: type[Exception]
) -> None:
    tries = []

    @synod.step
    def order(depth: int) -> None:
        if depth:
            return agent(depth - 1)
        tries.append(synod.current_task().step_key)
        raise error("sold out")

    def agent(depth: int) -> None:
        for tag in "ab":
            with suppress(Exception):
                asks_for_order(tag)
                order(depth)

    async def handler(task: Any, wait: Any) -> None:
        with pytest.raises(error, match="sold out"):
            await wait(task.with_options(retries=1, backoff=0).step("agent", agent, depth))
        await wait(task.ask("Refund?"))

    assert (approved(client, form(handler)).state, len(billing.bill)) == ("done", 1 + depth)
    assert tries == tries[:1] * (1 if error is synod.FatalError else 2)


def test_a_saga_without_a_step_around_its_agent_is_told_to_add_one(client: Client) -> None:
    @synod.step
    def order(_: str) -> None:
        raise synod.FatalError("sold out")

    with working(client, lambda _: order(asks_for_order("a")), cancel_grace=600):
        assert ended(client, task := client.queue.push("work").task).state == "dead"
    assert "put the agent into `task.step`" in str(client.queue.why(task).because)


LATER = {
    "child": lambda task: task.spawn("others", name="late"),
    "question": lambda task: task.ask("late"),
    "signal": lambda task: task.receive("late", timeout=0),
    "key": lambda task: task.hold("late").__aenter__() if task._run.is_ordered else task.hold("late").__enter__(),
}


@both
@pytest.mark.parametrize("later", ["step", *LATER])
def test_the_caught_error_of_a_tool_lets_its_sibling_end_and_no_call_begin(
    client: Client, form: Form, later: str
) -> None:
    books, begun, failed, pool = list[str](), Event(), Event(), ThreadPoolExecutor()

    @synod.step
    def order(item: str) -> None:
        if item == "tea":
            begun.wait(60)
            raise synod.FatalError("sold out")
        begun.set()
        failed.wait(60)
        for _ in range(50):
            client.queue.list()
        books.append(item)

    async def agent(task: Any, wait: Any) -> None:
        asks_for_order("a")
        pool.submit(order, "cake")
        with suppress(Exception):
            order("tea")
        failed.set()
        await wait(LATER[later](task) if later in LATER else task.step("late", books.append, "late"))

    async def handler(task: Any, wait: Any) -> list[str]:
        with pytest.raises(synod.FatalError, match="sold out"):
            await wait(task.step("agent", form(agent), task))
        await wait(task.with_options(shielded=True).step("undo", books.append, "undo"))
        return [one.name for one in client.queue.steps(task.id, all=True).steps if one.name == "late"]

    with pool:
        assert (approved(client, form(handler)).result, books) == ([], ["cake", "undo"])


def test_a_tool_with_long_arguments_is_known_by_its_name(client: Client) -> None:
    @synod.step
    def order(note: str) -> None:
        raise synod.FatalError(f"no room for {len(note)} letters")

    def handler(_: Any) -> None:
        asks_for_order("a")
        with suppress(Exception):
            order("a" * 300_000)

    assert approved(client, handler).state == "dead"


def test_a_tool_with_another_name_is_known_by_its_arguments(client: Client) -> None:
    @synod.step
    def renamed(**_: Any) -> None:
        raise synod.FatalError("sold out")

    def handler(_: Any) -> None:
        asked = call(messages="JOB<a 1>").json()["choices"][0]["message"]["tool_calls"][0]["function"]
        with suppress(Exception):
            renamed(**json.loads(asked["arguments"]))

    assert approved(client, handler).state == "dead"

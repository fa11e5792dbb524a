"""Generated nodes: nothing repeats a call that has read its key."""

import uuid
from collections import Counter, defaultdict
from dataclasses import dataclass, field
from random import Random
from typing import Any

import pytest
import tenacity
from langchain_core.runnables import RunnableLambda
from langchain_core.tools import tool
from langgraph.types import interrupt
from test_langchain import agent
from test_node_retries import POLICY, Bank, handler, single
from test_nodes import SEEDS, answered, warnings
from test_places import State
from test_subgraphs import GO, said
from workers import stops, working

from synod import Client, ConflictError, current_task

PAYMENTS = ["step", "nested", "tool", "step in tool", "subgraph", "agent"]
THRICE = tenacity.retry(stop=tenacity.stop_after_attempt(3))


@dataclass
class Program:
    """One node. Each operation has a number and a kind, and each error is raised twice."""

    operations: list[tuple[int, str]]
    keys: defaultdict[int, set[str]] = field(default_factory=lambda: defaultdict(set))
    counts: Counter[int] = field(default_factory=Counter)

    async def operate(self, number: int, kind: str) -> None:
        def pay() -> None:
            """Pay."""
            self.keys[number].add(current_task().step_key)

        def outer() -> None:
            """Pay in a step."""
            current_task().step("pay", pay)

        self.counts[number] += kind != "poll"
        if kind in ("step", "nested"):
            await current_task().step(f"pay {number}", pay if kind == "step" else outer)
        elif kind == "subgraph":
            await single(lambda _: outer()).ainvoke({"texts": []})
        elif kind == "agent":
            await agent(Counter(), ["pay"], tools=[pay]).ainvoke(GO)
        elif "tool" in kind:
            await tool(f"pay{number}")(pay if kind == "tool" else outer).ainvoke({})
        elif kind == "ask":
            await current_task().ask(f"Pass {number}?")
        elif kind == "poll":
            if await current_task().step(f"poll {number}", self.poll, number) == 1:
                raise LookupError
        elif self.counts[number] <= 2:
            try:
                raise LookupError
            except LookupError:
                await current_task().step("notify", int) if kind == "notified error" else None
                raise

    def poll(self, number: int) -> int:
        self.counts[number] += 1
        return self.counts[number]

    async def node(self, _: State) -> State:
        for one in self.operations:
            await self.operate(*one)
        return {"texts": ["done"]}


@pytest.mark.parametrize("seed", sorted({*SEEDS, 33, 87}))  # In these two, `with_retry` is around a resumed graph.
def test_no_retry_pays_twice(client: Client, seed: int) -> None:
    random = Random(seed)
    kinds = [*random.choices([*PAYMENTS, "ask"], k=random.randint(0, 3)), *random.choices(PAYMENTS)]
    kinds.insert(random.randint(0, len(kinds)), error := random.choice(["poll", "error", "notified error"]))
    program = Program(list(enumerate(kinds)))
    if is_policy := seed % 3:
        graph = single(program.node if seed % 2 else single(program.node), retry_policy=POLICY)
    elif seed % 4 == 2:
        graph = single(THRICE(program.node))
    else:
        graph = single(RunnableLambda(program.node).with_retry(wait_exponential_jitter=False))
    end = answered(client, handler(graph))
    assert all(len(keys) == 1 for keys in program.keys.values()), kinds
    if error == "error":
        assert (end.result, len(program.keys)) == (["done"], sum(kind in PAYMENTS for kind in kinds)), kinds
    elif is_policy:
        assert (end.state, "(rule 6)" in said(client, end)) == ("dead", error != "poll"), kinds


def changing(function: Any) -> Any:
    """A graph whose node calls a tool with a new id in each execution, and then asks."""

    async def node(_: State) -> None:
        call = {"type": "tool_call", "id": str(uuid.uuid4()), "name": "pay", "args": {}}
        await tool("pay", description="Pay.")(function).ainvoke(call)
        interrupt("Go on?")

    return handler(single(node))


@pytest.mark.parametrize("has_effect", [True, False])
def test_a_changed_tool_does_not_run_again(client: Client, has_effect: bool) -> None:
    keys: list[object] = []
    end = answered(client, changing(lambda: keys.append(has_effect and current_task().step_key)))
    assert (end.state, len(keys)) == ("dead", 1)
    assert "calls the tool pay again" in said(client, end)


@pytest.mark.parametrize("lost", ["answer", "lease"])
def test_a_changed_tool_does_not_follow_one_without_a_result(client: Client, lost: str) -> None:
    def pay() -> None:
        keys.append((task := current_task()).step_key)
        if len(keys) == 1 and lost == "lease":
            client.queue.release(task.id, task.fence)
        elif len(keys) == 1:
            raise ConnectionError("the answer was lost")

    keys: list[str] = []
    end = answered(client, changing(pay))
    assert (end.state, len(keys), warnings(client, end)) == ("dead", 1, [])
    step = end.history[-1].reason.partition("--from '")[2].partition("'")[0]
    with pytest.raises(ConflictError, match="may have had its effect"):
        client.queue.retry(end.task, from_=step)
    client.queue.retry(end.task, from_=step, force=True)
    with working(client, changing(pay)):
        assert next(one for one in stops(client, end.task) if one.question).question.startswith("Go on?")
    assert len(set(keys)) == 2


@pytest.mark.parametrize("change", ["name", "step", "later"])
def test_a_payment_that_a_deployment_leaves_out_is_reported(client: Client, change: str) -> None:
    def pay() -> None:
        """Pay."""
        keys.append(current_task().step_key)

    async def node(_: State) -> None:
        if not made or change == "name":
            await tool("transfer" if made else "pay")(pay).ainvoke({})
        elif change == "step":
            await current_task().step("pay", pay)
        interrupt("Go on?")

    keys, made = list[str](), list[str]()
    end = answered(client, handler(single(node)), made.append)
    assert (end.state, len(keys), "(rule 6)" in said(client, end)) == ("dead", 1, True)


@pytest.mark.parametrize("policy", [None, POLICY])
@pytest.mark.parametrize("form", ["async", "def"])
def test_tenacity_leaves_a_payment_to_a_replay(client: Client, form: str, policy: Any) -> None:
    async def awaiting(_: State) -> None:
        await bank.step("pay")
        await bank.step("book", 2)

    def blocking(_: State) -> None:
        bank.step("pay")
        bank.step("book", 2)

    bank = Bank()
    end = answered(client, handler(single(THRICE(blocking if form == "def" else awaiting), retry_policy=policy)))
    assert (end.state, bank.payments(), len(bank.keys["book"])) == ("done", {"pay": 1, "book": 1}, 3)
    assert "`tenacity` gives up, because it would repeat `pay`" in said(client, end)


def test_tenacity_goes_on_where_no_payment_would_be_repeated(client: Client) -> None:
    def book() -> None:
        """Book."""
        keys.append(current_task().step_key)
        if len(keys) % 3:
            raise ConnectionError

    async def by_tool() -> None:
        await tool(book).ainvoke({})

    async def node(_: State) -> None:
        await bank.step("pay")
        await current_task().step("book", THRICE(book))
        await THRICE(by_tool)()

    bank, keys = Bank(), list[str]()
    end = answered(client, handler(single(node)))
    assert (end.state, end.attempts, len(set(keys))) == ("done", 1, 2)
    assert (warnings(client, end), bank.payments()) == ([], {"pay": 1})

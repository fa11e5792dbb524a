"""Generated nodes without `strict`: nothing repeats a call that has read its key, and what has no effect may poll."""

import uuid
from collections import Counter, defaultdict
from dataclasses import dataclass, field
from random import Random
from typing import Any

import pytest
from langchain_core.runnables import RunnableLambda
from langchain_core.tools import tool
from langgraph.types import interrupt
from test_node_retries import POLICY, handler, single
from test_nodes import SEEDS, answered, warnings
from test_places import State
from test_subgraphs import said
from workers import stops, working

from synod import Client, current_task

PAYMENTS = ["step", "nested", "tool", "step in tool"]


@dataclass
class Program:
    """One node. Each operation has a number and a kind, and each error is raised once."""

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
        elif "tool" in kind:
            await tool(f"pay{number}")(pay if kind == "tool" else outer).ainvoke({})
        elif kind == "ask":
            await current_task().ask(f"Pass {number}?")
        elif kind == "poll":
            if await current_task().step(f"poll {number}", self.poll, number) == 1:
                raise LookupError
        elif self.counts[number] == 1:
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


@pytest.mark.parametrize("seed", SEEDS)
def test_no_retry_pays_twice(client: Client, seed: int) -> None:
    random = Random(seed)
    kinds = [*random.choices([*PAYMENTS, "ask"], k=random.randint(0, 3)), *random.choices(PAYMENTS)]
    kinds.insert(place := random.randint(0, len(kinds)), error := random.choice(["poll", "error", "notified error"]))
    program = Program(list(enumerate(kinds)))
    if is_policy := seed % 3:
        graph = single(program.node if seed % 2 else single(program.node), retry_policy=POLICY)
    else:
        graph = single(RunnableLambda(program.node).with_retry(wait_exponential_jitter=False))
    end = answered(client, handler(graph))
    assert all(len(keys) == 1 for keys in program.keys.values()), kinds
    if not {*kinds[:place]} & {*PAYMENTS} or error == "error":
        assert (end.result, len(program.keys)) == (["done"], sum(kind in PAYMENTS for kind in kinds)), kinds
    elif is_policy:
        assert (end.state, "is not tried again" in said(client, end)) == ("dead", True), kinds


def changing(function: Any) -> Any:
    """A graph whose node calls a tool with a new id in each execution, and then asks."""

    async def node(_: State) -> None:
        call = {"type": "tool_call", "id": str(uuid.uuid4()), "name": "pay", "args": {}}
        await tool("pay", description="Pay.")(function).ainvoke(call)
        interrupt("Go on?")

    return handler(single(node))


@pytest.mark.parametrize(("has_effect", "strict"), [(True, False), (False, True), (False, False)])
def test_a_changed_tool_runs_again_only_without_an_effect(client: Client, has_effect: bool, strict: bool) -> None:
    keys: list[object] = []
    end = answered(client, changing(lambda: keys.append(has_effect and current_task().step_key)), strict=strict)
    assert (end.state, len(keys)) == (("dead", 1) if has_effect or strict else ("done", 2))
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
    client.queue.retry(end.task, from_=end.history[-1].reason.partition("--from '")[2].partition("'")[0])
    with working(client, changing(pay)):
        assert next(one for one in stops(client, end.task) if one.question).question.startswith("Go on?")
    assert len(set(keys)) == 2

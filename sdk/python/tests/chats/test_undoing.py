"""A cancelled order refunds in a node or a tool, in each way that LangChain offers, while its bank is flaky."""

import asyncio
import itertools
from collections import Counter
from typing import Any

import pytest
from langchain.agents.middleware import ToolRetryMiddleware
from langchain_core.runnables import RunnableLambda
from langchain_core.tools import tool
from langgraph.graph import START, StateGraph
from test_durable_langgraph import handler as of_agent
from test_effects import THRICE
from test_langchain import agent
from test_node_retries import POLICY, handler, single
from test_nodes import warnings
from test_places import State
from test_steps import ended
from workers import working

from synod import Client, TaskCancelled, current_task

WAYS = {
    "tool": lambda one: tool(one).ainvoke({}),
    "step": lambda one: current_task().step(one.__name__, one),
    "with_retry": lambda one: tool(one).with_retry(stop_after_attempt=2, wait_exponential_jitter=False).ainvoke({}),
    "with_fallbacks": lambda one: tool(one).with_fallbacks([tool(one)]).ainvoke({}),
    "chain": lambda one: (RunnableLambda(dict) | tool(one)).ainvoke({}),
    "gather": lambda one: asyncio.gather(tool(one).ainvoke({})),
    "batch": lambda one: tool(one).abatch([{}]),
    "tenacity": lambda one: THRICE(called)(one),
}


async def called(function: Any) -> None:
    await tool(function).ainvoke({})


class Order:
    """It is cancelled during its payment. The first three answers to its refund are lost."""

    def __init__(self, client: Client, way: str) -> None:
        self.client, self.way, self.refunds, self.fallbacks = client, way, list[str](), 0

    async def carry_out(self, _: Any = None) -> None:
        def refund() -> None:
            """Refund."""
            self.refunds.append(current_task().step_key)
            if len(self.refunds) <= 3:
                raise ConnectionError

        def unpack() -> None:
            """Unpack."""

        def send() -> None:
            """Send."""

        async def undo() -> None:
            await WAYS[self.way](unpack)
            await WAYS[self.way](refund)

        await current_task().step("pay", lambda: self.client.queue.cancel(current_task().id) and None)
        try:
            await WAYS[self.way](send)
        except TaskCancelled:
            await current_task().with_options(shielded=True).step("undo", undo)
            raise

    def handler(self, place: str) -> Any:
        async def order() -> None:
            """Order."""
            await self.carry_out()

        async def waits(_: State) -> None:
            await current_task().receive("never")

        def fallback(_: State) -> None:
            self.fallbacks += 1

        if place == "agent":
            return of_agent(agent(Counter(), ["order"], ToolRetryMiddleware(initial_delay=0), tools=[order]))
        if place == "parallel":
            graph = StateGraph(State).add_node("order", self.carry_out).add_node(waits)
            return handler(graph.add_edge(START, "order").add_edge(START, "waits").compile())
        options = {"policy": {"retry_policy": POLICY}, "handled": {"error_handler": fallback}}.get(place, {})
        return handler(single(single(self.carry_out) if place == "subgraph" else self.carry_out, **options))


PLACES = ["node", "policy", "handled", "subgraph", "parallel", "agent"]
PAIRS = [*itertools.product(["tool", "step"], PLACES), *zip([*WAYS][2:], PLACES, strict=True)]


@pytest.mark.parametrize(("way", "place"), PAIRS)
def test_a_refund_after_a_cancel_is_tried_until_it_succeeds(client: Client, way: str, place: str) -> None:
    order = Order(client, way)
    with working(client, order.handler(place), cancel_grace=600):
        end = ended(client, client.queue.push("work", "go", backoff_ms=0).task)
    said = client.queue.why(end.task).because
    assert (end.state, len(order.refunds), len(set(order.refunds)), order.fallbacks) == ("cancelled", 4, 1, 0), said


@pytest.mark.parametrize("way", ["with_retry", "tenacity"])
def test_a_cancel_between_two_tries_of_a_tool_leaves_a_warning(client: Client, way: str) -> None:
    def pay() -> None:
        """Pay."""
        client.queue.cancel(current_task().id)
        raise ConnectionError(current_task().step_key)

    async def node(_: State) -> None:
        await WAYS[way](pay)

    with working(client, handler(single(node)), cancel_grace=600):
        end = ended(client, client.queue.push("work").task)
    assert any("tool pay" in one and "between two tries" in one for one in warnings(client, end))


def test_a_bug_in_the_handler_of_a_cancel_leaves_a_warning(client: Client) -> None:
    async def node(_: State) -> None:
        try:
            await current_task().step("pay", lambda: client.queue.cancel(current_task().id) and None)
            await tool("send", description="Send.")(lambda: None).ainvoke({})
        except TaskCancelled:
            await current_task().step("refund", int, {}["amount"])

    with working(client, handler(single(node)), cancel_grace=600):
        end = ended(client, client.queue.push("work").task)
    assert any("KeyError('amount')" in one for one in warnings(client, end))

"""Handlers in a graph: an `error_handler` gets its error in each replay, and a tool can be the compensation."""

import asyncio
import threading
from collections import Counter
from contextlib import suppress
from typing import Any

import pytest
from langchain.agents import create_agent
from langchain.agents.middleware import ToolRetryMiddleware
from langchain_core.tools import tool
from langgraph.errors import NodeError
from langgraph.graph import START, StateGraph
from langgraph.types import interrupt
from test_durable_langgraph import Scripted
from test_durable_langgraph import handler as of_agent
from test_node_retries import POLICY, handler, single
from test_nodes import answered, warnings
from test_places import State
from test_subgraphs import said
from workers import stops, working

from synod import Client, TaskCancelled, current_task


class Ledger:
    """Has an entry for each key."""

    def __init__(self, is_async: bool = False, **failures: int) -> None:
        self.entries, self._failures, self._is_async = dict[str, str](), failures, is_async
        self._answers = Counter[str]()

    def call(self, name: str) -> Any:
        return self.tool(name).ainvoke({})

    def tool(self, name: str, lost: int = 0) -> Any:
        def blocking() -> None:
            """Book."""
            if self._failures.get(name):
                self._failures[name] -= 1
                raise LookupError(name)
            self.entries[current_task().step_key] = name
            self._answers[name] += 1
            if self._answers[name] <= lost:
                raise ConnectionError("the answer was lost")

        async def coroutine() -> None:
            """Book."""
            blocking()

        return tool(name)(coroutine if self._is_async else blocking)

    def node(self, name: str) -> Any:
        async def node(_: State) -> None:
            await self.call(name)

        return node

    def order(self, on_error: Any) -> Any:
        graph = StateGraph(State).add_node("pay", self.node("pay")).add_node("mail", self.node("mail"))
        graph.add_node("send", self.node("send"), error_handler=on_error)
        return handler(graph.add_edge(START, "pay").add_edge("pay", "send").add_edge("send", "mail").compile())

    def __str__(self) -> str:
        return " ".join(self.entries.values())


def cancelled(client: Client, task: int) -> None:
    next(one for one in client.events(after="0") if client.queue.show(task).state == "cancelled")


def test_a_handler_gets_the_class_of_its_error_after_a_wait(client: Client) -> None:
    async def on_error(_: State, error: NodeError) -> State:
        interrupt(f"Refund after {error.error!r}?")
        return {"texts": [repr(error.error)]}

    assert answered(client, Ledger(send=1).order(on_error)).result == ["LookupError('send')"]


@pytest.mark.parametrize("refunds", [False, True])
def test_a_handler_that_passes_its_error_on_skips_no_node(client: Client, refunds: bool) -> None:
    async def on_error(_: State, error: NodeError) -> None:
        await ledger.call("refund") if refunds else None
        raise error.error

    ledger = Ledger(send=2)
    end = answered(client, ledger.order(on_error))
    assert (end.state, str(ledger)) == ("dead", "pay refund") if refunds else ("done", "pay send mail")


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize("policy", [POLICY, None])
def test_nothing_is_sent_after_a_refund_that_is_a_tool(client: Client, policy: Any, is_async: bool) -> None:
    async def node(_: State) -> None:
        await ledger.call("pay")
        try:
            await ledger.call("send")
        except LookupError:
            await ledger.call("refund")
            raise

    ledger = Ledger(is_async, send=1)
    end = answered(client, handler(single(node, retry_policy=policy)))
    assert (end.state, str(ledger)) == ("dead", "pay refund")


@pytest.mark.parametrize("refund", ["step", "tool"])
def test_a_node_does_not_succeed_after_it_has_refunded_for_an_error_of_its_own(client: Client, refund: str) -> None:
    async def node(_: State) -> None:
        await ledger.call("pay")
        if str(ledger) == "pay":
            await (ledger.call("refund") if refund == "tool" else current_task().step("undo", ledger.call, "refund"))
            raise ConnectionError

    ledger = Ledger()
    end = answered(client, handler(single(node, retry_policy=POLICY)))
    assert (end.state, str(ledger)) == ("dead", "pay refund")


def test_an_unshielded_tool_after_the_cancel_is_named(client: Client) -> None:
    async def node(_: State) -> None:
        with suppress(TaskCancelled):
            await current_task().ask("Send?")
        await ledger.call("refund")

    ledger = Ledger()
    with working(client, handler(single(node)), cancel_grace=60):
        client.queue.cancel(task := next(stops(client, client.queue.push("work").task)).task)
        end = client.queue.await_(task, wait_ms=60_000)
    assert (end.state, str(ledger), "(rule 8)" in said(client, client.queue.show(task))) == ("dead", "", True)


def test_a_tool_can_compensate_for_a_cancel(client: Client) -> None:
    async def node(_: State) -> None:
        try:
            await current_task().ask("Send?")
        except TaskCancelled:
            await current_task().with_options(shielded=True).step("undo", ledger.call, "refund")
            raise
        await ledger.call("send")

    ledger = Ledger()
    with working(client, handler(single(node)), cancel_grace=60):
        client.queue.cancel(task := next(stops(client, client.queue.push("work").task)).task)
        cancelled(client, task)
    assert str(ledger) == "refund"


def test_a_handler_waits_for_a_tool_that_outlasts_its_node(client: Client) -> None:
    @tool
    def pay() -> None:
        """Pay, once the handler has had its chance."""
        key = current_task().step_key
        timed_out.wait(60)
        refunded.wait(1)
        ledger.entries[key] = "pay"

    async def node(_: State) -> None:
        try:
            await pay.ainvoke({})
        finally:
            timed_out.set()

    async def on_error(_: State) -> None:
        await ledger.call("refund")
        refunded.set()

    ledger, timed_out, refunded = Ledger(), threading.Event(), threading.Event()
    answered(client, handler(single(node, timeout=2, error_handler=on_error)), cancel_grace=60)
    assert str(ledger) in ("pay refund", "refund")  # On a busy machine, the tool does not begin in time.


@pytest.mark.parametrize("policy", [POLICY, None])
@pytest.mark.parametrize("form", ["except", "with_fallbacks"])
def test_a_fallback_whose_answer_was_lost_is_tried_again(client: Client, form: str, policy: Any) -> None:
    async def node(_: State) -> None:
        invoice = ledger.tool("invoice", lost=1)
        if form == "with_fallbacks":
            return await ledger.tool("card").with_fallbacks([invoice]).ainvoke({})
        try:
            return await ledger.call("card")
        except LookupError:
            return await invoice.ainvoke({})

    ledger = Ledger(card=1)
    end = answered(client, handler(single(node, retry_policy=policy)))
    assert (end.state, str(ledger), warnings(client, end)) == ("done", "invoice", [])


def test_no_model_reads_that_the_answer_to_a_payment_was_lost(client: Client) -> None:
    ledger, turn = Ledger(), [{"name": "pay", "args": {}, "id": "first"}]
    model = Scripted(calls=Counter(), turns=[turn], disable_streaming=True)
    graph = create_agent(model, [ledger.tool("pay", lost=4)], middleware=[ToolRetryMiddleware(initial_delay=0)])
    end = answered(client, of_agent(graph))
    assert (end.state, "failed" in end.result, str(ledger)) == ("done", False, "pay")


@pytest.mark.parametrize(("way", "entries"), [("retry_policy", "pay"), ("error_handler", "refund")])
def test_a_thread_that_outlives_its_node_begins_no_call(client: Client, way: str, entries: str) -> None:
    def late() -> None:
        assert goes_on.wait(60)
        with suppress(BaseException):
            ledger.tool("pay").invoke({})
        has_tried.set()

    async def after(name: str) -> None:
        goes_on.set()
        await asyncio.to_thread(has_tried.wait, 60)
        await ledger.call(name)

    async def node(_: State) -> None:
        tries.append(None)
        await (asyncio.to_thread(late) if len(tries) == 1 else after("pay"))

    async def on_error(_: State) -> None:
        await after("refund")

    ledger, tries, goes_on, has_tried = Ledger(), list[None](), threading.Event(), threading.Event()
    options = {way: POLICY if way == "retry_policy" else on_error}
    assert (answered(client, handler(single(node, timeout=1, **options))).state, str(ledger)) == ("done", entries)

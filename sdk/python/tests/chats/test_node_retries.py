"""What a `RetryPolicy`, a cancel and a changed graph do to the calls of a node."""

import asyncio
import threading
import time
from collections import Counter, defaultdict
from typing import Any

import pytest
from langchain_core.messages import AIMessage
from langchain_core.tools import tool
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.prebuilt import ToolNode
from langgraph.runtime import Runtime
from langgraph.types import RetryPolicy, Send, interrupt
from test_nodes import answered, warnings
from test_places import State
from test_steps import ended
from workers import stops, working

from synod import AsyncTask, Client, FatalError, TaskCancelled, current_task
from synod.langgraph import run

POLICY = RetryPolicy(initial_interval=0, jitter=False, max_attempts=3, retry_on=Exception)


class Bank:
    """Notes the key of each call."""

    def __init__(self) -> None:
        self.keys: defaultdict[str, list[str]] = defaultdict(list)

    def step(self, name: str, failures: int = 0, error: type[Exception] = ConnectionError, **options: Any) -> Any:
        def call() -> None:
            self.keys[name].append(current_task().step_key)
            if len(self.keys[name]) <= failures:
                raise error("the answer was lost")

        return current_task().with_options(**options).step(name, call)

    def payments(self) -> dict[str, int]:
        return {name: len(set(keys)) for name, keys in self.keys.items()}


def single(node: Any, name: str = "only", **options: Any) -> Any:
    return StateGraph(State).add_node(name, node, **options).add_edge(START, name).compile()


def handler(graph: Any) -> Any:
    async def handle(_: AsyncTask) -> list[str]:
        return (await run(graph, {"texts": []}))["texts"]

    return handle


@pytest.mark.parametrize("place", ["node", "subgraph"])
def test_a_retry_keeps_payments_fallbacks_and_the_hold(client: Client, place: str) -> None:
    async def node(_: State) -> None:
        async with current_task().hold("desk"):
            try:
                await bank.step("card", 1)
            except ConnectionError:
                await bank.step("wire")
            await bank.step("mail", 2)

    bank, graph = Bank(), single(node if place == "node" else single(node), retry_policy=POLICY)
    end = answered(client, handler(graph))
    assert (end.state, end.attempts) == ("done", 1)
    assert warnings(client, end) == ["`card` may have lost only its answer; check whether it had its effect"]
    assert {name: len(keys) for name, keys in bank.keys.items()} == {"card": 1, "wire": 1, "mail": 3}
    assert set(bank.payments().values()) == {1}


def test_a_policy_keeps_its_limit_and_its_pauses_across_replays(client: Client) -> None:
    async def node(_: State, runtime: Runtime) -> None:
        began.setdefault(runtime.execution_info.node_attempt, time.time())
        await bank.step("pay", 9)

    async def handle(task: AsyncTask) -> Any:
        try:
            await run(single(node, retry_policy=POLICY._replace(initial_interval=0.2)), {"texts": []})
        except ConnectionError:
            return await task.ask("Pay by hand?")

    bank, began = Bank(), dict[int, float]()
    assert (answered(client, handle).result, len(bank.keys["pay"]), [*began]) == ("yes", 3, [1, 2, 3])
    assert began[3] - began[2] >= 0.4


def test_a_step_keeps_its_key_after_the_timeout_of_its_node(client: Client) -> None:
    async def pay() -> None:
        keys.append(current_task().step_key)
        await asyncio.Event().wait() if len(keys) == 1 else None

    async def node(_: State) -> None:
        await current_task().step("pay", pay)

    keys: list[str] = []
    end = answered(client, handler(single(node, retry_policy=POLICY, timeout=2)))
    assert (end.state, len(keys), len(set(keys))) == ("done", 2, 1)


@pytest.mark.parametrize("why", ["a step has followed its failure", "its call is final"])
def test_what_a_replay_cannot_mend_is_not_paid_twice(client: Client, why: str) -> None:
    async def node(_: State) -> None:
        await bank.step("pay")
        if "final" in why:
            await bank.step("mail", 1, retries=0)
        else:
            try:
                await bank.step("mail", 1)
            except ConnectionError:
                await bank.step("refund")
                raise

    async def handle(_: AsyncTask) -> None:
        try:
            await run(single(node, retry_policy=POLICY), {"texts": []})
        except Exception as error:
            raise FatalError("it has failed") from error

    bank = Bank()
    end = answered(client, handle)
    assert (end.state, bank.payments()["pay"]) == ("dead", 1)
    assert any(why in one and "`pay`" in one for one in warnings(client, end))


@pytest.mark.parametrize("place", ["node", "subgraph"])
def test_a_cancel_starts_no_fallback(client: Client, place: str) -> None:
    async def node(_: State) -> None:
        await current_task().ask("Pay by card?")

    async def fallback(_: State) -> None:
        await bank.step("wire")

    async def handle(_: AsyncTask) -> None:
        try:
            await run(single(node if place == "node" else single(node), error_handler=fallback), {"texts": []})
        except TaskCancelled:
            await bank.step("release", shielded=True)
            raise

    bank = Bank()
    with working(client, handle, cancel_grace=60):
        shown = next(stops(client, task := client.queue.push("work").task))
        client.queue.cancel(task)
        next(one for one in client.events(after="0") if client.queue.show(task).state == "cancelled")
    assert (bank.payments(), "does not get a cancel" in warnings(client, shown)[0]) == ({"release": 1}, True)


def test_a_cancel_is_not_retried_and_each_parallel_node_compensates(client: Client) -> None:
    async def node(state: State) -> None:
        own = state["texts"][0]
        try:
            await current_task().ask(f"Pay {own}?")
            await bank.step("pay")
        except TaskCancelled:
            for name in ["look"] * 3 * int(own) + [f"refund {own}"]:
                await bank.step(name, shielded=True)
            raise

    bank, graph = Bank(), StateGraph(State).add_node(node, retry_policy=POLICY)
    graph.add_conditional_edges(START, lambda _: [Send("node", {"texts": [own]}) for own in "012"])
    with working(client, handler(graph.compile()), cancel_grace=60):
        next(stops(client, task := client.queue.push("work").task))
        client.queue.cancel(task)
        next(one for one in client.events(after="0") if client.queue.show(task).state == "cancelled")
    assert bank.payments() == {"look": 9, "refund 0": 1, "refund 1": 1, "refund 2": 1}


@pytest.mark.parametrize("failures", [2, 99])
@pytest.mark.parametrize("form", ["async", "def", "tool"])
@pytest.mark.parametrize("moment", ["call", "pause"])
def test_a_cancel_does_not_wait_for_the_pauses_of_a_policy(
    client: Client, moment: str, form: str, failures: int
) -> None:
    def book() -> None:
        """Book."""
        keys.append(current_task().step_key)
        if moment == "call":
            client.queue.cancel(current_task().id)
        if len(keys) <= failures:
            raise ConnectionError

    async def awaiting(_: State) -> None:
        await bank.step("pay")
        await (tool(book).ainvoke({}) if form == "tool" else current_task().step("book", book))

    def blocking(_: State) -> None:
        bank.step("pay")
        current_task().step("book", book)

    async def handle(task: AsyncTask) -> None:
        def retry_on(_: Exception) -> bool:
            return bool(client.queue.cancel(task.id))

        policy = RetryPolicy(initial_interval=3600, max_interval=3600, retry_on=retry_on)
        try:
            await run(single(blocking if form == "def" else awaiting, retry_policy=policy), {"texts": []})
            await task.receive("delivered")
        except TaskCancelled:
            await bank.step("refund", shielded=True)
            raise

    bank, keys = Bank(), list[str]()
    with working(client, handle, cancel_grace=600):
        end = ended(client, client.queue.push("work", backoff_ms=0, attempts_max=4).task)
    assert (end.state, bank.payments(), len(set(keys))) == ("cancelled", {"pay": 1, "refund": 1}, 1)
    assert any("between two tries" in one for one in warnings(client, end)) == (failures > 2), warnings(client, end)


def test_a_handler_waits_for_the_step_of_a_parallel_node(client: Client) -> None:
    def pay() -> None:
        began.set()
        refunded.wait(1)
        order.append("pay")

    async def paying(_: State) -> None:
        await current_task().step("pay", pay)

    async def failing(_: State) -> None:
        await asyncio.to_thread(began.wait)
        raise LookupError

    async def handle(task: AsyncTask) -> None:
        try:
            await run(graph.compile(), {"texts": []})
        except LookupError:
            await task.step("refund", lambda: order.append("refund") or refunded.set())

    began, refunded, order = threading.Event(), threading.Event(), list[str]()
    graph = StateGraph(State).add_node(paying).add_node(failing).add_edge(START, "paying").add_edge(START, "failing")
    assert (answered(client, handle).state, order) == ("done", ["pay", "refund"])


@pytest.mark.parametrize("has_equal_words", [False, True])
def test_parallel_tools_get_their_own_answers(client: Client, has_equal_words: bool) -> None:
    @tool
    async def pay(claim: int) -> str:
        """The tools come in another order when their checks are replayed."""
        for _ in range(3 - claim):
            await current_task().step("check", int)
        answer = interrupt("Pay?" if has_equal_words else f"Pay {claim}?")
        await current_task().step("pay", paid.update, [answer])
        return answer

    async def handle(_: AsyncTask) -> list[str]:
        calls = [{"name": "pay", "args": {"claim": claim}, "id": f"c{claim}"} for claim in range(3)]
        return [one.content for one in (await run(graph, {"messages": [AIMessage("", tool_calls=calls)]}))["messages"]]

    paid, numbers = Counter[str](), iter("012")
    graph = StateGraph(MessagesState).add_node("tools", ToolNode([pay])).add_edge(START, "tools").compile()
    with working(client, handle):
        for end in stops(client, task := client.queue.push("work").task):
            if end.state in ("done", "dead"):
                break
            client.queue.answer(task, f"yes {next(numbers) if has_equal_words else end.question[4]}")
    assert paid == {"yes 0": 1, "yes 1": 1, "yes 2": 1}
    assert has_equal_words or end.result == ["", "yes 0", "yes 1", "yes 2"]


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        ("words", "has got the answer to another question"),
        ("name", "with the node `only`, which it lacks"),
        ("version", "cannot be the first to ask"),
        ("refund", "without the recorded step `refund`"),
    ],
)
def test_a_changed_node_is_no_success(client: Client, change: str, reason: str) -> None:
    async def node(_: State) -> None:
        await bank.step("refund") if "refund" not in made else None
        await current_task().version("new") if "version" in made else None
        interrupt("Pay 900?" if "words" in made else "Pay 100?")

    async def handle(_: AsyncTask) -> None:
        await run(single(node, "other" if "name" in made else "only"), {"texts": []})

    bank, made = Bank(), set[str]()
    end = answered(client, handle, lambda _: made.add(change))
    assert (end.state, reason in end.history[-1].reason) == ("dead", True), end.history

"""Generated tools below LangChain's retries: each effect has one key, and each failed call is really tried again."""

import asyncio
import threading
import uuid
from collections import Counter, defaultdict
from contextlib import suppress
from dataclasses import dataclass, field
from random import Random
from types import SimpleNamespace
from typing import Any

import pytest
from langchain.agents import middleware
from langchain_core.messages import ToolMessage
from langchain_core.tools import ToolException, tool
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph import END, START, StateGraph
from langgraph.types import Send, interrupt
from test_durable_langgraph import Scripted, handler
from test_langchain import agent
from test_node_retries import POLICY, Bank, single
from test_node_retries import handler as of_graph
from test_nodes import SEEDS, answered, warnings
from test_places import State
from test_steps import ended
from workers import working

from synod import AsyncTask, Client, FatalError, OutageError, TaskCancelled, current_task
from synod.langgraph import run

TOOLS = middleware.ToolRetryMiddleware(initial_delay=0, max_retries=20)
SUB_AGENTS = ["agent", "agent with retries", "run", "stateless", "own thread", "saver", "kept", "run in thread"]


@dataclass
class Program:
    """Parallel tools. Each operation has a number, a kind, and the number of its answers that are lost."""

    tools: list[list[tuple[int, str, int]]]
    keys: defaultdict[int, list[str]] = field(default_factory=lambda: defaultdict(list))
    models: defaultdict[int, Counter[str]] = field(default_factory=lambda: defaultdict(Counter))
    saver: Any = field(default_factory=InMemorySaver)

    @staticmethod
    def of(random: Random) -> "Program":
        numbers, kinds = iter(range(100)), ["step", "step", "nested", "tool", "ask", "interrupt", *SUB_AGENTS]
        sizes = [random.randint(1, 3) for _ in range(random.randint(1, 3))]
        return Program([[(next(numbers), random.choice(kinds), random.randint(0, 2)) for _ in range(n)] for n in sizes])

    async def operate(self, number: int, kind: str, lost: int) -> None:
        def pay() -> str:
            """Pay."""
            self.keys[number].append(current_task().step_key)
            if len(self.keys[number]) <= lost:
                raise ConnectionError("the answer was lost")
            return "paid"

        if kind == "step":
            await current_task().step("pay", pay)
        elif kind == "nested":
            await current_task().step("outer", lambda: current_task().step("pay", pay))
        elif kind == "tool":
            await tool(pay).ainvoke({"type": "tool_call", "id": str(number), "name": "pay", "args": {}})
        elif kind == "ask":
            await current_task().ask(f"Pass {number}?")
        elif kind == "interrupt":
            interrupt(f"Pass {number}?")
        else:
            sub = agent(self.models[number], ["book", "pay"], *[TOOLS] * ("retries" in kind), tools=[pay])
            sub.checkpointer = {"stateless": False, "saver": InMemorySaver(), "kept": self.saver}.get(kind)
            named = dict.fromkeys(["saver", "kept", "run in thread"], f"sub {number}")
            thread = {"own thread": str(uuid.uuid4()), **named}.get(kind)
            given = {"messages": [f"pay {number}"]}, thread and {"configurable": {"thread_id": thread}}
            await (run(sub, *given) if "run" in kind else sub.ainvoke(*given))

    def graph(self, retries: Any = TOOLS) -> Any:
        def made(index: int) -> Any:
            async def function() -> str:
                for one in self.tools[index]:
                    await self.operate(*one)
                return "done"

            function.__name__ = f"t{index}"
            return function

        tools = [made(index) for index in range(len(self.tools))]
        return agent(Counter(), [" ".join(one.__name__ for one in tools)], retries, tools=tools)


@pytest.mark.sample(8)
@pytest.mark.parametrize("seed", SEEDS)
def test_a_tool_that_is_tried_again_repeats_only_its_failed_call(client: Client, seed: int) -> None:
    program = Program.of(random := Random(seed))
    end = answered(client, handler(program.graph(), random.choice(["async", "def"])))
    expected = " ".join(["done"] * len(program.tools))
    assert (end.result, end.attempts, warnings(client, end)) == (expected, 1, []), (program, end.history)
    for number, kind, lost in (one for own in program.tools for one in own if one[1] not in ("ask", "interrupt")):
        assert program.keys[number] == program.keys[number][:1] * (lost + 1), program
        assert program.models[number] == ({"model": 3, "book": 1} if kind in SUB_AGENTS else {}), program


@pytest.mark.parametrize("form", ["async", "def"])
def test_parallel_tools_that_fail_together_each_get_all_their_tries(client: Client, form: str) -> None:
    program = Program([[(number, kind, 2)] for number, kind in enumerate(["step", "tool", "nested", "agent"])])
    end = answered(client, handler(program.graph(middleware.ToolRetryMiddleware(initial_delay=0)), form))
    assert (end.result, end.attempts) == ("done done done done", 1)


@pytest.mark.parametrize("way", ["refund", "retries"])
def test_the_model_reads_of_a_tool_that_has_failed_for_good(client: Client, way: str) -> None:
    async def order() -> None:
        await bank.step("pay")
        try:
            await bank.step("send", 9, ConnectionError, **{"retries": 0} if way == "retries" else {})
        except ConnectionError:
            await bank.step("refund") if way == "refund" else None
            raise

    bank, retries = Bank(), middleware.ToolRetryMiddleware(initial_delay=0)
    end = answered(client, handler(agent(Counter(), ["order"], retries, tools=[order])))
    assert ("failed after 3" in end.result, len(bank.keys["pay"]), len(bank.keys["send"])) == (True, 1, 1)


@pytest.mark.parametrize("error", [FatalError("fraud"), OutageError("down", 0)])
def test_middleware_passes_on_what_is_for_the_worker(client: Client, error: Exception) -> None:
    def order() -> str:
        calls["order"] += 1
        if calls["order"] <= 3:
            raise error
        return "ordered"

    calls, retries = Counter[str](), middleware.ToolRetryMiddleware(initial_delay=0)
    end = answered(client, handler(agent(calls, ["order"], retries, tools=[order])))
    assert (end.result, calls["order"]) == ((None, 1) if isinstance(error, FatalError) else ("ordered", 4))


@pytest.mark.parametrize(("on_failure", "result"), [("continue", "booked"), (lambda _: "sorry", "sorry")])
def test_the_failure_of_a_model_is_no_answer(client: Client, on_failure: Any, result: str) -> None:
    def failing(**named: Any) -> Any:
        return Scripted(fails_at=2, **named)

    retries = middleware.ModelRetryMiddleware(max_retries=0, on_failure=on_failure)
    assert answered(client, handler(agent(Counter(), ["book"], retries, kind=failing))).result == result


@pytest.mark.parametrize("failures", [1, 99])
@pytest.mark.parametrize("form", ["async", "def"])
@pytest.mark.parametrize("moment", ["call", "pause"])
@pytest.mark.parametrize("failing", ["tool", "step", "model"])
def test_a_cancel_does_not_wait_for_the_pauses_of_middleware(
    client: Client, failing: str, moment: str, form: str, failures: int
) -> None:
    def cancel(_: object = None) -> bool:
        return bool(client.queue.cancel(tasks[-1]))

    def send() -> None:
        keys.append(current_task().step_key if failing != "model" else "")
        if moment == "call":
            cancel()
        if len(keys) <= failures:
            raise ConnectionError

    def order() -> None:
        current_task().step("send", send) if failing == "step" else send()

    class Flaky(Scripted):
        def _generate(self, *args: Any, **named: Any) -> Any:
            send() if failing == "model" else None
            return super()._generate(*args, **named)

    async def handle(task: AsyncTask) -> None:
        kind = middleware.ModelRetryMiddleware if failing == "model" else middleware.ToolRetryMiddleware
        graph = agent(
            Counter(), ["order"], kind(initial_delay=3600, max_delay=3600, retry_on=cancel), tools=[order], kind=Flaky
        )
        tasks.append(task.id)
        await bank.step("pay")
        try:
            if form == "async":
                await run(graph, {"messages": ["go"]})
            else:
                await run(single(lambda _: graph.invoke({"messages": ["go"]}) and None), {"texts": []})
            await task.receive("delivered")
        except TaskCancelled:
            await bank.step("refund", shielded=True)
            raise

    bank, keys, tasks = Bank(), list[str](), list[int]()
    with working(client, handle, cancel_grace=600):
        end = ended(client, client.queue.push("work", backoff_ms=0, attempts_max=4).task)
    assert (end.state, bank.payments(), len(set(keys))) == ("cancelled", {"pay": 1, "refund": 1}, 1)
    is_in_doubt = failing != "model" and len(keys) <= failures
    assert bool(warnings(client, end)) >= is_in_doubt, keys


def test_a_replay_does_not_repeat_the_pauses_of_middleware(client: Client, monkeypatch: pytest.MonkeyPatch) -> None:
    async def order() -> None:
        await bank.step("pay")
        await bank.step("send", 3)

    async def sleep(seconds: float) -> None:
        pauses.append(seconds)

    bank, pauses = Bank(), list[float]()
    monkeypatch.setattr("synod._adapters.graph_pauses.asyncio", SimpleNamespace(sleep=sleep))
    retries = middleware.ToolRetryMiddleware(max_retries=3, jitter=False)
    end = answered(client, handler(agent(Counter(), ["order"], retries, tools=[order])))
    assert (end.state, pauses) == ("done", [1, 2, 4])


@pytest.mark.parametrize("error", [LookupError, ConnectionError])
@pytest.mark.parametrize("asks", [False, True])
def test_a_monthly_tool_does_not_take_the_key_of_a_failed_month_silently(
    client: Client, asks: bool, error: type[Exception]
) -> None:
    def bill() -> None:
        """Bill."""
        keys.append(current_task().step_key)
        if len(keys) == 2:
            raise error

    async def node(_: State) -> None:
        for month in range(4):
            with suppress(error):
                await tool(bill).ainvoke({})
            interrupt(f"Is month {month} over?") if asks else await current_task().sleep("month", 0)

    keys = list[str]()
    end = answered(client, of_graph(single(node)))
    assert (end.state, len(keys)) == ("dead", 2)


@pytest.mark.parametrize("case", ["tool", "step", "paused", "refund", "items"])
def test_an_edge_does_not_repeat_a_payment_after_a_lost_answer(client: Client, case: str) -> None:
    def pay(item: int) -> None:
        """Pay."""
        keys.append(current_task().step_key)
        if len(keys) == 1:
            raise ConnectionError

    async def node(state: State) -> State:
        task, item = current_task(), len(state["texts"]) * (case == "items")
        if state["texts"] and case == "paused":
            await task.sleep("pause", 0)
        with suppress(ConnectionError):
            await (
                task.step("pay", lambda: state and pay(item)) if case == "step" else tool(pay).ainvoke({"item": item})
            )
            return {"texts": ["paid"]}
        if case == "refund":
            await task.step("refund", int)
        return {"texts": ["failed"]}

    keys, graph = list[str](), StateGraph(State).add_node(node).add_edge(START, "node")
    graph.add_conditional_edges("node", lambda state: END if "paid" in state["texts"] else "node")
    end, is_repeat = answered(client, of_graph(graph.compile())), case != "items"
    said = " ".join(client.queue.why(end.task).because)
    assert ("is called again" in said) == is_repeat
    if is_repeat:
        client.queue.retry(end.task)
        with working(client, of_graph(graph.compile())):
            assert (end.state, ended(client, end.task).state, len(set(keys))) == ("dead", "dead", 1)
    else:
        assert (end.state, len(set(keys)), "lost only its answer" in said) == ("done", 2, True)


def test_middleware_does_not_let_a_model_pay_again(client: Client) -> None:
    def pay() -> str:
        """Pay."""
        keys.append(current_task().step_key)
        if len(keys) == 1:
            raise ConnectionError
        return "paid"

    async def catch(request: Any, call: Any) -> Any:
        with suppress(Exception):
            return await call(request)
        return ToolMessage("failed", tool_call_id=request.tool_call["id"])

    keys = list[str]()
    graph = agent(Counter(), ["pay"], middleware.wrap_tool_call(catch), tools=[pay])
    end = answered(client, handler(graph, "async"))
    assert (end.state, len(keys), len(set(keys))) == ("done", 2, 1), end.history
    assert not warnings(client, end)


@pytest.mark.parametrize("said", ["step", "paid"])
def test_a_model_does_not_repeat_a_tool_that_has_told_it_of_a_lost_answer(client: Client, said: Any) -> None:
    async def pay() -> Any:
        """Pay."""
        if said != "step":
            return bank.keys["pay"].append(current_task().step_key) or said
        with suppress(ConnectionError):
            await bank.step("pay", 1, retries=0)
        return "done"

    bank = Bank()
    end = answered(client, handler(agent(Counter(), ["pay", "pay"], tools=[pay]), "async"))
    is_clear = said == "paid"
    assert (end.state, bank.payments()) == (("done", {"pay": 2}) if is_clear else ("dead", {"pay": 1}))
    assert ("is called again" in " ".join(client.queue.why(end.task).because)) != is_clear


@pytest.mark.parametrize("place", ["agent", "tool"])
def test_with_retry_repeats_no_payment(client: Client, place: str) -> None:
    async def order() -> None:
        """Order."""
        await bank.step("pay")
        await bank.step("send", 1)

    async def node(_: State) -> None:
        inner = agent(Counter(), ["order"], tools=[order]) if place == "agent" else tool(order)
        await inner.with_retry(wait_exponential_jitter=False).ainvoke({"messages": ["go"]})

    bank = Bank()
    end = answered(client, of_graph(single(node)))
    assert (end.state, end.attempts, bank.payments()) == ("done", 1 + (place == "agent"), {"pay": 1, "send": 1})


def test_the_steps_of_parallel_nodes_do_not_handle_each_others_errors(client: Client) -> None:
    def node(state: State) -> None:
        own = state["texts"][0]
        bank.step(f"book {own}")
        interrupt(f"Pay {own}?")
        bank.step(f"pay {own}", 1)

    bank, graph = Bank(), StateGraph(State).add_node(node, retry_policy=POLICY)
    graph.add_conditional_edges(START, lambda _: [Send("node", {"texts": [own]}) for own in "012345"])
    end = answered(client, of_graph(graph.compile()))
    assert (end.state, [*bank.payments().values()]) == ("done", [1] * 12), end.history


def test_a_policy_repeats_a_failure_inside_of_a_step(client: Client) -> None:
    async def outer() -> None:
        await bank.step("pay", 2)

    async def node(_: State) -> None:
        await current_task().step("outer", outer)

    bank = Bank()
    end = answered(client, of_graph(single(node, retry_policy=POLICY)))
    assert (end.state, end.attempts, len(bank.keys["pay"])) == ("done", 1, 3)


def test_a_handler_waits_for_a_step_that_outlasts_its_node(client: Client) -> None:
    async def pay() -> None:
        await asyncio.to_thread(lambda: (timed_out.wait(60), refunded.wait(1), order.append("pay")))

    async def node(_: State) -> None:
        try:
            await current_task().step("pay", pay)
        finally:
            timed_out.set()

    async def refund(_: State) -> None:
        await current_task().step("refund", lambda: order.append("refund") or refunded.set())

    timed_out, refunded, order = threading.Event(), threading.Event(), list[str]()
    answered(client, of_graph(single(node, timeout=2, error_handler=refund)))
    assert order in (["pay", "refund"], ["refund"])  # On a busy machine, the step does not begin in time.


def test_a_tool_exception_does_not_let_a_model_pay_again(client: Client) -> None:
    def pay() -> str:
        """Pay."""
        keys.add(current_task().step_key)
        raise ToolException("The bank is silent")

    keys, paying = set[str](), tool(pay)
    paying.handle_tool_error = True
    graph = agent(Counter(), ["pay", "pay"], tools=[paying])
    assert (answered(client, handler(graph, "async")).state, len(keys)) == ("dead", 1)

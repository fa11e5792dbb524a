"""Subgraphs, threads and error handlers that a replay cannot simply resume: they work, or they are no success."""

import asyncio
import base64
import itertools
import uuid
from collections import Counter
from typing import Any

import pytest
from langchain.agents import middleware
from langchain_core.runnables import RunnableConfig
from langchain_core.runnables.config import merge_configs
from langchain_core.tools import tool
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph import START, StateGraph
from langgraph.types import Command, Send, interrupt
from test_durable_langgraph import handler, play
from test_langchain import APPROVAL, agent
from test_node_retries import POLICY, Bank, single
from test_node_retries import handler as of_graph
from test_nodes import answered, warnings
from test_places import State
from workers import working

from synod import AsyncTask, Client, FatalError, current_task
from synod.langgraph import run

GO = {"messages": ["go"]}


def in_thread(name: object) -> Any:
    return {"configurable": {"thread_id": str(name)}}


def said(client: Client, end: Any) -> str:
    return " ".join([*warnings(client, end), *(one.reason for one in end.history or ())])


def test_an_error_handler_can_ask(client: Client) -> None:
    async def node(_: State) -> None:
        await bank.step("send", 1)

    async def handle(_: State) -> State:
        await bank.step("look")
        answer = interrupt("Refund?")
        await bank.step("refund")
        return {"texts": [answer]}

    bank = Bank()
    end = answered(client, of_graph(single(node, error_handler=handle)))
    assert (end.result, [*map(len, bank.keys.values())]) == (["yes"], [1, 1, 1])


@pytest.mark.parametrize("place", ["subgraph", "send"])
def test_a_task_fails_while_its_waiting_node_is_renamed(client: Client, place: str) -> None:
    def node(_: State) -> State:
        return {"texts": [interrupt("Pay?")]}

    async def handle(_: AsyncTask) -> Any:
        sending = StateGraph(State).add_node(names[-1], node)
        sending.add_conditional_edges(START, lambda state: [Send(names[-1], state)])
        return await run(sending.compile() if place == "send" else single(single(node, names[-1])), {"texts": []})

    names = ["old"]
    end = answered(client, handle, lambda _: names.append("new"))
    assert (end.state, "with the node `old`, which it lacks" in said(client, end)) == ("dead", True)
    names.append("old")
    client.queue.retry(end.task)
    with working(client, handle):
        assert client.queue.await_(end.task, wait_ms=60_000).result == {"texts": ["yes"]}


def test_a_no_is_not_lost_when_its_rule_is_removed(client: Client) -> None:
    async def handle(_: AsyncTask) -> None:
        rule = middleware.HumanInTheLoopMiddleware({"book": next(rulings, False), "other": True})
        await run(agent(calls, ["book"], rule), GO)

    calls, rulings = Counter[str](), iter([True])
    assert (play(client, handle, "no")[1].state, calls["book"]) == ("dead", 0)


def test_the_second_try_of_a_node_takes_its_no(client: Client) -> None:
    def node(_: State) -> State:
        if not next(tries) % 2:
            raise LookupError
        return {"texts": [interrupt("Pay?")]}

    tries = itertools.count()
    assert play(client, of_graph(single(node, retry_policy=POLICY)), "no")[1].result == ["no"]


def test_a_random_thread_pays_once(client: Client) -> None:
    async def handle(_: AsyncTask) -> None:
        await run(agent(calls, ["book", "ask"], tools=[ask]), GO, in_thread(uuid.uuid4()))

    def ask() -> str:
        return interrupt("Go on?")

    calls = Counter[str]()
    end = answered(client, handle)
    assert (end.state, calls["book"]) == ("dead", 1)
    assert "another `thread_id`" in said(client, end)


def test_a_dead_turn_gets_no_advice_to_repeat_it(client: Client) -> None:
    def fail() -> None:
        raise FatalError("fraud")

    async def handle(_: AsyncTask) -> None:
        await run(agent(Counter(), ["book", "fail"], tools=[fail]), GO, in_thread("desk"))

    end = answered(client, handle)
    assert (end.state, warnings(client, end)) == ("dead", [])


@pytest.mark.parametrize(
    ("way", "reason"), [("kept", ""), ("changed", "begins again"), ("asks", "cannot ask"), ("run", "")]
)
def test_a_sub_agent_with_its_own_checkpointer(client: Client, way: str, reason: str) -> None:
    async def delegate() -> None:
        await (run(sub, GO, in_thread("own")) if way == "run" else sub.ainvoke(GO, in_thread("own")))
        await current_task().ask("Go on?") if way != "asks" else None

    calls = Counter[str]()
    (sub := agent(calls, ["book"], *[APPROVAL] * (way in ("asks", "run")))).checkpointer = InMemorySaver()
    other = (lambda _: sub.update_state(in_thread("own"), GO)) if way == "changed" else len
    end = answered(client, handler(agent(Counter(), ["delegate"], tools=[delegate])), other)
    assert (end.state, calls["book"]) == ("dead" if reason else "done", way != "asks")
    assert reason in said(client, end)


@pytest.mark.parametrize("form", ["invoke", "ainvoke"])
def test_the_thread_of_a_sub_agent_has_each_turn_once(client: Client, form: str) -> None:
    def blocking(_: State) -> None:
        for text in "ab":
            sub.invoke({"messages": [text]}, in_thread("own"))
            interrupt(f"After {text}?")

    async def coroutine(_: State) -> None:
        for text in "ab":
            await sub.ainvoke({"messages": [text]}, in_thread("own"))
            interrupt(f"After {text}?")

    calls = Counter[str]()
    (sub := agent(calls, ["book"])).checkpointer = InMemorySaver()
    for _ in range(2):
        end = answered(client, of_graph(single(blocking if form == "invoke" else coroutine)))
        assert (end.state, said(client, end)) == ("done", "")
    asked = [one.content for one in sub.get_state(in_thread("own")).values["messages"] if one.type == "human"]
    assert (asked, calls) == ([*"abab"], {"model": 5, "book": 1})


def test_runs_with_one_input_keep_their_threads_in_any_order(client: Client) -> None:
    def node(_: State, config: RunnableConfig) -> State:
        return {"texts": [config["configurable"]["thread_id"]]}

    async def handle(task: AsyncTask) -> Any:
        runs = {name: run(single(node), {"texts": []}, in_thread(name)) for name in next(orders)}
        ends = await asyncio.gather(*runs.values())
        await task.ask("Go on?")
        return {name: end["texts"] for name, end in zip(runs, ends, strict=True)}

    orders = itertools.cycle(["abc", "cab"])
    end = answered(client, handle)
    assert (end.result, said(client, end)) == ({name: [name] for name in "abc"}, "")


@pytest.mark.parametrize("kind", ["step", "tool"])
def test_a_removed_question_lets_nothing_run_after_a_no(client: Client, kind: str) -> None:
    async def node(_: State) -> None:
        await bank.step("look")
        if next(asks, False) and interrupt("Pay?") == "no":
            return
        await (bank.step("pay") if kind == "step" else tool("pay", description="Pay.")(pay).ainvoke({}))

    def pay() -> None:
        bank.keys["pay"].append("")

    bank, asks = Bank(), iter([True])
    end = play(client, of_graph(single(node)), "no")[1]
    assert (end.state, bank.payments(), "that was answered" in said(client, end)) == ("dead", {"look": 1}, True)


def test_a_parallel_branch_may_begin_before_its_node_takes_a_no(client: Client) -> None:
    async def asking() -> str:
        await bank.step("look")
        return interrupt("Pay?")

    async def node(_: State) -> State:
        late = [bank.step("note")] if next(executions) else []
        return {"texts": [(await asyncio.gather(*late, asking()))[-1]]}

    bank, executions = Bank(), itertools.count()
    assert play(client, of_graph(single(node)), "no")[1].result == ["no"]


def test_a_node_asks_next_to_one_that_is_interrupted(client: Client) -> None:
    def await_interrupt(task: int) -> None:
        def is_stored(_: object) -> bool:
            records = (one.result for one in client.queue.steps(task, all=True).steps if one.name == "graph checkpoint")
            pieces = (piece for record in records for _, *own in record for piece in own if isinstance(piece, str))
            return any(b"__interrupt__" in base64.b64decode(piece) for piece in pieces)

        next(filter(is_stored, client.events(after="0")))

    async def asking(_: State) -> State:
        await current_task().step("slow", await_interrupt, current_task().id)
        return {"texts": [await current_task().ask("Pay?")]}

    async def handle(_: AsyncTask) -> Any:
        return await run(graph.compile(), {"texts": []})

    graph = StateGraph(State).add_node(asking).add_node("other", lambda _: {"texts": [interrupt("Send?")]})
    graph.add_edge(START, "asking").add_edge(START, "other")
    assert answered(client, handle).result == {"texts": ["yes", "yes"]}


@pytest.mark.parametrize("turn", ["book", "pay"])
def test_invoke_in_a_coroutine_does_not_block_the_worker(client: Client, turn: str) -> None:
    def pay() -> None:
        current_task().step("pay", int)

    async def node(_: State) -> None:
        agent(Counter(), [turn], tools=[pay]).invoke(GO)

    end = answered(client, of_graph(single(node)))
    assert (end.state, "await `ainvoke`" in said(client, end)) == ("dead", True)


@pytest.mark.parametrize("place", ["node", "tool"])
@pytest.mark.parametrize("given", ["own", "merged", "node's"])
def test_a_run_inside_of_a_graph_asks_once_and_remembers_in_its_thread(client: Client, place: str, given: str) -> None:
    async def delegate(config: RunnableConfig) -> int:
        own = {"own": in_thread("own"), "merged": merge_configs(config, in_thread("own")), "node's": config}[given]
        return sum(one.type == "human" for one in (await run(sub, GO, own))["messages"])

    async def node(_: State, config: RunnableConfig) -> State:
        return {"texts": [str(await delegate(config))]}

    calls = Counter[str]()
    sub = agent(calls, ["book"], APPROVAL)
    handle = of_graph(single(node)) if place == "node" else handler(agent(Counter(), ["delegate"], tools=[delegate]))
    first, second = play(client, handle, "yes")[1], answered(client, handle)
    assert [first.result[0], second.result[0]] == ["1", "1" if given == "node's" else "2"]


@pytest.mark.parametrize("answer", [{"approved": False}, "blue"])
def test_an_answer_to_a_removed_question_is_not_lost_in_silence(client: Client, answer: Any) -> None:
    asks = iter([True])
    end = play(client, of_graph(single(lambda _: interrupt("Pay?") if next(asks, False) else None)), answer)[1]
    assert (end.state, "no longer asks" in said(client, end)) == ("dead", True)


def test_a_node_may_resume_its_sub_agent_itself(client: Client) -> None:
    def pay() -> None:
        keys.append(current_task().step_key)

    async def node(_: State) -> None:
        if not sub.get_state(in_thread("own")).next:
            await sub.ainvoke(GO, in_thread("own"))
        interrupt("Book?")
        await sub.ainvoke(Command(resume={"decisions": [{"type": "approve"}]}), in_thread("own"))

    keys, calls = list[str](), Counter[str]()
    (sub := agent(calls, ["pay", "book"], APPROVAL, tools=[pay])).checkpointer = InMemorySaver()
    end = answered(client, of_graph(single(node)))
    assert (end.state, len(keys), calls["book"], said(client, end)) == ("done", 1, 1, "")

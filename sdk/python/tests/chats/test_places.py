"""Each run of an agent, and each call in the node of a graph, finds its own records again."""

import asyncio
import operator
from collections import Counter
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor
from contextvars import copy_context
from typing import Annotated, Any, TypedDict

import pytest
from langgraph.graph import START, StateGraph
from langgraph.types import interrupt
from pydantic_ai import Agent, ModelResponse, TextPart
from pydantic_ai.models.function import FunctionModel
from test_durable_langgraph import play
from workers import stops, working

from synod import AsyncTask, Client, Task, current_task
from synod._adapters.adapt import current_agent
from synod._adapters.graph_state import TaskSaver
from synod.langgraph import run
from synod.pydantic_ai import Durability

Answer = Callable[[str], Awaitable[str]]


class State(TypedDict):
    texts: Annotated[list[str], operator.add]


def pydantic_ai(answer: Answer) -> Answer:
    async def respond(messages: list[Any], _: Any) -> ModelResponse:
        return ModelResponse([TextPart(await answer(messages[0].parts[0].content))])

    agent = Agent(FunctionModel(respond), name="clerk", capabilities=[Durability()])

    async def call(text: str) -> str:
        return (await agent.run(text)).output

    return call


def langgraph(answer: Answer) -> Answer:
    async def node(state: State) -> State:
        return {"texts": [await answer(state["texts"][0])]}

    graph = StateGraph(State).add_node(node).add_edge(START, "node").compile()

    async def call(text: str) -> str:
        return (await run(graph, {"texts": [text]}))["texts"][-1]

    return call


agents = pytest.mark.parametrize("framework", [pydantic_ai, langgraph])


def echo(calls: Counter[str]) -> Answer:
    async def answer(text: str) -> str:
        calls[text] += 1
        return text

    return answer


def replayed(client: Client, handle: Any) -> Any:
    with working(client, handle):
        return next(stops(client, client.queue.push("work", backoff_ms=0).task))


@agents
def test_branches_go_on_in_the_order_in_which_their_agents_have_ended(
    client: Client, framework: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    calls, overtaken, restore = Counter[str](), asyncio.Event(), TaskSaver.restore

    async def slowly(saver: TaskSaver) -> None:
        """The graph that has ended first is restored last."""
        for _ in range(20 if current_agent().name == "graph#2" else 0):
            await asyncio.to_thread(client.space.show)
        await restore(saver)

    monkeypatch.setattr(TaskSaver, "restore", slowly)

    async def answer(text: str) -> str:
        await overtaken.wait() if text == "ann" else None
        return await echo(calls)(text)

    async def handle(task: AsyncTask) -> Any:
        async def candidate(name: str) -> list[str]:
            texts = [await agent(name), await task.step("check", lambda: name), await agent(f"{name} again")]
            overtaken.set()
            return texts

        found = await asyncio.gather(candidate("ann"), candidate("bob"))
        assert task.attempt > 1  # This forces a replay.
        return found

    agent = framework(answer)
    end = replayed(client, handle)
    assert (end.result, end.attempts) == ([[name, name, f"{name} again"] for name in ("ann", "bob")], 2)
    assert set(calls.values()) == {1}


@agents
@pytest.mark.parametrize("recorded", [["bob", "ann"], ["bob"]])
def test_threads_find_their_runs_by_the_input(client: Client, framework: Any, recorded: list[str]) -> None:
    def call(text: str) -> str:
        return asyncio.run(agent(text))

    def handle(task: Task) -> Any:
        if task.attempt == 1:
            raise OSError([call(text) for text in recorded])
        with ThreadPoolExecutor(2) as pool:
            return [one.result() for one in [pool.submit(copy_context().run, call, text) for text in ("ann", "bob")]]

    agent = framework(echo(calls := Counter[str]()))
    assert (replayed(client, handle).result, calls) == (["ann", "bob"], {"ann": 1, "bob": 1})


@agents
@pytest.mark.parametrize(
    ("old", "new", "result"),
    [(["a", "b"], ["b"], ["b"]), (["a", "b"], ["a!", "b!"], ["a", "b"]), (["b"], ["a", "b"], None)],
    ids=["removed", "reworded", "inserted"],
)
def test_changed_code_gets_no_answer_of_another_run(
    client: Client, framework: Any, old: list[str], new: list[str], result: Any
) -> None:
    async def handle(task: AsyncTask) -> list[str]:
        texts = [await agent(text) for text in (old if task.attempt == 1 else new)]
        assert task.attempt > 1
        return texts

    agent = framework(echo(calls := Counter[str]()))
    end = replayed(client, handle)
    assert (end.result, calls) == (result, Counter(old))
    assert result or "has got the records of this one" in end.history[-1].reason


async def step(name: str) -> Any:
    return await current_task().step("note", lambda: name)


async def signal(name: str) -> Any:
    task = current_task()
    await task.step(f"send {name}", lambda: bool(task.client.sync.queue.signal(task.id, "note", name)))
    return await task.receive("note")


async def held(name: str) -> Any:
    async with current_task().hold("desk"):
        return await step(name)


@pytest.mark.parametrize("call", [step, signal, held, pydantic_ai(echo(Counter())), langgraph(echo(Counter()))])
@pytest.mark.parametrize("place", ["graph", "subgraph", "thread"])
def test_a_node_gets_no_record_of_a_finished_one(client: Client, call: Answer, place: str) -> None:
    async def ann(_: State) -> State:
        return {"texts": [await call("ann")]}

    def approve(_: State) -> None:
        interrupt("The next one?")

    async def bob(_: State) -> State:
        return {"texts": [await call("bob")]}

    async def handle(task: AsyncTask) -> list[str]:
        config = {"configurable": {"thread_id": "desk"}} if place == "thread" else None
        texts = (await run(graph, {"texts": []}, config))["texts"]
        await task.ask("One more?")
        return [*texts, await call("cy")]

    graph = StateGraph(State).add_sequence([ann, approve, bob]).add_edge(START, "ann").compile()
    if place == "subgraph":
        graph = StateGraph(State).add_node("inner", graph).add_edge(START, "inner").compile()
    assert play(client, handle, "yes", "yes")[1].result == ["ann", "bob", "cy"]


@pytest.mark.parametrize("is_handled", [False, True])
def test_a_parallel_agent_does_not_act_on_a_failure(client: Client, is_handled: bool) -> None:
    calls, failed = Counter[str](), asyncio.Event()

    async def answer(text: str) -> str:
        await echo(calls)(text)
        if calls[text] == 1:
            raise ConnectionError("the provider is down")
        return text

    async def flaky() -> str:
        try:
            return await agent("flaky")
        finally:
            failed.set()

    async def respond(messages: list[Any], _: Any) -> ModelResponse:
        await failed.wait()
        return ModelResponse([TextPart("steady" if len(messages) > 1 else "")])

    async def handle(task: AsyncTask) -> Any:
        first, second = await asyncio.gather(flaky(), steady.run("go"), return_exceptions=True)
        if isinstance(first, Exception):
            await task.step("refund", int) if is_handled else None
            raise first
        return [first, second.output]

    agent, steady = pydantic_ai(answer), Agent(FunctionModel(respond), name="steady", capabilities=[Durability()])
    end = replayed(client, handle)
    assert (end.state, end.result) == ("dead", None) if is_handled else ("done", ["flaky", "steady"])

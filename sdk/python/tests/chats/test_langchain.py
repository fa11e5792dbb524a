"""LangChain's middleware and sub-agents keep their promises across waits and failures."""

import asyncio
from collections import Counter
from typing import Any

import pytest
from langchain.agents import create_agent, middleware
from langchain_core.language_models import FakeListChatModel, GenericFakeChatModel
from langchain_core.output_parsers import JsonOutputParser
from langchain_core.tools import BaseTool, tool
from test_durable_langgraph import Scripted, handler, play
from test_steps import text
from workers import stops, working

from synod import AsyncTask, Client
from synod.langgraph import run

APPROVAL = middleware.HumanInTheLoopMiddleware({"book": True})


def agent(calls: Counter[str], turns: list[str], *parts: Any, tools: Any = (), kind: Any = Scripted) -> Any:
    """An agent that calls the tools which each turn names."""

    def book() -> str:
        calls["book"] += 1
        return "booked"

    made = [[{"name": name, "args": {}, "id": f"{name}{n}"} for name in one.split()] for n, one in enumerate(turns)]
    listed = [one if isinstance(one, BaseTool) else tool(one, description="A tool.") for one in (book, *tools)]
    return create_agent(kind(calls=calls, turns=made, disable_streaming=True), listed, middleware=parts)


def test_a_denial_holds_when_its_rule_changes(client: Client) -> None:
    calls, rulings = Counter[str](), iter([True])
    rule = {"allowed_decisions": ["approve", "reject"], "when": lambda _: next(rulings, False)}
    _, done = play(client, handler(agent(calls, ["book"], middleware.HumanInTheLoopMiddleware({"book": rule}))), "no")
    assert (done.state, calls) == ("done", {"model": 2})


def test_a_limit_counts_across_a_wait_and_is_final(client: Client) -> None:
    calls, limit = Counter[str](), middleware.ToolCallLimitMiddleware(run_limit=1, exit_behavior="error")
    _, dead = play(client, handler(agent(calls, ["book"] * 3, APPROVAL, limit)), "yes")
    assert (dead.state, len(dead.history), calls["book"]) == ("dead", 1, 1)


@pytest.mark.parametrize("turn", ["slow broken", "both"])
def test_a_running_tool_ends_when_its_sibling_fails_or_asks(client: Client, turn: str) -> None:
    calls, begun, stopped = Counter[str](), asyncio.Event(), asyncio.Event()

    async def slow() -> str:
        calls["slow"] += 1
        begun.set()
        await stopped.wait()
        await asyncio.to_thread(client.space.show)  # Its work, during which it would be cancelled.
        return "ended"

    async def broken() -> str:
        await begun.wait()
        if not stopped.is_set():
            raise ValueError("once")
        return "mended"

    async def asking() -> None:
        await begun.wait()
        try:
            await agent(calls, ["book"], APPROVAL).ainvoke({"messages": ["b"]})
        finally:
            stopped.set()

    async def both() -> str:
        await asyncio.gather(agent(calls, ["slow"], tools=[slow]).ainvoke({"messages": ["a"]}), asking())
        return "both"

    @middleware.wrap_tool_call
    async def reporting(request: Any, call: Any) -> Any:
        try:
            return await call(request)
        except ValueError:
            await asyncio.to_thread(client.space.show)  # So the cancel does not follow the failure at once.
            stopped.set()
            raise

    async def handle(task: AsyncTask) -> Any:
        try:
            return await handler(agent(calls, [turn], reporting, tools=[slow, broken, both]))(task)
        finally:
            stopped.set()

    _, done = play(client, handle, *["yes"] * (turn == "both"))
    assert (done.state, calls["slow"]) == ("done", 1)


def test_a_sub_agent_that_cannot_ask_says_so(client: Client) -> None:
    async def delegate() -> None:
        await agent(Counter(), ["book"], APPROVAL).ainvoke({"messages": ["b"]}, {"configurable": {"thread_id": "own"}})

    _, dead = play(client, handler(agent(Counter(), ["delegate"], tools=[delegate])))
    assert (dead.state, "cannot ask" in dead.history[0].reason) == ("dead", True)


def test_a_call_whose_arguments_are_cut_off_never_runs(client: Client) -> None:
    class Cut(Scripted):
        def _generate(self, *args: Any, **named: Any) -> Any:
            result = super()._generate(*args, **named)
            result.generations[0].message.response_metadata = {"model_provider": "openai", "finish_reason": "length"}
            return result

    _, dead = play(client, handler(agent(calls := Counter[str](), ["book"], kind=Cut)))
    assert (dead.state, calls, dead.usage.tokens) == ("dead", {"model": 3}, 30)


def test_a_summary_replaces_the_history_and_is_no_output(client: Client) -> None:
    class Summariser(Scripted):
        def _generate(self, *args: Any, **named: Any) -> Any:
            result = super()._generate(*args, **named)
            result.generations[0].text = result.generations[0].message.content = "in short"
            return result

    summariser = Summariser(calls=Counter(), disable_streaming=True)
    graph = agent(
        Counter(), [], middleware.SummarizationMiddleware(summariser, trigger=("messages", 6), keep=("messages", 1))
    )

    async def chat(task: AsyncTask) -> list[str]:
        state = await run(graph, {"messages": [("system", "Help."), task.body]}, history="ada", emit=True)
        return [one.content[-8:] for one in state["messages"] if one.content]

    with working(client, chat):
        turns = [list(client.queue.follow(client.queue.push("work", body).task)) for body in "abcd"]
    assert [turn[-1].result for turn in turns[1::2]] == [["Help.", "a", "b"], ["Help.", "in short", "c", "d"]]
    assert not any(map(text, turns))


def test_a_limit_in_a_thread_counts_across_a_wait_but_not_across_turns(client: Client) -> None:
    calls, limit = Counter[str](), middleware.ModelCallLimitMiddleware(run_limit=2, exit_behavior="error")

    def turn(thread: str, turns: list[str]) -> Any:
        graph = agent(calls, turns, APPROVAL, limit)

        async def chat(_: AsyncTask) -> None:
            await run(graph, {"messages": ["a"]}, {"configurable": {"thread_id": thread}})

        return chat

    assert [play(client, turn("short", []))[1].state for _ in range(3)] == ["done"] * 3
    _, dead = play(client, turn("long", ["book"] * 3), "yes", "yes")
    assert (dead.state, calls["model"]) == ("dead", 5)


def test_a_model_with_the_tag_nostream_is_quiet(client: Client) -> None:
    async def think() -> str:
        for word, tags in ("secret", ["nostream"]), ("aloud", []):
            await FakeListChatModel(responses=[word]).ainvoke(word, {"tags": tags})
        return ""

    async def chat(_: AsyncTask) -> None:
        await run(agent(Counter(), ["think"], tools=[think]), {"messages": ["a"]}, emit=True)

    with working(client, chat):
        assert text(list(client.queue.follow(client.queue.push("work").task))) == "aloud"


@pytest.mark.parametrize("retries", [None, 1])
def test_an_unusable_reply_in_a_tool_is_replaced_next_to_another_tool(client: Client, retries: int | None) -> None:
    calls, failed = Counter[str](), asyncio.Event()
    chain = GenericFakeChatModel(messages=iter(["prose", "7"]), disable_streaming=True) | JsonOutputParser()

    async def expert() -> str:
        try:
            return str(await chain.ainvoke("count"))
        finally:
            failed.set()

    async def slow() -> str:
        await failed.wait()
        return "slow"

    talk = handler(agent(calls, ["expert slow"], tools=[expert, slow]))

    async def handle(task: AsyncTask) -> Any:
        return await task.with_options(retries=retries, backoff=0).step("agent", talk, task)

    with working(client, handle):
        done = next(stops(client, client.queue.push("work", backoff_ms=0).task))
    assert (done.result, calls) == ("7 slow", {"model": 2})

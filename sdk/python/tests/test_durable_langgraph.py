"""Runs real graphs of LangGraph with a scripted model, and counts their calls."""

import asyncio
import operator
from collections import Counter
from collections.abc import AsyncIterator
from typing import Annotated, Any, TypedDict

import pytest
from langchain_core.language_models import BaseChatModel
from langchain_core.messages import AIMessage, ToolMessage
from langchain_core.outputs import ChatGeneration, ChatResult
from langchain_core.tools import tool
from langgraph.checkpoint.conformance import checkpointer_test, validate
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.prebuilt import ToolNode, ToolRuntime, tools_condition
from langgraph.types import Command, interrupt
from workers import stops, working

from synod import AsyncTask, Client, Task
from synod.langgraph import Checkpointer, durable, run

USAGE = {"input_tokens": 7, "output_tokens": 3, "total_tokens": 10}


class Scripted(BaseChatModel):
    """Makes the calls of each turn, and then repeats what the tools said."""

    calls: Any
    turns: Any = ()
    fails_at: int = 0

    @property
    def _llm_type(self) -> str:
        return "scripted"

    def _generate(self, messages: list[Any], *_: Any, **__: Any) -> ChatResult:
        self.calls["model"] += 1
        if self.calls["model"] == self.fails_at:
            raise ConnectionError("the provider is down")
        turn = sum(message.type == "ai" for message in messages)
        text = " ".join(message.content for message in messages if message.type == "tool")
        message = AIMessage(text, tool_calls=self.turns[turn] if turn < len(self.turns) else [], usage_metadata=USAGE)
        return ChatResult(generations=[ChatGeneration(message=message)])


def writer(calls: Counter[str], *, fails_at: int = 0, wrap: Any = durable) -> Any:
    """A graph whose tool node looks up two words and publishes after an interrupt, all in parallel."""

    @tool(description="Look up a word.")
    def look(word: str) -> str:
        calls[word] += 1
        return word.upper()

    @tool(description="Publish.")
    async def publish() -> str:
        answer = interrupt("Publish?")
        calls["publish"] += 1
        return str(answer)

    turn = [{"name": "look", "args": {"word": word}, "id": word} for word in "ab"]
    turn.append({"name": "publish", "args": {}, "id": "p"})
    model = wrap(Scripted(calls=calls, turns=[turn], fails_at=fails_at)).bind(stop=["end"])
    return looping(model, [wrap(look), wrap(publish)])


def looping(model: Any, tools: list[Any]) -> Any:
    graph = StateGraph(MessagesState)
    graph.add_node("agent", lambda state: {"messages": model.invoke(state["messages"])})
    graph.add_node("tools", ToolNode(tools))
    graph.add_edge(START, "agent").add_conditional_edges("agent", tools_condition).add_edge("tools", "agent")
    return graph.compile()


def handler(graph: Any, form: str = "async") -> Any:
    async def coroutine(_: AsyncTask) -> Any:
        return (await run(graph, {"messages": ["write"]}))["messages"][-1].content

    def blocking(task: Task) -> Any:
        return asyncio.run(coroutine(task))

    return coroutine if form == "async" else blocking


def play(client: Client, handle: Any, *answers: Any) -> tuple[list[str], Any]:
    """Run a task and answer its questions. Return them without their ids, and the task."""
    asked = []
    with working(client, handle):
        task = client.queue.push("work", backoff_ms=0).task
        shown = stops(client, task)
        for answer in answers:
            asked.append(next(shown).question.partition(" (interrupt ")[0])
            client.queue.answer(task, answer)
        return asked, next(shown)


def test_the_checkpointer_conforms(client: Client) -> None:
    @checkpointer_test(name="Synod")
    async def checkpointer() -> AsyncIterator[Checkpointer]:
        yield Checkpointer(client)

    results = asyncio.run(validate(checkpointer)).results
    assert [failure for result in results.values() for failure in result.failures] == []
    passed = {name for name, result in results.items() if result.passed}
    assert passed == {"put", "put_writes", "get_tuple", "list", "delete_thread"}


@pytest.mark.parametrize("form", ["def", "async"])
def test_a_failed_attempt_and_an_interrupt_repeat_no_call(client: Client, form: str) -> None:
    calls: Counter[str] = Counter()
    asked, done = play(client, handler(writer(calls, fails_at=2), form), "yes")
    assert (asked, done.result, done.usage.tokens) == (["Publish?"], "A B yes", 20)
    assert calls == {"model": 2 + 1, "a": 1, "b": 1, "publish": 1}
    steps = [step for step in client.queue.steps(done.task) if step.kind == "step"]
    used = sorted((step.name.rpartition(" ")[0], step.usage.tokens if step.usage else 0) for step in steps)
    assert used == [("agent model", 10)] * 2 + [("tools tool look", 0)] * 2 + [("tools tool publish", 0)]
    assert len({step.name for step in steps}) == len(steps)


def test_without_steps_only_the_interrupted_node_runs_again(client: Client) -> None:
    calls: Counter[str] = Counter()
    _, done = play(client, handler(writer(calls, wrap=lambda same: same)), "yes")
    assert (done.result, done.usage.tokens, calls["model"], calls["publish"]) == ("A B yes", 20, 2, 1)


@pytest.mark.parametrize("form", ["def", "async"])
def test_a_budget_stops_a_graph_at_its_next_step(client: Client, form: str) -> None:
    calls: Counter[str] = Counter()
    task = client.queue.push("work").task
    client.fleet.budget("task", str(task), tokens=5)
    with working(client, handler(writer(calls), form)):
        next(client.events(after="0", event="queue.released"))
    assert calls == {"model": 1}
    assert client.queue.show(task).usage.tokens == 10


class Log(TypedDict):
    log: Annotated[list[Any], operator.add]


def parallel(**nodes: Any) -> Any:
    graph = StateGraph(Log)
    for name, node in nodes.items():
        graph.add_node(name, node).add_edge(START, name)
    return graph


def logging(graph: Any, config: Any = None) -> Any:
    async def handle(task: AsyncTask) -> Any:
        state = await run(graph, {"log": []}, config)
        assert task.attempt > 1, "a graph that has ended does not run again"
        return state["log"]

    return handle


def test_equal_interrupts_need_an_answer_each(client: Client) -> None:
    calls: Counter[str] = Counter()
    model = durable(Scripted(calls=calls))

    async def twice(_: Log) -> Log:
        await model.ainvoke("think")
        first = interrupt("Delete?")
        await model.ainvoke("think")
        return {"log": [first, interrupt("Delete?")]}

    graph = parallel(inner=parallel(twice=twice).compile()).compile()
    asked, done = play(client, logging(graph), "yes", None)
    assert (asked, done.result, calls) == (["Delete?"] * 2, ["yes", None], {"model": 2})


def test_parallel_interrupts_get_their_own_answers(client: Client) -> None:
    graph = parallel(a=lambda _: {"log": [interrupt({"file": "a"})]}, b=lambda _: {"log": [interrupt("b")]})
    asked, done = play(client, logging(graph.compile(InMemorySaver())), 1, 2)
    assert (asked, done.result) == (['{"file": "a"}', "b"], [1, 2])
    assert client.journal.show(f"langgraph-task-{done.task}").revision


def test_a_tool_gets_its_state_and_returns_a_command(client: Client) -> None:
    calls: Counter[str] = Counter()

    @tool(description="Count the messages.")
    def count(runtime: ToolRuntime) -> Command:
        said = ToolMessage(str(len(runtime.state["messages"])), tool_call_id=runtime.tool_call_id)
        return Command(update={"messages": [said]})

    model = durable(Scripted(calls=calls, turns=[[{"name": "count", "args": {}, "id": "c"}]]))
    assert play(client, handler(looping(model, [durable(count)])))[1].result == "2"


def test_a_breakpoint_is_refused(client: Client) -> None:
    inner = parallel(delete=lambda _: {"log": ["ran"]}).compile(interrupt_before=["delete"])
    _, dead = play(client, logging(parallel(inner=inner).compile()))
    assert (dead.state, dead.attempts) == ("dead", 1)
    assert "call `interrupt` in the node" in repr(dead)


def test_tasks_continue_the_thread_of_a_conversation(client: Client) -> None:
    graph = parallel(turn=lambda state: {"log": [len(state["log"])]}).compile(Checkpointer(client))
    config = {"configurable": {"thread_id": "a chat/ü" * 40}}
    assert [play(client, logging(graph, config))[1].result for _ in range(2)] == [[0], [0, 1]]
    assert graph.invoke({"log": []}, config)["log"] == [0, 1, 2]
    assert len(list(graph.get_state_history(config))) == len(list(graph.checkpointer.list(None))) == 9


def test_durable_takes_only_models_and_tools() -> None:
    model = Scripted(calls=Counter())
    assert durable(model).invoke("outside of a task").usage_metadata == USAGE
    with pytest.raises(TypeError, match="before `bind`"):
        durable(model.bind(stop=["end"]))

"""Runs real graphs of LangGraph with a scripted model, and counts their calls."""

import asyncio
import operator
import re
from collections import Counter
from collections.abc import AsyncIterator, Iterator
from typing import Annotated, Any, TypedDict

import pytest
from langchain_core.language_models import BaseChatModel, GenericFakeChatModel
from langchain_core.messages import AIMessage, AIMessageChunk, ToolMessage
from langchain_core.outputs import ChatGeneration, ChatGenerationChunk, ChatResult
from langchain_core.tools import tool
from langgraph.checkpoint.conformance import checkpointer_test, validate
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.func import entrypoint
from langgraph.func import task as subtask
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.prebuilt import ToolNode, ToolRuntime, tools_condition
from langgraph.types import Command, interrupt
from test_erased_runs import REDACT
from test_erased_runs import run as command
from workers import stops, working

from synod import AsyncTask, Client, FatalError, Task
from synod.langgraph import Checkpointer, run

OWN = re.compile(r"graph checkpoint|\(")
USAGE = {"input_tokens": 7, "output_tokens": 3, "total_tokens": 10}


class Scripted(BaseChatModel):
    """Makes the calls of each turn, and then repeats what the tools said."""

    calls: Any
    turns: Any = ()
    fails_at: int = 0

    @property
    def _llm_type(self) -> str:
        return "scripted"

    def bind_tools(self, tools: Any, **_: Any) -> Any:
        return self.bind(tools=[one.name for one in tools])

    def _stream(self, messages: list[Any], *_: Any, **__: Any) -> Iterator[ChatGenerationChunk]:
        self.calls["stream"] += 1
        yield ChatGenerationChunk(message=AIMessageChunk("one "))
        yield ChatGenerationChunk(message=AIMessageChunk("two", usage_metadata=USAGE))

    def _generate(self, messages: list[Any], *_: Any, **__: Any) -> ChatResult:
        self.calls["model"] += 1
        if self.calls["model"] == self.fails_at:
            raise ConnectionError("the provider is down")
        turn = sum(message.type == "ai" for message in messages)
        text = " ".join(message.content for message in messages if message.type == "tool")
        message = AIMessage(text, tool_calls=self.turns[turn] if turn < len(self.turns) else [], usage_metadata=USAGE)
        return ChatResult(generations=[ChatGeneration(message=message)])


def writer(calls: Counter[str], *, fails_at: int = 0) -> Any:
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
    model = Scripted(calls=calls, turns=[turn], fails_at=fails_at).bind(stop=["end"])
    return looping(model, [look, publish])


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


def called(client: Client, task: int) -> list[Any]:
    """The steps of models and tools."""
    return [step for step in client.queue.steps(task) if step.kind == "step" and not OWN.match(step.name)]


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
    steps = called(client, done.task)
    used = sorted((step.name.rpartition(" ")[0], step.usage.tokens if step.usage else 0) for step in steps)
    assert used == [("agent model", 10)] * 2 + [("tools tool look", 0)] * 2 + [("tools tool publish", 0)]
    assert len({step.name for step in steps}) == len(steps)


@pytest.mark.parametrize("form", ["def", "async"])
def test_a_budget_stops_a_graph_at_its_next_step(client: Client, form: str) -> None:
    calls: Counter[str] = Counter()
    task = client.queue.push("work").task
    client.fleet.budget("task", str(task), tokens=5)
    with working(client, handler(writer(calls), form)):
        next(client.events(after="0", event="queue.released"))
    assert calls == {"model": 1}
    assert client.queue.show(task).usage.tokens == 10


@pytest.mark.parametrize("form", ["def", "async"])
def test_a_graph_goes_on_with_a_larger_budget(client: Client, form: str) -> None:
    calls: Counter[str] = Counter()
    task = client.queue.push("work").task
    client.fleet.budget("task", str(task), tokens=5)
    with working(client, handler(writer(calls), form)):
        next(client.events(after="0", event="queue.released"))
        client.fleet.budget("task", str(task), tokens=100)
        shown = stops(client, task)
        next(shown)
        client.queue.answer(task, "yes")
        done = next(shown)
    assert (done.result, done.usage.tokens) == ("A B yes", 20)
    assert calls == {"model": 2, "a": 1, "b": 1, "publish": 1}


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
    model = Scripted(calls=calls)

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
    assert not list(client.journal.list("langgraph-"))


def test_a_tool_gets_its_state_and_returns_a_command(client: Client) -> None:
    calls: Counter[str] = Counter()

    @tool(description="Count the messages.")
    def count(runtime: ToolRuntime) -> Command:
        said = ToolMessage(str(len(runtime.state["messages"])), tool_call_id=runtime.tool_call_id)
        return Command(update={"messages": [said]})

    model = Scripted(calls=calls, turns=[[{"name": "count", "args": {}, "id": "c"}]])
    assert play(client, handler(looping(model, [count])))[1].result == "2"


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


def test_an_erased_turn_leaves_its_thread_with_all_that_builds_on_it(client: Client) -> None:
    graph = parallel(turn=lambda state: {"log": [len(state["log"])]})
    config = {"configurable": {"thread_id": "chat"}}
    turns = [play(client, logging(graph.compile(), config))[1] for _ in range(3)]
    command(client, *REDACT, "--task", turns[1].task).check_returncode()
    assert graph.compile(Checkpointer(client)).invoke({"log": []}, config)["log"] == [0, 1]


def test_a_node_without_steps_runs_once(client: Client) -> None:
    calls: Counter[str] = Counter()
    graph = parallel(mail=lambda _: calls.update(["mail"]))
    graph.add_node("ask", lambda _: {"log": [interrupt("Sent?")]}).add_edge("mail", "ask")
    assert (play(client, logging(graph.compile()), "yes")[1].result, calls) == (["yes"], {"mail": 1})


async def joined(chunks: AsyncIterator[Any]) -> str:
    return "".join([chunk.content async for chunk in chunks])


WAYS = {
    "a chain": lambda model: (model | (lambda message: message.type)).invoke("a"),
    "a batch": lambda model: len(model.batch(["a"])),
    "generate": lambda model: model.generate([[AIMessage("a")]]).generations[0][0].message.type,
    "its own callbacks": lambda model: model.invoke("a", {"callbacks": []}).type,
    "its own event loop": lambda model: asyncio.run(model.ainvoke("a")).type,
    "stream": lambda model: "".join(chunk.content for chunk in model.stream("a")),
    "astream": lambda model: joined(model.astream("a")),
}


@pytest.mark.parametrize("way", WAYS)
def test_each_way_to_call_a_model_is_a_step(client: Client, way: str) -> None:
    calls: Counter[str] = Counter()
    model = Scripted(calls=calls, cache=False)

    def blocking(_: Log) -> Log:
        return {"log": [WAYS[way](model), interrupt("Go on?")]}

    async def coroutine(_: Log) -> Log:
        return {"log": [await WAYS[way](model), interrupt("Go on?")]}

    _, done = play(client, logging(parallel(node=coroutine if way == "astream" else blocking).compile()), "yes")
    assert calls.total() == 1
    assert [step.usage.tokens for step in called(client, done.task)] == [done.usage.tokens] == [10]
    outside = WAYS[way](model)
    assert done.result == [asyncio.run(outside) if way == "astream" else outside, "yes"]
    assert calls.total() == 2


def test_outside_of_run_a_task_gets_no_steps(client: Client) -> None:
    calls: Counter[str] = Counter()
    graph = looping(Scripted(calls=calls), [])

    async def handle(task: AsyncTask) -> None:
        await run(graph, {"messages": ["write"]})
        await graph.ainvoke({"messages": ["write"]})

    _, done = play(client, handle)
    assert (calls["model"], len(called(client, done.task)), done.usage.tokens) == (2, 1, 10)


def test_the_functional_api(client: Client) -> None:
    calls: Counter[str] = Counter()

    @subtask
    async def think(word: str) -> list[str]:
        return [(await Scripted(calls=calls).ainvoke(word)).type, interrupt(word)]

    @entrypoint()
    async def flow(_: Any) -> Log:
        return {"log": [*await think("a"), *await think("b")]}

    asked, done = play(client, logging(flow), 1, 2)
    assert (asked, done.result, calls) == (["a", "b"], ["ai", 1, "ai", 2], {"model": 2})


@pytest.mark.parametrize("inner", ["interrupt", "subgraph"])
def test_a_replayed_tool_leaves_its_answer_to_no_other(client: Client, inner: str) -> None:
    calls: Counter[str] = Counter()
    asking = parallel(ask=lambda state: {"log": [interrupt(state["log"][0])]}).compile()

    @tool(description="Delete a file.")
    def delete(file: str) -> str:
        answer = interrupt(file) if inner == "interrupt" else asking.invoke({"log": [file]})["log"][-1]
        calls[file] += 1
        return f"{file} {answer}"

    graph = parallel(node=lambda _: {"log": [delete.invoke(file) for file in "abc"]}).compile()
    asked, done = play(client, logging(graph), "yes", "no", "later")
    assert (asked, done.result) == (["a", "b", "c"], ["a yes", "b no", "c later"])
    assert calls == {"a": 1, "b": 1, "c": 1}


@pytest.mark.parametrize("config", [None, {"configurable": {"thread_id": "chat"}}], ids=["own", "shared"])
@pytest.mark.parametrize("is_nested", [False, True])
def test_an_answer_counts_once_if_its_node_fails(client: Client, config: Any, is_nested: bool) -> None:
    calls: Counter[str] = Counter()

    def node(_: Log) -> Log:
        first = interrupt("a")
        calls["node"] += 1
        assert calls["node"] > 1
        return {"log": [first, interrupt("b")]}

    graph = parallel(node=parallel(inner=node).compile() if is_nested else node).compile()
    asked, done = play(client, logging(graph, config), "yes", "no")
    assert (asked, done.result) == (["a", "b"], ["yes", "no"])


def test_a_retry_from_a_step_rewinds_the_graph(client: Client) -> None:
    calls: Counter[str] = Counter()
    with working(client, handler(writer(calls))):
        task = client.queue.push("work").task
        shown = stops(client, task)
        next(shown)
        client.queue.answer(task, "yes")
        next(shown)
        client.queue.retry(task, from_=called(client, task)[-1].name)
        assert next(shown).result == "A B yes"
        assert calls == {"model": 3, "a": 1, "b": 1, "publish": 1}
        client.queue.retry(task, from_=called(client, task)[0].name)
        assert next(shown).question.startswith("Publish?")
        client.queue.answer(task, "no")
        assert next(shown).result == "A B no"
    assert calls == {"model": 5, "a": 2, "b": 2, "publish": 2}


def test_a_conversation_may_be_larger_than_a_step(client: Client) -> None:
    @tool(description="Read a page.")
    def read(page: int) -> str:
        return str(page) * 200_000

    turns = [[{"name": "read", "args": {"page": page}, "id": str(page)}] for page in range(8)]
    answers = [AIMessage("", tool_calls=turn) for turn in turns]
    graph = looping(GenericFakeChatModel(messages=iter([*answers, "read"])), [read])

    async def handle(task: AsyncTask) -> int:
        state = await run(graph, {"messages": ["read"]})
        assert task.attempt > 1
        return sum(len(message.content) for message in state["messages"] if message.type == "tool")

    assert play(client, handle)[1].result == 8 * 200_000


def test_a_state_that_cannot_be_stored_is_fatal(client: Client) -> None:
    _, dead = play(client, logging(parallel(node=lambda _: {"log": [object()]}).compile()))
    assert (dead.state, dead.attempts) == ("dead", 1)
    assert "cannot store the state of the graph" in repr(dead)


@pytest.mark.parametrize("has_sibling", [False, True])
def test_a_replayed_saga_does_not_repeat_the_failed_step_of_its_graph(client: Client, has_sibling: bool) -> None:
    books, failed, looked = list[str](), asyncio.Event(), asyncio.Event()

    def pay() -> None:
        books.append("pay")
        raise FatalError("declined") from ValueError("its copy lacks this cause")

    async def handle(task: AsyncTask) -> None:
        async def paying(_: Any) -> None:
            try:
                await task.step("pay", pay)
            finally:
                failed.set()
                if has_sibling:
                    await looked.wait()

        async def looking(_: Any) -> dict[str, Any]:
            await failed.wait()
            await task.step("look", int)
            looked.set()
            return {"messages": ["seen"]}

        graph = StateGraph(MessagesState)
        for node in [paying, looking][: 1 + has_sibling]:
            graph.add_node(node).add_edge(START, node.__name__)
        try:
            await run(graph.compile(), {"messages": []})
        except FatalError:
            await task.with_options(shielded=True).step("refund", books.append, "refund")
            await task.ask("Close?")
            raise

    _, dead = play(client, handle, "yes")
    assert (dead.state, books) == ("dead", ["pay", "refund"])

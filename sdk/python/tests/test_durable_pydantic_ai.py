"""Runs real agents of Pydantic AI with a scripted model, and counts their calls."""

import asyncio
from collections import Counter
from collections.abc import AsyncIterator, Iterator
from queue import SimpleQueue
from typing import Any

import pytest
from pydantic_ai import (
    Agent,
    ApprovalRequired,
    FunctionToolset,
    ModelHTTPError,
    ModelResponse,
    ModelRetry,
    RequestUsage,
    RunContext,
    TextOutput,
    TextPart,
    Tool,
    ToolCallPart,
)
from pydantic_ai.capabilities import ModelFallback
from pydantic_ai.durable_exec.conformance import DurableEngineSuite, EngineRun
from pydantic_ai.models.function import DeltaToolCall, FunctionModel
from workers import both, stops, working

from synod import AsyncTask, Client, FatalError, Task, current_task
from synod.pydantic_ai import Durability

USAGE = RequestUsage(input_tokens=7, output_tokens=3)


def returned(messages: list[Any]) -> list[str]:
    return [part.content for message in messages for part in message.parts if part.part_kind == "tool-return"]


def writer(calls: Counter[str], *, fails_at: int = 0) -> Agent[None, str]:
    """An agent that looks up two words in parallel, publishes with an approval, and repeats what its tools said."""
    second = asyncio.Event()

    async def respond(messages: list[Any], _: Any) -> ModelResponse:
        calls["model"] += 1
        if calls["model"] == fails_at:
            raise ConnectionError("the provider is down")
        turns = [
            [ToolCallPart("look", {"word": word}, f"call-{word}") for word in "ab"],
            [ToolCallPart("publish", {"text": "AB"}, "call-p")],
            [TextPart(" ".join(returned(messages)))],
        ]
        return ModelResponse(turns[len(messages) // 2], usage=USAGE)

    async def look(word: str) -> str:
        calls[word] += 1
        await second.wait() if word == "a" else second.set()
        return word.upper()

    def publish(text: str) -> str:
        calls["publish"] += 1
        return "published"

    tools = [Tool(look), Tool(publish, requires_approval=True)]
    return Agent(FunctionModel(respond), name="writer", tools=tools, capabilities=[Durability()])


def handler(agent: Agent[None, str], form: str = "async") -> Any:
    async def coroutine(_: AsyncTask) -> str:
        return (await agent.run("write")).output

    def blocking(_: Task) -> str:
        return agent.run_sync("write").output

    return coroutine if form == "async" else blocking


def steps(client: Client, task: int) -> list[Any]:
    return [step for step in client.queue.steps(task) if step.kind == "step"]


@pytest.mark.parametrize("form", ["def", "async"])
def test_a_failed_attempt_and_an_approval_repeat_no_call(client: Client, form: str) -> None:
    calls: Counter[str] = Counter()
    with working(client, handler(writer(calls, fails_at=2), form)):
        task = client.queue.push("work", backoff_ms=0).task
        shown = stops(client, task)
        assert next(shown).question == 'Allow the call of publish with {"text":"AB"}?'
        assert not calls["publish"]
        client.queue.answer(task, "yes")
        done = next(shown)
    assert (done.result, done.usage.tokens) == ("A B published", 30)
    assert calls == {"model": 3 + 1, "a": 1, "b": 1, "publish": 1}
    assert sorted((step.name, step.usage and step.usage.tokens) for step in steps(client, task)) == [
        *[("writer model", 10)] * 3,
        ("writer tool look call-a", 0),
        ("writer tool look call-b", 0),
        ("writer tool publish call-p", 0),
    ]


def test_the_model_reads_why_a_call_was_denied(client: Client) -> None:
    calls: Counter[str] = Counter()
    with working(client, handler(writer(calls))):
        task = client.queue.push("work").task
        shown = stops(client, task)
        next(shown)
        client.queue.answer(task, "yes, but not today")
        assert next(shown).result.endswith("denied this call. The answer was: yes, but not today")
    assert calls == {"model": 3, "a": 1, "b": 1}


@pytest.mark.parametrize("form", ["def", "async"])
def test_a_budget_stops_an_agent_at_its_next_step(client: Client, form: str) -> None:
    calls: Counter[str] = Counter()
    task = client.queue.push("work").task
    client.fleet.budget("task", str(task), tokens=5)
    with working(client, handler(writer(calls), form)):
        next(client.events(after="0", event="queue.released"))
    assert calls == {"model": 1}
    assert client.queue.show(task).usage.tokens == 10


@both
@pytest.mark.parametrize("way", ["step", "checked step", "child"])
@pytest.mark.parametrize("rest", ["step", "agent", "return"])
def test_changed_code_may_not_leave_out_a_call_next_to_an_agent(client: Client, form: Any, way: str, rest: str) -> None:
    books: list[str] = []
    model = FunctionModel(lambda *_: books.append("model") or ModelResponse([TextPart("fine")]))
    agent = Agent(model, name="clerk", capabilities=[Durability()])

    async def order(task: Any, wait: Any) -> None:
        await agent.run("look") if isinstance(task, AsyncTask) else agent.run_sync("look")
        if task.attempt == 1:
            call = {"step": ("refund", int), "checked step": ("refund", 1, int), "child": ("refund",)}[way]
            await wait(getattr(task, way.replace(" ", "_").replace("child", "spawn"))(*call))
            raise KeyError("the next deployment knows this")
        if rest == "agent":
            await agent.run("book") if isinstance(task, AsyncTask) else agent.run_sync("book")
        elif rest == "step":
            await wait(task.step("book", books.append, "book"))

    with working(client, form(order)):
        end = next(stops(client, client.queue.push("work", backoff_ms=0).task))
    assert (end.state, books) == ("dead", ["model"])
    assert "`refund` (rule 6)" in end.history[-1].reason


def test_parallel_runs_of_one_agent_keep_their_responses(client: Client) -> None:
    calls: list[str] = []
    second = asyncio.Event()

    async def respond(messages: list[Any], _: Any) -> ModelResponse:
        calls.append(prompt := messages[0].parts[0].content)
        if len(messages) == 1:
            return ModelResponse([ToolCallPart("wait", {"word": prompt}, "call")])
        second.set()
        return ModelResponse([TextPart(prompt)])

    async def wait(word: str) -> None:
        if word == "a":
            await second.wait()

    agent = Agent(FunctionModel(respond), name="echo", tools=[wait], capabilities=[Durability()])

    async def handle(task: AsyncTask) -> list[str]:
        runs = await asyncio.gather(agent.run("a"), agent.run("b"))
        assert task.attempt > 1
        return [run.output for run in runs]

    with working(client, handle):
        assert next(stops(client, client.queue.push("work", backoff_ms=0).task)).result == ["a", "b"]
    assert sorted(calls) == ["a", "a", "b", "b"]


def test_a_replay_gets_the_response_of_a_fallback(client: Client) -> None:
    calls: list[str] = []

    def down(*_: Any) -> ModelResponse:
        calls.append("down")
        raise ModelHTTPError(503, "down")

    def spare(*_: Any) -> ModelResponse:
        calls.append("spare")
        return ModelResponse([TextPart("from the spare")])

    other = FunctionModel(spare)
    capabilities = [ModelFallback(other), Durability(models={"spare": other})]
    agent = Agent(FunctionModel(down), name="writer", capabilities=capabilities)

    async def handle(task: AsyncTask) -> str:
        run = await agent.run("write")
        assert task.attempt > 1
        return run.output

    with working(client, handle):
        assert next(stops(client, client.queue.push("work", backoff_ms=0).task)).result == "from the spare"
    assert calls == ["down", "spare"]


def test_a_fallback_of_the_framework_does_not_delay_a_cancel(client: Client) -> None:
    def down(*_: Any) -> ModelResponse:
        raise ModelHTTPError(503, "down")

    def spare(*_: Any) -> ModelResponse:
        client.queue.cancel(pushed)
        return ModelResponse([TextPart("from the spare")])

    other, books, pushed = FunctionModel(spare), list[str](), client.queue.push("work").task
    capabilities = [ModelFallback(other), Durability(models={"spare": other})]
    agent = Agent(FunctionModel(down), name="writer", capabilities=capabilities)

    async def handle(task: AsyncTask) -> None:
        await agent.run("write")
        await task.step("ship", books.append, "ship")

    with working(client, handle, cancel_grace=600):
        client.queue.await_(pushed, wait_ms=60_000)
    assert (client.queue.show(pushed).state, books) == ("cancelled", [])


def test_a_plain_function_compensates_after_the_running_tool(client: Client) -> None:
    books, begun = list[str](), asyncio.Event()

    async def book() -> None:
        begun.set()
        for _ in range(100):
            await asyncio.to_thread(client.queue.show, pushed)
        books.append("book")

    async def check() -> None:
        await begun.wait()
        raise FatalError("no such order")

    def both(*_: Any) -> ModelResponse:
        return ModelResponse([ToolCallPart("book"), ToolCallPart("check")])

    agent = Agent(FunctionModel(both), name="clerk", tools=[book, check], capabilities=[Durability()])

    def talk() -> None:
        asyncio.run(agent.run("go"))

    def handle(task: Task) -> None:
        try:
            talk()
        except FatalError:
            task.with_options(shielded=True).step("undo", books.append, "undo")

    pushed = client.queue.push("work").task
    with working(client, handle):
        assert (next(stops(client, pushed)).state, books) == ("done", ["book", "undo"])


def test_a_tool_that_outlasts_its_failed_agent_leaves_a_warning(
    client: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("synod._replay.timeouts.LINGER", 0)
    begun, handled = asyncio.Event(), asyncio.Event()

    async def book() -> None:
        begun.set()
        await handled.wait()

    async def check() -> None:
        await begun.wait()
        raise FatalError("no such order")

    model = FunctionModel(lambda *_: ModelResponse([ToolCallPart("book"), ToolCallPart("check")]))
    agent = Agent(model, name="clerk", tools=[book, check], capabilities=[Durability()])

    async def handle(task: AsyncTask) -> None:
        with pytest.raises(FatalError):
            await agent.run("go")
        handled.set()

    with working(client, handle):
        done = next(stops(client, client.queue.push("work").task))
    assert done.state == "done"
    assert "still running when its agent failed" in " ".join(client.queue.why(done.task).because)


@pytest.mark.parametrize("retries", [None, 2])
def test_an_unusable_reply_in_a_step_is_replaced_with_its_output(client: Client, retries: int | None) -> None:
    replies = [["bad", {1: DeltaToolCall("unknown", "{}")}]] * 2 + [["good"]]

    async def stream(*_: Any) -> AsyncIterator[Any]:
        for part in replies.pop(0):
            yield part

    model = FunctionModel(stream_function=stream)
    agent = Agent(model, name="clerk", retries=0, capabilities=[Durability(emit=True)])
    begun, ended = asyncio.Event(), asyncio.Event()

    async def talk() -> str:
        await begun.wait()
        return (await agent.run("go")).output

    async def beside(task: AsyncTask) -> None:
        task.emit("beside")
        begun.set()
        if retries:
            await ended.wait()

    async def handle(task: AsyncTask) -> str:
        other = asyncio.ensure_future(task.step("beside", beside, task))
        try:
            return await task.with_options(retries=retries, backoff=0).step("agent", talk)
        finally:
            ended.set()
            await other

    with working(client, handle):
        done = next(stops(client, client.queue.push("work", backoff_ms=0).task))
    assert done.result == "good"
    assert [one.data for one in client.queue.follow(done.task) if one.kind == "chunk"] == ["beside", "good"]


def test_a_stream_is_a_step_with_tokens(client: Client) -> None:
    calls: list[str] = []

    async def stream(*_: Any) -> AsyncIterator[str]:
        calls.append("model")
        yield "one "
        yield "two"

    agent = Agent(FunctionModel(stream_function=stream), name="writer", capabilities=[Durability()])

    async def handle(task: AsyncTask) -> list[Any]:
        async with agent.run_stream("count") as run:
            text = await run.get_output()
        assert task.attempt > 1
        return [text, run.usage.total_tokens]

    with working(client, handle):
        done = next(stops(client, client.queue.push("work", backoff_ms=0).task))
    assert (done.result, calls) == (["one two", done.usage.tokens], ["model"])


def test_an_agent_in_a_tool_has_its_own_steps(client: Client) -> None:
    def respond(messages: list[Any], info: Any) -> ModelResponse:
        is_first = info.function_tools and len(messages) == 1
        return ModelResponse([ToolCallPart("delegate", {}, "call") if is_first else TextPart("done")], usage=USAGE)

    inner = Agent(FunctionModel(respond), name="inner", capabilities=[Durability()])

    async def delegate() -> str:
        return (await inner.run("help")).output

    outer = Agent(FunctionModel(respond), name="outer", tools=[delegate], capabilities=[Durability()])
    with working(client, handler(outer)):
        task = client.queue.push("work").task
        assert next(stops(client, task)).result == "done"
    used = [(step.name, step.inside) for step in client.queue.steps(task, all=True) if step.usage.tokens]
    assert used == [("outer model", None), ("inner model", "outer tool delegate call#1"), ("outer model", None)]
    assert asyncio.run(outer.run("outside of a task")).output == "done"


class Engine:
    """Runs the agents of the conformance suite as tasks. Each attempt fails at its end, and a retry recovers it."""

    name = "Synod"

    def __init__(self, client: Client) -> None:
        self.client = client
        self.outputs: SimpleQueue[str | Exception] = SimpleQueue()

    def durability(self) -> Durability:
        return Durability()

    async def handle(self, task: AsyncTask) -> None:
        try:
            self.outputs.put((await self.agent.run(task.body)).output)
        except Exception as error:
            self.outputs.put(error)
        raise ConnectionError("the worker has crashed")

    async def run(self, agent: Agent[None, str], prompt: str) -> EngineRun:
        self.agent = agent
        task = self.client.queue.push("work", prompt, attempts_max=1).task
        self.ends = stops(self.client, task)
        return self.ended(task)

    async def recover(self, run: EngineRun, *, after: int | None = None) -> EngineRun:
        task = int(run.id)
        if after is None:
            self.client.queue.retry(task)
        else:
            first = steps(self.client, task)[after]
            self.client.queue.retry(task, from_=f"{first.name}#{first.occurrence}", force=True)
        return self.ended(task)

    def ended(self, task: int) -> EngineRun:
        next(self.ends)
        return EngineRun(str(task), self.outputs.get(timeout=30), [step.name for step in steps(self.client, task)])


class TestConformance(DurableEngineSuite):
    @pytest.fixture
    def anyio_backend(self) -> str:
        return "asyncio"

    @pytest.fixture
    def engine(self, client: Client, monkeypatch: pytest.MonkeyPatch) -> Iterator[Engine]:
        monkeypatch.setenv("PYDANTIC_AI_REQUIRE_CONFORMANCE_EXTRAS", "1")
        engine = Engine(client)
        with working(client, engine.handle):
            yield engine


@pytest.mark.parametrize("in_tool", [False, True])
def test_a_replay_that_lacks_a_change_of_deps_stops(client: Client, in_tool: bool) -> None:
    def add(cart: RunContext[list[int]]) -> str:
        cart.deps.append(900)
        return "added"

    def buy(cart: RunContext[list[int]]) -> str:
        if cart.deps and not cart.tool_call_approved:
            raise ApprovalRequired
        return "bought"

    def respond(messages: list[Any], _: Any) -> ModelResponse:
        turns = [ToolCallPart("add"), ToolCallPart("buy"), TextPart(" ".join(returned(messages)))]
        return ModelResponse([turns[len(messages) // 2]])

    async def handle(_: AsyncTask) -> str:
        tools = FunctionToolset([add, buy], id="shop").approval_required(lambda cart, *_: cart.deps and not in_tool)
        agent = Agent(FunctionModel(respond), name="shop", toolsets=[tools], capabilities=[Durability()])
        return (await agent.run("buy", deps=[])).output

    with working(client, handle):
        shown = stops(client, task := client.queue.push("work").task)
        next(shown)
        client.queue.answer(task, "no")
        assert "`add` has changed the context" in next(shown).history[-1].reason


@pytest.mark.parametrize("kind", ["tool", "text", "validator"])
def test_output_functions_run_once(client: Client, kind: str) -> None:
    booked, results = [], []

    def book(text: str) -> Any:
        booked.append(text)
        if len(booked) == 1:
            raise ModelRetry("taken")
        return {len(booked)}

    def respond(messages: list[Any], about: Any) -> ModelResponse:
        parts = [ToolCallPart(tool.name, {"text": "a"}) for tool in about.output_tools]
        return ModelResponse(parts or [TextPart("a")])

    output = {"tool": book, "text": TextOutput(book), "validator": str}[kind]
    agent = Agent(FunctionModel(respond), name="clerk", output_type=output, capabilities=[Durability()])
    if kind == "validator":
        agent.output_validator(book)

    async def handle(task: AsyncTask) -> None:
        results.append((await agent.run("book")).output)
        await task.sleep("pause", 0.5)

    with working(client, handle):
        client.queue.call("work", wait_ms=60_000)
    assert (booked, results) == (["a"] * 2, [{2}] * 2)


def test_a_model_retry_does_not_let_a_model_pay_again(client: Client) -> None:
    def respond(messages: list[Any], _: Any) -> ModelResponse:
        turn = len(messages) // 2
        return ModelResponse([ToolCallPart("pay", {}, f"call-{turn}") if turn < 2 else TextPart("sorry")])

    def pay() -> str:
        keys.add(current_task().step_key)
        raise ModelRetry("The bank is silent")

    keys = set[str]()
    agent = Agent(FunctionModel(respond), name="clerk", tools=[Tool(pay, max_retries=3)], capabilities=[Durability()])
    with working(client, handler(agent)):
        task = client.queue.push("work", backoff_ms=0).task
        assert (client.queue.await_(task, wait_ms=60_000).state, len(keys)) == ("dead", 1)


def test_the_run_for_a_repeated_item_does_not_make_another_one_pay_twice(client: Client) -> None:
    faults, paid = {"a"}, list[str]()

    def respond(messages: list[Any], _: Any) -> ModelResponse:
        order = ToolCallPart("pay", {"customer": messages[0].parts[0].content})
        return ModelResponse([TextPart("paid") if returned(messages) else order], usage=USAGE)

    def pay(customer: str) -> str:
        paid.append(customer)
        return "ok"

    def read(customer: str) -> None:
        if customer in faults:
            faults.remove(customer)
            raise OSError("busy")

    agent = Agent(FunctionModel(respond), name="clerk", tools=[pay], capabilities=[Durability()])

    async def handle(task: AsyncTask) -> None:
        errors = list[OSError]()
        for customer in "abc":
            try:
                await task.step(f"read {customer}", read, customer)
                await agent.run(customer)
            except OSError as error:
                errors.append(error)
        for error in errors:
            raise error

    task = client.queue.push("work", backoff_ms=0).task
    with working(client, handle):
        assert next(stops(client, task)).state == "dead"
        client.queue.retry(task, force=True)
        client.queue.await_(task, wait_ms=60_000)
    assert ("has got the records of this one" in client.queue.show(task).history[-1].reason, paid) == (True, ["b", "c"])

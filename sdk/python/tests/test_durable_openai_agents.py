"""Runs real agents of the OpenAI Agents SDK with a scripted model, and counts their calls."""

import asyncio
import json
from collections import Counter
from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import Any

import pytest
from agents import (
    Agent,
    GuardrailFunctionOutput,
    Model,
    ModelProvider,
    ModelResponse,
    RunContextWrapper,
    Runner,
    SQLiteSession,
    ToolOutputImage,
    Usage,
    function_tool,
    handoff,
    input_guardrail,
)
from openai.types.responses import (
    Response,
    ResponseCompletedEvent,
    ResponseFunctionToolCall,
    ResponseOutputMessage,
    ResponseOutputText,
    ResponseTextDeltaEvent,
)
from test_steps import ended, text
from workers import stops, working

import synod
from synod import AsyncTask, Client, FatalError, Task
from synod.openai_agents import run


def call(tool: str, id: str, **arguments: Any) -> Any:
    return ResponseFunctionToolCall(type="function_call", name=tool, call_id=id, arguments=json.dumps(arguments))


class Scripted(Model, ModelProvider):
    """Makes the calls of each turn, and then answers with the outputs of all tools."""

    def __init__(self, calls: Counter[str], *turns: list[Any], fails_at: int = 0) -> None:
        self.calls, self.turns, self.fails_at = calls, turns, fails_at

    def get_model(self, model_name: str | None) -> Model:
        return self

    async def get_response(self, *, input: list[Any], **_: Any) -> ModelResponse:
        self.calls["model"] += 1
        if self.calls["model"] == self.fails_at:
            raise ConnectionError("the provider is down")
        outputs = {item["call_id"]: item["output"] for item in input if item.get("type") == "function_call_output"}
        text = ResponseOutputText(type="output_text", text=json.dumps(outputs), annotations=[])
        answer = ResponseOutputMessage(id="m", type="message", role="assistant", status="completed", content=[text])
        output = next((turn for turn in self.turns if turn[0].call_id not in outputs), [answer])
        return ModelResponse(output, Usage(requests=1, input_tokens=7, output_tokens=3, total_tokens=10), None)

    async def stream_response(self, _: Any = None, input: Any = None, *more: Any, **named: Any) -> AsyncIterator[Any]:
        yield ResponseTextDeltaEvent.model_construct(type="response.output_text.delta", delta="Let me ")
        whole = await self.get_response(input=input)
        yield ResponseTextDeltaEvent.model_construct(type="response.output_text.delta", delta="see. ")
        usage = {"input_tokens": 7, "output_tokens": 3, "total_tokens": 10}
        response = Response.model_construct(id="r", output=whole.output, usage=usage)
        yield ResponseCompletedEvent.model_construct(type="response.completed", response=response)


def writer(calls: Counter[str], *, fails_at: int = 0) -> Agent[None]:
    """An agent that looks up two words in parallel, and publishes with an approval."""
    second = asyncio.Event()

    @function_tool
    async def look(word: str) -> str:
        calls[word] += 1
        await second.wait() if word == "a" else second.set()
        return word.upper()

    @function_tool(needs_approval=True)
    def publish(text: str) -> str:
        calls["publish"] += 1
        return "published"

    turns = [call("look", word, word=word) for word in "ab"], [call("publish", "p", text="AB")]
    return Agent("writer", model=Scripted(calls, *turns, fails_at=fails_at), tools=[look, publish])


def handler(agent: Agent[None], form: str = "async", *, attempts: int = 1, **options: Any) -> Any:
    async def coroutine(task: AsyncTask) -> Any:
        result = await run(agent, "write", **options)
        assert task.attempt >= attempts
        return json.loads(result.final_output)

    def blocking(task: Task) -> Any:
        return asyncio.run(coroutine(task))

    return coroutine if form == "async" else blocking


def used(client: Client, task: int) -> list[Any]:
    steps = [step for step in client.queue.steps(task) if step.kind == "step"]
    return sorted((step.name, step.usage.tokens if step.usage else 0) for step in steps)


@pytest.mark.parametrize("form", ["def", "async"])
def test_a_failed_attempt_and_an_approval_repeat_no_call(client: Client, form: str) -> None:
    calls: Counter[str] = Counter()
    with working(client, handler(writer(calls, fails_at=2), form)):
        task = client.queue.push("work", backoff_ms=0).task
        shown = stops(client, task)
        assert next(shown).question == 'Allow the call of publish with {"text": "AB"}?'
        assert not calls["publish"]
        client.queue.answer(task, "yes")
        done = next(shown)
    assert (done.result, done.usage.tokens) == ({"a": "A", "b": "B", "p": "published"}, 30)
    assert calls == {"model": 3 + 1, "a": 1, "b": 1, "publish": 1}
    tools = [("writer tool look a", 0), ("writer tool look b", 0), ("writer tool publish p", 0)]
    assert used(client, task) == [("writer model", 10)] * 3 + tools


@pytest.mark.parametrize("form", ["def", "async"])
def test_the_output_has_the_text_of_each_response_once(client: Client, form: str) -> None:
    calls: Counter[str] = Counter()
    with working(client, handler(writer(calls, fails_at=2), form, emit=True)):
        task = client.queue.push("work", backoff_ms=0).task
        shown = stops(client, task)
        next(shown)
        client.queue.answer(task, "yes")
        done = next(shown)
    assert (done.result, done.usage.tokens) == ({"a": "A", "b": "B", "p": "published"}, 30)
    assert calls == {"model": 3 + 1, "a": 1, "b": 1, "publish": 1}
    assert text(client.queue.follow(task)) == "Let me see. " * 3


def test_the_model_reads_why_a_call_was_denied(client: Client) -> None:
    calls: Counter[str] = Counter()
    with working(client, handler(writer(calls))):
        task = client.queue.push("work").task
        shown = stops(client, task)
        next(shown)
        client.queue.answer(task, "not today")
        assert next(shown).result["p"] == "A person has denied this call. The answer was: not today"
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


@pytest.mark.parametrize("wrap", [handoff, lambda agent: agent], ids=["handoff", "agent"])
def test_an_agent_behind_a_handoff_is_durable_too(client: Client, wrap: Any) -> None:
    calls: Counter[str] = Counter()
    second = writer(calls)
    first = Agent("triage", model="by-name", handoffs=[wrap(second)])
    second.handoffs.append(first)
    provider = Scripted(calls, [call("transfer_to_writer", "h")])
    with working(client, handler(first, run_config={"model_provider": provider})):
        task = client.queue.push("work").task
        shown = stops(client, task)
        next(shown)
        client.queue.answer(task, "yes")
        assert next(shown).result["p"] == "published"
    assert calls == {"model": 4, "a": 1, "b": 1, "publish": 1}


@dataclass
class Point:
    x: int


def test_the_model_reads_the_same_outputs_as_without_steps(client: Client) -> None:
    calls: Counter[str] = Counter()
    values = ["text", None, {"b": 1.0, "a": [2]}, {1: 2}, (1, 2), Point(1), b"\xff", ToolOutputImage(file_id="f")]

    @function_tool
    def give(n: int) -> Any:
        calls["give"] += 1
        return values[n]

    @function_tool(output_type=Point)
    def typed() -> Point:
        return Point(2)

    @function_tool(timeout=0.01)
    async def slow() -> None:
        calls["slow"] += 1
        await asyncio.Event().wait()

    turn = [*(call("give", str(n), n=n) for n in range(len(values) + 1)), call("typed", "t"), call("slow", "s")]
    agent = Agent("giver", model=Scripted(calls, turn), tools=[give, typed, slow])
    plain = json.loads(asyncio.run(Runner.run(agent, "write")).final_output)
    with working(client, handler(agent, attempts=2)):
        assert next(stops(client, client.queue.push("work", backoff_ms=0).task)).result == plain
    assert calls == {"model": 2 * 2, "give": 2 * (len(values) + 1), "slow": 2}


def test_a_tool_with_a_schema_may_fail(client: Client) -> None:
    @function_tool(output_type=Point)
    def typed() -> Point:
        raise ValueError("no point")

    agent = Agent("giver", model=Scripted(Counter(), [call("typed", "t")]), tools=[typed])
    plain = json.loads(asyncio.run(Runner.run(agent, "write")).final_output)
    with working(client, handler(agent, attempts=2)):
        assert next(stops(client, client.queue.push("work", backoff_ms=0).task)).result == plain


def delegating(calls: Counter[str], inner: Agent[None]) -> Agent[None]:
    return Agent("outer", model=Scripted(calls, [call("help", "h", input="go")]), tools=[inner.as_tool("help", "")])


def test_an_agent_that_is_a_tool_has_its_own_steps(client: Client) -> None:
    calls: Counter[str] = Counter()
    agent = delegating(calls, Agent("inner", model="by-name"))
    with working(client, handler(agent, attempts=2, run_config={"model_provider": Scripted(calls)})):
        task = client.queue.push("work", backoff_ms=0).task
        assert next(stops(client, task)).result == {"h": "{}"}
    assert calls == {"model": 3}
    inner = [(step.name, step.inside) for step in client.queue.steps(task, all=True) if step.inside]
    assert (inner, client.queue.show(task).usage.tokens) == ([("inner model", "outer tool help h#1")], 30)


@pytest.mark.parametrize("form", ["def", "async"])
def test_a_sub_agent_asks_behind_a_handoff(client: Client, form: str) -> None:
    calls: Counter[str] = Counter()
    inner = Agent("inner", model=Scripted(calls, [call("transfer_to_writer", "t")]), handoffs=[writer(calls)])
    with working(client, handler(delegating(calls, inner), form)):
        shown = stops(client, task := client.queue.push("work").task)
        assert next(shown).details == {"tool": "publish", "arguments": {"text": "AB"}}
        client.queue.answer(task, "yes")
        assert "published" in next(shown).result["h"]
    assert calls == {"model": 6, "a": 1, "b": 1, "publish": 1}


def test_a_sub_agent_with_a_listener_and_a_session_are_durable(client: Client) -> None:
    calls: Counter[str] = Counter()
    events, session = [], SQLiteSession("chat")
    tool = Agent("inner", model=Scripted(calls)).as_tool("help", "", on_stream=events.append)
    agent = Agent("outer", model=Scripted(calls, [call("help", "h", input="go")]), tools=[tool])
    with working(client, handler(agent, attempts=2, session=session)):
        done = next(stops(client, client.queue.push("work", backoff_ms=0).task))
    assert (done.result, done.usage.tokens, calls) == ({"h": "{}"}, 30, {"model": 3})
    assert (len(asyncio.run(session.get_items())), bool(events)) == (4, True)


def test_a_missing_private_name_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr("agents.tool._FailureHandlingFunctionToolInvoker")
    with pytest.raises(ImportError, match=r"openai-agents 0.*FunctionToolInvoker` is missing; upgrade"):
        synod.openai_agents._adapter.__wrapped__()


def test_a_run_needs_a_task() -> None:
    with pytest.raises(FatalError, match="needs a task"):
        asyncio.run(run(writer(Counter()), "write"))


def test_a_replay_that_lacks_a_change_of_the_context_stops(client: Client) -> None:
    calls: Counter[str] = Counter()

    @function_tool
    def add(cart: RunContextWrapper[list[int]]) -> None:
        cart.context.append(900)

    @function_tool(needs_approval=lambda cart, *_: sum(cart.context) > 500)
    def buy() -> None:
        calls["buy"] += 1

    async def handle(_: AsyncTask) -> None:
        model = Scripted(calls, [call("add", "a")], [call("buy", "b")])
        await run(Agent("shop", model=model, tools=[add, buy]), "buy", context=[])

    with working(client, handle):
        shown = stops(client, task := client.queue.push("work").task)
        next(shown)
        client.queue.answer(task, "no")
        assert ((end := next(shown)).state, calls) == ("dead", {"model": 2})
    assert "`add` has changed the context" in end.history[-1].reason


def test_a_guardrail_is_paid_once_in_silence_and_is_final(client: Client) -> None:
    calls: Counter[str] = Counter()

    @input_guardrail(run_in_parallel=False)
    async def guard(*_: Any) -> GuardrailFunctionOutput:
        await Runner.run(Agent("guard", model=Scripted(calls)), "check")
        assert synod.current_task().attempt > 1
        return GuardrailFunctionOutput(None, tripwire_triggered=True)

    with working(client, handler(writer(calls).clone(input_guardrails=[guard]), emit=True)):
        dead = next(stops(client, client.queue.push("work", backoff_ms=0).task))
    assert (dead.state, dead.attempts, calls, text(client.queue.follow(dead.task))) == ("dead", 2, {"model": 1}, "")


def test_a_fatal_error_of_a_tool_is_not_told_to_the_model(client: Client) -> None:
    @function_tool
    def refuse() -> None:
        raise FatalError("never")

    with working(client, handler(Agent("clerk", model=Scripted(Counter(), [call("refuse", "r")]), tools=[refuse]))):
        assert next(stops(client, client.queue.push("work").task)).state == "dead"


@dataclass
class Quote:
    price: int


def test_a_tool_that_ends_its_agent_keeps_its_type(client: Client) -> None:
    calls, results = Counter[str](), []

    @function_tool
    def quote() -> Quote:
        calls["quote"] += 1
        return Quote(3)

    model = Scripted(calls, [call("quote", "q")])
    agent = Agent("seller", model=model, tools=[quote], output_type=Quote, tool_use_behavior="stop_on_first_tool")

    async def handle(task: AsyncTask) -> None:
        results.append((await run(agent, "sell")).final_output)
        await task.sleep("pause", 0.5)

    with working(client, handle):
        client.queue.call("work", wait_ms=60_000)
    assert (results, calls) == ([Quote(3)] * 2, {"model": 1, "quote": 1})


@pytest.mark.parametrize("has_step", [False, True])
def test_a_payment_whose_answer_is_lost_is_not_left_to_the_model_silently(client: Client, has_step: bool) -> None:
    def charge() -> str:
        keys.append(synod.current_task().step_key)
        if len(keys) == 1:
            raise ConnectionError
        return "paid"

    @function_tool
    async def pay() -> str:
        return await synod.current_task().step("fee", charge) if has_step else charge()

    keys, agent = list[str](), Agent("clerk", model=Scripted(Counter(), [call("pay", "p")]), tools=[pay])
    with working(client, handler(agent)):
        end = ended(client, task := client.queue.push("work", backoff_ms=0).task)
    is_warned = "lost only its answer" in " ".join(client.queue.why(task).because)
    assert (end.result["p"] == "paid", len(set(keys)), is_warned) == (True, 1, False)

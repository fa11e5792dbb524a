"""The transcripts of the meter, and of adapters whose models it cannot see."""

import asyncio
import json
import logging
from collections import Counter
from contextlib import suppress
from itertools import takewhile
from typing import Any

import httpx
import pytest
from agents import Agent as OpenAIAgent
from agents import Model, ModelResponse, Usage, function_tool
from anthropic import Anthropic
from billing import KEY, Billing
from conftest import closed_port
from langchain.agents import create_agent
from langchain.tools import ToolRuntime
from langchain_core.language_models.fake_chat_models import GenericFakeChatModel
from langchain_core.messages import AIMessage
from openai import OpenAI
from openai.types.responses import ResponseFunctionToolCall, ResponseOutputMessage, ResponseOutputText
from pydantic_ai import Agent, ModelRetry, RequestUsage, TextPart, ToolCallPart
from pydantic_ai import ModelResponse as Response
from pydantic_ai.models.function import FunctionModel
from spenders import SCHEMA, order
from test_meter import APIS, CHAT, billing, call, fields, parts  # noqa: F401
from transcripts import INPUT, OUTPUT, TOOLS, asked, calls, entries, returned, said, tokens
from workers import stops, working

import synod
import synod.langgraph
import synod.openai_agents
from synod import AsyncTask, Client, Task
from synod._transcript import formats
from synod.pydantic_ai import Durability

# ruff: noqa: F811


def ran(client: Client, handler: Any, **options: Any) -> int:
    with working(client, handler, **options):
        task = client.queue.push("work", attempts_max=1).task
        for _ in takewhile(lambda one: one.state == "parked", stops(client, task)):
            client.queue.answer(task, "go on")
        assert client.queue.await_(task, wait_ms=60_000).state == "done", client.queue.why(task).because
    return task


def chat(prompt: str, tool: Any, is_stream: bool) -> None:
    api, messages = (
        OpenAI().chat.completions,
        [{"role": "system", "content": "Buy."}, {"role": "user", "content": prompt}],
    )
    terms = {"model": "gpt-4o", "tools": [{"type": "function", "function": {"name": "order", "parameters": SCHEMA}}]}
    while True:
        got = api.create(messages=messages, stream=is_stream, **terms)
        reply, *_ = [one.choices[0].delta for one in got] if is_stream else [got.choices[0].message]
        if not reply.tool_calls:
            return
        [own] = reply.tool_calls
        messages += [
            reply,
            {"role": "tool", "tool_call_id": own.id, "content": tool(**json.loads(own.function.arguments))},
        ]


def responses(prompt: str, tool: Any, is_stream: bool) -> None:
    api, items = OpenAI().responses, [{"role": "user", "content": [{"type": "input_text", "text": prompt}]}]
    terms = {"instructions": "Buy.", "tools": [{"type": "function", "name": "order", "parameters": SCHEMA}]}
    while True:
        got = api.create(model="gpt-4o", input=items, stream=is_stream, **terms)
        [own] = ([*got][-1].response if is_stream else got).output
        if own.type == "message":
            return
        items += [
            own,
            {"type": "function_call_output", "call_id": own.call_id, "output": tool(**json.loads(own.arguments))},
        ]


def messages(prompt: str, tool: Any, is_stream: bool) -> None:
    api, turns = Anthropic().messages, [{"role": "user", "content": prompt}]
    terms = {"model": "claude-sonnet-4-5", "system": "Buy.", "tools": [{"name": "order", "input_schema": SCHEMA}]}
    while True:
        got = api.create(messages=turns, max_tokens=500, stream=is_stream, **terms)
        [own] = [[*got][1].content_block] if is_stream else got.content
        if own.type == "text":
            return
        result = {
            "type": "tool_result",
            "tool_use_id": own.id,
            "content": [{"type": "text", "text": tool(**own.input)}],
        }
        turns += [{"role": "assistant", "content": [own]}, {"role": "user", "content": [result]}]


@pytest.mark.parametrize(("is_stream", "replay"), [(False, False), (True, True)])
@pytest.mark.parametrize("agent", [chat, responses, messages])
def test_the_transcript_has_what_the_provider_has_got_and_sent(
    client: Client, billing: Billing, agent: Any, is_stream: bool, replay: bool
) -> None:
    synod.meter(replay=replay)
    recorded = synod.step(order)

    def handler(task: Task) -> None:
        def tool(item: str) -> str:
            if replay:  # The next run gets the reply from its record.
                task.ask("pause")
            return recorded(item)

        agent("JOB<a 2>", tool, is_stream)

    task = ran(client, handler, prompts=True)
    made, tools = billing.judge(calls(client, task)), calls(client, task, "execute_tool")
    assert made[0][INPUT] == [said("system", "Buy."), said("user", "JOB<a 2>")]
    assert made[0][TOOLS] == [{"type": "function", "name": "order", "parameters": SCHEMA}]
    assert all(one["gen_ai.response.finish_reasons"] in (["stop"], ["tool_calls"]) for one in made)
    assert {one.get("synod.recorded") for one in made} == {replay or None}
    assert (len(made), len(entries(client, task))) == (3, 3 + 2 * (3 + 2))
    steps = [f"{one.name}#1" for one in client.queue.steps(task) if one.name != "pause"]
    assert [one["step"] for one in (calls(client, task) if replay else tools)] == steps


@pytest.mark.parametrize("replay", [False, True])
def test_without_the_option_no_prompt_is_stored(client: Client, billing: Billing, replay: bool) -> None:
    synod.meter(replay=replay)

    async def handler(task: AsyncTask) -> None:
        async def ask(path: str, stream: bool) -> None:
            _ = [part async for part in parts("httpx", billing.url + path, fields("", path, stream=stream))]

        for path in APIS:
            await ask(path, False)
            await task.step("own", ask, path, True)

    made = calls(client, task := ran(client, handler))
    assert [(tokens(one), one["synod.cost"]) for one in made] == [(item.tokens, item.cost) for item in billing.bill]
    assert [one.get(OUTPUT) for one in made] == [[said("assistant", "all ordered")] if replay else None] * 8
    assert [one["step"].partition("/")[0] for one in made[1::2]] == [f"own#{n}" for n in range(1, 5)]
    assert "JOB" not in str(entries(client, task))


def test_failed_calls_show(client: Client, billing: Billing) -> None:
    synod.meter()

    @synod.step
    async def look(word: str) -> None:
        raise KeyError(word)

    async def handler(_: AsyncTask) -> None:
        with closed_port() as port:
            nowhere = f"http://127.0.0.1:{port.getsockname()[1]}"
            for url, words in (nowhere, ""), (billing.url, "refused"), (billing.url, "cut"):
                with suppress(httpx.HTTPError):
                    _ = [part async for part in parts("httpx", f"{url}{CHAT}?key={KEY}", fields(words, stream=True))]
        with suppress(KeyError):
            await look("a")

    unsent, refused, cut, tool = made = calls(client, ran(client, handler, prompts=True))
    assert [one["error.type"] for one in made] == ["ConnectError", "400", "RemoteProtocolError", "KeyError"]
    assert (unsent["synod.cost"], refused["synod.cost"], refused["error.message"][:4]) == (0, 0, "no [")
    assert (cut["synod.estimated"], cut[OUTPUT]) == (True, [said("assistant", "all ordered")])
    assert (tool["gen_ai.tool.call.arguments"], KEY in str(made)) == ({"word": "a"}, False)


def test_a_huge_prompt_is_cut_and_sent_in_parts(client: Client, billing: Billing) -> None:
    synod.meter()
    long = [{"type": "text", "text": f"{n}{'茶' * 250_000}{n}"} for n in range(3)]
    image = {"type": "image_url", "image_url": {"url": f"data:image/png;base64,{'A' * 9_000}"}}
    contents = [long, *([one] for one in long), [image], "\ud800", *map(str, range(1_100)), "JOB<a 0>"]
    body = json.dumps({"model": "gpt-4o", "messages": [{"role": "user", "content": one} for one in contents]})
    [made] = calls(client, ran(client, lambda _: httpx.post(billing.url + CHAT, content=body).text, prompts=True))
    shown = [one["parts"] for one in made[INPUT]]
    assert (len(shown), [one["content"][0] + one["content"][-1] for one in shown[0]]) == (1_107, ["00", "11", "22"])
    assert 199_000 < len(shown[1][0]["content"]) <= 200_000
    assert shown[4] == [{"type": "blob", "modality": "image", "mime_type": "image/png"}]


@pytest.mark.parametrize("fault", ["payload", "entries", "conversion"])
def test_a_task_goes_on_without_its_transcript(
    client: Client, billing: Billing, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture, fault: str
) -> None:
    synod.meter()
    if fault == "conversion":
        monkeypatch.setattr(formats, "prompt", lambda *_: 1 / 0)
    else:
        client.space.set(*("body_max_bytes", 1_024) if fault == "payload" else ("task_steps_max", 4))
    with caplog.at_level(logging.WARNING, "synod"):
        task = ran(client, lambda _: [call(str(n)).json()["choices"][0]["index"] for n in range(3)], prompts=True)
    assert (client.queue.show(task).result, caplog.text.count("incomplete")) == ([0, 0, 0], 1)
    assert len(calls(client, task)) == (2 if fault == "entries" else 3)


def test_only_tasks_that_call_models_write(client: Client, billing: Billing, monkeypatch: pytest.MonkeyPatch) -> None:
    sent, plain = Counter[str](), Client._send
    monkeypatch.setattr(Client, "_send", lambda own, path, *more: sent.update([path]) or plain(own, path, *more))
    ran(client, lambda task: task.step("own", int) + synod.step(lambda: 1)(), prompts=True)
    synod.meter()
    call()
    assert sent["queue/annotate"] == 0
    ran(client, lambda _: [call().text for _ in range(3)])
    assert sent["queue/annotate"] == 3


def weigh(item: str) -> dict[str, float]:
    """Weigh an item."""
    if item == "air":
        raise ModelRetry("too light")
    return {"kg": 0.5}


async def pydantic_ai(item: str) -> None:
    def reply(history: Any, _: Any) -> Response:
        part = TextPart("done") if len(history) > 1 else ToolCallPart("weigh", {"item": item}, "c1")
        return Response([part], usage=RequestUsage(input_tokens=2_000, output_tokens=500))

    model = FunctionModel(reply, model_name="gpt-4o")
    await Agent(model, name="clerk", instructions="Weigh.", tools=[weigh], capabilities=[Durability()]).run("secret")


async def openai_agents(item: str) -> None:
    class Scripted(Model):
        model, stream_response = "gpt-4o", None

        async def get_response(self, *, input: Any, **_: Any) -> ModelResponse:
            text = ResponseOutputText(type="output_text", text="done", annotations=[])
            done = ResponseOutputMessage(id="m", type="message", role="assistant", status="completed", content=[text])
            own = ResponseFunctionToolCall(
                type="function_call", call_id="c1", name="weigh", arguments=json.dumps({"item": item})
            )
            return ModelResponse([done if len(input) > 1 else own], Usage(input_tokens=2_000, output_tokens=500), None)

    agent = OpenAIAgent("clerk", instructions="Weigh.", model=Scripted(), tools=[function_tool(weigh)])
    await synod.openai_agents.run(agent, "secret")


async def langgraph(item: str) -> None:
    class Scripted(GenericFakeChatModel):
        def bind_tools(self, tools: Any, **_: Any) -> Any:
            return self.bind(tools=tools)

    def injected(item: str, runtime: ToolRuntime) -> Any:
        """Weigh an item."""
        return weigh(item)

    injected.__name__ = "weigh"
    used = {"input_tokens": 2_000, "output_tokens": 500, "total_tokens": 2_500}
    about = {"usage_metadata": used, "response_metadata": {"model_name": "gpt-4o"}}
    own = AIMessage("", tool_calls=[{"id": "c1", "name": "weigh", "args": {"item": item}}], **about)
    model = Scripted(messages=iter([own, AIMessage("done", **about)]))
    with suppress(ModelRetry):
        await synod.langgraph.run(
            create_agent(model, [injected], name="clerk", system_prompt="Weigh."), {"messages": ["secret"]}
        )


@pytest.mark.parametrize("agent", [pydantic_ai, openai_agents, langgraph])
def test_an_adapter_tells_the_calls_of_a_model_that_the_meter_cannot_see(client: Client, agent: Any) -> None:
    task = ran(client, lambda _: asyncio.run(agent("tea")), prompts=True)
    first, tool, last = made = calls(client, task)
    result = returned("c1", "{'kg': 0.5}" if agent is openai_agents else {"kg": 0.5})
    story = [said("system", "Weigh."), said("user", "secret"), asked(("c1", "weigh", {"item": "tea"})), result]
    assert (first[INPUT] + first[OUTPUT] + tool[OUTPUT], last[INPUT]) == (story, story)
    assert (last[OUTPUT], [one["name"] for one in last[TOOLS]]) == ([said("assistant", "done")], ["weigh"])
    assert (tokens(last), last["synod.cost"], last["gen_ai.request.model"]) == (2_500, 1_000, "gpt-4o")
    assert [one["gen_ai.agent.name"] for one in made] == ["clerk"] * 3

    async def handler(_: AsyncTask) -> None:
        await agent("air")

    first, tool, *_ = calls(client, task := ran(client, handler))
    assert (first[OUTPUT], "secret" in str(entries(client, task))) == ([asked(("c1", "weigh", {"item": "air"}))], False)
    assert (tool["error.type"], tool["error.message"]) == ("ModelRetry", "too light")
    assert tool["gen_ai.tool.call.arguments"] == {"item": "air"}


def test_a_sub_agent_without_a_name_does_not_take_that_of_its_supervisor(client: Client, billing: Billing) -> None:
    async def order(item: str) -> str:
        """Order an item."""
        await create_agent("openai:gpt-4o").ainvoke({"messages": ["JOB<b 0>"]})
        return f"RECEIPT {item}"

    agent = create_agent("openai:gpt-4o", [order], name="boss")
    task = ran(client, lambda _: asyncio.run(synod.langgraph.run(agent, {"messages": ["JOB<a 1>"]})) and None)
    assert [one.get("gen_ai.agent.name") for one in calls(client, task)] == ["boss", None, "boss", "boss"]


def test_a_handoff_changes_the_agent(client: Client, billing: Billing) -> None:
    class Handing(Model):
        stream_response = None

        async def get_response(self, **_: Any) -> ModelResponse:
            own = ResponseFunctionToolCall(type="function_call", call_id="c", name="transfer_to_buyer", arguments="{}")
            return ModelResponse([own], Usage(), None)

    agent = OpenAIAgent("triage", model=Handing(), handoffs=[OpenAIAgent("buyer", model="gpt-4o")])
    task = ran(client, lambda _: asyncio.run(synod.openai_agents.run(agent, "JOB<a 0>")).final_output)
    assert [one["gen_ai.agent.name"] for one in calls(client, task)] == ["triage", "buyer"]


def test_the_exception_of_such_a_model_shows(client: Client) -> None:
    agent = Agent(FunctionModel(lambda *_: {}["a"], model_name="own"), name="clerk", capabilities=[Durability()])

    async def handler(_: AsyncTask) -> None:
        with suppress(KeyError):
            await agent.run("Hello")

    [made] = calls(client, ran(client, handler, prompts=True))
    assert (made["error.type"], made["gen_ai.request.model"], made[INPUT]) == (
        "KeyError",
        "own",
        [said("user", "Hello")],
    )

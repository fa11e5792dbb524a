"""Calls Synod's tools through the real frameworks, without a model."""

import asyncio
import json
from typing import Any

import pytest

from synod import Client


@pytest.fixture
def work(client: Client) -> Client:
    client.queue.push("work", {"title": "fix the login test"})
    return client


def finish(client: Client, taken: str, done: str) -> None:
    """Check what the tools said and did."""
    assert "fix the login test" in taken
    assert "done" in done
    [task] = client.queue.list("work").tasks
    assert (task.state, task.result) == ("done", "fixed")


def handle(taken: str) -> str:
    """The handle of a task in the text of `next_work`, as a model reads it."""
    return next(word.strip("`,.;:)(") for word in taken.split() if "@" in word)


def test_langgraph(work: Client) -> None:
    from synod.langgraph import tools

    own = {tool.name: tool for tool in tools("heron", work)}
    taken = own["next_work"].invoke({})
    finish(work, taken, own["done"].invoke({"task": handle(taken), "result": "fixed"}))


def test_openai_agents(work: Client) -> None:
    from agents import FunctionTool

    from synod.openai_agents import tools

    own = {tool.name: tool for tool in tools("heron", work) if isinstance(tool, FunctionTool)}

    def call(name: str, **arguments: Any) -> str:
        answer = own[name].on_invoke_tool(None, json.dumps(arguments))  # type: ignore[arg-type]
        return str(asyncio.run(answer))  # type: ignore[arg-type]

    taken = call("next_work")
    finish(work, taken, call("done", task=handle(taken), result="fixed"))


def test_crewai(work: Client) -> None:
    from synod.crewai import tools

    own = {tool.name: tool for tool in tools("heron", work)}
    taken = own["next_work"].run()
    finish(work, taken, own["done"].run(task=handle(taken), result="fixed"))


BROKEN = ['{"queue": "wo', "[1]", "null", '{"queue": NaN}', '{"queue": {}, "self": 1}']


def test_a_run_of_openai_agents_goes_on_after_broken_arguments(work: Client) -> None:
    from agents import Agent, Model, ModelResponse, RunConfig, Runner, Usage
    from openai.types.responses import ResponseFunctionToolCall, ResponseOutputMessage, ResponseOutputText

    from synod.openai_agents import tools

    class Clumsy(Model):
        left = iter(enumerate(BROKEN))

        async def get_response(self, *_: Any, **__: Any) -> ModelResponse:
            text = ResponseOutputText(type="output_text", text="enough", annotations=[])
            said: Any = ResponseOutputMessage(
                id="", type="message", role="assistant", status="completed", content=[text]
            )
            if call := next(self.left, None):
                said = ResponseFunctionToolCall(
                    type="function_call", name="next_work", call_id=str(call[0]), arguments=call[1]
                )
            return ModelResponse([said], Usage(), None)

        def stream_response(self, *_: Any, **__: Any) -> Any:
            raise NotImplementedError

    agent = Agent(name="heron", model=Clumsy(), tools=tools("heron", work))
    run = asyncio.run(Runner.run(agent, "work", run_config=RunConfig(tracing_disabled=True)))
    texts = [item.output for item in run.new_items if item.type == "tool_call_output_item"]
    assert [text.partition(":")[0] for text in texts] == ["invalid"] * len(BROKEN)


@pytest.mark.parametrize("sent", [*BROKEN, {"queue": {}, "self": 1}, {"queue": float("nan")}, {"queue": "\ud800"}])
def test_langgraph_and_crewai_get_a_text_for_broken_arguments(work: Client, sent: Any) -> None:
    from synod import crewai, langgraph

    [of_langgraph] = [tool for tool in langgraph.tools("heron", work) if tool.name == "done"]
    [of_crewai] = [tool for tool in crewai.tools("heron", work) if tool.name == "done"]
    texts = [of_langgraph.invoke(sent), asyncio.run(of_langgraph.ainvoke(sent))]
    if isinstance(sent, dict):
        texts.append(of_langgraph.invoke({"type": "tool_call", "id": "1", "name": "done", "args": sent}).content)
        texts.append(of_crewai.run(**{name: value for name, value in sent.items() if name != "self"}))
    else:
        texts.append(of_crewai.run(sent))
    assert [text.partition(":")[0] for text in texts] == ["invalid"] * len(texts)

"""`spenders.py NAME`: forks a worker for each line with variables on standard input, and prints its process id.

Each function makes an agent that takes a prompt. Those without an adapter are durable through the meter.
"""

import asyncio
import gc
import json
import os
import sys
import urllib.request
from pathlib import Path
from typing import Any

import synod

MODEL, CLAUDE = "gpt-4o", "claude-sonnet-4-5"
SCHEMA = {"type": "object", "properties": {"item": {"type": "string"}}, "required": ["item"]}


def order(item: str) -> str:
    """Order an item.

    Args:
        item: Its name.
    """
    sent = json.dumps({"item": item}).encode()
    return urllib.request.urlopen(f"{os.environ['OPENAI_BASE_URL']}/effect", sent).read().decode()


def recorded() -> Any:
    synod.meter(replay=True)
    return synod.step(order)


def pydantic_ai(model: str = f"openai-chat:{MODEL}") -> Any:
    from pydantic_ai import Agent

    from synod.pydantic_ai import Durability

    return Agent(model, name="buyer", tools=[order], capabilities=[Durability(emit=True)]).run


def pydantic_ai_with_anthropic() -> Any:
    return pydantic_ai(f"anthropic:{CLAUDE}")


def openai_agents() -> Any:
    from agents import Agent, function_tool

    from synod.openai_agents import run

    return lambda prompt: run(Agent("buyer", model=MODEL, tools=[function_tool(order)]), prompt)


def langgraph() -> Any:
    from langchain.agents import create_agent

    from synod.langgraph import run

    agent = create_agent(f"openai:{MODEL}", [order])
    return lambda prompt: run(agent, {"messages": [prompt]}, emit=True)


def openai() -> Any:
    from openai import OpenAI

    tool, create = recorded(), OpenAI().chat.completions.create
    tools = [{"type": "function", "function": {"name": "order", "parameters": SCHEMA}}]

    def run(prompt: str) -> None:
        said = [{"role": "user", "content": prompt}]
        while (reply := create(model=MODEL, messages=said, tools=tools).choices[0].message).tool_calls:
            result = tool(**json.loads(reply.tool_calls[0].function.arguments))
            said += [reply, {"role": "tool", "tool_call_id": reply.tool_calls[0].id, "content": result}]

    return lambda prompt: asyncio.to_thread(run, prompt)


def anthropic() -> Any:
    from anthropic import AsyncAnthropic

    tool, stream = recorded(), AsyncAnthropic().messages.stream

    async def run(prompt: str) -> None:
        said, tools = [{"role": "user", "content": prompt}], [{"name": "order", "input_schema": SCHEMA}]
        while True:
            async with stream(model=CLAUDE, messages=said, tools=tools, max_tokens=64_000) as events:
                [block] = (await events.get_final_message()).content
            if block.type == "text":
                return
            result = {"type": "tool_result", "tool_use_id": block.id, "content": tool(**block.input)}
            said += [{"role": "assistant", "content": [block]}, {"role": "user", "content": [result]}]

    return run


def crewai() -> Any:
    from crewai import Agent, Crew, Task
    from crewai.tools import tool

    tools = [tool("order")(recorded())]

    def run(prompt: str) -> Any:
        agent = Agent(role="buyer", goal="Order.", backstory="Orders.", llm=MODEL, tools=tools)
        return Crew(
            agents=[agent], tasks=[Task(description=prompt, expected_output="Text", agent=agent)]
        ).kickoff_async()

    return run


def google_adk() -> Any:
    from google.adk import Agent
    from google.adk.runners import InMemoryRunner

    agent = Agent(name="buyer", model="gemini-2.5-flash", tools=[recorded()])
    return lambda prompt: InMemoryRunner(agent).run_debug(prompt, quiet=True)


def agent_framework() -> Any:
    from agent_framework import Agent
    from agent_framework.openai import OpenAIChatCompletionClient

    return Agent(OpenAIChatCompletionClient(model=MODEL), tools=[recorded()]).run


def smolagents() -> Any:
    from smolagents import OpenAIModel, ToolCallingAgent, tool

    tools = [tool(recorded())]
    return lambda prompt: asyncio.to_thread(ToolCallingAgent(tools, OpenAIModel(MODEL), verbosity_level=-1).run, prompt)


def autogen() -> Any:
    from autogen_agentchat.agents import AssistantAgent
    from autogen_ext.models.openai import OpenAIChatCompletionClient

    terms = {"model_client": OpenAIChatCompletionClient(model=MODEL), "tools": [recorded()], "max_tool_iterations": 20}
    return lambda prompt: AssistantAgent("buyer", **terms).run(task=prompt)


def strands() -> Any:
    from strands import Agent, tool
    from strands.models.openai import OpenAIModel

    tools = [tool(recorded())]
    return lambda prompt: Agent(OpenAIModel(model_id=MODEL), tools=tools, callback_handler=None).invoke_async(prompt)


def trees() -> Any:
    """Run the programs of `test_trees`."""
    from anthropic import AsyncAnthropic
    from openai import AsyncOpenAI
    from pydantic_ai import Agent

    from synod.pydantic_ai import Durability

    synod.meter()
    agent = Agent(f"openai-chat:{MODEL}", name="a", model_settings={"max_tokens": 500}, capabilities=[Durability()])
    apis = {MODEL: AsyncOpenAI().chat.completions, CLAUDE: AsyncAnthropic().messages}

    @agent.tool_plain
    async def order(item: str) -> str:
        if "nested" in item:
            await agent.run(f"JOB<{item.split()[1]} 1>")
        return f"RECEIPT {item}"

    async def call(model: str, prompt: str, inner: str = "") -> None:
        said = [{"role": "user", "content": prompt}]
        async for _ in await apis[model].create(model=model, messages=said, max_tokens=500, stream=True):
            inner = inner and await call(model, inner)

    async def run(op: list[Any]) -> Any:
        task, (kind, name, *parts) = synod.current_task(), op
        if kind == "children":
            return await task.gather([await task.spawn("work", part, name=name, backoff_ms=0) for part in parts])
        if kind == "all":
            return await asyncio.gather(*map(run, parts))

        async def own() -> None:
            await (agent.run if kind == "agent" else call)(*parts)

        return await task.step(name, own)

    return run


def work(name: str, agent: Any) -> None:
    if not agent:
        os.execvp("node", ["node", str(Path(__file__).parents[3] / "typescript/test/support/spenders.js"), name])

    @synod.worker("work", concurrency=100, prompts="PROMPTS" in os.environ)
    async def answer(task: synod.AsyncTask) -> None:
        await agent(task.body)

    synod.run()


if __name__ == "__main__":
    ids = os.fdopen(os.dup(1), "w")
    os.dup2(2, 1)
    made = None if sys.argv[1].endswith(".js") else globals()[sys.argv[1]]()
    gc.freeze()  # Or else each fork walks through the framework, and copies its pages.
    for line in sys.stdin:
        os.environ.update(json.loads(line))
        if not (process := os.fork()):
            work(sys.argv[1], made)
            break
        print(process, file=ids, flush=True)

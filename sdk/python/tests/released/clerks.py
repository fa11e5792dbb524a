"""`clerks.py PROGRAM`: one agent in each framework, written as the manual of release 0.4 says.

The stored runs were begun with these programs, so a change must keep their requests and steps.
`sdk/typescript/test/support/clerks.js` has those in TypeScript.
"""

import asyncio
import json
import os
import sys
import urllib.request
from collections.abc import Awaitable, Callable
from typing import Any

import synod

Answer = Callable[[str], Awaitable[str]]
MODEL, INSTRUCTIONS, SOLD_OUT = "gpt-4.1", "Help.", "[sold out]"


async def effect(tool: str, order: str, key: str | None = None) -> str:
    url, sent = f"{os.environ['OPENAI_BASE_URL']}/effect", json.dumps({"tool": tool, "order": order, "key": key})
    if await asyncio.to_thread(lambda: urllib.request.urlopen(url, sent.encode()).read()) == b"down":
        raise synod.OutageError("the bank is down")
    return f"[{tool}]"


async def look(order: str) -> str:
    """Look up an order."""
    return await effect("look", order)


async def pay(order: str) -> str:
    """Pay for an order."""
    return await effect("pay", order, synod.current_task().step_key)


async def refund(order: str) -> str:
    """Refund an order."""
    return await effect("refund", order, synod.current_task().step_key)


def failing(error: type[Exception]) -> Answer:
    """A tool that fails with an error which its framework shows to the model."""

    async def reserve(order: str) -> str:
        """Reserve the goods of an order."""
        await effect("reserve", order)
        raise error(SOLD_OUT)

    return reserve


def pydantic_ai() -> Answer:
    from pydantic_ai import Agent, ModelRetry, Tool

    from synod.pydantic_ai import Durability

    async def delegate(order: str) -> str:
        return (await helper.run(order)).output

    async def answer(text: str) -> str:
        return (await clerk.run(text)).output

    tools = [look, failing(ModelRetry), pay, Tool(refund, requires_approval=True), delegate]
    terms = {"model": f"openai-chat:{MODEL}", "tools": tools, "system_prompt": INSTRUCTIONS}
    helper = Agent(name="helper", capabilities=[Durability()], **terms)
    clerk = Agent(name="clerk", capabilities=[Durability(emit=True, history=True)], **terms)
    return answer


def openai_agents() -> Answer:
    from agents import Agent, OpenAIChatCompletionsModel, Runner, function_tool
    from openai import AsyncOpenAI

    from synod.openai_agents import run

    async def delegate(order: str) -> str:
        return (await Runner.run(helper, order)).final_output

    async def answer(text: str) -> str:
        return (await run(clerk, text, emit=True, history=True)).final_output

    tools = [*map(function_tool, (look, pay, delegate)), function_tool(refund, needs_approval=True)]
    tools.append(function_tool(failing(LookupError), failure_error_function=lambda _, error: str(error)))
    terms = {"model": OpenAIChatCompletionsModel(MODEL, AsyncOpenAI()), "tools": tools, "instructions": INSTRUCTIONS}
    helper, clerk = Agent("helper", **terms), Agent("clerk", **terms)
    return answer


def langgraph() -> Answer:
    from langchain.agents import create_agent
    from langchain.agents.middleware import HumanInTheLoopMiddleware
    from langchain_core.tools import StructuredTool, ToolException

    from synod.langgraph import run

    async def delegate(order: str) -> str:
        """Leave an order to the helper."""
        return (await helper.ainvoke({"messages": [order]}))["messages"][-1].content

    async def answer(text: str) -> str:
        return (await run(clerk, {"messages": [text]}, emit=True, history=True))["messages"][-1].content

    reserve = StructuredTool.from_function(coroutine=failing(ToolException), handle_tool_error=True)
    terms = {"model": f"openai:{MODEL}", "tools": [look, reserve, pay, refund, delegate], "system_prompt": INSTRUCTIONS}
    terms["middleware"] = [HumanInTheLoopMiddleware({"refund": True})]
    helper, clerk = create_agent(name="helper", **terms), create_agent(name="clerk", **terms)
    return answer


def meter() -> Answer:
    from openai import AsyncOpenAI

    synod.meter(replay=True)
    create = AsyncOpenAI().chat.completions.create
    tools = {tool.__name__: synod.step(tool) for tool in (look, failing(LookupError), pay, refund)}

    async def use(name: str, order: str) -> str:
        if name == "delegate":
            return await synod.current_task().step(name, answer, order)
        if name == "refund" and await synod.current_task().ask(f"Allow the refund of {order}?") != "yes":
            return "denied"
        try:
            return await tools[name](order)
        except LookupError as error:
            return str(error)

    async def answer(text: str) -> str:
        said: list[Any] = [{"role": "system", "content": INSTRUCTIONS}, {"role": "user", "content": text}]
        while (reply := (await create(model=MODEL, messages=said)).choices[0].message).tool_calls:
            [call] = reply.tool_calls
            result = await use(call.function.name, **json.loads(call.function.arguments))
            said += [reply, {"role": "tool", "tool_call_id": call.id, "content": result}]
        return reply.content

    return answer


if __name__ == "__main__":
    sys.tracebacklimit = 0  # The node stores tracebacks, which would name the folders of this machine.
    agent: Answer = globals()[sys.argv[1]]()

    async def work(task: synod.AsyncTask) -> str:
        return await agent(task.body)

    synod.worker("plain", concurrency=10)(work)
    synod.worker("strict", concurrency=10, strict=True, prompts=True)(work)
    synod.run()

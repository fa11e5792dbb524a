"""`staff.py ADAPTER`: starts a worker for each line with variables on standard input, and prints its process id.

Workers are forks, because importing a framework takes seconds. The clients repeat no request by themselves.
"""

import asyncio
import gc
import json
import os
import sys
import urllib.request
from collections import defaultdict
from collections.abc import Awaitable, Callable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import synod
from synod._replay.steps import Scope


async def effect(tool: str, input: str) -> None:
    told = {"tool": tool, "input": input, "key": synod.current_task().step_key, "process": os.getpid()}
    await asyncio.to_thread(
        urllib.request.urlopen, f"{os.environ['OPENAI_BASE_URL']}/effect", json.dumps(told).encode()
    )


meetings = defaultdict[int, asyncio.Barrier](lambda: asyncio.Barrier(2))


async def clash(input: str) -> None:
    """Fail while the other tool has most of its work left."""
    await meetings[synod.current_task().id].wait()
    if input.endswith("fatal"):
        raise synod.FatalError("no such order")
    for _ in range(100):
        await effect("work", input)


overdue = dict[int, asyncio.Event]()


def spans(step: Any, _: float) -> Iterator[float]:
    """Let a step time out once, when a tool says so."""
    while step.task.id not in overdue:
        yield 0.01
    overdue.pop(step.task.id).set()


async def outlast_timeout(input: str) -> None:
    await overdue.setdefault(synod.current_task().id, asyncio.Event()).wait()
    for _ in range(20):
        await effect("work", input)


async def look(input: str) -> str:
    """Look up an order."""
    if "clash" in input:
        await clash(input)
    if "overdue" in input:
        await outlast_timeout(input)
    await effect("look", input)
    return input.ljust(60_000, ".") if "long" in input else "found"


async def refund(input: str) -> str:
    """Refund an order."""
    await effect("refund", input)
    return "refunded"


async def errand(input: str) -> str:
    """Sleep, and wait for a child and for an answer."""
    task = synod.current_task()
    await task.sleep("pause", 0.1)
    [got] = await task.gather([await task.spawn("chat", "child")])
    return f"{got} {await task.ask('And then?')}"


async def carelessly(input: str, helper: Callable[[], Awaitable[Any]], text: Callable[[Any], str]) -> str:
    """Run a sub-agent. For some inputs, try twice and hide all errors."""
    for _ in range(2):
        with suppress(*[Exception] * ("careless" in input)):
            return text(await helper())
    return "unavailable"


def pydantic_ai() -> Any:
    from pydantic_ai import Agent, Tool
    from pydantic_ai.models.openai import OpenAIChatModel
    from pydantic_ai.providers.openai import OpenAIProvider

    from synod.pydantic_ai import Durability

    model = OpenAIChatModel("scripted", provider=OpenAIProvider(openai_client=client()))

    async def delegate(input: str) -> str:
        return await carelessly(input, lambda: helper.run(input), lambda result: result.output)

    terms = {"tools": [look, Tool(refund, requires_approval=True), errand, delegate], "system_prompt": "Help."}
    helper = Agent(model, name="helper", capabilities=[Durability()], **terms)
    boss = Agent(model, name="boss", capabilities=[Durability(emit=True, history=True)], **terms)

    async def answer(text: str) -> str:
        return (await boss.run(text)).output

    return answer


def openai_agents() -> Any:
    from agents import Agent, OpenAIChatCompletionsModel, function_tool

    from synod.openai_agents import run

    tools = [function_tool(look), function_tool(refund, needs_approval=True), function_tool(errand)]
    terms = {"model": OpenAIChatCompletionsModel("scripted", client()), "instructions": "Help."}
    agent = Agent("clerk", tools=tools, **terms)
    for name in ("helper", "boss"):
        agent = Agent(name, tools=[*tools, agent.as_tool("delegate", "Delegate.")], **terms)

    async def answer(text: str) -> str:
        return (await run(agent, text, emit=True, history=True)).final_output

    return answer


def langgraph(has_thread: bool = False) -> Any:
    from langchain.agents import create_agent
    from langchain.agents.middleware import HumanInTheLoopMiddleware, ModelRetryMiddleware, ToolRetryMiddleware
    from langchain_openai import ChatOpenAI

    from synod.langgraph import run

    async def delegate(input: str) -> str:
        """Delegate."""
        return await carelessly(
            input, lambda: agent.ainvoke({"messages": [input]}), lambda it: it["messages"][-1].content
        )

    model, approval = ChatOpenAI(model="scripted", max_retries=0), HumanInTheLoopMiddleware({"refund": True})
    agent = create_agent(model, [look, refund, errand, delegate], system_prompt="Help.", middleware=[approval])
    retries = [kind(initial_delay=0) for kind in (ModelRetryMiddleware, ToolRetryMiddleware)]
    careless = create_agent(model, [delegate], system_prompt="Help.", middleware=retries)

    async def answer(text: str) -> str:
        config = {"configurable": {"thread_id": f"of {synod.current_task().exclusive}"}} if has_thread else None
        state = await run(
            careless if "careless" in text else agent, {"messages": [text]}, config, emit=True, history=not has_thread
        )
        return state["messages"][-1].content

    return answer


def langgraph_thread() -> Any:
    return langgraph(has_thread=True)


def client() -> Any:
    from openai import AsyncOpenAI

    made = AsyncOpenAI(max_retries=0)
    assert made.chat.completions  # It is imported at its first use.
    return made


def work(adapter: str) -> None:
    os.environ["OPENAI_API_KEY"] = str(os.getpid())
    if adapter == "vercel":
        os.execvp("node", ["node", str(Path(__file__).parents[3] / "typescript/test/support/staff.js")])
    answer = globals()[adapter]()

    @synod.worker("chat", concurrency=50, prompts="PROMPTS" in os.environ)
    async def chat(task: synod.AsyncTask) -> str:
        return await task.ask("Which?") if task.body == "child" else await answer(task.body.strip())

    @synod.worker("order", cancel_grace=600)
    async def order(task: synod.AsyncTask) -> None:
        async def beside() -> None:
            failure, _ = await asyncio.gather(answer(task.body), answer("refund beside"), return_exceptions=True)
            if isinstance(failure, Exception):
                if "handled" in task.body:
                    await task.step("apologise", int)
                raise failure

        def bug(place: str) -> None:
            if place in task.body and task.attempt == 1:
                raise KeyError("the next deployment knows this")

        async def talk() -> None:
            bug("bug before")
            await (task.step("agent", answer, task.body) if "nested" in task.body else answer(task.body))
            bug("bug after")

        if "twice" in task.body:
            await talk()
        if "coupon" in task.body:
            with suppress(ValueError):
                await task.step("coupon", int, "expired")
        try:
            if "beside" in task.body:
                await task.with_options(retries=1, backoff=0.2).step("tries", beside)
            elif "overdue" in task.body:
                Scope.spans = spans
                await task.with_options(retries=task.body.count("retried"), backoff=0, timeout=1).step("tries", talk)
            else:
                await (
                    task.with_options(retries=2, backoff=0).step("tries", talk) if "retried" in task.body else talk()
                )
            await task.step("ship", int)
        except Exception as error:
            is_urgent = "clash" in task.body or "overdue" in task.body
            shielded = task.with_options(shielded=True)

            async def approve() -> None:
                await task.ask("Undo?")

            await (shielded.step("release", effect, "release", "") if is_urgent else shielded.step("approve", approve))
            await shielded.step("undo", bool, isinstance(error, synod.TaskCancelled))
            raise

    synod.run()


if __name__ == "__main__":
    os.environ["OPENAI_API_KEY"] = "0"
    globals().get(sys.argv[1], object)()
    gc.freeze()  # Or else each fork walks through the framework, and copies its pages.
    for line in sys.stdin:
        if not (process := os.fork()):
            os.environ.update(json.loads(line))
            os.dup2(2, 1)
            work(sys.argv[1])
            break
        print(process, flush=True)

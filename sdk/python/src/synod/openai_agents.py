"""Synod's tools and durable runs for the OpenAI Agents SDK: `pip install 'synod-node[openai-agents]'`.

from synod.openai_agents import run, tools

agent = Agent(name="heron", tools=tools("heron"))
result = await run(agent, task.body)
"""

from __future__ import annotations

import asyncio
from typing import Any

from agents import Agent, FunctionTool, RunResult
from agents.tool import Tool

from ._adapters import tools as _tools
from ._client.blocking import Client


async def run(agent: Agent[Any], input: Any, *, emit: bool = False, **options: Any) -> RunResult:
    """Like `Runner.run`, but model calls and tool calls are steps of the running task, and approvals are questions.

    With `emit`, the models stream their text to the output of the task. It needs `openai-agents` 0.20 or newer.
    """
    from ._adapters import openai  # The tools also work with older releases.

    return await openai.run(agent, input, emit, options)


def tools(agent: str, client: Client | None = None, groups: str = "work") -> list[Tool]:
    """Return the tools for an agent: see `synod.tools`."""
    return [_function(tool) for tool in _tools.tools(agent, client, groups)]


def _function(tool: _tools.Tool) -> FunctionTool:
    async def invoke(_: Any, arguments: str) -> str:
        return await asyncio.to_thread(tool, arguments)

    # A strict schema would make every argument required.
    return FunctionTool(tool.name, tool.description, tool.schema, invoke, strict_json_schema=False)

"""Synod's tools and durable runs for the OpenAI Agents SDK: `pip install 'synod-node[openai-agents]'`.

from synod.openai_agents import run, tools

agent = Agent(name="heron", tools=tools("heron"))
result = await run(agent, task.body)
"""

from __future__ import annotations

import asyncio
import functools
from typing import Any

from agents import Agent, FunctionTool, RunResult
from agents.tool import Tool

from ._adapters import tools as _tools
from ._adapters import versions
from ._adapters.history import Wanted
from ._client.blocking import Client


async def run(
    agent: Agent[Any], input: Any, *, emit: bool | None = None, history: Wanted = False, **options: Any
) -> RunResult:
    """Like `Runner.run`, but model calls and tool calls are steps of the running task, and approvals are questions.

    With `emit`, the models stream their text to the output of the task. With `history`, the run continues a
    conversation: see `synod.History`. Agents that its tools run are durable too.
    """
    return await _adapter().run(agent, input, emit, history, options)


@functools.cache
def _adapter() -> Any:
    """The tools also work with older releases, so this is checked at the first run."""
    versions.require(
        "openai-agents",
        "agents:Model._cleanup_on_run_end",
        "agents:OpenAIChatCompletionsModel._fetch_response",
        "agents.agent_tool_state:get_agent_tool_state_scope",
        "agents.agent_tool_state:peek_agent_tool_run_result",
        "agents.tool:_FailureHandlingFunctionToolInvoker",
        "agents.tool:_DEFAULT_FAILURE_HANDLED_ATTR",
        "agents.tool:invoke_function_tool",
        "agents.usage:deserialize_usage",
        "agents.usage:serialize_usage",
    )
    from ._adapters import openai

    return openai


def tools(agent: str, client: Client | None = None, groups: str = "work") -> list[Tool]:
    """Return the tools for an agent: see `synod.tools`."""
    return [_function(tool) for tool in _tools.tools(agent, client, groups)]


def _function(tool: _tools.Tool) -> FunctionTool:
    async def invoke(_: Any, arguments: str) -> str:
        return await asyncio.to_thread(tool, arguments)

    # A strict schema would make every argument required.
    return FunctionTool(tool.name, tool.description, tool.schema, invoke, strict_json_schema=False)

"""Synod's tools for the OpenAI Agents SDK: `pip install 'synod-node[openai-agents]'`.

from synod.openai_agents import tools

agent = Agent(name="heron", tools=tools("heron"))
"""

from __future__ import annotations

import asyncio
from typing import Any

from agents import FunctionTool
from agents.tool import Tool

from . import _tools
from ._client import Client


def tools(agent: str, client: Client | None = None, groups: str = "work") -> list[Tool]:
    """Return the tools for an agent: see `synod.tools`."""
    return [_function(tool) for tool in _tools.tools(agent, client, groups)]


def _function(tool: _tools.Tool) -> FunctionTool:
    async def invoke(_: Any, arguments: str) -> str:
        return await asyncio.to_thread(tool, arguments)

    # A strict schema would make every argument required.
    return FunctionTool(tool.name, tool.description, tool.schema, invoke, strict_json_schema=False)

"""Synod's tools for LangGraph and LangChain: `pip install 'synod-node[langgraph]'`.

from synod.langgraph import tools

agent = create_agent(model, tools("heron"))
"""

from __future__ import annotations

from typing import Any

from langchain_core.tools import BaseTool, StructuredTool

from . import _tools
from ._client import Client


def tools(agent: str, client: Client | None = None, groups: str = "work") -> list[BaseTool]:
    """Return the tools for an agent: see `synod.tools`."""
    return [
        _Tool(name=tool.name, description=tool.description, args_schema=tool.schema, func=tool.__call__)
        for tool in _tools.tools(agent, client, groups)
    ]


class _Tool(StructuredTool):
    def _to_args_and_kwargs(self, tool_input: Any, *_: Any, **__: Any) -> tuple[tuple[Any], dict[str, Any]]:
        # As one value: LangChain raises an exception for a text, and for names such as `self`.
        return (tool_input,), {}

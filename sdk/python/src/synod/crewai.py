"""Synod's tools for CrewAI: `pip install 'synod-node[crewai]'`.

from synod.crewai import tools

agent = Agent(role="heron", goal="…", backstory="…", tools=tools("heron"))
"""

from __future__ import annotations

from typing import Any

from crewai.tools import BaseTool
from pydantic import BaseModel, Field, create_model

from ._adapters import tools as _tools
from ._client.blocking import Client

TYPES: dict[str, Any] = {
    "string": str, "integer": int, "number": float, "boolean": bool, "array": list[Any], "object": dict[str, Any],
}  # fmt: skip


def tools(agent: str, client: Client | None = None, groups: str = "work") -> list[BaseTool]:
    """Return the tools for an agent: see `synod.tools`."""
    return [_Tool(tool) for tool in _tools.tools(agent, client, groups)]


class _Tool(BaseTool):
    def __init__(self, tool: _tools.Tool) -> None:
        super().__init__(name=tool.name, description=tool.description, args_schema=_model(tool))
        self._tool = tool

    def _validate_kwargs(self, kwargs: dict[str, Any]) -> Any:
        try:
            return super()._validate_kwargs(kwargs)
        except ValueError:
            return kwargs  # The node tells the model what is wrong.

    def _run(self, whole: Any = None, /, **arguments: Any) -> str:
        return self._tool(whole, **arguments)


def _model(tool: _tools.Tool) -> type[BaseModel]:
    """The arguments as a class, which CrewAI needs."""
    fields: dict[str, Any] = {}
    for name, about in tool.schema.get("properties", {}).items():
        kind = TYPES.get(str(about.get("type")), Any)
        is_required = name in tool.schema.get("required", ())
        missing = ... if is_required else None
        fields[name] = (kind if is_required else kind | None, Field(missing, description=about.get("description")))
    model: type[BaseModel] = create_model(tool.name, **fields)
    return model

"""The tools that Synod offers to language models, for frameworks of other makers.

`synod.langgraph`, `synod.openai_agents` and `synod.crewai` turn them into tools of these frameworks. Names,
descriptions and schemas come from the node: they are those of `synod mcp`.
"""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import quote

from .._client.blocking import Client
from .._errors import Fault, UnknownError
from .._transport.framing import EventReader, json_object
from .._values.json import encode

VERSION = "2026-07-28"
"""The version of the Model Context Protocol."""
META = "io.modelcontextprotocol"
WAIT_MAX = 300.0
"""How long a tool may wait for work, in seconds."""


@dataclass(frozen=True)
class Tool:
    """A tool for a model."""

    name: str
    description: str
    schema: dict[str, Any]
    """The JSON schema of its arguments."""
    _client: Client = field(repr=False)

    def __call__(self, whole: Any = None, /, **arguments: Any) -> str:
        """Call the tool, with named arguments or with all that the model has sent, parsed or not.

        The text is meant for the model, also if the arguments are broken or the call was refused.
        """
        try:
            given = _arguments(arguments if whole is None else whole)
        except (RecursionError, TypeError, ValueError) as error:
            return f"invalid: cannot read the arguments of `{self.name}`: {error}; call it again with a JSON object"
        if self._client._work:
            self._client._work._go_on()
        result = _ask(self._client, "tools/call", {"name": self.name, "arguments": given})
        return "\n".join(part["text"] for part in result["content"] if part["type"] == "text")


def _arguments(sent: Any) -> dict[str, Any]:
    """Return the arguments that have a value, as plain JSON."""
    if isinstance(sent, str):
        sent = json.loads(sent) if sent.strip() else {}
    if not isinstance(sent, dict):
        raise TypeError(f"they are {encode(sent):.40}, not an object")
    given: dict[str, Any] = json.loads(encode(sent).encode())
    return {name: value for name, value in given.items() if value is not None}


def tools(agent: str, client: Client | None = None, groups: str = "work") -> list[Tool]:
    """Return the tools for an agent.

    Args:
        agent: The name of the agent. Tasks and locks that the model takes belong to it.
        client: The client to use. Default: the node of this machine, or of `$SYNOD_URL`.
        groups: The groups of tools, separated by commas: `work`, `share`, `flow` and `decide`.
    """
    client = (client or Client()).as_agent(agent)
    listed = _ask(client, "tools/list", {}, groups)["tools"]
    # Every call is made by this agent.
    hidden = ("as",)
    return [Tool(one["name"], one["description"], _without(one["inputSchema"], hidden), client) for one in listed]


def _without(schema: dict[str, Any], hidden: tuple[str, ...]) -> dict[str, Any]:
    shown = {name: value for name, value in schema.get("properties", {}).items() if name not in hidden}
    return {**schema, "properties": shown}


def _ask(client: Client, method: str, params: dict[str, Any], groups: str = "work,share,flow,decide") -> dict[str, Any]:
    meta = {
        f"{META}/protocolVersion": VERSION,
        f"{META}/clientInfo": {"name": "synod-python", "version": "1"},
        f"{META}/clientCapabilities": {},
    }
    request = {"jsonrpc": "2.0", "id": 1, "method": method, "params": {**params, "_meta": meta}}
    headers = {
        **client._headers,
        "accept": "application/json, text/event-stream",
        "mcp-protocol-version": VERSION,
        "mcp-method": method,
        **({"mcp-name": params["name"]} if "name" in params else {}),
    }
    path = f"/mcp?space={quote(client.space_name)}&tools={groups}"
    answer = client._node.send("POST", path, json.dumps(request).encode(), headers, WAIT_MAX)
    if not answer.startswith(b"{"):
        # A long call is answered as a stream, whose last event is the result.
        events = list(filter(None, map(EventReader().read, answer.split(b"\n")[:-1])))
        answer = next((event[b"data"] for event in reversed(events) if b"data" in event), b"")
    reply = json_object(answer) or {}
    if isinstance(error := reply.get("error"), dict):
        raise Fault(f"{method}: {error.get('message')}")
    if not isinstance(result := reply.get("result"), dict):
        raise UnknownError(f"the call may have been carried out: the answer to {method} has no result")
    return result

"""An agent of Strands delegates with the tool for A2A that comes with it; see `leads.py`."""

import json
from collections.abc import AsyncIterator
from typing import Any

from a2a.client import ClientConfig
from leads import Call, Seen, serve
from strands import Agent
from strands.models import Model
from strands.vended_tools.a2a_client import make_a2a_client


async def tool(call: Call, seen: Seen) -> None:
    class Scripted(Model):
        update_config = structured_output = None

        def get_config(self) -> dict[str, Any]:
            return {}

        async def stream(self, messages: Any, *_: Any, **__: Any) -> AsyncIterator[Any]:
            is_first = not seen.prompt
            seen.prompt = json.dumps([message["content"] for message in messages])
            yield {"messageStart": {"role": "assistant"}}
            if is_first:
                arguments = {"operation": "send_message", "endpoint": call.url, "message": call.text}
                yield {"contentBlockStart": {"start": {"toolUse": {"name": "a2a_client", "toolUseId": "one"}}}}
                yield {"contentBlockDelta": {"delta": {"toolUse": {"input": json.dumps(arguments)}}}}
            else:
                yield {"contentBlockDelta": {"delta": {"text": "Done."}}}
            yield {"contentBlockStop": {}}
            yield {"messageStop": {"stopReason": "tool_use" if is_first else "end_turn"}}

    async with call.http() as http:
        remote = make_a2a_client(allowed_endpoints=[(call.url, ClientConfig(httpx_client=http))])
        await Agent(model=Scripted(), tools=[remote]).invoke_async("Delegate.")


serve(tool=tool)

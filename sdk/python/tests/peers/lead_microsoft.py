"""An agent of Microsoft Agent Framework delegates; see `leads.py`."""

from functools import partial
from typing import Any

from a2a.client import A2ACardResolver
from agent_framework import Agent, BaseChatClient, ChatResponse, Content, FunctionInvocationLayer, Message
from agent_framework.a2a import A2AAgent
from leads import Call, Seen, serve


async def delegate(call: Call, seen: Seen, has_card: bool = False) -> None:
    """With the card it uses a stream, and with only the address a blocking send."""

    class Scripted(FunctionInvocationLayer, BaseChatClient):
        async def _inner_get_response(self, *, messages: Any, **_: Any) -> ChatResponse:
            use = Content.from_function_call("one", "reviewer", arguments={"task": call.text})
            reply = "Done." if seen.prompt else use
            seen.prompt = "\n".join(part.text or part.result or "" for each in messages for part in each.contents)
            return ChatResponse(messages=[Message("assistant", [reply])])

    async with call.http() as http:
        card = await A2ACardResolver(http, call.url).get_agent_card() if has_card else None
        remote = A2AAgent(name="reviewer", url=call.url, agent_card=card, http_client=http)
        response = await Agent(Scripted(), tools=[remote.as_tool()]).run("Delegate.")
    questions = [request.text for request in response.user_input_requests]
    errors = [part.exception for message in response.messages for part in message.contents if part.exception]
    seen.application = "\n".join(questions + errors)


serve(address=delegate, card=partial(delegate, has_card=True))

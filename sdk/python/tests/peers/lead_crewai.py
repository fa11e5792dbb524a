"""A crew of CrewAI delegates; see `leads.py`."""

import json
from functools import partial
from typing import Any

from crewai import Agent, BaseLLM, Crew, Task
from crewai.a2a import A2AClientConfig
from crewai.a2a.auth import BearerTokenAuth
from leads import Call, Seen, serve


def delegate(call: Call, seen: Seen, **settings: Any) -> None:
    class Scripted(BaseLLM):
        def call(self, messages: Any, *_: Any, response_model: Any = None, **__: Any) -> Any:
            is_first = not seen.prompt
            seen.prompt = "\n".join(message["content"] for message in messages)
            reply = {"a2a_ids": [call.card], "is_a2a": is_first, "message": call.text if is_first else "Done."}
            return response_model(**reply) if response_model else f"Final Answer: {json.dumps(reply)}"

        def supports_function_calling(self) -> bool:
            return False

    remote = A2AClientConfig(endpoint=call.card, auth=BearerTokenAuth(token=call.token), **settings)
    lead = Agent(role="lead", goal="Delegate.", backstory="None.", llm=Scripted(model="scripted"), a2a=remote)
    output = Crew(agents=[lead], tasks=[Task(description="Delegate.", expected_output="A text.", agent=lead)]).kickoff()
    if settings:
        # A trusted result skips this model. It is the output of the task, which the next task has in its prompt.
        seen.prompt += output.raw


serve(default=delegate, trusting=partial(delegate, trust_remote_completion_status=True))

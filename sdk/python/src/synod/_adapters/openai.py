"""Durable runs of the OpenAI Agents SDK: copies of the agents, whose models and function tools record steps."""

from __future__ import annotations

import copy
import dataclasses
import json
from typing import Any

from agents import (
    Agent,
    FunctionTool,
    Handoff,
    Model,
    ModelBehaviorError,
    ModelProvider,
    ModelResponse,
    RunConfig,
    Runner,
    RunResult,
    ToolOutputFileContent,
    ToolOutputImage,
    ToolOutputText,
    Usage,
    UserError,
)
from agents.agent_tool_state import get_agent_tool_state_scope, peek_agent_tool_run_result
from agents.tool import invoke_function_tool
from agents.usage import deserialize_usage, serialize_usage
from openai.types.responses import Response
from pydantic import TypeAdapter

from .._errors import FatalError, RateLimitedError, SynodError
from .._replay.steps import StepError
from .._worker.task import Task
from . import adapt as _adapt

_ANY = TypeAdapter(Any)
_COUNTS = ("input_tokens", "output_tokens", "total_tokens", "input_tokens_details", "output_tokens_details")


async def run(agent: Agent[Any], prompt: Any, emits: bool, options: dict[str, Any]) -> RunResult:
    """Run an agent until no call waits for an approval."""
    task = _adapt.required_task("synod.openai_agents.run")
    given = options.pop("run_config", None) or {}
    name = _adapt.run_name(task, agent.name)
    copies = _Copies(task, name, RunConfig(**given) if isinstance(given, dict) else given, emits)
    first, config, state = copies.agent(agent), copies.config(), None
    while True:
        try:
            result = await Runner.run(first, state or prompt, run_config=config, **options)
        except UserError as error:
            # The runner wraps the errors of tools, but the worker must see whether to try again.
            if isinstance(error.__cause__, (SynodError, FatalError, RateLimitedError)):
                raise error.__cause__ from None
            raise
        if not result.interruptions:
            return result
        state = result.to_state()
        for call in result.interruptions:
            if denial := await _adapt.denial(
                task, call.qualified_name or call.name, call.arguments or str(call.raw_item)
            ):
                state.reject(call, rejection_message=denial)
            else:
                state.approve(call)


class _Copies:
    """The durable copies for one run."""

    def __init__(self, task: Task[Any], name: str, config: RunConfig, emits: bool) -> None:
        self.task, self.name, self._config, self.emits = task, name, config, emits
        self._agents: dict[int, tuple[Agent[Any], Agent[Any]]] = {}
        """Each original with its copy. Keeping the original keeps its id unique."""

    def config(self) -> RunConfig:
        provider = _Provider(self, self._config.model_provider)
        return dataclasses.replace(self._config, model=self._model(self._config.model), model_provider=provider)

    def _model(self, model: Any) -> Any:
        return _Model(self, model) if isinstance(model, Model) else model

    def agent(self, original: Agent[Any]) -> Agent[Any]:
        if id(original) in self._agents:
            return self._agents[id(original)][1]
        agent = copy.copy(original)
        self._agents[id(original)] = original, agent

        # The tools of MCP servers are known only here.
        async def get_all_tools(context: Any) -> list[Any]:
            tools = await original.get_all_tools(context)
            return [self._tool(tool) if isinstance(tool, FunctionTool) else tool for tool in tools]

        agent.get_all_tools = get_all_tools
        agent.model = self._model(original.model)
        agent.handoffs = [self._handoff(one) for one in original.handoffs]
        return agent

    def _handoff(self, original: Any) -> Any:
        if not isinstance(original, Handoff):
            return self.agent(original)

        async def invoke(context: Any, arguments: str) -> Agent[Any]:
            return self.agent(await original.on_invoke_handoff(context, arguments))

        return dataclasses.replace(original, on_invoke_handoff=invoke)

    def _tool(self, original: FunctionTool) -> FunctionTool:
        async def invoke(context: Any, arguments: str) -> Any:
            name = f"{self.name} tool {original.name} {context.tool_call_id}"
            output = await _adapt.step(self.task, name, lambda: self._call(original, context, arguments))
            if original.output_json_schema and isinstance(output, str) and output.lstrip()[:1] != "{":
                # The text of an error, which the runner must not check against the schema.
                context._function_tool_default_failure_handled = True
            return output

        tool = copy.copy(original)
        # The timeout applies inside of the step, so that a replay has the same outcome.
        tool.on_invoke_tool, tool.timeout_seconds = invoke, None
        return tool

    async def _call(self, tool: FunctionTool, context: Any, arguments: str) -> Any:
        # An agent that is a tool runs with this configuration, and adds to this usage.
        shared = context.run_config, context.usage
        context.run_config, context.usage = self._config, (usage := Usage())
        try:
            output = await invoke_function_tool(function_tool=tool, context=context, arguments=arguments)
        finally:
            context.run_config, context.usage = shared
            context.usage.add(usage)
            _adapt.count_tokens(usage.total_tokens)
        inner = peek_agent_tool_run_result(context.tool_call, scope_id=get_agent_tool_state_scope(context))
        if inner and inner.interruptions:
            raise StepError(f"cannot ask for an approval inside of tool `{tool.name}`; use a handoff to that agent")
        return _stored(tool, output)


def _stored(tool: FunctionTool, output: Any) -> Any:
    """Return JSON from which the model reads the same as from the output of a tool."""
    parts = output if isinstance(output, (list, tuple)) else [output]
    has_media = any(isinstance(part, (ToolOutputText, ToolOutputImage, ToolOutputFileContent)) for part in parts)
    if has_media or tool.output_json_schema is not None:
        return _ANY.dump_python(output, mode="json", by_alias=True)
    try:
        is_json = str(json.loads(json.dumps(output, allow_nan=False))) == str(output)
    except (TypeError, ValueError):
        is_json = False
    return output if is_json else str(output)


class _Provider(ModelProvider):
    def __init__(self, copies: _Copies, inner: ModelProvider) -> None:
        self._copies, self._inner = copies, inner

    def get_model(self, model_name: str | None) -> Model:
        return _Model(self._copies, self._inner.get_model(model_name))


class _Model(Model):
    def __init__(self, copies: _Copies, inner: Model) -> None:
        self._copies, self._inner = copies, inner

    async def get_response(self, *args: Any, **named: Any) -> ModelResponse:
        async def call() -> dict[str, Any]:
            response = await (self._streamed if self._copies.emits else self._inner.get_response)(*args, **named)
            _adapt.count_tokens(response.usage.total_tokens)
            return {
                "output": [item.model_dump(mode="json", by_alias=True, exclude_unset=True) for item in response.output],
                "usage": serialize_usage(response.usage),
                "response_id": response.response_id,
                "request_id": response.request_id,
                "raw_usage": response.raw_usage,
            }

        stored = await _adapt.step(self._copies.task, f"{self._copies.name} model", call)
        # Without validation, as the client of OpenAI reads a response: providers add fields and values.
        output = Response.model_construct(output=stored["output"]).output
        return ModelResponse(**{**stored, "output": output, "usage": deserialize_usage(stored["usage"])})

    async def _streamed(self, *args: Any, **named: Any) -> ModelResponse:
        """Emit the text of a response as it comes."""
        response, items = None, []
        async for event in self._inner.stream_response(*args, **named):
            if event.type == "response.output_text.delta":
                self._copies.task.emit(event.delta)
            elif event.type == "response.output_item.done":
                items.append(event.item)
            elif event.type == "response.completed":
                response = event.response
            elif event.type in ("response.incomplete", "response.failed", "response.error", "error"):
                raise ModelBehaviorError(f"the stream of the model ended with `{event.type}`")
        if response is None:
            raise ModelBehaviorError("the stream of the model ended without a response")
        counts = {name: getattr(response.usage, name) for name in _COUNTS} if response.usage else {}
        # Some providers send the items only as events.
        return ModelResponse(
            response.output or items, Usage(requests=1, **counts), response.id, getattr(response, "_request_id", None)
        )

    def stream_response(self, *args: Any, **named: Any) -> Any:
        raise StepError("a durable run has no events; pass `emit=True` to `run`")

    def get_retry_advice(self, request: Any) -> Any:
        return self._inner.get_retry_advice(request)

    async def _cleanup_on_run_end(self, owner: object) -> None:
        await self._inner._cleanup_on_run_end(owner)

"""Durable agents of Pydantic AI: `pip install 'synod-node[pydantic-ai]'`.

from synod.pydantic_ai import Durability

agent = Agent(model, name="writer", capabilities=[Durability()])
"""

from __future__ import annotations

import json
from collections.abc import AsyncIterable, AsyncIterator, Awaitable, Callable
from typing import Any

from pydantic_ai import (
    ApprovalRequired,
    DeferredToolRequests,
    DeferredToolResults,
    ModelMessagesTypeAdapter,
    RunContext,
    ToolDenied,
)
from pydantic_ai.durable_exec import (
    JSON_CODEC,
    BaseDurabilityCapability,
    DurabilityEngineSpec,
    DurableOperationId,
    JournalCallableOperationBackend,
    ModelCompactMessagesId,
    ModelRequestId,
    RoleBasedOperationConfig,
    ToolsetCallToolId,
)

from ._adapters import adapt as _adapt
from ._adapters import metering, notes, outputs, pydantic_messages, versions
from ._adapters.history import Wanted, turn_of
from ._errors import StreamError
from ._replay.steps import StepError, Suspended

versions.require(
    "pydantic-ai-slim",
    "pydantic_ai.durable_exec:BaseDurabilityCapability._model_stream_event_handler",
    "pydantic_ai.durable_exec:BaseDurabilityCapability.has_wrap_run_event_stream",
)


class Durability(BaseDurabilityCapability[Any]):
    """Makes the model calls and tool calls of an agent steps of the running task, and its approvals questions.

    Outside of a task the agent runs as it does without this capability. The agent needs a name.

    Args:
        emit: Whether the model streams its text to the output of the task. Default: as the agent around this one.
        history: Whether each run continues a conversation: see `synod.History`. As a sub-agent it has none.
        options: `models`, `event_stream_handler` and `name`, as for the other engines of Pydantic AI.
    """

    engine_spec = DurabilityEngineSpec(
        engine_name="Synod",
        durable_unit_noun="step",
        durable_container_noun="task",
        codec=JSON_CODEC,
        serialization_failure=lambda error: StepError(f"cannot store the result of a step: {error}"),
        control_flow_error_types=(Suspended,),
    )

    def __init__(self, *, emit: bool | None = None, history: Wanted = False, **options: Any) -> None:
        super().__init__(**options)
        self._emits, self._history = emit, history

    @property
    def has_wrap_run_event_stream(self) -> bool:
        """Whether the model has to stream."""
        emits = _adapt.emits() if self._emits is None else self._emits
        return bool(super().has_wrap_run_event_stream or (emits and self.in_durable_context))

    def _model_stream_event_handler(self) -> Any:
        inner = super()._model_stream_event_handler()

        async def handler(ctx: RunContext[Any], stream: AsyncIterable[Any]) -> None:
            events = _emitting(stream)
            if inner:
                await inner(ctx, events)
            async for _ in events:
                pass

        return handler if _adapt.emits() else inner

    @property
    def in_durable_context(self) -> bool:
        """Whether a task is running."""
        return _adapt.running_task() is not None

    def get_durable_operation_backend(self) -> JournalCallableOperationBackend[None]:
        """Return what records the operations of the agent."""
        return _Backend(self.name, self.default_model_id)

    async def wrap_run(self, ctx: RunContext[Any], *, handler: Any) -> Any:
        """Give the run its name and its history."""
        if not (task := _adapt.recording_task()):
            return await super().wrap_run(ctx, handler=handler)
        history = False if _adapt.current_agent() else self._history
        async with _adapt.whole_run(task, self.name, self._emits, ctx.prompt) as own:
            own.speaker = self.name
            async with turn_of(task, own.name, history) as turn:
                if turn and turn.earlier:
                    ctx.messages[:0] = await self._with_system_prompt(ctx, turn.earlier)
                result = await super().wrap_run(ctx, handler=handler)
                if turn:
                    await turn.save(ModelMessagesTypeAdapter.dump_python(result.new_messages(), mode="json"))
                return result

    async def _with_system_prompt(self, ctx: RunContext[Any], stored: list[Any]) -> Any:
        """Only the first turn has the system prompt, and that turn may no longer fit."""
        messages = ModelMessagesTypeAdapter.validate_json(json.dumps(stored))
        if not any(part.part_kind == "system-prompt" for part in messages[0].parts):
            parts = await self.agent.system_prompt_parts(deps=ctx.deps, model=ctx.model, prompt=ctx.prompt)
            messages[0].parts = [*parts, *messages[0].parts]
        return messages

    async def wrap_tool_execute(self, ctx: RunContext[Any], *, call: Any, **more: Any) -> Any:
        """Keep the ruling that a call needs an approval, and notice changes of `deps` that a replay lacks."""
        if not (task := _adapt.recording_task()) or not (run := _adapt.current_agent()):
            return await super().wrap_tool_execute(ctx, call=call, **more)
        asked = notes.asked(task, call.tool_name, call.tool_call_id, call.args)
        if asked and not ctx.tool_call_approved:
            raise ApprovalRequired
        run.called.discard(call.tool_call_id)
        try:
            async with notes.watching(task, call.tool_name, call.tool_call_id, ctx.deps):
                return await super().wrap_tool_execute(ctx, call=call, **more)
        except ApprovalRequired:
            if call.tool_call_id not in run.called:  # Otherwise the step of the tool has it.
                await _adapt.on_thread(asked.write)
            raise

    async def wrap_output_process(self, ctx: RunContext[Any], *, output_context: Any, output: Any, handler: Any) -> Any:
        """Record what output functions and validators return."""
        task, run = _adapt.recording_task(), _adapt.current_agent()
        if not task or not run or ctx.partial_output:
            return await handler(output)
        if not output_context.has_function and not versions.member(
            "pydantic-ai-slim", self.agent, "_output_validators"
        ):
            return await handler(output)
        return await outputs.processed(task, run.name, output, handler)

    async def handle_deferred_tool_calls(
        self, ctx: RunContext[Any], *, requests: DeferredToolRequests
    ) -> DeferredToolResults | None:
        """Ask a person about each call that needs an approval."""
        if not (task := _adapt.recording_task()) or not requests.approvals:
            return None
        approvals = {}
        for call in requests.approvals:
            denial = await _adapt.denial(task, call.tool_name, call.args_as_json_str())
            approvals[call.tool_call_id] = ToolDenied(denial) if denial else True
        return requests.build_results(approvals=approvals)


class _Backend(JournalCallableOperationBackend[None]):
    def __init__(self, agent: str, model: str | None) -> None:
        config = RoleBasedOperationConfig(model=None, event=None, capability=None, tool=None)
        super().__init__(agent_name=agent, default_model_id=model, config=config)
        self._agent = agent

    def execution_attempt(self) -> int:
        task = _adapt.running_task()
        return task.attempt if task else 1

    async def execute(
        self,
        *,
        operation_id: DurableOperationId,
        name: str,
        body: Callable[[], Awaitable[object]],
        cache_key: tuple[object, ...],
        config: None,
    ) -> object:
        async def counted() -> object:
            result = await body()
            if isinstance(operation_id, (ModelRequestId, ModelCompactMessagesId)):
                _count(result)
            if isinstance(operation_id, ModelRequestId) and operation_id.streaming and _is_cut(result):
                raise StreamError
            return result

        if not (task := _adapt.recording_task()):
            return await counted()
        context: Any = next((one for one in cache_key if isinstance(one, RunContext)), None)
        if isinstance(operation_id, ToolsetCallToolId) and context and (run := _adapt.current_agent()):
            run.called.add(context.tool_call_id)
        name = self._step_name(operation_id, name, cache_key, context)
        if type(operation_id) is ModelRequestId:
            return await _adapt.model_step(task, name, counted, pydantic_messages.model_call(cache_key, context))
        if type(operation_id) is ToolsetCallToolId:
            call = pydantic_messages.tool_call_of(cache_key, context and context.tool_call_id)
            return await _adapt.tool_step(task, name, counted, call)
        return await _adapt.step(task, name, counted)

    def _step_name(self, operation: DurableOperationId, name: str, inputs: tuple[object, ...], context: Any) -> str:
        if isinstance(operation, ModelRequestId):
            # Without the name of the model, so that a replay finds the response of a fallback.
            what = "model stream" if operation.streaming else "model"
        elif isinstance(operation, ToolsetCallToolId):
            what = f"tool {inputs[0]}"
        else:
            what = name.removeprefix(f"{self._agent}__")
        run = _adapt.current_agent()
        return " ".join(filter(None, [run.name if run else self._agent, what, context and context.tool_call_id]))


def _count(encoded: Any) -> None:
    response = encoded.get("response", encoded)
    counts = ((response.get("usage") or {}).get(f"{kind}_tokens", 0) for kind in ("input", "output", "cache_read"))
    metering.count(response.get("model_name"), *counts)


def _tokens(encoded: Any) -> int:
    """Read the tokens of a response. That of a stream may be wrapped."""
    usage = encoded.get("response", encoded).get("usage") or {}
    return int(usage.get("input_tokens", 0) + usage.get("output_tokens", 0))


def _is_cut(encoded: Any) -> bool:
    """Whether a provider has not ended its stream. For chat completions, the framework makes up a reason then."""
    response = encoded.get("response", encoded)
    if not response.get("provider_url") or (response.get("provider_details") or {}).get("finish_reason"):
        return False
    return response.get("finish_reason") is None or not (
        _tokens(encoded) or response["finish_reason"] == "content_filter"
    )


async def _emitting(events: AsyncIterable[Any]) -> AsyncIterator[Any]:
    async for event in events:
        if event.event_kind == "part_start" and event.part.part_kind == "text":
            _adapt.emit(event.part.content)
        elif event.event_kind == "part_delta" and event.delta.part_delta_kind == "text":
            _adapt.emit(event.delta.content_delta)
        yield event

"""Durable agents of Pydantic AI: `pip install 'synod-node[pydantic-ai]'`.

from synod.pydantic_ai import Durability

agent = Agent(model, name="writer", capabilities=[Durability()])
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from contextvars import ContextVar
from typing import Any

from pydantic_ai import DeferredToolRequests, DeferredToolResults, RunContext, ToolDenied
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
from ._replay.steps import StepError, Suspended

_run: ContextVar[str | None] = ContextVar("synod_pydantic_ai_run", default=None)
"""The name of the agent's run, with which the names of its steps begin."""


class Durability(BaseDurabilityCapability[Any]):
    """Makes the model calls and tool calls of an agent steps of the running task, and its approvals questions.

    Outside of a task the agent runs as it does without this capability. The agent needs a name.
    """

    engine_spec = DurabilityEngineSpec(
        engine_name="Synod",
        durable_unit_noun="step",
        durable_container_noun="task",
        codec=JSON_CODEC,
        serialization_failure=lambda error: StepError(f"cannot store the result of a step: {error}"),
        control_flow_error_types=(Suspended,),
    )

    @property
    def in_durable_context(self) -> bool:
        """Whether a task is running."""
        return _adapt.running_task() is not None

    def get_durable_operation_backend(self) -> JournalCallableOperationBackend[None]:
        """Return what records the operations of the agent."""
        return _Backend(self.name, self.default_model_id)

    async def wrap_run(self, ctx: RunContext[Any], *, handler: Any) -> Any:
        """Give the run its name."""
        task = _adapt.recording_task()
        token = _run.set(_adapt.run_name(task, self.name) if task else None)
        try:
            return await super().wrap_run(ctx, handler=handler)
        finally:
            _run.reset(token)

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
                _adapt.count_tokens(_tokens(result))
            return result

        if not (task := _adapt.recording_task()):
            return await counted()
        return await _adapt.step(task, self._step_name(operation_id, name, cache_key), counted)

    def _step_name(self, operation: DurableOperationId, name: str, inputs: tuple[object, ...]) -> str:
        context: Any = next((one for one in inputs if isinstance(one, RunContext)), None)
        if isinstance(operation, ModelRequestId):
            # Without the name of the model, so that a replay finds the response of a fallback.
            what = "model stream" if operation.streaming else "model"
        elif isinstance(operation, ToolsetCallToolId):
            what = f"tool {inputs[0]}"
        else:
            what = name.removeprefix(f"{self._agent}__")
        return " ".join(filter(None, [_run.get() or self._agent, what, context and context.tool_call_id]))


def _tokens(encoded: Any) -> int:
    """Read the tokens of a response. That of a stream may be wrapped."""
    usage = encoded.get("response", encoded).get("usage") or {}
    return int(usage.get("input_tokens", 0) + usage.get("output_tokens", 0))

"""Durable runs of the OpenAI Agents SDK: copies of the agents, whose models and function tools record steps.

Tools and guardrails start their sub-agents through `Runner`. So its methods are wrapped on import;
outside of a durable run they only pass on.
"""

from __future__ import annotations

import copy
import dataclasses
import functools
import inspect
import json
from contextvars import ContextVar
from typing import Any

from agents import (
    Agent,
    FunctionTool,
    Handoff,
    ItemHelpers,
    Model,
    RunConfig,
    Runner,
    RunResult,
    ToolOutputFileContent,
    ToolOutputImage,
    ToolOutputText,
    UserError,
)
from agents.agent_tool_state import get_agent_tool_state_scope, peek_agent_tool_run_result
from agents.tool import _DEFAULT_FAILURE_HANDLED_ATTR, _FailureHandlingFunctionToolInvoker, invoke_function_tool
from pydantic import TypeAdapter

from .._errors import FatalError, SynodError
from .._replay import doubts
from .._replay.steps import StepError
from .._values.tagged import pack, unpack
from .._worker.task import Task
from . import adapt as _adapt
from . import notes, openai_messages, versions
from .history import Wanted, turn_of
from .openai_model import DurableModel, DurableProvider
from .telling import ToolCall

TYPED = "synod:typed"
_ANY = TypeAdapter(Any)
_is_in_run = ContextVar("synod_openai_run", default=False)


async def run(
    agent: Agent[Any], prompt: Any, emits: bool | None, history: Wanted, options: dict[str, Any]
) -> RunResult:
    """Run an agent as one turn of its conversation."""
    task = _adapt.required_task("synod.openai_agents.run")
    async with _adapt.whole_run(task, agent.name, emits, prompt) as own:
        copies = _Copies(task, own.name, options.pop("run_config", None))
        if (session := options.get("session")) is not None:
            options["session"] = DurableSession(task, own.name, session)
        async with turn_of(task, own.name, history) as turn:
            new = ItemHelpers.input_to_new_input_list(prompt) if turn else []
            result = await _approving(copies, agent, [*turn.earlier, *new] if turn else prompt, options)
            if turn:
                made = [item.to_input_item() for item in result.new_items if item.type != "tool_approval_item"]
                await turn.save(_ANY.dump_python([*new, *made], mode="json"))
            return result


class DurableSession:
    """A session of the program whose reads and writes are steps, so that a replay adds nothing twice."""

    def __init__(self, task: Task[Any], run: str, inner: Any) -> None:
        self._task, self._run, self._inner = task, run, inner

    def __getattr__(self, name: str) -> Any:
        found = getattr(self._inner, name)
        if name not in ("get_items", "add_items", "pop_item", "clear_session", "run_compaction"):
            return found

        @functools.wraps(found)
        async def recorded(*args: Any, **named: Any) -> Any:
            return await _adapt.step(self._task, f"({name}) {self._run}", lambda: found(*args, **named))

        return recorded


async def _approving(copies: _Copies, agent: Agent[Any], prompt: Any, options: dict[str, Any]) -> RunResult:
    """Run an agent until no call waits for an approval."""
    task = copies.task
    first, config, state = copies.agent(agent), copies.config(), None
    while True:
        token = _is_in_run.set(True)
        try:
            result = await _plain_run(first, state or prompt, run_config=config, **options)
        except UserError as error:
            # The runner wraps the errors of tools, but the worker must see whether to try again.
            if (cause := error.__cause__) and (
                isinstance(cause, (SynodError, FatalError))
                or _adapt.is_for_worker(task, cause)
                or doubts.ends_attempt(task._run, cause)
            ):
                raise cause from cause.__cause__
            raise
        finally:
            _is_in_run.reset(token)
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

    def __init__(self, task: Task[Any], name: str, config: Any) -> None:
        self.task, self.name = task, name
        self._config = config if isinstance(config, RunConfig) else RunConfig(**config or {})
        self._agents: dict[int, tuple[Agent[Any], Agent[Any]]] = {}
        """Each original with its copy. Keeping the original keeps its id unique."""

    def config(self) -> RunConfig:
        provider = DurableProvider(self.task, self.name, self._config.model_provider)
        return dataclasses.replace(self._config, model=self._model(self._config.model), model_provider=provider)

    def _model(self, model: Any) -> Any:
        return DurableModel(self.task, self.name, model) if isinstance(model, Model) else model

    def agent(self, original: Agent[Any]) -> Agent[Any]:
        if id(original) in self._agents:
            return self._agents[id(original)][1]
        agent = copy.copy(original)
        self._agents[id(original)] = original, agent

        # The tools of MCP servers are known only here.
        async def get_all_tools(context: Any) -> list[Any]:
            if own := _adapt.current_agent():  # The runner asks before each turn, also after a handoff.
                own.speaker = original.name
            tools = await original.get_all_tools(context)
            return [
                self._tool(tool, _may_end(original, tool)) if isinstance(tool, FunctionTool) else tool for tool in tools
            ]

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

    def _tool(self, original: FunctionTool, may_end: bool) -> FunctionTool:
        async def invoke(context: Any, arguments: str) -> Any:
            name = f"{self.name} tool {original.name} {context.tool_call_id}"
            handled: list[Exception] = []

            def outcome(stored: Any) -> dict[str, Any]:
                return openai_messages.outcome(original, context, _restored(stored), handled)

            told = ToolCall(original.name, context.tool_call_id, lambda: arguments, outcome)
            async with notes.watching(self.task, original.name, context.tool_call_id, context.context):
                call = functools.partial(self._call, self._frank(original, handled), context, arguments, may_end)
                output = _restored(await _adapt.tool_step(self.task, name, call, told))
            if original.output_json_schema and isinstance(output, str) and output.lstrip()[:1] != "{":
                # The text of an error, which the runner must not check against the schema.
                setattr(context, _DEFAULT_FAILURE_HANDLED_ATTR, True)
            return output

        async def needs_approval(context: Any, arguments: Any, call: str) -> bool:
            asked = notes.asked(self.task, original.name, call, arguments)
            rule = asked or original.needs_approval(context, arguments, call)
            if asks := bool(await rule if inspect.isawaitable(rule) else rule):
                await _adapt.on_thread(asked.write)
            return asks

        tool = copy.copy(original)
        if callable(original.needs_approval):
            tool.needs_approval = needs_approval
        # The timeout applies inside of the step, so that a replay has the same outcome.
        tool.on_invoke_tool, tool.timeout_seconds = invoke, None
        return tool

    async def _call(self, tool: FunctionTool, context: Any, arguments: str, may_end: bool) -> Any:
        # A sub-agent makes its own copies from this configuration.
        shared, context.run_config = context.run_config, self._config
        try:
            output = await invoke_function_tool(function_tool=tool, context=context, arguments=arguments)
        finally:
            context.run_config = shared
        inner = peek_agent_tool_run_result(context.tool_call, scope_id=get_agent_tool_state_scope(context))
        if inner and inner.interruptions:
            raise StepError(
                f"cannot ask for an approval inside of tool `{tool.name}`; use `emit` in place of `on_stream`"
            )
        return _stored(tool, output, may_end)

    def _frank(self, tool: FunctionTool, errors: list[Exception]) -> FunctionTool:
        """Return a tool that does not turn an outage of its sub-agent into a text. It lists its other errors."""
        if not isinstance(tool.on_invoke_tool, _FailureHandlingFunctionToolInvoker):
            return tool
        tool = copy.copy(tool)
        tool.on_invoke_tool = copy.copy(tool.on_invoke_tool)
        handled = versions.member("openai-agents", tool.on_invoke_tool, "_on_handled_error")

        def on_error(own: FunctionTool, error: Exception, *more: Any) -> None:
            if _adapt.is_for_worker(self.task, error) or doubts.ends_attempt(self.task._run, error):
                raise error
            errors.append(error)
            handled(own, error, *more)

        tool.on_invoke_tool._on_handled_error = on_error
        return tool


def _may_end(agent: Agent[Any], tool: FunctionTool) -> bool:
    """Whether the program gets the output of a tool as an object."""
    rule = agent.tool_use_behavior
    stops = tool.name in rule["stop_at_tool_names"] if isinstance(rule, dict) else rule == "stop_on_first_tool"
    return callable(rule) or (stops and agent.output_type not in (None, str))


def _stored(tool: FunctionTool, output: Any, may_end: bool) -> Any:
    """Return JSON from which the model reads the same. An output that can become the result keeps its type."""
    parts = output if isinstance(output, (list, tuple)) else [output]
    has_media = any(isinstance(part, (ToolOutputText, ToolOutputImage, ToolOutputFileContent)) for part in parts)
    if has_media or (tool.output_json_schema is not None and not may_end):
        return _ANY.dump_python(output, mode="json", by_alias=True)
    try:
        is_json = str(json.loads(json.dumps(output, allow_nan=False))) == str(output)
    except (TypeError, ValueError):
        is_json = False
    if is_json:
        return output
    try:
        return {TYPED: pack(output, "the output")} if may_end else str(output)
    except TypeError as error:
        raise StepError(f"the tool `{tool.name}` can end its agent, but {error}") from None


def _restored(stored: Any) -> Any:
    return unpack(stored[TYPED]) if isinstance(stored, dict) and TYPED in stored else stored


def _run(starting_agent: Agent[Any], input: Any, **options: Any) -> Any:
    if not _is_in_run.get() or not _adapt.recording_task():
        return _plain_run(starting_agent, input, **options)
    return run(starting_agent, input, None, False, options)


def _run_streamed(starting_agent: Agent[Any], input: Any, *args: Any, **options: Any) -> Any:
    if not _is_in_run.get() or not (task := _adapt.recording_task()):
        return _plain_run_streamed(starting_agent, input, *args, **options)
    with _adapt.agent_run(task, starting_agent.name, None, input) as own:
        copies = _Copies(task, own.name, options.pop("run_config", None))
        return _plain_run_streamed(copies.agent(starting_agent), input, *args, run_config=copies.config(), **options)


_plain_run, _plain_run_streamed = Runner.run, Runner.run_streamed
Runner.run = staticmethod(functools.wraps(_plain_run)(_run))
Runner.run_streamed = staticmethod(functools.wraps(_plain_run_streamed)(_run_streamed))

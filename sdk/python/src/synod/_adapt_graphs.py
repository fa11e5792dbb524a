"""Durable runs of LangGraph: checkpoints keep the nodes that have ended, and steps the calls in the others.

A resumed graph skips what is done, so nothing here may be found by its position in the run. The name of a step has
the id of its node's execution, and a question the id of its interrupt.
"""

from __future__ import annotations

import asyncio
import base64
import functools
import json
from collections.abc import Awaitable, Callable
from contextvars import ContextVar
from typing import Any

from langchain_core.callbacks import BaseCallbackHandler
from langchain_core.language_models import BaseChatModel
from langchain_core.messages import convert_to_messages
from langchain_core.runnables.config import ensure_config, merge_configs
from langchain_core.tools import BaseTool
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.types import Command

from . import _adapt
from ._adapt_checkpoints import Checkpointer
from ._steps import StepError

_graph: ContextVar[tuple[asyncio.AbstractEventLoop, Any] | None] = ContextVar("synod_graph", default=None)
"""The event loop and the serializer of the running graph."""


async def run(graph: Any, given: Any, config: Any, options: dict[str, Any]) -> Any:
    """Start or resume a graph, until no interrupt is left."""
    task = _adapt.required_task("synod.langgraph.run")
    _refuse_breakpoints(graph, options)
    if not graph.checkpointer or isinstance(graph.checkpointer, InMemorySaver):
        graph = graph.copy({"checkpointer": Checkpointer()})
    name = _adapt.run_name(task, f"task-{task.id}")
    own = {"metadata": {"synod_run": name}, "callbacks": [_Tokens()]}
    config = merge_configs({"configurable": {"thread_id": name}}, config, own)
    token = _graph.set((asyncio.get_running_loop(), graph.checkpointer.serde))
    try:
        state = await graph.aget_state(config)
        # A thread may hold earlier turns of a conversation.
        if (state.metadata or {}).get("synod_run") == name:
            given = await _answers(task, state)
        while True:
            output = await graph.ainvoke(given, config, **options, durability="sync")
            state = await graph.aget_state(config)
            if not state.interrupts:
                return output
            given = await _answers(task, state)
    finally:
        _graph.reset(token)


def _refuse_breakpoints(graph: Any, options: dict[str, Any]) -> None:
    """The checkpoint of a breakpoint looks like that of a crash, so a later run would pass it without an answer."""
    graphs = [graph, *(inner for _, inner in graph.get_subgraphs(recurse=True))]
    for kind in ("interrupt_before", "interrupt_after"):
        if options.get(kind) or any(getattr(one, f"{kind}_nodes", None) for one in graphs):
            raise StepError(f"cannot resume a graph with `{kind}`; call `interrupt` in the node instead")


async def _answers(task: Any, state: Any) -> Any:
    """Return the input with which a graph goes on."""
    answers = {}
    for interrupt in state.interrupts:
        value = interrupt.value
        text = value if isinstance(value, str) else json.dumps(value, ensure_ascii=False, default=str)
        answers[interrupt.id] = await _adapt.ask(task, f"{text} (interrupt {interrupt.id[:12]})")
    return Command(resume=answers) if answers else None


class _Tokens(BaseCallbackHandler):
    run_inline = True

    def on_llm_end(self, response: Any, **_: Any) -> None:
        for choices in response.generations:
            # Each choice repeats the usage of its request.
            usage = getattr(getattr(choices[0], "message", None), "usage_metadata", None) if choices else None
            _adapt.count_tokens(usage["total_tokens"] if usage else 0)


def durable(original: Any) -> Any:
    """Return a copy of a chat model or a tool whose calls are steps."""
    if not isinstance(original, (BaseChatModel, BaseTool)):
        raise TypeError(f"`durable` takes a chat model or a tool, not {type(original).__name__}; call it before `bind`")
    base: Any = type(original)
    copy = original.model_copy()
    object.__setattr__(copy, "__class__", _recording(base))
    return copy


@functools.cache
def _recording(base: Any) -> Any:
    """Return a subclass, so that `bind_tools`, `ToolNode` and checks of types work as before."""

    async def ainvoke(self: Any, input: Any, config: Any = None, **named: Any) -> Any:
        call = functools.partial(base.ainvoke, self, input, config, **named)
        return await (_step(self, input, config, call) if _is_recorded() else call())

    def invoke(self: Any, input: Any, config: Any = None, **named: Any) -> Any:
        call = functools.partial(base.invoke, self, input, config, **named)
        if not (graph := _graph.get()) or not _is_recorded():
            return call()
        if _is_running(graph[0]):
            raise RuntimeError("cannot record `invoke` in a node that is `async def`; await `ainvoke`")
        step = _step(self, input, config, lambda: _adapt.on_thread(call))
        return asyncio.run_coroutine_threadsafe(step, graph[0]).result()

    return type(base)(base.__name__, (base,), {"__module__": base.__module__, "invoke": invoke, "ainvoke": ainvoke})


def _is_recorded() -> bool:
    return bool(_graph.get() and _adapt.recording_task())


def _is_running(loop: asyncio.AbstractEventLoop) -> bool:
    try:
        return asyncio.get_running_loop() is loop
    except RuntimeError:
        return False


async def _step(called: Any, input: Any, config: Any, call: Callable[[], Awaitable[Any]]) -> Any:
    graph = _graph.get()
    assert graph
    serde = graph[1]

    async def stored() -> list[str]:
        how, data = serde.dumps_typed(await call())
        return [how, base64.b64encode(data).decode()]

    how, data = await _adapt.step(_adapt.required_task("durable"), _step_name(called, input, config), stored)
    return serde.loads_typed((how, base64.b64decode(data)))


def _step_name(called: Any, input: Any, config: Any) -> str:
    """Tell parallel calls of one node apart by their input."""
    if isinstance(called, BaseTool):
        is_call = isinstance(input, dict) and input.get("type") == "tool_call"
        what, given = f"tool {called.name}", input["id"] if is_call else input
    else:
        messages = (
            input.to_messages() if hasattr(input, "to_messages") else [input] if isinstance(input, str) else input
        )
        # Without the ids of the messages, which may be new in each run.
        what, given = "model", [(message.type, message.content) for message in convert_to_messages(messages)]
    node = {**ensure_config()["metadata"], **(config or {}).get("metadata", {})}
    place = _adapt.digest(repr((node.get("langgraph_checkpoint_ns"), given)))
    return f"{node.get('langgraph_node', 'graph')} {what} {place}"

"""Tools, checkpoints and durable runs for LangGraph and LangChain: `pip install 'synod-node[langgraph]'`.

from synod.langgraph import run, tools

agent = create_agent(model, tools("heron"))
state = await run(agent, {"messages": [task.body]})
"""

from __future__ import annotations

import functools
from typing import TYPE_CHECKING, Any

from langchain_core.tools import BaseTool, StructuredTool

from ._adapters import tools as _tools
from ._adapters import versions
from ._adapters.history import Wanted
from ._client.blocking import Client

if TYPE_CHECKING:
    from ._adapters.checkpoints import Checkpointer as Checkpointer


def __getattr__(name: str) -> Any:
    # The tools need only `langchain-core`, so LangGraph is imported on first use.
    if name != "Checkpointer":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    from ._adapters.checkpoints import Checkpointer

    return Checkpointer


async def run(
    graph: Any, input: Any, config: Any = None, *, emit: bool | None = None, history: Wanted = False, **options: Any
) -> Any:
    """Like `graph.ainvoke`, but model calls and tool calls are steps of the running task, and interrupts are questions.

    A later run of the task resumes the graph. Without a `thread_id`, its checkpoints are steps too.
    With `emit`, the models stream their text to the output of the task. With `history`, its `messages` continue a
    conversation: see `synod.History`.
    """
    return await _graphs().run(graph, input, config, emit, history, options)


@functools.cache
def _graphs() -> Any:
    wrapped = [f"language_models:BaseChatModel.{name}" for name in ("generate", "agenerate", "stream", "astream")]
    others = ["tools:BaseTool.run", "tools:BaseTool.arun", "tracers.context:register_configure_hook"]
    others += ["runnables.retry:RunnableRetry._kwargs_retrying", "runnables.config:ContextThreadPoolExecutor"]
    versions.require("langchain-core", *(f"langchain_core.{name}" for name in wrapped + others))
    inner = ["_runner:arun_with_retry", "_runner:run_with_retry", "_retry:_should_retry_on"]
    inner += ["_retry:_reset_interrupt_counter", "_loop:PregelLoop._first", "main:Pregel._resolve_checkpointer"]
    inner += ["_runner:PregelRunner._should_route_to_error_handler", "_loop:SyncPregelLoop", "_loop:AsyncPregelLoop"]
    others = ["errors:GraphBubbleUp", "checkpoint.serde.types:RESUME", "types:_interrupt_id"]
    others += ["_internal._constants:ERROR_SOURCE_NODE", "_internal._constants:CONFIG_KEY_NODE_ERROR"]
    others += ["runtime:Runtime.patch_execution_info", *(f"pregel.{name}" for name in inner)]
    versions.require("langgraph", *(f"langgraph.{name}" for name in others))
    from ._adapters import graphs

    return graphs


def tools(agent: str, client: Client | None = None, groups: str = "work") -> list[BaseTool]:
    """Return the tools for an agent: see `synod.tools`."""
    versions.member("langchain-core", StructuredTool, "_to_args_and_kwargs")
    return [
        _Tool(name=tool.name, description=tool.description, args_schema=tool.schema, func=tool.__call__)
        for tool in _tools.tools(agent, client, groups)
    ]


class _Tool(StructuredTool):
    def _to_args_and_kwargs(self, tool_input: Any, *_: Any, **__: Any) -> tuple[tuple[Any], dict[str, Any]]:
        # As one value: LangChain raises an exception for a text, and for names such as `self`.
        return (tool_input,), {}

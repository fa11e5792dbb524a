"""Keeps what LangGraph and LangChain would lose when a graph is resumed: running sub-agents, limits and denials.

The methods that start a graph are wrapped on import. Outside of `enclosing` they only pass on.
"""

from __future__ import annotations

import asyncio
import functools
import importlib.util
from collections.abc import AsyncIterator
from concurrent.futures import Future
from contextlib import asynccontextmanager
from contextvars import ContextVar
from typing import Any

from langgraph.channels import LastValue, UntrackedValue
from langgraph.pregel import Pregel

from .._replay.steps import StepError
from . import adapt as _adapt
from . import graph_nodes, notes, versions

COUNTS = ("run_model_call_count", "run_tool_call_count")
"""The channels of LangChain's limits for one run, which it leaves out of checkpoints."""

_ends: ContextVar[list[Future[None]] | None] = ContextVar("synod_subgraphs", default=None)


@asynccontextmanager
async def enclosing() -> AsyncIterator[None]:
    """Let an exception or an interrupt wait for the graphs that a block has started, so that their calls record."""
    ends: list[Future[None]] = []
    token = _ends.set(ends)
    try:
        yield
    except Exception:
        for end in ends:
            await asyncio.wait([asyncio.wrap_future(end)])
        raise
    finally:
        _ends.reset(token)


def counting(graph: Any, mark: str = "") -> Any:
    """Return a graph whose limits go on counting after a wait or a failure. In a thread, `mark` names the run."""

    class OfRun(LastValue):  # type: ignore[misc]
        def checkpoint(self) -> Any:
            return [mark, self.get()] if self.is_available() else super().checkpoint()

        def from_checkpoint(self, checkpoint: Any) -> Any:
            is_own = isinstance(checkpoint, list) and checkpoint[0] == mark
            return super().from_checkpoint(checkpoint[1]) if is_own else OfRun(Any, self.key)

    kind = OfRun if mark else LastValue
    kept = {name: kind(Any, name) for name in COUNTS if isinstance(graph.channels.get(name), UntrackedValue)}
    return graph.copy({"channels": {**graph.channels, **kept}}) if kept else graph


def _answerable(graph: Any, output: Any, input: Any = None, config: Any = None, **_: Any) -> Any:
    """A node that has the checkpointer of a sub-agent may answer it itself."""
    asks = isinstance(output, dict) and output.get("__interrupt__")
    if asks and not graph.checkpointer:
        raise StepError(graph_nodes.CANNOT_ASK)
    if node := graph_nodes.node_in(graph_nodes.running.get()):
        thread = str((config or {}).get("configurable", {}).get("thread_id"))
        (node.unanswered.add if asks else node.unanswered.discard)(thread)
    return output


async def _ainvoke(self: Any, *args: Any, **named: Any) -> Any:
    if (ends := _ends.get()) is None:
        return await _plain_ainvoke(self, *args, **named)
    ends.append(end := Future[None]())
    try:
        output = await _plain_ainvoke(self if self.checkpointer else counting(self), *args, **named)
        return _answerable(self, output, *args, **named)
    finally:
        end.set_result(None)


def _invoke(self: Any, *args: Any, **named: Any) -> Any:
    if _ends.get() is None:
        return _plain_invoke(self, *args, **named)
    output = _plain_invoke(self if self.checkpointer else counting(self), *args, **named)
    return _answerable(self, output, *args, **named)


def _keep_rulings() -> None:
    module = importlib.import_module("langchain.agents.middleware")
    if "when" not in module.InterruptOnConfig.__annotations__:
        return
    plain = versions.member("langgraph", module.HumanInTheLoopMiddleware, "_should_interrupt")

    def should_interrupt(self: Any, call: Any, config: Any, *args: Any, **named: Any) -> Any:
        if _ends.get() is None or not config.get("when") or not (task := _adapt.recording_task()):
            return plain(self, call, config, *args, **named)
        asked = notes.asked(task, call["name"], call["id"], call["args"])
        if asks := bool(asked or plain(self, call, config, *args, **named)):
            asked.write()
        return asks

    module.HumanInTheLoopMiddleware._should_interrupt = should_interrupt


_plain_ainvoke, _plain_invoke = Pregel.ainvoke, Pregel.invoke
Pregel.ainvoke, Pregel.invoke = functools.wraps(_plain_ainvoke)(_ainvoke), functools.wraps(_plain_invoke)(_invoke)
if importlib.util.find_spec("langchain"):
    _keep_rulings()

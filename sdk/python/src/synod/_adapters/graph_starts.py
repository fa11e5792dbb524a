"""Checks each graph or subgraph that begins or resumes. The functions of LangGraph for that are wrapped on import.

A sub-agent with a `thread_id` of its own is *apart*: it begins again in each execution, with new ids.
Its calls therefore belong to the node around it, and its thread is forked where it began the first time.
"""

from __future__ import annotations

import copy
import functools
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from langgraph.pregel import Pregel
from langgraph.pregel._loop import AsyncPregelLoop, PregelLoop, SyncPregelLoop
from langgraph.types import Command

from .._replay import effects, nodes
from .._replay.steps import Key, StepError
from . import adapt as _adapt
from . import graph_handlers, graph_nodes

NEXT = "branch:to:"
"""With the name of a node, the channel that starts it."""
SENDS = "__pregel_tasks"
WRITER = "synod_writer"
"""In the checkpoints of a sub-agent that is apart, the node or the tool that has started it."""


def _check_nodes(graph: graph_nodes.Graph, loop: Any) -> None:
    """LangGraph would take a graph for finished if its next node is gone."""
    values = loop.checkpoint["channel_values"]
    names = [channel.removeprefix(NEXT) for channel in values if channel.startswith(NEXT)]
    for name in (*names, *(send.node for send in values.get(SENDS) or ())):
        if name not in loop.nodes:
            advice = "restore that node, and add a graph before others under a `task.version`"
            graph.run.abort(StepError(f"the graph was to go on with the node `{name}`, which it lacks; {advice}"))
            graph.run.check()


def _start_key(graph: graph_nodes.Graph, loop: Any, place: str) -> Key:
    """Return the identity of the record which says how long the thread of a sub-agent was at its next start."""
    start = [graph.run.scope.path, place, loop.input, str(loop.config["configurable"].get("thread_id"))]
    name = f"(apart) {_adapt.digest(_adapt.text_of(start))}"
    return Key("", "step", name, graph.starts[name] + 1)


def _check_thread(graph: graph_nodes.Graph, loop: Any, place: str) -> None:
    """A thread that has changed since an earlier execution gives the model another prompt."""
    run, now, key = graph.run, loop.checkpoint_metadata["step"], _start_key(graph, loop, place)
    graph.starts[key.name] += 1
    if not (earlier := run.records.by_key.get(key)):
        run.store(key, now)
    elif earlier["result"] != now:
        run.stop(
            "a sub-agent with a `thread_id` of its own begins again in a thread that has changed, and would repeat "
            "its calls; start it with `synod.langgraph.run`, which resumes it"
        )
        run.check()


def _before_turn(saver: Any, writer: str, step: int) -> Any:
    """Return a saver that passes by the newest checkpoints after a step, as long as they are from this writer."""

    def is_own(found: Any) -> bool:
        return bool(found and found.metadata.get(WRITER) == writer and found.metadata["step"] > step)

    def get_tuple(config: Any) -> Any:
        found = saver.get_tuple(config)
        while is_own(found):
            found = found.parent_config and saver.get_tuple(found.parent_config)
        return found

    async def aget_tuple(config: Any) -> Any:
        found = await saver.aget_tuple(config)
        while is_own(found):
            found = found.parent_config and await saver.aget_tuple(found.parent_config)
        return found

    view = copy.copy(saver)
    view.get_tuple, view.aget_tuple = get_tuple, aget_tuple
    return view


@contextmanager
def _loading(loop: Any) -> Iterator[None]:
    """Let a sub-agent that begins again find its thread as it was the first time."""
    saver, node = loop.checkpointer, graph_nodes.node_in(graph_nodes.running.get())
    if node and saver and not loop.is_nested:
        graph, is_turn = node.graph, loop.input is not None and not isinstance(loop.input, Command)
        writer = loop.config["metadata"][WRITER] = _adapt.digest(graph.run.scope.path + node.place)
        if not is_turn:
            effects.excuse(graph.run, node.visit.node)
        elif earlier := graph.run.records.by_key.get(_start_key(graph, loop, node.place)):
            loop.checkpointer = _before_turn(saver, writer, earlier["result"])
    try:
        yield
    finally:
        loop.checkpointer = saver


def _enter(self: Any) -> Any:
    with _loading(self):
        return _plain_enter(self)


async def _aenter(self: Any) -> Any:
    with _loading(self):
        return await _plain_aenter(self)


def _first(self: Any, **named: Any) -> Any:
    if graph := graph_nodes.running.get():
        node, own = graph_nodes.node_in(graph), self.config["configurable"]
        if node and (visit := nodes.visit.get()):
            visit.note_graph(is_resumed=self.is_nested and self.checkpoint_metadata["step"] > 0)
        graph_handlers.restore(graph, self.checkpoint_pending_writes)
        if node and not self.is_nested:
            own[graph_nodes.APART] = node.place
            if self.checkpointer:
                _check_thread(graph, self, node.place)
        elif self.checkpoint_metadata.get("synod_run", "") == self.config["metadata"].get("synod_run"):
            _check_nodes(graph, self)
    return _plain_first(self, **named)


def _checkpointer(self: Any, config: Any) -> Any:
    """A subgraph that has declined checkpoints gets them all the same: they only last for this call."""
    lent = config.get("configurable", {}).get("__pregel_checkpointer")
    if self.checkpointer is False and lent and graph_nodes.running.get():
        self = self.copy({"checkpointer": None})
    return _plain_checkpointer(self, config)


_plain_first, _plain_checkpointer = PregelLoop._first, Pregel._resolve_checkpointer
PregelLoop._first = functools.wraps(_plain_first)(_first)
Pregel._resolve_checkpointer = functools.wraps(_plain_checkpointer)(_checkpointer)
_plain_enter, _plain_aenter = SyncPregelLoop.__enter__, AsyncPregelLoop.__aenter__
SyncPregelLoop.__enter__ = functools.wraps(_plain_enter)(_enter)
AsyncPregelLoop.__aenter__ = functools.wraps(_plain_aenter)(_aenter)

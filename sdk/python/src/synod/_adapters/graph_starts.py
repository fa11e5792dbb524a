"""Checks each graph or subgraph that begins or resumes. The functions of LangGraph for that are wrapped on import.

A sub-agent with a `thread_id` of its own is *apart*: it begins again in each execution, with new ids.
Its calls therefore belong to the node around it.
"""

from __future__ import annotations

import functools
from typing import Any

from langgraph.pregel import Pregel
from langgraph.pregel._loop import PregelLoop

from .._replay.steps import Key, StepError
from . import adapt as _adapt
from . import graph_nodes

NEXT = "branch:to:"
"""With the name of a node, the channel that starts it."""
SENDS = "__pregel_tasks"


def _check_nodes(graph: graph_nodes.Graph, loop: Any) -> None:
    """LangGraph would take a graph for finished if its next node is gone."""
    values = loop.checkpoint["channel_values"]
    names = [channel.removeprefix(NEXT) for channel in values if channel.startswith(NEXT)]
    for name in (*names, *(send.node for send in values.get(SENDS) or ())):
        if name not in loop.nodes:
            advice = "restore that node, and add a graph before others under a `task.version`"
            graph.run.abort(StepError(f"the graph was to go on with the node `{name}`, which it lacks; {advice}"))
            graph.run.check()


def _check_thread(graph: graph_nodes.Graph, loop: Any, place: str) -> None:
    """A thread that has kept a part of an earlier execution gives the model another prompt."""
    run, now = graph.run, loop.checkpoint_metadata["step"]
    name = f"(apart) {_adapt.digest(_adapt.text_of([run.scope.path, place, loop.input]))}"
    graph.starts[name] += 1
    if not (earlier := run.records.by_key.get(key := Key("", "step", name, graph.starts[name]))):
        run.store(key, now)
    elif earlier["result"] != now:
        run.warn(
            "a sub-agent with a `thread_id` of its own begins again, and would repeat its calls; "
            "start it with `synod.langgraph.run`, which resumes it"
        )
        run.check()


def _first(self: Any, **named: Any) -> Any:
    if graph := graph_nodes.running.get():
        node, own = graph_nodes.node_in(graph), self.config["configurable"]
        if node:
            node.visit.note_graph()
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

"""What the `error_handler` of a node gets. The function that chooses it is wrapped on import.

LangGraph stores only the text of an error, and resumes with the handler. So a record has a copy of the error,
and a second one says if the handler has only passed it on: then the next attempt runs the node again.
"""

from __future__ import annotations

import functools
from typing import Any

from langgraph._internal._constants import ERROR_SOURCE_NODE as SOURCE
from langgraph.checkpoint.serde.types import ERROR
from langgraph.pregel._runner import PregelRunner

from .._replay import failures, reruns
from .._replay.run import Run
from .._replay.steps import Fields, Key, TaskCancelled
from . import graph_nodes
from .adapt import is_failed_undo


def _records(run: Run, node: str) -> tuple[list[Fields | None], Key]:
    """Return the errors of a node's execution, and the identity of the next record."""
    found: list[Fields | None] = []
    while one := run.records.by_key.get(key := Key("", "step", f"(error) {node}", len(found) + 1)):
        found.append(one.get("result"))
    return found, key


def restore(graph: graph_nodes.Graph, writes: list[tuple[str, str, Any]]) -> None:
    """Correct the writes with which a graph resumes."""
    for node in {node for node, channel, _ in writes if channel == SOURCE}:
        if found := _records(graph.run, node)[0]:
            writes[:] = [one for one in writes if one[0] != node or one[1] not in (ERROR, SOURCE) or found[-1]]
        if found and found[-1]:
            error = failures.copied(found[-1])
            graph.handled[id(error)] = error, node
            writes[:] = [(node, ERROR, error) if one[:2] == (node, ERROR) else one for one in writes]


def _has_handler(self: Any, task: Any) -> bool:
    has_handler, graph = bool(_plain(self, task)), graph_nodes.running.get()
    if not graph or task.id not in graph.failed:
        return has_handler
    run, (error, visit) = graph.run, graph.failed[task.id]
    if has_handler and isinstance(error, TaskCancelled):  # The handler would run its fallback.
        run._note(f"the `error_handler` of `{task.name}` does not get a cancel; compensate in a `try` around `run`")
        return False
    if is_failed_undo(run.task, error):
        return False
    del graph.failed[task.id]
    if has_handler:
        graph.handled[id(error)] = error, task.id
        run.store(_records(run, task.id)[1], failures.described(error))
    elif task.name in self.error_handler_nodes and id(error) in graph.handled:
        self._handled_exception_ids.discard(id(error))  # LangGraph would go on as if the node had ended.
        if not visit.has_graph and not any(map(reruns.acts, visit.calls)):
            run.store(_records(run, graph.handled[id(error)][1])[1], None)
    return has_handler


_plain = PregelRunner._should_route_to_error_handler
PregelRunner._should_route_to_error_handler = functools.wraps(_plain)(_has_handler)

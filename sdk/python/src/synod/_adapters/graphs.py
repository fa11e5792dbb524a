"""Durable runs of LangGraph: checkpoints keep the nodes that have ended, and steps the calls in the others.

A resumed graph skips what is done, so a question cannot be found by its position in the run. It has the id of its
interrupt.
"""

from __future__ import annotations

import copy
import functools
import json
from typing import Any

from langchain_core.runnables.config import merge_configs
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.checkpoint.serde.types import ERROR, RESUME
from langgraph.types import Command

from .._replay.steps import StepError
from . import adapt as _adapt
from .checkpoints import Checkpointer
from .graph_calls import recording
from .graph_state import TaskSaver


async def run(graph: Any, given: Any, config: Any, options: dict[str, Any]) -> Any:
    """Start or resume a graph, until no interrupt is left."""
    task = _adapt.required_task("synod.langgraph.run")
    _refuse_breakpoints(graph, options)
    name = _adapt.run_name(task, "graph")
    mark = f"task-{task.id}{name.removeprefix('graph')}"
    saver, serde = graph.checkpointer, getattr(graph.checkpointer, "serde", None)
    config = merge_configs({"configurable": (graph.config or {}).get("configurable", {})}, config)
    if config.get("configurable", {}).get("thread_id") is None:
        config, saver = merge_configs(config, {"configurable": {"thread_id": mark}}), TaskSaver(task, name, serde)
        await saver.restore()
    elif not serde or isinstance(saver, InMemorySaver):
        saver = Checkpointer(serde=serde)
    graph = graph.copy({"checkpointer": _without_answers_of_failures(saver)})
    config = merge_configs(config, {"metadata": {"synod_run": mark}})
    with recording(saver.serde):
        state = await graph.aget_state(config)
        # A thread may hold earlier turns of a conversation.
        if (state.metadata or {}).get("synod_run") == mark:
            given = await _answers(task, state)
        while True:
            output = await graph.ainvoke(given, config, **{**options, "durability": "sync"})
            state = await graph.aget_state(config)
            if not state.interrupts:
                return output
            given = await _answers(task, state)


def _without_answers_of_failures(saver: Any) -> Any:
    """A node that fails after an answer still shows its interrupt, and gets that answer again.

    If the node had kept the answer, the second copy would answer its next interrupt.
    """

    def filtered(method: Any) -> Any:
        @functools.wraps(method)
        def put_writes(config: Any, writes: Any, *args: Any, **named: Any) -> Any:
            if any(channel == ERROR for channel, _ in writes):
                writes = [write for write in writes if write[0] != RESUME]
            return method(config, writes, *args, **named)

        return put_writes

    own = copy.copy(saver)
    own.put_writes, own.aput_writes = filtered(saver.put_writes), filtered(saver.aput_writes)
    return own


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

"""Durable runs of LangGraph: checkpoints keep the nodes that have ended, and steps the calls in the others.

The checkpoints are steps of the task, unless the run has a `thread_id`. Then tasks take turns at that thread.
"""

from __future__ import annotations

import asyncio
import copy
import functools
from itertools import takewhile
from typing import Any

from langchain_core.messages import convert_to_messages, messages_from_dict, messages_to_dict
from langchain_core.runnables.config import ensure_config, merge_configs
from langgraph.checkpoint.base import empty_checkpoint
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.checkpoint.serde.types import ERROR, RESUME
from langgraph.types import Command
from pydantic_core import to_jsonable_python

from .._replay.steps import Key, StepError
from .._worker.task import Task
from . import adapt as _adapt
from . import graph_starts as graph_starts
from .checkpoints import Checkpointer
from .graph_calls import is_in_graph, recording
from .graph_nodes import give_back
from .graph_questions import resume
from .graph_state import TaskSaver
from .history import Wanted, turn_of
from .subgraphs import counting, enclosing


async def run(graph: Any, given: Any, config: Any, emits: bool | None, history: Wanted, options: dict[str, Any]) -> Any:
    """Start or resume a graph, until no interrupt is left."""
    task = _adapt.required_task("synod.langgraph.run")
    _refuse_breakpoints(graph, options)
    is_inside = task._step() or "__pregel_task_id" in (config or {}).get("configurable", {})
    if is_in_graph() and is_inside and not _has_own_thread(config):  # LangGraph makes it a subgraph.
        if history is not False:
            raise StepError("a graph inside of another has no history of its own; leave out `history`")
        with _adapt.agent_run(task, "graph", emits, given):
            return await graph.ainvoke(given, config, **options)
    if _has_own_thread(config):
        config = {**config, "configurable": _apart(config["configurable"])}
    config = merge_configs({"configurable": (graph.config or {}).get("configurable", {})}, config)
    thread = config.get("configurable", {}).get("thread_id")
    async with (
        _adapt.whole_run(task, "graph", emits, given, thread) as agent,
        _adapt.ending_in_order(task, agent.name) as has_ended,
    ):
        if thread is not None:
            thread = await _adapt.on_thread(lambda: _first_thread(task, agent, thread))
            config = merge_configs(config, {"configurable": {"thread_id": thread}})
        own = _Run(task, agent.name, graph, config, options)
        if thread is None:
            return await own.in_task(given, history, has_ended=has_ended)
        if history is not False:
            raise StepError("a thread keeps its history itself; leave out `history` or `thread_id`")
        async with _adapt.alone(task, str(thread), has_ended=has_ended):
            return await own.in_thread(given)


def _has_own_thread(config: Any) -> bool:
    own, outer = (config or {}).get("configurable", {}), ensure_config()["configurable"]
    return is_in_graph() and "thread_id" in own and str(own["thread_id"]) != str(outer.get("thread_id"))


def _apart(own: dict[str, Any]) -> dict[str, Any]:
    """Return the values of a node's config and these, without what would make a graph a part of that node."""
    values = {**ensure_config()["configurable"], **own}
    return {name: value for name, value in values.items() if not name.startswith(("__", "checkpoint_"))}


def _first_thread(task: Task[Any], agent: _adapt.AgentRun, thread: Any) -> Any:
    """Return the thread in which a run has begun, and block. In a new one, it would repeat all its calls."""
    run = task._run
    if not (first := run.records.by_key.get(key := Key(run.scope.path, "step", f"(thread id) {agent.name}", 1))):
        run.store(key, str(thread), agent.mark)
    elif first["result"] != str(thread):
        run.stop("a graph has got another `thread_id` in a replay, and keeps its first; make it from `task.id`")
        run.check()
        return first["result"]
    return thread


class _Run:
    def __init__(self, task: Task[Any], name: str, graph: Any, config: Any, options: dict[str, Any]) -> None:
        self.task, self.graph, self.options = task, graph, {**options, "durability": "sync"}
        self.name = f"{name} {_adapt.digest(path)}" if (path := task._run.scope.path) else name
        self.mark = f"task-{task.id}{self.name.removeprefix('graph')}"
        # A config without `configurable` takes that of the node around it.
        own: Any = {"configurable": {}} if _has_own_thread(config) else {}
        self.config = merge_configs(config, {"metadata": {"synod_run": self.mark}, **own})
        self.serde = getattr(graph.checkpointer, "serde", None)

    async def _begin(self, saver: Any) -> Any:
        self.graph = self.graph.copy({"checkpointer": _without_answers_of_failures(saver)})
        return await self.graph.aget_state(self.config)

    async def _finish(self, given: Any, state: Any) -> tuple[Any, Any]:
        """Return the output and the last state."""
        if _mark(state) == self.mark:
            given = await resume(self.task, state.interrupts)
        while True:
            with recording(self.task, self.graph.checkpointer.serde, self.config["configurable"]["thread_id"]) as nodes:
                async with enclosing():
                    output = await self.graph.ainvoke(given, self.config, **self.options)
            state = await self.graph.aget_state(self.config)
            # The state lacks the interrupt of a node's error handler.
            if not (interrupts := state.interrupts or (state.next and [*nodes.interrupts.values()])):
                return output, state
            given = await resume(self.task, interrupts)
            if nodes.needs_replay:
                await give_back(self.task._run)

    async def in_task(self, given: Any, history: Wanted, *, has_ended: bool) -> Any:
        self.config = merge_configs(self.config, {"configurable": {"thread_id": self.mark}})
        self.graph, rules = counting(self.graph), []
        async with turn_of(self.task, self.name, history, has_ended=has_ended) as turn:
            earlier = messages_from_dict(turn.earlier) if turn else []
            if turn:
                if not isinstance(given, dict) or "messages" not in given:
                    raise StepError('`history` keeps the `messages` of a graph; give it `{"messages": […]}`')
                new = given["messages"] if isinstance(given["messages"], list) else [given["messages"]]
                # Each turn brings its system messages, so they come first and are not stored.
                rules = list(takewhile(lambda one: one.type == "system", convert_to_messages(new)))
                given = {**given, "messages": [*rules, *copy.deepcopy(earlier), *new[len(rules) :]]}
            await (saver := TaskSaver(self.task, self.name, self.serde, earlier)).restore()
            output, state = await self._finish(given, await self._begin(saver))
            if turn:
                messages = convert_to_messages(state.values["messages"])
                given_rules = [("system", one.content) for one in rules]
                messages = [one for one in messages if (one.type, one.content) not in given_rules]
                # A node may have put a summary in the place of earlier messages.
                kept = len(earlier) if messages[: len(earlier)] == earlier else 0
                stored = to_jsonable_python(messages_to_dict(messages[kept:]), bytes_mode="base64", fallback=str)
                await turn.save(stored, replaces=kept < len(earlier))
            return output

    async def in_thread(self, given: Any) -> Any:
        self.graph, saver = counting(self.graph, self.mark), self.graph.checkpointer
        state = await self._begin(
            Checkpointer(serde=self.serde) if not self.serde or isinstance(saver, InMemorySaver) else saver
        )
        newest = state.config["configurable"].get("checkpoint_id")
        began = await _adapt.step(self.task, f"(thread) {self.name}", lambda: asyncio.sleep(0, newest))
        if _mark(state) != self.mark:
            own = self.graph.aget_state_history(self.config, filter={"synod_run": self.mark}, limit=1)
            if began != newest and (last := await anext(own, None)):
                return self._output(last)
            if _mark(state) and state.tasks and given is not None and not isinstance(given, Command):
                await self._rewind(state)
        return (await self._finish(given, state))[0]

    def _output(self, last: Any) -> Any:
        """Return the result of a run after which the thread has gone on."""
        if last.tasks:
            raise StepError("later turns have continued the thread without this one; push its message again")
        names = self.graph.output_channels
        return (
            last.values
            if isinstance(names, str)
            else {name: last.values[name] for name in names if name in last.values}
        )

    async def _rewind(self, state: Any) -> None:
        """Make the checkpoint before an unfinished turn the newest. That turn may have a tool call without a result."""
        saver, before = self.graph.checkpointer, state
        while before and _mark(before) == _mark(state):
            before = before.parent_config and await saver.aget_tuple(before.parent_config)
        fresh, thread = (
            empty_checkpoint(),
            {"thread_id": state.config["configurable"]["thread_id"], "checkpoint_ns": ""},
        )
        checkpoint = {**before.checkpoint, "id": fresh["id"], "ts": fresh["ts"]} if before else {**fresh, "v": 4}
        metadata: Any = {"source": "fork", "step": before.metadata["step"] if before else -1, "parents": {}}
        await saver.aput(before.config if before else {"configurable": thread}, checkpoint, metadata, {})


def _mark(state: Any) -> Any:
    """Return which run of which task has written a checkpoint."""
    return (state.metadata or {}).get("synod_run")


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

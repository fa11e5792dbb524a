"""Runs the nodes of a durable graph. The functions with which LangGraph runs and retries a node are wrapped on import.

A node that ran again in the same execution would repeat its calls with new numbers and new keys.
Therefore the task is given back instead, and its replay runs the node again.
"""

from __future__ import annotations

import asyncio
import dataclasses
import functools
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any

from langgraph._internal._constants import CONFIG_KEY_NODE_ERROR
from langgraph.errors import GraphInterrupt
from langgraph.pregel import _retry, _runner
from langgraph.runtime import Runtime

from .._errors import FatalError, SynodError
from .._replay import doubts, nodes, reruns
from .._replay.records import RUN
from .._replay.run import Run
from .._replay.steps import Call, Fields, Scope, StepError, TaskCancelled
from .._replay.turns import LATEST, lasts
from . import graph_answers
from .adapt import digest, note_undo, on_thread

APART = "__synod_apart"
"""In the config of a graph that is not resumed, the namespace of the node around it."""
CANNOT_ASK = (
    "a sub-agent with a `thread_id` of its own cannot ask; leave that out, or start it with `synod.langgraph.run`"
)
LOST_ANSWER = (
    "the node `{}` {} a question that was answered (rule 6); "
    "restore that question or the rule for that approval, and retry the task"
)


class Graph:
    """A graph with its subgraphs, from its start or an answer to its end or next interrupt."""

    def __init__(self, run: Run, thread: Any) -> None:
        self.run, self.thread = run, str(thread)
        self.needs_replay = False
        """Whether a node has made calls, and was then interrupted."""
        self.ends: dict[str, asyncio.Event] = {}
        """Of the running nodes, by their namespaces."""
        self.interrupts: dict[str, Any] = {}
        """Those that nodes have raised, by their ids."""
        self.failed: dict[str, tuple[Exception, nodes.Visit]] = {}
        """By the ids of nodes."""
        self.handled: dict[int, tuple[Exception, str]] = {}
        """The errors that have gone to an `error_handler`, by their identities, with the ids of their nodes."""
        self.starts: Counter[str] = Counter()
        """How often each sub-agent with a thread of its own has begun."""

    def node(self, config: Any) -> str | None:
        """Return the execution of a node, if it has the same id in each replay."""
        own = config["configurable"]
        if APART in own:
            return digest(own[APART])
        is_resumed = own.get("__pregel_checkpointer") and str(own.get("thread_id")) == self.thread
        return digest(own["checkpoint_ns"]) if is_resumed and own.get("checkpoint_ns") else None


running: ContextVar[Graph | None] = ContextVar("synod_running_graph", default=None)


class _Node:
    """The tries of a node in one execution of its task."""

    def __init__(self, graph: Graph, task: Any, policies: Any) -> None:
        config = self.config = task.config["configurable"]
        self.graph, self.name, self.id = graph, task.name, None if APART in config else graph.node(task.config)
        self.place: str = config.get(APART, config["checkpoint_ns"])
        self.unanswered: set[str] = set()
        """The threads of its sub-agents that have stopped at an interrupt."""
        self.visit = nodes.Visit(
            nodes.visit.get(), graph.node(task.config), task.config["metadata"].get("langgraph_step")
        )
        self.earlier = reruns.earlier(graph.run, self.id)
        self._tries = self.earlier.tries
        self.replay: Fields | None = None
        """The command that lets a replay try it again."""
        own = [self._durable(one) for one in task.retry_policy or policies or ()]
        self.task = dataclasses.replace(task, retry_policy=own)
        graph_answers.check(graph.run, task.config)
        if self.visit.outer:
            self.visit.outer.note_graph()
        if self._has_unused_answer():
            self.visit.check = functools.partial(self._check_answers, graph.run.scope)

    def _has_unused_answer(self) -> bool:
        return bool(graph_answers.unused(self.config))

    async def _check_answers(self, scope: Scope, call: Call) -> None:
        """End the run before a new call that a person may have denied. A changed tool has its own report."""
        run, mark = self.graph.run, f"{RUN}node {self.visit.node}"
        if call.scope is not scope or not reruns.acts(call) or not self._has_unused_answer():
            return
        if call.is_adapted and any(one.get("digest") == mark for _, one in run.records.all_unclaimed(scope.path)):
            return
        with run.busy():
            if await run.blocking(lambda: lasts(self._has_unused_answer, LATEST)):
                run.abort(StepError(LOST_ANSWER.format(self.name, f"calls `{call.key.name:.60}`, and has not asked")))
        run.check()

    def _durable(self, policy: Any) -> Any:
        def retry_on(error: Exception) -> bool:
            is_wanted = not reruns.is_final(error) and _retry._should_retry_on(policy, error)
            return bool(is_wanted) and self._goes_on(policy, error)

        return policy._replace(retry_on=retry_on, max_attempts=policy.max_attempts - self.earlier.tries)

    def _goes_on(self, policy: Any, error: Exception) -> bool:
        """Return whether LangGraph itself may try again, unless a replay does that."""
        if self.replay:
            return False
        self._tries += 1
        if self._tries >= policy.max_attempts:
            return True  # It gives up.
        pause = min(policy.max_interval, policy.initial_interval * policy.backoff_factor ** (self._tries - 1))
        way = reruns.retry(self.graph.run, self.visit, self.id, self.name, error, reruns.Tries(self._tries, pause))
        self.replay = None if isinstance(way, bool) else way
        return way is True

    @contextmanager
    def running(self) -> Iterator[None]:
        run, tokens = self.graph.run, (nodes.visit.set(self.visit), _node.set(self))
        self.visit.has_trouble |= self.config.get(CONFIG_KEY_NODE_ERROR) is not None
        try:
            yield
        except GraphInterrupt as stop:
            self.graph.interrupts.update({one.id: one for one in stop.args[0]})
            self.graph.needs_replay |= bool(self.visit.calls)
            raise
        except Exception as error:
            note_undo(run.task, error)
            if not self.replay:
                self.graph.failed[self.task.id] = error, self.visit
            raise
        finally:
            self.visit.has_ended = True
            nodes.visit.reset(tokens[0])
            _node.reset(tokens[1])
        if self.id and (skipped := run.replay.expected_of(run.scope.path, self.id)):
            run.report_skipped(None, skipped)
        for untold in self.visit.untold.values():  # Middleware has made a message of it.
            if doubts.ends_attempt(run, untold):
                lost = SynodError(f"a tool may have lost only its answer, so its model is not told of {untold!r:.200}")
                lost.__cause__ = untold
                run.abort(lost)
        if self.unanswered:
            run.stop(CANNOT_ASK)
        if self._has_unused_answer():
            run.abort(StepError(LOST_ANSWER.format(self.name, "no longer asks")))
        if run.task._is_halted:
            run.check()


_node: ContextVar[_Node | None] = ContextVar("synod_running_node", default=None)


def node_in(graph: Graph | None) -> _Node | None:
    """Return the running node of a graph."""
    return node if (node := _node.get()) and node.graph is graph else None


async def give_back(run: Run, *commands: Fields) -> None:
    """End the run, and let a replay go on."""
    with run.busy():
        if run.is_ordered:
            reruns.give_back(run, *commands)
        else:
            await on_thread(lambda: reruns.give_back(run, *commands))
    run.check()


async def _refuse(scope: Scope, call: Call) -> None:
    """A thread outlives the timeout of its node, and its call could follow the compensation."""
    if call.scope is scope:
        raise FatalError(f"the node around `{call.key.name}` has timed out")


async def _run_async(task: Any, retry_policy: Any, *args: Any, **named: Any) -> Any:
    if not (graph := running.get()):
        return await _plain_async(task, retry_policy, *args, **named)
    node, place = _Node(graph, task, retry_policy), task.config["configurable"]["checkpoint_ns"]
    if node.id and node.earlier.pause:
        spans = reruns.pause_spans(graph.run, node.id, node.name, node.earlier.pause)
        with graph.run.busy():
            while span := await on_thread(lambda: next(spans, 0.0)):
                await asyncio.sleep(span)
    end = graph.ends[place] = asyncio.Event()
    try:
        with node.running():
            return await _plain_async(node.task, None, *args, **named)
    except TaskCancelled:
        # LangGraph would stop the other nodes of this round in the midst of their compensations.
        end.set()
        for other, its_end in list(graph.ends.items()):
            if other.rpartition("|")[0] == place.rpartition("|")[0]:
                await its_end.wait()
        raise
    except Exception as error:
        if node.replay:
            await give_back(graph.run, node.replay)
        elif type(error).__name__ == reruns.TIMEOUT:
            node.visit.check = functools.partial(_refuse, graph.run.scope)
            with graph.run.busy():
                await on_thread(lambda: reruns.await_threads(graph.run, node.visit))
        raise
    finally:
        graph.ends.pop(place, end).set()


def _run(task: Any, retry_policy: Any, *args: Any, **named: Any) -> Any:
    if not (graph := running.get()):
        return _plain(task, retry_policy, *args, **named)
    node = _Node(graph, task, retry_policy)
    if node.id and node.earlier.pause:
        with graph.run.busy():
            for span in reruns.pause_spans(graph.run, node.id, node.name, node.earlier.pause):
                time.sleep(span)
    try:
        with node.running():
            return _plain(node.task, None, *args, **named)
    except Exception:
        if node.replay:
            with graph.run.busy():
                reruns.give_back(graph.run, node.replay)
            graph.run.check()
        raise


def _reset_counter(config: Any) -> Any:
    config = _plain_reset(config)
    if node := node_in(running.get()):
        node.config = graph_answers.check(node.graph.run, config)["configurable"]
        node.visit.check = None
    return config


def _patch_info(self: Any, **changes: Any) -> Any:
    if "node_attempt" in changes and (node := _node.get()):
        changes["node_attempt"] += node.earlier.tries
    return _plain_patch(self, **changes)


_plain_async, _plain, _plain_reset = _runner.arun_with_retry, _runner.run_with_retry, _retry._reset_interrupt_counter
_plain_patch = Runtime.patch_execution_info
_runner.arun_with_retry = functools.wraps(_plain_async)(_run_async)
_runner.run_with_retry = functools.wraps(_plain)(_run)
_retry._reset_interrupt_counter = functools.wraps(_plain_reset)(_reset_counter)
Runtime.patch_execution_info = functools.wraps(_plain_patch)(_patch_info)

"""What retries do in a durable graph: LangChain's middleware, `with_retry`, `with_fallbacks`, and `tenacity`.

They are wrapped on import.
A second try of a tool in the same execution would get the recorded failures of its steps, and restart its
sub-agents. So a replay makes that try. Each earlier try has a record, and fails again, so that middleware counts on.
"""

from __future__ import annotations

import functools
import importlib.util
import sys
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar
from typing import Any

import tenacity
from langchain_core.runnables import RunnableWithFallbacks
from langchain_core.runnables.retry import RunnableRetry

from .._errors import FatalError
from .._replay import failures, nodes, reruns
from .._replay.records import is_marked
from .._replay.run import Run
from .._replay.steps import TaskCancelled
from . import adapt as _adapt
from . import graph_nodes, graph_pauses, versions

IN_DOUBT = "_synod_in_doubt"
"""Marks the error of a tool that its model must not read, because it would pay again under a new key."""


class Tool:
    """The tries of one call of a tool, in one execution of its task."""

    def __init__(self, run: Run, name: str) -> None:
        self._run, self._name, self._tries, self._interrupts = run, name, 0, 0
        self._failed: tuple[Exception, nodes.Visit] | None = None
        self.follows_trouble = (visit := nodes.visit.get()) is not None and visit.has_trouble
        """Whether its first try comes after a failure or the cancel in its node."""

    async def begin(self, interrupts: int) -> bool:
        """Return if this execution makes the next try: whether as this call, or as a new one that repeats all.

        `interrupts` counts those that its node has passed.
        """
        has_asked, self._interrupts = interrupts > self._interrupts, interrupts
        run, marks = self._run, reruns.marks(self._run, self._name)
        if self._failed:
            error, visit = self._failed
            if not _retrying.get() and not _looping.get() and (has_asked or reruns.has_waited(run, visit, error)):
                if not is_marked(run.raised[id(error)][1]):
                    return False
                run.stop(
                    f"`{visit.calls[0].key.name:.60}` is called again after a lost answer and a wait, and keeps its "
                    "idempotency key; give a new call other arguments, or retry with a `RetryPolicy`"
                )
                run.check()
            if isinstance(error, FatalError) or reruns.stays(run, visit, error):
                raise error
            if nodes.node_of():
                keys = reruns.keys_of(reruns.failures_of(run, visit, error))
                mark = {"failure": failures.described(error), "calls": keys}
                with run.busy():
                    await _adapt.on_thread(lambda: run.store(reruns.mark_key(self._name, len(marks) + 1), mark))
                if visit.has_graph or len(visit.calls) > 1 or not all(call.error for call in visit.calls):
                    await graph_nodes.give_back(run)
            self._failed = None
        elif self._tries < len(marks):
            self._tries += 1
            earlier = failures.copied(marks[self._tries - 1]["failure"])
            vars(earlier)[graph_pauses.REPLAYED] = True
            raise earlier
        elif marks and marks[-1].get("is_last"):  # Release 0.4 has begun a new call here.
            return False
        self._tries += 1
        return True

    @contextmanager
    def trying(self, *, is_of_model: bool) -> Iterator[None]:
        node = graph_nodes.node_in(graph_nodes.running.get()) if is_of_model else None
        untold = node.visit.untold if node else {}
        untold.pop(self, None)
        with nodes.part() as visit:
            try:
                yield
            except Exception as error:
                self._failed = (error, visit) if id(error) in self._run.raised else None
                vars(error)[IN_DOUBT] = reruns.is_in_doubt(self._run, error) and not reruns.stays(
                    self._run, visit, error
                )
                if vars(error)[IN_DOUBT]:
                    untold[self] = error
                raise


_retrying: ContextVar[nodes.Visit | None] = ContextVar("synod_retrying", default=None)


@contextmanager
def _watched() -> Iterator[None]:
    with nodes.part() as visit:
        token = _retrying.set(visit)
        try:
            yield
        finally:
            _retrying.reset(token)


@contextmanager
def _falling_back() -> Iterator[None]:
    """LangChain raises the first error, but the next try must begin with a fallback that may have had its effect."""
    with nodes.part() as visit:
        try:
            yield
        except Exception as error:
            last, graph = visit.error, graph_nodes.running.get()
            if graph and last and last is not error and reruns.is_in_doubt(graph.run, last):
                raise last  # noqa: B904 - the first error is not its cause.
            raise


def _wrap(kind: Any, around: Callable[[], AbstractContextManager[None]]) -> None:
    plain, plain_async = kind.invoke, kind.ainvoke

    def invoke(*args: Any, **named: Any) -> Any:
        with around():
            return plain(*args, **named)

    async def ainvoke(*args: Any, **named: Any) -> Any:
        with around():
            return await plain_async(*args, **named)

    kind.invoke, kind.ainvoke = functools.wraps(plain)(invoke), functools.wraps(plain_async)(ainvoke)


def _terms(self: Any) -> Any:
    terms, visit, graph = _plain_terms(self), _retrying.get(), graph_nodes.running.get()
    if not visit or not graph:
        return terms
    wanted = terms.get("retry", lambda state: state.outcome.failed)

    def retry(state: Any) -> bool:
        return bool(wanted(state)) and reruns.may_repeat(graph.run, visit, state.outcome.exception())

    return {**terms, "retry": retry}


_looping: ContextVar[tuple[object, nodes.Visit] | None] = ContextVar("synod_looping", default=None)
"""The innermost retry of `tenacity` around a function, with the calls of its try."""


@contextmanager
def _loop(retrying: object) -> Iterator[None]:
    with nodes.part() as visit:
        token = _looping.set((retrying, visit))
        try:
            yield
        finally:
            _looping.reset(token)


def _call(self: Any, /, *args: Any, **named: Any) -> Any:
    with _loop(self):
        return _plain_call(self, *args, **named)


async def _call_async(self: Any, /, *args: Any, **named: Any) -> Any:
    with _loop(self):
        return await _plain_call_async(self, *args, **named)


def _stop(self: Any) -> Any:
    plain, own, graph = vars(self)["stop"], _looping.get(), graph_nodes.running.get()
    if not graph or not own or own[0] is not self:
        return plain

    def stop(state: Any) -> bool:
        if isinstance(error := state.outcome.exception(), TaskCancelled):
            raise error
        return plain(state) or (error is not None and reruns.stops_loop(graph.run, own[1], error))

    return stop


def _pass_on(middleware: Any, *, is_of_model: bool) -> None:
    """By default, this middleware makes a message of the last error, and the agent would end as if it had answered."""
    plain = versions.member("langgraph", middleware, "_handle_failure")

    def handle_failure(self: Any, *args: Any) -> Any:
        error, task = args[-2], _adapt.recording_task() if graph_nodes.running.get() else None
        if (
            task
            and self.on_failure == "continue"
            and (is_of_model or vars(error).get(IN_DOUBT) or _adapt.is_for_worker(task, error))
        ):
            raise error
        return plain(self, *args)

    middleware._handle_failure = handle_failure
    graph_pauses.shorten(sys.modules[middleware.__module__])


_plain_terms = vars(RunnableRetry)["_kwargs_retrying"].fget
_wrap(RunnableRetry, _watched)
_wrap(RunnableWithFallbacks, _falling_back)
RunnableRetry._kwargs_retrying = property(_terms)
_plain_call, _plain_call_async = tenacity.Retrying.__call__, tenacity.AsyncRetrying.__call__
tenacity.Retrying.__call__ = functools.wraps(_plain_call)(_call)
tenacity.AsyncRetrying.__call__ = functools.wraps(_plain_call_async)(_call_async)
tenacity.BaseRetrying.stop = property(_stop, lambda self, stop: vars(self).update(stop=stop))
if importlib.util.find_spec("langchain"):
    _middleware = importlib.import_module("langchain.agents.middleware")
    _pass_on(_middleware.ModelRetryMiddleware, is_of_model=True)
    _pass_on(_middleware.ToolRetryMiddleware, is_of_model=False)

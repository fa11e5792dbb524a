"""`task.saga`: a block that undoes its steps when an error or a cancel leaves it.

an error ──▶ its branches begin nothing new ──▶ their steps and children end ──▶ the undos, in reverse ──▶ raise
"""

from __future__ import annotations

import asyncio
import functools
from collections.abc import Callable
from dataclasses import replace
from typing import Any, ParamSpec

from .._errors import FatalError
from .._transport.io import finish
from . import calls, timeouts
from .inputs import input_of
from .run import STILL, Run
from .steps import Call, Child, Options, StepError, open_sagas

P = ParamSpec("P")

GRACE = 900.0
"""The grace period that a saga asks for if its worker has none, in seconds."""
OUTSIDE = "register it before or after that step"


class Saga:
    """What `task.saga` returns."""

    _is_entered = _is_left = _has_ended = False

    def __init__(self, run: Run, options: Options) -> None:
        self._run, self._scope, self._options = run, run.scope, replace(options, is_shielded=True)
        self._undos: list[tuple[str, int | None, Callable[[], Any]]] = []
        self._made: list[Call] = []
        self._open: set[Call] = set()
        """The steps and spawns of the block, and those of them that have no outcome yet."""
        self._idle = asyncio.Event()

    def undo(self, name: str, function: Callable[P, Any], /, *args: P.args, **kwargs: P.kwargs) -> None:
        """Register a step that runs if an error or a cancel leaves the block. The last one runs first.

        Register it before its step if that may lose its answer, or after it to use its result.
        """
        if not callable(function):
            raise StepError(f"undo `{name}` takes a function and then its arguments, not {function!r:.60}")
        if self._has_ended:
            self._stop(f"undo `{name:.60}` comes after the end of its saga; register it before its step")
        if self._run.scope is not self._scope:
            self._stop(f"undo `{name:.60}` is inside of a step, so a replay would lose it (rule 5); {OUTSIDE}")
        self._undos.append((name, input_of(args, kwargs), functools.partial(function, *args, **kwargs)))

    def _stop(self, text: str) -> None:
        self._run.stop(text)
        self._run.check()

    def _admit(self, call: Call) -> None:
        if call.scope is not self._scope:
            return
        with self._run.changed:
            if self._is_left and call.key not in self._run.records.by_key and not call.is_shielded:
                raise FatalError(f"`{call.key.name:.60}` does not begin, because an error has left its saga")
            if call.work:
                self._made.append(call)
                self._open.add(call)

    def _dismiss(self, call: Call) -> None:
        self._open.discard(call)
        if self._is_left and not self._open:
            self._idle.set()

    async def _begin(self) -> Saga:
        run, self._is_entered = self._run, True
        if self._scope.call and self._scope.call.has_timeout:
            self._stop("a timeout would cut off the undos of this saga; limit its steps, or race it with `task.first`")
        if not run.task._terms.cancel_grace:  # Only as a step has the request a place among the calls of branches.
            await calls.step(run, run.call("step", "(saga)"), lambda: run.ask_for_grace(GRACE), Options())
            run.task._terms = replace(run.task._terms, cancel_grace=GRACE)
        open_sagas.set((*open_sagas.get(), self))
        return self

    async def _end(self, error: BaseException | None) -> None:
        run = self._run
        open_sagas.set(tuple(one for one in open_sagas.get() if one is not self))
        try:
            if error is None:  # This call raises a cancel that comes during the last step.
                await calls.wait(run, run.call("sleep", "end"), {"sleep": "end", "for_ms": 0})
            elif isinstance(error, (Exception, asyncio.CancelledError)) and not run.is_over:
                await self._undo()
        except FatalError:
            if error is None:
                await self._undo()
            raise
        finally:
            self._has_ended = not run.is_over

    async def _undo(self) -> None:
        run, self._is_left = self._run, True
        await self._await_steps()
        records = (run.records.by_key.get(call.key, {}) for call in self._made)
        if children := [Child[Any](one["child"], "") for one in records if "child" in one]:
            (gather := run.call("gather", "children")).is_shielded = True
            await calls.gather(run, gather, children, True)
        while self._undos:
            name, given, function = self._undos.pop()
            while run.records.is_outdated(call := run.call("step", name, given)):
                pass
            await calls.step(run, call, function, self._options)

    async def _await_steps(self) -> None:
        run = self._run
        if self._open and run.is_ordered:
            await self._idle.wait()
        with run.changed:
            while self._open and not run.is_ordered and not run.is_over:
                run.changed.wait(STILL)

        def given_up() -> list[Call]:
            """A step that has timed out or lost a race may still be at work."""
            at_work = {*run.replay.running.copy(), *run._on_threads.copy().values()}
            return [call for call in self._made if call in at_work and not (call.inner and call.inner.calls)]

        if given_up():
            with run.busy():
                await run.blocking(lambda: timeouts.linger(run, given_up, "its saga began to undo"))

    async def __aenter__(self) -> Saga:
        if not self._run.is_ordered:
            raise TypeError("in a function that blocks, write `with task.saga()`")
        return await self._begin()

    async def __aexit__(self, _: object, error: BaseException | None, __: object) -> None:
        await self._end(error)

    def __enter__(self) -> Saga:
        if self._run.is_ordered:
            raise TypeError("in a coroutine, write `async with task.saga()`")
        return finish(self._begin())

    def __exit__(self, _: object, error: BaseException | None, __: object) -> None:
        finish(self._end(error))

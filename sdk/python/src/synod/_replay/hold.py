"""The block in which a task holds an exclusive key."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable, Coroutine
from concurrent.futures import CancelledError
from typing import Any

from .._transport.io import finish
from . import calls, keys
from .run import Run
from .steps import Fields, Scope, StepError, Suspended
from .threads import in_loop, on_new_thread

Work = Coroutine[Any, Any, Any]


class Hold:
    """What `task.hold` returns. Its release is a step."""

    _may_resume = False
    """Whether the block may go on with what it has read before a release."""
    _is_finished = False
    """Whether an earlier run has done all its work, so that it need not ask for the key again."""
    _is_entered = False

    def __init__(self, run: Run, name: str, span: Fields, *, is_shielded: bool) -> None:
        self._run, self._name, self._span, self._is_shielded = run, name, span, is_shielded

    async def _enter(self, via: Callable[[Work], Work]) -> int:
        run, name, fences = self._run, self._name, list[int]()
        self._is_entered = True
        outer = [block for block in keys.around.get() if block.is_running]
        for block in outer:
            if block.hold["name"] == name:  # Nested blocks re-enter, and exclude each other.
                name = f"{name}/nested"
                fences.append(block.hold["hold_fence"])
        self._place = run.scope, name
        self._check_thread()
        try:
            hold = await via(self._acquire(*self._place))
        except BaseException:
            run.keys.threads.pop(self._place, None)
            raise
        fences.append(fence := hold["hold_fence"])
        self._block = run.keys.blocks[fence] = keys.Block(hold, run.scope, is_lapsed=fence not in run.records.held)
        if not self._may_resume:
            keys.around.set((*keys.around.get(), self._block))
        return fences[0]

    def _check_thread(self) -> None:
        run, own = self._run, asyncio.current_task() if asyncio._get_running_loop() else threading.get_ident()
        if not run.is_ordered and not self._may_resume and run.keys.threads.setdefault(self._place, own) != own:
            text = f"two threads ask for the key `{self._name}`, and a replay could swap their holds"
            run.abort(StepError(f"{text}; put the work of each thread into a `task.step` with a name of its own"))
            run.check()

    async def _acquire(self, scope: Scope, name: str) -> Fields:
        run, call, since = self._run, self._run.call("hold", name), 0
        while True:
            call.is_shielded |= self._is_shielded
            hold: Fields = await calls.wait(run, call, {"hold": name, **self._span})
            since = since or hold["order"]
            with run.changed:
                if hold["state"] == "timed_out":
                    if not run.keys.waits_again(scope, hold):
                        error = TimeoutError(f"task {run.task.id} got no hold of `{name:.200}` in time")
                        run.keys.timeouts[id(error)] = error, hold
                        raise error
                elif (
                    self._is_finished and keys.renewal(scope, hold) not in run.records.by_key
                ) or not run.keys.needs_renewal(scope, hold, since, may_resume=self._may_resume):
                    return hold
                call = run.replay.call_as(scope, keys.renewal(scope, hold))

    async def _exit(self, via: Callable[[Work], Work], kind: type[BaseException] | None) -> None:
        run, block = self._run, self._block
        block.is_running, block.end = False, 0 if block.at_work else run.records.highest + 1
        keys.around.set(tuple(one for one in keys.around.get() if one is not block))
        run.keys.threads.pop(self._place, None)
        try:
            if kind is None:
                await via(calls.release(run, run.scope, block.hold))
        finally:
            block.is_given_up |= bool(kind) or block.hold["hold_fence"] in run.records.held

    # A tool may be of the other kind than the function of its worker.

    async def _awaited(self, work: Work) -> Any:
        if self._run.is_ordered or not asyncio._get_running_loop():
            return await work
        return await asyncio.wrap_future(on_new_thread(lambda: finish(work)))

    async def _blocking(self, work: Work) -> Any:
        if not self._run.is_ordered:
            return await work
        if not (function := self._run.task._coroutine):
            work.close()
            raise Suspended(f"the function of task {self._run.task.id} has ended")
        try:
            return in_loop(work, function.get_loop())
        except CancelledError:
            raise asyncio.CancelledError from None

    async def __aenter__(self) -> int:
        return await self._enter(self._awaited)

    async def __aexit__(self, kind: type[BaseException] | None, *_: object) -> None:
        await self._exit(self._awaited, kind)

    def __enter__(self) -> int:
        if self._run.is_ordered and asyncio._get_running_loop():
            raise TypeError("in a coroutine, write `async with task.hold(…)`")
        return finish(self._enter(self._blocking))

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        finish(self._exit(self._blocking, kind))

"""The block in which a task holds an exclusive key."""

from __future__ import annotations

from .._transport.io import finish
from . import calls, keys
from .run import Run
from .steps import Fields


class Hold:
    """What `task.hold` returns. Its release is a step."""

    _may_resume = False
    """Whether the block may go on with what it has read before a release."""

    def __init__(self, run: Run, name: str, span: Fields) -> None:
        self._run, self._name, self._terms = run, name, {"hold": name, **span}

    async def __aenter__(self) -> int:
        run, scope, call = self._run, self._run.scope, self._run.call("hold", self._name)
        while True:
            self._record = await calls.wait(run, call, self._terms)
            fence: int = self._record["hold_fence"]
            with run.changed:
                if not run.keys.needs_renewal(scope, self._record, may_resume=self._may_resume):
                    break
                call = run.replay.call_as(scope, keys.renewal(scope, self._name, fence))
        self._block, self._outer = keys.Block(self._record, scope), keys.lapsed.get()
        run.keys.blocks[fence] = self._block
        if fence not in run.records.held and not self._may_resume:
            keys.lapsed.set(self._block)
        return fence

    async def __aexit__(self, kind: type[BaseException] | None, *_: object) -> None:
        self._block.is_running = False
        if keys.lapsed.get() is self._block:
            keys.lapsed.set(self._outer)
        try:
            if kind is None:
                await calls.release(self._run, self._run.scope, self._record)
        finally:
            self._block.is_given_up = True
            calls.free_keys(self._run)

    def __enter__(self) -> int:
        if self._run.is_ordered:
            raise TypeError("in a coroutine, write `async with task.hold(…)`")
        return finish(self.__aenter__())

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        finish(self.__aexit__(kind))

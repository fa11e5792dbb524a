"""Notices a call of a task that is dropped without `await` or `with`. The task would end as done without it."""

from __future__ import annotations

import inspect
import sys
import weakref
from typing import TYPE_CHECKING, Any, TypeVar

from .steps import Call, Fields, Scope

if TYPE_CHECKING:
    from .run import Run

T = TypeVar("T")


class Dropped:
    """Keeps the newest call until the next one, or until the function returns."""

    def __init__(self, run: Run) -> None:
        self._run = run
        self._newest: dict[None, tuple[Any, str, Scope, int]] = {}
        """Threads take its one entry without a lock."""
        self.children: dict[int, tuple[Call, int]] = {}
        """Those that no `gather` has asked for, with the numbers of their spawns."""
        self.dead: dict[tuple[str, int | None], Fields] = {}
        """The records of the children whose deaths the function has got, by their names and inputs."""

    def watch(self, made: T, name: str, scope: Scope) -> T:
        """Take a coroutine, a hold or a saga."""
        self.check()
        self._newest[None] = made, name, scope, scope.seen
        return made

    def check(self) -> None:
        """Report it, unless an outcome or an error may have made the program change its plan."""
        if not (newest := self._newest.pop(None, None)):
            return
        made, name, scope, seen = newest
        if scope.seen != seen or scope.is_cut_off or sys.exc_info()[1]:
            return
        is_hold = not inspect.iscoroutine(made)
        if made._is_entered if is_hold else inspect.getcoroutinestate(made) != inspect.CORO_CREATED:
            return
        kept = weakref.ref(made)
        del made, newest
        if kept() is not None:
            return
        advice = "use it in a `with` statement" if is_hold else "add `await`, in an `async def`"
        self._run.stop(f"the call `{name:.60}` was dropped, and so not carried out; {advice}")

    def check_end(self) -> None:
        """Also report what the function leaves unfinished. Without an outcome in between, it has not lost a race."""
        self.check()
        run, root = self._run, self._run.replay.root
        if step := next(
            (one for one in root.calls.copy() if one.work and one.seen == root.seen and one.key.name[0] != "("), None
        ):
            run.stop(f"the function has returned without waiting for `{step.key.name:.60}`; await it")
        self.check_children("has returned")

    def check_children(self, ends: str) -> None:
        """Report the last child that the function has not gathered, when it returns or restarts."""
        run = self._run
        for call, number in [*self.children.values()][-1:]:
            what = f"`{call.key.name:.60}`, which is cancelled if it is unfinished"
            text = f"the function {ends} without gathering {what}"
            run.stop(text) if number == run.replay.root.seen else run._note(text)

"""When a task gives up an exclusive key whose block has not ended normally.

An error may lead to another try or attempt, which replays the block and goes on inside of it. So the key stays:

    an error leaves the block ──▶ the key passes outwards with each step that ends ──▶ the program goes on: release
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field

from .._client.repeats import steps_from
from .._errors import FatalError
from .machine import Replay
from .results import advice
from .steps import Call, Fields, Key, Scope
from .turns import Turns


@dataclass(eq=False)
class Block:
    """One execution of the code under a key."""

    hold: Fields
    scope: Scope
    """Its own, or the one that its key has passed to."""
    is_running: bool = True
    is_given_up: bool = False
    end: int = 0
    """The next number of an outcome when it was left."""
    outer: tuple[Block, ...] = field(default_factory=lambda: around.get()[:])
    is_lapsed: bool = False
    """Whether it is replayed after its release."""
    at_work: list[Call] = field(default_factory=list)
    """The steps inside of it whose functions run."""


around: ContextVar[tuple[Block, ...]] = ContextVar("blocks", default=())
"""The blocks in which the running code was started."""


@contextmanager
def at_work(call: Call, outer: tuple[Block, ...] = ()) -> Iterator[None]:
    """Delay the release of the keys around a step."""
    for block in (blocks := () if call.key.is_bookkeeping else outer or around.get()):
        block.at_work.append(call)
    try:
        yield
    finally:
        for block in blocks:
            block.at_work.remove(call)


def _is_within(path: str, around: str) -> bool:
    return not around or f"{path}/".startswith(f"{around}/")


def _is_answer(record: Fields) -> bool:
    return bool(record.get("digest") == Turns.MARK and record["name"].startswith("model "))


def _tried_at(scope: Scope, path: str) -> int:
    """Return the number of the newest failed try of the steps around both."""
    calls = (step.call for step in steps_from(scope) if _is_within(path, step.path))
    return max((call.last_try["order"] for call in calls if call and call.last_try), default=0)


def renewal(scope: Scope, hold: Fields) -> Key:
    """Return the identity of the wait that asks for a key again, after its release or a timeout."""
    name = f"(again {hold['hold_fence']})" if "hold_fence" in hold else timeout_of(hold).name
    return Key(Key(scope.path, "step", name, 1).path, "hold", hold["name"], 1)


def timeout_of(hold: Fields) -> Key:
    """Return the identity of the record which says that the timeout of a hold has ended an attempt."""
    return Key("", "step", f"(timeout {hold['order']})", 1)


class Keys:
    """The blocks of one run, by their fences."""

    def __init__(self, replay: Replay) -> None:
        self._replay, self._records = replay, replay.records
        self.blocks: dict[int, Block] = {}
        self.timeouts: dict[int, tuple[Exception, Fields]] = {}
        """The holds that have timed out, by the ids of their errors."""
        self.outlasting: set[Call] = set()
        """The steps that have had their time to end."""
        self.threads: dict[tuple[Scope, str], object] = {}
        """The thread that holds or awaits each key in each scope."""

    def check(self, task: int, key: Key) -> None:
        """Fail a step whose key is released: in a replay of its block, or in a branch that an error has left behind."""
        for block in () if key.is_bookkeeping else around.get():
            text = f"`{key.name}` would run without the key `{block.hold['name']}`, because the task has left its block"
            if block.is_lapsed and block.is_running:
                raise FatalError(
                    f"{text}; undo the effects of all steps since its hold, and {advice(task, block.hold)}"
                )
            if block.is_given_up and block.hold["hold_fence"] not in self._records.held:
                raise FatalError(text)

    def pass_out(self, call: Call) -> None:
        """Give the keys inside of a step that has ended to the scope around it."""
        for fence, record in self._records.held.items():
            if _is_within(record.get("inside", ""), call.key.path):
                block = self.blocks.setdefault(fence, Block(record, call.scope, is_running=False))
                block.scope, block.is_given_up = call.scope, True

    def take_due(self, call: Call | None) -> list[Fields]:
        """Return the holds to release before a call, or else before the task is suspended."""
        calls = [one for one in ([call] if call else self._replay.waits) if not one.key.is_bookkeeping]
        due = [
            hold
            for hold in self._records.held.values()
            if any(self._frees(one, hold, is_resting=not call) for one in calls)
        ]
        for hold in due:
            block = self.blocks.get(fence := hold["hold_fence"])
            self._records.release(fence, (block.end if block else 0) or self._records.highest + 1)
        return due

    def _frees(self, call: Call, record: Fields, *, is_resting: bool) -> bool:
        block, steps = self.blocks.get(record["hold_fence"]), list(steps_from(call.scope))
        if not block or any(step.has_ended for step in steps_from(block.scope)):
            # A try that takes another way would wait for its own task.
            is_rival = is_resting and call.key[1:3] == ("hold", record["name"])
            return is_rival and record["order"] < _tried_at(call.scope, record.get("inside", ""))
        if not block.is_given_up or any(step.timed_out or step.failure for step in steps):
            return False
        if is_resting:
            return not block.scope.call or block.scope in steps
        # Work under another key may be that of a parallel branch, after which the error ends the attempt.
        is_other = any(one.is_running and one not in block.outer for one in around.get())
        return call.scope is block.scope and not block.is_running and not is_other

    def waits_again(self, scope: Scope, hold: Fields) -> bool:
        """Whether a timeout has ended a try or an attempt, and the program has not acted on it."""
        records = self._records
        has_escaped = timeout_of(hold) in records.by_key or hold["order"] < _tried_at(scope, scope.path)
        later = self._outcomes(scope, hold["order"], records.highest + 1)
        return renewal(scope, hold) in records.by_key or (has_escaped and not any(later))

    def needs_renewal(self, scope: Scope, hold: Fields, since: int, *, may_resume: bool) -> bool:
        """Whether a released block is repeated for its effect, and has no results that may be outdated.

        `since` is the number of its first hold. Calls that were made before that are of other branches.
        """
        records, fence = self._records, hold["hold_fence"]
        if not (end := records.released.get(fence)):
            return False
        if renewal(scope, hold) in records.by_key:
            return True
        own = [one for one in self._outcomes(scope, hold["order"], end) if one.get("place", since) >= since]
        if not may_resume and any(record["state"] != "failed" and not _is_answer(record) for record in own):
            return False
        if any(record.get("reopened") for record in own):
            return True
        # Otherwise it may only be on the way to later records.
        later = self._outcomes(scope, max(end, _tried_at(scope, scope.path)), records.highest + 1)
        waits = (key for key, record in records.by_key.items() if record["state"] == "open" and key.kind != "child")
        return bool(scope.call and not any(later) and not any(_is_within(key.inside, scope.path) for key in waits))

    def _outcomes(self, scope: Scope, after: int, before: int) -> Iterator[Fields]:
        """Give the records in a scope between two numbers."""
        for key in filter(None, map(self._records.by_order.get, range(after + 1, before))):
            if not key.is_bookkeeping and _is_within(key.inside, scope.path) and key in self._records.by_key:
                yield {**self._records.by_key[key], "name": key.name}

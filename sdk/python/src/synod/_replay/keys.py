"""When a task gives up an exclusive key whose block has not ended normally.

An error may lead to another try or attempt, which replays the block and goes on inside of it. So the key stays:

    an error leaves the block ──▶ the key passes outwards with each step that ends ──▶ the program goes on: release
"""

from __future__ import annotations

from collections.abc import Iterator
from contextvars import ContextVar
from dataclasses import dataclass

from .._client.repeats import steps_from
from .machine import Replay
from .results import advice
from .steps import Call, Fields, Key, Scope, StepError
from .turns import Turns


@dataclass
class Block:
    """One execution of the code under a key."""

    hold: Fields
    scope: Scope
    """Its own, or the one that its key has passed to."""
    is_running: bool = True
    is_given_up: bool = False


lapsed: ContextVar[Block | None] = ContextVar("lapsed", default=None)
"""The block around the running code that is replayed after its release."""


def _is_within(path: str, around: str) -> bool:
    return not around or f"{path}/".startswith(f"{around}/")


def _is_answer(record: Fields) -> bool:
    return bool(record.get("digest") == Turns.MARK and record["name"].startswith("model "))


def _tried_at(scope: Scope, path: str) -> int:
    """Return the number of the newest failed try of the steps around both."""
    calls = (step.call for step in steps_from(scope) if _is_within(path, step.path))
    return max((call.last_try["order"] for call in calls if call and call.last_try), default=0)


def renewal(scope: Scope, name: str, fence: int) -> Key:
    """Return the identity of the wait that takes a released key again."""
    return Key(Key(scope.path, "step", f"(again {fence})", 1).path, "hold", name, 1)


def without_key(task: int, key: Key) -> StepError | None:
    """Return the error for a step that would begin in a block whose key is released."""
    if key.is_bookkeeping or not (block := lapsed.get()) or not block.is_running:
        return None
    return StepError(
        f"`{key.name}` would run without the key `{block.hold['name']}`, because the task has left its block; "
        f"{advice(task, block.hold)}"
    )


class Keys:
    """The blocks of one run, by their fences."""

    def __init__(self, replay: Replay) -> None:
        self._replay, self._records = replay, replay.records
        self.blocks: dict[int, Block] = {}

    def pass_out(self, call: Call) -> None:
        """Give the keys inside of a step that has ended to the scope around it."""
        for fence, record in self._records.held.items():
            if _is_within(record.get("inside", ""), call.key.path):
                block = self.blocks.setdefault(fence, Block(record, call.scope, is_running=False))
                block.scope, block.is_given_up = call.scope, True

    def take_due(self, call: Call | None) -> list[Fields]:
        """Return the holds to release before a call, or for the waits that are open."""
        calls = [one for one in ([call] if call else self._replay.waits) if not one.key.is_bookkeeping]
        due = [hold for hold in self._records.held.values() if any(self._frees(one, hold) for one in calls)]
        for hold in due:
            self._records.release(hold["hold_fence"], self._records.highest + 1)
        return due

    def _frees(self, call: Call, record: Fields) -> bool:
        block, steps = self.blocks.get(record["hold_fence"]), list(steps_from(call.scope))
        if not block or any(step.has_ended for step in steps_from(block.scope)):
            # A try that takes another way would wait for its own task.
            is_rival = call.key[1:3] == ("hold", record["name"]) and not self._records.outcome(call)
            return is_rival and record["order"] < _tried_at(call.scope, record.get("inside", ""))
        if not block.is_given_up or any(step.timed_out or step.failure for step in steps):
            return False
        if call.terms:  # The task may be suspended for a long time, or wait for this key.
            return not block.scope.call or block.scope in steps
        return call.scope is block.scope and not block.is_running

    def needs_renewal(self, scope: Scope, hold: Fields, *, may_resume: bool) -> bool:
        """Whether a released block is repeated for its effect, and has no results that may be outdated."""
        records, fence = self._records, hold["hold_fence"]
        if not (end := records.released.get(fence)):
            return False
        if renewal(scope, hold["name"], fence) in records.by_key:
            return True
        own = list(self._outcomes(scope, hold["order"], end))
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

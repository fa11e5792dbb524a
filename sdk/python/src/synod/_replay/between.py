"""Reports of usage that follow a step: `found = task.step(…)`, and then `task.used(dollars=found.cost)`.

Such a report is about that step, so a replay does not count it again. It is sent before the next step begins.
"""

from __future__ import annotations

from .machine import Replay
from .steps import Fields

MARK = "(used)"
"""A step whose occurrence is the number of the newest outcome with a counted report."""


class Between:
    """Those of one run."""

    def __init__(self, replay: Replay) -> None:
        self._replay, self._newest = replay, 0
        self._marked = max((key.occurrence for key in replay.records.by_key if key.name == MARK), default=0)
        self.is_unsent = False

    def counts(self) -> bool:
        """Take a report outside of steps. Return false if an earlier run has sent it."""
        root, records = self._replay.root, self._replay.records
        # A thread of a running step may lack its context.
        is_new = any(call.key.path not in records.entered for call in self._replay.running)
        if not root.follows_step:
            return True
        if not is_new and (root.seen <= self._marked or records.unclaimed("", lambda one: one["number"] > root.seen)):
            return False
        self._newest, self.is_unsent = root.seen, True
        return True

    def mark(self) -> Fields | None:
        """Return the step to record before the task is given back, and under a budget before the next step."""
        newest, self._newest = self._newest, 0
        return {"name": MARK, "occurrence": newest, "seen": newest} if newest else None

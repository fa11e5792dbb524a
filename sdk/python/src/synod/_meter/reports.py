"""Programs that report the usage of their models themselves, with `task.used(cost=…, tokens=…)`.

Such a report counts only as far as it exceeds what the meter has booked for the same code.
It often comes after the last call, too late to decide whether a model without a price may be called.
So the source of the program is searched for one, and trusted until a task of the queue ends without.
"""

from __future__ import annotations

import functools
import re
import sys
from collections import Counter, defaultdict
from typing import TYPE_CHECKING

from .._replay.steps import Fields, Scope
from .._transport.http import log
from .._values.source import own_source

if TYPE_CHECKING:
    from .._worker.task import Held

_REPORT = re.compile(r"\.used\((?:[^()]|\([^()]*\))*(?:\bcost\s*=|\*\*)")
_reporting: dict[str, bool] = {}
"""Whether the tasks of a queue have been seen to report their cost."""


@functools.cache
def _source_reports() -> bool:
    files = (getattr(module, "__dict__", {}).get("__file__") for module in list(sys.modules.values()))
    return any(_REPORT.search(own_source(file)) for file in files if isinstance(file, str))


@functools.cache
def _explain() -> None:
    log.warning("`used(cost=…)` is taken for the cost of model calls, which is counted; report others as `dollars=…`")


class Reports:
    """What the meter has booked in one attempt, and no report of the program has matched."""

    def __init__(self, held: Held) -> None:
        self._held, self._queue = held, str(getattr(held, "queue", ""))
        self._booked: defaultdict[str, Counter[str]] = defaultdict(Counter)
        """By the path of the step."""
        self.tools: set[str] = set()
        """The paths of the tools of agents, whose reports are about their own work."""
        self._is_owed = self._has_reported = self._has_earlier = False

    def expect_cost(self) -> bool:
        """Return whether the program reports the cost of a call that has no price."""
        is_expected = _reporting[self._queue] if self._queue in _reporting else _source_reports()
        self._is_owed |= is_expected
        return is_expected

    def end(self) -> bool:
        """After the function has returned: whether the report that was expected is missing."""
        is_missing = self._is_owed and not self._has_reported
        if is_missing:
            _reporting.setdefault(self._queue, False)
        return is_missing

    def book(self, step: Scope | None, usage: Fields) -> None:
        self._booked[step.path if step else ""].update(usage)

    def beyond(self, step: Scope | None, report: Counter[str], *, has_adapter: bool) -> Counter[str]:
        """Return the part of a report that the meter has not booked."""
        if not self._has_earlier and (run := vars(self._held).get("_run")):
            self._has_earlier = True
            for key, record in run.records.by_key.copy().items():
                if "began" in record and "model" in key.name.split():
                    self._booked[key.path]["cost"] += record.get("usage", {}).get("cost", 0)
        path, booked = step.path if step else "", self._booked.copy()
        own = [usage for where, usage in booked.items() if not path or f"{where}/".startswith(f"{path}/")]
        # A step of its own keeps a replay from repeating the report.
        if not own and has_adapter and not any(f"{path}/".startswith(f"{tool}/") for tool in self.tools.copy()):
            own = list(booked.values())
        self._has_reported |= report["cost"] > 0
        if own and report["cost"]:
            _reporting[self._queue] = True
        for usage in own:
            usage.subtract(common := usage & report)
            report -= common
            if common["cost"]:
                _explain()
        return report

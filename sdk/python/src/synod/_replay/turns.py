"""The order of the steps that are named by their input. Their calls come from any thread, so each waits for its turn.

An outcome of an earlier run is delivered when all that had come before it has happened again:
the calls that were made by then, and the outcomes with lower numbers. `input` has the newest outcome before each call.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator

from .records import Records
from .steps import Fields, Key

LOOK = 0.002
LATE = 1.0
"""How much longer than before a branch may take, in seconds. After that, the program has taken another way."""
LATEST = 5.0
"""The same before a stop that cannot be mended by corrected code."""
GAP_MAX = 0.05
"""The most time that the program gets for an outcome before the next parallel one, in seconds."""


def lasts(condition: Callable[[], object], seconds: float) -> bool:
    """Return whether a condition still holds when other branches have had this time to end it, and block."""
    end = time.monotonic() + seconds
    while (holds := condition()) and time.monotonic() < end:
        time.sleep(10 * LOOK)
    return bool(holds)


def _begun(record: Fields) -> float:
    return float(record["input"] + 0.5 if record.get("digest") == Turns.MARK else record["number"])


class Turns:
    """Those of one scope."""

    MARK = "(by input)"
    """The digest of such steps."""

    def __init__(self, records: Records, path: str) -> None:
        self._records, self._moved = records, time.monotonic()
        self._expected = sorted(records.all_unclaimed(path), key=lambda one: -_begun(one[1]))
        self._waiting: dict[Key, int] = {}
        self._last: Fields = {"order": 0}

    def _lacks_call(self, order: int, *, gives_up: bool) -> bool:
        # Threads share the list; one that loses a race only leaves a record to be looked at again.
        expected = self._expected
        count = len(expected)
        while count and _begun(expected[count - 1][1]) < order:
            if self._records.is_unclaimed(expected[count - 1][0]) and not gives_up:
                break
            count -= 1
        self._expected = expected if count == len(expected) else expected[:count]
        return bool(count) and _begun(expected[count - 1][1]) < order

    def pauses(self, key: Key, record: Fields) -> Iterator[float]:
        """Give times to sleep until it is the turn of a record."""
        if record.get("digest") != self.MARK or "number" not in record:
            return
        order, patience = record["order"], (record["ended"] - record["began"]) / 1000 + LATE
        self._waiting[key], self._moved = order, time.monotonic()
        try:
            while True:
                is_late = time.monotonic() > self._moved + patience
                ahead = sum(other < order for other in self._waiting.copy().values())
                if (is_late or not ahead) and not self._lacks_call(order, gives_up=is_late):
                    break
                yield LOOK * (1 + min(ahead, 100))
            if self._last["order"] > record["input"]:
                gap = min((record["ended"] - self._last["ended"]) / 1000, GAP_MAX)
                yield from [LOOK] * (1 + int(gap / LOOK))
            self._last, self._moved = record, time.monotonic()
        finally:
            del self._waiting[key]

"""Lets the running step of a thread keep its idempotency key after a kill.

A key follows from the occurrence, and threads come in another order in each run.
So before a thread's step has its effect, a record gives its occurrence to its arguments.
"""

from __future__ import annotations

import hashlib
from typing import TYPE_CHECKING

from .records import CLAIM
from .steps import Call, Key

if TYPE_CHECKING:
    from .run import Run


def note(run: Run, call: Call) -> None:
    """Record the occurrences of the steps with this name that have read their keys, if there are several, and block."""
    with run.changed:
        alike = [one for one in call.scope.calls if one.key[:3] == call.key[:3]]
    if call.key.occurrence == 1 and len(alike) < 2:
        return
    for one in {call, *(one for one in alike if one.key.occurrence == 1)}:
        has_key, is_known = one.inner and one.inner.has_key_inside, one.key in run.records.by_key
        if has_key and not is_known and one.input is not None and run.records.claims.get(one.key) != one.input:
            name = CLAIM + hashlib.sha256(f"{one.key.path} {one.input}".encode()).hexdigest()[:16]
            run.record(Key("", "step", name, 1), {"result": [one.key, one.input], "seen": 0})
            run.records.claims[one.key] = one.input

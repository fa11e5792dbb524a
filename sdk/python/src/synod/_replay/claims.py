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
    """Record the occurrence of a step, unless a record has it already, and block."""
    if call.input is None or call.key in run.records.by_key or run.records.claims.get(call.key) == call.input:
        return
    name = CLAIM + hashlib.sha256(f"{call.key.path} {call.input}".encode()).hexdigest()[:16]
    run.record(Key("", "step", name, 1), {"result": [call.key, call.input], "seen": 0})
    run.records.claims[call.key] = call.input

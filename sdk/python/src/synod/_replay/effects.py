"""Which calls in a graph have an effect: those that have read their idempotency key.

A framework repeats calls under new keys, which is harmless for a search and wrong for a payment.
The record is made before the effect, so it also covers a call whose worker has died.
"""

from __future__ import annotations

import hashlib

from .._client.repeats import steps_from
from .records import KEYED
from .run import Run
from .steps import Call, Fields, Key


def note(run: Run, call: Call) -> None:
    """Record that a call has an effect, and with it the steps around it, and block."""
    if not call.visit or call.is_of_model or call.key.is_bookkeeping:
        return
    name = KEYED + hashlib.sha256(call.key.path.encode()).hexdigest()[:16]
    if (key := Key("", "step", name, _era(run))) not in run.records.by_key:
        calls = [call, *(step.call for step in steps_from(call.scope) if step.call)]
        listed = {
            "calls": [[one.key, one.visit and one.visit.node] for one in calls],
            "nodes": [*{visit.node: None for visit in call.visit.around() if visit.node}],
        }
        run.record(key, {"result": listed, "seen": 0})
        run.records.add_keyed(listed)


def left_out(run: Run, node: str, start: str) -> Fields | None:
    """Return the record of such a call of a node that this run has not asked for, by the start of its name."""
    for key, (own, listing) in run.records.keyed_left.copy().items():
        record = run.records.by_key.get(key, listing if listing["occurrence"] == _era(run) else None)
        if record and (key.inside, own) == (run.scope.path, node) and key.name.startswith(start):
            return record
    return None


def excuse(run: Run, node: str | None) -> None:
    """Expect the tools of a node no longer, because the program itself resumes their agent."""
    for key, (own, _) in run.records.keyed_left.copy().items():
        if own == node and not run.records.owner(key):
            run.records.claim(key)


def _era(run: Run) -> int:
    """Each `retry --from` begins a new one, with new keys."""
    return (run.task._claimed.restarts or 0) + 1

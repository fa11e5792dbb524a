"""Rule 7 for a model or an edge of a graph that repeats a call in doubt.

A resumed graph skips the node with the first call, so only records can show it.
"""

from __future__ import annotations

import json
from contextlib import suppress

from . import doubts
from .run import Run
from .steps import Call, Key, Scope, checksum


def subject(call: Call) -> int | None:
    """Return a checksum of the name and the input of a call."""
    if not call.tool:
        return checksum([call.key.name, call.input])
    given = call.tool.arguments()
    with suppress(TypeError, ValueError):
        given = json.loads(given)
    return checksum([call.tool.name, sorted(given.items()) if isinstance(given, dict) and call.tool.id else given])


def _key_of(call: Call) -> Key:
    return Key("", "step", f"(doubt) {checksum([call.key.inside, subject(call)])}", 1)


def is_left_in_doubt(scope: Scope) -> bool:
    """Whether a tool has caught the failure of one of its steps, which may have had its effect."""
    return any(one.failure for own in scope.doubts.copy().values() for one in own)


def note_tool(run: Run, call: Call) -> None:
    """Record that a tool tells its model of a failure that may have had its effect, and block."""
    if (key := _key_of(call)) not in run.records.by_key:
        run.store(key, call.key.path)


def check(run: Run, call: Call) -> None:
    """Look at a tool, or a step in a node, that reads its key."""
    own, told = subject(call), call.tool and run.records.by_key.get(_key_of(call))
    has_failed = call.visit and any(
        key.inside == call.key.inside and failure.get("call", "") == own and call.visit.follows(failure["round"])
        for key, failure in run.records.in_doubt.copy().items()
    )
    if has_failed or (told and told["result"] != call.key.path):
        remedies = "retry it only with `retries` or a `RetryPolicy`, or give a new call other arguments"
        doubts.end(run, doubts.again(call.tool.name if call.tool else call.key.name, "has failed", remedies), None)

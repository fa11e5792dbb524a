"""Notices a model or an edge of a graph that repeats a call in doubt, under a new idempotency key.

A resumed graph skips the node with the first call, so only records can show it.
"""

from __future__ import annotations

import json
import re
from contextlib import suppress
from typing import Any

from . import doubts
from .records import is_unclear
from .run import Run
from .steps import Call, Fields, Key, Scope, checksum

TOOL = re.compile(r".* tool (\S+) \S+")
ADVICE = "retry it only with `retries` or a `RetryPolicy`"


def text(name: str, missed: str, how: tuple[str, str]) -> str:
    """Return the report of a repeated call."""
    again = f"`{name:.60}` is called again after `{missed:.60}` {how[0]}, with a new idempotency key"
    return f"{again}; {how[1]}; if it is a new call, give it a name of its own"


def subject(call: Call) -> int | None:
    """Return what two calls have in common if one repeats the other. A model words its sentences differently."""
    if not call.tool:
        return checksum([call.key.name, call.input])
    given = call.tool.arguments()
    with suppress(TypeError, ValueError):
        given = json.loads(given)
    if isinstance(given, dict) and call.tool.id:
        given = sorted((name, one) for name, one in given.items() if not (isinstance(one, str) and " " in one))
    return checksum([call.tool.name, given])


def _key_of(call: Call) -> Key:
    return Key("", "step", f"(doubt) {checksum([call.key.inside, subject(call)])}", 1)


def is_left_in_doubt(scope: Scope) -> bool:
    """Whether a tool has caught the failure of one of its steps, which may have had its effect."""
    return any(one.failure and is_unclear(one.failure) for own in scope.misses.copy().values() for one in own)


def note_tool(run: Run, call: Call) -> None:
    """Record that a tool tells its model of a failure that may have had its effect, and block."""
    if (key := _key_of(call)) not in run.records.by_key:
        run.store(key, call.key.path)


def _name(record: Fields) -> Any:
    return tool[1] if (tool := TOOL.fullmatch(record["name"])) else record["name"]


def check(run: Run, call: Call) -> None:
    """Look at a tool, or a step in a node, that reads its key."""
    records, own, name = run.records, subject(call), call.tool.name if call.tool else call.key.name
    orders = [
        failure["order"]
        for key, failure in records.unclear.copy().items()
        if call.visit and key.inside == call.key.inside and failure["result"].get("call", "") == own
        if call.visit.follows(failure["result"]["round"])
    ]
    if call.tool and (told := records.by_key.get(_key_of(call))) and told["result"] != call.key.path:
        orders.append(told["order"])
    for order in orders:
        later = (one for one in records.by_key.copy().values() if one.get("order", 0) > order)
        if not any(one["state"] == "done" and doubts.settles(_name(one), name) for one in later):
            run.warn(text(name, name, ("has failed", ADVICE)))
            run.check()

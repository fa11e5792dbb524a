"""`task.version`: which code a task follows. A task has one answer for each name."""

from __future__ import annotations

import threading
from collections.abc import Coroutine
from typing import Any

from . import calls
from .nodes import visit
from .records import VERSION
from .run import Run
from .steps import Call, Fields, Options, StepError


def version(run: Run, name: str, newest: int) -> Coroutine[Any, Any, int]:
    """Count the call at once, and return the coroutine that records its answer."""
    if not isinstance(newest, int) or newest < 1:
        raise StepError(f"a version is a whole number from 1, not {newest!r}")
    if visit.get():
        # A resumed graph skips nodes, so it is unknown whether the task has passed an earlier place of this version.
        if (known := run.records.versions.get(VERSION + name)) is None:
            raise StepError(f"a node cannot be the first to ask for the version `{name}`; ask before the graph too")
        return _known(known)
    call = run.call("step", VERSION + name)
    has_passed = call.key not in run.records.by_key and _has_passed(run, call)
    is_new = not has_passed and call.key.name not in run.records.versions
    if is_new and run.broken_at == max(run.records.highest, run.newest_order):
        run._note(f"an attempt has ended at the version `{name}`; check whether older code had begun a step there")
    own = run.records.versions.setdefault(call.key.name, 0 if has_passed else newest)
    if own > newest:
        run.pass_on(f"the task has version {own} of `{name}`, and this code only {newest}")
        run.check()
    return _known(0) if has_passed else calls.step(run, call, lambda: own, Options())


def _has_passed(run: Run, call: Call) -> bool:
    """Whether an earlier run has gone on from here, if only to a step that is tried again."""
    path, counts, behind = call.key.inside, call.scope.counts, call.scope.graphs_ended.get(threading.get_ident(), 0)

    def is_ahead(record: Fields) -> bool:
        return record["number"] > behind or not run.records.is_of_graph(record)

    return bool(run.records.unclaimed(path, is_ahead)) or any(
        one.get("inside", "") == path and one["occurrence"] > counts.get(("step", one["name"]), 0) and is_ahead(one)
        for one in run.records.abandoned()
    )


async def _known(version: int) -> int:
    return version

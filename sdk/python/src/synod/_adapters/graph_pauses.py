"""The pauses of LangChain's middleware between two tries. A cancel ends them, and a replay does not repeat them."""

from __future__ import annotations

import asyncio
import sys
import time
from collections.abc import Iterator
from types import ModuleType
from typing import Any

from .._replay import reruns
from .._replay.records import CANCEL
from .._replay.steps import Key
from . import adapt as _adapt
from . import graph_nodes, versions

REPLAYED = "_synod_replayed"
"""Marks the error of a try that an earlier execution has made, and has paused after."""
PROBE = Key("", "step", "(pause)", 1)


def _spans(seconds: float) -> Iterator[float] | None:
    """Return the parts of a pause, unless it is an ordinary one. Call it in the handler of the error."""
    task = _adapt.recording_task() if graph_nodes.running.get() else None
    if getattr(sys.exc_info()[1], REPLAYED, False):
        return iter(())
    if not task or not task._terms.cancel_grace or task._run.scope.is_shielded:
        return None
    is_compensation = CANCEL in task._run.records.by_key and not _adapt.cancel_of(task)
    return None if is_compensation else reruns.spans(task._run, PROBE, seconds)


def _sleep(seconds: float) -> None:
    for span in _spans(seconds) or [seconds]:
        time.sleep(span)


async def _sleep_async(seconds: float) -> None:
    if not (spans := _spans(seconds)):
        return await asyncio.sleep(seconds)
    while span := await _adapt.on_thread(lambda: next(spans, 0.0)):
        await asyncio.sleep(span)
    return None


def shorten(module: ModuleType) -> None:
    """Give the module of a middleware copies of `time` and `asyncio` with these pauses."""
    own: dict[str, Any] = {"time": _sleep, "asyncio": _sleep_async}
    for name, sleep in own.items():
        copy = ModuleType(name)
        vars(copy).update(vars(versions.member("langgraph", module, name)), sleep=sleep)
        setattr(module, name, copy)

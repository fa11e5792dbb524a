"""Makes steps of the output functions and validators of Pydantic AI."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any

from pydantic_ai.exceptions import ModelRetry, ToolRetryError

from .._replay.steps import Key, checksum
from .._values.tagged import pack, unpack
from .._worker.task import Task
from . import adapt as _adapt


async def processed(task: Task[Any], agent: str, output: Any, process: Callable[[Any], Awaitable[Any]]) -> Any:
    """Return what the functions make of an output, or raise their request for another one."""
    run, name = task._run, f"{agent} output {checksum(output)}"
    key, records = Key(run.scope.path, "step", name, 1), run.records
    is_known = key in records.by_key or key.path in records.entered
    if task._claimed.old_keys and not is_known and records.unclaimed(key.inside):
        return await process(output)  # An earlier release has recorded its steps outside of this one.
    fresh: list[Any] = []

    async def stored() -> Any:
        try:
            fresh[:] = "value", await process(output)
        except ModelRetry as retry:
            fresh[:] = "retry", retry.message
        except ToolRetryError as retry:
            fresh[:] = "feedback", retry.tool_retry
        try:
            return pack(fresh, "the output")
        except TypeError as error:
            return ["lost", str(error)]

    record = await _adapt.step(task, name, stored)
    kind, value = fresh or unpack(record)
    if kind == "lost":
        run.stop(f"the output functions of `{agent}` run again, because {value}")
        run.check()
        return await process(output)
    if kind != "value":
        raise ModelRetry(value) if kind == "retry" else ToolRetryError(value)
    return value

"""What a run notes for its replays about code that they skip, or that may decide differently in them.

A note is a record that no call waits for. It is found by a digest of its subject, and writing it blocks.
"""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

from .._replay.steps import Key, checksum
from .._worker.task import Task
from . import adapt as _adapt


class Note:
    """Whether something has happened in the running step, in this run or an earlier one."""

    def __init__(self, task: Task[Any], kind: str, *subject: object) -> None:
        self._run = task._run
        self._key = Key("", "step", f"({kind}) {_adapt.digest(repr((self._run.scope.path, subject)))}", 1)

    def __bool__(self) -> bool:
        return self._key in self._run.records.by_key

    def write(self) -> None:
        if not self:
            self._run.store(self._key, True)


def asked(task: Task[Any], tool: str, call: str, arguments: object) -> Note:
    """That a rule has wanted an approval. If it could change its mind in a replay, a denied call would run."""
    return Note(task, "rule", tool, call, checksum(arguments))


@asynccontextmanager
async def watching(task: Task[Any], tool: str, call: str, context: object) -> AsyncIterator[None]:
    """Warn if a block, which calls or replays a tool, no longer changes the data of a context as it once did."""
    before = checksum(context)
    changed = Note(task, "context", tool, call, before)
    yield
    if checksum(context) != before:
        await _adapt.on_thread(changed.write)
    elif changed:
        task._run.stop(
            f"the tool `{tool}` has changed the context or `deps` of its agent, and the replay lacks that change; "
            "return the value from the tool, or keep it outside of the process"
        )
        task._run.check()

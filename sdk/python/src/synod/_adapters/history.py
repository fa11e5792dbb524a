"""The history of a conversation: a journal with one event for each finished turn.

    step: which revisions? ─▶ read them ─▶ the agent runs ─▶ step: append its new messages, under the task's fence

A turn is appended whole or not at all, so one that dies leaves nothing behind.
The SDK for TypeScript stores the same: `{"turn", "key", "bytes", "messages" or "blob"}`.
"""

from __future__ import annotations

import json
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass
from itertools import islice
from typing import Any
from urllib.parse import quote

from .._replay.steps import StepError
from .._values.json import encode
from .._values.providers import TOO_LONG, verdict
from .._worker.task import Task
from ..verbs.errors import GoneError, NotFoundError
from . import adapt as _adapt

EVENT_MAX = 512 << 10
"""A larger turn is stored as a blob."""


@dataclass(frozen=True)
class History:
    """Which conversation an agent continues, and how much of it the model gets."""

    key: str | Callable[[Task[Any]], str] | None = None
    """Its name. Default: the `exclusive` key that the task was pushed with."""
    max_bytes: int = 400_000
    """The model gets the newest whole turns that fit into this size. All turns stay stored."""


Wanted = History | str | bool


def journal_name(prefix: str, key: str) -> str:
    """Return a valid name for any key."""
    name = prefix + quote(key, safe="")
    return name if len(name) <= 200 else f"{name[:180]}+{_adapt.digest(key)}"


class Turn:
    """One run of an agent in a conversation."""

    def __init__(self, task: Task[Any], run: str, key: str, max_bytes: int) -> None:
        self._task, self._run, self._max_bytes = task, run, max_bytes
        self._journal = journal_name("conversation-", key)
        self._id = f"{task.id} {task._run.scope.path} {run}"
        self._read: dict[int, Any] = {}
        self.earlier: list[Any] = []
        """The messages of earlier turns, as JSON."""

    async def load(self) -> None:
        revisions = await _adapt.step(self._task, f"(history) {self._run}", lambda: _adapt.on_thread(self._choose))
        self.earlier = await _adapt.on_thread(lambda: self._messages(revisions))

    def _choose(self) -> list[int]:
        room, turns = self._max_bytes, {self._id}
        with suppress(GoneError, NotFoundError):
            for event in self._task._client.journal.read(self._journal, backwards=True, limit=1_000):
                # It is redacted, was replaced by a retry, or would leave room for nothing.
                if not (turn := event.data) or turn["turn"] in turns or turn["bytes"] > self._max_bytes:
                    continue
                if (room := room - turn["bytes"]) < 0:
                    break
                turns.add(turn["turn"])
                self._read[event.revision] = turn
                if turn.get("replaces"):
                    break
        return sorted(self._read)

    def _messages(self, revisions: list[int]) -> list[Any]:
        client, messages = self._task._client, []
        if revisions and not self._read:
            with suppress(GoneError, NotFoundError):
                events = client.journal.read(self._journal, revisions[0], limit=1_000)
                self._read = {one.revision: one.data for one in islice(events, revisions[-1] - revisions[0] + 1)}
        for revision in revisions:
            if not (turn := self._read.get(revision)):
                raise StepError(f"the journal `{self._journal}` has lost turns that this task has read; push it again")
            blob = turn.get("blob")
            messages += json.loads(client.blob.load(blob.removeprefix("blob:"))) if blob else turn["messages"]
        return messages

    async def save(self, messages: list[Any], *, replaces: bool = False) -> None:
        """Append the new messages. With `replaces`, later turns get them in place of all earlier ones."""
        await _adapt.step(
            self._task, f"(turn) {self._run}", lambda: _adapt.on_thread(lambda: self._append(messages, replaces))
        )

    def _append(self, messages: list[Any], replaces: bool) -> None:
        task, client, content = self._task, self._task._client, encode(messages).encode()
        turn = {"turn": self._id, "key": task.step_key, "bytes": len(content), "replaces": replaces}
        with suppress(GoneError, NotFoundError):
            newest = client.journal.read(self._journal, backwards=True, limit=1).events if task.attempt > 1 else []
            if any(event.data and event.data["key"] == turn["key"] for event in newest):
                return
        if len(content) > EVENT_MAX:
            turn["blob"] = f"blob:{client.blob.store(content).blob}"
        else:
            turn["messages"] = messages
        with client.txn() as txn:
            txn.queue.extend(task.id, task.fence)
            txn.journal.append(self._journal, [{"type": "Turn", "data": turn}])


@asynccontextmanager
async def turn_of(task: Task[Any], run: str, wanted: Wanted, *, has_ended: bool = False) -> AsyncIterator[Turn | None]:
    """Wait for the turn of this task, and load the history, if one is wanted."""
    if wanted is False:
        yield None
        return
    history = wanted if isinstance(wanted, History) else History(None if wanted is True else wanted)
    key = history.key(task) if callable(history.key) else task.exclusive if history.key is None else history.key
    if not key:
        raise StepError("`history` has no conversation; push the task with `exclusive=KEY`, or pass `history=KEY`")
    async with _adapt.alone(task, str(key), has_ended=has_ended):
        await (turn := Turn(task, run, str(key), history.max_bytes)).load()
        try:
            yield turn
        except Exception as error:
            if turn.earlier and TOO_LONG.search(str(verdict(error))):
                task._run._note("the conversation is too long for the model; lower `max_bytes` of `synod.History`")
            raise

"""The checkpoints of a task's own thread. They are steps, so they are fenced, rewound and deleted with the others.

Each call of `put` and `put_writes` is one step. A later run repeats them, in order, on a checkpointer in memory.
Most checkpoints repeat the conversation. So a value is cut before each message, and a known piece is only a number.
"""

from __future__ import annotations

import base64
import copy
import threading
from collections.abc import Callable, Sequence
from typing import Any

from langchain_core.messages import BaseMessage
from langgraph.checkpoint.base import get_checkpoint_metadata
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.types import Send

from .._replay.steps import StepError
from .._worker.task import Task
from . import adapt as _adapt

CUT = b"langchain_core.messages"
"""The serializer writes this at the beginning of each message."""

EARLIER = "\0synod message "
"""With a number, it stands for a message of the history, which is stored already."""

Config = dict[str, Any]


def _mapped(value: Any, change: Callable[[Any], Any]) -> Any:
    if type(value) is list:
        return [_mapped(item, change) for item in value]
    if type(value) is dict:
        return {key: _mapped(item, change) for key, item in value.items()}
    if isinstance(value, Send):
        (value := copy.copy(value)).arg = _mapped(value.arg, change)
    return change(value)


class _Log:
    """The steps with one name. After a failure it takes no more, because a later one could need the missing pieces."""

    def __init__(self, task: Task[Any], name: str, serde: Any, earlier: list[Any]) -> None:
        self._earlier, self._places = earlier, {message.id: n for n, message in enumerate(earlier)}
        self._task, self._name, self._serde = task, name, serde
        self._length = 0
        self._numbers: dict[bytes, int] = {}
        self._lock = threading.Lock()
        self._error: Exception | None = None

    async def read(self) -> list[list[Any]]:
        pieces: list[bytes] = []

        def piece(stored: int | str) -> bytes:
            if isinstance(stored, int):
                return pieces[stored]
            pieces.append(base64.b64decode(stored))
            return pieces[-1]

        records = [
            [self._serde.loads_typed((how, CUT.join(map(piece, stored)))) for how, *stored in record]
            for record in await _adapt.recorded(self._task, self._name)
        ]
        self._length, self._numbers = len(records), {data: n for n, data in enumerate(pieces)}
        return [_mapped(record, self._message) for record in records] if self._earlier else records

    def _reference(self, value: Any) -> Any:
        n = self._places.get(value.id) if isinstance(value, BaseMessage) else None
        return f"{EARLIER}{self._task.id} {n}" if n is not None and self._earlier[n] == value else value

    def _message(self, value: Any) -> Any:
        is_reference = isinstance(value, str) and value.startswith(f"{EARLIER}{self._task.id} ")
        return self._earlier[int(value.split()[-1])] if is_reference else value

    def append(self, *values: Any) -> None:
        try:
            typed = [self._serde.dumps_typed(_mapped(one, self._reference) if self._earlier else one) for one in values]
        except TypeError as error:
            raise StepError(f"cannot store the state of the graph: {error}") from None
        with self._lock:
            if self._error:
                raise self._error
            self._length += 1
            record = [[how, *map(self._piece, bytes(data).split(CUT))] for how, data in typed]
            try:
                _adapt.record(self._task, self._name, self._length, record)
            except Exception as error:
                self._error = error
                raise

    def _piece(self, data: bytes) -> int | str:
        if data in self._numbers:
            return self._numbers[data]
        self._numbers[data] = len(self._numbers)
        return base64.b64encode(data).decode()


class TaskSaver(InMemorySaver):  # type: ignore[misc]
    """A checkpointer for one run of a graph in a task."""

    def __init__(self, task: Task[Any], run: str, serde: Any, earlier: list[Any]) -> None:
        super().__init__(serde=serde)
        self._log = _Log(task, f"{run} checkpoint", self.serde, earlier)

    async def restore(self) -> None:
        """Read what earlier runs have stored."""
        for kind, place, index, channels, *values in await self._log.read():
            config, written = {"configurable": place}, list(zip(channels, values, strict=True))
            if kind == "writes":
                super().put_writes(config, written, *index)
            else:
                checkpoint, metadata, versions = index
                super().put(config, {**checkpoint, "channel_values": dict(written)}, metadata, versions)

    def put(self, config: Config, checkpoint: Any, metadata: Any, new_versions: Any) -> Any:
        """Store a checkpoint with the channels that have changed."""
        rest = dict(checkpoint)
        changed = {name: value for name, value in rest.pop("channel_values").items() if name in new_versions}
        index = [rest, get_checkpoint_metadata(config, metadata), new_versions]
        self._log.append("checkpoint", _place(config), index, [*changed], *changed.values())
        return super().put(config, checkpoint, metadata, new_versions)

    def put_writes(self, config: Config, writes: Sequence[tuple[str, Any]], task_id: str, task_path: str = "") -> None:
        """Store what a node has written after a checkpoint."""
        channels, values = [channel for channel, _ in writes], [value for _, value in writes]
        self._log.append("writes", _place(config), [task_id, task_path], channels, *values)
        super().put_writes(config, writes, task_id, task_path)

    async def aput(self, config: Config, checkpoint: Any, metadata: Any, new_versions: Any) -> Any:
        """See `put`."""
        return await _adapt.on_thread(lambda: self.put(config, checkpoint, metadata, new_versions))

    async def aput_writes(
        self, config: Config, writes: Sequence[tuple[str, Any]], task_id: str, task_path: str = ""
    ) -> None:
        """See `put_writes`."""
        await _adapt.on_thread(lambda: self.put_writes(config, writes, task_id, task_path))


def _place(config: Config) -> Config:
    own = config["configurable"]
    return {name: own[name] for name in ("thread_id", "checkpoint_ns", "checkpoint_id") if name in own}

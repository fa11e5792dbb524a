"""A checkpointer for LangGraph, with one journal for each thread.

    Value … Value Checkpoint     the channels that have changed, the checkpoint, its metadata; then their index
    Value … Value Writes         what one node has written; then their index
    Piece … Piece Pieces         parts of large values, which later ones share; then their digests

Each line is one append. A read goes through the indexes, which are small, and then fetches only the values it needs.
"""

from __future__ import annotations

import asyncio
import secrets
from collections import defaultdict
from collections.abc import AsyncIterator, Iterator, Sequence
from itertools import islice
from typing import Any

from langgraph.checkpoint.base import WRITES_IDX_MAP, BaseCheckpointSaver, CheckpointTuple, get_checkpoint_metadata

from .._client.blocking import Client
from .._lazy import Lazy
from .._replay.steps import running
from ..verbs.errors import GoneError, NotFoundError
from ..verbs.journal import AppendEvent
from .history import journal_name
from .pieces import Pieces

PREFIX = "langgraph-"
"""The beginning of the names of all journals, which is their category."""
PAGE = 1_000
"""Events in one request."""
KNOWN_MAX = 1_000

Config = dict[str, Any]
Place = tuple[str, str]
"""The namespace and the id of a checkpoint."""


class Checkpointer(BaseCheckpointSaver):
    """Stores the checkpoints of graphs in journals.

    Args:
        client: The client to use. Default: that of the running worker, else the node of this machine or `$SYNOD_URL`.
        serde: The serializer. Default: that of LangGraph.
    """

    _default = Lazy(lambda _: Client())

    def __init__(self, client: Client | None = None, *, serde: Any = None) -> None:
        super().__init__(serde=serde)
        self._given = client
        self._known: dict[str, dict[str, int]] = {}
        """The pieces of the journals that were read last. A graph reads its thread before it writes."""

    def _client(self) -> Client:
        if self._given or not (held := running.get()):
            return self._given or self._default
        client = held._client._derived()
        client._task = held.id  # Its events are erased with the task.
        return client

    def _append(self, config: Config, kind: str, index: dict[str, Any], values: Sequence[Any]) -> None:
        thread, namespace = str(config["configurable"]["thread_id"]), config["configurable"].get("checkpoint_ns", "")
        pieces = Pieces(self._client(), _journal(thread), self.serde, self._known.get(_journal(thread), {}))
        events: list[AppendEvent] = [{"type": "Value", "data": pieces.write(value)} for value in values]
        events.append(
            {"type": kind, "data": {"thread": thread, "namespace": namespace, "values": len(values), **index}}
        )
        self._client().journal.append(_journal(thread), events)

    def put(self, config: Config, checkpoint: Any, metadata: Any, new_versions: Any) -> Config:
        """Store a checkpoint with the channels that have changed."""
        own, rest = config["configurable"], dict(checkpoint)
        channels = rest.pop("channel_values")
        changed = {name: version for name, version in new_versions.items() if name in channels}
        index = {"id": checkpoint["id"], "parent": own.get("checkpoint_id"), "channels": list(changed.items())}
        values = [*(channels[name] for name in changed), rest, get_checkpoint_metadata(config, metadata)]
        self._append(config, "Checkpoint", index, values)
        return _config(own["thread_id"], own.get("checkpoint_ns", ""), checkpoint["id"])

    def put_writes(self, config: Config, writes: Sequence[tuple[str, Any]], task_id: str, task_path: str = "") -> None:
        """Store what a node has written after a checkpoint."""
        channels = [channel for channel, _ in writes]
        index = {
            "id": config["configurable"]["checkpoint_id"],
            "task": task_id,
            "path": task_path,
            "channels": channels,
        }
        self._append(config, "Writes", index, [value for _, value in writes])

    def get_tuple(self, config: Config) -> CheckpointTuple | None:
        """Return the checkpoint that the configuration names, or the newest one of its thread."""
        return next(self.list({"configurable": {"checkpoint_ns": "", **config["configurable"]}}), None)

    def list(
        self, config: Config | None, *, filter: Any = None, before: Config | None = None, limit: int | None = None
    ) -> Iterator[CheckpointTuple]:
        """Return checkpoints, the newest of each thread first."""
        found = self._find((config or {}).get("configurable", {}), filter or {}, (before or {}).get("configurable", {}))
        return islice(found, None if limit is None else max(limit, 0))

    def _find(self, wanted: Config, metadata: Config, before: Config) -> Iterator[CheckpointTuple]:
        client = self._client()
        if "thread_id" in wanted:
            journals = [_journal(str(wanted["thread_id"]))]
        else:
            journals = [shown.journal for shown in client.journal.list(PREFIX)]
        for journal in journals:
            thread = _Thread(client, journal, self.serde)
            if len(self._known) >= KNOWN_MAX:
                self._known.clear()
            self._known[journal] = thread.revisions
            for namespace, key in sorted(thread.checkpoints, key=lambda place: place[1], reverse=True):
                if wanted.get("checkpoint_ns") not in (None, namespace) or (wanted.get("checkpoint_id") or key) != key:
                    continue
                if before.get("checkpoint_id") and key >= before["checkpoint_id"]:
                    continue
                if found := thread.load((namespace, key), metadata):
                    yield found

    def delete_thread(self, thread_id: str) -> None:
        """Delete all checkpoints of a thread."""
        self._known.pop(_journal(str(thread_id)), None)
        self._client().journal.delete(_journal(str(thread_id)))

    def get_next_version(self, current: str | None, channel: None) -> str:
        """Return a later version. Its random end keeps the forks of a thread apart."""
        number = int(str(current or 0).partition(".")[0])
        return f"{number + 1:012}.{secrets.token_hex(6)}"

    async def aput(self, config: Config, checkpoint: Any, metadata: Any, new_versions: Any) -> Config:
        """See `put`."""
        return await asyncio.to_thread(self.put, config, checkpoint, metadata, new_versions)

    async def aput_writes(
        self, config: Config, writes: Sequence[tuple[str, Any]], task_id: str, task_path: str = ""
    ) -> None:
        """See `put_writes`."""
        await asyncio.to_thread(self.put_writes, config, writes, task_id, task_path)

    async def aget_tuple(self, config: Config) -> CheckpointTuple | None:
        """See `get_tuple`."""
        return await asyncio.to_thread(self.get_tuple, config)

    async def alist(
        self, config: Config | None, *, filter: Any = None, before: Config | None = None, limit: int | None = None
    ) -> AsyncIterator[CheckpointTuple]:
        """See `list`."""
        found = self.list(config, filter=filter, before=before, limit=limit)
        while one := await asyncio.to_thread(lambda: next(found, None)):
            yield one

    async def adelete_thread(self, thread_id: str) -> None:
        """See `delete_thread`."""
        await asyncio.to_thread(self.delete_thread, thread_id)


class _Thread:
    """The indexes of one journal, which say at which revisions the values are."""

    def __init__(self, client: Client, journal: str, serde: Any) -> None:
        self._client, self._journal = client, journal
        self.revisions: dict[str, int] = {}
        self._pieces = Pieces(client, journal, serde, self.revisions)
        self.checkpoints: dict[Place, Any] = {}
        self._has_erased = False
        self._channels: dict[tuple[str, str, Any], int] = {}
        self._writes: defaultdict[Place, dict[tuple[str, int], tuple[str, str, int]]] = defaultdict(dict)
        try:
            for event in client.journal.read(journal, types=["Checkpoint", "Writes", "Pieces"], limit=PAGE):
                self._add(event)
        except (GoneError, NotFoundError):
            self.checkpoints.clear()

    def _add(self, event: Any) -> None:
        if (index := event.data) is None:
            self._has_erased = True
            return
        if event.type == "Pieces":
            self._pieces.note(index, event.revision)
            return
        place, first = (index["namespace"], index["id"]), event.revision - index["values"]
        if event.type == "Checkpoint":
            # One that builds on an erased checkpoint would lack its values.
            if self._has_erased and index["parent"] and (place[0], index["parent"]) not in self.checkpoints:
                return
            self.checkpoints[place] = event
            for n, (channel, version) in enumerate(index["channels"]):
                self._channels[place[0], channel, version] = first + n
            return
        for n, channel in enumerate(index["channels"]):
            key = index["task"], WRITES_IDX_MAP.get(channel, n)
            # The newest error, interrupt or answer counts, and otherwise the first write.
            if channel in WRITES_IDX_MAP or key not in self._writes[place]:
                self._writes[place][key] = index["path"], channel, first + n

    def _values(self, first: int, count: int = 1) -> list[Any]:
        events = islice(self._client.journal.read(self._journal, first, limit=count), count)
        return [self._pieces.read(event.data) for event in events]

    def load(self, place: Place, wanted: Config) -> CheckpointTuple | None:
        """Return a checkpoint, if its metadata has the wanted values."""
        event, namespace = self.checkpoints[place], place[0]
        checkpoint, metadata = self._values(event.revision - 2, 2)
        if any(metadata.get(name) != value for name, value in wanted.items()):
            return None
        keys = [(namespace, channel, version) for channel, version in checkpoint["channel_versions"].items()]
        channels = {key[1]: self._values(self._channels[key])[0] for key in keys if key in self._channels}
        writes = sorted(self._writes[place].items(), key=lambda write: (write[1][0], write[0]))
        thread, parent = event.data["thread"], event.data["parent"]
        return CheckpointTuple(
            config=_config(thread, *place),
            checkpoint={**checkpoint, "channel_values": channels},
            metadata=metadata,
            parent_config=_config(thread, namespace, parent) if parent else None,
            pending_writes=[(task, channel, self._values(at)[0]) for (task, _), (_, channel, at) in writes],
        )


def _journal(thread: str) -> str:
    return journal_name(PREFIX, thread)


def _config(thread: Any, namespace: str, id: str) -> Config:
    return {"configurable": {"thread_id": thread, "checkpoint_ns": namespace, "checkpoint_id": id}}

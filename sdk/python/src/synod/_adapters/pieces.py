"""Stores the large values of a thread as pieces, each once. Most checkpoints repeat all messages of the one before.

    a list ─▶ the bytes of each item ─▶ pieces ─▶ their digests, as lines ─▶ pages, which are pieces too

The event of the value then has only the digests of its pages.
"""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from typing import Any

from .._client.blocking import Client
from ..verbs.journal import AppendEvent

SMALL = 16 << 10
"""A smaller value is stored whole."""
PIECE_MAX = 256 << 10
PAGE_ITEMS = 32
BATCH_MAX = 200
LIST, ONE = b"pieces of a list", b"pieces"
"""They stand in the place of the serializer's name for a format."""


class Pieces:
    """Writes and reads the values of one journal."""

    def __init__(self, client: Client, journal: str, serde: Any, revisions: dict[str, int]) -> None:
        self._client, self._journal, self._serde, self._revisions = client, journal, serde, revisions
        self._pieces: dict[str, bytes] = {}

    def _bytes(self, value: Any) -> bytes:
        how, data = self._serde.dumps_typed(value)
        return b"%b\0%b" % (how.encode(), data)

    def _line(self, data: bytes) -> bytes:
        parts = [data[at : at + PIECE_MAX] for at in range(0, len(data), PIECE_MAX)]
        digests = [hashlib.sha256(part).hexdigest()[:32] for part in parts]
        self._pieces.update(pair for pair in zip(digests, parts, strict=True) if pair[0] not in self._revisions)
        return " ".join(digests).encode()

    def write(self, value: Any) -> bytes:
        """Store the new pieces of a value, and return the data of its event."""
        items = [self._bytes(item) for item in (value if type(value) is list else [value])]
        if sum(map(len, items)) < SMALL:
            return self._bytes(value)
        lines = [self._line(item) + b"\n" for item in items]
        pages = [self._line(b"".join(lines[at : at + PAGE_ITEMS])) for at in range(0, len(lines), PAGE_ITEMS)]
        while self._pieces:
            self._append()
        return b"%b\0%b" % (LIST if type(value) is list else ONE, b" ".join(pages))

    def _append(self) -> None:
        batch: dict[str, bytes] = {}
        while self._pieces and len(batch) < BATCH_MAX and sum(map(len, batch.values())) < PIECE_MAX:
            batch.update([self._pieces.popitem()])
        events: list[AppendEvent] = [{"type": "Piece", "data": piece} for piece in batch.values()]
        reply = self._client.journal.append(self._journal, [*events, {"type": "Pieces", "data": [*batch]}])
        self.note([*batch], reply.revision)

    def note(self, digests: Sequence[str], revision: int) -> None:
        """Take the event that lists the pieces before it."""
        self._revisions.update(zip(digests, range(revision - len(digests), revision), strict=True))

    def _joined(self, line: bytes) -> bytes:
        for digest in (digests := line.decode().split()):
            if digest not in self._pieces:  # The next pieces are usually needed too.
                page = self._client.journal.read(self._journal, self._revisions[digest], types=["Piece"], limit=1_000)
                self._pieces.update((hashlib.sha256(one.data).hexdigest()[:32], one.data) for one in page.events)
        return b"".join(self._pieces[digest] for digest in digests)

    def read(self, stored: bytes) -> Any:
        """Return the value of an event."""
        how, _, data = stored.partition(b"\0")
        if how not in (LIST, ONE):
            return self._serde.loads_typed((how.decode(), data))
        items = [self.read(self._joined(line)) for line in self._joined(data).splitlines()]
        return items if how == LIST else items[0]

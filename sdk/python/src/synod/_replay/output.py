"""The output of a task: the first chunk is sent at once, later ones in batches, all in order."""

from __future__ import annotations

import threading
import time
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from .._record import encoded
from .._values.json import encode
from .._values.types import sendable
from .steps import Key

BATCH = 0.1
"""The time between two batches, in seconds."""
TEXT_MAX = 8_000
"""Texts are joined up to this many characters."""
CHUNKS_MAX = 1_000
BATCH_BYTES = 256 << 10
"""The most chunks in one request, and their size."""


class Output:
    """The chunks that one run has emitted and the node does not have yet."""

    def __init__(self, send: Callable[[list[dict[str, Any]]], None], kept: int) -> None:
        self._send, self._kept = send, kept
        self._chunks: deque[dict[str, Any]] = deque()
        self._lock, self._sending = threading.Lock(), threading.Lock()
        self._has_thread = False
        self._error: Exception | None = None

    @property
    def needs_flush(self) -> bool:
        """Whether `flush` would block or fail."""
        return bool(self._chunks) or self._sending.locked() or self._error is not None

    def add(self, data: Any, step: Key | None) -> None:
        """Append a piece, unless the node has kept it from an earlier run."""
        if self._error:
            raise self._error
        data = sendable(data, "the output")
        place = {"step": step.name, "occurrence": step.occurrence, "inside": step.inside or None} if step else {}
        with self._lock:
            if not step and self._kept:
                self._kept -= 1
                return
            if self._chunks and _joins(last := self._chunks[-1], data, place):
                last.update(data=last["data"] + data, pieces=last["pieces"] + 1)
            else:
                self._chunks.append(encoded({"data": data, "pieces": 1, **place}))
            if not self._has_thread:
                threading.Thread(target=self._keep_sending, name="synod-output", daemon=True).start()
                self._has_thread = True

    def flush(self) -> None:
        """Send all chunks. After an error none is sent any more, because the text would have a gap."""
        with self._sending:
            while not self._error and (batch := self._batch()):
                try:
                    self._send(batch)
                except Exception as error:
                    self._error = error
            if self._error:
                self._chunks.clear()
                raise self._error

    def _batch(self) -> list[dict[str, Any]]:
        batch: list[dict[str, Any]] = []
        size = 0
        with self._lock:
            while self._chunks and len(batch) < CHUNKS_MAX and size < BATCH_BYTES:
                batch.append(self._chunks.popleft())
                size += len(encode(batch[-1]).encode())
        return batch

    def _keep_sending(self) -> None:
        while True:
            with suppress(Exception):  # The next call of the function gets it.
                self.flush()
            time.sleep(BATCH)
            with self._lock:
                if not self._chunks:
                    self._has_thread = False
                    return


def _joins(last: dict[str, Any], data: Any, place: dict[str, Any]) -> bool:
    text = last.get("data")
    return (
        isinstance(text, str)
        and isinstance(data, str)
        and len(text) + len(data) + last["pieces"] <= TEXT_MAX
        and all(last.get(name) == place.get(name) for name in ("step", "occurrence", "inside"))
    )

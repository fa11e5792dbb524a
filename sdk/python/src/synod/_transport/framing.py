"""Where a chunk, an answer and an event end, for both kinds of clients. A part never passes for the whole."""

from __future__ import annotations

import json
import re
from http.client import CONTINUE, HTTPResponse
from typing import Any

HEAD_MAX = 1 << 16
"""The longest head of an answer or of a chunk, in bytes."""

_CHUNK = re.compile(rb"([\da-fA-F]{1,16})[ \t]*(?:;[^\r\n]*)?")


def chunk_size(line: bytes) -> int:
    if found := _CHUNK.fullmatch(line):
        return int(found[1], 16)
    raise ConnectionError(f"the answer is not HTTP: {line[:40]!r}")


def json_object(text: bytes) -> dict[str, Any] | None:
    """Parse a JSON object. `None`: the text is something else."""
    try:
        value = json.loads(text.decode())
    except (ValueError, RecursionError):
        return None
    return value if isinstance(value, dict) else None


class StrictResponse(HTTPResponse):
    """`http.client` takes `103 Early Hints` for the answer, and the first digit of size `0400` for the last chunk."""

    def _read_status(self) -> tuple[str, int, str]:
        version, status, reason = super()._read_status()  # type: ignore[misc]
        return version, CONTINUE if status < 200 else status, reason

    def _read_next_chunk_size(self) -> int:
        if not (line := self.fp.readline(HEAD_MAX)).endswith(b"\n"):
            raise ConnectionError("the connection broke off")
        return chunk_size(line.rstrip(b"\r\n"))


class EventReader:
    """Reads `text/event-stream` whose lines end with LF or CRLF."""

    def __init__(self) -> None:
        self._fields: dict[bytes, bytes] = {}
        self._data: list[bytes] = []

    def read(self, line: bytes) -> dict[bytes, bytes] | None:
        """Take a whole line without its LF. Return the fields of the event that it ends."""
        if line := line.removesuffix(b"\r"):
            name, _, value = line.partition(b":")
            if name == b"data":
                self._data.append(value.removeprefix(b" "))
            elif name in (b"id", b"event"):
                self._fields[name] = value.removeprefix(b" ")
            return None
        event, self._fields = self._fields, {}
        if self._data:
            event[b"data"], self._data = b"\n".join(self._data), []
        return event

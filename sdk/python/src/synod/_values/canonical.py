"""Canonical JSON (RFC 8785, whole numbers only): equal values have equal texts, and so the same hash."""

from __future__ import annotations

import json
from typing import Any

from ..verbs.errors import InvalidError

NUMBER_MAX = 2**53 - 1
DEPTH_MAX = 127

quote = json.JSONEncoder(ensure_ascii=False).encode


def canonical(value: Any, depth: int = 0) -> str:
    """Return the canonical text of a value. Fractions are refused: send them scaled, or as text."""
    if value is None:
        return "null"
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, int) and abs(value) <= NUMBER_MAX:
        return str(value)
    if isinstance(value, str):
        return _text(value)
    if depth >= DEPTH_MAX:
        raise InvalidError("the value is nested too deeply")
    if isinstance(value, (list, tuple)):
        return "[" + ",".join(canonical(item, depth + 1) for item in value) + "]"
    if isinstance(value, dict) and all(isinstance(name, str) for name in value):
        # Sorted by UTF-16 code units, not by code points.
        names = sorted(value, key=lambda name: _text(name).encode("utf-16-be"))
        return "{" + ",".join(f"{_text(name)}:{canonical(value[name], depth + 1)}" for name in names) + "}"
    raise InvalidError(f"{value!r} has no canonical JSON; send whole numbers within ±(2^53 − 1), or text")


def _text(text: str) -> str:
    try:
        text.encode()
    except UnicodeEncodeError:
        raise InvalidError(f"{text!r} is not valid Unicode") from None
    return quote(text)

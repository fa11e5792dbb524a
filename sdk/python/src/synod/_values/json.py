"""The JSON of requests. Dataclasses, pydantic models, dates and the like are sent as plain values."""

from __future__ import annotations

import dataclasses
import datetime
import json
import math
from collections import deque
from collections.abc import Mapping, Set, ValuesView
from decimal import Decimal
from enum import Enum
from pathlib import PurePath
from typing import Any
from uuid import UUID

from .._record import Record

_TEXT = frozenset([str])


def _plain(value: Any, round_trip: bool = False) -> Any:
    """Convert one level of a value that `json` does not know."""
    kind = type(value)
    if reason := getattr(kind, "_why_not_json", None):
        raise TypeError(reason)
    if hasattr(kind, "model_dump"):
        return value.model_dump(mode="json", **({"round_trip": True} if round_trip else {}))
    if dataclasses.is_dataclass(kind):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(kind)}
    if hasattr(kind, "__fields__") and hasattr(kind, "dict"):  # Version 1 of pydantic.
        return value.dict()
    if isinstance(value, Record):
        return {name: own for name, own in vars(value).items() if name[0] != "_"}
    if isinstance(value, (datetime.date, datetime.time)):
        return value.isoformat()
    if isinstance(value, datetime.timedelta):
        return value.total_seconds()
    if isinstance(value, (Decimal, PurePath, UUID)):
        return str(value)
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, Set):
        return sorted(value, key=encode)  # A repeated request key needs the same request.
    if isinstance(value, (deque, range, ValuesView)):
        return list(value)
    if hasattr(kind, "tolist"):  # Arrays and numbers of NumPy.
        return value.tolist()
    raise TypeError(f"Object of type {kind.__name__} is not JSON serializable")


encode = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), allow_nan=False, default=_plain).encode


def copy_of_plain(value: Any) -> Any:
    """Return a copy of a value that JSON has as it is. Any other raises a `ValueError`."""
    kind = type(value)
    if kind is str:
        _ = value.isascii() or value.encode()  # It may have a lone surrogate.
    elif kind is dict and _TEXT.issuperset(map(type, value)):
        _ = "".join(value).encode()
        return {name: copy_of_plain(own) for name, own in value.items()}
    elif kind is list:
        return list(map(copy_of_plain, value))
    elif not (kind is int or kind is bool or value is None or (kind is float and math.isfinite(value))):
        raise ValueError(kind)
    return value


def as_sent(value: Any, path: str) -> Any:
    """Return plain JSON from which the type of the value can read it again. A `TypeError` names the field."""
    if value is None or type(value) in (str, int, float, bool):
        return value
    if isinstance(value, (list, tuple)):
        return [as_sent(own, f"{path}[{n}]") for n, own in enumerate(value)]
    if isinstance(value, dict):
        keys = (as_sent(key, path) for key in value)
        names = [key if isinstance(key, str) else encode(key) for key in keys]
        return {name: as_sent(own, f"{path}.{name}") for name, own in zip(names, value.values(), strict=True)}
    if isinstance(value, (str, int, float)):
        return json.loads(encode(value))
    try:
        plain = _plain(value, round_trip=True)
    except TypeError:
        raise TypeError(f"{path}: JSON has no form for a value of type {type(value).__name__}") from None
    return as_sent(plain, path)

"""The JSON of requests. Dataclasses, pydantic models, dates and the like are sent as plain values."""

from __future__ import annotations

import dataclasses
import datetime
import json
from collections import deque
from collections.abc import Mapping, Set, ValuesView
from decimal import Decimal
from enum import Enum
from pathlib import PurePath
from typing import Any
from uuid import UUID

from ._record import Record


def _plain(value: Any) -> Any:
    """Convert one level of a value that `json` does not know."""
    kind = type(value)
    if hasattr(kind, "model_dump"):
        return value.model_dump(mode="json")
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

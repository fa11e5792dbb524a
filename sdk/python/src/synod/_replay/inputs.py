"""The checksum of the arguments of a step, for rules 6 and 7. Its work has a bound, however large they are.

A container shares its budget of values among its members.
One with more members than that counts by its length and both ends.
"""

from __future__ import annotations

import zlib
from collections.abc import Sequence
from itertools import islice
from typing import Any

from .steps import checksum, data_of

VALUES = 256
CHARACTERS = 256
"""How much of a text counts at each of its ends, for each value of its budget."""
_SCALARS = (int, float, type(None))


def input_of(args: Sequence[Any], kwargs: dict[str, Any]) -> int | None:
    """Return the checksum of a call, or `None` if it has no arguments."""
    try:
        named = kwargs and _sample(kwargs, VALUES // 2)
        return checksum([_sample(args, VALUES // 2), named]) if args or kwargs else None
    except (AttributeError, RuntimeError):  # Another thread changes it.
        return None


def _sample(value: Any, budget: int) -> Any:
    if isinstance(value, dict):
        if len(value) > budget:
            members = (*islice(value.items(), budget // 2), *islice(reversed(value.items()), budget // 2))
            return [len(value), _sample(dict(members), budget)]
        each = (budget - 1) // (len(value) or 1)
        return {name: one if type(one) in _SCALARS else _sample(one, each) for name, one in value.items()}
    if isinstance(value, str):
        if len(value) <= CHARACTERS:
            return value
        end = CHARACTERS * max(budget, 1)
        ends = value if len(value) <= 2 * end else value[:end] + value[-end:]
        return [len(value), zlib.crc32(ends.encode(errors="replace"))]
    if isinstance(value, (list, tuple)):
        if len(value) > budget:
            return [len(value), _sample([*value[: budget // 2], *value[len(value) - budget // 2 :]], budget)]
        each = (budget - 1) // (len(value) or 1)
        return [one if type(one) in _SCALARS else _sample(one, each) for one in value]
    return value if isinstance(value, _SCALARS) else _sample(data_of(value), budget)

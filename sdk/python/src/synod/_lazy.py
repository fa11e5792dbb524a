"""Attributes that are made when they are first read. A worker makes clients for each task, and most use none."""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any, Generic, TypeVar, cast

T = TypeVar("T")


class Lazy(Generic[T]):
    """An attribute that a function makes from its object, once."""

    def __init__(self, make: Callable[[Any], T]) -> None:
        self._make = make

    def __set_name__(self, owner: type, name: str) -> None:
        self._name = name

    def __get__(self, own: object, owner: type | None = None) -> T:
        if own is None:
            return self  # type: ignore[return-value]
        made: T = own.__dict__.setdefault(self._name, self._make(own))
        return made


@functools.cache
def _lazy_names(kind: type) -> frozenset[str]:
    return frozenset(name for base in kind.__mro__ for name, own in vars(base).items() if isinstance(own, Lazy))


def copied(own: Any, kind: type[T]) -> T:
    """Return an object with the attributes of another, except those that are made lazily."""
    other = kind.__new__(kind)
    lazy = _lazy_names(cast(type, kind))
    other.__dict__ = {name: value for name, value in own.__dict__.copy().items() if name not in lazy}
    return other

"""Finds the work that a call belongs to, also on the threads of pools."""

from __future__ import annotations

import functools
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, NamedTuple

from .._replay.steps import Scope, running
from .apis import Tokens
from .purse import Reservation, covering

if TYPE_CHECKING:
    from .._worker.task import Held


class Settings:
    """What `synod.meter` has turned on."""

    is_on = replays = False
    stray: Callable[[], Held] | None = None
    """Makes a stand-in of the newest worker, for a call without a task."""


@dataclass
class ModelStep:
    """What the meter and an adapter tell each other during the step of a model."""

    is_seen: bool = False
    """Whether the meter has had an answer."""
    used_up: str | None = None
    """Why the call has not been made."""
    reported: list[tuple[str, Tokens]] = field(default_factory=list)
    """The usage according to the framework."""
    reservation: Reservation | None = None
    """For a model that the meter has not seen last time."""


class Place(NamedTuple):
    """Where code runs."""

    held: Held
    step: Scope | None
    model_step: ModelStep | None

    @property
    def is_metered(self) -> bool:
        return Settings.is_on or ("_purse" in vars(self.held) and self.held._purse.is_on)


model_step: ContextVar[ModelStep | None] = ContextVar("synod_model", default=None)
_carried: ContextVar[Place | None] = ContextVar("synod_place", default=None)


def here() -> Place | None:
    return Place(held, held._step(), model_step.get()) if (held := running.get()) else _carried.get()


@functools.cache
def carry_into_pools() -> None:
    """Pass on only the place: with the whole context, the steps of a pool's threads would get other keys."""
    pools: Any = ThreadPoolExecutor
    plain = pools.submit

    @functools.wraps(plain)
    def submit(pool: ThreadPoolExecutor, function: Callable[..., Any], /, *args: Any, **named: Any) -> Any:
        if not (place := here()) or not place.is_metered:
            return plain(pool, function, *args, **named)
        outer = covering.get()

        def carried() -> Any:
            tokens = _carried.set(place), covering.set(outer)
            try:
                return function(*args, **named)
            finally:
                _carried.reset(tokens[0])
                covering.reset(tokens[1])

        return plain(pool, carried)

    pools.submit = submit

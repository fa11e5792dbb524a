"""What a run consists of: calls, the scopes that make them, and the exceptions that end them."""

from __future__ import annotations

import datetime
import hashlib
import json
import threading
import time
import zlib
from collections import Counter
from collections.abc import Callable, Coroutine, Iterator, Sequence
from contextvars import ContextVar
from dataclasses import dataclass, field
from decimal import Decimal
from enum import Enum, auto
from pathlib import PurePath
from typing import TYPE_CHECKING, Any, Generic, NamedTuple, TypeVar
from uuid import UUID

from .._errors import FailedError, FatalError
from .._values.tagged import attributes
from .._values.types import sendable

if TYPE_CHECKING:
    from .._worker.task import Held
    from .sagas import Saga

Out = TypeVar("Out", covariant=True)
Fields = dict[str, Any]

NAME_MAX = 200
QUESTION_MAX = 4_000
"""The longest name of a step and the longest question, in bytes."""
PAUSE = "(retry)"
"""The sleep between two tries of a step."""
LOST_ANSWER = "`{:.60}` may have lost only its answer; check whether it had its effect"
BETWEEN_TRIES = "`{}` was cancelled between two tries; check whether it had its effect, or make it `shielded`"


class Suspended(BaseException):
    """Ends a function whose task waits. The function runs again later; do not catch this."""


class RejectedError(FatalError):
    """Tells the worker that the function has called `task.reject`. Its text is for the caller."""


class StepError(FatalError):
    """A step cannot be run, recorded or replayed. Another attempt would fail in the same way."""


class ChildFailedError(FailedError, FatalError):
    """A child is dead or cancelled. Another attempt of its parent would get the same outcome."""


class TaskCancelled(FatalError):
    """The task was cancelled. Shielded steps can compensate until the worker's `cancel_grace` has passed."""


class Key(NamedTuple):
    """The identity of a call."""

    inside: str
    """The path of the step around it; empty outside of steps."""
    kind: str
    name: str
    occurrence: int

    @property
    def path(self) -> str:
        """What the calls inside of this step have as `inside`."""
        own = f"{self.name.replace('%', '%25').replace('/', '%2F')}#{self.occurrence}"
        return f"{self.inside}/{own}" if self.inside else own

    @property
    def is_bookkeeping(self) -> bool:
        """Whether the SDK has chosen its name."""
        return self.name[0] == "("


class Doubt(NamedTuple):
    """A step that may have had its effect."""

    values: dict[str, Any]
    """Those that its function has captured."""
    failure: Fields | None
    """`None` if it has lost a race."""


@dataclass(eq=False, slots=True)
class Scope:
    """Code that makes calls: the function of a task, or one try of a step."""

    task: object
    call: Call | None = None
    seen: int = 0
    """The highest number of an outcome that it has got."""
    counts: dict[tuple[str, str], int] = field(default_factory=dict)
    """For each kind and name, all occurrences up to this one are taken."""
    taken: set[tuple[str, str, int]] = field(default_factory=set)
    """Higher ones that are taken."""
    calls: dict[Call, None] = field(default_factory=dict)
    """Those that have no outcome yet."""
    usage: Counter[str] | None = None
    settled: Counter[str] | None = None
    """What its calls have reported to the node themselves."""
    stop_reports: Callable[[], None] | None = None
    """Ends the thread that sends its cost so far, and blocks."""
    memos: set[Key] = field(default_factory=set)
    """Its steps that are named by their input."""
    unhandled: set[int] = field(default_factory=set)
    """The numbers of its agents' outcomes since the program itself has last begun a step, a child or an agent in it."""
    reply: int | None = None
    """Like that of an agent's run, for the models that it calls without one."""
    graphs_ended: dict[int, int] = field(default_factory=dict)
    """For each thread, the number of the end of its last graph."""
    has_calls: bool = False
    has_ended: bool = False
    is_cut_off: bool = False
    """Whether it was interrupted, so that what it returns or raises is no outcome."""
    timed_out: threading.Event | None = None
    """Exists once its time is over, and is set when it has been cut off."""
    failure: Exception | None = None
    """What it ends with, although a framework has caught that."""
    has_answers: bool = False
    """Whether the meter records answers of models in it."""
    is_keyed: bool = False
    """Whether it, or a step inside of it, has read its key."""
    doubts: dict[tuple[str, int | None, str | None], list[Doubt]] = field(default_factory=dict)
    """By the names, inputs and digests of their steps."""
    got: set[Key] = field(default_factory=set)
    """In a forced run, the calls whose outcomes it has got."""
    is_unrecorded: bool = False
    """Whether a call in it has broken rule 8. It gets no record, so that each replay comes to that call again."""
    has_failed_undo: bool = False
    """Whether a step in it has followed the cancel, and has failed."""
    tool_at: int = 0
    """The newest outcome of a tool in it."""
    acted_at: int = 0
    """The same among those that a model has asked for, or that a request has followed."""
    is_refused: bool = False
    """Whether a paid call in it has got the cancel."""
    follows_step: bool = False
    """Whether its newest outcome is that of a step."""
    line: tuple[int, float] = (0, 0.0)
    """How many calls inside of it wait for a hold. Its clock stands at this time then, or else is behind by it."""

    @property
    def is_of_tool(self) -> bool:
        return bool(self.call and self.call.is_of_tool)

    @property
    def has_retries(self) -> bool:
        return bool(self.call and self.call.has_retries)

    @property
    def is_shielded(self) -> bool:
        return bool(self.call and self.call.is_shielded)

    def _clock(self) -> float:
        waiting, mark = self.line
        return mark if waiting else time.monotonic() - mark

    def count_waiting(self, change: int) -> None:
        now, waiting = self._clock(), self.line[0] + change
        self.line = waiting, now if waiting else time.monotonic() - now
        if self.call:
            self.call.scope.count_waiting(change)

    def spans(self, timeout: float) -> Iterator[float]:
        """Give times to wait until a timeout has passed. Waiting for a hold does not count."""
        end = self._clock() + timeout
        yield timeout
        while (left := end - self._clock()) > 0:
            yield max(left, 0.05)

    @property
    def path(self) -> str:
        return self.call.key.path if self.call else ""


class Stage(Enum):
    """How far a call has come."""

    OPEN = auto()
    RUNNING = auto()
    DELIVERED = auto()
    WITHDRAWN = auto()


@dataclass(eq=False, slots=True)
class Call:
    """A step, a spawn or a wait."""

    key: Key
    scope: Scope
    seen: int
    """That of its scope when it was made."""
    input: int | None = None
    """A checksum of its arguments."""
    work: Callable[[], Coroutine[Any, Any, None]] | None = None
    """Carries a step or a spawn out, and records it. Waits have `terms` instead."""
    terms: Fields = field(default_factory=dict)
    stage: Stage = Stage.OPEN
    place: int = 0
    """Its position among the calls of the run."""
    inner: Scope | None = None
    error: BaseException | None = None
    """What it has raised in this run."""
    is_free: bool = False
    """Whether it only completes paid work, and so begins also when a budget is used up."""
    is_shielded: bool = False
    """Whether a cancel waits for its end."""
    has_retries: bool = False
    """Whether it has the option `retries`, or a step around it."""
    has_timeout: bool = False
    """The same for `timeout`."""
    is_adapted: bool = False
    """Whether an adapter makes it."""
    mark: str | None = None
    """The digest of its record, if that says who has made it."""
    node: str | None = None
    """The node of a graph in which the program makes it."""
    visit: Any = None
    """The run of the node in which anything makes it."""
    is_reaction: bool = False
    """Whether it is a tool that the program itself calls after its node has got a failure or the cancel."""
    is_of_model: bool = False
    is_of_thread: bool = False
    """Whether it is a step that a thread of the program makes."""
    is_of_tool: bool = False
    """Whether it is a tool that has begun, or a step that the code of such a tool calls."""
    tool: Any = None
    """What its adapter knows about it, if it is a tool that has begun."""
    at_key: Callable[[], None] | None = None
    """Called when it, or a step inside of it, reads its idempotency key."""
    last_try: Fields | None = None
    """The record of its newest failed try."""
    awaits_cancel: bool = False
    """Whether its provider is down while the task is being cancelled. Its next try only takes the cancel."""
    locks: Sequence[str] = ()
    """The names of the `lock.hold` blocks around a wait."""

    def fields(self) -> Fields:
        """Return what every command says about a call, besides its name."""
        fields: Fields = {"occurrence": self.key.occurrence, "seen": self.seen}
        if self.key.inside:
            fields["inside"] = self.key.inside
        if self.input is not None:
            fields["input"] = self.input
        return fields


@dataclass(frozen=True, slots=True)
class Options:
    """How a step is carried out."""

    retries: int | None = None
    backoff: float = 1.0
    timeout: float | None = None
    is_shielded: bool = False
    digest: str | None = None
    release: int | None = None
    """The fence of an exclusive key that its record releases."""
    is_adapted: bool = False
    """Whether a framework makes the call: its result is JSON already, and it needs the original exception."""


@dataclass(frozen=True)
class Terms:
    """The options of a worker that concern durable runs."""

    cancel_grace: float | None = None
    restart_unread: bool = False
    prompts: bool = False


running: ContextVar[Held | None] = ContextVar("synod_work", default=None)
"""What the running function works on."""
current: ContextVar[Scope | None] = ContextVar("synod_step", default=None)
"""The step that the running code is in."""
open_sagas: ContextVar[tuple[Saga, ...]] = ContextVar("synod_sagas", default=())
"""The sagas in whose blocks the running code was started."""


@dataclass(frozen=True)
class Child(Generic[Out]):
    """A task that `task.spawn` has made. `task.gather` returns its result."""

    id: int
    """The number of the task."""
    name: str
    """The name of the step that spawned it."""
    _result: Any = field(default=Any, repr=False, compare=False)
    _why_not_json = "a child cannot be sent to the node; pass its number, `child.id`"


def digest_of(value: Any) -> str:
    """Return a digest of JSON that does not depend on the order of keys."""
    sent = sendable(value, "the input")
    return hashlib.sha256(sent if isinstance(sent, bytes) else json.dumps(sent, sort_keys=True).encode()).hexdigest()


def data_of(value: Any) -> Any:
    """Return what stands for a value in JSON; `None` for one that is not data."""
    if isinstance(value, (datetime.date, Decimal, Enum, PurePath, UUID)):
        return str(value)
    return attributes(value)


_plain_parts = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), skipkeys=True, default=data_of).encode


def checksum(value: Any) -> int | None:
    """Return a checksum of the parts of a value that are data, unlike a client or a function."""
    try:
        return zlib.crc32(_plain_parts(value).encode(errors="replace"))
    except (AttributeError, RuntimeError, ValueError):  # It contains itself, or another thread changes it.
        return None


def shortened(text: str, limit: int) -> str:
    """Cut a text to a number of bytes. Different texts stay different."""
    data = text.encode(errors="replace")
    if len(data) <= limit:
        return data.decode()
    end = f"... (cut; {hashlib.sha256(data).hexdigest()[:16]})"
    return data[: limit - len(end)].decode(errors="ignore") + end

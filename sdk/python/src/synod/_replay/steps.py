"""What the steps of a task consist of: the running step, children, and the records of earlier runs."""

from __future__ import annotations

import base64
import hashlib
import itertools
import json
import shlex
from collections import Counter
from collections.abc import Sequence
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any, Generic, TypeVar

from .._client.blocking import Client
from .._errors import FailedError, FatalError
from .._values.types import read, sendable
from .order import Moment

Out = TypeVar("Out", covariant=True)
Fields = dict[str, Any]
Key = tuple[str, str, int]
"""The kind, name and occurrence of a step."""

PAGE = 1_000
"""Steps in one request."""


class Suspended(BaseException):
    """Ends a function whose task waits. The function runs again later; do not catch this."""


class StepError(FatalError):
    """A step cannot be run, recorded or replayed. Another attempt would fail in the same way."""


class ChildFailedError(FailedError, FatalError):
    """A child is dead or cancelled. Another attempt of its parent would get the same outcome."""


@dataclass(eq=False, slots=True)
class Running:
    """A step whose function runs."""

    task: object
    name: str
    occurrence: int
    usage: Counter[str] | None = field(default_factory=Counter)
    """`None` once it is reported; the task counts what comes later."""


current: ContextVar[Running | None] = ContextVar("synod_step", default=None)


@dataclass(frozen=True)
class Child(Generic[Out]):
    """A task that `task.spawn` has made. `task.gather` returns its result."""

    id: int
    """The number of the task."""
    name: str
    """The name of the step that spawned it."""
    _result: Any = field(default=Any, repr=False, compare=False)


def digest_of(value: Any) -> str:
    """Return a digest of JSON that does not depend on the order of keys."""
    sent = sendable(value, "the input")
    return hashlib.sha256(sent if isinstance(sent, bytes) else json.dumps(sent, sort_keys=True).encode()).hexdigest()


class Records:
    """The steps of a task as the node lists them."""

    def __init__(self, task: int) -> None:
        self._task = task
        self.steps: dict[Key, Fields] = {}
        self._children: dict[int, Fields] = {}
        self._places = itertools.count()

    def read(self, client: Client, **only: Any) -> None:
        """Read all pages."""
        fields = {"task": self._task, "limit": PAGE, **only}
        while True:
            page = client._send("queue/steps", fields)
            for step in page.get("steps", ()):
                step["place"] = next(self._places)
                self.steps[step["kind"], step["name"], step["occurrence"]] = step
                if "child" in step:
                    self._children[step["child"]] = step
            if page.get("next") is None:
                return
            fields["after"] = page["next"]

    def ended(self, key: Key) -> Fields | None:
        """Return a step unless it is missing or open."""
        step = self.steps.get(key)
        return step if step and step["state"] != "open" else None

    def advice(self, step: Fields) -> str:
        """Say how to run a step again."""
        which = f" --occurrence {step['occurrence']}" if step["occurrence"] > 1 else ""
        return f"run it again with `synod queue retry {self._task} --from {shlex.quote(step['name'])}{which}`"

    def result(self, step: Fields) -> Any:
        """Return the result of a step that is done."""
        if step.get("result_redacted"):
            raise StepError(f"the result of step `{step['name']}` was redacted; {self.advice(step)}")
        return base64.b64decode(step["result_base64"]) if "result_base64" in step else step.get("result")

    def awaited(self, children: Sequence[Child[Any]], *, needs_all: bool) -> list[int]:
        """Return the children that `gather` still has to wait for."""
        states = {child.id: self._children.get(child.id, {}).get("state", "open") for child in children}
        is_decided = not needs_all and not {"open", "done"}.issuperset(states.values())
        return [] if is_decided else [number for number, state in states.items() if state == "open"]

    def deciding(self, children: Sequence[Child[Any]], *, needs_all: bool) -> Fields | None:
        """Return the step of the child whose end has ended a `gather`."""
        steps = [step for child in children if "ended" in (step := self._children.get(child.id, {}))]
        failed = [] if needs_all else [step for step in steps if step["state"] != "done"]
        return min(failed, key=moment) if failed else max(steps, key=moment, default=None)

    def outcomes(self, children: Sequence[Child[Any]], *, return_exceptions: bool) -> list[Any]:
        """Return the results of children, once none is awaited."""
        steps = [self._children.get(child.id, {"state": "open"}) for child in children]
        failed = [step for step in steps if step["state"] not in ("open", "done")]
        if failed and not return_exceptions:
            raise _failure(min(failed, key=lambda step: (step["ended"], step["child"])))
        return [
            read(child._result, self.result(step), "result") if step["state"] == "done" else _failure(step)
            for child, step in zip(children, steps, strict=True)
        ]


def moment(step: Fields) -> Moment:
    """Return when a recorded step has ended."""
    return step.get("ended", 0), step["place"]


def _failure(step: Fields) -> ChildFailedError:
    return ChildFailedError(f"task {step['child']}", step["state"], step.get("reason"))

"""Fails a task that drops a call of its client. Python itself only warns, and the step would count as done."""

from __future__ import annotations

import functools
from collections.abc import Coroutine, Generator
from typing import Any

from .._client.repeats import steps_from
from .._replay.steps import Stage


class _Watched(Coroutine[Any, Any, Any]):
    """A coroutine that notices when it is dropped without being started, cancelled or closed."""

    def __init__(self, inner: Coroutine[Any, Any, Any], name: str, task: Any) -> None:
        self._inner, self.__name__, self._task, self._is_used = inner, name, task, False
        self._steps = list(steps_from(task._step()))

    def send(self, value: Any) -> Any:
        self._is_used = True
        return self._inner.send(value)

    def throw(self, *error: Any) -> Any:
        self._is_used = True
        return self._inner.throw(*error)

    def close(self) -> None:
        self._is_used = True
        self._inner.close()

    def __await__(self) -> Generator[Any, None, Any]:
        self._is_used = True
        return self._inner.__await__()

    def __del__(self) -> None:
        if self._is_used or self._task._has_ended:
            return
        if any(step.has_ended or (step.call and step.call.stage is not Stage.RUNNING) for step in self._steps):
            return
        self._inner.close()
        for step in self._steps:
            step.is_cut_off = True
        self._task._run.stop(
            f"`{self.__name__}` was never awaited, and so not sent; add `await`, or in a `def` use `task.client.sync`"
        )


@functools.cache
def watching(kind: Any) -> Any:
    """Return the subclass of a handle whose coroutines are watched."""

    def watch(name: str, method: Any) -> Any:
        @functools.wraps(method)
        def call(handle: Any, /, *args: Any, **named: Any) -> Any:
            made = method(handle, *args, **named)
            task = handle._client.sync._work
            return _Watched(made, f"{kind._machine}.{name}", task) if isinstance(made, Coroutine) else made

        return call

    methods = {name: watch(name, getattr(kind, name)) for name in dir(kind) if name[0] != "_"}
    return type(kind.__name__, (kind,), methods)

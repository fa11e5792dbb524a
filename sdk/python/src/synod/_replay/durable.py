"""The methods of a task for steps, children, waits and output.

Those for coroutines are plain functions that return coroutines, so that calls are counted in the order of the program.
"""

from __future__ import annotations

import math
from collections.abc import Awaitable, Callable, Coroutine, Iterable
from typing import TYPE_CHECKING, Any, Literal, ParamSpec, TypeVar, cast, overload

from .._errors import FailedError, Refusal
from .._transport.io import finish
from .._values.types import Shapes
from .steps import Child, StepError, digest_of

if TYPE_CHECKING:
    from .._worker.decorators import _Function
    from .._worker.task import Task
    from .._worker.typed import Queue
    from .._worker.work import Worker

T = TypeVar("T")
In = TypeVar("In")
P = ParamSpec("P")
Later = Coroutine[Any, Any, T]


class _Calls:
    """Counts a call at once, and returns the coroutine that carries it out."""

    @property
    def _own(self) -> Task[Any]:
        return cast("Task[Any]", self)

    def _call_step(self, name: str, digest: str | None, function: Any, args: Any, kwargs: Any) -> Later[Any]:
        if not callable(function):
            raise StepError(f"step `{name}` takes a function and then its arguments, not {function!r:.60}")
        run = self._own._run
        return run.step(run.key("step", name), digest, function, args, kwargs)

    def _call_spawn(self, queue: Any, body: Any, name: str | None, terms: dict[str, Any]) -> Later[Child[Any]]:
        if isinstance(queue, str):
            shapes = Shapes()
        else:
            handle = queue._tasks() if hasattr(queue, "_tasks") else queue
            queue, shapes = handle.name, handle._shapes
        run = self._own._run
        return run.spawn(run.key("child", queue if name is None else name), queue, shapes, body, terms)

    def _call_gather(self, children: Iterable[Child[Any]], return_exceptions: bool) -> Later[list[Any]]:
        run, children = self._own._run, list(children)
        run.refuse_in_step("`gather`")
        for child in children:
            if not isinstance(child, Child):
                raise StepError(f"`gather` takes what `spawn` returns, not {child!r:.60}")
        return run.gather(children, return_exceptions)

    def _call_wait(self, kind: str, name: str, seconds: float | None) -> Later[Any]:
        run, for_ms = self._own._run, None if seconds is None else max(math.ceil(round(seconds * 1000, 3)), 0)
        return run.wait_for(run.key(kind, name), for_ms)


class Steps(_Calls):
    """The part of `Task` that makes its function durable."""

    def step(self, name: str, function: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T:
        """Call a function and record its result. Later runs of the task return that result without a call.

        The result is stored as JSON, and read as the annotated type of the function, also in the first run.
        An exception is not recorded. A step is found by its name and by the number of earlier calls with that name,
        so parallel branches need names of their own.
        """
        result: T = finish(self._call_step(name, None, function, args, kwargs))
        return result

    def checked_step(self, name: str, input: Any, function: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T:
        """Like `step`, but the task fails if the step was recorded with another `input`. Only a digest is stored."""
        result: T = finish(self._call_step(name, digest_of(input), function, args, kwargs))
        return result

    @property
    def step_key(self) -> str:
        """Inside of a step: an idempotency key for other services, the same in each attempt of this step."""
        task = self._own
        if not (step := task._step()):
            raise StepError("`step_key` has a value only inside of a step; read it in the function of the step")
        worker = vars(task._agent)
        if "_space_id" not in worker:
            try:
                worker["_space_id"] = task._client.space.show().id
            except Refusal:  # The token may be limited to queues.
                worker["_space_id"] = task._client.space_name
        return digest_of([worker["_space_id"], task.id, task._claimed.restarts or 0, step.name, step.occurrence])[:32]

    @overload
    def spawn(
        self, queue: Queue[In, T] | _Function[Any, Any, In, T], body: In, *, name: str | None = None, **terms: Any
    ) -> Child[T]: ...
    @overload
    def spawn(self, queue: str | Worker, body: Any = None, *, name: str | None = None, **terms: Any) -> Child[Any]: ...
    def spawn(self, queue: Any, body: Any = None, *, name: str | None = None, **terms: Any) -> Child[Any]:
        """Push a child task, once. It is cancelled if it is unfinished when this task ends.

        Args:
            queue: The name of a queue; or a worker or a `synod.Queue`, whose types then count.
            body: The content.
            name: The name of the step. Default: the queue.
            terms: The arguments of `queue.push`.
        """
        return finish(self._call_spawn(queue, body, name, terms))

    @overload
    def gather(self, children: Iterable[Child[T]], return_exceptions: Literal[False] = False) -> list[T]: ...
    @overload
    def gather(self, children: Iterable[Child[T]], return_exceptions: bool) -> list[T | FailedError]: ...
    def gather(self, children: Iterable[Child[Any]], return_exceptions: bool = False) -> list[Any]:
        """Return the results of children. Until they have ended, the task takes no slot; then the function runs again.

        Raises `FailedError` for the child that failed first; if that is not caught, this task is dead.
        With `return_exceptions` it waits for all children, and returns such errors in place of results.
        """
        return finish(self._call_gather(children, return_exceptions))

    def sleep(self, name: str, seconds: float) -> None:
        """Wait without a slot. The time counts from the first run that waits here."""
        finish(self._call_wait("sleep", name, seconds))

    def receive(self, name: str, timeout: float | None = None) -> Any:
        """Wait without a slot for a signal of `queue.signal`, and return its body. One that came early counts.

        Raises `TimeoutError` after `timeout` seconds.
        """
        return finish(self._call_wait("signal", name, timeout))

    def emit(self, data: Any) -> None:
        """Append JSON to the output of the task, for `queue.follow`. It does not block; adjacent texts may be joined.

        Output of a step is withdrawn unless the step is recorded. Outside of steps, each run must emit the same.
        """
        task = self._own
        task._go_on()
        step = task._step()
        task._run.output.add(data, (step.name, step.occurrence) if step else None)


class AsyncSteps(Steps):
    """The same for a coroutine."""

    @overload  # type: ignore[override]
    def step(
        self, name: str, function: Callable[P, Awaitable[T]], /, *args: P.args, **kwargs: P.kwargs
    ) -> Later[T]: ...
    @overload
    def step(self, name: str, function: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Later[T]: ...
    def step(self, name: str, function: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Later[Any]:
        """Call a function and record its result: see `Task.step`. One that is no `async def` runs on a thread."""
        return self._call_step(name, None, function, args, kwargs)

    @overload  # type: ignore[override]
    def checked_step(
        self, name: str, input: Any, function: Callable[P, Awaitable[T]], /, *args: P.args, **kwargs: P.kwargs
    ) -> Later[T]: ...
    @overload
    def checked_step(
        self, name: str, input: Any, function: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs
    ) -> Later[T]: ...
    def checked_step(self, name: str, input: Any, function: Any, /, *args: Any, **kwargs: Any) -> Later[Any]:
        """Like `step`, with a check of its input: see `Task.checked_step`."""
        return self._call_step(name, digest_of(input), function, args, kwargs)

    @overload  # type: ignore[override]
    def spawn(
        self, queue: Queue[In, T] | _Function[Any, Any, In, T], body: In, *, name: str | None = None, **terms: Any
    ) -> Later[Child[T]]: ...
    @overload
    def spawn(
        self, queue: str | Worker, body: Any = None, *, name: str | None = None, **terms: Any
    ) -> Later[Child[Any]]: ...
    def spawn(self, queue: Any, body: Any = None, *, name: str | None = None, **terms: Any) -> Later[Child[Any]]:
        """Push a child task, once: see `Task.spawn`."""
        return self._call_spawn(queue, body, name, terms)

    @overload  # type: ignore[override]
    def gather(self, children: Iterable[Child[T]], return_exceptions: Literal[False] = False) -> Later[list[T]]: ...
    @overload
    def gather(self, children: Iterable[Child[T]], return_exceptions: bool) -> Later[list[T | FailedError]]: ...
    def gather(self, children: Iterable[Child[Any]], return_exceptions: bool = False) -> Later[list[Any]]:
        """Return the results of children: see `Task.gather`."""
        return self._call_gather(children, return_exceptions)

    def sleep(self, name: str, seconds: float) -> Later[None]:  # type: ignore[override]
        """Wait without a slot: see `Task.sleep`."""
        return self._call_wait("sleep", name, seconds)

    def receive(self, name: str, timeout: float | None = None) -> Later[Any]:
        """Wait for a signal, and return its body: see `Task.receive`."""
        return self._call_wait("signal", name, timeout)

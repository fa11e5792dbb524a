"""The methods of a task for steps, children, waits and output.

Those for coroutines are plain functions that return coroutines, so that calls are counted in the order of the program.
"""

from __future__ import annotations

import asyncio
import datetime
import functools
import math
import random
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any, Literal, NoReturn, ParamSpec, TypeVar, overload

from .._client.repeats import steps_from
from .._errors import FailedError, FatalError
from .._record import encoded
from .._transport.io import finish
from .._values.blake3 import blake3
from .._values.types import PayloadError, Shapes, read, sendable
from . import batches, calls, claims, doubts, effects, nodes, repeats, versions
from .hold import Hold
from .inputs import input_of
from .sagas import Saga
from .steps import QUESTION_MAX, Call, Child, Fields, Key, Options, StepError, Suspended, checksum, digest_of, shortened

if TYPE_CHECKING:
    from .._worker.decorators import _Function
    from .._worker.task import Task
    from .._worker.typed import Queue
    from .._worker.work import Worker

T = TypeVar("T")
In = TypeVar("In")
P = ParamSpec("P")
S = TypeVar("S", bound="Steps")
Later = Coroutine[Any, Any, T]
Whom = Literal["person", "caller"]

_SAME: Any = object()
AGAIN = " (The last answer was not valid.)"
DETAILS_MAX = 400_000
"""How much of a question that is cut becomes its details, in bytes."""


def _json_schema(schema: Any) -> Any:
    if isinstance(schema, dict):
        return schema
    try:
        from pydantic import TypeAdapter
    except ImportError:
        raise StepError("a type as `schema` needs pydantic; install it, or give a JSON Schema") from None
    return TypeAdapter(schema).json_schema()


def _span(seconds: float | None) -> Fields:
    return {} if seconds is None else {"for_ms": max(math.ceil(round(seconds * 1000, 3)), 0)}


def _now() -> datetime.datetime:
    return datetime.datetime.now(datetime.timezone.utc)


class _Calls:
    """Counts a call at once, and returns the coroutine that carries it out."""

    _options = Options()
    _task: Task[Any] | None = None
    """Set in what `with_options` returns."""

    @property
    def _own(self) -> Task[Any]:
        return self._task or self  # type: ignore[return-value]

    def _watched(self, name: str, made: T) -> T:
        run = self._own._run
        return run.dropped.watch(made, name, run.scope)

    def _call(self, kind: str, name: str, input: int | None = None) -> Call:
        call = self._own._run.call(kind, name, input)
        call.is_shielded |= self._options.is_shielded
        return call

    def _with(self, kind: type[S], retries: int | None, timeout: float | None, backoff: float, shielded: bool) -> S:
        if (retries or 0) < 0 or backoff < 0 or (timeout is not None and timeout <= 0):
            raise StepError("`retries` and `backoff` take a number from 0, and `timeout` one above 0")
        other = kind()
        other._task, other._options = self._own, Options(retries, backoff, timeout, shielded)
        return other

    def _call_step(self, name: str, digest: str | None, function: Any, args: Any, kwargs: Any) -> Later[Any]:
        if not callable(function):
            raise StepError(f"step `{name}` takes a function and then its arguments, not {function!r:.60}")
        run, options = self._own._run, replace(self._options, digest=digest) if digest else self._options
        given = None if digest else input_of(args, kwargs)
        # Threads find their records by their inputs, and release 0.4 has summed up all of an input.
        whole = checksum([args, kwargs]) if given is not None and run.records.has_old_inputs else None
        is_old = whole is not None and (run.scope.path, "step", name, whole) in run.records.by_input
        (call := run.call("step", name, whole if is_old else given)).input = given
        made = calls.step(run, call, functools.partial(function, *args, **kwargs), options)
        return run.dropped.watch(made, name, call.scope)

    def _call_each(self, name: str, items: Iterable[Any], function: Any, terms: batches.Terms) -> Later[list[Any]]:
        if not callable(function) or terms.concurrency < 1:
            raise StepError(f"`each` of `{name}` takes its items, a function, and a `concurrency` from 1")
        items = list(items)
        call = self._call("step", name, input_of([items], {}))
        return self._watched(name, batches.each(self._own._run, call, items, function, terms))

    def _call_spawn(self, queue: Any, body: Any, name: str | None, terms: dict[str, Any]) -> Later[Child[Any]]:
        if isinstance(queue, str):
            shapes = Shapes()
        else:
            handle = queue._tasks() if hasattr(queue, "_tasks") else queue
            queue, shapes = handle.name, handle._shapes
        run, body = self._own._run, shapes.write_body(body)
        call = self._call("child", queue if name is None else name, checksum([queue, sendable(body, "body")]))
        return self._watched(queue, calls.spawn(run, call, queue, shapes, body, terms))

    def _call_gather(self, children: Iterable[Child[Any]], return_exceptions: bool) -> Later[list[Any]]:
        run, children = self._own._run, list(children)
        for child in children:
            if not isinstance(child, Child):
                raise StepError(f"`gather` takes what `spawn` returns, not {child!r:.60}")
        return self._watched("gather", calls.gather(run, self._call("gather", "children"), children, return_exceptions))

    def _call_wait(self, kind: str, name: str, seconds: float | None) -> Later[Any]:
        run = self._own._run
        return self._watched(name, calls.wait(run, self._call(kind, name), {kind: name, **_span(seconds)}))

    async def _call_ask(
        self, question: str, options: Sequence[str], to: Whom, timeout: float | None, details: Any, schema: Any
    ) -> Any:
        if to not in ("person", "caller"):
            raise FatalError(f'`to` takes "person" or "caller", not {to!r}')
        if not isinstance(question, str) or not question:
            raise StepError(f"a question is a text, not {question!r:.60}")
        run, known = self._own._run, self._own._questions
        words, listed = (
            shortened(question, QUESTION_MAX),
            [options] if isinstance(options, str) else list(options or ()),
        )
        run.check()
        with run.changed:
            if entry := known.take(words, listed):
                return entry["answer"]
            call = run.replay.question(run.scope, words, listed)
        call.is_shielded |= self._options.is_shielded
        terms = {"question": words, "options": listed, "to": to, **_span(timeout)}
        if details is not None or words != question:
            terms["details"] = sendable(shortened(question, DETAILS_MAX) if details is None else details, "details")
        if schema is not None:
            terms["schema"] = _json_schema(schema)
        answer = await calls.wait(run, call, encoded(terms))
        known.answers.setdefault(question, answer)
        try:
            return answer if schema is None or isinstance(schema, dict) else read(schema, answer, "answer")
        except PayloadError:  # The node knows no validators of the class.
            again = f"{question.removesuffix(AGAIN)}{AGAIN}"
            return await self._call_ask(again, options, to, timeout, details, schema)


class Steps(_Calls):
    """The part of `Task` that makes its function durable."""

    def step(self, name: str, function: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T:
        """Call a function, and record its result or exception. Later runs of the task get that without a call.

        The function may make calls of the task itself. An exception that ends the attempt is tried again in the next.
        The result is read from its record also in the first run: as the annotated type, or else as it was.
        """
        result: T = finish(self._call_step(name, None, function, args, kwargs))
        return result

    def checked_step(self, name: str, input: Any, function: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T:
        """Like `step`, but the task fails if the step was recorded with another `input`. Only a digest is stored."""
        result: T = finish(self._call_step(name, digest_of(input), function, args, kwargs))
        return result

    def each(
        self, step: str, items: Iterable[In], function: Callable[[In], T], /, *, concurrency: int = 1,
        name: Callable[[In], object] | None = None, return_exceptions: bool = False,
    ) -> list[T]:  # fmt: skip
        """Make a step for each item, and return their results when all have ended, or raise an `ExceptionGroup`.

        The next attempt repeats only the failed items. The options of `with_options` apply to each item.

        Args:
            step: The name of the step around all items.
            items: They must be the same in each replay.
            function: Gets one item. It may make calls of the task itself.
            concurrency: How many items are at work at the same time.
            name: Gives an item its name. Default: its position, from 0.
            return_exceptions: Return the errors in place of their results. They are then final.
        """
        terms = batches.Terms(concurrency, name, return_exceptions, self._options)
        return finish(self._call_each(step, items, function, terms))

    def saga(self) -> Saga:
        """Return a block for `with` or `async with`, in which `undo` registers steps that compensate.

        When an error or a cancel leaves the block, its running steps and its children end first.
        Then the undos run in reverse, shielded and with the options of `with_options`, and the error goes on.
        A worker without `cancel_grace` gets one of 15 minutes for this task.
        """
        return self._watched("saga", Saga(self._own._run, self._options))

    def with_options(
        self, *, retries: int | None = None, timeout: float | None = None, backoff: float = 1.0, shielded: bool = False
    ) -> Steps:
        """Return an object whose steps have these options. `shielded` applies to all its calls.

        Args:
            retries: How often the function is called again after an exception other than `FatalError`.
                The program gets only the last exception; if it does not catch that, the task is dead.
            timeout: After this many seconds a try fails with `TimeoutError`. A function that blocks cannot be stopped,
                so further tries wait for the same call.
            backoff: The pause before the second try, in seconds. It doubles, and takes no slot.
            shielded: Whether the step runs to its end although the task is cancelled, as a compensation must.
        """
        return self._with(Steps, retries, timeout, backoff, shielded)

    @property
    def step_key(self) -> str:
        """Inside of a step: an idempotency key for other services, the same in each try of this step."""
        task = self._own
        if not (scope := task._step()) or not scope.call:
            advice = ", and in a node that is `async def` await `ainvoke`" if nodes.visit.get() else ""
            raise StepError(
                f"`step_key` has a value only inside of a step; read it in the function of the step{advice}"
            )
        doubts.check_key(scope)
        for call in (step.call for step in steps_from(scope) if step.call):
            if call.is_of_thread:
                claims.note(task._run, call)
            if call.visit or call.tool:
                repeats.check(task._run, call)
        effects.note(task._run, scope.call)
        return task._key_of(scope.call.key)

    def _key_of(self, key: Key) -> str:
        task = self._own
        restarts = task._run.records.restarts.get(key, task._claimed.restarts or 0)
        if task._claimed.old_keys and not key.inside:
            return digest_of([task._space_id(is_old=True), task.id, restarts, key.name, key.occurrence])[:32]
        step = f"/{key.path}" if key.inside else f"{key.occurrence} {key.name}"
        base = task._claimed.key_base or task.id
        return blake3(f"{task._space_id(is_old=False)} {base} {restarts} {step}".encode()).hex()[:32]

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

    def ask(
        self,
        question: str,
        options: Sequence[str] = (),
        *,
        to: Whom = "person",
        timeout: float | None = None,
        details: Any = None,
        schema: Any = None,
    ) -> Any:
        """Ask a person, and return the answer. Raises `TimeoutError` after `timeout` seconds.

        The task takes no slot until the answer; then the function runs again, and this time `ask` returns it.
        An answer counts for one call with the same words and options, so name the object in the question.
        People see its first 4,000 bytes, and its `details`: any JSON, such as a draft.
        An answer that does not fit `schema` is refused. That is a JSON Schema, or a type that the answer is read as.

        With `to="caller"`, the agent that has called the task over A2A is asked; without such a caller, a person is.
        """
        return finish(self._call_ask(question, options, to, timeout, details, schema))

    def hold(self, name: str, timeout: float | None = None) -> Hold:
        """Hold an exclusive key in a `with` or `async with` block, also across waits and attempts. It gives a fence.

        Tasks get a key in the order of their requests, and wait without a slot. Raises `TimeoutError` after `timeout`.
        """
        return self._watched(name, Hold(self._own._run, name, _span(timeout), is_shielded=self._options.is_shielded))

    def now(self) -> datetime.datetime:
        """Return the time in UTC, and record it."""
        return Steps.step(self, "(now)", _now)

    def random(self) -> float:
        """Return a random number from 0 to below 1, and record it."""
        return Steps.step(self, "(random)", random.random)

    def version(self, name: str, newest: int = 1) -> int:
        """Return the `newest` with which this task first came here; 0 if it passed before this call was added."""
        return finish(versions.version(self._own._run, name, newest))

    def restart(self, body: Any = _SAME) -> NoReturn:
        """End the function, and let the task begin again without its steps and children, perhaps with a new body.

        It keeps its number, unread signals, exclusive key and budget.
        Unfinished children are cancelled, except gathered ones that an operator has retried.
        """
        run = self._own._run
        doubts.check_restart(run, self._own.body if body is _SAME else body)
        run.note_doubts()
        run.dropped.check_children("restarts")
        run.check()
        run.last_words.append(
            run.command("restart", **({} if body is _SAME else encoded({"body": sendable(body, "body")})))
        )
        run.abort(None)
        run.check()
        raise Suspended

    def emit(self, data: Any) -> None:
        """Append JSON to the output of the task, for `queue.follow`. It does not block; adjacent texts may be joined.

        Output of a step is withdrawn unless the step is recorded. Outside of steps, each run must emit the same.
        """
        task = self._own
        task._go_on()
        step = task._step()
        task._run.output.add(data, step.call.key if step and step.call else None)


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
    def each(
        self, step: str, items: Iterable[In], function: Callable[[In], Awaitable[T]], /, *, concurrency: int = 1,
        name: Callable[[In], object] | None = None, return_exceptions: bool = False,
    ) -> Later[list[T]]: ...  # fmt: skip
    @overload
    def each(
        self, step: str, items: Iterable[In], function: Callable[[In], T], /, *, concurrency: int = 1,
        name: Callable[[In], object] | None = None, return_exceptions: bool = False,
    ) -> Later[list[T]]: ...  # fmt: skip
    def each(
        self, step: str, items: Iterable[Any], function: Any, /, *, concurrency: int = 1,
        name: Callable[[Any], object] | None = None, return_exceptions: bool = False,
    ) -> Later[list[Any]]:  # fmt: skip
        """Make a step for each item, and return their results: see `Task.each`."""
        terms = batches.Terms(concurrency, name, return_exceptions, self._options)
        return self._call_each(step, items, function, terms)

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

    def with_options(
        self, *, retries: int | None = None, timeout: float | None = None, backoff: float = 1.0, shielded: bool = False
    ) -> AsyncSteps:
        """Return an object whose `step` has retries or a timeout: see `Task.with_options`."""
        return self._with(AsyncSteps, retries, timeout, backoff, shielded)

    async def ask(
        self,
        question: str,
        options: Sequence[str] = (),
        *,
        to: Whom = "person",
        timeout: float | None = None,
        details: Any = None,
        schema: Any = None,
    ) -> Any:
        """Ask a person, and return the answer: see `Task.ask`."""
        return await self._call_ask(question, options, to, timeout, details, schema)

    def now(self) -> Later[datetime.datetime]:  # type: ignore[override]
        """Return the time in UTC, and record it."""
        return self.step("(now)", _now)

    def random(self) -> Later[float]:  # type: ignore[override]
        """Return a random number from 0 to below 1, and record it."""
        return self.step("(random)", random.random)

    def version(self, name: str, newest: int = 1) -> Later[int]:  # type: ignore[override]
        """Return the version of the code that this task follows: see `Task.version`."""
        return versions.version(self._own._run, name, newest)

    async def first(self, *branches: Awaitable[Any]) -> tuple[int, Any]:
        """Return the position and the result of the call or coroutine that ends first, or raise its exception.

        The others are cancelled, so a `receive` among them takes no signal. Every run has the same winner.
        """
        futures = [asyncio.ensure_future(branch) for branch in branches]
        try:
            done, _ = await asyncio.wait(futures, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for future in futures:
                future.cancel()
        winner = min(map(futures.index, done))
        return winner, futures[winner].result()

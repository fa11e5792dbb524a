"""Steps for any framework: answers of models and results of tools, found by their input and not by their position.

Frameworks call from any thread, and also block their event loop. So the machine does not deliver these steps:
they take turns by themselves, and their records block.
"""

from __future__ import annotations

import asyncio
import functools
import hashlib
import inspect
import json
import time
from collections.abc import Callable, Generator, Iterator
from contextlib import closing, contextmanager, suppress
from typing import Any, TypeVar, cast

from .._client.repeats import steps_from
from .._replay import failures, keys, results, timeouts
from .._replay.calls import CONTROL, free_keys
from .._replay.run import Run
from .._replay.steps import Call, Fields, Key, Scope, StepError, Suspended, current, data_of, running, shortened
from .._replay.threads import on_new_thread
from .._replay.turns import LOOK, Turns
from .._transcript import writer
from .._transcript.messages import Said, arguments, tool_response
from . import cancels
from .place import Place, Settings, here
from .purse import covering
from .swallowed import check_run, is_for_worker, pass_on, words

F = TypeVar("F", bound=Callable[..., Any])

CONTEXTS = ("Context", "ContextWrapper", "Runtime")
"""The ends of the names of the classes that frameworks pass to tools besides their input."""
CANCEL_MARGIN = 1.0
"""How much later than before a replay expects the program to cancel a call, in seconds."""


class Memo:
    """One such step."""

    def __init__(
        self, place: Place, name: str, content: bytes, is_stale: Callable[[Fields], bool] = lambda _: False
    ) -> None:
        """Take an occurrence whose outcome is not stale."""
        self._run: Run = cast("Any", place.held)._run
        run, name = self._run, f"{shortened(name, 180)} {hashlib.sha256(content).hexdigest()[:16]}"
        scope, self._purse = place.step or run.replay.root, place.held._purse

        def is_free(key: Key) -> bool:
            known = run.records.by_key.get(key)
            return key not in scope.memos and not (known and known["state"] == "done" and is_stale(known))

        check_run(run)
        with run.changed:
            self._key = self._purse.branches.key(run, place.step, name, is_free)
            scope.memos.add(self._key)
            run.records.claim(self._key)
            self._turns = run.turns.get(scope.path) or run.turns.setdefault(scope.path, Turns(run.records, scope.path))
        self._call, self._made = Call(self._key, scope, scope.seen), time.monotonic()
        self._seen = max(run.records.highest, run.newest_order)
        self._call.is_shielded = scope.is_shielded
        record = run.records.by_key.get(self._key)
        self.record = record if record and not record.get("reopened") and not is_stale(record) else None
        if block := covering.get():
            block._note_step(is_replayed=self.has_outcome)
        if self.record and self.record.get("result_redacted"):  # A client would catch an error, and call again.
            run.abort(StepError(f"the result of `{name}` was redacted; {results.advice(run.task.id, self.record)}"))
        check_run(run)

    @property
    def path(self) -> str:
        return self._key.path

    def take_turn(self) -> None:
        """Wait until its recorded outcome is due, unless that would block an event loop and so the other branches."""
        with suppress(RuntimeError):
            asyncio.get_running_loop()
            return
        with closing(self._pauses()) as pauses:
            for pause in pauses:
                time.sleep(pause)

    async def await_turn(self) -> None:
        with closing(self._pauses()) as pauses:
            for pause in pauses:
                await asyncio.sleep(pause)

    def _pauses(self) -> Generator[float, None, None]:
        if self.record:
            self._run.replay.unordered.add(self._call)
            try:
                if self._cancelled_after is None:
                    yield from self._turns.pauses(self._key, self.record)
                else:  # By its own timeout or in a race. Otherwise the call is made.
                    yield self._cancelled_after + CANCEL_MARGIN
            finally:
                self._end()
        elif barrier := timeouts.barrier(self._call):
            for step in steps_from(self._call.scope):  # The tools around a sub-agent are no longer at work.
                if step.timed_out or not step.call:
                    break
                step.call.is_of_tool = False
            while not barrier.is_set():
                yield LOOK
        elif cancel := cancels.due(self._run, self._call):
            yield from self._turns.pauses(self._key, {**cancel, "digest": Turns.MARK, "input": 0})
            yield LOOK
            while not self._run.is_over and any(n < cancel["order"] for n, _ in self._run.replay.ready.copy().values()):
                yield LOOK

    def check_cancel(self) -> None:
        cancels.check(self._run, self._call, is_request=not isinstance(self, _Tool))

    def _deliver_failure(self, record: Fields) -> None:
        """Let the next calls say that they follow it."""
        self._call.scope.seen = max(self._call.scope.seen, record["order"])

    @property
    def _cancelled_after(self) -> float | None:
        failure = self.record.get("result") if self.record and self.record["state"] == "failed" else None
        return failure.get("cancelled_after") if isinstance(failure, dict) else None

    @property
    def has_outcome(self) -> bool:
        return bool(self.record) and self._cancelled_after is None

    def write_cancel(self) -> None:
        """Record that the program has cancelled the call. Another one with the same input is the next occurrence."""
        failure = {"message": "the program has cancelled it", "cancelled_after": time.monotonic() - self._made}
        self.write({"result": failure, "failed": True, "seen": 0})

    def result(self, function: Any = None) -> Any:
        """Return the recorded result, or raise the recorded exception."""
        assert self.record
        if self.record["state"] != "failed":
            self._purse.swallowed.succeeded(self._key)
            return results.result(self._run, self.record, function)
        error = failures.copied(results.result(self._run, self.record))
        self._passes_on(error, self.record)
        raise error

    def _passes_on(self, error: BaseException, record: Fields) -> None:
        self._run.raised[id(error)] = error, record
        self._deliver_failure(record)
        if isinstance(error, Exception) and is_for_worker(error):
            self._purse.swallowed.add(self._key, error, words(str(error)))

    def begin(self) -> None:
        free_keys(self._run, self._call)
        self._run.replay.unordered.add(self._call)
        self._run.paid_in.add(self._key.inside)
        self.record = None

    def give_back(self) -> None:
        """End, and leave its key to the next call with the same input."""
        self._call.scope.memos.discard(self._key)
        self._end()

    def _end(self) -> None:
        with self._run.changed:
            self._call.scope.calls.pop(self._call, None)
            if self.has_outcome or self._call.inner:
                self._run.keys.pass_out(self._call)
        self._run.unordered_at = time.monotonic()
        self._run.replay.unordered.discard(self._call)
        self._run.stir()

    def write(self, fields: Fields) -> None:
        run, took_ms = self._run, round((time.monotonic() - self._made) * 1000)
        if scope := self._call.inner:
            if scope.stop_reports:
                scope.stop_reports()
            fields.update(usage=run.task._take_usage(scope) or None, settled=scope.settled)
        try:
            run.output.flush()
            self._purse.branches.store(run, self._key)
            self.record = run.record(
                self._key, {**fields, "took_ms": took_ms, "input": self._seen, "digest": Turns.MARK}
            )
        except Exception as error:  # A framework would take it for a failure of the call.
            run.abort(error)
        finally:
            self._end()

    @contextmanager
    def running(self) -> Iterator[None]:
        """Run a tool, and record its exception."""
        self.check_cancel()
        run = self._run
        scope = self._call.inner = Scope(run.task, self._call, self._call.seen)
        tokens = running.set(run.task), current.set(scope)
        self._call.is_of_tool = True
        self.begin()
        if Settings.replays and self._call.scope.call:  # While the tool waits, the step around it keeps no worker.
            with run.changed:
                self._call.scope.calls[self._call] = None
        try:
            with keys.at_work(self._call):
                yield
        except BaseException as error:
            is_outcome = not run.is_over and not scope.is_cut_off
            if isinstance(error, Exception) and not isinstance(error, tuple(CONTROL)) and is_outcome:
                causes = [record["order"] for record in run.causes(error)]
                self.write({"result": failures.described(error), "failed": True, "causes": causes})
            elif isinstance(error, asyncio.CancelledError) and is_outcome and not timeouts.cut_off(scope):
                self.write_cancel()
            if self.record:
                self._passes_on(error, self.record)
            else:
                run.task._adopt_usage(scope)
                self.give_back()
            raise
        finally:
            running.reset(tokens[0])
            current.reset(tokens[1])

    def returned(self, function: Any, value: Any) -> Any:
        """Record the result of a tool, and return it as a replay will."""
        if (scope := self._call.inner) and scope.is_cut_off and (self._run.is_over or timeouts.cut_off(scope)):
            self._run.task._adopt_usage(scope)
            self.give_back()
            check_run(self._run)
            raise cancels.given_up(self._call)
        try:
            self.write(results.stored(function, value, self._key.name, self._run.stop))
        except Exception as error:
            self._run.abort(error)
            self._end()
        check_run(self._run)
        return self.result(function)


class _Tool(Memo):
    """The call of a function with `synod.step`."""

    def __init__(self, place: Place, function: Callable[..., Any], given: Fields, owner: object) -> None:
        name = function.__qualname__.rpartition("<locals>.")[2]
        # Frameworks make several tools from one class, and give each a name.
        content = [label, given] if isinstance(label := getattr(owner, "name", None), str) else given
        super().__init__(place, name, json.dumps(content, default=_data, skipkeys=True).encode())
        self._name, self._given = function.__name__, given
        self._label = label if isinstance(label, str) else self._name
        self._replies = self._run.task._transcript.replies.copy() if place.is_metered else None
        self._call.is_of_tool = self._call.scope.is_of_tool and not self._is_asked

    @functools.cached_property
    def _is_asked(self) -> bool:
        """Whether a model has called it by its name, or a tool with just these arguments."""
        return any(map(self._is_named_in, reversed(self._replies or ())))

    def result(self, function: Any = None) -> Any:
        value = super().result(function)
        for step in steps_from(self._call.scope):
            step.tool_at = max(step.tool_at, self.record["order"] if self.record else 0)
            step.acted_at = step.tool_at if self._is_asked else step.acted_at
        return value

    def tell(self, value: Any, error: Exception | None = None) -> None:
        """Write the call to the transcript, and block."""
        if (replies := self._replies) is None or isinstance(error, tuple(CONTROL)):
            return
        transcript = self._run.task._transcript

        def outcome() -> Fields:
            call = transcript.call_id(replies, self._name, self._given)
            return {"gen_ai.tool.call.id": call, **({} if error else writer.result(tool_response(call, value)))}

        about = {"gen_ai.tool.name": self._name, **writer.took(self._made), **(writer.raised(error) if error else {})}
        transcript.tool(self.path, about, lambda: self._given, outcome)

    def check(self, error: Exception) -> None:
        """If a model has asked for the tool, pass on an error that its framework must not catch."""
        if is_for_worker(error) and self._is_asked:
            pass_on(self._run, self._call.inner or self._call.scope, error, self.path)

    def check_keys(self) -> None:
        self._run.keys.check(self._run.task.id, self._key)

    def check_wait(self) -> None:
        """Let the threads of a framework end after a wait, so that the function that blocks on them frees its slot."""
        if Settings.replays and not self._run.is_ordered and self._is_asked:
            self._purse.swallowed.has_waiting_tool = True
            check_run(self._run)

    def _is_named_in(self, said: Callable[[], Said]) -> bool:
        with suppress(Exception):  # A reply may have any shape.
            own = None if self._call.scope.is_of_tool else arguments(self._given)
            inner = own.values() if isinstance(own, dict) and len(own) == 1 else ()  # Also `**arguments`.
            forms = [one for one in (own, *inner) if one]
            return any(
                part.get("name") in (self._name, self._label) or part.get("arguments") in forms
                for one in said().messages
                for part in one["parts"]
            )
        return False

    def returned(self, function: Any, value: Any) -> Any:
        self.tell(value)
        return super().returned(function, value)


def has_steps(place: Place) -> bool:
    return place.held._kind == "task" and not place.held._has_returned


def _data(value: Any) -> Any:
    if isinstance(value, (set, frozenset)):
        return sorted(map(repr, value))
    return value.hex() if isinstance(value, bytes) else data_of(value)


def step(function: F) -> F:
    """Make each call of a function a step of the running task, named by the function and its arguments.

    Put it below the decorator of a framework's tool. Outside of a task the function runs as before.
    """
    signature = inspect.signature(function)
    if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
        raise TypeError(f"`{function.__name__}` is a generator, which `synod.step` cannot record; return a list")

    def memo_of(args: Any, named: Any) -> _Tool | None:
        if not (place := here()) or not has_steps(place):
            return None
        bound = signature.bind(*args, **named).arguments
        given = {
            name: value
            for name, value in bound.items()
            if name not in ("self", "cls") and not type(value).__name__.endswith(CONTEXTS)
        }
        return _Tool(place, function, given, bound.get("self"))

    def blocking(*args: Any, **named: Any) -> Any:
        if not (memo := memo_of(args, named)):
            return function(*args, **named)
        memo.take_turn()
        if memo.has_outcome:
            return memo.result(function)
        with memo.running():
            try:
                memo.check_keys()
                value = function(*args, **named)
            except Suspended:
                memo.check_wait()
                raise
            except Exception as error:
                memo.tell(None, error)
                memo.check(error)
                raise
        return memo.returned(function, value)

    async def awaited(*args: Any, **named: Any) -> Any:
        if not (memo := memo_of(args, named)):
            return await function(*args, **named)
        await memo.await_turn()
        if memo.has_outcome:
            return memo.result(function)
        with memo.running():
            try:
                memo.check_keys()
                value = await function(*args, **named)
            except Exception as error:
                await asyncio.wrap_future(on_new_thread(functools.partial(memo.tell, None, error)))
                memo.check(error)
                raise
        return await asyncio.wrap_future(on_new_thread(lambda: memo.returned(function, value)))

    return cast("F", functools.wraps(function)(awaited if inspect.iscoroutinefunction(function) else blocking))

"""Errors that a worker must get, but that a framework catches and gives to its model, which goes on without the work.

Such an error is recognised by its text in a later request of the same scope. A fallback of the program has none.
"""

from __future__ import annotations

import asyncio
import re
import threading
from collections.abc import Callable
from typing import NamedTuple

from .._client.repeats import steps_from
from .._errors import FatalError, StreamError, SynodError
from .._replay import timeouts
from .._replay.run import Run
from .._replay.steps import ChildFailedError, Key, Scope, Suspended, TaskCancelled
from .._values.providers import verdict
from .branches import coroutine


class _Trouble(NamedTuple):
    error: Exception
    quote: re.Pattern[bytes]
    before: int
    """How often the failed request itself has that text."""
    forget: Callable[[], None] | None
    """Lets the next attempt send the request again. A tool has none."""


def is_for_worker(error: BaseException) -> bool:
    """Whether the error of a tool ends the attempt. A model may read that a provider has refused an input."""
    kind = None if isinstance(error, (ChildFailedError, TaskCancelled)) else verdict(error)
    return kind is error or bool(kind and not isinstance(kind, FatalError))


def pass_on(run: Run, scope: Scope, error: Exception, path: str) -> None:
    """Fail the step around the framework, if a compensation or another try may follow. Otherwise end the attempt."""
    if timeouts.cut_off(scope):
        return
    step = next((one for one in steps_from(scope) if one.call and one.call.work), None)
    is_fatal = isinstance(error, FatalError)
    if step and (is_fatal or step.has_retries):
        step.failure = error
        timeouts.cut_off(scope)
        return
    if is_fatal and run.task._terms.cancel_grace:
        run._note("the fatal error of a tool has bypassed your function; to handle it, put the agent into `task.step`")
    _end_attempt(run, error, path)


def _end_attempt(run: Run, error: BaseException, path: str) -> None:
    """End the run as if its function had raised the error of the step with this path."""
    # Other failed requests were handled, and are not its cause.
    run.failed_requests = {key: one for key, one in run.failed_requests.copy().items() if key.inside.startswith(path)}
    run.abort(error)
    if run.task._final is error and not isinstance(error, FatalError):
        run.task._final = None
    check_run(run)


def check_run(run: Run) -> None:
    """Like `run.check`. A framework may wait permanently for a thread that ends with anything but an `Exception`."""
    try:
        run.check()
    except (Suspended, asyncio.CancelledError):
        is_for_framework = run.task._failure or run.task._purse.swallowed.has_waiting_tool
        if is_for_framework and not coroutine() and run.task._interrupt._thread != threading.get_ident():
            raise SynodError(f"this execution of task {run.task.id} has ended") from run.task._failure
        raise


def words(text: str) -> str:
    """Return a pattern for the longest part of a text that quoting does not change."""
    return max(re.findall(r"\w[\w ,:-]{0,80}\w", text, re.ASCII), key=len, default="(?!)")


class Swallowed:
    """The calls of one run that have failed with such an error, and have not succeeded since."""

    def __init__(self) -> None:
        self.has_waiting_tool = False
        """Whether the task was given back for a cancel, or in a tool that a model has asked for."""
        self._open: dict[Key, _Trouble] = {}
        self._cut: Key | None = None
        """A stream that has broken off, if no model has answered since."""

    def add(
        self, key: Key, error: Exception, text: str, request: bytes = b"", forget: Callable[[], None] | None = None
    ) -> None:
        quote = re.compile(rf"(?i:error|exception|fail|\b(?:429|5\d\d) ).{{0,200}}?\b(?:{text})".encode())
        self._open[key := key._replace(occurrence=1)] = _Trouble(error, quote, len(quote.findall(request)), forget)
        if isinstance(error, StreamError):
            self._cut = key

    def succeeded(self, key: Key) -> None:
        self._open.pop(key._replace(occurrence=1), None)
        if key.name.startswith("model "):
            self._cut = None

    def check_request(self, run: Run, scope: Scope, request: bytes) -> None:
        """Pass such an error on, if a model is about to read it."""
        for key, trouble in reversed(self._open.copy().items()):
            if key.inside == scope.path and len(trouble.quote.findall(request)) > trouble.before:
                if trouble.forget:
                    trouble.forget()
                return pass_on(run, scope, trouble.error, key.path)
        return None

    def check_last(self, run: Run) -> None:
        """Report those that a function has returned without, unless a step has dealt with them."""
        for key, trouble in self._open.copy().items():
            if not key.inside:
                (run.stop if key == self._cut else run._note)(
                    f"the function has returned, although `{key.name}` has failed with {type(trouble.error).__name__}; "
                    "check its result, or put the call and its fallback into `task.step`"
                )

"""The tasks and jobs that workers give to their functions.

    ask ─┬─ has an answer ─▶ returns it
         └─ has none ─▶ the task is parked, or fails if that is impossible ─▶ Suspended

Python lets a function catch `Suspended`. So the task remembers that it was given back: its client refuses further
calls, and the worker ignores how the function ends. Steps and the other waits are in `_run`.
"""

from __future__ import annotations

import asyncio
import base64
import math
import threading
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from decimal import Decimal
from numbers import Real
from typing import TYPE_CHECKING, Any, Generic, Literal, TypeVar

from .._client.asynchronous import AsyncClient
from .._client.blocking import Client, Transaction
from .._errors import FatalError, SynodError, UnknownError, is_final
from .._lazy import Lazy
from .._record import encoded
from .._replay.durable import AsyncSteps, Steps
from .._replay.questions import Entry, Questions
from .._replay.recorder import Recorder
from .._replay.run import AsyncRun, Run
from .._replay.steps import Running, Suspended, current
from .._transport.http import log
from .._transport.io import Native, finish
from .._transport.lease import Interrupt
from ..verbs.errors import StaleError
from ..verbs.pipeline import TakeJob
from ..verbs.queue import ClaimTask

T = TypeVar("T")
if TYPE_CHECKING:
    import typing_extensions

    Body = typing_extensions.TypeVar("Body", default=Any)
else:
    Body = TypeVar("Body")

Whom = Literal["person", "caller"]

USAGE_MAX = 10**12
"""The largest amount of a usage that the node takes."""
UNUSED_MAX = 3
"""After this many unused answers in a row, a task fails instead of asking again."""
OVERTAKEN = 2.0
"""How long a new question waits for another thread or coroutine to use the newest answer, in seconds."""
ADVICE = (
    "an answer counts only for the same words and options; "
    "make what the question quotes in a `task.step`, or keep it with `task.progress` and `task.note`"
)


class Asked(Suspended):
    """Ends a function whose task waits for a person."""


class UsageError(FatalError, ValueError):
    """An amount cannot be counted. Another attempt would pay for the work again, and fail in the same way."""


class Held(Generic[Body]):
    """What a worker holds: a task, a job, a message, an award or a term."""

    _kind = "task"
    _recorder: Recorder | None = None
    """Sends its steps together with those of other tasks."""
    _ends_itself = False
    """Whether the function has sent a command that ends its lease. It is not interrupted for that."""

    def __init__(self, client: Client | AsyncClient, id: int, fence: int, body: Any, attempt: int) -> None:
        self._agent = client
        """The client of the worker; for a coroutine an `AsyncClient`."""
        self._interrupt = Interrupt()
        self._coroutine: asyncio.Task[Any] | None = None
        """The running function, if it is a coroutine."""
        self._is_halted = False
        """Whether the function has reached a question without an answer, or another wait that ends its run."""
        self._final: BaseException | None = None
        """The error of a call of the SDK that another attempt would get too."""
        self._usage: Counter[str] = Counter()
        self._usage_lock = threading.Lock()
        self.id = id
        """The number of the task or job."""
        self.fence = fence
        """The fence of the lease. Send it to other systems that you write to."""
        self.body: Body = body
        """The content."""
        self.attempt = attempt
        """The number of this attempt, from 1."""
        self.lost = False
        """Whether the lease is lost."""
        self.stop: str | None = None
        """Why the worker gets nothing more: it was paused, or a budget is used up. A long function can end early."""

    def _own_client(self) -> Client:
        return self._agent.sync if isinstance(self._agent, AsyncClient) else self._agent

    def _function_client(self) -> Client:
        client = self._client._derived()
        client._work, client._follows_spans = self, True
        client._task = self.id if self._kind in ("task", "job") else None
        return client

    _client: Lazy[Client] = Lazy(lambda held: held._own_client())
    """For the calls of the worker itself."""
    _for_function: Lazy[Client] = Lazy(lambda held: held._function_client())
    _async_client: Lazy[AsyncClient] = Lazy(lambda held: held._agent._derived(held._for_function))

    def _attributes(self) -> dict[str, Any]:
        """Return what a span says about it, besides its number."""
        return {}

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.id}, {self.body!r})"

    @property
    def client(self) -> Client:
        """A client for this work. Its locks and request keys belong to it; so do the trace and pushes of a task."""
        return self._for_function

    def used(self, *, tokens: float = 0, cost: float = 0, seconds: float = 0, calls: float = 0) -> None:
        """Count what the work uses, for budgets. It is sent with its step, the next note, or at the end.

        Fractions are rounded up. A cost between 0 and 1 is refused, because it is probably meant in dollars.

        Args:
            tokens: Tokens of language models.
            cost: Cost in thousandths of a cent: 100000 is one dollar.
            seconds: Time of computers or people, in seconds.
            calls: Calls of tools or other services.
        """
        given = {"tokens": tokens, "cost": cost, "seconds": seconds, "calls": calls}
        self._count({name: _whole(name, amount) for name, amount in given.items()}, self._step())

    def _step(self) -> Running | None:
        """Return the step that the caller is in."""
        step = current.get()
        return step if step and step.task is self else None

    def _count(self, usage: Mapping[str, int], step: Running | None = None) -> None:
        with self._usage_lock:
            (step.usage if step and step.usage is not None else self._usage).update(usage)

    def _take_usage(self, step: Running) -> dict[str, int]:
        with self._usage_lock:
            usage, step.usage = step.usage or Counter(), None
        return {name: min(amount, USAGE_MAX) for name, amount in usage.items() if amount}

    def _adopt_usage(self, step: Running) -> None:
        """Count what a step has used that is not recorded."""
        if step.usage is not None:
            self._count(self._take_usage(step))

    @contextmanager
    def _report(self) -> Iterator[Any]:
        """Take what was used since the last report. It is kept for the next one if the node has not counted it."""
        with self._usage_lock:
            usage, self._usage = +self._usage, Counter()
        try:
            yield {name: min(amount, USAGE_MAX) for name, amount in usage.items()} or None
        except UnknownError:
            raise  # It may be counted.
        except BaseException:
            with self._usage_lock:
                self._usage.update(usage)
            raise

    def _heard(self, stop: str | None) -> None:
        if stop and not self.stop:
            log.warning("%s %s: %s", self._kind, self.id, stop)
        self.stop = stop

    def _go_on(self) -> None:
        """Stop a function that is past a wait that has ended its run."""
        if self._is_halted:
            raise Suspended(f"task {self.id} waits; its client takes no more calls")

    def _with_answers(self, fields: dict[str, Any]) -> dict[str, Any]:
        """Complete the fields of a `queue.progress` that the function sends itself."""
        return fields

    def _close(self) -> bool:
        """Called when a coroutine has ended. Return whether `_end` can block."""
        return False

    def _end(self, *, has_returned: bool) -> None:
        """Called when the function has ended. If its task waits, raise `Suspended`, or why it could not wait."""


def _whole(name: str, amount: Any) -> int:
    is_number = isinstance(amount, (Real, Decimal)) and 0 <= float(amount) <= USAGE_MAX
    if not is_number or (name == "cost" and 0 < float(amount) < 1):
        unit = "; 100000 is one dollar" if name == "cost" else ""
        raise UsageError(f"{name} takes a whole number from 0 to {USAGE_MAX}, not {amount!r}{unit}")
    return math.ceil(round(float(amount), 6))  # 0.07 * 100 is a little more than 7.


class Task(Steps, Held[Body]):
    """A task, as a worker gets it. `Task[Review]` makes its body a `Review`."""

    def __init__(self, client: Client | AsyncClient, queue: str, claimed: ClaimTask) -> None:
        super().__init__(client, claimed.task, claimed.fence, claimed.body, claimed.attempt)
        self.queue = queue
        """The queue."""
        self._claimed, self._questions = claimed, Questions(claimed)
        self._parking = threading.Lock()
        self._open: Entry | None = None
        """The first question without an answer."""
        self._asks_caller = False
        """Whether that question is for the caller."""
        self._failure: BaseException | None = None
        """Why the task could not be parked, suspended or released."""
        self._reads_answers = False
        self.note: Any = self._questions.note
        """The newest progress note, also of earlier attempts."""
        self.trace: str | None = claimed.trace
        """The W3C traceparent that the task was pushed with."""

    _changed = Lazy(lambda _: threading.Condition())
    """Guards the questions, and tells when an answer is used."""
    _run: Lazy[Run] = Lazy(Run)
    _has_read_answers = False

    def _own_client(self) -> Client:
        return super()._own_client().with_options(traceparent=self.trace, parent=self.id)

    @property
    def text(self) -> str:
        """The text of the message, if the task came over A2A; the body itself, if that is a text."""
        from .._a2a.remote import text_of

        return text_of(self._claimed.body)

    @property
    def answers(self) -> dict[str, Any]:
        """The answers of people to the questions of this task: the newest one for each text."""
        self._reads_answers = True
        return self._questions.answers

    def progress(self, note: Any) -> None:
        """Store a note about the progress. People see it in `synod top`, and a later attempt in `task.note`."""
        self._go_on()
        with self._report() as usage:
            reply = self._client.queue.progress(self.id, self.fence, self._stored(note), usage=usage)
        self.note = note
        self._heard(reply.stop)

    def ask(self, question: str, options: Sequence[str] = (), *, to: Whom = "person") -> Any:
        """Ask a person, and return the answer.

        The function ends here, and the worker takes other tasks. When a person has answered, the function is called
        again, by any worker of the queue; this time `ask` returns the answer. So put the work before it into steps, or
        make it harmless to repeat.

        An answer counts for one call with the same words and options: the first answer for the first such call of a
        run, and so on. Name the object in the question, above all if a later run skips what is done.

        With `to="caller"`, the agent that has called the task over A2A is asked; without such a caller, a person is.
        """
        self._run.refuse_in_step("`ask`")
        finish(self._run.enter())
        self._settle()
        if entry := self._take(question, options, to):
            return entry["answer"]
        self._park()
        raise Asked

    def call_agent(
        self, url: str, message: Any, *, token: str | None = None, headers: Mapping[str, str] | None = None,
        name: str = "a2a",
    ) -> Any:  # fmt: skip
        """Call an outside agent over A2A as steps, and return its result. A later run attaches to the same remote task.

        A question of the agent goes to the caller of this task, or to a person. Raises `AgentError`.

        Args:
            url: The address of the agent, or of its card.
            message: A text, `{"parts": […]}`, or other JSON as data. The result has the same form.
            token: The agent's bearer token. Like `headers`, it is sent only to the origin of `url`.
            headers: Other credentials.
            name: The beginning of the names of its steps. Parallel calls need different ones.
        """
        from .._a2a.call import Call
        from .._a2a.remote import Remote

        return finish(Call(self, Remote(url, token, headers), name).run(message))

    def _settle(self) -> None:
        """Find out whether the open question was answered. If it was cancelled, the claim has an older answer."""
        with self._parking:
            if not self._questions.doubtful:
                return
            try:
                is_answered = self._client.queue.show(self.id).question is None
            except SynodError as error:
                log.warning("task %s asks again, because it cannot check its answer: %s", self.id, error)
                is_answered = False
            with self._changed:
                self._questions.settle(is_answered=is_answered)

    def _take(self, question: str, options: Sequence[str], to: Whom = "person") -> Entry | None:
        if to not in ("person", "caller"):
            raise FatalError(f'`to` takes "person" or "caller", not {to!r}')
        options = [options] if isinstance(options, str) else list(options or ())
        with self._changed:
            self._read_answers()
            entry = None if self._is_halted else self._questions.take(question, options)
            if entry is None and self._open is None:
                self._open, self._asks_caller = {"question": question, "options": options}, to == "caller"
            self._changed.notify_all()
            return entry

    def _read_answers(self) -> None:
        if self._has_read_answers:
            return
        records = self._run.records
        steps = [step for key, step in records.steps.copy().items() if key[0] == "answer" and step["state"] == "done"]
        self._questions.add_steps(
            [
                {"question": one["name"], "options": one.get("options", []), "answer": records.result(one)}
                for one in steps
            ]
        )
        self._has_read_answers = True

    def _park(self) -> None:
        """Park the task with its open question, once."""
        with self._parking:
            if self._is_halted or self._open is None:
                return
            with self._changed:
                self._changed.wait_for(lambda: not self._questions.unused(), OVERTAKEN)
            with self._run.still(), self._giving_back():
                with self._changed:
                    if self._is_halted:
                        return
                    self._is_halted = True
                self._check_unused(asking := self._open)
                self._run.output.flush()
                with self._put_aside(asking) as txn:
                    to: Whom | None = "caller" if self._asks_caller else None
                    txn.queue.park(self.id, self.fence, asking["question"], options=asking["options"], step=True, to=to)

    @contextmanager
    def _giving_back(self) -> Iterator[None]:
        """Keep an error for the end of the run. The function must not catch it and go on."""
        try:
            yield
        except Exception as error:
            if isinstance(error, StaleError):
                self.lost, self._interrupt.why = True, error.detail
            self._is_halted, self._failure = True, error
            self._final = error if is_final(error) else None

    def _check_unused(self, asking: Entry) -> None:
        """Warn about a question that changes between runs, and end that after a few rounds."""
        if not (unused := self._questions.unused()):
            return
        change = f"the answer to {_shown(unused[-1])} was not used, and the question is now {_shown(asking)}"
        # A function that reads `answers` may have used them there.
        if len(unused) < UNUSED_MAX or self._reads_answers:
            log.warning("task %s: %s; %s", self.id, change, ADVICE)
            return
        for entry in unused:
            del entry["unused"]  # After `queue.retry`, the count begins again.
        self._client.queue.progress(self.id, self.fence, self._stored(self.note))
        raise FatalError(f"the question changed in {len(unused)} runs in a row: {change}; {ADVICE}")

    def _close(self) -> bool:
        return "_run" in self.__dict__ and (self._run.close() or self._open is not None)

    def _end(self, *, has_returned: bool) -> None:
        if "_run" in self.__dict__:
            self._run.end(has_returned=has_returned and self._open is None)
        if self._open is None and not self._is_halted:
            if has_returned and not self._reads_answers and (unused := self._questions.unused()):
                log.warning("task %s: the answer to %s was not used; %s", self.id, _shown(unused[-1]), ADVICE)
            return
        self._park()
        if has_returned:
            log.warning("task %s: the function went on past a question or wait; do not catch BaseException", self.id)
        raise self._failure or (Asked if self._open else Suspended) from None

    def _stored(self, note: Any, asking: Entry | None = None) -> Any:
        with self._changed:
            return self._questions.stored(note, asking)

    def _with_answers(self, fields: dict[str, Any]) -> dict[str, Any]:
        fields = dict(fields)
        is_bytes = "note_base64" in fields
        self.note = base64.b64decode(fields.pop("note_base64")) if is_bytes else fields.get("note")
        return encoded({**fields, "note": self._stored(self.note)})

    @contextmanager
    def _put_aside(self, asking: Entry | None = None) -> Iterator[Transaction]:
        """Begin a transaction that parks or releases the task. These commands take no usage, so a note takes it."""
        with self._report() as usage, self._client.txn() as txn:
            self._note_usage(txn, usage, asking)
            yield txn

    def _note_usage(self, txn: Transaction, usage: Any, asking: Entry | None = None) -> None:
        stored = self._stored(self.note, asking)
        if usage or stored is not self.note:
            txn.queue.progress(self.id, self.fence, stored, usage=usage)


def _shown(entry: Entry) -> str:
    return f"{entry['question']!r:.100} {entry.get('options') or ''!s:.50}".rstrip()


class Job(Held[Body]):
    """A job of a pipeline, as a worker gets it."""

    _kind = "job"

    def __init__(self, client: Client | AsyncClient, pipeline: str, taken: TakeJob) -> None:
        body = [one.body for one in taken.inputs] if taken.several else taken.body
        super().__init__(client, taken.job, taken.fence, body, taken.attempt)
        self.pipeline = pipeline
        """The pipeline."""
        self.stage = taken.stage
        """The stage."""
        self.item = taken.item
        """The item that the job belongs to."""
        self.inputs = taken.inputs
        """The inputs with their stages, if there can be several. `body` then is a list of their contents."""
        self.missing = taken.missing
        """The number of inputs that are missing because a dead letter was skipped."""
        self._is_fan_out = taken.fan_out


class AsyncTask(AsyncSteps, Task[Body]):
    """A task for a coroutine: all methods but `used` and `emit` are awaited, also those of `client`."""

    _turn = Lazy(lambda _: asyncio.Lock())
    _run: Lazy[Run] = Lazy(AsyncRun)

    @property
    def client(self) -> AsyncClient:  # type: ignore[override]
        """A client for the work on this task. See `Task.client`."""
        return self._async_client

    async def progress(self, note: Any) -> None:  # type: ignore[override]
        """Store a note about the progress."""
        self._go_on()
        await asyncio.shield(self._progress(note))  # It goes on after a cancellation, so that usage is counted once.

    async def _progress(self, note: Any) -> None:
        with self._report() as usage:
            reply = await Native(self._client).queue.progress(self.id, self.fence, self._stored(note), usage=usage)
        self.note = note
        self._heard(reply.stop)

    async def ask(self, question: str, options: Sequence[str] = (), *, to: Whom = "person") -> Any:
        """Ask a person, and return the answer. See `Task.ask`."""
        self._run.refuse_in_step("`ask`")
        async with self._turn:  # Concurrent questions keep their order.
            await self._run.enter()
            if self._questions.doubtful:
                await self._on_thread(self._settle)
        if entry := self._take(question, options, to):
            return entry["answer"]
        await self._on_thread(self._park)
        if self._coroutine is None or self._coroutine is asyncio.current_task():
            raise Asked
        await self._run.halt()

    async def call_agent(
        self, url: str, message: Any, *, token: str | None = None, headers: Mapping[str, str] | None = None,
        name: str = "a2a",
    ) -> Any:  # fmt: skip
        """Call an outside agent over A2A as steps, and return its result. See `Task.call_agent`."""
        from .._a2a.call import AsyncCall
        from .._a2a.remote import Remote

        return await AsyncCall(self, Remote(url, token, headers), name).run(message)

    def _on_thread(self, function: Callable[..., T], *args: Any) -> asyncio.Future[T]:
        """Run a function that goes on if the coroutine is cancelled, so that usage is counted once."""
        return asyncio.get_running_loop().run_in_executor(self._async_client._threads, function, *args)


class AsyncJob(Job[Body]):
    """A job for a coroutine: the methods of `client` are awaited."""

    @property
    def client(self) -> AsyncClient:  # type: ignore[override]
        """A client for this work."""
        return self._async_client

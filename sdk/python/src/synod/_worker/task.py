"""The tasks and jobs that workers give to their functions.

Python lets a function catch `Suspended`. So the task remembers that it was given back: its client refuses further
calls, and the worker ignores how the function ends. Steps and waits are in `_replay`.
"""

from __future__ import annotations

import asyncio
import base64
import threading
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, Generic, NoReturn, TypeVar, cast

from .._a2a.parts import metadata_of, text_of
from .._client import repeats
from .._client.asynchronous import AsyncClient
from .._client.blocking import Client, Transaction
from .._errors import Refusal, UnknownError
from .._lazy import Lazy
from .._meter.purse import Purse, Reservation, covering
from .._record import encoded
from .._replay.coroutines import OrderedRun
from .._replay.durable import AsyncSteps, Steps
from .._replay.questions import Questions
from .._replay.recorder import Recorder
from .._replay.records import CANCEL
from .._replay.run import Run
from .._replay.steps import RejectedError, Scope, Suspended, Terms, current, running
from .._replay.threads import ThreadedRun
from .._replay.tries import DISCARDS_MAX
from .._transcript.writer import Transcript
from .._transport import trace as _trace
from .._transport.http import log
from .._transport.io import Native, finish
from .._transport.lease import Interrupt
from .._values.reason import REASON_MAX
from .._values.usage import USAGE_MAX, amounts, carried
from ..verbs.pipeline import TakeJob
from ..verbs.queue import ClaimTask
from .unawaited import watching

repeats.running_work = running.get

T = TypeVar("T")
if TYPE_CHECKING:
    import typing_extensions

    Body = typing_extensions.TypeVar("Body", default=Any)
else:
    Body = TypeVar("Body")


class Held(Generic[Body]):
    """What a worker holds: a task, a job, a message, an award or a term."""

    _kind = "task"
    _recorder: Recorder | None = None
    """Sends its steps together with those of other tasks."""
    _lend: Callable[[int], None] | None = None
    """Counts it among the tasks that wait for a person in their worker, and so take no slot."""
    _is_stopping = _is_parked = False
    _has_ended = _has_returned = False
    """Whether its function has."""
    _is_limited = True
    """Whether a budget or a rate limit may apply to its calls."""
    _is_redacted = False
    """Whether its body is."""
    _needs_run = False
    """Whether its run has to be made before its function is called."""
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
        client._keys_of = "worker"
        client._task = self.id if self._kind in ("task", "job") else None
        return client

    _client: Lazy[Client] = Lazy(lambda held: held._own_client())
    """For the calls of the worker itself."""
    _sent: Lazy[dict[object, object]] = Lazy(lambda _: {})
    """What the tries of its steps have sent with their keys."""
    _numbers_of_keys: Lazy[dict[object, tuple[Iterator[int], list[int]]]] = Lazy(lambda _: {})
    """For each try and verb: the numbers for request keys, and those that refused commands have given back."""
    _purse: Lazy[Purse] = Lazy(Purse)
    _either: Any = None
    """The client of a plain function under `serve`."""
    _is_passed_on = False
    """Whether that function gives its work to a coroutine."""
    _for_function: Lazy[Client] = Lazy(lambda held: held._function_client())
    _async_client: Lazy[AsyncClient] = Lazy(lambda held: held._agent._derived(held._for_function))

    def _watch(self, handle: object) -> None:
        """Let a task notice calls of this handle that are not awaited."""
        if isinstance(self, Task):
            handle.__class__ = watching(cast(type, type(handle)))

    def _attributes(self) -> dict[str, Any]:
        """Return what a span says about it, besides its number."""
        return {}

    def _origin(self) -> _trace.Headers:
        """Return the trace context that it was sent with."""
        return {}

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.id}, {self.body!r})"

    @property
    def client(self) -> Client:
        """A client for this work. Its locks and request keys belong to it; so do the trace and pushes of a task."""
        return self._either or self._for_function

    def used(
        self, *, tokens: float = 0, cost: float = 0, seconds: float = 0, calls: float = 0, dollars: float = 0
    ) -> None:
        """Count what the work uses, for budgets. It is sent with its step, before the next one, or at the end.

        Fractions add up, and their sum is rounded up.
        A cost between 0 and 1 is refused, because it is probably meant in dollars.
        After calls that the meter has counted, `tokens` and `cost` count only as far as they exceed those.

        Args:
            tokens: Tokens of language models.
            cost: Cost in thousandths of a cent: 100000 is one dollar.
            seconds: Time of computers or people, in seconds.
            calls: Calls of tools or other services.
            dollars: A cost in dollars, for anything but metered calls.
        """
        surplus = vars(self).setdefault("_surplus", {})
        usage, step = carried(surplus, tokens=tokens, cost=cost, seconds=seconds, calls=calls), self._step()
        if purse := vars(self).get("_purse"):
            with purse.lock:
                usage = purse.reports.beyond(step, usage, has_adapter=purse.is_on)
        usage = usage + carried(surplus, dollars=dollars) if dollars else usage
        if outer := covering.get():
            outer._include(usage)
        if usage and not step and (run := vars(self).get("_run")):
            with run.changed:
                if not run.between.counts():
                    return
        self._count(usage, step)
        if step and usage["cost"] and self._is_limited:
            self._purse.report_soon(step)

    def reserve(
        self,
        *,
        dollars: float = 0,
        tokens: float = 0,
        seconds: float = 0,
        calls: float = 0,
        rate_key: str | None = None,
    ) -> Reservation:
        """Return a block for paid work, which begins when the budgets and rate limits have room for it.

        The amounts are held until the block ends, and count unless its `used` names others. Use it inside of a step.
        """
        estimate = amounts(dollars=dollars, tokens=tokens, seconds=seconds, calls=calls)
        return Reservation(self._purse, self._step(), estimate, rate_keys=[rate_key] if rate_key else [])

    def _step(self) -> Scope | None:
        """Return the step that the caller is in."""
        step = current.get()
        return step if step and step.task is self else None

    def _count(self, usage: Mapping[str, int], step: Scope | None = None) -> None:
        with self._usage_lock:
            if step and not step.has_ended:
                step.usage = (step.usage or Counter()) + Counter(usage)
            else:
                self._usage.update(usage)

    def _take_usage(self, step: Scope) -> dict[str, int]:
        """Return what a step has used. The task counts what comes later."""
        with self._usage_lock:
            usage, step.usage, step.has_ended = step.usage, None, True
        if usage and "_purse" in vars(self) and step.path in self._purse.reports.tools:
            usage.setdefault("tokens", 0)  # Programs sum the tokens of all steps of an agent that have a usage.
        return {name: min(amount, USAGE_MAX) for name, amount in usage.items()} if usage else {}

    def _adopt_usage(self, step: Scope) -> None:
        """Count what a step has used that is not recorded."""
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

    def _prepare(self) -> None:
        """Called before the function, if it needs a run. It blocks."""

    def _has_cancel_after(self, errors: list[BaseException]) -> bool:
        """Whether its function has learnt that it was cancelled, and these are recorded failures from before that."""
        if not (run := self.__dict__.get("_run")) or not (cancel := run.records.by_key.get(CANCEL)):
            return False
        return all(id(error) in run.raised and run.raised[id(error)][1]["order"] < cancel["order"] for error in errors)

    def _causes(self, error: BaseException) -> dict[str, Any]:
        """Return what the report of a failure says about recorded steps."""
        return {}

    def _end(self, error: BaseException | None) -> None:
        """Called when the function has ended. If its task waits, raise `Suspended`, or why it could not wait."""


class Task(Steps, Held[Body]):
    """A task, as a worker gets it. `Task[Review]` makes its body a `Review`."""

    def __init__(
        self, client: Client | AsyncClient, queue: str, claimed: ClaimTask, terms: Terms | None = None
    ) -> None:
        super().__init__(client, claimed.task, claimed.fence, claimed.body, claimed.attempt)
        self._is_redacted = hasattr(claimed, "body_redacted")
        self.queue = queue
        """The queue."""
        self._claimed, self._questions = claimed, Questions(claimed)
        self._terms = terms = terms or Terms()
        self._needs_run = bool(claimed.steps or terms.cancel_grace)
        self._is_limited = bool(claimed.limited)
        self._failure: BaseException | None = None
        """The error that has ended its run, and that the function could not catch."""
        self.note: Any = self._questions.note
        """The newest progress note, also of earlier attempts."""
        self.trace: str | None = claimed.trace
        """The W3C traceparent that the task was pushed with."""

    _run: Lazy[Run] = Lazy(ThreadedRun)
    _transcript: Lazy[Transcript] = Lazy(Transcript)

    def _own_client(self) -> Client:
        client = super()._own_client().with_options(traceparent=self.trace, parent=self.id)
        if self.tracestate or self.baggage:
            client._set_trace(self._origin())
        return client

    def _origin(self) -> _trace.Headers:
        return _trace.headers(self.trace, self.tracestate, self.baggage)

    tracestate: Lazy[str | None] = Lazy(lambda task: task._claimed.tracestate)
    """The W3C tracestate that the task was pushed with."""
    baggage: Lazy[str | None] = Lazy(lambda task: task._claimed.baggage)
    """The W3C baggage that the task was pushed with."""
    caller: Lazy[str | None] = Lazy(lambda task: task._claimed.caller)
    """The principal that has called the task over A2A."""
    conversation: Lazy[str | None] = Lazy(lambda task: task._claimed.conversation)
    """The key of its conversation over A2A. Unlike `contextId`, it is never the same for two callers."""
    metadata: Lazy[Mapping[str, Any]] = Lazy(lambda task: metadata_of(task._claimed.body))
    """The `metadata` of its request over A2A; empty if there is none. The caller chooses it."""

    @property
    def exclusive(self) -> str | None:
        """The exclusive key that the task was pushed with, such as that of its conversation."""
        return self._claimed.exclusive

    @property
    def text(self) -> str:
        """The text of the message, if the task came over A2A; the body itself, if that is a text."""
        return text_of(self._claimed.body)

    @property
    def answers(self) -> dict[str, Any]:
        """The answers of people to the questions of this task: the newest one for each text."""
        self._questions.are_read = True
        return self._questions.answers

    def progress(self, note: Any) -> None:
        """Store a note about the progress. People see it in `synod top`, and a later attempt in `task.note`."""
        self._go_on()
        with self._report() as usage:
            reply = self._client.queue.progress(self.id, self.fence, self._stored(note), usage=usage)
        self.note = note
        self._heard(reply.stop)

    def reject(self, reason: str) -> NoReturn:
        """End the function, also from inside of a step. The task is dead at once, and its caller reads the reason.

        Over A2A its state is `rejected`. The reason is cut to 1,000 bytes.
        """
        self._run.check()
        self._run.abort(RejectedError(str(reason).encode(errors="replace")[:REASON_MAX].decode(errors="ignore")))
        self._run.check()
        raise Suspended

    def call_agent(
        self, url: str, message: Any, *, token: str | None = None, headers: Mapping[str, str] | None = None,
        name: str = "a2a", context: str | None = None, metadata: Mapping[str, Any] | None = None,
    ) -> Any:  # fmt: skip
        """Call an outside agent over A2A as steps, and return its result. A later run attaches to the same remote task.

        A question of the agent goes to the caller of this task, or to a person. Raises `AgentError`.

        Args:
            url: The address of the agent, or of its card.
            message: A text, `{"parts": […]}`, or other JSON as data. The result has the same form.
            token: The agent's bearer token. Like `headers`, it is sent only to the origin of `url`.
            headers: Other credentials.
            name: The beginning of the names of its steps. Parallel calls need different ones.
            context: The `contextId`; `""` for none. By default, all tasks of a `conversation` share one for each name.
            metadata: The `metadata` of the request.
        """
        from .._a2a.call import Call
        from .._a2a.remote import Remote

        return finish(Call(self, Remote(url, token, headers, metadata), name, context).run(message))

    def _space_id(self, *, is_old: bool) -> str:
        """Return what stands for the space in the keys of steps."""
        known: dict[bool, str] = vars(self._agent).setdefault("_space_ids", {})
        if is_old not in known:
            try:
                known[is_old] = self._client.space.show().id if is_old else self._client.space.me().space_id or ""
            except Refusal:  # The token may be limited to queues.
                if not is_old:
                    raise
                known[is_old] = self._client.space_name
        return known[is_old]

    def _prepare(self) -> None:
        self._run.check()

    def _causes(self, error: BaseException) -> dict[str, Any]:
        if "_run" not in self.__dict__:
            return {}
        causes = [record["order"] for record in self._run.causes(error)]
        fields: dict[str, Any] = {"causes": causes}
        if self._run.keeps_reply(error) or self._run.keeps_timeout(error):
            fields["fatal"] = True
        elif (reply := self._run.bad_reply(error)) is not None:
            fields.update(discard=[reply], **({} if self._run.asks_again(error) else {"fatal": True}))
        elif unhandled := self._run.replay.root.unhandled.intersection(causes):
            fields["discard"] = sorted(unhandled)[:DISCARDS_MAX]  # The calls of a parallel agent are no reaction.
        return fields

    def _has_tries(self, error: BaseException) -> bool:
        """Whether the step that has raised an error may be tried again."""
        if "_run" not in self.__dict__:
            return True
        if self._run.has_acted_on(error):
            return False
        return not any(record.get("last") for record in self._run.causes(error))

    def _end(self, error: BaseException | None) -> None:
        if "_run" not in self.__dict__:
            return
        if error is None and self._is_halted and not self._failure:
            log.warning("task %s: the function went on past a question or wait; do not catch BaseException", self.id)
        self._run.end(error)
        if self._is_halted:
            raise self._failure or Suspended from None

    def _stored(self, note: Any) -> Any:
        return self._questions.stored(note)

    def _with_answers(self, fields: dict[str, Any]) -> dict[str, Any]:
        fields = dict(fields)
        is_bytes = "note_base64" in fields
        self.note = base64.b64decode(fields.pop("note_base64")) if is_bytes else fields.get("note")
        return encoded({**fields, "note": self._stored(self.note)})

    @contextmanager
    def _put_aside(self) -> Iterator[Transaction]:
        """Begin a transaction that releases the task. That command takes no usage, so a note takes it."""
        with self._report() as usage, self._client.txn() as txn:
            self._note_usage(txn, usage)
            yield txn

    def _note_usage(self, txn: Transaction, usage: Any) -> None:
        stored = self._stored(self.note)
        if usage or stored is not self.note:
            txn.queue.progress(self.id, self.fence, stored, usage=usage)


class Job(Held[Body]):
    """A job of a pipeline, as a worker gets it."""

    _kind = "job"

    def __init__(self, client: Client | AsyncClient, pipeline: str, taken: TakeJob) -> None:
        body = [one.body for one in taken.inputs] if taken.several else taken.body
        super().__init__(client, taken.job, taken.fence, body, taken.attempt)
        self._is_redacted = any(hasattr(one, "body_redacted") for one in (taken, *(taken.inputs or ())))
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
    """A task for a coroutine.

    All methods but `used`, `emit`, `restart` and `reject` are awaited, also those of `client`.
    """

    _run: Lazy[Run] = Lazy(OrderedRun)

    @property
    def client(self) -> AsyncClient:  # type: ignore[override]
        """A client for the work on this task. See `Task.client`."""
        return self._either or self._async_client

    async def progress(self, note: Any) -> None:  # type: ignore[override]
        """Store a note about the progress."""
        self._go_on()
        await asyncio.shield(self._progress(note))  # It goes on after a cancellation, so that usage is counted once.

    async def _progress(self, note: Any) -> None:
        with self._report() as usage:
            reply = await Native(self._client).queue.progress(self.id, self.fence, self._stored(note), usage=usage)
        self.note = note
        self._heard(reply.stop)

    async def call_agent(
        self, url: str, message: Any, *, token: str | None = None, headers: Mapping[str, str] | None = None,
        name: str = "a2a", context: str | None = None, metadata: Mapping[str, Any] | None = None,
    ) -> Any:  # fmt: skip
        """Call an outside agent over A2A as steps, and return its result. See `Task.call_agent`."""
        from .._a2a.call import AsyncCall
        from .._a2a.remote import Remote

        return await AsyncCall(self, Remote(url, token, headers, metadata), name, context).run(message)


class AsyncJob(Job[Body]):
    """A job for a coroutine: the methods of `client` are awaited."""

    @property
    def client(self) -> AsyncClient:  # type: ignore[override]
        """A client for this work."""
        return self._either or self._async_client

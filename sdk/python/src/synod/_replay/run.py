"""One run of a task's function: what it reads from the node and writes to it, and how it ends.

`machine` has the rules. `threads` and `coroutines` drive it for the two kinds of functions, and `calls` uses either.
A task makes its run when it has records or makes its first call, so plain tasks do not pay for it.
"""

from __future__ import annotations

import functools
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from types import FrameType
from typing import TYPE_CHECKING, Any, NoReturn, TypeVar

from .._client.repeats import steps_from
from .._errors import OutageError, Refusal, StreamError, SynodError, is_final
from .._record import encoded
from .._transport.http import log
from .._transport.io import Blocking
from .._transport.lease import LeaseLostError
from .._values.json import encode
from .._values.providers import chain, is_bad_reply, verdict
from .._values.reason import members
from ..verbs.errors import StaleError
from . import cleanups, questions
from .between import Between
from .dropped import Dropped
from .keys import Block, Keys, timeout_of
from .machine import Need, Phase, Replay
from .output import Output
from .records import CANCEL, Records
from .results import BODY_MAX, advice, from_blob, in_blob
from .steps import (
    LOST_ANSWER,
    NAME_MAX,
    Call,
    Fields,
    Key,
    Scope,
    StepError,
    Suspended,
    TaskCancelled,
    current,
    shortened,
)
from .turns import Turns

if TYPE_CHECKING:
    from .._worker.task import Task

T = TypeVar("T")

PAGE = 1_000
"""Steps in one request, and the most causes of a failure."""
WARNINGS_MAX = 5
BAD_REPLY = "(bad reply)"
REPLIES_MAX = 3
"""Steps with this name count the replies that a framework could not use. After this many, the task is dead."""
REPLY_STAYS = "the unusable reply of a model stays, because a step followed it; to begin again, retry with `--from`"
TIMEOUT_STAYS = (
    "the timeout of a wait stays; retry with `--from`, from that wait or from the earliest step that was undone"
)
REFUSALS_MAX = 100_000
"""A function that has caught the cancel this often would never end."""
STILL = 0.05
"""How long a function with branches must make no call before its task is given back, in seconds."""


def is_cancel(error: BaseException) -> bool:
    """A provider's client reports each exception of its HTTP library as a failed connection."""
    errors = chain(error) if isinstance(verdict(error), OutageError) else [error]
    return any(isinstance(one, TaskCancelled) for one in errors)


@dataclass
class Request:
    """A `suspend` or a release, with its reply and the records of the waits that it has ended."""

    need: Need
    waits: list[Fields]
    since: int
    reply: Fields = field(default_factory=dict)
    records: list[Fields] = field(default_factory=list)


class Run:
    """What the two drivers share. Making it reads the records, and blocks."""

    is_ordered = False
    marks_steps = False
    """Whether the process has an adapter, whose steps a replay must tell from those of the program."""
    rule = "code between calls must be deterministic, changed code needs `task.version`"

    def __init__(self, task: Task[Any]) -> None:
        self.task, claimed = task, task._claimed
        earlier, about = self.read() if claimed.steps else ([], {})
        self._earlier_warnings: list[str] = about.get("warnings", [])
        self.records = Records(earlier)
        self.resumed_at = self.records.highest
        self.broken_at = self.resumed_at if claimed.attempt > 1 else None
        """The newest outcome of earlier runs, if the last one may have ended inside of a step."""
        if claimed.attempt > 1:
            self.records.expect_last_version()
        self.replay = Replay(task, self.records, is_ordered=self.is_ordered)
        self.between = Between(self.replay)
        self.output = Output(self._emit, claimed.emitted or 0)
        self.lock = threading.RLock()
        """Guards the machine against threads."""
        self.changed = threading.Condition(self.lock)
        self.is_checked = True
        """Whether a skipped record stops the run."""
        self.has_branches = False
        self.raised: dict[int, tuple[BaseException, Fields]] = {}
        """The recorded failures that the program has got, by the identity of their exceptions."""
        self.bad_replies: dict[int, tuple[BaseException, int]] = {}
        """The same for errors over a model's reply, with its number; 0 if a tool has acted on it."""
        self.expired: dict[int, BaseException] = {}
        """The timeouts of signals and questions."""
        self.troubles: set[Scope | tuple[Scope]] = set()
        """The scopes whose newest call of a model, or a node of whose graph, has failed; in a tuple, a tool."""
        self.paid_in: set[str] = set()
        """The paths of the scopes in which a step that is named by its input has found no record."""
        self.failed_requests: dict[Key, tuple[int, Fields]] = {}
        """How often each recorded request to a model has failed in this run, the newest last."""
        self.turns: dict[str, Turns] = {}
        """By the path of the scope."""
        self.newest_order = 0
        """The number of the newest outcome that the machine does not deliver."""
        self.unordered_at = 0.0
        """When such a call has last ended."""
        self.acted_on = 0
        """The number of the newest outcome that a `task.step` has followed."""
        self._takes_cancel = False
        self._unshielded: list[Key] = []
        """The calls that the program has made after it got its cancel, and that no shield covers."""
        self.dropped = Dropped(self)
        self._on_threads: dict[Future[Any], Call | None] = {}
        self.last_words: list[Fields] = []
        """Commands to send when the function has ended."""
        self.pause = 0.0
        """How long to wait before that, in seconds."""
        self._warnings: set[str] = set()
        self._sending = threading.Lock()
        """Held while a request may give the task back."""
        task._questions.add_steps(earlier)
        if claimed.cancelling:
            self.replay.enter(Phase.CANCELLING)
        self._grace_ms = about.get("cancel_grace_ms")
        if task._terms.cancel_grace:
            self.ask_for_grace(task._terms.cancel_grace)

    def ask_for_grace(self, seconds: float) -> None:
        """Let a cancel reach the function, and block."""
        task = self.task
        if self._grace_ms != (ms := max(round(seconds * 1000), 1)):
            task._client.queue.annotate(task.id, task.fence, cancel_grace_ms=ms, renews=True)

    # What a driver provides.

    def _count(self, scope: Scope, kind: str, name: str, input: int | None) -> Call:
        raise NotImplementedError

    async def outcome(self, call: Call) -> Fields:
        """Open a call, carry it out if it is new, and return its record when its turn has come."""
        raise NotImplementedError

    async def apply(self, scope: Scope, function: Callable[[], Any], timeout: float | None, tries: int) -> Any:
        """Call the function of a step. A thread cannot be stopped, so it gets the time of all tries that are left."""
        raise NotImplementedError

    async def write(self, send: Callable[[], Any]) -> Any:
        """Await a function that numbers an outcome, and gives it to the machine."""
        raise NotImplementedError

    async def send_step(self, fields: str) -> Fields:
        raise NotImplementedError

    async def blocking(self, function: Callable[[], T]) -> T:
        raise NotImplementedError

    def io(self) -> Blocking:
        raise NotImplementedError

    def aside(self, call: Callable[[], Any]) -> None:
        """Make a call that the program does not await, from any thread."""
        raise NotImplementedError

    def drop(self, calls: Sequence[Call]) -> None:
        """Interrupt the code that awaits these withdrawn calls."""
        raise NotImplementedError

    def is_awaited(self, call: Call) -> bool:
        """Whether the program still waits for an open call."""
        return True

    def frames(self) -> Iterator[FrameType]:
        """Give the frames of the code that waits."""
        raise NotImplementedError

    def stir(self) -> None:
        """Look at the machine again, from any thread."""
        raise NotImplementedError

    # Calls.

    @functools.cached_property
    def keys(self) -> Keys:
        return Keys(self.replay)

    @property
    def scope(self) -> Scope:
        step = current.get()
        return step if step and step.task is self.task else self.replay.root

    def call(self, kind: str, name: str, input: int | None = None) -> Call:
        """Count a call."""
        if not isinstance(name, str) or not 0 < len(name.encode()) <= NAME_MAX:
            raise StepError(f"the name of a {kind} is a text of 1 to {NAME_MAX} bytes, not {name!r:.60}")
        with self.lock:
            call = self._count(self.scope, kind, name, input)
        call.input = input
        return call

    @contextmanager
    def running_agent(self) -> Iterator[None]:
        """Count an agent that runs in no other."""
        with self.changed:
            self.replay.agents += 1
        try:
            yield
        finally:
            with self.changed:
                self.replay.agents -= 1

    @property
    def stays(self) -> bool:
        """Whether the task waits for a budget in its worker, because paid calls have no record."""
        return "_purse" in vars(self.task) and self.task._purse.stays

    def may_begin(self, call: Call | None = None) -> bool:
        if (self.task.stop and not self.stays) or self.task._is_stopping:
            self.replay.enter(Phase.STOPPING)
        return self.replay.allows(call)

    @property
    def is_over(self) -> bool:
        return self.replay.is_over or self.task.lost

    def check(self) -> None:
        """Raise an exception if the function must not go on."""
        if self.replay.is_over or self.task.lost:
            scope = self.task._step()
            while scope and scope.call:
                scope.is_cut_off, scope = True, scope.call.scope
            if self.task.lost and not self.task._is_halted:
                raise LeaseLostError(self.task._interrupt.why)
            self._halt()

    def _halt(self) -> NoReturn:
        raise Suspended(f"task {self.task.id} waits")

    def abort(self, error: BaseException | None) -> None:
        """End the run in a way that the function cannot catch: with an error, or else with `last_words`."""
        task = self.task
        if isinstance(error, StaleError):
            task.lost, task._interrupt.why = True, error.detail
        if not task._is_halted:
            task._is_halted, task._failure = True, error
            task._final = error if error and is_final(error) and not isinstance(error, OutageError) else None
        self.replay.enter(Phase.CLOSED)
        self.stir()

    def stop(self, text: str) -> None:
        """End the task, because the contract cannot be kept."""
        self.abort(StepError(text))

    def note_unshielded(self, call: Call) -> None:
        """Take a call that breaks rule 8. The task is dead once its shielded steps have run."""
        self._unshielded.append(call.key)
        for step in steps_from(call.scope):
            step.is_unrecorded = step.is_refused = True
        if len(self._unshielded) >= REFUSALS_MAX:
            self._stop_unshielded()
            self.check()

    def _stop_unshielded(self) -> None:
        _, kind, name, _ = self._unshielded[0]
        self.stop(
            f"the {kind} `{name:.60}` is called after the cancel, and is not shielded (rule 8); let `TaskCancelled` "
            "pass, and compensate with `task.saga` or `shielded`; then a retry of the task goes on"
        )

    def _note(self, text: str) -> None:
        if text not in self._warnings and len(self._warnings) < WARNINGS_MAX:
            self._warnings.add(text)
            log.warning("task %s: %s", self.task.id, text)
            self.last_words.insert(0, self.command("annotate", warning=shortened(text, 1_000)))

    def note_now(self, text: str) -> None:
        """Store a warning that no replay would give again, and block."""
        self._note(text)
        with suppress(SynodError):
            self.task._client.queue.annotate(self.task.id, self.task.fence, warning=text)

    def depart(self, what: str, record: Fields, caution: str = "") -> None:
        """Stop a run that does not follow its records."""
        if self.records.versions:
            self.pass_on(f"{what}; {self.rule}")
        self.stop(
            f"{what} (rule 6); {self.rule}; correct the code and retry the task; or accept its records with "
            f"`synod queue retry {self.task.id} --force`; or {advice(self.task.id, record)}{caution}"
        )

    def pass_on(self, why: str) -> None:
        """End the run as in an outage. During a deployment, another worker has the code for this task."""
        self.abort(OutageError(f"{why}; it waits for a worker with other code"))

    @contextmanager
    def busy(self) -> Iterator[None]:
        """Keep the task in its worker while a block awaits something other than a call."""
        self.replay.unordered.add(call := Call(Key("", "step", "(busy)", 1), self.replay.root, 0))
        try:
            yield
        finally:
            self.replay.unordered.discard(call)
            self.unordered_at = time.monotonic()
            self.stir()

    def take_cancel(self) -> None:
        """End the run, so that the next one has the cancel among its records."""
        self._takes_cancel |= not self.is_over
        if self._takes_cancel:
            self.abort(None)

    def report_skipped(self, call: Call | None, record: Fields) -> None:
        where = f"called `{call.key.name:.60}`" if call else "returned"
        what = f"the function has {where} without the recorded {record['kind']} `{record['name']}`"
        if self.is_checked:
            self.depart(what, record, "; if it is a compensation, begin at the earliest step that it has undone")

    def causes(self, error: BaseException) -> list[Fields]:
        """Return the recorded failures that an exception passes on. The search stops at each of them.

        An exception that is only the context of another one has been handled, perhaps by a fallback.
        """
        found, errors, known = [], [error], {id(error)}
        for one in errors:
            if id(one) in self.raised:
                found.append(self.raised[id(one)][1])
                continue
            grouped = getattr(one, "exceptions", ()) if members(one) != [one] else ()
            for other in (*grouped, one.__cause__):
                if other is not None and id(other) not in known:
                    known.add(id(other))
                    errors.append(other)
        # A client makes its own error from a status.
        if not found and self.failed_requests and (verdict(error) or isinstance(error, StreamError)):
            return [record for _, record in list(self.failed_requests.values())[-1:]]
        return found[:PAGE]

    def has_acted_on(self, error: BaseException) -> bool:
        """Whether a step has followed one of the failures that an exception passes on."""
        orders = {record["order"] for record in self.causes(error)}
        for _, record in reversed(self.raised.copy().values()):
            orders.update(record.get("causes", ()) if record["order"] in orders else ())
        return any(order <= self.acted_on for order in orders)

    def blame(self, reply: int | None, error: BaseException) -> None:
        """Note that an exception is about this reply, if it is about any."""
        if reply is not None and is_bad_reply(error):
            self.bad_replies.setdefault(id(error), (error, reply))

    def bad_reply(self, error: BaseException) -> int | None:
        """Return the number of the reply that has caused an exception."""
        return next((self.bad_replies[id(one)][1] for one in chain(error) if id(one) in self.bad_replies), None)

    def keeps_reply(self, error: BaseException) -> bool:
        """Whether that reply stays, because a step has followed it: the program may have compensated."""
        return 0 < (self.bad_reply(error) or 0) <= self.acted_on

    def keeps_timeout(self, error: BaseException) -> bool:
        """Whether an exception passes on the timeout of a wait, which each further attempt would get too."""
        holds = filter(None, (self.keys.timeouts.get(id(one)) for one in chain(error)))
        is_followed = any(hold["order"] <= self.acted_on for _, hold in holds)  # Otherwise it waits again.
        return is_followed or any(id(one) in self.expired for one in chain(error))

    def _bad_count(self) -> int:
        return 1 + sum(key.name == BAD_REPLY for key in list(self.records.by_key))

    def asks_again(self, error: BaseException) -> bool:
        """Whether the next attempt would call a model again, in place of the reply that has caused an exception."""
        return bool(self.bad_reply(error) and self._bad_count() % REPLIES_MAX) and not self.keeps_reply(error)

    # Requests.

    def command(self, verb: str, **fields: Any) -> Fields:
        return {f"queue.{verb}": {"task": self.task.id, "fence": self.task.fence, **fields}}

    def read(self, **only: Any) -> tuple[list[Fields], Fields]:
        """Return records, and the last page."""
        client, fields = self.task._client, {"task": self.task.id, "limit": PAGE, "all": True, **only}
        records: list[Fields] = []
        while True:
            page = client._send("queue/steps", fields)
            records += (from_blob(client, record) for record in page.get("steps", ()))
            if page.get("next") is None:
                return records, page
            fields["after"] = page["next"]

    def heard(self, reply: Fields) -> None:
        if stop := reply.get("stop"):
            self.task._heard(stop)
            self.may_begin()
        if reply.get("cancelling"):
            self.replay.enter(Phase.CANCELLING)

    def explained(self, refusal: Refusal, what: str) -> Exception:
        if isinstance(refusal, StaleError):
            self.task.lost, self.task._interrupt.why = True, refusal.detail
            self.stir()
            return LeaseLostError(refusal.detail)
        return StepError(f"cannot {what}: {refusal}") if is_final(refusal) else refusal

    def _tell(self, verb: str, what: str, **fields: Any) -> Fields:
        try:
            reply = self.task._client._send(f"queue/{verb}", {"task": self.task.id, "fence": self.task.fence, **fields})
        except Refusal as refusal:
            raise self.explained(refusal, what) from None
        self.heard(reply)
        return reply

    def _emit(self, chunks: list[Fields]) -> None:
        self._tell("emit", "emit output", chunks=chunks)

    def send_usage(self) -> None:
        """Send what was used outside of steps, and block."""
        self.between.is_unsent = False
        task = self.task
        with suppress(SynodError):  # The next report has it.
            with task._report() as usage:
                if usage:
                    self._tell("progress", "report usage", **encoded({"note": task._stored(task.note)}), usage=usage)
            if task._is_limited and (mark := self.between.mark()):
                self._tell("step", "report usage", **mark)

    def store(self, key: Key, result: Any, digest: str | None = None) -> None:
        """Record JSON that no call waits for, and block."""
        if not self.replay.is_over:
            self.record(key, {"result": result, "seen": 0, **({"digest": digest} if digest else {})})

    def record(self, key: Key, outcome: Fields) -> Fields | None:
        """Record a step that the machine does not deliver, and block. Return its record, unless the task is gone."""
        fields, result = {"name": key.name, "occurrence": key.occurrence, **outcome}, outcome["result"]
        if key.inside:
            fields["inside"] = key.inside
        is_large = len(result if isinstance(result, bytes) else encode(result).encode()) > BODY_MAX
        sent = in_blob(self.task._client, fields) if is_large else encoded(dict(fields))
        with self._sending:
            if self.replay.phase is Phase.GONE:
                return None
            order = self.newest_order = self._tell("step", f"record step `{key.name}`", **sent)["order"]
        record = {**fields, "kind": "step", "state": "failed" if "failed" in fields else "done", "order": order}
        if "failed" not in fields:
            self.records.by_key[key] = record
        return record

    def request(self, need: Need) -> Request | None:
        """Prepare the request for a need, unless the open waits end the run."""
        questions.check_unused(self)
        for call in self.replay.running if need is not Need.WATCH else ():
            if call.inner and call.inner.usage:  # A step around a wait may never be recorded.
                self.task._count(call.inner.usage)
                call.inner.usage = None
        if need is not Need.WATCH and (mark := self.between.mark()):
            self.last_words.append(self.command("step", **mark))
        return None if self.is_over else Request(need, self.replay.terms(), self.records.highest)

    def check_waits(self) -> None:
        """Report what does not last while the task is given back."""
        if (text := cleanups.warning(self.task, self.frames())) and text not in self._earlier_warnings:
            self._note(text)
        for call in self.replay.waits:
            if call.locks:
                self.stop(
                    f"the lock on `{call.locks[0]}` is released while the task waits for `{call.key.name:.60}`, "
                    "but what was read under it is replayed; use `task.hold`"
                )

    def send(self, request: Request) -> None:
        """Send a request, and block. An error ends the run, because the function must not catch it and go on."""
        stays = request.need is Need.WATCH
        suspend = self.command("suspend", waits=request.waits, ordered=True, stay=stays)
        rest = [self.command("annotate", rests=True)] if self.task._terms.cancel_grace else []
        try:
            with self._sending:
                self.output.flush()
                request.reply = self._send_with_usage(
                    [*rest, self.command("release")] if request.need is Need.RELEASE else [suspend]
                )
                if request.reply["state"] != "leased":
                    self.task._is_halted, self.task._is_parked = True, request.reply["state"] == "parked"
                    self.replay.enter(Phase.GONE)
            if request.reply.get("over"):
                request.records, _ = self.read(after=request.reply.get("after", 0), since=request.since)
        except Exception as error:
            self.abort(error)

    def answered(self, request: Request) -> None:
        self.heard(request.reply)
        if request.records:
            self.replay.learn(request.records)

    def _send_with_usage(self, commands: list[Fields]) -> Fields:
        task, (words, self.last_words) = self.task, (self.last_words, [])
        if commands:  # A branch has ended the run meanwhile. Its release would fail this request, and be lost with it.
            self.last_words += [one for one in words if "queue.release" in one]
            words = [one for one in words if "queue.release" not in one]
        with task._report() as usage:
            task._note_usage(txn := task._client.txn(), usage)
            reply: Fields = task._client._send("txn", {"commands": [*txn._commands, *words, *commands]})["replies"][-1]
        return reply

    # The end.

    def note_thread(self, scope: Scope, future: Future[T]) -> Future[T]:
        """Count the function of a step as running until it returns, also after a timeout or a cancel."""
        self._on_threads[future] = scope.call
        future.add_done_callback(self._on_threads.pop)
        return future

    def late_steps(self, block: Block | None = None) -> list[Call]:
        """Return the steps whose threads outlast them or their block: in this block, or else under any key."""
        calls = {*filter(None, self._on_threads.copy().values())} - self.keys.outlasting
        ended = calls - self.replay.running
        if block:
            return list(ended.intersection(block.at_work))
        late = set(ended if self.task.exclusive else ())
        for one in self.keys.blocks.copy().values():
            late |= (calls if one.is_running or one.is_given_up else ended).intersection(one.at_work)
        return list(late)

    @property
    def is_at_work(self) -> bool:
        return bool(self._on_threads or self.replay.running)

    def keep_usage(self) -> None:
        """Give the usage of running steps to the task, because they will not be recorded."""
        for call in self.replay.running.copy():
            if call.inner:
                self.task._adopt_usage(call.inner)

    def close(self, error: BaseException | None) -> None:
        """Let nothing more begin, because the function has ended."""
        if self._unshielded and not self.is_over and (error is None or any(map(is_cancel, members(error)))):
            self._stop_unshielded()
        elif not self.is_over and error is not None:
            for _, hold in filter(None, (self.keys.timeouts.get(id(one)) for one in chain(error))):
                self.last_words.append(self.command("step", name=timeout_of(hold).name, seen=0))
            if self.keeps_timeout(error):
                self._note(TIMEOUT_STAYS)
            if self.bad_reply(error):
                self.last_words.append(self.command("step", name=BAD_REPLY, occurrence=self._bad_count(), seen=0))
            if self.keeps_reply(error):
                self._note(REPLY_STAYS)
        elif not self.is_over:
            self.dropped.check_end()
            questions.check_last(self)
            if skipped := self.replay.expected(""):
                self.report_skipped(None, skipped)
            self.note_doubts()
        self.replay.enter(Phase.CLOSED)

    def note_doubts(self) -> None:
        """Name the effects that a function which returns or restarts may not know of."""
        if doubted := self.records.doubted(record for _, record in self.raised.copy().values()):
            more = f", and so may {len(doubted) - 1} more" if doubted[1:] else ""
            self._note(LOST_ANSWER.format(doubted[0]["name"]).replace("; check", f"{more}; check"))

    def end(self, error: BaseException | None) -> None:
        """Send the rest of the output, and the last commands."""
        self.keep_usage()
        for path in self.paid_in if error is None or self.task._is_halted else ():
            if unused := self.records.unclaimed(path, lambda one: one["state"] == "done" and one["kind"] == "step"):
                self._note(
                    f"calls were made again, although `{unused['name']}` is recorded; their input has changed: "
                    "decorate all tools with `synod.step`, and take the time of a prompt from `task.now`"
                )
        holds = self.replay.phase is not Phase.GONE and not self.task.lost
        self.replay.enter(Phase.GONE)
        if holds:
            with suppress(LeaseLostError if error is None else Exception):
                self.output.flush()
            with suppress(StaleError):
                if self._takes_cancel:
                    self._leave_for_cancel()
                elif self.last_words:
                    time.sleep(self.pause)
                    self._send_with_usage([])

    def _leave_for_cancel(self) -> None:
        """Give the task back. The node takes it by itself if children have to end first."""
        suspend = self.command("suspend", waits=[{"cancel": True}], ordered=True)
        if CANCEL in self.records.by_key or self._send_with_usage([suspend])["state"] == "leased":
            self._send_with_usage([self.command("release")])

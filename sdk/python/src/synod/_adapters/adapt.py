"""What the adapters for agent frameworks share: steps and questions for a coroutine, in any kind of worker.

Frameworks repeat a failed call by themselves, or fall back to another model. So a failed call gives its occurrence
back, and a replay gets the result of the call that succeeded without making the failed one again.

The call of a tool encloses the steps of its sub-agents, with numbers of their own. That of a model encloses none.

Middleware and tools catch all errors. So once a run has had the cancel, each of its calls raises it, and its end too.
If a compensation in it has failed, its end raises that error instead, so that the next attempt goes on with it.
"""

from __future__ import annotations

import asyncio
import contextvars
import hashlib
import heapq
import json
import threading
from collections import Counter, defaultdict
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Sequence
from concurrent.futures import Future
from contextlib import asynccontextmanager, contextmanager, nullcontext, suppress
from dataclasses import dataclass, field
from typing import Any, TypeVar

from .._errors import FatalError
from .._meter.purse import UsedUp
from .._replay import calls, nodes, repeats, results, timeouts
from .._replay.machine import Phase
from .._replay.records import CANCEL, RUN
from .._replay.run import Run
from .._replay.steps import BETWEEN_TRIES, NAME_MAX, Call, Key, Options, Scope, StepError, TaskCancelled, running
from .._replay.steps import shortened as shortened
from .._replay.threads import on_new_thread
from .._transport.io import finish
from .._values import providers
from .._worker.task import AsyncTask, Task
from . import metering
from .runs import Runs, Start
from .telling import ModelCall, ToolCall

T = TypeVar("T")

ADAPTED = Options(is_adapted=True)
Run.marks_steps = True
DETAILS_MAX = 200_000
"""The longest arguments that an approval has as its details, in characters."""


@dataclass
class AgentRun:
    """One run of an agent, with its handoffs."""

    name: str
    """The beginning of the names of its steps."""
    emits: bool
    scope: Scope | None = None
    speaker: str | None = None
    """The agent that makes its calls now, unless each call names its own."""
    mark: str | None = None
    """The digest for its first record."""
    called: set[str] = field(default_factory=set)
    """The ids of the tool calls that have become steps, where an adapter needs them."""
    reply: int | None = None
    """The number of its newest reply; 0 once a tool has acted on it, and `None` while a model is called."""
    seen: int | None = None
    """The newest outcome before the outermost run; `None` inside of a shielded step."""
    has_had_cancel: bool = False
    failed_undo: Exception | None = None
    """The failure of a call after the cancel, which has left one of its tools or nodes."""
    unfinished: set[Call] = field(default_factory=set)
    """The calls of the outermost run, and of all in it, that have not returned."""


_agent: contextvars.ContextVar[AgentRun | None] = contextvars.ContextVar("synod_agent", default=None)
_is_in_model = contextvars.ContextVar("synod_model", default=False)


def running_task() -> Task[Any] | None:
    """Return the task of the running function, if there is one."""
    held = running.get()
    return held if isinstance(held, Task) else None


def recording_task() -> Task[Any] | None:
    """Return the running task, unless a model is being called: what happens there is part of its step."""
    return None if _is_in_model.get() else running_task()


def required_task(caller: str) -> Task[Any]:
    """Return the running task for a function that cannot work without steps."""
    if task := recording_task():
        return task
    raise StepError(f"`{caller}` needs a task; call it in the function of a worker")


def digest(text: str) -> str:
    """Return a short digest."""
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:16]


def text_of(value: Any) -> str:
    """Return the same text in each process: without addresses of objects, and without ids of messages."""

    def plain(other: Any) -> Any:
        if hasattr(other, "model_dump") and not isinstance(other, type):
            return other.model_dump(exclude={"id"} if hasattr(other, "content") else None)
        if isinstance(other, (set, frozenset)):
            return sorted(map(text_of, other))
        return shown if " at 0x" not in (shown := repr(other)) else type(other).__name__

    try:
        return json.dumps(value, default=plain)
    except (TypeError, ValueError):
        return repr(value)


class Numbers:
    """Numbers the calls with each name in each scope, during one run of a task's function."""

    def __init__(self) -> None:
        self._last: Counter[tuple[Scope, str]] = Counter()
        self._free: defaultdict[tuple[Scope, str], list[int]] = defaultdict(list)

    def take(self, scope: Scope, name: str) -> int:
        if free := self._free.get((scope, name)):
            return heapq.heappop(free)
        self._last[scope, name] += 1
        return self._last[scope, name]

    def next(self, scope: Scope, name: str) -> int:
        return min(self._free.get((scope, name)) or [self._last[scope, name] + 1])

    def give_back(self, call: Call) -> None:
        heapq.heappush(self._free[call.scope, call.key.name], call.key.occurrence)


def _numbers(task: Task[Any]) -> Numbers:
    task._run.replay.is_adapted = True
    numbers: Numbers = vars(task).get("_numbers") or vars(task).setdefault("_numbers", Numbers())
    return numbers


def _runs(task: Task[Any]) -> Runs:
    task._run.replay.is_adapted = True
    runs: Runs = vars(task).get("_runs") or vars(task).setdefault("_runs", Runs(task._run))
    return runs


def current_agent() -> AgentRun | None:
    """Return the innermost run of an agent."""
    return _agent.get()


def emits() -> bool:
    """Whether the text of models becomes output."""
    return bool((agent := _agent.get()) and agent.emits)


def emit(text: str) -> None:
    """Append the text of a model to the output, if that is wanted."""
    if text and emits() and (task := running_task()):
        task.emit(text)


@contextmanager
def agent_run(task: Task[Any], name: str, wants_output: bool | None, given: Any) -> Iterator[AgentRun]:
    """Begin a run with this input.

    One in a tool emits if its supervisor does, but a guardrail or a summariser does not.
    """
    metering.turn_on(task)
    scope, outer = task._run.scope, _agent.get()
    start = given if isinstance(given, Start) else _runs(task).start(name, given)
    count = _runs(task).take(start, name)
    scope.unhandled.clear()
    if wants_output is None:
        wants_output = bool(outer and outer.emits and outer.scope is not scope)
    own = AgentRun(name if count == 1 else f"{name}#{count}", wants_output, scope, mark=start.mark(count))
    if outer:
        own.unfinished = outer.unfinished
    if not scope.is_shielded:
        own.seen = outer.seen if outer else scope.seen
    token = _agent.set(own)
    try:
        with nullcontext() if outer else task._run.running_agent():
            yield own
        _check_cancel(task)
        if not outer:
            task._run.troubles.clear()
    except Exception as error:
        if is_failed_undo(task, error):
            raise
        if own.failed_undo:
            raise own.failed_undo from own.failed_undo.__cause__
        if own.has_had_cancel and not isinstance(error, TaskCancelled):
            if isinstance(error.__context__, TaskCancelled) and not error.__cause__:
                task._run._note(f"a handler of the cancel has raised {error!r:.200}; check that it has compensated")
            raise calls.cancelled(task._run) from error
        task._run.blame(own.reply, error)
        raise
    finally:
        _agent.reset(token)


@asynccontextmanager
async def whole_run(
    task: Task[Any], name: str, wants_output: bool | None, given: Any, thread: Any = None
) -> AsyncIterator[AgentRun]:
    """Like `agent_run`, but it fails only when its running calls have ended, before any compensation."""
    run, outer, start = task._run, _agent.get(), _runs(task).start(name, given, thread)
    await _runs(task).await_owners(start)
    with agent_run(task, name, wants_output, start) as own:
        try:
            yield own
        except Exception:
            if not outer:
                if _running(run, own):
                    await on_thread(lambda: timeouts.linger(run, lambda: _running(run, own), "its agent failed"))
                run.troubles -= {(call.scope,) for call in own.unfinished}
            raise


@asynccontextmanager
async def ending_in_order(task: Task[Any], name: str) -> AsyncIterator[bool]:
    """Let a run end in the same order with other branches in each execution, although its replay skips its steps.

    Give whether it has ended before.
    """
    run, key = task._run, Key(task._run.scope.path, "step", shortened(f"(end) {name}", NAME_MAX), 1)
    order = run.records.by_key.get(key, {}).get("order")
    run.replay.coming.update([order] if order else ())
    try:
        yield bool(order)
    finally:
        run.replay.coming.discard(order)
        run.stir()
    if cancel_of(task):
        return
    if run.is_ordered:
        call = run.replay.call_as(run.scope, key)
        call.seen, call.is_free = 0, True
        await calls.step(run, call, _nothing, Options(is_adapted=True, is_shielded=True))
    elif not order:
        await on_thread(lambda: run.store(key, None))
    run.scope.graphs_ended[threading.get_ident()] = run.records.by_key.get(key, {}).get("order", 0)


async def _nothing() -> None:
    pass


def _running(run: Run, agent: AgentRun) -> list[Call]:
    """Return the steps of an agent that are at work, and do not only wait for calls inside of them."""

    def is_own(call: Call | None) -> bool:
        if call is None:
            return False
        has_ended = call.visit and any(one.has_ended for one in call.visit.around())
        return bool(call in agent.unfinished or has_ended or is_own(call.scope.call))

    return [call for call in run.replay.running.copy() if is_own(call) and not (call.inner and call.inner.calls)]


def cancel_of(task: Task[Any]) -> int | None:
    """Return the number of the cancel, if it is newer than the running agent."""
    agent, cancel = _agent.get(), task._run.records.by_key.get(CANCEL)
    if not agent or not cancel or agent.seen is None or task._run.scope.is_shielded:
        return None
    return int(cancel["order"]) if agent.seen < cancel["order"] else None


def _check_cancel(task: Task[Any]) -> None:
    if (order := cancel_of(task)) and order <= task._run.scope.seen and (agent := _agent.get()):
        agent.has_had_cancel = True
        raise calls.cancelled(task._run)


def is_failed_undo(task: Task[Any], error: BaseException) -> bool:
    """Whether an error passes on the failure of a call that the running agent has made after its cancel."""
    if not (order := cancel_of(task)) or isinstance(error, TaskCancelled):
        return False
    return any(record.get("seen", 0) >= order for record in task._run.causes(error))


def note_undo(task: Task[Any], error: Exception) -> None:
    """Keep such an error for the end of the run. Its framework may catch it, or raise the cancel of another branch."""
    if (agent := _agent.get()) and is_failed_undo(task, error):
        agent.failed_undo = agent.failed_undo or error


def is_for_worker(task: Task[Any], error: BaseException) -> bool:
    """Whether the error of a tool must end the attempt, although its framework would tell it to the model."""
    if verdict := providers.verdict(error):
        return verdict is error or not isinstance(verdict, FatalError)
    return task._run.asks_again(error) or any(hasattr(one, providers.OF_MODEL) for one in providers.chain(error))


@asynccontextmanager
async def alone(task: Task[Any], key: str, *, has_ended: bool = False) -> AsyncIterator[None]:
    """Keep the other turns of a conversation out of a block, unless the push of the task has done that."""
    if key == task.exclusive:
        yield
        return
    hold = task.hold(f"{shortened(task.queue, 150)}/turn/{digest(key)}")
    hold._may_resume = True  # A turn is appended, so it overwrites none that came in between.
    hold._is_finished = has_ended
    if isinstance(task, AsyncTask):
        async with hold:
            yield
    else:
        await on_thread(hold.__enter__)
        try:
            yield
        except Exception as error:
            hold.__exit__(type(error))
            raise
        await on_thread(lambda: hold.__exit__(None))


Body = Callable[[], Awaitable[Any]]


def _reader(run: Run) -> AgentRun | Scope:
    """Return who gets the replies of models here. A chain or a graph inside of a step begins no run of its own."""
    return agent if (agent := _agent.get()) and agent.scope is run.scope else run.scope


async def model_step(task: Task[Any], name: str, body: Body, call: ModelCall, numbers: Numbers | None = None) -> Any:
    """Like `step`, for the call of a model."""
    run, agent, numbers = task._run, _agent.get() or AgentRun("", False), numbers or _numbers(task)
    own, token, _reader(run).reply = _call(task, name, numbers), _is_in_model.set(True), None
    call.agent, own.is_of_model = call.agent or agent.speaker, True

    async def metered() -> Any:
        try:
            return await metering.metered(task, agent.name, body, call)
        except UsedUp as stop:
            task._heard(str(stop))
            run.replay.enter(Phase.STOPPING)
        # No step begins now, so the task is given back here.
        return await step(task, "(budget)", body, is_free=False)

    try:
        reply = await _carry_out(task, own, metered, numbers)
    except Exception as error:
        vars(error)[providers.OF_MODEL] = True
        run.troubles.add(own.scope)
        # The client could not use a reply that is paid for.
        if id(error) in run.raised and providers.is_bad_reply(error) and not providers.verdict(error):
            run.bad_replies[id(error)] = error, run.raised[id(error)][1]["order"]
        raise
    finally:
        _is_in_model.reset(token)
    run.troubles -= {own.scope, (own.scope,)}
    _reader(run).reply = run.records.by_key[own.key]["order"]
    return reply


async def tool_step(
    task: Task[Any], name: str, body: Body, call: ToolCall, numbers: Numbers | None = None, *, is_reaction: bool = False
) -> Any:
    """Like `step`, for the call of a tool."""
    _reader(task._run).reply = None
    if agent := _agent.get():
        call.agent = call.agent or agent.speaker

    async def counted() -> Any:
        task._purse.reports.tools.add((scope := task._run.scope).path)
        own = scope.call
        assert own
        own.is_of_tool, own.tool = True, call
        try:
            result = await call.told(task, body)
        except Exception as error:
            note_undo(task, error) if not is_reaction else None
            raise
        if repeats.is_left_in_doubt(scope) or (scope.is_keyed and call.has_raised(result)):
            await on_thread(lambda: repeats.note_tool(task._run, own))
        task._count({"calls": 0 if scope.usage and scope.usage["calls"] else 1}, scope)
        return result

    run, numbers, name = task._run, numbers or _numbers(task), shortened(name, NAME_MAX)
    key = Key(run.scope.path, "step", name, numbers.next(run.scope, name))
    try:
        result = await _carry_out(task, _call(task, name, numbers, is_reaction=is_reaction), counted, numbers)
    except Exception as error:
        if agent:
            run.troubles.add((run.scope,))
        # An earlier try has read its key.
        if isinstance(error, TaskCancelled) and id(error) not in run.raised and key in run.records.keyed:
            run._note(BETWEEN_TRIES.format(name))
        raise
    _reader(run).reply = 0
    return result


async def step(task: Task[Any], name: str, body: Body, numbers: Numbers | None = None, *, is_free: bool = True) -> Any:
    """Return the JSON that `body` returns, or has returned in an earlier run."""
    numbers = numbers or _numbers(task)
    own = _call(task, name, numbers)
    own.is_free = is_free
    return await _carry_out(task, own, body, numbers)


def _call(task: Task[Any], name: str, numbers: Numbers, *, is_reaction: bool = False) -> Call:
    run, name = task._run, shortened(name, NAME_MAX)
    if not is_reaction:
        _check_cancel(task)
    with run.changed:
        own = run.replay.call_as(run.scope, Key(run.scope.path, "step", name, numbers.take(run.scope, name)))
    own.is_reaction = is_reaction
    return own


async def _carry_out(task: Task[Any], own: Call, body: Body, numbers: Numbers) -> Any:
    # Without the annotation of `body`, which the step would use to convert the result.
    async def call() -> Any:
        return await body()

    agent = _agent.get() or AgentRun("", False)
    agent.unfinished.add(own)
    own.mark = agent.mark or (f"{RUN}node {nodes.node_of()}" if own.visit else None)
    try:
        if isinstance(task, AsyncTask):
            result = await calls.step(task._run, own, call, ADAPTED)
        else:
            result = await _blocking_step(task, own, call)
    except BaseException as error:
        numbers.give_back(own)
        agent.has_had_cancel |= isinstance(error, TaskCancelled)
        raise
    agent.unfinished.remove(own)
    agent.mark = None
    return result


async def _blocking_step(task: Task[Any], own: Call, call: Callable[[], Awaitable[Any]]) -> Any:
    """Run the step of a `def` function on a thread, and its body in this event loop."""
    loop = asyncio.get_running_loop()
    begun: Future[contextvars.Context] = Future()
    outcome: Future[Any] = Future()

    def wait() -> Any:
        begun.set_result(contextvars.copy_context())
        return outcome.result()

    def ended(body: asyncio.Future[Any]) -> None:
        try:
            outcome.set_result(body.result())
        except BaseException as error:
            outcome.set_exception(error if isinstance(error, Exception) else asyncio.CancelledError())

    body: asyncio.Future[Any] | None = None
    recorded = on_thread(lambda: finish(calls.step(task._run, own, wait, ADAPTED)))
    try:
        context = asyncio.wrap_future(begun)
        await asyncio.wait([recorded, context], return_when=asyncio.FIRST_COMPLETED)
        if context.done():
            body = context.result().run(lambda: asyncio.ensure_future(call(), loop=loop))
            body.add_done_callback(ended)
            with suppress(Exception):  # The step gets it.
                await asyncio.shield(body)
        return await recorded
    finally:
        if not body:
            outcome.set_exception(asyncio.CancelledError())
        elif not task._run.troubles or (own.inner and own.inner.has_calls):  # As in a coroutine, a failure spares it.
            body.cancel()
        recorded.cancel()


async def recorded(task: Task[Any], name: str) -> list[Any]:
    """Return what `record` has stored under a name in earlier runs."""
    run, found = task._run, list[Any]()
    run.replay.is_adapted = True
    run.is_checked &= bool(run.replay.agents)  # Otherwise the steps of its nodes look like those of the program.
    while one := run.records.by_key.get(Key("", "step", name, len(found) + 1)):
        found.append(results.result(run, one))
    return found


def record(task: Task[Any], name: str, occurrence: int, result: Any) -> None:
    """Store JSON as a step, and block. It saves finished work, so it also works in a step and past the budget."""
    if not cancel_of(task):  # A replay must come to the cancel again, and not resume behind it.
        mark = agent.mark if occurrence == 1 and (agent := _agent.get()) else None
        task._run.store(Key("", "step", name, occurrence), result, mark)


def on_thread(function: Callable[[], T]) -> asyncio.Future[T]:
    """Run a function on a new thread."""
    return asyncio.wrap_future(on_new_thread(function))


async def ask(task: Task[Any], question: str, options: Sequence[str] = (), **terms: Any) -> Any:
    """Ask a person."""
    _check_cancel(task)
    if isinstance(task, AsyncTask):
        return await task.ask(question, options, **terms)
    return await on_thread(lambda: task.ask(question, options, **terms))


async def denial(task: Task[Any], tool: str, arguments: str) -> str | None:
    """Ask whether a tool may be called. Return `None` for a yes, and otherwise a text for the model."""
    details: dict[str, Any] = {"tool": tool, "arguments": arguments[:DETAILS_MAX]}
    with suppress(ValueError):
        details["arguments"] = json.loads(details["arguments"])
    answer = await ask(task, f"Allow the call of {tool} with {arguments}?", ["yes", "no"], details=details)
    return None if is_yes(answer) else f"A person has denied this call. The answer was: {answer}"


def is_yes(answer: Any) -> bool:
    """Whether an answer approves."""
    return answer is True or (isinstance(answer, str) and answer.strip().lower() == "yes")

"""Carries out each kind of call, and turns its record into a result or an exception.

They are written once, as coroutines: with the driver for threads they never suspend.
"""

from __future__ import annotations

import functools
import inspect
import time
from asyncio import CancelledError
from collections.abc import Callable, Sequence
from typing import Any

from .._client.repeats import steps_from
from .._errors import FatalError, OutageError, RateLimitedError, Refusal, SynodError, UnknownError
from .._record import encoded
from .._transport import trace
from .._transport.blocks import lock_names
from .._transport.lease import LeaseLostError
from .._values.json import encode
from .._values.providers import verdict
from .._values.types import Shapes, read, sendable
from . import doubts, failures, keys, questions, repeats, reruns, results, stale, timeouts
from .machine import Phase
from .nodes import has_owner, owner_key
from .records import CANCEL, IN_DOUBT, OWN, is_forced, is_marked, key_of
from .run import REPLY_STAYS, Run
from .steps import (
    BETWEEN_TRIES,
    LOST_ANSWER,
    NAME_MAX,
    PAUSE,
    Call,
    Child,
    ChildFailedError,
    Fields,
    Key,
    Options,
    Scope,
    Stage,
    StepError,
    Suspended,
    TaskCancelled,
    current,
    open_sagas,
    running,
    shortened,
)

CONTROL: list[type[BaseException]] = [LeaseLostError]
"""Exceptions that are no outcome of a step. Adapters add those that steer their frameworks."""
DISCARDS_MAX = 100
PAUSE_MAX = 100
"""The longest pause between two tries, as a multiple of the first."""
UNDOES = "undoes"
"""Marks the failure of a step inside of which a call has followed the cancel, and has failed."""


def cancelled(run: Run) -> TaskCancelled:
    return TaskCancelled(f"task {run.task.id} was cancelled")


async def _outcome(run: Run, call: Call) -> Fields:
    if call.key.kind == "answer":
        questions.check_subject(run, call)
    if "_purse" in vars(run.task):
        run.task._purse.note_call(run, call)
    if call.scope.call and call.key.kind != "step" and not call.scope.is_of_tool:
        await _check_around(run, call, call.scope)
    if call.visit and call.work and call.key not in run.records.by_key:
        for visit in call.visit.around():
            await visit.check(call) if visit.check else None
    # After a cancel a graph stores no checkpoints, so its nodes have other ids in a replay.
    if call.node and not run.records.owner(call.key) and CANCEL not in run.records.by_key:
        run.records.has_nodes = True
        run.store(owner_key(call.key), call.node)
    if run.records.is_forced:
        _check_turn(run, call)
    free_keys(run, call)
    sagas = open_sagas.get()
    try:
        for saga in sagas:
            saga._admit(call)
        record = await run.outcome(call)
    finally:
        for saga in sagas:
            saga._dismiss(call)
        if run.records.held and call.key.kind == "step":
            with run.changed:
                run.keys.pass_out(call)
    if record["kind"] == "cancel":
        if call.seen >= record["order"] and has_owner(call.key.kind, call.key.name):
            run.note_unshielded(call)
        raise cancelled(run)
    if call.key.kind == "child":
        run.acted_on = max(run.acted_on, call.seen)
    if record["state"] == "unrecorded":
        assert call.error
        raise call.error
    _check_input(run, call, record)
    return record


def _check_input(run: Run, call: Call, record: Fields) -> None:
    """Rule 6. A framework gives the values of a replay new ids and times, so a run with an adapter is exempt."""
    inputs = record.get("input"), call.input
    # In a forced run, a call without an input may meet the record of one with an input.
    differs = inputs[0] != inputs[1] and (None not in inputs or (is_forced(record) and not call.key.is_bookkeeping))
    is_exempt = record.get("exempt") == "input" or run.replay.is_adapted
    if differs and call.work and not is_exempt and not run.records.accepts(call, record):
        run.depart(f"the {call.key.kind} `{call.key.name:.60}` was recorded with another input", record)
        run.check()


def _check_turn(run: Run, call: Call) -> None:
    """Stop a call of a forced run that could take the record or the key of another one."""
    is_ordered = not run.has_branches or (run.is_ordered and not run.replay.is_adapted)
    is_own = not call.is_adapted and not call.node and has_owner(call.key.kind, call.key.name)
    if is_forced(record := run.records.by_key.get(call.key, {})):
        _check_input(run, call, record)
    if is_ordered and is_own and (before := run.records.missed_before(call)):
        run.stop(
            f"`{call.key.name:.60}` would take a record that was made after `{before.name:.60}`, which this replay has "
            f"not come to (rule 6); if it is the right one, use `synod queue retry {run.task.id} --force` again; "
            "otherwise do the rest in a new task, and use `task.each` for a batch"
        )
        run.check()


async def _check_around(run: Run, call: Call, scope: Scope) -> None:
    """Refuse a call inside of a step that is given up."""
    if barrier := timeouts.barrier(call):
        await run.blocking(barrier.wait)
        raise Suspended(f"the step around `{call.key.name}` has timed out")
    if not call.is_of_tool and timeouts.cut_off(scope):
        raise FatalError(f"the step around `{call.key.name}` has failed")


def before_suspension(run: Run) -> bool:
    """End the waits inside of steps that have failed, or else free keys. Return whether the task has work again."""
    waits = [call for call in run.replay.waits if any(step.failure for step in steps_from(call.scope))]
    for call in waits:
        timeouts.cut_off(call.scope)
        run.replay.refuse(call, FatalError(f"the step around `{call.key.name}` has failed"))
    return bool(waits) or free_keys(run)


def free_keys(run: Run, before: Call | None = None) -> bool:
    """Release the exclusive keys that errors have left behind, if the program goes on without them."""
    if not run.records.held or run.is_over:
        return False
    with run.changed:
        due = run.keys.take_due(before)
    for hold in due:  # A replay leaves these steps out, so they belong to no scope of the program.
        run.aside(functools.partial(release, run, Scope(run.task), hold, run.records.released[hold["hold_fence"]]))
    return bool(due)


async def release(run: Run, scope: Scope, hold: Fields, end: int | None = None) -> None:
    """Record the release. One that may follow later calls has the number at which its block has ended as its input."""
    name = shortened(f"(release {hold['hold_fence']}) {hold['name']}", NAME_MAX)
    with run.changed:
        call = run.replay.call_as(scope, Key(scope.path, "step", name, 1))
    call.is_free, call.input = True, end
    block = run.keys.blocks.get(hold["hold_fence"])

    def await_block() -> None:
        if block and end:
            own = [Call(key_of(hold), scope, 0)]
            timeouts.linger(run, lambda: block.at_work.copy() or own * block.is_running, "its key was released")
        elif block:
            timeouts.linger(run, lambda: run.late_steps(block), "its key was released")

    await step(run, call, await_block, Options(is_shielded=True, release=hold["hold_fence"]))


async def _work(run: Run, call: Call, work: Callable[..., Any], *args: Any) -> None:
    """Carry out a step or a spawn. An exception that is no outcome reaches the caller without a record."""
    try:
        await work(run, call, *args)
    except BaseException as error:
        call.error = error
        with run.changed:
            run.replay.recorded(call, {"kind": call.key.kind, "state": "unrecorded", "order": run.records.highest})
            del run.records.by_key[call.key]


async def step(run: Run, call: Call, function: Callable[[], Any], options: Options) -> Any:
    """Return the result of a step, or raise its exception."""
    call.work = functools.partial(_work, run, call, _tries, function, options)
    call.is_shielded |= options.is_shielded
    call.has_retries = options.retries is not None or call.scope.has_retries
    call.has_timeout = options.timeout is not None or bool(call.scope.call and call.scope.call.has_timeout)
    call.is_of_tool = call.scope.is_of_tool and not options.is_adapted
    is_own = not options.is_adapted and not call.key.is_bookkeeping
    call.is_adapted = options.is_adapted
    if is_own or call.is_reaction:
        call.scope.unhandled.clear()
    if is_own:
        if call.scope.doubts:
            doubts.check(run, call, function, options.digest)
        call.mark = OWN if run.marks_steps and not run.replay.agents else None
    try:
        record = await _outcome(run, call)
    except CancelledError:
        if is_own and not call.visit and not run.is_over:
            doubts.note(call, function, options.digest, None)
            if call.inner and call.inner.is_keyed:
                run._note(LOST_ANSWER.format(call.key.name))
        raise
    if options.is_adapted or "discard" in record:
        call.scope.unhandled.add(record["order"])
    if is_own or call.is_reaction:
        run.acted_on = max(run.acted_on, call.seen)
    if record["state"] == "failed":
        if options.retries is not None:
            record["last"] = True  # The node does not list this field.
        if cancel := run.records.by_key.get(CANCEL):
            call.scope.has_failed_undo |= call.seen >= cancel["order"] or _undoes(record)
        failure = _failure(run, call, record, options)
        if is_own and is_marked(record) and not isinstance(failure, FatalError):
            doubts.note(call, function, options.digest, record)
        raise failure
    differs = options.digest and record.get("digest", OWN) not in (OWN, options.digest)
    if differs and not run.records.accepts(call, record):
        run.depart(f"the step `{call.key.name}` was recorded with another input", record)
        run.check()
    try:
        return results.result(run, record, function)
    except FatalError as error:  # A handler would take it for a failure of the step.
        run.abort(error)
        run.check()
        raise
    finally:
        if not call.key.inside and not options.is_adapted:
            record.pop("result", None)


def _failure(run: Run, call: Call, record: Fields, options: Options) -> BaseException:
    error = call.error
    if error is None:
        error = failures.copied(results.result(run, record))
    elif options.is_adapted:  # A framework that repeats the call replaces its failure.
        run.records.by_key.pop(call.key, None)
    else:
        reply = run.bad_reply(error)
        error = failures.copied(record["result"]).with_traceback(error.__traceback__)
        if reply is not None:
            run.bad_replies[id(error)] = error, reply
    run.raised[id(error)] = error, record
    if call.visit:
        call.visit.note_failure(record, error)
        record["is_reaction"] = any(one is call for _, one in call.visit.handled)
    return error


async def _tries(run: Run, call: Call, function: Callable[[], Any], options: Options) -> None:
    """Call the function of a step until it has a result, or no tries are left."""
    known = run.records.by_key.get(call.key, {})
    tries, call.last_try = known.get("tries", 0), known if "order" in known else None
    while await _try(run, call, function, options, tries):
        tries += 1


async def _try(run: Run, call: Call, function: Callable[[], Any], options: Options, tries: int) -> bool:
    """Record one try. Return whether another follows."""
    name, left = call.key.name, max((options.retries or 0) - tries, 0)
    is_entered = bool(run.records.entered) and call.key.path in run.records.entered
    scope = call.inner = Scope(
        run.task, call, call.seen, has_calls=is_entered, has_answers=stale.listed(call) is not None
    )
    token, began = current.set(scope), time.monotonic()
    lent = None if running.get() else running.set(run.task)  # The threads of a pool have no context.
    try:
        if call.awaits_cancel:
            await step(run, run.call("step", "(outage)"), type(None), Options())
        if tries and options.retries:
            await _pause(run, call, scope, tries)
            began = time.monotonic()
        if run.between.is_unsent and not call.is_free:
            await run.blocking(run.send_usage)
            if not run.may_begin():
                await step(run, run.call("step", "(budget)"), type(None), Options())
        if run.task.stop and run.stays and not call.is_free:
            await run.blocking(run.task._purse.await_budget)
            if not run.may_begin(call):
                await step(run, run.call("step", "(budget)"), type(None), Options())
        await _check_around(run, call, scope)
        run.keys.check(run.task.id, call.key)
        with trace.stepping(run.task, call.key, CONTROL):
            value = await (_apply_under_key if keys.around.get() else type(run).apply)(
                run, scope, function, options.timeout, left + 1
            )
        if scope.is_cut_off:
            raise StepError(f"step `{name}` went on after it was interrupted; do not catch BaseException")
        if scope.is_refused:  # A framework has caught the cancel.
            raise cancelled(run)
        if scope.failure:
            raise scope.failure
        if options.is_adapted:
            fields = {"result": sendable(value, f"the result of step `{name}`")}
        else:
            fields = results.stored(function, value, name, functools.partial(_lossy, run))
    except BaseException as error:
        is_outcome = isinstance(error, Exception) and not isinstance(error, tuple(CONTROL)) and not scope.is_cut_off
        if not is_outcome or call.stage is Stage.WITHDRAWN or scope.is_unrecorded:
            run.task._adopt_usage(scope)
            raise
        call.error = error
        run.blame(scope.reply, error)
        if isinstance(error, timeouts.OverdueError):
            call.error, left = (
                TimeoutError(f"step `{name}` took longer than {options.timeout} s"),
                0 if error.is_last else left,
            )
            scope.is_cut_off = True
        elif scope.is_refused and scope.seen == run.records.by_key.get(CANCEL, {}).get("order"):
            call.error = cancelled(run)  # A framework may have wrapped it.
        elif scope.failure:
            call.error = scope.failure
            await timeouts.await_tools(run, scope, "its agent failed")
        fields = _failed(run, scope, call.error, options, tries, left)
    finally:
        current.reset(token)
        running.reset(lent) if lent else None
        if scope.calls:
            with run.changed:
                run.drop(run.replay.withdraw_inside(scope))
        if scope.timed_out:
            scope.timed_out.set()
    took_ms = int((time.monotonic() - began) * 1000)
    if scope.stop_reports:
        await run.blocking(scope.stop_reports)
    for field, own in (
        ("digest", options.digest or call.mark),
        ("release", options.release),
        ("took_ms", took_ms),
        ("settled", scope.settled),
        ("keyed", scope.is_keyed and "failed" not in fields),
    ):
        if own:
            fields[field] = own
    await _record(run, call, fields, run.task._take_usage(scope))
    return ("retry_ms" in fields or call.awaits_cancel) and call.stage is Stage.RUNNING


async def _apply_under_key(
    run: Run, scope: Scope, function: Callable[[], Any], timeout: float | None, tries: int
) -> Any:
    assert scope.call
    if not inspect.iscoroutinefunction(function):  # Its thread may outlast its timeout.
        function = keys.at_work(scope.call)(function)
    with keys.at_work(scope.call):
        return await run.apply(scope, function, timeout, tries)


def _undoes(record: Fields) -> bool:
    return isinstance(failure := record.get("result"), dict) and bool(failure.get(UNDOES))


async def _pause(run: Run, call: Call, scope: Scope, tries: int) -> None:
    """Wait for the sleep that the node has begun, and then until a step may begin."""
    pause, name, goes_on_undoing = run.call("sleep", PAUSE), call.key.name, _undoes(call.last_try or {})
    pause.is_shielded |= goes_on_undoing
    try:
        await wait(run, pause, {"sleep": PAUSE, "for_ms": 0})
        if goes_on_undoing:  # Its calls must get the cancel again, or it would go on with the order.
            scope.seen = call.seen
        if not run.may_begin(run.scope.call):
            await step(run, run.call("step", f"(try {tries + 1})"), type(None), Options())
    except TaskCancelled:
        await run.blocking(lambda: run.note_now(BETWEEN_TRIES.format(name)))
        raise


def _lossy(run: Run, text: str) -> None:
    run.stop(text)
    run.check()


def _discarded(run: Run, scope: Scope, error: BaseException, *, is_last: bool) -> list[int]:
    """Return the outcomes of agents that would make the next try fail too.

    The node would take the calls of a parallel agent for a reaction to them.
    """
    causes, reply = run.causes(error), run.bad_reply(error) or 0
    orders = scope.unhandled & {reply, *(record["order"] for record in causes)}
    orders.update(order for record in causes for order in record.get("discard", ()))
    if reply and reply not in orders and not is_last:
        run._note(REPLY_STAYS)
    return sorted(orders)[:DISCARDS_MAX]


def _failed(run: Run, scope: Scope, error: BaseException, options: Options, tries: int, left: int) -> Fields:
    causes = [record["order"] for record in run.causes(error)]
    failure = failures.described(error)
    fields = {"result": failure, "failed": True, "causes": causes}
    if doubts.is_in_doubt(scope, error):
        failure[IN_DOUBT] = fields["in_doubt"] = True
        if scope.call and scope.call.visit:
            failure.update(call=repeats.subject(scope.call), round=scope.call.visit.round)
    if scope.has_failed_undo:
        failure[UNDOES] = True
        run.records.entered.add(scope.path)  # Its next try must get the cancel inside, also in this execution.
    if scope.has_answers:
        failure["stale"] = stale.after(scope, error, max(run.records.highest, run.newest_order))
    if causes and scope.call and scope.call.visit:
        failure["inner"] = reruns.inner_keys(run, scope, scope.call.visit, error)[:DISCARDS_MAX]
    kind = verdict(error)
    is_last = not left or isinstance(kind, FatalError)
    if scope.has_retries and (discard := _discarded(run, scope, error, is_last=is_last)):
        fields["discard"] = discard
    if is_last:
        # Inside of a tool or a try that has ended, a `FatalError` may say only that.
        is_own = not (
            options.is_adapted or scope.is_of_tool or any(it.timed_out or it.failure for it in steps_from(scope))
        )
        return {**fields, "last": options.retries is not None or (is_own and isinstance(error, FatalError))}
    pause_ms = round(options.backoff * min(2**tries, PAUSE_MAX) * 1000)
    return {**fields, "retry_ms": kind.retry_ms if isinstance(kind, RateLimitedError) else pause_ms}


def _is_provider_down(call: Call, record: Fields) -> bool:
    """Whether attempts would repeat this failure until the grace period has ended."""
    if record["state"] != "failed" or record.get("last") or call.is_shielded or not call.error:
        return False
    return isinstance(kind := verdict(call.error), (OutageError, RateLimitedError)) and kind is not call.error


async def _record(run: Run, call: Call, fields: Fields, usage: Fields) -> None:
    task, key = run.task, call.key
    fields.update(call.fields(), task=task.id, fence=task.fence, name=key.name, checked=True)
    if usage:
        fields["usage"] = usage
    if fields["result"] is None:
        del fields["result"]

    async def send() -> None:
        reply = await _send(run, fields)
        record = {
            **fields,
            "kind": "step",
            "state": "failed" if "failed" in fields else "done",
            "order": reply["order"],
        }
        if reply.get("existing"):
            only = {name: fields[name] for name in ("name", "occurrence", "inside") if name in fields}
            record = next(one for one in (await run.blocking(lambda: run.read(**only)))[0] if one["kind"] == "step")
        with run.changed:
            run.heard(reply)
            if "retry_ms" not in fields:
                call.awaits_cancel = bool(reply.get("cancelling")) and _is_provider_down(call, record)
                return None if call.awaits_cancel else run.replay.recorded(call, record)
            call.last_try = record
            run.records.by_key.pop(Key(key.path, "sleep", PAUSE, 1), None)
            for inner in run.records.by_key.values() if reply.get("reopened") else ():
                if inner.get("order") in reply["reopened"]:
                    inner["reopened"] = True
            return None

    try:
        if run.output.needs_flush:
            await run.blocking(run.output.flush)
        if run.replay.phase is not Phase.GONE:
            await run.write(send)
    except (SynodError, StepError) as error:
        if not isinstance(error, UnknownError):  # Otherwise it may be counted.
            task._count(usage)
        what = f"record step `{key.name}`"
        if isinstance(error, StepError):
            error = StepError(f"cannot {what}: {error}")
        cause = run.explained(error, what) if isinstance(error, Refusal) else error
        if not task.lost:  # A handler would take it for a failure of the step.
            run.abort(cause)
        raise cause from None


async def _send(run: Run, fields: Fields) -> Fields:
    value = fields.get("result")
    text = encode(encoded(dict(fields)) if isinstance(value, bytes) else fields)
    try:
        if (len(value) if isinstance(value, (bytes, str)) else len(text)) <= results.BODY_MAX:
            return await run.send_step(text)
    except Refusal as refusal:
        is_small = len(value if isinstance(value, bytes) else encode(value)) < 200
        if refusal.code not in ("invalid", "too_large") or is_small:
            raise
    return await run.send_step(encode(await run.blocking(lambda: results.in_blob(run.task._client, fields))))


async def spawn(run: Run, call: Call, queue: str, shapes: Shapes, body: Any, terms: Fields) -> Child[Any]:
    """Return the recorded child, or push it."""
    call.work = functools.partial(_work, run, call, _push, queue, body, terms)
    call.scope.unhandled.clear()
    _check_input(run, call, run.records.by_key.get(call.key, {}))  # A failed child would go on with its old body.
    await doubts.check_spawn(run, call)
    child: Child[Any] = Child((await _outcome(run, call))["child"], call.key.name, shapes.result)
    run.dropped.children[child.id] = call, call.scope.seen
    return child


async def _push(run: Run, call: Call, queue: str, body: Any, terms: Fields) -> None:
    async def send() -> None:
        io = run.io().of(run.task._client._in_spans()) if trace.is_on() else run.io()
        own = {**call.fields(), **terms, "checked": True, "shielded": call.is_shielded}
        pushed = await io.queue.push(queue, body, step=call.key.name, fence=run.task.fence, **own)
        with run.changed:
            run.replay.recorded(
                call,
                {"kind": "child", "state": "open", "child": pushed.task, "number": pushed.order, "input": call.input},
            )

    try:
        if run.output.needs_flush:
            await run.blocking(run.output.flush)
        await run.write(send)
    except Refusal as refusal:
        raise (run.explained(refusal, "spawn") if refusal.code == "stale" else refusal) from None


async def gather(run: Run, call: Call, children: Sequence[Child[Any]], return_exceptions: bool) -> list[Any]:
    """Wait for children."""

    def value(child: Child[Any] | None, record: Fields) -> Any:
        if child and record["state"] == "done":
            return read(child._result, results.result(run, record), "result")
        error = ChildFailedError(f"task {record['child']}", record["state"], record.get("reason"))
        run.raised[id(error)] = error, record
        if record["state"] == "dead":
            run.dropped.dead[record["name"], record.get("input")] = record
        return error

    if not children:
        return []
    for child in children:
        run.dropped.children.pop(child.id, None)
    call.terms, call.locks = {"children": [child.id for child in children], "all": return_exceptions}, lock_names()
    deciding = await _outcome(run, call)
    if deciding["state"] != "done" and not return_exceptions:
        raise value(None, deciding)
    return [value(child, run.records.children[child.id]) for child in children]


async def wait(run: Run, call: Call, terms: Fields) -> Any:
    """Wait for a sleep, a signal, an answer or a key. Return its body, or the record of the hold."""
    _, kind, name, _ = call.key
    call.terms, call.locks = terms, lock_names()
    if kind == "signal":
        with run.changed:
            if any(
                one.key[1:3] == (kind, name) and one.seen < call.seen and run.is_awaited(one)
                for one in call.scope.calls
            ):
                run.stop(f"an earlier `receive` of `{name}` is still open, and takes the next signal; use `task.first`")
    record = await _outcome(run, call)
    if kind == "hold":
        return record
    if record["state"] == "timed_out":
        what = {"signal": "no signal", "answer": "no answer to"}[kind]
        error = TimeoutError(f"task {run.task.id} got {what} `{name:.200}` in time")
        run.expired[id(error)] = error
        raise error
    return results.result(run, record)

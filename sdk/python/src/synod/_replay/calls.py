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
from .._errors import FatalError, Refusal
from .._transport import trace
from .._transport.blocks import lock_names
from .._transport.lease import LeaseLostError
from .._values.types import Shapes, read
from . import doubts, failures, keys, nodes, questions, results, stale, timeouts, tries
from .records import CANCEL, OWN, is_forced, is_marked, key_of
from .run import Run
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


def cancelled(run: Run) -> TaskCancelled:
    """Return the exception with which the running code gets the cancel."""
    if visit := nodes.visit.get():
        visit.note_trouble()
    return TaskCancelled(f"task {run.task.id} was cancelled")


async def _outcome(run: Run, call: Call) -> Fields:
    if call.key.kind == "answer":
        questions.check_subject(run, call)
    if "_purse" in run.task.__dict__:
        run.task._purse.note_call(run, call)
    if call.scope.call and call.key.kind != "step" and not call.scope.is_of_tool:
        await _check_around(run, call, call.scope)
    if call.visit or call.node:
        await _note_in_node(run, call)
    if run.records.is_forced:
        _check_turn(run, call)
    if run.records.held:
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
        if call.seen >= record["order"] and nodes.has_owner(call.key.kind, call.key.name):
            run.note_unshielded(call)
        raise cancelled(run)
    if call.key.kind == "child":
        run.acted_on = max(run.acted_on, call.seen)
    if record["state"] == "unrecorded":
        assert call.error
        raise call.error
    if record.get("input") != call.input:
        _check_input(run, call, record)
    return record


async def _note_in_node(run: Run, call: Call) -> None:
    if call.visit and call.work and call.key not in run.records.by_key:
        for visit in call.visit.around():
            await visit.check(call) if visit.check else None
    # After a cancel a graph stores no checkpoints, so its nodes have other ids in a replay.
    if call.node and not run.records.owner(call.key) and CANCEL not in run.records.by_key:
        run.records.has_nodes = True
        run.store(nodes.owner_key(call.key), call.node)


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
    is_own = not call.is_adapted and not call.node and nodes.has_owner(call.key.kind, call.key.name)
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


def _unrecorded(run: Run, call: Call, error: BaseException) -> None:
    """Let an exception that is no outcome reach the caller without a record."""
    call.error = error
    with run.lock:
        run.replay.recorded(call, {"kind": call.key.kind, "state": "unrecorded", "order": run.records.highest})
        del run.records.by_key[call.key]


async def step(run: Run, call: Call, function: Callable[[], Any], options: Options) -> Any:
    """Return the result of a step, or raise its exception."""
    call.work = functools.partial(_carry_out, run, call, function, options)
    call.is_shielded |= options.is_shielded
    call.has_retries, call.has_timeout = options.retries is not None, options.timeout is not None
    if outer := call.scope.call:
        call.has_retries |= outer.has_retries
        call.has_timeout |= outer.has_timeout
        call.is_of_tool = outer.is_of_tool and not options.is_adapted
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
            call.scope.has_failed_undo |= call.seen >= cancel["order"] or tries.undoes(record)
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
    return error


async def _carry_out(run: Run, call: Call, function: Callable[[], Any], options: Options) -> None:
    """Call the function of a step and record its outcome, until it has a result or no tries are left."""
    task, count = run.task, 0
    if known := run.records.by_key.get(call.key):
        count, call.last_try = known.get("tries", 0), known if "order" in known else None
    try:
        while True:
            scope = call.inner = Scope(task, call, call.seen)
            fields = await _try(run, scope, function, options, count)
            if scope.stop_reports:
                await run.blocking(scope.stop_reports)
            if digest := options.digest or call.mark:
                fields["digest"] = digest
            if options.release:
                fields["release"] = options.release
            if scope.settled:
                fields["settled"] = scope.settled
            if scope.is_keyed and "failed" not in fields:
                fields["keyed"] = True
            await tries.record(run, call, fields, task._take_usage(scope))
            if not ("retry_ms" in fields or call.awaits_cancel) or call.stage is not Stage.RUNNING:
                return
            count += 1
    except BaseException as error:
        _unrecorded(run, call, error)


async def _try(run: Run, scope: Scope, function: Callable[[], Any], options: Options, count: int) -> Fields:
    """Call the function once, and return the fields of its outcome."""
    call, task, left = scope.call, run.task, max(options.retries - count, 0) if options.retries else 0
    assert call
    scope.has_calls = bool(run.records.entered) and call.key.path in run.records.entered
    scope.has_answers = call.last_try is not None and stale.listed(call) is not None
    token, began = current.set(scope), time.monotonic()
    lent = None if running.get() else running.set(task)  # The threads of a pool have no context.
    try:
        if count or call.awaits_cancel or call.scope.call or task.stop or run.between.is_unsent:
            await _await_turn(run, call, scope, count if options.retries else 0)
            began = time.monotonic()
        apply = _apply_under_key if keys.around.get() else type(run).apply
        with trace.stepping(task, call.key, CONTROL):
            value = await apply(run, scope, function, options.timeout, left + 1)
        if scope.is_cut_off:
            raise StepError(f"step `{call.key.name}` went on after it was interrupted; do not catch BaseException")
        if scope.is_refused or scope.failure:  # A framework has caught the cancel or the failure.
            raise scope.failure if scope.failure and not scope.is_refused else cancelled(run)
        fields = tries.done(run, call, function, value)
    except BaseException as error:
        is_outcome = isinstance(error, Exception) and not isinstance(error, tuple(CONTROL)) and not scope.is_cut_off
        if not is_outcome or call.stage is Stage.WITHDRAWN or scope.is_unrecorded:
            task._adopt_usage(scope)
            raise
        is_last = isinstance(error, timeouts.OverdueError) and error.is_last
        call.error = await _true_error(run, scope, error, options)
        fields = tries.failed(run, scope, call.error, options, count, 0 if is_last else left)
    finally:
        current.reset(token)
        running.reset(lent) if lent else None
        if scope.calls:
            with run.lock:
                run.drop(run.replay.withdraw_inside(scope))
        if scope.timed_out:
            scope.timed_out.set()
    if took_ms := int((time.monotonic() - began) * 1000):
        fields["took_ms"] = took_ms
    return fields


async def _await_turn(run: Run, call: Call, scope: Scope, count: int) -> None:
    """Wait for what comes before a try: the cancel in an outage, the pause after the last try, and a budget."""
    if call.awaits_cancel:
        await step(run, run.call("step", "(outage)"), type(None), Options())
    if count:
        await _pause(run, call, scope, count)
    if run.between.is_unsent and not call.is_free:
        await run.blocking(run.send_usage)
        if not run.may_begin():
            await step(run, run.call("step", "(budget)"), type(None), Options())
    if run.task.stop and run.stays and not call.is_free:
        await run.blocking(run.task._purse.await_budget)
        if not run.may_begin(call):
            await step(run, run.call("step", "(budget)"), type(None), Options())
    await _check_around(run, call, scope)


async def _true_error(run: Run, scope: Scope, error: BaseException, options: Options) -> BaseException:
    """Return why a try has failed, if its timeout or a framework has raised something else."""
    assert scope.call
    scope.call.error = error
    run.blame(scope.reply, error)
    if isinstance(error, timeouts.OverdueError):
        scope.is_cut_off = True
        return TimeoutError(f"step `{scope.call.key.name}` took longer than {options.timeout} s")
    if scope.is_refused and scope.seen == run.records.by_key.get(CANCEL, {}).get("order"):
        return cancelled(run)
    if scope.failure:
        error = scope.call.error = scope.failure
        await timeouts.await_tools(run, scope, "its agent failed")
    return error


async def _apply_under_key(
    run: Run, scope: Scope, function: Callable[[], Any], timeout: float | None, left: int
) -> Any:
    assert scope.call
    run.keys.check(run.task.id, scope.call.key)
    if not inspect.iscoroutinefunction(function):  # Its thread may outlast its timeout.
        function = keys.at_work(scope.call)(function)
    with keys.at_work(scope.call):
        return await run.apply(scope, function, timeout, left)


async def _pause(run: Run, call: Call, scope: Scope, count: int) -> None:
    """Wait for the sleep that the node has begun, and then until a step may begin."""
    pause, name, goes_on_undoing = run.call("sleep", PAUSE), call.key.name, tries.undoes(call.last_try or {})
    pause.is_shielded |= goes_on_undoing
    try:
        await wait(run, pause, {"sleep": PAUSE, "for_ms": 0})
        if goes_on_undoing:  # Its calls must get the cancel again, or it would go on with the order.
            scope.seen = call.seen
        if not run.may_begin(run.scope.call):
            await step(run, run.call("step", f"(try {count + 1})"), type(None), Options())
    except TaskCancelled:
        await run.blocking(lambda: run.note_now(BETWEEN_TRIES.format(name)))
        raise


async def spawn(run: Run, call: Call, queue: str, shapes: Shapes, body: Any, terms: Fields) -> Child[Any]:
    """Return the recorded child, or push it."""
    call.work = functools.partial(_push, run, call, queue, body, terms)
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
        _unrecorded(run, call, run.explained(refusal, "spawn") if refusal.code == "stale" else refusal)
    except BaseException as error:
        _unrecorded(run, call, error)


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

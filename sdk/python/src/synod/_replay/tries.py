"""The record of one try of a step: what it says, and how it gets to the node."""

from __future__ import annotations

import functools
from collections.abc import Callable, Sequence
from typing import Any

from .._client.repeats import steps_from
from .._errors import FatalError, OutageError, RateLimitedError, Refusal, SynodError, UnknownError
from .._record import encoded
from .._values.json import encode
from .._values.providers import verdict
from .._values.types import sendable
from . import doubts, failures, repeats, reruns, results, stale
from .machine import Phase
from .records import IN_DOUBT
from .run import REPLY_STAYS, Run
from .steps import PAUSE, Call, Fields, Key, Options, Scope, StepError

DISCARDS_MAX = 100
PAUSE_MAX = 100
"""The longest pause between two tries, as a multiple of the first."""
UNDOES = "undoes"
"""Marks the failure of a step inside of which a call has followed the cancel, and has failed."""


def done(run: Run, call: Call, function: Callable[[], Any], value: Any) -> Fields:
    """Return the fields for a try that has returned a value."""
    if call.is_adapted:
        return {"result": sendable(value, f"the result of step `{call.key.name}`")}
    return results.stored(function, value, call.key.name, functools.partial(_lossy, run))


def _lossy(run: Run, text: str) -> None:
    run.stop(text)
    run.check()


def undoes(record: Fields) -> bool:
    return isinstance(failure := record.get("result"), dict) and bool(failure.get(UNDOES))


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


def failed(run: Run, scope: Scope, error: BaseException, options: Options, tries: int, left: int) -> Fields:
    """Return the fields for a try that has raised an error."""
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


async def record(run: Run, call: Call, fields: Fields, usage: Fields) -> None:
    """Send a try to the node, and give its record to the machine."""
    task, key = run.task, call.key
    fields.update(call.fields(), task=task.id, fence=task.fence, name=key.name, checked=True)
    if usage:
        fields["usage"] = usage
    if fields["result"] is None:
        del fields["result"]
    try:
        if run.output.needs_flush:
            await run.blocking(run.output.flush)
        if run.replay.phase is not Phase.GONE:
            await run.write(functools.partial(_send, run, call, fields))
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


async def _send(run: Run, call: Call, fields: Fields) -> None:
    value, reply = fields.get("result"), None
    text = encode(encoded(dict(fields)) if isinstance(value, bytes) else fields)
    try:
        if len(value if isinstance(value, (bytes, str)) else text) <= results.BODY_MAX:
            reply = await run.send_step(text)
    except Refusal as refusal:
        is_small = len(value if isinstance(value, bytes) else encode(value)) < 200
        if refusal.code not in ("invalid", "too_large") or is_small:
            raise
    if reply is None:
        reply = await run.send_step(encode(await run.blocking(lambda: results.in_blob(run.task._client, fields))))
    own = {**fields, "kind": "step", "state": "failed" if "failed" in fields else "done", "order": reply["order"]}
    if reply.get("existing"):
        only = {name: fields[name] for name in ("name", "occurrence", "inside") if name in fields}
        own = next(one for one in (await run.blocking(lambda: run.read(**only)))[0] if one["kind"] == "step")
    with run.lock:
        run.heard(reply)
        if "retry_ms" in fields:
            _prepare_next(run, call, own, reply.get("reopened", ()))
            return
        call.awaits_cancel = bool(reply.get("cancelling")) and _is_provider_down(call, own)
        if not call.awaits_cancel:
            run.replay.recorded(call, own)


def _prepare_next(run: Run, call: Call, failure: Fields, reopened: Sequence[int]) -> None:
    call.last_try = failure
    run.records.by_key.pop(Key(call.key.path, "sleep", PAUSE, 1), None)
    for inner in run.records.by_key.values() if reopened else ():
        if inner.get("order") in reopened:
            inner["reopened"] = True

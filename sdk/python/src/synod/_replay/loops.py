"""Notices a program that retries by calling a step again, which gives that step a new idempotency key.

After a lost answer it would pay twice. After a cancel it would go on with the order, as if that were a compensation.
"""

from __future__ import annotations

import functools
import inspect
import re
import sys
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from .._client.repeats import steps_from
from .._errors import FatalError, Refusal, SynodError
from .._values.providers import chain
from .._values.types import sendable
from . import claims, doubts, nodes, repeats, reruns, warned
from .items import Items, series
from .records import CANCEL, IN_DOUBT, UNCLEAR, is_marked, is_unclear
from .run import Run
from .steps import LOST_ANSWER, Call, Fields, Key, Made, Miss, Scope, StepError, checksum, data_of

COUNTER = re.compile(r"(\w+_)?(attempts?|retry|retries|try|tries|timeout)(_\w+)?")
"""The names of values that differ between the tries of one call."""
SAY_NOTHING = {401, 403, 409, 429}
"""The statuses that leave the doubt about an earlier try."""
UNDONE = "undone"
"""Marks the failure of a step inside of which a compensation has ended well."""
MISSES_MAX = 1_000
"""How many are kept for one name, because each call is compared with all of them."""
FAILED = "has failed", "retry it only with `retries`, and raise `FatalError` for a refusal"
RETURNED = "has returned an error", "let it raise instead, and give it `retries`"
FALSE = "has returned False", RETURNED[1]
"""This begins no round again, because it is also the answer of a step that polls."""
DIED = "has died in doubt", "let this task fail instead, because its retry continues the child"
RACED = "has lost a race", "give it a `timeout` and `retries` instead"


def _captured(function: Any) -> dict[str, Any]:
    values = {"self": getattr(function, "__self__", None), **(getattr(function, "__kwdefaults__", None) or {})}
    if inspect.iscode(code := getattr(function, "__code__", None)):
        names, defaults = code.co_varnames[: code.co_argcount], function.__defaults__ or ()
        values.update(zip(names[::-1], defaults[::-1], strict=False))
        for name, cell in zip(code.co_freevars, function.__closure__ or (), strict=False):
            with suppress(ValueError):
                values[name] = cell.cell_contents
    return values


def _plain(function: Any) -> Any:
    while isinstance(function, functools.partial):
        function = function.func
    return function


def _code(function: Any) -> Any:
    return getattr(plain := _plain(function), "__code__", plain)


def _made(call: Call, function: Any, digest: str | None) -> Made:
    """Take the values that a function has captured now, because a loop changes its variables."""
    return Made(call, function, _code(function), _captured(_plain(function)), digest)


def _is_equal(one: Any, other: Any, depth: int) -> bool:
    """Each round of a loop may build its payload and its helpers again."""
    if one is other or type(one) is not type(other):
        return one is other
    if inspect.isfunction(one) or inspect.ismethod(one):
        is_same = getattr(one, "__code__", one) is getattr(other, "__code__", other)
        return is_same and depth > 0 and _agree(_captured(one), _captured(other), depth - 1)
    is_data = isinstance(one, (str, int, float, dict, list, tuple)) or data_of(one) is not None
    return is_data and checksum(one) == checksum(other)


def _agree(one: dict[str, Any], other: dict[str, Any], depth: int = 2) -> bool:
    """Whether the variables that two functions have both captured have the same values."""
    names = (name for name in one.keys() & other.keys() if not COUNTER.fullmatch(name))
    return all(_is_equal(one[name], other[name], depth) for name in names)


def _without_counters(function: Any) -> int | None:
    """Return a checksum of the arguments, if one of them counts tries."""
    with suppress(AttributeError, TypeError, ValueError):
        given = inspect.signature(function.func).bind(*function.args, **function.keywords).arguments
        rest = {name: value for name, value in given.items() if not COUNTER.fullmatch(name)}
        return checksum(rest) if len(rest) < len(given) else None
    return None


def _is_same(one: Made, other: Made) -> bool:
    if one.code is not other.code or one.digest != other.digest or not _agree(one.values, other.values):
        return False
    if one.call.input == other.call.input:
        return True
    return (rest := _without_counters(one.function)) is not None and rest == _without_counters(other.function)


def _errors(run: Run, error: BaseException) -> list[BaseException]:
    """The failure of an earlier step, in whose handler this one runs, says nothing about it."""
    context = error.__context__
    return [*chain(error), *(chain(context) if context and id(context) not in run.raised else ())]


def _was_interrupted(run: Run, scope: Scope) -> bool:
    """Whether an earlier worker may have been killed in this step, after it had sent its key."""
    is_first = scope.call is not None and scope.call.seen <= run.resumed_at
    return bool(run.task._claimed.interrupted) and scope.has_read_key and is_first


def is_in_doubt(run: Run, scope: Scope, error: BaseException) -> bool:
    """Whether a step that fails with this error, or one inside of it, shows signs of a lost answer."""
    if isinstance(error, FatalError):
        return False
    if any(map(is_marked, run.causes(error))):
        return True
    errors, last_try = _errors(run, error), scope.call and scope.call.last_try
    statuses = set(map(reruns.status_of, errors))
    is_repeat = bool(last_try and is_marked({**last_try, "state": "failed"})) or _was_interrupted(run, scope)
    if is_repeat and statuses & SAY_NOTHING:
        return True
    if not scope.has_read_key or 429 in statuses or any(map(reruns.is_declined, errors)):
        return False
    return any(reruns.is_of_network(one) or doubts.LOST.search(f"{one!r:.1000}") for one in errors)


def _is_refused(run: Run, error: BaseException) -> bool:
    def refuses(one: BaseException) -> bool:
        return reruns.is_declined(one) or reruns.status_of(one) == 429 or doubts.is_refusal(f"{one!r:.1000}")

    return isinstance(error, FatalError) or any(map(refuses, _errors(run, error)))


def marks(run: Run, scope: Scope, error: BaseException) -> Fields:
    """Return what the record of a failure says about its effect."""
    marked: Fields = {UNDONE: True} if scope.has_undone else {}
    if is_in_doubt(run, scope, error):
        marked[IN_DOUBT] = True
    elif (scope.has_read_key or any(map(is_unclear, run.causes(error)))) and not _is_refused(run, error):
        marked[UNCLEAR] = True
    else:
        return marked
    if not (call := scope.call) or not call.visit or scope.has_undone:
        return marked
    return {**marked, "call": repeats.subject(call), "round": call.visit.round}


def ends_attempt(run: Run, error: BaseException) -> bool:
    """Whether a model must not read the error of its tool, because it may call that again under a new key."""
    causes, tool = run.causes(error), run.scope.call if run.scope.is_of_tool else None
    if tool and not causes and is_in_doubt(run, run.scope, error):
        if not run.is_strict:  # Its record will be a result, with the text for the model.
            run._note(LOST_ANSWER.format(tool.key.name))
        return run.is_strict
    is_open = any(is_marked(one) and not one.get("last") and one["order"] > run.acted_on for one in causes)
    return run.is_strict and is_open


def _add(miss: Miss) -> None:
    call = miss.made.call
    (own := call.scope.misses.setdefault(call.key.name, [])).append(miss)
    del own[:-MISSES_MAX]


def _keep(scope: Scope, stays: Callable[[str, Miss], bool]) -> None:
    """Forget the other misses, except for cancels."""
    left = {
        name: [one for one in own if one.is_cancel or stays(name, one)] for name, own in scope.misses.copy().items()
    }
    scope.misses = {name: own for name, own in left.items() if own}


def note_failure(run: Run, call: Call, function: Any, digest: str | None, record: Fields, error: BaseException) -> None:
    """Take the failure that a step of the program has got. Without a key, it may still begin a round again."""
    if record.get("last"):
        call.scope.final_failure = record["order"]
    if not is_marked(record, UNDONE) and (is_unclear(record) or not (call.visit or _is_refused(run, error))):
        _add(miss := Miss(_made(call, function, digest), FAILED, record))
        call.scope.newest_miss = miss if is_marked(record) else None


def _is_of_round(call: Call) -> bool:
    """Whether a step with a name such as `refund 7` is no compensation: its like came before anything to undo."""
    return series(call.key.name) in (call.scope.first_series or ()) and not _is_in_handler(call)


def note_result(call: Call, function: Any, digest: str | None, result: Any) -> None:
    scope, name = call.scope, call.key.name
    if scope.misses and doubts.may_settle(name) and not (doubts.is_undo(name) and _is_of_round(call)):
        scope.has_undone |= doubts.is_undo(name)
        _keep(scope, lambda missed, _: not doubts.settles(name, missed))
    if doubts.is_amount(result):
        scope.counting.add(name)
    elif name not in scope.counting and doubts.shows_doubt(result):
        _add(Miss(_made(call, function, digest), FALSE if result is False else RETURNED))
    elif name not in scope.counting and doubts.shows_refusal(result):
        scope.refused.add(call.key)


def note_withdrawal(run: Run, call: Call, function: Any, digest: str | None) -> None:
    """Take a step that the program has given up, for example after a timeout of asyncio."""
    if call.inner and call.inner.has_read_key and not call.visit and not run.is_over:
        run._note(LOST_ANSWER.format(call.key.name))
    if not call.visit:
        _add(Miss(_made(call, function, digest), RACED))


def note_cancel(call: Call, function: Any, digest: str | None) -> None:
    _add(Miss(_made(call, function, digest), None))
    note_item(call, function)


def note_item(call: Call, function: Any = None) -> None:
    """Take a step or a child that has met the cancel."""
    call.scope.items = call.scope.items or Items()
    call.scope.items.note_cancel(call, _code(function))


def check_item(run: Run, call: Call, function: Any = None) -> bool:
    """Note a step or a child. True if it belongs to the rest of a batch, and so gets the cancel too."""
    if not (cancel := run.records.by_key.get(CANCEL)) and not run.task._terms.cancel_grace:
        return False
    items = call.scope.items = call.scope.items or Items()
    if not cancel or call.seen < cancel["order"]:
        items.note_call(call, _code(function))
        return False
    if call.key in run.records.by_key or call.is_of_handler or _is_in_handler(call):
        return False
    if not (item := items.earlier(call, _code(function), run._note)):
        return False
    call.seen, call.is_shielded = item.seen, False
    return True


def check(run: Run, call: Call, function: Any, digest: str | None) -> None:
    """Look whether a step repeats one that has missed its result, or begins the round of that step again."""
    if check_item(run, call, function) or not call.scope.misses:
        return
    scope, made = call.scope, _made(call, function, digest)
    own, newest, scope.newest_miss = scope.misses.get(call.key.name, []), scope.newest_miss, None
    if miss := next((one for one in reversed(own) if _is_same(one.made, made)), None):
        scope.misses[call.key.name] = [one for one in own if one is not miss]
    if call.visit:  # In a graph, the rules for its retries decide what a handler in between has undone.
        _keep(scope, lambda *_: False)
    if call.key in run.records.by_key:
        return
    if not miss:
        _check_round(run, made, newest)
    elif miss.is_cancel:
        if not _is_in_handler(call):
            call.seen, call.is_shielded = miss.made.call.seen, False
            run._note(
                f"`{call.key.name:.60}` is called again after its cancel, and gets it again; let `TaskCancelled` pass"
            )
    elif miss.failure and is_unclear(miss.failure):
        _stop(run, call, miss)
    else:
        call.at_key = lambda: _stop(run, call, miss)


def _check_round(run: Run, made: Made, newest: Miss | None) -> None:
    call, misses = made.call, made.call.scope.misses
    previous = run.records.by_key.get(key := call.key._replace(occurrence=call.key.occurrence - 1))
    if not previous or previous.get("input") != call.input or _is_in_handler(call):
        return
    if doubts.is_undo(call.key.name) and not _is_of_round(call):
        return
    if key in call.scope.refused or (previous["state"] == "failed" and not is_unclear(previous)):
        return

    def is_of_round(miss: Miss) -> bool:
        return (
            miss.made.call.key.name != call.key.name
            and miss.how in (FAILED, RETURNED)
            and _agree(miss.made.values, made.values)
        )

    if newest and newest.failure and not newest.failure.get("last") and is_of_round(newest):
        return _stop(run, call, newest)

    def at_key() -> None:
        later = (one for own in misses.copy().values() for one in own if one.made.call.seen >= previous.get("order", 0))
        if miss := next(filter(is_of_round, later), None):
            _stop(run, call, miss)

    call.at_key = at_key


def _is_in_handler(call: Call) -> bool:
    return bool(call.must_end or sys.exc_info()[1] or nodes.handled_error())


def _stop(run: Run, call: Call, miss: Miss) -> None:
    assert miss.how
    _end(run, repeats.text(call.key.name, miss.made.call.key.name, miss.how), miss.failure)


def _end(run: Run, text: str, failure: Fields | None) -> None:
    """End a strict attempt with the failure, so that the next one repeats that call under its own key."""
    if failure and run.is_strict:
        error = SynodError(text)
        run.raised[id(error)] = error, failure
        run.abort(error)
    else:
        run.warn(text)
    run.check()


def check_key(run: Run, scope: Scope) -> None:
    """Look at a step that reads its key, and at those around it."""
    for step in steps_from(scope):
        step.has_key_inside = True
        if step.call and step.call.is_of_thread:
            claims.note(run, step.call)
        if step.call and (reason := step.call.scope.shifts.at_key.get(step.call.key)):
            run.abort(StepError(reason))
            run.check()
        if step.call and step.call.at_key:
            step.call.at_key()
        if step.call and (step.call.visit or step.call.tool):
            repeats.check(run, step.call)


def check_restart(run: Run, body: Any) -> None:
    misses = (one for own in run.replay.root.misses.copy().values() for one in own)
    miss = next((one for one in misses if one.failure and is_unclear(one.failure)), None)
    if miss and not doubts.is_new_round(sendable(run.task.body, "body"), sendable(body, "body")):
        run.warn(
            f"a restart would repeat `{miss.made.call.key.name:.60}` after its failure, with a new idempotency key; "
            "give it `retries`; if the next round is a new one, give it another body"
        )
    elif miss:
        warned.note_lost_answers(run)


async def check_spawn(run: Run, call: Call) -> None:
    """Look whether a child takes the place of one that has died of a lost answer, or that an operator has retried."""
    dead = run.dropped.dead.pop((call.key.name, call.input), None)
    if not dead or call.key in run.records.by_key:
        return
    try:
        state = (await run.blocking(lambda: run.task._client.queue.show(dead["child"]))).state
        steps = (await run.blocking(lambda: run.read(task=dead["child"])))[0]
    except Refusal:  # The child is deleted, or its queue is not for this token.
        return
    done = [one["name"] for one in steps if one["state"] == "done"]
    is_open = any(is_marked(one) and not any(doubts.settles(name, one["name"]) for name in done) for one in steps)
    if is_open or state != "dead":
        _end(run, repeats.text(call.key.name, call.key.name, DIED), dead)


def undoing(run: Run, call: Call) -> Key | None:
    """Return the record to make if a compensation fails. Without `strict`, the node takes it for one without effect."""
    failure = call.scope.final_failure
    if run.is_strict or not failure or not (call.must_end or doubts.is_undo(call.key.name)):
        return None
    return Key(call.key.inside, "step", "(undoing)", failure)

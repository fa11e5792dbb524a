"""Notices a program that retries by calling a step again, which gives that step a new idempotency key.

After a lost answer it would pay twice. After a cancel it would go on with the order, as if that were a compensation.
"""

from __future__ import annotations

import functools
import inspect
import re
import sys
from contextlib import suppress
from typing import Any

from .._client.repeats import steps_from
from .._errors import FatalError, SynodError
from .._values.providers import chain
from . import doubts, nodes, reruns
from .records import IN_DOUBT, UNCLEAR, is_marked, is_unclear
from .run import Run
from .steps import LOST_ANSWER, Call, Fields, Made, Miss, Scope, checksum, data_of

COUNTER = re.compile(r"(\w+_)?(attempts?|retry|retries|try|tries|timeout)(_\w+)?")
"""The names of values that differ between the tries of one call."""
TOOL = re.compile(r".* tool (\S+) [0-9a-f]{16}")
FAILED = "has failed", "retry it only with `retries`, and raise `FatalError` for a refusal"
RETURNED = "has returned an error", "let it raise instead, and give it `retries`"
RACED = "has lost a race", "give it a `timeout` and `retries` instead"


def _made(call: Call, function: Any, digest: str | None) -> Made:
    """Take the values that a function has captured now, because a loop changes its variables."""
    plain = function
    while isinstance(plain, functools.partial):
        plain = plain.func
    code = getattr(plain, "__code__", plain)
    values = {"self": getattr(plain, "__self__", None), **(getattr(plain, "__kwdefaults__", None) or {})}
    if inspect.iscode(code):
        values.update(zip(code.co_varnames[: code.co_argcount][::-1], (plain.__defaults__ or ())[::-1], strict=False))
        for name, cell in zip(code.co_freevars, plain.__closure__ or (), strict=False):
            with suppress(ValueError):
                values[name] = cell.cell_contents
    return Made(call, function, code, values, digest)


def _is_equal(one: Any, other: Any) -> bool:
    is_data = isinstance(one, (str, int, float, dict, list, tuple)) or data_of(one) is not None
    return one is other or (is_data and type(one) is type(other) and checksum(one) == checksum(other))


def _agree(one: Made, other: Made) -> bool:
    """Whether the variables that two functions have both captured have the same values."""
    names = (name for name in one.values.keys() & other.values.keys() if not COUNTER.fullmatch(name))
    return all(_is_equal(one.values[name], other.values[name]) for name in names)


def _without_counters(function: Any) -> int | None:
    """Return a checksum of the arguments, if one of them counts tries."""
    with suppress(AttributeError, TypeError, ValueError):
        given = inspect.signature(function.func).bind(*function.args, **function.keywords).arguments
        rest = {name: value for name, value in given.items() if not COUNTER.fullmatch(name)}
        return checksum(rest) if len(rest) < len(given) else None
    return None


def _is_same(one: Made, other: Made) -> bool:
    if one.code is not other.code or one.digest != other.digest or not _agree(one, other):
        return False
    if one.call.input == other.call.input:
        return True
    return (rest := _without_counters(one.function)) is not None and rest == _without_counters(other.function)


def _errors(error: BaseException) -> list[BaseException]:
    return [*chain(error), *(chain(error.__context__) if error.__context__ else ())]


def is_in_doubt(run: Run, scope: Scope, error: BaseException) -> bool:
    """Whether a step that fails with this error, or one inside of it, shows signs of a lost answer."""
    if isinstance(error, FatalError):
        return False
    if any(map(is_marked, run.causes(error))):
        return True
    if not scope.has_read_key or any(map(reruns.is_declined, errors := _errors(error))):
        return False
    return any(reruns.is_of_network(one) or doubts.LOST.search(f"{one!r:.1000}") for one in errors)


def _is_refused(error: BaseException) -> bool:
    refusals = (reruns.is_declined(one) or doubts.is_refusal(f"{one!r:.1000}") for one in _errors(error))
    return isinstance(error, FatalError) or any(refusals)


def marks(run: Run, scope: Scope, error: BaseException) -> Fields:
    """Return what the record of a failure says about its effect."""
    if is_in_doubt(run, scope, error):
        mark = IN_DOUBT
    elif (scope.has_read_key or any(map(is_unclear, run.causes(error)))) and not _is_refused(error):
        mark = UNCLEAR
    else:
        return {}
    if not (call := scope.call) or not call.visit:
        return {mark: True}
    return {mark: True, "call": _subject(call), "round": call.visit.round}


def ends_attempt(run: Run, error: BaseException) -> bool:
    """Whether a model must not read the error of its tool, because it may call that again under a new key."""
    causes, tool = run.causes(error), run.scope.call if run.scope.is_of_tool else None
    if tool and not causes and is_in_doubt(run, run.scope, error):
        if not run.is_strict:  # Its record will be a result, with the text for the model.
            run._note(LOST_ANSWER.format(tool.key.name))
        return run.is_strict
    is_open = any(is_marked(one) and not one.get("last") and one["order"] > run.acted_on for one in causes)
    return run.is_strict and is_open


def note_failure(call: Call, function: Any, digest: str | None, record: Fields) -> None:
    """Take the failure that a step of the program has got."""
    if is_unclear(record):
        miss = call.scope.misses[call.key.name] = Miss(_made(call, function, digest), FAILED, record)
        call.scope.newest_miss = miss if is_marked(record) else None


def note_result(call: Call, function: Any, digest: str | None, result: Any) -> None:
    scope, name = call.scope, call.key.name
    if scope.misses and doubts.is_undo(name):
        left = scope.misses.copy().items()
        scope.misses = {other: one for other, one in left if one.is_cancel or not doubts.undoes(name, other)}
    if doubts.is_amount(result):
        scope.counting.add(name)
    elif name not in scope.counting and doubts.shows_doubt(result):
        scope.misses[name] = Miss(_made(call, function, digest), RETURNED)


def note_withdrawal(call: Call, function: Any, digest: str | None) -> None:
    """Take a step that the program has given up, for example after a timeout of asyncio."""
    if not call.visit:
        call.scope.misses[call.key.name] = Miss(_made(call, function, digest), RACED)


def note_cancel(call: Call, function: Any, digest: str | None) -> None:
    call.scope.misses[call.key.name] = Miss(_made(call, function, digest), None)


def check(run: Run, call: Call, function: Any, digest: str | None) -> None:
    """Look whether a step repeats one that has missed its result, or begins the round of that step again."""
    scope, made = call.scope, _made(call, function, digest)
    miss, newest, scope.newest_miss = scope.misses.pop(call.key.name, None), scope.newest_miss, None
    if call.visit:  # In a graph, the rules for its retries decide what a handler in between has undone.
        scope.misses = {other: one for other, one in scope.misses.copy().items() if one.is_cancel}
    if call.key in run.records.by_key:
        return
    if not miss:
        _check_round(run, made, newest)
    elif miss.is_cancel:
        if not _is_in_handler(call) and _is_same(miss.made, made):
            call.seen, call.is_shielded = miss.made.call.seen, False
            run._note(
                f"`{call.key.name:.60}` is called again after its cancel, and gets it again; let `TaskCancelled` pass"
            )
    elif not miss.failure:
        call.at_key = lambda: _stop(run, call, miss) if _is_same(miss.made, made) else None
    elif _is_same(miss.made, made):
        _stop(run, call, miss)


def _check_round(run: Run, made: Made, newest: Miss | None) -> None:
    call, misses = made.call, made.call.scope.misses
    previous = run.records.by_key.get(call.key._replace(occurrence=call.key.occurrence - 1))
    if not previous or previous.get("input") != call.input or _is_in_handler(call) or doubts.is_undo(call.key.name):
        return
    if newest and newest.failure and not newest.failure.get("last") and _agree(newest.made, made):
        return _stop(run, call, newest)

    def at_key() -> None:
        later = (one for one in reversed(misses.copy().values()) if one.made.call.seen >= previous.get("order", 0))
        if miss := next((one for one in later if one.how in (FAILED, RETURNED) and _agree(one.made, made)), None):
            _stop(run, call, miss)

    call.at_key = at_key


def _is_in_handler(call: Call) -> bool:
    return bool(call.must_end or sys.exc_info()[1] or nodes.handled_error())


def _text(name: str, missed: str, how: tuple[str, str]) -> str:
    again = f"`{name:.60}` is called again after `{missed:.60}` {how[0]}, with a new idempotency key"
    return f"{again}; {how[1]}; if it is a new call, give it a name of its own"


def _stop(run: Run, call: Call, miss: Miss) -> None:
    """End a strict attempt with the failure, so that the next one repeats that step under its own key."""
    assert miss.how
    text = _text(call.key.name, miss.made.call.key.name, miss.how)
    if miss.failure and run.is_strict:
        error = SynodError(text)
        run.raised[id(error)] = error, miss.failure
        run.abort(error)
    else:
        run.warn(text)
    run.check()


def check_key(run: Run, scope: Scope) -> None:
    """Look at a step that reads its key, and at those around it."""
    for call in filter(None, (step.call for step in steps_from(scope))):
        if call.at_key:
            call.at_key()
        if call.visit and run.records.unclear:
            _check_earlier_nodes(run, call)


def _subject(call: Call) -> int | None:
    """Return what two calls in different nodes have in common if one repeats the other."""
    return checksum([call.tool.name, call.tool.arguments()] if call.tool else [call.key.name, call.input])


def _plain_name(record: Fields) -> str:
    return tool[1] if (tool := TOOL.fullmatch(record["name"])) else record["name"]


def _check_earlier_nodes(run: Run, call: Call) -> None:
    """A resumed graph skips the node that has handled a failure, so only the records show it."""
    records, subject = run.records, _subject(call)
    for key, failure in records.unclear.copy().items():
        about, name = failure["result"], _plain_name(failure)
        if key.inside != call.key.inside or about.get("call", "") != subject or not call.visit.follows(about["round"]):
            continue
        later = (one for one in records.by_key.copy().values() if one.get("order", 0) > failure["order"])
        if not any(one["state"] == "done" and doubts.undoes(_plain_name(one), name) for one in later):
            run.warn(_text(name, name, (FAILED[0], "retry it only with a `RetryPolicy` or `retries`")))
            run.check()

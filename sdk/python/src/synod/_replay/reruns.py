"""What happens when a framework wants to try a failed node of its graph again.

the node has made no call that a second try would repeat ─▶ the framework tries it again
a call has followed its failure, or that is final ────────▶ the error goes on
otherwise ────────────────────────────────────────────────▶ a replay tries it again, and repeats only failed calls
"""

from __future__ import annotations

import math
import time
from collections.abc import Iterator
from contextlib import suppress
from typing import NamedTuple

from .._client.repeats import steps_from
from .._errors import FatalError, SynodError
from .._values import providers
from .machine import Phase
from .nodes import Visit
from .records import CANCEL, RETRY, is_marked, key_of, withdrawal_of
from .run import Run
from .steps import BETWEEN_TRIES, Call, ChildFailedError, Fields, Key, Scope, Stage
from .timeouts import linger

TIMEOUT = "NodeTimeoutError"


class Tries(NamedTuple):
    """How often a node has failed, and how many seconds it has yet to pause."""

    tries: int = 0
    pause: float = 0.0


def mark_key(name: str, number: int) -> Key:
    """Return the identity of the record of a failed try of a node or a tool."""
    return Key("", "step", RETRY + name, number)


def marks(run: Run, name: str | None) -> list[Fields]:
    """Return these records, the oldest first."""
    found: list[Fields] = []
    while name and (one := run.records.by_key.get(mark_key(name, len(found) + 1))):
        found.append(one["result"])
    return found


def earlier(run: Run, node: str | None) -> Tries:
    """Return what the earlier executions of the task have left for a node."""
    if not (found := marks(run, node)):
        return Tries()
    return Tries(found[-1]["tries"], max(min(found[-1]["pause"], found[-1]["until"] - time.time()), 0))


def pause_spans(run: Run, node: str, name: str, seconds: float) -> Iterator[float]:
    """Give the times to sleep before the next try of a node."""
    yield from spans(run, mark_key(node, 1), seconds)
    if _knows_cancel(run):
        run._note(BETWEEN_TRIES.format(name))


def spans(run: Run, key: Key, seconds: float) -> Iterator[float]:
    """Give the parts of a pause, which a cancel ends. This may block, because it asks the node with a record."""
    longest = (run.task._terms.cancel_grace or math.inf) / 4
    while seconds > 0 and run.replay.phase is Phase.RUNNING and not _knows_cancel(run):
        if seconds > longest and _is_cancelled(run, key):
            return
        yield (span := min(seconds, longest))
        seconds -= span


def _knows_cancel(run: Run) -> bool:
    return run.replay.phase is Phase.CANCELLING or CANCEL in run.records.by_key


def _is_cancelled(run: Run, key: Key) -> bool:
    """The run does not hear the answer, so it first repeats the call that has failed."""
    if key not in run.records.by_key:
        run.store(key, None)
    fields = {"task": run.task.id, "fence": run.task.fence, "name": key.name, "seen": 0}
    with suppress(SynodError):
        return bool(run.task._client._send("queue/step", fields).get("cancelling"))
    return False


def failures_of(run: Run, visit: Visit, error: BaseException) -> list[Fields]:
    """Return the recorded failures that an error passes on, with those inside of them."""
    found = run.causes(error)
    for record, _ in reversed(visit.failures.copy().values()):
        if record not in found and any(record["order"] in one.get("causes", ()) for one in found):
            found.append(record)
    return found


def keys_of(failures: list[Fields]) -> list[Key]:
    """Return the calls to repeat. A replay does not enter a failed step, so its record names the failures inside."""
    inner = (one["result"].get("inner", ()) for one in failures if isinstance(one.get("result"), dict))
    return [*dict.fromkeys([*map(key_of, failures), *(Key(*key) for keys in inner for key in keys)])]


def inner_keys(run: Run, scope: Scope, visit: Visit, error: BaseException) -> list[Key]:
    """Return the same for a step in a node that fails now, unless they are final or it has acted on them."""
    failures = [one for one in failures_of(run, visit, error) if one.get("inside", "").startswith(scope.path)]
    later = (call for one in failures for call in visit.calls_after(one["order"]))
    is_followed = any(acts(call) and scope in steps_from(call.scope) for call in later)
    return [] if is_followed or any(one.get("last") or "child" in one for one in failures) else keys_of(failures)


def _is_followed(visit: Visit, failures: list[Fields]) -> bool:
    """Whether a step or a tool of the program has followed one of these failures, and so may have undone others."""
    later = (call for one in failures for call in visit.calls_after(one["order"]))
    return any((call.node or call.is_reaction) and acts(call) for call in later)


def stays(run: Run, tool: Visit, error: Exception) -> bool:
    """Whether a tool with steps must not be tried again: one has failed for good, or they may have been undone."""
    failures, own = failures_of(run, tool, error), tool.calls[:1]
    if not any(map(acts, tool.calls[1:])) or not tool.outer:
        return False
    later = (call for one in failures for call in tool.outer.calls_after(one["order"]))
    is_followed = any(call.node and acts(call) and call.scope is own[0].scope for call in later)
    return is_followed or _is_followed(tool, failures) or any(one.get("last") for one in failures)


def has_waited(run: Run, tool: Visit, error: Exception) -> bool:
    """Whether the node has caught the failure of a tool, and has then waited. No retry of a framework does that."""
    later = tool.outer.calls_after(run.raised[id(error)][1]["order"]) if tool.outer else []
    return any(call.terms and not call.key.is_bookkeeping and call.scope is tool.calls[0].scope for call in later)


def acts(call: Call) -> bool:
    """Whether a call is a tool, or a step or a child of the program."""
    return call.key.kind in ("step", "child") and not call.key.is_bookkeeping and not call.is_of_model


def is_final(error: BaseException) -> bool:
    """Whether no framework may try again after an error. A child can be spawned again."""
    return any(isinstance(one, FatalError) and not isinstance(one, ChildFailedError) for one in providers.chain(error))


def is_in_doubt(run: Run, error: BaseException) -> bool:
    """Whether an error passes on a failure in doubt that can be tried again. Only that try can tell its effect."""
    return any(is_marked(one) and not one.get("last") for one in run.causes(error))


def _stop(run: Run, calls: list[Call]) -> None:
    """Interrupt the calls of a node that has timed out. The end of the run would wait for them."""
    with run.changed:
        stopped = [one for call in calls for one in run.replay.withdraw(call)]
        run.drop(stopped)
        run.replay.running.difference_update(stopped)


def await_threads(run: Run, visit: Visit) -> None:
    """Block while steps outlast the timeout of their node, because a handler may compensate for it."""

    def at_work() -> list[Call]:
        begun = (call for call in run.replay.running.copy() if call.is_of_tool or not call.inner)
        tools = (
            call for call in (*run.replay.fresh.copy(), *begun) if acts(call) and not (call.inner and call.inner.calls)
        )
        return [call for call in (*run._on_threads.copy().values(), *tools) if call and call in visit.calls]

    linger(run, at_work, "its node had timed out")


def retry(run: Run, visit: Visit, node: str | None, name: str, error: Exception, tries: Tries) -> bool | Fields:
    """Return whether the framework may run a node again, or the command with which a replay does."""
    failures, calls = failures_of(run, visit, error), list(visit.calls)
    acting = next(filter(acts, calls), None)
    # The second try of a model replaces its failure, unless that has come from a record.
    is_idle = not visit.has_graph and not acting and all(call.error or call.key.is_bookkeeping for call in calls)
    if is_idle and type(error).__name__ != TIMEOUT:  # After a timeout, a thread may yet make a call.
        return True
    if CANCEL in run.records.by_key and not is_idle:  # Only another attempt can go on with a compensation.
        return False
    if _is_followed(visit, failures):
        why = "a step has followed its failure"
    elif any(one.get("last") for one in failures) or isinstance(error, ChildFailedError) or id(error) in run.expired:
        why = "the failure of its call is final"
    elif not (failures or acting or visit.has_skipped or type(error).__name__ == TIMEOUT or providers.verdict(error)):
        why = f"its own code has raised {type(error).__name__}"
    elif not node:
        why = "it cannot be resumed"
    elif run.replay.phase is Phase.CANCELLING:  # Attempts go on, because only the node knows when they must stop.
        return False
    else:
        if type(error).__name__ == TIMEOUT:
            _stop(run, calls)
        keys = [*keys_of(failures), *(withdrawal_of(call.key) for call in calls if call.stage is Stage.WITHDRAWN)]
        mark = {**tries._asdict(), "until": time.time() + tries.pause, "calls": keys}
        number = len(marks(run, node)) + 1
        return run.command("step", name=RETRY + node, occurrence=number, result=mark, seen=0)
    visit.forget()
    effect = next(
        (call.key for call in calls if call.key in run.records.keyed), run.records.keyed_in.get(visit.node or "")
    )
    if not (first := effect or (acting and acting.key)) and not visit.has_skipped:
        return True
    what = f"`{first.name:.60}`" if first else "the calls of its subgraph"
    text = f"the node `{name}` is not tried again, because {why}, and it would repeat {what}"
    run._note(f"{text}; give a step its own `retries`, and poll in a loop with `task.sleep`")
    return False


def _outermost(visit: Visit) -> list[Call]:
    return [call for call in visit.calls if call.scope is visit.calls[0].scope and acts(call)]


def _with_new_keys(visit: Visit, failed: set[Key]) -> list[Call]:
    """Return the calls that a second try in this execution would make under new keys. A failed tool keeps its key."""
    return [one for one in _outermost(visit) if visit.has_graph or not (one.is_adapted and one.key in failed)]


def stops_loop(run: Run, visit: Visit, error: BaseException) -> bool:
    """Whether `tenacity` must give up, because it would repeat a call with an effect."""
    failures, keyed = failures_of(run, visit, error), run.records.keyed
    calls = (one.key for one in _with_new_keys(visit, set(map(key_of, failures))) if one.key in keyed)
    effect = next(calls, run.records.keyed_in.get(visit.node or "") if visit.has_skipped else None)
    if not effect:
        visit.forget()
        return False
    run._note(f"`tenacity` gives up, because it would repeat `{effect.name:.60}`; give the node a `RetryPolicy`")
    return True


def may_repeat(run: Run, visit: Visit, error: Exception) -> bool:
    """Return whether `with_retry` may make its next try. If not, the error goes on to a retry that is a replay."""
    failed = {key_of(one) for one in failures_of(run, visit, error)}
    return not (is_final(error) or visit.has_skipped or _with_new_keys(visit, failed))


def give_back(run: Run, *commands: Fields) -> None:
    """End the run, so that a replay goes on. Its running steps end first; call it while the run is `busy`."""
    if not run.is_ordered:  # They may run in an event loop of the program, which ends with its function.
        own = {scope.call for scope in steps_from(run.scope)}

        def at_work() -> list[Call]:
            return [call for call in run.replay.running - own if not (call.inner and call.inner.calls)]

        run.replay.enter(Phase.STOPPING)
        linger(run, at_work, "a node was to run again")
    with run.changed:
        if not run.is_over:
            run.last_words += [*commands, run.command("release")]
            run.abort(None)

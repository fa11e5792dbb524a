"""What happens when a framework wants to try a failed node of its graph again.

    the node has made no call that a second try would repeat ───▶ the framework tries it again
    the network or a recorded call has failed ──────────────────▶ a replay does, and repeats only the failed calls
    the node has raised an error of its own, or has compensated ─▶ the framework repeats all calls, with a warning

A node that raises an error of its own may poll, or reject a result, so a replay would only raise it again.
"""

from __future__ import annotations

import time
from typing import NamedTuple

from .._client.repeats import steps_from
from .._values import providers
from .machine import Phase
from .nodes import Visit
from .records import CANCEL, RETRY, key_of, withdrawal_of
from .run import Run
from .steps import Call, ChildFailedError, Fields, Key, Stage
from .timeouts import linger

TIMEOUT = "NodeTimeoutError"
NETWORK = {"OSError", "TimeoutError", "HTTPError", "ClientError", TIMEOUT}
"""The base classes of the errors of sockets, `requests`, `httpx` and `aiohttp`."""


class Tries(NamedTuple):
    """How often a node has failed, and how many seconds it has yet to pause."""

    tries: int = 0
    pause: float = 0.0


def _marks(run: Run, node: str | None) -> list[Fields]:
    found: list[Fields] = []
    while node and (one := run.records.by_key.get(Key("", "step", RETRY + node, len(found) + 1))):
        found.append(one["result"])
    return found


def earlier(run: Run, node: str | None) -> Tries:
    """Return what the earlier executions of the task have left for a node."""
    if not (marks := _marks(run, node)):
        return Tries()
    return Tries(marks[-1]["tries"], max(min(marks[-1]["pause"], marks[-1]["until"] - time.time()), 0))


def _failures(run: Run, error: BaseException) -> list[Fields]:
    """Return the recorded failures that an error passes on, with those inside of them."""
    found = run.causes(error)
    for _, record in reversed(run.raised.copy().values()):
        if record not in found and any(record["order"] in one.get("causes", ()) for one in found):
            found.append(record)
    return found


def _is_handled(visit: Visit, error: BaseException, failures: list[Fields]) -> bool:
    """Whether a step of the node has followed an error, and so may have undone earlier ones."""
    errors = [other for one in providers.chain(error) for other in (one, one.__context__)]
    seen = max((call.seen for call in visit.calls if call.node and _acts(call)), default=0)
    return any(one is other for one in visit.handled for other in errors) or any(
        one["order"] <= seen for one in failures
    )


def _acts(call: Call) -> bool:
    return call.key.kind in ("step", "child") and not call.key.is_bookkeeping and not call.is_of_model


def _is_of_network(error: BaseException) -> bool:
    kinds = {kind.__name__ for one in providers.chain(error) for kind in type(one).__mro__}
    return bool(kinds & NETWORK or providers.verdict(error))


def _stop(run: Run, calls: list[Call]) -> None:
    """Interrupt the calls of a node that has timed out. The end of the run would wait for them."""
    with run.changed:
        stopped = [one for call in calls for one in run.replay.withdraw(call)]
        run.drop(stopped)
        run.replay.running.difference_update(stopped)


def retry(run: Run, visit: Visit, node: str | None, name: str, error: Exception, tries: Tries) -> bool | Fields:
    """Return whether the framework may run a node again, or the command with which a replay does."""
    failures, calls = _failures(run, error), list(visit.calls)
    acting = next(filter(_acts, calls), None)
    # The second try of a model replaces its failure, unless that has come from a record.
    if not visit.has_graph and not acting and all(call.error or call.key.is_bookkeeping for call in calls):
        return True
    if _is_handled(visit, error, failures):
        why = "a step has handled its error"
    elif any(one.get("last") for one in failures) or isinstance(error, ChildFailedError) or id(error) in run.expired:
        why = "the failure of its call is final"
    elif not failures and not _is_of_network(error):
        why = f"its own code has raised {type(error).__name__}"
    elif not node or CANCEL in run.records.by_key:
        why = "it cannot be resumed"
    else:
        if type(error).__name__ == TIMEOUT:
            _stop(run, calls)
        keys = [*map(key_of, failures), *(withdrawal_of(call.key) for call in calls if call.stage is Stage.WITHDRAWN)]
        mark = {**tries._asdict(), "until": time.time() + tries.pause, "calls": keys}
        number = len(_marks(run, node)) + 1
        return run.command("step", name=RETRY + node, occurrence=number, result=mark, seen=0)
    visit.forget()
    if acting and run.is_strict:
        run._note(f"the node `{name}` is not tried again, because {why}, and it would repeat `{acting.key.name:.60}`")
    elif acting:
        run._note(
            f"the node `{name}` is tried again with all its calls, such as `{acting.key.name:.60}`, because {why}"
        )
    return not (acting and run.is_strict)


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

"""Gives request keys to the commands of a step, which are sent again when the step is repeated, and checks given ones.

The key of a command without one follows from the step, the verb and its position.
A repeat with other content then stops the task. A key that followed from the content would pay again.
"""

from __future__ import annotations

import functools
import itertools
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

from .._errors import FatalError, Refusal, SetupError
from .._transport.http import log
from .._values.json import encode

if TYPE_CHECKING:
    from .._replay.steps import Scope
    from .._worker.task import Held
    from .blocking import Client

ADDING = {
    "auction.ask", "ballot.open", "journal.append", "kv.increment", "ledger.issue", "ledger.transfer", "mail.request",
    "mail.send", "pipeline.start", "queue.push", "queue.push_all", "queue.signal", "schedule.fire", "text.apply",
    "text.replace", "text.write", "topic.publish", "topic.publish_all",
}  # fmt: skip
"""Commands whose repetition has a second effect."""
CONDITIONS = ("unique", "id", "if_revision", "expected_revision")
"""Fields with which a program prevents that itself."""
LEASING = {"lock/acquire", "election/campaign"}
"""A stored reply to these would name a lease that has ended."""

running_work: Callable[[], Held | None] = type(None)
"""Returns what the running function works on. The layer of workers sets it."""


@functools.lru_cache(1024)
def _log(text: str) -> None:
    log.warning("%s", text)


def report(text: str) -> None:
    """Stop the running task. Other work gets a warning."""
    task: Any = running_work()
    if not hasattr(task, "_terms") or task._has_ended:
        _log(text)
    else:
        task._run.stop(text)
        task._run.check()


def steps_from(scope: Scope | None) -> Iterator[Scope]:
    """Give a step, and those around it."""
    while scope and scope.call:
        yield scope
        scope = scope.call.scope


def _step(client: Client) -> Scope | None:
    step = client._work._step() if client._work else None
    return step if step and step.call else None


def _key_of(step: Any) -> str:
    return str(step.task._key_of(step.call.key))


def step_key(client: Client) -> str | None:
    """Return the key of the step from which the request key of a client is made."""
    given = client._key
    return next((key for key in map(_key_of, steps_from(_step(client))) if key in given), None) if given else None


def refuse_key(client: Client, method: str) -> None:
    if client._key:
        raise SetupError(f"`{method}` takes no request key; call it on a client without one")


def without_key(client: Client, method: str) -> Client:
    """Return the client for a method that no stored reply can stand in for, or refuse its request key.

    The key of a step only asks that a repeated step has no second effect, which these methods see to themselves.
    """
    if not (client._is_of_step or step_key(client)):
        refuse_key(client, method)
    return client._without_key()


def _is_guarded(fields: dict[str, Any]) -> bool:
    if (parts := fields.get("tasks") or fields.get("events")) and all(map(_is_guarded, parts)):
        return True
    return fields.get("expected") == "none" or any(fields.get(name) is not None for name in CONDITIONS)


def _commands(path: str, fields: dict[str, Any]) -> list[tuple[str, dict[str, Any]]]:
    if path == "txn":
        return [pair for command in fields["commands"] for pair in command.items()]
    return [(path.replace("/", "."), fields)]


def _shield(path: str, fields: dict[str, Any]) -> None:
    """Mark the pushes of a shielded step, which a cancel by label leaves."""
    for name, own in _commands(path, fields):
        for task in own.get("tasks", [own]) if name.startswith("queue.push") else ():
            task["shielded"] = True


def _check_push(client: Client, path: str, fields: dict[str, Any]) -> None:
    task = running_work()
    if not (task and task._kind == "task" and task._is_limited and client._node.is_(task._client._node)):
        return
    for name, own in _commands(path, fields):
        if name.startswith("queue.push") and not all(one.get("parent") for one in own.get("tasks", [own])):
            _log(f"a task pushes to `{own.get('queue')}` outside of its budget and account; use `task.spawn`")


def check_timeout(client: Client, path: str) -> None:
    """Stop a step that goes on after the task has been told of its timeout. It may still cancel what it has begun."""
    for step in steps_from(_step(client)):
        if step.is_cut_off and step.call and isinstance(step.call.error, TimeoutError) and not path.endswith("/cancel"):
            raise FatalError(f"step `{step.path}` has timed out, so its client takes no more calls")


def check_sync(client: Client, *, has_edits: bool) -> None:
    without_key(client, "text.sync")
    if has_edits and (step := _step(client)):
        report(
            f"`text.sync` would edit twice if step `{step.path}` is repeated; "
            "use `text.replace` with a request key, or `text.write` with a `base` from an earlier step"
        )


def _with_lasting_key(client: Client, step: Any, path: str) -> Client:
    """Return a client whose request key means the same in every worker."""
    own = step_key(client)
    if own and path in LEASING:
        return client._without_key()
    if own == client._key and own != _key_of(step):
        report(f"step `{step.path}` uses the key of an enclosing step; read `task.step_key` in the step that sends it")
    if client._keys_of == "agent" and client._task is not None:  # The agent happens to be this worker.
        if own:
            return client._with_own_key(client._key)
        report(
            f"a worker that is not named `{client.agent_name}` would repeat the command of step `{step.path}`; "
            "leave out `as_agent`, or use `task.step_key`"
        )
    return client


@contextmanager
def unless_failed(client: Client) -> Iterator[None]:
    """Let a step use its request key again if the wait for an outcome fails."""
    try:
        yield
    except BaseException:
        if client._work:
            client._work._sent.pop(_place(client), None)
        raise


def _place(client: Client) -> tuple[object, ...]:
    return _step(client), client._key, client.space_name, client._table, client.agent_name


@contextmanager
def _keyed(client: Client, step: Any, verb: str) -> Iterator[Client]:
    """Give a client with the next request key of a step. A refused command leaves its key to the next one."""
    numbers, free = step.task._numbers_of_keys.setdefault((step, verb), (itertools.count(1), []))
    number = free.pop() if free else next(numbers)
    try:
        yield client.with_options(key=f"{step.task.step_key} {verb} {number}")
    except Refusal:
        free.append(number)
        raise


@contextmanager
def checked(client: Client, path: str, fields: dict[str, Any] | str) -> Iterator[Client]:
    """Check a request, and give the client that sends it."""
    if client._parent is None and path in ("queue/push", "queue/push_all", "txn") and not isinstance(fields, str):
        _check_push(client, path, fields)
    if not (step := _step(client)) or client._keys_of == "sdk" or isinstance(fields, str):
        yield client
        return
    if step.is_shielded:
        _shield(path, fields)
    commands = _commands(path, fields)
    adding = next((name for name, _ in commands if name in ADDING), None)
    what = f"`{adding or path.replace('/', '.')}` in step `{step.call and step.call.key.name}`"
    if adding and not client._key and not any(_is_guarded(own) for _, own in commands):
        with _keyed(client, step, adding) as keyed, checked(keyed, path, fields) as sender:
            yield sender
        return
    if adding and client._key and (client._task is None or client._table) and client._keys_of == "worker":
        report(f"in another space, the request key of {what} depends on the name of the worker; add `as_agent(NAME)`")
    try:
        yield _with_lasting_key(client, step, path) if client._key else client
    except Refusal as refusal:
        if refusal.reason == "key_reused":  # A loop would take it for a lost race, and never end.
            report(
                f"the request key of {what} has already carried out a command with other content; "
                "send one command in each step, and get its content in an earlier step"
            )
        raise
    if adding and client._work and step_key(client):
        mark = [hash(encode(commands))]
        first = client._work._sent.setdefault(_place(client), mark)
        if first is not mark and first == mark:
            report(f"{what} was sent twice with one request key, and carried out once; use a step for each command")

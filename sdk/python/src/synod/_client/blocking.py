"""The blocking client.

Client ──in_space · as_agent · with_options──▶ Client       cheap copies that share the connections
   ├─ queue · kv · mail · lock · …                          each command and query as a method
   ├─ txn()                                                 several commands, all or nothing
   └─ events()                                              a stream that resumes after a lost connection
"""

from __future__ import annotations

import json
import os
from collections.abc import Sequence
from contextlib import suppress
from types import TracebackType
from typing import TYPE_CHECKING, Any, Literal, TypeVar
from urllib.parse import quote

from .._errors import SetupError, SynodError
from .._lazy import Lazy, copied
from .._record import Record, takes
from .._transport import trace as _trace
from .._transport import wire as _wire
from .._transport.blocks import locks_around
from .._transport.events import Event, Events, of_events
from .._transport.http import Cancellation, Node, Tries
from .._transport.io import Blocking, finish
from .._transport.lease import LEAVE_PATIENCE, LEAVE_TIMEOUT, Lease
from .._values.json import encode
from ..verbs import agent as agents
from ..verbs import fleet, ledger, pipeline, schedule, space
from . import handles, repeats
from .table import Table, TableInfo

if TYPE_CHECKING:
    from .._worker.task import Held

R = TypeVar("R", bound=Record)
Self = TypeVar("Self", bound="Client")

_OF_TASKS = {
    "queue/push", "queue/push_all", "txn", "schedule/fire", "kv/put", "journal/append",
    "mail/send", "mail/request", "mail/reply", "topic/publish", "topic/publish_all",
}  # fmt: skip
"""The requests that name their task: they can push tasks, or store what is erased with it."""
_LEASES = {"agent/heartbeat", "agent/leave", "election/renew", "election/resign", "lock/release", "lock/renew"}
"""What the client of a task can still do after its question: keep and give back what blocks hold."""
_ENDS = {"queue.finish", "pipeline.finish", "mail.ack", "mail.reply", "topic.ack", "auction.done"}
"""The commands with which a function can end its work itself."""


class Client:
    """A client of a node. Without arguments it uses the node of this machine.

    Args:
        url: The address, or several separated by commas. Default: `$SYNOD_URL`, else the node of `data`.
        token: The token. Default: `$SYNOD_TOKEN`, also with `data`; else the owner's token in `data`.
        space: The space to use. Default: `$SYNOD_SPACE`, else `default`.
        agent: The agent to act as. Default: `$SYNOD_AGENT`, else that of the token.
        data: The data directory of a node on this machine. Default: `$SYNOD_DATA`, else that of `synod serve`.
        ca: A file with the authority that signed the certificate of the node. Default: `$SYNOD_CA`.
        timeout: How long one request may take, in seconds, in addition to the time that it asks the node to wait.
        patience: How long a request is repeated after lost connections and overload, in seconds.
        traceparent: The W3C trace context that requests belong to. Default: the active span of OpenTelemetry, else
            `$TRACEPARENT` with `$TRACESTATE` and `$BAGGAGE`.
    """

    agent = Lazy(agents.Agent)
    auction = Lazy(handles.Auction)
    ballot = Lazy(handles.Ballot)
    blob = Lazy(handles.Blob)
    doc = Lazy(handles.Doc)
    election = Lazy(handles.Election)
    fleet = Lazy(fleet.Fleet)
    journal = Lazy(handles.Journal)
    kv = Lazy(handles.Kv)
    ledger = Lazy(ledger.Ledger)
    lock = Lazy(handles.Lock)
    mail = Lazy(handles.Mail)
    pipeline = Lazy(pipeline.Pipeline)
    queue = Lazy(handles.Queue)
    schedule = Lazy(schedule.Schedule)
    space = Lazy(space.Space)
    text = Lazy(handles.Text)
    topic = Lazy(handles.Topic)

    def __init__(
        self,
        url: str | None = None,
        token: str | None = None,
        *,
        space: str | None = None,
        agent: str | None = None,
        data: str | os.PathLike[str] | None = None,
        ca: str | os.PathLike[str] | None = None,
        timeout: float = 15.0,
        patience: float = 30.0,
        traceparent: str | None = None,
    ) -> None:
        self._node = Node(url, token, data, ca, timeout)
        self._patience, self._timeout = patience, timeout
        self._headers = {"content-type": "application/json", "synod-timeout-ms": str(int(timeout * 1000))}
        self._key: str | None = None
        self._is_of_step = False
        """Whether the request key was made from the key of a step. A thread of that step cannot tell by itself."""
        self._keys_of: Literal["worker", "agent", "sdk"] = "worker"
        """Whether the function of a task has named an agent, or the SDK has chosen the request key."""
        self._table: str | None = None
        """The hash table that gets the calls instead of the space."""
        self._parent: int | None = None
        self._work: Held | None = None
        """The task or job whose function uses this client."""
        self._task: int | None = None
        """Its number, while this client acts as its holder: locks and request keys belong to it."""
        inherited = (os.environ.get(name.upper()) for name in _trace.HEADERS)
        self._set_trace(_trace.headers(traceparent) if traceparent else _trace.headers(*inherited))
        self._set_space(space or os.environ.get("SYNOD_SPACE") or "default")
        self._set_agent(agent or os.environ.get("SYNOD_AGENT"))
        self._follows_spans = not traceparent
        self._is_space_named = bool(space or os.environ.get("SYNOD_SPACE"))
        self._holder = None if url or data else os.environ.get("SYNOD_HOLDER")
        """In a program of `synod work`: the space and the agent of its task, as `SPACE/NAME`."""

    def _sender(self) -> str | None:
        """Return the task whose program sends a request: that of the running function, or of `synod work`."""
        if self._parent is not None:
            return str(self._parent) if self._parent == self._task else None
        is_holder = self._holder == f"{self.space_name}/{(self.agent_name or '').partition('@')[0]}"
        return os.environ.get("SYNOD_TASK") if is_holder else None

    def _set_space(self, name: str) -> None:
        self.space_name = name
        """The name of the space."""
        self._path = f"/v1/{quote(name, safe='')}/"

    def _set_agent(self, name: str | None) -> None:
        self.agent_name = name
        """The name or the handle of the agent."""
        if name is not None:
            self._headers = {**self._headers, "synod-agent": name.encode()}  # type: ignore[dict-item]

    def _set_trace(self, trace: _trace.Headers) -> None:
        self._trace = trace
        if "traceparent" in trace:
            self._headers = {**self._headers, "traceparent": trace["traceparent"]}

    def _trace_context(self) -> _trace.Headers:
        return _trace.current(self._trace) if self._follows_spans else self._trace

    def _in_spans(self: Self) -> Self:
        """Return a client whose calls belong to the active span."""
        other = self._derived()
        other._follows_spans = True
        return other

    @property
    def url(self) -> str:
        """The address of the node."""
        return self._node.url

    def spaces(self) -> list[str]:
        """Return the spaces that the token gives access to, without the shards of hash tables."""
        reply = self._node.send("GET", "/spaces", None, {}, patience=self._patience)
        return list(json.loads(reply)["spaces"])

    def tables(self) -> list[TableInfo]:
        """Return the hash tables that the token gives access to."""
        reply = self._node.send("GET", "/dht", None, {}, patience=self._patience)
        return [TableInfo(table) for table in json.loads(reply)["tables"]]

    def dht(self, table: str) -> Table:
        """Return a hash table of the node. Its calls have this client's agent and options, but not its space."""
        other = self._derived()
        other._table = table
        return Table(other)

    def _derived(self: Self) -> Self:
        return copied(self, type(self))

    def in_space(self: Self, name: str) -> Self:
        """Return a client for another space of the node."""
        other = self._derived()
        other._parent = other._task = None  # Numbers of this space.
        other._set_space(name)
        other._is_space_named = True
        return other

    def as_agent(self: Self, name: str) -> Self:
        """Return a client that acts as another agent, by its name or handle."""
        other = self._derived()
        other._set_agent(name)
        if name.partition("@")[0] != (self.agent_name or "").partition("@")[0]:
            other._task = None  # Another agent does not hold it.
        if "@" not in name or other._task is None:
            other._keys_of = "agent"
        return other

    def with_options(
        self: Self,
        *,
        key: str | None = None,
        if_lock: tuple[str, int] | None = None,
        if_term: tuple[str, int] | None = None,
        min_index: int | None = None,
        patience: float | None = None,
        traceparent: str | None = None,
        parent: int | None = None,
    ) -> Self:
        """Return a client whose calls have these options.

        Args:
            key: The request key. The node carries out a key only once for each agent, even if another process sends it
                again. With `task.client`, it does so once for each task, whichever worker holds it.
            if_lock: A name and a fence: commands are refused as stale unless the agent holds this lock.
            if_term: An election and a term: commands are refused as stale unless the agent leads it.
            min_index: Queries are answered from the state at this index or later.
            patience: How long a call is repeated after lost connections and overload, in seconds.
            traceparent: The W3C trace context that the calls belong to.
            parent: The task that led to the tasks that are pushed.
        """
        if key == "":
            repeats.report("an empty request key counts as none, so a command can be carried out twice; give it a text")
        other = self._derived()
        if key:
            other._key = key
            other._is_of_step = repeats.step_key(other) is not None
        other._parent = parent or self._parent
        other._patience = self._patience if patience is None else patience
        guards = (("synod-if-lock", if_lock), ("synod-if-term", if_term))
        options = {header: f"{guard[0]}@{guard[1]}".encode() for header, guard in guards if guard}
        if min_index is not None:
            options["synod-min-index"] = str(min_index).encode()
        other._headers = {**self._headers, **options}  # type: ignore[dict-item]
        if traceparent:
            other._set_trace(_trace.headers(traceparent))
            other._follows_spans = False
        return other

    def _with_own_key(self: Self, key: str | None) -> Self:
        """Return a client for calls that the SDK adds, which must not use the request key of the program."""
        if key is None and self._key is None:
            return self
        other = self._derived()
        other._key, other._task, other._keys_of = key, None, "sdk"
        return other

    def _without_key(self: Self) -> Self:
        """Return a client for leases and uploads: a stored reply would name one that has ended."""
        if self._key is None:
            return self
        other = self._derived()
        other._key = None
        return other

    def _leaving(self: Self) -> Self:
        """Return a client for calls that give something back. They wait only a few seconds for the node."""
        other = self._with_own_key(None).with_options(patience=LEAVE_PATIENCE)
        other._timeout = min(self._timeout, LEAVE_TIMEOUT)
        return other

    def call(self, machine: str, verb: str, fields: dict[str, Any] | None = None) -> dict[str, Any]:
        """Carry out `machine.verb` with these fields, and return the reply as a dictionary."""
        return self._send(f"{machine}/{verb}", self._completed(machine, verb, fields or {}))

    def _call(self, machine: str, verb: str, reply: type[R], fields: dict[str, Any]) -> R:
        return reply(self.call(machine, verb, fields))

    def _completed(self, machine: str, verb: str, fields: dict[str, Any]) -> dict[str, Any]:
        """Add the fields that follow from the task and from the enclosing blocks, unless the caller has set them."""
        if (machine, verb) == ("lock", "acquire"):
            known = {"inside": locks_around(self), "task": self._task}
            return {**{name: value for name, value in known.items() if value}, **fields}
        if (machine, verb) == ("queue", "progress") and self._work and fields.get("task", 0) == self._task:
            return self._work._with_answers(fields)
        if self._work and fields.get("fence") == self._work.fence and f"{machine}.{verb}" in _ENDS:
            self._work._ends_itself = True
        if self._parent is None or machine != "queue":
            return fields
        if verb == "push_all":
            return {**fields, "tasks": [{"parent": self._parent, **task} for task in fields["tasks"]]}
        return {"parent": self._parent, **fields} if verb == "push" else fields

    def _request(
        self, path: str, fields: dict[str, Any] | str, trace: _trace.Headers | None = None
    ) -> tuple[str, str, bytes, dict[str, Any]]:
        """Return method, path, body and headers of a call. The fields may be encoded already."""
        headers: dict[str, Any] = {**self._headers, "idempotency-key": (self._key or os.urandom(16).hex()).encode()}
        if self._key and self._task is not None:
            headers["synod-task"] = str(self._task)
        if path in _OF_TASKS and (sender := self._sender()):
            headers["synod-parent"] = sender
        if path in _trace.PUSHES:
            headers.update(trace or self._trace_context())
        elif self._follows_spans and (span := _trace.active()):
            headers["traceparent"] = span
        if self._work and path not in _LEASES:
            self._work._go_on()
            repeats.check_timeout(self, path)
        if self._table is None:
            path = self._path + path
        else:
            path = f"/dht/{quote(self._table, safe='')}/{path.partition('/')[2]}"
        return "POST", path, (fields if isinstance(fields, str) else encode(fields)).encode(), headers

    def _send(
        self, path: str, fields: dict[str, Any] | str, patience: float | None = None, wait_ms: int = 0
    ) -> dict[str, Any]:
        wait = ((0 if isinstance(fields, str) else fields.get("wait_ms")) or wait_ms) / 1000
        patience = self._patience if patience is None else patience
        with repeats.checked(self, path, fields) as sender, _trace.sending(self, path, fields) as span:
            request = sender._request(path, fields, span and _trace.current(self._trace))
            reply: dict[str, Any] = json.loads(self._node.send(*request, wait, patience, self._timeout))
            _trace.sent(span, reply)
        return reply

    async def _send_async(
        self, path: str, fields: dict[str, Any] | str, wait_ms: int = 0, cancellation: Cancellation | None = None
    ) -> dict[str, Any]:
        wait = ((0 if isinstance(fields, str) else fields.get("wait_ms")) or wait_ms) / 1000
        with repeats.checked(self, path, fields) as sender, _trace.sending(self, path, fields) as span:
            request = sender._request(path, fields, span and _trace.current(self._trace))
            tries = Tries(self._node, self._patience, True, wait)
            reply: dict[str, Any] = json.loads(
                await _wire.send(self._node, request, tries, self._timeout + wait, cancellation)
            )
            _trace.sent(span, reply)
        return reply

    def first(self, *commands: dict[str, dict[str, Any]]) -> list[dict[str, Any]]:
        """Wait with several commands until the first one has a result; the others are withdrawn.

        Each command is `{"machine.verb": {…}}`. Give all of them the same `wait_ms`.
        A result has the number `n` of its command, from 0, and a `reply` or a `refusal`.
        """
        fields, wait_ms = self._first(commands)
        first: list[dict[str, Any]] = self._send("first", fields, wait_ms=wait_ms)["first"]
        return first

    def _first(self, commands: Sequence[dict[str, dict[str, Any]]]) -> tuple[dict[str, Any], int]:
        """Return the fields for `first`, and the longest wait."""
        sent = [
            {name: self._completed(*name.partition(".")[::2], fields) for name, fields in command.items()}
            for command in commands
        ]
        return {"commands": sent}, max(
            fields.get("wait_ms") or 0 for command in commands for fields in command.values()
        )

    def txn(self) -> Transaction:
        """Begin a transaction. The commands in its `with` block take effect together, or not at all."""
        return Transaction(self)

    def events(
        self,
        *,
        after: str | None = None,
        event: str | None = None,
        machine: str | None = None,
        match: str | None = None,
    ) -> Events[Event]:
        """Iterate over the events of the space, from now on or after the event with the id `after`.

        The space need not exist yet.

        Args:
            after: The id of an event. The stream continues after it.
            event: Only events of these types, such as `queue.finished`; several are separated by commas.
            machine: Only events of these state machines, such as `queue`; several are separated by commas.
            match: Only events whose subject begins with this, such as the name of a queue.
        """
        return Events(self, finish(of_events(Blocking(self), after=after, event=event, machine=machine, match=match)))

    @takes(agents.Agent.join)
    def join(self, name: str | None = None, **options: Any) -> Session:
        """Join as an agent. Other agents and people then see that it is alive.

        Use it in a `with` block, which gives a client that acts as this agent, and leaves at its end.
        The arguments are those of `agent.join`. Without a name, the node chooses one.
        """
        return Session(self, name, options)


class Session:
    """The presence of an agent, for a `with` block."""

    def __init__(self, client: Client, name: str | None, options: dict[str, Any]) -> None:
        self._client = client.as_agent(name) if name else client
        self._name, self._options = name, options

    async def enter(self, io: Blocking) -> Client:
        """Join, and keep the session alive."""
        joined = await io.of(repeats.without_key(self._client, "join")).agent.join(self._name, **self._options)
        self._joined = self._client.as_agent(joined.handle)
        self._lease = Lease(self._joined, 0, "agent", "heartbeat", {}, lambda why: None, joined.ttl_ms)
        return self._joined

    async def exit(self, io: Blocking, has_failed: bool) -> None:
        """Leave."""
        self._lease.end()
        with suppress(SynodError):  # It also ends by itself.
            await io.of(self._joined._leaving()).agent.leave()

    def __enter__(self) -> Client:
        return finish(self.enter(Blocking(self._client)))

    def __exit__(self, *_: object) -> None:
        finish(self.exit(Blocking(self._client), False))


class Transaction(Client):
    """Several commands, all or nothing.

    Its methods return replies that are empty until the block has ended.
    If the block raises an exception, nothing is sent.
    """

    def __init__(self, client: Client) -> None:
        self.__dict__ = copied(client, Client).__dict__
        self._commands: list[dict[str, dict[str, Any]]] = []
        self._replies: list[Record] = []
        self._keys: set[str | None] = set()
        """The request keys with which its commands were added."""

    def _call(self, machine: str, verb: str, reply: type[R], fields: dict[str, Any]) -> R:
        self._commands.append({f"{machine}.{verb}": self._completed(machine, verb, fields)})
        self._keys.add(self._key)
        self._replies.append(later := reply.__new__(reply))
        return later

    def dht(self, table: str) -> Table:
        """Raise an error: a transaction covers one space."""
        raise SetupError(f"table `{table}` cannot be part of a transaction; use `if_revision`, or `kv`")

    def commit(self) -> None:
        """Send the commands. The `with` block does this at its end."""
        self._committed(self._send("txn", self._fields()))

    def _fields(self) -> dict[str, Any]:
        if self._keys - {self._key, None}:
            raise SetupError("a command of a transaction takes no request key; give one before `txn()`")
        return {"commands": self._commands}

    def _committed(self, answer: dict[str, Any]) -> None:
        for record, reply in zip(self._replies, answer["replies"], strict=True):
            record._read(reply)
        self._commands, self._replies, self._keys = [], [], set()

    def __enter__(self) -> Transaction:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        if kind is None and self._commands:
            self.commit()

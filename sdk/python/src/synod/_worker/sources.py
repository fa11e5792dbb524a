"""The commands with which a worker gets, renews and ends each kind of work. Nothing here sends a command."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from .._client.asynchronous import AsyncClient
from .._client.blocking import Client
from .._record import encoded
from .._replay.steps import Terms
from ..verbs.auction import AttendAward
from ..verbs.errors import ConflictError, NotFoundError
from ..verbs.mail import ReceiveMessage
from ..verbs.pipeline import TakeJob
from ..verbs.queue import ClaimTask
from ..verbs.topic import FetchMessage
from .held import AsyncAward, AsyncMail, AsyncMessage, AsyncTerm, Award, Mail, Message, Term
from .task import AsyncJob, AsyncTask, Held, Job, Task

Fields = dict[str, Any]
Command = tuple[str, Fields]
"""A verb of the machine of a source, and its fields."""


@dataclass(frozen=True)
class Failure:
    """Why an attempt has ended without a result."""

    reason: str
    is_fatal: bool = False
    retry_ms: int | None = None
    """Set if nothing was wrong with the work: the worker stops, or has met a rate limit."""
    steps: Fields | None = None
    """Which recorded failures have caused it."""


def given(**fields: Any) -> Fields:
    """Return the fields that have a value, with bytes encoded."""
    return encoded({name: value for name, value in fields.items() if value is not None})


class Source:
    """A kind of work."""

    machine: str
    listed: str
    """The field of a reply that has the grants."""
    takes_usage = False
    """Whether the commands that end work take its usage. Otherwise `fleet.spend` does."""

    def __init__(self, name: str) -> None:
        self.name = name

    def prepare(self, client: Client) -> None:
        """Do what is needed once, before the first claim."""

    def take(self, count: int, lease_ms: int) -> Command:
        """Ask for work."""
        raise NotImplementedError

    def grants(self, reply: Fields) -> Sequence[Fields]:
        """Return the work in a reply."""
        grants: Sequence[Fields] = reply.get(self.listed, ())
        return grants

    def hold(self, client: Client | AsyncClient, grant: Fields) -> Held:
        """Make what the function gets."""
        raise NotImplementedError

    def names(self, held: Any) -> Fields:
        """Return the fields that name work and its fence."""
        return {held._kind: held.id, "fence": held.fence}

    def renew(self, held: Held, lease_ms: int) -> Command:
        """Renew a lease."""
        return "extend", {**self.names(held), "lease_ms": lease_ms}

    def finish(self, held: Any, result: Any, usage: Any) -> Command:
        """Hand in a result."""
        raise NotImplementedError

    def fail(self, held: Held, failure: Failure, usage: Any) -> Command:
        """Report a failure."""
        terms = given(reason=failure.reason, fatal=failure.is_fatal or None, retry_ms=failure.retry_ms, usage=usage)
        if failure.retry_ms is not None and not self.takes_usage:
            terms["uncounted"] = True
        return "fail" if self.takes_usage else "nack", {**self.names(held), **terms, **(failure.steps or {})}

    def release(self, held: Held) -> Command:
        """Give work back, because the worker stops."""
        return ("release", self.names(held)) if self.takes_usage else self.fail(held, STOPPED, None)


STOPPED = Failure("the worker was stopped", retry_ms=0)


def _pick(
    client: Client | AsyncClient, blocking: Callable[..., Held], awaiting: Callable[..., Held], *more: Any
) -> Held:
    return (awaiting if isinstance(client, AsyncClient) else blocking)(client, *more)


class Tasks(Source):
    """The tasks of a queue."""

    machine, listed, takes_usage = "queue", "tasks", True

    def __init__(self, name: str, expose: str | None = None) -> None:
        super().__init__(name)
        self._expose, self.terms = expose, Terms()
        self.process: int | None = None
        """The number by which the node watches this worker."""

    def __str__(self) -> str:
        return f"tasks of queue {self.name}"

    def prepare(self, client: Client) -> None:
        if self._expose is not None:
            client.queue.expose(self.name, self._expose)

    def take(self, count: int, lease_ms: int) -> Command:
        return "claim", given(queue=self.name, max=count, lease_ms=lease_ms, process=self.process)

    def hold(self, client: Client | AsyncClient, grant: Fields) -> Held:
        return _pick(client, Task, AsyncTask, self.name, ClaimTask(grant), self.terms)

    def finish(self, held: Held, result: Any, usage: Any) -> Command:
        fields = given(task=held.id, fence=held.fence, result=result, usage=usage)
        return "finish", {**fields, "restart_unread": True} if self.terms.restart_unread else fields


class Jobs(Source):
    """The jobs of a stage."""

    machine, listed, takes_usage = "pipeline", "jobs", True

    def __init__(self, pipeline: str, stage: str) -> None:
        self.name, self.stage = pipeline, stage

    def __str__(self) -> str:
        return f"jobs of stage {self.stage} of pipeline {self.name}"

    def take(self, count: int, lease_ms: int) -> Command:
        return "take", {"pipeline": self.name, "stage": self.stage, "max": min(count, 100), "lease_ms": lease_ms}

    def hold(self, client: Client | AsyncClient, grant: Fields) -> Held:
        return _pick(client, Job, AsyncJob, self.name, TakeJob(grant))

    def finish(self, held: Job, result: Any, usage: Any) -> Command:
        if held._is_fan_out:
            outputs = [encoded({"body": each}) for each in result or ()]
            return "finish", given(**self.names(held), outputs=outputs, usage=usage)
        return "finish", given(**self.names(held), output=result, usage=usage)


class Mailbox(Source):
    """The mail of an agent."""

    machine, listed = "mail", "messages"

    def __str__(self) -> str:
        return "its mail"

    def take(self, count: int, lease_ms: int) -> Command:
        return "receive", {"max": min(count, 100), "lease_ms": lease_ms}

    def hold(self, client: Client | AsyncClient, grant: Fields) -> Held:
        return _pick(client, Mail, AsyncMail, ReceiveMessage(grant))

    def finish(self, held: Mail, result: Any, usage: Any) -> Command:
        # Two workers would answer each other without end.
        if result is None or held.reply_to is not None:
            return "ack", self.names(held)
        return "reply", given(**self.names(held), body=result)


class Group(Source):
    """The messages of a consumer group."""

    machine, listed = "topic", "messages"

    def __init__(self, group: str, topic: str, from_: str | None) -> None:
        self.name, self.topic, self.from_ = group, topic, from_

    def __str__(self) -> str:
        return f"messages of group {self.name} on {self.topic}"

    def prepare(self, client: Client) -> None:
        try:
            client.topic.join(self.name, self.topic, from_=self.from_)
        except NotFoundError:  # A topic begins with its first message, which may come later.
            with suppress(ConflictError):
                client.topic.create(self.topic)
            client.topic.join(self.name, self.topic, from_=self.from_)

    def take(self, count: int, lease_ms: int) -> Command:
        return "fetch", {"group": self.name, "max": count, "lease_ms": lease_ms}

    def hold(self, client: Client | AsyncClient, grant: Fields) -> Held:
        return _pick(client, Message, AsyncMessage, self.name, FetchMessage(grant))

    def names(self, held: Message) -> Fields:
        return {"group": self.name, "topic": held.topic, "offset": held.id, "fence": held.fence}

    def finish(self, held: Message, result: Any, usage: Any) -> Command:
        return "ack", self.names(held)


class Market(Source):
    """The awards of a market. They come whenever a bid wins, so the worker always listens."""

    machine, listed = "auction", "awards"

    def __init__(self, market: str, bid: Callable[[Any], Any]) -> None:
        self.name, self.bid = market, bid

    def __str__(self) -> str:
        return f"auctions of market {self.name}"

    def take(self, count: int, lease_ms: int) -> Command:
        return "attend", {"market": self.name, "max": 100}

    def hold(self, client: Client | AsyncClient, grant: Fields) -> Held:
        return _pick(client, Award, AsyncAward, AttendAward(grant))

    def finish(self, held: Held, result: Any, usage: Any) -> Command:
        return "done", given(**self.names(held), result=result)

    def fail(self, held: Held, failure: Failure, usage: Any) -> Command:
        return "fail", {**self.names(held), "reason": failure.reason}


class Office(Source):
    """The terms of an election."""

    machine = "election"

    def __init__(self, election: str, every: float | None) -> None:
        if every is not None and not every > 0:
            raise ValueError(f"every takes seconds above 0, not {every}")
        self.name, self.every = election, every

    def __str__(self) -> str:
        return f"the lead of election {self.name}"

    def take(self, count: int, lease_ms: int) -> Command:
        return "campaign", {"election": self.name, "ttl_ms": lease_ms}

    def grants(self, reply: Fields) -> Sequence[Fields]:
        return [reply]

    def hold(self, client: Client | AsyncClient, grant: Fields) -> Held:
        return _pick(client, Term, AsyncTerm, self.name, grant["term"])

    def names(self, held: Held) -> Fields:
        return {"election": self.name, "term": held.id}

    def renew(self, held: Held, lease_ms: int) -> Command:
        return "renew", {**self.names(held), "ttl_ms": lease_ms}

    def finish(self, held: Held, result: Any, usage: Any) -> Command:
        return "resign", self.names(held)

    def fail(self, held: Held, failure: Failure, usage: Any) -> Command:
        return "resign", self.names(held)

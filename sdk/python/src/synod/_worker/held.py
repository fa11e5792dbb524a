"""The messages, awards and terms that workers give to their functions. Tasks and jobs are in `task`."""

from __future__ import annotations

from typing import Any

from .._client.asynchronous import AsyncClient
from .._client.blocking import Client
from ..verbs.auction import AttendAward
from ..verbs.mail import ReceiveMessage
from ..verbs.topic import FetchMessage
from .task import Body, Held


class Mail(Held[Body]):
    """A message from the mailbox of the worker."""

    _kind = "message"

    def __init__(self, client: Client | AsyncClient, received: ReceiveMessage) -> None:
        super().__init__(client, received.message, received.fence, received.body, received.attempt)
        self._is_redacted = hasattr(received, "body_redacted")
        self.sender = received.from_
        """The agent that sent it."""
        self.subject = received.subject
        """The subject."""
        self.reply_to = received.reply_to
        """The message that it replies to."""


class Message(Held[Body]):
    """A message of a topic, as a member of a group gets it. Its `id` is its offset."""

    _kind = "message"

    def __init__(self, client: Client | AsyncClient, group: str, fetched: FetchMessage) -> None:
        super().__init__(client, fetched.offset, fetched.fence, fetched.body, fetched.attempt)
        self._is_redacted = hasattr(fetched, "body_redacted")
        self.group = group
        """The group."""
        self.topic = fetched.topic
        """The topic."""
        self.sender = fetched.from_
        """The agent that published it."""
        self.key = fetched.key
        """Its key. Messages with the same key are handled one after the other."""
        self.type = fetched.type
        """Its type."""
        self.headers = {header.name: header.value for header in fetched.headers}
        """Its headers."""

    def _attributes(self) -> dict[str, Any]:
        return {"messaging.consumer.group.name": self.group, "messaging.destination.name": self.topic}


class Award(Held[Body]):
    """An auction that the worker has won. Its `body` is the task."""

    _kind = "auction"

    def __init__(self, client: Client | AsyncClient, won: AttendAward) -> None:
        super().__init__(client, won.auction, won.fence, won.task, 1)
        self._is_redacted = hasattr(won, "task_redacted")
        self.market = won.market
        """The market."""
        self.by = won.by
        """The agent that opened the auction."""
        self.price = won.price
        """What the work earns, rounded up to a whole number as a ledger needs it."""
        self.exact_price = float(won.exact_price or won.price)
        """The same with its decimals."""


class Term(Held[None]):
    """The time in which the worker leads. The commands of its `client` are refused once another leads."""

    _kind = "term"

    def __init__(self, client: Client | AsyncClient, election: str, term: int) -> None:
        super().__init__(client, term, term, None, 1)
        self.election = election
        """The election."""

    def _function_client(self) -> Client:
        return super()._function_client().with_options(if_term=(self.election, self.id))


class _Awaiting(Held[Body]):
    @property
    def client(self) -> AsyncClient:  # type: ignore[override]
        """A client for this work, whose methods are awaited."""
        return self._either or self._async_client


class AsyncMail(_Awaiting[Body], Mail[Body]):
    """A message from the mailbox, for a coroutine."""


class AsyncMessage(_Awaiting[Body], Message[Body]):
    """A message of a topic, for a coroutine."""


class AsyncAward(_Awaiting[Body], Award[Body]):
    """An award, for a coroutine."""


class AsyncTerm(_Awaiting[Any], Term):
    """A term, for a coroutine."""

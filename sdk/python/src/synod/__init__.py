"""Coordinate agents with Synod: work queues, mail, topics, locks, elections and shared state.

    import synod

    @synod.worker("review", concurrency=4)
    def review(task):
        return f"looks good: {task.body}"

    synod.run()

`Client` has every command and query as a method, `AsyncClient` the same for asyncio.
"""

from ._adapters.history import History
from ._client.asynchronous import AsyncClient
from ._client.ballot import Key
from ._client.blocking import Client, Transaction
from ._client.calls import Folded
from ._client.doc import DocCopy
from ._client.table import AsyncTable, KeyPlace, Table, TableInfo
from ._client.text import TextCopy
from ._errors import (
    AgentError,
    AgentRejectedError,
    CancelledError,
    FailedError,
    FatalError,
    Fault,
    OutageError,
    OverloadedError,
    RateLimitedError,
    Refusal,
    SetupError,
    StreamError,
    SynodError,
    UnavailableError,
    UnknownError,
)
from ._meter.purse import Reservation
from ._meter.recorded import step
from ._meter.switch import meter
from ._record import Page, Record, Reply
from ._replay.sagas import Saga
from ._replay.steps import Child, StepError, Suspended, TaskCancelled
from ._transport.events import Event, Events
from ._transport.lease import LeaseLostError
from ._values.merge import Rule
from ._values.scale import Scale
from ._values.types import PayloadError
from ._worker.current import current_task
from ._worker.decorators import auction_worker, group_worker, leader, mail_worker, worker
from ._worker.held import AsyncAward, AsyncMail, AsyncMessage, AsyncTerm, Award, Mail, Message, Term
from ._worker.task import AsyncJob, AsyncTask, Job, Task
from ._worker.typed import Queue
from ._worker.work import Worker, run
from .verbs.errors import (
    ConflictError,
    DeniedError,
    ExhaustedError,
    ExpiredError,
    GoneError,
    HeldError,
    InvalidError,
    NotFoundError,
    StaleError,
    UnauthenticatedError,
    UnsupportedError,
)

__all__ = [
    "AgentError",
    "AgentRejectedError",
    "AsyncAward",
    "AsyncClient",
    "AsyncJob",
    "AsyncMail",
    "AsyncMessage",
    "AsyncTable",
    "AsyncTask",
    "AsyncTerm",
    "Award",
    "CancelledError",
    "Child",
    "Client",
    "ConflictError",
    "DeniedError",
    "DocCopy",
    "Event",
    "Events",
    "ExhaustedError",
    "ExpiredError",
    "FailedError",
    "FatalError",
    "Fault",
    "Folded",
    "GoneError",
    "HeldError",
    "History",
    "InvalidError",
    "Job",
    "Key",
    "KeyPlace",
    "LeaseLostError",
    "Mail",
    "Message",
    "NotFoundError",
    "OutageError",
    "OverloadedError",
    "Page",
    "PayloadError",
    "Queue",
    "RateLimitedError",
    "Record",
    "Refusal",
    "Reply",
    "Reservation",
    "Rule",
    "Saga",
    "Scale",
    "SetupError",
    "StaleError",
    "StepError",
    "StreamError",
    "Suspended",
    "SynodError",
    "Table",
    "TableInfo",
    "Task",
    "TaskCancelled",
    "Term",
    "TextCopy",
    "Transaction",
    "UnauthenticatedError",
    "UnavailableError",
    "UnknownError",
    "UnsupportedError",
    "Worker",
    "auction_worker",
    "current_task",
    "group_worker",
    "leader",
    "mail_worker",
    "meter",
    "run",
    "step",
    "worker",
]

"""Coordinate agents with Synod: work queues, mail, topics, locks, elections and shared state.

    import synod

    @synod.worker("review", concurrency=4)
    def review(task):
        return f"looks good: {task.body}"

    synod.run()

`Client` has every command and query as a method, `AsyncClient` the same for asyncio.
"""

from ._asyncio import AsyncClient
from ._ballot import Key
from ._client import Client, Transaction
from ._doc import DocCopy
from ._errors import (
    CancelledError,
    FatalError,
    Fault,
    OverloadedError,
    Refusal,
    SetupError,
    SynodError,
    UnavailableError,
    UnknownError,
)
from ._events import Event, Events
from ._lease import LeaseLostError
from ._merge import Rule
from ._record import Page, Record, Reply
from ._task import AsyncJob, AsyncTask, Job, Task
from ._text import TextCopy
from ._work import Worker, run, worker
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
    "AsyncClient",
    "AsyncJob",
    "AsyncTask",
    "CancelledError",
    "Client",
    "ConflictError",
    "DeniedError",
    "DocCopy",
    "Event",
    "Events",
    "ExhaustedError",
    "ExpiredError",
    "FatalError",
    "Fault",
    "GoneError",
    "HeldError",
    "InvalidError",
    "Job",
    "Key",
    "LeaseLostError",
    "NotFoundError",
    "OverloadedError",
    "Page",
    "Record",
    "Refusal",
    "Reply",
    "Rule",
    "SetupError",
    "StaleError",
    "SynodError",
    "Task",
    "TextCopy",
    "Transaction",
    "UnauthenticatedError",
    "UnavailableError",
    "UnknownError",
    "UnsupportedError",
    "Worker",
    "run",
    "worker",
]

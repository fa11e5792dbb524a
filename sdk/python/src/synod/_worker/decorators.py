"""The decorators that make workers, with their types."""

from __future__ import annotations

import sys
from collections.abc import Awaitable, Callable, Coroutine, Sequence
from typing import TYPE_CHECKING, Any, Generic, Protocol, TypedDict, TypeVar, overload

from .._client.blocking import Client
from ..verbs.auction import AttendAsk
from .held import AsyncAward, AsyncMail, AsyncMessage, AsyncTerm, Award, Mail, Message, Term
from .sources import Group, Jobs, Mailbox, Market, Office, Source, Tasks
from .task import AsyncJob, AsyncTask, Job, Task
from .work import Handler, Worker, workers

T = TypeVar("T")
W = TypeVar("W")
In = TypeVar("In")
Out = TypeVar("Out")
Work = TypeVar("Work")
AsyncWork = TypeVar("AsyncWork")

if TYPE_CHECKING:
    from typing_extensions import Unpack

    class _Keeping(TypedDict, total=False):
        lease_ms: int
        grace: float
        capabilities: Sequence[str]
        client: Client | None

    class _Slots(_Keeping, total=False):
        concurrency: int

    class _Named(_Keeping, total=False):
        name: str | None

    class _Options(_Slots, _Named, total=False):
        pass

    class _Durable(_Options, total=False):
        strict: bool
        cancel_grace: float | None
        restart_unread: bool
        prompts: bool

    class _Function(Worker, Generic[W, T, In, Out]):
        """A worker that can be called like its function."""

        def __call__(self, work: W, /) -> T: ...
        async def push(self, body: In, **terms: Any) -> int: ...
        async def call(self, body: In, **terms: Any) -> Out: ...
        def push_sync(self, body: In, **terms: Any) -> int: ...
        def call_sync(self, body: In, **terms: Any) -> Out: ...

    class _OfQueue(Protocol):
        @overload
        def __call__(
            self, handler: Callable[[AsyncTask[In]], Coroutine[Any, Any, Out]], /
        ) -> _Function[AsyncTask[In], Awaitable[Out], In, Out]: ...
        @overload
        def __call__(self, handler: Callable[[Task[In]], Out], /) -> _Function[Task[In], Out, In, Out]: ...

    class _Decorator(Protocol[Work, AsyncWork]):
        @overload
        def __call__(self, handler: Callable[[Work], T], /) -> _Function[Work, T, Any, Any]: ...
        @overload
        def __call__(
            self, handler: Callable[[AsyncWork], Awaitable[T]], /
        ) -> _Function[AsyncWork, Awaitable[T], Any, Any]: ...


def _decorator(source: Source, **options: Any) -> Any:
    if callable(source.name):
        raise TypeError('the decorator needs a name, as in `@synod.worker("review")`')

    def decorate(handler: Handler) -> Worker:
        # Annotations that are postponed may name what is local to the caller.
        workers.append(made := Worker(source, handler, _names=sys._getframe(1).f_locals, **options))
        return made

    return decorate


@overload
def worker(queue: str, *, stage: None = None, expose: str | None = None, **options: Unpack[_Durable]) -> _OfQueue: ...
@overload
def worker(queue: str, *, stage: str, **options: Unpack[_Options]) -> _Decorator[Job, AsyncJob]: ...
def worker(
    queue: str,
    *,
    stage: str | None = None,
    concurrency: int = 1,
    lease_ms: int = 30_000,
    grace: float = 10.0,
    capabilities: Sequence[str] = (),
    name: str | None = None,
    client: Client | None = None,
    expose: str | None = None,
    strict: bool = False,
    cancel_grace: float | None = None,
    restart_unread: bool = False,
    prompts: bool = False,
) -> Any:
    """Make a function a worker, which `synod.run()` starts.

    The function gets a `Task` and returns its result. It may be a coroutine function.
    If it is annotated like `(task: Task[Review]) -> Verdict`, bodies and results have these types.

    Args:
        queue: The queue whose tasks it carries out; with `stage`, the pipeline.
        stage: The stage whose jobs it carries out. The function gets a `Job`. If the stage fans out, it returns a list.
        concurrency: How many tasks it carries out at the same time, on threads or as coroutines.
        lease_ms: How long a task stays with this worker if the process dies. The lease is renewed while it lives.
        grace: How long running functions may take to end after SIGTERM, in seconds. Then their tasks are released.
        capabilities: The capabilities of this worker, for tasks that need one.
        name: The agent's name. Default: that of the client, else the queue and the host, such as `review-laptop`.
        client: The client to use. Default: the node of this machine, or of `$SYNOD_URL`.
        expose: Makes the queue an agent that others can call over A2A, with this description.
        strict: Has no effect; the checks of a replay are always on.
        cancel_grace: After a cancel, calls raise `TaskCancelled`, and shielded steps have this many seconds to undo.
        restart_unread: Restart a task that returns while a signal that it has waited for is unread.
        prompts: Store the prompts of models in the transcript of each task, for the console.
    """
    if stage is not None and expose is not None:
        raise TypeError("only a queue can be exposed, not the stage of a pipeline; leave out `expose`")
    return _decorator(
        Tasks(queue, expose) if stage is None else Jobs(queue, stage), concurrency=concurrency, lease_ms=lease_ms,
        grace=grace, capabilities=capabilities, name=name, client=client, cancel_grace=cancel_grace,
        restart_unread=restart_unread, prompts=prompts,
    )  # fmt: skip


def mail_worker(name: str, **options: Unpack[_Slots]) -> _Decorator[Mail, AsyncMail]:
    """Make a function handle the mail of the agent with this name. The options are those of `worker`.

    What it returns is the reply; there is none for `None`, or to a message that is itself a reply.
    """
    return _decorator(Mailbox(name), name=name, **options)  # type: ignore[no-any-return]


def group_worker(
    group: str, topic: str, *, from_: str | None = None, **options: Unpack[_Options]
) -> _Decorator[Message, AsyncMessage]:
    """Make a function a member of a consumer group on a topic or pattern. The options are those of `worker`.

    A new group begins at the oldest message, or with `from_="end"` at the next one.
    """
    return _decorator(Group(group, topic, from_), **options)  # type: ignore[no-any-return]


def auction_worker(
    market: str, *, bid: Callable[[AttendAsk], float | Awaitable[float | None] | None], **options: Unpack[_Options]
) -> _Decorator[Award, AsyncAward]:
    """Make a function carry out the auctions that it wins in a market. The options are those of `worker`.

    `bid` gets each call for bids, with its `task`, and returns a cost, or `None` to decline.
    Bids rank with up to six decimals; for costs below 1, use `Scale`. A worker without a free slot declines.
    Each bidder needs a name of its own, so the default one also has the number of the process.
    """
    return _decorator(Market(market, bid), **options)  # type: ignore[no-any-return]


def leader(election: str, *, every: float | None = None, **options: Unpack[_Named]) -> _Decorator[Term, AsyncTerm]:
    """Make a function run in only one of several processes. The options are those of `worker`.

    With `every`, the leader calls it again after each pause of so many seconds.
    Without, it resigns when the function ends. After an exception it resigns too.
    It campaigns again after the same pause, or one second. A new leader calls the function at once.
    """
    return _decorator(Office(election, every), **options)  # type: ignore[no-any-return]

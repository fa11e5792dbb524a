"""The dispatcher of a worker: it claims and reports in batches, in one event loop.

    free slots ──▶ one waiting claim for all of them ──▶ functions, as coroutines or on threads
        ▲                                                   │ results gather while a report is on its way
        └── fewer tasks came ◀── one request: finish all, and claim as many ◀──┘

A slot is free, asked for, or busy, so the worker never begins more than it has slots.
A task that waits for a person in the middle of a call lends its slot, and goes on without waiting to get it back.
A batch that is refused is sent again result by result, so one bad result fails only its own task.
"""

from __future__ import annotations

import asyncio
import contextvars
import time
from collections import deque
from collections.abc import Callable, Coroutine, Sequence
from contextlib import suppress
from typing import Any

from .._client.asynchronous import AsyncClient
from .._client.blocking import Client
from .._errors import CancelledError, Fault, Refusal, SynodError, is_final
from .._replay.recorder import Recorder
from .._transport.http import Cancellation, log
from .._transport.wire import sleep
from .._values.json import encode
from ..verbs.errors import ExhaustedError, HeldError, StaleError
from .attempt import Attempts, Result
from .presence import Presence
from .sources import Market, Office, Source, Tasks
from .task import Held
from .watch import Watch

CLAIM_MS = 20_000
"""How long one claim waits; then it is repeated."""
CLAIM_MAX = 1_000
"""The most work in one claim."""
BATCH_MAX = 200
BATCH_BYTES = 256 << 10
"""The most results in one request, and their size."""
ALONE_MAX = 64
"""How many results that need a request of their own are on their way at a time."""
LENT_MAX = 1_000
"""How many tasks may lend their slots."""
UNREAD = "task %s has ended with signals that it has not received; see `synod why %s`, and the option `restart_unread`"
TERM_PAUSE = 1.0
"""The shortest pause between two terms of the same worker, in seconds."""


class Rest:
    """Waits while the node refuses claims: after too many failures, during a pause, or at a limit of leases."""

    def __init__(self, source: Source) -> None:
        self._source, self.until = source, 0.0

    def pause(self, refusal: Refusal) -> float:
        """Log the refusal unless that is done already, and return the pause in seconds."""
        now, pause = time.monotonic(), max(refusal.retry_after_ms or 1_000, 100) / 1000
        if now > self.until:
            log.warning("%s %s: %s", self._source.machine, self._source.name, refusal)
        self.until = now + 2 * pause  # The next claim comes before, and may be refused for the same reason.
        return pause


class Dispatcher:
    """Gets work for the slots of a worker, and reports it. Only `stop`, `lend` and `watch` are for other threads."""

    def __init__(
        self,
        client: Client,
        source: Source,
        attempts: Attempts,
        terms: tuple[int, int],
        loop: asyncio.AbstractEventLoop,
        on_error: Callable[[BaseException], None],
    ) -> None:
        self._client, self._source, self._attempts, self._loop = client, source, attempts, loop
        self._free, self._lease_ms = terms
        self._for_work = AsyncClient._over(client) if attempts.is_async else client
        self._on_error = on_error
        self.watch = Watch(client, source, self._lease_ms, attempts.lose)
        self.presence = Presence(client, self.watch.held)
        self.requests = 0
        """How many claims and reports are on their way."""
        self._claims, self._rest = Cancellation(), Rest(source)
        self._is_claiming = self._is_reporting = False
        self._results: deque[Result] = deque()
        self._backlog: deque[Held] = deque()
        """Work that came while no slot was free."""
        self._lenders, self._context = 0, contextvars.copy_context()
        self._alone = asyncio.Semaphore(ALONE_MAX)
        self._tasks: set[asyncio.Task[None]] = set()
        self._recorder = Recorder(client, loop, self.watch.held, self._spawn)
        attempts.connect(loop, self._ended)

    def stop(self) -> None:
        """Claim nothing more, and begin no step."""
        self._claims.cancel()
        self._attempts.is_stopping = True
        for held in self.watch.held.copy():
            held._is_stopping = True

    def lend(self, change: int) -> None:
        """Count tasks that lend their slots."""

        def count() -> None:
            before, self._lenders = self._lenders, self._lenders + change
            self._start((), min(self._lenders, LENT_MAX) - min(before, LENT_MAX))

        with suppress(RuntimeError):  # The loop is closed.
            self._loop.call_soon_threadsafe(count, context=self._context)

    def cancel(self) -> None:
        """End all requests that still wait for the node."""
        for task in self._tasks:
            task.cancel()

    def _spawn(self, work: Coroutine[Any, Any, None]) -> None:
        def ended(task: asyncio.Task[None]) -> None:
            self._tasks.discard(task)
            self.requests -= 1
            if not task.cancelled() and (error := task.exception()):
                self._on_error(error)

        self.requests += 1
        self._tasks.add(task := self._loop.create_task(work))
        task.add_done_callback(ended)

    def claim(self) -> None:
        """Begin to wait for work, if a slot is free."""
        is_wanted = self._free > 0 or isinstance(self._source, Market)
        if is_wanted and not self._is_claiming and not self._claims.cancelled:
            self._is_claiming = True
            self._spawn(self._claim())

    async def _claim(self) -> None:
        source = self._source
        # A claim takes no slot for awards, which come whenever a bid wins.
        while (self._free > 0 or isinstance(source, Market)) and not self._claims.cancelled:
            asked = 0 if isinstance(source, Market) else min(self._free, CLAIM_MAX)
            self._free -= asked
            verb, fields = source.take(asked, self._lease_ms)
            try:
                reply = await self._client._send_async(
                    f"{source.machine}/{verb}", {**fields, "wait_ms": CLAIM_MS}, cancellation=self._claims
                )
            except CancelledError:
                break
            except (HeldError, ExhaustedError) as refusal:
                self._free += asked
                # A campaign is refused when its wait is over, and names the leader.
                if not (isinstance(source, Office) and refusal.holder):
                    with suppress(CancelledError):
                        await sleep(self._rest.pause(refusal), self._claims)
                continue
            self._start(source.grants(reply), asked)
            for ask in reply.get("asks", ()):
                self._spawn(self._bid(ask))
        self._is_claiming = False

    async def _bid(self, ask: dict[str, Any]) -> None:
        command = await self._attempts.bid(ask, is_free=self._free > 0)
        try:
            await self._client._send_async(f"auction/{command[0]}", command[1])
        except Refusal as refusal:  # Bidding may be over.
            log.info("auction %s: %s", ask["auction"], refusal)

    def _start(self, grants: Sequence[dict[str, Any]], asked: int) -> None:
        """Free the slots that were asked for, and give them to work."""
        self._free += asked
        for grant in grants:
            self._rest.until = 0.0
            self._backlog.append(held := self._source.hold(self._for_work, grant))
            if not grant.get("trace"):  # A request has one trace.
                held._recorder = self._recorder
            held._lend = self.lend
            self.watch.add(held, grant["until"])
        if grants:
            self.presence.note_work()
        while self._backlog and self._free > 0:
            self._free -= 1
            self._attempts.start(self._backlog.popleft())
        self.claim()

    def _ended(self, result: Result) -> None:
        """Take the end of a function."""
        if not result.is_plain:
            self._spawn(self._alone_then_free(result))
            return
        self._results.append(result)
        if not self._is_reporting:
            self._is_reporting = True
            self._spawn(self._report())

    async def _report(self) -> None:
        while self._results:
            batch, size = [self._results.popleft()], 0
            while self._results and len(batch) < BATCH_MAX and (size := size + len(batch[-1].fields)) < BATCH_BYTES:
                batch.append(self._results.popleft())
            grants, rest = await self._exchange(batch)
            for result in batch:
                if result not in rest:
                    self.watch.held.pop(result.held, None)
            for result in rest:
                self._spawn(self._alone_then_free(result))
            self._start(grants, len(batch) - len(rest))
            await asyncio.sleep(0)  # Short functions end now, and are in the next batch.
        self._is_reporting = False

    def _wants_more(self) -> bool:
        """Whether a report should also claim. While a claim waits, there is nothing to get."""
        return not (self._is_claiming or self._claims.cancelled or self._backlog) and self._free >= 0

    async def _exchange(self, batch: list[Result]) -> tuple[Sequence[dict[str, Any]], Sequence[Result]]:
        """Report results in one request. Return new work, and the results that have to be sent alone."""
        source, machine = self._source, self._source.machine
        try:
            if len(batch) == 1 and isinstance(source, Tasks):
                return source.grants(await self._finish(batch[0])), ()
            if isinstance(source, Tasks):
                commands = ['{"queue.finish_all":{"tasks":[' + ",".join(one.fields for one in batch) + "]}}"]
            else:
                commands = [f'{{"{machine}.{one.verb}":{one.fields}}}' for one in batch]
            if wants_more := self._wants_more():
                verb, fields = source.take(len(batch), self._lease_ms)
                commands.append(encode({f"{machine}.{verb}": fields}))
            replies = (await self._client._send_async("txn", '{"commands":[' + ",".join(commands) + "]}"))["replies"]
        except Refusal:
            return (), batch
        except Fault as fault:
            log.warning("cannot report %d results, whose leases end at their deadlines: %s", len(batch), fault)
            return (), ()
        grants = source.grants(replies[-1]) if wants_more else ()
        for task in replies[0].get("unread", ()):
            log.warning(UNREAD, task, task)
        # The slot of a stale task may have new work already, so it is only explained.
        for stale in replies[0].get("stale", ()):
            self._spawn(self._explain(next(one.held for one in batch if one.held.id == stale), "its lease has ended"))
        return grants, ()

    async def _finish(self, result: Result) -> dict[str, Any]:
        """Hand in one result. For a task, the next one comes in the same step."""
        source, fields = self._source, result.fields
        if isinstance(source, Tasks) and self._wants_more():
            fields = f'{fields[:-1]},"then_claim":1,"lease_ms":{self._lease_ms}}}'
        client = result.held._client if getattr(result.held, "trace", None) else self._client
        reply = await client._send_async(f"{source.machine}/{result.verb}", fields)
        if isinstance(source, Tasks) and reply.get("unread"):
            log.warning(UNREAD, result.held.id, result.held.id)
        return reply

    async def _alone_then_free(self, result: Result) -> None:
        held, grants = result.held, []
        try:
            async with self._alone:
                if result.verb:
                    grants = await self._hand_in(result)
                else:
                    await self._attempts.report(held, result.error, is_released=held not in self.watch.held)
        finally:
            self.watch.held.pop(held, None)
        if isinstance(self._source, Office):
            with suppress(CancelledError):
                await sleep(max(TERM_PAUSE, self._source.every or 0), self._claims)
        self._start(grants, 1)

    async def _hand_in(self, result: Result) -> list[dict[str, Any]]:
        held = result.held
        try:
            reply = await self._finish(result)
        except StaleError as error:
            await self._explain(held, str(error))
        except SynodError as error:
            if isinstance(error, Refusal):
                held._count(result.usage or {})
            held._final = error if is_final(error) else None
            await self._attempts.report(held, error, is_released=False)
        else:
            await self._attempts.spend(held)
            return list(self._source.grants(reply)) if isinstance(self._source, Tasks) else []
        return []

    async def _explain(self, held: Held, why: str) -> None:
        """Log a result that came too late, unless the function has finished its task itself, in a transaction."""
        if isinstance(self._source, Tasks):
            with suppress(SynodError):
                now = await self._client._send_async("queue/show", {"task": held.id})
                if (now["state"], now["attempts"]) == ("done", held.attempt):
                    return
        log.warning("%s %s was lost: %s", held._kind, held.id, why)
        await self._attempts.spend(held)
        await self._attempts.free_keys(held)

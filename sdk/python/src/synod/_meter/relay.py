"""Sends an exchange, and passes its answer on as it comes.

The answer is read ahead: a reader that makes another call must not wait for the hold of this one.
The last event is passed on after the call is booked, because the task may end right after it.
"""

from __future__ import annotations

import asyncio
import threading
from collections.abc import AsyncIterable, AsyncIterator, Awaitable, Callable, Iterable, Iterator
from concurrent.futures import wait
from contextlib import asynccontextmanager, contextmanager
from queue import SimpleQueue
from typing import Any, TypeVar

from .._replay.threads import on_new_thread
from .._transport.lease import LeaseLostError
from .answers import Reply
from .apis import is_unsent
from .exchange import Exchange, is_sending

USAGE_WAIT = 5.0
"""How long the usage may follow the end of the text, if the program reads no further; in seconds."""

T = TypeVar("T")
Part = bytes | BaseException | None
_pumps: set[asyncio.Future[Any]] = set()
_left: dict[asyncio.Future[Any], object] = {}
"""The calls that go on after a cancel, and the pools of their connections."""


def ended(
    exchange: Exchange, failure: Reply | BaseException | None = None, *, is_free: bool = False
) -> asyncio.Future[None]:
    """End an exchange from a coroutine. A cancel does not stop that."""
    return asyncio.wrap_future(on_new_thread(lambda: exchange.end(failure, is_free=is_free)))


@contextmanager
def sending(exchange: Exchange) -> Iterator[None]:
    """Reserve a call, and end it if the block fails."""
    exchange.reserve()
    token = is_sending.set(True)
    try:
        yield
    except BaseException as error:
        exchange.end(error, is_free=is_unsent(error))
        raise
    finally:
        is_sending.reset(token)


@asynccontextmanager
async def sending_async(exchange: Exchange) -> AsyncIterator[None]:
    """The same in a coroutine."""
    await exchange.reserve_async()
    token = is_sending.set(True)
    try:
        yield
    except BaseException as error:
        await ended(exchange, error, is_free=is_unsent(error))
        raise
    finally:
        is_sending.reset(token)


@contextmanager
def to_its_end(exchange: Exchange) -> Iterator[None]:
    """Let a lost lease interrupt this thread only after the call, so that its real cost counts."""
    interrupt = exchange.held._interrupt
    if not exchange.outlives_lease or interrupt._thread != threading.get_ident() or interrupt.on_lost:
        yield
        return
    interrupt.on_lost = lambda: None
    try:
        yield
    finally:
        interrupt.on_lost = None
    if exchange.held.lost:
        raise LeaseLostError(interrupt.why)


async def to_its_end_async(exchange: Exchange, call: Awaitable[T], pool: object = None) -> T:
    """The same in a coroutine, which is cancelled at once. A call with a hold goes on after any cancel."""
    if not exchange.outlives_lease:
        return await call
    own = _in_background(call)
    try:
        return await asyncio.shield(own)
    except asyncio.CancelledError as error:
        _left[own] = pool
        own.add_done_callback(_left.pop)
        if exchange.held.lost:
            raise
        if exchange.is_being_paid:
            await ended(exchange, error)
        elif own.cancel():
            await asyncio.wait([own])
        raise


def _in_background(work: Awaitable[T]) -> asyncio.Future[T]:
    _pumps.add(own := asyncio.ensure_future(work))
    own.add_done_callback(_pumps.discard)
    own.add_done_callback(lambda _: own.cancelled() or own.exception())  # Or else asyncio logs it.
    return own


def after_its_calls(close: Callable[..., Awaitable[None]]) -> Callable[..., Awaitable[None]]:
    """Let a pool stay open for the calls that go on. Frameworks close their client as soon as a run is cancelled."""

    async def closing(pool: object, *error: object) -> None:
        async def later() -> None:
            try:
                await asyncio.wait(calls)
            finally:
                await close(pool, *error)

        if calls := [call for call, own in _left.copy().items() if own is pool]:
            _in_background(later())
        else:
            await close(pool, *error)

    return closing


class Replayed:
    """The body of a recorded answer, with the error that has ended it."""

    def __init__(self, reply: Reply) -> None:
        self._reply = reply

    def __iter__(self) -> Iterator[bytes]:
        yield self._reply.body
        if self._reply.error:
            raise self._reply.error

    async def __aiter__(self) -> AsyncIterator[bytes]:
        for part in self:
            yield part

    def stream(self, *_: object, **__: object) -> Iterator[bytes]:
        """As in urllib3."""
        return iter(self)

    def close(self) -> None:
        """It has no connection."""


class Relay:
    """The body of an answer, read by a thread."""

    def __init__(self, exchange: Exchange, source: Iterable[bytes], close: Callable[[], object]) -> None:
        self._exchange, self._is_closed = exchange, False
        self._parts: SimpleQueue[Part] = SimpleQueue()
        self._pump = on_new_thread(lambda: self._read(source, close))

    def _read(self, source: Iterable[bytes], close: Callable[[], object]) -> None:
        exchange = self._exchange
        try:
            try:
                for data in source:
                    if self._is_closed:
                        break
                    passed = exchange.feed(data)
                    if exchange.reading.is_over:
                        exchange.end()
                    self._parts.put(passed)
                rest = exchange.feed(None)
            except Exception as error:
                exchange.broken = error
                raise
            finally:
                close()
                exchange.end()
            self._parts.put(rest)
            self._parts.put(None)
        except BaseException as error:
            self._parts.put(error)

    def __iter__(self) -> Iterator[bytes]:
        while (part := self._parts.get()) is not None:
            if isinstance(part, BaseException):
                raise part
            if part:
                yield part

    def stream(self, *_: object, **__: object) -> Iterator[bytes]:
        """As in urllib3."""
        return iter(self)

    def close(self) -> None:
        if self._exchange.is_recorded and not self._exchange.reading.is_whole:
            return
        if self._exchange.reading.is_whole and not self._exchange.reading.is_over:
            wait([self._pump], USAGE_WAIT)
        self._is_closed = True
        self._exchange.end()


class AsyncRelay:
    """The same in an event loop. Its parts go to `put`, or else to those who iterate it."""

    def __init__(
        self,
        exchange: Exchange,
        source: AsyncIterable[bytes],
        close: Callable[[], Awaitable[object]],
        put: Callable[[Part], object] | None = None,
    ) -> None:
        self._exchange, self._close, self._parts = exchange, close, asyncio.Queue[Part]()
        self._pump = _in_background(self._read(source, put or self._parts.put_nowait))

    async def _read(self, source: AsyncIterable[bytes], put: Callable[[Part], object]) -> None:
        exchange, is_booked = self._exchange, False
        try:
            try:
                async for data in source:
                    passed = exchange.feed(data)
                    if is_booked := exchange.reading.is_over:
                        await ended(exchange)
                    put(passed)
                rest = exchange.feed(None)
            except Exception as error:
                exchange.broken = error
                raise
            finally:
                if not is_booked:
                    await ended(exchange)
                await self._close()
            put(rest)
            put(None)
        except BaseException as error:
            put(error)

    async def __aiter__(self) -> AsyncIterator[bytes]:
        while (part := await self._parts.get()) is not None:
            if isinstance(part, BaseException):
                raise part
            yield part

    def abandon(self) -> None:
        """Stop reading. A task that is cancelled before its start would not end the exchange."""
        reading = self._exchange.reading
        if not self._pump.done():
            self._pump.get_loop().call_later(USAGE_WAIT if reading.is_whole else 0, self._pump.cancel)

    async def aclose(self) -> None:
        if self._exchange.is_recorded and not self._exchange.reading.is_whole:
            return
        self.abandon()
        if not self._pump.done() and not self._exchange.reading.is_over:
            await asyncio.wait([self._pump])

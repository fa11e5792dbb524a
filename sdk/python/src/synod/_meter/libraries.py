"""Puts the meter below the HTTP libraries that the clients of providers use."""

from __future__ import annotations

import asyncio
import datetime
import functools
import importlib
import io
import sys
import threading
from contextlib import suppress
from http.client import responses
from typing import Any

from .answers import Reply
from .exchange import Exchange
from .place import carry_into_threads
from .relay import (
    AsyncRelay,
    Part,
    Relay,
    Replayed,
    after_its_calls,
    ended,
    sending,
    sending_async,
    to_its_end,
    to_its_end_async,
)

_wrapping = threading.Lock()


def install(*, imports: bool) -> None:
    """Wrap the libraries that are loaded; with `imports`, all that are installed."""
    with _wrapping:
        carry_into_threads()
        for name, wrap in ("httpx", _httpx), ("httpx2", _httpx), ("aiohttp", _aiohttp), ("requests", _requests):
            if imports or name in sys.modules:
                with suppress(ImportError):
                    wrap(importlib.import_module(name))


@functools.cache
def _httpx(httpx: Any) -> None:
    plain, plain_async = httpx.Client.send, httpx.AsyncClient.send
    relay = type("Relay", (Relay, httpx.SyncByteStream), {})
    async_relay = type("AsyncRelay", (AsyncRelay, httpx.AsyncByteStream), {})
    replayed = type("Replayed", (Replayed, httpx.SyncByteStream, httpx.AsyncByteStream), {})

    def exchange_of(request: Any) -> Exchange | None:
        is_read = isinstance(request.stream, httpx.ByteStream)
        return Exchange.of(request.method, request.url, request.read) if is_read else None

    def sent(request: Any, exchange: Exchange) -> Any:
        if exchange.body is request.content:
            return request
        headers = {**request.headers, "content-length": str(len(exchange.body))}
        return httpx.Request("POST", request.url, headers=headers, content=exchange.body, extensions=request.extensions)

    def made(request: Any, headers: Any, status: int = 200, **parts: Any) -> Any:
        own = [(name, value) for name, value in headers if name not in ("content-encoding", "content-length")]
        response = httpx.Response(status, headers=own, request=request, **parts)
        response.elapsed = datetime.timedelta()
        return response

    def again(request: Any, reply: Reply, options: Any) -> Any:
        if reply.error and not options.get("stream"):
            raise reply.error
        body = {"stream": replayed(reply)} if reply.error else {"content": reply.body}
        return made(request, reply.headers.items(), reply.status, **body)

    @functools.wraps(plain)
    def send(client: Any, request: Any, **options: Any) -> Any:
        if not (exchange := exchange_of(request)):
            return plain(client, request, **options)
        if recorded := exchange.recorded():
            return again(request, recorded, options)
        with to_its_end(exchange):
            return call(exchange, client, request, options)

    def call(exchange: Exchange, client: Any, request: Any, options: Any) -> Any:
        with sending(exchange):
            while not (response := plain(client, sent(request, exchange), **options)).is_success:
                if not exchange.asks_again(response.status_code, response.read()):
                    exchange.end(Reply(response.status_code, response.headers, response.content))
                    return response
        exchange.answered(response.headers.get("content-type", ""))
        headers, extensions = response.headers.multi_items(), response.extensions
        if options.get("stream"):
            body = relay(exchange, response.iter_bytes(), response.close)
            return made(request, headers, stream=body, extensions=extensions)
        try:
            content = exchange.feed(response.content) + exchange.feed(None)
        finally:
            exchange.end()
        return response if content == response.content else made(request, headers, content=content)

    @functools.wraps(plain_async)
    async def send_async(client: Any, request: Any, **options: Any) -> Any:
        if not (exchange := exchange_of(request)):
            return await plain_async(client, request, **options)
        if recorded := await exchange.recorded_async():
            return again(request, recorded, options)
        pool = getattr(client, "_transport", None)
        return await to_its_end_async(exchange, call_async(exchange, client, request, options), pool)

    async def call_async(exchange: Exchange, client: Any, request: Any, options: Any) -> Any:
        async with sending_async(exchange):
            while not (response := await plain_async(client, sent(request, exchange), **options)).is_success:
                if not exchange.asks_again(response.status_code, await response.aread()):
                    await ended(exchange, Reply(response.status_code, response.headers, response.content))
                    return response
        exchange.answered(response.headers.get("content-type", ""))
        headers, extensions = response.headers.multi_items(), response.extensions
        if options.get("stream"):
            body = async_relay(exchange, response.aiter_bytes(), response.aclose)
            return made(request, headers, stream=body, extensions=extensions)
        try:
            content = exchange.feed(response.content) + exchange.feed(None)
        finally:
            await ended(exchange)
        return response if content == response.content else made(request, headers, content=content)

    httpx.Client.send, httpx.AsyncClient.send = send, send_async
    for name in "aclose", "__aexit__":
        setattr(httpx.AsyncHTTPTransport, name, after_its_calls(getattr(httpx.AsyncHTTPTransport, name)))


@functools.cache
def _requests(requests: Any) -> None:
    plain = requests.adapters.HTTPAdapter.send

    def sent(request: Any, exchange: Exchange) -> Any:
        request = request.copy()
        request.body, request.headers["content-length"] = exchange.body, str(len(exchange.body))
        return request

    @functools.wraps(plain)
    def send(adapter: Any, request: Any, *args: Any, **options: Any) -> Any:
        if not (exchange := Exchange.of(request.method, request.url, lambda: request.body)):
            return plain(adapter, request, *args, **options)
        if recorded := exchange.recorded():
            own = requests.Response()
            own.status_code, own.raw = (
                recorded.status,
                Replayed(recorded) if recorded.error else io.BytesIO(recorded.body),
            )
            own.headers.update(recorded.headers)
            own.request, own.url = request, request.url
            own.encoding = requests.utils.get_encoding_from_headers(own.headers)
            return own
        with to_its_end(exchange):
            return call(exchange, request, lambda prepared: plain(adapter, prepared, *args, **options))

    def call(exchange: Exchange, request: Any, post: Any) -> Any:
        own = requests.Response()
        with sending(exchange):
            while (response := post(sent(request, exchange))).status_code >= 300:
                if not exchange.asks_again(response.status_code, response.content):
                    exchange.end(Reply(response.status_code, response.headers, response.content))
                    return response
        exchange.answered(response.headers.get("content-type", ""))
        vars(own).update(vars(response))
        own.raw = Relay(exchange, response.iter_content(requests.models.ITER_CHUNK_SIZE), response.close)
        return own

    requests.adapters.HTTPAdapter.send = send


class _NoProtocol:
    """Stands for the connection of a reader of aiohttp that has none."""

    connected, _reading_paused = True, False

    def __getattr__(self, _: str) -> Any:
        return lambda *_, **__: None


@functools.cache
def _aiohttp(aiohttp: Any) -> None:
    plain, multidict = aiohttp.ClientSession._request, importlib.import_module("multidict")

    class Content(aiohttp.StreamReader):  # type: ignore[misc]
        def __init__(self) -> None:
            super().__init__(_NoProtocol(), 1 << 26, loop=asyncio.get_running_loop())
            self.relay: AsyncRelay | None = None

        def put(self, part: Part) -> None:
            if isinstance(part, BaseException):
                super().set_exception(part)
            else:
                self.feed_eof() if part is None else self.feed_data(part)

        def set_exception(self, *args: Any) -> None:
            """The response is closed."""
            super().set_exception(*args)
            if self.relay:
                self.relay.abandon()

    def filled(body: bytes, error: Exception | None = None) -> Content:
        content = Content()
        content.put(body)
        content.put(error)
        return content

    class Recorded(aiohttp.ClientResponse):  # type: ignore[misc]
        def __init__(self, url: Any, status: int, kept: Any, body: bytes, error: Exception | None) -> None:
            self.method, self.status, self.reason, self.content = (
                "POST",
                status,
                responses.get(status, ""),
                filled(body, error),
            )
            headers = multidict.CIMultiDictProxy(multidict.CIMultiDict(kept))
            self.__dict__.update(_url=url, _real_url=url, _headers=headers, _cache={}, _traces=[], _loop=None)
            self._request_info, self._history = aiohttp.RequestInfo(url, "POST", {}, url), ()

    @functools.wraps(plain)
    async def request(session: Any, method: str, str_or_url: Any, **options: Any) -> Any:
        def body() -> Any:
            return options.get("data") if options.get("json") is None else session._json_serialize(options["json"])

        if not (exchange := Exchange.of(method, str_or_url, body)):
            return await plain(session, method, str_or_url, **options)
        if recorded := await exchange.recorded_async():
            return Recorded(session._build_url(str_or_url), *recorded)
        return await to_its_end_async(exchange, call(exchange, session, method, str_or_url, options))

    async def call(exchange: Exchange, session: Any, method: str, str_or_url: Any, options: Any) -> Any:
        headers = multidict.CIMultiDict(options.get("headers") or {})
        headers.setdefault("Content-Type", "application/json")
        headers.popall("Content-Length", None)
        async with sending_async(exchange):
            while True:
                options.update(headers=headers, data=exchange.body, json=None)
                if (response := await plain(session, method, str_or_url, **options)).status < 300:
                    break
                if not exchange.asks_again(response.status, error := await response.read()):
                    await ended(exchange, Reply(response.status, response.headers, error))
                    response.content = filled(error)
                    return response
        exchange.answered(response.headers.get("content-type", ""))
        source, response.content = response.content, Content()
        response.content.relay = AsyncRelay(exchange, source.iter_any(), lambda: asyncio.sleep(0), response.content.put)
        return response

    aiohttp.ClientSession._request = request

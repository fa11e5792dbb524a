"""HTTP/1.1 for asyncio, on sockets that do not block. Addresses, errors and retries are those of `http`.

An idle connection belongs to no event loop, so a client works in several of them, one after the other or at once.
"""

from __future__ import annotations

import asyncio
import os
import re
import socket
import ssl
import time
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from functools import partial
from typing import TypeVar
from urllib.parse import SplitResult

from .framing import HEAD_MAX, chunk_size, json_object
from .http import Cancellation, Lost, Node, Tries, shut

T = TypeVar("T")

PIECE = 1 << 16
"""Bytes in one read."""
LOOK = 0.05
"""How often a pause looks whether its call is cancelled, in seconds."""
LINGER = 0.5
"""How long a cancelled call waits for an answer that is on its way, in seconds."""

_BREAK = re.compile(rb"[\r\n\0]")
_STATUS = re.compile(r"http/1\.\d (\d{3})")
_BUSY = (BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError)


async def _ready(own: socket.socket, timeout: float, *, writes: bool) -> None:
    """Wait until a socket can be read or written."""
    loop, number = asyncio.get_running_loop(), own.fileno()
    ready: asyncio.Future[bool] = loop.create_future()

    def wake(is_ready: bool) -> None:
        if not ready.done():
            ready.set_result(is_ready)

    (loop.add_writer if writes else loop.add_reader)(number, wake, True)
    late = loop.call_later(timeout, wake, False)
    try:
        if not await ready:
            raise TimeoutError("timed out")
    finally:
        late.cancel()
        (loop.remove_writer if writes else loop.remove_reader)(number)


class Wire:
    """A connection, and the answer that is being read from it."""

    def __init__(self, own: socket.socket, url: SplitResult) -> None:
        self.sock, self._host, self._prefix = own, url.netloc.rpartition("@")[2], url.path
        self.timeout = 0.0
        """How long the node may be silent, in seconds."""
        self.is_reusable = False
        self.turn = 0
        """Which address of the node it leads to."""
        self.leader: str | None = None
        """The member of a cluster that has answered for the one that was asked."""
        self._unread = bytearray()
        self._left: int | None = 0
        """Bytes of the body or of its chunk; `None`: all until the connection ends."""
        self._is_chunked = self._is_after_chunk = False

    @classmethod
    async def open(cls, node: Node) -> Wire:
        """Take an idle connection, or open one."""
        node.notice_fork()
        with suppress(IndexError):
            idle: Wire = node.idle_wires.pop()
            return idle
        turn = node._turn
        with node.connecting() as (url, context, timeout):
            wire = cls(await _connect(url.hostname or "", url.port or (443 if context else 80), timeout), url)
            wire.turn = turn
            try:
                if context:
                    wire.sock = context.wrap_socket(
                        wire.sock, server_hostname=url.hostname, do_handshake_on_connect=False
                    )
                    wire.timeout = timeout
                    await wire._when_ready(wire.sock.do_handshake, writes=False)
                node.adopt(wire.sock)
            except BaseException:
                wire.sock.close()
                raise
            return wire

    async def _when_ready(self, call: Callable[[], T], *, writes: bool) -> T:
        while True:
            try:
                return call()
            except _BUSY as busy:
                wants = writes if isinstance(busy, BlockingIOError) else isinstance(busy, ssl.SSLWantWriteError)
            await _ready(self.sock, self.timeout, writes=wants)

    async def request(self, method: str, path: str, body: bytes | None, headers: Mapping[str, str | bytes]) -> int:
        """Send a request, read the head of its answer, and return the status."""
        lines = [f"{method} {self._prefix}{path} HTTP/1.1".encode(), f"host: {self._host}".encode()]
        lines += [
            name.encode() + b": " + (own.encode() if isinstance(own, str) else own) for name, own in headers.items()
        ]
        if _BREAK.search(b"".join(lines)):
            raise ValueError("Invalid header value: it has a line break")
        if body is not None:
            lines.append(b"content-length: %d" % len(body))
        rest = memoryview(b"\r\n".join([*lines, b"", body or b""]))
        while rest:
            rest = rest[await self._when_ready(lambda: self.sock.send(rest), writes=True) :]  # noqa: B023, called at once
        await _ready(self.sock, self.timeout, writes=False)
        while (status := self._read_head(await self._until(b"\r\n\r\n"))) < 200:
            pass  # A proxy may send news before the answer.
        return status

    def _read_head(self, head: bytes) -> int:
        first, *lines = head.decode("latin-1").lower().split("\r\n")
        fields = {name: value.strip() for name, _, value in (line.partition(":") for line in lines)}
        self.leader = fields.get("synod-leader")
        self._is_chunked, self._is_after_chunk = "chunked" in fields.get("transfer-encoding", ""), False
        if not (found := _STATUS.match(first)):
            raise ConnectionError(f"the answer is not HTTP: {first[:40]!r}")
        status = int(found[1])
        length = "0" if self._is_chunked or status in (204, 304) else fields.get("content-length")
        if length is not None and not (length.isdecimal() and len(length) < 16):
            raise ConnectionError(f"the answer is not HTTP: its length is {length[:40]!r}")
        self._left = None if length is None else int(length)
        self.is_reusable = first.startswith("http/1.1") and self._left is not None
        self.is_reusable &= "close" not in fields.get("connection", "")
        return status

    async def _fill(self) -> bool:
        """Read more. False at the end of the connection."""
        more = await self._when_ready(lambda: self.sock.recv(PIECE), writes=False)
        self._unread += more
        return bool(more)

    async def _until(self, end: bytes) -> bytes:
        while (at := self._unread.find(end, 0, HEAD_MAX)) < 0:
            if len(self._unread) > HEAD_MAX or not await self._fill():
                raise ConnectionError("the connection broke off")
        found = bytes(self._unread[:at])
        del self._unread[: at + len(end)]
        return found

    async def piece(self) -> bytes:
        """Return the next bytes of the body; none at its end."""
        if self._is_chunked and not self._left:
            if self._is_after_chunk and await self._until(b"\r\n"):
                raise ConnectionError("the answer is not HTTP: a chunk is longer than its size")
            self._left = chunk_size(await self._until(b"\r\n"))
            self._is_chunked = self._is_after_chunk = self._left > 0
            while not self._is_chunked and await self._until(b"\r\n"):
                pass  # Trailers.
        if self._left == 0:
            return b""
        if not self._unread and not await self._fill() and self._left is not None:
            raise ConnectionError("the connection broke off")
        piece = bytes(self._unread[: self._left])
        del self._unread[: len(piece)]
        if self._left is not None:
            self._left -= len(piece)
        return piece

    async def whole(self) -> bytes:
        """Return the rest of the body."""
        pieces = []
        while piece := await self.piece():
            pieces.append(piece)
        self.is_reusable &= not self._unread
        return b"".join(pieces)


async def _connect(host: str, port: int, timeout: float) -> socket.socket:
    try:
        found = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)
    except socket.gaierror:
        found = await asyncio.get_running_loop().getaddrinfo(host, port, type=socket.SOCK_STREAM)
    failure = OSError(f"{host} has no address")
    for family, kind, protocol, _, address in found:
        own = socket.socket(family, kind, protocol)
        try:
            own.setblocking(False)
            own.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            with suppress(BlockingIOError):
                own.connect(address)
            await _ready(own, timeout, writes=True)
            if code := own.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
                raise OSError(code, os.strerror(code))
            return own
        except BaseException as error:
            own.close()
            if not isinstance(error, OSError):
                raise
            failure = error
    raise failure


async def sleep(seconds: float, cancellation: Cancellation | None) -> None:
    """Sleep, but not longer than until the cancellation."""
    end = time.monotonic() + seconds
    while cancellation and not cancellation.cancelled and end - time.monotonic() > LOOK:
        await asyncio.sleep(LOOK)
    if cancellation:
        cancellation.watch(None)
    await asyncio.sleep(end - time.monotonic())


async def start(
    node: Node,
    request: tuple[str, str, bytes | None, Mapping[str, str | bytes]],
    timeout: float,
    cancellation: Cancellation | None = None,
) -> Wire:
    """Send a request once, and return the connection with a successful answer. The caller closes it."""
    method, path, body, headers = request
    wire = await Wire.open(node)
    try:
        wire.timeout = timeout
        if cancellation:
            cancellation.hang_up = partial(_hang_up, asyncio.get_running_loop())
            cancellation.watch(wire.sock)
        status = await wire.request(method, path, body, {**headers, "authorization": f"Bearer {node._target.token}"})
        node.seek_leader(wire.leader)
        if status < 300:
            return wire
        error = node.error(status, await wire.whole())
    except BaseException:
        wire.sock.close()
        raise
    _give_back(node, wire, cancellation)
    raise error


def _hang_up(loop: asyncio.AbstractEventLoop, own: socket.socket) -> None:
    """Close only the sending half: the node then withdraws the request, or has answered it, so no grant is lost."""
    shut(own, socket.SHUT_WR)
    with suppress(RuntimeError):  # The loop is closed.
        loop.call_soon_threadsafe(lambda: loop.call_later(LINGER, shut, own))


def _give_back(node: Node, wire: Wire, cancellation: Cancellation | None) -> None:
    if cancellation:
        cancellation._socket = None
    if wire.is_reusable and wire.turn == node._turn and not (cancellation and cancellation.cancelled):
        node.idle_wires.append(wire)
    else:
        wire.sock.close()


async def send(
    node: Node,
    request: tuple[str, str, bytes | None, Mapping[str, str | bytes]],
    tries: Tries,
    timeout: float,
    cancellation: Cancellation | None = None,
) -> bytes:
    """Send a request until it is answered.

    A cancelled coroutine closes its connection, which withdraws the request. So does the cancellation, but an answer
    that is already on its way is still returned.
    """

    async def once() -> bytes:
        wire = await start(node, request, timeout, cancellation)
        try:
            content = await wire.whole()
            # Without a length, only the JSON of a reply shows that it is whole. A blob cannot.
            if wire._left is None and (request[0] == "GET" or json_object(content) is None):
                raise ConnectionError("the answer has no length, and may have broken off")
        except BaseException:
            wire.sock.close()
            raise
        _give_back(node, wire, cancellation)
        return content

    return await retry(node, once, tries, cancellation)


async def retry(
    node: Node, once: Callable[[], Awaitable[T]], tries: Tries, cancellation: Cancellation | None = None
) -> T:
    """Call `once` until it gets an answer."""
    while True:
        try:
            answer = await once()
        except (Lost, OSError) as error:
            lost = error
        else:
            node._is_missed = False
            return answer
        if cancellation:
            cancellation.watch(None)
        await sleep(tries.pause_after(lost), cancellation)
        tries.again()

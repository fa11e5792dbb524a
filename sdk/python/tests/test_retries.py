"""Retries of long waits on a server that breaks connections, and addresses that do not answer."""

import json
import socket
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread
from typing import Any

import pytest
from conftest import Node
from workers import transports

import synod
from synod import Client

ACCEPTED = 1.1
"""A connection that breaks after this time was accepted, in seconds."""
FOREVER = 30.0


@contextmanager
def breaking(*holds: float, beginning: bytes = b"") -> Iterator[tuple[str, list[str]]]:
    """A server that closes a connection after each of these times, and then answers. Gives its address and the keys.

    Args:
        holds: The times in seconds.
        beginning: What it sends before it closes one.
    """
    keys: list[str] = []

    class Breaks(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["content-length"]))
            keys.append(self.headers["idempotency-key"])
            if len(keys) <= len(holds):
                time.sleep(holds[len(keys) - 1])
                self.wfile.write(beginning)
                return
            answer = json.dumps({"tasks": [], "index": 7}).encode()
            self.send_response(200)
            self.send_header("content-length", str(len(answer)))
            self.end_headers()
            self.wfile.write(answer)

        def log_message(self, *_: Any) -> None:
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Breaks)
    Thread(target=server.serve_forever, daemon=True).start()
    try:
        yield f"http://127.0.0.1:{server.server_port}", keys
    finally:
        server.shutdown()
        server.socket.close()


def idle(client: Client) -> list[Any]:
    return [*client._node._idle, *client._node.idle_wires]


@transports
def test_a_wait_survives_several_changes_of_the_leader(over: Any) -> None:
    with breaking(ACCEPTED, ACCEPTED) as (url, keys):
        assert not over(Client(url, "token", patience=1)).queue.claim("work", wait_ms=5_000).tasks
        assert len(keys) == 3
        assert len(set(keys)) == 1, "it is the same command"


@pytest.mark.parametrize(
    "beginning", [b"HTTP/1.1 20", b"HTTP/1.1 200 OK\r\ncontent-le", b"HTTP/1.1 200 OK\r\ncontent-length: 9\r\n"]
)
@transports
def test_an_answer_that_breaks_off_is_asked_for_again(beginning: bytes, over: Any) -> None:
    with breaking(0, beginning=beginning) as (url, keys):
        assert not over(Client(url, "token", patience=5)).queue.claim("work").tasks
        assert len(keys) == 2


@pytest.mark.parametrize(
    ("holds", "wait_ms", "timeout"),
    [
        ([ACCEPTED] * 9, None, 15),  # A call without a wait ends after its patience,
        ([ACCEPTED] * 9, 1_000, 15),  # and one with a wait after both.
        ([0, FOREVER, FOREVER], 1_500, 0.1),  # No answer within the time limit is no sign of life.
    ],
)
@transports
def test_retries_end(holds: list[float], wait_ms: int | None, timeout: float, over: Any) -> None:
    with breaking(*holds) as (url, keys):
        with pytest.raises(synod.UnknownError):
            over(Client(url, "token", patience=1, timeout=timeout)).queue.claim("work", wait_ms=wait_ms)
        assert len(keys) == 2


@transports
def test_an_address_that_does_not_answer_is_left_soon(node: Node, client: Client, over: Any) -> None:
    with ExitStack() as open_sockets:
        full = open_sockets.enter_context(socket.create_server(("127.0.0.1", 0), backlog=0))
        for _ in range(3):  # The system ignores connections that do not fit into the backlog.
            one = open_sockets.enter_context(socket.socket())
            one.setblocking(False)
            one.connect_ex(full.getsockname())
        silent = open_sockets.enter_context(socket.create_server(("127.0.0.1", 0)))
        token = (node.data / "token").read_text()
        for url in (f"http://127.0.0.1:{full.getsockname()[1]}", f"https://127.0.0.1:{silent.getsockname()[1]}"):
            since = time.monotonic()
            over(Client(f"{url},{client.url}", token, space=client.space_name)).kv.put("a", 1)
            assert time.monotonic() - since < 4


@transports
def test_threads_meet_an_address_that_hangs_once(node: Node, client: Client, over: Any) -> None:
    client.kv.put("a", 1)
    token = (node.data / "token").read_text()
    with socket.create_server(("127.0.0.1", 0)) as hung, ThreadPoolExecutor(9) as threads:
        url = f"http://127.0.0.1:{hung.getsockname()[1]},{client.url}"
        several = over(Client(url, token, space=client.space_name, timeout=2))
        assert [row.value for row in threads.map(lambda _: several.kv.get("a"), range(9))] == [1] * 9
        hung.setblocking(False)
        with suppress(BlockingIOError):
            for _ in range(9):
                hung.accept()[0].close()
        with pytest.raises(BlockingIOError):
            hung.accept()


def test_a_silent_stream_continues_at_the_next_address(
    node: Node, client: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("synod._transport.events.SILENCE_MAX", 2.0)
    client.kv.put("a", 1)
    with socket.create_server(("127.0.0.1", 0)) as hung, ThreadPoolExecutor(1) as threads:
        url = f"http://127.0.0.1:{hung.getsockname()[1]},{client.url}"
        several = Client(url, (node.data / "token").read_text(), space=client.space_name)
        event = threads.submit(next, several.events(after="0", event="kv.put"))
        with hung.accept()[0] as connection:
            connection.sendall(b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n")
            assert event.result(20).subject == "a"
        hung.setblocking(False)
        with pytest.raises(BlockingIOError):
            hung.accept()


@transports
@pytest.mark.restarts
def test_a_restart_costs_one_try(node: Node, client: Client, over: Any) -> None:
    client.kv.put("a", 1)
    once = over(client.with_options(patience=1))
    with ThreadPoolExecutor(50) as threads:
        list(threads.map(lambda _: once.queue.claim("work", wait_ms=500), range(50)))
    assert len(idle(client)) > 25
    node.kill()
    node.start()
    assert once.kv.get("a").value == 1


@transports
def test_a_machine_that_is_gone_is_noticed(client: Client, over: Any) -> None:
    over(client).kv.put("a", 1)
    [own] = (one.sock for one in idle(client))
    for option in ("TCP_KEEPIDLE", "TCP_KEEPINTVL", "TCP_KEEPCNT"):
        if hasattr(socket, option):
            assert own.getsockopt(socket.IPPROTO_TCP, getattr(socket, option)) <= 5

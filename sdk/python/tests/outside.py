"""A scripted agent of A2A, a proxy, and workers that pass their bodies on to an agent. No framework is involved."""

import json
import os
import select
import socket
import ssl
import sys
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from typing import Any

import pytest
from conftest import SYNOD
from exposed import javascript, running

from synod import Client

PYTHON = """
import json, os, synod
{}def bridge(task):
    return {}task.call_agent(os.environ["A2A_URL"], task.body, token="secret", **json.loads(os.environ["OPTIONS"]))
synod.worker("work")(bridge)
synod.run()
"""
TYPESCRIPT = """
import { Synod } from "synod";
const options = { token: "secret", ...JSON.parse(process.env.OPTIONS) };
await new Synod().queue.work("work", (task) => task.callAgent(process.env.A2A_URL, task.body, options));
"""
SDKS = {
    "def": [sys.executable, "-c", PYTHON.format("", "")],
    "async": [sys.executable, "-c", PYTHON.format("async ", "await ")],
    "typescript": javascript(TYPESCRIPT),
}
sdks = pytest.mark.parametrize("bridge", SDKS)
bridges = pytest.mark.parametrize("bridge", [*SDKS, "command"])


def bridged(client: Client, bridge: str, url: str, options: Any = None, **more: str) -> AbstractContextManager[Any]:
    """Run a bridge, with only the proxies that the test names."""
    flags = [f"--{name}={value}" for name, value in (options or {}).items()]
    words = SDKS.get(bridge) or [SYNOD, "work", "work", "--", SYNOD, "a2a", "call", url, *flags]
    unset = [f"-u{name}" for name in os.environ if name.lower().endswith("_proxy") and name not in more]
    more.update(A2A_URL=url, A2A_TOKEN="secret", OPTIONS=json.dumps(options or {}))
    return running(client, "env", *unset, *words, **more)


def ended(client: Client, body: Any = "hello") -> Any:
    """The outcome of a task with one attempt."""
    return client.queue.await_(client.queue.push("work", body, attempts_max=1).task, wait_ms=30_000)


def response(body: bytes, framing: str = "length") -> bytes:
    """A response with the framing `length`, `chunks` or `close`."""
    header = {"length": f"content-length: {len(body)}\r\n", "chunks": "transfer-encoding: chunked\r\n", "close": ""}
    if framing == "chunks":
        body = b"".join(b"%x\r\n%s\r\n" % (len(chunk), chunk) for chunk in (body[:20], body[20:], b""))
    return f"HTTP/1.1 200 OK\r\nconnection: close\r\n{header[framing]}\r\n".encode() + body


def remote(state: str, *parts: Any, said: Any = None) -> dict[str, Any]:
    """A reply with a task. `said` is the message of its status."""
    status = {"state": f"TASK_STATE_{state}", **({"message": said} if said else {})}
    artifacts = [{"artifactId": "a", "parts": parts}] if parts else []
    return {"result": {"task": {"id": "t", "contextId": "c", "status": status, "artifacts": artifacts}}}


def echo(params: Any) -> dict[str, Any]:
    message = params["message"]
    return {"result": message if "kind" in message else {"message": message}}


class _Handler(BaseHTTPRequestHandler):
    server: Any

    def do_GET(self) -> None:
        with suppress(OSError):
            self.server.serve(self, self.rfile.read(int(self.headers.get("content-length", 0))))

    do_POST = do_CONNECT = do_GET  # noqa: N815


class _Server(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.place = f"127.0.0.1:{self.server_port}"
        self.headers: list[Any] = []

    @contextmanager
    def serving(self) -> Iterator[Any]:
        Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        with self:
            try:
                yield self
            finally:
                self.shutdown()


class Agent(_Server):
    """Answers with `card` and `reply`; bytes are sent as they are. It keeps the `calls` and their `headers`."""

    def __init__(self, version: str = "1.0", tls: tuple[Path, Path] | None = None) -> None:
        super().__init__()
        self.url = f"{'https' if tls else 'http'}://{self.place}/"
        offer = {"url": self.url, "protocolBinding": "JSONRPC", "protocolVersion": version}
        self.about = json.dumps({"supportedInterfaces": [offer]}).encode()
        self.card = response(self.about)
        self.reply: Callable[[Any], Any] = echo
        self.calls: list[Any] = []
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*tls)
            self.socket = context.wrap_socket(self.socket, server_side=True)

    def serve(self, request: _Handler, body: bytes) -> None:
        reply = self.card
        if body:
            self.calls.append(params := json.loads(body)["params"])
            self.headers.append(request.headers)
            if isinstance(reply := self.reply(params), dict):
                reply = response(json.dumps({"jsonrpc": "2.0", "id": 1, **reply}).encode())
        request.wfile.write(reply)


class Proxy(_Server):
    """Leads to one agent, whatever a request names. It keeps the `lines` and `headers` of requests."""

    def __init__(self, agent: Agent) -> None:
        super().__init__()
        self.agent = agent
        self.lines: list[str] = []

    def serve(self, request: _Handler, body: bytes) -> None:
        self.lines.append(f"{request.command} {request.path}")
        self.headers.append(request.headers)
        if request.command != "CONNECT":
            return self.agent.serve(request, body)
        with socket.create_connection(("127.0.0.1", self.agent.server_port)) as far:
            request.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            other = {far: request.connection, request.connection: far}
            while (ready := select.select(list(other), [], [], 30)[0]) and (piece := ready[0].recv(1 << 16)):
                other[ready[0]].sendall(piece)

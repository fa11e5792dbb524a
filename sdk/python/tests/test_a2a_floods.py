"""While one caller floods a node of 256 MiB, another's calls complete, and the owner's commands work."""

import json
import re
import socket
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

import pytest
from capped import Wire, at_once, capped
from conftest import SYNOD
from exposed import Caller, message, run, state

from synod import Client

AGENT = "/a2a/default/work"
LARGE = "x" * 700_000
NOW = {"returnImmediately": True}


def rpc(method: str, **params: Any) -> str:
    return json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params})


class Flooder(Wire):
    def __init__(self, client: Client, stack: ExitStack) -> None:
        self.client, self.caller, self.stack = client, Caller(client), stack
        super().__init__(client.url, self.caller.token)

    def until_refused(self, body: Callable[[], str], path: str = AGENT) -> None:
        def send(_: int) -> tuple[int, bytes]:
            answers = (self.send(path, body(), a2a_version="1.0") for _ in range(30_000))
            return next(answer for answer in answers if answer[0] != 200)

        for status, text in at_once(send, 4):
            assert status == 429
            assert not re.search(rb"MiB|memory|disk|synod |_max", text), text
        assert "`ann` has used up its share" in run(self.client, SYNOD, "status")
        assert b"share" not in self.send("/readyz")[1]

    def open(self, count: int, path: str = "", body: str = "", more: int = 0) -> list[socket.socket]:
        """Connections that have sent a request, all but `more` bytes of it, or nothing."""
        head = f"POST {path} HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer {self.token}\r\na2a-version: 1.0\r\n"
        request, lines = f"{head}content-length: {len(body) + more}\r\n\r\n{body}".encode() if path else b"", []
        for _ in range(count):
            lines.append(line := self.stack.enter_context(socket.socket()))
            line.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4_096)
            line.settimeout(60)
            line.connect(("127.0.0.1", int(self.address.split(":")[1])))
            with suppress(ConnectionError):
                line.sendall(request)
        return lines


def statuses(lines: list[socket.socket]) -> set[bytes]:
    found = set()
    for line in lines:
        with suppress(ConnectionError):
            found.add(line.recv(12)[9:])
    return found


def documents(ann: Flooder) -> None:
    ann.until_refused(lambda: rpc("SendMessage", message=message(LARGE), configuration=NOW))


def pushes(ann: Flooder) -> None:
    ann.until_refused(lambda: json.dumps({"queue": "work", "body": "x" * 8_000}), "/v1/default/queue/push")


def webhooks(ann: Flooder) -> None:
    hook = {"task": int(ann.caller.send()["id"]), "endpoint": f"http://{ann.address}/healthz"}
    ann.client.queue.claim("work")
    ann.until_refused(lambda: json.dumps(hook), "/v1/default/queue/notify")


def sessions(ann: Flooder) -> None:
    hello = rpc("initialize", protocolVersion="2025-06-18", capabilities={}, clientInfo={"name": "t", "version": "1"})
    assert 503 in (ann.send("/mcp", hello, accept="application/json, text/event-stream")[0] for _ in range(5_000))


def idle_connections(ann: Flooder) -> None:
    assert ann.open(2_200)[0].recv(1) == b"", "the oldest has made room"


def streams(ann: Flooder) -> None:
    lines = ann.open(2_200, AGENT, rpc("SubscribeToTask", id=ann.caller.send()["id"]))
    assert statuses(lines) >= {b"200", b"429"}


def waits(ann: Flooder) -> None:
    wait = json.dumps({"task": int(ann.caller.send()["id"]), "wait_ms": 50_000})
    assert b"503" in statuses(ann.open(2_200, "/v1/default/queue/await", wait)[-20:])


def slow_bodies(ann: Flooder) -> None:
    for path in (AGENT, "/v1/default/queue/push"):
        for size in (6_000_000, 2_000_000, 100_000, 10_000):
            ann.open(60, path, "{", more=size)


def unread_answers(ann: Flooder) -> None:
    for _ in range(10):
        ann.caller.send(LARGE)
    assert b"200" in statuses(ann.open(60, AGENT, rpc("ListTasks")))
    assert b"200" in statuses(ann.open(100, "/v1/default/queue/list", "{}"))


FLOODS = [documents, pushes, webhooks, sessions, idle_connections, streams, waits, slow_bodies, unread_answers]


@pytest.mark.sample(3)
@pytest.mark.parametrize("flood", FLOODS)
def test_a_flood_hurts_only_its_caller(flood: Callable[[Flooder], None], tmp_path: Path) -> None:
    with capped(tmp_path, "--push-to-private") as client, ExitStack() as stack:
        ben, owner = Caller(client, "ben"), Wire(client.url, (tmp_path / "token").read_text())
        flood(Flooder(client, stack))
        events = ben.stream("SendStreamingMessage", message=message(LARGE))
        task = next(events)["task"]["id"]
        ben.call("CreateTaskPushNotificationConfig", taskId=task, url=f"{client.url}/healthz")
        # No retries: each request of the owner works at once.
        assert owner.send("/v1/default/kv/put", json.dumps({"key": "k", "value": LARGE}))[0] == 200
        assert owner.send("/v1/default/kv/get?key=k")[0] == 200
        assert owner.send("/v1/default/queue/push", json.dumps({"queue": "own", "body": LARGE}))[0] == 200
        (held,) = [it for it in client.queue.claim("work", max=2).tasks if it.caller == "ben"]
        client.queue.finish(held.task, held.fence, result="fine")
        assert state(list(events)[-1]["statusUpdate"]) == "COMPLETED"

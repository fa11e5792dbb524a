"""Push notifications of A2A. docs/reference/interfaces/a2a.md names these tests."""

import json
import queue
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from typing import Any

import pytest
from conftest import Node, closed_port
from exposed import Caller, message, state

from synod import Client


class Receiver(ThreadingHTTPServer):
    """A webhook that answers with `statuses`, and then with 200."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url, self.statuses = f"http://127.0.0.1:{self.server_port}/", []
        self.requests: queue.Queue[Any] = queue.Queue()

    def next(self) -> Any:
        return self.requests.get(timeout=60)


class Handler(BaseHTTPRequestHandler):
    server: Receiver

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["content-length"])))
        self.send_response(self.server.statuses.pop(0) if self.server.statuses else 200)
        self.end_headers()
        self.server.requests.put((self.path, self.headers, body))

    def do_CONNECT(self) -> None:
        self.send_error(403)
        self.server.requests.put((self.path, self.headers, None))


@pytest.fixture
def receiver() -> Iterator[Receiver]:
    with Receiver() as receiver:
        Thread(target=receiver.serve_forever, daemon=True).start()
        yield receiver
        receiver.shutdown()


@pytest.fixture
def pushing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Node]:
    """A node that may push to loopback."""
    monkeypatch.setenv("SYNOD_DATA", str(tmp_path))
    node = Node(tmp_path, "--push-to-private")
    yield node
    node.kill()


def test_each_change_is_pushed_in_order_with_its_credentials(pushing: Node, receiver: Receiver) -> None:
    ann = Caller(client := Client())
    hook = {"url": receiver.url, "token": "t0ken", "authentication": {"scheme": "Bearer", "credentials": "s3cret"}}
    terms = {"returnImmediately": True, "taskPushNotificationConfig": hook}
    task = ann.call("SendMessage", message=message(), configuration=terms)["task"]["id"]
    pushing.kill()
    pushing.start()
    receiver.statuses.append(503)
    held = client.queue.claim("work").tasks[0]
    client.queue.park(held.task, held.fence, "Which?", to="caller")
    ann.call("CancelTask", id=task)
    pushed = [receiver.next() for _ in range(4)]
    updates = [body["statusUpdate"] for *_, body in pushed]
    assert [state(update) for update in updates] == ["WORKING", "WORKING", "INPUT_REQUIRED", "CANCELED"]
    assert updates[-1] == {
        name.replace("id", "taskId"): it for name, it in ann.call("GetTask", id=task).items() if name != "history"
    }
    for _, headers, _ in pushed:
        assert (headers["authorization"], headers["x-a2a-notification-token"]) == ("Bearer s3cret", "t0ken")
    stored = b"".join(path.read_bytes() for path in pushing.data.rglob("*") if path.is_file())
    assert [it in stored for it in (receiver.url.encode(), b"s3cret", ann.token.encode())] == [True, False, False]


@pytest.mark.usefixtures("pushing")
def test_configurations_are_created_listed_and_deleted(receiver: Receiver) -> None:
    ann = Caller(client := Client())
    task = ann.send()["id"]
    hooks = [{"taskId": task, "id": name, "url": receiver.url + name} for name in ("gone", "kept")]
    assert [ann.call("CreateTaskPushNotificationConfig", **hook, token="t") for hook in hooks] == hooks
    assert ann.call("ListTaskPushNotificationConfigs", taskId=task)["configs"] == hooks
    assert [ann.call("DeleteTaskPushNotificationConfig", taskId=task, id="gone") for _ in range(2)] == [{}, {}]
    assert ann.code("GetTaskPushNotificationConfig", taskId=task, id="gone") == -32001
    assert ann.call("GetTaskPushNotificationConfig", taskId=task, id="kept") == hooks[1]
    old = {"taskId": task, "pushNotificationConfig": {"id": "old", "url": f"{receiver.url}old"}}
    assert ann.call("tasks/pushNotificationConfig/set", "0.3", **old) == old
    ann.call("CancelTask", id=task)
    pushed = {path: body for path, _, body in (receiver.next() for _ in range(2))}
    assert (state(pushed["/kept"]["statusUpdate"]), pushed["/old"]["kind"]) == ("CANCELED", "task")
    assert sum(box.read + box.leased + box.unread for box in client.mail.boxes().boxes) == 2


def test_a_webhook_meets_the_guards_of_the_node(client: Client, receiver: Receiver) -> None:
    ann = Caller(client)
    for hook in [{"url": receiver.url}, {"url": "file:///x"}, {"url": "https://x.example/", "token": "a\r\nb: c"}, {}]:
        terms = {"returnImmediately": True, "taskPushNotificationConfig": hook}
        assert "error" in ann.response("SendMessage", message=message(), configuration=terms), hook
    assert (client.queue.list().tasks, receiver.requests.empty()) == ([], True)


def test_a_space_without_webhooks_says_so(client: Client) -> None:
    ann = Caller(client)
    client.space.set("push_max", 0)
    hook = {"taskId": ann.send()["id"], "id": "h", "url": "https://x.example/"}
    assert ann.exchange(path=".well-known/agent-card.json")[1]["capabilities"]["pushNotifications"] is False
    methods = [f"{verb}TaskPushNotificationConfig" for verb in ("Create", "Get", "Delete")]
    assert [ann.code(method, **hook) for method in (*methods, "ListTaskPushNotificationConfigs")] == [-32003] * 4


def test_configurations_without_ids_are_all_kept(pushing: Node, receiver: Receiver) -> None:
    ann = Caller(Client())
    task = ann.send()["id"]

    def create(path: str) -> Any:
        return ann.call("CreateTaskPushNotificationConfig", taskId=task, url=receiver.url + path)

    assert len({create(path)["id"] for path in "abab"}) == 2
    ann.call("CancelTask", id=task)
    late = create("late")
    assert ann.call("GetTaskPushNotificationConfig", taskId=task, id=late["id"]) == late
    assert {receiver.next()[0] for _ in range(3)} == {"/a", "/b", "/late"}


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_a_webhook_goes_through_the_proxy(
    receiver: Receiver, monkeypatch: pytest.MonkeyPatch, request: pytest.FixtureRequest, scheme: str
) -> None:
    for name in ("no_proxy", "NO_PROXY"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv(f"{scheme.upper()}_PROXY", receiver.url.replace("//", "//ann:pw@"))
    request.getfixturevalue("pushing")
    ann = Caller(Client())
    with closed_port() as port:
        task, address = ann.send()["id"], f"127.0.0.1:{port.getsockname()[1]}"
        ann.call("CreateTaskPushNotificationConfig", taskId=task, url=f"{scheme}://{address}/hook")
        ann.call("CancelTask", id=task)
        path, headers, _ = receiver.next()
    assert path == (address if scheme == "https" else f"http://{address}/hook")
    assert headers["proxy-authorization"] == "Basic YW5uOnB3"

"""The command and both SDKs call the official servers of A2A."""

import json
import os
import subprocess
import sys
import urllib.request
from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager
from typing import Any

import pytest
from conftest import SYNOD, Node, closed_port
from exposed import PEERS, Caller, javascript, message, peer, run, running, state, variables
from workers import stops

from synod import Client

TOKEN = "token-of-the-agent"
BRIDGES = {
    "command": lambda url: [SYNOD, "work", "work", "--lease", "2s", "--", SYNOD, "a2a", "call", url],
    "def": lambda _: [sys.executable, str(PEERS / "bridge.py"), "def"],
    "async": lambda _: [sys.executable, str(PEERS / "bridge.py"), "async"],
    "typescript": lambda _: javascript((PEERS / "bridge.js").read_text()),
}
bridges = pytest.mark.parametrize("bridge", BRIDGES)


class Callee:
    """The program `callee.py`."""

    def __init__(self, process: subprocess.Popen[str]) -> None:
        self._lines = (line.strip() for line in process.stdout or ())
        self.url = self.heard()

    def heard(self) -> str:
        return next(self._lines)

    def get(self, path: str) -> Any:
        with urllib.request.urlopen(self.url + path, timeout=30) as response:
            return json.load(response)

    def bridged(self, client: Client, bridge: str) -> AbstractContextManager[Any]:
        return running(client, *BRIDGES[bridge](self.url), A2A_URL=self.url, A2A_TOKEN=TOKEN)


@contextmanager
def serving(client: Client, version: str, port: int = 0) -> Iterator[Callee]:
    with running(client, *peer(version, "callee.py"), str(port)) as process:
        yield Callee(process)


@pytest.fixture(params=["1.0", "0.3"])
def callee(client: Client, request: pytest.FixtureRequest) -> Iterator[Callee]:
    with serving(client, request.param) as callee:
        yield callee


def recorded(client: Client, count: int = 1) -> None:
    """Wait until this many steps are recorded."""
    events = client.events(after="0", event="queue.stepped")
    for _ in range(count):
        next(events)


@bridges
def test_results_questions_failures_and_tokens(node: Node, client: Client, callee: Callee, bridge: str) -> None:
    def ended(body: str) -> Any:
        return next(stops(client, client.queue.push("work", body, attempts_max=2, backoff_ms=0).task))

    ann = Caller(client)
    with callee.bridged(client, bridge):
        assert [ended(body).result for body in ("Grüß dich", "briefly")] == ["translated: Grüß dich", "no task"]
        rejected, failed = ended("reject"), ended("fail")
        assert [(task.state, task.attempts) for task in (rejected, failed)] == [("dead", 1), ("dead", 2)]
        assert "not today" in rejected.history[0].reason
        asked = ann.call("SendMessage", message=message("ask"))["task"]
        assert (state(asked), asked["status"]["message"]["parts"]) == ("INPUT_REQUIRED", [{"text": "Which language?"}])
        done = ann.call("SendMessage", message=message("French", taskId=asked["id"]))["task"]
    assert done["artifacts"][0]["parts"] == [{"text": "translated: French"}]
    assert [callee.heard() for _ in range(6)] == ["Grüß dich", "reject", "fail", "fail", "ask", "French"]
    headers = " ".join(callee.get("headers"))
    assert f"Bearer {TOKEN}" in headers
    assert ann.token not in headers
    assert (node.data / "token").read_text().strip() not in headers


@pytest.mark.sample(2)
@bridges
def test_a_killed_worker_attaches_and_a_cancelled_task_cancels(client: Client, callee: Callee, bridge: str) -> None:
    task = client.queue.push("work", "hold", backoff_ms=0).task
    with callee.bridged(client, bridge):
        recorded(client)
    with callee.bridged(client, bridge):
        claims = client.events(after="0", event="queue.claimed")
        assert [next(claims).data["attempt"] for _ in range(2)] == [1, 2]
        callee.get("release")
        assert next(stops(client, task)).result == "translated: hold"
        second = client.queue.push("work", "hold").task
        recorded(client, 3)
        client.queue.cancel([second])
        assert [callee.heard() for _ in range(3)] == ["hold", "hold", "cancelled"]


@bridges
def test_a_cancellation_during_the_send_reaches_the_agent(client: Client, bridge: str) -> None:
    task = client.queue.push("work", "slowly").task
    with serving(client, "1.0") as callee, callee.bridged(client, bridge):
        assert callee.heard() == "slowly"
        client.queue.cancel([task])
        callee.get("release")
        assert [callee.heard() for _ in range(2)] == ["hold", "cancelled"]


@pytest.mark.sample(1)
@bridges
def test_a_task_that_the_agent_has_lost_is_sent_again(client: Client, bridge: str) -> None:
    task = client.queue.push("work", "hold").task
    with closed_port() as reserved, ExitStack() as workers:
        port = reserved.getsockname()[1]
        with serving(client, "1.0", port) as callee:
            workers.enter_context(callee.bridged(client, bridge))
            recorded(client)
        with serving(client, "1.0", port) as again:
            again.get("release")
            done = next(stops(client, task))
    assert (done.result, done.attempts) == ("translated: hold", 1)


def test_an_agent_is_a_bidder(client: Client, callee: Callee) -> None:
    work = f"{SYNOD} a2a call {callee.url}"
    auction = client.auction.ask("translations", task="Guten Tag", bids_max=1).auction
    with running(client, SYNOD, "bid", "--market", "translations", "--base", "10", "--work", work):
        next(client.events(after="0", event="auction.ended"))
    assert client.auction.show(auction).awards[0].result == "translated: Guten Tag"


@bridges
def test_credentials_go_only_to_the_configured_origin(client: Client, bridge: str, tmp_path: Any) -> None:
    task = client.queue.push("work", "hello").task
    with serving(client, "1.0") as callee:
        (tmp_path / "card.json").write_text(json.dumps(callee.get(".well-known/agent-card.json")))
        files = [sys.executable, "-u", "-m", "http.server", "0", "--bind", "127.0.0.1", "--directory", str(tmp_path)]
        with running(client, *files) as server:
            url = f"http://127.0.0.1:{server.stdout.readline().split()[5]}/card.json"
            with running(client, *BRIDGES[bridge](url), A2A_URL=url, A2A_TOKEN=TOKEN):
                assert next(stops(client, task)).result == "translated: hello"
        assert TOKEN not in " ".join(callee.get("headers"))


def test_the_command_alone_needs_no_node_and_explains_failures(client: Client, callee: Callee) -> None:
    assert run(client, SYNOD, "a2a", "call", callee.url, "hello", SYNOD_DATA=os.devnull) == "translated: hello"
    for words, said in [
        (["agent.example", "hello"], "is no address of an agent"),
        ([f"{callee.url}wrong", "hello"], "404 Not Found; check the address"),
        ([callee.url, "ask"], "the agent asks: Which language?"),
        ([callee.url, "reject"], "is rejected: not today"),
    ]:
        done = subprocess.run([SYNOD, "a2a", "call", *words], env=variables(client), capture_output=True, text=True)
        assert (done.returncode > 0, done.stdout, said in done.stderr) == (True, "", True), done.stderr

"""The official clients of A2A, and Google's ADK, call an exposed queue. They keep their default timeouts."""

import json
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from threading import Event
from typing import Any

import pytest
from conftest import Node, certificate, closed_port
from exposed import MANUAL, PEERS, Caller, javascript, message, peer, run
from test_transports import NGINX
from workers import working

from synod import Client

SEEN = [
    ["completed", "send: fine"],
    [["reading", "stream: fine"], "completed"],
    ["input-required", "Which branch?", "ask on main: fine"],
    ["canceled", "canceled", "canceled"],
]
CLIENTS = {
    "python-1.0": lambda: peer("1.0", "caller_1_0.py"),
    "python-0.3": lambda: peer("0.3", "caller_0_3.py"),
    "javascript": lambda: javascript((PEERS / "caller.js").read_text()),
}
PROXY = """
daemon off; master_process off; pid nginx.pid; events {{}}
http {{
  access_log off;
  client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
  server {{
    listen 127.0.0.1:{port} ssl; ssl_certificate certificate.pem; ssl_certificate_key key.pem;
    {location}
  }}
}}
"""


@contextmanager
def reviewing(client: Client) -> Iterator[None]:
    """A worker whose tasks are silent for 10 s, twice as long as the clients for Python wait."""
    ended = Event()

    def review(task: Any) -> str:
        if task.text == "ask":
            return f"ask on {task.ask('Which branch?', to='caller')}: fine"
        if task.text == "hang":
            ended.wait(60)
        task.emit("reading")
        ended.wait(10)
        return f"{task.text}: fine"

    with working(client, review, concurrency=4):
        try:
            yield
        finally:
            ended.set()


@pytest.mark.sample(1)
@pytest.mark.parametrize("name", CLIENTS)
def test_an_official_client_sends_streams_answers_and_cancels(client: Client, name: str) -> None:
    ann = Caller(client)
    with reviewing(client):
        assert json.loads(run(client, *CLIENTS[name](), A2A_URL=ann.url, A2A_TOKEN=ann.token)) == SEEN


@pytest.mark.restarts
def test_a_proxy_with_tls_and_a_path_changes_nothing(node: Node, client: Client, tmp_path: Path) -> None:
    location = MANUAL.read_text().split("```nginx\n")[1].split("```")[0].replace("http://127.0.0.1:7171", client.url)
    ann, trusted = Caller(client), str(certificate(tmp_path, "127.0.0.1")[0])
    with closed_port() as reserved:
        port = reserved.getsockname()[1]
        (tmp_path / "nginx.conf").write_text(PROXY.format(port=port, location=location))
        url = ann.url.replace(client.url, f"https://127.0.0.1:{port}/agents")
        with subprocess.Popen([NGINX, "-p", tmp_path, "-c", "nginx.conf", "-e", "stderr"]) as nginx, reviewing(client):
            try:
                get = ["curl", "-sS", "--cacert", trusted, "--retry", "20", "--retry-connrefused"]
                card = run(client, *get, "--oauth2-bearer", ann.token, f"{url}.well-known/agent-card.json")
                assert json.loads(card)["url"] == url
                seen = run(client, *CLIENTS["python-1.0"](), A2A_URL=url, A2A_TOKEN=ann.token, SSL_CERT_FILE=trusted)
                client.queue.pause("work")
                request = {"jsonrpc": "2.0", "id": 1, "method": "message/stream", "params": {"message": message()}}
                post = [*get[:4], "-N", "-m", "60", "--oauth2-bearer", ann.token, "-d", json.dumps(request), url]
                with subprocess.Popen(post, stdout=subprocess.PIPE) as stream:
                    assert stream.stdout.readline().startswith(b"data: ")
                    node.kill()
                    node.start()
                    assert stream.wait() == 18, "the transfer is incomplete"
            finally:
                nginx.kill()
    assert json.loads(seen) == SEEN


def test_an_agent_of_adk_hands_over_a_conversation(client: Client) -> None:
    ann = Caller(client)
    with working(client, lambda task: f"{task.text.splitlines()[0]}: fine"):
        replies = run(client, *peer("1.0", "adk.py"), A2A_URL=ann.url, A2A_TOKEN=ann.token)
    assert json.loads(replies) == ["first patch: fine", "second patch: fine"]
    first, second = ann.call("ListTasks")["tasks"]
    assert first["contextId"] == second["contextId"]

"""The blocking and the asynchronous HTTP client, and that of TypeScript, behind nginx with TLS and a path."""

import asyncio
import shutil
import ssl
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.request import urlopen

import pytest
from conftest import SYNOD, Node, certificate, closed_port
from workers import both, transports, working

import synod
from synod import AsyncClient, Client
from synod._transport import http

NGINX = shutil.which("nginx") or "/usr/sbin/nginx"
MANUAL = Path(__file__).parents[3] / "docs/guide/tls.md"
CONFIGURATION = """
daemon off; master_process off; pid nginx.pid; events {{}}
http {{
  access_log off;
  client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
  server {{
    listen 127.0.0.1:{port} ssl; ssl_certificate certificate.pem; ssl_certificate_key key.pem;
    keepalive_requests 5;
    {documented}
    location /bare/ {{ proxy_pass {node}/; }}
  }}
}}
"""


@pytest.fixture
def proxied(node: Node, client: Client, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Client]:
    """A client behind the proxy, which the environment names. The proxy closes each connection after five requests."""
    with closed_port() as reserved:
        port = reserved.getsockname()[1]
        documented = MANUAL.read_text().split("```nginx")[1].split("```")[0]
        documented = documented.replace("http://127.0.0.1:7171", client.url)
        (tmp_path / "nginx.conf").write_text(CONFIGURATION.format(port=port, node=client.url, documented=documented))
        monkeypatch.setenv("SYNOD_CA", str(certificate(tmp_path, "127.0.0.1")[0]))
        monkeypatch.setenv("SYNOD_URL", f"https://127.0.0.1:{port}/tools/synod")
        monkeypatch.setenv("SYNOD_TOKEN", (node.data / "token").read_text())
        monkeypatch.setenv("SYNOD_SPACE", client.space_name)
        with subprocess.Popen([NGINX, "-p", tmp_path, "-c", "nginx.conf", "-e", "stderr"]) as nginx:
            try:
                Client().kv.put("ready", True)  # Retries wait for its start.
                yield Client()
            finally:
                nginx.kill()


@transports
def test_calls_refusals_and_large_bodies(proxied: Client, over: Any) -> None:
    client, large = over(proxied), "ü" * 200_000
    assert [client.kv.increment("calls").value for _ in range(12)] == list(range(1, 13))
    client.kv.put("large", large)
    assert client.kv.get("large").value == large
    with pytest.raises(synod.NotFoundError):
        client.kv.get("missing")


@transports
def test_an_unknown_certificate_is_refused(proxied: Client, over: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("SYNOD_CA")
    with pytest.raises(synod.SetupError, match="SYNOD_CA"):
        over(Client(patience=0)).kv.get("ready")


@transports
def test_a_wrong_path_is_named(proxied: Client, over: Any) -> None:
    with pytest.raises(synod.Fault, match="404"):
        over(Client(f"{proxied.url}s", patience=0)).kv.get("ready")


@transports
@pytest.mark.restarts
def test_a_node_that_is_away_is_tried_again(node: Node, proxied: Client, over: Any) -> None:
    node.kill()
    try:
        with pytest.raises((synod.UnavailableError, synod.UnknownError), match="502"):
            over(proxied.with_options(patience=0.3)).kv.put("a", 1)
    finally:
        node.start()
    assert over(proxied).kv.increment("b").value == 1


def test_a_connection_that_the_proxy_closes_does_not_hide_its_status(monkeypatch: pytest.MonkeyPatch) -> None:
    node = http.Node("http://127.0.0.1:1", "token")
    tries = http.Tries(node, patience=60, changes=True)
    tries.pause_after(node.error(502, b""))
    monkeypatch.setattr(http.random, "uniform", lambda *_: 120)  # No time is left for another try.
    with pytest.raises(synod.UnknownError, match="502"):
        tries.pause_after(ConnectionResetError())


def test_streams(proxied: Client) -> None:
    async def first() -> Any:
        async for event in AsyncClient().events(after="0", event="kv.put"):
            return event

    assert next(proxied.events(after="0", event="kv.put")).subject == asyncio.run(first()).subject == "ready"


@both
def test_a_worker(proxied: Client, form: Any) -> None:
    async def handle(task: Any, wait: Any) -> int:
        await wait(task.progress("half"))
        return task.body

    with working(proxied, form(handle), concurrency=4):
        assert [proxied.queue.call("work", n) for n in range(8)] == list(range(8))
    task = proxied.queue.push("work")
    assert proxied.queue.claim("work", wait_ms=30_000).tasks[0].task == task.task, "its claim was withdrawn"


TYPESCRIPT = """
const synod = new Synod(), stop = new AbortController();
const worker = synod.queue.work("work", (task) => task.body * 2, { concurrency: 4, signal: stop.signal });
for (let n = 0; n < 8; n++) console.log(await synod.queue.call("work", n));
for await (const event of synod.events({ after: "0", event: "kv.put" })) { console.log(event.subject); break; }
stop.abort();
await worker;
"""


def test_typescript(proxied: Client) -> None:
    module = Path(__file__).parents[2] / "typescript/dist/index.js"
    command = ["node", "--input-type=module", "--eval", f"import {{ Synod }} from '{module}';{TYPESCRIPT}"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60)
    assert done.stdout.split() == [*map(str, range(0, 16, 2)), "ready"], done.stderr


@pytest.mark.parametrize("path", ["tools/synod", "bare"])
def test_events_pass_and_metrics_do_not(proxied: Client, tmp_path: Path, path: str) -> None:
    url = proxied.url.replace("tools/synod", path)
    tail = [SYNOD, "log", "tail", "--url", url, "--from", "start", "--event", "kv.put", "--count", "1"]
    assert "ready" in subprocess.check_output(tail, text=True, timeout=30)
    with pytest.raises(HTTPError, match="401") as refused:
        urlopen(f"{url}/metrics", context=ssl.create_default_context(cafile=tmp_path / "certificate.pem"))
    refused.value.close()

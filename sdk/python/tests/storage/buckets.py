"""SeaweedFS, behind a proxy that loses answers, is slow or down, and cuts uploads off."""

import http.client
import json
import subprocess
import threading
from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest
from conftest import certificate
from disks import until

WEED = Path(__file__).parents[4] / "target/s3/bin/weed"
S3, FILER = 8333, 8888


def ask(port: int, method: str, path: str, body: bytes | None = None, headers: Any = None) -> tuple[Any, bytes]:
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as line:
        line.request(method, path, body, headers or {})
        return (answer := line.getresponse()), answer.read()


class Passing(BaseHTTPRequestHandler):
    server: Any

    def log_message(self, *_: Any) -> None:
        pass

    def do_GET(self) -> None:
        trouble = self.server.trouble(self)
        body = self.rfile.read(int(self.headers["content-length"] or 0))
        if trouble == "slow down":
            self.send_error(503)
        elif trouble != "down":
            answer, content = ask(S3, self.command, self.path, body, dict(self.headers))
            if trouble != "lost answer":
                self.send_response(answer.status)
                self.send_header("etag", answer.getheader("etag", ""))
                self.send_header("content-length", str(len(content)))
                self.end_headers()
                self.wfile.write(content)

    do_PUT = do_DELETE = do_GET  # noqa: N815


class Storage(ThreadingHTTPServer):
    trouble: Callable[[Passing], object]


@pytest.fixture(scope="module")
def weed(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    folder, keys = tmp_path_factory.mktemp("weed"), [{"accessKey": "key", "secretKey": "secret"}]
    (folder / "keys.json").write_text(
        json.dumps({"identities": [{"name": "test", "credentials": keys, "actions": ["Admin"]}]})
    )
    public, private = certificate(folder, "127.0.0.1")
    words = "server -dir=. -ip=127.0.0.1 -master.telemetry=false -master.raftHashicorp -volume.max=50"
    words += f" -s3 -s3.config=keys.json -s3.port.https=8443 -s3.cert.file={public} -s3.key.file={private}"
    server = subprocess.Popen([WEED, *words.split()], cwd=folder, stderr=subprocess.DEVNULL)

    def has_bucket() -> Any:
        with suppress(OSError):
            return (
                ask(S3, "GET", "/") and ask(FILER, "PUT", "/buckets/bucket/used/notes", b"x" * 9_000)[0].status == 201
            )

    try:
        until(has_bucket)
        yield public
    finally:
        server.kill()
        server.wait()


@pytest.fixture
def storage(weed: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Storage]:
    with Storage(("127.0.0.1", 0), Passing) as own:
        own.trouble = lambda _: None
        for name, value in (
            ("ENDPOINT_URL", f"http://127.0.0.1:{own.server_port}"),
            ("ACCESS_KEY_ID", "key"),
            ("SECRET_ACCESS_KEY", "secret"),
        ):
            monkeypatch.setenv(f"AWS_{name}", value)
        threading.Thread(target=own.serve_forever).start()
        yield own
        own.shutdown()

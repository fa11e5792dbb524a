"""The settings of the servers. Each flushes a write before it answers."""

import os
import shutil
import socket
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from processes import Process, http, until

Start = tuple[list[str | Path], Callable[[], object]]
"""The command of a server, and a call that raises an `OSError` until it is ready."""
Kind = Callable[[Path], Start]


def _expect(port: int, message: bytes, expected: bytes) -> None:
    with socket.create_connection(("127.0.0.1", port), 5) as line:
        line.sendall(message)
        if not line.recv(1024).startswith(expected):
            raise ConnectionError("not ready")


def synod(data: Path) -> Start:
    """Synod with its defaults."""
    os.environ["SYNOD_DATA"] = str(data)

    def check() -> None:
        (data / "node.json").stat()
        http("http://127.0.0.1:7171/readyz")

    return ["synod", "serve"], check


def redis(data: Path) -> Start:
    """Redis, for Celery and BullMQ."""
    durable = ["--appendonly", "yes", "--appendfsync", "always", "--save", ""]
    return ["redis-server", "--bind", "127.0.0.1", "--dir", data, *durable], lambda: _expect(6379, b"PING\r\n", b"+PO")


def postgres(data: Path) -> Start:
    """PostgreSQL with its defaults, for DBOS."""
    user = ["unshare", "--map-user=65534", "--map-group=65534"]  # It refuses to run as root.
    subprocess.run([*user, "initdb", "-U", "bench", "-A", "trust", str(data)], check=True, capture_output=True)
    hello = b"\0\3\0\0user\0bench\0database\0postgres\0\0"
    hello = (len(hello) + 4).to_bytes(4, "big") + hello
    return [*user, "postgres", "-D", data, "-h", "127.0.0.1", "-k", ""], lambda: _expect(5432, hello, b"R")


def temporal(data: Path) -> Start:
    """The development server of Temporal, on SQLite."""
    command = ["temporal", "server", "start-dev", "--headless", "--ip=127.0.0.1", "--http-port=7243"]
    command += [f"--db-filename={data}/db", "--sqlite-pragma=journal_mode=WAL", "--sqlite-pragma=synchronous=FULL"]
    # The defaults would hand out work only every 50 ms.
    settings = ["activity.enableStandalone=true", "history.transferProcessorMaxPollRPS=2000"]
    settings += ["system.enableActivityEagerExecution=true", "frontend.enableServerVersionCheck=false"]
    command += [f"--dynamic-config-value={setting}" for setting in settings]
    return [*command], lambda: http("http://127.0.0.1:7243/api/v1/namespaces/default")


def restate(data: Path) -> Start:
    """Restate with its defaults."""
    os.environ["RESTATE_DISABLE_TELEMETRY"] = "true"
    options = ["--listen-mode=tcp", "--bind-ip=127.0.0.1", "--advertised-host=127.0.0.1", "--log-filter=warn"]
    health = ["http://127.0.0.1:8080/restate/health", "http://127.0.0.1:9070/health"]
    return ["restate-server", "--base-dir", data, "--no-logo", *options], lambda: list(map(http, health))


@contextmanager
def running(kind: Kind) -> Iterator[None]:
    """Run a server on an empty data directory."""
    data = Path("data").absolute()
    shutil.rmtree(data, ignore_errors=True)
    data.mkdir(0o700)
    command, check = kind(data)
    with Process(command):
        until(check)
        yield
    shutil.rmtree(data, ignore_errors=True)

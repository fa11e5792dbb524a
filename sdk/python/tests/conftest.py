"""A node for tests, and a server that answers with recorded replies."""

import itertools
import os
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path
from threading import Timer

import pytest

from synod import Client

SYNOD = os.environ.get("SYNOD", str(Path(__file__).parents[3] / "target/debug/synod"))

_spaces = itertools.count()

# The frameworks would report to their makers.
os.environ.update(
    OPENAI_AGENTS_DISABLE_TRACING="1", LANGSMITH_TRACING="false", OTEL_SDK_DISABLED="true",
    CREWAI_DISABLE_TELEMETRY="true", CREWAI_TRACING_ENABLED="false",
)  # fmt: skip


def closed_port() -> socket.socket:
    """A port of this test on which nothing listens. Only a program that reuses addresses can listen there."""
    port = socket.socket()
    port.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    port.bind(("127.0.0.1", 0))
    return port


class Node:
    """A node that can be killed and started again in the same directory."""

    def __init__(self, data: Path, *args: str) -> None:
        self.data, self.args = data, args
        # Keeps the port while the node is down, so that clients never reach another program.
        self.port = closed_port()
        self.start()

    def start(self) -> None:
        (self.data / "node.json").unlink(missing_ok=True)
        address = f"127.0.0.1:{self.port.getsockname()[1]}"
        command = [SYNOD, "serve", "--http", address, "--data", str(self.data), *self.args]
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
        assert self.process.stdout
        late = Timer(30, self.process.kill)
        late.start()
        is_ready = any(line.startswith("ready at") for line in self.process.stdout)
        late.cancel()
        assert is_ready, "the node ended, or was not ready in 30 s"

    def kill(self) -> None:
        self.process.kill()
        self.process.communicate()


@pytest.fixture(scope="session")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    for name in ("SYNOD_URL", "SYNOD_TOKEN", "SYNOD_SPACE", "SYNOD_AGENT"):
        os.environ.pop(name, None)
    node = Node(tmp_path_factory.mktemp("node"))
    os.environ["SYNOD_DATA"] = str(node.data)
    yield node
    node.kill()


@pytest.fixture
def client(node: Node, request: pytest.FixtureRequest) -> Client:
    """A client in a space of its own."""
    return Client(space=f"{request.node.originalname.replace('_', '-')[:50]}-{next(_spaces)}")

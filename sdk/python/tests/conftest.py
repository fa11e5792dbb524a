"""A node for tests, and a server that answers with recorded replies."""

import datetime
import gc
import ipaddress
import itertools
import os
import socket
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path
from threading import Timer

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from sample import pytest_addoption, pytest_collection_modifyitems  # noqa: F401

from synod import Client

SYNOD = os.environ.setdefault("SYNOD", str(Path(__file__).parents[3] / "target/debug/synod"))

_spaces = itertools.count()

# The frameworks would report to their makers.
os.environ.update(
    OPENAI_AGENTS_DISABLE_TRACING="1", LANGSMITH_TRACING="false", OTEL_SDK_DISABLED="true",
    CREWAI_DISABLE_TELEMETRY="true", CREWAI_TRACING_ENABLED="false",
)  # fmt: skip


def pytest_collection_finish() -> None:
    """Spare the garbage collector the frameworks that the tests have imported."""
    gc.freeze()


def closed_port() -> socket.socket:
    """A port of this test on which nothing listens. Only a program that reuses addresses can listen there."""
    port = socket.socket()
    port.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    port.bind(("127.0.0.1", 0))
    return port


def certificate(folder: Path, host: str) -> tuple[Path, Path]:
    """Write a certificate for a name or an address that signs itself, and its key."""
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "synod")])
    now = datetime.datetime.now(datetime.timezone.utc)
    made = x509.CertificateBuilder().subject_name(name).issuer_name(name).public_key(key.public_key())
    made = made.serial_number(7).not_valid_before(now).not_valid_after(now + datetime.timedelta(days=1))
    named = x509.IPAddress(ipaddress.ip_address(host)) if host[0].isdigit() else x509.DNSName(host)
    made = made.add_extension(x509.SubjectAlternativeName([named]), critical=False)
    public, private, pem = folder / "certificate.pem", folder / "key.pem", serialization.Encoding.PEM
    public.write_bytes(made.sign(key, hashes.SHA256()).public_bytes(pem))
    private.write_bytes(key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()))
    return public, private


class Node:
    """A node that can be killed and started again in the same directory."""

    def __init__(self, data: Path, *args: str, before: Sequence[str] = ()) -> None:
        self.data, self.args, self.before = data, args, before
        # Keeps the port while the node is down, so that clients never reach another program.
        self.port = closed_port()
        self.start()

    def start(self) -> None:
        (self.data / "node.json").unlink(missing_ok=True)
        address = f"127.0.0.1:{self.port.getsockname()[1]}"
        command = [*self.before, SYNOD, "serve", "--http", address, "--data", str(self.data), *self.args]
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


class SharedNode(Node):
    """The node of most tests. It collects thousands of spaces, so a restart would outlast the patience of clients."""

    def start(self) -> None:
        assert not hasattr(self, "process"), "a test that restarts the node needs the mark `restarts`"
        super().start()


@pytest.fixture(scope="session")
def shared_node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    for name in ("SYNOD_URL", "SYNOD_TOKEN", "SYNOD_SPACE", "SYNOD_AGENT"):
        os.environ.pop(name, None)
    node = SharedNode(tmp_path_factory.mktemp("node"))
    os.environ["SYNOD_DATA"] = str(node.data)
    yield node
    node.kill()


@pytest.fixture
def node(shared_node: Node, request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    """The shared node, or a new one for a test with the mark `restarts`."""
    if not request.node.get_closest_marker("restarts"):
        yield shared_node
        return
    node = Node(tmp_path_factory.mktemp("node"))
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("SYNOD_DATA", str(node.data))
        yield node
    node.kill()


@pytest.fixture
def client(node: Node, request: pytest.FixtureRequest) -> Client:
    """A client in a space of its own."""
    return Client(space=f"{request.node.originalname.replace('_', '-')[:50]}-{next(_spaces)}")

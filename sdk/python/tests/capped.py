"""A node under a hard limit of memory, and requests to it as plain bytes."""

import http.client
import json
import resource
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from typing import Any

import pytest
from conftest import Node

from synod import Client

CAP_KIB = 256 << 10


@contextmanager
def capped(data: Path, *args: str) -> Iterator[Client]:
    """A client of a node that dies if it takes more than 256 MiB. The node must live to the end of the block."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    node = Node(data, *args, before=["sh", "-c", f'ulimit -d {CAP_KIB} && exec "$@"', "sh"])
    try:
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("SYNOD_DATA", str(data))
            yield Client(space="default")
        assert node.process.poll() is None
    finally:
        node.kill()


def worst(size: int) -> str:
    """JSON of nearly this size whose tree takes a hundred times as much."""
    return "[" + '{"":0},' * (size // 7 - 1) + "0]"


def at_once(work: Callable[[int], Any], count: int = 8) -> list[Any]:
    with ThreadPoolExecutor(count) as pool:
        return list(pool.map(work, range(count)))


class Wire:
    """Sends each request on a connection of its own."""

    def __init__(self, url: str, token: str) -> None:
        self.address, self.token = url.split("/")[2], token.strip()

    def send(self, path: str, body: str | None = None, method: str = "", **headers: str) -> tuple[int, bytes]:
        sent = {name.replace("_", "-"): value for name, value in headers.items()}
        sent |= {"authorization": f"Bearer {self.token}", "content-type": "application/json"}
        with closing(http.client.HTTPConnection(self.address, timeout=120)) as connection:
            # The node may refuse a body without reading it.
            with suppress(BrokenPipeError, ConnectionResetError):
                connection.request(method or ("GET" if body is None else "POST"), path, body and body.encode(), sent)
            response = connection.getresponse()
            return response.status, response.read()

    def mcp(self, method: str, params: dict[str, Any], fill: Callable[[str], str] = str) -> tuple[int, bytes]:
        """A request of MCP with all tools. `fill` changes its text."""
        known = {"protocolVersion": "2026-07-28", "clientCapabilities": {}, "clientInfo": {"name": "t", "version": "1"}}
        meta = {f"io.modelcontextprotocol/{name}": it for name, it in known.items()} | params.get("_meta", {})
        body = fill(json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": {**params, "_meta": meta}}))
        headers = {"mcp_protocol_version": "2026-07-28", "mcp_method": method, "mcp_name": params.get("name", "")}
        path = "/mcp?space=default&queue=q&as=wren&tools=work,share,flow,decide,land"
        return self.send(path, body, accept="application/json, text/event-stream", **headers)

"""With the addresses of three members, the SDKs move to the leader."""

import asyncio
import json
import re
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from urllib.request import Request, urlopen

import pytest
from conftest import Node, closed_port
from exposed import javascript, run

from synod import AsyncClient, Client

PUTS = 100


@pytest.fixture(scope="module")
def members(tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[Node]]:
    folder = tmp_path_factory.mktemp("cluster")
    (folder / "secret").write_text("a secret of the three members of this test")
    with ExitStack() as stack:
        ports = [stack.enter_context(closed_port()).getsockname()[1] for _ in range(3)]
        peers = ",".join(f"127.0.0.1:{port}" for port in ports)

        def start(port: int) -> Node:
            own = ["--address", f"127.0.0.1:{port}", "--secret-file", str(folder / "secret")]
            node = Node(folder / str(port), "--peers", peers, *own)
            stack.callback(node.kill)
            return node

        with ThreadPoolExecutor(3) as pool:
            nodes = list(pool.map(start, ports))
        yield nodes


def url(node: Node) -> str:
    return f"http://127.0.0.1:{node.port.getsockname()[1]}"


def token(node: Node) -> str:
    return Path(node.data, "token").read_text().strip()


def answered(node: Node) -> int:
    with urlopen(Request(f"{url(node)}/metrics", headers={"authorization": f"Bearer {token(node)}"})) as answer:
        found = re.search(r'responses_total\{status="2xx"\} (\d+)', answer.read().decode())
    assert found
    return int(found[1])


def blocking(urls: str, secret: str) -> Callable[[], object]:
    client = Client(url=urls, token=secret)
    return lambda: [client.kv.put("a", n) for n in range(PUTS)]


def asynchronous(urls: str, secret: str) -> Callable[[], object]:
    client = AsyncClient(url=urls, token=secret)

    async def put() -> None:
        for n in range(PUTS):
            await client.kv.put("a", n)

    return lambda: asyncio.run(put())


def in_node_js(urls: str, secret: str) -> Callable[[], object]:
    code = f"""import {{ Synod }} from "synod";
    const synod = new Synod({json.dumps({"url": urls, "token": secret})});
    for (let n = 0; n < {PUTS}; n++) await synod.kv.put("a", n);"""
    return lambda: run(Client(url=urls, token=secret), *javascript(code))


@pytest.mark.parametrize("sdk", [blocking, asynchronous, in_node_js])
def test_a_client_moves_to_the_leader_past_an_address_that_is_down(
    members: list[Node], sdk: Callable[[str, str], Callable[[], object]]
) -> None:
    secret, deadline = token(members[0]), time.monotonic() + 60
    with closed_port() as down:
        # One of the first two is a follower. A client that began there must have left it before half of its calls.
        for first, *others in (members, [members[1], members[2], members[0]]):
            urls = ",".join([url(first), f"http://127.0.0.1:{down.getsockname()[1]}", *map(url, others)])
            put = sdk(urls, secret)
            while True:
                before = [answered(node) for node in members]
                put()
                counts = sorted(answered(node) - count for node, count in zip(members, before, strict=True))
                if counts[1] < PUTS / 2:
                    break
                assert time.monotonic() < deadline, f"two members have answered most calls: {counts}"


def test_any_member_serves_any_key_of_a_table(members: list[Node]) -> None:
    clients = [Client(url=url(node), token=token(node)) for node in members]
    tables = [client.dht("t") for client in clients]
    created = tables[0].create(4)
    assert all(client.tables() == [created] for client in clients)
    for client in clients:
        for key in "abcdefgh":
            assert client.with_options(key=f"once-{key}").dht("t").increment(key).value == 1
    for table in tables:
        assert [row.key for row in table.list(limit=3)] == list("abcdefgh")
        assert table.value("none") is None
        assert table.where("a").members
    tables[1].grant("app", "reader")
    tables[2].revoke("app")
    assert tables[1].drop()
    assert clients[1].tables() == []

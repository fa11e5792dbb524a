"""Copies of texts: the algebra of their edits, and syncs with a node."""

import asyncio
import json
import os
import socket
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from hashlib import sha256
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from random import Random
from threading import Thread
from typing import Any

import pytest
from conftest import SYNOD, Node
from writer import scribble

import synod
from synod import AsyncClient, Client, TextCopy
from synod._client.text import Edit, apply, compose, diff, read, shown, transform

ROOT = Path(__file__).parents[3]
RECORDED = (ROOT / "sdk/edits.txt").read_text().splitlines()


def test_edits_are_transformed_as_in_rust() -> None:
    for line in RECORDED:
        recorded = json.loads(line)
        edits, text = recorded["edits"], recorded["text"]
        one, two = edits["one"], edits["two"]
        assert transform(one, two) == (edits["one_later"], edits["two_later"]), line
        assert compose(one, edits["two_later"]) == edits["both"], line
        assert apply(edits["both"], text) == apply(edits["one_later"], apply(two, text)), line
        assert read(shown(one)) == one


def a_text(random: Random, most: int) -> str:
    return "".join(random.choices("ab \né漢𝄞", k=random.randint(0, most)))


def an_edit(random: Random, left: int) -> Edit:
    steps: list[Any] = []
    for _ in range(random.randint(0, 6)):
        n = random.randint(0, min(left, 4))
        kind = random.choice(["insert", "retain", "delete"])
        steps.append({kind: a_text(random, 3) if kind == "insert" else n})
        left -= 0 if kind == "insert" else n
    return read(steps)


def test_two_edits_give_the_same_text_in_both_orders() -> None:
    random = Random(7)
    for _ in range(2_000):
        text = a_text(random, 12)
        one, two = an_edit(random, len(text)), an_edit(random, len(text))
        one_later, two_later = transform(one, two)
        both = apply(two_later, apply(one, text))
        assert both == apply(one_later, apply(two, text))
        assert both == apply(compose(one, two_later), text)


def test_a_whole_new_text_changes_only_what_differs() -> None:
    old = "# Notes\n\nBuy milk and bread today.\nCall wren.\nSleep.\n"
    new = "# Notes\n\nBuy oat milk and cake today.\nCall wren.\nSleep well.\n"
    assert diff(old, new) == [13, "oat ", 9, "cake", -5, 24, " well"]
    random = Random(7)
    for _ in range(500):
        old, new = a_text(random, 30), a_text(random, 30)
        assert apply(diff(old, new), old) == new


def test_wrong_edits_change_nothing() -> None:
    copy = TextCopy("notes", "Buy 🥛.", 7)
    with pytest.raises(synod.InvalidError, match="end of the text at 6"):
        copy.replace(4, 7, "milk")
    with pytest.raises(synod.InvalidError, match="not a step"):
        copy.replace(4, 3, "milk")
    with pytest.raises(synod.InvalidError, match="not a step"):
        copy.edit([{"retain": 1, "delete": 1}])
    with pytest.raises(UnicodeEncodeError):
        copy.write("\ud83e")
    assert (copy.text, copy.is_ahead) == ("Buy 🥛.", False)
    copy.replace(4, 5, "milk")
    assert (copy.text, copy.is_ahead) == ("Buy milk.", True)


def test_copies_are_merged(client: Client) -> None:
    client.text.write("notes", content="Buy milk.\n")
    heron, wren = client.text.copy("notes"), client.text.copy("notes")
    heron.replace(4, 4, "oat ")
    wren.write("Buy milk and bread.\n")
    assert client.text.sync(heron) == []
    assert client.text.sync(wren) == [[{"retain": 4}, {"insert": "oat "}]]
    assert client.text.sync(heron) == [[{"retain": 12}, {"insert": " and bread"}]]
    assert heron.text == wren.text == client.text.read("notes").content == "Buy oat milk and bread.\n"
    assert not heron.is_ahead


def test_a_long_text_is_read_in_pages(client: Client) -> None:
    client.space.set("text_max_bytes", 8 << 20)
    content = "".join(f"{n} é漢𝄞\r\n\u2028\x0b" for n in range(300_000))
    client.text.write("long", content=content)
    assert client.text.read("long").next_line is not None
    assert client.text.copy("long").text == content


def test_threads_share_a_copy(tmp_path: Path, request: pytest.FixtureRequest) -> None:
    """Threads edit and sync two copies while the node restarts."""
    # The shared node has the spaces of all earlier tests, and three of its starts can outlast a client's patience.
    node = Node(tmp_path)
    request.addfinalizer(node.kill)
    client = Client(data=tmp_path)
    client.text.write("notes", content="")
    copies = [client.text.copy("notes") for _ in range(2)]

    def work(copy: TextCopy, random: Random) -> None:
        edits = 0
        while not restarts.done() or edits < 100:
            with copy.lock:
                scribble(copy, random)
            if random.random() < 0.3:
                client.text.sync(copy)
            edits += 1

    with ThreadPoolExecutor(5) as pool:
        restarts = pool.submit(lambda: [(node.kill(), node.start()) for _ in range(3)])
        for job in [restarts, *(pool.submit(work, copies[n % 2], Random(n)) for n in range(4))]:
            job.result()
    for copy in (*copies, *copies):
        client.text.sync(copy)
    assert copies[0].text == copies[1].text == client.text.read("notes").content


@contextmanager
def forgetful(node: Node, client: Client, lost: int) -> Iterator[Client]:
    """A client whose connection loses the answers to its first edits."""

    class Loses(BaseHTTPRequestHandler):
        answers = 0

        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers["content-length"]))
            there = HTTPConnection("127.0.0.1", node.port.getsockname()[1])
            there.request("POST", self.path, body, dict(self.headers))
            answer = there.getresponse()
            content = answer.read()
            there.close()
            if self.path.endswith("text/apply"):
                Loses.answers += 1
                if Loses.answers <= lost:
                    return
            self.send_response(answer.status)
            self.send_header("content-length", str(len(content)))
            self.end_headers()
            self.wfile.write(content)

        def log_message(self, *_: Any) -> None:
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Loses)
    Thread(target=server.serve_forever, daemon=True).start()
    try:
        token = (node.data / "token").read_text()
        yield Client(f"http://127.0.0.1:{server.server_port}", token, space=client.space_name, patience=0)
    finally:
        server.shutdown()
        server.socket.close()


def test_an_edit_whose_answer_was_lost_happens_once(node: Node, client: Client) -> None:
    client.text.write("notes", content="Buy milk.")
    copy = client.text.copy("notes")
    copy.replace(4, 4, "oat ")
    stranger = Client(client.url, "token", space=client.space_name)
    with forgetful(node, client, lost=2) as unlucky:
        for more in ("!", "?"):
            with pytest.raises(synod.UnknownError):
                unlucky.text.sync(copy)
            copy.replace(len(copy.text), len(copy.text), more)
            client.text.replace("notes", edits=[{"old_text": "milk", "new_text": "milk,"}])
        # This refusal does not tell whether the edit happened.
        with pytest.raises(synod.UnauthenticatedError):
            stranger.text.sync(copy)
        assert len(unlucky.text.sync(copy)) == 2
    assert copy.text == client.text.read("notes").content == "Buy oat milk,,.!?"
    assert len(client.text.changes("notes").changes) == 5


@contextmanager
def cutting(node: Node) -> Iterator[str]:
    """The address of a proxy that cuts each connection after a random number of bytes from the node."""
    random, listener = Random(7), socket.create_server(("127.0.0.1", 0))

    def pass_on(one: socket.socket, other: socket.socket, left: int) -> None:
        with suppress(OSError):
            while left > 0 and (data := one.recv(min(left, 65_536))):
                other.sendall(data)
                left -= len(data)
        for end in (one, other):
            with suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def serve() -> None:
        with suppress(OSError):
            while True:
                client, _ = listener.accept()
                there = socket.create_connection(node.port.getsockname())
                for end in (client, there):
                    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                Thread(target=pass_on, args=(client, there, sys.maxsize), daemon=True).start()
                Thread(target=pass_on, args=(there, client, random.randint(1, 100_000)), daemon=True).start()

    Thread(target=serve, daemon=True).start()
    yield f"http://127.0.0.1:{listener.getsockname()[1]}"
    listener.shutdown(socket.SHUT_RDWR)
    listener.close()


def test_writers_in_three_languages_end_with_one_text(node: Node, client: Client) -> None:
    """They make 10,000 edits over connections that break."""
    client.text.write("notes", content="")
    env = {**os.environ, "SYNOD_SPACE": client.space_name, "SYNOD_TOKEN": (node.data / "token").read_text()}
    commands: list[list[str | Path]] = [
        [Path(SYNOD).parent / "examples/writer"],
        [sys.executable, Path(__file__).with_name("writer.py")],
        ["node", ROOT / "sdk/typescript/test/support/writer.mjs"],
    ]
    with cutting(node) as url:
        env["SYNOD_URL"] = url
        writers = [
            subprocess.Popen([*command, "notes", "3334", str(n), "3"], env=env, stdout=subprocess.PIPE, text=True)
            for n, command in enumerate(commands)
        ]
        try:
            printed = [writer.communicate(timeout=100)[0].split() for writer in writers]
        finally:
            for writer in writers:
                writer.kill()
    now = client.text.read("notes")
    assert printed == [[sha256(now.content.encode()).hexdigest(), str(now.version)]] * 3


def test_a_refused_edit_is_sent_again_with_later_ones(client: Client) -> None:
    client.space.set("text_max_bytes", 1024)
    client.text.write("notes", content="Buy milk.")
    copy = client.text.copy("notes")
    copy.replace(9, 9, "!" * 2_000)
    for _ in range(2):
        with pytest.raises(synod.ExhaustedError):
            client.text.sync(copy)
    assert (len(copy.text), copy.is_ahead) == (2_009, True)
    copy.replace(10, 2_009, "")
    client.text.sync(copy)
    assert client.text.read("notes").content == "Buy milk.!"
    assert len(client.text.changes("notes").changes) == 2


def test_an_edit_that_a_restored_node_has_lost_is_sent_again(client: Client) -> None:
    client.text.write("notes", content="Buy milk.")
    copy = client.text.copy("notes")
    copy.replace(4, 4, "oat ")
    verb, _, _ = copy._ask()
    copy._answer(verb, {"version": 1_000_000})
    assert (client.text.sync(copy), copy.is_ahead) == ([], False)
    assert client.text.read("notes").content == copy.text == "Buy oat milk."


@pytest.mark.restarts
def test_follow(node: Node, client: Client) -> None:
    name = "synod.toml"
    client.text.write(name, content="")
    copy = client.text.copy(name)
    client.text.write(name, content="a", base=copy.version)
    seen = ""
    for changes in client.text.follow(copy):
        seen += "".join(step.get("insert", "") for steps in changes for step in steps)
        if len(seen) == 4:
            break
        client.text.write(f"{name}.{seen}", content="another text")
        node.kill()
        node.start()
        client.text.write(name, content=copy.text + "bcd"[len(seen) - 1], base=copy.version)
        copy.replace(0, 0, "<")
    assert (seen, copy.text) == ("abcd", "<<<abcd")
    following = client.text.follow(copy)
    client.text.delete(name)
    with pytest.raises(synod.NotFoundError):
        next(following)


def test_asyncio(client: Client) -> None:
    async def edit(later: AsyncClient, copy: TextCopy, random: Random) -> None:
        for _ in range(30):
            scribble(copy, random)
            sync = asyncio.create_task(later.text.sync(copy))
            if random.random() < 0.3:
                # Its answer comes at about the same time as that of the sync.
                await later.text.read("notes")
                sync.cancel()
            await asyncio.wait([sync])

    async def play() -> None:
        later = AsyncClient(space=client.space_name)
        await later.text.write("notes", content="")
        copies = [await later.text.copy("notes") for _ in range(2)]
        followed = await later.text.copy("notes")
        await asyncio.gather(*(edit(later, copies[n % 2], Random(n)) for n in range(4)))
        for copy in (*copies, *copies):
            await later.text.sync(copy)
        async for _ in later.text.follow(followed):
            if followed.version == copies[0].version:
                break
        assert followed.text == copies[0].text == copies[1].text

    asyncio.run(asyncio.wait_for(play(), 60))


def test_an_editor_shows_the_text_of_its_copy(client: Client) -> None:
    """It passes on what is typed, and makes the changes that `follow` returns, also while a sync is on its way."""

    async def play() -> None:
        later, random = AsyncClient(space=client.space_name), Random(7)
        await later.text.write("notes", content="")
        copy, other = await later.text.copy("notes"), await later.text.copy("notes")
        shown_text = copy.text

        async def type_() -> None:
            nonlocal shown_text
            for _ in range(300):
                edit = an_edit(random, len(shown_text))
                shown_text = apply(edit, shown_text)
                copy.edit(shown(edit))
                await later.text.read("notes")  # Meanwhile the others go on.

        async def work() -> None:
            for _ in range(50):
                scribble(other, random)
                await later.text.sync(other)
            await typing
            other.replace(0, 0, "!")
            await later.text.sync(other)

        typing = asyncio.create_task(type_())
        working = asyncio.create_task(work())
        async for changes in later.text.follow(copy):
            for steps in changes:
                shown_text = apply(read(steps), shown_text)
            assert shown_text == copy.text
            if "!" in shown_text:
                break
        await working
        await later.text.sync(copy)  # What was typed during the last sync.
        assert copy.text == (await later.text.read("notes")).content

    asyncio.run(asyncio.wait_for(play(), 60))

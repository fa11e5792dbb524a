"""The client on a real node: retries, addresses, certificates, cancellation, forks, streams and signatures."""

import asyncio
import io
import multiprocessing
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from queue import Queue
from threading import Thread
from types import SimpleNamespace
from typing import Any

import pytest
from conftest import Node, certificate, closed_port
from workers import transports

import synod
from synod import AsyncClient, Client, Key


@transports
@pytest.mark.restarts
def test_every_call_takes_effect_once_while_the_node_restarts(node: Node, client: Client, over: Any) -> None:
    def restart() -> None:
        for _ in range(3):
            node.kill()
            node.start()

    restarts = Thread(target=restart)
    restarts.start()
    calls = 0
    while restarts.is_alive() or calls < 100:
        over(client).kv.increment("calls")
        calls += 1
    assert client.kv.get("calls").value == calls


@transports
def test_the_next_address_is_tried(node: Node, client: Client, over: Any) -> None:
    with closed_port() as port:
        nowhere = f"http://127.0.0.1:{port.getsockname()[1]}"
        several = Client(f"{nowhere},{client.url}", "token", space=client.space_name)
        with pytest.raises(synod.UnauthenticatedError):
            over(several).kv.put("a", 1)
        assert several.url == client.url
        # The next call uses the next address, even if a call is sent only once, like the renewal of a lock.
        once = Client(f"{nowhere},{client.url}", "token", space=client.space_name, patience=0)
        with pytest.raises(synod.UnavailableError, match="cannot connect"):
            over(once).kv.get("a")
        with pytest.raises(synod.UnauthenticatedError):
            over(once).kv.get("a")
        alone = Client(nowhere, "token", patience=0.1)
        with pytest.raises(synod.UnavailableError, match="cannot connect"):
            over(alone).kv.get("a")


def test_the_token_of_a_directory_is_sent_only_to_its_node(node: Node) -> None:
    with pytest.raises(synod.SetupError, match="SYNOD_TOKEN"):
        Client("http://127.0.0.2:7171")


@transports
def test_a_certificate_is_checked(tmp_path: Path, over: Any) -> None:
    public, private = certificate(tmp_path, "synod.example")
    node = Node(tmp_path / "node", "--tls-cert", str(public), "--tls-key", str(private))
    try:
        # The directory names the certificate, so its host name does not matter.
        own = Client(data=node.data)
        assert own.url.startswith("https://")
        over(own).kv.put("a", 1)
        module = Path(__file__).parents[2] / "typescript/dist/index.js"
        script = f"import {{ Synod }} from '{module}';" + "const synod = new Synod({ data: process.argv[1] });"
        script += "console.log((await synod.kv.get('a')).value);"
        command = ["node", "--input-type=module", "--eval", script, str(node.data)]
        assert subprocess.run(command, capture_output=True, text=True, check=True, timeout=30).stdout == "1\n"
        stranger = Client(own.url, (node.data / "token").read_text(), patience=0)
        with pytest.raises(synod.SetupError, match="SYNOD_CA"):
            over(stranger).kv.get("a")
    finally:
        node.kill()


def test_requests_carry_the_trace_of_the_environment(client: Client, monkeypatch: pytest.MonkeyPatch) -> None:
    trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
    for found in (trace, "no trace\n"):
        monkeypatch.setenv("TRACEPARENT", found)
        Client(space=client.space_name).kv.put("a", found)
    puts = client.events(after="0", event="kv.put")
    assert [getattr(next(puts), "traceparent", None) for _ in range(2)] == [trace, None]


def test_a_cancelled_wait_is_withdrawn(client: Client) -> None:
    async def play() -> None:
        later = AsyncClient(space=client.space_name)
        wait = asyncio.create_task(later.queue.claim("work", wait_ms=60_000))
        for expected in (1, 0):
            while (await later.queue.stats("work")).claimers != expected:
                pass
            wait.cancel()
        with pytest.raises(asyncio.CancelledError):
            await wait

    client.queue.push("work")
    [task] = client.queue.claim("work").tasks
    client.queue.finish(task.task, task.fence)
    asyncio.run(play())


async def lose(client: AsyncClient) -> None:
    """Lose a lock while holding it."""
    async with client.lock.hold("src/**", ttl_ms=300) as lock:
        await client.lock.break_(lock.lock)
        await asyncio.sleep(60)


def test_asyncio(client: Client) -> None:
    async def play() -> None:
        later = AsyncClient(space=client.space_name)
        async with later.txn() as txn:
            pushed = txn.queue.push("work", 1)
            txn.kv.put("a", 1)
        assert [row.key async for row in await later.kv.list()] == ["a"]
        async for event in later.events(after="0", event="queue.pushed"):
            assert event.data["task"] == pushed.task
            break
        async with later.join("heron") as heron, heron.lock.hold("src/**"):
            assert (await later.lock.list()).locks[0].agent == "heron"
        assert not (await later.lock.list()).locks
        with pytest.raises(synod.LeaseLostError):
            await lose(later)

    asyncio.run(asyncio.wait_for(play(), 30))


@pytest.mark.parametrize("is_entered", [False, True])
def test_a_cancelled_block_holds_nothing(client: Client, is_entered: bool) -> None:
    later = AsyncClient(space=client.space_name, agent="heron")
    wren = later.sync.as_agent("wren")

    async def use(holding: Any) -> None:
        async with holding:
            assert is_entered
            step.cancel()  # It reaches the end of the block.

    async def play(holding: Any, waiters: Callable[[], object], hand_over: Callable[[], object]) -> None:
        nonlocal step
        step = asyncio.create_task(use(holding))
        while not waiters():
            await asyncio.sleep(0)
        hand_over()  # The event loop is busy while it is granted.
        if not is_entered:
            step.cancel()
        await asyncio.wait([step])
        assert step.cancelled()

    step: asyncio.Task[None]
    name, terms = f"deploy-{is_entered}", {"ttl_ms": 600_000, "wait_ms": 20_000}
    lock, led = wren.lock.acquire(name), wren.election.campaign(name)
    release, resign = partial(wren.lock.release, lock.lock, lock.fence), partial(wren.election.resign, name, led.term)
    asyncio.run(play(later.lock.hold(name, **terms), lambda: wren.lock.waits().waits, release))
    wren.lock.acquire(name, wait_ms=5_000)
    asyncio.run(play(later.election.lead(name, **terms), lambda: wren.election.observe(name).candidates, resign))
    wren.election.campaign(name, wait_ms=5_000)


def test_a_lost_lock_says_so(client: Client) -> None:
    def lose() -> None:
        with client.lock.hold("src/**", ttl_ms=300) as lock:
            Thread(target=lambda: client.lock.break_(lock.lock)).start()
            # The exception comes when `join` returns, like after any other blocking call.
            watcher = Thread(target=lambda: [None for _ in iter(lambda: lock.lost, True)])
            watcher.start()
            watcher.join()

    with pytest.raises(synod.LeaseLostError):
        lose()


def test_a_node_that_hangs_costs_no_lease_on_another(node: Node, client: Client, tmp_path: Path) -> None:
    other = Node(tmp_path / "other")
    mine, theirs = Client(data=other.data), client.as_agent("wren")
    try:
        with mine.lock.hold("a", ttl_ms=6_000), client.lock.hold("src/**", ttl_ms=1_500) as lock:
            other.process.send_signal(signal.SIGSTOP)
            with pytest.raises(synod.HeldError):  # For longer than one lease.
                theirs.lock.acquire("src/**", wait_ms=4_000)
            assert not lock.lost
            other.process.send_signal(signal.SIGCONT)
    finally:
        other.kill()


@pytest.mark.restarts
def test_leaving_does_not_wait_long_for_the_node(node: Node, client: Client, caplog: pytest.LogCaptureFixture) -> None:
    with client.lock.hold("src/**"), client.election.lead("nightly"):
        node.kill()
        since = time.monotonic()
    waited = time.monotonic() - since
    node.start()
    assert waited < 20
    assert sum("ends at its deadline" in record.getMessage() for record in caplog.records) == 2


def test_another_thread_can_close_a_stream(client: Client) -> None:
    client.topic.publish("news", 0)
    client.text.write("notes.md", content="a")
    for number in range(10):
        own, other = client.text.copy("notes.md"), client.text.copy("notes.md")
        streams: Any = client.topic.subscribe("news", "start"), client.text.follow(own)
        other.write(str(number))
        client.text.sync(other)
        for stream in streams:
            read: Queue[Any] = Queue()
            reader = Thread(target=lambda stream=stream, read=read: [read.put(one) for one in stream], daemon=True)
            reader.start()
            read.get(timeout=20)
            stream.close()
            reader.join(5)
            assert not reader.is_alive()


def test_a_stream_goes_on_after_a_cancelled_step(client: Client) -> None:
    async def play() -> None:
        later = AsyncClient(space=client.space_name)
        await later.kv.put("a", 1)  # The space exists.
        news = later.topic.subscribe("news", "start")
        for number in range(20):
            step = asyncio.ensure_future(anext(news))
            await later.topic.publish("news", number)  # The answers race with each other.
            step.cancel()
            await asyncio.wait([step])
            message = await anext(news) if step.cancelled() else step.result()
            assert message.body == number
        step = asyncio.ensure_future(anext(news))
        await later.kv.list()
        step.cancel()
        await asyncio.wait([step])

    asyncio.run(asyncio.wait_for(play(), 30))


@pytest.mark.parametrize("start", ["start", "end"])
def test_a_subscriber_waits_for_the_first_message(client: Client, start: str) -> None:
    client.kv.put("a", 1)  # The space exists.
    messages = client.topic.subscribe(f"news-{start}", start)
    read: Queue[Any] = Queue()
    Thread(target=lambda: read.put(next(messages).body), daemon=True).start()
    client.topic.publish(f"news-{start}", 7)
    assert read.get(timeout=20) == 7


def _put(client: Client, key: str) -> None:
    client.kv.put(key, key)


def test_a_client_can_be_used_after_a_fork(client: Client) -> None:
    _put(client, "parent")
    processes = [
        multiprocessing.get_context("fork").Process(target=_put, args=(client, f"child-{n}")) for n in range(3)
    ]
    for process in processes:
        process.start()
        _put(client, f"parent-{process.pid}")
    for process in processes:
        process.join(20)
    assert len(list(client.kv.list("child-"))) == 3


def test_signed_votes(node: Node, client: Client) -> None:
    voters = ("heron", "wren")
    seats: Any = [{"voter": voter, "key": Key.of(voter, node.data).did} for voter in voters]
    ballot = client.ballot.open("release", "Release?", seats=seats, signed=True, shared_principals=True).ballot
    for voter in voters:
        client.as_agent(voter).ballot.vote(ballot, "yes", key=Key.of(voter, node.data))
    assert client.ballot.await_(ballot).choice == "yes"


def test_a_vote_names_its_ballot(client: Client) -> None:
    async def play() -> None:
        heron = AsyncClient(space=client.space_name, agent="heron")
        for name in ("ballot_number", "number"):
            ballot = (await heron.ballot.open(name, "Release?", voters=["heron"])).ballot
            fields: Any = {name: ballot, "choice": "yes"}
            assert (await heron.ballot.vote(**fields)).state == "decided"

    asyncio.run(play())


def test_blobs_of_any_length(client: Client) -> None:
    for content in (b"", b"x", b"long" * 3_000_000):
        stored = client.blob.store(content)
        assert (stored.size, client.blob.load(stored.blob)) == (len(content), content)


def test_a_blob_takes_text_and_refuses_what_has_no_bytes(client: Client) -> None:
    assert client.blob.load(client.blob.store("hello ü").blob) == "hello ü".encode()
    wrong: Any
    for wrong in (io.StringIO("text"), Path("file"), 17):
        with pytest.raises(TypeError, match="a blob takes"):
            client.blob.store(wrong)


def test_a_blob_from_a_pipe_is_whole(client: Client) -> None:
    program = "import os; [os.write(1, b'x' * 60_000) for _ in range(9)]"
    with subprocess.Popen([sys.executable, "-c", program], stdout=subprocess.PIPE, bufsize=0) as process:
        assert process.stdout
        assert client.blob.store(process.stdout).size == 540_000


@pytest.mark.restarts
def test_a_stream_goes_on_after_a_restart(node: Node, client: Client) -> None:
    client.topic.publish("news", 0)
    read = []
    for message in client.topic.subscribe("news", "start"):
        read.append(message.body)
        if len(read) == 3:
            break
        node.kill()
        node.start()
        client.topic.publish("news", len(read))
    assert read == [0, 1, 2]


def test_all_public_names_can_be_imported() -> None:
    names: dict[str, Any] = {}
    exec("from synod import *", names)
    assert names["Client"] is Client


def test_a_data_directory_never_replaces_a_given_token(node: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(synod.SetupError, match="token is empty"):
        Client(token="", data=node.data)
    monkeypatch.setenv("SYNOD_TOKEN", "ended")
    with pytest.raises(synod.UnauthenticatedError):
        Client(data=node.data).kv.put("a", 1)


def test_a_lease_is_renewed_in_time_by_a_clock_that_is_behind(client: Client, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        "synod._transport.lease.time", SimpleNamespace(time=lambda: time.time() - 60, monotonic=time.monotonic)
    )
    with (
        client.join("heron", ttl_ms=1_500) as heron,
        heron.lock.hold("a", ttl_ms=1_500),
        pytest.raises(synod.HeldError),
    ):
        client.lock.acquire("a", wait_ms=3_000)

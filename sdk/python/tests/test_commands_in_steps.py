"""Judges commands inside of steps: after a step has run twice, each effect exists once, or the task has failed."""

import asyncio
import os
import subprocess
import sys
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress
from pathlib import Path
from threading import Event, Thread
from typing import Any

import pytest
from workers import both, working

import synod
from synod import Client
from synod.testing import Node


def once(task: Any) -> Any:
    return task.client.with_options(key=task.step_key)


def outcome(client: Client, handler: Any, **terms: Any) -> Any:
    task = client.queue.push("work", backoff_ms=0, attempts_max=2, **terms).task
    with working(client, handler, name="heron"):
        return client.queue.await_(task, wait_ms=30_000)


def locked(own: Client) -> None:
    with own.lock.hold("lock"):
        own.kv.increment("locked")
        assert list(own.lock.list())


def led(own: Client) -> None:
    with own.election.lead("chair"):
        own.kv.increment("led")


def joined(own: Client) -> None:
    with own.join("guest") as guest:
        guest.kv.increment("joined")


def together(own: Client) -> None:
    with own.txn() as txn:
        txn.kv.increment("txn")


def merged(own: Client) -> None:
    copy = synod.DocCopy("doc", "clerk@task")
    copy.declare("n", "sum")
    copy.write("n", 1)
    own.as_agent("clerk").doc.sync(copy)


def count(name: str) -> Callable[[Client], Any]:
    return lambda client: client.kv.value(name)


EFFECTS: dict[str, tuple[Callable[[Any], Any], Callable[[Any], Any]]] = {
    "plain": (lambda c: c.kv.increment("plain"), count("plain")),
    "as_agent": (lambda c: c.as_agent("heron").kv.increment("as"), count("as")),
    "in_space": (lambda c: c.in_space("b").as_agent("heron").kv.increment("n"), lambda c: count("n")(c.in_space("b"))),
    "dht": (lambda c: c.as_agent("heron").dht("t").increment("n"), lambda c: c.dht("t").value("n")),
    "txn": (together, count("txn")),
    "lock.hold": (locked, count("locked")),
    "election.lead": (led, count("led")),
    "join": (joined, count("joined")),
    "doc.sync": (merged, lambda c: c.doc.get("doc", "n").value),
    "blob.store": (lambda c: c.blob.store(bytes(100_000)), lambda c: len(list(c.blob.list()))),
    "text.write": (lambda c: c.text.write("text", content="x"), lambda c: len(c.text.read("text").content)),
    "queue.call": (lambda c: c.queue.call("count", "queue"), count("queue")),
    "mail.call": (lambda c: c.mail.call("counter", "mail"), count("mail")),
    "auction.call": (lambda c: c.auction.call("count", "auction", bids_max=1), count("auction")),
    "ballot.vote": (
        lambda c: c.as_agent("heron").ballot.vote(c.kv.value("ballot"), "yes"),
        lambda c: c.ballot.await_(c.kv.value("ballot")).choice == "yes",
    ),
}


def effect(task: Any) -> None:
    def send() -> Any:
        reply = EFFECTS[task.body][0](once(task))
        if task.attempt == 1:
            task._client.mail.send("judge", task.body)
            Event().wait()
        return reply

    assert not isinstance(task.step("send", send), dict)


def counting(work: Any) -> Any:
    return work.client.kv.increment(work.body).value


def test_each_effect_exists_once_after_a_kill_before_the_record() -> None:
    helpers = synod.worker("count"), synod.mail_worker("counter"), synod.auction_worker("count", bid=lambda _: 1)
    with Node() as node, node.running(*(helper(counting) for helper in helpers)):
        client = node.client
        client.dht("t").create(2)
        client.kv.put("ballot", client.ballot.open("b", "?", voters=["heron"]).ballot)
        tasks = {name: client.queue.push("work", name, backoff_ms=0, attempts_max=2).task for name in EFFECTS}
        with subprocess.Popen([sys.executable, __file__]) as first:
            try:
                judge = client.as_agent("judge").mail
                sent = {judge.receive(wait_ms=20_000, max=1, lease_ms=600_000).messages[0].body for _ in tasks}
            finally:
                first.kill()
        assert sent == set(tasks)
        with working(client, effect, name="wren"):
            ends = {name: client.queue.await_(task, wait_ms=60_000) for name, task in tasks.items()}
        assert {name: end.reason for name, end in ends.items() if end.state != "done"} == {}
        assert {name: read(client) for name, (_, read) in EFFECTS.items()} == dict.fromkeys(EFFECTS, 1)


def edited() -> Any:
    copy = synod.TextCopy("text", "old", 1)
    copy.replace(0, 0, "new ")
    return copy


def add(task: Any) -> Any:
    return once(task).kv.increment("n")


MISUSES: dict[str, list[Callable[[Any], Any]]] = {
    "twice with one request key": [add, add],
    "other content": [add, lambda task: once(task).kv.put("n", 2)],
    "`text.sync`": [lambda task: once(task).text.sync(edited())],
    "name of the worker": [lambda task: once(task).in_space("other").kv.increment("n")],
    "an enclosing step": [lambda task: task.step("inner", once(task).kv.increment, "n")],
}


@both
@pytest.mark.parametrize("text", MISUSES)
def test_a_misuse_is_reported(client: Client, form: Any, text: str) -> None:
    async def send(task: Any, wait: Any) -> None:
        for command in MISUSES[text]:
            with suppress(Exception):
                await wait(command(task))

    async def body(task: Any, wait: Any) -> None:
        await wait(task.step(form.__name__, form(send), task))

    ended = outcome(client, form(body))
    assert ended.state == "dead"
    assert text in ended.reason


@both
@pytest.mark.parametrize("amounts", [[1, 1], [1, 2]])
def test_commands_take_their_request_keys_from_the_step(client: Client, form: Any, amounts: list[int]) -> None:
    async def send(task: Any, wait: Any) -> None:
        for _ in range(2):
            await wait(task.client.kv.increment("n", by=amounts[task.attempt - 1]))
        assert task.attempt > 1

    async def body(task: Any, wait: Any) -> None:
        await wait(task.step("count", form(send), task))

    assert (outcome(client, form(body)).state, client.kv.value("n")) == ("done" if amounts[1] == 1 else "dead", 2)


def test_a_call_that_is_not_awaited_fails_the_task(client: Client) -> None:
    async def handle(task: Any) -> None:
        def forget() -> None:
            add(task)

        await task.step("returned", lambda: add(task))
        asyncio.create_task(task.client.kv.get("n")).cancel()
        await asyncio.gather(task.client.kv.get("n"))
        await task.step("forgotten", forget)

    assert "`kv.increment` was never awaited" in outcome(client, handle).reason
    assert [step.name for step in client.queue.steps(next(iter(client.queue.list("work"))).task)] == ["returned"]


def test_a_step_sends_nothing_after_its_timeout(client: Client) -> None:
    over, refused = Event(), Future[bool]()

    def handle(task: Any) -> bool:
        def late() -> None:
            over.wait()
            with suppress(synod.FatalError):
                add(task)
            refused.set_result(client.kv.value("n") is None)

        with suppress(TimeoutError):
            task.with_options(timeout=0.01).step("late", late)
        over.set()
        return refused.result(30)

    assert outcome(client, handle).result is True


def test_a_repeated_step_replaces_a_failed_auction(client: Client) -> None:
    outcome(client, lambda task: task.step("buy", lambda: once(task).auction.call("m", 1, reply_ms=1)))
    assert len(list(client.auction.list(state="failed"))) == 2


def test_a_repeated_step_gets_a_late_reply(client: Client) -> None:
    def handle(task: Any) -> Any:
        if task.attempt == 2:
            mail = client.as_agent("wren").mail
            mail.reply(mail.receive().messages[0].message, "late")
        return task.step("ask", lambda: once(task).mail.call("wren", "?", wait_ms=10))

    client.agent.join("wren")
    assert outcome(client, handle).result == "late"


def test_a_push_that_leaves_the_budget_is_logged(client: Client, caplog: Any) -> None:
    outcome(client, lambda task: client.queue.push("free").task, budget=1)
    assert "outside of its budget" in caplog.text


@pytest.mark.parametrize("way", ["txn", "schedule"])
def test_a_push_inside_of_another_command_joins_the_run(client: Client, way: str) -> None:
    def handle(task: Any) -> None:
        assert task.client.queue.claim("other").tasks
        if way == "schedule":
            task.client.schedule.fire("letter")
        else:
            with task.client.txn() as txn:
                txn.queue.push("letters")

    client.queue.push("other")
    client.schedule.set("letter", every_ms=86_400_000, commands=[{"queue.push": {"queue": "letters"}}])
    assert outcome(client, handle, labels=["tenant=1"]).state == "done"
    assert len(list(client.queue.list("letters", label="tenant=1"))) == 1


def test_a_cancelled_task_with_a_label_pushes_nothing_more(client: Client) -> None:
    refusals: Future[str] = Future()

    def handle(task: Any) -> None:
        # The worker would interrupt its own thread.
        def push() -> None:
            client.queue.cancel([task.id])
            try:
                refusals.set_result(str(own.queue.push("letters")))
            except synod.Refusal as refusal:
                refusals.set_result(refusal.code)

        own = task.client
        Thread(target=push).start()
        refusals.result(30)

    outcome(client, handle, labels=["tenant=1"])
    assert refusals.result(30) == "stale"


def test_a_program_of_synod_work_pushes_into_its_run() -> None:
    code = "import synod; c = synod.Client(); assert c.queue.claim('other').tasks; c.queue.push('letters')"
    with Node() as node:
        node.client.queue.push("q", labels=["tenant=1"], attempts_max=1)
        node.client.queue.push("other", labels=["tenant=2"])
        work = [synod.testing.program(), "work", "q", "--drain", "--", sys.executable, "-c", code]
        env = {**os.environ, "PYTHONPATH": str(Path(synod.__file__).parents[1])}
        subprocess.run(work, check=True, cwd=node.data, env=env)
        assert len(list(node.client.queue.list("letters", label="tenant=1"))) == 1


def test_missing_data_is_not_taken_for_a_value(client: Client, caplog: Any) -> None:
    def total(initial: int) -> int:
        return client.journal.fold("j", lambda state, event: state + (event.data or 0), initial).state

    with pytest.raises(synod.NotFoundError, match="no table"):
        client.dht("typo").value("key", 0)
    client.space.redact(client.kv.put("key", "secret").index, reason="test")
    assert (client.kv.value("key", "default"), "redacted" in caplog.text) == (None, True)
    caplog.clear()
    last = [client.journal.append("j", "Added", 1) for _ in range(5)][-1]
    client.journal.snapshot("j", 2, 3)
    client.journal.truncate("j", 3)
    with pytest.raises(synod.GoneError, match="truncated"):
        total(1)
    assert (total(3), caplog.text) == (5, "")
    client.space.redact(last.index, reason="test")
    with pytest.raises(synod.GoneError, match="redacted"):
        total(3)


def test_copies_that_replace_the_same_part_get_a_warning(client: Client, caplog: Any) -> None:
    client.text.write("price", content="10")
    for copy, price in [(client.text.copy("price"), price) for price in ("20", "30")]:
        assert not caplog.text
        copy.write(price)
        client.text.sync(copy)
    assert "the same part" in caplog.text


def test_an_approved_edit_is_made_once(client: Client) -> None:
    client.text.write("text", content="old")
    client.fleet.protect("text")
    text = client.as_agent("heron").text
    copy = text.copy("text")
    copy.replace(0, 0, "new ")
    for _ in range(2):
        with pytest.raises(synod.Refusal):
            text.sync(copy)
    client.queue.answer(next(client.events(after="0", event="queue.parked")).data["task"], "yes")
    text.sync(copy)
    assert copy.text == text.read("text").content == "new old"


def test_workers_act_as_the_agent_of_their_token() -> None:
    def name(work: Any) -> Any:
        return work.client.agent_name

    with Node() as node:
        node.client.kv.put("space", 1)
        path = node.data / "buyer.token"
        subprocess.run([synod.testing.program(), "agent", "token", "buyer", "--out", path], check=True, cwd=node.data)
        own = Client(token=path.read_text(), agent="buyer")
        workers = [synod.worker("a", client=own), synod.worker("b", client=own, capabilities=["gpu"])]
        workers += [synod.auction_worker("m", client=own, bid=lambda _: 1) for _ in range(2)]
        with node.running(*(worker(name) for worker in workers)):
            assert own.queue.call("a") == "buyer" != own.queue.call("b")
            node.client.auction.call("m", 1, bids_max=2, reply_ms=30_000)
            [auction] = own.auction.list(state="done")
            assert sorted(bid.agent == "buyer" for bid in node.client.auction.bids(auction.auction)) == [False, True]


if __name__ == "__main__":
    synod.Worker("work", effect, name="heron", concurrency=len(EFFECTS)).run()

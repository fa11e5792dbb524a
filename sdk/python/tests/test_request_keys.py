"""A given request key is honoured or refused, never ignored."""

import asyncio
import inspect
from collections.abc import Callable, Iterator
from contextlib import AsyncExitStack, suppress
from typing import Any

import pytest

import synod
from synod import AsyncClient, Client
from synod._client import handles, table
from synod.testing import Node

HONOURING: dict[str, Callable[[Any], Any]] = {
    "Auction.call": lambda c: c.auction.call("market", 1, wait_ms=1),
    "Ballot.vote": lambda c: c.ballot.vote(getattr(c, "sync", c).kv.value("ballot"), "yes"),
    "Client.call": lambda c: c.call("kv", "increment", {"key": "n"}),
    "Client.first": lambda c: c.first({"queue.claim": {"queue": "ready"}}),
    "Journal.append": lambda c: c.journal.append("journal", "Added"),
    "Mail.call": lambda c: c.mail.call("wren", "?", wait_ms=1),
    "Queue.call": lambda c: c.queue.call("queue", wait_ms=1),
    "Table.grant": lambda c: c.dht("t").grant("reader", "reader", token="2" * 64),
    "Table.revoke": lambda c: c.dht("t").revoke("former"),
}
REFUSING: dict[str, Callable[[Any], Any]] = {
    "Blob.store": lambda c: c.blob.store("content"),
    "Client.join": lambda c: c.join("guest"),
    "Doc.sync": lambda c: c.doc.sync(synod.DocCopy("doc", "heron@here")),
    "Election.lead": lambda c: c.election.lead("chair"),
    "Lock.hold": lambda c: c.lock.hold("lock"),
    "Table.create": lambda c: c.dht("t").create(2),
    "Table.drop": lambda c: c.dht("t").drop(),
    "Text.follow": lambda c: c.text.follow(synod.TextCopy("text", "", 1)),
    "Text.sync": lambda c: c.text.sync(synod.TextCopy("text", "", 1)),
}
WITHOUT_COMMANDS = """
    Blob.load Client.as_agent Client.dht Client.events Client.in_space Client.spaces Client.tables Client.txn
    Client.with_options Journal.fold Journal.subscribe Kv.value Queue.follow Table.show Table.where Text.copy
    Topic.subscribe
"""


def test_every_handwritten_method_is_listed() -> None:
    kinds = [Client, table.Table, *(own for own in vars(handles).values() if inspect.isclass(own))]
    found = {
        f"{kind.__name__}.{name}"
        for kind in kinds
        if kind in (Client, table.Table) or kind.__module__ == handles.__name__
        for name, own in vars(kind).items()
        if inspect.isfunction(own) and not name.startswith("_")
    }
    assert found == {*HONOURING, *REFUSING, *WITHOUT_COMMANDS.split()}


async def carry_out(call: Callable[[Any], Any], client: Any) -> None:
    async with AsyncExitStack() as stack:
        made = call(client)
        if inspect.isawaitable(made):
            await made
        elif hasattr(made, "__anext__"):
            await anext(made)
        elif hasattr(made, "__next__"):
            next(made)
        elif hasattr(made, "__aenter__"):
            await stack.enter_async_context(made)
        elif hasattr(made, "__enter__"):
            stack.enter_context(made)


@pytest.fixture
def heron() -> Iterator[Client]:
    with Node() as node:
        yield node.client.as_agent("heron")


@pytest.mark.parametrize("over", [lambda client: client, AsyncClient._over], ids=["blocking", "asyncio"])
def test_each_method_uses_up_its_key_or_refuses_it(heron: Client, over: Any) -> None:
    heron.dht("t").create(2)
    heron.dht("t").grant("former", "reader", token="1" * 64)
    heron.kv.put("ballot", heron.ballot.open("b", "?", voters=["heron"]).ballot)
    heron.as_agent("wren").agent.join("wren")
    heron.queue.push("ready")
    for name, call in HONOURING.items():
        keyed = heron.with_options(key=name)
        with suppress(TimeoutError):
            asyncio.run(carry_out(call, over(keyed)))
        if name == "Client.first":  # The node makes a key for each command from the given one.
            assert call(keyed)[0]["reply"]["tasks"]
            continue
        with pytest.raises(synod.ConflictError, match="request key"):
            (keyed.dht("t") if name.startswith("Table") else keyed.kv).put("other", 1)
    for name, call in REFUSING.items():
        with pytest.raises(synod.SetupError, match="takes no request key"):
            asyncio.run(carry_out(call, over(heron.with_options(key=name))))


def test_a_transaction_has_one_key_and_a_worker_none(client: Client) -> None:
    with pytest.raises(synod.SetupError, match="takes no request key"), client.txn() as txn:
        txn.with_options(key="once").kv.increment("n")
    for _ in range(2):
        with client.txn().with_options(key="once") as txn:
            txn.kv.increment("n")
    assert client.kv.value("n") == 1
    with pytest.raises(synod.SetupError, match="takes no request key"):
        synod.Worker("work", print, client=client.with_options(key="once")).run()

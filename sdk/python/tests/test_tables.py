"""Hash tables, with both clients."""

import asyncio

import pytest

import synod
from synod._values.blake3 import blake3


def test_a_table_has_the_methods_of_kv_and_one_grant(client: synod.Client) -> None:
    table = client.dht("blocking")
    assert table.create(3) == table.show()
    assert table.show() in client.tables()
    keys = [f"a/{n:02}" for n in range(20)]
    table.grant("app", "agent", token=blake3(b"of-the-table").hex(), prefixes=["a/"])
    granted = synod.Client(token="of-the-table").dht("blocking")
    for key in keys:
        granted.put(key, b"\xff")
    assert [(row.key, row.value) for row in granted.list("a/", limit=3)] == [(key, b"\xff") for key in keys]
    with pytest.raises(synod.ConflictError):
        table.put(keys[0], 1, if_absent=True)
    assert [client.with_options(key="once").dht("blocking").increment("n").value for _ in range(2)] == [1, 1]
    assert (table.value("n"), table.value("none", 7), client.kv.value("n")) == (1, 7, None)
    assert client.in_space(table.where("n").space).kv.value("n") == 1
    assert table.where("n").space not in client.spaces()
    with pytest.raises(synod.UnsupportedError):
        client.with_options(if_lock=("door", 1)).dht("blocking").increment("n")
    with pytest.raises(synod.SetupError):
        client.txn().dht("blocking")
    table.revoke("app")
    with pytest.raises(synod.UnauthenticatedError):
        granted.get(keys[0])
    assert [table.drop(), table.drop()] == [True, False]


def test_a_coroutine_uses_a_table_with_the_client_of_its_task(client: synod.Client) -> None:
    async def count(task: synod.AsyncTask) -> int:
        async def add() -> int:
            return (await task.client.as_agent("counter").dht("async").increment(task.body)).value

        return await task.step("add", add)

    async def main() -> None:
        own = synod.AsyncClient(space=client.space_name)
        table = own.dht("async")
        assert await table.create(2) == await table.show()
        assert await table.show() in await own.tables()
        serving = asyncio.create_task(synod.Worker("count", count, client=client).serve())
        assert [await own.queue.call("count", key, wait_ms=30_000) for key in "aba"] == [1, 1, 2]
        serving.cancel()
        assert [row.key async for row in await table.list(limit=1)] == ["a", "b"]
        assert (await table.value("a"), (await table.where("a")).leader) == (2, None)
        await table.grant("app", "reader")
        await table.revoke("app")
        assert await table.drop()

    asyncio.run(main())

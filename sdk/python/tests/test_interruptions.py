"""Streams and waits continue after a restart of the node, and raise when their token is revoked."""

import asyncio
import secrets
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from conftest import Node

from synod import AsyncClient, Client, UnauthenticatedError
from synod._values.blake3 import blake3


@pytest.mark.parametrize("blocks", [True, False])
@pytest.mark.parametrize("cause", ["terminate", "kill", "revoke"])
@pytest.mark.restarts
def test_no_stream_or_wait_ends_as_if_complete(node: Node, client: Client, cause: str, blocks: bool) -> None:
    def write(number: int) -> None:
        client.kv.put(f"key{number}", number)
        client.topic.publish("news", number)
        client.journal.append("diary", [{"type": "noted", "data": number}])

    def begin(call: Any, *args: Any) -> asyncio.Future[Any]:
        return asyncio.ensure_future(asyncio.to_thread(call, *args) if blocks else call(*args))

    def step(stream: Any) -> asyncio.Future[Any]:
        return begin(next if blocks else anext, stream, None)

    async def rest(stream: Any) -> list[Any]:
        return [record, *await rest(stream)] if (record := await step(stream)) else []

    async def main() -> list[Any]:
        asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(8))
        reader = (Client if blocks else AsyncClient)(client._node.url, token, space=client.space_name)
        result = begin(reader.queue.call, "work")
        (task,) = (await asyncio.to_thread(client.queue.claim, "work", wait_ms=30_000)).tasks
        output = reader.queue.follow(task.task)
        streams = [
            reader.events(after="0", machine="kv"),
            reader.topic.subscribe("news", "start"),
            reader.journal.subscribe("diary", "start"),
        ]
        assert all(await asyncio.gather(*map(step, [output, *streams])))
        outcomes = asyncio.gather(result, rest(output), *map(step, streams), return_exceptions=True)
        if cause != "revoke":
            getattr(node.process, cause)()
            await asyncio.to_thread(node.process.communicate)
            node.start()
        else:
            client.space.revoke("ann")
        write(2)
        client.queue.finish(task.task, task.fence, result="whole")
        return await outcomes

    write(1)
    token = secrets.token_hex(32)
    client.space.grant("ann", "agent", token=blake3(token.encode()).hex())
    result, output, event, message, entry = outcomes = asyncio.run(main())
    if cause != "revoke":
        assert (result, output[-1].state, event.subject, message.body, entry.data) == ("whole", "done", "key2", 2, 2)
    else:
        assert list(map(type, outcomes)) == [UnauthenticatedError] * 5

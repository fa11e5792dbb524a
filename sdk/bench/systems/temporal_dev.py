"""A task is a standalone activity, the cheapest durable unit of Temporal."""

import asyncio
from datetime import timedelta
from typing import Any
from uuid import uuid4

from harness import Body, handle_async, main
from temporalio import activity, client, worker

ADDRESS = "127.0.0.1:7233"
LIMIT = timedelta(seconds=120)
handler = activity.defn(handle_async)


class _Client:
    async def open(self) -> None:
        self.client = await client.Client.connect(ADDRESS)

    def push(self, queue: str, body: Body) -> Any:
        return self.client.start_activity(handler, body, id=uuid4().hex, task_queue=queue, start_to_close_timeout=LIMIT)

    async def bulk(self, queue: str, bodies: list[Body]) -> None:
        await asyncio.gather(*(self.push(queue, body) for body in bodies))

    async def call(self, queue: str, body: Body) -> object:
        return await (await self.push(queue, body)).result()


async def _work(queue: str, concurrency: int) -> None:
    own = await client.Client.connect(ADDRESS)
    await worker.Worker(own, task_queue=queue, activities=[handler], max_concurrent_activities=concurrency).run()


main(_Client, lambda queue, concurrency: asyncio.run(_work(queue, concurrency)))

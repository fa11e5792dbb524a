"""A task is a standalone activity, the cheapest durable unit of Temporal. A step is an activity of a workflow.

Local activities are faster, but a crash repeats all of them since the last workflow task.
"""

import asyncio
from datetime import timedelta
from typing import Any
from uuid import uuid4

from harness import STEPS, Body, handle_async, has_steps, main
from temporalio import activity, client, worker, workflow

ADDRESS = "127.0.0.1:7233"
LIMIT = timedelta(seconds=120)
handler = activity.defn(handle_async)


class Steps:
    """A workflow."""

    async def run(self, body: Body) -> str:
        """Carry out the steps."""
        for _ in range(STEPS):
            await workflow.execute_activity(handler, body, start_to_close_timeout=LIMIT)
        return "ok"


workflow.run(Steps.run)
workflow.defn(sandboxed=False)(Steps)


class _Client:
    async def open(self) -> None:
        self.client = await client.Client.connect(ADDRESS)

    def push(self, queue: str, body: Body) -> Any:
        if has_steps(queue):
            return self.client.start_workflow(Steps.run, body, id=uuid4().hex, task_queue=queue)
        return self.client.start_activity(handler, body, id=uuid4().hex, task_queue=queue, start_to_close_timeout=LIMIT)

    async def bulk(self, queue: str, bodies: list[Body]) -> None:
        await asyncio.gather(*(self.push(queue, body) for body in bodies))

    async def call(self, queue: str, body: Body) -> object:
        return await (await self.push(queue, body)).result()


async def _work(queue: str, concurrency: int) -> None:
    own = await client.Client.connect(ADDRESS)
    flows = [Steps] if has_steps(queue) else []
    await worker.Worker(
        own, task_queue=queue, activities=[handler], workflows=flows, max_concurrent_activities=concurrency
    ).run()


main(_Client, lambda queue, concurrency: asyncio.run(_work(queue, concurrency)))

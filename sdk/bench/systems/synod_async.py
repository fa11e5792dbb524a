"""Synod with a coroutine function."""

from harness import Body, handle_async, main

import synod


class _Client:
    def __init__(self) -> None:
        self.queue = synod.AsyncClient().queue

    async def bulk(self, queue: str, bodies: list[Body]) -> None:
        await self.queue.push_all(queue, [{"body": body} for body in bodies])

    async def call(self, queue: str, body: Body) -> object:
        return await self.queue.call(queue, body)


async def _handle(task: synod.AsyncTask) -> str:
    return await handle_async(task.body)


main(_Client, lambda queue, concurrency: synod.worker(queue, concurrency=concurrency)(_handle).run())

"""Synod with a coroutine function."""

from harness import Body, handle_async, has_steps, main, payload, steps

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


async def _workflow(task: synod.AsyncTask) -> str:
    for _ in steps(task.body):
        await task.step("step", handle_async, task.body)
    return payload(task.body)


def _work(queue: str, concurrency: int) -> None:
    synod.Worker(queue, _workflow if has_steps(queue) else _handle, concurrency=concurrency).run()


main(_Client, _work)

"""Restate calls its workers, and has no queue to drain.

A queue with N slots is therefore N keys of a virtual object, each of which runs one task at a time.
The worker runs during the pushes, and holds the first task of each key until it gets SIGUSR1.
"""

import asyncio
import itertools
import signal
import sys

import restate
from harness import Body, handle_async, has_steps, main, payload, steps
from hypercorn import Config
from hypercorn.asyncio import serve

tasks = restate.VirtualObject("tasks")
gate = asyncio.Event()


async def _handle(context: restate.ObjectContext, body: Body) -> str:
    await gate.wait()
    return await handle_async(body)


async def _workflow(context: restate.ObjectContext, body: Body) -> str:
    await gate.wait()
    for _ in steps(body):
        await context.run_typed("step", handle_async, body=body)
    return payload(body)


handler, workflow = tasks.handler("handle")(_handle), tasks.handler("workflow")(_workflow)


class _Client:
    async def open(self) -> None:
        self.opened = restate.create_client("http://127.0.0.1:8080")
        self.client, self.count = await self.opened.__aenter__(), itertools.count()

    def key(self, queue: str) -> str:
        return f"{queue}-{next(self.count) % int(queue.rpartition('-')[2])}"

    async def bulk(self, queue: str, bodies: list[Body]) -> None:
        own = workflow if has_steps(queue) else handler
        await asyncio.gather(*(self.client.object_send(own, self.key(queue), body) for body in bodies))

    async def call(self, queue: str, body: Body) -> object:
        return await self.client.object_call(handler, self.key(queue), body)


async def _work() -> None:
    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, gate.set)
    options = {"bind": ["127.0.0.1:9080"], "h2_max_concurrent_streams": 2048, "keep_alive_max_requests": sys.maxsize}
    await serve(restate.app([tasks]), Config.from_mapping(options, loglevel="ERROR", keep_alive_timeout=300))


main(_Client, lambda *_: asyncio.run(_work()))

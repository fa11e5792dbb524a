"""Synod with a function that blocks."""

from harness import Body, handle, main

import synod


class _Client:
    def __init__(self) -> None:
        self.queue = synod.Client().queue

    def bulk(self, queue: str, bodies: list[Body]) -> None:
        self.queue.push_all(queue, [{"body": body} for body in bodies])

    def call(self, queue: str, body: Body) -> object:
        return self.queue.call(queue, body)


def _handle(task: synod.Task) -> str:
    return handle(task.body)


main(_Client, lambda queue, concurrency: synod.worker(queue, concurrency=concurrency)(_handle).run())

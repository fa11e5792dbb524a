"""Synod with a function that blocks."""

from harness import Body, handle, has_steps, main, payload, steps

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


def _workflow(task: synod.Task) -> str:
    for _ in steps(task.body):
        task.step("step", handle, task.body)
    return payload(task.body)


def _work(queue: str, concurrency: int) -> None:
    synod.Worker(queue, _workflow if has_steps(queue) else _handle, concurrency=concurrency).run()


main(_Client, _work)

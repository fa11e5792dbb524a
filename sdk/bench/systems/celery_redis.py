"""Celery has no pool for asyncio. The pool is `solo` for one slot, `gevent` for 1,000, and otherwise `threads`."""

import sys

from harness import Body, handle, main

IS_GREEN = sys.argv[1] == "work" and int(sys.argv[3]) >= 1000
if IS_GREEN:
    from gevent import monkey

    monkey.patch_all()

from celery import Celery, group  # noqa: E402, after the patches of gevent

app = Celery("bench", broker="redis://127.0.0.1:6379/0", backend="redis://127.0.0.1:6379/0")
app.conf.update(task_acks_late=True, task_reject_on_worker_lost=True, worker_redirect_stdouts=False)
app.conf.update(redis_max_connections=4096, broker_transport_options={"max_connections": 4096})
task = app.task(name="handle")(handle)


class _Client:
    def bulk(self, queue: str, bodies: list[Body]) -> None:
        group(task.s(body) for body in bodies).apply_async(queue=queue)

    def call(self, queue: str, body: Body) -> object:
        return task.apply_async([body], queue=queue).get(30)


def _work(queue: str, concurrency: int) -> None:
    pool = "gevent" if IS_GREEN else "threads" if concurrency > 1 else "solo"
    quiet = ["--without-gossip", "--without-mingle", "--without-heartbeat", "--loglevel=ERROR"]
    app.worker_main(["worker", f"--queues={queue}", f"--pool={pool}", f"--concurrency={concurrency}", *quiet])


main(_Client, _work)

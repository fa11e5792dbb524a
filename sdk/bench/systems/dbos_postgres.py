"""A task is a workflow without steps. DBOS polls for tasks and results: here after 2 ms, by default after 1 s."""

import threading

import sqlalchemy
from dbos import DBOS, DBOSClient
from harness import Body, handle, handle_async, has_steps, main, payload, steps

URL = "postgresql+psycopg://bench@127.0.0.1:5432/postgres"
POLL = 0.002

DBOS.workflow(name="noop")(handle)
DBOS.workflow(name="wait")(handle_async)
step = DBOS.step(name="step")(lambda body: handle(body))


def _workflow(body: Body) -> str:
    for _ in steps(body):
        step(body)
    return payload(body)


DBOS.workflow(name="steps")(_workflow)


def _options(queue: str, body: Body) -> dict[str, str]:
    return {"queue_name": queue, "workflow_name": "steps" if has_steps(queue) else body["kind"], "app_version": "1"}


def _launch(queue: str) -> None:
    names = {"name": "bench", "application_version": "1", "executor_id": queue}
    DBOS(config={**names, "system_database_url": URL, "enable_otlp": False, "log_level": "ERROR"})
    DBOS.listen_queues([queue])
    DBOS.launch()


class _Client:
    def __init__(self) -> None:
        _launch("none")  # Creates the tables.
        DBOS.destroy()
        self.client, self.engine = DBOSClient(system_database_url=URL), sqlalchemy.create_engine(URL)

    def bulk(self, queue: str, bodies: list[Body]) -> None:
        with self.engine.begin() as transaction:
            for body in bodies:
                self.client.enqueue_in_transaction(transaction, _options(queue, body), body)

    def call(self, queue: str, body: Body) -> object:
        return self.client.enqueue(_options(queue, body), body).get_result(polling_interval_sec=POLL)


def _work(queue: str, concurrency: int) -> None:
    DBOSClient(system_database_url=URL).register_queue(queue, worker_concurrency=concurrency, polling_interval_sec=POLL)
    _launch(queue)
    threading.Event().wait()


main(_Client, _work)

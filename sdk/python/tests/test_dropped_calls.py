"""A task does not end as done without the calls that its function has made."""

import asyncio
import functools
from contextlib import suppress
from queue import SimpleQueue
from threading import Event
from typing import Any

import pytest
from test_steps import ended
from workers import working

import synod
from synod import Client, Worker
from synod._worker.sources import Group, Mailbox
from synod._worker.task import Held

pytestmark = pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")


def pay(task: Any, key: str = "paid") -> None:
    with task.hold("account"):
        task.step("pay", lambda: task.client.kv.increment(key).value)
    task.sleep("rest", 0.05)
    task.progress("paid")


async def count(client: Any) -> None:
    await client.kv.increment("paid")


async def pay_later(task: Any) -> None:
    await task.step("pay", count, task.client)
    await task.sleep("rest", 0.05)


class Clerk:
    async def count(self, client: Any) -> None:
        await count(client)

    def __call__(self, task: Any) -> Any:
        return self.count(task.client)


FORMS: dict[str, Any] = {
    "def": pay,
    "partial": functools.partial(pay, key="paid"),
    "lambda around def": lambda task: pay(task, "paid"),
    "async def": pay_later,
    "lambda around async def": lambda task: count(task.client),
    "lookup": lambda task: FORMS["async def"](task),
    "object": Clerk(),
    "name of a coroutine": lambda task: "".count("") and pay(task),
    "def next to a coroutine": lambda task: asyncio.run(asyncio.sleep(0, task.body)) or pay(task),
    "runs a coroutine": lambda task: asyncio.run(count(task.client)),
    "runs a call": lambda task: asyncio.run(task.client.kv.increment("paid")).value,
    "returns a step": lambda task: task.step("pay", count, task.client),
    "sync": lambda task: task.client.sync.kv.increment("paid").value,
}


def served(worker: Worker, until: Any) -> Any:
    async def main() -> Any:
        serving = asyncio.create_task(worker.serve())
        try:
            return await asyncio.to_thread(until)
        finally:
            serving.cancel()
            await asyncio.wait([serving])

    return asyncio.run(main())


@pytest.mark.parametrize("form", FORMS)
def test_serve_carries_out_the_calls_of_each_kind_of_function(client: Client, form: str) -> None:
    task = client.queue.push("work", attempts_max=1).task
    end = served(Worker("work", FORMS[form], client=client), lambda: ended(client, task))
    assert (end.state, client.kv.get("paid").value) == ("done", 1)


def test_a_worker_can_be_served_again(client: Client) -> None:
    worker = Worker("work", pay_later, client=client)
    for _ in range(2):
        assert served(worker, lambda: ended(client, client.queue.push("work").task)).state == "done"


def test_a_step_whose_search_finds_nothing_fails(client: Client) -> None:
    async def handler(task: Any) -> None:
        await task.step("find", lambda: next(iter(())))

    with working(client, handler):
        assert "StopIteration" in ended(client, client.queue.push("work", attempts_max=1).task).history[-1].reason


def test_serve_carries_out_the_calls_for_a_message(client: Client) -> None:
    counts: SimpleQueue[int] = SimpleQueue()
    client.mail.send("clerk", "pay")
    worker = Worker(
        Mailbox("clerk"), lambda mail: counts.put(mail.client.kv.increment("paid").value), client=client, name="clerk"
    )
    assert served(worker, lambda: counts.get(timeout=30)) == 1


def test_a_coroutine_that_has_not_run_acknowledges_no_message(client: Client, caplog: pytest.LogCaptureFixture) -> None:
    begun = Event()

    async def handler(message: Any) -> Any:
        begun.set()
        return count(message.client)

    client.topic.publish("news", 1)
    assert served(Worker(Group("readers", "news", "start"), handler, client=client), lambda: begun.wait(30))
    assert client.topic.group("readers").acked == 0
    assert "`count` without running it" in caplog.text


def test_all_work_for_coroutines_can_become_that_which_blocks() -> None:
    kinds = [kind for kind in vars(synod).values() if isinstance(kind, type) and issubclass(kind, Held)]
    for_coroutines = [kind for kind in kinds if kind.__name__.startswith("Async")]
    assert for_coroutines
    for kind in for_coroutines:
        held = object.__new__(kind)
        held.__class__ = kind.__bases__[-1]
        assert f"Async{type(held).__name__}" == kind.__name__


def test_a_def_that_looks_like_a_wrapper_fails_with_advice(client: Client) -> None:
    def handler(task: Any) -> None:
        asyncio.run(count(task.client))
        task.step("pay", int)

    task = client.queue.push("work").task
    assert (
        "`async def`" in served(Worker("work", handler, client=client), lambda: ended(client, task)).history[-1].reason
    )


@pytest.mark.parametrize("goes_on", [False, True])
@pytest.mark.parametrize("call", [("step", "a", int), ("spawn", "a"), ("gather", []), ("sleep", "a", 1), ("hold", "a")])
def test_a_dropped_call_ends_its_task(client: Client, call: tuple[Any, ...], goes_on: bool) -> None:
    books: list[str] = []

    async def handler(task: Any) -> None:
        getattr(task, call[0])(*call[1:])
        if goes_on:
            await task.step("pay", books.append, "paid")

    with working(client, handler):
        end = ended(client, client.queue.push("work").task)
    assert (end.state, books) == ("dead", [])
    assert "was dropped" in end.history[-1].reason


def test_a_call_may_be_left_out_after_a_failure(client: Client) -> None:
    async def handler(task: Any) -> None:
        with suppress(ValueError):
            for step in [task.step("a", int, "none"), task.step("b", int)]:
                await step

    with working(client, handler):
        assert ended(client, client.queue.push("work").task).state == "done"


@pytest.mark.parametrize("decorator", [synod.worker, synod.mail_worker])
def test_a_decorator_without_a_name_is_an_error(decorator: Any) -> None:
    with pytest.raises(TypeError, match="needs a name"):
        decorator(pay)

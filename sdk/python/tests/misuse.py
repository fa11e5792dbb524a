"""Mistakes that type checkers must report: each comment names the expected error, and `mypy` reports one in vain."""

from collections.abc import Awaitable

import synod
from synod import AsyncClient, AsyncTask, Client, Job, Task


def replies(client: Client) -> None:
    print(client.queue.push("work", 1).taks)  # type: ignore[attr-defined]


def arguments(client: Client, later: AsyncClient) -> None:
    client.join("heron", capabilites=["rust"])  # type: ignore[call-arg]
    client.events(evnt="queue.pushed")  # type: ignore[call-arg]
    later.join("heron", capabilites=["rust"])  # type: ignore[call-arg]
    later.with_options(patiense=3)  # type: ignore[call-arg]
    later.events(evnt="queue.pushed")  # type: ignore[call-arg]
    later.lock.hold("src/**", wait=5)  # type: ignore[call-arg]
    later.election.lead("nightly", wait=5)  # type: ignore[call-arg]
    later.topic.subscribe("news", "start", tpye="x")  # type: ignore[call-arg]
    later.journal.subscribe("news", "start", tpye="x")  # type: ignore[call-arg]


async def correct(client: Client, later: AsyncClient) -> None:
    await later.blob.store(17)  # type: ignore[arg-type]
    with client.join("heron", capabilities=["rust"]) as heron, heron.lock.hold("src/**", ttl_ms=5) as lock:
        print(lock.fence, lock.lost)
    async with later.with_options(patience=3).join("heron") as wren, wren.lock.hold(["src/**"], wait_ms=5) as lock:
        print(lock.fence, lock.lost)
    async for message in later.topic.subscribe("news", type="x"):
        print(message.body)


@synod.worker("review", concurrency=4)
def review(task: Task) -> str:
    return f"looks good: {task.body}"


@synod.worker("review")
async def review_later(task: AsyncTask) -> str:
    await task.progress("reading")
    return "looks good"


@synod.worker("review", stage="read")
def read(job: Job) -> list[str]:
    return [job.stage]


@synod.worker("review")  # type: ignore[arg-type]
def takes_a_job(job: Job) -> None: ...


@synod.worker("review", stage="read")  # type: ignore[arg-type]
def takes_a_task(task: Task) -> None: ...


@synod.worker("review")  # type: ignore[arg-type]
def takes_an_async_task(task: AsyncTask) -> None: ...


@synod.worker("review")  # type: ignore[arg-type]
def takes_nothing() -> None: ...


def calls(task: Task, later: AsyncTask, job: Job) -> tuple[str, Awaitable[str], list[str]]:
    synod.run(review, review_later, read)
    review(task).uper()  # type: ignore[attr-defined]
    return review(task), review_later(later), read(job)


@synod.worker("count")
async def count(task: AsyncTask[list[str]]) -> int:
    task.body.uper()  # type: ignore[attr-defined]
    return len(task.body)


async def typed_handles() -> None:
    await count.call("a.rs")  # type: ignore[arg-type]
    (await count.call(["a.rs"])).upper()  # type: ignore[attr-defined]
    synod.Queue("count", str, int).call_sync(7)  # type: ignore[arg-type]


@synod.mail_worker("wren")  # type: ignore[arg-type]
def takes_no_mail(task: Task) -> None: ...


synod.leader("nightly", concurrency=2)  # type: ignore[call-arg]

"""Workers on a real node: results, failures, questions, lost leases, signals and kills."""

import asyncio
import os
import re
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from queue import Queue
from threading import Barrier, Thread
from threading import Event as Flag
from typing import Any

import pytest

import synod
from synod import AsyncClient, AsyncTask, Client, Event, Task, Worker
from synod._worker.dispatch import Rest
from synod._worker.sources import Tasks

ROOT = Path(__file__).parents[3]


def events(client: Client, *types: str) -> Iterator[Event]:
    """The events of these types, from the beginning."""
    return (event for event in client.events(after="0") if event.type.removeprefix("synod.") in types)


def start(worker: Worker) -> Thread:
    thread = Thread(target=worker.run)
    thread.start()
    return thread


def test_a_result_a_failure_and_a_question(client: Client) -> None:
    async def handle(task: AsyncTask) -> Any:
        if task.body == "fail":
            raise synod.FatalError("it cannot be done")
        if task.body == "ask":
            first = await task.ask("first?", ["yes", "no"])
            await task.progress("half")
            return [first, await task.ask("second?"), task.note]
        return task.body

    worker = Worker("work", handle, client=client, concurrency=2)
    thread = start(worker)
    pushed = [client.queue.push("work", body).task for body in ("plain", "fail", "ask")]
    parked = events(client, "queue.parked")
    for answer in ("yes", 7):
        next(parked)
        client.queue.answer(pushed[2], answer)
    finished = events(client, "queue.finished")
    assert {next(finished).data["task"] for _ in range(2)} == {pushed[0], pushed[2]}
    next(events(client, "queue.failed", "queue.died"))
    worker.stop()
    thread.join(10)
    plain, failed, asked = (client.queue.show(task) for task in pushed)
    assert (plain.result, asked.result) == ("plain", ["yes", 7, "half"])
    assert failed.state == "dead"
    assert "it cannot be done" in failed.history[0].reason
    assert "_work.py" not in failed.history[0].reason, "the traceback begins in the function"


def test_a_function_may_finish_its_task_in_a_transaction(client: Client, caplog: pytest.LogCaptureFixture) -> None:
    def handle(task: Task) -> None:
        with task.client.txn() as txn:
            txn.queue.finish(task.id, task.fence, result="own")
            txn.kv.increment("paid")

    worker = Worker("work", handle, client=client)
    thread = start(worker)
    ended = [client.queue.await_(client.queue.push("work").task, wait_ms=20_000).result for _ in range(2)]
    worker.stop()
    thread.join(10)
    assert (ended, client.kv.get("paid").value) == (["own", "own"], 2)
    assert "lost" not in caplog.text


def test_workers_carry_out_the_stages_of_a_pipeline(client: Client) -> None:
    stages: Any = [{"name": "split", "fan_out": True}, {"name": "read"}, {"name": "vote", "gather": "split"}]
    client.pipeline.define("review", stages=stages)

    async def read(job: synod.AsyncJob) -> Any:
        if job.body == "tests" and job.attempt == 1:
            raise ValueError("try again")
        await job.client.kv.put(f"read/{job.body}", job.item)
        return f"{job.body}: yes"

    handlers: Any = {
        "split": lambda job: ["style", "tests"],
        "read": read,
        "vote": lambda job: [len(job.inputs), job.body],
    }
    workers = [Worker("review", handler, stage=stage, client=client) for stage, handler in handlers.items()]
    client.space.set("backoff_ms", 0)
    threads = [start(worker) for worker in workers]
    item = client.pipeline.start("review", 17).item
    shown = client.pipeline.show(item, wait_ms=20_000)
    for worker, thread in zip(workers, threads, strict=True):
        worker.stop()
        thread.join(10)
    assert shown.state == "done"
    [vote] = [job for job in shown.jobs if job.stage == "vote"]
    assert vote.results[0].body == [2, ["style: yes", "tests: yes"]]
    assert client.kv.get("read/tests").value == item


def test_a_worker_goes_on_after_too_many_failures(client: Client, caplog: pytest.LogCaptureFixture) -> None:
    def handle(task: Task) -> None:
        if task.body == "fail":
            raise ValueError("it cannot be done")

    def rests() -> int:
        return sum("cannot claim for a while" in record.getMessage() for record in caplog.records)

    client.space.set("failures_max", 1)
    client.space.set("rest_ms", 500)
    client.space.set("attempts_max", 1)
    client.queue.push("work")
    client.as_agent("healthy").queue.claim("work")
    worker = Worker("work", handle, client=client)
    thread = start(worker)
    client.queue.push("work", "fail")
    next(events(client, "queue.rested"))
    plain = client.queue.push("work", "plain").task
    while client.queue.show(plain).state != "done":
        assert thread.is_alive(), "the worker ended"
    assert rests() == 1
    client.space.set("rest_ms", 600_000)
    client.queue.push("work", "fail")
    while rests() < 2:
        assert thread.is_alive()
    worker.stop()
    thread.join(5)
    assert not thread.is_alive(), "it stops at once"


@pytest.mark.parametrize("is_async", [False, True])
def test_a_handler_that_exits_is_tried_again(client: Client, is_async: bool) -> None:
    def leave(task: Task) -> int:
        return task.attempt if task.attempt > 1 else sys.exit("no such branch")

    async def leave_later(task: AsyncTask) -> int:
        return leave(task)

    client.space.set("backoff_ms", 0)
    worker = Worker("work", leave_later if is_async else leave, client=client)
    thread = start(worker)
    task = client.queue.push("work").task
    next(event for event in events(client, "queue.finished") if event.data["task"] == task)
    assert "SystemExit: no such branch" in client.queue.show(task).history[0].reason
    worker.stop()
    thread.join(10)


def test_an_exception_with_any_text_fails_the_task(client: Client) -> None:
    def handle(task: Task) -> None:
        raise synod.FatalError("not a table: caf\udce9.txt")  # A file name as `os.listdir` returns it.

    worker = Worker("work", handle, client=client)
    thread = start(worker)
    task = client.queue.push("work").task
    next(events(client, "queue.failed"))
    assert "caf\\udce9.txt" in client.queue.show(task).history[0].reason
    worker.stop()
    thread.join(10)


def spent(client: Client, task: int) -> dict[str, int]:
    """What a task and those that it led to have used."""
    [account] = [one for one in client.fleet.spent().accounts if (one.of, one.name) == ("task", str(task))]
    return vars(account.total)


def test_usage_is_counted_once(client: Client) -> None:
    async def handle(task: AsyncTask) -> None:
        task.used(tokens=1)
        await task.progress("first")
        task.used(tokens=2, cost=5)
        with pytest.raises(synod.InvalidError):
            await task.progress("x" * 2_000_000)
        task.used(tokens=4)
        if task.body == "ask":
            await task.ask("enough?")
        elif task.body == "fail":
            raise synod.FatalError("it cannot be done")
        with pytest.raises(ValueError, match="whole number"):
            task.used(cost=0.5)  # type: ignore[arg-type]

    worker = Worker("work", handle, client=client)
    thread = start(worker)
    for body, event in (("finish", "queue.finished"), ("fail", "queue.failed"), ("ask", "queue.parked")):
        task = client.queue.push("work", body).task
        next(events(client, event))
        assert spent(client, task) == {"tokens": 7, "cost": 5}
    worker.stop()
    thread.join(10)


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize("how", ["timeout", "cancel", "pause", "job"])
def test_usage_counts_after_the_lease_is_lost(client: Client, how: str, is_async: bool) -> None:
    started = Flag()

    def block(task: Task) -> None:
        try:
            task.used(tokens=1)
            started.set()
            while True:
                time.sleep(0.01)
        finally:
            task.used(tokens=2)

    async def wait(task: AsyncTask) -> None:
        try:
            task.used(tokens=1)
            started.set()
            await asyncio.Event().wait()
        finally:
            task.used(tokens=2)

    client = client.in_space(f"late-{how}-{is_async:d}")
    client.pipeline.define("work", stages=[{"name": "read", "timeout_ms": 500, "attempts_max": 1}])
    client.pipeline.start("work")
    task = client.queue.push("work", timeout_ms=500 if how == "timeout" else None, attempts_max=1).task
    stage = "read" if how == "job" else None
    worker = Worker("work", wait if is_async else block, stage=stage, client=client, name="heron", lease_ms=1_000)
    thread = start(worker)
    assert started.wait(20)
    worker.stop()
    if how == "cancel":
        client.queue.cancel(task)
    elif how == "pause":
        client.fleet.pause(agent="heron")
    thread.join(20)
    assert [one.total.tokens for one in client.fleet.spent().accounts if one.name == "work"] == [3]


def test_what_a_task_pushes_belongs_to_it(client: Client) -> None:
    both = Barrier(2)

    def handle(task: Task) -> None:
        if task.body == "child":
            task.used(tokens=10)
            return
        both.wait(20)  # With two tasks, the node cannot tell which one pushes.
        task.client.queue.push("work", "child")
        with task.client.txn() as txn:
            txn.queue.push_all("work", [{"body": "child"}, {"body": "child"}])
        task.client.in_space(f"{client.space_name}-2").queue.push("work", "child")
        both.wait(20)

    worker = Worker("work", handle, client=client, concurrency=2)
    traces = [f"00-{n:032x}-{n:016x}-01" for n in (1, 2)]
    tasks = [client.with_options(traceparent=trace).queue.push("work").task for trace in traces]
    thread = start(worker)
    finished = events(client, "queue.finished")
    children = [event for event in (next(finished) for _ in range(8)) if event.data["task"] not in tasks]
    assert sorted(event.traceparent for event in children) == [traces[0]] * 3 + [traces[1]] * 3
    assert [spent(client, task) for task in tasks] == [{"tokens": 30}] * 2
    worker.stop()
    thread.join(10)


@pytest.mark.parametrize("lease_ms", [300, 600_000])
def test_a_running_task_gets_the_reason_of_a_pause(
    client: Client, caplog: pytest.LogCaptureFixture, lease_ms: int
) -> None:
    def handle(task: Task) -> str | None:
        while not task.stop:
            if lease_ms == 300:
                time.sleep(0.01)  # The renewal of the lease brings the reason.
            else:
                task.progress("working")
        for _ in range(3):
            task.progress("ending")
        return task.stop

    client = client.in_space(f"{client.space_name}-{lease_ms}")
    worker = Worker("work", handle, client=client, name="heron", lease_ms=lease_ms)
    thread = start(worker)
    task = client.queue.push("work").task
    next(events(client, "queue.claimed"))
    client.fleet.pause(agent="heron", gently=True, reason="it repeats itself")
    next(events(client, "queue.finished"))
    worker.stop()
    thread.join(10)
    assert "it repeats itself" in client.queue.show(task).result
    assert sum("finish what you hold" in record.getMessage() for record in caplog.records) == 1


def test_a_long_pause_is_reported_once(caplog: pytest.LogCaptureFixture) -> None:
    rest = Rest(Tasks("work"))
    for _ in range(3):
        rest.pause(synod.HeldError("it is paused", {"retry_after_ms": 100}))
    assert len(caplog.records) == 1


def test_many_workers_are_served_while_the_threads_of_the_program_are_busy(client: Client) -> None:
    async def handle(task: AsyncTask) -> None:
        await task.progress("half")

    async def play() -> None:
        over, finished = Flag(), AsyncClient(space=client.space_name).events(after="0", event="queue.finished")
        asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(1))
        busy = asyncio.create_task(asyncio.to_thread(over.wait))
        served = [asyncio.create_task(Worker(f"work-{n}", handle, client=client).serve()) for n in range(9)]
        try:
            for _ in served:
                await asyncio.wait_for(anext(finished), 10)
        finally:
            over.set()
            for one in served:
                one.cancel()
            await asyncio.wait([busy, *served])

    for number in range(9):
        client.queue.push(f"work-{number}")
    asyncio.run(play())


@pytest.mark.parametrize("is_async", [False, True])
def test_a_lost_lease_interrupts_the_work(client: Client, is_async: bool) -> None:
    ended: Queue[str] = Queue()

    def block(task: Task) -> None:
        try:
            while True:
                time.sleep(0.01)
        finally:
            ended.put(task.body)

    async def wait(task: AsyncTask) -> None:
        try:
            await asyncio.sleep(60)
        finally:
            ended.put(task.body)

    worker = Worker("work", wait if is_async else block, client=client, lease_ms=500)
    thread = start(worker)
    task = client.queue.push("work", "long").task
    next(event for event in events(client, "queue.claimed") if event.data["task"] == task)
    first = now = client.queue.show(task)
    while now.at < first.at + 500:  # Until a renewal that came after the end of the first lease.
        now = client.queue.show(task)
        assert now.fence == first.fence, "the lease was not renewed"
    client.queue.cancel(task)
    assert ended.get(timeout=20) == "long"
    worker.stop()
    thread.join(20)
    assert ended.empty()


def test_a_worker_that_is_stopped_hands_back_what_it_holds(client: Client, tmp_path: Path) -> None:
    program = tmp_path / "worker.py"
    program.write_text(
        "import time, synod\n"
        "@synod.worker('work', name='heron', grace=0.2, lease_ms=600_000)\n"
        "def work(task):\n"
        "    task.used(calls=1)\n"
        "    task.client.kv.put('started', True)\n"
        "    time.sleep(60)\n"
        "synod.run()\n"
    )
    task = client.queue.push("work").task
    env = {**os.environ, "SYNOD_SPACE": client.space_name}
    worker = subprocess.Popen([sys.executable, program], env=env, stderr=subprocess.PIPE, text=True)
    next(events(client, "kv.put"))
    worker.send_signal(signal.SIGTERM)
    printed = worker.communicate(timeout=20)[1].splitlines()
    assert worker.returncode == 0
    assert printed[0] == f"heron waits for tasks of queue work in space {client.space_name}"
    assert (client.queue.show(task).state, client.queue.show(task).attempts) == ("ready", 0)
    assert spent(client, task) == {"calls": 1}


@pytest.mark.restarts
def test_a_worker_waits_for_a_node_that_restarts(node: Any, client: Client, caplog: pytest.LogCaptureFixture) -> None:
    def waits() -> int:
        return sum("for the node: no node is running here" in record.getMessage() for record in caplog.records)

    task = client.queue.push("work", 7).task
    node.kill()
    (node.data / "node.json").unlink()  # As if it had been stopped.
    try:
        with pytest.raises(synod.UnavailableError, match="no node is running here"):
            Client(patience=0).kv.get("a")
        worker, idle = (Worker("work", lambda task: task.body, client=Client(space=client.space_name)) for _ in "12")
        threads = start(worker), start(idle)
        while waits() < 2:
            assert all(thread.is_alive() for thread in threads)
        idle.stop()
        threads[1].join(5)
        assert not threads[1].is_alive(), "it stops at once"
    finally:
        node.start()
    next(event for event in events(client, "queue.finished") if event.data["task"] == task)
    assert waits() == 2, "each client logs it once"
    worker.stop()
    threads[0].join(10)


ENDLESS_PYTHON = """
import time, synod
@synod.worker("work", grace=0.1, concurrency=8, lease_ms=3_000)
def work(task):
    task.client.kv.put("started", True)
    time.sleep(600)
synod.run()
"""
ENDLESS_TYPESCRIPT = """
import { once } from "node:events";
import { Synod } from "synod";
const stopped = once(process, "SIGTERM");
await new Synod().queue.work("work", async (task) => {
  await task.client.kv.put("started", true);
  // Some handlers end in time, and then wait for the node.
  await (task.id % 2 ? once(task.signal, "abort") : stopped);
}, { graceMs: 100, concurrency: 8, leaseMs: 3_000 });
"""


@pytest.mark.parametrize("how", ["SIGKILL", "SIGSTOP"])
@pytest.mark.restarts
def test_a_worker_ends_while_the_node_is_away(node: Any, client: Client, tmp_path: Path, how: str) -> None:
    client = client.in_space(f"away-{how.lower()}")
    (tmp_path / "worker.py").write_text(ENDLESS_PYTHON)
    (tmp_path / "worker.mjs").write_text(ENDLESS_TYPESCRIPT)
    (tmp_path / "node_modules").mkdir()
    (tmp_path / "node_modules/synod").symlink_to(ROOT / "sdk/typescript")
    client.queue.push_all("work", [{}] * 16)
    env = {**os.environ, "SYNOD_SPACE": client.space_name}
    commands = [[sys.executable, tmp_path / "worker.py"], ["node", tmp_path / "worker.mjs"]]
    workers = [subprocess.Popen(command, env=env) for command in commands]
    started = events(client, "kv.put")
    for _ in range(16):
        next(started)
    node.process.send_signal(signal.Signals[how])
    try:
        for worker in workers:
            worker.send_signal(signal.SIGTERM)
        assert [worker.wait(20) for worker in workers] == [0, 0]
    finally:
        for worker in workers:
            worker.kill()
        node.kill()
        node.start()


def test_the_first_worker_of_the_guide(client: Client, tmp_path: Path) -> None:
    page = (ROOT / "docs/tutorial/start.md").read_text()
    for language, name, command in (("python", "worker.py", sys.executable), ("js", "worker.mjs", "node")):
        found = re.search(rf"```{language}\n(.*?)```", page, re.S)
        assert found, f"the page has no worker in {language}"
        assert len(found[1].splitlines()) <= 8
        program = tmp_path / name
        program.write_text(found[1])
        (tmp_path / "node_modules").mkdir(exist_ok=True)
        if not (tmp_path / "node_modules/synod").exists():
            (tmp_path / "node_modules/synod").symlink_to(ROOT / "sdk/typescript")
        task = client.queue.push("review", language).task
        worker = subprocess.Popen([command, program], env={**os.environ, "SYNOD_SPACE": client.space_name})
        finished = next(event for event in events(client, "queue.finished") if event.data["task"] == task)
        assert client.queue.show(finished.data["task"]).result == f"looks good: {language}"
        worker.send_signal(signal.SIGTERM)
        assert worker.wait(20) == 0


PYTHON = """
import synod, time
@synod.worker("work", concurrency=8, lease_ms=1_000)
def work(task): return time.sleep(0.05) or task.body
synod.run()
"""
TYPESCRIPT = """
import { Synod } from "synod";
await new Synod().queue.work("work", ({ body }) => new Promise((ok) => setTimeout(ok, 50, body)), {
  concurrency: 8, leaseMs: 1_000,
});
"""


@pytest.mark.restarts
def test_every_task_is_done_once_while_workers_and_node_are_killed(node: Any, client: Client, tmp_path: Path) -> None:
    (tmp_path / "worker.py").write_text(PYTHON)
    (tmp_path / "worker.mjs").write_text(TYPESCRIPT)
    (tmp_path / "node_modules").mkdir()
    (tmp_path / "node_modules/synod").symlink_to(ROOT / "sdk/typescript")
    env = {**os.environ, "SYNOD_SPACE": client.space_name}
    commands = [[sys.executable, tmp_path / "worker.py"], ["node", tmp_path / "worker.mjs"]]
    tasks = [one.task for one in client.queue.push_all("work", [{"body": n} for n in range(1_000)]).tasks]
    logs = [tmp_path / "python.log", tmp_path / "typescript.log"]

    def start(nth: int) -> subprocess.Popen[bytes]:
        with logs[nth].open("wb") as log:
            return subprocess.Popen(commands[nth], env=env, stderr=log)

    workers = [start(0), start(1)]
    finished: list[int] = []
    for event in events(client, "queue.finished"):
        finished.append(event.data["task"])
        if len(finished) == len(tasks):
            break
        if len(finished) % 100 == 50:
            victim = len(finished) // 100 % 2
            workers[victim].kill()
            workers[victim].wait()
            workers[victim] = start(victim)
        if len(finished) % 300 == 100:
            node.kill()
            node.start()
    for worker, log in zip(workers, logs, strict=True):
        # Before its first line, a program does not handle signals.
        while b" waits for " not in log.read_bytes():
            assert worker.poll() is None, log.read_text()
        worker.send_signal(signal.SIGTERM)
    assert [worker.wait(30) for worker in workers] == [0, 0]
    assert sorted(finished) == tasks
    assert client.queue.stats("work").done == len(tasks)
    assert any(client.queue.show(task).attempts > 1 for task in tasks), "a kill has hit a running task"
    assert [client.queue.show(task).result for task in tasks] == list(range(1_000))


FOLLOW = """
import { Synod } from "synod";
const synod = new Synod();
const lock = await synod.lock.hold("src/**", { ttlMs: 9_000 });
for await (const { body } of synod.topic.subscribe("news", { from: "start" })) {
  await synod.kv.put("read", body);
  if (body === 3) break;
}
// The last restart moves the end of the lock once, so the third one comes from a renewal.
for (const ends = new Set(); ends.size < 3; await new Promise((next) => setTimeout(next, 50)))
  ends.add((await synod.lock.list()).locks[0].until);
await synod.withOptions({ ifLock: ["src/**", lock.fence] }).kv.put("read", "all");
await lock.release();
"""


@pytest.mark.restarts
def test_a_stream_and_a_lock_in_typescript_go_on_after_restarts(node: Any, client: Client, tmp_path: Path) -> None:
    (tmp_path / "follow.mjs").write_text(FOLLOW)
    (tmp_path / "node_modules").mkdir()
    (tmp_path / "node_modules/synod").symlink_to(ROOT / "sdk/typescript")
    # Each short run of the node halves what holders get after a restart. This leaves the lock its whole time.
    client.space.set("grace_ms", 600_000)
    follower = subprocess.Popen(["node", tmp_path / "follow.mjs"], env={**os.environ, "SYNOD_SPACE": client.space_name})
    for number in range(4):
        client.topic.publish("news", number)
        while not [row for row in client.kv.list() if row.value in (number, "all")]:
            assert follower.poll() is None or number == 3, "it ended early"
        node.kill()
        node.start()
    assert follower.wait(30) == 0
    assert client.kv.get("read").value == "all"
    assert not client.lock.list().locks

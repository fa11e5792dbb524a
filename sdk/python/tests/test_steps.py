"""Steps, children, waits and output: what is recorded is not paid for again."""

import asyncio
import os
import subprocess
import sys
from collections import Counter
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from threading import Barrier, Semaphore
from threading import Event as Flag
from typing import Any

import pytest
from conftest import Node
from workers import both, stops, working

import synod
from synod import AsyncClient, AsyncTask, Client, Task

Form = Callable[..., Any]


@dataclass
class Plan:
    queries: tuple[str, ...]


def ended(client: Client, task: int) -> Any:
    assert not client.queue.await_(task, wait_ms=20_000).waiting
    return client.queue.show(task)


def outcome(client: Client, handler: Callable[[Any], Any], body: Any = None) -> Any:
    with working(client, handler):
        return ended(client, client.queue.push("work", body, backoff_ms=0).task)


def happens(client: Client, event: str, task: int) -> None:
    next(one for one in client.events(after="0", event=f"queue.{event}") if one.data["task"] == task)


def text(records: Iterable[Any]) -> str:
    shown = ""
    for record in records:
        shown = "" if record.kind == "reset" else shown + (record.data if record.kind == "chunk" else "")
    return shown


@pytest.mark.parametrize("form", ["def", "async"])
@pytest.mark.parametrize("victim", ["none", "worker", "node"])
def test_an_agent_that_is_killed_at_every_point_repeats_only_running_calls(
    node: Node, tmp_path: Path, form: str, victim: str
) -> None:
    own = Node(tmp_path)
    client, seen = Client(data=tmp_path), Counter[str]()

    def start() -> subprocess.Popen[str]:
        command = [sys.executable, Path(__file__).with_name("researcher.py"), form]
        env = {**os.environ, "SYNOD_DATA": str(tmp_path)}
        return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=env)

    def approve() -> None:
        happens(client, "parked", task)
        client.queue.answer(task, "yes")

    task, worker = client.queue.push("work", "topic", attempts_max=20, backoff_ms=0).task, start()
    approval = ThreadPoolExecutor().submit(approve)
    try:
        while seen["answered"] < (2 if victim == "worker" else 1):
            held, fence, point = worker.stdout.readline().strip().split(" ", 2)
            seen[point] += 1
            if seen[point] == 1 and victim == "worker":
                worker.kill()
                worker.communicate()
                dead, worker = client.as_agent(f"researcher-{worker.pid}"), start()
                dead.queue.fail(int(held), int(fence), reason="killed")  # Instead of waiting for the end of its lease.
                continue
            if seen[point] == 1 and victim == "node":
                own.kill()
                own.start()
            print(file=worker.stdin, flush=True)
        approval.result()
        shown = ended(client, task)
        assert (shown.result, shown.usage.tokens) == ("ABCDE", 70)
        assert [n for point, n in seen.items() if point.startswith("in ")] == [2 if victim == "worker" else 1] * 7
        assert text(client.queue.follow(task)) == "plan;write;"
    finally:
        worker.kill()
        worker.communicate()
        own.kill()


@both
def test_each_run_gets_the_same_types_and_keys(client: Client, form: Form) -> None:
    runs, keys = [], []

    async def handle(task: Any, wait: Any) -> None:
        def plan(*, name: str) -> Plan:
            keys.append(task.step_key)
            task.used(tokens=5)
            if task.attempt == 1:
                raise ValueError("not recorded")
            return Plan((name,))

        def unreadable() -> Flag | dict[str, Flag]:
            return {"n": 1}

        plans = [await wait(task.step("plan", plan, name=name)) for name in "ab"]
        others = [await wait(task.step("other", one)) for one in (lambda: {1: (2,)}, lambda: b"\xff", unreadable)]
        runs.append([*plans, *others, await wait(task.step("nothing", lambda: None))])
        if task.attempt == 2:
            raise ValueError("again")

    shown = outcome(client, form(handle))
    assert runs == [[Plan(("a",)), Plan(("b",)), {1: (2,)}, b"\xff", {"n": 1}, None]] * 2
    assert keys[0] == keys[1] != keys[2]
    assert (len(keys), shown.usage.tokens) == (3, 15)


@both
@pytest.mark.parametrize(
    ("mistake", "reason"),
    [
        (lambda task: task.step("", int), "1 to 200 bytes"),
        (lambda task: task.step("odd", object), "the result of step `odd`"),
        (lambda task: task.step("large", lambda: b"x" * 70_000_000), "cannot record step `large`"),
        (lambda task: task.gather([7]), "what `spawn` returns"),
    ],
)
def test_a_mistake_is_fatal(client: Client, form: Form, mistake: Form, reason: str) -> None:
    async def handle(task: Any, wait: Any) -> None:
        await wait(mistake(task))

    shown = outcome(client, form(handle))
    assert (shown.state, shown.attempts) == ("dead", 1)
    assert reason in shown.history[0].reason


@both
def test_a_changed_input_is_fatal(client: Client, form: Form) -> None:
    async def handle(task: Any, wait: Any) -> None:
        await wait(task.checked_step("plan", {"late": task.attempt > 2}, int))
        raise ValueError("again")

    with working(client, form(handle)):
        shown = ended(client, client.queue.push("work", attempts_max=9, backoff_ms=0).task)
    assert shown.attempts == 3
    assert "step `plan` was recorded with another input" in shown.history[-1].reason


def test_a_long_task_reads_all_pages(client: Client) -> None:
    calls = []

    async def call(n: int) -> int:
        calls.append(n)
        return n

    async def handle(task: AsyncTask) -> int:
        rounds = [await asyncio.gather(*(task.step("n", call, n) for n in range(50))) for _ in range(21)]
        await task.sleep("nap", seconds=0.05)
        return sum(map(sum, rounds))

    assert (outcome(client, handle).result, len(calls)) == (21 * sum(range(50)), 1_050)


@both
def test_one_slot_completes_a_tree(client: Client, form: Form) -> None:
    async def handle(task: Any, wait: Any) -> int:
        children = [await wait(task.spawn("work", task.body - 1)) for _ in range(2 if task.body else 0)]
        return 1 + sum(await wait(task.gather(children)))

    shown = outcome(client, form(handle), 3)
    assert (shown.result, shown.attempts) == (15, 1)


@both
def test_the_first_failure_of_a_child_is_fatal(client: Client, form: Form) -> None:
    fixed, plans = Flag(), synod.Queue("work", str, Plan)

    async def handle(task: Any, wait: Any) -> Any:
        if task.body == "ok" or (task.body and fixed.is_set()):
            return Plan((task.body,))
        if task.body:
            raise synod.FatalError(task.body)
        children = [await wait(task.spawn(plans, body, priority=n)) for n, body in enumerate(["last", "ok", "first"])]
        kinds = [type(one) for one in await wait(task.gather(children, return_exceptions=True))]
        assert fixed.is_set() or [issubclass(kind, synod.FailedError) for kind in kinds] == [True, False, True]
        return [plan.queries[0] for plan in await wait(task.gather(children))]

    with working(client, form(handle)):
        shown = ended(client, task := client.queue.push("work").task)
        assert (shown.state, shown.attempts) == ("dead", 1)
        assert "is dead: FatalError: first" in shown.history[0].reason
        fixed.set()
        client.queue.retry(task)
        assert ended(client, task).result == ["last", "ok", "first"]


@both
def test_after_a_cancel_no_descendant_begins_a_step(client: Client, form: Form) -> None:
    inside, left, cancelled, begun = Barrier(5), Semaphore(0), Flag(), []

    def call() -> None:
        inside.wait(20)
        assert cancelled.wait(20)

    async def handle(task: Any, wait: Any) -> None:
        if task.body:
            await wait(task.gather([await wait(task.spawn("work", task.body - 1)) for _ in range(2)]))
            return
        try:
            with suppress(Exception):
                await wait(task.step("first", call))
            await wait(task.step("second", begun.append, task.id))
        finally:
            left.release()

    with working(client, form(handle), concurrency=4):
        task = client.queue.push("work", 2).task
        inside.wait(20)
        client.queue.cancel(task)
        cancelled.set()
        assert all(left.acquire(timeout=20) for _ in range(4))
    assert not begun
    assert [one.state for one in client.queue.tree(task)] == ["cancelled"] * 7


@both
@pytest.mark.parametrize("stop", ["sleep", "ask"])
def test_a_cancel_just_before_a_wait_is_no_failure(
    client: Client, form: Form, stop: str, caplog: pytest.LogCaptureFixture
) -> None:
    cancelled = Flag()

    async def handle(task: Any, wait: Any) -> None:
        client.queue.cancel(task.id)
        cancelled.set()
        await wait(task.sleep("month", 3600) if stop == "sleep" else task.ask("Go on?"))

    with working(client, form(handle)):
        task = client.queue.push("work").task
        assert cancelled.wait(20)
    assert f"task {task} was lost" in caplog.text
    assert "failed" not in caplog.text


@both
@pytest.mark.parametrize("depth", [0, 1])
def test_a_loop_stops_at_its_budget_and_goes_on_after_a_yes(client: Client, form: Form, depth: int) -> None:
    calls = []

    async def handle(task: Any, wait: Any) -> Any:
        def model(n: int) -> None:
            calls.append(n)
            task.used(tokens=10)

        if task.body:
            return await wait(task.gather([await wait(task.spawn("work", 0))]))
        for n in range(5):
            with suppress(Exception):
                await wait(task.step("think", model, n))

    task = client.queue.push("work", depth).task
    client.fleet.budget("task", str(task), tokens=30)
    with working(client, form(handle)):
        next(client.events(after="0", event="queue.released"))
        assert calls == [0, 1, 2]
        question = next(client.events(after="0", event="queue.parked")).data["task"]
        client.queue.answer(question, "go on with the same amount again")
        shown = ended(client, task)
    assert (shown.state, shown.usage.tokens, calls) == ("done", 50, [0, 1, 2, 3, 4])


@both
def test_signals_are_kept_and_a_timeout_stays_one(client: Client, form: Form) -> None:
    runs = []

    async def handle(task: Any, wait: Any) -> list[Any]:
        runs.append(task.attempt)
        got = [await wait(task.receive("hint")), await wait(task.receive("hint", timeout=60))]
        try:
            got.append(await wait(task.receive("hint", timeout=0)))
        except TimeoutError:
            got.append("none")
        return [*got, await wait(task.receive("hint"))]

    task = client.queue.push("work").task
    client.queue.signal(task, "hint", 1)
    client.queue.signal(task, "hint", 2)
    with working(client, form(handle)):
        happens(client, "suspended", task)
        client.queue.signal(task, "hint", 3)
        assert ended(client, task).result == [1, 2, "none", 3]
    assert runs == [1, 1]


@pytest.mark.parametrize("kind", ["threads", "coroutines"])
@pytest.mark.parametrize("last", ["receive", "ask"])
def test_a_wait_lets_parallel_steps_record(client: Client, kind: str, last: str) -> None:
    calls, together = [], Barrier(2)

    def call(task: Task, name: str) -> str:
        calls.append(name)
        task.used(tokens=len(name))
        together.wait(20)
        return name

    def branches(task: Any) -> list[Callable[[], Any]]:
        steps = [lambda name=name: task.step(name, call, task, name) for name in ("a", "bb")]
        return [lambda: getattr(task, last)("go"), *steps]

    def on_threads(task: Task) -> list[Any]:
        with ThreadPoolExecutor(3) as pool:
            return list(pool.map(lambda branch: branch(), branches(task)))

    async def in_loop(task: AsyncTask) -> list[Any]:
        return await asyncio.gather(*(branch() for branch in branches(task)), return_exceptions=True)

    with working(client, on_threads if kind == "threads" else in_loop):
        happens(client, "parked" if last == "ask" else "suspended", task := client.queue.push("work").task)
        assert {step.name: step.usage.tokens for step in client.queue.steps(task) if step.usage} == {"a": 1, "bb": 2}
        client.queue.answer(task, "on") if last == "ask" else client.queue.signal(task, "go", "on")
        assert ended(client, task).result == ["on", "a", "bb"]
    assert sorted(calls) == ["a", "bb"]


def test_parallel_waits_overlap_and_the_first_can_win(client: Client) -> None:
    async def handle(task: AsyncTask) -> Any:
        waits = [task.sleep("nap", seconds=3600), task.sleep("nap", seconds=7200), task.receive("go")]
        done, rest = await asyncio.wait(list(map(asyncio.ensure_future, waits)), return_when=asyncio.FIRST_COMPLETED)
        for wait in rest:
            wait.cancel()
        await asyncio.gather(task.sleep("short", seconds=0.1), task.sleep("short", seconds=0.1))
        return done.pop().result()

    with working(client, handle):
        happens(client, "suspended", task := client.queue.push("work").task)
        assert [step.state for step in client.queue.steps(task)] == ["open"] * 3
        client.queue.signal(task, "go", "on")
        assert ended(client, task).result == "on"
    assert len({step.ended for step in client.queue.steps(task, name="short")}) == 1


def test_a_failure_lets_a_parallel_step_record(client: Client) -> None:
    calls = []

    async def handle(task: AsyncTask) -> None:
        failed = asyncio.Event()

        async def slow() -> None:
            calls.append(task.attempt)
            await failed.wait()

        async def flaky() -> None:
            if task.attempt == 1:
                raise ValueError("again")

        try:
            await asyncio.gather(task.step("slow", slow), task.step("flaky", flaky))
        finally:
            failed.set()

    assert (outcome(client, handle).state, calls) == ("done", [1])


@both
@pytest.mark.parametrize("then", ["return", "raise", "step"])
def test_a_function_that_catches_its_wait_changes_nothing(client: Client, form: Form, then: str) -> None:
    calls = []

    async def handle(task: Any, wait: Any) -> Any:
        task.used(tokens=3)
        with suppress(BaseException):
            return await wait(task.receive("go"))
        if then == "raise":
            raise synod.FatalError("no signal")
        if then == "step":
            await wait(task.step("delete", calls.append, 1))
        return "deleted"

    with working(client, form(handle)):
        happens(client, "suspended", task := client.queue.push("work").task)
        client.queue.signal(task, "go", "on")
        shown = ended(client, task)
    assert (shown.result, shown.history, shown.usage.tokens, calls) == ("on", [], 6, [])


@both
def test_a_reader_that_reconnects_across_a_retry_gets_the_exact_text(client: Client, form: Form) -> None:
    has_read = Flag()

    async def handle(task: Any, wait: Any) -> None:
        def write() -> None:
            task.emit("wrong" if task.attempt == 1 else "right")
            assert has_read.wait(20)
            if task.attempt == 1:
                raise ValueError("again")

        for piece in "abc":
            task.emit(piece)
        await wait(task.step("plan", task.emit, "-plan-"))
        task.emit("d")
        await wait(task.step("write", write))
        for n in range(500):
            task.emit(str(n % 10))

    async def rest(after: str) -> list[Any]:
        return [record async for record in AsyncClient._over(client).queue.follow(task, after=after)]

    with working(client, form(handle)):
        stream, records = client.queue.follow(task := client.queue.push("work", backoff_ms=0).task), []
        while not text(records).endswith("wrong"):
            records.append(next(stream))
        stream.close()
        has_read.set()
        records += asyncio.run(rest(records[-1].cursor))
    assert text(records) == text(client.queue.follow(task)) == "abc-plan-dright" + "0123456789" * 50
    assert (records[-1].state, len(records) < 100) == ("done", True)
    with pytest.raises(synod.NotFoundError):
        next(client.queue.follow(task + 1_000))


@both
def test_a_retry_from_a_step_keeps_what_came_before(client: Client, form: Form) -> None:
    keys = []

    async def handle(task: Any, wait: Any) -> list[Any]:
        def call() -> int:
            keys.append(task.step_key)
            return len(keys)

        before = [await wait(task.step("plan", call)), await wait(task.ask("Go on?", ["yes"]))]
        return [*before, await wait(task.step("write", call)), await wait(task.ask("Go on?", ["yes"]))]

    with working(client, form(handle)):
        parked = stops(client, task := client.queue.push("work").task)
        for answer in ("a", "b"):
            next(parked)
            client.queue.answer(task, answer)
        assert next(parked).result == [1, "a", 2, "b"]
        client.queue.retry(task, from_="write")
        assert next(parked).state == "parked"
        client.queue.answer(task, "c")
        assert next(parked).result == [1, "a", 3, "c"]
    assert len(set(keys)) == 3


@both
def test_a_redacted_result_is_fatal(client: Client, form: Form) -> None:
    async def handle(task: Any, wait: Any) -> Any:
        return await wait(task.step("look up", lambda: "new"))

    task, old = client.queue.push("work").task, client.as_agent("old")
    [claimed] = old.queue.claim("work").tasks
    index = old.queue.step(task, claimed.fence, "look up", result="secret").index
    old.queue.release(task, claimed.fence)
    client.space.redact(index, reason="a test")
    with working(client, form(handle)):
        shown = ended(client, task)
        assert (shown.state, shown.attempts) == ("dead", 1)
        assert f"redacted; run it again with `synod queue retry {task} --from 'look up'`" in shown.history[-1].reason
        client.queue.retry(task, from_="look up")
        assert ended(client, task).result == "new"


@both
def test_steps_of_parallel_tasks_share_requests_but_neither_refusals_nor_budgets(client: Client, form: Form) -> None:
    async def count(task: Any, wait: Any) -> int:
        def think() -> int:
            task.used(calls=1)
            return 1

        if task.body == "refused":
            task._client.queue.step(task.id, task.fence, "a", digest="other")
            await wait(task.checked_step("a", "input", think))
        return sum([await wait(task.step("think", think)) for _ in range(20)])

    refused, limited, *others = (client.queue.push("work", body).task for body in ["refused", *range(7)])
    client.fleet.budget("task", str(limited), calls=3)
    with working(client, form(count), concurrency=8):
        for task in others:
            shown = ended(client, task)
            assert (shown.result, shown.usage.calls, shown.attempts) == (20, 20, 1)
        assert "another input" in client.queue.await_(refused, wait_ms=20_000).reason
        happens(client, "released", limited)
    assert client.queue.show(limited).usage.calls == 3
    stepped = [event.id.split(".")[0] for event in islice(client.events(after="0", event="queue.stepped"), 6 * 20)]
    assert len(set(stepped)) < len(stepped)


async def first_of(*calls: Any) -> int:
    branches = [asyncio.ensure_future(call) for call in calls]
    done, _ = await asyncio.wait(branches, return_when=asyncio.FIRST_COMPLETED)
    return min(map(branches.index, done))


def test_a_race_of_steps_has_the_same_winner_in_a_replay(client: Client) -> None:
    winners = []

    async def handler(task: AsyncTask) -> None:
        decided = asyncio.Event()
        slow = asyncio.ensure_future(task.step("slow", decided.wait))
        winners.append(await first_of(slow, task.step("fast", int)))
        decided.set()
        await slow
        if task.attempt == 1:
            raise OSError

    assert (outcome(client, handler).state, winners) == ("done", [1, 1])


@pytest.mark.parametrize("loser", ["signal", "child"])
def test_a_race_of_waits_is_won_by_the_one_that_ended_first(client: Client, loser: str) -> None:
    async def handler(task: AsyncTask) -> int:
        child = await task.spawn("other")
        late = task.receive("late") if loser == "signal" else task.gather([child])
        return await first_of(late, task.receive("early"))

    task = client.queue.push("work").task
    with working(client, handler):
        happens(client, "suspended", task)
    client.queue.signal(task, "early")
    # Records of the same millisecond keep the order in which the waits began.
    client.queue.claim("empty", wait_ms=2)
    client.queue.signal(task, "late")
    [child] = client.queue.claim("other").tasks
    client.queue.finish(child.task, child.fence)
    with working(client, handler):
        assert ended(client, task).result == 1

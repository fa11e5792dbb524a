"""An order is deployed under, and restored. Each effect keeps its idempotency key."""

import itertools
import subprocess
from pathlib import Path
from typing import Any

import pytest
from conftest import SYNOD, Node
from test_sagas import SAGA, fail
from test_steps import Form, ended, happens
from workers import both, working

import synod
from synod import Client, Task


@both
@pytest.mark.parametrize(("first", "second"), list(itertools.permutations(range(3), 2)))
def test_an_order_is_charged_once_in_any_order_of_deployments(
    client: Client, form: Form, first: int, second: int
) -> None:
    charged: list[int] = []

    def code(newest: int) -> Any:
        async def handle(task: Any, wait: Any) -> None:
            for place in range(3):  # Each version charges later than the one before.
                if (newest and await wait(task.version("charge", newest))) == place:
                    await wait(task.step(f"charge {place}", charged.append, place))
                if place == 0:
                    await wait(task.receive("delivered"))

        return form(handle)

    with working(client, code(first), **SAGA):
        happens(client, "suspended", task := client.queue.push("work").task)
    client.queue.signal(task, "delivered")
    if second < first:
        with working(client, code(second), **SAGA):
            happens(client, "failed", task)
    with working(client, code(max(first, second)), **SAGA):
        assert (ended(client, task).state, charged) == ("done", [first])


def test_a_task_that_has_failed_in_the_old_step_keeps_the_old_version(client: Client) -> None:
    with working(client, lambda task: task.step("charge", fail), **SAGA):
        ended(client, task := client.queue.push("work", attempts_max=1).task)
    client.queue.retry(task)
    with working(client, lambda task: task.version("charge"), **SAGA):
        assert ended(client, task).result == 0


@pytest.mark.parametrize("begins_new", [False, True])
def test_a_step_that_was_interrupted_at_a_version_is_not_replaced_silently(client: Client, begins_new: bool) -> None:
    codes, charged = iter([begins_new, not begins_new, True]), list[int]()

    def handle(task: Task) -> None:
        def charge(version: int) -> None:
            charged.append(version)
            if len(charged) == 1:  # The step gets no record, as if its worker had died.
                task._client.queue.fail(task.id, task.fence)

        version = task.version("charge") if next(codes) else 0
        task.step(f"charge {version}", charge, version)

    with working(client, handle, **SAGA):
        assert ended(client, task := client.queue.push("work", backoff_ms=0).task).state == "done"
    assert charged == [begins_new, 1]
    assert ("older code had begun" in " ".join(client.queue.why(task).because)) != begins_new


def test_after_a_restore_only_the_same_task_has_the_same_key(tmp_path: Path) -> None:
    keys = []
    for name in ("lost", "restored"):
        if keys:
            subprocess.run([SYNOD, "restore", tmp_path / "copy", "--data", tmp_path / name], check=True)
        node = Node(tmp_path / name)
        try:
            client = Client(data=node.data)
            old = client.queue.push("work", unique="old").task
            if not keys:
                subprocess.run([SYNOD, "backup", tmp_path / "copy", "--data", node.data], check=True)
            new = client.queue.push("work").task
            with working(client, lambda task: task.step("charge", lambda: task.step_key)):
                keys.append((ended(client, old).result, ended(client, new).result, new))
            if name == "restored":
                with pytest.raises(synod.NotFoundError, match="restored from an older backup"):
                    client.queue.signal(keys[0][2] + 1_000, "delivered")
        finally:
            node.kill()
    assert [before == after for before, after in zip(*keys, strict=True)] == [True, False, False]


def test_after_a_restore_the_children_of_a_task_have_the_same_keys(tmp_path: Path) -> None:
    def handler(task: Task[Any]) -> list[str]:
        children = [task.spawn("work", task.body - 1) for _ in range(2 if task.body else 0)]
        return [task.step("charge", lambda: task.step_key), *itertools.chain(*task.gather(children))]

    keys: list[Any] = []
    for name in ("lost", "restored"):
        if keys:
            subprocess.run([SYNOD, "restore", tmp_path / "copy", "--data", tmp_path / name], check=True)
        node = Node(tmp_path / name)
        try:
            client = Client(data=node.data)
            top = client.queue.push("work", 2, unique="top").task
            if not keys:
                subprocess.run([SYNOD, "backup", tmp_path / "copy", "--data", node.data], check=True)
            with working(client, handler):
                keys.append(ended(client, top).result)
        finally:
            node.kill()
    assert keys[0] == keys[1]
    assert len(set(keys[0])) == 7

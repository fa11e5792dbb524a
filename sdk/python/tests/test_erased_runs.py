"""Large results of steps, and what a redaction does to the tasks around it."""

import subprocess
from pathlib import Path
from typing import Any

import pytest
from conftest import SYNOD, Node
from workers import stops, working

from synod import Client, Task

REDACT = ("redact", "--yes", "--reason", "asked")


def run(client: Client, *words: Any) -> subprocess.CompletedProcess[str]:
    command = [SYNOD, *map(str, words), "--space", client.space.show().name]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def replays(client: Client, worker: Client, value: Any) -> int:
    """Run a task that stores a value twice, and reads it back."""

    def handle(task: Task) -> Any:
        got = task.step("outer", lambda: task.step("inner", lambda: value))
        assert task.attempt > 1
        return got == value

    task = client.queue.push("work", backoff_ms=0, attempts_max=2).task
    with working(worker, handle):
        assert next(stops(client, task)).result is True
    return task


def test_a_confined_worker_has_large_results(client: Client, tmp_path: Path) -> None:
    client.kv.put("any", 1)
    run(client, "agent", "token", "cf", "--out", tmp_path / "token").check_returncode()
    client.space.grant("cf", "agent", prefixes=["queue:work"])
    worker = Client(token=(tmp_path / "token").read_text().strip(), space=client.space.show().name)
    replays(client, worker, "x" * 1_200_000)


@pytest.mark.parametrize("word", ["private é", b"private \xff"], ids=["text", "bytes"])
def test_a_large_result_is_erased_whole_and_for_one_task(client: Client, node: Node, word: Any) -> None:
    run(client, *REDACT, "--task", replays(client, client, word * 130_000)).check_returncode()
    assert subprocess.call(["grep", "-rqs", "private ", node.data / "spaces" / client.space.show().name]) != 0
    replays(client, client, word * 130_000)


def test_a_compensating_task_is_not_erased(client: Client) -> None:
    task = client.queue.push("work", "order", labels=["ada"]).task
    with working(client, lambda task: task.receive("never"), cancel_grace=600):
        next(iter(client.events(after="0", event="queue.suspended")))
    assert "could not compensate" in run(client, *REDACT, "--label", "ada").stderr
    assert f"still compensating: {task}" in run(client, "queue", "cancel", "--label", "ada").stdout
    assert "still compensate" in run(client, *REDACT, "--label", "ada").stderr
    assert client.queue.show(task).body == "order"
    client.queue.cancel([task], force=True)
    run(client, *REDACT, "--label", "ada").check_returncode()


def test_a_purge_names_what_goes_on(client: Client) -> None:
    client.queue.push_all("work", [{}, {}, {}])
    _, asking = (client.queue.claim("work").tasks[0] for _ in range(2))
    client.queue.park(asking.task, asking.fence, "Go on?")
    notes = run(client, "queue", "purge", "work").stderr
    assert ("not purged: 1 leased" in notes, "not purged: 1 parked" in notes) == (True, True)
    run(client, *notes.rpartition("synod ")[2].split()).check_returncode()
    assert client.queue.show(asking.task).state == "cancelled"

"""Measures how a task with many steps resumes, and the memory of sleeping tasks. `SYNOD` names the program."""

import statistics
import time
from pathlib import Path
from typing import Any

import synod
import synod.testing

SLEEPERS = 100_000
BATCH = 200


def resume(steps: int) -> float:
    """Return the median time in which a function replays so many steps of 100 bytes, in seconds."""
    times = []

    def long_run(task: synod.Task[Any]) -> None:
        begun = time.monotonic()
        for _ in range(steps):
            task.step("step", lambda: "x" * 100)
        times.append(time.monotonic() - begun)
        for _ in range(5):
            task.sleep("nap", 0.5)

    with synod.testing.Node() as node, node.running(synod.Worker("long", long_run)):
        node.client.queue.call("long")
    return statistics.median(times[1:])


def resident(node: synod.testing.Node) -> int:
    """Return the resident memory of a node, in bytes."""
    assert node._process
    return int(Path(f"/proc/{node._process.pid}/status").read_text().split("VmRSS:")[1].split()[0]) * 1024


def sleeping() -> float:
    """Return how many bytes a node grows by for each task that sleeps."""
    waits = [{"sleep": "nap", "for_ms": 86_400_000}]
    with synod.testing.Node() as node:
        client, before = node.client, resident(node)
        for _ in range(SLEEPERS // BATCH):
            client.queue.push_all("sleepers", [{"body": n} for n in range(BATCH)])
            tasks = client.call("queue", "claim", {"queue": "sleepers", "max": BATCH})["tasks"]
            suspends = [{"queue.suspend": {"task": t["task"], "fence": t["fence"], "waits": waits}} for t in tasks]
            client.call("space", "txn", {"commands": suspends})
        assert client.queue.stats("sleepers").waiting == SLEEPERS
        return (resident(node) - before) / SLEEPERS


if __name__ == "__main__":
    for count in (1_000, 10_000):
        print(f"resuming after {count:,} steps: {resume(count) * 1000:.0f} ms", flush=True)
    print(f"each of {SLEEPERS:,} sleeping tasks: {sleeping():,.0f} bytes")

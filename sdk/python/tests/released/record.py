"""Stores the half-done runs of a release as `VERSION.tar.gz`. Run it once, on the commit of that release:

    SYNOD=target/debug/synod target/assistant/bin/python sdk/python/tests/isolated.py tests/released/record.py

The SDK for TypeScript must be built.
The archive has the data directory `node`, with a space for each program, and `known.json`, with what has happened.
"""

import json
import subprocess
import sys
from pathlib import Path

from conftest import SYNOD, Node
from shop import QUEUES, ROOT, WHOLE, Json, Shop, deadline
from transcripts import calls
from workers import stops

from synod import Client

PROGRAMS = ("pydantic_ai", "openai_agents", "langgraph", "meter", "vercel.js", "meter.js")
RUNS = {
    "ended": ("look pay", "done"),
    "asking": (WHOLE, "parked"),
    "nested": ("pay delegate look", "parked"),
    "dead": (WHOLE, "dead"),
    "killed": (WHOLE, "ready"),
}
"""The tools of each run, and the state in which it is stored."""
TEN_YEARS_MS = 315_360_000_000


@deadline()
def begin(node: Node, program: str) -> Json:
    shop, client = Shop(is_broken=True), Client(data=node.data, space=program)
    client.space.set("task_keep_ms", TEN_YEARS_MS)
    tasks = {}
    for queue in QUEUES:
        for run, (tools, _) in RUNS.items():
            order, terms = f"{queue} {run}", {"budget": 1, "backoff_ms": 0, "attempts_max": 1 if run == "dead" else 2}
            tasks[order] = client.queue.push(queue, f"{order}: {tools}", exclusive=f"{queue}-{run}", **terms).task
    with shop.working(node, program):
        for order, task in tasks.items():
            shop.hanging.acquire() if order.endswith("killed") else next(stops(client, task))
    lost = {tasks[f"{queue} killed"] for queue in QUEUES}
    for event in client.events(after="0", event="queue.expired"):
        if not (lost := lost - {event.data["task"]}):
            break
    assert [client.queue.show(task).state for task in tasks.values()] == [state for _, state in RUNS.values()] * 2
    transcripts = {order: calls(client, task) for order, task in tasks.items()}
    return {"tasks": tasks, "requests": shop.requests, "effects": shop.effects, "transcripts": transcripts}


def test_record(tmp_path: Path) -> None:
    archive = Path(__file__).with_name(f"{subprocess.check_output([SYNOD, '--version'], text=True).split()[1]}.tar.gz")
    assert not archive.exists(), "the runs of a release are never recorded again"
    node = Node(tmp_path / "node")
    try:
        (tmp_path / "known.json").write_text(json.dumps({program: begin(node, program) for program in PROGRAMS}))
    finally:
        node.process.terminate()
        node.process.communicate()
    pack = ["tar", "-c", "--owner=0", "--group=0", "--numeric-owner", "--exclude=spare-*", "--exclude=ballast"]
    packed = subprocess.check_output([*pack, "node", "known.json"], cwd=tmp_path)
    assert not [path for path in (ROOT, sys.prefix, tmp_path) if str(path).encode() in packed]
    archive.write_bytes(subprocess.check_output(["gzip", "-9n"], input=packed))

"""The first minutes of a user: no node, another space, a listener before its space, and tests of one's own."""

import os
import re
import signal
import socket
import subprocess
import sys
from pathlib import Path

import pytest
from conftest import SYNOD

import synod
from synod import Client
from synod.testing import VARIABLES, Node

WORKER = """
import sys, synod
@synod.worker("review")
def review(task): return "looks good"
synod.run(start_node="--start" in sys.argv)
"""


def environment(**more: str) -> dict[str, str]:
    own = {name: value for name, value in os.environ.items() if name not in VARIABLES}
    return {**own, "PYTHONPATH": str(Path(synod.__file__).parents[1]), **more}


def test_a_worker_without_a_node_says_how_to_start_one_and_can_start_it(tmp_path: Path) -> None:
    env = environment(SYNOD_DATA=str(tmp_path / "data"))
    with subprocess.Popen([sys.executable, "-c", WORKER], env=env, stderr=subprocess.PIPE, text=True) as waiting:
        advice = next(iter(waiting.stderr or ()))
        waiting.kill()
    assert "synod serve" in advice
    assert "start_node=True" in advice
    worker = subprocess.Popen([sys.executable, "-c", WORKER, "--start"], env=env, stderr=subprocess.PIPE, text=True)
    assert worker.stderr
    try:
        assert "stop it with: synod stop" in worker.stderr.readline()
        assert Client(data=tmp_path / "data").queue.call("review", wait_ms=30_000) == "looks good"
        worker.send_signal(signal.SIGTERM)
        assert worker.wait(30) == 0
        assert Client(data=tmp_path / "data").queue.stats("review").done == 1, "the node outlives the worker"
    finally:
        worker.kill()
        subprocess.run([SYNOD, "stop"], env=env, check=True, capture_output=True, timeout=60)


def test_a_worker_has_a_stable_name_and_says_where_tasks_wait(synod_node: Node) -> None:
    synod_node.client.in_space("shop").queue.push("review")
    name = re.sub(r"[^\w./-]+", "-", f"review-{socket.gethostname()}")
    for _ in range(2):
        with subprocess.Popen([sys.executable, "-c", WORKER], stderr=subprocess.PIPE, text=True) as worker:
            assert worker.stderr
            lines = [worker.stderr.readline() for _ in range(2)]
            worker.kill()
        assert lines[0] == f"{name} waits for tasks of queue review in space default\n"
        assert "has 1 ready in space shop" in lines[1]
        assert "SYNOD_SPACE=shop" in lines[1]


def test_listeners_may_start_before_their_space(client: Client) -> None:
    events, orders = client.events(event="kv.put"), client.journal.subscribe("order-17")
    assert client.kv.value("missing", 7) == 7
    client.kv.put("a", None)
    client.journal.append("order-17", [{"type": "Placed", "data": 1}])
    assert (next(events).subject, next(orders).type) == ("a", "Placed")
    assert client.kv.value("a", 7) is None


@pytest.mark.parametrize("key", ["注文-17", "заказ 17", "🧾"])
def test_a_request_key_may_be_in_any_script(client: Client, key: str) -> None:
    assert len({client.with_options(key=key).queue.push("work").task for _ in range(2)}) == 1


USER_TESTS = """
import pytest, synod

@synod.worker("review")
def review(task: synod.Task[str]) -> str:
    return f"looks good: {task.body}"

@pytest.mark.parametrize("round", [1, 2])
def test_private(synod_node, round):
    with synod_node.running(review):
        assert review.call_sync("a.rs") == "looks good: a.rs"
    assert synod.Client().queue.stats("review").pushed == 1

@pytest.mark.synod(chaos=True, seconds=2, seed=1)
def test_safe(synod_node):
    with synod_node.running(review):
        assert review.call_sync("a.rs") == "looks good: a.rs"

@pytest.mark.synod(chaos="brutal", seconds=20, seed=1, shrink=0)
def test_without_retries(synod_node):
    for _ in range(100):
        synod_node.client.with_options(patience=0).kv.increment("paid")
"""


def test_a_user_tests_with_a_private_node_and_under_faults(tmp_path: Path) -> None:
    (tmp_path / "test_user.py").write_text(USER_TESTS)
    command = [sys.executable, "-m", "pytest", "-q", "-p", "no:synod", "-p", "synod._pytest"]
    done = subprocess.run(command, cwd=tmp_path, env=environment(), capture_output=True, text=True, timeout=300)
    assert "1 failed, 3 passed" in done.stdout, done.stdout + done.stderr
    assert "FAILED test_user.py::test_without_retries" in done.stdout
    assert "synod chaos found a mistake" in done.stdout

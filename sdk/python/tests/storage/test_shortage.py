"""A node that lacks memory or disk space warns ahead, and costs no task an attempt or a paid call."""

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import pytest
from conftest import SYNOD
from disks import MIB, Site, site, until

import synod
from synod import Refusal, UnavailableError

PYTHON = """
import os, synod
def model(task):
    open(os.environ["GATE"]).read()
    task.emit("text")
    return "x" * 9000
def work(task):
    if not task.body:
        task.step("model", model, task)
        task.gather([task.spawn("work", "child")])
synod.Worker("work", work).run()
"""
TYPESCRIPT = """
import { readFile } from "node:fs/promises";
import { Synod } from "synod";
await new Synod().queue.work("work", async (task) => {
  if (task.body) return;
  await task.step("model", async () => (await readFile(process.env.GATE), task.emit("text"), "x".repeat(9000)));
  await task.gather([await task.spawn("work", "child")]);
});
"""
SHELL = f"""{SYNOD} step model -- sh -c 'cat $GATE; seq 3000' && {SYNOD} step child --spawn idle --body x"""
WORKERS = {
    "python": [sys.executable, "-c", PYTHON],
    "typescript": ["node", "--input-type=module", "--eval", TYPESCRIPT],
    "shell": [SYNOD, "work", "work", "--", "sh", "-c", SHELL],
}


@contextmanager
def working(node: Site, language: str, gate: object) -> Iterator[None]:
    env = {**os.environ, "SYNOD_DATA": str(node.data), "SYNOD_SPACE": "default", "GATE": str(gate)}
    worker = subprocess.Popen(WORKERS[language], env=env, cwd=Path(__file__).parents[3] / "typescript")
    try:
        yield
    finally:
        worker.kill()
        worker.wait()


def push_until_refused(node: Site, **terms: Any) -> None:
    with suppress(Refusal, UnavailableError):
        for n in range(999):
            node.do("queue.push", queue="heavy", body="x" * 200_000, **terms, **{"step": f"s{n}"} if terms else {})
        pytest.fail("the node takes everything")


@pytest.mark.parametrize("of", ["memory", "disk"])
@pytest.mark.parametrize("language", WORKERS)
def test_running_work_goes_on_or_waits(tmp_path: Path, language: str, of: str) -> None:
    # A second call of the model would wait at the gate without end.
    os.mkfifo(gate := tmp_path / "gate")
    with site(tmp_path, "--memory", "100MiB", disk_mib=100) as node, working(node, language, gate):
        task, other = (node.do("queue.push", queue=queue)["task"] for queue in ("work", "other"))
        fence = node.claim("other")["fence"]
        until(lambda: node.do("queue.show", task=task)["state"] == "leased")
        with gate.open("w"):
            if of == "disk":
                node.fill(MIB)
            push_until_refused(node, parent=other, fence=fence)
        until(lambda: node.number("full_total" if of == "disk" else "exhausted_total") > 2)
        if of == "disk":
            node.fill().unlink()
        else:
            assert node.do("queue.show", task=task)["steps"] == 1
            node.do("queue.cancel", tasks=[other])
        assert node.do("queue.await", task=task, wait_ms=60_000)["state"] == "done"
        assert node.do("queue.show", task=task)["history"] == []


def test_a_backlog_leaves_memory_for_workers_and_children(tmp_path: Path) -> None:
    with site(tmp_path, "--memory", "100MiB") as node:
        task = node.do("queue.push", queue="work")["task"]
        push_until_refused(node)
        node.do("queue.expose", queue="work", description="It works.")
        with working(node, "python", os.devnull):
            assert node.do("queue.await", task=task, wait_ms=60_000)["state"] == "done"


@pytest.mark.parametrize("language", WORKERS)
def test_no_worker_gets_a_task_without_its_erased_body(tmp_path: Path, language: str) -> None:
    with site(tmp_path) as node:
        node.redact("--task", task := node.do("queue.push", queue="work", body="secret")["task"])
        with working(node, language, os.devnull):
            assert "body was redacted" in node.do("queue.await", task=task, wait_ms=60_000)["reason"]
        assert not node.do("queue.steps", task=task)["steps"]


def test_status_doctor_and_metrics_warn_while_work_is_still_taken(tmp_path: Path) -> None:
    with site(tmp_path, "--memory", "100MiB", disk_mib=1200) as node:
        assert node.number("warnings") == 0
        until(lambda: node.do("queue.push", queue="heavy", body="x" * 500_000) and node.number("warnings"))
        node.fill(node.number("disk_margin_bytes") + 120 * MIB)
        until(lambda: node.number("warnings") == 2)
        for said in node.cli("status"), node.cli("doctor"):
            assert ("memory: the node needs" in said, "new work is refused below" in said) == (True, True)


def test_a_caller_cannot_fill_the_disk_with_requests_that_are_refused(tmp_path: Path) -> None:
    with site(tmp_path, disk_mib=200) as own:
        own.do("queue.expose", queue="work", description="Works")
        tokens = [own.cli("a2a", "token", name, "--space", "default").split()[0] for name in ("ann", "ben")]
        ann, ben = (synod.Client(own.client.url, token=token, space="default") for token in tokens)
        large, codes = os.urandom(900_000), []
        while len(codes) < 300 and "exhausted" not in codes:
            with pytest.raises(synod.Refusal) as refused:
                ann.queue.push("nothing", large)
            codes.append(refused.value.code)
        assert (codes[0], codes[-1], "disk" in str(refused.value)) == ("not_found", "exhausted", False)
        assert [it.queue.push("work", large).state for it in (ben, own.client)] == ["ready"] * 2

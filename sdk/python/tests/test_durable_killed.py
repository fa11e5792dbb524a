"""Runs each example of docs/guide/frameworks.md in a process, and kills it in a call of its model and of its tool."""

import os
import subprocess
import sys
from pathlib import Path
from threading import Timer

import durable_worker
import pytest
from test_releases import RELEASE, ROOT, git
from workers import stops

from synod import Client

LIVES = [["model 1", "look a", "model 2"], ["model 2", "look b"], ["look b", "model 3"]]
"""The calls of each process. All but the last process are killed in their last call."""
PASSED_ON = ("SYNOD_DATA", "OPENAI_AGENTS_DISABLE_TRACING", "LANGSMITH_TRACING", "OTEL_SDK_DISABLED")


@pytest.mark.sample(1)
@pytest.mark.parametrize("heading", [heading for heading, _ in durable_worker.examples()])
def test_a_killed_agent_repeats_only_the_running_call(client: Client, tmp_path: Path, heading: str) -> None:
    env = {name: os.environ[name] for name in PASSED_ON if name in os.environ}
    env.update(HOME=str(tmp_path), SYNOD_SPACE=client.space_name, SYNOD_AGENT="writer")
    command = [sys.executable, durable_worker.__file__, heading]
    task = client.queue.push("write", "look up a and b", backoff_ms=0).task
    claims = client.events(after="0", event="queue.claimed")
    old = git("archive", RELEASE, "sdk/python/src")
    subprocess.run(["tar", "-xC", tmp_path], input=old, check=True)
    for calls in LIVES:
        # The SDK of the last release leaves the run half done.
        env["PYTHONPATH"] = str((tmp_path if calls is LIVES[0] else ROOT) / "sdk/python/src")
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=env) as worker:
            late = Timer(60, worker.kill)
            late.start()
            try:
                for call in calls:
                    assert worker.stdout.readline() == f"{call}\n"
                    if call != calls[-1] or calls is LIVES[-1]:
                        print(file=worker.stdin, flush=True)
                if calls is LIVES[-1]:
                    done = next(stops(client, task))
            finally:
                late.cancel()
                worker.kill()
        if calls is LIVES[0]:
            # Instead of waiting for the end of the lease.
            client.as_agent("writer").queue.fail(task, next(claims).data["fence"], reason="killed")
    assert (done.result, done.usage.tokens) == ("AB", 30)

"""Runs the programs of the README and the reference, in order."""

import ast
import asyncio
import inspect
import json
import os
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from threading import Event, Thread
from typing import Any

import pytest
from conftest import SYNOD
from graphs import PASSWORD, Database

import synod.testing
from synod import Client

ROOT = Path(__file__).parents[3]
README = Path(__file__).parents[1] / "README.md"
PAGES = README.read_text() + (ROOT / "docs/reference/interfaces/python.md").read_text()
FIRST, *BLOCKS = re.findall(r"^```python\n(.*?)^```", PAGES, re.MULTILINE | re.DOTALL)


class Once(ast.NodeTransformer):
    """Ends loops over streams, which have no end, after their first round."""

    def generic_visit(self, node: Any) -> Any:
        if isinstance(node, (ast.For, ast.AsyncFor)) and re.search("subscribe|events|follow", ast.unparse(node.iter)):
            node.body.append(ast.Break())
        return super().generic_visit(node)


def run(text: str, names: dict[str, Any]) -> None:
    """Run a program, which may use `await` as in a notebook."""
    tree = ast.fix_missing_locations(Once().visit(ast.parse(text)))
    done = eval(compile(tree, README, "exec", ast.PyCF_ALLOW_TOP_LEVEL_AWAIT), names)
    if inspect.iscoroutine(done):
        asyncio.run(done)


def test_the_programs_of_the_readme(client: Client, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("SYNOD_SPACE", client.space_name)
    ended = Event()

    def others() -> None:
        """Write what the programs wait for."""
        while not ended.is_set():
            client.topic.publish("orders.eu", 17)
            client.queue.push("review")
            with suppress(synod.NotFoundError):  # Until a program has written it.
                notes = client.text.copy("notes.md")
                notes.replace(0, 0, "\n")
                client.text.sync(notes)

    worker = subprocess.Popen([sys.executable, "-c", FIRST], env=os.environ)
    database, writer = Database(tmp_path), Thread(target=others)
    names: dict[str, Any] = {"synod": synod, "password": PASSWORD}
    try:
        database.start()
        database.driver().close()  # It is ready.
        writer.start()
        for block in BLOCKS:
            block = block.replace("bolt://127.0.0.1:7687", database.env["NEO4J_URI"]).replace('"neo4j", p', '"root", p')
            names["client"] = client  # One program has another one with this name.
            run(block, names)
        assert names["ended"].result == "looks good: src/main.rs"
        with synod.testing.Node() as private:
            names["test_count"](private)
            with private.running(names["research"], synod.Worker("review", lambda task: task.body)):
                assert private.client.queue.call("research", "a.rs b.rs") == ["a.rs", "b.rs"]
            with private.running(*(names[name] for name in ("double", "bill", "translate", "nightly"))):
                assert private.client.mail.call("wren", 21) == 42
                assert private.client.auction.call("texts", "guten Tag", bids_max=1) == "GUTEN TAG"
                assert next(private.client.events(after="0", event="kv.put")).subject == "report"
    finally:
        ended.set()
        database.kill()
        worker.send_signal(signal.SIGTERM)
    writer.join()
    assert worker.wait(20) == 0


def test_the_agent_of_the_main_readme_runs_as_printed(tmp_path: Path) -> None:
    section = (ROOT / "README.md").read_text().split("## A durable agent")[1].split("\n## ")[0]
    program, rest = section.split("```python\n")[1].split("```")
    serve, start, push, answer = re.findall(r"(?m)(?:^    .*\n)+", rest)
    clone, calls, nodes = tmp_path / "clone", tmp_path / "calls", []
    subprocess.run(["git", "init", "--quiet", clone], check=True)
    (clone / "sdk").symlink_to(ROOT / "sdk")
    (clone / "agent.py").write_text(
        program.replace('on {prompt}"', 'on {prompt}" + " word" * 900 * (" and " in prompt)')
    )
    path = f"{Path(SYNOD).parent}:{Path(sys.executable).parent}:{os.defpath}"
    terminal: dict[str, Any] = {"shell": True, "cwd": clone, "env": {"HOME": str(tmp_path), "PATH": path}, "text": True}

    def typed(lines: str) -> Any:
        return subprocess.check_output(f"set -e\n{push.splitlines()[0]}\n{lines}", timeout=90, **terminal)

    @contextmanager
    def agent() -> Iterator[Any]:
        nodes.append(subprocess.Popen(serve, stdout=subprocess.PIPE, **terminal))
        assert any("ready at" in line for line in nodes[-1].stdout)
        with subprocess.Popen(f"exec env {start.strip()} >> {calls}", stderr=subprocess.PIPE, **terminal) as process:
            try:
                yield process
            finally:
                process.kill()

    try:
        with agent() as first:
            assert any("waits for tasks" in line for line in first.stderr)
            task = typed(push).split()[1]
            next(Client(data=tmp_path / ".local/state/synod", space="default").events(after="0", event="queue.parked"))
            assert "Publish the draft?" in typed(push.splitlines()[-1])
        os.kill(json.loads((tmp_path / ".local/state/synod/node.json").read_text())["pid"], signal.SIGKILL)
        nodes[0].communicate()
        with agent() as second:
            assert any("waits for tasks" in line for line in second.stderr)
            assert "notes on food of herons and notes on nests" in typed(answer.replace("TASK", task))
    finally:
        typed("synod stop")
    assert len(calls.read_text().splitlines()) == 3

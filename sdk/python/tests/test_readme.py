"""Runs the programs of the README and the reference, in order."""

import ast
import asyncio
import inspect
import os
import re
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path
from threading import Event, Thread
from typing import Any

import pytest
from graphs import PASSWORD, Database

import synod.testing
from synod import Client

README = Path(__file__).parents[1] / "README.md"
PAGES = README.read_text() + (README.parents[2] / "docs/reference/interfaces/python.md").read_text()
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


def test_the_agent_of_the_main_readme_makes_seven_calls() -> None:
    blocks = re.findall(r"^```python\n(.*?)^```", (README.parents[2] / "README.md").read_text(), re.M | re.S)
    calls: list[str] = []

    def model(answer: Any) -> Any:
        return lambda *_: calls.append("call") or answer

    names = {"synod": synod, "make_plan": model(list("abcde")), "write": model("a draft")}
    run(next(block for block in blocks if "task.step" in block), names)
    search = synod.Worker("search", model("found"))
    with synod.testing.Node() as node, node.running(names["research"], search):
        task = node.client.queue.push("research", "herons").task
        next(node.client.events(after="0", event="queue.parked"))
        node.client.queue.answer(task, "yes")
        assert node.client.queue.await_(task, wait_ms=20_000).result == "a draft"
    assert len(calls) == 7

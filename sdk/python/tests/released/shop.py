"""The model and the services of `clerks.py`, which count their calls; and the worker of a program.

For the prompt `ORDER: TOOL TOOL…`, the model calls these tools in turn, and then quotes their results.
"""

import os
import re
import signal
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from conftest import Node

ROOT = Path(__file__).parents[4]
sys.path.insert(0, str(ROOT / "examples/assistant"))

from provider import Completions, Json, Provider, Reply  # noqa: E402

QUEUES = ("plain", "strict")
WHOLE = "look reserve pay refund"
"""`reserve` fails, `pay` and `refund` read their keys, and `refund` needs an approval."""


@contextmanager
def deadline() -> Iterator[None]:
    """Fail after two minutes, because a wait for events has no limit."""
    signal.signal(signal.SIGALRM, lambda *_: pytest.fail("the runs are stuck"))
    signal.alarm(120)
    try:
        yield
    finally:
        signal.alarm(0)


def script(order: str, tools: list[str], results: list[str]) -> Reply:
    if len(results) == len(tools):
        return "".join(re.findall(r"\[[\w ]+\]", "".join(results)))
    tool = tools[len(results)]
    return [(tool, {"order": f"{order}/helper: {WHOLE}" if tool == "delegate" else order})]


def essence(message: Json) -> list[object]:
    """What a message says, however a client spells it."""
    calls = [[call["id"], call["function"]["name"]] for call in message.get("tool_calls") or ()]
    return [message["role"], message.get("content") or "", calls, message.get("tool_call_id")]


class Counter(Completions):
    pause = 0.0
    server: "Shop"

    def answer(self, request: Json) -> None:
        if self.path.endswith("/effect"):
            self.server.effects.append(request)
            reply = self.server.serve_effect(request)
            self.send_response(200)
            self.end_headers()
            self.wfile.write(reply)
            return
        messages = request["messages"]
        turn = messages[max(n for n, one in enumerate(messages) if one["role"] == "user") :]
        order, tools = turn[0]["content"].split(": ")
        results = [one["content"] for one in turn if one["role"] == "tool"]
        self.server.requests.append({"order": order, "round": len(results), "messages": [*map(essence, messages)]})
        self.wfile.writelines(self.body(request, script(order, tools.split(), results)))


class Shop(Provider):
    """With `is_broken`, the payment of an order `dead` fails, and that of an order `killed` hangs."""

    def __init__(self, *, is_broken: bool = False) -> None:
        self.is_broken, self.hanging, self.closed = is_broken, threading.Semaphore(0), threading.Event()
        self.requests: list[Json] = []
        self.effects: list[Json] = []
        super().__init__(Counter)

    def serve_effect(self, effect: Json) -> bytes:
        trouble = self.is_broken and effect["tool"] == "pay" and effect["order"].split()[1]
        if trouble == "killed":
            self.hanging.release()
            self.closed.wait()
        return b"down" if trouble == "dead" else b"ok"

    @contextmanager
    def working(self, node: Node, program: str) -> Iterator[None]:
        """Run a program in the space of its name, and kill it after the block."""
        env = {"SYNOD_DATA": str(node.data), "SYNOD_SPACE": program, "SYNOD_AGENT": "clerk"}
        env.update(OPENAI_BASE_URL=self.url, OPENAI_API_KEY="scripted")
        command = [sys.executable, Path(__file__).with_name("clerks.py")]
        if program.endswith(".js"):
            command = ["node", ROOT / "sdk/typescript/test/support/clerks.js"]
        with subprocess.Popen([*command, program], env={**os.environ, **env}) as worker:
            try:
                yield
            finally:
                worker.kill()
                worker.wait()
                self.closed.set()
                self.shutdown()

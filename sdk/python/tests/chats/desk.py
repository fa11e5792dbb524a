"""A provider that plays a supervisor with two levels of sub-agents, and counts; and the processes of its workers.

    "c1.t2" ─▶ delegate "c1.t2/a" and "c1.t2/b" ─▶ delegate "c1.t2/a/x" ─▶ look, then refund after an approval

A message that begins with a word of `TOOLS` only calls that tool. The API key of a worker is its process id.
"""

import json
import os
import signal
import subprocess
import sys
import threading
import time
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

ROOT = Path(__file__).parents[4]
sys.path.insert(0, str(ROOT / "examples/assistant"))

from provider import Completions, Json, Provider, Reply  # noqa: E402

TOOLS = ("look", "refund", "errand")


@dataclass
class Request:
    text: str
    stage: int
    """How many replies the model has given to that text."""
    process: int
    earlier: list[str]
    """The earlier messages of the user."""
    fault: Any
    at: float
    body: Json
    sent: list[bytes] = field(default_factory=list)
    """The pieces of its answer."""


def script(text: str, stage: int, results: list[str]) -> Reply:
    depth, word = text.count("/"), text.rpartition("/")[2].split()[0]
    if word in TOOLS:
        rounds = [[(word, {"input": text})]]
    elif word == "clash":
        rounds = [[("look", {"input": f"{text}/{end}"}) for end in ("slow", "fatal")]]
    elif word == "pass":
        rounds = [[("delegate", {"input": f"{text}/{text.split()[1]}"})]]
    elif depth < 2:
        rounds = [[("delegate", {"input": f"{text}/{end}"}) for end in ("ab", "x")[depth]]]
    else:
        rounds = [[(tool, {"input": text})] for tool in ("look", "refund")]
    short = ["denied" if "denied this" in one or "rejected" in one else one[-300:] for one in results]
    return rounds[stage] if stage < len(rounds) else f"[{text}: {' '.join(sorted(short))}]"


class Counting(Completions):
    pause = 0.0
    server: "Desk"

    def answer(self, request: Json) -> None:
        desk, self.pause = self.server, self.server.pause
        desk.before()
        if self.path.endswith("/effect"):
            desk.effects.append(request)
            return self.refuse(200)
        messages = request["messages"]
        *earlier, at = [n for n, one in enumerate(messages) if one["role"] == "user"]
        text, stage = messages[at]["content"], sum(one["role"] == "assistant" for one in messages[at:])
        calls = {call["id"] for one in messages for call in one.get("tool_calls") or ()}
        is_whole = calls <= {one.get("tool_call_id") for one in messages} and messages[0]["role"] == "system"
        planned = desk.faults[text, stage]
        fault = 400 if text.startswith("bad") or not is_whole else 503 if desk.is_down else planned and planned.pop(0)
        process, said = int(self.headers["authorization"].split()[1]), [messages[n]["content"] for n in earlier]
        with desk.changed:
            desk.requests.append(own := Request(text, stage, process, said, fault or None, time.monotonic(), request))
            desk.changed.notify_all()
        if isinstance(fault, int):
            return self.refuse(fault)
        results = [one["content"] for one in messages[at:] if one["role"] == "tool"]
        body = self.body(request, [("unknown", {})] if fault == "unknown tool" else script(text, stage, results))
        for piece in [next(body)] if fault in ("cut", "stall", "error") else body:
            own.sent.append(piece)
            self.wfile.write(piece)
        if fault == "error":
            self.wfile.write(b'data: {"error": {"message": "scripted", "type": "server_error"}}\n\n')
        if fault == "stall":
            self.rfile.read(1)

    def refuse(self, status: int) -> None:
        self.send_response(status)
        self.send_header("content-type", "application/json")
        if status == 429:
            self.send_header("retry-after", "300")
        self.end_headers()
        self.wfile.write(
            json.dumps({"error": {"message": "prompt is too long" if status == 413 else "scripted"}}).encode()
        )


class Desk(Provider):
    """The provider with the workers of one adapter."""

    def __init__(self, adapter: str, log: Path) -> None:
        super().__init__(Counting)
        self.adapter, self.changed, self.log = adapter, threading.Condition(), log
        self.reset("")
        with log.open("w") as errors:
            self._parent = subprocess.Popen(
                [sys.executable, Path(__file__).with_name("staff.py"), adapter],
                env={**os.environ, "OPENAI_BASE_URL": self.url},
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True,
            )  # fmt: skip

    def reset(self, space: str) -> None:
        self.space, self.pause, self.is_down = space, 0.0, False
        self.requests: list[Request] = []
        self.effects: list[Json] = []
        self.faults: defaultdict[tuple[str, int], list[Any]] = defaultdict(list)
        """What the next requests for a text and a stage get in place of their replies."""
        self.before: Callable[[], object] = int
        """Called for each request and each effect."""
        self.workers: list[int] = []
        self.killed: dict[int, float] = {}

    def start(self, *, prompts: bool = True) -> None:
        print(
            json.dumps({"SYNOD_SPACE": self.space, **({"PROMPTS": "1"} if prompts else {})}),
            file=self._parent.stdin,
            flush=True,
        )
        self.workers.append(int(self._parent.stdout.readline()))

    def kill(self, process: int) -> None:
        self.workers.remove(process)
        os.kill(process, signal.SIGKILL)
        self.killed[process] = time.monotonic()

    def await_requests(self, count: int) -> Request:
        with self.changed:
            assert self.changed.wait_for(lambda: len(self.requests) >= count, 120)
            return self.requests[count - 1]

    def await_progress(self, count: int) -> Request:
        """Wait for this many requests that repeat no earlier one."""
        known = {(one.text, one.stage) for one in self.requests}
        goal, seen = len(known) + count, len(self.requests)
        while len(known) < goal:
            last = self.await_requests(seen := seen + 1)
            known.add((last.text, last.stage))
        return last

    def end(self) -> None:
        self._parent.communicate()
        self.shutdown()

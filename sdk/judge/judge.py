"""Runs generated programs in one SDK against a real node, with kills and deployments, and judges them.

    PYTHONPATH=sdk/python/src python3 sdk/judge/judge.py async --programs 10000

A seed fixes a program, but not which of its steps fail or when its worker dies.
"""

from __future__ import annotations

import argparse
import heapq
import json
import os
import random
import re
import subprocess
import sys
import tempfile
import threading
import time
from collections import defaultdict
from contextlib import suppress
from pathlib import Path

from oracle import Line, faults
from programs import program, signals

import synod

HERE = Path(__file__).parent
SYNOD = Path(os.environ.get("SYNOD", HERE.parents[1] / "target/debug/synod"))
INTERPRETERS: dict[str, tuple[list[str | Path], list[str]]] = {
    "async": ([sys.executable, HERE / "interpreter.py", "async"], []),
    "def": ([sys.executable, HERE / "interpreter.py", "def"], ["first", "race"]),
    "typescript": (["node", HERE / "interpreter.mjs"], []),
    "rust": ([SYNOD.parent / "examples/interpreter"], ["hold"]),
}
"""The command of each, and the ops that it lacks."""
REPORTS = ("has not received", "before it was withdrawn")
"""The words with which `why` counts the signals that a program may not have had."""
OPEN_MAX = 48
LINES_TO_LIVE = 800
"""About how many lines a worker reports before it is killed or replaced."""
STALL = 60.0
"""Programs count as stuck when none has ended for this many seconds."""


class World:
    """Pushes programs, sends their signals, answers their questions, and ends their workers."""

    def __init__(self, folder: Path, command: list[str | Path]) -> None:
        self.client, self.report = synod.Client(data=folder / "node"), folder / "report"
        self.report.touch()
        self._command, self._folder = command, folder
        self.seeds: dict[int, int] = {}
        self.ended: set[int] = set()
        self.killed: set[int] = set()
        self.accepted: defaultdict[int, set[str]] = defaultdict(set)
        self._signals: list[tuple[float, int, str]] = []
        self.client.space.set("rest_ms", 0)
        threading.Thread(target=self._listen, daemon=True).start()
        self._start()

    def _start(self) -> None:
        env = {**os.environ, "SYNOD_DATA": str(self._folder / "node"), "REPORT": str(self.report)}
        with (self._folder / "log").open("a") as log:
            self.worker = subprocess.Popen(self._command, env=env, stderr=log)
        self._last_byte = self.report.stat().st_size + random.uniform(0.3, 1.7) * LINES_TO_LIVE * 40

    def _listen(self) -> None:
        fences, queue = {}, self.client.queue
        kinds = ",".join(f"queue.{kind}" for kind in ("claimed", "expired", "parked", "finished", "failed"))
        for event in self.client.events(after="0", event=kinds):
            task = event.data["task"]
            if "fence" in event.data:
                fences[task] = event.data["fence"]
            elif "why" in event.data:
                self.killed.add(fences[task])
            elif "question" in event.data:
                shown = queue.show(task)
                with suppress(synod.ConflictError):
                    if shown.question:
                        named = {"question_id": number} if (number := getattr(shown, "question_id", None)) else {}
                        queue.answer(task, f"{shown.question} {random.random()}", **named)
            elif event.data.get("state", "dead") == "dead":
                self.ended.add(task)

    def _push(self, seed: int, without: frozenset[str]) -> int:
        op, queue = program(seed, without), ("strict", "plain")[seed % 2]
        task = self.client.queue.push(queue, op, attempts_max=1_000, backoff_ms=0).task
        self.seeds[task] = seed
        for name in signals(op):
            heapq.heappush(self._signals, (time.monotonic() + random.choice([0, 0.2, 2]) * random.random(), task, name))
        return task

    def run(self, seeds: list[int], without: frozenset[str]) -> None:
        """Return when all programs have ended, or are stuck."""
        unfinished, moved = set[int](), time.monotonic()
        while (seeds or unfinished) and time.monotonic() < moved + STALL:
            if done := {task for task in unfinished if task in self.ended}:
                unfinished, moved = unfinished - done, time.monotonic()
            while seeds and len(unfinished) < OPEN_MAX:
                unfinished.add(self._push(seeds.pop(), without))
                if seeds and not len(seeds) % 1_000:
                    print(f"{len(seeds)} programs left", file=sys.stderr)
            while self._signals and self._signals[0][0] < time.monotonic():
                _, task, name = heapq.heappop(self._signals)
                with suppress(synod.ConflictError):
                    self.client.queue.signal(task, name, body := f"{name} {random.random()}")
                    self.accepted[task].add(body)
            if self.worker.poll() is not None:
                sys.exit(f"the interpreter has ended:\n{(self._folder / 'log').read_text()[-3_000:]}")
            if self.report.stat().st_size > self._last_byte:
                random.choice([self.worker.kill, self.worker.kill, self.worker.terminate])()
                self.worker.wait()
                self._start()
            time.sleep(0.01)

    def verdicts(self) -> dict[int, list[str]]:
        """Return the faults of each wrong task."""
        lines: dict[int, list[Line]] = {task: [] for task in self.seeds}
        for text in self.report.read_text().splitlines():
            line = Line(*json.loads(text))
            lines.setdefault(line.task, []).append(line)
        wrong = {}
        for task, own in lines.items():
            why = self.client.queue.why(task)
            said = "; ".join(why.because)
            unread, dropped = (sum(map(int, re.findall(rf"{words}: (\d+)", said))) for words in REPORTS)
            found = list(faults(own, self.killed, self.accepted[task], unread, dropped))
            if (task in self.seeds and why.state != "done") or ("warning" in said and why.state == "done"):
                found.append(f"it is {why.state}: {said}")
            if found:
                wrong[task] = found
        return wrong


def main() -> None:
    """Print the wrong programs, and then their number."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sdk", choices=INTERPRETERS)
    parser.add_argument("--programs", type=int, default=100)
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--without", nargs="*", default=[], help="ops to leave out")
    parser.add_argument("--keep", type=Path, help="a new folder that keeps the data, the report and the log")
    args = parser.parse_args()
    command, lacks = INTERPRETERS[args.sdk]
    with tempfile.TemporaryDirectory() as temporary:
        folder = args.keep or Path(temporary)
        serve = [SYNOD, "serve", "--http", "127.0.0.1:0", "--data", folder / "node"]
        node, world = subprocess.Popen(serve, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True), None
        try:
            next(line for line in node.stdout or () if line.startswith("ready at"))
            world = World(folder, command)
            world.run(list(range(args.first, args.first + args.programs)), frozenset([*lacks, *args.without]))
            wrong = world.verdicts()
        finally:
            for process in (world.worker, node) if world else (node,):
                process.kill()
                process.wait()
    for task, found in list(wrong.items())[:20]:
        print(f"task {task}, seed {world.seeds.get(task, 'of its parent')}: {found[0].splitlines()[0]}")
    print(f"{len(wrong)} wrong of {len(world.seeds)} programs; {len(world.killed)} runs were killed")
    sys.exit(bool(wrong))


if __name__ == "__main__":
    main()

"""The world of the generated programs: their pushes, signals, answers and retries, and the ends of workers."""

from __future__ import annotations

import heapq
import json
import os
import random
import re
import subprocess
import sys
import threading
import time
from collections import defaultdict, deque
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

import oracle
import outcomes
from oracle import Line
from programs import Op, program, signals
from stories import ops, renamed, story

import synod

REPORTS = ("has not received", "before it was withdrawn")
"""The words with which `why` counts the signals that a program may not have had."""
LATE = "became done before a call could raise"
"""The warning of a child that has lost a race during its last step."""
DEPARTURE = "(rule 6)"
"""An operator who overrules that stop says that the record is right, which this one does not know."""
OPEN_MAX = 48
LINES_TO_LIVE = 800
"""About how many lines a worker reports before it is killed or replaced."""
STALL = 60.0
"""Programs count as stuck when none has ended for this many seconds."""


class World:
    """That of one node and one worker."""

    def __init__(self, folder: Path, command: list[str | Path], body_of: Callable[[Op], object]) -> None:
        self.client, self.report = synod.Client(data=folder / "node"), folder / "report"
        self.report.touch()
        self._command, self._folder, self._body_of = command, folder, body_of
        self.seeds: dict[int, int] = {}
        self.stories: dict[int, Op] = {}
        self.twins: dict[int, int] = {}
        self.compared = 0
        self._retries: dict[int, list[str]] = {}
        self._ended: deque[int] = deque()
        self.killed: set[int] = set()
        self._interrupted: set[int] = set()
        self.accepted: defaultdict[int, set[str]] = defaultdict(set)
        self._signals: list[tuple[float, int, str]] = []
        self.client.space.set("rest_ms", 0)
        threading.Thread(target=self._listen, daemon=True).start()
        self._start()

    def _start(self) -> None:
        env = {**os.environ, "SYNOD_DATA": str(self._folder / "node"), "REPORT": str(self.report)}
        env["SYNOD_SPACE"] = self.client.space_name
        with (self._folder / "log").open("a") as log:
            self.worker = subprocess.Popen(self._command, env=env, stdout=log, stderr=log)
        self._last_byte = self.report.stat().st_size + random.uniform(0.3, 1.7) * LINES_TO_LIVE * 40

    def _listen(self) -> None:
        fences, queue = {}, self.client.queue
        kinds = ",".join(
            f"queue.{kind}" for kind in ("claimed", "expired", "parked", "finished", "failed", "cancelled")
        )
        for event in self.client.events(after="0", event=kinds):
            task = event.data["task"]
            if "fence" in event.data:
                fences[task] = event.data["fence"]
            elif "why" in event.data:
                self.killed.add(fences[task])
                self._interrupted.add(task)
            elif "question" in event.data:
                shown = queue.show(task)
                with suppress(synod.ConflictError):
                    if shown.question:
                        named = {"question_id": number} if (number := getattr(shown, "question_id", None)) else {}
                        queue.answer(task, f"{shown.question} {random.random()}", **named)
            elif event.data.get("state", "dead") in ("dead", "cancelled"):
                self._ended.append(task)

    def _push(self, seed: int, without: frozenset[str]) -> list[int]:
        if "stories" in without or (seed % 2 == 0 and "races" not in without):
            op = program(seed, without)
            tasks = [self.client.queue.push("work", op, attempts_max=1_000, backoff_ms=0).task]
            for name in signals(op):
                pause = random.choice([0, 0.2, 2]) * random.random()
                heapq.heappush(self._signals, (time.monotonic() + pause, tasks[0], name))
        else:
            pair = (op := story(seed, without)), renamed(op)
            tasks = [self.client.queue.push("work", self._body_of(one), backoff_ms=0).task for one in pair]
            self.stories.update(zip(tasks, pair, strict=True))
            self._retries.update({task: list(op["operator"]) for task in tasks})
            self.twins[tasks[0]] = tasks[1]
        self.seeds.update(dict.fromkeys(tasks, seed))
        return tasks

    def _say(self, task: int, what: str, form: str) -> None:
        with self.report.open("a") as report:
            report.write(json.dumps(Line(task, 0, what, form, "")) + "\n")

    def _goes_on(self, task: int) -> bool:
        """Act as the operator of a task that may have ended."""
        queue = self.client.queue
        if (shown := queue.show(task)).state not in ("dead", "cancelled"):
            return shown.state != "done"
        has_departed = any(DEPARTURE in attempt.reason for attempt in shown.history[-1:])
        while forms := self._retries.get(task):
            form = forms.pop()
            first = next(((step.inside or step.name).split("/")[0] for step in queue.steps(task).steps), None)
            if (form == "force" and has_departed) or (form == "from" and not first):
                continue
            fields = {"tasks": [task], "force": form != "retry", "from": first if form == "from" else None}
            # A worker may be faster than the reply, so the line comes first.
            self._say(task, "operator", form)
            with suppress(synod.Refusal):
                self.client.call("queue", "retry", fields)
                return True
            self._say(task, "refused", form)
        return False

    def run(self, seeds: list[int], without: frozenset[str]) -> None:
        """Return when all programs have ended, or are stuck."""
        unfinished, moved = set[int](), time.monotonic()
        while (seeds or unfinished) and time.monotonic() < moved + STALL:
            while self._ended:
                if (task := self._ended.popleft()) in unfinished and not self._goes_on(task):
                    unfinished, moved = unfinished - {task}, time.monotonic()
            while seeds and len(unfinished) < OPEN_MAX:
                unfinished.update(self._push(seeds.pop(), without))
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

    def _lines(self) -> dict[int, list[Line]]:
        """Return the lines of each task. Those of a story include its children, and no retry that was refused."""
        lines: dict[int, list[Line]] = {task: [] for task in self.seeds}
        by_site = {op["at"]: task for task, own in self.stories.items() for op in ops(own) if "at" in op}
        for text in self.report.read_text().splitlines():
            line = Line(*json.loads(text))
            own = lines.setdefault(by_site.get(line.site, line.task), [])
            own[:] = own[:-1] if line.what == "refused" else own
            own.append(line)
        return lines

    def _of_program(self, task: int, lines: list[Line]) -> list[str]:
        why = self.client.queue.why(task)
        said = "; ".join(line for line in why.because if LATE not in line)
        unread, dropped = (sum(map(int, re.findall(rf"{words}: (\d+)", said))) for words in REPORTS)
        found = list(oracle.faults(lines, self.killed, self.accepted[task], unread, dropped))
        if (task in self.seeds and why.state != "done") or ("warning" in said and why.state == "done"):
            found.append(f"it is {why.state}: {said}")
        return found

    def _of_story(self, task: int, lines: dict[int, list[Line]]) -> list[str]:
        pair = task, self.twins[task]
        states = [self.client.queue.show(one).state for one in pair]
        found, seen = list[str](), []
        for one, state in zip(pair, states, strict=True):
            found += outcomes.faults(self.stories[one], lines[one], one, state)
            seen.append(outcomes.outcome(lines[one], state))
        # The cancel of a parent races with the next step of the child that has sent it.
        is_race = any(one["op"] == "cancel" for op in ops(self.stories[task]) if op["op"] == "child" for one in ops(op))
        # A try that a kill has cut off is repeated, and takes the next line of its script.
        if not is_race and not self._interrupted & {*pair, *(line.task for one in pair for line in lines[one])}:
            self.compared += 1
            sites = (site for site in sorted({*seen[0], *seen[1]}) if seen[0][site] != seen[1][site])
            found += (f"with other words, {site} has {seen[1][site]} in place of {seen[0][site]}" for site in sites)
        return found

    def verdicts(self) -> dict[int, list[str]]:
        """Return the faults of each wrong task."""
        lines = self._lines()
        of_stories = {*self.stories, *(line.task for task in self.stories for line in lines[task])}
        found = {task: self._of_story(task, lines) for task in self.twins}
        found |= {task: self._of_program(task, own) for task, own in lines.items() if task not in of_stories}
        return {task: faults for task, faults in found.items() if faults}

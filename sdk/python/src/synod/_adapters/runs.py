"""Gives each run of an agent the number that it had in earlier executions, and with that its records.

Parallel branches may begin their runs in another order, and a resumed graph skips those of its finished nodes.
So the first record of a run says in which node it began, and with what input.
"""

from __future__ import annotations

import asyncio
import itertools
import re
import threading
from collections import defaultdict
from typing import Any, NamedTuple

from .._replay.nodes import node_of
from .._replay.records import RUN
from .._replay.run import Run
from .._replay.steps import Scope, checksum
from .._replay.turns import LATE, LOOK

MARK = re.compile(rf"{RUN}(\w+) (\d+) (\w+) (\w+)")


class Start(NamedTuple):
    """What is known of a run at its beginning. The texts are checksums."""

    scope: Scope
    agent: str
    node: str
    input: str
    """That of its thread follows after `_`, if it has one."""

    def mark(self, number: int) -> str:
        return f"{RUN}{self.agent} {number} {self.node} {self.input}"


class Runs:
    """The runs of all agents in one execution of a task."""

    def __init__(self, run: Run) -> None:
        self._run, self._lock = run, threading.RLock()
        self._known: defaultdict[str, dict[int, tuple[str, str]]] = defaultdict(dict)
        self._taken: defaultdict[tuple[Scope, str], set[int]] = defaultdict(set)
        self._displaced: set[Start] = set()
        """The recorded runs whose numbers have gone to runs with another input."""
        self._inputs_change = False
        for record in list(run.records.by_key.values()):
            if not record.get("reopened") and (mark := MARK.fullmatch(record.get("digest", ""))):
                agent, number, node, given = mark.groups()
                self._known[agent][int(number)] = node, given

    def start(self, name: str, given: Any, thread: Any = None) -> Start:
        scope = self._run.scope
        agent, node, own, of_thread = (
            f"{checksum(one) or 0:x}" for one in ([scope.path, name], node_of(), given, thread)
        )
        return Start(scope, agent, node, own if thread is None else f"{own}_{of_thread}")

    def _choose(self, start: Start) -> tuple[int, bool]:
        """Return a free number, and whether it was recorded with another input."""
        with self._lock:
            known, taken = self._known[start.agent], self._taken[start.scope, start.agent]
            left = {n: given for n, (node, given) in known.items() if n not in taken and node == start.node}
            if own := [n for n, given in left.items() if given.partition("_")[0] == start.input.partition("_")[0]]:
                return (number := min(own, key=lambda n: (left[n] != start.input, n))), left[number] != start.input
            free = (n for n in itertools.count(1) if n not in taken and known.get(n, (start.node,))[0] == start.node)
            return (number := next(free)), number in known

    def take(self, start: Start, name: str) -> int:
        with self._lock:
            number, is_other = self._choose(start)
            self._taken[start.scope, start.agent].add(number)
            recorded = self._known[start.agent].setdefault(number, (start.node, start.input))
            if is_other:
                self._displaced.add(Start(start.scope, start.agent, *recorded))
        if start in self._displaced:
            self._run.stop(f"an earlier run of `{name}` has got the records of this one; {self._run.rule}")
            self._run.check()
        return number

    async def await_owners(self, start: Start) -> None:
        """Let other branches take their numbers. If none comes, the input has changed, like a prompt with the time."""
        if self._inputs_change or not (choice := self._choose(start))[1]:
            return
        run, looks = self._run, 0
        with run.busy():
            while choice[1] and not run.is_over and not self._inputs_change:
                await asyncio.sleep(LOOK)
                before, choice = choice, self._choose(start)
                looks = looks + 1 if choice == before else 0
                self._inputs_change |= looks * LOOK >= LATE

"""Tells equal calls of parallel branches apart: threads and coroutines reach them in another order in each run.

A branch is named by the one that has started it, its function, and the number of earlier such starts in its scope.
Once two branches make the same call, the node keeps the branch of each occurrence. Other calls belong to no branch.
"""

from __future__ import annotations

import asyncio
import functools
import hashlib
import itertools
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary

from .._replay.run import Run
from .._replay.steps import NAME_MAX, Key, Scope, shortened

LATE = 5.0
"""How long an unknown branch waits for the known ones to take their records, in seconds."""
LOOK = 0.01


class Branch(NamedTuple):
    """A thread, the work for a pool, or a task of asyncio."""

    of: Branches
    step: Scope | None
    name: str


started: WeakKeyDictionary[object, Branch | None] = WeakKeyDictionary()
"""By the thread or the task of asyncio."""


def _names(parts: Iterable[Any]) -> Iterator[str]:
    """Give the names of the functions in a call, such as `context.run(function)`."""
    for part in parts:
        if isinstance(part, functools.partial):
            yield from _names((part.func, *part.args))
        elif callable(part) or asyncio.iscoroutine(part):
            yield str(getattr(part, "__name__", ""))


def _note_of(key: Key) -> Key:
    return key._replace(name=shortened(f"(branch) {key.name}", NAME_MAX))


class Branches:
    """Those of one run."""

    def __init__(self) -> None:
        self._starts: Counter[Branch] = Counter()
        self._names = {""}
        self._callers: defaultdict[tuple[str, str], dict[Key, str]] = defaultdict(dict)
        """For each scope and name, the branch of each occurrence."""
        self._storing = threading.Lock()

    def _running(self, step: Scope | None) -> str:
        branch = started.get(coroutine() or threading.current_thread())
        return branch.name if branch and branch.of is self and branch.step is step else ""

    def start(self, step: Scope | None, *parts: Any) -> Branch:
        """Name a branch that the running code starts."""
        kind = Branch(self, step, " ".join([self._running(step), *_names(parts)]))
        self._starts[kind] += 1
        self._names.add(name := hashlib.sha256(f"{kind.name} {self._starts[kind]}".encode()).hexdigest()[:16])
        return Branch(self, step, name)

    def key(self, run: Run, step: Scope | None, name: str, is_free: Callable[[Key], bool]) -> Key:
        """Choose the occurrence of a call. The caller holds `run.changed`."""
        own, path, known = self._running(step), step.path if step else "", run.records.by_key
        end = time.monotonic() + LATE
        while True:
            others: dict[str, Key] = {}
            for key in filter(is_free, (Key(path, "step", name, n) for n in itertools.count(1))):
                if (branch := known.get(_note_of(key), {}).get("result")) in (None, own):
                    break
                if run.records.is_unclaimed(key) and known[key]["state"] == "done":
                    others.setdefault(branch, key)
            if branch is not None or not others or own in self._callers[path, name].values():
                break
            if coroutine() and self._names & others.keys():  # It cannot wait for them.
                break
            if coroutine() or time.monotonic() > end:
                run.stop(f"other branches than before call `{name}`, and may swap its results; give each its own input")
                key = min(others.values())
                break
            run.changed.wait(LOOK)
        self._callers[path, name][key] = own
        return key

    def store(self, run: Run, key: Key) -> None:
        """Record the branches that have made this call, if there are several, and block."""
        callers = self._callers[key.inside, key.name].copy()
        if len(set(callers.values())) > 1 or _note_of(key._replace(occurrence=1)) in run.records.by_key:
            with self._storing:
                for one, branch in sorted(callers.items()):
                    if _note_of(one) not in run.records.by_key:
                        run.record(_note_of(one), {"result": branch, "seen": 0})


def coroutine() -> object:
    """Return the running task of asyncio, if there is one."""
    with suppress(RuntimeError):
        return asyncio.current_task()
    return None

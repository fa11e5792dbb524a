"""`task.each`: a step with one inner step for each item.

All of them are counted before the first begins, so none follows the failure of another, and only failed ones run again.
"""

from __future__ import annotations

import asyncio
import builtins
import functools
from collections.abc import Callable, Iterator
from concurrent.futures import wait
from dataclasses import dataclass
from typing import Any

from .._errors import FatalError
from .._transport.io import finish
from . import calls, failures
from .inputs import input_of
from .run import Run
from .steps import Call, Options, TaskCancelled
from .threads import on_new_thread


@dataclass(frozen=True)
class Terms:
    """How a batch is carried out."""

    concurrency: int
    name: Callable[[Any], object] | None
    return_exceptions: bool
    of_items: Options


class _Batch:
    """The function of the outer step."""

    def __init__(self, run: Run, items: list[Any], function: Callable[[Any], Any], terms: Terms) -> None:
        self._run, self._items, self._function, self._terms = run, items, function, terms
        self._results: list[Any] = [None] * len(items)
        self._errors: dict[int, Exception] = {}

    def _slots(self) -> list[Iterator[tuple[int, Call]]]:
        """Count the calls. All slots take them from one iterator."""
        name, counted = self._terms.name, list[Call]()
        for n, item in enumerate(self._items):
            counted.append(self._run.call("step", str(name(item) if name else n), input_of([item], {})))
        return [enumerate(counted)] * min(self._terms.concurrency, len(counted))

    async def _work(self, slot: Iterator[tuple[int, Call]]) -> None:
        for n, call in slot:
            function = functools.partial(self._function, self._items[n])
            try:
                self._results[n] = await calls.step(self._run, call, function, self._terms.of_items)
            except Exception as error:
                if isinstance(error, tuple(calls.CONTROL)):
                    raise
                self._errors[n] = error

    async def in_loop(self) -> Any:
        slots = self._slots()
        await (self._work(*slots) if len(slots) == 1 else asyncio.gather(*map(self._work, slots)))
        return self._outcome()

    def on_threads(self) -> Any:
        if len(slots := self._slots()) == 1:
            finish(self._work(*slots))
        else:
            futures = [on_new_thread(functools.partial(finish, self._work(slot))) for slot in slots]
            for future in wait(futures).done:
                future.result()
        return self._outcome()

    def _outcome(self) -> Any:
        errors = {n: one for n, one in sorted(self._errors.items()) if not isinstance(one, TaskCancelled)}
        # The next attempt must go on with a compensation that has failed.
        has_failed_undo = bool(errors) and self._run.scope.has_failed_undo
        if len(errors) < len(self._errors) and not has_failed_undo:
            raise calls.cancelled(self._run)
        if self._terms.return_exceptions and not has_failed_undo:
            return {"results": self._results, "errors": {str(n): failures.described(one) for n, one in errors.items()}}
        if not errors:
            return self._results
        # A record keeps only the first errors.
        members = sorted(errors.values(), key=lambda one: not isinstance(one, FatalError))
        if group := getattr(builtins, "ExceptionGroup", None):
            raise group(f"{len(errors)} of {len(self._items)} items have failed", members)
        raise members[0]  # Python 3.10 has no groups.


async def each(run: Run, call: Call, items: list[Any], function: Callable[[Any], Any], terms: Terms) -> list[Any]:
    """Return the results of all items."""
    batch = _Batch(run, items, function, terms)
    outcome = await calls.step(run, call, batch.in_loop if run.is_ordered else batch.on_threads, Options())
    if isinstance(outcome, list):
        return outcome
    errors = {int(n): failures.copied(one) for n, one in outcome["errors"].items()}
    return [errors.get(n, result) for n, result in enumerate(outcome["results"])]

"""Random loops with the same names in each round, whose errors are raised at the end.

No call may run twice, and a task that is done has given each item its own results.
One whose failures have skipped nothing must be done.
"""

import asyncio
import os
import random
from collections import Counter
from typing import Any

import pytest
from test_steps import Form, ended
from workers import both, working

from synod import Client

SEEDS = 2_000 if os.environ.get("SYNOD_LONG") else 100
HARD = [1_000]
"""Here an item fails again after a later one has succeeded."""
SAID = "each other's records"


class Loop:
    def __init__(self, seed: int) -> None:
        dice = self.dice = random.Random(seed)
        self.has_arguments, self.has_pauses, self.notifies, self.is_nested = (dice.random() < 0.4 for _ in range(4))
        opener = dice.choice([["check"], ["load", "check"], ["check {}"], *[[]] * self.has_arguments])
        closer, share = dice.choice([[], [], ["slip"], ["slip {}"]]), dice.choice([0.3, 0.7, 1])
        self.rounds: list[list[tuple[str, str]]] = []
        """For each item, the names of its steps and what they do."""
        for item in range(dice.randint(2, 7)):
            pays = ["pay"] * dice.choice([1, 1, 2]) * (dice.random() < share or not opener)
            names = [name.format(item) for name in (*opener, *pays, *closer)]
            self.rounds.append([(name, f"{name}/{item}/{place}") for place, name in enumerate(names)])
        self.skips = dice.random() < 0.7
        places = [what for calls in self.rounds for _, what in (calls if self.skips else calls[-1:])]
        self.faults = Counter(dice.choices(places, k=dice.randint(1, 4)))
        self.effects, self.got = Counter[str](), dict[str, str]()

    def call(self, what: str) -> str:
        if self.faults[what]:
            self.faults[what] -= 1
            raise OSError("busy")
        self.effects[what] += 1
        return what

    async def run(self, task: Any, wait: Any) -> None:
        errors = list[OSError]()
        for calls in self.rounds:
            try:
                for name, what in calls:
                    work = (self.call, what) if self.has_arguments else (lambda what=what: self.call(what),)
                    self.got[what] = await wait(task.step(name, *work))
                    if self.has_pauses:
                        await wait(task.sleep("pause", 0))
            except OSError as error:
                errors.append(error)
                if self.notifies:
                    await wait(task.step("notify", int))
        if errors:
            raise ExceptionGroup("items have failed", errors)  # noqa: F821


@both
def test_no_item_gets_the_records_of_another_one(client: Client, form: Form) -> None:
    loops, ends = {seed: Loop(seed) for seed in (*range(SEEDS), *HARD)}, Counter[str]()

    async def handle(task: Any, wait: Any) -> None:
        loop = loops[task.body]
        if loop.is_nested:
            await wait(task.with_options(retries=5, backoff=0).step("all", form(loop.run), task))
        else:
            await loop.run(task, wait)

    with working(client, form(handle)):
        for seed, loop in loops.items():
            shown = ended(client, client.queue.push("work", seed, backoff_ms=0, attempts_max=6).task)
            calls = [what for calls in loop.rounds for _, what in calls]
            ends[shown.state] += 1
            assert set(loop.effects.values()) <= {1}, seed
            if shown.state == "done":
                assert (loop.got, set(loop.effects)) == ({what: what for what in calls}, set(calls)), seed
            else:
                assert loop.skips, (seed, shown.history[-1].reason)
                assert SAID in shown.history[-1].reason, seed
    assert min(ends["done"], ends["dead"]) > SEEDS / 10


@pytest.mark.parametrize("seed", range(3))
def test_branches_that_come_in_another_order_are_not_stopped(client: Client, seed: int) -> None:
    dice, faults, calls = random.Random(seed), {"first"}, list[str]()

    def call(what: str) -> None:
        if what in faults:
            faults.remove(what)
            raise OSError("busy")
        calls.append(what)

    async def handle(task: Any) -> None:
        async def branch(name: str) -> None:
            for turn in range(5):
                await task.step(name, lambda turn=turn: call(f"{name} {turn}"))
                for _ in range(dice.randrange(3)):  # Work that is no call, and takes another time in each run.
                    await asyncio.to_thread(client.queue.show, task.id)

        first = (await asyncio.gather(task.step("first", call, "first"), return_exceptions=True))[0]
        await task.step("second", call, "second")
        await asyncio.gather(*map(branch, "abc"))
        if first:
            raise first

    with working(client, handle):
        assert ended(client, client.queue.push("work", backoff_ms=0).task).state == "done"
    assert len(calls) == len(set(calls)) == 17

"""Random trees of payments, faults, cancels and retries. No program undoes anything, and no operator says that it has.

So the bank must never see an account under two idempotency keys, and retries must reach the right sum.
"""

import asyncio
import itertools
import os
import random
from collections import defaultdict
from contextlib import suppress
from typing import Any

import pytest
from test_steps import ended
from workers import working

import synod
from synod import AsyncTask, Client

SEEDS = 400 if os.environ.get("SYNOD_LONG") else 40
ITEMS, CHILDREN = 3, 2
PUSH: Any = {"backoff_ms": 0, "attempts_max": 3}
ENDED = "done", "dead", "cancelled"


class History:
    def __init__(self, client: Client, seed: int) -> None:
        self.client, self.dice = client, random.Random(seed)
        pick = self.dice.choice
        self.options = {"strict": pick([False, True]), "cancel_grace": pick([None, 600, 600]), "concurrency": 8}
        self.depth, self.retries, self.is_named = pick([1, 1, 2]), pick([None, 0, 1]), pick([False, True])
        self.shapes = [pick(["stops", "collects", "parallel", "ignores"]) for _ in range(3)]
        self.notifies = [pick([False, True]) for _ in range(3)]
        paths = map("".join, itertools.product("abc"[:CHILDREN], repeat=self.depth))
        self.accounts = [f"{path}{item}" for path in paths for item in range(ITEMS)]
        self.faults = {pick(self.accounts): pick(["declined", "lost"]) for _ in range(pick([0, 1, 2, 3]))}
        self.faults.update(pick([{}, {"mail": "down"}]))
        self.cancels = {
            self.dice.randrange(2 * len(self.accounts)): pick([False, False, True]) for _ in range(pick([0, 1, 2]))
        }
        self.cancels_root, self.calls = pick([False, True, True]), itertools.count()
        self.purges = pick([False, False, True])
        self.keys = defaultdict[str, set[str]](set)
        self.root = client.queue.push("top", "", **PUSH).task

    def pay(self, task: AsyncTask, account: str) -> int:
        if (force := self.cancels.get(next(self.calls))) is not None:
            self.client.queue.cancel(self.root if self.cancels_root else task.id, force=force)
        if (fault := self.faults.get(account)) == "declined":
            raise synod.FatalError("declined")
        self.keys[account].add(task.step_key)
        if fault:
            raise ConnectionError("connection reset")
        return 1

    def notify(self) -> None:
        if "mail" in self.faults:
            raise synod.FatalError("no mail")

    async def item(self, task: AsyncTask, number: int) -> Any:
        if len(task.body) == self.depth:
            steps = task if self.retries is None else task.with_options(retries=self.retries, backoff=0)
            return await steps.step(f"pay {number}", lambda: self.pay(task, f"{task.body}{number}"))
        name = f"part {number}" if self.is_named else "abc"[number]
        return (await task.gather([await task.spawn("work", task.body + "abc"[number], name=name, **PUSH)]))[0]

    async def batch(self, task: AsyncTask) -> int:
        shape = self.shapes[len(task.body)]
        numbers = range(await task.step("read", int, ITEMS if len(task.body) == self.depth else CHILDREN))
        if shape == "stops":
            results = [await self.item(task, number) for number in numbers]
        elif shape == "parallel":
            results = await asyncio.gather(*(self.item(task, number) for number in numbers), return_exceptions=True)
        else:
            results = []
            for number in numbers:
                try:
                    results.append(await self.item(task, number))
                except synod.TaskCancelled:
                    raise
                except Exception as error:
                    results.append(error)
        errors = [one for one in results if isinstance(one, Exception)]
        total = await task.step("sum", sum, [one for one in results if isinstance(one, int)])
        if errors and shape != "ignores":
            raise ExceptionGroup("items", errors)  # noqa: F821
        return total

    async def handle(self, task: AsyncTask) -> int:
        try:
            return await self.batch(task)
        except synod.TaskCancelled:
            if self.notifies[len(task.body)]:
                await task.step("notify", self.notify)
            raise

    def at_rest(self) -> list[int]:
        """Wait until all tasks have ended, and return those that no other has replaced."""
        queue = self.client.queue
        for _ in range(100):
            tasks = list(queue.list())
            if all(one.state in ENDED for one in tasks):
                assert not {account: keys for account, keys in self.keys.items() if len(keys) > 1}
                return sorted(one.task for one in tasks if "in its place" not in " ".join(queue.why(one.task).because))
            for one in tasks:
                ended(self.client, one.task)
        raise AssertionError("the tasks do not come to rest")

    def failed(self, task: int) -> list[str]:
        return [
            one.name for one in self.client.queue.steps(task, all=True) if one.state in ("failed", "dead", "cancelled")
        ]

    def retry(self, task: int, **how: Any) -> None:
        with suppress(synod.ConflictError, synod.NotFoundError):
            self.client.queue.retry(task, **how)
            print("retried", task, how)

    def retry_somehow(self) -> None:
        task, pick = self.dice.choice(self.at_rest()), self.dice.choice
        if self.purges and pick([False, True]):
            with suppress(synod.NotFoundError):
                self.client.queue.purge("work", ended=True)
            task = self.root
        children = [one.name for one in self.client.queue.steps(task) if one.child]
        again = [name for name in ["read", "sum", *self.failed(task), *children[:1]] if self.dice.random() < 0.3]
        flags = {"force": pick([False, True]), "keep": pick([False, True]), "children": pick([None, "keep"])}
        self.retry(task, again=again, **flags)


@pytest.mark.parametrize("seed", range(SEEDS))
def test_retries_that_keep_the_work_pay_each_account_once(client: Client, seed: int) -> None:
    history = History(client, seed)
    with working(client, history.handle, **history.options), working(client, history.handle, "top", **history.options):
        for _ in range(12):
            history.retry_somehow()
            if history.faults and history.dice.random() < 0.3:
                history.faults.popitem()
        history.at_rest()
        history.faults.clear()
        history.cancels.clear()
        for _ in range(3):
            for task in history.at_rest():
                history.retry(task, force=True, keep=True, children="keep", again=history.failed(task))
                history.at_rest()
        if history.purges:  # The retry of a deleted child is refused.
            return
        assert sorted(history.keys) == history.accounts
        for task in reversed(history.at_rest()):
            history.retry(task, force=True, keep=True, again=["sum"])
            history.at_rest()
    assert client.queue.show(history.root).result == len(history.accounts)

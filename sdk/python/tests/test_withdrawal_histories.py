"""A batch of sagas meets outages, withdrawals and stops in a generated order. Its operator then follows the advice.

The judge is the bank: a withdrawn order costs nothing in the end, and any other is paid once.
"""

import os
import re
from collections import Counter
from random import Random
from typing import Any

import pytest
from test_erased_runs import run
from test_sagas import SAGA
from workers import working

from synod import Client, FailedError, Task, TaskCancelled

SEEDS = range(300 if "SYNOD_LONG" in os.environ else 20)
ORDERS, LEGS = ["a", "b", "c"], ["carrier", "customs"]


class Day:
    """The programs, the bank, and the people."""

    def __init__(self, client: Client, dice: Random) -> None:
        self.client, self.dice = client, dice
        self.events = iter(client.events(after="0"))
        self.bank: dict[str, tuple[str, int]] = {}
        self.down = {f"{order}/{leg}" for order in ORDERS for leg in LEGS if dice.random() < 0.3}
        self.withdrawn: set[str] = set()
        self.told = [f"down: {self.down}"]
        self.top = client.queue.push("work", labels=["week=1"]).task

    def week(self, task: Task[Any]) -> None:
        children = [task.spawn("sagas", order, name=order, labels=[f"order={order}"]) for order in ORDERS]
        for end in task.gather(children, return_exceptions=True):
            if isinstance(end, FailedError) and "is dead" in str(end):
                raise end

    def saga(self, task: Task[Any]) -> None:
        def undo() -> None:
            for paid in task.gather(legs, return_exceptions=True):
                if isinstance(paid, str):
                    task.step(f"refund {paid}", self.book, task, paid, -1)

        legs = []
        try:
            for leg in LEGS:
                legs.append(task.spawn("legs", f"{task.body}/{leg}", name=leg))
            task.gather(legs)
            task.receive("delivered")
        except TaskCancelled:
            task.with_options(shielded=True).step("undo", undo)
            raise

    def leg(self, task: Task[Any]) -> str:
        return task.with_options(retries=0).step("pay", self.book, task, task.body, 1)

    def book(self, task: Task[Any], leg: str, amount: int) -> str:
        if amount > 0 and leg in self.down:
            raise OSError("down")
        self.bank[task.step_key] = leg, amount
        return leg

    def command(self, *words: Any) -> str:
        """Run a command, and wait until no worker has anything to do."""
        said = run(self.client, "queue", *words)
        self.told.append(f"{words}: {said.stdout}{said.stderr}")
        self.settle()
        return said.stderr

    def settle(self) -> None:
        while any(it.state in ("ready", "leased") for it in self.client.queue.list()):
            next(self.events)

    def sagas(self) -> dict[str, Any]:
        """The newest task of each order."""
        return {it.body: it for it in self.client.queue.list(queue="sagas")}

    def happen(self) -> None:
        order = self.dice.choice(ORDERS)
        match self.dice.choice(["withdrawal", "withdrawal", "stop", "recovery", "retry", "retry"]):
            case "withdrawal":
                self.withdrawn.add(order)
                self.command("cancel", *self.dice.choice([[self.sagas()[order].task], ["--label", f"order={order}"]]))
            case "stop":
                self.command("cancel", *self.dice.choice([[self.top], ["--label", "week=1"]]))
            case "recovery":
                self.down.clear()
            case _:
                self.command(
                    "retry", *self.dice.choice([["--label", "week=1"], ["--queue", "legs"], ["--queue", "sagas"]])
                )

    def recover(self) -> bool:
        """Retry what is dead, and then resume the batch, unless `why` warns of that. True if it goes on."""
        self.down.clear()
        self.command("retry", "--label", "week=1")
        if "a retry can continue its children" in str(self.client.queue.why(self.top).because):
            return False
        words: list[Any] = [self.top]
        for _ in range(10):
            said = self.command("retry", *words)
            if advised := re.search(r"continue that with `synod queue retry (\d+)`", said):
                self.command("retry", advised[1])
            elif advised := re.search(r"add `(--force|--children replace)`", said):
                words += advised[1].split()
            else:
                break
        self.command("retry", "--label", "week=1", "--state", "dead")
        return True

    def balances(self) -> Counter[str]:
        net: Counter[str] = Counter()
        for leg, amount in self.bank.values():
            net[leg] += amount
        return net


@pytest.mark.parametrize("seed", SEEDS)
def test_a_withdrawn_order_costs_nothing_and_any_other_is_paid_once(client: Client, seed: int) -> None:
    day = Day(client, dice := Random(seed))
    with (
        working(client, day.week, strict=True),
        working(client, day.saga, "sagas", **SAGA),
        working(client, day.leg, "legs", **SAGA),
    ):
        day.settle()
        for _ in range(dice.randint(1, 5)):
            day.happen()
        is_resumed = day.recover()
    net, tasks = day.balances(), [f"{it.task} {it.body}: {it.state}" for it in client.queue.list()]
    for order in ORDERS:
        allowed = [0] if order in day.withdrawn else [1] if is_resumed else [0, 1]
        for leg in LEGS:
            assert net[f"{order}/{leg}"] in allowed, "\n".join([f"{order}: {net}", *day.told, *tasks])

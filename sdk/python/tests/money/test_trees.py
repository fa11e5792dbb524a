"""Random trees of parallel calls, children and nested agents under budgets. The provider's bill is the judge."""

import itertools
import os
import random
import time
from collections.abc import Iterator
from typing import Any

import pytest
from billing import KEY, Billing, Workers, account
from conftest import Node
from test_cluster import members, token, url  # noqa: F401

from synod import Client

TREES = 40 if "SYNOD_LONG" in os.environ else 4
WIDTH_MAX = 50
names = map(str, itertools.count())


def tree(dice: random.Random, tag: str, width: int, cuts: float) -> list[Any]:
    """A program with this many calls at the same time."""
    name = next(names)
    if width > 1:
        ends = [0, *sorted(dice.sample(range(1, width), dice.randint(1, width - 1))), width]
        parts = [tree(dice, tag, end - start, cuts) for start, end in itertools.pairwise(ends)]
        return [dice.choice(["all", "children"]), name, *parts]
    if dice.random() < 0.3:
        return ["agent", name, f"JOB<{tag} {dice.randint(0, 2)} {dice.choice(['nested', ''])}>"]
    prompt = f"JOB<{tag} 0 {name} {'cut' * (dice.random() < cuts)}>{' tea' * dice.randint(0, 1_000)}"
    return ["call", name, dice.choice(["gpt-4o", "claude-sonnet-4-5"]), prompt, dice.choice(["", "", f"JOB<{tag} 0>"])]


@pytest.fixture(scope="module", params=["trees", "trees.js"])
def rig(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Billing, Workers]]:
    workers = Workers(billing := Billing(), tmp_path_factory.mktemp("trees") / "log", request.param)
    yield billing, workers
    workers.end()
    billing.shutdown()


@pytest.mark.parametrize("has_faults", [False, True], ids=["calm", "faults"])
def test_the_bill_exceeds_a_budget_by_at_most_one_call(
    rig: tuple[Billing, Workers],
    members: list[Node],  # noqa: F811
    has_faults: bool,
) -> None:
    (billing, workers), dice = rig, random.Random(seed := random.randrange(1 << 30))
    env = {"SYNOD_URL": ",".join(map(url, members)), "SYNOD_TOKEN": token(members[0]), "SYNOD_SPACE": f"s{seed}"}
    client = Client(url=env["SYNOD_URL"], token=env["SYNOD_TOKEN"], space=env["SYNOD_SPACE"])
    client.space.set("grace_ms", 3_000)
    billing.reset()
    billing.output, billing.working = lambda: random.randint(1, 25) * 20, lambda: time.sleep(random.random() / 5)
    budgets, tasks = {}, {}
    for n in range(TREES):
        width = WIDTH_MAX if n == 0 else dice.randint(2, WIDTH_MAX)
        # The first cannot end within its budget, and the second can.
        budgets[f"t{n}"] = cost = width * {0: 200, 1: 50_000}.get(n, dice.randint(100, 1_200))
        terms = {"budget": {"cost": cost}, "account": "ann", "unattended": True, "backoff_ms": 0}
        tasks[f"t{n}"] = client.queue.push("work", tree(dice, f"t{n}", width, 0.1 * has_faults), **terms).task
    for _ in range(2):
        workers.start(**env)
    # Every member is killed, so the leader is too.
    for member in members * (TREES // 20 + 1) if has_faults else ():
        with billing.changed:
            goal = len(billing.bill) + TREES
            billing.changed.wait_for(lambda goal=goal: len(billing.bill) > goal, 5)
        workers.kill()
        member.kill()
        workers.start(**env)
        member.start()
    ends = {tag: client.queue.await_(task, wait_ms=300_000) for tag, task in tasks.items()}
    assert (ends["t0"].state, ends["t1"].state) == ("cancelled", "done")
    while workers.running:
        workers.kill()
    for tag, task in tasks.items():
        assert ends[tag].state == "done" or "is used up" in ends[tag].reason, client.queue.why(task).because
        booked, largest = (
            account(client, "task", task),
            max((it.cost for it in billing.bill if it.tag == tag), default=0),
        )
        assert billing.paid(tag) < budgets[tag] + largest
        assert booked.total.cost >= billing.paid(tag) if has_faults else booked.total.cost == billing.paid(tag)
    assert not any(one.held for one in client.fleet.spent())
    total = account(client, "account", "ann").total.cost
    assert total == sum(one.total.cost or 0 for one in client.fleet.spent("model"))
    files = [workers.log, *(file for file in members[0].data.rglob("*") if file.is_file())]
    assert not any(KEY.encode() in file.read_bytes() for file in files)
    print(f"seed {seed}: {len(billing.bill)} calls, paid {billing.paid()}, booked {total}")

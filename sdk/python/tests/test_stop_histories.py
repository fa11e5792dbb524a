"""Generated runs meet outages and cancels of all kinds, and an operator then retries by filters.

The model knows only who has stopped which task. A retry may revive a task, directly or through its parent,
only if it repeats the one filter that has stopped it and its ancestors.
"""

import os
from collections import defaultdict
from itertools import takewhile
from random import Random
from typing import Any

import pytest
from test_erased_runs import run
from workers import working

from synod import Client, Task

SEEDS = range(400 if "SYNOD_LONG" in os.environ else 40)
LEAVES = ["pay", "ship"]
OPEN = ("waiting", "ready", "leased", "parked")
FOR_GOOD = "no filter"


def tree(dice: Random, depth: int, odd: str | None) -> dict[str, Any]:
    """The body of a task. Its last leaf needs a yes, if `odd` says so."""
    children: list[dict[str, Any]] = []
    for left in reversed(range(dice.randint(1, 3))):
        if depth and dice.random() < 0.4:
            children.append({"queue": "work", "body": tree(dice, depth - 1, None if left else odd)})
        elif odd and not left:
            children.append({"queue": odd})
        else:
            children.append({"queue": dice.choice(LEAVES)})
    return {"children": children, "has_timer": dice.random() < 0.3}


def program(task: Task[Any]) -> None:
    if task.body["has_timer"]:
        timer = task.spawn("timers")
        task.step("stop", lambda: task.client.queue.cancel([timer.id]).tasks)
    children = [task.spawn(**child, name=f"child {nth}") for nth, child in enumerate(task.body["children"])]
    if task.body.get("waits"):
        task.receive("close")
    task.gather(children)


class History:
    """One run, and what has stopped each of its tasks."""

    def __init__(self, client: Client, dice: Random) -> None:
        self.client, self.dice = client, dice
        self.events = iter(client.events(after="0"))
        self.retries = iter(client.events(after="0", event="queue.retried,topic.published"))
        self.stops: dict[int, set[str]] = defaultdict(set)
        self.told: list[str] = []

    def tasks(self, *states: str, queue: str | None = None) -> list[int]:
        found = [it for it in self.client.queue.list() if it.queue == queue or (not queue and it.queue != "timers")]
        return [it.task for it in found if it.state in states or not states]

    def settle(self) -> None:
        """Wait until all parents wait or have ended."""
        while any(it.queue == "work" and it.state in ("ready", "leased") for it in self.client.queue.list()):
            next(self.events)

    def command(self, *words: Any) -> None:
        said = run(self.client, "queue", *words)
        self.told.append(f"{words}: {said.stdout}{said.stderr}")

    def stop(self, tasks: list[int], by: str, *words: Any) -> None:
        for task in tasks:
            self.stops[task].add(by)
        self.command(*words)
        self.settle()

    def end_leaves(self, count: int, *, fail: bool) -> int:
        """Finish or kill up to so many, and return how many."""
        ready = [queue for queue in (*LEAVES, "protected") for _ in self.tasks("ready", queue=queue)]
        self.dice.shuffle(ready)
        for queue in ready[:count]:
            for held in self.client.queue.claim(queue).tasks:
                self.told.append(f"{'killed' if fail else 'finished'} {held.task}")
                if fail:
                    self.client.queue.fail(held.task, held.fence, reason="down", fatal=True)
                else:
                    self.client.queue.finish(held.task, held.fence)
            self.settle()
        return len(ready[:count])

    def happen(self, what: str) -> None:
        queue, unfinished = self.dice.choice([*LEAVES, "work"]), self.tasks(*OPEN, "dead", "cancelled")
        if what in ("outage", "progress"):
            self.end_leaves(1, fail=what == "outage")
        elif what == "number" and unfinished:
            task = self.dice.choice(unfinished)
            self.stop([task], FOR_GOOD, "cancel", task)
        elif what == "purge" and self.tasks(*OPEN, queue=queue):
            self.stop(self.tasks(*OPEN, queue=queue), FOR_GOOD, "purge", queue)
        elif what == "queue":
            self.stop(self.tasks(*OPEN, queue=queue), queue, "cancel", "--queue", queue)
        elif "=" in what:
            self.stop(unfinished, what, "cancel", "--label", what)

    def say_no(self) -> None:
        for task in self.tasks("parked"):
            self.stop([task], FOR_GOOD, "answer", task, "no")

    def stops_of(self, task: int | None) -> set[str]:
        return self.stops[task] | self.stops_of(self.client.queue.show(task).parent) if task else set()

    def retry(self, by: str, state: str, *, withdraws: bool = False) -> None:
        """Retry by a filter. A customer may withdraw a task before a worker has replayed its parent."""
        if withdraws:
            self.client.queue.pause("work")
        self.command("retry", "--label" if "=" in by else "--queue", by, "--state", state)
        if withdraws:
            self.check(by)
            for task in self.dice.sample(ended := self.tasks("dead", "cancelled"), min(len(ended), 1)):
                self.stops[task].add(FOR_GOOD)
                self.command("cancel", task)
            self.client.queue.resume("work")
        self.settle()
        self.check(by)

    def check(self, by: str) -> None:
        """Compare the tasks that have come back since the last check with the model."""
        self.client.topic.publish("marks", by)
        for event in takewhile(lambda it: it.type == "synod.queue.retried", self.retries):
            task = event.data["task"]
            assert self.stops_of(task) <= {by}, f"task {task} is back after {self.stops_of(task)}\n" + self.story()
            self.stops[task].clear()
            for below in self.below(task):
                self.stops[below].discard(by)

    def below(self, task: int) -> list[int]:
        children = [it.task for it in self.client.queue.list() if it.parent == task]
        return [*children, *(it for child in children for it in self.below(child))]

    def story(self) -> str:
        tasks = [f"{it.task} in {it.queue} below {it.parent}: {it.state}" for it in self.client.queue.list()]
        return "\n".join(self.told + tasks)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_retry_by_a_filter_revives_nothing_that_another_has_stopped(client: Client, seed: int) -> None:
    dice = Random(seed)
    labels, odd = dice.choice([[], ["order=1", "shop=2"]]), dice.choice([None, None, "protected"])
    client.fleet.protect("queue.push", "protected")
    client.queue.push("work", tree(dice, 2, odd), labels=labels)
    history = History(client, dice)
    with working(client, program):
        history.settle()
        history.say_no()
        for _ in range(dice.randint(1, 4)):
            history.happen(dice.choice(["outage", "outage", "progress", "number", "number", "purge", "queue", *labels]))
        retries = [(by, state) for by in [*labels, "work", *LEAVES] for state in ("dead", "cancelled")]
        for by, state in dice.sample(retries, len(retries)):
            history.retry(by, state, withdraws=dice.random() < 0.2)


@pytest.mark.parametrize("seed", SEEDS[: len(SEEDS) // 2])
def test_a_retry_by_label_completes_a_run_after_outages_and_its_own_cancel(client: Client, seed: int) -> None:
    dice = Random(seed)
    client.queue.push("work", tree(dice, 2, None), labels=["order=1"])
    history = History(client, dice)
    with working(client, program):
        history.settle()
        tasks = history.tasks()
        for _ in range(dice.randint(1, 4)):
            history.happen(dice.choice(["outage", "progress", "order=1"]))
        for state in dice.sample(["cancelled", "dead"], 2):
            history.retry("order=1", state)
        history.end_leaves(len(tasks), fail=False)
        assert history.tasks("done") == tasks, history.story()


@pytest.mark.parametrize("seed", SEEDS[: len(SEEDS) // 2])
def test_a_stopped_run_resumes_without_what_was_withdrawn(client: Client, seed: int) -> None:
    dice = Random(seed)
    top = client.queue.push("work", {**tree(dice, 2, None), "waits": True}).task
    history = History(client, dice)
    with working(client, program):
        history.settle()
        task = dice.choice([it for it in history.tasks() if it != top])
        events = [[top], [task], *[[]] * dice.randint(0, 2)]
        for tasks in dice.sample(events, len(events)):
            if tasks:
                history.stop(tasks, FOR_GOOD, "cancel", *tasks)
            else:
                history.happen("outage")
        history.stops[top].clear()
        history.command("retry", top)
        history.settle()
        history.check("")
        assert client.queue.show(task).state not in OPEN, history.story()

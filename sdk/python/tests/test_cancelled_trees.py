"""A tree of bookings is cancelled at each of its effects. It must be undone from its leaves upwards."""

import itertools
import threading
from typing import Any

import pytest
from test_sagas import SAGA
from test_steps import Form, ended, happens
from workers import both, working

import synod
from synod import Client, Task

TREE = ["t", "t0", "t1", "t00", "t01", "t10", "t11"]


@both
@pytest.mark.parametrize("awaits", ["children", "signal", "question"])
def test_a_parent_compensates_after_its_children(client: Client, form: Form, awaits: str) -> None:
    books: dict[tuple[str, str], None] = {}

    async def handle(task: Any, wait: Any) -> None:
        name, root, at, is_interrupted = task.body

        def effect(what: str) -> None:
            is_first, books[what, name] = (what, name) not in books, None
            if name == at and is_first:
                client.queue.cancel(root or task.id)
                if is_interrupted:  # The step gets no record, as if its worker had died.
                    task._client.queue.release(task.id, task.fence)

        await wait(task.step("book", effect, "book"))
        try:
            below = [[one, root or task.id, at, is_interrupted] for one in TREE if one[:-1] == name]
            children = [await wait(task.spawn("work", body)) for body in below]
            await wait(task.gather(children if awaits == "children" else []))
            await wait(task.ask("Done?") if awaits == "question" else task.receive("done"))
        except synod.TaskCancelled:
            await wait(task.step("undo", effect, "undo"))
            raise

    with working(client, form(handle), concurrency=4, **SAGA):
        for case in itertools.product(TREE, [False, True]):
            books.clear()
            assert ended(client, client.queue.push("work", ["t", None, *case]).task).state == "cancelled"
            undone = [name for what, name in books if what == "undo"]
            assert sorted(undone) == sorted(name for what, name in books if what == "book"), case
            assert all(undone.index(name) < undone.index(name[:-1]) for name in undone if name != "t"), case


def test_a_parent_gets_the_result_of_a_child_that_outruns_the_cancel(client: Client) -> None:
    undone, is_booking, may_end = list[str](), threading.Event(), threading.Event()

    def handle(task: Task) -> Any:
        if task.body == "child":
            return task.step("book", lambda: (is_booking.set(), may_end.wait(), "room 7")[-1])
        [booking] = task.gather([task.spawn("work", "child")])
        try:
            task.receive("arrived")
        except synod.TaskCancelled:
            task.step("undo", undone.append, booking)

    with working(client, handle, concurrency=2, **SAGA):
        task, suspensions = client.queue.push("work").task, client.events(after="0", event="queue.suspended")
        try:
            next(suspensions)
            is_booking.wait()
            client.queue.cancel(task)
            next(suspensions)
            assert "when its children have ended" in " ".join(client.queue.why(task).because)
        finally:
            may_end.set()
        assert (ended(client, task).state, undone) == ("cancelled", ["room 7"])
    assert f"retry {task} --from STEP" in " ".join(client.queue.why(task).because)


def test_a_running_child_without_a_grace_period_leaves_a_warning(client: Client) -> None:
    with working(client, lambda task: task.gather([task.spawn("plain")]), **SAGA):
        happens(client, "suspended", task := client.queue.push("work").task)
        client.queue.claim("plain")
        client.queue.cancel(task)
        assert ended(client, task).state == "cancelled"
    assert "was cancelled while it ran" in " ".join(client.queue.why(task).because)

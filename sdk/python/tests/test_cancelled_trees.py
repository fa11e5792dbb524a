"""A tree of bookings is cancelled and retried. It must be undone from its leaves upwards, and booked only once."""

import itertools
import threading
from typing import Any

import pytest
from test_sagas import SAGA, fail
from test_steps import Form, ended, happens
from workers import both, working

import synod
from synod import AsyncTask, Client, Task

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
            await wait(task.with_options(shielded=True).step("undo", effect, "undo"))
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
            task.with_options(shielded=True).step("undo", undone.append, booking)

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


@pytest.mark.parametrize("has_more", [False, True])
def test_a_retry_keeps_the_work_of_a_child_that_outlived_its_parent(client: Client, has_more: bool) -> None:
    booked, is_booking, may_end = list[int](), threading.Event(), threading.Event()

    def handle(task: Task) -> Any:
        if task.body == "slow":
            task.step("book", lambda: (booked.append(task.id), is_booking.set(), may_end.wait()))
            return task.step("confirm", str, "room") if has_more else "room"
        if task.body == "bad":
            return task.with_options(retries=0).step("book", lambda: is_booking.wait() and (may_end.is_set() or fail()))
        return task.gather([task.spawn("work", "slow"), task.spawn("work", "bad")])

    with working(client, handle, concurrency=3, **SAGA):
        try:
            ended(client, task := client.queue.push("work").task)
            with pytest.raises(synod.ConflictError, match="still being cancelled"):
                client.queue.retry(task)
        finally:
            may_end.set()
        ended(client, booked[0])
        assert ("its parent has not got its result" in str(client.queue.why(task).because)) != has_more
        client.queue.retry(task)
        assert (ended(client, task).result, len(booked)) == (["room", True], 1)


@pytest.mark.parametrize("trouble", ["child", "forced", "parent"])
def test_a_retry_waits_for_each_compensation(client: Client, trouble: str) -> None:
    books, faults, children = list[str](), {trouble}, list[int]()

    def handle(task: Task) -> None:
        def undo() -> None:
            if "forced" in faults and task.body == "child":
                return client.queue.cancel(task.id, force=True) and None
            return fail() if task.body in faults else books.append(f"undo {task.body}")

        task.step("book", books.append, f"book {task.body}")
        try:
            if task.body == "parent":
                task.gather([task.spawn("work", "child")])
            elif task.step("cancel", lambda: bool(faults and (children.append(task.id), client.queue.cancel(root)))):
                task.receive("arrived")
        except synod.TaskCancelled:
            task.with_options(retries=0, shielded=True).step("undo", undo)
            raise

    root = client.queue.push("work", "parent").task
    with working(client, handle, cancel_grace=600):
        ended(client, root)
        faults.clear()
        if trouble != "parent":
            assert f"task {children[0]}, below it, has not" in " ".join(client.queue.why(root).because)
            with pytest.raises(synod.ConflictError, match="continue its compensation"):
                client.queue.retry(root, from_="book")
        client.queue.retry(unfinished := root if trouble == "parent" else children[0])
        assert ended(client, unfinished).state == "cancelled"
        assert sorted(books) == ["book child", "book parent", "undo child", "undo parent"]
        client.queue.retry(root, from_="book")
        assert (ended(client, root).state, books[4:]) == ("done", ["book parent", "book child"])


@pytest.mark.parametrize("is_late", [False, True])
def test_a_child_is_retried_only_while_its_parent_can_use_it(client: Client, is_late: bool) -> None:
    tries = itertools.count()

    def handle(task: Task) -> Any:
        if task.body:
            return task.with_options(retries=0).step("book", lambda: next(tries) or fail())
        child = task.spawn("work", "child")
        task.receive("go")
        return task.step("report", str, str(task.gather([child], return_exceptions=True)))

    with working(client, handle, **SAGA):
        happens(client, "suspended", task := client.queue.push("work").task)
        ended(client, child := next(one.child for one in client.queue.steps(task)))
        if not is_late:
            client.queue.retry(child)
        client.queue.signal(task, "go")
        assert (ended(client, task).result == "[1]") != is_late
    if is_late:
        with pytest.raises(synod.ConflictError, match="has gone on without it"):
            client.queue.retry(child)
        assert list(client.queue.retry(child, force=True).tasks) == [child]


def test_a_later_signal_does_not_win_a_race_against_the_cancel(client: Client) -> None:
    async def handle(task: AsyncTask) -> None:
        await task.first(task.receive("paid"), task.receive("declined"))

    with working(client, handle, **SAGA):
        happens(client, "suspended", task := client.queue.push("work").task)
    client.queue.cancel(task)
    client.queue.signal(task, "paid")
    with working(client, handle, **SAGA):
        assert ended(client, task).state == "cancelled"


@pytest.mark.parametrize("troubles", [["failure"], ["cancel"], ["failure", "cancel"]])
def test_a_handler_ends_its_children_and_undoes_those_that_are_done(client: Client, troubles: list[str]) -> None:
    undone: list[str] = []

    def handle(task: Task) -> Any:
        if task.body:
            return "room" if task.body == "quick" else task.receive("never")
        children = [task.spawn("work", "quick"), task.spawn("work", "slow")]

        def undo() -> None:
            task.client.queue.cancel([child.id for child in children])
            for result in task.gather(children, return_exceptions=True):
                if not isinstance(result, Exception):
                    task.with_options(shielded=True).step("undo", undone.append, result)

        try:
            task.gather(children[:1])
            task.step(
                "pay",
                lambda: [client.queue.cancel(task.id).index if one == "cancel" else fail() for one in troubles[::-1]],
            )
            task.gather(children)
        except Exception:
            task.with_options(shielded=True).step("children", undo)
            raise

    with working(client, handle, **SAGA):
        ended(client, client.queue.push("work").task)
    assert undone == ["room"]


@pytest.mark.parametrize("is_cancelled", [False, True])
@pytest.mark.parametrize("undoes_in", ["step", "child"])
def test_no_retry_forgets_the_compensation_of_a_failure(client: Client, is_cancelled: bool, undoes_in: str) -> None:
    books, faults = list[str](), {"check", "undo"}

    def effect(name: str) -> None:
        if name == "undo" and is_cancelled:
            client.queue.cancel(root)
        return fail() if name in faults else books.append(name)

    def handle(task: Task) -> Any:
        once = task.with_options(retries=0, shielded=True)
        if task.body == "undo":
            return once.step("undo", effect, "undo")
        if task.body == "parent":
            return task.gather([task.spawn("work", "child", name="child")])
        task.step("book", effect, "book")
        try:
            return once.step("check", effect, "check")
        except OSError:
            once.step(
                "undo", lambda: effect("undo") if undoes_in == "step" else task.gather([task.spawn("work", "undo")])
            )
            raise

    root = client.queue.push("work", "parent").task
    with working(client, handle, **SAGA):
        ended(client, root)
        child = next(one.child for one in client.queue.steps(root))
        faults.clear()
        for task, step in (root, "child"), (child, "book"):
            with pytest.raises(synod.ConflictError, match="continue its compensation"):
                client.queue.retry(task, from_=step)
        client.queue.retry(child)
        assert (ended(client, child).state, books) == ("dead", ["book", "undo"])
        client.queue.retry(root, from_="child")
        assert (ended(client, root).state, books[2:]) == ("done", ["book", "check"])


def test_a_cancel_reaches_the_children_while_their_parent_has_no_worker(client: Client) -> None:
    async def handle(task: AsyncTask) -> None:
        await task.gather([await task.spawn("plain")])

    with working(client, handle, **SAGA):
        happens(client, "suspended", task := client.queue.push("work").task)
    client.queue.cancel(task)
    assert not client.queue.claim("plain").tasks
    client.queue.cancel(task, force=True)
    client.queue.retry(task)
    with working(client, handle, **SAGA):
        assert ended(client, task).state == "cancelled"
    client.queue.retry(marker := client.queue.cancel(client.queue.push("other").task).tasks[0])
    retried = itertools.islice(client.events(after="0", event="queue.retried"), 2)
    assert [event.data["task"] for event in retried] == [task, marker], "the child is not revived"

"""An answer covers one question, and no code runs behind a question without an answer."""

import asyncio
import sys
from collections.abc import Callable
from contextlib import suppress
from threading import Event as Flag
from typing import Any

import pytest
from workers import both, stops, working

import synod
from synod import AsyncTask, Client, Task

DELETE = "Delete the next file?"


def play(client: Client, task: int, *answers: Any) -> list[str | None]:
    """Answer the questions of a task, and return them when it has ended."""
    asked, left = [], list(answers)
    for shown in stops(client, task):
        if shown.state != "parked":
            break
        asked.append(shown.question)
        client.queue.answer(task, left.pop(0))
    assert not left
    return asked


@both
def test_an_answer_counts_for_one_call_with_its_words_and_options(client: Client, form: Callable[..., Any]) -> None:
    async def handle(task: Any, wait: Any) -> list[Any]:
        options = [["yes", "no"], ["yes", "no"], ["all", "none"], []]
        return [await wait(task.ask(DELETE, one)) for one in options]

    with working(client, form(handle)):
        task = client.queue.push("work").task
        play(client, task, "yes", "no", "none", None)
    assert client.queue.show(task).result == ["yes", "no", "none", None]


@both
def test_an_answer_that_is_delivered_again_is_no_new_one(client: Client, form: Callable[..., Any]) -> None:
    async def handle(task: Any, wait: Any) -> list[Any]:
        first = await wait(task.ask(DELETE))
        if task.attempt == 1:
            raise ValueError("before any note")
        if task.attempt == 2:
            await wait(task.client.queue.progress(task.id, task.fence, b"\xff"))
            raise ValueError("after a note")
        return [first, await wait(task.ask(DELETE)), list(task.note), task.answers]

    with working(client, form(handle)):
        task = client.queue.push("work", backoff_ms=0).task
        play(client, task, "yes", "no")
    assert client.queue.show(task).result == ["yes", "no", [255], {DELETE: "no"}]


@both
def test_a_question_that_was_cancelled_has_no_answer(client: Client, form: Callable[..., Any]) -> None:
    async def handle(task: Any, wait: Any) -> list[Any]:
        return [await wait(task.ask(DELETE)), await wait(task.ask(DELETE))]

    with working(client, form(handle)):
        task = client.queue.push("work").task
        parked = stops(client, task)
        next(parked)
        client.queue.answer(task, "yes")
        next(parked)
        client.queue.cancel(task)
        client.queue.retry(task)
        assert next(parked).state == "parked"
        client.queue.answer(task, "no")
        assert next(parked).result == ["yes", "no"]


def test_answers_survive_a_worker_that_is_stopped(client: Client) -> None:
    answered = Flag()

    def handle(task: Task) -> list[Any]:
        first = task.ask(DELETE)
        while not answered.is_set() or not task.client.kv.list().keys:
            answered.set()
        return [first, task.ask(DELETE)]

    task = client.queue.push("work").task
    parked = stops(client, task)
    with working(client, handle, grace=0):
        next(parked)
        client.queue.answer(task, "yes")
        assert answered.wait(20)
    client.kv.put("go", True)
    with working(client, handle):
        assert next(parked).state == "parked"
        client.queue.answer(task, "no")
        assert next(parked).result == ["yes", "no"]


@pytest.mark.parametrize("note", ["half", {"note": "half", "answers": {"first?": "yes"}}])
def test_a_task_that_an_older_worker_parked_goes_on(client: Client, note: Any) -> None:
    def handle(task: Task) -> list[Any]:
        return [task.ask(question, ["yes"]) for question in ("second?", "first?", "second?")] + [task.note]

    task = client.queue.push("work").task
    [claimed] = client.as_agent("old").queue.claim("work").tasks
    with client.as_agent("old").txn() as txn:
        txn.queue.progress(task, claimed.fence, note)
        txn.queue.park(task, claimed.fence, "second?", options=["yes"])
    answers = ["no", "yes", "again"] if note == "half" else ["no", "again"]
    with working(client, handle):
        play(client, task, *answers)
    assert client.queue.show(task).result == ["no", "yes", "again", "half"]


@pytest.mark.parametrize("answers", [{DELETE: "yes"}, [1], {"": 7}])
def test_a_note_is_never_taken_for_answers(client: Client, answers: Any) -> None:
    note = {"note": 1, "answers": answers}

    def handle(task: Task) -> list[Any]:
        if task.attempt == 1:
            task.progress(note)
            raise ValueError("again")
        return [task.ask(DELETE), task.note]

    with working(client, handle):
        task = client.queue.push("work", backoff_ms=0).task
        play(client, task, "no")
    assert client.queue.show(task).result == ["no", note]


@pytest.mark.parametrize("changes", ["words", "options"])
def test_a_question_that_changes_stops_the_task(client: Client, changes: str) -> None:
    drafts = iter([1, 2, 1])

    def handle(task: Task) -> Any:
        draft = f"draft {next(drafts)}"
        with suppress(Exception):
            return task.ask(f"Publish {draft}?") if changes == "words" else task.ask("Publish?", [draft])

    with working(client, handle):
        task = client.queue.push("work").task
        parked = stops(client, task)
        assert next(parked).state == "parked"
        client.queue.answer(task, "no")
        assert next(parked).state == "dead"
        client.queue.retry(task)
        assert next(parked).result == "no"


def test_concurrent_questions_get_their_own_answers(client: Client, caplog: pytest.LogCaptureFixture) -> None:
    order = ["a", "b", "c", "d", "e"]

    async def handle(task: AsyncTask) -> Any:
        same = await asyncio.gather(*(task.ask(DELETE) for _ in range(3)))
        order.append(order.pop(0))  # In each run, a question without an answer comes first.
        own = await asyncio.gather(*(task.ask(name) for name in order))
        return [same, dict(zip(order, own, strict=True))]

    with working(client, handle):
        task = client.queue.push("work").task
        numbers = iter(range(3))
        for shown in stops(client, task):
            if shown.state != "parked":
                break
            client.queue.answer(task, next(numbers) if shown.question == DELETE else shown.question)
    assert client.queue.show(task).result == [[0, 1, 2], {name: name for name in order}]
    assert "not used" not in caplog.text


@both
@pytest.mark.parametrize("then", ["return", "raise", "call"])
def test_a_function_that_catches_its_question_changes_nothing(
    client: Client, form: Callable[..., Any], then: str
) -> None:
    async def handle(task: Any, wait: Any) -> Any:
        with suppress(BaseException):
            return await wait(task.ask(DELETE))
        if then == "raise":
            raise synod.FatalError("no answer")
        if then == "call":
            with suppress(Exception):
                await wait(task.client.in_space(client.space_name).kv.put("deleted", True))
        return "deleted"

    with working(client, form(handle)):
        task = client.queue.push("work").task
        play(client, task, "no")
    shown = client.queue.show(task)
    assert (shown.result, shown.history, client.kv.list().keys) == ("no", [], [])


@pytest.mark.parametrize("how", ["gather", "wait", *["group"] * (sys.version_info >= (3, 11))])
def test_a_question_in_a_branch_ends_the_whole_coroutine(client: Client, how: str) -> None:
    passed = []

    async def handle(task: AsyncTask) -> None:
        if how == "gather":
            await asyncio.gather(task.ask(DELETE), return_exceptions=True)
        elif how == "wait":
            await asyncio.wait([asyncio.create_task(task.ask(DELETE))])
        else:
            async with asyncio.TaskGroup() as group:
                group.create_task(task.ask(DELETE))
        passed.append(task.answers)

    with working(client, handle):
        task = client.queue.push("work").task
        parked = stops(client, task)
        next(parked)
        assert not passed
        client.queue.answer(task, "yes")
        assert next(parked).history == []
    assert passed == [{DELETE: "yes"}]


@both
def test_a_question_that_cannot_be_asked_fails_the_task(client: Client, form: Callable[..., Any]) -> None:
    async def handle(task: Any, wait: Any) -> Any:
        task.used(tokens=3)
        with suppress(Exception):
            await wait(task.ask("Which?", ["one"] * 33))
        return "deleted"

    with working(client, form(handle)):
        shown = next(stops(client, client.queue.push("work").task))
    assert (shown.state, shown.attempts) == ("dead", 1)
    assert shown.history[0].reason.startswith("InvalidError: ")

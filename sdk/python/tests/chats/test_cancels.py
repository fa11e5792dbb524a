"""An order with an agent is cancelled at each request, effect and question. Its function compensates, in a replay."""

import itertools
from collections import Counter
from concurrent.futures import Future
from contextlib import suppress

import pytest
from desk import Desk
from test_chats import IS_LONG, desk, desks, questions

from synod import Client, ConflictError

__all__ = ["desk", "desks"]

PARALLEL = "tree"


def cancel_at(client: Client, desk: Desk, text: str, place: int) -> tuple[int, int]:
    """Run an order. Return it, and how many requests, effects and questions its agents had."""
    events, answered, pushed = itertools.count(), set(), Future[int]()

    def cancels() -> bool:
        return next(events) == place and bool(client.queue.cancel(pushed.result()))

    desk.before, desk.requests, desk.effects = cancels, [], []
    pushed.set_result(task := client.queue.push("order", text, exclusive="ada").task)
    for one in questions(client, task):
        if (one.task, one.question_id) not in answered:
            answered.add((one.task, one.question_id))
            if one.question == "Undo?" or not cancels():
                with suppress(ConflictError):  # The cancel has closed it.
                    client.queue.answer(one.task, "yes", question_id=one.question_id)
    return task, next(events)


@pytest.mark.parametrize("text", ["look", "refund", "pass refund", "pass errand", PARALLEL])
def test_a_cancel_anywhere_in_an_agent_reaches_its_function(client: Client, desk: Desk, text: str) -> None:
    task, count = cancel_at(client, desk, text, -1)
    assert (client.queue.show(task).state, count > 2) == ("done", True)
    for place in range(0, count, 1 if IS_LONG or text != PARALLEL else 4):
        task, events = cancel_at(client, desk, text, place)
        books = [one.name for one in client.queue.steps(task) if one.name in ("ship", "undo")]
        assert (client.queue.show(task).state, books) == ("cancelled", ["undo"]), (place, client.queue.why(task))
        # The other branch may be in a call that it has begun before the cancel, or ask a question.
        assert events <= place + (3 if text == PARALLEL else 1), (place, desk.requests[-3:], desk.effects)
        paid = [(one.text, one.stage) for one in desk.requests] + [(one["tool"], one["input"]) for one in desk.effects]
        assert max(Counter(paid).values()) == 1, (place, paid)

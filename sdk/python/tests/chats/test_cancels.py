"""An order with an agent fails, or is cancelled at each of its events. Its function compensates, in a replay."""

import itertools
import threading
from collections import Counter
from concurrent.futures import Future
from contextlib import suppress
from typing import Any

import pytest
from desk import Desk
from test_chats import IS_LONG, desk, desks, only, questions

from synod import Client, ConflictError

__all__ = ["desk", "desks"]

PARALLEL = "tree"
UNDONE = "cancelled", {"undo": True}
"""The result of `undo` says whether the function has got a cancel."""


def books(client: Client, task: int) -> tuple[str, dict[str, Any]]:
    return client.queue.show(task).state, {
        one.name: one.result for one in client.queue.steps(task) if one.name in ("ship", "undo")
    }


def cancel_at(client: Client, desk: Desk, text: str, place: int, **terms: Any) -> tuple[int, int]:
    """Run an order. Return it, and how many requests, effects and questions its agents had."""
    events, answered, pushed, lock = itertools.count(), set(), Future[int](), threading.Lock()

    def cancels() -> bool:
        with lock:  # The other branch waits until the node has the cancel.
            return next(events) == place and bool(client.queue.cancel(pushed.result()))

    desk.before, desk.requests, desk.effects = cancels, [], []
    pushed.set_result(task := client.queue.push("order", text, exclusive="ada", **terms).task)
    for one in questions(client, task):
        if (one.task, one.question_id) not in answered:
            answered.add((one.task, one.question_id))
            if one.question == "Undo?" or not cancels():
                with suppress(ConflictError):  # The cancel has closed it.
                    client.queue.answer(one.task, "yes", question_id=one.question_id)
    return task, next(events)


@pytest.mark.sample(2)
@pytest.mark.parametrize("text", ["refund nested", "pass refund", "pass errand", "pass look careless", PARALLEL])
def test_a_cancel_anywhere_in_an_agent_reaches_its_function(client: Client, desk: Desk, text: str) -> None:
    task, count = cancel_at(client, desk, text, -1)
    assert (client.queue.show(task).state, count > 2) == ("done", True)
    for place in range(0, count, 1 if IS_LONG or text != PARALLEL else 4):
        task, events = cancel_at(client, desk, text, place)
        assert books(client, task) == UNDONE, (place, client.queue.why(task))
        # The other branch may be in a call that it has begun before the cancel, or ask a question.
        assert events <= place + (3 if text == PARALLEL else 1), (place, desk.requests[-3:], desk.effects)
        paid = [(one.text, one.stage) for one in desk.requests] + [(one["tool"], one["input"]) for one in desk.effects]
        assert max(Counter(paid).values()) == 1, (place, paid)


@pytest.mark.parametrize("status", [429, 503])
def test_a_cancel_does_not_wait_for_a_provider(client: Client, desk: Desk, status: int) -> None:
    for place, text in enumerate(["pass look", "pass look/look"]):
        desk.faults[text, 0] = [status]
        task, events = cancel_at(client, desk, "pass look", place)
        assert (books(client, task), events) == (UNDONE, place + 1), client.queue.why(task)


@pytest.mark.parametrize("text", ["pass look", "pass look careless nested"])
def test_an_agent_without_budget_compensates(client: Client, desk: Desk, text: str) -> None:
    for budget in ({"tokens": 1}, {"calls": 1}):
        task, _ = cancel_at(client, desk, text, -1, budget=budget, unattended=True)
        assert books(client, task) == UNDONE, client.queue.why(task)


def test_a_refused_prompt_reaches_the_function(client: Client, desk: Desk) -> None:
    task, _ = cancel_at(client, desk, "bad", -1)
    assert books(client, task) == ("dead", {"undo": False})
    assert "scripted" in client.queue.show(task).history[-1].reason


@pytest.mark.parametrize("text", ["look bug before", "look bug after", "look nested bug after"])
def test_corrected_code_does_not_go_on_after_a_compensation(client: Client, desk: Desk, text: str) -> None:
    task, _ = cancel_at(client, desk, text, -1, backoff_ms=0)
    assert (books(client, task), len(desk.requests)) == (("dead", {"undo": False}), 2 * ("after" in text))
    assert "without the recorded step `approve`" in client.queue.show(task).history[-1].reason


@only("pydantic_ai", "openai_agents")
def test_a_model_is_not_asked_again_after_a_compensation(client: Client, desk: Desk) -> None:
    desk.faults["look", 0], desk.faults["look", 1] = ["unknown tool"], ["unknown tool"]
    task, _ = cancel_at(client, desk, "look", -1)
    paid = len(desk.requests)
    client.queue.retry(task)
    client.queue.await_(task, wait_ms=60_000)
    assert (books(client, task), len(desk.requests)) == (("dead", {"undo": False}), paid)
    assert "reply of a model stays" in " ".join(client.queue.why(task).because)


@only("pydantic_ai", "openai_agents")
@pytest.mark.parametrize("text", ["look retried", "look retried nested", "pass look retried"])
def test_each_try_of_a_step_gets_another_reply(client: Client, desk: Desk, text: str) -> None:
    # Pydantic AI itself asks once more.
    asked, stage = text + "/look" * ("pass" in text), 1 + (desk.adapter == "pydantic_ai")
    for count, end in (2, ("done", {"ship": 0})), (3, ("dead", {"undo": False})):
        desk.faults[asked, 1] = ["unknown tool"]
        desk.faults[asked, stage] = ["unknown tool"] * count
        task, _ = cancel_at(client, desk, text, -1, attempts_max=1)
        assert (books(client, task), len(desk.effects)) == (end, 1), client.queue.why(task)
        paid = Counter((one.text, one.stage) for one in desk.requests)
        assert (paid.pop((asked, stage)), set(paid.values())) == (3, {1})
        assert "give such steps" not in " ".join(client.queue.why(task).because)


@only("pydantic_ai", "openai_agents", "langgraph")
@pytest.mark.parametrize("text", ["clash", "clash nested", "pass clash"])
def test_a_running_tool_ends_before_the_compensation(client: Client, desk: Desk, text: str) -> None:
    task, _ = cancel_at(client, desk, text, -1)
    assert books(client, task) == ("dead", {"undo": False})
    assert [one["tool"] for one in desk.effects] == ["work"] * 100 + ["look", "release"]


@only("pydantic_ai", "openai_agents", "langgraph")
@pytest.mark.parametrize("text", ["look overdue", "pass look overdue nested"])
def test_a_timeout_waits_for_a_running_tool(client: Client, desk: Desk, text: str) -> None:
    agents, work = 1 + ("pass" in text), ["work"] * 20 + ["look"]
    task, _ = cancel_at(client, desk, text, -1)
    assert books(client, task) == ("dead", {"undo": False})
    assert ([one["tool"] for one in desk.effects], len(desk.requests)) == ([*work, "release"], agents)
    task, _ = cancel_at(client, desk, f"{text} retried", -1)
    assert books(client, task) == ("done", {"ship": 0})
    assert ([one["tool"] for one in desk.effects], len(desk.requests)) == (work, 2 * agents)


@only("pydantic_ai", "openai_agents", "langgraph")
@pytest.mark.parametrize("text", ["refund nested coupon", "pass refund nested coupon"])
def test_a_handled_failure_does_not_keep_a_cancel_from_an_approval(client: Client, desk: Desk, text: str) -> None:
    for place in range(3 if "pass" in text else 2):
        task, _ = cancel_at(client, desk, text, place)
        assert (books(client, task), desk.effects) == (UNDONE, []), (place, client.queue.why(task))


@only("pydantic_ai", "openai_agents", "langgraph")
def test_only_the_program_keeps_a_try_from_repeating_a_sub_agent(client: Client, desk: Desk) -> None:
    for text, end in ("beside", ("done", {"ship": 0})), ("beside handled", ("dead", {"undo": False})):
        desk.faults[f"pass look {text}/look", 0] = [503]
        task, _ = cancel_at(client, desk, f"pass look {text}", -1)
        assert books(client, task) == end, client.queue.why(task)
        assert max(Counter((one.text, one.stage) for one in desk.requests if not one.fault).values()) == 1


@only("pydantic_ai", "openai_agents", "langgraph")
def test_an_agent_that_is_run_again_gets_new_replies(client: Client, desk: Desk) -> None:
    task, _ = cancel_at(client, desk, "refund twice", -1)
    assert books(client, task) == ("done", {"ship": 0}), client.queue.why(task)
    assert set(Counter((one.text, one.stage) for one in desk.requests).values()) == {2}

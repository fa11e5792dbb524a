"""What a task knows of its caller, and how it rejects a call."""

import logging
from contextlib import suppress
from typing import Any

import pytest
from exposed import Caller, message, state
from outside import ended
from workers import both, working

from synod import Client


def test_a_task_knows_its_caller_conversation_and_metadata(client: Client) -> None:
    seen: list[Any] = []
    ann, bob = Caller(client), Caller(client, "bob")
    with working(client, lambda task: seen.append((task.conversation, task.caller, task.metadata, task.text))):
        for caller, more in (ann, {"metadata": {"tone": "dry"}}), (ann, {}), (bob, {}):
            caller.call("SendMessage", message=message(contextId="chat"), **more)
        ended(client, {"parts": [{"text": "bolt"}], "requestMetadata": {"a": 1}})
    first, other = seen[0][0], seen[2][0]
    assert first != other
    assert seen == [
        (first, "ann", {"tone": "dry"}, "hello"),
        (first, "ann", {}, "hello"),
        (other, "bob", {}, "hello"),
        (None, None, {}, "bolt"),
    ]


@both
@pytest.mark.parametrize("place", ["first", "replay", "step", "caught"])
def test_a_rejection_ends_the_task(client: Client, form: Any, place: str, caplog: pytest.LogCaptureFixture) -> None:
    async def handle(task: Any, wait: Any) -> str:
        def check() -> None:
            with suppress(BaseException if place == "caught" else Exception):
                task.reject("€" * 400)

        if place != "first":
            await wait(task.sleep("nap", 0.01))
        if place in ("step", "caught"):
            await wait(task.with_options(retries=2).step("check", check))
        else:
            check()
        return "accepted"

    ann = Caller(client)
    task = int(ann.send()["id"])
    with working(client, form(handle)):
        client.queue.await_(task, wait_ms=30_000)
    shown, done = client.queue.show(task), ann.call("GetTask", id=str(task))
    assert (shown.state, shown.attempts, shown.history[-1].reason) == ("dead", 1, "€" * 333)
    assert "check" not in [step.name for step in client.queue.steps(shown.task).steps]
    assert not [record for record in caplog.records if record.exc_info or record.levelno > logging.WARNING]
    assert (state(done), done["status"]["message"]["parts"][0]["text"][-333:]) == ("REJECTED", "€" * 333)

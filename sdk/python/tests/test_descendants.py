"""A run that reaches `descendants_max` waits for a person, whichever call has met the limit."""

from typing import Any

import pytest
from test_steps import ended
from workers import working

from synod import Client, Task


def batch(task: Task[Any]) -> Any:
    return len(task.gather([task.spawn("pay") for _ in range(5)]))


def supervisor(task: Task[Any]) -> Any:
    task.gather([task.spawn("pay")])
    return 5 if task.body == 4 else task.restart(task.body + 1)


def nested(task: Task[Any]) -> Any:
    return task.gather([task.spawn("work", task.body + 1)])[0] if task.body < 5 else 5


@pytest.mark.parametrize("program", [batch, supervisor, nested])
@pytest.mark.parametrize("answer", ["yes", "no", "a higher limit"])
def test_it_goes_on_or_ends_with_the_answer(client: Client, program: Any, answer: str) -> None:
    client.space.set("descendants_max", 3)
    top = client.queue.push("work", 0, attempts_max=2, backoff_ms=0).task
    with working(client, program), working(client, lambda _: None, "pay"):
        refused = client.queue.show(next(client.events(after="0", event="queue.failed")).data["task"])
        assert (refused.state, refused.attempts) == ("waiting", 0)
        if answer in ("yes", "no"):
            client.queue.answer(client.queue.list(queue="fleet").tasks[0].task, answer)
        else:
            client.space.set("descendants_max", 10)
        end = ended(client, top)
    assert (end.state, end.result) == ("dead", None) if answer == "no" else ("done", 5)
    assert ("has said no" in str(client.queue.why(refused.task).because)) == (answer == "no")

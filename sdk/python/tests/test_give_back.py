"""A branch gives its task back while another one is about to ask the node."""

from workers import stops, working

from synod import Client, Task
from synod._replay import reruns
from synod._replay.machine import Need
from synod._replay.run import Request


def test_the_release_outlasts_a_request_that_was_prepared_before_it(client: Client) -> None:
    def handle(task: Task) -> None:
        if not runs:
            runs.append(run := task._run)
            task.step("first", int)
            request = Request(Need.WATCH, [{"signal": "go", "occurrence": 1, "seen": 0}], 0)
            reruns.give_back(run)
            run.send(request)
            run.check()

    runs: list[object] = []
    with working(client, handle):
        end = next(stops(client, client.queue.push("work").task))
    assert (end.state, end.attempts) == ("done", 1)

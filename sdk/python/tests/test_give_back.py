"""A branch gives its task back while another one is about to ask the node."""

from workers import stops, working

from synod import Client, Task
from synod._replay import reruns
from synod._replay.machine import Need
from synod._replay.run import Request


def test_the_release_outlasts_a_request_that_was_prepared_before_it(client: Client) -> None:
    def handle(task: Task) -> None:
        task.step("first", int)
        if not runs:
            runs.append(run := task._run)
            request = Request(Need.WATCH, [{"signal": "go", "occurrence": 1, "seen": 0}], 0)
            reruns.give_back(run)
            run.send(request)
            run.check()
        task.receive("go")

    runs: list[object] = []
    with working(client, handle):
        task = client.queue.push("work").task
        next(iter(client.events(after="0", event="queue.released")))
        client.queue.signal(task, "go")
        end = next(stops(client, task))
    assert (end.state, end.attempts) == ("done", 1)

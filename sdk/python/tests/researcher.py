"""An agent with five subtasks and an approval, on one slot. It prints each point that it reaches, and waits for a line.

The argument is `def` or `async`.
"""

import os
import sys
from typing import Any

import synod
from synod._transport.io import finish


async def research(task: Any, wait: Any) -> Any:
    def point(name: str) -> None:
        print(task.id, task.fence, name, flush=True)
        if not sys.stdin.readline():
            os._exit(0)

    def model(name: str, answer: Any) -> Any:
        task.used(tokens=10)
        task.emit(f"{name};")
        point(f"in {name}")
        return answer

    async def step(name: str, answer: Any) -> Any:
        result = await wait(task.step(name, model, name, answer))
        point(f"after {name}")
        return result

    if task.body != "topic":
        return await step(f"search {task.body}", task.body.upper())
    children = []
    for query in await step("plan", list("abcde")):
        children.append(await wait(task.spawn("work", query, attempts_max=20, backoff_ms=0)))
        point(f"spawned {query}")
    found = await wait(task.gather(children))
    point("gathered")
    draft = await step("write", "".join(found))
    answer = await wait(task.ask(f"Publish this? {draft}", ["yes", "no"]))
    point("answered")
    return draft if answer == "yes" else None


async def at_once(value: Any) -> Any:
    return value


async def in_loop(task: Any) -> Any:
    return await research(task, lambda call: call)


# `workers.both` does the same, but importing pytest would double the time of each start.
handler = in_loop if sys.argv[1] == "async" else lambda task: finish(research(task, at_once))
synod.Worker("work", handler, name=f"researcher-{os.getpid()}").run()

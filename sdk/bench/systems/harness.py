"""What the Python programs of all systems share. `harness.mjs` is the same for JavaScript.

    PROGRAM client                     reads orders from stdin: bulk, call
    PROGRAM work QUEUE CONCURRENCY     carries out tasks; stdin asks how fast that went

A task has a `kind`: `noop`, or `wait` for one second.
On a queue whose name begins with `steps`, a task is a workflow with `STEPS` such steps, one after the other.
One of the kind `run` has the size of a run of an agent: a body, a result and steps with `RUN_BYTES` of text each.
"""

import asyncio
import inspect
import json
import os
import random
import sys
import time
from _thread import start_new_thread  # Imported by name, so that gevent does not replace them.
from collections.abc import Callable
from time import monotonic, sleep
from typing import Any

Body = dict[str, str]
STEPS = 100
RUN_STEPS, RUN_BYTES = 35, 10_800
_ticks: list[float] = []
_TEXT = " ".join(inspect.getsource(inspect).split())


def payload(body: Body) -> str:
    """Return the result of a step or a task."""
    if body["kind"] != "run":
        return "ok"
    at = random.randrange(len(_TEXT) - RUN_BYTES)
    return _TEXT[at : at + RUN_BYTES]


def steps(body: Body) -> range:
    """Return the steps of a workflow."""
    return range(RUN_STEPS if body["kind"] == "run" else STEPS)


def handle(body: Body) -> str:
    """Carry out a task on a thread."""
    _ticks.append(monotonic())
    if body["kind"] == "wait":
        time.sleep(1)
        _ticks.append(monotonic())
    return payload(body)


async def handle_async(body: Body) -> str:
    """Carry out a task in an event loop."""
    _ticks.append(monotonic())
    if body["kind"] == "wait":
        await asyncio.sleep(1)
        _ticks.append(monotonic())
    return payload(body)


def has_steps(queue: str) -> bool:
    """Whether the tasks of a queue are workflows."""
    return queue.startswith("steps")


def _say(answer: object) -> None:
    os.write(1, f"@{json.dumps(answer)}\n".encode())


def _meter() -> None:
    """Answer when there are `n` ticks, or `seconds` after the first `skip`, which only fill the slots."""
    for line in sys.stdin:
        order, asked = json.loads(line), monotonic()
        skip, seconds = order["skip"], order["seconds"]
        while len(_ticks) < order["n"]:
            if monotonic() >= (_ticks[skip - 1] + seconds if len(_ticks) > skip else asked + 60):
                break
            sleep(0.02)
        ticks = sorted(_ticks)
        if len(ticks) <= skip:
            _say({"n": len(ticks)})
            continue
        end = ticks[-1] if len(ticks) >= order["n"] else monotonic()
        _say({"n": len(ticks), "rate": (len(ticks) - skip) / (end - ticks[skip - 1]), "wall": end - ticks[0]})
    os._exit(0)


async def _serve(client: Any) -> None:
    async def done(value: Any) -> Any:
        return await value if inspect.isawaitable(value) else value

    if hasattr(client, "open"):
        await done(client.open())
    _say({})
    for line in sys.stdin:
        order = json.loads(line)
        body, queue, size = (
            {"kind": order["kind"], "text": payload(order).ljust(230, "x")},
            order["queue"],
            order["size"],
        )
        times: list[float] = []
        end = monotonic() + order["seconds"]
        while len(times) * size < order["n"] and (before := monotonic()) < end:
            if order["verb"] == "bulk":
                await done(client.bulk(queue, [body] * size))
            elif (result := await done(client.call(queue, body))) != "ok":
                raise ValueError(f"wrong result: {result}")
            times.append(monotonic() - before)
        _say({"n": len(times) * size, "times": times})
    os._exit(0)


def main(client: Any, work: Callable[[str, int], object]) -> None:
    """Run as the arguments say. `client` is a class with the methods `bulk`, `call` and perhaps `open`."""
    if sys.argv[1] == "work":
        start_new_thread(_meter, ())
        work(sys.argv[2], int(sys.argv[3]))
    elif inspect.iscoroutinefunction(client.call):
        asyncio.run(_serve(client()))
    else:
        _serve(client()).send(None)  # A blocking client awaits nothing, and runs without an event loop.

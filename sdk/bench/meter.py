"""Measures what the meter adds before and after a call of a model that answers at once. `SYNOD` names the program."""

import statistics
import time
from collections import defaultdict
from typing import Any

import httpx

import synod
import synod.testing

ROUNDS, CALLS = 5, 200
REQUEST = {"model": "gpt-4o", "messages": [{"role": "user", "content": "tea " * 1_000}]}
ANSWER = {"model": "gpt-4o", "choices": [], "usage": {"prompt_tokens": 1_000, "completion_tokens": 10}}
CASES = {
    "a request that is no call": ("other", None),
    "a call without a budget": ("chat/completions", None),
    "a call under a budget": ("chat/completions", 100),
}

spans: defaultdict[str, list[float]] = defaultdict(list)


def measure(task: synod.Task[Any]) -> None:
    """Make the calls of one case."""
    arrivals = []

    def answer(_: httpx.Request) -> httpx.Response:
        arrivals.append(time.perf_counter())
        return httpx.Response(200, json=ANSWER)

    provider = httpx.Client(transport=httpx.MockTransport(answer))
    for n in range(CALLS):
        begun = time.perf_counter()
        provider.post(f"http://127.0.0.1/v1/{CASES[task.body][0]}", json=REQUEST)
        ended = time.perf_counter()
        task.client.kv.put("key", n)
        spans["one write to the node"].append(time.perf_counter() - ended)
        spans[f"before {task.body}"].append(arrivals[-1] - begun)
        spans[f"after {task.body}"].append(ended - arrivals[-1])


if __name__ == "__main__":
    synod.meter()
    with synod.testing.Node() as node, node.running(synod.Worker("calls", measure)):
        for case in [*CASES] * ROUNDS:
            node.client.queue.call("calls", case, budget=CASES[case][1])
    for name, times in spans.items():
        print(f"{statistics.median(times) * 1000:5.2f} ms  {name}")

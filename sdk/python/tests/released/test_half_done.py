"""The runs that a release has left half done go on with this node and these SDKs. `record.py` stores them."""

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from conftest import SYNOD, Node
from shop import QUEUES, Json, Shop, deadline
from transcripts import calls
from workers import stops

from synod import Client

CASES = [
    pytest.param(archive, program, known, id=f"{archive.name.removesuffix('.tar.gz')}-{program}")
    for archive in sorted(Path(__file__).parent.glob("*.tar.gz"))
    for program, known in json.loads(subprocess.check_output(["tar", "-xzOf", archive, "known.json"])).items()
]
assert CASES

ALL = "[look][sold out][pay][refund]"
RESULTS = {
    "ended": "[look][pay]", "asking": ALL, "nested": f"[pay]{ALL}[look]", "dead": ALL, "killed": ALL, "next": "[look]",
}  # fmt: skip
OUTSTANDING = {
    "ended": ([], []),
    "asking": ([4], ["refund"]),
    "nested": ([2, 3], ["look"]),
    "nested/helper": ([4], ["refund"]),
    "dead": ([3, 4], ["pay", "refund"]),
    "killed": ([3, 4], ["pay", "refund"]),
    "next": ([0, 1], ["look"]),
}
"""The rounds of the model and the calls of tools that each agent has left. `next` is a new turn after `ended`."""
TOKENS, COST = 100, 38
"""Of one call: 70 tokens at $2 for a million, and 30 at $8."""


@pytest.fixture
def stored(archive: Path, tmp_path: Path) -> Iterator[Node]:
    subprocess.run(["tar", "-xzf", archive, "--no-same-owner", "-C", tmp_path], check=True)
    node = Node(tmp_path / "node")
    yield node
    node.kill()


def of(order: str, items: list[Json]) -> list[Json]:
    return [item for item in items if item["order"] == order]


def finish(client: Client, task: int) -> None:
    """Approve all that a task asks for, until it has ended."""
    for shown in stops(client, task):
        if shown.state == "parked":
            assert "refund" in shown.question
            client.queue.answer(task, "yes")
        elif shown.state in ("done", "dead"):
            assert shown.state == "done", client.queue.why(task).because
            return


@pytest.mark.parametrize(("archive", "program", "known"), CASES)
def test_stored_runs_go_on_and_repeat_nothing(stored: Node, program: str, known: Json) -> None:
    shop, client, tasks = Shop(), Client(data=stored.data, space=program), dict(known["tasks"])
    for queue in QUEUES:
        client.queue.retry([tasks[f"{queue} dead"]])
        turn = client.queue.push(queue, f"{queue} next: look", exclusive=f"{queue}-ended", budget=1)
        tasks[f"{queue} next"] = turn.task
    with deadline(), shop.working(stored, program):
        for task in tasks.values():
            finish(client, task)

    for queue in QUEUES:
        for run, (rounds, tools) in OUTSTANDING.items():
            order = f"{queue} {run}"
            requests, effects = of(order, shop.requests), of(order, shop.effects)
            assert ([it["round"] for it in requests], [it["tool"] for it in effects]) == (rounds, tools), order
            # Only adapters keep the history of a conversation.
            earlier = f"{queue} ended" if run == "next" and not program.startswith("meter") else order
            for old in of(earlier, known["requests"]):
                assert all(new["messages"][: len(old["messages"])] == old["messages"] for new in requests), order
            if "pay" in tools:
                assert effects[0] == of(order, known["effects"])[-1], order

    keys = [(it["key"], it["order"], it["tool"]) for it in known["effects"] + shop.effects if it["key"]]
    assert len({key for key, *_ in keys}) == len(set(keys)), "two effects have one key"

    for order, task in tasks.items():
        shown, before = client.queue.show(task), known["transcripts"].get(order, [])
        count = sum(it["order"].split("/")[0] == order for it in known["requests"] + shop.requests)
        assert shown.result == RESULTS[order.split()[1]], order
        assert (shown.usage.tokens, shown.usage.cost) == (count * TOKENS, count * COST), order
        assert [it.total.cost for it in client.fleet.spent("task", str(task))] == [count * COST], order
        assert calls(client, task)[: len(before)] == before, order
        assert [call["synod.cost"] for call in calls(client, task, "chat")] == [COST] * count, order
        assert not client.queue.steps(task, all=True).warnings, order


@pytest.mark.parametrize(("archive", "program", "known"), CASES[:1])
def test_an_erasure_says_that_their_questions_stay(stored: Node, program: str, known: Json) -> None:
    task = known["tasks"][f"{QUEUES[0]} asking"]
    words = ["redact", "--task", str(task), "--reason", "asked", "--yes", "--force", "--space", program]
    done = subprocess.run([SYNOD, *words, "--data", stored.data], capture_output=True, text=True)
    assert (done.returncode, f"and the tasks {task};" in done.stdout) == (5, True), done

"""The same agent of 6 calls and 5 tools in each framework: under a budget, and killed in its fourth call.

The frameworks cannot share one environment, so `-k` selects a group.
"""

from pathlib import Path

import pytest
from billing import Billing, Workers, account, question
from transcripts import calls

from synod import Client

ADAPTERS = ["pydantic_ai", "pydantic_ai_with_anthropic", "openai_agents", "langgraph", "vercel.js"]
GROUPS = {
    "newest": [*ADAPTERS, "openai", "anthropic", "openai.js", "anthropic.js"],
    "oldest": ["crewai"],
    "large": ["google_adk", "agent_framework", "smolagents", "autogen", "strands"],
}


@pytest.mark.sample(2)
@pytest.mark.parametrize("name", [pytest.param(it, id=f"{of}-{it}") for of, names in GROUPS.items() for it in names])
def test_a_budget_holds_and_a_kill_repeats_one_call(
    client: Client, name: str, tmp_path: Path, request: pytest.FixtureRequest
) -> None:
    workers = Workers(billing := Billing(), tmp_path / "log", name)
    request.addfinalizer(workers.end)
    env = {"SYNOD_SPACE": client.space_name, "PROMPTS": "1"}
    workers.start(**env)
    budget = 300 if name == "google_adk" else 1_400
    task = client.queue.push("work", "JOB<a 5>", budget={"cost": budget}).task
    asked = question(client)
    assert billing.paid() - billing.bill[-1].cost < budget <= billing.paid()
    assert f"${billing.paid() / 1e5:g} of ${budget / 1e5:g}" in asked.question
    assert client.queue.show(task).state == ("waiting" if name in ADAPTERS else "leased")
    client.fleet.budget("task", str(task), cost="$1")
    assert client.queue.await_(task, wait_ms=60_000).state == "done"
    assert (len(billing.bill), len(billing.effects), account(client, "task", task).total.cost) == (6, 5, billing.paid())

    billing.reset()
    billing.working = lambda: len(billing.bill) == 4 and (workers.kill(), workers.start(**env))
    task = client.queue.push("work", "JOB<b 5>", budget=1, backoff_ms=0).task
    assert client.queue.await_(task, wait_ms=90_000).state == "done"
    booked = account(client, "task", task)
    assert (len(billing.bill), len(billing.effects), booked.held) == (7, 5, None)
    assert booked.total.cost - booked.estimated.cost == billing.paid() - billing.bill[3].cost
    assert billing.bill[3].cost <= booked.estimated.cost < 8_000
    assert not client.queue.steps(task, all=True).warnings
    if name in GROUPS["newest"] and not name.endswith(".js"):
        billing.judge(calls(client, task), lost=3)
    billing.shutdown()

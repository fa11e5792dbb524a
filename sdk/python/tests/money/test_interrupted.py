"""Long calls whose answers reach no program, and which the provider bills all the same."""

import asyncio
import threading
from concurrent.futures import Future
from contextlib import suppress
from pathlib import Path

import aiohttp
import httpx
import pytest
from billing import Billing, Workers, account, question
from pydantic_ai import Agent
from test_meter import CHAT, billing, call, fields, ran
from workers import working

import synod
from synod import AsyncTask, Client, Task
from synod._meter import apis
from synod.pydantic_ai import Durability

__all__ = ["billing"]


@pytest.fixture(autouse=True)
def long_answers(billing: Billing, monkeypatch: pytest.MonkeyPatch) -> None:
    """Each call costs $0.30, and this process has seen none like it."""
    monkeypatch.setattr(apis, "_longest", {})
    billing.output = lambda: 30_000


@pytest.mark.parametrize("kills", [[4], [4, 5]])
@pytest.mark.parametrize("name", ["openai", "openai.js"])
def test_kills_add_one_call_to_the_bill(
    client: Client, billing: Billing, name: str, kills: list[int], tmp_path: Path, request: pytest.FixtureRequest
) -> None:
    workers = Workers(billing, tmp_path / "log", name)
    request.addfinalizer(workers.end)
    billing.working = lambda: billing.goes_on.wait(60)
    client.fleet.budget("account", cost="$1")
    for _ in range(8):
        client.queue.push("work", "JOB<a 0>", account="ann")
    for count in kills:
        workers.start(SYNOD_SPACE=client.space_name)
        with billing.changed:
            assert billing.changed.wait_for(lambda count=count: len(billing.bill) >= count, 60)
        workers.kill()
    billing.goes_on.set()
    workers.start(SYNOD_SPACE=client.space_name)
    asked = next(client.events(after="0", event="queue.parked")).data
    assert ("for interrupted calls" in asked["question"], len(billing.bill)) == (True, 5)
    assert client.queue.show(asked["task"]).question_id is None
    assert 100_000 <= account(client, "account", "ann").total.cost <= billing.paid()


def test_timeouts_add_one_call_to_the_bill(client: Client, billing: Billing) -> None:
    synod.meter()
    billing.working = lambda: billing.goes_on.wait(60)

    def handler(_: Task) -> None:
        for _try in range(30):
            with suppress(httpx.ReadTimeout):
                timeout = httpx.Timeout(60, read=0.01)
                httpx.post(billing.url + CHAT, json=fields(max_tokens=None), verify=False, timeout=timeout)

    with working(client, handler):
        client.queue.push("work", budget=1)
        client.queue.answer(question(client).task, "no")
    with billing.changed:
        assert billing.changed.wait_for(lambda: len(billing.bill) == 5, 60)


@pytest.mark.parametrize("library", ["httpx", "aiohttp", "adapter"])
def test_the_loser_of_a_race_has_its_real_cost(client: Client, billing: Billing, library: str) -> None:
    agent = Agent("openai-chat:gpt-4o", name="a", capabilities=[Durability()])
    is_sent, is_booked = Future[None](), threading.Event()
    billing.working = lambda: (is_sent.set_result(None), billing.goes_on.wait(60))
    if library != "adapter":
        synod.meter()

    async def handler(_: AsyncTask) -> None:
        own = {"httpx": httpx.AsyncClient, "aiohttp": aiohttp.ClientSession, "adapter": lambda: agent}[library]()
        async with own:
            body = fields(max_tokens=None)
            loser = asyncio.ensure_future(
                agent.run("JOB<a 0>") if own is agent else own.post(billing.url + CHAT, json=body)
            )
            await asyncio.wrap_future(is_sent)
            loser.cancel()
            await asyncio.wait([loser])
            billing.goes_on.set()
            await asyncio.to_thread(is_booked.wait, 60)

    with working(client, handler):
        task = client.queue.push("work", budget=1).task
        for _ in client.events(after="0", event="fleet.spent,queue.finished"):
            if not account(client, "task", task).estimated or client.queue.show(task).state == "done":
                break
        is_booked.set()
    assert account(client, "task", task).total.cost == billing.paid()


def test_a_cut_stream_does_not_count_the_long_answer_of_another_call(client: Client, billing: Billing) -> None:
    synod.meter()

    def handler(_: Task) -> None:
        call(max_tokens=None)
        with suppress(httpx.HTTPError):
            call("cut", max_tokens=None, stream=True)

    assert ran(client, handler).estimated.tokens < 10_000

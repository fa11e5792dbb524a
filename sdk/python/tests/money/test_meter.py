"""The meter below each library and API, and the programs that must not be miscounted or stopped."""

import asyncio
import json
import threading
import time
from collections import Counter
from collections.abc import AsyncIterator, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any

import aiohttp
import httpx
import httpx2
import pytest
import requests
from billing import Billing, account, question
from conftest import closed_port
from pydantic_ai import Agent, ModelResponse, RequestUsage, TextPart
from pydantic_ai.models.function import FunctionModel
from workers import working

import synod
from synod import AsyncTask, Client, Task
from synod._meter import apis, prices, purse, reports
from synod._meter.place import Settings
from synod.pydantic_ai import Durability

CHAT = "/v1/chat/completions"
APIS = {
    CHAT: ("gpt-4o", "messages"),
    "/v1/responses": ("gpt-4o", "input"),
    "/v1/messages": ("claude-sonnet-4-5", "messages"),
    "/v1beta/models/gemini-2.5-flash:generateContent": ("gemini-2.5-flash", "contents"),
}
LIBRARIES = ["httpx", "httpx2", "blocking httpx", "aiohttp", "requests"]
_billing, _plain = Billing(), httpx.Client(verify=False)


@pytest.fixture
def billing(monkeypatch: pytest.MonkeyPatch) -> Iterator[Billing]:
    for name, value in _billing.env.items():
        monkeypatch.setenv(name, value)
    _billing.reset()
    yield _billing
    _billing.goes_on.set()
    Settings.is_on = Settings.replays = False
    prices._own.clear()
    reports._reporting.clear()
    Settings.queues.clear()


def fields(words: str = "", path: str = CHAT, **more: Any) -> Any:
    return {"model": APIS[path][0], APIS[path][1]: f"JOB<a 0 {words}>{' tea' * 400}", "max_tokens": 500, **more}


def call(words: str = "", **more: Any) -> Any:
    return _plain.post(_billing.url + CHAT, json=fields(words, **more))


async def parts(library: str, url: str, body: Any) -> AsyncIterator[bytes]:
    if library == "aiohttp":
        async with aiohttp.ClientSession() as session, session.post(url, json=body) as response:
            async for part in response.content.iter_any():
                yield part
    elif library in ("httpx", "httpx2"):
        own = (httpx if library == "httpx" else httpx2).AsyncClient(verify=False)
        async with own, own.stream("POST", url, json=body) as response:
            async for part in response.aiter_bytes():
                yield part
    else:
        is_httpx = library != "requests"
        with (
            _plain.stream("POST", url, json=body)
            if is_httpx
            else requests.post(url, json=body, stream=True) as response
        ):
            for part in response.iter_bytes() if is_httpx else response.iter_content(None):
                yield part


def ran(client: Client, handler: Any, **terms: Any) -> Any:
    """Run one task, and return its account."""
    with working(client, handler):
        task = client.queue.push("work", **{"budget": 1, "attempts_max": 1, "backoff_ms": 0, **terms}).task
        assert client.queue.await_(task, wait_ms=60_000).state == "done", client.queue.why(task).because
    return account(client, "task", task)


@pytest.mark.parametrize("library", LIBRARIES)
def test_each_api_is_booked_passed_on_at_once_and_replayed(client: Client, billing: Billing, library: str) -> None:
    synod.meter(replay=True)
    got = []

    async def handler(task: AsyncTask) -> None:
        for path, stream in ((path, stream) for path in APIS for stream in (False, True)):
            billing.goes_on.clear()
            got.append(b"")
            async for part in parts(library, billing.url + path, fields("stall", path, stream=stream)):
                billing.goes_on.set()
                got[-1] += part
        await task.sleep("pause", 0.1)

    booked = ran(client, handler)
    assert (len(billing.bill), got[:8], booked.estimated) == (8, got[8:], None)
    assert (booked.total.cost, booked.total.tokens) == (billing.paid(), sum(item.tokens for item in billing.bill))
    assert (b"usage" in got[1], got[1].count(b"data:")) == (False, 3)


@pytest.mark.parametrize("library", LIBRARIES)
def test_a_cut_call_counts_as_its_estimate_and_a_refused_one_not(
    client: Client, billing: Billing, library: str
) -> None:
    synod.meter()

    async def handler(_: AsyncTask) -> None:
        with closed_port() as port:
            nowhere = f"http://127.0.0.1:{port.getsockname()[1]}"
            for url, words in (nowhere, ""), (billing.url, "refused"), (billing.url, "cut  "):
                with suppress(Exception):
                    _ = [part async for part in parts(library, url + CHAT, fields(words, stream=True))]
        left = parts(library, billing.url + CHAT, fields("stall", stream=True))
        await anext(left)
        await left.aclose()

    booked = ran(client, handler)
    assert (len(billing.bill), booked.held, booked.estimated.cost) == (2, None, booked.total.cost)
    assert billing.paid() <= booked.total.cost < 1.2 * billing.paid()


def test_a_provider_may_refuse_the_option_for_usage(client: Client, billing: Billing) -> None:
    synod.meter()
    url, body = f"{billing.url}/other{CHAT}", fields("strict", stream=True)
    assert ran(client, lambda _: _plain.post(url, json=body).raise_for_status().text).estimated.cost


def test_a_priority_call_costs_more(client: Client, billing: Billing) -> None:
    synod.meter()
    assert ran(client, lambda _: call(service_tier="priority").text).total.cost == round(1.7 * billing.paid())


@pytest.mark.parametrize(("budget", "reserves"), [(None, 0), (1, 20)])
def test_a_call_needs_one_request_before_it_and_none_without_a_budget(
    client: Client, billing: Billing, monkeypatch: pytest.MonkeyPatch, budget: Any, reserves: int
) -> None:
    synod.meter()
    sent, plain = Counter[str](), Client._send
    monkeypatch.setattr(Client, "_send", lambda own, path, *more: sent.update([path]) or plain(own, path, *more))
    with ThreadPoolExecutor(4) as pool:
        booked = ran(client, lambda _: list(pool.map(lambda _: call().text, range(20))), budget=budget)
    assert (sent["fleet/reserve"], sent["fleet/settle"], booked.total.cost) == (reserves, 20, billing.paid())


@pytest.mark.parametrize(("key", "limit"), [("openai", {"requests": 3}), ("gpt-4o", {"tokens": 3_300})])
def test_workers_share_the_rate_limit_of_a_provider(client: Client, billing: Billing, key: str, limit: Any) -> None:
    synod.meter()
    client.queue.limit(key, key=True, per_ms=1_000, **limit)
    began = time.time()
    with working(client, lambda _: call().text, concurrency=4), working(client, lambda _: call().text, concurrency=4):
        for task in [client.queue.push("work").task for _ in range(7)]:
            assert client.queue.await_(task, wait_ms=60_000).state == "done"
    assert all(item.at >= began + n // 3 for n, item in enumerate(billing.bill))


def test_a_model_without_a_price_is_unknown_and_stops_only_under_a_budget(client: Client, billing: Billing) -> None:
    synod.meter()
    with working(client, lambda _: call(model="mine").text):
        task = client.queue.push("work", budget=1).task
        asked = question(client)
        assert ('synod.meter(prices={"mine"' in asked.question, billing.bill) == (True, [])
        client.queue.answer(asked.task, "no more")
        assert "cost of `mine` is unknown" in client.queue.await_(task, wait_ms=60_000).reason
    booked = ran(client, lambda _: call(model="mine").text, budget={"tokens": 9_999})
    assert (booked.total.cost, booked.unpriced) == (None, 1)
    synod.meter(prices={"mine": {"input": 1, "output": 4}})
    assert ran(client, lambda _: call(model="mine").text).total.cost == billing.bill[-1].cost


@pytest.mark.parametrize("model", ["gpt-4o", "mine"])
def test_a_program_that_reports_its_cost_is_neither_counted_twice_nor_stopped(
    client: Client, billing: Billing, model: str
) -> None:
    agent = Agent(f"openai-chat:{model}", name="buyer", capabilities=[Durability()])

    @agent.tool_plain
    async def order(item: str) -> str:
        synod.current_task().used(cost=7)
        return f"RECEIPT {item}"

    async def handler(task: AsyncTask) -> None:
        await agent.run("JOB<a 2>")
        await task.sleep("pause", 0.1)
        task.used(cost=billing.paid(), dollars=0.001)

    booked = ran(client, handler)
    assert (booked.total.cost, booked.total.calls, booked.unpriced) == (billing.paid() + 114, 2, None)


def test_an_adapter_prices_a_model_that_the_meter_cannot_see_and_leaves_other_tasks(
    client: Client, billing: Billing
) -> None:
    reply = ModelResponse([TextPart("a")], usage=RequestUsage(input_tokens=2_000, output_tokens=500))
    agent = Agent(FunctionModel(lambda *_: reply, model_name="gpt-4o"), name="own", capabilities=[Durability()])
    assert ran(client, lambda _: [agent.run_sync("a").output for _ in range(3)]).total.dollars == 0.03
    booked = ran(client, lambda task: (task.used(calls=1), call().text))
    assert (booked.total.tokens, len(billing.bill)) == (None, 1)


def test_parallel_reservations_stay_within_a_budget_and_a_no_ends_the_run(client: Client, billing: Billing) -> None:
    made = []

    async def search(task: AsyncTask) -> None:
        async with task.reserve(dollars=0.3) as hold, task.reserve(calls=1):
            made.append(hold.used(dollars=0.25))

    async def handler(task: AsyncTask) -> None:
        await asyncio.gather(*(task.step("search", search, task) for _ in range(50)))

    with working(client, handler):
        task = client.queue.push("work", budget=1).task
        asked = question(client)
        assert "$1.00 of $1.00" in asked.question
        client.queue.answer(asked.task, "no more")
        *_, last = client.queue.follow(task)
    assert (len(made), last.state) == (4, "cancelled")
    assert "has said no" in last.reason


@pytest.mark.parametrize(("unit", "limit"), [("cost", 100_000), ("tokens", 100_000)])
def test_long_answers_without_a_limit_stay_within_a_budget(
    client: Client, billing: Billing, monkeypatch: pytest.MonkeyPatch, unit: str, limit: int
) -> None:
    synod.meter()
    monkeypatch.setattr(apis, "_longest", {})
    billing.output = lambda: 30_000

    async def think() -> None:
        async for _ in parts("httpx", billing.url + CHAT, fields(max_tokens=None)):
            pass

    async def handler(_: AsyncTask) -> None:
        await asyncio.gather(*(think() for _ in range(20)))

    with working(client, handler):
        *_, last = client.queue.follow(client.queue.push("work", budget={unit: limit}, unattended=True).task)
    assert (last.state, len(billing.bill)) == ("cancelled", 4)


def test_no_call_begins_on_a_hold_that_has_ended_on_its_way(
    client: Client, billing: Billing, monkeypatch: pytest.MonkeyPatch
) -> None:
    synod.meter()
    send, freezes = Client._send, iter([True])

    def frozen(own: Client, path: str, fields: Any, *more: Any) -> Any:
        reply = send(own, path, fields, *more)
        if path == "fleet/reserve" and next(freezes, False):
            own.queue.release(fields["task"], fields["fence"])
        return reply

    monkeypatch.setattr(purse, "FRESH", 0)
    monkeypatch.setattr(Client, "_send", frozen)
    assert (ran(client, lambda _: call().text).total.cost, len(billing.bill)) == (billing.paid(), 1)


def test_a_rate_limit_counts_a_usual_answer_for_a_call_without_a_limit(client: Client, billing: Billing) -> None:
    synod.meter()
    client.queue.limit("openai", key=True, tokens=30_000)
    billing.working = threading.Barrier(3, timeout=30).wait

    def handler(_: Task) -> None:
        with ThreadPoolExecutor(3) as pool:
            list(pool.map(lambda _: call(max_tokens=None).raise_for_status(), range(3)))

    assert (ran(client, handler).total.cost, len(billing.bill)) == (billing.paid(), 3)


def test_a_blocking_call_does_not_wait_for_the_holds_of_its_event_loop(client: Client, billing: Billing) -> None:
    synod.meter()

    async def handler(_: AsyncTask) -> None:
        async for _part in parts("httpx", billing.url + CHAT, fields("stall", stream=True, max_tokens=200_000)):
            if not billing.goes_on.is_set():
                call()
                billing.goes_on.set()

    assert ran(client, handler).total.cost == billing.paid()


def test_a_changed_prompt_is_reported_and_a_handled_error_of_a_tool_replayed(client: Client, billing: Billing) -> None:
    synod.meter(replay=True)
    tried = []

    @synod.step
    def look(word: str) -> None:
        tried.append(synod.current_task().step_key)
        raise KeyError(word)

    def handler(task: Task) -> None:
        with pytest.raises(KeyError):
            look("a")
        call(json.dumps(time.time()))
        task.sleep("pause", 0.1)

    [warning] = client.queue.steps(int(ran(client, handler).name), all=True).warnings
    assert (len(tried), "task.now" in warning) == (1, True)

"""Programs without an adapter that must not end with a wrong result or a wrong bill."""

import asyncio
import json
import threading
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from typing import Any

import httpx
import pytest
from billing import Billing, account, question
from conftest import SYNOD
from exposed import run
from test_meter import CHAT, LIBRARIES, billing, call, fields, parts, ran
from test_programs import fetched
from workers import both, stops, working

import synod
from synod import AsyncTask, Client, Task

__all__ = ["billing"]


@pytest.fixture(autouse=True)
def replaying(billing: Billing) -> None:
    synod.meter(replay=True)


def approved(client: Client, handler: Any) -> Any:
    """Run a task to its end, and say yes to its questions."""
    with working(client, handler):
        task = client.queue.push("work", budget=1, attempts_max=2, backoff_ms=0).task
        for shown in stops(client, task):
            if shown.state != "parked":
                break
            client.queue.answer(task, "yes")
    return client.queue.await_(task)


def answered(response: httpx.Response, path: str, body: Any) -> Any:
    return httpx.Client(transport=httpx.MockTransport(lambda _: response)).post(f"http://127.0.0.1{path}", json=body)


@pytest.mark.parametrize("library", LIBRARIES)
def test_a_stream_without_its_end_fails_the_attempt(client: Client, billing: Billing, library: str) -> None:
    async def handler(_: AsyncTask) -> bool:
        body = fields("cut cleanly", stream=True)
        return b"[DONE]" in b"".join([part async for part in parts(library, billing.url + CHAT, body)])

    assert (approved(client, handler).result, len(billing.bill)) == (True, 2)


def test_a_cut_stream_cannot_be_ignored(client: Client) -> None:
    def handler(_: Task) -> None:
        with suppress(Exception):
            call("cut cleanly", stream=True)

    assert "has failed with StreamError" in approved(client, handler).reason


@pytest.mark.parametrize("is_async", [False, True])
def test_equal_requests_keep_their_branches(client: Client, billing: Billing, is_async: bool) -> None:
    runs, has_ended = [], [threading.Event() for _ in range(3)]

    def wait_for_turn(n: int) -> None:
        if n < 2:
            has_ended[n + 1].wait()

    def draft(n: int) -> str:
        wait_for_turn(n)
        return (call().text, has_ended[n].set())[0]

    async def draft_async(n: int) -> bytes:
        await asyncio.to_thread(wait_for_turn, n)
        return (await fetched("httpx", billing.url, ""), has_ended[n].set())[0]

    def handler(task: Task) -> None:
        with ThreadPoolExecutor(3) as pool:
            runs.append(list(pool.map(draft, range(3))))
        task.ask("Publish the first?")

    async def handler_async(task: AsyncTask) -> None:
        runs.append(await asyncio.gather(*map(draft_async, range(3))))
        await task.ask("Publish the first?")

    assert approved(client, handler_async if is_async else handler).state == "done"
    assert (runs[0], len(billing.bill)) == (runs[1], 3)


@pytest.mark.parametrize("is_named", [False, True])
@pytest.mark.parametrize("error", [synod.FatalError("stop"), synod.OutageError("down"), synod.RateLimitedError(0.01)])
def test_a_framework_cannot_swallow_the_error_of_a_tool(client: Client, error: Exception, is_named: bool) -> None:
    errors = [error]

    @synod.step
    def order() -> str:
        if errors:
            raise errors.pop()
        return "ordered"

    def handler(_: Task) -> Any:
        call(messages=f"JOB<a {is_named:d}>")
        try:
            return order()
        except Exception as caught:
            return call(system="sorry" if is_named else f"Error executing tool: {caught}").text

    end = approved(client, handler)
    assert (end.state, end.result) == ("dead", None) if isinstance(error, synod.FatalError) else ("done", "ordered")


def test_a_thread_of_a_framework_gets_an_exception(client: Client) -> None:
    errors = []

    @synod.step
    def order() -> None:
        synod.current_task().ask("Order?")
        raise synod.FatalError("stop")

    def handler(_: Task) -> None:
        call(messages="JOB<a 1>")
        with ThreadPoolExecutor(1) as pool:
            errors.extend(pool.submit(work).exception() for work in (order, call))

    assert (approved(client, handler).state, list(map(type, errors))) == ("dead", [synod.SynodError] * 4)


def test_tools_of_one_class_keep_their_results(client: Client) -> None:
    class Search:
        def __init__(self, name: str) -> None:
            self.name = name

        @synod.step
        def run(self) -> str:
            return self.name

    def handler(task: Task) -> Any:
        found = {name: Search(name).run() for name in ("ab" if task.attempt > 1 else "ba")}
        assert task.attempt > 1
        return found

    assert approved(client, handler).result == {"a": "a", "b": "b"}


def test_a_framework_cannot_swallow_an_outage(client: Client, billing: Billing) -> None:
    def handler(task: Task) -> bool:
        _, coworker = call("flaky"), call("flaky")
        task.step("other work", int)
        call(system=coworker.text)
        return coworker.is_success

    assert approved(client, handler).result is True


def test_a_program_can_fall_back(client: Client, billing: Billing) -> None:
    @synod.step
    def search() -> None:
        raise synod.OutageError("down")

    def handler(task: Task) -> None:
        call("flaky")
        with suppress(synod.OutageError):
            search()
        call(system="the search is down")
        task.ask("Publish?")

    assert (approved(client, handler).state, len(billing.bill)) == ("done", 1)


@pytest.mark.parametrize("retries", [None, 1])
@pytest.mark.parametrize("backoff", [0, 0.1])
def test_a_step_keeps_its_answers_until_it_fails(client: Client, retries: Any, backoff: float) -> None:
    drafts = []

    @synod.step
    def publish() -> None:
        synod.current_task().ask("Publish?")

    def crew() -> None:
        drafts.append(call().text)
        assert len(drafts) > 1
        publish()

    end = approved(client, lambda task: task.with_options(retries=retries, backoff=backoff).step("crew", crew))
    assert (end.state, drafts[0] != drafts[1], drafts[2:]) == ("done", True, drafts[1:2])


def test_an_approval_does_not_count_for_the_draft_of_another_try(client: Client) -> None:
    def crew(task: Task) -> None:
        call()
        task.ask("Publish?")
        assert task.attempt > 1

    assert "about another reply" in approved(client, lambda task: task.step("crew", crew, task)).reason


def test_an_approval_does_not_count_for_an_unrecorded_draft(client: Client) -> None:
    synod.meter(replay=False)
    assert "about another reply" in approved(client, lambda task: [call().text, task.ask("Publish?")]).reason


@both
def test_an_approval_does_not_count_for_other_details(client: Client, form: Any) -> None:
    async def handler(task: Any, wait: Any) -> None:
        await wait(task.ask("Begin?", details={"a": 1, "b": 2} if task.answers else {"b": 2, "a": 1}))
        await wait(task.ask("Publish?", details=task.fence))

    assert "the details of `Publish?` differ" in approved(client, form(handler)).reason


def test_a_text_in_pieces_is_erased_and_not_made_again(client: Client) -> None:
    choices = [{"delta": {"content": "Jürgen "}}, {"delta": {"content": "Müller"}, "finish_reason": "stop"}]
    stream = "".join(f"data: {json.dumps({'choices': [one]})}\n\n" for one in choices)

    def handler(task: Task) -> None:
        with suppress(Exception):
            answered(httpx.Response(200, text=stream), CHAT, fields(stream=True))
        task.ask("Publish?")

    with working(client, handler):
        task = client.queue.push("work").task
        question(client)
        run(client, SYNOD, "redact", "--containing", "Jürgen Müller", "--reason", "on request", "--yes")
        client.queue.answer(task, "yes")
        assert "was redacted" in client.queue.await_(task, wait_ms=60_000).reason


def test_a_reservation_around_a_step_counts_once(client: Client) -> None:
    def handler(task: Task) -> None:
        with task.reserve(dollars=0.2) as hold:
            hold.used(dollars=task.step("search", lambda: 0.1))
        assert task.attempt > 1

    assert ran(client, handler, attempts_max=2).total.dollars == 0.1


def test_a_reservation_around_a_wait_is_reported(client: Client) -> None:
    def handler(task: Task) -> None:
        with task.reserve(dollars=0.2):
            task.ask("Go on?")

    assert "reserve inside of a step" in approved(client, handler).reason


def test_a_reservation_for_a_service_that_is_down_is_free(client: Client) -> None:
    def handler(task: Task) -> None:
        for error in synod.OutageError(), httpx.ConnectError("refused"), ValueError():
            with suppress(Exception), task.reserve(dollars=0.1):
                raise error

    assert ran(client, handler).total.dollars == 0.1


def test_embeddings_count_once(client: Client) -> None:
    def handler(task: Task) -> None:
        response = httpx.Response(200, json={"usage": {"prompt_tokens": 100_000, "total_tokens": 100_000}})
        answered(response, "/v1/embeddings", {"model": "text-embedding-3-large", "input": "tea"})
        assert task.attempt > 1

    assert ran(client, handler, attempts_max=2).total.dollars == 0.013


@pytest.mark.parametrize("is_async", [False, True])
def test_a_call_that_outlives_its_lease_has_its_real_cost(client: Client, billing: Billing, is_async: bool) -> None:
    held, is_lost = Future[Task](), threading.Event()
    billing.working = lambda: (client.queue.cancel(held.result().id), is_lost.wait(30))

    def watch(task: Task) -> None:
        lost = task._interrupt.lost
        task._interrupt.lost = lambda why: (lost(why), is_lost.set())
        held.set_result(task)

    async def handler_async(task: AsyncTask) -> None:
        watch(task)
        await httpx.AsyncClient(verify=False, timeout=60).post(billing.url + CHAT, json=fields())

    def handler(task: Task) -> None:
        watch(task)
        httpx.post(billing.url + CHAT, json=fields(), verify=False, timeout=60)

    with working(client, handler_async if is_async else handler):
        task = client.queue.push("work", budget=1).task
        for _ in client.events(after="0", event="fleet.spent"):
            if not account(client, "task", task).estimated:
                break
    assert account(client, "task", task).total.cost == billing.paid()

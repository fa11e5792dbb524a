"""Histories, rejections, modes and the ends of responses. docs/reference/interfaces/a2a.md names these tests."""

import http.client
import json
import subprocess
import sys
from contextlib import ExitStack
from typing import Any

import pytest
from conftest import SYNOD, Node
from exposed import MANUAL, Caller, message, run, running, state, text, variables
from test_a2a_protocol import CARD, claim
from workers import working

from synod import Client

EVENTS = "text/event-stream"


@pytest.fixture
def ann(client: Client) -> Caller:
    return Caller(client)


def request(method: str, **params: Any) -> dict[str, Any]:
    return {"jsonrpc": "2.0", "id": 7, "method": method, "params": params}


def said(task: Any) -> list[str]:
    return [f"{it['role'][5:]} {it['parts'][0]['text']}" for it in task["history"]]


@pytest.mark.restarts
def test_a_task_has_its_whole_history(client: Client, ann: Caller, node: Node) -> None:
    task, long = ann.send("review")["id"], "an answer to erase " * 100
    client.queue.park(*claim(client), "Which?", options=["main", "dev"], to="caller")
    asked = ann.call("GetTask", id=task)["status"]["message"]
    ann.send("main", taskId=task, messageId="answer")
    client.queue.park(*claim(client), "A question for people")
    client.as_agent("owner").queue.answer(int(task), "secret")
    client.queue.park(*claim(client), "Why?", to="caller")
    ann.send(long, taskId=task)
    client.queue.finish(*claim(client), result="fine")
    node.kill()
    node.start()
    whole = ["USER review", "AGENT Which?\nOptions: main, dev", "USER main", "AGENT Why?", f"USER {long}", "AGENT fine"]
    assert said(shown := ann.call("GetTask", id=task)) == whole
    assert [it["messageId"] for it in shown["history"][1:3]] == [asked["messageId"], "answer"]
    assert said(ann.call("ListTasks", historyLength="2", pageSize="1", status=3)["tasks"][0]) == whole[-2:]
    assert client.queue.show(int(task)).answer == long
    run(client, SYNOD, "redact", "--task", task, "--reason", "asked", "--yes")
    questions = ["AGENT [erased]\nOptions: [erased], [erased]", "AGENT [erased]"]
    assert said(ann.call("GetTask", id=task)) == [*questions, "AGENT The result of the task was erased."]


def test_callers_share_no_context_and_no_references(client: Client, ann: Caller) -> None:
    ben = Caller(client, "ben")
    first, second = ann.send(messageId="1"), ben.send(messageId="1")
    ben.send(contextId=first["contextId"], referenceTaskIds=[first["id"], second["id"], "elsewhere"])
    tasks = client.queue.claim("work", max=3).tasks
    assert first["contextId"] != second["contextId"]
    assert len({task.conversation for task in tasks}) == 3
    assert tasks[-1].body["referenceTaskIds"] == [second["id"], "elsewhere"]


def test_a_message_is_recognised_in_another_request(client: Client, ann: Caller) -> None:
    def send(data: Any, **more: Any) -> str:
        sent, terms = message(messageId="m", parts=[{"data": data}], **more), {"returnImmediately": True}
        return ann.call("SendMessage", message=sent, configuration=terms, metadata={"of": str(data)})["task"]["id"]

    assert (task := send({"a": 1, "b": 2})) == send({"b": 2, "a": 1})
    client.queue.park(*claim(client), "Which?", to="caller")
    assert send({"c": 1, "d": 2}, taskId=task) == send({"d": 2, "c": 1}, taskId=task) == task


def test_a_program_sees_its_caller_and_rejects_with_a_reason(client: Client, ann: Caller) -> None:
    script = f'{SYNOD} queue fail $SYNOD_TASK $SYNOD_FENCE --reject --reason "not for $SYNOD_CALLER"'
    with running(client, SYNOD, "work", "work", "--", "sh", "-c", script):
        task = ann.call("SendMessage", message=message())["task"]
    assert (state(task), said(task)[-1]) == ("REJECTED", "AGENT The agent has rejected the task: not for ann")
    assert ann.call("ListTasks", status="TASK_STATE_REJECTED")["totalSize"] == 1
    client.queue.retry([int(task["id"])])
    client.queue.fail(*claim(client), reason="secret", fatal=True)
    assert [state(ann.call("GetTask", id=task["id"] + end)) for end in ("", ".1")] == ["REJECTED", "FAILED"]


def test_a_subscription_to_a_task_that_asks_sees_its_end(client: Client, ann: Caller) -> None:
    task = ann.send()["id"]
    client.queue.park(*claim(client), "Which?", to="caller")
    events = ann.stream("SubscribeToTask", id=task)
    assert state(next(events)["task"]) == "INPUT_REQUIRED"
    ann.send("main", taskId=task)
    client.queue.finish(*claim(client), result="fine")
    assert text(list(events)) == "fine"


def test_a_card_has_its_modes_and_can_be_cached(client: Client, ann: Caller) -> None:
    with ann.open(path=CARD) as first, ann.open(path=CARD, if_none_match=first.headers["etag"]) as again:
        assert (again.status, again.headers["cache-control"]) == (304, "private, max-age=60")
    modes = ["--input-mode", "text/plain", "--input-mode", "image/*", "--output-mode", "application/pdf"]
    run(client, SYNOD, "a2a", "expose", "work", "--description", "Prints", *modes)
    card = ann.exchange(path=CARD, if_none_match=first.headers["etag"])[1]
    assert card["defaultInputModes"] + card["defaultOutputModes"] == modes[1::2]
    assert state(ann.send(parts=[{"raw": "", "mediaType": "image/png"}])) == "SUBMITTED"
    assert ann.code("SendMessage", message=message(parts=[{"raw": "", "mediaType": "audio/ogg"}])) == -32005


def test_a_token_opens_only_the_queue_that_it_names(client: Client) -> None:
    words = [SYNOD, "a2a", "token", "ann", "--queue", "work", "--json"]
    assert json.loads(subprocess.check_output(words, env=variables(client)))["prefixes"] == ["=queue:work"]


def test_a_caller_that_accepts_only_text_gets_text(client: Client, ann: Caller) -> None:
    terms = {"acceptedOutputModes": ["text/plain"]}
    with ann.open(request("SendMessage", message=message(), configuration=terms)) as response:
        client.queue.finish(*claim(client), result=7)
        parts = json.load(response)["result"]["task"]["artifacts"][0]["parts"]
    assert parts == [{"data": 7}, {"text": "7", "metadata": {"synod/copy": True}}]


def test_long_output_is_marked_where_it_is_cut(client: Client, ann: Caller) -> None:
    task, lease = ann.send()["id"], claim(client)
    for _ in range(8):
        client.queue.emit(*lease, [{"data": "x" * 900_000}])
    assert ann.call("GetTask", id=task)["artifacts"][0]["metadata"] == {"synod/truncated": True}
    first = next(events := ann.stream("SubscribeToTask", id=task))
    client.queue.finish(*lease)
    assert len(text([first, *events])) == len(text([{"task": ann.call("GetTask", id=task)}])) == 7_200_000


@pytest.mark.parametrize("size", [1_200_000, 3_000_000])
def test_the_refusal_of_a_stream_is_an_event(ann: Caller, size: int) -> None:
    with ann.open(request("SendStreamingMessage", message=message("x" * size)), accept=EVENTS) as response:
        assert (response.status, response.headers["content-type"]) == (200, EVENTS)
        assert "too large" in json.loads(response.read().removeprefix(b"data: "))["error"]["message"]


def test_a_sign_of_life_is_no_event(client: Client, ann: Caller) -> None:
    with ann.open(request("SendStreamingMessage", message=message())) as response:
        assert b": alive\n" in response
        client.queue.finish(*claim(client))
        assert response.readline() != b"\n"


@pytest.mark.parametrize("cause", ["stop", "revoke"])
@pytest.mark.restarts
def test_an_unfinished_response_never_looks_finished(client: Client, ann: Caller, node: Node, cause: str) -> None:
    ann.token = json.loads(run(client, SYNOD, "agent", "token", "ada", "--json"))["token"]
    sent, space = message(), f"/v1/{client.space_name}"
    events = ann.stream("SendStreamingMessage", message=sent)
    seen, (task, fence) = [next(events)], claim(client)
    client.queue.emit(task, fence, [{"data": "Transfer 1"}])
    client.topic.publish("t", 1)
    while not text(seen):
        seen.append(next(events))
    with ExitStack() as stack:
        blocked = stack.enter_context(ann.open(request("SendMessage", message=sent)))
        paths = ["events", f"queue/subscribe?task={task}", "topic/subscribe?topic=t"]
        streams = [stack.enter_context(ann.open(path=f"{space}/{path}")) for path in paths]
        hello = request(
            "initialize", protocolVersion="2025-06-18", capabilities={}, clientInfo={"name": "t", "version": "1"}
        )
        with ann.open(hello, "/mcp", accept=f"application/json, {EVENTS}") as opened:
            session = opened.headers["mcp-session-id"]
        streams.append(stack.enter_context(ann.open(path="/mcp", accept=EVENTS, mcp_session_id=session)))
        assert {response.status for response in streams} == {200}
        if cause == "stop":
            node.process.terminate()
            node.process.communicate()
            node.start()
        else:
            client.space.revoke("ada")
        seen.extend(events)
        assert ("error" in seen[-1], text(seen), "error" in json.load(blocked)) == (True, "", True)
        for response in streams:
            if cause == "revoke" and response is not streams[-1]:
                assert b'event: end\ndata: {"code":"unauthenticated"' in response.read()
            else:
                with pytest.raises(http.client.IncompleteRead):
                    response.read()


def test_the_conversation_of_the_manual(client: Client) -> None:
    code, ann = MANUAL.read_text().split("```python\n")[2].split("```")[0], Caller(client, queue="offers")
    with running(client, sys.executable, "-c", code):
        tasks = [ann.call("SendMessage", message=message(), metadata={"currency": it})["task"] for it in ("EUR", "USD")]
    assert said(tasks[0])[-1].startswith("AGENT noted for ann in ")
    assert said(tasks[1])[-1].endswith("only in EUR")


def test_a_stream_has_the_same_end_however_fast_its_worker_is(client: Client, ann: Caller) -> None:
    with working(client, lambda _: {"n": 1}):
        for _ in range(30):
            first, *_, result, end = ann.stream("SendStreamingMessage", message=message())
            assert (state(first["task"]) in ("SUBMITTED", "WORKING"), "artifacts" in first["task"]) == (True, False)
            assert (result["artifactUpdate"]["lastChunk"], state(end["statusUpdate"])) == (True, "COMPLETED")

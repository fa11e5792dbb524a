"""What an exposed queue answers to requests of A2A. docs/reference/interfaces/a2a.md names these tests."""

import json
import re
import shlex
import socket
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from conftest import SYNOD, Node, closed_port
from exposed import MANUAL, PEERS, Caller, javascript, message, run, running, state, text
from workers import working

import synod
from synod import Client

CARD = ".well-known/agent-card.json"


@pytest.fixture
def ann(client: Client) -> Caller:
    return Caller(client)


def claim(client: Client) -> tuple[int, int]:
    task = client.queue.claim("work", wait_ms=30_000).tasks[0]
    return task.task, task.fence


def until(events: Iterator[dict[str, Any]], seen: list[dict[str, Any]], end: str) -> None:
    """Read a stream until its artifact has this text."""
    while text(seen) != end:
        seen.append(next(events))


def mcp(caller: Caller, session: str | None, method: str, params: Any) -> tuple[str, Any]:
    """The session and the response of a request to the MCP server."""
    request = {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}
    with caller.open(request, "/mcp", accept="application/json, text/event-stream", mcp_session_id=session) as response:
        return response.headers["mcp-session-id"], json.loads(re.findall(rb"\{.*", response.read())[-1])


def test_a_card_needs_a_token_unless_it_is_public(client: Client, ann: Caller) -> None:
    directory = f"/a2a/{client.space_name}/"
    hidden = [CARD, directory, f"{directory}nothing/{CARD}", f"/a2a/nowhere/q/{CARD}"]
    assert {ann.exchange(path=path, authorization=None)[0] for path in hidden} == {401}
    assert ann.exchange(path=f"{directory}nothing/{CARD}")[0] == 404
    status, card = ann.exchange(path=CARD)
    assert (status, card["name"], card["description"]) == (200, "work", "Reviews a patch")
    assert card["supportedInterfaces"] == [
        {"url": ann.url, "protocolBinding": "JSONRPC", "protocolVersion": version} for version in ("1.0", "0.3")
    ]
    assert card["securitySchemes"] == {"bearer": {"httpAuthSecurityScheme": {"scheme": "Bearer"}}}
    assert ("url" in card, ann.exchange(path=CARD, a2a_version=None)[1]["url"]) == (False, ann.url)

    url = run(client, SYNOD, "a2a", "expose", "for/wren", "--description", "Writes code", "--public")
    assert url.endswith("/for%2Fwren/")
    names = [
        [card["name"] for card in ann.exchange(path=directory, **it)[1]["cards"]]
        for it in ({}, {"authorization": None})
    ]
    assert names == [["for/wren", "work"], ["for/wren"]]
    assert ann.exchange(path=f"{directory}for%2Fwren/{CARD}", authorization=None)[0] == 200
    assert ann.exchange({}, f"{directory}for%2Fwren/", authorization=None)[0] == 401
    assert [card["url"] for card in json.loads(run(client, SYNOD, "a2a", "list", "--json"))["cards"]] == [url, ann.url]


def test_every_request_needs_a_valid_token_and_rights(client: Client, ann: Caller) -> None:
    request = {"jsonrpc": "2.0", "id": 7, "method": "SendMessage", "params": {"message": message()}}
    for authorization in (None, "Bearer wrong", f"Basic {ann.token}"):
        with ann.open(request, authorization=authorization) as response:
            assert (response.status, response.headers["www-authenticate"][:6]) == (401, "Bearer")
    confined = run(client, SYNOD, "a2a", "token", "ben", "--queue", "other")
    assert ann.exchange(request, authorization=f"Bearer {confined}")[0] == 403
    assert ann.exchange(path=f"/a2a/{client.space_name}/", authorization=f"Bearer {confined}")[1]["cards"] == []
    task = ann.send()["id"]
    run(client, SYNOD, "a2a", "unexpose", "work")
    assert (ann.exchange(request)[0], state(ann.call("GetTask", id=task))) == (404, "SUBMITTED")
    events = ann.stream("SubscribeToTask", id=task)
    next(events)
    client.space.revoke("ann")
    client.queue.emit(*claim(client), [{"data": "secret"}])
    assert [list(event) for event in events] == [["error", "id", "jsonrpc"]]
    assert ann.exchange(request)[0] == 401


def test_the_header_selects_the_version(ann: Caller) -> None:
    task = ann.send()["id"]
    for version in (None, "", "0.3"):
        shown = ann.call("tasks/get", version, id=task)
        assert (shown["kind"], shown["status"]["state"], shown["history"][0]["role"]) == ("task", "submitted", "user")
    assert "kind" not in json.dumps(ann.call("GetTask", "1.0.3", id=task))
    assert [ann.code("GetTask", version, id=task) for version in ("2.0", "0.2", None)] == [-32009, -32009, -32601]
    request = {"jsonrpc": "2.0", "id": "q", "method": "GetTask", "params": {"id": task}}
    assert ann.exchange(request, "?A2A-Version=1.0", a2a_version=None)[1]["result"]["id"] == task


def test_a_send_waits_for_the_end_or_a_question_unless_told_not_to(client: Client, ann: Caller) -> None:
    def work(task: Any) -> Any:
        return {"text": task.text, "answer": task.ask("Which?", ["main"], to="caller")}

    first = ann.send("one", contextId="talk")
    assert (state(first), first["contextId"]) == ("SUBMITTED", "talk")
    assert re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z", first["status"]["timestamp"])
    assert ann.code("SendMessage", message=message(taskId=first["id"])) == -32004
    with working(client, work):
        asked = ann.call("SendMessage", message=message("two"))["task"]
        assert (state(asked), asked["status"]["message"]["metadata"]) == (
            "INPUT_REQUIRED",
            {"options": ["main"], "questionId": 1},
        )
        assert (asked["id"] != first["id"], len(asked["contextId"])) == (True, 32)
        assert "Which?" not in run(client, SYNOD, "inbox", "--json")
        assert ann.code("SendMessage", message=message(taskId=asked["id"], contextId="talk")) == -32602
        answer = message("main", taskId=asked["id"])
        done, again = [ann.call("SendMessage", message=answer)["task"] for _ in range(2)]
    assert (done, done["contextId"]) == (again, asked["contextId"])
    assert done["artifacts"][0]["parts"] == [{"data": {"text": "two", "answer": "main"}}]
    assert ann.code("SendMessage", message=message(taskId=done["id"])) == -32004
    assert ann.code("SendMessage", message=message(taskId="99999")) == -32001
    assert ("history" in done, "history" in ann.call("GetTask", id=done["id"], historyLength=0)) == (True, False)


def test_a_repeated_message_makes_no_second_task(ann: Caller) -> None:
    ids = [ann.send(words, messageId="m")["id"] for words in ("same", "same", "other")]
    assert ids[0] == ids[1] != ids[2]


def test_streams_begin_with_the_task_and_agree(client: Client, ann: Caller) -> None:
    streams = [ann.stream("SendStreamingMessage", message=message())]
    first = next(streams[0])["task"]
    streams += [ann.stream("SubscribeToTask", id=first["id"]) for _ in range(2)]
    assert [next(stream)["task"] for stream in streams[1:]] == [first, first]
    streams.pop().close()
    lease, seen = claim(client), [[], []]
    for stream, events in zip(streams, seen, strict=True):
        events.append(next(stream))
    for piece, whole in [("a", "a"), ("b", "ab")]:
        client.queue.emit(*lease, [{"data": piece}])
        for stream, events in zip(streams, seen, strict=True):
            until(stream, events, whole)
    late = ann.stream("SubscribeToTask", id=first["id"])
    assert text([next(late)]) == text([{"task": ann.call("GetTask", id=first["id"])}]) == "ab"
    client.queue.finish(*lease, result="whole")
    for stream, events in zip(streams, seen, strict=True):
        events.extend(stream)
    assert seen[0] == seen[1]
    assert [next(iter(event)) for event in seen[0]] == ["statusUpdate", *["artifactUpdate"] * 3, "statusUpdate"]
    assert (text(seen[0]), state(seen[0][-1]["statusUpdate"]), list(late)) == ("whole", "COMPLETED", seen[0][-2:])
    assert ann.code("SubscribeToTask", id=first["id"]) == -32004


def test_a_call_survives_the_death_of_worker_and_node(tmp_path: Path) -> None:
    node = Node(tmp_path)
    try:
        client = Client(f"http://127.0.0.1:{node.port.getsockname()[1]}", token=(tmp_path / "token").read_text())
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("SYNOD_DATA", str(tmp_path))
            ann, sent, seen = Caller(client), message("a patch"), []
            writer = [sys.executable, str(PEERS / "writer.py")]
            events = ann.stream("SendStreamingMessage", message=sent)
            task = next(events)["task"]
            assert state(task) == "SUBMITTED"
            with running(client, *writer):
                until(events, seen, "one two thr")
                node.kill()
            node.start()
            # The client does not know whether its message has arrived.
            events = ann.stream("SendStreamingMessage", message=sent)
            seen = [next(events)]
            assert (seen[0]["task"]["id"], text(seen)) == (task["id"], "one two thr")
            with running(client, *writer):
                until(events, seen, "one two three")
                client.queue.signal(int(task["id"]), "end")
                seen.extend(events)
        assert (text(seen), state(seen[-1]["statusUpdate"])) == ("one two three: a patch", "COMPLETED")
        assert [(it.task, it.state) for it in client.queue.list().tasks] == [(int(task["id"]), "done")]
        assert client.kv.get("paid").value == 2, "the step that was running is repeated with its key"
    finally:
        node.kill()


def test_an_ended_task_stays_ended(client: Client, ann: Caller) -> None:
    task = ann.send()["id"]
    assert state(ann.call("CancelTask", id=task)) == "CANCELED"
    assert ann.code("CancelTask", id=task) == -32002
    client.queue.retry([int(task)])
    client.queue.finish(*claim(client), result="late")
    old, new = (ann.call("GetTask", id=name) for name in (task, f"{task}.1"))
    assert (state(old), "artifacts" in old, state(new)) == ("CANCELED", False, "COMPLETED")
    assert {ann.code("GetTask", id=name) for name in (f"{task}.2", f"0{task}", "-1", "9" * 30, "ü")} == {-32001}


def test_a_list_is_sorted_by_the_last_change_and_has_pages(client: Client, ann: Caller) -> None:
    ids = [ann.send(contextId=context)["id"] for context in "aabbc"]
    client.queue.finish(*claim(client), result="fine")
    pages = [ann.call("ListTasks", pageSize=2)]
    while pages[-1]["nextPageToken"] != "" and len(pages) < 9:
        pages.append(ann.call("ListTasks", pageSize=2, pageToken=pages[-1]["nextPageToken"]))
    tasks = [task for page in pages for task in page["tasks"]]
    times = [task["status"]["timestamp"] for task in tasks]
    assert (sorted(task["id"] for task in tasks), times) == (sorted(ids), sorted(times, reverse=True))
    assert [(len(page["tasks"]), page["totalSize"]) for page in pages] == [(2, 5), (2, 5), (1, 5)]
    assert not any("artifacts" in task for task in tasks)
    (done,) = ann.call("ListTasks", status="TASK_STATE_COMPLETED", includeArtifacts=True)["tasks"]
    assert (done["id"], done["artifacts"][0]["parts"]) == (ids[0], [{"text": "fine"}])
    assert [task["id"] for task in ann.call("ListTasks", contextId="b")["tasks"]] == [ids[3], ids[2]]
    assert ann.call("ListTasks", statusTimestampAfter="2999-01-01T00:00:00Z")["tasks"] == []
    for wrong in [{"pageSize": 0}, {"pageToken": "x"}, {"status": "x"}, {"statusTimestampAfter": "now"}]:
        assert ann.code("ListTasks", **wrong) == -32602


def test_a_second_caller_sees_and_changes_nothing(client: Client, ann: Caller) -> None:
    ben, task = Caller(client, "ben"), ann.send("secret", contextId="talk", messageId="m")["id"]
    client.queue.park(*claim(client), "secret?", to="caller")
    before = ann.call("GetTask", id=task)

    def tried(name: str) -> list[Any]:
        requests = [(method, {"id": name}) for method in ("GetTask", "CancelTask", "SubscribeToTask")]
        requests.append(("SendMessage", {"message": message(taskId=name)}))
        hook = {"taskId": name, "id": "default", "url": "https://ben.example/"}
        requests += [(f"{verb}TaskPushNotificationConfig", hook) for verb in ("Create", "Get", "Delete")]
        requests.append(("ListTaskPushNotificationConfigs", hook))
        return [ben.response(method, **params)["error"] for method, params in requests]

    assert tried(task) == tried("99999")
    assert {error["code"] for error in tried(task)} == {-32001}
    assert (ben.call("ListTasks", contextId="talk")["totalSize"], ben.client.queue.list().tasks) == (0, [])
    for call in (ben.client.queue.show, ben.client.queue.output, lambda task: ben.client.queue.cancel([task])):
        with pytest.raises(synod.NotFoundError):
            call(int(task))
    for path in [f"/v1/{client.space_name}/{it}" for it in ("events", "queue/stats?queue=work", "space/show")]:
        with ben.open(path=path) as response:
            assert response.status == 403, path
    for path in ("/metrics", "/spaces", "/readyz", "/audit", "/copy", "/cluster", "/console/session"):
        with ben.open(path=path) as response:
            assert client.space_name.encode() not in response.read(), path
    assert ben.send("secret", contextId="talk", messageId="m")["id"] != task
    assert ann.call("GetTask", id=task) == before


def test_a_caller_gets_nothing_through_mcp_or_redis(tmp_path: Path) -> None:
    with closed_port() as port, pytest.MonkeyPatch.context() as patch:
        node = Node(tmp_path, "--redis", f"127.0.0.1:{port.getsockname()[1]}")
        try:
            patch.setenv("SYNOD_DATA", str(tmp_path))
            client = Client()
            ann, task = Caller(client), client.queue.push("work", "secret").task
            client.kv.put("key", "secret")
            with socket.create_connection(port.getsockname(), timeout=30) as redis, redis.makefile("rb") as lines:
                redis.sendall(f"AUTH {ann.token}\r\nGET key\r\nKEYS *\r\nSET key 1\r\nINFO\r\nQUIT\r\n".encode())
                assert [line[:1] for line in lines][1:4] == [b"-"] * 3
            hello = {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "t", "version": "1"}}
            session = mcp(ann, None, "initialize", hello)[0]
            tools = mcp(ann, session, "tools/list", {})[1]["result"]["tools"]
            values = {"task": task, "about": str(task), "key": "key", "queue": "work", "wait_ms": 0, "verb": "kv.get"}
            for tool in tools:
                arguments = {name: values[name] for name in tool["inputSchema"].get("properties", {}) if name in values}
                answer = mcp(ann, session, "tools/call", {"name": tool["name"], "arguments": arguments})[1]
                assert (answer["result"]["isError"], "secret" in str(answer)) == (True, False), answer
            assert (len(tools) > 5, client.queue.show(task).state, client.kv.get("key").value) == (
                True,
                "ready",
                "secret",
            )
        finally:
            node.kill()


def test_a_caller_sees_no_traceback_and_answers_no_approval(client: Client, ann: Caller) -> None:
    def work(task: Any) -> None:
        task.ask("May I spend the secret?")
        raise synod.FatalError("the secret is wrong")

    task = ann.send()["id"]
    with working(client, work), ThreadPoolExecutor() as pool:
        events = pool.submit(list, ann.stream("SubscribeToTask", id=task))
        next(client.events(after="0", event="queue.parked"))
        assert state(ann.call("GetTask", id=task)) == "WORKING"
        assert ann.code("SendMessage", message=message("yes", taskId=task)) == -32004
        with pytest.raises(synod.ConflictError):
            ann.client.queue.answer(int(task), "yes")
        client.as_agent("owner").queue.answer(int(task), "yes")
        seen = [events.result(), ann.call("GetTask", id=task), ann.call("ListTasks"), ann.client.queue.show(int(task))]
    assert state(seen[1]) == "FAILED"
    assert "line " in client.queue.show(int(task)).history[0].reason
    assert not re.search("secret|line |FatalError", str(seen))


def test_a_used_up_budget_refuses_with_a_time_to_retry(client: Client, ann: Caller) -> None:
    run(client, SYNOD, "fleet", "budget", "agent", "ann", "--calls", "1")
    ann.send()
    client.queue.finish(*claim(client), usage={"calls": 1})
    with ann.open({"jsonrpc": "2.0", "id": 7, "method": "SendMessage", "params": {"message": message()}}) as response:
        assert (response.status, int(response.headers["retry-after"]) > 0) == (429, True)
    assert state(Caller(client, "ben").send()) == "SUBMITTED"


def test_bad_requests_get_the_errors_of_the_protocol(client: Client, ann: Caller) -> None:
    def send(**more: Any) -> dict[str, Any]:
        return {"jsonrpc": "2.0", "id": 7, "method": "SendMessage", "params": {"message": message(**more)}}

    nested: Any = 1
    for _ in range(30):
        nested = [nested]
    expected = {
        -32700: [b"", b"{", b"\xff\xfe", b'{"id": "\\ud800"}', b"[" * 100_000],
        -32600: [[], [send()], {**send(), "jsonrpc": "1.0"}, {**send(), "id": {}}, send(text="x" * 3_000_000)],
        -32601: [{**send(), "method": "Nothing"}, {**send(), "method": ""}],
        -32602: [
            *({**send(), "params": params} for params in ([], {}, {"message": "hello"})),
            *(send(**{name: value}) for name, value in [("messageId", ""), ("role", "ROLE_AGENT"), ("metadata", 1)]),
            *(
                send(parts=[part])
                for part in ({}, 1, {"text": 1}, {"raw": "*"}, {"text": "", "url": "u"}, {"data": nested})
            ),
            *(send(parts=[{"text": ""}] * count) for count in (0, 1_001)),
            send(contextId="c" * 201),
            send(text="x" * 1_100_000),
        ],
        -32004: [{**send(), "method": "GetExtendedAgentCard"}],
    }
    for code, requests in expected.items():
        for request in requests:
            error = ann.exchange(request)[1]["error"]
            assert (error["code"], len(error["message"]) < 300) == (code, True), (str(request)[:200], error)
    assert error["data"][0]["@type"] == "type.googleapis.com/google.rpc.ErrorInfo"
    assert ann.exchange(send(text="x" * 1_100_000))[1]["error"]["message"].endswith("; send large content as a URL")
    with ann.open(b"", content_length=str(1 << 40)) as response:
        assert (response.status, json.load(response)["error"]["code"]) == (413, -32600)
    assert client.queue.list().tasks == []


def test_parts_reach_the_worker_and_urls_are_not_fetched(client: Client, ann: Caller) -> None:
    with socket.create_server(("127.0.0.1", 0)) as server, working(client, lambda task: {"parts": task.body["parts"]}):
        url = f"http://127.0.0.1:{server.getsockname()[1]}/"
        parts = [
            {"text": "<b>\0\N{RIGHT-TO-LEFT OVERRIDE}"},
            {"url": url},
            {"raw": "AP8=", "filename": "f"},
            {"data": [1]},
        ]
        done = ann.call("SendMessage", message=message(parts=parts, unknown=1))["task"]
        words = [f"File (application/octet-stream): {url}", "File f (application/octet-stream, 2 bytes)"]
        copies = [{"text": it, "metadata": {"synod/copy": True}} for it in words]
        assert (done["artifacts"][0]["parts"], "unknown" in done["history"][0]) == (parts + copies, False)
        assert ann.call("GetTask", id=done["id"])["artifacts"][0]["parts"] == parts
        server.setblocking(False)
        with pytest.raises(BlockingIOError):
            server.accept()


def test_the_table_of_requirements_names_tests_that_exist() -> None:
    page = (MANUAL.parents[1] / "reference/interfaces/a2a.md").read_text()
    sources = "".join(path.read_text() for path in Path(__file__).parent.glob("test_a2a_*.py"))
    named = set(re.findall(r"`(test_\w+)`", page))
    assert named
    assert [name for name in named if f"def {name}(" not in sources] == []


@pytest.mark.parametrize("language", ["python", "js"])
def test_the_workers_of_the_manual(client: Client, language: str) -> None:
    code = MANUAL.read_text().split(f"```{language}\n")[1].split("```")[0]
    client.kv.put("space", "exists")
    with running(client, *([sys.executable, "-c", code] if language == "python" else javascript(code))):
        next(client.events(after="0", event="queue.exposed"))
        ann = Caller(client, queue="review")
        asked = ann.call("SendMessage", message=message("a patch"))["task"]
        events = list(ann.stream("SendStreamingMessage", message=message("main", taskId=asked["id"])))
    assert text(events) == "a patch on main: fine"


def test_the_commands_of_the_manual(client: Client) -> None:
    table = MANUAL.read_text().split("| to | run |")[1].split("\n\n")[0]
    commands = [
        shlex.split(command.replace(" -- ", " --drain -- "))
        for command in re.findall("`synod ([^`]*)` [|]$", table, re.M)
    ]
    assert len(commands) == 8
    for words in commands:
        run(client, SYNOD, *words)
    assert [card.queue for card in client.queue.cards().cards] == ["for/wren"]

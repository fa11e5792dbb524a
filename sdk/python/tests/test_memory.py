"""Walks every route and tool under a cap of 256 MiB, with the largest input of the worst shape, eight at once.

Each request gets an answer or a clear refusal, what was stored can be listed, and the node lives.
"""

import json
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from capped import Wire, at_once, capped, worst
from exposed import Caller, message

from synod import Client

CALLS = Path(__file__).parents[2] / "calls"
MACHINES = sorted(path.stem for path in CALLS.glob("*.jsonl"))
# These words stand for the largest payload, and for nearly the largest body under this cap.
PAYLOAD, BODY, WIDE = "<payload>", "<body>", "<wide>"
TEXTS = {
    PAYLOAD: worst((1 << 20) - 1_000),
    BODY: worst(6 << 20),
    WIDE: "{" + ",".join(f'"{n:x}":0' for n in range(600_000)) + "}",
}
# The commands that make what a command with a payload refers to.
BEFORE = {
    "queue": ["push", "claim"],
    "queue/answer": ["push", "claim", "park"],
    "mail/reply": ["send", "receive"],
    "auction/done": ["ask", "bid", "attend"],
    "pipeline/start": ["define"],
    "pipeline/finish": ["define", "start", "take"],
    "journal": ["project", "append"],
}
# Fields of the examples that differ here. `None` leaves one out.
OWN = {
    "wait_ms": 0, "capability": None, "if_revision": None, "expected": None, "stage": None, "max": 1, "reply_ms": None,
    "after": None, "from": None, "state": None, "revision": 0, "fan_out": None, "gather": None,
}  # fmt: skip
MORE = {
    "auction/ask": {"bids_max": 1, "reply_ms": 60_000},
    "queue/push": {"signal_name": "go"},
    "mail/request": {"wait_ms": 1},
}


def fill(text: str) -> str:
    for word, large in TEXTS.items():
        text = text.replace(f'"{word}"', large)
    return text


def judged(answer: tuple[int, bytes]) -> int:
    """The status of an answer, or of a refusal that says why."""
    status, body = answer
    if status >= 300:
        assert 20 < len(body) < 40_000 or b'"current"' in body, (status, body[:300])
        assert status < 500 or b'"overloaded"' in body, (status, body[:300])
    return status


def with_payloads(example: Any, schema: Any) -> Any:
    """The example of a command, with the largest payload wherever its schema allows one."""
    if isinstance(example, list):
        return [with_payloads(item, schema.get("items", {})) for item in example]
    if not isinstance(example, dict) or not (known := schema.get("properties")):
        return example
    payloads = {name: PAYLOAD for name in known if f"{name}_base64" in known and name != "content"}
    return {name: with_payloads(it, known[name]) for name, it in example.items() if name in known} | payloads


class Walk(Wire):
    def __init__(self, client: Client, data: Path) -> None:
        super().__init__(client.url, (data / "token").read_text())
        client.kv.put("space", "exists")
        paths = json.loads(self.send("/openapi.json")[1])["paths"]
        self.client, self.paths = client, {path.removeprefix("/v1/{space}/"): it for path, it in paths.items()}

    def verb(self, name: str, fields: Any) -> tuple[int, bytes]:
        agent = "heron" if name in ("auction/ask", "mail/send", "mail/request") else "wren"
        return self.send(
            f"/v1/default/{name}?as={'owner' if name == 'queue/answer' else agent}", fill(json.dumps(fields))
        )

    def content(self, name: str) -> Any:
        return self.paths[name].get("post", {}).get("requestBody", {}).get("content", {}).get("application/json", {})

    def example(self, name: str, known: dict[str, Any]) -> Any:
        """The example of a command, with the numbers that earlier replies have given."""
        own = lambda it: {key: {**OWN, **known}.get(key, value) for key, value in it.items()}  # noqa: E731
        return json.loads(json.dumps(self.content(name).get("example", {})), object_hook=own) | MORE.get(name, {})

    def prepared(self, name: str) -> dict[str, Any]:
        machine, known = name.split("/")[0], {}
        for verb in BEFORE.get(name) or BEFORE.get(machine, []):
            reply = self.verb(f"{machine}/{verb}", self.example(f"{machine}/{verb}", known))[1]
            json.loads(reply, object_hook=lambda it: known.update({k: v for k, v in it.items() if type(v) is int}))
        return {key: known[key] for key in ("task", "fence", "message", "auction", "job", "item") if key in known}

    def eight(self, name: str, fields: Any) -> list[int]:
        body = fill(json.dumps(fields))
        return at_once(lambda n: judged(self.send(f"/v1/default/{name}?as=wren&pretty={int(n == 0)}", body)))

    def list_all(self, machine: str, known: dict[str, Any]) -> None:
        """Ask each query of a machine with the fields that it requires."""
        for name, it in self.paths.items():
            if name.startswith(f"{machine}/") and "get" in it and not name.endswith(("subscribe", "}")):
                needed = [one["name"] for one in it["get"]["parameters"] if one.get("required")]
                self.eight(name, {key: known.get(key) for key in needed})

    def tools(self) -> list[Any]:
        return json.loads(self.mcp("tools/list", {})[1])["result"]["tools"]

    def tool(self, name: str, arguments: Any) -> list[bytes]:
        answers = at_once(lambda _: self.mcp("tools/call", {"name": name, "arguments": arguments}, fill))
        return [body for status, body in answers if judged((status, body)) == 200]


@pytest.fixture
def walk(tmp_path: Path) -> Iterator[Walk]:
    with capped(tmp_path) as client:
        yield Walk(client, tmp_path)


def test_every_payload_is_stored_and_listed(walk: Walk, tmp_path_factory: pytest.TempPathFactory) -> None:
    large = lambda name, known: with_payloads(walk.example(name, known), walk.content(name).get("schema", {}))  # noqa: E731
    names = [name for name in walk.paths if not name.startswith("/dht/") and PAYLOAD in json.dumps(large(name, {}))]
    assert len(names) >= 24
    refused = {}
    for name in names:
        with capped(data := tmp_path_factory.mktemp("node")) as client:
            own = Walk(client, data)
            known = [own.prepared(name) for _ in range(8)]
            sends = [partial(own.verb, name, large(name, it)) for it in known]
            answers = at_once(lambda n, sends=sends: sends[n]())
            if 200 not in [judged(answer) for answer in answers]:
                refused[name] = answers[0]
            named = {"name": "sales", "agent": "wren", "category": "order", **walk.example(name, {}), **known[0]}
            own.list_all(name.split("/")[0], named)
            for page in ("events", "holds", "lives", "activity"):
                judged(own.send(f"/console/{page}?space=default&from=0&to=1&last=999&task={known[0].get('task', 1)}"))
    assert not refused, str(refused)


def test_a_table_stores_and_lists_payloads_and_refuses_other_large_input(walk: Walk) -> None:
    walk.client.dht("t").create(8)
    put = at_once(lambda n: judged(walk.send("/dht/t/put", fill(json.dumps({"key": str(n), "value": PAYLOAD})))))
    key = put.index(200)
    for query in (f"get?key={key}", f"history?key={key}", "list", "list?pretty"):
        assert 200 in at_once(lambda _, query=query: judged(walk.send(f"/dht/t/{query}"))), query
    paths = [name.format(table="t") for name, it in walk.paths.items() if name.startswith("/dht/") and "post" in it]
    assert len(paths) >= 8
    body = fill(json.dumps({"key": "k", "unknown": WIDE}))
    for path in paths:
        assert 200 not in at_once(lambda _, path=path: judged(walk.send(path, body))), path


@pytest.mark.sample(0)
def test_every_route_refuses_large_input_that_is_no_payload(walk: Walk) -> None:
    names = [name for name in walk.paths if name[0] != "/" and "{" not in name and name != "events"]
    assert {name.split("/")[0] for name in names} >= set(MACHINES)
    for n, name in enumerate(names):
        known = walk.content(name).get("schema", {}).get("properties", {})
        nested = [key for key, it in known.items() if it.get("type") in (None, "array", "object")]
        for key in nested or ["limit"]:
            assert min(walk.eight(name, {**walk.example(name, {}), key: WIDE if n % 8 == 7 else BODY})) >= 400, name
    for path in ("/cluster", "/spaces/delete", "/console/sign-in", "/healthz", "/a2a/default/q/", "/mcp"):
        at_once(lambda _, path=path: judged(walk.send(path, TEXTS[BODY])))
    at_once(lambda _: judged(walk.send("/v1/default/blob/-", TEXTS[BODY], "PUT")))
    push = {"queue.push": {"queue": "q", "body": PAYLOAD}}
    walk.eight("txn", {"commands": [push] * 5 + [{"queue.answer": {"task": 1, "answer": PAYLOAD}}]})
    walk.eight("schedule/set", {**walk.example("schedule/set", {}), "commands": [push] * 5})


@pytest.mark.sample(0)
def test_every_tool(walk: Walk) -> None:
    usual = {"string": "q", "integer": 0, "boolean": False, "array": ["q"], "object": {}}
    calls = []
    for tool in walk.tools():
        known = tool["inputSchema"]["properties"]
        needed = {key: usual.get(str(known[key].get("type")), 1) for key in tool["inputSchema"].get("required", [])}
        needed |= {"wait_s": 0} if "wait_s" in known else {}
        anything = {key: PAYLOAD for key, it in known.items() if not isinstance(it.get("type"), str)}
        walk.tool(tool["name"], needed | (anything or {"body": PAYLOAD}))
        calls.append(
            (tool["name"], needed | {key: "q" for key in ("key", "queue", "topic", "journal") if key in known})
        )
    assert len(calls) > 30
    for large in (BODY, WIDE, [PAYLOAD] * 6):
        for arguments in ({"body": large}, {"after": large}, large):
            assert all(b"rror" in answer for answer in walk.tool("add_work", arguments))
        at_once(lambda _, large=large: judged(walk.mcp("tools/list", {"_meta": {"x": large}}, fill)))
    shown = [name for name, arguments in calls if any(rb"[{\"\":0}," in it for it in walk.tool(name, arguments))]
    assert {"next_work", "board", "get"} <= set(shown)


@pytest.mark.sample(1)
@pytest.mark.parametrize("version", ["1.0", "0.3"])
def test_every_method_of_a2a(walk: Walk, version: str) -> None:
    callers = [Wire(walk.client.url, Caller(walk.client, name, "q").token) for name in ("ann", "ben")]

    def eight(methods: str, params: Any) -> list[bytes]:
        def one(n: int) -> tuple[int, bytes]:
            method = methods.split()[0 if version == "1.0" else -1]
            body = fill(json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params(n)}))
            send = partial(callers[n % 2].send, "/a2a/default/q/", body, a2a_version="0.3" if "/" in method else "1.0")
            return next(answer for answer in (send() for _ in range(20)) if judged(answer) != 429)

        return [body for status, body in at_once(one) if judged((status, body)) == 200]

    terms, sent = {"returnImmediately": True, "blocking": False}, [message(parts=[{"data": PAYLOAD}]) for _ in range(8)]
    replies = eight("SendMessage message/send", lambda n: {"message": sent[n], "configuration": terms})
    ids = [reply.rpartition(b'"id":"')[2].split(b'"')[0].decode() for reply in replies]
    assert len(set(ids)) == 8
    for _ in ids:
        (task,) = walk.client.as_agent("wren").queue.claim("q").tasks
        lease = {"task": task.task, "fence": task.fence}
        assert walk.verb("queue/emit", {**lease, "chunks": [{"data": PAYLOAD}] * 3})[0] == 200
        assert walk.verb("queue/finish", {**lease, "result": PAYLOAD})[0] == 200
    for methods, params in [
        ("GetTask tasks/get", lambda n: {"id": ids[n]}),
        ("ListTasks", lambda _: {"includeArtifacts": True, "pageSize": 100}),
        ("SendMessage message/send", lambda n: {"message": sent[n]}),
        ("SendStreamingMessage message/stream", lambda n: {"message": sent[n]}),
    ]:
        assert any(TEXTS[PAYLOAD].encode() in answer for answer in eight(methods, params)), methods
    hooks = [
        f"{one}TaskPushNotificationConfig tasks/pushNotificationConfig/{old}"
        for one, old in [("Create", "set"), ("Get", "get"), ("Delete", "delete")]
    ]
    others = ["SendMessage message/send", "CancelTask tasks/cancel", "SubscribeToTask tasks/resubscribe", *hooks]
    for methods in others:
        answers = eight(methods, lambda _: {"id": PAYLOAD, "message": message(parts=PAYLOAD)})
        assert answers
        assert all(b"-32602" in answer for answer in answers), methods

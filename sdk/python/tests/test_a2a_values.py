"""Any JSON value arrives unchanged: both ways, in both versions of A2A, through a bridge, and through MCP."""

import json
import random
from typing import Any

import pytest
from capped import Wire
from conftest import SYNOD, Node
from exposed import Caller, running

from synod import Client

NAMES = ["parts", "text", "url", "data", "value", "kind", "role", "body_json", "synod exact text", "", "ä"]
SCALARS = [
    "null", "true", "false", "0", "-0", "1.10", "1E+2", "56e9273", "5e-324", "123456789012345678901234567890", '""',
    r'"\u0000\ud83d\ude00\/\n"', '"data: \u2028\x85😀"', r'"\"}],\\"',
]  # fmt: skip


def generated(dice: random.Random, depth: int = 4) -> str:
    space = dice.choice(["", "", " ", "\r\n\t"])
    match dice.randrange(5 if depth else 2):
        case 0:
            return dice.choice(SCALARS)
        case 1:
            return repr(dice.random() * 10 ** dice.randrange(-30, 30))
        case 2:
            return "[" + ",".join(space + generated(dice, depth - 1) for _ in range(dice.randrange(4))) + "]"
    names = dice.sample(NAMES, dice.randrange(4))
    return "{" + ",".join(f'"{name}":{space}{generated(dice, depth - 1)}' for name in names) + space + "}"


def exact(text: str | bytes) -> Any:
    """A value whose numbers keep their spelling. Its `repr` also has the order of members."""
    return json.loads(text, parse_float=lambda it: (it,), parse_int=lambda it: (it,))


def data_of(part: Any) -> Any:
    return part["data"]["value"] if part.get("metadata", {}).get("data_part_compat") else part["data"]


class Worker(Wire):
    def __init__(self, client: Client, node: Node) -> None:
        super().__init__(client.url, (node.data / "token").read_text())
        self.path = f"/v1/{client.space_name}/queue"

    def serve(self, result: str) -> Any:
        """Finish the next task with this JSON, and return its body."""
        (task,) = exact(self.send(f"{self.path}/claim", '{"queue":"work","wait_ms":30000}')[1])["tasks"]
        done = f'{{"task":{task["task"][0]},"fence":{task["fence"][0]},"result":{result}}}'
        assert self.send(f"{self.path}/finish", done)[0] == 200
        return task["body"]


@pytest.mark.sample(1)
@pytest.mark.parametrize("method", ["SendMessage", "SendStreamingMessage", "message/send", "message/stream"])
def test_any_value_arrives_unchanged(client: Client, node: Node, method: str) -> None:
    ann, worker, dice, is_old = Caller(client), Worker(client, node), random.Random(method), "/" in method
    for n, value in enumerate([*SCALARS, *(generated(dice) for _ in range(100))]):
        meta, expected = f'"metadata":{{"m":{value}}}', exact(value)
        wrapped = f'{{"data":{{"value":{value}}},"metadata":{{"data_part_compat":true}}}}'
        part = wrapped if is_old and value[0] != "{" else f'{{"data":{value}}}'
        params = f'{{"message":{{"messageId":"{n}","role":"user","parts":[{part}],{meta}}},{meta}}}'
        request = f'{{"jsonrpc":"2.0","id":1,"method":"{method}","params":{params}}}'
        with ann.open(request.encode(), a2a_version="0.3" if is_old else "1.0") as response:
            # A result of null is no result, and a text is a text part.
            body = worker.serve(f'{{"parts":[{{"data":{value}}}]}}' if value[0] in 'n"' else value)
            text = response.read().decode()
        # As clients do, this also splits at the separators of Unicode.
        lines = [line[6:] for line in text.splitlines() if line.startswith("data: ")] if "tream" in method else [text]
        results = [exact(line)["result"] for line in lines]
        results = results if is_old else [next(iter(it.values())) for it in results]
        artifact = results[-2]["artifact"] if "tream" in method else results[0]["artifacts"][0]
        seen = [body["parts"][0]["data"], body["metadata"]["m"], body["requestMetadata"]["m"]]
        seen += [data_of(results[0]["history"][0]["parts"][0]), data_of(artifact["parts"][0])]
        assert repr(seen) == repr([expected] * 5), value


def test_a_bridge_changes_no_value(client: Client, node: Node) -> None:
    ann, worker, dice = Caller(client), Worker(client, node), random.Random(1)
    value = "[" + ",".join([*SCALARS, *(generated(dice) for _ in range(100))]) + "]"
    task = json.loads(worker.send(f"{worker.path}/push", f'{{"queue":"out","body":{value}}}')[1])["task"]
    with running(client, SYNOD, "work", "out", "--", SYNOD, "a2a", "call", ann.url, A2A_TOKEN=ann.token):
        body = worker.serve(value)
        ended = exact(worker.send(f"{worker.path}/await?task={task}&wait_ms=30000")[1])
    assert repr([body["parts"][0]["data"], ended["result"]]) == repr([exact(value)] * 2)


@pytest.mark.parametrize("count", [10, 3_000])
def test_a_tool_call_keeps_its_value_and_its_trace(client: Client, node: Node, count: int) -> None:
    Client(space="default").kv.put("space", "exists")
    worker, dice = Worker(client, node), random.Random(count)
    value = "[" + ",".join([*SCALARS, *(generated(dice) for _ in range(count))]) + "]"
    trace = {"traceparent": f"00-{'a' * 32}-{'b' * 16}-01", "tracestate": "a=1", "baggage": "user=7"}
    call = {"name": "add_work", "arguments": {"body": "VALUE", "queue": client.space_name}, "_meta": trace}
    worker.mcp("tools/call", call, lambda text: text.replace('"VALUE"', value))
    claimed = worker.send("/v1/default/queue/claim", json.dumps({"queue": client.space_name}))[1].decode()
    assert value in claimed
    assert [exact(claimed)["tasks"][0][name] for name in ("trace", "tracestate", "baggage")] == list(trace.values())

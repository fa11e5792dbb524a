"""The command and both SDKs call a scripted agent: broken responses, content, conversations and proxies."""

import base64
import codecs
import hashlib
import json
import uuid
from collections.abc import Iterator
from pathlib import Path

import pytest
from conftest import certificate
from exposed import Caller, message, state
from outside import Agent, Proxy, bridged, bridges, echo, ended, remote, response, sdks
from workers import stops

from synod import Client

FRAMINGS = ("length", "chunks", "close")
DATA = [
    {"order": "N-17", "parts": [{"url": "shop/a1"}]},
    {"parts": [{"sku": "A1", "url": "shop/a1"}]},
    {"parts": [{"text": "bolt", "url": "shop/a1"}]},
    {"parts": [{"text": "bolt"}, 7]},
    {"parts": [{"text": 7}]},
    {"parts": [{"text": "M8", "kind": "bolt"}]},
    {"parts": [{"text": "M8", "file": "bolts.csv"}]},
    {"parts": [{"file": {"uri": "shop/a1", "size": 7}}]},
    {"parts": [{"raw": "cast iron"}]},
    {"parts": []},
    {"value": 7},
    [2**70 + 1, 94.52706955539223, None],
]
"""Values that do not stand for parts."""


@pytest.fixture
def agent() -> Iterator[Agent]:
    with Agent().serving() as agent:
        yield agent


@pytest.mark.sample(1)
@bridges
def test_a_response_that_is_cut_off_means_unavailable(client: Client, agent: Agent, bridge: str) -> None:
    reply = json.dumps({"result": {"message": {"parts": [{"text": 'é"}}}}'}]}}}, ensure_ascii=False).encode()
    with bridged(client, bridge, agent.url):
        for framing in FRAMINGS:
            whole = response(codecs.BOM_UTF8 + reply, framing)
            head, last = whole.index(b"\r\n\r\n"), whole.rindex(b"}")
            for end in sorted({*range(0, last, 6), *range(head, head + 8), last}):
                agent.reply = lambda _, cut=whole[:end]: cut
                assert "unavailable" in ended(client).reason, whole[:end]
            agent.reply = lambda _, whole=whole: whole
            assert ended(client).result == 'é"}}}}'
        for framing in FRAMINGS:
            agent.card = response(agent.about, framing)[:-10]
            assert "unavailable" in ended(client).reason, framing


@bridges
def test_a_look_that_is_cut_off_is_repeated(client: Client, agent: Agent, bridge: str) -> None:
    replies = iter([remote("WORKING"), response(b"{}")[:-2], remote("COMPLETED", {"text": "done"})])
    agent.reply = lambda _: next(replies)
    with bridged(client, bridge, agent.url):
        assert ended(client).result == "done"


@bridges
def test_each_unusable_card_has_its_own_error(client: Client, agent: Agent, bridge: str) -> None:
    cards = {
        "invalid JSON": agent.about[:-1] + b",}",
        "16 MiB": agent.about + b" " * (16 << 20),
        "check the address": b"<html>Welcome to our shop</html>",
    }
    with bridged(client, bridge, agent.url):
        for framing in FRAMINGS:
            for said, card in cards.items():
                agent.card = response(card, framing)
                reason = ended(client).reason
                assert [text for text in (*cards, "unavailable") if text in reason] == [said], reason
        agent.card = response(codecs.BOM_UTF8 + agent.about)
        assert ended(client).result == "hello"


@bridges
@pytest.mark.parametrize("version", ["1.0", "0.3"])
def test_content_goes_out_and_comes_back_unchanged(client: Client, bridge: str, version: str) -> None:
    files = {"parts": [{"text": "see"}, {"raw": "", "filename": "empty.txt"}, {"data": [1], "metadata": {"a": 1}}]}
    with Agent(version).serving() as agent, bridged(client, bridge, agent.url):
        # The command takes only objects and lists for data.
        for value in DATA if bridge == "command" else [*DATA, False]:
            assert ended(client, value).result == value
            part = {"data": value}
            if version == "0.3":
                wrapped = {"data": {"value": value}, "metadata": {"data_part_compat": True}}
                part = {"kind": "data", **(part if isinstance(value, dict) else wrapped)}
            assert agent.calls[-1]["message"]["parts"] == [part]
        for value in files, {"messageId": "m", "role": "ROLE_USER", **files}:
            assert (ended(client, value).result, len(agent.calls[-1]["message"]["parts"])) == (files, 3)
        assert ended(client, {"parts": [{"kind": "file", "file": {"bytes": ""}}]}).result == {"parts": [{"raw": ""}]}


@bridges
def test_a_text_that_looks_like_data_stays_a_text(client: Client, agent: Agent, bridge: str) -> None:
    with bridged(client, bridge, agent.url):
        for text in "12.50", '{"a":1}', "null", '"quoted"', " true\n":
            agent.reply = lambda _, text=text: remote("COMPLETED", {"text": text})
            assert ended(client).result == text


@bridges
def test_options_are_passed_on_and_copies_are_not(client: Client, agent: Agent, bridge: str) -> None:
    copy = {"text": "again", "metadata": {"synod/copy": True}}
    question = {"parts": [{"text": "Which?"}, copy], "metadata": {"options": ["main", "next"]}}
    replies = iter([remote("INPUT_REQUIRED", said=question), remote("COMPLETED", {"data": {"n": 1}}, copy)])
    agent.reply = lambda _: next(replies)
    halts = stops(client, task := client.queue.push("work", "hello").task)
    with bridged(client, bridge, agent.url):
        parked = next(halts)
        assert (parked.question, parked.options) == ("Which?", ["main", "next"])
        client.queue.answer(task, "main")
        assert next(halts).result == {"n": 1}


@bridges
def test_a_question_arrives_whole(client: Client, agent: Agent, bridge: str) -> None:
    ann, short, long, form = Caller(client), {"text": "Right?"}, {"text": "x" * 12_000}, {"data": {"n": 1}}
    with bridged(client, bridge, agent.url):
        for parts, draft, details in [
            ([short, form], [], {"n": 1}),
            ([long], [], long["text"]),
            ([short], [{"text": "draft"}], "draft"),
        ]:
            reply = remote("INPUT_REQUIRED", *draft, said={"parts": parts})
            agent.reply = lambda _, reply=reply: reply
            asked = ann.call("SendMessage", message=message())["task"]["status"]["message"]
            assert asked["metadata"]["details"] == details
    assert [part["text"] for part in asked["parts"]] == ["Right?", "draft"]


def contexts(agent: Agent) -> list[str | None]:
    return [params["message"].get("contextId") for params in agent.calls]


@bridges
def test_each_conversation_has_one_remote_context(client: Client, agent: Agent, bridge: str) -> None:
    ann, bob = Caller(client), Caller(client, "bob")
    ann.send(contextId="chat")
    [first] = client.queue.claim("work").tasks
    client.queue.release(first.task, first.fence)
    with bridged(client, bridge, agent.url):
        for caller in ann, bob:
            caller.call("SendMessage", message=message(contextId="chat"), metadata={"private": 1})
        ended(client)
    digest = hashlib.sha256(f"{client.space_name}\n{first.conversation}\na2a".encode()).digest()
    derived = str(uuid.UUID(bytes=digest[:16], version=4))
    *of_ann, of_bob, of_push = contexts(agent)
    assert (of_ann, of_bob in (derived, None), of_push) == ([derived, derived], False, None)
    assert "private" not in json.dumps(agent.calls)


@bridges
@pytest.mark.parametrize("options", [{}, {"context": "mine"}], ids=["derived", "given"])
def test_only_a_derived_context_is_given_up(client: Client, agent: Agent, bridge: str, options: dict[str, str]) -> None:
    refusal = {"error": {"code": -32602, "message": "unknown context"}}
    agent.reply = lambda params: refusal if "contextId" in params["message"] else echo(params)
    with bridged(client, bridge, agent.url, options):
        done = Caller(client).call("SendMessage", message=message())["task"]
    if options:
        assert (state(done), contexts(agent)) == ("FAILED", ["mine"])
    else:
        assert (state(done), contexts(agent)[1:]) == ("COMPLETED", [None])


@bridges
def test_an_internal_error_does_not_end_the_conversation(client: Client, agent: Agent, bridge: str) -> None:
    errors = iter([{"error": {"code": -32603, "message": "try again"}}])
    agent.reply = lambda params: next(errors, None) or echo(params)
    client.space.set("backoff_ms", 0)
    with bridged(client, bridge, agent.url):
        Caller(client).call("SendMessage", message=message())
    first, second = contexts(agent)
    assert first == second is not None


@sdks
def test_metadata_is_sent_and_an_empty_context_is_not(client: Client, agent: Agent, bridge: str) -> None:
    with bridged(client, bridge, agent.url, {"context": "", "metadata": {"tone": "dry"}}):
        Caller(client).call("SendMessage", message=message())
    assert (agent.calls[0]["metadata"], contexts(agent)) == ({"tone": "dry"}, [None])


@bridges
@pytest.mark.parametrize("name", ["HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "https_proxy"])
def test_a_call_goes_through_the_proxy(client: Client, bridge: str, name: str, tmp_path: Path) -> None:
    tls = certificate(tmp_path, "127.0.0.1") if name.lower() == "https_proxy" else None
    trust = dict.fromkeys(["SSL_CERT_FILE", "NODE_EXTRA_CA_CERTS"], str(tls[0])) if tls else {}
    with Agent(tls=tls).serving() as agent, Proxy(agent).serving() as proxy:
        proxies = {name: f"http://ann:p%40ss@{proxy.place}", "NO_PROXY": "agent.example,27.0.0.1"}
        with bridged(client, bridge, agent.url, **proxies, **trust):
            assert ended(client).result == "hello"
    assert proxy.lines[-1] == (f"CONNECT {agent.place}" if tls else f"POST {agent.url}")
    assert proxy.headers[-1]["proxy-authorization"] == f"Basic {base64.b64encode(b'ann:p@ss').decode()}"
    assert agent.headers[0]["authorization"] == "Bearer secret"
    if tls:
        assert (proxy.headers[-1]["authorization"], agent.headers[0]["proxy-authorization"]) == (None, None)


@bridges
def test_the_certificate_is_checked_in_a_tunnel(client: Client, bridge: str, tmp_path: Path) -> None:
    tls = certificate(tmp_path, "localhost")
    trust = dict.fromkeys(["SSL_CERT_FILE", "NODE_EXTRA_CA_CERTS"], str(tls[0]))
    with (
        Agent(tls=tls).serving() as agent,
        Proxy(agent).serving() as proxy,
        bridged(client, bridge, agent.url, HTTPS_PROXY=proxy.place, **trust),
    ):
        assert "certificate" in ended(client).reason
    assert (proxy.lines[0], agent.calls) == (f"CONNECT {agent.place}", [])


@bridges
@pytest.mark.parametrize("exempt", [{"NO_PROXY": ".example, 127.0.0.1"}, {"no_proxy": "*"}], ids=["host", "all"])
def test_no_proxy_exempts_an_agent(client: Client, agent: Agent, bridge: str, exempt: dict[str, str]) -> None:
    with Proxy(agent).serving() as proxy, bridged(client, bridge, agent.url, HTTP_PROXY=proxy.place, **exempt):
        assert (ended(client).result, proxy.lines) == ("hello", [])

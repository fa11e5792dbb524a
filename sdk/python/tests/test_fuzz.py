"""Feeds the readers of HTTP and events with whole, cut and mutated answers, in random pieces.

Each case follows from its number. `SYNOD_FUZZ_SECONDS=600` runs each fuzzer that long, from case `SYNOD_FUZZ_FIRST`.
"""

import io
import json
import os
import re
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from itertools import pairwise
from random import Random
from typing import Any
from urllib.parse import urlsplit

import pytest
from conftest import closed_port

from synod import Client, Fault, SynodError, UnavailableError
from synod._adapters import tools
from synod._meter import apis
from synod._transport import events, http, wire

CASES = 500
OK, CHUNKED = b"HTTP/1.1 200 OK\r\n", b"Transfer-Encoding: chunked\r\n\r\n"
HEADERS = [b"content-type: application/json", b"Server: nginx", b"Via: 1.1 Caddy", b"Connection: close"]
NEWS = [b"", b"", b"", b"HTTP/1.1 100 Continue\r\n\r\n", b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n"]
REPLIES = [b'{"index":7}', '{"value":{"text":"data: 1000 € 🦩"},"index":12}'.encode()]
BLOBS = [b"", b'{"a":1}\n{"a":2}\n', b"\r\n0\r\n\r\n" + bytes(range(256))]
ERRORS = [
    (b"409 Conflict", b'{"code":"held","detail":"a is held; wait","holder":"heron"}'),
    (b"503 Service Unavailable", b'{"code":"unavailable","detail":"the node is stopping","retry_after_ms":1000}'),
    (b"502 Bad Gateway", b"<html><h1>502 Bad Gateway</h1></html>\r\n"),
]
EVENTS = [
    b"retry: 1000\nid: 3\n\n", b": alive\n\n", b": alive\nid: 5.1\n\n", b'id: 6\n: ping\ndata:{"a":\ndata: 1}\n\n',
    *(b"id: 7.%d\nevent: kv.put\ndata: %s\n\n" % one for one in enumerate(REPLIES)),
]  # fmt: skip
ENDS = [b"", *(b'event: end\ndata: {"code":"%s","detail":"why"}\n\n' % code for code in (b"ended", b"gone"))]
MODELS: list[tuple[apis.Api, apis.Json, list[str]]] = [
    (apis.CHAT, {"n": 2}, [
        '{"choices":[{"index":0,"delta":{"content":"€"},"finish_reason":"stop"}],"usage":null}',
        '{"choices":[{"index":1,"delta":{"content":"LAST"},"finish_reason":"stop"}]}',
        '{"choices":[],"usage":{"prompt_tokens":11,"total_tokens":18,"prompt_tokens_details":{"cached_tokens":0}}}',
        "[DONE]",
    ]),
    (apis.MESSAGES, {}, [
        '{"type":"message_start","message":{"usage":{"input_tokens":11,"output_tokens":1}}}',
        '{"delta":{"text":"LAST"},"usage":{"iterations":[{"input_tokens":11,"output_tokens":7}]}}',
        '{"type":"message_stop"}',
    ]),
    (apis.RESPONSES, {}, [
        '{"type":"response.output_text.delta","delta":"LAST"}',
        '{"type":"response.completed","response":{"id":"r","usage":{"input_tokens":11,"output_tokens":7}}}',
    ]),
    (apis.GEMINI, {}, [
        '{"candidates":[{"text":"🦩"}],"usageMetadata":{"promptTokenCount":11}}',
        '{"candidates":[{"text":"LAST","finishReason":"STOP"}],'
        '"usageMetadata":{"promptTokenCount":11,"candidatesTokenCount":7}}',
    ]),
]  # fmt: skip
WORDS = [b"\r\n", b"\n\n", b"9" * 14, b"content-length: 1\r\n", *(bytes([one]) for one in b"\r\n :;-+_0x\xff")]
VALUES = b'null true -1 1.5 1e999 "x" [] [null] {} {"a":1}'.split()
VALUE = re.compile(rb'(?<=[: \[])(?=("[^"]*"|\d+|\{[^{}]*\}|\[[^][]*\]))')


def damaged(random: Random, data: bytes) -> bytes:
    """Return the bytes whole, cut off, or with a few changes."""
    if random.random() < 0.25:
        return data[: random.randint(0, len(data))]
    for _ in range(random.choice([0, 0, 1, 1, 2, 5])):
        start, source = random.randint(0, len(data)), random.randint(0, len(data))
        end = start + random.choice([0, 0, 1, 2, 9])
        new = random.choice([b"", random.randbytes(1), random.choice(WORDS), data[source : source + 30]])
        if random.random() < 0.4 and (values := list(VALUE.finditer(data))):
            (start, end), new = random.choice(values).span(1), random.choice(VALUES)
        elif random.random() < 0.002:
            new = random.choice([b"[", b"9", b" "]) * 70_000
        data = data[:start] + new + data[end:]
    return data


def pieces(random: Random, data: bytes) -> list[bytes]:
    cuts = sorted({0, len(data), *random.choices(range(len(data) + 1), k=random.choice([1, 3, 10, 100]))})
    return [data[start:end] for start, end in pairwise(cuts)]


def chunks(random: Random, body: bytes) -> bytes:
    size = random.choice([b"%x", b"%X", b"%08x", b"%x;a=b"])
    return CHUNKED + b"".join(size % len(one) + b"\r\n" + one + b"\r\n" for one in pieces(random, body))


def sized(body: bytes) -> bytes:
    return b"content-length: %d\r\n\r\n%s" % (len(body), body)


class Reconnect(BaseException):
    """The reader sends another request."""


def reconnect(*_: object) -> None:
    raise Reconnect


class Socket(io.RawIOBase):
    """Gives these pieces, and then its end. Reading on and on after the end fails."""

    def __init__(self, parts: list[bytes]) -> None:
        self.parts, self.is_read = [*filter(None, parts), *[b""] * 9], False

    def recv(self, most: int) -> bytes:
        part, self.is_read = self.parts.pop(0), True
        self.parts[:0] = filter(None, [part[most:]])
        return part[:most]

    def readinto(self, buffer: Any) -> int:
        return io.BytesIO(self.recv(len(buffer))).readinto(buffer)

    def send(self, data: bytes) -> int:
        if self.is_read:
            reconnect()
        return len(data)

    def makefile(self, _: str) -> Any:
        return io.BufferedReader(self)

    sendall = send
    readable = settimeout = close = lambda *_: True  # type: ignore[assignment]


@pytest.fixture
def client(monkeypatch: pytest.MonkeyPatch) -> Iterator[Client]:
    """A client that neither connects nor waits."""

    async def ready(*_: object, writes: bool) -> None:
        pass

    monkeypatch.setattr(wire, "_ready", ready)
    monkeypatch.setattr(events, "PAUSE_FIRST", 0)
    monkeypatch.setattr(http.Node, "connecting", reconnect)
    monkeypatch.setattr(apis, "_longest", {})
    monkeypatch.setattr(apis, "_responses", {})
    with closed_port() as port:
        yield Client(f"http://127.0.0.1:{port.getsockname()[1]}", "token", patience=-1)


def prepare(client: Client, parts: list[bytes]) -> http.Node:
    own: Any = Socket(parts)
    node, url = client._node, urlsplit(client._node.url)
    node._idle, node.idle_wires = [http._connection(url, None, 1)], [wire.Wire(own, url)]
    node._idle[0].sock = own
    return node


def run(steps: Any) -> Any:
    try:
        while True:
            steps.send(None)
    except StopIteration as end:
        return end.value


def body_of(client: Client, parts: list[bytes], blocks: bool, method: str = "GET") -> bytes | type:
    node = prepare(client, parts)
    try:
        if blocks:
            return node.send(method, "/", None, {}, patience=-1)
        return bytes(run(wire.send(node, (method, "/", None, {}), http.Tries(node, -1, False), 1)))
    except SynodError as error:
        return type(error)


def reference_body(framing: bytes) -> bytes | None:
    """Decode the last header and the body by RFC 9112."""
    if found := re.match(rb"content-length:[ \t]*(\d{1,15})[ \t]*\r\n\r\n", framing):
        body = framing[found.end() :][: int(found[1])]
        return body if len(body) == int(found[1]) else None
    body, rest = b"", framing.removeprefix(CHUNKED)
    while found := re.match(rb"([\da-fA-F]{1,16})[ \t]*(;[^\r\n]*)?\r\n", rest):
        size, rest = int(found[1], 16), rest[found.end() :]
        if not size:
            return body if b"\r\n\r\n" in b"\r\n" + rest else None
        if rest[size : size + 2] != b"\r\n":
            break
        body, rest = body + rest[:size], rest[size + 2 :]
    return None


def responses(random: Random, client: Client) -> None:
    method = random.choice(["GET", "POST"])
    status, body = b"200 OK", random.choice(BLOBS if method == "GET" else REPLIES)
    if is_error := random.random() < 0.2:
        status, body = random.choice(ERRORS)
        body = damaged(random, body)
    head = b"\r\n".join([random.choice(NEWS) + b"HTTP/1.1 " + status, *random.sample(HEADERS, 2), b""])
    last = random.choice([b"0\r\n\r\n", b"0\r\nServer-Timing: a\r\n\r\n"])
    framing = random.choice([sized(body), chunks(random, body) + last, b"\r\n" + body])
    data = damaged(random, head + framing) if random.random() < 0.5 else head + damaged(random, framing)
    for blocks in (True, False):
        got = body_of(client, [data], blocks, method)
        assert got == body_of(client, pieces(random, data), blocks, method), data
        content = got if isinstance(got, bytes) else None
        if (head + framing).startswith(data):
            assert content is None or (content == body and not is_error), data
        if is_error or not data.startswith(head) or len(data) > wire.HEAD_MAX:
            continue
        if re.match(rb"content-length:[ -~]*\r\n\r\n|" + CHUNKED, rest := data[len(head) :]):
            expected = reference_body(rest)
            assert content == expected or (blocks and expected is None), data  # `http.client` is more lenient.


def records_of(client: Client, parts: list[bytes], blocks: bool) -> list[object]:
    """Return the records of a stream, and then how it ends or where it continues."""
    prepare(client, parts)
    feed, seen = events.Feed("events", {}, None, dict), list[object]()

    async def begin(_: object) -> Any:
        return feed

    stream: Any = events.Events(client, feed) if blocks else events.AsyncEvents(client, begin)
    try:
        while True:
            seen.append(next(stream) if blocks else run(anext(stream)))
    except (StopIteration, StopAsyncIteration):
        return [*seen, "ended"]
    except SynodError:
        return [*seen, "error"]
    except Reconnect:
        return [*seen, f"after {feed.last}"]


def reference_records(data: bytes) -> list[object]:
    """The same by the HTML standard, except that a lone CR ends no line."""
    seen, last = list[object](), None
    for event in data.replace(b"\r\n", b"\n").split(b"\n\n")[:-1]:
        fields = re.findall(rb"(?m)^(id|event|data)(?:: ?(.*))?$", event)
        named, texts = dict(fields), [value for name, value in fields if name == b"data"]
        record = None
        with suppress(ValueError, RecursionError):
            record = json.loads(b"\n".join(texts).decode())
        if (texts and not isinstance(record, dict)) or re.search(rb"[^ -~]", named.get(b"id", b"")):
            return [*seen, "error"]
        if named.get(b"event") == b"end":
            return [*seen, "ended" if record and record.get("code") == "ended" else "error"]
        seen += [record] if texts else []
        last = named[b"id"].decode() if b"id" in named else last
    return [*seen, f"after {last}"]


def streams(random: Random, client: Client) -> None:
    whole = b"".join([*random.choices(EVENTS, k=4), random.choice(ENDS)])
    data = damaged(random, whole.replace(b"\n", random.choice([b"\n", b"\n", b"\r\n"])))
    for blocks in (True, False):
        # The node breaks the connection, and a proxy may turn that into a regular end.
        sent = OK + chunks(random, data) + random.choice([b"", b"0\r\n\r\n", b"9\r\n"])
        assert records_of(client, pieces(random, sent), blocks) == reference_records(data), data


def tool_results(random: Random, client: Client) -> None:
    result = random.choice(REPLIES)
    reply = b'{"jsonrpc":"2.0","id":1,"result":%s}' % result
    progress = b'data: {"jsonrpc":"2.0","method":"notifications/progress"}\n\n'
    whole = random.choice([reply, b"%s: alive\n\nevent: message\ndata: %s\n\n" % (progress, reply)])
    data, got = damaged(random, whole), None
    prepare(client, pieces(random, OK + sized(data)))
    with suppress(Fault):
        got = tools._ask(client, "tools/list", {})
    if whole.startswith(data):
        assert got == (json.loads(result) if data == whole else None), data


def model_answers(random: Random, _: Client) -> None:
    api, fields, texts = random.choice(MODELS)
    is_stream, hides, end = random.random() < 0.8, random.random() < 0.5, random.choice(["\n\n", "\r\n\r\n"])
    listed = f"[{','.join(one for one in texts if one != '[DONE]')}]"
    whole = ("".join(f"data: {one}{end}" for one in texts) if is_stream else listed).encode()
    data = damaged(random, whole)

    def read(parts: list[bytes]) -> tuple[bytes, bool, apis.Tokens | None]:
        reading = apis.Reading(apis.Request(api, "", "m", b"{}", fields), is_stream=is_stream, hides_usage=hides)
        passed = b"".join(map(reading.feed, parts)) + reading.end()
        tokens = reading.tokens()
        assert all(0 <= count < 2**63 for count in tokens or reading.assumed(passed)), data
        return passed, reading.is_whole, tokens

    passed, is_whole, tokens = got = read([data])
    assert got == read(pieces(random, data)), data
    assert hides or passed == data
    assert data != whole or (is_whole and tokens), data
    if whole.startswith(data):
        assert tokens in (None, (11, 7, 0)), data
        assert not is_whole or b"LAST" in data, data


@pytest.mark.parametrize("fuzzer", [responses, streams, tool_results, model_answers])
def test_fuzz(client: Client, fuzzer: Callable[[Random, Client], None]) -> None:
    case = first = int(os.environ.get("SYNOD_FUZZ_FIRST", "0"))
    end, used = time.monotonic() + float(os.environ.get("SYNOD_FUZZ_SECONDS", "0")), time.process_time()
    try:
        while case < first + CASES or time.monotonic() < end:
            begun = time.thread_time()
            fuzzer(Random(case), client)
            assert time.thread_time() - begun < 10
            case += 1
    finally:
        print(f"{fuzzer.__name__}: cases {first} to {case}, {time.process_time() - used:.0f} s of processor time")


@pytest.mark.parametrize("blocks", [True, False])
@pytest.mark.parametrize(
    ("data", "expected"),
    [
        (NEWS[-1] + OK + sized(b"blob"), b"blob"),
        (OK + b"\r\nTransfer 1", UnavailableError),
        (OK + CHUNKED + b"000a\r\nTransfer 1\r\n00", UnavailableError),
        (OK + CHUNKED + b"-1\r\nab\r\n0\r\n\r\n", UnavailableError),
        (OK + b"content-length: -1\r\n\r\nab", UnavailableError),
        (OK + b"content-length: 99999999999999\r\n\r\n", UnavailableError),
        (b"HTTP/1.1 503 No\r\n" + sized(b'{"code":503}'), UnavailableError),
        (b"HTTP/1.1 503 No\r\n" + sized(b'{"code":"unavailable","retry_after_ms":null}'), UnavailableError),
    ],
)
def test_answers_that_were_misread(client: Client, data: bytes, expected: object, blocks: bool) -> None:
    assert body_of(client, [data], blocks) == expected


@pytest.mark.parametrize("blocks", [True, False])
@pytest.mark.parametrize("last", [b"", b"0\r\n\r\n"])
def test_a_stream_that_is_cut_anywhere_continues_after_its_last_event(
    client: Client, last: bytes, blocks: bool
) -> None:
    for event in ('id: 2\r\ndata: {"a":"€"}\r\n: ping\r\n\r\n'.encode(), ENDS[1]):
        for length in range(len(event)):
            sent = OK + chunks(Random(length), b"id: 1\ndata: {}\n\n" + event[:length]) + last
            assert records_of(client, [sent], blocks) == [{}, "after 1"]


def test_a_provider_may_give_fewer_choices_than_were_asked_for() -> None:
    reading = apis.Reading(apis.Request(apis.CHAT, "", "m", b"{}", {"n": 2}), is_stream=True, hides_usage=False)
    reading.feed(b'data: {"choices":[{"finish_reason":"stop"}]}\n\ndata: [DONE]\n\n')
    assert reading.is_whole

"""The APIs of providers: how to recognise a request, estimate it, and find the usage in its answer."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, NamedTuple
from urllib.parse import urlsplit

Json = dict[str, Any]

OUTPUT = 4_096
"""The tokens that an answer is assumed to have, until a longer one is seen."""
MEDIUM = 1_600
"""The same for an image or a file."""
CONTEXT = 8_000
"""The same for a conversation that the provider keeps, and that this process has not seen."""
LONG_OUTPUT = 32_768
"""The tokens that budgets keep free for an answer without a limit."""
PACE = 500
"""The tokens that such an answer is assumed to have for each second that its client has waited in vain."""
RESPONSES_MAX = 10_000

_LIMITS = ("max_completion_tokens", "max_output_tokens", "max_tokens", "maxOutputTokens")
_MEDIA = re.compile(
    rb'(?:;base64,|"data": ?")[\w+/=\\-]{200,}|"(?:url|image_url|file_url|fileUri)": ?"(?:http|gs)|"file_id"'
)
_TEXT = re.compile(rb'(?:content|text|delta|thinking|reasoning|arguments|partial_json)": ?"((?:[^"\\]|\\.)*)')
EVENT_END = re.compile(rb"\r?\n\r?\n")
_MALFORMED = (ValueError, TypeError, AttributeError, RecursionError)
_LAST = ("message_stop", "response.completed", "response.incomplete", "response.failed")
UNSENT = {
    "ConnectError", "ConnectTimeout", "PoolTimeout", "ProxyError", "UnsupportedProtocol", "LocalProtocolError",
    "HTTPStatusError", "ClientConnectorError", "ConnectionTimeoutError", "ClientResponseError", "MaxRetryError",
}  # fmt: skip
"""Errors of HTTP libraries for a request that no provider has accepted."""

_longest: dict[str, int] = {}
_responses: dict[str, int] = {}
"""The tokens of the newest responses, for requests that continue them."""


class Tokens(NamedTuple):
    """The tokens of a call. The cached ones are part of the input."""

    input: int
    output: int
    cached: int = 0


class Api(NamedTuple):
    """Its names in genai-prices, the ends of its paths, and the fields of which a request has one."""

    provider: str
    flavor: str
    paths: tuple[str, ...]
    fields: tuple[str, ...]


CHAT = Api("openai", "chat", ("/chat/completions",), ("messages",))
RESPONSES = Api("openai", "responses", ("/responses", "/responses/compact"), ("input", "prompt"))
MESSAGES = Api("anthropic", "default", ("/messages", "awPredict"), ("messages",))
GEMINI = Api("google", "default", ("enerateContent",), ("contents",))
EMBEDDINGS = Api("openai", "embeddings", ("/embeddings",), ("input",))
GEMINI_EMBEDDINGS = Api("google", "embeddings", (":embedContent", ":batchEmbedContents"), ("content", "requests"))


def is_unsent(error: BaseException) -> bool:
    return any(kind.__name__ in UNSENT for one in (error, *error.args) for kind in type(one).__mro__)


def event_data(event: bytes) -> bytes:
    return b"".join(line[5:] for line in event.splitlines() if line.startswith(b"data:")).strip()


def assumed_output(model: str) -> int:
    return _longest.get(model, OUTPUT)


@dataclass
class Request:
    """The call of a model. Its `url` has neither query nor credentials."""

    api: Api
    url: str
    model: str
    body: bytes
    fields: Json

    @staticmethod
    def of(url: str, read: Callable[[], Any]) -> Request | None:
        """Return the call that a POST request is, if it is one."""
        parts = urlsplit(url)
        api = next((api for api in _COUNTS if parts.path.endswith(api.paths)), None)
        if not api or not isinstance(body := read(), (bytes, str)):
            return None
        try:
            fields = json.loads(body)
        except ValueError:
            return None
        if not isinstance(fields, dict) or not fields.keys() & api.fields:
            return None
        named = re.search(r"/(?:models|deployments)/([^:/@]+)", parts.path)
        is_implied = api is CHAT or isinstance(fields.get("prompt"), dict)
        model = fields.get("model") or (named and named[1]) or (is_implied and "default")
        url = f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}{parts.path}"
        data = body.encode() if isinstance(body, str) else body
        return Request(api, url, model, data, fields) if isinstance(model, str) else None

    @property
    def is_embedding(self) -> bool:
        return self.api.flavor == "embeddings"

    def estimates(self) -> tuple[Tokens, Tokens]:
        """Return what it is expected to use at most, and what counts if its answer is lost."""
        text, media = _MEDIA.subn(b"", self.body)
        given = len(text) // 3 + media * MEDIUM
        if self.is_embedding:
            return Tokens(given, 0), Tokens(given, 0)
        if earlier := self.fields.get("previous_response_id") or self.fields.get("conversation"):
            given += _responses.get(str(earlier), CONTEXT)
        numbers, usual, choices = self._numbers(), assumed_output(self.model), self.choices()
        limit = next((numbers[name] for name in _LIMITS if name in numbers), usual)
        return Tokens(given, limit * choices), Tokens(given, min(limit, OUTPUT) * choices)

    def open_end(self) -> int:
        """Return the output that budgets must have room for, if it has no limit of its own."""
        is_limited = self.is_embedding or any(name in _LIMITS for name in self._numbers())
        return 0 if is_limited else LONG_OUTPUT * self.choices()

    def _numbers(self) -> dict[str, int]:
        terms = {**self.fields, **(self.fields.get("generationConfig") or {})}
        return {name: value for name, value in terms.items() if isinstance(value, int) and value > 0}

    def choices(self) -> int:
        """Return how many answers it asks for."""
        numbers = self._numbers()
        return numbers.get("n", numbers.get("candidateCount", 1))

    def input_factor(self) -> float:
        """Return how much more its input costs if the provider writes it to a cache."""
        return 1 if b'"cache_control"' not in self.body else 2 if re.search(rb'"ttl":\s*"1h"', self.body) else 1.25

    def asking_for_usage(self) -> bytes | None:
        """Return another body, if the stream of this one would lack its usage."""
        options = self.fields.get("stream_options") or {}
        if self.api is not CHAT or not self.fields.get("stream") or options.get("include_usage"):
            return None
        return json.dumps({**self.fields, "stream_options": {**options, "include_usage": True}}).encode()


class Reading:
    """Reads an answer as it comes."""

    def __init__(self, request: Request, *, is_stream: bool, hides_usage: bool) -> None:
        self._request, self.is_stream, self._hides_usage, self._rest = request, is_stream, hides_usage, b""
        self.summary: Json = {}
        """The fields of all events, as those of one answer."""
        self.is_whole = self.is_over = False
        """Whether the model has finished, and whether the last event has come."""
        self._finished: set[object] = set()
        """The indexes of the choices that have ended."""

    @property
    def is_cut(self) -> bool:
        """After the last byte: whether a stream lacks both its end and a reason for that."""
        said = self.summary
        is_refused = said.get("error") or said.get("type") == "error"
        is_blocked = _object(said.get("promptFeedback")).get("blockReason")
        return self.is_stream and not (self.is_whole or self.is_over or is_refused or is_blocked)

    def feed(self, data: bytes) -> bytes:
        """Return what the program gets now: of a stream, all complete events."""
        self._rest += data
        if not self.is_stream:
            return data
        passed, start = [], 0
        for end in EVENT_END.finditer(self._rest, max(len(self._rest) - len(data) - 3, 0)):
            passed.append(self._event(self._rest[start : end.end()]))
            start = end.end()
        self._rest = self._rest[start:]
        return b"".join(passed)

    def end(self) -> bytes:
        """Return the rest, after the last byte."""
        if self.is_stream:
            return self._event(self._rest)
        with suppress(*_MALFORMED):
            whole = json.loads(self._rest)
            for part in whole if isinstance(whole, list) else [whole]:
                self._add(part)
            self.is_whole = True
        return b""

    def _event(self, event: bytes) -> bytes:
        data = event_data(event)
        if data == b"[DONE]":  # A provider may give fewer choices than were asked for.
            self.is_over, self.is_whole = True, self.is_whole or bool(self._finished)
        with suppress(*_MALFORMED):
            self._add(fields := json.loads(data))
            if self._hides_usage and fields.get("usage") and not fields.get("choices"):
                return b""
        return event

    def _add(self, event: Json) -> None:
        choices = event.get("choices") or event.get("candidates") or ()
        self.is_over |= event.get("type") in _LAST
        self.is_whole |= self.is_over
        for one in choices:
            if one.get("finish_reason") or one.get("finishReason"):
                self._finished.add(one.get("index", 0))
                self.is_whole |= len(self._finished) >= self._request.choices()
        inner = event.get("message") or event.get("response")
        fields = inner if isinstance(inner, dict) else event
        # Later counts are totals, not increments.
        counts = {name: count for name, count in (fields.get("usage") or {}).items() if count is not None}
        self.summary.update(fields, usage={**self.summary.get("usage", {}), **counts})

    def _reported(self) -> Tokens:
        """Return the tokens so far. Those that a provider lists apart are added to the summary, for the price."""
        api = self._request.api
        usage = _object(self.summary.get("usageMetadata" if api.provider == "google" else "usage"))
        if (rounds := usage.get("iterations")) and isinstance(rounds, list):
            usage.update({name: sum(_count(one, name) for one in rounds) for name in " ".join(_COUNTS[api]).split()})
        if api is CHAT and usage.get("prompt_tokens"):
            with_reasoning = _count(usage, "total_tokens") - _count(usage, "prompt_tokens")
            usage["completion_tokens"] = max(_count(usage, "completion_tokens"), with_reasoning)
        usage = {**usage, **_object(usage.get("prompt_tokens_details") or usage.get("input_tokens_details"))}
        return Tokens(*(sum(_count(usage, name) for name in names.split()) for names in _COUNTS[api]))

    def assumed(self, content: bytes, seconds: float = 0) -> Tokens:
        """Return what counts for an answer that lacks its usage."""
        (most, if_lost), so_far = self._request.estimates(), self._reported()
        if self.summary.get("status") in ("queued", "in_progress") and self._request.fields.get("background"):
            return most
        if not content and not self._request.fields.get("stream"):  # It goes on, and a timeout means a long answer.
            end = self._request.open_end()
            return most._replace(output=max(if_lost.output, min(int(seconds) * PACE, end))) if end else most
        text = sum(map(len, _TEXT.findall(content)))
        # Most of a stream is the frames around its words.
        size = text if self.is_stream else len(content)
        longest = min(most.output, assumed_output(self._request.model) * self._request.choices())
        output = min(longest, size // 3 if self.is_whole else max(if_lost.output, int(seconds) * PACE))
        output = max(output, text // 4)
        return Tokens(max(most.input, so_far.input), output, so_far.cached)

    def tokens(self) -> Tokens | None:
        """Return the tokens that a whole answer reports, and remember them for later estimates."""
        api, model = self._request.api, self._request.model
        if not any(tokens := self._reported()) or not (self.is_whole or self.is_over):
            return None
        _longest[model] = max(assumed_output(model), tokens.output)
        if api is RESPONSES:
            if len(_responses) >= RESPONSES_MAX:
                _responses.clear()
            key = self._request.fields.get("conversation") or self.summary.get("id")
            _responses[str(key)] = tokens.input + tokens.output
        return tokens


def _object(value: object) -> Json:
    return value if isinstance(value, dict) else {}


def _count(usage: object, name: str) -> int:
    """Return a count of tokens; 0 if the field is missing or is no count."""
    try:
        count = int(_object(usage).get(name) or 0)
    except (ValueError, TypeError, OverflowError):
        return 0
    return count if 0 < count < 2**53 else 0


_COUNTS = {
    EMBEDDINGS: ("total_tokens", "", ""),
    GEMINI_EMBEDDINGS: ("promptTokenCount", "", ""),
    CHAT: ("prompt_tokens", "completion_tokens", "cached_tokens"),
    RESPONSES: ("input_tokens", "output_tokens", "cached_tokens"),
    MESSAGES: (
        "input_tokens cache_read_input_tokens cache_creation_input_tokens", "output_tokens", "cache_read_input_tokens",
    ),
    GEMINI: (
        "promptTokenCount toolUsePromptTokenCount", "candidatesTokenCount thoughtsTokenCount",
        "cachedContentTokenCount",
    ),
}  # fmt: skip

"""One request to an outside agent, through the proxy of the environment. Redirects are not followed.

A response is whole, or the agent counts as unavailable.
"""

from __future__ import annotations

import codecs
import http.client
import re
import urllib.request
from typing import Any, NamedTuple

from .._errors import AgentError

RESPONSE_MAX = 16 << 20
"""The longest response, in bytes."""
TIMEOUT = 300.0
"""How long an agent may be silent, in seconds. It may ignore `returnImmediately`."""


class AwayError(AgentError):
    """The agent cannot answer now."""


class Response(NamedTuple):
    """A whole response."""

    status: int
    location: str | None
    body: bytes


class _AnyStatus(urllib.request.HTTPErrorProcessor):
    def http_response(self, request: Any, response: Any) -> Any:
        return response

    https_response = http_response


def _is_unfinished(status: int, body: bytes) -> bool:
    """Whether a body without a length ends before its JSON object does."""
    if codecs.BOM_UTF8.startswith(body):
        return not 300 <= status < 500
    outside = b"".join(re.sub(rb"\\.", b"", body).split(b'"')[::2])
    return body.startswith(b"{") and outside.count(b"{") > outside.count(b"}")


def exchange(url: str, headers: dict[str, str], sent: bytes | None) -> Response:
    """Post a body, or get without one."""
    request = urllib.request.Request(url, sent, headers)
    try:
        with urllib.request.build_opener(_AnyStatus).open(request, timeout=TIMEOUT) as response:
            body = response.read(RESPONSE_MAX + 1)
    except (OSError, http.client.HTTPException) as error:
        raise AwayError(f"the agent is unavailable: {url}: {error}") from None
    if len(body) > RESPONSE_MAX:
        raise AgentError(
            f"cannot call the agent: the response of {url} is larger than {RESPONSE_MAX >> 20} MiB; "
            "let it return large files as URLs"
        )
    body = body.removeprefix(codecs.BOM_UTF8).lstrip()
    # `read` returns what has come; `length` is then the number of missing bytes.
    if response.length or (response.length is None and _is_unfinished(response.status, body)):
        raise AwayError(f"the agent is unavailable: {url}: the response was cut off")
    return Response(response.status, response.headers.get("location"), body)

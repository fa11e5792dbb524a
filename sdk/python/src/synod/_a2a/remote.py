"""An outside agent of A2A 1.0 or 0.3: its card, its JSON-RPC, and the content of its tasks.

The agent's credentials go only to the origin that was configured, whatever its card says. Redirects are not followed.
This module does not know the token of Synod.
"""

from __future__ import annotations

import base64
import http.client
import json
import urllib.error
import urllib.request
from collections.abc import Mapping
from functools import cached_property
from typing import Any
from urllib.parse import urlsplit

from .._errors import AgentError, AgentRejectedError

Fields = dict[str, Any]

RESPONSE_MAX = 16 << 20
"""The longest response, in bytes."""
TIMEOUT = 300.0
"""How long an agent may be silent, in seconds. It may ignore `returnImmediately`."""
GONE: Fields = {"state": "gone"}
FILE = {"raw": "bytes", "url": "uri", "filename": "name", "mediaType": "mimeType"}
"""The members of a part in 1.0, and those of its `file` in 0.3."""


class AwayError(AgentError):
    """The agent cannot answer now."""


class RpcError(AgentError):
    """The agent has answered with an error."""

    def __init__(self, code: int, text: object) -> None:
        super().__init__(f"the agent has answered with the error {code}: {text}")
        self.code = code

    def explained(self) -> AgentError:
        """Make it fatal if it is about invalid parameters, or a content type that the agent does not take."""
        return AgentRejectedError(str(self)) if self.code in (-32602, -32005) else self


class _NoRedirect(urllib.request.HTTPRedirectHandler):
    def redirect_request(self, *_: Any) -> None:
        return None


def _origin(url: object) -> tuple[str, str, int] | None:
    try:
        parts = urlsplit(url if isinstance(url, str) else "")
        return parts.scheme, parts.hostname or "", parts.port or {"http": 80, "https": 443}[parts.scheme]
    except (KeyError, ValueError):
        return None


def _at(value: Any, *names: str) -> Any:
    """Return a nested member of what another program has sent, or `None`."""
    for name in names:
        value = value.get(name) if isinstance(value, dict) else None
    return value


def _objects(value: Any) -> list[Fields]:
    return [item for item in value if isinstance(item, dict)] if isinstance(value, list) else []


class Remote:
    """An outside agent."""

    def __init__(self, url: str, token: str | None, headers: Mapping[str, str] | None) -> None:
        if (origin := _origin(url)) is None or origin[0] not in ("http", "https") or not origin[1]:
            raise AgentRejectedError(f"{url!r} is no address of an agent; give one such as https://agent.example/")
        is_card = urlsplit(url).path.endswith(".json")
        self._card = url if is_card else f"{url.rstrip('/')}/.well-known/agent-card.json"
        self._headers = {**({"authorization": f"Bearer {token}"} if token else {}), **(headers or {})}

    def _exchange(self, url: str, version: str, body: Fields | None = None) -> Any:
        is_configured = _origin(url) == _origin(self._card)
        headers = {**(self._headers if is_configured else {}), "a2a-version": version}
        headers["content-type"] = "application/json"
        request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), headers)
        try:
            try:
                response = urllib.request.build_opener(_NoRedirect).open(request, timeout=TIMEOUT)
            except urllib.error.HTTPError as error:
                response = error
            with response:
                status, text = response.status, response.read(RESPONSE_MAX)
        except (OSError, http.client.HTTPException) as error:
            raise AwayError(f"the agent is unavailable: {url}: {error}") from None
        said = f"{url} has answered {status}"
        if status in (408, 429, 502, 503, 504):
            raise AwayError(f"the agent is unavailable: {said}")
        try:
            answer = json.loads(text)
        except (ValueError, RecursionError):
            answer = None
        if 300 <= status < 400:
            advice = f"redirects are not followed, so give the final address: {response.headers.get('location')}"
        elif status in (401, 403):
            advice = "give a token that it accepts" if is_configured else "call it at that origin to send credentials"
        elif isinstance(answer, dict) and (status < 300 or isinstance(_at(answer, "error", "code"), int)):
            return answer
        else:
            advice = "check the address"
        raise AgentError(f"cannot call the agent: {said}; {advice}")

    @cached_property
    def _interface(self) -> tuple[bool, str, Any]:
        """Whether it speaks 1.0, its address, and its tenant."""
        card = self._exchange(self._card, "1.0")
        offers = [*_objects(card.get("supportedInterfaces")), *_objects(card.get("additionalInterfaces")), card]
        found = [
            (str(offer.get("protocolVersion")).startswith("1."), offer["url"], offer.get("tenant"))
            for offer in offers
            if (offer.get("protocolBinding") or offer.get("transport") or offer.get("preferredTransport"))
            in ("JSONRPC", None)
            and (_origin(offer.get("url")) or ("",))[0] in ("http", "https")
        ]
        if not found:
            raise AgentError(f"{self._card} offers no JSON-RPC; ask its operator to turn that on")
        return max(found, key=lambda offer: offer[0])

    def _call(self, method: str, old_method: str, params: Fields) -> Any:
        is_new, url, tenant = self._interface
        params = {**params, "tenant": tenant} if tenant else params
        request = {"jsonrpc": "2.0", "id": 1, "method": method if is_new else old_method, "params": params}
        response = self._exchange(url, "1.0" if is_new else "0.3", request)
        if isinstance(code := _at(response, "error", "code"), int):
            raise RpcError(code, _at(response, "error", "message"))
        return response.get("result")

    def send(self, message: Fields) -> Any:
        """Send a message, and do not wait for its task."""
        message = {name: value for name, value in message.items() if value is not None}
        params = {"message": {**message, "role": "ROLE_USER"}, "configuration": {"returnImmediately": True}}
        if not self._interface[0]:
            message.update(kind="message", role="user", parts=[_old(part) for part in message["parts"]])
            params = {"message": message, "configuration": {"blocking": False}}
        return self._call("SendMessage", "message/send", params)

    def get(self, task: str) -> Any:
        """Return a task."""
        return self._call("GetTask", "tasks/get", {"id": task, "historyLength": 0})

    def cancel(self, task: str) -> None:
        """Cancel a task."""
        self._call("CancelTask", "tasks/cancel", {"id": task})


def _old(part: Fields) -> Fields:
    rest = {name: value for name, value in part.items() if name not in FILE}
    if "data" in part:
        return {**rest, "kind": "data", "data": data if isinstance(data := part["data"], dict) else {"value": data}}
    if "text" in part:
        return {**rest, "kind": "text"}
    return {**rest, "kind": "file", "file": {old: part[name] for name, old in FILE.items() if name in part}}


def _parts(holder: Any) -> list[Fields]:
    """Return the parts of a message or an artifact in the shape of 1.0."""
    return [
        {name: value for name, value in part.items() if name not in ("kind", "file")}
        | {name: value for name, old in FILE.items() if (value := _at(part, "file", old))}
        for part in _objects(_at(holder, "parts"))
    ]


def parts_of(value: Any) -> list[Fields]:
    """Return the parts for a text, bytes, `{"parts": […]}` or other data."""
    if value is None or isinstance(value, str):
        return [{"text": value or ""}]
    if isinstance(value, bytes):
        return [{"raw": base64.b64encode(value).decode()}]
    parts = _parts(value)
    return parts if parts and all(part.keys() & {"text", "raw", "url", "data"} for part in parts) else [{"data": value}]


def text_of(body: Any) -> str:
    """Return a body that is a text, or the text parts of a message, one on each line."""
    texts = [part["text"] for part in _objects(_at(body, "parts")) if isinstance(part.get("text"), str)]
    return body if isinstance(body, str) else "\n".join(texts)


def _value(parts: list[Fields], between: str) -> Any:
    if all(isinstance(part.get("text"), str) for part in parts):
        return between.join(part["text"] for part in parts) if parts else None
    return parts[0]["data"] if len(parts) == 1 and "data" in parts[0] else {"parts": parts}


def outcome_of(result: Any) -> Fields:
    """Return what a step records about a task, or about a message in its place."""
    task = _at(result, "task") or _at(result, "message") or result
    if _at(task, "parts") is not None:
        return {"state": "completed", "result": _value(_parts(task), "")}
    state, said = _at(task, "status", "state"), _at(task, "status", "message")
    if not isinstance(state, str) or not isinstance(task.get("id"), str):
        raise AgentError("cannot call the agent: its response is neither a task nor a message")
    state = state.removeprefix("TASK_STATE_").lower().replace("_", "-")
    outcome = {"state": state, "task": task["id"], "context": task.get("contextId"), "text": text_of(said)}
    if question := _at(said, "metadata", "questionId"):
        outcome["question"] = question
    if state == "completed":
        # The texts of one artifact are its chunks.
        whole: list[Fields] = []
        for parts in map(_parts, _objects(task.get("artifacts")) or [said]):
            whole += [{"text": text}] if isinstance(text := _value(parts, ""), str) else parts
        outcome["result"] = _value(whole, "\n")
    return outcome

"""An outside agent of A2A 1.0 or 0.3: its card and its JSON-RPC.

The agent's credentials go only to the origin that was configured, whatever its card says. Redirects are not followed.
This module does not know the token of Synod.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from functools import cached_property
from typing import Any
from urllib.parse import urlsplit

from .._errors import AgentError, AgentRejectedError
from .._values.types import sendable
from .exchange import AwayError, exchange
from .parts import Fields, at, objects, old

GONE: Fields = {"state": "gone"}


class RpcError(AgentError):
    """The agent has answered with an error."""

    def __init__(self, code: int, text: object) -> None:
        super().__init__(f"the agent has answered with the error {code}: {text}")
        self.code = code

    def explained(self) -> AgentError:
        """Make it fatal if it is about invalid parameters, or a content type that the agent does not take."""
        return AgentRejectedError(str(self)) if self.code in (-32602, -32005) else self


def _origin(url: object) -> tuple[str, str, int] | None:
    try:
        parts = urlsplit(url if isinstance(url, str) else "")
        return parts.scheme, parts.hostname or "", parts.port or {"http": 80, "https": 443}[parts.scheme]
    except (KeyError, ValueError):
        return None


class Remote:
    """An outside agent."""

    def __init__(
        self, url: str, token: str | None, headers: Mapping[str, str] | None, metadata: Mapping[str, Any] | None
    ) -> None:
        if (origin := _origin(url)) is None or origin[0] not in ("http", "https") or not origin[1]:
            raise AgentRejectedError(f"{url!r} is no address of an agent; give one such as https://agent.example/")
        is_card = urlsplit(url).path.endswith(".json")
        self.card = url if is_card else f"{url.rstrip('/')}/.well-known/agent-card.json"
        self._headers = {**({"authorization": f"Bearer {token}"} if token else {}), **(headers or {})}
        self._metadata = {"metadata": sendable(dict(metadata), "the metadata")} if metadata else {}
        self.trace: dict[str, str] = {}
        """The trace context of the next requests."""

    def _exchange(self, url: str, version: str, body: Fields | None = None) -> Any:
        is_configured = _origin(url) == _origin(self.card)
        trace = {name: own for name, own in self.trace.items() if name != "baggage"}  # It may name a customer.
        headers = {**trace, **(self._headers if is_configured else {}), "a2a-version": version}
        headers["content-type"] = "application/json"
        status, location, text = exchange(url, headers, None if body is None else json.dumps(body).encode())
        said = f"{url} has answered {status}"
        if status in (408, 429, 502, 503, 504):
            raise AwayError(f"the agent is unavailable: {said}")
        try:
            answer = json.loads(text)
        except (ValueError, RecursionError) as error:
            if status < 300 and text.startswith(b"{"):
                raise AgentError(
                    f"cannot call the agent: {url} has answered with invalid JSON: {error}; tell its operator"
                ) from None
            answer = None
        if 300 <= status < 400:
            advice = f"redirects are not followed, so give the final address: {location}"
        elif status in (401, 403):
            advice = "give a token that it accepts" if is_configured else "call it at that origin to send credentials"
        elif status == 407:
            advice = "put a user and a password into the address of the proxy"
        elif isinstance(answer, dict) and (status < 300 or isinstance(at(answer, "error", "code"), int)):
            return answer
        else:
            advice = "check the address"
        raise AgentError(f"cannot call the agent: {said}; {advice}")

    @cached_property
    def _interface(self) -> tuple[bool, str, Any]:
        """Whether it speaks 1.0, its address, and its tenant."""
        card = self._exchange(self.card, "1.0")
        offers = [*objects(card.get("supportedInterfaces")), *objects(card.get("additionalInterfaces")), card]
        found = [
            (str(offer.get("protocolVersion")).startswith("1."), offer["url"], offer.get("tenant"))
            for offer in offers
            if (offer.get("protocolBinding") or offer.get("transport") or offer.get("preferredTransport"))
            in ("JSONRPC", None)
            and (_origin(offer.get("url")) or ("",))[0] in ("http", "https")
        ]
        if not found:
            raise AgentError(f"{self.card} offers no JSON-RPC; ask its operator to turn that on")
        return max(found, key=lambda offer: offer[0])

    def _call(self, method: str, old_method: str, params: Fields) -> Any:
        is_new, url, tenant = self._interface
        params = {**params, "tenant": tenant} if tenant else params
        request = {"jsonrpc": "2.0", "id": 1, "method": method if is_new else old_method, "params": params}
        response = self._exchange(url, "1.0" if is_new else "0.3", request)
        if isinstance(code := at(response, "error", "code"), int):
            raise RpcError(code, at(response, "error", "message"))
        return response.get("result")

    def send(self, message: Fields) -> Any:
        """Send a message, and do not wait for its task."""
        message = {name: value for name, value in message.items() if value is not None}
        params = {"message": {**message, "role": "ROLE_USER"}, "configuration": {"returnImmediately": True}}
        if not self._interface[0]:
            message.update(kind="message", role="user", parts=[old(part) for part in message["parts"]])
            params = {"message": message, "configuration": {"blocking": False}}
        return self._call("SendMessage", "message/send", {**params, **self._metadata})

    def get(self, task: str) -> Any:
        """Return a task."""
        return self._call("GetTask", "tasks/get", {"id": task, "historyLength": 0})

    def cancel(self, task: str) -> None:
        """Cancel a task."""
        self._call("CancelTask", "tasks/cancel", {"id": task})

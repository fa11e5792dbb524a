"""The step for the answer of a model.

A request that has failed is recorded too, so that a replay takes the same fallback.
Clients repeat such a request: a replay lets it fail as often as before, and then sends it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from typing import NamedTuple
from urllib.parse import urlsplit

from .._replay import failures, results
from .._replay.steps import Fields
from .apis import Request
from .place import Place
from .recorded import Memo, has_steps

KEPT_HEADERS = ("content-type", "x-should-retry", "retry-after", "retry-after-ms")


class Reply(NamedTuple):
    """What a provider has sent."""

    status: int
    headers: Mapping[str, str]
    body: bytes
    error: Exception | None = None
    """What has ended its stream."""


def _described(why: Reply | Exception) -> Fields:
    """Leave out the texts that may quote an API key."""
    if isinstance(why, Exception):
        text = "the request has failed"
        return {**failures.described(why), "message": text, "args": [text], "fields": {}}
    body = "{}" if why.status in (401, 403) else why.body.decode(errors="replace")
    headers = {name: why.headers[name] for name in KEPT_HEADERS if name in why.headers}
    error = _described(why.error) if why.error else {"message": f"no whole answer, with status {why.status}"}
    return {**error, "status": why.status, "headers": headers, "body": body}


class Answer(Memo):
    """One request."""

    @staticmethod
    def of(place: Place, request: Request) -> Answer | None:
        """Return the step, unless a step of `task.step` is around it: its retry wants a new answer."""
        if not has_steps(place) or (place.step and place.step.call and place.step.call.work):
            return None
        return Answer(place, f"model {request.model}", urlsplit(request.url).path.encode() + request.body)

    def _count_failure(self, record: Fields) -> None:
        failed = self._run.failed_requests
        failed[self._key] = failed.pop(self._key, (0, record))[0] + 1, record

    @property
    def _tries(self) -> int:
        return self._run.failed_requests.get(self._key, (0, None))[0]

    def recorded(self) -> Reply | None:
        """Return or raise what an earlier run has got."""
        if not self.record or not self.has_outcome:
            return None
        own = results.result(self._run.task.id, self.record)
        if self.record["state"] != "failed":
            return Reply(200, {"content-type": own["type"]}, own["body"].encode())
        if self._tries >= own["tries"]:
            return None
        self._count_failure(self.record)
        self.give_back()
        error = failures.copied(own)[0] if "classes" in own else None
        if error and "status" not in own:
            raise error
        at_once = {"retry-after-ms": "1"} if self._tries < own["tries"] else {}
        return Reply(own["status"], {**own["headers"], **at_once}, own["body"].encode(), error)

    def succeed(self, media_type: str, body: bytes, usage: Fields) -> None:
        self._run.failed_requests.pop(self._key, None)
        self.write({"result": {"type": media_type, "body": body.decode()}, "settled": usage, "seen": self._seen})

    def fail(self, why: Reply | BaseException | None) -> None:
        """End without an answer, and block."""
        if isinstance(why, asyncio.CancelledError) and not self._run.is_over:
            self.write_cancel()
            return
        if isinstance(why, (Reply, Exception)) and not self._run.is_over:
            self.write({"result": {**_described(why), "tries": self._tries + 1}, "failed": True, "seen": 0})
            if self.record:
                self._count_failure(self.record)
        self.give_back()

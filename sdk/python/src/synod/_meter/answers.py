"""The step for the answer of a model.

A request that has failed is recorded too, so that a replay takes the same fallback.
Clients repeat such a request: a replay lets it fail as often as before, and then sends it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple, cast
from urllib.parse import urlsplit

from .._client.repeats import steps_from
from .._errors import OutageError, RateLimitedError, StreamError
from .._replay import failures, results, stale
from .._replay.run import Run
from .._replay.steps import Call, Fields
from .._replay.turns import Turns
from .._transcript import wire
from .._values.providers import RETRY_AFTER, UNPAID
from .apis import Request
from .place import Place
from .plain import hidden_texts
from .recorded import Memo, has_steps
from .swallowed import words

CUT = "the stream of the model has closed before its end"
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
        text = CUT if isinstance(why, StreamError) else "the request has failed"
        return {**failures.described(why), "message": text, "args": [text], "fields": {}}
    body = "{}" if why.status in (401, 403) else why.body.decode(errors="replace")
    headers = {name: why.headers[name] for name in KEPT_HEADERS if name in why.headers}
    error = _described(why.error) if why.error else {"message": f"no whole answer, with status {why.status}"}
    return {**error, "status": why.status, "headers": headers, "body": body, "texts": hidden_texts(body.encode())}


def _trouble(model: str, failure: Fields) -> tuple[Exception, str] | None:
    """For a failure that may pass: the error for the worker, and a pattern for what clients say about it."""
    status, body = failure.get("status"), failure.get("body", "")
    if status is None:
        return OutageError(f"`{model}` has not answered"), "Connection error|timed out"
    if status == 200 and "classes" in failure:
        return StreamError(CUT), f"{CUT}|peer closed connection"
    said = f"code: {status}|{words(wire.refused(status, body.encode()).get('error.message', ''))}"
    text, after = f"`{model}` has answered with status {status}", failure["headers"].get("retry-after")
    if status == 408 or status >= 500 or any(word in body for word in UNPAID):
        return OutageError(text, after), said
    is_limit = status == 429 and "Request too large" not in body
    return (RateLimitedError(after or RETRY_AFTER, text), said) if is_limit else None


def _steps_around(place: Place) -> list[Call]:
    """Return the calls of `task.step` around a request."""
    return [step.call for step in steps_from(place.step) if step.call and step.call.work]


def _staleness(place: Place) -> Callable[[Fields], bool]:
    """Return a test for the records that failed tries of those steps have made void."""
    steps = _steps_around(place)
    spans = [span for call in steps for span in stale.before(call)]
    last = max((call.last_try["order"] for call in steps if call.last_try), default=0)

    def is_stale(record: Fields) -> bool:
        own = spans if record["state"] == "done" else [[0, last]]
        return any(start < record["order"] <= end for start, end in own)

    for step in steps_from(place.step):
        step.has_answers, step.acted_at = True, step.tool_at
    if place.step and last:
        run: Run = cast("Any", place.held)._run
        with run.changed:
            run.task._questions.retried.add(place.step.path)
            for key, record in run.records.all_unclaimed(place.step.path):
                if record.get("digest") == Turns.MARK and is_stale(record):
                    run.records.claim(key)
    return is_stale


class Answer(Memo):
    """One request."""

    def __init__(self, place: Place, request: Request) -> None:
        name, self._request = f"{'embedding ' * request.is_embedding}model {request.model}", request
        super().__init__(place, name, urlsplit(request.url).path.encode() + request.body, _staleness(place))
        # Frameworks catch errors and ask again, so after a cancel only a new step may call a model.
        self._handled = around.seen if (around := self._call.scope.call) else 0
        if not self.record:
            self._purse.swallowed.check_request(self._run, self._call.scope, request.body)

    @staticmethod
    def of(place: Place, request: Request) -> Answer | None:
        """Return the step. Embeddings inside of `task.step` have none, because an index can take gigabytes."""
        is_recorded = has_steps(place) and not (request.is_embedding and _steps_around(place))
        return Answer(place, request) if is_recorded else None

    def _note_answer(self) -> None:
        self._purse.swallowed.succeeded(self._key)
        if self.record and not self._request.is_embedding:
            replies, path = self._run.task._questions.replies, self._key.inside
            replies[path] = max(replies.get(path, 0), self.record["order"])

    def _note_failure(self, failure: Fields) -> None:
        def forget() -> None:
            self.write({"result": {**failure, "tries": 0}, "failed": True, "seen": 0})

        if found := _trouble(self._request.model, failure):
            self._purse.swallowed.add(self._key, *found, self._request.body, forget)

    def _count_failure(self, record: Fields) -> None:
        failed = self._run.failed_requests
        failed[self._key] = failed.pop(self._key, (0, record))[0] + 1, record
        self._deliver_failure(record)
        self._note_failure(record["result"])

    @property
    def _tries(self) -> int:
        return self._run.failed_requests.get(self._key, (0, None))[0]

    def recorded(self) -> Reply | None:
        """Return or raise what an earlier run has got."""
        if not self.record or not self.has_outcome:
            return None
        own = results.result(self._run, self.record)
        if self.record["state"] != "failed":
            self._note_answer()
            return Reply(200, {"content-type": own["type"]}, own["body"].encode())
        if self._tries >= own["tries"]:
            return None
        self._count_failure(self.record)
        self.give_back()
        error = failures.copied(own) if "classes" in own else None
        if error and "status" not in own:
            raise error
        at_once = {"retry-after-ms": "1"} if self._tries < own["tries"] else {}
        return Reply(own["status"], {**own["headers"], **at_once}, own["body"].encode(), error)

    @property
    def _is_late(self) -> bool:
        """Whether its try was given up. The next one may have taken its key."""
        steps = steps_from(self._call.scope)
        return any(step.timed_out.is_set() if step.timed_out else step.failure and step.has_ended for step in steps)

    def succeed(self, media_type: str, body: bytes, usage: Fields) -> None:
        if self._is_late:
            self.give_back()
            return
        self._run.failed_requests.pop(self._key, None)
        texts = [] if self._request.is_embedding else hidden_texts(body)
        result = {"type": media_type, "body": body.decode(), "texts": texts}
        self.write({"result": result, "settled": usage, "seen": self._seen})
        self._note_answer()

    def fail(self, why: Reply | BaseException | None) -> None:
        """End without an answer, and block."""
        is_outcome = not self._run.is_over and not self._is_late
        if isinstance(why, asyncio.CancelledError) and is_outcome:
            self.write_cancel()
            return
        if isinstance(why, (Reply, Exception)) and is_outcome:
            self.write({"result": {**_described(why), "tries": self._tries + 1}, "failed": True, "seen": 0})
            if self.record:
                self._count_failure(self.record)
        self.give_back()

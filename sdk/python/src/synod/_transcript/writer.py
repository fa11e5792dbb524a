"""Writes the transcript of one attempt. All writes block, and none raises an exception.

call with its messages ─ refused, or not converted ─▶ the call alone ─ refused ─▶ nothing more in this attempt
"""

from __future__ import annotations

import hashlib
import json
import time
from collections import deque
from collections.abc import Callable, Container, Iterator, Reversible
from typing import TYPE_CHECKING, Any

from .._errors import Fault, Refusal
from .._meter.apis import Tokens
from .._replay.machine import Phase
from .._transport.http import log
from .._values.json import encode
from .messages import TEXT_MAX, Json, Prompt, Said, arguments, cut, messages, plain, present

if TYPE_CHECKING:
    from .._worker.task import Held, Task

INPUT, OUTPUT, TOOLS = "gen_ai.input.messages", "gen_ai.output.messages", "gen_ai.tool.definitions"
ENTRIES_MAX = 1_000
BYTES_MAX = 1_000_000
"""The most entries in one request, and the size of the request and of each; below the default of `body_max_bytes`."""
ERROR_MAX = 2_000
REPLIES_KEPT = 16
REASONS = {
    "stop": ("end_turn", "stop_sequence", "STOP", "completed"),
    "length": ("max_tokens", "max_output_tokens", "MAX_TOKENS"),
    "tool_calls": ("tool_use", "tool_call", "function_call"),
    "content_filter": ("refusal", "SAFETY"),
}
"""The words of providers for the usual ends of a reply."""


def transcript_of(held: Held) -> Transcript | None:
    """Return the transcript of a task. Other work has none."""
    return getattr(held, "_transcript", None)


def failure(kind: object, message: object) -> Json:
    """Return the attributes of a failed call. A refusal of its key may quote that."""
    text = "" if str(kind) in ("401", "403") else cut(str(message), ERROR_MAX)
    return {"error.type": cut(str(kind), 200), "error.message": text or None}


def raised(error: BaseException) -> Json:
    try:
        return failure(getattr(error, "status_code", None) or type(error).__name__, error)
    except Exception:
        return failure(type(error).__name__, "")


def usage(tokens: Tokens, cost: int | None) -> Json:
    """Return the attributes for what a call has used."""
    return {
        "gen_ai.usage.input_tokens": tokens.input,
        "gen_ai.usage.output_tokens": tokens.output,
        "gen_ai.usage.cache_read.input_tokens": tokens.cached or None,
        "synod.cost": cost,
    }


def took(began: float) -> Json:
    return {"synod.took_ms": round((time.monotonic() - began) * 1000)}


class Transcript:
    """What a task's calls share. They end on any thread."""

    def __init__(self, task: Task[Any]) -> None:
        self._task, self.has_prompts = task, task._terms.prompts
        self._stored: set[int] = set()
        """The ids of the messages that the task has."""
        self.replies: deque[Callable[[], Said]] = deque(maxlen=REPLIES_KEPT)
        """The newest, also replayed ones. A function may carry out their tool calls without knowing the ids."""
        self._answered: set[object] = set()
        self._is_refused = self._has_warned = False

    def chat(
        self, step: str, about: Json, prompt: Callable[[], Prompt], said: Callable[[], Said], *, is_recorded: bool
    ) -> None:
        """Write the call of a model. `is_recorded` says whether a step has its reply."""

        def reply() -> Json:
            own, reasons = said()
            shown = own if is_recorded or self.has_prompts else None
            ends = [next((usual for usual, words in REASONS.items() if one in words), one) for one in reasons if one]
            return {OUTPUT: shown or None, "gen_ai.response.finish_reasons": ends or None}

        def given() -> Json:
            own, tools = prompt()
            return {INPUT: own, TOOLS: tools or None}

        about = {"gen_ai.operation.name": "chat", "synod.recorded": is_recorded or None, **about}
        self._write(step, about, reply, *[given] * self.has_prompts)

    def tool(self, step: str, about: Json, given: Callable[[], Any], outcome: Callable[[], Json]) -> None:
        """Write the call of a tool."""
        about = {"gen_ai.operation.name": "execute_tool", **about}
        self._write(step, about, lambda: {"gen_ai.tool.call.arguments": arguments(given())}, outcome)

    def call_id(self, replies: Reversible[Callable[[], Said]], name: str, given: Json) -> str | None:
        """Return the id of the newest unanswered call of this tool, preferably with these arguments."""
        for said in reversed(replies):
            calls = [part for one in said().messages for part in one["parts"] if part.get("name") == name]
            if calls := [call for call in calls if call.get("id") not in self._answered]:
                own = arguments(given)
                same = [call for call in calls if call["arguments"] == own]
                self._answered.add(found := (same or calls)[0].get("id") if same or len(calls) == 1 else None)
                return found
        return None

    @property
    def _is_over(self) -> bool:
        task, run = self._task, vars(self._task).get("_run")
        return self._is_refused or task.lost or task._has_ended or bool(run and run.replay.phase is Phase.GONE)

    def _write(self, step: str, about: Json, *contents: Callable[[], Json]) -> None:
        if self._is_over:
            return
        call = dict(about)
        for content in contents:
            try:
                call.update(content())
            except Exception as error:
                self._warn(f"cannot convert a call: {type(error).__name__}")
        for own in call, about:
            try:
                return self._store(step, present(own))
            except Fault as fault:  # It may be stored.
                return self._warn(str(fault))
            except Refusal as refusal:
                self._warn(str(refusal))
            except Exception as error:
                self._warn(f"cannot encode a call: {type(error).__name__}")
        self._is_refused = True

    def _warn(self, why: str) -> None:
        if not self._has_warned:
            self._has_warned = True
            log.warning("the transcript of task %s is incomplete: %s", self._task.id, why)

    def _store(self, step: str, call: Json) -> None:
        new: dict[int, Any] = {}

        def named(data: Any) -> int:
            if (key := _id(data)) not in self._stored:
                new[key] = data
            return key

        if self.has_prompts:
            call |= {name: [named(one) for one in call[name]] for name in (INPUT, OUTPUT) if name in call}
            call |= {TOOLS: named(call[TOOLS])} if TOOLS in call else {}
        entries = [*({"id": key} for key in new), present({"data": _fitted(call), "step": step or None})]
        self._send(_filled(entries, new, call.get(OUTPUT, ()) if new else ()), new)
        self._stored.update(new)

    def _send(self, entries: list[Json], offered: dict[int, Any]) -> None:
        task = self._task
        for batch in _batches(entries):
            reply = task._client._send("queue/annotate", {"task": task.id, "fence": task.fence, "transcript": batch})
            if missing := set(reply.get("missing") or ()):
                self._send(_filled(batch, offered, missing), {key: offered[key] for key in offered.keys() - missing})


def _filled(entries: list[Json], offered: dict[int, Any], wanted: Container[object]) -> list[Json]:
    """Give the entries of some messages their data."""
    return [{**one, "data": _fitted(offered[one["id"]])} if one.get("id") in wanted else one for one in entries]


def result(part: Json) -> Json:
    """Return the attribute with the result of a tool."""
    return {OUTPUT: messages("tool", [part])}


def _id(data: Any) -> int:
    digest = hashlib.sha256(json.dumps(data, sort_keys=True, separators=(",", ":")).encode()).digest()
    return int.from_bytes(digest[:8], "big") >> 11 or 1


def _size(data: Any) -> int:
    return len(encode(data).encode())


def _fitted(data: Any) -> Any:
    """Cut the texts of an entry until the node takes it."""
    limit = TEXT_MAX
    while _size(own := plain(data, limit)) > BYTES_MAX and limit > 1_000:
        limit //= 2
    return own


def _batches(entries: list[Json]) -> Iterator[list[Json]]:
    batch, room = list[Json](), BYTES_MAX
    for entry in entries:
        size = _size(entry)
        if batch and (size > room or len(batch) == ENTRIES_MAX):
            yield batch
            batch, room = [], BYTES_MAX
        batch.append(entry)
        room -= size
    yield batch

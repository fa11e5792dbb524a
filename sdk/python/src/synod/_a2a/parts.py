"""The content of messages: from the values of a worker to parts, and back.

A value stands for parts only if reading it so loses nothing. Any other value is one data part.
"""

from __future__ import annotations

import base64
import re
from typing import Any

from .._errors import AgentError

Fields = dict[str, Any]

FILE = {"raw": "bytes", "url": "uri", "filename": "name", "mediaType": "mimeType"}
"""The members of a part in 1.0, and those of its `file` in 0.3."""
KINDS = {"text": "text", "raw": "file", "url": "file", "data": "data"}
"""The contents of a part, and its `kind` in 0.3."""
TYPES: dict[str, type] = {**dict.fromkeys(FILE, str), "text": str, "data": object, "metadata": dict}
WRAPPED = "data_part_compat"
"""Marks data of 0.3 that is no object, and therefore is sent as `{"value": …}`."""
COPY = "synod/copy"
"""Marks a text that repeats other content, for callers that read only text."""
QUESTION_MAX = 4_000
"""The longest question of a task, in bytes."""
OPTIONS_MAX = 32
"""The most options of a question."""


def at(value: Any, *names: str) -> Any:
    """Return a nested member of what another program has sent, or `None`."""
    for name in names:
        value = value.get(name) if isinstance(value, dict) else None
    return value


def objects(value: Any) -> list[Fields]:
    """Return the objects in what should be a list."""
    return [item for item in value if isinstance(item, dict)] if isinstance(value, list) else []


def old(part: Fields) -> Fields:
    """Return a part in the shape of 0.3."""
    rest = {name: value for name, value in part.items() if name not in FILE}
    if "text" in part:
        return {**rest, "kind": "text"}
    if "data" not in part:
        return {**rest, "kind": "file", "file": {was: part[name] for name, was in FILE.items() if name in part}}
    if not isinstance(part["data"], dict):
        rest.update(data={"value": part["data"]}, metadata={**part.get("metadata", {}), WRAPPED: True})
    return {**rest, "kind": "data"}


def _new(sent: Fields) -> Fields:
    """Return a part of either version in the shape of 1.0."""
    members = [*sent.items(), *((name, at(sent, "file", was)) for name, was in FILE.items())]
    part = {name: value for name, value in members if name not in ("kind", "file") and value is not None}
    if "data" in sent and not part.keys() & KINDS:
        part["data"] = None
    is_wrapped = sent.get("kind") == "data" and at(part, "metadata", WRAPPED) is True
    if is_wrapped and isinstance(data := part.get("data"), dict) and data.keys() == {"value"}:
        part["data"] = data["value"]
        if rest := {name: value for name, value in part.pop("metadata").items() if name != WRAPPED}:
            part["metadata"] = rest
    return part


def _is_part(sent: Any) -> bool:
    if not isinstance(sent, dict) or sent.keys() - {*TYPES, "kind", "file"}:
        return False
    free = {was for name, was in FILE.items() if name not in sent}
    if (file := sent.get("file")) is not None and not (isinstance(file, dict) and file.keys() <= free):
        return False
    part = _new(sent)
    kinds = [kind for name, kind in KINDS.items() if name in part]
    return (
        len(kinds) == 1
        and sent.get("kind") in (None, *kinds)
        and all(isinstance(value, TYPES[name]) for name, value in part.items())
        and re.fullmatch(r"[A-Za-z0-9+/_-]*=*", part.get("raw", "")) is not None
    )


def _is_message(value: Any) -> bool:
    return isinstance(value, dict) and "messageId" in value and "role" in value


def parts_of(value: Any) -> list[Fields]:
    """Return the parts for a text, bytes, `{"parts": […]}`, a whole message or other data."""
    if value is None or isinstance(value, str):
        return [{"text": value or ""}]
    if isinstance(value, bytes):
        return [{"raw": base64.b64encode(value).decode()}]
    parts = at(value, "parts")
    if isinstance(parts, list) and parts and (len(value) == 1 or _is_message(value)) and all(map(_is_part, parts)):
        return [_new(part) for part in parts]
    return [{"data": value}]


def _text(parts: list[Fields]) -> str:
    return "\n".join(part["text"] for part in parts if isinstance(part.get("text"), str))


def text_of(body: Any) -> str:
    """Return a body that is a text, or the text parts of a message, one on each line."""
    return body if isinstance(body, str) else _text(objects(at(body, "parts")))


def metadata_of(body: Any) -> Fields:
    """Return the metadata of the request that has brought a message."""
    return found if _is_message(body) and isinstance(found := body.get("requestMetadata"), dict) else {}


def _read(holder: Any) -> list[Fields]:
    """Return the parts of a message or an artifact of an agent."""
    return [_new(part) for part in objects(at(holder, "parts")) if at(part, "metadata", COPY) is not True]


def _value(parts: list[Fields], between: str) -> Any:
    if all(isinstance(part.get("text"), str) for part in parts):
        return between.join(part["text"] for part in parts) if parts else None
    return parts[0]["data"] if len(parts) == 1 and "data" in parts[0] else {"parts": parts}


def outcome_of(result: Any) -> Fields:
    """Return what a step records about a task, or about a message in its place."""
    task = at(result, "task") or at(result, "message") or result
    if at(task, "parts") is not None:
        return {"state": "completed", "result": _value(_read(task), "")}
    state, said = at(task, "status", "state"), at(task, "status", "message")
    if not isinstance(state, str) or not isinstance(task.get("id"), str):
        raise AgentError("cannot call the agent: its response is neither a task nor a message")
    state = state.removeprefix("TASK_STATE_").lower().replace("_", "-")
    outcome = {"state": state, "task": task["id"], "context": task.get("contextId"), "text": _text(_read(said))}
    if question := at(said, "metadata", "questionId"):
        outcome["question"] = question
    if isinstance(options := at(said, "metadata", "options"), list):
        outcome["options"] = [option for option in options if isinstance(option, str)][:OPTIONS_MAX]
    artifacts = objects(task.get("artifacts"))
    if state == "completed":
        outcome["result"] = _value(_joined(artifacts or [said]), "\n")
    elif state == "input-required":
        # All that the text of our question would lose.
        is_long = len(outcome["text"].encode()) > QUESTION_MAX
        rest = [part for part in _read(said) if is_long or "text" not in part] + _joined(artifacts)
        outcome["details"] = at(said, "metadata", "details") or _value(rest, "\n")
    return outcome


def _joined(artifacts: list[Fields]) -> list[Fields]:
    """Return the parts of artifacts. The texts of one artifact are its chunks."""
    whole: list[Fields] = []
    for parts in map(_read, artifacts):
        whole += [{"text": text}] if isinstance(text := _value(parts, ""), str) else parts
    return whole

"""How the result of a step is stored, so that it comes back as it went in.

It is plain JSON, which is read as the annotated type of the function. Where that gives another value, it is stored with
the names of its types.
"""

from __future__ import annotations

import base64
import copy
import json
import os
import shlex
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from .._client.blocking import Client
from .._errors import Refusal
from .._values.json import copy_of_plain, encode
from .._values.tagged import Change, change, pack, unpack
from .._values.types import PayloadError, read_returned, sendable
from .records import key_of
from .steps import Fields, StepError

if TYPE_CHECKING:
    from .run import Run

BODY_MAX = 1 << 20
"""The default of `body_max_bytes`. A larger result goes to a blob without asking the node first."""
RESULT_MAX = 64 << 20
"""The largest result, in bytes. Each later run of the task reads it."""


def stored(function: Any, value: Any, name: str, stop: Callable[[str], object]) -> Fields:
    """Return `result` and `form` for the record of a step."""
    try:
        return {"result": copy_of_plain(value)}
    except ValueError:
        return _stored_with_types(function, value, name, stop)


def _stored_with_types(function: Any, value: Any, name: str, stop: Callable[[str], object]) -> Fields:
    path, refusal, plain = f"the result of step `{name}`", None, None
    try:
        plain = sendable(value, path)
        if plain is value:
            return {"result": plain}
        found = change(value, read_returned(function, plain, path))
    except PayloadError as error:
        # JSON that does not fit its annotation is recorded, so that a corrected program need not pay again.
        found, refusal = Change.OTHER if plain is None or change(value, plain) else Change.NONE, error
    if found:
        try:
            return {"result": sendable(pack(value, path), path), "form": "typed"}
        except TypeError as error:
            if refusal:
                raise refusal from None
            stop(str(error))
    return {"result": plain}


def advice(task: int, record: Fields) -> str:
    """Say how to run a step again."""
    key = key_of(record)
    is_plain = not key.inside and key.occurrence == 1 and "#" not in key.name
    command = f"synod queue retry {task} --from {shlex.quote(key.name if is_plain else key.path)}"
    return f"run it again with `{command}`, which also repeats the effects of all later steps"


def result(run: Run, record: Fields, function: Any = None) -> Any:
    """Return the result in a record."""
    what = f"step `{record['name']}`"
    if record.get("result_redacted"):  # A handler would take an error for the outcome, and repeat or undo the effect.
        run.abort(StepError(f"the result of {what} was redacted; {advice(run.task.id, record)}"))
        run.check()
    value = base64.b64decode(record["result_base64"]) if "result_base64" in record else record.get("result")
    if record.get("form") == "typed":
        try:
            return unpack(value)
        except (TypeError, ValueError) as error:
            raise StepError(f"cannot read the result of {what}: {error}") from None
    # The next try of the step around it gets the same record.
    return read_returned(function, copy.deepcopy(value) if "inside" in record else value, what)


def in_blob(client: Client, fields: Fields) -> Fields:
    """Store the result of a step as a blob, and return the fields that refer to it."""
    value = fields["result"]
    form, content = (
        ("bytes", value) if isinstance(value, bytes) else (fields.get("form", "json"), encode(value).encode())
    )
    if len(content) > RESULT_MAX:
        raise StepError(f"it has {len(content)} bytes, and the limit is {RESULT_MAX}; return the name of a blob")
    # Equal content is one blob, which a redaction would erase for all tasks. Random white space keeps JSON valid.
    blob = client.blob.store(content + bytes(b" \t\r\n"[byte % 4] for byte in os.urandom(64))).blob
    return {**fields, "form": "blob", "result": {"blob": f"blob:{blob}", "form": form, "size": len(content)}}


def from_blob(client: Client, record: Fields) -> Fields:
    """Return a record with the result that its blob has."""
    if record.get("form") != "blob" or not (place := record.get("result")):
        return record
    try:
        content = client.blob.load(place["blob"].removeprefix("blob:"))[: place.get("size")]
    except Refusal as refusal:
        if refusal.code not in ("gone", "not_found"):
            raise
        return {**record, "result_redacted": True}
    return {**record, "form": place["form"], "result": content if place["form"] == "bytes" else json.loads(content)}

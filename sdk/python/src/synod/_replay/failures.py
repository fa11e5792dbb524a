"""Describes the exception of a step as JSON, and makes a copy from that.

A copy has the same class, or its nearest loaded base. Nothing is imported, and no constructor of the program runs.
"""

from __future__ import annotations

import json
import sys
from contextlib import suppress
from types import SimpleNamespace
from typing import Any, NoReturn

from .._values.reason import members
from .._values.tagged import class_named, name_of, pack, unpack
from .steps import Fields

PART_MAX = 10_000
"""The longest message or attribute that is kept, in characters."""
MEMBERS_MAX = 20


class _Part(SimpleNamespace):
    """The numbers of an attribute such as a response."""

    def __getattr__(self, name: str) -> NoReturn:
        raise AttributeError(
            f"the recorded copy of an exception has no `{name}`; "
            "catch the exception inside of the step, and raise one with plain fields"
        )


def _is_json(value: Any) -> bool:
    try:
        text = json.dumps(value, allow_nan=False, ensure_ascii=False).encode()
        return len(text) <= PART_MAX and type(back := json.loads(text)) is type(value) and bool(back == value)
    except (RuntimeError, TypeError, ValueError):
        return False


def _numbers(value: Any) -> Fields:
    """Return attributes such as the status of a response. Texts could be credentials."""
    own = getattr(value, "__dict__", {})
    return {name: int(number) for name, number in own.items() if isinstance(number, int) and name[0] != "_"}


def described(error: BaseException) -> Fields:
    """Return what is recorded of an exception."""
    message = ""
    with suppress(Exception):
        message = str(error)[:PART_MAX].encode(errors="replace").decode()
    own = dict(vars(error))
    if isinstance(error, OSError) and error.filename is not None:
        own["filename"] = str(error.filename)
    fields = {name: value for name, value in own.items() if _is_json(value)}
    args = None
    with suppress(Exception):
        args = pack(list(error.args), "args")
    is_whole = args is not None and _is_json(args)
    forwards = hasattr(type(error), "__getattr__")  # Such as that of urllib, which fails without its file.
    failure: Fields = {
        "name": type(error).__name__,
        "message": message,
        "classes": [name_of(kind) for kind in type(error).__mro__[:-2]],
        "args": args if is_whole else [message],
        "fields": fields,
        "objects": {name: found for name in own.keys() - fields.keys() if (found := _numbers(own[name])) or forwards},
    }
    if (grouped := members(error)) != [error]:
        failure.update(args=list(error.args[:1]), members=[described(member) for member in grouped[:MEMBERS_MAX]])
    elif hasattr(error, "from_exception_data"):  # The `ValidationError` of pydantic.
        invalid: Any = error
        problems = [[one["type"], one["msg"], one["loc"]] for one in invalid.errors()[:MEMBERS_MAX]]
        failure.update(args=[invalid.title], problems=problems)
    return failure


def copied(failure: Any) -> Exception:
    """Return a copy of an exception. Other SDKs record only a message."""
    failure = failure if isinstance(failure, dict) else {"message": failure}
    for name in failure.get("classes", ()):
        with suppress(Exception):
            return _made(class_named(name, Exception), failure)
    return Exception(failure.get("message"))


def _made(kind: Any, failure: Fields) -> Exception:
    args = unpack(failure["args"])
    if "problems" in failure:
        custom = sys.modules["pydantic_core"].PydanticCustomError
        lines = [
            {"type": custom(code, text), "loc": tuple(at), "input": None} for code, text, at in failure["problems"]
        ]
        invalid: Exception = kind.from_exception_data(args[0], lines)
        return invalid
    if "members" in failure:
        args = [*args, [copied(member) for member in failure["members"]]]
    base = next(base for base in kind.__mro__ if base.__module__ == "builtins")
    error: Exception = base.__new__(kind, *args)
    with suppress(TypeError):
        base.__init__(error, *args)
    vars(error).update({name: _Part(**own) for name, own in failure["objects"].items()})
    for name, value in failure["fields"].items():
        base.__setattr__(error, name, value)
    str(error)  # It may need an attribute that is missing.
    return error

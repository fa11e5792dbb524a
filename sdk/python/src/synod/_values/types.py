"""Reads payloads as the types that annotations name: dataclasses, TypedDict, pydantic, and what they are made of."""

from __future__ import annotations

import collections.abc as abc
import dataclasses
import datetime
import functools
import inspect
import json
import sys
import types
import typing
from collections.abc import Callable, Mapping
from decimal import Decimal
from enum import Enum
from pathlib import PurePath
from typing import Any, cast, get_args, get_origin
from uuid import UUID

from .._errors import FatalError
from .json import as_sent, encode
from .tagged import Change, SortedFrozenSet, SortedSet, change

Names = Mapping[Any, Any]
"""What the type variables of a generic class stand for."""

_PLAIN = {str: "text", int: "a whole number", float: "a number", bool: "true or false", bytes: "bytes"}
_LISTS: dict[Any, Any] = {
    list: list, abc.Sequence: list, abc.Iterable: list, abc.Iterator: list, abc.Collection: list,
    set: SortedSet, frozenset: SortedFrozenSet, abc.Set: SortedSet, tuple: tuple,
}  # fmt: skip
"""What JSON has as a list, and what it is read as."""
_ADVICE = "use a dataclass, a TypedDict or a pydantic model"


class PayloadError(FatalError, ValueError):
    """A body or a result does not fit its type. Another attempt would get the same one."""


class UnreadableError(PayloadError):
    """JSON cannot be read as this type, whatever its content."""


def read(kind: Any, value: Any, path: str, names: Names = types.MappingProxyType({})) -> Any:
    """Return the value as this type. `path` names it in errors, such as `body.files[2]`."""
    if isinstance(kind, typing.TypeVar):
        kind, names = names.get(kind, Any), {}
    origin, args = get_origin(kind) or kind, get_args(kind)
    if origin in (Any, object):
        return value
    if origin is typing.Annotated and "pydantic" in sys.modules and any(map(_is_constraint, args[1:])):
        return _model(kind, value, path)
    if origin is typing.Annotated or getattr(origin, "_name", "") in ("Required", "NotRequired", "ReadOnly", "Final"):
        return read(args[0], value, path, names)
    if inner := getattr(kind, "__supertype__", None) or getattr(kind, "__value__", None):  # NewType, `type X = …`
        return read(inner, value, path, names)
    if origin in (typing.Union, types.UnionType):
        return _union(args, value, path, names)
    if origin is typing.Literal:
        options = [as_sent(one, path) for one in args]
        _need(any(type(one) is type(value) and one == value for one in options), path, f"one of {options}", value)
        return next(one for one, sent in zip(args, options, strict=True) if (type(sent), sent) == (type(value), value))
    if origin in (None, types.NoneType):
        return _need(value is None, path, "null", value)
    if origin in _PLAIN:
        _need(type(value) is origin or (origin is float and type(value) is int), path, _PLAIN[origin], value)
        return origin(value)
    if origin in _LISTS:
        return _items(origin, args, value, path, names)
    if origin in (dict, abc.Mapping, abc.MutableMapping):
        _need(isinstance(value, dict), path, "an object", value)
        keys, values = args or (Any, Any)
        return {_key(keys, key, path, names): read(values, own, f"{path}.{key}", names) for key, own in value.items()}
    if not isinstance(origin, type):
        raise UnreadableError(f"{path}: cannot read a {kind!r}; {_ADVICE}")
    if hasattr(origin, "__pydantic_validator__") or hasattr(origin, "parse_obj"):
        return _model(origin, value, path)
    variables = getattr(origin, "__parameters__", ())
    own_names = {name: names.get(arg, arg) for name, arg in zip(variables, args, strict=False)}
    return _instance(origin, value, path, own_names)


def _need(fits: bool, path: str, wanted: str, value: Any) -> None:
    if not fits:
        shown = f"{len(value)} bytes" if isinstance(value, bytes) else json.dumps(value, ensure_ascii=False)
        raise PayloadError(f"{path}: expected {wanted}, not {shown[:60]}")


def _union(kinds: tuple[Any, ...], value: Any, path: str, names: Names) -> Any:
    errors: list[PayloadError] = []
    # A whole number stays one, also if `float` comes first; an object becomes the class that drops the fewest fields.
    for kind in sorted(kinds, key=lambda kind: (kind is not type(value), _dropped(kind, value))):
        try:
            return read(kind, value, path, names)
        except PayloadError as error:
            if kind is not types.NoneType:
                errors.append(error)
    is_unreadable = any(isinstance(error, UnreadableError) for error in errors)
    raise (UnreadableError if is_unreadable else PayloadError)("; or ".join(map(str, errors)))


def _dropped(kind: Any, value: Any) -> int:
    """Return how many fields of an object a class lacks."""
    origin = get_origin(kind) or kind
    known = isinstance(origin, type) and (getattr(origin, "model_fields", None) or _fields(origin))
    return len(value.keys() - known.keys()) if known and isinstance(value, dict) else 0


def _is_constraint(note: object) -> bool:
    return type(note).__module__.partition(".")[0] in ("pydantic", "annotated_types")


def _items(origin: Any, args: tuple[Any, ...], value: Any, path: str, names: Names) -> Any:
    _need(isinstance(value, list), path, "a list", value)
    is_fixed = origin is tuple and bool(args) and args[-1] is not ...
    kinds = args if is_fixed else [args[0] if args else Any] * len(value)
    _need(len(kinds) == len(value), path, f"a list of {len(kinds)}", value)
    items = (read(kind, own, f"{path}[{n}]", names) for n, (kind, own) in enumerate(zip(kinds, value, strict=True)))
    return _LISTS[origin](items)


def _key(kind: Any, key: str, path: str, names: Names) -> Any:
    """JSON has only texts as keys."""
    is_number = isinstance(kind, type) and issubclass(kind, int) and key.lstrip("-").isdecimal()
    return read(kind, int(key) if is_number else key, f"{path}.{key}", names)


@functools.cache
def _validator(kind: Any) -> Callable[[str], Any]:
    """Return what reads JSON as a type of pydantic. Models are written with the names of their fields, not aliases."""
    if hasattr(kind, "parse_raw") and not hasattr(kind, "model_validate_json"):  # Version 1 of pydantic.
        return cast("Callable[[str], Any]", kind.parse_raw)
    validate = sys.modules["pydantic"].TypeAdapter(kind).validate_json
    options = {"by_name": True} if "by_name" in inspect.signature(validate).parameters else {}
    return functools.partial(validate, **options)


def _model(kind: Any, value: Any, path: str) -> Any:
    try:
        return _validator(kind)(encode(value))
    except (TypeError, ValueError) as error:
        problems: Any = error.errors() if hasattr(error, "errors") else [{"loc": (), "msg": error}]
        raise PayloadError("; ".join(f"{path}{_steps(one['loc'])}: {one['msg']}" for one in problems[:5])) from None


def _steps(steps: tuple[Any, ...]) -> str:
    return "".join(f"[{step}]" if isinstance(step, int) else f".{step}" for step in steps)


@functools.cache
def _fields(kind: type) -> dict[str, tuple[Any, bool]] | None:
    """Return the type of each field of a class with fields, and whether it is required."""
    if dataclasses.is_dataclass(kind):
        hints, none = typing.get_type_hints(kind, include_extras=True), dataclasses.MISSING
        fields = [field for field in dataclasses.fields(kind) if field.init]
        return {one.name: (hints[one.name], one.default is none and one.default_factory is none) for one in fields}
    if hasattr(kind, "__required_keys__"):
        # With postponed annotations, the class does not know which of its keys are marked.
        hints = typing.get_type_hints(kind, include_extras=True)
        marks = {name: getattr(get_origin(hint), "_name", "") for name, hint in hints.items()}
        required = {name for name in kind.__required_keys__ if marks[name] != "NotRequired"}
        return {name: (hint, name in required or marks[name] == "Required") for name, hint in hints.items()}
    return None


def _instance(kind: Any, value: Any, path: str, names: Names) -> Any:
    if (fields := _fields(kind)) is not None:
        _need(isinstance(value, dict), path, f"an object for {kind.__name__}", value)
        for name, (_, is_required) in fields.items():
            if is_required and name not in value:
                raise PayloadError(f"{path}.{name}: it is missing")
        # Unknown fields are no error, so that senders can be newer than workers.
        value = {name: read(fields[name][0], value[name], f"{path}.{name}", names) for name in fields if name in value}
    elif issubclass(kind, tuple) and hasattr(kind, "_fields"):
        hints = typing.get_type_hints(kind)
        value = _items(tuple, tuple(hints.get(name, Any) for name in kind._fields), value, path, names)
    elif not issubclass(kind, (datetime.date, datetime.time, datetime.timedelta, Enum, Decimal, PurePath, UUID)):
        raise UnreadableError(f"{path}: cannot read a {kind.__name__}; {_ADVICE}")
    try:
        return kind(**value) if fields is not None else _made(kind, value)
    except (ArithmeticError, AttributeError, TypeError, ValueError) as error:
        raise PayloadError(f"{path}: no valid {kind.__name__}: {error}") from None


def _made(kind: Any, value: Any) -> Any:
    """The reverse of what `json` does."""
    if issubclass(kind, (datetime.date, datetime.time)):
        return kind.fromisoformat(value.replace("Z", "+00:00"))
    if kind is datetime.timedelta:
        return kind(seconds=value)
    return kind(*value) if issubclass(kind, tuple) else kind(str(value) if kind is Decimal else value)


class Shapes:
    """The types of the bodies and results of a queue."""

    def __init__(self, body: Any = Any, result: Any = Any) -> None:
        self.body, self.result = body, result
        self.is_typed = body is not Any or result is not Any

    @classmethod
    def of(cls, function: Callable[..., Any], names: Mapping[str, Any] | None = None) -> Shapes:
        """Read the annotations of a worker's function. They count if its parameter names a body, as `Task[Review]`."""
        try:
            signature = inspect.signature(function)
            written = next(iter(signature.parameters.values())).annotation
        except (StopIteration, TypeError, ValueError):
            return cls()
        if not (("[" in written) if isinstance(written, str) else get_args(written)):
            return cls()
        module = vars(sys.modules[function.__module__]) if getattr(function, "__module__", "") in sys.modules else {}
        hints = {
            "work": written,
            "result": Any if signature.return_annotation is signature.empty else signature.return_annotation,
        }
        try:
            found = typing.get_type_hints(
                types.SimpleNamespace(__annotations__=hints),
                getattr(function, "__globals__", module),
                dict(names or {}),
                include_extras=True,
            )
        except NameError as error:
            if not any(f"{kind}[" in str(written) for kind in ("Task", "Job", "Mail", "Message", "Award")):
                return cls()
            raise TypeError(f"cannot read the annotations of {function!r}: {error}; define it in the module") from None
        is_work = hasattr(get_origin(found["work"]), "_kind")
        return cls(get_args(found["work"])[0], found["result"]) if is_work else cls()

    def read_body(self, body: Any) -> Any:
        """Return a body as its type."""
        return read(self.body, body, "body")

    def read_result(self, result: Any) -> Any:
        """Return a result as its type."""
        return read(self.result, result, "result")

    def write_body(self, body: Any) -> Any:
        """Return a body as it is sent. Raise `PayloadError` if a worker could not read it."""
        return _written(self.body, body, "body")

    def write_result(self, result: Any) -> Any:
        """Return a result as it is sent. Raise `PayloadError` if a caller could not read it."""
        return _written(self.result, result, "result")


def sendable(value: Any, path: str) -> Any:
    """Return a copy of a value as the node will return it: bytes, or plain JSON."""
    if value is None or type(value) in (bytes, int, bool) or (type(value) is str and value.isascii()):
        return value
    try:
        sent = as_sent(value, path)
        encode(sent).encode()  # It may have a NaN, or a lone surrogate.
    except TypeError as error:
        raise PayloadError(str(error)) from None
    except ValueError as error:
        raise PayloadError(f"{path}: {error}") from None
    return sent


def read_returned(function: Callable[..., Any], value: Any, path: str) -> Any:
    """Return JSON as the type that a function is annotated to return, if that type can be read."""
    while isinstance(function, functools.partial):
        function = function.func
    kind = getattr(function, "__annotations__", {}).get("return")
    if isinstance(kind, str):
        kind = _evaluated(kind, getattr(function, "__module__", ""))
    if kind is None or (kind is type(value) and kind in (str, int, bool)):
        return value
    if get_origin(kind) in (abc.Awaitable, abc.Coroutine) and get_args(kind):
        kind = get_args(kind)[-1]
    if kind in (None, types.NoneType):
        return value
    try:
        return read(kind, value, path)
    except (UnreadableError, NameError):
        return value


@functools.lru_cache(1024)
def _evaluated(annotation: str, module: str) -> Any:
    """Evaluate a postponed annotation. `None` if it names something local, or imported only for type checkers."""
    try:
        holder = types.SimpleNamespace(__annotations__={"kind": annotation})
        return typing.get_type_hints(holder, vars(sys.modules[module]), include_extras=True)["kind"]
    except Exception:
        return None


def _has_union(kind: Any, depth: int = 4) -> bool:
    """Whether a type has a choice between classes."""
    inner = list(get_args(kind))
    if get_origin(kind) in (typing.Union, types.UnionType) and len(set(inner) - {types.NoneType, *_PLAIN}) > 1:
        return True
    if isinstance(kind, type) and not inner:
        inner = [field.annotation for field in getattr(kind, "model_fields", {}).values()]
        inner = inner or [hint for hint, _ in (_fields(kind) or {}).values()]
    return depth > 0 and any(_has_union(one, depth - 1) for one in inner)


def _written(kind: Any, value: Any, path: str) -> Any:
    if kind is Any:
        return value
    try:
        sent = value if isinstance(value, bytes) else as_sent(value, path)
    except TypeError as error:
        raise PayloadError(str(error)) from None
    back = read(kind, sent, path)
    if change(value, back) is Change.CLASS and _has_union(kind):
        raise PayloadError(f"{path}: it would be read as another class of its union; give each one a `Literal` field")
    return sent

"""Finds a `finally` around a wait whose effects are not steps. Python runs it each time the task is given back."""

from __future__ import annotations

import ast
import functools
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from types import FrameType
from typing import Any

from .._values.source import own_source

WARNING = "the `finally` at "
"""How the warning begins."""

_LOCAL = re.compile(
    r"a?close|cancel|reset|print|debug|info|warning|error|exception|time|monotonic|perf_counter|str|len|gather|wait"
)
"""Functions that concern only this process."""


@functools.cache
def _blocks(file: str) -> list[tuple[range, int, set[str]]]:
    """Return for each such `try` the lines that it covers, that of its `finally`, and the names in that."""
    found, source = [], own_source(file)
    with suppress(SyntaxError):
        for node in ast.walk(ast.parse(source if "finally" in source else "")):
            if not isinstance(node, ast.Try) or not node.finalbody:
                continue
            parts, line = [part for one in node.finalbody for part in ast.walk(one)], node.finalbody[0].lineno
            calls = [part for part in parts if isinstance(part, ast.Call)]
            called = {ast.unparse(call.func).rpartition(".")[2] for call in calls}
            if not called & {"step", "checked_step", "spawn"} and not all(map(_LOCAL.fullmatch, called)):
                passed = {one.id for call in calls for one in call.args if isinstance(one, ast.Name)}
                found.append((range(node.lineno, line), line, passed))
    return found


def awaiting(coroutine: Any) -> Iterator[FrameType]:
    """Give the frames of a coroutine that waits."""
    while frame := getattr(coroutine, "cr_frame", None):
        yield frame
        coroutine = coroutine.cr_await


def warning(task: object, frames: Iterable[FrameType]) -> str | None:
    """Return the warning for the frames of a wait. A function that gets the task is taken to make steps."""
    for frame in frames:
        for lines, line, passed in _blocks(file := frame.f_code.co_filename):
            if frame.f_lineno in lines and not any(frame.f_locals.get(name) is task for name in passed):
                where = f"{Path(file).name}:{line}"
                return f"{WARNING}{where} runs at every wait, not only at the end; put its effects into a step"
    return None

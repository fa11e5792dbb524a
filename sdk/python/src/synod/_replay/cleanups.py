"""Finds a `finally` around a wait whose effects are not steps. Python runs it each time the task is given back."""

from __future__ import annotations

import ast
import functools
import inspect
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from types import CodeType, FrameType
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


@functools.cache
def _withs(file: str) -> list[tuple[range, list[str]]]:
    """Return for each call in a `with` the lines of the block, and the parts of the function's name."""
    with suppress(SyntaxError):
        return [
            (range(node.lineno, (node.end_lineno or 0) + 1), ast.unparse(item.context_expr.func).split("."))
            for node in ast.walk(ast.parse(own_source(file)))
            if isinstance(node, (ast.With, ast.AsyncWith))
            for item in node.items
            if isinstance(item.context_expr, ast.Call)
        ]
    return []


def _managers(frame: FrameType) -> Iterator[CodeType]:
    """Give the generators of `contextmanager` that are open in a frame. They are not on the stack."""
    for lines, (first, *names) in _withs(frame.f_code.co_filename):
        if frame.f_lineno in lines:
            function = frame.f_locals.get(first, frame.f_globals.get(first))
            for name in (*names, "__wrapped__"):
                function = inspect.getattr_static(function, name, None)
            if inspect.isfunction(function):
                yield function.__code__


def awaiting(coroutine: Any) -> Iterator[FrameType]:
    """Give the frames of a coroutine that waits."""
    while frame := getattr(coroutine, "cr_frame", None):
        yield frame
        coroutine = coroutine.cr_await


def warning(task: object, frames: Iterable[FrameType]) -> str | None:
    """Return the warning for the frames of a wait. A function that gets the task is taken to make steps."""
    for frame in frames:
        places = [(code.co_filename, {line for *_, line in code.co_lines()}) for code in _managers(frame)]
        for file, around in [(frame.f_code.co_filename, {frame.f_lineno}), *places]:
            for lines, line, passed in _blocks(file):
                if around.intersection(lines) and not any(frame.f_locals.get(name) is task for name in passed):
                    where = f"{Path(file).name}:{line}"
                    return f"{WARNING}{where} runs at every wait, not only at the end; put its effects into a step"
    return None

"""What a plain function gets under `Worker.serve`: the methods that block, unless it passes its work to a coroutine.

One that returns the coroutine is known by that. One that runs it, as in `asyncio.run(review(task))`, by its code.
"""

from __future__ import annotations

import asyncio
import copy
import dis
import functools
import inspect
import re
from typing import TYPE_CHECKING, Any

from .._client.blocking import Client

if TYPE_CHECKING:
    from .task import Held

_RUNS = r"(asyncio \.run|run_until_complete|run_coroutine_threadsafe)"
AWAITS_CALLS = re.compile(rf"{_RUNS} @ \.|^<lambda> @ \.step ")
"""Matches the outline of a function that uses the result of a method of its work as a coroutine."""
PASSES_WORK = re.compile(rf"{_RUNS} [^(]*@( \.client)? (?!\.)")
"""Matches that of one which runs a coroutine with its work or its client."""


def outline(function: Any) -> str:
    """Return the names that a function reads, with `@` for a parameter and `()` for a call."""
    while isinstance(function, functools.partial):
        function = function.func
    if not (code := getattr(function if inspect.isroutine(function) else function.__call__, "__code__", None)):
        return ""
    given = inspect.getargs(code)
    parameters, words = {*given.args, given.varargs} - {"self", "cls"}, [code.co_name]
    for one in dis.get_instructions(code):
        if one.opname.startswith("CALL"):
            words.append("()")
        elif one.opname in ("LOAD_ATTR", "LOAD_METHOD"):
            words.append(f".{one.argval}")
        elif one.opname.startswith(("LOAD_FAST", "LOAD_DEREF", "LOAD_GLOBAL")):
            names = one.argval if isinstance(one.argval, tuple) else [one.argval]
            words += ["@" if name in parameters else name for name in names]
    return " ".join(words)


class _Either(Client):
    """Blocks, except in the coroutine that its work was passed to."""

    _held: Held

    def __getattribute__(self, name: str) -> Any:
        if not name.startswith("_") and (name == "sync" or (self._held._is_passed_on and asyncio._get_running_loop())):
            return getattr(self._held._async_client, name)
        return super().__getattribute__(name)


def either(held: Held) -> Client:
    """Return the client for a function that may still pass it on."""
    client = copy.copy(held._for_function)
    vars(client)["_held"], client.__class__ = held, _Either
    return client

"""Refuses a framework that an adapter cannot work with, before any call is paid.

`pyproject.toml` has the same bounds, and the tests run with the lowest and with the newest versions.
"""

from __future__ import annotations

import re
from importlib.metadata import PackageNotFoundError, version
from pkgutil import resolve_name
from typing import Any

from .._replay.steps import StepError

BOUNDS = {
    "langchain-core": ("1.9.5", "2"),
    "langgraph": ("1.3.6", "2"),
    "openai-agents": ("0.20", "1"),
    "pydantic-ai-slim": ("2.84", "3"),
}


class AdapterError(StepError, ImportError):
    """The installed version of a framework lacks something that its adapter needs."""


def _numbers(text: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", text)[:3]]


def _installed(package: str) -> str:
    try:
        return version(package)
    except PackageNotFoundError:
        return ""


def refusal(package: str, problem: str) -> AdapterError:
    """Return the error that says which versions to install."""
    lowest, end = BOUNDS[package]
    return AdapterError(
        f"cannot make agents durable with {package} {_installed(package)}: {problem}; "
        f"upgrade synod-node, or install a version from {lowest} to below {end} that it was tested with"
    )


def require(package: str, *names: str) -> None:
    """Check that a package is not of a later generation, and has these names, such as `module:Class.method`."""
    if _numbers(_installed(package)) >= _numbers(BOUNDS[package][1]):
        raise refusal(package, "it is too new")
    for name in names:
        try:
            resolve_name(name)
        except (AttributeError, ImportError) as error:
            raise refusal(package, f"`{name}` is missing") from error


def member(package: str, owner: Any, name: str) -> Any:
    """Return a private attribute that only instances have."""
    if not hasattr(owner, name):
        raise refusal(package, f"`{type(owner).__name__}.{name}` is missing")
    return getattr(owner, name)

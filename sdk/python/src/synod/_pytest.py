"""The plugin for pytest: the fixture `synod_node`, and the mark `synod`. See `synod.testing`."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator

import pytest

from .testing import UNDER_CHAOS, Node, under_chaos


def pytest_configure(config: pytest.Config) -> None:
    """Declare the mark."""
    config.addinivalue_line("markers", "synod(chaos=True, seconds=10, seed=None): run it under `synod chaos`")


@pytest.fixture
def synod_node() -> Iterator[Node]:
    """Give a private node, which clients and workers without an address use."""
    with Node() as node:
        yield node


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    """Let `synod chaos` run a marked test, in another process."""
    mark = pyfuncitem.get_closest_marker("synod")
    options = dict(mark.kwargs) if mark else {}
    chaos = options.pop("chaos", False)
    if (mark and mark.args) or chaos not in (False, True, "gentle", "rough", "brutal"):
        raise TypeError('the mark `synod` takes chaos=True, or chaos="gentle", "rough" or "brutal"')
    if not chaos or UNDER_CHAOS in os.environ:
        return None
    plugin = [] if pyfuncitem.config.pluginmanager.has_plugin("synod") else ["-p", __name__]
    test = f"{pyfuncitem.path}::{pyfuncitem.nodeid.partition('::')[2]}"
    command = [sys.executable, "-m", "pytest", "-q", *plugin, test]
    under_chaos(command, profile=chaos if isinstance(chaos, str) else "rough", **options)
    return True

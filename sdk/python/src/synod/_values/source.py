"""The source of the program itself, without that of its libraries."""

from __future__ import annotations

import linecache
import sysconfig
from pathlib import Path

_LIBRARIES = (sysconfig.get_path("stdlib"), str(Path(__file__).parents[1]))


def own_source(file: str) -> str:
    """Return the text of a file; nothing for that of a library."""
    is_own = file.endswith(".py") and not file.startswith(_LIBRARIES) and "-packages" not in file
    return "".join(linecache.getlines(file)) if is_own else ""

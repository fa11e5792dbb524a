"""Prints where this Python finds the projects that are installed for development, one line each."""

# ruff: noqa: E402
import sys

# A module of the worktree must not replace one of those below.
del sys.path[0]

import json
import os
import site
from importlib import metadata
from urllib.parse import unquote, urlparse

own = (sys.prefix, sys.base_prefix, site.getusersitepackages())
for path in sys.path:
    if not any(path.startswith(prefix + os.sep) or path == prefix for prefix in own):
        print("path", path)
for name, finder in list(sys.modules.items()):
    for package, path in getattr(finder, "MAPPING", {}).items() if name.startswith("__editable__") else ():
        suffix = os.sep + package.replace(".", os.sep)
        if path.endswith(suffix):
            print("path", path[: -len(suffix)])
for distribution in metadata.distributions():
    origin = json.loads(distribution.read_text("direct_url.json") or "{}")
    if origin.get("dir_info", {}).get("editable"):
        print("project", unquote(urlparse(origin["url"]).path))

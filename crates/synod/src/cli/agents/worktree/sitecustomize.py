"""Written by Synod: hides other checkouts, in which Python would find a module that this worktree has deleted."""

import os
import sys

here = os.path.dirname(__file__)
with open(os.path.join(here, "hidden"), encoding="utf-8") as file:
    hidden = file.read().splitlines()

sys.path[:] = [path for path in sys.path if path not in (here, *hidden)]
for name, finder in list(sys.modules.items()):
    mapping = getattr(finder, "MAPPING", {}) if name.startswith("__editable__") else {}
    for package, path in list(mapping.items()):
        if any(path == os.path.join(root, *package.split(".")) for root in hidden):
            del mapping[package]

# The environment may have a module of this name, too.
own = sys.modules.pop(__name__)
try:
    __import__(__name__)
except ImportError:
    sys.modules[__name__] = own

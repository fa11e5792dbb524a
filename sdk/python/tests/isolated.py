"""Runs pytest in a namespace with loopback, an empty home and no variables. The tests of frameworks run there."""

import os
import shutil
import sys
from pathlib import Path

SDK = Path(__file__).resolve().parents[1]

if __name__ == "__main__":
    sys.path.insert(0, str(SDK.parents[1] / "crates/synod/tests/clients"))
    import offline

    synod = Path(os.environ["SYNOD"]).resolve()
    variables = ["HOME=/home", f"PYTHONPATH={SDK / 'src'}", f"SYNOD={synod}"]
    node = Path(shutil.which("node") or "/usr/bin/node").resolve().parent
    variables += [f"PATH={node}:{offline.PATH}", *["SYNOD_LONG=1"] * ("SYNOD_LONG" in os.environ)]
    pytest = ["env", "-C", str(SDK), *variables, sys.executable, "-m", "pytest", *sys.argv[1:]]
    words = offline.command(
        [str(SDK.parents[1]), str(synod.parent), str(Path(sys.prefix).parent), sys.base_prefix, str(node.parent)],
        pytest,
    )
    os.execvp(words[0], words)

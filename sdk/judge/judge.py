"""Runs generated programs in one SDK against a real node, with kills and deployments, and judges them.

    PYTHONPATH=sdk/python/src python3 sdk/judge/judge.py async --programs 10000

An even seed gives one of `programs.py`, and an odd one a story of `stories.py`, which also runs with other words.
A seed does not fix when a worker dies.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from scripts import FUNCTIONS, script
from world import World

HERE = Path(__file__).parent
SYNOD = Path(os.environ.get("SYNOD", HERE.parents[1] / "target/debug/synod"))
INTERPRETERS: dict[str, tuple[list[str | Path], list[str]]] = {
    "async": ([sys.executable, HERE / "interpreter.py", "async"], []),
    "def": ([sys.executable, HERE / "interpreter.py", "def"], ["first", "race"]),
    "typescript": (["node", HERE / "interpreter.mjs"], []),
    "rust": ([SYNOD.parent / "examples/interpreter"], ["hold", "inputs"]),
    "shell": (
        [SYNOD, "work", "work", "--concurrency=8", "--lease=1500", "--raw", "--", "sh", "-c", 'eval "$(cat)"'],
        ["races", "each", "saga"],
    ),
}
"""The command of each, and the ops that it lacks."""


def main() -> None:
    """Print the wrong programs, and then their number."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sdk", choices=INTERPRETERS)
    parser.add_argument("--programs", type=int, default=100)
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--without", nargs="*", default=[], help="ops or retries to leave out; or races, or stories")
    parser.add_argument("--keep", type=Path, help="a new folder that keeps the data, the report and the log")
    args = parser.parse_args()
    command, lacks = INTERPRETERS[args.sdk]
    os.environ.update(FUNCTIONS=FUNCTIONS, PATH=f"{SYNOD.parent}:{os.environ['PATH']}")
    with tempfile.TemporaryDirectory() as temporary:
        folder = args.keep or Path(temporary)
        serve = [SYNOD, "serve", "--http", "127.0.0.1:0", "--data", folder / "node"]
        node, world = subprocess.Popen(serve, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True), None
        try:
            next(line for line in node.stdout or () if line.startswith("ready at"))
            world = World(folder, command, script if args.sdk == "shell" else lambda story: story)
            world.run(list(range(args.first, args.first + args.programs)), frozenset([*lacks, *args.without]))
            wrong = world.verdicts()
        finally:
            for process in (world.worker, node) if world else (node,):
                process.kill()
                process.wait()
    for task, found in list(wrong.items())[:20]:
        print(f"task {task}, seed {world.seeds.get(task, 'of its parent')}: {found[0].splitlines()[0]}")
    more = f"{len(world.killed)} runs were killed, and {world.compared} stories compared with their renamed twins"
    print(f"{len(wrong)} wrong of {args.programs} programs; {more}")
    sys.exit(bool(wrong))


if __name__ == "__main__":
    main()

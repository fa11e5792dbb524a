"""Runs the examples twice on one node, and compares their output with the comment at their end. Also under faults."""

import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from conftest import SYNOD

EXAMPLES = sorted((Path(__file__).parents[1] / "examples").glob("*.py"))
REHEARSED = [
    path
    for path in EXAMPLES + sorted((Path(__file__).parents[2] / "typescript/examples").glob("*.mjs"))
    if os.environ.get("SYNOD_LONG") or path.stem in ("locks", "tasks")
    if path.stem != "customers"  # A rehearsal covers one space.
]


@pytest.mark.parametrize("path", EXAMPLES, ids=lambda path: path.stem)
def test_an_example_prints_what_it_says(node: Any, path: Path) -> None:
    expected = path.read_text().split("# Prints:\n")[1].replace("# ", "")
    env = {**os.environ, "SYNOD_SPACE": f"python-{path.stem}"}
    for _ in range(2):
        done = subprocess.run([sys.executable, path], capture_output=True, text=True, env=env, timeout=60)
        assert (done.stdout, done.returncode) == (expected, 0), done.stderr


@pytest.mark.sample(1)
@pytest.mark.parametrize("path", REHEARSED, ids=lambda path: path.name)
def test_an_example_survives_faults(path: Path) -> None:
    faults = "--node --profile brutal --seed 2 --for 5s --to-end --settle 40s --shrink 0"
    command = [SYNOD, "chaos", *faults.split(), "--", sys.executable if path.suffix == ".py" else "node", path]
    done = subprocess.run(command, capture_output=True, text=True, timeout=180)
    assert done.returncode == 0, done.stdout + done.stderr

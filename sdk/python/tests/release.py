"""Release 0.2 beside this tree: its programs on these SDKs, and its SDKs against this node.

It needs the history of the repository, so only `cargo xtask test sdk --long` runs it.
"""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from conftest import Node

RELEASE = "1c51fa65"
ROOT = Path(__file__).parents[3]


def git(*words: str) -> bytes:
    return subprocess.run(["git", *words], cwd=ROOT, check=True, capture_output=True).stdout


FILES = git("ls-tree", "--name-only", RELEASE, "sdk/python/examples/", "sdk/typescript/examples/").decode().split()
PROGRAMS = [Path(name) for name in FILES if name.endswith((".py", ".mjs"))]


@pytest.fixture(scope="module")
def release(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The SDKs of the release, built."""
    folder = tmp_path_factory.mktemp("release")
    subprocess.run(["tar", "-xC", folder], input=git("archive", RELEASE, "sdk"), check=True)
    (folder / "sdk/typescript/node_modules").symlink_to(ROOT / "sdk/typescript/node_modules")
    subprocess.run(["npm", "run", "--silent", "build"], cwd=folder / "sdk/typescript", check=True)
    return folder


@pytest.mark.parametrize("sdk", ["new", "old"])
@pytest.mark.parametrize("program", PROGRAMS, ids=lambda path: path.name)
def test_a_program_prints_what_it_did(node: Node, release: Path, tmp_path: Path, program: Path, sdk: str) -> None:
    tree = ROOT if sdk == "new" else release
    (tmp_path / "node_modules").mkdir()
    (tmp_path / "node_modules/synod").symlink_to(tree / "sdk/typescript")
    copy = Path(shutil.copy(release / program, tmp_path))
    expected = re.sub(r"(?m)^(#|//) ", "", copy.read_text().split(" Prints:\n")[1])
    space = f"{sdk}-{program.name.replace('.', '-')}"
    env = {**os.environ, "SYNOD_SPACE": space, "PYTHONPATH": str(tree / "sdk/python/src")}
    command = [sys.executable if program.suffix == ".py" else "node", copy]
    done = subprocess.run(command, capture_output=True, text=True, env=env, timeout=60)
    assert (done.stdout, done.returncode) == (expected, 0), done.stderr

"""The examples of each release run unedited on these SDKs; with `SYNOD_LONG`, also on their own SDKs.

They come from the history of the repository. `xtask` does the same with those in Rust.
"""

import functools
import os
import re
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest
from conftest import Node

ROOT = Path(__file__).parents[3]
RELEASES = (ROOT / "xtask/releases.txt").read_text().split()[1::2]


def git(*words: str) -> bytes:
    return subprocess.run(["git", *words], cwd=ROOT, check=True, stdout=subprocess.PIPE).stdout


def programs(*folders: str, distinct: bool = True) -> list[tuple[str, str]]:
    """Release and path of each program; with `distinct`, only the last of those with the same text."""
    found = {}
    for release in RELEASES:
        for _, _, digest, path in map(str.split, git("ls-tree", release, *folders).decode().splitlines()):
            if path.endswith((".py", ".mjs")):
                found[digest if distinct else release + path] = (release, path)
    return list(found.values())


FOLDERS = ("sdk/python/examples/", "sdk/typescript/examples/")
CASES = [(*program, "new") for program in programs(*FOLDERS)]
if os.environ.get("SYNOD_LONG"):
    CASES += [(*program, "old") for program in programs(*FOLDERS, distinct=False)]


@pytest.fixture(scope="module")
def built(tmp_path_factory: pytest.TempPathFactory) -> Callable[[str], Path]:
    """Builds the SDKs of a release."""

    @functools.cache
    def build(release: str) -> Path:
        folder = tmp_path_factory.mktemp("release")
        subprocess.run(["tar", "-xC", folder], input=git("archive", release, "sdk"), check=True)
        (folder / "sdk/typescript/node_modules").symlink_to(ROOT / "sdk/typescript/node_modules")
        subprocess.run(["npm", "run", "--silent", "build"], cwd=folder / "sdk/typescript", check=True)
        return folder

    return build


def output(release: str, path: str, folder: Path, **env: str) -> str:
    copy = folder / Path(path).name
    copy.write_bytes(git("show", f"{release}:{path}"))
    command = [sys.executable if path.endswith(".py") else "node", str(copy)]
    return subprocess.check_output(command, text=True, env={**os.environ, **env}, timeout=60)


@pytest.mark.parametrize(("release", "path", "sdk"), CASES)
def test_a_program_prints_what_it_did(
    node: Node, built: Callable[[str], Path], tmp_path: Path, release: str, path: str, sdk: str
) -> None:
    tree = ROOT if sdk == "new" else built(release)
    (tmp_path / "node_modules").mkdir()
    (tmp_path / "node_modules/synod").symlink_to(tree / "sdk/typescript")
    expected = re.sub(r"(?m)^(#|//) ", "", git("show", f"{release}:{path}").decode().split(" Prints:\n")[1])
    space = f"{sdk}-{release}-{Path(path).name.replace('.', '-')}"
    assert output(release, path, tmp_path, SYNOD_SPACE=space, PYTHONPATH=str(tree / "sdk/python/src")) == expected


@pytest.mark.parametrize(("release", "path"), programs("examples/any-language/"))
def test_a_client_without_an_sdk_prints_what_it_did(tmp_path: Path, release: str, path: str) -> None:
    node = Node(tmp_path / "node")
    try:
        url, token = f"http://127.0.0.1:{node.port.getsockname()[1]}", (node.data / "token").read_text().strip()
        printed = output(release, path, tmp_path, SYNOD_URL=url, SYNOD_TOKEN=token)
    finally:
        node.kill()
    assert printed == "pushed: ready\nfinished: done\nevent: synod.queue.finished\n"

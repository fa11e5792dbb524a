"""The examples of release 0.4 run unedited on these SDKs; with `SYNOD_LONG`, also on their own SDKs.

They come from the history of the repository.
"""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
from conftest import Node

ROOT = Path(__file__).parents[3]
RELEASE = "fe435f58"


def git(*words: str) -> bytes:
    return subprocess.run(["git", *words], cwd=ROOT, check=True, stdout=subprocess.PIPE).stdout


def programs(*folders: str) -> list[str]:
    paths = git("ls-tree", "--name-only", RELEASE, *folders).decode().splitlines()
    return [path for path in paths if path.endswith((".py", ".mjs"))]


@pytest.fixture(scope="module")
def released(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Builds the SDKs of the release."""
    folder = tmp_path_factory.mktemp("release")
    subprocess.run(["tar", "-xC", folder], input=git("archive", RELEASE, "sdk"), check=True)
    (folder / "sdk/typescript/node_modules").symlink_to(ROOT / "sdk/typescript/node_modules")
    subprocess.run(["npm", "run", "--silent", "build"], cwd=folder / "sdk/typescript", check=True)
    return folder


def output(path: str, folder: Path, **env: str) -> str:
    copy = folder / Path(path).name
    copy.write_bytes(git("show", f"{RELEASE}:{path}"))
    command = [sys.executable if path.endswith(".py") else "node", str(copy)]
    return subprocess.check_output(command, text=True, env={**os.environ, **env}, timeout=60)


@pytest.mark.parametrize("sdk", ["new", "old"] if os.environ.get("SYNOD_LONG") else ["new"])
@pytest.mark.parametrize("path", programs("sdk/python/examples/", "sdk/typescript/examples/"))
def test_a_program_prints_what_it_did(
    node: Node, request: pytest.FixtureRequest, tmp_path: Path, path: str, sdk: str
) -> None:
    tree = ROOT if sdk == "new" else request.getfixturevalue("released")
    (tmp_path / "node_modules").mkdir()
    (tmp_path / "node_modules/synod").symlink_to(tree / "sdk/typescript")
    expected = re.sub(r"(?m)^(#|//) ", "", git("show", f"{RELEASE}:{path}").decode().split(" Prints:\n")[1])
    space = f"{sdk}-{RELEASE}-{Path(path).name.replace('.', '-')}"
    assert output(path, tmp_path, SYNOD_SPACE=space, PYTHONPATH=str(tree / "sdk/python/src")) == expected


@pytest.mark.parametrize("path", programs("examples/any-language/"))
def test_a_client_without_an_sdk_prints_what_it_did(tmp_path: Path, path: str) -> None:
    node = Node(tmp_path / "node")
    try:
        url, token = f"http://127.0.0.1:{node.port.getsockname()[1]}", (node.data / "token").read_text().strip()
        printed = output(path, tmp_path, SYNOD_URL=url, SYNOD_TOKEN=token)
    finally:
        node.kill()
    assert printed == "pushed: ready\nfinished: done\nevent: synod.queue.finished\n"

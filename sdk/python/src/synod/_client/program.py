"""Finds the program `synod`, and starts a node with it."""

from __future__ import annotations

import os
import shutil
import socket
import subprocess
import sysconfig
import time
from pathlib import Path

from .._errors import Fault, SetupError
from .._transport.find import data_dir
from .._transport.http import log
from .blocking import Client

START_MAX = 30.0
"""How long a node may take to start, in seconds."""


def program() -> str:
    """Return the path of the program: `$SYNOD`, else that of this package, else the one on `$PATH`."""
    found = (
        os.environ.get("SYNOD") or shutil.which("synod", path=sysconfig.get_path("scripts")) or shutil.which("synod")
    )
    if not found:
        raise SetupError("cannot find the program `synod`; install the package synod-node, or set SYNOD to its path")
    return found


def _answers(data: Path) -> bool:
    try:
        Client(data=data, patience=0, timeout=1)._node.send("GET", "/readyz", None, {}, patience=0)
    except Fault:
        return False
    return True


def serve(data: Path, *options: str) -> subprocess.Popen[bytes]:
    """Start a node in a directory, and wait until one answers there. Its output goes to `serve.log`."""
    data.mkdir(0o700, parents=True, exist_ok=True)
    with (data / "serve.log").open("ab") as output:
        command = [program(), "serve", "--data", str(data), *options]
        node = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    end = time.monotonic() + START_MAX
    while not _answers(data):
        if node.poll() is not None:  # Another process may have started one at the same time.
            end = min(end, time.monotonic() + 2)
        if time.monotonic() > end:
            node.kill()
            last = (data / "serve.log").read_text(errors="replace").strip().rpartition("\n")[2]
            raise SetupError(f"the node in {data} did not start: {last}")
        time.sleep(0.002)
    return node


def ensure_node() -> None:
    """Start the node of this machine, unless it runs or `$SYNOD_URL` names another one. It outlives this process."""
    if os.environ.get("SYNOD_URL") or _answers(data := data_dir()):
        return
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", 7171))
            port = 7171
        except OSError:
            port = 0
    serve(data, "--detached", "--http", f"127.0.0.1:{port}").returncode = 0  # Nothing waits for it.
    log.warning("started a node with its data in %s; stop it with: synod stop", data)

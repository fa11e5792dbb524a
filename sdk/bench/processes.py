"""Starts servers and programs, and reads what they use. Only processes that were started here are ever ended."""

import json
import select
import subprocess
import time
import urllib.request
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, TypeVar

import psutil

LOG = Path("processes.log")
Answer = dict[str, Any]
P = TypeVar("P", bound="Process")


def until(attempt: Callable[[], object]) -> None:
    """Repeat a call until it raises no `OSError`."""
    end = time.monotonic() + 90
    while time.monotonic() < end:
        with suppress(OSError):
            attempt()
            return
        time.sleep(0.005)
    raise TimeoutError(f"not ready; see {LOG.absolute()}")


def http(url: str, body: object = None) -> None:
    """Send a request that has to succeed."""
    data = None if body is None else json.dumps(body).encode()
    urllib.request.urlopen(urllib.request.Request(url, data, {"content-type": "application/json"}), timeout=30).close()


class Process:
    """A process and its children, for a `with` block."""

    def __init__(self, command: Sequence[str | Path], *, talks: bool = False) -> None:
        with LOG.open("ab") as log:
            stdin, stdout = (subprocess.PIPE, subprocess.PIPE) if talks else (subprocess.DEVNULL, log.fileno())
            self.child = subprocess.Popen(command, bufsize=0, stdin=stdin, stdout=stdout, stderr=log)

    def __enter__(self: P) -> P:
        return self

    def __exit__(self, *_: object) -> None:
        with suppress(psutil.Error):
            root = psutil.Process(self.child.pid)
            for process in [root, *root.children(recursive=True)]:
                with suppress(psutil.Error):
                    process.kill()
        self.child.wait()


class Program(Process):
    """A client or worker of `systems/`. Those in JavaScript are copied next to their packages."""

    def __init__(self, file: str, *arguments: str) -> None:
        own = str(Path(__file__).parent / "systems" / file)
        start = ["node", f"node/{file}"] if file.endswith(".mjs") else ["python", own]
        super().__init__([*start, *arguments], talks=True)
        self.threads = 0
        """The highest number of threads that was seen."""

    def ask(self, **order: object) -> Answer:
        """Send an order, and return its answer."""
        assert self.child.stdin
        self.child.stdin.write(json.dumps(order).encode() + b"\n")
        return self.answer()

    def answer(self) -> Answer:
        """Wait for the next answer: a line that begins with `@`."""
        assert self.child.stdout
        process, text, end = psutil.Process(self.child.pid), b"\n", time.monotonic() + 150
        while b"\n@" not in text or not text.endswith(b"\n"):
            if select.select([self.child.stdout], [], [], 0.1)[0]:
                text += self.child.stdout.read(1 << 20)
            if self.child.poll() is not None or time.monotonic() > end:
                raise RuntimeError(f"no answer from {self.child.args!r}; see {LOG.absolute()}")
            self.threads = max(self.threads, process.num_threads())
        answer: Answer = json.loads(text.rpartition(b"\n@")[2].partition(b"\n")[0])
        return answer

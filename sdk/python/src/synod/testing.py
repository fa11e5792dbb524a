"""A private node for each test, also under faults. pytest finds the fixture `synod_node` by itself.

    def test_review(synod_node):
        with synod_node.running(review):
            assert review.call_sync("src/main.rs") == "looks good"

`@pytest.mark.synod(chaos=True)` runs such a test under `synod chaos`.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from ._client.asynchronous import AsyncClient
from ._client.blocking import Client
from ._client.program import program, serve
from ._worker.work import Worker

VARIABLES = ("SYNOD_URL", "SYNOD_TOKEN", "SYNOD_CA", "SYNOD_DATA", "SYNOD_SPACE", "SYNOD_AGENT")
UNDER_CHAOS = "SYNOD_UNDER_CHAOS"
"""Set in a test that `synod chaos` runs, whose node is in the environment."""


class Node:
    """A node with a temporary directory, for a `with` block. In the block, the environment names it."""

    def __enter__(self) -> Node:
        self._before = {name: os.environ.get(name) for name in VARIABLES}
        self._process: subprocess.Popen[bytes] | None = None
        self.data = Path(tempfile.mkdtemp(prefix="synod-"))
        """Its data directory; unused under `synod chaos`."""
        try:
            if UNDER_CHAOS not in os.environ:
                for name in VARIABLES:
                    os.environ.pop(name, None)
                os.environ["SYNOD_DATA"] = str(self.data)
                self._process = serve(self.data, "--http", "127.0.0.1:0")
            self.client = Client()
            """A client of the node."""
            self.async_client = AsyncClient._over(self.client)
            """The same for asyncio."""
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()
        shutil.rmtree(self.data, ignore_errors=True)
        for name, value in self._before.items():
            os.environ.pop(name, None)
            os.environ.update({} if value is None else {name: value})

    @contextmanager
    def running(self, *workers: Worker) -> Iterator[None]:
        """Run workers for the time of a block, which begins when they have joined. Other tests can run them again."""
        errors: list[BaseException] = []

        def work(worker: Worker) -> None:
            try:
                worker._work()
            except BaseException as error:
                errors.append(error)
            finally:
                worker._ready.set()

        graces = [worker.grace for worker in workers]
        threads = [threading.Thread(target=work, args=(worker,), daemon=True) for worker in workers]
        for worker, thread in zip(workers, threads, strict=True):
            worker._reset()
            thread.start()
        try:
            for worker in workers:
                worker._ready.wait()
            if not errors:
                yield
        finally:
            for worker in workers:
                worker.stop()
            for worker, thread, grace in zip(workers, threads, graces, strict=True):
                thread.join()
                worker.grace = grace
        if errors:
            raise errors[0]


def under_chaos(
    command: list[str], *, profile: str = "rough", seconds: float = 10, seed: int | None = None, shrink: float = 30
) -> None:
    """Run a test again and again under `synod chaos --test`. Raise `AssertionError` with the report if it fails.

    Faults happen for `seconds`. After a failure, it looks for the fewest faults that cause it for `shrink` seconds.
    """
    words = [program(), "chaos", "--test", "--profile", profile, "--for", f"{int(seconds * 1000)}ms"]
    words += ["--shrink", f"{int(shrink * 1000)}ms"]
    words += [] if seed is None else ["--seed", str(seed)]
    env = {name: value for name, value in os.environ.items() if name not in VARIABLES}
    done = subprocess.run([*words, "--", *command], env={**env, UNDER_CHAOS: "1"}, capture_output=True, text=True)
    if done.returncode:
        raise AssertionError(f"synod chaos found a mistake:\n{done.stdout}{done.stderr}")

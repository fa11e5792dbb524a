"""The node ends the leases of a worker early only when it can know that its process has died."""

import os
import signal
import socket
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any
from urllib.parse import urlsplit

from conftest import Node
from workers import stops

from synod import Client

WORKER = """
import os, sys, synod
@synod.worker("work", name="twin")
def work(task):
    task.step("first", int)
    if task.body == "fork" and not os.fork():
        sys.stdin.read()
        os._exit(0)
    print(flush=True)
    sys.stdin.readline()
synod.run()
"""


@contextmanager
def holding(client: Client, body: str, **env: str) -> Iterator[tuple[Any, int]]:
    """Give a process that holds a task until it reads a line."""
    task, env = client.queue.push("work", body).task, {**os.environ, "SYNOD_SPACE": client.space_name, **env}
    with subprocess.Popen(
        [sys.executable, "-c", WORKER], stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=env
    ) as worker:
        try:
            assert worker.stdout.readline()
            yield worker, task
        finally:
            worker.kill()


class Proxy:
    def __init__(self, port: int) -> None:
        self.server, self.sockets, self.is_up = socket.create_server(("127.0.0.1", 0)), [], True
        threading.Thread(target=self._serve, args=(port,), daemon=True).start()

    def _serve(self, port: int) -> None:
        for _ in range(10_000):
            pair = self.server.accept()[0], socket.create_connection(("127.0.0.1", port))
            self.sockets += pair
            for ends in pair, pair[::-1]:
                threading.Thread(target=self._pass, args=ends, daemon=True).start()

    def _pass(self, source: socket.socket, sink: socket.socket) -> None:
        with suppress(OSError):
            while (data := source.recv(65_536)) and self.is_up:
                self.see(data)
                sink.sendall(data)
        with suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)

    def see(self, data: bytes) -> None:
        """Called before data is passed on."""

    def cut(self) -> None:
        self.is_up = False
        for own in self.sockets:
            with suppress(OSError):
                own.shutdown(socket.SHUT_RDWR)


def test_only_the_killed_one_of_three_workers_with_one_name_loses_its_task(node: Node, client: Client) -> None:
    proxy = Proxy(urlsplit(client._node.url).port)
    far = {"SYNOD_URL": f"http://127.0.0.1:{proxy.server.getsockname()[1]}", "SYNOD_TOKEN": client._node._target.token}
    with holding(client, "fork") as killed, holding(client, "") as frozen, holding(client, "", **far) as cut_off:
        assert proxy.sockets
        proxy.cut()
        frozen[0].send_signal(signal.SIGSTOP)
        killed[0].kill()
        expired = next(client.events(after="0", event="queue.expired")).data
        assert (expired["task"], expired["why"]) == (killed[1], "gone")
        client.queue.cancel([killed[1]])
        proxy.is_up = True
        frozen[0].send_signal(signal.SIGCONT)
        for worker, task in frozen, cut_off:
            worker.stdin.close()
            assert next(stops(client, task)).attempts == 1

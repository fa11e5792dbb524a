"""An empty home with a scripted model, and the means to play that model in one conversation."""

import json
import queue
import re
import subprocess
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from clients import Client
from model import Call, Model, Request

DOCS = Path(__file__).resolve().parents[4] / "docs"
PATIENCE_S = 120
CELL = {"id": "a", "cell_type": "markdown", "metadata": {}, "source": ["old"]}


def handle(reply: str) -> str:
    """The first handle of a task or lock in a reply."""
    found = re.search(r"(?<!\w)\d+@\d+", reply)
    assert found, f"no handle in: {reply[:300]}"
    return found[0]


def processes() -> dict[int, str]:
    """The command lines by process id. The namespace has only the processes of this check."""
    found = {}
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        with suppress(OSError):
            found[int(file.parent.name)] = file.read_text(errors="replace").replace("\0", " ")
    return found


class World:
    """Where one check runs. `talk.txt` in its logs has every command, call and reply."""

    request: Request

    def __init__(self, client: Client, path: str, logs: Path) -> None:
        self.client, self.logs, self.model = client, logs, Model(logs)
        # Not in /tmp, which the sandboxes of clients leave writable.
        self.home = Path("/home", "user")
        self.repo = self.home / "shop"
        self.repo.mkdir(parents=True)
        self.env = {
            "HOME": str(self.home),
            "PATH": path,
            "SHELL": "/bin/bash",
            "TERM": "xterm-256color",
            "LANG": "C.UTF-8",
        }
        # Codex uses a login shell.
        self.write("~/.profile", f"export PATH={path}\n")
        self.talk = (logs / "talk.txt").open("w", buffering=1)
        client.offline(self)

    def shop(self, *, trust: bool = False) -> None:
        """Makes a repository that is set up for the client, and starts a node."""
        self.sh("git init -qb main && git config user.name shop && git config user.email shop@localhost")
        self.sh("git config synod.test 'sh test.sh'")
        self.write("test.sh", "echo all tests pass\n")
        self.write("mine.txt", "old\n")
        self.write("theirs/a.txt", "old\n")
        self.write("theirs/a.ipynb", {"cells": [CELL], "metadata": {}, "nbformat": 4, "nbformat_minor": 5})
        self.start("synod serve", "node")
        self.logged("node", "ready at")
        self.sh(f"synod setup {self.client.name} --write")
        if trust:
            self.client.trust(self)
        self.sh("git add . && git commit -qm Begin")

    def write(self, name: str, content: str | Mapping[str, object], mode: str = "w") -> None:
        """Writes a file of the repository, or after `~/` of the home."""
        path = self.home / name[2:] if name.startswith("~/") else self.repo / name
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open(mode) as file:
            file.write(content if isinstance(content, str) else json.dumps(content))

    def sh(self, line: str) -> str:
        """The output of a command that has to succeed."""
        done = subprocess.run(
            line, shell=True, cwd=self.repo, env=self.env, text=True, timeout=PATIENCE_S, input="", capture_output=True
        )
        print(f"$ {line}\n{done.stdout}{done.stderr}", file=self.talk)
        assert done.returncode == 0, f"`{line}` fails: {done.stdout}{done.stderr}"
        return done.stdout

    def synod(self, line: str) -> Any:
        """The JSON that a command of Synod prints."""
        return json.loads(self.sh(f"synod {line} --json"))

    def start(self, line: str, name: str) -> subprocess.Popen[bytes]:
        """Starts a command with its output in the log of this name."""
        print(f"$ {line} &", file=self.talk)
        with (self.logs / f"{name}.log").open("a") as log:
            words, closed = ["bash", "-c", f"exec {line}"], subprocess.DEVNULL
            return subprocess.Popen(
                words, cwd=self.repo, env=self.env, start_new_session=True, stdin=closed, stdout=log, stderr=log
            )

    def until(self, test: Callable[[], object], what: str, seconds: float = PATIENCE_S) -> None:
        """Waits until something is true."""
        end = time.monotonic() + seconds
        while not test():
            assert time.monotonic() < end, f"not within {seconds} s: {what}"
            time.sleep(0.3)

    def log(self, name: str) -> str:
        """What a started command has printed so far."""
        return (self.logs / f"{name}.log").read_text()

    def logged(self, name: str, pattern: str) -> None:
        """Waits until it has printed this."""
        self.until(lambda: re.search(pattern, self.log(name)), f"{name} prints `{pattern}`")

    def screen(self, window: str) -> str:
        """What a window of tmux shows."""
        return self.sh(f"tmux capture-pane -p -t {window}")

    def see(self, window: str, pattern: str) -> None:
        """Waits until it shows this."""
        self.until(lambda: re.search(pattern, self.screen(window)), f"the window shows `{pattern}`")

    def press(self, window: str, keys: str, until: str) -> None:
        """Presses keys until the window shows this: clients drop keys that come just after a change of the screen."""
        for _ in range(20):
            self.sh(f"tmux send-keys -t {window} {keys}")
            with suppress(AssertionError):
                return self.until(lambda: re.search(until, self.screen(window)), until, 5)
        raise AssertionError(f"the window does not show `{until}` after {keys}")

    def hears(self, seconds: float) -> bool:
        """Whether a request comes in this time; it becomes the one to answer."""
        try:
            self.request = self.model.requests.get(timeout=seconds)
        except queue.Empty:
            return False
        print(f"< {self.request.news[-2500:]}", file=self.talk)
        return True

    def hear(self) -> str:
        """Waits for the next request, and returns what is new in it."""
        assert self.hears(PATIENCE_S), "the client sends no request"
        return self.request.news

    def answer(self, answer: Call | str) -> None:
        """Answers the last request; a text ends the model's turn."""
        print(f"> {json.dumps(answer)}", file=self.talk)
        self.request.answers.put(answer)

    def call(self, *calls: Call) -> str:
        """Calls tools one after the other, and returns what the model reads after the last."""
        for call in calls:
            self.answer(call)
            self.hear()
        return self.request.news

    def mcp(self, tool: str, **args: object) -> str:
        """Calls a tool of Synod."""
        return self.call(self.client.mcp(tool, args))

    def shell(self, line: str) -> str:
        """Calls the client's shell."""
        return self.call(self.client.shell(line))

    def edit(self, path: Path) -> str:
        """Changes a file from `old` to `new`."""
        return self.call(*self.client.read(path), self.client.edits(path)[0])

    def join(self, name: str = "wren") -> str:
        """Joins."""
        reply = self.mcp("join", name=name)
        assert re.search(rf"{name}@\d+|are `?{name}", reply), f"join fails: {reply[:300]}"
        return reply

    def seat(self, name: str = "wren") -> Any:
        """The session file of an agent that has joined."""
        files = [*self.home.glob("**/seats/*.json"), *Path("/tmp").glob("synod-turn-*/seats/*.json")]
        return next(seat for seat in (json.loads(file.read_text()) for file in files) if seat["agent"] == name)

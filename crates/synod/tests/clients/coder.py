"""A model for whole fleets: in each turn it takes a task, and does what the replies of Synod say.

A task names a page and, optionally, lists and the page that it builds on: `cart`, or `cart in a,b after login`.
The coder writes the page, and adds its name to each list, by default to `index`.
"""

import re
import traceback
from collections.abc import Callable, Generator
from pathlib import Path

from clients import Client
from model import Answer, Request
from world import World

Steps = Generator[Answer, str, str]


class Coders:
    """All conversations of a fleet."""

    def __init__(self, w: World, client_of: Callable[[str], Client]) -> None:
        self.w, self.client_of = w, client_of
        self.turns: dict[str, Steps] = {}
        self.mistakes: list[str] = []
        self.conflicts = 0
        self.locks_lists: Callable[[str], bool] = lambda _: True
        """Whether the coder of a page locks its lists before it edits them."""
        self.forbidden: str | None = None
        """A page that another agent has locked, and that each coder tries to write."""
        self.before: Callable[[str, Answer], None] = lambda *_: None
        """Gets the agent's name and each answer before the client does."""
        w.model.script = self._answer

    def _answer(self, request: Request) -> Answer:
        name = re.findall(r"You are the agent `(.*?)`", request.whole)[0]
        try:
            if request.is_first:
                self.turns[name] = _Turn(self, name).run(request.news)
            answer = next(self.turns[name]) if request.is_first else self.turns[name].send(request.news)
        except StopIteration:
            answer = "Finished."
        except Exception:
            self.mistakes.append(f"{name}: {traceback.format_exc()}")
            answer = "I give up."
        print(f"{name} < {request.news[-1500:]}\n{name} > {answer}", file=self.w.talk)
        self.before(name, answer)
        return answer


class _Turn:
    def __init__(self, coders: Coders, name: str) -> None:
        self.coders, self.name, self.client = coders, name, coders.client_of(name)
        self.tree = Path(f"{coders.w.repo}.worktrees/{name}")

    def run(self, prompt: str) -> Steps:
        yield self.client.mcp("join", {"name": self.name})
        begin_again = self.client.shell(f"git checkout -f -B agents/{self.name} main && git clean -fd pages")
        if "unfinished work" in prompt:
            yield begin_again
        reply = yield self.client.mcp("next_work", {})
        while task := re.search(r"task (\d+@\d+) of", reply):
            if "has the earlier work" in reply:
                yield begin_again
            yield from self.mend(reply) if "did not land" in reply else self.add(reply)
            commit = self.client.shell("git add pages && git commit -qm 'Add a page'")
            # Another agent may have locked a list since this one has changed it.
            while locked := re.search(r"(`pages/.*`) \w+ locked by .* must not be committed", (yield commit)):
                yield from self.lock(re.findall(r"`(pages/\w+)`", locked[1]))
            done = self.client.mcp("done", {"task": task[1], "land": True})
            while locked := re.search(r"changes `(.*?)`, which", reply := (yield done)):
                yield from self.lock([locked[1]])
            assert f"task {task[1]} is done" in reply, reply
        return reply

    def add(self, reply: str) -> Steps:
        body = re.search(r"rules come first:\W+(\w+)(?: in ([\w,]+))?(?: after (\w+))?", reply)
        assert body, reply
        page, lists = body[1], [f"pages/{name}" for name in (body[2] or "index").split(",")]
        assert not body[3] or (self.tree / "pages" / body[3]).exists(), f"{page} begins without {body[3]}"
        if self.coders.forbidden:
            refusal = yield from self.write(self.coders.forbidden, ["mine"])
            assert "heron" in refusal, refusal
        yield from self.lock_and_update([f"pages/{page}", *lists * self.coders.locks_lists(page)])
        # It may have landed just before its agent was killed.
        if not (self.tree / "pages" / page).exists():
            yield from self.write(f"pages/{page}", [page])
            for name in lists:
                yield from self.write_when_free(name, [*self.lines(name), page])
        return reply

    def lock_and_update(self, paths: list[str]) -> Steps:
        granted = yield from self.lock(paths)
        if advice := re.search(r"your copies are old.*?run `(.*?)`", granted):
            yield self.client.shell(advice[1])
        return granted

    def lines(self, name: str) -> list[str]:
        return (self.tree / name).read_text().splitlines()

    def mend(self, reply: str) -> Steps:
        advice = re.search(r"conflicts with `main` in (.*?)\. Lock.*? run `(.*?)` and `(.*?)`", reply)
        assert advice, reply
        self.coders.conflicts += 1
        yield from self.lock(advice[1].split(", "))
        yield self.client.shell(advice[2])
        merged = yield self.client.shell(advice[3])
        for name in sorted(set(re.findall(r"Merge conflict in ([\w/]+)", merged))):
            kept = dict.fromkeys(line for line in self.lines(name) if line[0] not in "<=>")
            # The target may have moved since the advice, so the conflict can be in a file that it does not name.
            yield from self.write_when_free(name, list(kept))
        return reply

    def lock(self, paths: list[str]) -> Steps:
        reply = yield self.client.mcp("lock", {"paths": paths, "wait_s": 50})
        for _ in range(20):
            if re.search(r'unlock \{"lock":"\d+@', reply):
                return reply
            again = "deadlock" in reply
            reply = yield self.client.mcp(*(("lock", {"paths": paths}) if again else ("wait", {"for": ["lock"]})))
        raise AssertionError(f"no lock on {paths}: {reply}")

    def write_when_free(self, name: str, lines: list[str]) -> Steps:
        while "is locked by another agent" in (reply := (yield from self.write(name, lines))):
            yield from self.lock([name])
        return reply

    def write(self, name: str, lines: list[str]) -> Steps:
        if read := self.client.read(self.tree / name):
            yield read[0]
        return (yield self.client.write(self.tree / name, "".join(f"{line}\n" for line in lines)))

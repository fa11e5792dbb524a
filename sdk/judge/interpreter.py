"""Runs the ops of `programs.py` and `stories.py` as `async def` or as `def`, and reports what it sees.

With `BROKEN=failures` or `BROKEN=order`, the SDK lacks that record, which the judge has to notice.
"""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import json
import logging
import os
import random
import sys
import time
from collections.abc import AsyncIterator, Callable, Coroutine
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from programs import Op

import synod
from synod._replay import calls, records
from synod._transport.io import finish

IS_ASYNC = sys.argv[1] == "async"
REPORT = os.open(os.environ["REPORT"], os.O_WRONLY | os.O_APPEND)
CLIENT = synod.Client()


class AwayError(Exception):
    """A service has failed."""


async def _done(call: Any) -> Any:
    return await call if IS_ASYNC else call


def _function(body: Callable[..., Coroutine[Any, Any, Any]]) -> Any:
    return body if IS_ASYNC else lambda *args: finish(body(*args))


@contextlib.asynccontextmanager
async def _within(block: Any) -> AsyncIterator[Any]:
    async with contextlib.AsyncExitStack() as stack:
        yield await stack.enter_async_context(block) if IS_ASYNC else stack.enter_context(block)


class _Interpreter:
    def __init__(self, task: Any) -> None:
        self._task, self._root = task, task.body.get("root", task.id)
        self._sagas: dict[str, Any] = {}

    def _say(self, what: str, site: str, value: str) -> str:
        os.write(REPORT, json.dumps([self._task.id, self._task.fence, what, site, value]).encode() + b"\n")
        return value

    async def _decide(self, site: str, choice: str) -> None:
        self._say("chose", site, choice)
        await self.run({"op": "step", "name": "a", "ms": 0, "fails": 0}, f"{site}!{choice.replace(' ', '')}")
        self._say("acted", site, choice)

    async def _step(self, op: Op, site: str) -> None:
        async def effect() -> str:
            if seconds := random.random() * op["ms"] / 1000:
                await _done((asyncio if IS_ASYNC else time).sleep(seconds))
            if random.random() < op["fails"]:
                raise AwayError(f"{site} {random.random()}")
            return self._say("did", site, f"{site} {random.random()}")

        steps = self._task.with_options(retries=op["retries"], backoff=0.002) if "retries" in op else self._task
        self._say("got", site, await _done(steps.step(op["name"], _function(effect))))

    async def _nest(self, name: str, parts: list[Op], site: str) -> None:
        async def inner(site: str) -> str:
            await self.run({"op": "seq", "parts": parts}, site)
            return f"{site} {random.random()}"

        self._say("got", site, await _done(self._task.step(name, _function(inner), site)))

    def _threads(self, parts: list[tuple[Op, str]]) -> None:
        """Threads have no order, so each branch is a step with a name of its own."""
        with ThreadPoolExecutor() as pool:
            branches = [self._nest(site, [part], site) for part, site in parts]
            for future in [pool.submit(contextvars.copy_context().run, finish, branch) for branch in branches]:
                future.result()

    async def _wait(self, op: Op, site: str) -> None:
        task, limit = self._task, {} if op["ms"] is None else {"timeout": op["ms"] / 1000}
        try:
            if op["op"] == "ask":
                self._say("got", site, await _done(task.ask(site, **limit)))
            else:
                self._say("signal", site, await _done(task.receive(op["name"], **limit)))
        except TimeoutError:
            self._say("got", site, site)

    def _effect(self, op: Op) -> Callable[[str], Any]:
        def effect(at: str) -> Any:
            key = self._task.step_key if op["reads_key"] else "none"
            with open(f"{os.environ['REPORT']}.{at}", "ab") as tries:
                how = [*op["tries"][tries.tell() :], "ok"][0]
                tries.write(b".")
            self._say("effect", at, f"{how} {key}")
            if how != "ok":
                raise (AwayError if how == "lost" else synod.FatalError)(op["error"])
            return op["result"]

        return effect

    async def _pay(self, op: Op) -> None:
        steps = self._task.with_options(retries=op["retries"], backoff=0.002, shielded=op["shielded"])
        try:
            result = await _done(steps.step(op["name"], self._effect(op), op["at"]))
        except synod.TaskCancelled:
            self._say("cancelled", op["at"], "")
            raise
        self._say("paid", op["at"], json.dumps(result))

    async def _again(self, first: tuple[Op, str], *between: tuple[Op, str]) -> None:
        for _ in range(2):
            with contextlib.suppress(AwayError):
                return await self.run(*first)
            for part in between:
                await self.run(*part)
        return await self.run(*first)

    async def _tell(self, op: Op, parts: list[tuple[Op, str]]) -> None:
        """Run an op of a story."""
        task = self._task
        match op["op"]:
            case "pay":
                await self._pay(op)
            case "cancel":
                await _done(task.step(op["name"], lambda: bool(CLIENT.queue.cancel(self._root))))
            case "body":
                for part in parts:
                    await self.run(*part)
                self._say("end", op["at"], "")
            case "catch":
                try:
                    await self.run(*parts[0])
                except Exception:
                    await self.run(*parts[1])
                    if op["raises"]:
                        raise
            case "again":
                await self._again(*parts)
            case "each":

                async def one(part: tuple[Op, str]) -> None:
                    await self.run(*part)

                await _done(task.each(op["name"], parts, _function(one), concurrency=op["concurrency"]))
            case "saga":
                async with _within(task.saga()) as self._sagas[op["at"]]:
                    for part in parts:
                        await self.run(*part)
                self._say("end", op["at"], "")
            case "undo":
                self._sagas[op["saga"]].undo(op["name"], self._effect(op), self._say("owes", op["at"], op["at"]))

    async def run(self, op: Op, site: str) -> None:
        task, listed = self._task, op.get("parts", []) * (2 if op["op"] == "loop" else 1)
        parts = [(part, f"{site}.{n}") for n, part in enumerate(listed)]
        match op["op"]:
            case "step":
                await self._step(op, site)
            case "seq" | "loop":
                for part in parts:
                    await self.run(*part)
            case "all" if IS_ASYNC:
                await asyncio.gather(*(self.run(*part) for part in parts))
            case "all":
                self._threads(parts)
            case "first":
                await self._decide(site, str((await task.first(*(self.run(*part) for part in parts)))[0]))
            case "race":
                branches = [asyncio.ensure_future(self.run(*part)) for part in parts]
                done, _ = await asyncio.wait(branches, return_when=asyncio.FIRST_COMPLETED)
                await self._decide(site, str(min(map(branches.index, done))))
            case "try":
                try:
                    await self.run(*parts[0])
                except (AwayError, synod.FailedError) as error:
                    await self._decide(site, str(error)[:60])
                    await self.run(*parts[1])
                else:
                    await self._decide(site, "ok")
            case "nest":
                await self._nest(op["name"], listed, site)
            case "hold":
                async with task.hold(op["name"]) as fence:
                    self._say("got", site, f"{site} {fence}")
                    await self.run({**op, "op": "seq"}, site)
            case "sleep":
                await _done(task.sleep(op["name"], op["ms"] / 1000))
            case "receive" | "ask":
                await self._wait(op, site)
            case "child":
                body = {**op, "op": "seq", "site": site, "root": self._root}
                child = await _done(task.spawn(task.queue, body, backoff_ms=0))
                self._say("got", site, (await _done(task.gather([child])))[0])
            case "crash" if task.attempt == 1:
                raise RuntimeError("a bug")
            case _:
                await self._tell(op, parts)


async def _handle(task: Any) -> str:
    await _Interpreter(task).run(task.body, "0")
    if task.body.get("dies"):
        raise synod.FatalError("it dies")
    return f"{task.body.get('site')} {random.random()}"


def _break(record: str | None) -> None:
    if record == "failures":
        calls.CONTROL.append(Exception)
    elif record == "order":
        kind: Any = records.Records
        outcome = kind.outcome
        kind.outcome = lambda own, call: (found := outcome(own, call)) and (own.highest, found[1])


_break(os.environ.get("BROKEN"))
logging.disable(logging.WARNING)
synod.worker("work", concurrency=32, lease_ms=1_500, cancel_grace=60)(_function(_handle))
synod.run()

"""Calls an outside agent of A2A as durable steps.

    step "a2a send" ─▶ step "a2a wait" ─┬─ completed ─▶ the result
         ▲                              ├─ input required ─▶ ask our caller ─┐
         │                              ├─ the agent has lost the task ──────┤
         │                              └─ failed, rejected ─▶ an error; the next attempt ─┐
         └───────────────────────────────────────────────────────────────────┴─────────────┘

The first step records the remote task, so the next holder attaches to it. `synod a2a call` records the same.
The call is written once, as a coroutine: that of `Call` blocks, that of `AsyncCall` needs an event loop.
"""

from __future__ import annotations

import asyncio
import hashlib
import threading
import time
import uuid
from collections.abc import Callable, Coroutine
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any, TypeVar

from .._errors import AgentError, AgentRejectedError, SynodError
from .._transport import trace
from .._transport.http import log
from .._transport.io import finish
from .._values.types import sendable
from .exchange import AwayError
from .parts import QUESTION_MAX, Fields, outcome_of, parts_of
from .remote import GONE, Remote, RpcError

if TYPE_CHECKING:
    from .._worker.task import Task

T = TypeVar("T")

PAUSE_MIN, PAUSE_MAX = 0.05, 2.0
"""The pauses between two looks at a remote task, in seconds."""
MISSES_MAX = 30
"""How many looks in a row may find the agent unavailable."""
RUNNING = ("submitted", "working", "unspecified", "unknown")
NOT_FOUND, NOT_WAITING = -32001, (-32004, -32602)
REFUSALS = (NOT_FOUND, *NOT_WAITING, -32600)
"""After these errors, an agent has begun no work."""


def _context_of(task: Task[Any], name: str) -> str | None:
    """Return the remote context for the conversation of a task. All SDKs and the command derive the same."""
    if not task.conversation:
        return None
    digest = hashlib.sha256(f"{task._client.space_name}\n{task.conversation}\n{name}".encode()).digest()
    return str(uuid.UUID(bytes=digest[:16], version=4))


class Call:
    """One call of a function that blocks."""

    def __init__(self, task: Task[Any], remote: Remote, name: str, context: str | None) -> None:
        self._task, self._remote, self._name = task, remote, name
        self._context, self._derived = context or None, _context_of(task, name) if context is None else None
        self._open: str | None = None
        """The remote task, while it runs."""

    async def _step(self, name: str, work: Callable[[], Coroutine[Any, Any, Fields]]) -> Any:
        return self._task.step(f"{self._name} {name}", lambda: finish(work()))

    async def _ask(self, question: str, options: list[str], details: Any) -> Any:
        return self._task.ask(question, options, to="caller", details=details)

    async def _blocking(self, function: Callable[..., T], *args: Any) -> T:
        return function(*args)

    async def _sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    async def run(self, content: Any) -> Any:
        """Return the result of the agent."""
        try:
            return await self._converse(content)
        finally:
            if self._open:
                threading.Thread(target=self._cancel, args=(self._open,), name="synod-a2a", daemon=True).start()

    def _noted(self, outcome: Fields) -> Fields:
        self._open = outcome["task"] if outcome["state"] in RUNNING else None
        return outcome

    async def _converse(self, content: Any) -> Any:
        first: Fields = {"parts": parts_of(sendable(content, "the message")), "contextId": self._context}
        message, has_lost = first, False
        while True:
            sent, message = message, first
            outcome = self._noted(await self._step("send", partial(self._send, sent)))
            if outcome["state"] in RUNNING:
                outcome = self._noted(await self._step("wait", partial(self._wait, outcome["task"])))
            state, text = outcome["state"], outcome.get("text")
            if state == "completed":
                return outcome.get("result")
            if state == "input-required":
                question = (text or "The agent needs more input.").encode()[:QUESTION_MAX].decode(errors="ignore")
                parts = parts_of(await self._ask(question, outcome.get("options") or [], outcome.get("details")))
                message = {"parts": parts, "taskId": outcome["task"], "contextId": outcome["context"]}
                if question_id := outcome.get("question"):
                    message["metadata"] = {"questionId": question_id}
            elif outcome["fence"] != self._task.fence:
                pass  # An earlier attempt has failed with it.
            elif state == "gone" and not has_lost:
                has_lost = True
            else:
                error = AgentRejectedError if state in ("rejected", "auth-required") else AgentError
                raise error(f"the task of the agent is {state}" + (f": {text}" if text else ""))

    async def _post(self, message: Fields) -> Fields:
        with trace.calling(self._task, self._remote.card):
            self._remote.trace = trace.current(self._task._client._trace)
            return outcome_of(await self._blocking(self._remote.send, message))

    async def _begin(self, message: Fields) -> Fields:
        """Send a first message. An agent may accept only the contexts that it has made."""
        if self._derived:
            try:
                return await self._post({**message, "contextId": self._derived})
            except RpcError as error:
                if error.code not in REFUSALS:
                    raise
                log.warning("task %s: %s; sending the message again without a context", self._task.id, error)
        return await self._post(message)

    async def _send(self, message: Fields) -> Fields:
        task, key = message.get("taskId"), self._task.step_key
        try:
            outcome = await (self._post if task else self._begin)({**message, "messageId": key})
        except RpcError as error:
            if not task or error.code not in (NOT_FOUND, *NOT_WAITING):
                raise error.explained() from None
            # An earlier attempt has sent the answer, or the task has ended without it.
            if (outcome := await self._look(task))["state"] == "input-required":
                raise error.explained() from None
        # The status in the response may still be that of the question.
        first, pause = outcome, PAUSE_MIN
        while task and outcome == first and outcome["state"] == "input-required" and pause < PAUSE_MAX:
            await self._sleep(pause := pause * 2)
            with suppress(AgentError):
                outcome = await self._look(task)
        # Our task may be cancelled before this is recorded.
        return self._noted({**outcome, "fence": self._task.fence})

    async def _look(self, task: str) -> Fields:
        self._remote.trace = trace.current(self._task._client._trace)
        try:
            return outcome_of(await self._blocking(self._remote.get, task))
        except RpcError as error:
            if error.code == NOT_FOUND:
                return GONE
            raise error.explained() from None

    async def _wait(self, task: str) -> Fields:
        pause, misses = PAUSE_MIN, 0
        while True:
            try:
                if (outcome := await self._look(task))["state"] not in RUNNING:
                    return {**outcome, "fence": self._task.fence}
                misses = 0
            except AwayError:
                if (misses := misses + 1) > MISSES_MAX:
                    raise
            await self._sleep(pause := min(pause * 1.5, PAUSE_MAX))
            self._task._run.check()  # A thread of a branch is not interrupted.

    def _cancel(self, task: str) -> None:
        """Cancel the remote task only if ours is cancelled: otherwise the next holder attaches to it."""
        with suppress(SynodError):
            if self._task._client._leaving().queue.show(self._task.id).state == "cancelled":
                self._remote.cancel(task)


class AsyncCall(Call):
    """One call of a coroutine."""

    async def _step(self, name: str, work: Callable[[], Coroutine[Any, Any, Fields]]) -> Any:
        async def awaited() -> Any:
            return await work()

        return await self._task._call_step(f"{self._name} {name}", None, awaited, (), {})

    async def _ask(self, question: str, options: list[str], details: Any) -> Any:
        return await self._task.ask(question, options, to="caller", details=details)

    async def _blocking(self, function: Callable[..., T], *args: Any) -> T:
        return await asyncio.get_running_loop().run_in_executor(self._task._async_client._threads, function, *args)

    async def _sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

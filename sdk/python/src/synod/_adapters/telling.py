"""How an adapter describes its calls for the transcript. Its functions run on a thread, and only if they are needed."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from typing import Any

from .._replay.calls import CONTROL
from .._replay.threads import on_new_thread
from .._transcript import writer
from .._transcript.messages import Json, Prompt, Said
from .._worker.task import Task


@dataclass
class ModelCall:
    """The step of a model, for the case that the meter sees no request in it. A step can have several prompts."""

    model: object
    prompt: Callable[[int], Prompt]
    said: Callable[[Any, int], Said]
    """Gets the result of the step."""
    prompts: int = 1
    agent: str | None = None

    def write(self, task: Task[Any], step: str, about: Json, booked: Sequence[Json], result: Any) -> None:
        """Write a call for each prompt and each usage that the framework has reported, and block."""
        about = {"gen_ai.agent.name": self.agent, "gen_ai.request.model": self.model and str(self.model), **about}

        def write(n: int, used: Json) -> None:
            said = (lambda: Said([], [])) if "error.type" in about else (lambda: self.said(result, n))
            task._transcript.chat(step, {**about, **used}, lambda: self.prompt(n), said, is_recorded=True)

        for n in range(max(self.prompts, len(booked))):
            write(min(n, self.prompts - 1), booked[n] if n < len(booked) else {})


@dataclass
class ToolCall:
    """The step of a tool."""

    name: str
    id: str | None
    arguments: Callable[[], Any]
    outcome: Callable[[Any], Json]
    """Turns the result of the step into attributes."""
    is_put_off: Callable[[Any], bool] = lambda _: False
    """Whether a result only says that the call will be made later."""
    agent: str | None = None

    def has_raised(self, result: Any) -> bool:
        """Whether its framework has made this result of an exception, such as `ModelRetry` or `ToolException`."""
        return not self.is_put_off(result) and "error.type" in self.outcome(result)

    async def told(self, task: Task[Any], body: Callable[[], Awaitable[Any]]) -> Any:
        """Call the tool and write the call, unless it has only stopped to wait."""
        scope, began = task._run.scope, time.monotonic()

        async def write(outcome: Callable[[], Json]) -> None:
            names = {"gen_ai.agent.name": self.agent, "gen_ai.tool.name": self.name, "gen_ai.tool.call.id": self.id}
            about = {**names, **writer.took(began)}
            if not scope.is_cut_off:
                tool = task._transcript.tool
                await asyncio.wrap_future(on_new_thread(lambda: tool(scope.path, about, self.arguments, outcome)))

        try:
            result = await body()
        except Exception as error:
            if not isinstance(error, tuple(CONTROL)):
                failed = writer.raised(error)
                await write(lambda: failed)
            raise
        if not self.is_put_off(result):
            await write(lambda: self.outcome(result))
        return result

"""The loop of the programs `lead_*.py`, in which an agent with a scripted model delegates to an agent of A2A.

Each line of the input is a `Call`, and gets a line of output with what was `Seen`. So a framework is imported once.
"""

import asyncio
import inspect
import json
import sys
import traceback
from collections.abc import Callable
from dataclasses import asdict, dataclass
from typing import Any

import httpx


@dataclass
class Call:
    url: str
    token: str
    text: str

    @property
    def card(self) -> str:
        return f"{self.url}.well-known/agent-card.json"

    def http(self) -> httpx.AsyncClient:
        return httpx.AsyncClient(headers={"authorization": f"Bearer {self.token}"}, timeout=30)


@dataclass
class Seen:
    prompt: str = ""
    """The text of the model's last prompt."""
    application: str = ""
    """The errors and questions that the framework gives to the application."""


def serve(**ways: Callable[[Call, Seen], Any]) -> None:
    # The frameworks print.
    output, sys.stdout = sys.stdout, sys.stderr
    for line in sys.stdin:
        request, seen = json.loads(line), Seen()
        way = ways[request.pop("way")]
        try:
            if inspect.iscoroutine(run := way(Call(**request), seen)):
                asyncio.run(run)
            reply = asdict(seen)
        except Exception:
            reply = {"raised": traceback.format_exc()}
        print(json.dumps(reply), file=output, flush=True)

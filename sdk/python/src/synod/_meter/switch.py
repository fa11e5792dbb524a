"""Turns the meter on for a process."""

from __future__ import annotations

from collections.abc import Mapping

from .libraries import install
from .place import Settings
from .prices import set_prices


def meter(*, prices: Mapping[str, Mapping[str, float]] | None = None, replay: bool | None = None) -> None:
    """Count the calls of models in all workers of this process, and begin each only if its budgets have room.

    It sees the APIs of OpenAI, Anthropic and Gemini at any host. The adapters turn it on for their own tasks.

    Args:
        prices: Dollars for a million tokens, such as `{"my-model": {"input": 1.0, "output": 4.0, "cached": 0.1}}`.
            Other models have the prices of the package genai-prices.
        replay: Record each answer as a step, so that a later attempt does not pay for it again.
            Decorate the tools of the agent with `synod.step` then.
    """
    set_prices(prices or {})
    install(imports=True)
    Settings.is_on, Settings.replays = True, Settings.replays if replay is None else replay

"""Sorts the errors of model providers and agent frameworks by what a worker should do about them.

They are known by the names of their classes, so nothing is imported, and a copy from a record is sorted alike.
"""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from contextlib import suppress
from email.utils import parsedate_to_datetime
from typing import Any

from .._errors import FatalError, OutageError, RateLimitedError
from .reason import members

LIBRARIES = (
    "openai",
    "anthropic",
    "groq",
    "pydantic_ai",
    "agents",
    "langchain",
    "langchain_core",
    "langchain_openai",
    "langgraph",
)
DOWN = {"APIConnectionError", "ModelConnectionError", "ModelUnavailableError"}
FINAL = {
    "MaxTurnsExceeded", "UsageLimitExceeded", "GraphRecursionError", "ModelCallLimitExceededError",
    "ToolCallLimitExceededError", "ModelRefusalError", "OpenAIRefusalError", "PIIDetectionError",
    *(f"{where}GuardrailTripwireTriggered" for where in ("Input", "Output", "ToolInput", "ToolOutput")),
}  # fmt: skip
"""Limits and guards. Another attempt would meet the same, or get around it."""
BAD_REPLY = {
    "ModelBehaviorError", "UnexpectedModelBehavior", "OutputParserException", "StructuredOutputError",
    "LengthFinishReasonError", "ContentFilterFinishReasonError",
}  # fmt: skip
TOO_LONG = re.compile(r"context.(length|window|size)|prompt is too long")
UNPAID = ("insufficient_quota", "credit balance")
"""Words of an empty account, which comes with the status of a rate limit or of a bad request."""
CODES = {
    "context_length_exceeded": 400, "invalid_request_error": 400, "rate_limit_e": 429, "insufficient_quota": 429,
    "overloaded_error": 529, "server_error": 500, "api_error": 500,
}  # fmt: skip
"""An error inside of a stream has no status, but one of these codes."""
OF_MODEL = "_synod_of_model"
"""Adapters give this attribute to an error of any class that the call of a model has raised."""
RETRY_AFTER = 5.0
"""The wait after a rate limit that names none, in seconds."""


def chain(error: BaseException) -> Iterator[BaseException]:
    """Give an exception, its members and their explicit causes."""
    errors = [error]
    for one in errors:
        yield one
        errors += [other for other in (*members(one), one.__cause__) if other and all(other is not it for it in errors)]


def _classes(error: BaseException) -> set[str]:
    return {kind.__name__ for kind in type(error).__mro__ if kind.__module__.partition(".")[0] in LIBRARIES}


def is_bad_reply(error: BaseException) -> bool:
    """Whether a framework cannot use what a model has said."""
    return bool(_classes(error) & BAD_REPLY)


def verdict(error: BaseException) -> Exception | None:
    """Return the `RateLimitedError`, `OutageError` or `FatalError` that an exception stands for."""
    if isinstance(error, (FatalError, OutageError, RateLimitedError)):
        return error
    # One model of a fallback may come back, although another has refused.
    found = filter(None, map(_verdict, chain(error)))
    return min(found, key=lambda one: isinstance(one, FatalError), default=None)


def _verdict(error: BaseException) -> Exception | None:
    if not (classes := _classes(error)) and not hasattr(error, OF_MODEL):
        return None
    text, status = f"{type(error).__name__}: {error}", getattr(error, "status_code", None)
    if status in (None, 200) and (hasattr(error, OF_MODEL) or "APIError" in classes):
        said = f"{text} {getattr(error, 'body', '')}"
        status = next((status for code, status in CODES.items() if code in said), None)
    if classes & DOWN or status in (408, *range(500, 600)) or (status and any(word in text for word in UNPAID)):
        return OutageError(text, _retry_after(error))
    if status == 429 and "Request too large" not in text:
        return RateLimitedError(_retry_after(error) or RETRY_AFTER, text)
    return FatalError(text) if status in (400, 413, 422, 429) or classes & FINAL else None


def _retry_after(error: Any) -> float | None:
    headers = getattr(getattr(error, "response", error), "headers", None) or {}
    with suppress(KeyError, ValueError):
        return float(headers["retry-after-ms"]) / 1000
    with suppress(KeyError, ValueError):
        return float(headers["retry-after"])
    with suppress(KeyError, ValueError):
        return float(parsedate_to_datetime(headers["retry-after"]).timestamp()) - time.time()
    return getattr(error, "retry_after", None)

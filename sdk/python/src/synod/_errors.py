"""Errors: a refusal by rule, or a fault.

The class of a refusal follows from its code: `synod.HeldError`, `synod.StaleError` and so on.
"""

from __future__ import annotations

import math
from typing import Any, ClassVar


class SynodError(Exception):
    """The base class of all errors of this package."""


class Refusal(SynodError):
    """The node refused the call by a rule. The same call is refused again until something changes."""

    code: ClassVar[str] = ""

    def __init__(self, detail: str, document: dict[str, Any] | None = None) -> None:
        super().__init__(detail)
        document = document or {}
        self.detail = detail
        """What is wrong, and what to do."""
        self.reason: str | None = document.get("reason")
        """The case of the code, such as `deadlock`. Most refusals have none."""
        self.retry_after_ms: int | None = document.get("retry_after_ms")
        """When to try again, in milliseconds from now."""
        self.holder: str | None = document.get("holder")
        """The agent that holds the resource."""
        self.revision: int | None = document.get("revision")
        """The current revision."""
        self.current: Any = document.get("current")
        """The current value."""
        self.document = document
        """The whole problem document (RFC 9457)."""


class Fault(SynodError):
    """The node or the connection did not work. No rule was involved."""


class SetupError(Fault):
    """The address, the token or an argument cannot be used. Trying again does not help."""


class UnavailableError(Fault):
    """The node cannot be reached, or cannot work. The call was not carried out."""


class OverloadedError(UnavailableError):
    """The node has too many requests. The call was not carried out."""


class UnknownError(Fault):
    """The answer was lost, and all retries failed. The call may have been carried out."""


class CancelledError(SynodError):
    """The call was cancelled by this process."""


class FailedError(SynodError):
    """The task, message or auction that a call has waited for ended without a result."""

    def __init__(self, what: str, state: str, reason: str | None) -> None:
        super().__init__(f"{what} is {state}" + (f": {reason}" if reason else ""))
        self.state = state
        """How it ended, such as `dead` or `cancelled`."""
        self.reason = reason
        """Why its last attempt failed."""


class RateLimitedError(Exception):
    """Raise it in a worker if a provider refuses requests for `retry_after` seconds.

    No worker gets a task with the same rate key, or without one from the same queue, for that time. A message or a job
    is only delayed itself. The attempt does not count, except that of a job.
    """

    def __init__(
        self, retry_after: float | str | None, reason: str = "a provider has refused a request for its rate"
    ) -> None:
        super().__init__(reason)
        try:
            wait_ms = math.ceil(min(float(1 if retry_after is None else retry_after), 86_400) * 1000)
        except ValueError:  # A header `Retry-After` may be missing, or a date.
            wait_ms = 1_000
        self.retry_ms = max(wait_ms, 1)
        """The same time in milliseconds."""


class OutageError(Exception):
    """Raise it in a worker if a service that the task needs is down.

    The task is tried again with growing pauses, but not before `retry_after` seconds. For an hour (`outage_max_ms`),
    these attempts do not count. Other tasks go on.
    """

    def __init__(self, reason: str = "a service is down", retry_after: float | None = None) -> None:
        super().__init__(reason)
        self.retry_ms = None if retry_after is None else RateLimitedError(retry_after).retry_ms


class StreamError(SynodError):
    """The stream of a model has closed before its end. The next attempt calls the model again."""

    def __init__(self, reason: str = "the stream of the model has closed before its end") -> None:
        super().__init__(reason)


class FatalError(Exception):
    """Raise it in a worker if trying the task again would not help."""


class AgentError(SynodError):
    """An outside agent of A2A cannot be called, or its task has failed. The next attempt calls it again."""


class AgentRejectedError(AgentError, FatalError):
    """An outside agent has rejected a message. Another attempt would get the same answer."""


def is_final(error: BaseException) -> bool:
    """Whether a call that failed with this error would fail in every attempt: for its content, not for its time."""
    if isinstance(error, Refusal):
        return error.code != "stale" and error.retry_after_ms is None
    return isinstance(error, Exception) and not isinstance(error, SynodError)


def refusal(document: dict[str, Any]) -> SynodError:
    """Turn a problem document into an exception."""
    from .verbs import errors

    code, detail = document.get("code", ""), document.get("detail") or document.get("title", "")
    if code == "unavailable":
        return UnavailableError(detail)
    if code == "overloaded":
        return OverloadedError(detail)
    if code == "unknown":
        return UnknownError(detail)
    return errors.REFUSALS.get(code, Refusal)(detail, document)

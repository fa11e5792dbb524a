"""Reads from an error or a result whether the answer to a step may be lost, and from a name whether it compensates.

The other SDKs have the same rules for results and names, and `sdk/judge/doubts.json` has the cases for all of them.
"""

from __future__ import annotations

import json
import re
from typing import Any, Literal

from .._values.tagged import attributes

LOST = re.compile(
    r"timeout|timed.out|connection|network.?error|bad.gateway|service.?unavailable|server.?error|incompleteread"
    r"|idempoten|valid.json|jsondecode|(http|status|code|error|answered|returned|responded|says)\W{1,3}(408|50[0-4])\b"
    r"|balancer|(: |\()50[234]\b",
    re.IGNORECASE,
)
"""Finds the errors that a client or a program makes of a lost answer, such as the error page of a proxy."""
REFUSED = re.compile(
    r"declin|refus|reject|denied|insufficient|funds|expired|invalid|found|sold|stock|fraud|forbidden|unauthori|limit|honor"
    r"|balance|too many|4\d\d client error|(http|status|code|error|answered|returned|responded|says)\W{1,3}4\d\d\b",
    re.IGNORECASE,
)
STATUSES = ("status", "status_code", "statusCode", "http_status", "code")
LOST_STATUSES = {408, 500, 502, 503, 504}
KNOWN_STATUSES = {*range(200, 205), *range(400, 405), 409, 422, 429, *LOST_STATUSES}
REASONS = re.compile("error|status|reason|message|cause|code|result|detail", re.IGNORECASE)
"""Finds the fields that explain a failure."""
COUNTS_TRIES = re.compile('attempt|retry|retries|"tries|"try', re.IGNORECASE)
FAILED = {"error", "failed", "failure", "timeout", "unknown"}
OF_MONEY, OF_ALL = ("refund", "void", "revers"), ("undo", "rollback", "compensat")
UNDOING = (*OF_MONEY, *OF_ALL, "cancel", "release", "revert")
PAYING = ("pay", "charg", "debit", "bill")
TELLING = ("progress", "report", "notif", "alert", "mail", "email", "log", "status", "summary", "message", "announce")
LOOKING = {"look", "lookup", "find", "check", "verify", "reconcile"}
OUTCOMES = {"status", "state", "result", "outcome", "the", "for"}
"""The other words in the name of a lookup. A further one, as in `check debit mandate`, names another subject."""
COMPLAINT = re.compile(r"error|fail|could.?n.t|unable|try again|unavailable|timeout|timed.out|gateway", re.IGNORECASE)


def is_refusal(text: str) -> bool:
    """Whether a text says that a service has answered with a no."""
    return bool(REFUSED.search(text) and not LOST.search(text))


def _number(value: Any) -> int | None:
    if isinstance(value, str) and len(value) < 20 and value.strip().isdecimal():
        return int(value)
    return value if isinstance(value, int) and not isinstance(value, bool) else None


def is_amount(result: Any) -> bool:
    """Whether a result is a number that is no status. Then the other results of its step are no statuses either."""
    return (number := _number(result)) is not None and number not in KNOWN_STATUSES


def shows_doubt(result: Any) -> bool:
    """Whether a result reports a failure that is no refusal, such as `False` or `{"status": 504}`."""
    if result is None or isinstance(result, (int, str)):
        is_failed = isinstance(result, str) and len(result) < 20 and result.strip().lower() in FAILED
        return result is False or is_failed or _number(result) in LOST_STATUSES
    if isinstance(result, (list, tuple)):
        is_pair = len(result) == 2 and not isinstance(result[1], (int, float))
        return is_pair and (shows_doubt(result[0]) or (isinstance(result[1], str) and shows_doubt(result[1])))
    return _failure_in(result) == "in doubt"


def _failure_in(result: Any) -> Literal["in doubt", "refused"] | None:
    """Return what the fields of an object report."""
    if not (fields := result if isinstance(result, dict) else attributes(result)):
        return None
    numbers = (_number(fields.get(name)) for name in STATUSES)
    if code := next((one for one in numbers if one and 400 <= one < 600), None):
        return "in doubt" if code in LOST_STATUSES else "refused"
    has_failed = fields.get("error") or any(fields.get(name) is False for name in ("ok", "success", "paid"))
    if not has_failed and not shows_doubt(status := fields.get("status")) and status != "declined":
        return None
    reasons = [said for name, said in fields.items() if REASONS.search(str(name))]
    return "refused" if is_refusal(f"{reasons!r:.1000}") else "in doubt"


def shows_refusal(result: Any) -> bool:
    """Whether a result reports a refusal, such as `{"status": 402}`."""
    if result is None or isinstance(result, (int, str, list, tuple)):
        return _number(result) == 402
    return _failure_in(result) == "refused"


def is_new_round(before: Any, body: Any) -> bool:
    """Whether a restart with this body begins a new round, unlike one that only counts its tries."""
    return body != before and not COUNTS_TRIES.search(json.dumps(body, default=repr))


def complains(response: Any) -> bool:
    """The same for what a tool tells its model, which may be any text."""
    is_complaint = isinstance(response, str) and COMPLAINT.search(text := response[:1_000]) and not is_refusal(text)
    return bool(is_complaint) or shows_doubt(response)


def _words(name: str) -> list[str]:
    return re.findall("[a-z]+", re.sub("(?<=[a-z])(?=[A-Z])", " ", name).lower())


def is_undo(name: str) -> bool:
    """Whether the name of a step says that it undoes something."""
    return any(word.startswith(UNDOING) for word in _words(name))


def only_tells(name: str) -> bool:
    """Whether the name of a step says that it informs people, and pays nothing."""
    words = _words(name)
    return any(word.startswith(TELLING) for word in words) and not any(word.startswith(PAYING) for word in words)


def settles(name: str, missed: str) -> bool:
    """Whether a step with this name undoes the one that has missed its answer, or looks its outcome up.

    One with other numbers in its name is for another item.
    """
    mine, theirs = (set(re.findall("[0-9]+", one)) for one in (name, missed))
    if mine and theirs and mine.isdisjoint(theirs):
        return False
    own, others = _words(name), _words(missed)
    are_payments = all(any(word.startswith(PAYING) for word in words) for words in (own, others))
    shares = are_payments or any(len(word) > 2 and word in others for word in own)
    is_general = any(word.startswith(OF_MONEY) for word in own) or (len(own) == 1 and own[0].startswith(OF_ALL))
    if is_undo(name) and not is_undo(missed) and (is_general or shares):
        return True
    is_about_it = all(
        len(word) < 3 or word in {*others, *LOOKING, *OUTCOMES} or word.startswith(PAYING) for word in own
    )
    return shares and is_about_it and not LOOKING.isdisjoint(own) and LOOKING.isdisjoint(others)


def may_settle(name: str) -> bool:
    return is_undo(name) or not LOOKING.isdisjoint(_words(name))

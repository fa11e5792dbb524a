"""What the warnings of earlier runs mean for this one, and what a run that returns has left open."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import TYPE_CHECKING

from .._transport.http import log
from . import cleanups
from .steps import LOST_ANSWER, StepError

if TYPE_CHECKING:
    from .run import Run

HARMLESS = re.compile(f"^{re.escape(cleanups.WARNING)}|` stays, because|lost only its answer|new idempotency key")
"""Finds the warnings after which a run must still follow its records."""
KEPT = "an operator has kept results that a repeated step has outdated"


def is_reopened(warnings: Sequence[str]) -> bool:
    """Whether the node has reopened a failure that calls had followed. No replay can follow all records then."""
    return any("is tried again, although" in warning for warning in warnings)


def keep_checks(warnings: Sequence[str], *, is_strict: bool) -> bool:
    """Whether a departure from the records is still reported."""
    return not is_reopened(warnings) if is_strict else all(map(HARMLESS.search, warnings))


def note_lost_answers(run: Run) -> None:
    if doubted := run.records.doubted(record for _, record in run.raised.copy().values()):
        more = f", and so may {len(doubted) - 1} more" if doubted[1:] else ""
        run._note(LOST_ANSWER.format(doubted[0]["name"]).replace("; check", f"{more}; check"))


def check_end(run: Run) -> None:
    """Report the effects that a function which has returned does not know of."""
    # A framework resumes past its records.
    if not run.replay.is_adapted and (reason := run.replay.root.shifts.displaced(run.task.id, run.records)):
        run.abort(StepError(reason))
    note_lost_answers(run)
    for record in run.records.abandoned():
        log.warning(
            "task %s: the step `%s` failed, and the run then took another way; check whether it had its effect",
            run.task.id,
            record["name"],
        )

"""What questions have beyond other waits: answers that are no steps, and checks for questions that have changed.

A program that parks its task itself gets only the newest answer with each claim.
Such answers are kept in the progress note; the SDK for TypeScript stores the same:

    {"note": NOTE, "answers": {WORDS: ANSWER, …, "": {"questions": [{"question", "options", "answer"}, …]}}}
"""

from __future__ import annotations

import base64
import json
import zlib
from typing import TYPE_CHECKING, Any

from .._values.json import encode
from ..verbs.queue import ClaimTask
from .records import key_of
from .results import advice
from .steps import Call, Fields, StepError

if TYPE_CHECKING:
    from .run import Run

COUNT = 0xFF
"""The other bits of a question's `input` are a checksum of its details. Release 0.4 has stored a count in these."""
ADVICE = (
    "an answer counts only for the same words and options; "
    "make what the question quotes in a `task.step`, or keep it with `task.progress` and `task.note`"
)


class Questions:
    """The note of a task, and the answers that it has from earlier runs."""

    def __init__(self, claimed: ClaimTask) -> None:
        self.note, self.answers, entries = _read(claimed.progress)
        if claimed.asked is not None:
            self.answers[claimed.asked] = claimed.answer
        self._loose = [entry for entry in entries if "answer" in entry]
        """The answers that are no steps."""
        listed = {entry["question"] for entry in self._loose}
        self._loose[:0] = [
            {"question": words, "answer": one} for words, one in self.answers.items() if words not in listed
        ]
        self._taken: list[Fields] = []
        self.newest: Fields | None = None
        """The newest outcome of earlier runs, if it is an answer."""
        self.are_read = False
        """Whether the function has read `task.answers`, and may have used them there."""
        self.replies: dict[str, int] = {}
        """For the path of each scope, the number of the newest reply of a model that it has got."""
        self.retried: set[str] = set()
        """The paths of the scopes that have dropped the replies of a failed try."""
        self.unrecorded: set[str] = set()
        """Those that have got a reply without a record."""

    def add_steps(self, records: list[Fields]) -> None:
        """Take the records of earlier runs. Release 0.3 kept each answer in the note too."""
        answered = sorted((one for one in records if one["kind"] == "answer" and one["state"] == "done"), key=_order)
        for record in answered:
            self.answers[record["name"]] = record.get("result")
            same = [n for n, one in enumerate(self._loose) if _fits(one, record["name"], record.get("options", []))]
            if same and not self._loose[same[-1]].get("loose"):
                del self._loose[same[-1]]
        if answered and _order(answered[-1]) == max(map(_order, records)):
            self.newest = answered[-1]

    def take(self, question: str, options: list[str]) -> Fields | None:
        """Return the first answer without a step that this run has not had."""
        for entry in self._loose:
            if _fits(entry, question, options) and not any(entry is taken for taken in self._taken):
                entry["options"] = options
                self._taken.append(entry)
                return entry
        return None

    def stored(self, note: Any) -> Any:
        """Return a progress note as it is stored."""
        if not self._loose and not _is_wrapped(note):
            return note
        own: Fields = {"questions": [{**entry, "loose": True} for entry in self._loose]}
        if isinstance(note, bytes):
            note, own["base64"] = base64.b64encode(note).decode(), True
        return {"note": note, "answers": {**{entry["question"]: entry["answer"] for entry in self._loose}, "": own}}


def check_subject(run: Run, call: Call) -> None:
    """Check that a question of an earlier run is still about the same thing."""
    if (details := call.terms.get("details", call.terms.get("details_base64"))) is not None:
        text = json.dumps(json.loads(encode(details)), sort_keys=True, ensure_ascii=False, separators=(",", ":"))
        call.input = zlib.crc32(text.encode(errors="replace")) & ~COUNT
    if not (asked := run.records.by_key.get(call.key)) or asked["state"] == "timed_out":
        return
    known, number, parts = run.task._questions, asked["number"], call.key.inside.split("/")
    paths = {"/".join(parts[:count]) for count in range(len(parts) + 1)}

    def is_older(one: Fields) -> bool:
        return bool(one["name"].startswith("model ") and one["state"] == "done" and one["number"] < number)

    def is_replaced(path: str) -> bool:
        is_newer = known.replies.get(path, 0) > number
        return is_newer and (path in known.retried or bool(run.records.unclaimed(path, is_older)))

    again = f"make what it is about in a `task.step` before it, and {advice(run.task.id, asked)}"
    other = f"a model was called again before `{call.key.name:.60}`, so that answer is about another reply; {again}"
    with run.changed:
        if any(map(is_replaced, paths)):
            run.abort(StepError(other))
        elif paths & known.unrecorded:
            run.stop(other)
        elif asked.get("input", 0) & ~COUNT not in (0, call.input):
            run.stop(f"the details of `{call.key.name:.60}` differ from those that were shown; {again}")
    run.check()


def _unused(run: Run) -> Fields | None:
    newest = run.task._questions.newest
    return newest if newest and run.records.is_unclaimed(key_of(newest)) else None


def check_unused(run: Run) -> None:
    """Stop at a new question while the newest answer is unused."""
    if not (unused := _unused(run)):
        return
    node = run.records.owner(key_of(unused))  # A graph asks about its interrupts before it resumes its other nodes.
    for call in run.replay.waits:
        if call.key[:2] == key_of(unused)[:2] and call.key not in run.records.by_key and node in (None, call.node):
            now = _shown({"name": call.key.name, **call.terms})
            return run.stop(f"the answer to {_shown(unused)} was not used, and the question is now {now}; {ADVICE}")
    return


def check_last(run: Run) -> None:
    """Stop if a function returns without having used the newest answer, or without that of a model."""
    if "_purse" in vars(run.task):
        run.task._purse.swallowed.check_last(run)
    if (unused := _unused(run)) and "inside" not in unused and not run.task._questions.are_read:
        run.stop(f"the answer to {_shown(unused)} was not used; {ADVICE}")


def _order(record: Fields) -> int:
    return int(record.get("order", 0))


def _fits(entry: Fields, question: str, options: list[str]) -> bool:
    return bool(entry["question"] == question and entry.get("options", options) == options)


def _shown(record: Fields) -> str:
    return f"{record['name']!r:.100} {record.get('options') or ''!s:.50}".rstrip()


def _is_wrapped(note: Any) -> bool:
    return isinstance(note, dict) and note.keys() == {"note", "answers"} and isinstance(note["answers"], dict)


def _read(stored: Any) -> tuple[Any, dict[str, Any], list[Fields]]:
    """Split a stored note, which any earlier holder may have written."""
    if not _is_wrapped(stored):
        return stored, {}, []
    note, by_words = stored["note"], dict(stored["answers"])
    own = by_words.pop("", {})
    try:
        entries = [dict(entry) for entry in own.get("questions", ()) if isinstance(entry["question"], str)]
        return base64.b64decode(note) if own.get("base64") else note, by_words, entries
    except (AttributeError, KeyError, TypeError, ValueError):
        return stored, {}, []

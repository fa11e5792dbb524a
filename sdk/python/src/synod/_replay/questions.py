"""The questions of a task and their answers, which are stored in its progress note.

    {"note": NOTE, "answers": {WORDS: ANSWER, …, "": {"questions": [{"question", "options", "answer", "unused"}, …]}}}

The node keeps only the newest answer, without its options, and sends it with every later claim.
So a park stores the list of all questions; the last one has no `answer` yet. In one run, each entry answers one `ask`.
No question is empty, so workers of release 0.2, which know only the words, carry the list along.
The SDK for TypeScript stores the same.
Each answer is also a step. Steps fill in what the note lacks, for example after a retry from a step.
"""

from __future__ import annotations

import base64
from typing import Any

from ..verbs.queue import ClaimTask

Entry = dict[str, Any]


class Questions:
    """The questions of a task, during one run of its function."""

    def __init__(self, claimed: ClaimTask) -> None:
        self.note, self._by_words, entries = _read(claimed.progress)
        self._answered = [entry for entry in entries if "answer" in entry]
        self._taken: set[int] = set()
        self.doubtful: Entry | None = None
        """The open question, if the answer in the claim may be that of an earlier one with the same words."""
        self._answer = claimed.answer
        if entries and "answer" not in entries[-1] and entries[-1]["question"] == claimed.asked:
            self.doubtful = entries[-1]
            if claimed.asked not in self._by_words:
                self.settle(is_answered=True)
        if claimed.asked is not None:
            self._by_words[claimed.asked] = claimed.answer
        # What other programs have asked has no known options, and counts once.
        listed = {entry["question"] for entry in self._answered}
        others = [(words, answer) for words, answer in self._by_words.items() if words not in listed]
        self._answered[:0] = [{"question": words, "answer": answer} for words, answer in others]
        self.answers = dict(self._by_words)

    def settle(self, *, is_answered: bool) -> None:
        """End the doubt about the open question."""
        if self.doubtful and is_answered:
            self._answered.append({**self.doubtful, "answer": self._answer, "unused": True})
        self.doubtful = None

    def add_steps(self, steps: list[Entry]) -> None:
        """Add the answers that only steps have. A note lacks the oldest ones, so they are matched from the end."""
        unmatched = list(self._answered)
        for step in reversed(steps):
            for n in reversed(range(len(unmatched))):
                entry, options = unmatched[n], step["options"]
                if entry["question"] == step["question"] and entry.get("options", options) == options:
                    unmatched.pop(n).update(step)
                    break
            else:
                self._answered.insert(0, step)

    def take(self, question: str, options: list[str]) -> Entry | None:
        """Return the first answer to this question that this run has not had."""
        for n, entry in enumerate(self._answered):
            if n not in self._taken and entry["question"] == question and entry.get("options", options) == options:
                self._taken.add(n)
                entry["options"] = options
                entry.pop("unused", None)
                self.answers.setdefault(question, entry["answer"])
                return entry
        return None

    def unused(self) -> list[Entry]:
        """Return the newest answers that no run has used, back to one that was used."""
        used = [n for n, entry in enumerate(self._answered) if not entry.get("unused")]
        return self._answered[max(used, default=-1) + 1 :]

    def stored(self, note: Any, asking: Entry | None = None) -> Any:
        """Return a progress note as it is stored."""
        asking = asking or self.doubtful
        own: dict[str, Any] = {"questions": [dict(entry) for entry in self._answered] + ([asking] if asking else [])}
        if not own["questions"] and not _is_wrapped(note):
            return note
        if isinstance(note, bytes):
            note, own["base64"] = base64.b64encode(note).decode(), True
        return {"note": note, "answers": {**self._by_words, "": own}}


def _is_wrapped(note: Any) -> bool:
    return isinstance(note, dict) and note.keys() == {"note", "answers"} and isinstance(note["answers"], dict)


def _read(stored: Any) -> tuple[Any, dict[str, Any], list[Entry]]:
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

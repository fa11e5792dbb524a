"""Gives each `interrupt` the answer to its own question.

LangGraph hands out the answers of a node in the order of its calls, which differs for parallel tools in each replay.
It also does not look at the question. So two records say in which step a question was asked, and what it was.
"""

from __future__ import annotations

import sys
from typing import Any, NamedTuple

from langgraph import types

from .._replay import results
from .._replay.run import Run
from .._replay.steps import Key
from . import versions
from .adapt import digest, text_of

ADVICE = "make what it asks about in a step or in an earlier node, and change its words under a `task.version`"
REPLAYED = ["a recorded tool has asked here"]
"""The value with which a replay draws the number of such an interrupt."""


class Answer(NamedTuple):
    """A question that is answered."""

    question: str
    value: Any
    asker: str | None
    """The path of the step that has asked, unless it was the node itself."""


def _answer_key(interrupt_id: str) -> Key:
    return Key("", "step", f"(interrupt) {interrupt_id[:12]}", 1)


def _asker_key(interrupt_id: str, question: str) -> Key:
    return Key("", "step", f"(asker) {interrupt_id[:12]} {question}", 1)


def note(run: Run, interrupt: Any, answer: Any) -> None:
    """Record what an interrupt has asked, with its answer, and block."""
    if (key := _answer_key(interrupt.id)) not in run.records.by_key:
        run.store(key, [digest(text_of(interrupt.value)), answer])


def check(run: Run, config: Any) -> Any:
    """Let the interrupts of a node that begins choose their answers."""
    own = config["configurable"]
    if pad := own.get("__pregel_scratchpad"):
        counter = versions.member("langgraph", pad, "interrupt_counter")
        object.__setattr__(pad, "interrupt_counter", _Choice(run, own["checkpoint_ns"], pad, counter))
    return config


def unused(config: Any) -> list[Any]:
    """Return the answers that a node has yet to take."""
    counter = getattr(config.get("__pregel_scratchpad"), "interrupt_counter", None)
    choice = getattr(counter, "draw", counter)
    return [one.value for one in choice.unused()] if isinstance(choice, _Choice) else []


class _Choice:
    """Stands for the counter of a node's interrupts."""

    def __init__(self, run: Run, node: str, pad: Any, counter: Any) -> None:
        self._run, self._node, self._pad, self._counter = run, node, pad, counter
        self._path = run.scope.path
        self._used: set[int] = set()
        self._has_asked = False

    def _answers(self) -> list[Answer]:
        records, found = self._run.records.by_key, list[Answer]()
        while one := records.get(_answer_key(own := types._interrupt_id(self._node, len(found)))):
            question, value = results.result(self._run, one)
            found.append(Answer(question, value, records.get(_asker_key(own, question), {}).get("result")))
        return found

    def unused(self) -> list[Answer]:
        """Return the answers that the node has not got, if it has asked nothing in this execution."""
        return [] if self._has_asked else [one for one in self._answers() if one.asker is None]

    def __call__(self) -> int:
        self._has_asked = True
        frame: Any = sys._getframe(1)
        while frame.f_code is not types.interrupt.__code__:
            frame = frame.f_back
        run, value, answers, index = self._run, frame.f_locals["value"], self._answers(), int(self._counter())
        if answers:  # Otherwise it has none, or they come from release 0.3 or from another task.
            with run.changed:
                self._pad.resume[:] = [one.value for one in answers]
                index = self._choose(answers, value)
        if value is REPLAYED:
            return index
        question = digest(text_of(value))
        if index < len(answers) and answers[index].question != question:
            run.stop(
                f"an `interrupt` has got the answer to another question, and now asks {text_of(value):.200}; {ADVICE}"
            )
            run.check()
        elif index >= len(self._pad.resume) and run.scope.path != self._path:
            key = _asker_key(types._interrupt_id(self._node, len(self._pad.resume)), question)
            if key not in run.records.by_key:
                run.store(key, run.scope.path)
        return index

    def _choose(self, answers: list[Answer], value: Any) -> int:
        if value is REPLAYED and any(one.asker for one in answers):
            return 0
        path, question = self._run.scope.path, digest(text_of(value))
        own = [n for n, one in enumerate(answers) if n not in self._used and one.asker in (None, path)]
        index = min(own, key=lambda n: answers[n].question != question, default=len(answers))
        self._used.add(index)
        return index

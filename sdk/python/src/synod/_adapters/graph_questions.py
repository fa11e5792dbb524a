"""Turns the interrupts of a graph into questions. The approvals of LangChain become those of the other adapters.

A resumed graph skips what is done, so a question cannot be found by its position in the run. It has the id of its
interrupt.
"""

from __future__ import annotations

import functools
import json
from typing import Any

from langgraph.types import Command

from .._replay.steps import QUESTION_MAX, Key, shortened
from .._worker.task import Task
from . import adapt as _adapt
from . import graph_answers

Json = dict[str, Any]

TEXT = {"type": "string"}


def _object(**members: Any) -> Json:
    return {"type": "object", "properties": members, "required": list(members)}


DECISIONS = {
    "approve": {},
    "reject": {},
    "respond": {"message": TEXT},
    "edit": {"edited_action": _object(name=TEXT, args={"type": "object"})},
}
"""What LangChain's own form of each decision has."""


async def resume(task: Task[Any], interrupts: Any) -> Any:
    """Return the input with which a graph goes on."""
    answers = {}
    for interrupt in interrupts:
        answer = answers[interrupt.id] = await _answer(task, interrupt)
        await _adapt.on_thread(functools.partial(graph_answers.note, task._run, interrupt, answer))
    return Command(resume=answers) if answers else None


async def _answer(task: Task[Any], interrupt: Any) -> Any:
    value, schema = interrupt.value, getattr(interrupt, "response_schema", None)
    text = value if isinstance(value, str) else json.dumps(value, ensure_ascii=False, default=str)
    request, place = {} if isinstance(value, str) else json.loads(text), f"interrupt {interrupt.id[:12]}"
    words = f"{text} ({place})"
    # Release 0.3 has asked for approvals with these words too.
    is_old = Key(task._run.scope.path, "answer", shortened(words, QUESTION_MAX), 1) in task._run.records.by_key
    match request:
        case {"action_requests": [*actions], "review_configs": [*rules]}:
            decisions, given = [], await _adapt.ask(task, words) if is_old else None
            for n, (action, rule) in enumerate(zip(actions, rules, strict=True)):
                if isinstance(given, dict) and "decisions" in given:
                    break
                allowed, count = rule["allowed_decisions"], 0 if n else len(actions)
                decisions.append(given := await _decision(task, action, allowed, f"{place}.{n + 1}", count))
            return given if given and "decisions" in given else {"decisions": decisions}
        case {"type": "tool_approval", "name": _, "args": _} if not is_old:
            allowed = [kind for kind in DECISIONS if f'"const": "{kind}"' in json.dumps(schema)]
            return await _decision(task, request, allowed, place, 0)
    return await _adapt.ask(task, words, details=request or None, schema=schema)


async def _decision(task: Task[Any], action: Json, allowed: list[str], place: str, count: int) -> Json:
    """Ask about one call. With `count`, the answer may also decide that many calls in LangChain's own form."""
    own = [_object(type={"const": kind}, **DECISIONS.get(kind, {})) for kind in allowed]
    options = [word for word, kind in (("yes", "approve"), ("no", "reject")) if kind in allowed]
    other = next((kind for kind in ("reject", "respond") if kind in allowed), None)
    whole = {"type": "array", "items": _object(type={"enum": list(DECISIONS)}), "minItems": count, "maxItems": count}
    forms = [
        TEXT if other else {"enum": options},
        *[_object(arguments={"type": "object"}) | {"additionalProperties": False}] * ("edit" in allowed),
        *own,
        *[_object(decisions=whole)] * (count > 0),
    ]
    name, arguments = action["name"], action["args"]
    answer = await _adapt.ask(
        task,
        f"Allow the call of {name} with {json.dumps(arguments, ensure_ascii=False)}? ({place})",
        options,
        details={"tool": name, "arguments": arguments, "description": action.get("description")},
        schema={"anyOf": forms},
    )
    if not isinstance(answer, dict):
        return {"type": "approve"} if _adapt.is_yes(answer) and "yes" in options else {"type": other, "message": answer}
    if answer.keys() == {"arguments"}:
        return {"type": "edit", "edited_action": {"name": name, "args": answer["arguments"]}}
    return answer

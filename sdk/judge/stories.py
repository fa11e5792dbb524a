"""Generates orders that pay, fail, compensate and are cancelled, with the retries of their operator.

Unlike those of `programs.py`, a story has no races, and a script says how each try of its effects ends.
So its outcome is fixed, and must stay the same when all its words are replaced.

| op | what the interpreter does |
|---|---|
| `pay` | a step `name` with the input `at`; its tries end as `tries` says, and then with `result` |
| `cancel` | a step that cancels the first task of the story |
| `body` | its `parts` in order; then it reports that the scope `at` has ended |
| `catch` | its first part, and after any error the second; then it passes the error on if `raises` is set |
| `again` | its first part up to three times, until it has a result or a fatal error; the other parts in between |
| `each` | `task.each` over its `parts` |
| `saga` | its `parts` in `task.saga` |
| `undo` | registers such a `pay` with the saga around it |

`nest`, `child` and `sleep` are those of `programs.py`.
A try is `lost` if it has had its effect and fails, and `no` if it raises a fatal error without an effect.
"""

from __future__ import annotations

import itertools
import json
from collections.abc import Iterator
from dataclasses import dataclass, replace
from random import Random
from typing import Any

from programs import Op

# Words from which a reader might guess what a step does, or how it has ended.
NAMES = ("pay", "refund", "charge 1", "charge 2", "check payment", "reverse geocode", "report", "poll status")
ERRORS = ("timeout", "card declined", "Karte abgelehnt", "HTTP 503", "not found")
RESULTS = (500, 499, False, "unknown", "paid", {"ok": False}, {"status": 504})

LEAVES = ("pay",) * 8 + ("sleep", "cancel")
INNER = ("catch", "catch", "again", "each", "saga", "saga", "nest", "child")
RETRIES = ("retry", "retry", "force", "from")


@dataclass(frozen=True)
class _Place:
    depth: int
    without: frozenset[str]
    scope: str
    is_caught: bool = False
    is_shielded: bool = False
    is_repeated: bool = False
    """A loop repeats the step around it, which only a key forbids."""


class _Writer:
    def __init__(self, seed: int) -> None:
        self.random, self._sites = Random(seed), (f"{seed}-{n}" for n in itertools.count())

    def _pay(self, place: _Place) -> Op:
        choice = self.random.choice
        return {
            "op": "pay", "name": choice(NAMES), "at": next(self._sites), "scope": place.scope,
            "tries": choice([[]] * 6 + [["lost"], ["lost"], ["lost", "lost"], ["no"], ["lost", "no"]]),
            "error": choice(ERRORS), "result": choice(RESULTS), "retries": choice([None] * 5 + [1]),
            "reads_key": choice([True] * 4 + [False]) or place.is_repeated, "shielded": place.is_shielded,
        }  # fmt: skip

    def _parts(self, place: _Place, most: int = 2) -> list[Op]:
        return [self._op(replace(place, depth=place.depth - 1)) for _ in range(self.random.randint(1, most))]

    def body(self, place: _Place, most: int = 2) -> Op:
        at = next(self._sites)
        return {"op": "body", "at": at, "parts": self._parts(replace(place, scope=at), most)}

    def _saga(self, place: _Place) -> Op:
        at, parts = next(self._sites), list[Op]()
        for _ in range(self.random.randint(1, 3)):
            pay = self._pay(place)
            undo = {**self._pay(place), "op": "undo", "of": pay["at"], "saga": at, "shielded": True, "retries": None}
            undo["tries"] = [] if place.is_caught else undo["tries"]
            parts += self.random.choice([[undo, pay], [pay, undo]])
        return {"op": "saga", "at": at, "parts": [*parts, *self._parts(place)]}

    def _op(self, place: _Place) -> Op:
        random, caught = self.random, replace(place, is_caught=True)
        kinds = INNER if random.random() < place.depth / 3 else LEAVES
        kind, name = random.choice([one for one in kinds if one not in place.without] or ["pay"]), random.choice(NAMES)
        match kind:
            case "catch":
                handler = replace(place, is_shielded=random.random() < 0.7)
                parts = [{"op": "seq", "parts": self._parts(one)} for one in (caught, handler)]
                return {"op": kind, "parts": parts, "raises": random.random() < 0.5}
            case "again":
                inner = replace(caught, depth=0, without=place.without | {"cancel"}, is_repeated=True)
                nest = {"op": "nest", "name": name, "parts": [self.body(inner)]}
                between = [{"op": "sleep", "name": name, "ms": 0}] * random.choice([0, 0, 1])
                return {"op": kind, "parts": [random.choice([self._pay(place), nest]), *between]}
            case "each":
                concurrency = random.choice([1, 3])
                inner = replace(caught, without=place.without | {"cancel"}) if concurrency > 1 else caught
                items = [self.body(replace(inner, depth=place.depth - 1)) for _ in range(3)]
                return {"op": kind, "name": name, "concurrency": concurrency, "parts": items}
            case "saga":
                return self._saga(place)
            case "nest":
                return {"op": kind, "name": name, "parts": [self.body(place)]}
            case "child":
                return {"op": kind, "parts": [self.body(caught)]}
            case "sleep":
                return {"op": kind, "name": name, "ms": random.choice([0, 20])}
            case "cancel":
                return {"op": kind, "name": name}
        return self._pay(place)


def story(seed: int, without: frozenset[str]) -> Op:
    """Return the story of a seed, without some kinds of ops and retries."""
    writer = _Writer(seed)
    body = writer.body(_Place(3, without, ""), 3)
    names = [op["name"] for op in ops(body) if "name" in op and op["op"] != "sleep"]
    if "inputs" in without and len(set(names)) < len(names):
        without |= {"force"}  # Nothing would tell the record of an undo from that of a later step.
    forms = [one for one in RETRIES if one not in without]
    return {**body, "operator": writer.random.choices(forms, k=2 if forms else 0)}


def ops(op: Op) -> Iterator[Op]:
    """Give an op and all in it."""
    yield op
    for part in op.get("parts", ()):
        yield from ops(part)


def renamed(op: Op) -> Op:
    """Return the same story with random words in place of its names, errors and results, and with sites of its own."""
    random, words = Random(), dict[str, str]()

    def word(old: Any) -> str:
        return words.setdefault(json.dumps(old), "".join(random.choices("bcdfghjklmnpqstvwxz", k=9)))

    twin: Op = json.loads(json.dumps(op))
    for one in ops(twin):
        one.update({field: word(one[field]) for field in ("name", "error", "result") if field in one})
        one.update({field: f"{one[field]}r" for field in ("at", "scope", "of", "saga") if field in one})
    return twin

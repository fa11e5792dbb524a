"""Generates deterministic programs as data. An interpreter in each SDK runs them.

| op | what the interpreter does |
|---|---|
| `step` | a step `name` that takes up to `ms`, and fails with the chance `fails`; perhaps with `retries` |
| `seq`, `loop` | its `parts` in order; a loop twice |
| `all` | its `parts` in parallel |
| `first`, `race` | a race of its `parts`: with `task.first`, or with the means of the language |
| `try` | its first part, and after a failure the second |
| `nest` | a step `name` around its `parts` |
| `hold` | its `parts` under the exclusive key `name` |
| `sleep`, `receive`, `ask` | that wait, for at most `ms` |
| `child` | spawns and gathers a child that runs its `parts`, and then dies if `dies` is set |
| `crash` | fails the first attempt, outside of any step |

A `try` and a race end with a step, by which the program acts on their outcome. Names repeat on purpose.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from random import Random
from typing import Any

Op = dict[str, Any]

LEAVES = ("step", "step", "step", "step", "sleep", "receive", "receive", "ask", "crash")
INNER = ("seq", "loop", "all", "all", "first", "first", "race", "try", "try", "nest", "nest", "child", "hold")


@dataclass(frozen=True)
class _Place:
    depth: int
    without: frozenset[str]
    may_fail: bool = True
    is_caught: bool = False

    def inner(self, *without: str, **changes: Any) -> _Place:
        return replace(self, depth=self.depth - 1, without=self.without.union(without), **changes)


def program(seed: int, without: frozenset[str]) -> Op:
    """Return the program of a seed, without some kinds of ops."""
    random = Random(seed)
    return {"op": "seq", "parts": [_op(random, _Place(3, without)) for _ in range(random.randint(2, 3))]}


def signals(op: Op) -> list[str]:
    """Return the names of as many signals as a program can receive."""
    if op["op"] == "receive":
        return [op["name"]]
    return [name for part in op.get("parts", ()) for name in signals(part)] * (2 if op["op"] == "loop" else 1)


def _step(random: Random, fails: float) -> Op:
    return {"op": "step", "name": random.choice("ab"), "ms": random.choice([0, 0, 5, 40]), "fails": fails}


def _op(random: Random, place: _Place) -> Op:
    kinds = INNER if random.random() < place.depth / 4 else LEAVES
    kind = random.choice([one for one in kinds if one not in place.without])
    ms = random.choice([0, 10, 80])

    def parts(inner: _Place, least: int = 1) -> Op:
        return {"op": kind, "parts": [_op(random, inner) for _ in range(random.randint(least, least + 1))]}

    match kind:
        case "step":
            step = _step(random, random.choice([0, 0, 0.3]) * place.may_fail)
            return {**step, "retries": 30} if random.random() < 0.1 and "retries" not in place.without else step
        case "sleep":
            return {"op": kind, "name": "nap", "ms": ms}
        case "receive" | "ask":
            is_limited = random.random() < 0.3 and (kind == "receive" or "retries" not in place.without)
            return {"op": kind, "name": random.choice("xy"), "ms": ms if is_limited else None}
        case "all" | "first":
            # Languages differ in what happens to the other branches after a failure that is caught.
            branch = place.inner(may_fail=place.may_fail and not (place.is_caught and kind == "all"))
            # A pool of threads goes on after a failure, which is then followed by other calls.
            op = parts(place.inner("crash", may_fail=False) if "race" in place.without else branch, 2)
            for n, part in enumerate(op["parts"]):
                _rename(part, str(n))
            return op
        case "race":
            return {"op": kind, "parts": [_step(random, 0), _step(random, 0), {"op": "sleep", "name": "nap", "ms": ms}]}
        case "try":
            body = [_op(random, place.inner("crash", may_fail=True, is_caught=True)), _step(random, 0.5)]
            return {"op": kind, "parts": [{"op": "seq", "parts": body}, _op(random, place.inner())]}
        case "nest":
            return {**parts(place.inner("crash")), "name": random.choice(["a", "tool/%"])}
        case "hold":
            return {**parts(place.inner("hold", "receive", "ask", "child")), "name": f"key{random.randrange(200)}"}
        case "child":
            dies = place.is_caught and place.may_fail and random.random() < 0.5
            return {**parts(place.inner("receive", may_fail=True, is_caught=False)), "dies": dies}
        case "crash":
            return {"op": kind}
    return parts(place.inner())


def _rename(op: Op, suffix: str) -> None:
    """Give a branch its own signals: a second open `receive` of one name is reported as a mistake."""
    if op["op"] == "receive":
        op["name"] += suffix
    for part in op.get("parts", ()):
        _rename(part, suffix)

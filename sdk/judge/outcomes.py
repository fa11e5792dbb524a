"""Judges what the world has seen of one story. It knows none of the rules of replay."""

from __future__ import annotations

import itertools
import json
from collections import defaultdict
from collections.abc import Iterator

from oracle import Line
from programs import Op
from stories import ops

REACTS = {"catch", "again", "saga", "cancel"}


def _eras(lines: list[Line]) -> list[list[Line]]:
    """Each `retry --from` begins the story again."""
    starts = [0, *(n for n, line in enumerate(lines) if line[2:4] == ("operator", "from")), len(lines)]
    return [lines[start:end] for start, end in itertools.pairwise(starts)]


def _of_effects(sites: dict[str, Op], lines: list[Line]) -> Iterator[str]:
    keys: dict[str, str] = {}
    got, undone, cancelled = set[str](), set[str](), set[int]()
    is_forced = False
    for task, _, what, site, value in lines:
        if what == "operator":
            is_forced, cancelled = is_forced or site == "force", set()
            if site == "force":  # That says that nothing was undone.
                keys = {at: key for at, key in keys.items() if "of" not in sites[at]}
                got = {at for at in got if "of" not in sites[at]}
        elif what == "cancelled":
            cancelled.add(task)
        elif what == "paid":
            got.add(site)
            if json.loads(value) != sites[site]["result"]:
                yield f"the step at {site} has got the result of another one"
        elif what == "effect":
            op, (how, key) = sites[site], value.split(" ")
            if how != "no" and keys.setdefault(site, key) != key:
                yield f"the effect at {site} has had two keys"
            if site in got:
                yield f"the effect at {site} was repeated after its result"
            if site in undone and not is_forced:
                yield f"the effect at {site} has followed its compensation"
            if task in cancelled and not op["shielded"]:
                yield f"the effect at {site} has followed the cancel"
            undone.update([op["of"]] if "of" in op else ())


def _of_end(sites: dict[str, Op], lines: list[Line], task: int, state: str) -> Iterator[str]:
    ends = {line.site: line for line in lines if line.what == "end"}
    paid = {(line.site, line.fence) for line in lines if line.what == "paid"}
    for site, _ in paid:
        if (end := ends.get(sites[site]["scope"])) and (site, end.fence) not in paid:
            yield f"the scope {end.site} has ended without knowing of the effect at {site}"
    had_effect = {line.site for line in lines if line.what == "effect" and line.value.startswith("ok")}
    has_begun = {line.site for line in lines if line.what == "effect"}
    for line in lines if state in ("done", "cancelled") else ():
        if line.what == "owes" and line.task == task and line.site not in had_effect:
            undo = sites[line.site]
            if undo["saga"] not in ends and undo["of"] in has_begun:
                yield f"it is {state} without the compensation at {line.site}"


def faults(story: Op, lines: list[Line], task: int, state: str) -> Iterator[str]:
    """Name each broken promise."""
    sites, eras = {op["at"]: op for op in ops(story) if "at" in op}, _eras(lines)
    for era in eras:
        yield from _of_effects(sites, era)
    if not any(line[2:4] == ("operator", "force") for line in eras[-1]):
        yield from _of_end(sites, eras[-1], task, state)
    may_end = any(op["op"] in REACTS or "no" in op.get("tries", ()) or op.get("retries") for op in ops(story))
    if state not in (("done", "dead", "cancelled") if may_end else ("done",)):
        yield f"it is {state}"


def outcome(lines: list[Line], state: str) -> dict[str, list[str]]:
    """Return what must be the same for a story and its renamed twin: the tries of each effect, and the retries."""
    seen: defaultdict[str, list[str]] = defaultdict(list, state=[state])
    keys: defaultdict[str, dict[str, int]] = defaultdict(dict)
    for _, _, what, site, value in lines:
        if what == "effect":
            own, (how, key) = keys[site], value.split(" ")
            seen[site.removesuffix("r")].append(f"{how} with key {own.setdefault(key, len(own) + 1)}")
        elif what in ("operator", "refused"):
            seen["operator"].append(f"{what} {site}")
    return seen

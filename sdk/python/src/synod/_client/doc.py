"""A copy of a doc that is edited offline and synchronised later.

The text of a copy is the same in every SDK of Synod, so that a file can be moved between programs.
"""

from __future__ import annotations

import json
import time
from typing import Any

from .._values.blake3 import blake3
from .._values.canonical import canonical
from .._values.merge import KEY_MAX, RULES, STAMPED, Entry, Rule, Stamp, State
from ..verbs.errors import ConflictError, InvalidError

Tip = tuple[int, int]
"""The number of an edit of this copy, and the hash over all its edits up to there."""

PAST_MAX = 100


class DocCopy:
    """A copy of a doc.

    Args:
        doc: The name of the doc.
        actor: `AGENT@PLACE`, such as `heron@laptop`: the agent that will synchronise the copy, and a place name that
            no other copy of this agent ever uses.
    """

    def __init__(self, doc: str, actor: str) -> None:
        agent, at, place = actor.partition("@")
        if not (agent and at and place) or len(actor.encode()) > 265 or not actor.isprintable():
            raise InvalidError(f"`{actor}` is not a valid name for a copy; use AGENT@PLACE, such as `heron@laptop`")
        self.doc, self.actor = doc, actor
        self.state = State()
        self.id: int | None = None
        self.rule: Rule = "last"
        self.rules: dict[str, Rule] = {}
        self.declared: set[str] = set()
        self.was: Tip | None = None
        self.past: list[Tip] = []
        self.traces: list[Tip] = []
        self.made = self.heard = 0

    @property
    def pending(self) -> int:
        """How many own edits the node has not seen, as far as the copy knows."""
        return max(0, self.made - self.heard)

    @property
    def digest(self) -> str:
        """The hash of the state. Copies with the same edits have the same digest, and so has the node."""
        return self.state.digest()

    def rule_of(self, key: str) -> Rule:
        """The merge rule of a key."""
        return self.rules.get(key, self.rule)

    def declare(self, key: str, rule: Rule) -> None:
        """Set the merge rule of a key that has no value here. The next sync sends it to the node."""
        _check_key(key)
        if rule not in RULES:
            raise InvalidError(f"`{rule}` is not a merge rule; the rules are {', '.join(RULES)}")
        if self.rule_of(key) != rule and self.state.has(key):
            raise ConflictError(f"`{key}` has a value and merges by `{self.rule_of(key)}`; remove the key first")
        self.rules[key] = rule
        self.declared.add(key)

    def write(self, key: str, value: Any, *, ms: int | None = None) -> None:
        """Write a key by its rule: add to a `sum`, add an element to a `set`, replace the value under `last`."""
        self._edit(key, "write", canonical(value), ms)

    def remove(self, key: str, *value: Any) -> None:
        """Remove one value of a key, or all its values, as far as this copy knows them."""
        self._edit(key, "remove", canonical(value[0]) if value else None, None)

    def read(self, key: str) -> Any:
        """Read a key by its rule. Without a value this is `None`, 0, an empty list or `False`."""
        return self.state.read(key, self.rule_of(key))

    def values(self) -> dict[str, Any]:
        """Every key that has a value or a declared rule, with its value."""
        return {key: self.read(key) for key in sorted({*self.rules, *self.state.keys()})}

    def join(self, other: State) -> None:
        """Merge the state of another copy, without a node."""
        self.state.join(other)

    def _edit(self, key: str, change: str, value: str | None, ms: int | None) -> None:
        _check_key(key)
        rule = self.rule_of(key)
        stamp = _next(self.state.clock(), ms) if rule in STAMPED else (0, 0)
        delta = self.state.edit(self.actor, key, rule, change, value, stamp)
        self._trace(delta)
        self.made += bool(delta.seen.of)

    def _trace(self, delta: State) -> None:
        """Add own edits to the running hash, by which the node recognises a copy that was restored from a backup."""
        for _, n in delta.entries:
            before = self.traces[-1][1] if self.traces else self.was[1] if self.was else 0
            digest = blake3(before.to_bytes(8, "little") + delta.text().encode())
            self.traces.append((n, int.from_bytes(digest[:8], "little") >> 12))

    def stamp_anew(self, ms: int | None = None) -> int:
        """Give new timestamps to own unseen edits that lie in the future, and return their number."""
        ms = _now() if ms is None else ms
        heard = self.was[0] if self.was else 0
        entries = sorted(self.state.entries.items(), key=lambda item: item[0])
        wrong = [
            (dot, entry)
            for dot, entry in entries
            if dot[0] == self.actor and dot[1] > heard and entry.stamp and entry.stamp[0] > ms
        ]
        right = [entry.stamp for dot, entry in entries if entry.stamp and (dot, entry) not in wrong]
        clock = max(right, default=(0, 0))
        for (actor, n), entry in wrong:
            clock = _next(clock, ms)
            delta = State()
            delta.seen.add(actor, n, n)
            again = Entry(entry.key, entry.rule, entry.value, clock)
            delta.put((actor, self.state.seen.last(actor) + 1), again)
            self.state.join(delta)
            self._trace(delta)
        return len(wrong)

    def text(self) -> str:
        """Write the copy as JSON for `parse`."""
        copy = {
            "doc": self.doc,
            "actor": self.actor,
            "id": self.id,
            "rule": self.rule,
            "rules": self.rules,
            "declared": sorted(self.declared),
            "was": _tip(self.was),
            "past": [_tip(tip) for tip in self.past],
            "traces": [_tip(tip) for tip in self.traces],
            "edits": {"made": self.made, "heard": self.heard},
            "state": json.loads(self.state.text()),
        }
        return json.dumps(copy, indent=2, sort_keys=True, ensure_ascii=False) + "\n"

    @staticmethod
    def parse(text: str) -> DocCopy:
        """Read the text that `text` wrote, here or in another SDK."""
        try:
            copy = json.loads(text)
            read = DocCopy(copy["doc"], copy["actor"])
            read.id, read.rule, read.rules = copy["id"], copy["rule"], copy["rules"]
            read.declared = set(copy["declared"])
            read.was = (copy["was"]["n"], copy["was"]["trace"]) if copy["was"] else None
            read.past = [(tip["n"], tip["trace"]) for tip in copy["past"]]
            read.traces = [(tip["n"], tip["trace"]) for tip in copy["traces"]]
            read.made, read.heard = copy["edits"]["made"], copy["edits"]["heard"]
            read.state = State.parse(copy["state"])
        except (ValueError, KeyError, TypeError) as error:
            raise InvalidError(
                f"this is not a copy of a doc ({error!r}); restore the file, or create a new copy"
            ) from None
        return read


def _tip(tip: Tip | None) -> dict[str, int] | None:
    return {"n": tip[0], "trace": tip[1]} if tip else None


def _next(clock: Stamp, ms: int | None) -> Stamp:
    """The stamp of a hybrid logical clock: later than all that the copy knows, and at least the wall clock."""
    ms = _now() if ms is None else ms
    return (ms, 0) if ms > clock[0] else (clock[0], clock[1] + 1)


def _now() -> int:
    return time.time_ns() // 1_000_000


def _check_key(key: str) -> None:
    if not 0 < len(key.encode()) <= KEY_MAX or any(ord(letter) < 32 or 127 <= ord(letter) < 160 for letter in key):
        raise InvalidError(f"a key takes 1 to {KEY_MAX} bytes without control characters")

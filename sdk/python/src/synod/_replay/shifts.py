"""Stops a loop whose items would get each other's records after a failed step was repeated.

    recorded:   check#1 pay#1   check#2 (failed)         check#3 pay#2
    repeated:   check#1 pay#1   check#2          pay#2   check#3 pay#3

The second item would get the payment of the third, and the third would be paid again.
The sign is a call whose record has followed a call that this run has yet to make.
A call that it never makes says nothing: that was the handler of the failure.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from .records import Records
    from .steps import Call, Fields, Key


class Jump(NamedTuple):
    """A call has got a record out of turn."""

    over: Key
    """The call that its record has followed."""
    after: Key
    """The repeated step."""


def _number(record: Fields) -> int:
    return int(record.get("number") or record.get("order", 0))


def _is_idle(key: Key) -> bool:
    """Whether any record of this name serves as well as another."""
    return key.kind == "sleep" or key.is_bookkeeping


class Shifts:
    """What one scope knows about the order of its calls."""

    __slots__ = ("_by_number", "_has_failed", "_is_parallel", "_jumps", "_made", "_mistaken", "_newest", "_usual")

    def __init__(self) -> None:
        self._made: set[Key] = set()
        self._usual: set[str] = set()
        """The names that it has called, except for those that only handle failures."""
        self._newest: tuple[int, Key] | None = None
        """Its newest outcome. With branches it is the last one, because they reach their calls in any order."""
        self._has_failed = self._is_parallel = False
        self._by_number: dict[int, tuple[Key, Fields]] = {}
        self._jumps: dict[str, Jump] = {}
        self._mistaken: dict[tuple[str, int], Key] = {}
        """For the name and input of each record that a call with another input has got: the repeated step."""

    def note_outcome(self, key: Key, number: int, record: Fields) -> None:
        if not _is_idle(key):
            self._has_failed = record.get("state") == "failed" and key.kind != "child"
            if self._is_parallel or not self._newest or number > self._newest[0]:
                self._newest = number, key

    def check(self, records: Records, call: Call, *, has_order: bool) -> str | None:
        """Note a call. Return the reason if the run must not go on."""
        key = call.key
        if _is_idle(key):
            return None
        self._made.add(key)
        self._is_parallel |= bool(call.scope.calls)
        if not self._has_failed or key._replace(occurrence=2) not in records.by_key:
            self._usual.add(key.name)
        if call.is_adapted or call.node or not self._newest:
            return None
        record, after = records.by_key.get(key, {}), None
        if call.input is not None and record.get("input") != call.input:
            after = self._mistaken.get((key.name, call.input))
        elif call.input is not None and _has_own_input(records, call):
            return None
        jump = self._jumps.get(key.name)
        if jump and jump.over in self._made and jump.over.name in self._usual:
            after = jump.after
        if not after and 0 < _number(record) < self._newest[0]:
            after = self._take_older(records, call, record, self._newest[1], has_order=has_order)
        return _reason(key, after) if after else None

    def _take_older(self, records: Records, call: Call, record: Fields, after: Key, *, has_order: bool) -> Key | None:
        """Look at a call whose record is older than an outcome that the scope has got."""
        key = call.key
        if record.get("input", call.input) != call.input:
            self._mistaken[key.name, record["input"]] = after
        over = self._followed(records, key, record) if has_order else None
        if not over or over in self._made or over.name == key.name:
            return None
        self._jumps.setdefault(key.name, Jump(over, after))
        return after if over.name in self._usual and key._replace(occurrence=2) in records.by_key else None

    def _followed(self, records: Records, key: Key, record: Fields) -> Key | None:
        """Return the call whose outcome had come last when a record's call was made."""
        if not self._by_number:
            own = (one for one in records.by_key.copy().items() if one[0].inside == key.inside)
            self._by_number = {n: one for one in own for n in (one[1].get("number"), one[1].get("order")) if n}
        while found := self._by_number.get(min(record.get("place", _number(record)), _number(record) - 1)):
            key, record = found
            if not _is_idle(key):
                return key
        return None


def _has_own_input(records: Records, call: Call) -> bool:
    """Whether its input tells it from the calls next to it."""
    others = (records.by_key.get(call.key._replace(occurrence=call.key.occurrence + n), {}) for n in (-1, 1))
    return any(other.get("input", call.input) != call.input for other in others)


def _reason(key: Key, after: Key) -> str:
    return (
        f"the calls of `{key.name:.60}` would get each other's records, because the loop has taken another way after "
        f"`{after.name:.60}#{after.occurrence}`; complete that item and the other failed ones in a new task, "
        "and put the item into the names of these steps"
    )

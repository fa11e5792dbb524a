"""Stops a loop whose items would get each other's records after a failed step was repeated.

    recorded:   check#1 pay#1   check#2 (failed)         check#3 pay#2
    repeated:   check#1 pay#1   check#2          pay#2   check#3 pay#3

The second item would get the payment of the third, and the third would be paid again.
A call *jumps* if its record has followed a call that this run has not made, as `pay#2` has followed `check#3`.
That alone says nothing, because the other call may be the handler of the failure. These are the signs:

- The run makes the other call later, or makes calls with its name outside of handlers.
- The call after a jump is new, and another item had its like there: `ship 2` in the place of `ship 3`.
- In a pool that a repeat has left with fewer branches, the call follows another one with that name.
- Its record lies behind a result that an operator has forgotten, and another branch is still repeating that step.
- A call has the input of a record that another call has got.
- A loop behind the repeated steps has grown: after the last record of its name, a further step reads its key.

With names of their own, items keep their records, but those may be *outdated*.
A step that has used its key stops the run if it now has another input, or if the repeat has taken its place.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, NamedTuple

from .doubts import only_tells
from .items import NUMBERED, series

if TYPE_CHECKING:
    from .records import Records
    from .steps import Call, Fields, Key

RANDOM = "(random)"
"""Its shift does harm only if a new step uses the number, and not if it only sets a pause."""
FORGOTTEN = 2**31
"""From this `restarts` on, a reopened failure stands for a result that an operator has forgotten."""


class Jump(NamedTuple):
    """A call has got a record out of turn."""

    over: Key
    """The call that its record has followed."""
    reason: str


def _number(record: Fields) -> int:
    return int(record.get("number") or record.get("order", 0))


def _place(record: Fields) -> int:
    return int(min(record.get("place", _number(record)), _number(record) - 1))


def _stem(name: str) -> str:
    """Return what the calls of all items have in common."""
    return re.split(r"[\W\d_]", name, maxsplit=1)[0]


def _is_idle(key: Key) -> bool:
    """Whether any record of this name serves as well as another."""
    return key.kind == "sleep" or (key.is_bookkeeping and key.name != RANDOM)


class Shifts:
    """What one scope knows about the order of its calls."""

    def __init__(self) -> None:
        self.at_key: dict[Key, str] = {}
        """The steps that must not read their keys, with the reasons."""
        self._made: set[Key] = set()
        self._usual: set[str] = set()
        """The names that it has called, except for those that only handle failures."""
        self._repeats: dict[Key, None] = {}
        self._mended: list[Key] = []
        """Those that had failed, the oldest first. An operator has asked for the others."""
        self._forgotten: dict[int, Key] = {}
        """The others, by the numbers of their forgotten records."""
        self._firsts: dict[str, int] = {}
        self._lasts: dict[str, int] = {}
        """The position of the first call with each name, and of the last one with each stem."""
        self.is_volatile = False
        """Whether an input differs by itself: the program passes a time, a token or its attempt."""
        self._newest: tuple[int, Key] | None = None
        """Its newest outcome. With branches only repeats count, because the others come in any order."""
        self._is_behind = self._has_failed = self._is_parallel = False
        """Whether its last outcome is older than that, and whether it is a failure."""
        self._last_name = ""
        """That of its last outcome."""
        self._forked: str | None = None
        """That of a call since then."""
        self._openers: set[str] = set()
        """The names with which branches begin."""
        self._by_number: dict[int, tuple[Key, Fields]] = {}
        self._next: set[tuple[Key | None, str]] = set()
        """Each recorded call, with the stems of those that have followed it."""
        self._jumps: dict[str, Jump] = {}
        self._last_jump: tuple[Key, str] | None = None
        self._is_out_of_turn = False
        self._older: dict[tuple[str, int | None], str] = {}
        """The names of the older records that calls have got after a repeat; also with an input that was not theirs."""

    def note_outcome(self, key: Key, number: int, record: Fields) -> None:
        if not _is_idle(key):
            self._has_failed = record.get("state") == "failed" and key.kind != "child"
            newest = self._newest[0] if self._newest else 0
            self._is_behind, self._last_name, self._forked = number < newest, key.name, None
            if number > newest and (key in self._repeats or (self._is_out_of_turn and not self._is_parallel)):
                self._newest = number, key

    def check(self, records: Records, call: Call, *, has_order: bool) -> str | None:
        """Note a call. Return the reason if the run must not go on."""
        key, record = call.key, records.by_key.get(call.key, {})
        if _is_idle(key):
            return None
        last_jump, self._last_jump = self._last_jump, None
        self._made.add(key)
        self._is_parallel |= bool(call.scope.calls)
        self._openers.update((self._forked, key.name) if self._forked else ())
        self._forked = key.name
        is_other = call.input is not None and record.get("input") != call.input
        self.is_volatile |= is_other and "input" in record and not self._repeats
        if record.get("reopened") or (records.is_out_of_turn and "tries" in record):
            self._repeats[key] = None
            self._mended += [key] * (record.get("restarts", 0) < FORGOTTEN)
        if record.get("restarts", 0) >= FORGOTTEN:
            self._forgotten[2**32 - 1 - record["restarts"]] = key
        self._lasts[_stem(key.name)] = len(self._made)
        first = self._firsts.setdefault(key.name, len(self._made))
        self._is_out_of_turn = records.is_out_of_turn or bool(self._repeats)
        if not self._has_failed or not _is_repeated(records, key):
            self._usual.add(key.name)
        if last_jump and not record and (last_jump[0], _stem(key.name)) in self._next:
            return last_jump[1]
        is_armed = self._newest or self._repeats or self._forgotten
        if call.is_adapted or call.node or not is_armed or _has_own_input(records, call, record):
            return None
        if has_order and self._is_swapped(records, key, record):
            return _reason(key, next(iter(self._repeats)))
        if has_order and (overtaken := self._overtaken(records, call, record)):
            return _reason(key, overtaken)
        if is_other and (key.name, call.input) in self._older:
            return self._older[key.name, call.input]
        jump = self._jumps.get(key.name)
        if jump and jump.over in self._made and jump.over.name in self._usual:
            return jump.reason
        is_further = not record and self._is_behind and (key.name, None) in self._older
        if is_further and any(self._lasts[_stem(one.name)] < first for one in self._mended):
            self.at_key[key] = self._older[key.name, None]
        if not self._newest or not 0 < _number(record) < self._newest[0]:
            return None
        reason = _reason(key, self._newest[1])
        if is_other and "input" in record:
            self._older[key.name, record["input"]] = reason
        return self._take_older(records, key, record, reason) if has_order else None

    def outdated(self, task: int, records: Records, key: Key, record: Fields) -> str | None:
        """Take a call whose record has another input. Return the reason if the run must not go on."""
        if not record.get("keyed") or self.is_volatile or records.is_kept or only_tells(key.name):
            return None
        newer = (one for one in self._mended if records.by_key.get(one, {}).get("order", 0) > record["order"])
        if not (repeat := next(newer, None)):
            return None
        jump = self._jumps.get(key.name)
        if _is_repeated(records, key) or (jump and _stem(jump.over.name) in self._lasts):
            return _reason(key, repeat)
        return _outdated(task, key, repeat, "now has another input")

    def displaced(self, task: int, records: Records) -> str | None:
        """Return the reason if the function has ended without an item that a repeat has replaced, as under a cap."""
        if not self._mended or records.is_kept:
            return None
        since = min(records.by_key.get(one, {}).get("order", records.highest) for one in self._mended)
        keyed = [one for one in records.by_key.copy().items() if one[1].get("keyed") and not one[0].inside]
        added = {series(key.name) for key, record in keyed if key in self._made and record["order"] >= since}
        for key, record in keyed:
            if key not in self._made and NUMBERED.search(key.name) and series(key.name) in added:
                over = self._followed(records, key, record)
                if over in self._made and records.by_key.get(over, record).get("order", 0) < record["order"]:
                    return _outdated(task, key, self._mended[0], "is not called any more")
        return None

    def _is_swapped(self, records: Records, key: Key, record: Fields) -> bool:
        """Whether a branch of a pool would get the record of another one."""
        is_open = self._is_parallel and self._repeats and record and key.name not in self._openers
        over = self._followed(records, key, record) if is_open and _is_repeated(records, key) else None
        return bool(over and over.name == self._last_name != key.name and over not in self._made)

    def _overtaken(self, records: Records, call: Call, record: Fields) -> Key | None:
        """Return the step that holds up the branch of a record, because an operator has forgotten its result."""
        is_open = self._is_parallel and self._forgotten and record and _is_repeated(records, call.key)
        if is_open and self._followed(records, call.key, record) not in self._made:
            for old, key in self._forgotten.items():
                repeat = records.by_key.get(key, {})
                is_repeating = repeat.get("reopened") or repeat.get("order", 0) > call.seen
                if old <= _place(record) and key != call.key and is_repeating:
                    return key
        return None

    def _take_older(self, records: Records, key: Key, record: Fields, reason: str) -> str | None:
        """Look at a call whose record is older than an outcome that the scope has got."""
        self._older.setdefault((key.name, None), reason)
        over = None if self._is_parallel and self._is_behind else self._followed(records, key, record)
        if not over or over in self._made or over.name == key.name:
            return None
        is_repeated = _is_repeated(records, key)
        self._last_jump = (key, reason) if is_repeated else None
        if key.name == RANDOM:
            return None
        self._jumps.setdefault(key.name, Jump(over, reason))
        # The next item's own call of the repeated step may have followed a handler with a usual name, such as `log`.
        may_be_next = any(one.name == key.name for one in self._repeats) and not record.get("reopened")
        return reason if is_repeated and over.name in self._usual and not may_be_next else None

    def _followed(self, records: Records, key: Key, record: Fields) -> Key | None:
        """Return the call whose outcome had come last when a record's call was made."""
        if not self._by_number:
            own = [one for one in records.by_key.copy().items() if one[0].inside == key.inside]
            self._by_number = {n: one for one in own for n in (one[1].get("number"), one[1].get("order")) if n}
            self._next = {(self._followed(records, *one), _stem(one[0].name)) for one in own}
        while found := self._by_number.get(_place(record)):
            key, record = found
            if not _is_idle(key):
                return key
        return None


def _is_repeated(records: Records, key: Key) -> bool:
    return key._replace(occurrence=2) in records.by_key


def _has_own_input(records: Records, call: Call, record: Fields) -> bool:
    """Whether a record has the input of this call, and that tells it from the calls next to it."""
    if call.input is None or record.get("input") != call.input:
        return False
    others = (records.by_key.get(call.key._replace(occurrence=call.key.occurrence + n), {}) for n in (-1, 1))
    return any(other.get("input", call.input) != call.input for other in others)


def _reason(key: Key, after: Key) -> str:
    return reason_for(f"the calls of `{key.name:.60}`", f"the repeat of `{after.name:.60}#{after.occurrence}`")


def reason_for(calls: str, repeat: str) -> str:
    return (
        f"after {repeat}, {calls} would get each other's records; `synod queue steps` shows what has succeeded by "
        "now, so do only the rest in a new task; in the code, put each item into a step with a name of its own"
    )


def _outdated(task: int, key: Key, repeat: Key, how: str) -> str:
    return (
        f"`{key.name:.60}` has had its effect before the repeat of `{repeat.name:.60}`, and {how}; "
        f"`synod queue steps {task}` shows what has succeeded, so correct the difference by hand or in a new task; "
        f"`synod queue retry {task} --keep` goes on with all old results; "
        "in the code, raise the errors of a batch before any step that depends on its other items"
    )

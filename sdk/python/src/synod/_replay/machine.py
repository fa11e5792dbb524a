"""The rules of a run, without I/O: which call gets its outcome next, and when the node is needed.

    open ──▶ begin ──▶ learn its record ──▶ deliver        whenever the program is at rest,
      └────── an earlier run has recorded it ──┘           the open call with the lowest number goes first

A first run and a replay differ only in what `Records` has at the start.
"""

from __future__ import annotations

import heapq
import itertools
from collections.abc import Iterable
from enum import Enum, auto

from .nodes import has_owner, node_of, visit
from .records import CANCEL, CHECKPOINT, Outcome, Records, is_forced, is_marked, key_of
from .steps import Call, Fields, Key, Scope, Stage
from .turns import Turns

CHILDREN_MAX = 10_000
"""The most children in one `suspend`. The others are sent when these have ended."""


class Phase(Enum):
    """What may happen in a run. It only moves down this list, except from `CANCELLING` to `RUNNING`."""

    RUNNING = auto()
    CANCELLING = auto()
    """No step begins until the cancel of the task is an outcome."""
    STOPPING = auto()
    """No step begins: a budget is used up, or the worker stops."""
    CLOSED = auto()
    """The function gets no more outcomes, but running steps still record."""
    GONE = auto()
    """The worker no longer holds the task."""


class Need(Enum):
    """What a run needs from the node when it has nothing to deliver or begin."""

    NOTHING = auto()
    WATCH = auto()
    """Steps run, and waits may end next to them."""
    SUSPEND = auto()
    RELEASE = auto()


def is_acted_on(record: Fields) -> bool:
    """Whether a run that leaves this record out has departed from the earlier ones."""
    if is_forced(record) or CHECKPOINT.fullmatch(record["name"]):
        return False
    return bool(record["state"] != "failed" and record["kind"] != "answer" and record.get("digest") != Turns.MARK)


class Replay:
    """The calls of one run."""

    def __init__(self, task: object, records: Records, *, is_ordered: bool) -> None:
        self.records, self.root = records, Scope(task, has_calls=True)
        self.phase, self.is_over = Phase.RUNNING, False
        self.fresh: dict[Call, None] = {}
        """Steps and spawns that have no outcome, and have not begun."""
        self.running: set[Call] = set()
        self.unordered: set[Call] = set()
        """Running steps that deliver their outcomes themselves."""
        self.waits: dict[Call, None] = {}
        """Waits that have no outcome."""
        self.ready: dict[Call, Outcome] = {}
        self.has_new_waits = False
        """Whether the node has yet to hear of the waits, or may end one of them now."""
        self.is_adapted = False
        """Whether an adapter makes calls. Frameworks resume from checkpoints, and their branches have no order."""
        self.agents = 0
        """How many agents of adapters are running, without their sub-agents."""
        self.coming: set[int] = set()
        """The recorded ends of running graphs. Later outcomes wait for them."""
        self._is_ordered, self._places = is_ordered, itertools.count(1)
        self._lowest: list[tuple[int, int, Call]] = []

    def enter(self, phase: Phase) -> None:
        if phase.value > self.phase.value and not (phase is Phase.CANCELLING and CANCEL in self.records.by_key):
            self.phase, self.is_over = phase, phase in (Phase.CLOSED, Phase.GONE)

    def call(self, scope: Scope, kind: str, name: str, wanted: Iterable[int] = ()) -> Call:
        """Count a call. It takes the first of the wanted occurrences that is free, or else the next one."""
        if (node := node_of()) or self.records.has_nodes:
            return self._call_of_node(scope, kind, name, wanted, node)
        return self._count(scope, kind, name, wanted)

    def _call_of_node(self, scope: Scope, kind: str, name: str, wanted: Iterable[int], node: str | None) -> Call:
        """Count a call, and pass by the occurrences of other nodes."""
        if not has_owner(kind, name):
            return self._count(scope, kind, name, wanted)
        later = itertools.chain(wanted, itertools.count(scope.counts.get((kind, name), 0) + 1))
        own = (n for n in later if self.records.owner(Key(scope.path, kind, name, n)) in (None, node))
        (call := self._count(scope, kind, name, own)).node = node
        return call

    def _count(self, scope: Scope, kind: str, name: str, wanted: Iterable[int]) -> Call:
        count = scope.counts.get((kind, name), 0)
        if not wanted and not scope.taken:
            scope.counts[kind, name] = count + 1
            return self.call_as(scope, Key(scope.path, kind, name, count + 1))
        free = (n for n in wanted if n > count and (kind, name, n) not in scope.taken)
        scope.taken.add((kind, name, occurrence := next(free, count + 1)))
        while (kind, name, count + 1) in scope.taken:
            scope.taken.remove((kind, name, count := count + 1))
        scope.counts[kind, name] = count
        return self.call_as(scope, Key(scope.path, kind, name, occurrence))

    def call_with(self, scope: Scope, kind: str, name: str, input: int | None) -> Call:
        """Count a call. If the next record has another input, it prefers one with its own."""
        own = self.records.by_input.get((scope.path, kind, name, input), ())
        if own:
            usual = self.records.by_key.get(Key(scope.path, kind, name, scope.counts.get((kind, name), 0) + 1), {})
            own = () if usual.get("input", input) == input and (usual or self._is_ordered) else own
        return self.call(scope, kind, name, sorted(own))

    def question(self, scope: Scope, words: str, options: list[str]) -> Call:
        """Count a question. It takes the first free occurrence that has no other options."""
        records = ((n, self.records.by_key.get(Key(scope.path, "answer", words, n))) for n in itertools.count(1))
        return self.call(
            scope, "answer", words, (n for n, one in records if not one or one.get("options", []) == options)
        )

    def call_as(self, scope: Scope, key: Key) -> Call:
        """Make a call with this identity."""
        self.records.claim(key)
        scope.has_calls = True
        call = Call(key, scope, scope.seen, place=next(self._places), is_shielded=scope.is_shielded, visit=visit.get())
        if call.visit:
            call.visit.note(call)
        return call

    def is_new(self, call: Call) -> bool:
        """Whether a step or a spawn comes after all that earlier runs have recorded, and before any cancel."""
        records = self.records
        if not call.work or call.key in records.by_key or CANCEL in records.by_key or records.withdrawal(call.key):
            return False
        return not records.unclaimed(call.key.inside, is_acted_on) and not call.node

    def open(self, call: Call) -> None:
        """Take a call that the program has begun to await."""
        call.scope.calls[call] = None
        if not self._review(call):
            (self.fresh if call.work else self.waits)[call] = None
            self.has_new_waits |= not call.work

    def _review(self, call: Call) -> bool:
        """Make a call ready if it has an outcome."""
        # The SDK releases a key in a scope of its own, also if the program has cancelled that step.
        is_of_program = call.scope.call or call.scope is self.root
        withdrawal = self.records.withdrawal(call.key) if self._is_ordered and is_of_program else None
        if not (outcome := (withdrawal["order"], withdrawal) if withdrawal else self.records.outcome(call)):
            return False
        self.fresh.pop(call, None)
        self.waits.pop(call, None)
        self.ready[call] = outcome
        if self._is_ordered:
            if len(self.ready) == 1:
                self._lowest.clear()
            heapq.heappush(self._lowest, (outcome[0], call.place, call))
        return True

    def refuse(self, call: Call, error: Exception) -> None:
        """End a wait with an error that has no record."""
        del self.waits[call]
        call.error, self.has_new_waits = error, True
        self.ready[call] = self.records.highest, {"kind": call.key.kind, "state": "unrecorded"}
        heapq.heappush(self._lowest, (self.records.highest, call.place, call))

    def first(self) -> Call | None:
        """Return the call whose outcome has the lowest number."""
        while self._lowest:
            number, _, call = self._lowest[0]
            if call in self.ready and self.ready[call][0] == number:
                return call
            heapq.heappop(self._lowest)
        return None

    def deliver(self, call: Call) -> Fields:
        """End a call that is ready, and return its record."""
        number, record = self.ready.pop(call)
        call.stage, call.scope.seen = Stage.DELIVERED, max(call.scope.seen, number)
        del call.scope.calls[call]
        call.scope.is_keyed |= bool(record.get("keyed")) or (record["state"] == "failed" and is_marked(record))
        call.scope.follows_step = record["kind"] == "step"
        if self.records.is_forced:
            call.scope.got.add(key_of(record) if call.key.kind == "gather" and "name" in record else call.key)
        return record

    def begin(self, call: Call) -> None:
        call.stage = Stage.RUNNING
        self.fresh.pop(call, None)
        self.running.add(call)

    def recorded(self, call: Call, record: Fields) -> None:
        """Take the record of a step or a spawn that this run has carried out."""
        self.records.add(call.key, record)
        self.running.discard(call)
        if call.stage is Stage.RUNNING:
            self._review(call)

    def learn(self, records: Iterable[Fields]) -> None:
        """Take the records of waits that have ended."""
        for record in records:
            if record["kind"] != "step":
                self.records.add(key_of(record), record)
        if self.phase is Phase.CANCELLING and CANCEL in self.records.by_key:
            self.phase = Phase.RUNNING
        for call in [*self.waits, *self.fresh]:
            self._review(call)
        self.has_new_waits = bool(self.waits)

    def withdraw(self, call: Call) -> list[Call]:
        """End a call without an outcome. Return it with the open calls inside of it, which end too."""
        if call.stage in (Stage.DELIVERED, Stage.WITHDRAWN):
            return []
        self.has_new_waits |= call in self.waits and call.key.kind in ("answer", "hold")
        call.stage = Stage.WITHDRAWN
        for calls in (self.fresh, self.waits, self.ready, call.scope.calls):
            calls.pop(call, None)
        return [call, *(self.withdraw_inside(call.inner) if call.inner else ())]

    def withdraw_inside(self, scope: Scope) -> list[Call]:
        return [one for call in list(scope.calls) for one in self.withdraw(call)]

    def expected(self, path: str) -> Fields | None:
        """Return the oldest record of a scope that this run still has to ask for."""
        return (self.records.own_unclaimed if self.is_adapted else self.records.unclaimed)(path, is_acted_on)

    def expected_of(self, path: str, node: str) -> Fields | None:
        """The same for the steps and children of a node."""
        own = (one for one in self.records.of_node(path, node) if one["kind"] in ("step", "child"))
        return next(filter(is_acted_on, own), None)

    def skipped(self, call: Call) -> Fields | None:
        """Return a record that earlier runs had made before this call, and that this run has not asked for."""
        is_new = call.key not in self.records.by_key and call not in self.ready and not call.key.is_bookkeeping
        if call.node and is_new and (oldest := self.expected_of(call.key.inside, call.node)):
            return oldest
        if not (oldest := self.expected(call.key.inside)):
            return None
        own = self.records.by_key.get(call.key)
        # Other calls cannot wait for the branch of an agent, which may take any time.
        if self.agents and (self.agents > 1 or own or not call.is_adapted):
            return None
        if own is None:
            return oldest if is_new and call.key.kind != "gather" else None
        return oldest if oldest["number"] < own.get("number", 0) and not call.key.is_bookkeeping else None

    def allows(self, call: Call | None) -> bool:
        """Whether a step may begin in this phase."""
        if self.phase is Phase.RUNNING or call is None:
            return self.phase is Phase.RUNNING
        if self.phase is Phase.CANCELLING:  # A step that has begun gets the cancel through the calls inside of it.
            return call.is_shielded or (call.stage is Stage.OPEN and call.key.path in self.records.entered)
        return call.is_free and self.phase is Phase.STOPPING

    def need(self) -> Need:
        # A step that only awaits the calls inside of it does not keep the task.
        is_busy = any(not (call.inner and call.inner.calls) for call in (*self.running, *self.unordered))
        if is_busy or self.ready or any(map(self.allows, self.fresh)):
            return Need.WATCH if self.waits or self.has_new_waits else Need.NOTHING
        if self.fresh and self.phase is Phase.STOPPING:
            return Need.RELEASE
        return Need.SUSPEND if self.waits or self.fresh else Need.NOTHING

    def terms(self) -> list[Fields]:
        """Return the waits for a `suspend`."""
        waits: list[Fields] = [] if any(call.is_shielded for call in self.waits) else [{"cancel": True}]
        room, self.has_new_waits = CHILDREN_MAX, False
        for call in self.waits:
            if call.key.kind != "gather":
                waits.append({**call.terms, **call.fields()})
            elif children := self.records.awaited(call.terms["children"])[:room]:
                waits.append({**call.terms, "children": children})
                room -= len(children)
        return waits

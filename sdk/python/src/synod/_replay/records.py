"""The records of a task as the node lists them, and the outcome that they hold for a call."""

from __future__ import annotations

import re
from collections import OrderedDict, defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence

from .nodes import NODE, owner_key
from .steps import NAME_MAX, Call, Fields, Key, Stage, shortened

Outcome = tuple[int, Fields]
"""A number, and the record that has it."""

CANCEL = Key("", "cancel", "(cancel)", 1)
CHECKPOINT = re.compile(r"graph(#\d+)?( [0-9a-f]{16})? checkpoint")
"""The records of LangGraph's state. They are outside of all steps, also if their graph runs in one."""
KEYED = "(keyed) "
"""Begins the name of a step which lists calls that have an effect."""
CLAIM = "(claim) "
"""Begins the name of a step which says with what input a thread has begun a call."""
OWN = "own"
"""In a process with an adapter, the digest of the steps that a program makes while no agent runs."""
RUN = "run "
"""Begins the digest of the first record of an agent's run, and of the other records that adapters make in a node."""
RELEASE = re.compile(r"\(release (\d+)\) ")
IN_DOUBT = "in_doubt"
"""Marks the failure of a step that has read its key, unless it is a `FatalError`."""
RETRY = "(retry) "
"""Begins the name of a step which lists failures that are not replayed, because their node or tool is tried again."""
VERSION = "(version) "
WITHDRAWAL = "(cancelled) "
"""Begins the name of the failed step which says that the program itself has cancelled a call."""


def is_marked(record: Fields) -> bool:
    """Whether a record is a failure that is in doubt."""
    is_failed = record.get("kind") == "step" and record["state"] != "done"
    return is_failed and isinstance(failure := record.get("result"), dict) and bool(failure.get(IN_DOUBT))


def is_forced(record: Fields) -> bool:
    """Whether a forced retry has accepted a record, so that a replay may leave it unused."""
    return record.get("exempt") == "forced"


def key_of(record: Fields) -> Key:
    """Return the identity of the call that has made a record."""
    return Key(record.get("inside", ""), record["kind"], record["name"], record["occurrence"])


def withdrawal_of(key: Key) -> Key:
    """Return the identity of the record of a call's cancellation."""
    return key._replace(kind="step", name=shortened(f"{WITHDRAWAL}{key.kind} {key.name}", NAME_MAX))


def _reopened(records: Sequence[Fields]) -> Sequence[Fields]:
    """Mark the failures that the retry of a node repeats."""
    marks = [one for one in records if one["name"].startswith(RETRY)]
    before = {Key(*key): one["order"] for one in marks for key in one["result"]["calls"]}
    for record in records if before else ():
        if record["state"] == "failed" and record["order"] < before.get(key_of(record), 0):
            record["reopened"] = True
    return records


def _own(record: Fields | None) -> Outcome | None:
    if record and "child" in record:
        return record["number"], record
    return (record["order"], record) if record and "order" in record and not record.get("reopened") else None


def _predecessors(records: Sequence[Fields]) -> dict[Key, Key]:
    """Return for each call the one whose outcome its scope had got last when it was first made."""
    numbered = {n: key_of(one) for one in records for n in (one["number"], one.get("order")) if n}
    pairs = ((key_of(one), numbered.get(one.get("place", one["number"] - 1))) for one in records)
    return {key: before for key, before in pairs if before and before.inside == key.inside and before != key}


class Records:
    """What earlier runs and this one have recorded."""

    def __init__(self, earlier: Sequence[Fields]) -> None:
        self.by_key: dict[Key, Fields] = {}
        self.children: dict[int, Fields] = {}
        self.highest = 0
        self.entered: set[str] = set()
        """The paths of the steps in which earlier runs have recorded calls."""
        self._unclaimed: defaultdict[str, OrderedDict[Key, Fields]] = defaultdict(OrderedDict)
        """For each scope, the records of earlier runs that no call has asked for, the oldest first."""
        self._own_unclaimed: defaultdict[str, OrderedDict[Key, Fields]] = defaultdict(OrderedDict)
        """Those of them that no framework can have made."""
        self._of_nodes: defaultdict[tuple[str, str], list[Key]] = defaultdict(list)
        """For each scope and node, the calls that the program has made there in earlier runs, and its keyed tools."""
        self.by_input: defaultdict[tuple[str, str, str, int | None], list[int]] = defaultdict(list)
        """The occurrences that earlier runs have recorded with each scope, kind, name and input."""
        self.claims: dict[Key, int] = {}
        """The inputs of the steps that threads have begun."""
        forced = [record for record in earlier if is_forced(record)]
        self.is_forced, self._before = bool(forced), _predecessors(forced)
        # A wait or a child may have ended since the retry.
        orders = (one.get("order", 0) for one in forced if one["kind"] == "step")
        self._forced_until = max([0, *orders, *(one["number"] for one in forced)])
        self.has_old_inputs = any("input" in record and "exempt" in record for record in earlier)
        self._has_withdrawals = self.has_nodes = False
        self.versions: dict[str, int] = {}
        """The versions that the task follows, by the names of their steps."""
        self.held: dict[int, Fields] = {}
        """The holds of exclusive keys that are not released, by their fences."""
        self.released: dict[int, int] = {}
        """For the other fences, the number of the release."""
        self.by_order: dict[int, Key] = {}
        """The calls with an outcome, once the task has had a hold."""
        self.keyed: set[Key] = set()
        """The calls in graphs that have read their idempotency keys."""
        self.keyed_left: dict[Key, tuple[str | None, Fields]] = {}
        """Those that no call has asked for, with their nodes and the records that list them."""
        self.keyed_in: dict[str, Key] = {}
        """For each node with such a call in it, also in a subgraph, the first."""
        self.in_doubt: dict[Key, Fields] = {}
        """The failures in doubt that no try has replaced."""
        self.restarts = {key_of(record): record["restarts"] for record in earlier if "restarts" in record}
        """For the steps that have failed before a retry gave the others new idempotency keys."""
        unmarked: list[Key] = []
        for record in _reopened(earlier):
            self.add(key := key_of(record), record)
            self.has_nodes |= key.name.startswith(NODE)
            if not key.is_bookkeeping and not (record.get("reopened") and key.kind == "step"):
                self._unclaimed[key.inside][key] = record
                if node := self.owner(key) or self.keyed_left.get(key, (None,))[0]:
                    self._of_nodes[key.inside, node].append(key)
            digest = record.get("digest") if key.kind == "step" and record["state"] == "done" else None
            if digest == OWN:
                self._own_unclaimed[key.inside][key] = record
            elif ((digest and not digest.startswith(RUN)) or key.kind == "child") and not key.inside:
                self._own_unclaimed[""][key] = record
                unmarked.append(key)
            while unmarked and CHECKPOINT.fullmatch(key.name):  # A graph resumes past the calls of its nodes.
                del self._own_unclaimed[""][unmarked.pop()]
            if key.name.startswith(VERSION) and "result" in record:
                self.versions.setdefault(key.name, record["result"])
            if key.name.startswith(KEYED) and "result" in record:
                self.add_keyed(record["result"])
                self.keyed_left.update({Key(*call): (node, record) for call, node in record["result"]["calls"]})
            if key.name.startswith(CLAIM) and "result" in record:
                self._add_claim(Key(*record["result"][0]), record["result"][1])
            if "input" in record:
                self.by_input[key.inside, key.kind, key.name, record["input"]].append(key.occurrence)
            path = key.inside
            while path and path not in self.entered:
                self.entered.add(path)
                path = path.rpartition("/")[0]

    def add(self, key: Key, record: Fields) -> None:
        self.by_key[key] = record
        self._has_withdrawals |= key.name.startswith(WITHDRAWAL)
        self.highest = max(self.highest, record.get("order", 0))
        if self.by_order or key.kind == "hold":
            # A wait that began before the first hold may have ended after it.
            for own, one in [(key, record)] if self.by_order else list(self.by_key.items()):
                if order := one.get("number" if "child" in one else "order"):
                    self.by_order[order] = own
        if record.get("state") == "failed" and is_marked(record):
            self.in_doubt[key] = record["result"]
        elif self.in_doubt:
            self.in_doubt.pop(key, None)
        if "child" in record:
            self.children[record["child"]] = record
        elif (fence := record.get("hold_fence")) and fence not in self.released:
            self.held[fence] = record
        elif (release := RELEASE.match(key.name)) and record["state"] == "done":
            self.release(int(release[1]), record.get("input") or record["order"])

    def _add_claim(self, key: Key, input: int) -> None:
        self.claims[key] = input
        self.by_input[key.inside, key.kind, key.name, input].append(key.occurrence)

    def add_keyed(self, listed: Fields) -> None:
        self.keyed.update(Key(*call) for call, _ in listed["calls"])
        for node in listed["nodes"]:
            self.keyed_in.setdefault(node, Key(*listed["calls"][0][0]))

    def release(self, fence: int, order: int) -> None:
        self.released.setdefault(fence, order)
        self.held.pop(fence, None)

    def expect_last_version(self) -> None:
        """Let only code that asks for it go on from a version: the step behind it may have begun."""
        last = next((one for one in reversed(self.by_key.values()) if not one.get("reopened")), None)
        if last and last["name"].startswith(VERSION) and last.get("result"):
            self._unclaimed[last.get("inside", "")][key_of(last)] = last

    def claim(self, key: Key) -> None:
        self.keyed_left.pop(key, None)
        if unclaimed := self._unclaimed.get(key.inside):
            unclaimed.pop(key, None)
            self._own_unclaimed.get(key.inside, unclaimed).pop(key, None)

    def unclaimed(self, path: str, fits: Callable[[Fields], bool] = bool) -> Fields | None:
        """Return the oldest such record of a scope that no call has asked for."""
        return next(filter(fits, unclaimed.values()), None) if (unclaimed := self._unclaimed.get(path)) else None

    def own_unclaimed(self, path: str, fits: Callable[[Fields], bool]) -> Fields | None:
        """The same among the steps and children that the program has made outside of its agents."""
        return next(filter(fits, self._own_unclaimed.get(path, {}).values()), None)

    def of_node(self, path: str, node: str) -> Iterator[Fields]:
        """Give the records that the program has made in a node, and has not asked for again."""
        return (self.by_key[key] for key in self._of_nodes.get((path, node), ()) if self.is_unclaimed(key))

    def is_of_graph(self, record: Fields) -> bool:
        """Whether a finished graph may have made a record, and so does not ask for it again."""
        is_marked = record.get("digest", "").startswith(RUN) or self.owner(key_of(record))
        return bool(is_marked or record["kind"] == "answer" or CHECKPOINT.fullmatch(record["name"]))

    def all_unclaimed(self, path: str) -> list[tuple[Key, Fields]]:
        return list(self._unclaimed.get(path, {}).items())

    def doubted(self, got: Iterable[Fields]) -> list[Fields]:
        """Return the failures in doubt that no try has replaced. `got` has those that a framework may repeat."""
        failures = (one for one in (*self.by_key.copy().values(), *got) if is_marked(one))
        left = {key_of(one): one for one in failures if is_marked(self.by_key.get(key_of(one), one))}
        around = {key.inside for key in left}
        return sorted((one for key, one in left.items() if key.path not in around), key=lambda one: one["order"])

    def abandoned(self) -> list[Fields]:
        """Return the failed steps that were reopened, and not tried again."""
        steps = (record for key, record in self.by_key.copy().items() if key.kind == "step" and not key.is_bookkeeping)
        return [record for record in steps if record.get("reopened")]

    def owner(self, key: Key) -> str | None:
        """Return the node that has made a call, if one has."""
        return self.by_key.get(owner_key(key), {}).get("result") if self.has_nodes else None

    def is_unclaimed(self, key: Key) -> bool:
        return key in self._unclaimed.get(key.inside, ())

    def withdrawal(self, key: Key) -> Fields | None:
        """Return the record which says that an earlier run has cancelled this call."""
        record = self.by_key.get(withdrawal_of(key)) if self._has_withdrawals else None
        return None if not record or record.get("reopened") else record

    def accepts(self, call: Call, record: Fields) -> bool:
        """Whether a call takes a forced record unchecked. Behind a new outcome, it may be that of another call."""
        return is_forced(record) and call.seen <= self._forced_until

    def is_outdated(self, call: Call) -> bool:
        """Whether the result of an undo is older than a step that a forced retry has run since."""
        record = self.by_key.get(call.key, {})
        return is_forced(record) and record["state"] == "done" and record["order"] < call.seen

    def missed_before(self, call: Call) -> Key | None:
        """In a forced run, return the call that had preceded the record of this one, if that may belong to another."""
        before, record = self._before.get(call.key), self.by_key.get(call.key, {})
        has_own_input = call.input is not None and record.get("input") == call.input
        is_own = has_own_input or self.accepts(call, record) or before in call.scope.got or before == CANCEL
        return None if is_own else before

    def outcome(self, call: Call) -> Outcome | None:
        """Return the outcome of a call, which may be the cancel of the task."""
        record, cancel = self.by_key.get(call.key), self.by_key.get(CANCEL)
        own = self._gathered(call.terms) if call.key.kind == "gather" else _own(record)
        if not cancel or call.is_shielded:
            return own
        # A step that has begun gets the cancel through the calls inside of it.
        if call.work and (own or call.stage is Stage.RUNNING or call.key.path in self.entered):
            return own
        # What is recorded goes on, and a gather has no effect of its own.
        is_later = min(call.seen, (record or {}).get("number", call.seen)) >= cancel["order"]
        if is_later and (record or call.key.kind == "gather"):
            return own
        return own if own and own[0] < cancel["order"] else (cancel["order"], cancel)

    def awaited(self, children: Iterable[int]) -> list[int]:
        """Return the children whose ends have no number yet."""
        return [child for child in children if "order" not in self.children.get(child, ())]

    def _gathered(self, terms: Fields) -> Outcome | None:
        ended = [record for child in terms["children"] if "order" in (record := self.children.get(child, {}))]
        failed = [] if terms["all"] else [record for record in ended if record["state"] != "done"]
        if not failed and len(ended) < len(terms["children"]):
            return None
        deciding = (min if failed else max)(failed or ended, key=lambda record: record["order"])
        return deciding["order"], deciding

"""`synod.neo4j.Writer` on a real database: any order and several writers give one graph; nothing in a body is code."""

import os
import random
import threading
from concurrent.futures import ThreadPoolExecutor
from itertools import combinations
from typing import Any

import neo4j
import pytest
from graphs import LABELS, TYPES, Graph
from neo4j.exceptions import Forbidden

from synod import SetupError
from synod.neo4j import BodyError, Writer, _graph
from synod.neo4j._changes import Schema
from synod.neo4j._graph import Move, MovedError

pytest_plugins = ["graphs"]


def some_changes(dice: random.Random, group: int, count: int) -> list[dict[str, Any]]:
    """Random changes of a few nodes, and of all relationships that they can have."""
    nodes = [["File", f"{group}.a"], ["File", f"{group}.b"], ["Person", f"{group}.a"]]
    changes = []
    for _ in range(count):
        if dice.random() < 0.5:
            label, name = dice.choice(nodes)
            item: dict[str, Any] = {"label": label, "id": name}
        else:
            item = {"type": dice.choice(TYPES), "from": dice.choice(nodes), "to": dice.choice(nodes)}
            if dice.random() < 0.3:
                item["id"] = "second"
        if dice.random() < 0.25:
            item["deleted"] = True
        else:
            item["properties"] = {name: dice.choice([1, "two", None]) for name in "pqr" if dice.random() < 0.4}
        changes.append(item)
    return changes


@pytest.mark.sample(1)
@pytest.mark.parametrize("writers", [1, 3])
def test_changes_in_any_order_give_the_same_graph(driver: neo4j.Driver, writer: Writer, writers: int) -> None:
    seed = random.randrange(2**32)
    print("seed", seed)
    dice, schema = random.Random(seed), Schema(LABELS, TYPES)
    groups = [some_changes(dice, group, 25) for group in range(2_000 if os.environ.get("SYNOD_LONG") else 150)]
    changes = [change for group in groups for n, item in enumerate(group) for change in schema.changes(item, (n,))]
    changes += dice.choices(changes, k=len(changes) // 4)
    dice.shuffle(changes)
    batches = []
    while changes:
        size = dice.randrange(1, 250)
        batches.append(changes[:size])
        del changes[:size]
    # Each has its own writer, as different processes do.
    others = [Writer(driver, LABELS, TYPES, database="neo4j") for _ in range(writers)]
    with ThreadPoolExecutor(writers) as pool:
        list(pool.map(lambda n: others[n % writers].apply(batches[n]), range(len(batches))))
    expected = Graph(item for group in groups for item in group)
    assert list(writer.read()) == list(expected.items())


def test_a_late_deletion_removes_only_what_is_older(writer: Writer) -> None:
    between = {"type": "CHANGED", "from": ["Person", "ada"], "to": ["File", "a"]}
    writer.write([{**between, "properties": {"old": 1}}, {"label": "File", "id": "a", "properties": {"old": 1}}], 1)
    writer.write([{**between, "properties": {"new": 1}}], 3)
    writer.write([{"label": "File", "id": "a", "deleted": True}], 2)
    writer.write([{"label": "File", "id": "a", "properties": {"old": 2}}], 1)
    assert list(writer.read()) == [
        {"label": "File", "id": "a"},
        {"label": "Person", "id": "ada"},
        {**between, "properties": {"new": 1}},
    ]


def test_a_deletion_meets_a_relationship_that_is_written_at_the_same_time(
    driver: neo4j.Driver, writer: Writer, monkeypatch: pytest.MonkeyPatch
) -> None:
    node, loop = {"label": "File", "id": "a"}, {"from": ["File", "a"], "to": ["File", "a"]}
    newer = [node, {"type": "CHANGED", **loop}]
    writer.write(newer, 3)
    other, apply = Writer(driver, LABELS, TYPES, database="neo4j"), _graph._apply

    def overtaken(*args: Any) -> None:
        apply(*args)
        monkeypatch.undo()
        # Neither changes a property of the node. ArcadeDB takes no locks, so this does not wait.
        other.write([{**node, "deleted": True}], 2)

    monkeypatch.setattr(_graph, "_apply", overtaken)
    writer.write([{"type": "READ", **loop}], 1)
    assert list(writer.read()) == newer


def preceding(writer: Writer) -> list[Any]:
    return writer.transaction(lambda tx: tx.run(_graph.PRECEDING, source=_graph.PRECEDENCE).data())


def test_a_slow_batch_does_not_starve_next_to_a_fast_writer(
    driver: neo4j.Driver, writer: Writer, monkeypatch: pytest.MonkeyPatch
) -> None:
    other, apply, slow = Writer(driver, LABELS, TYPES, database="neo4j"), _graph._apply, threading.current_thread()
    has_passed, is_done, node = threading.Event(), threading.Event(), {"label": "File", "id": "a"}

    def overtaken(*args: Any) -> None:
        apply(*args)
        if threading.current_thread() is slow:  # It takes as long as the other writer needs, if that may write.
            has_passed.clear()
            has_passed.wait(2)

    def hurry() -> None:
        for count in range(100_000):
            other.write([{**node, "properties": {"fast": count}}])
            has_passed.set()
            if is_done.is_set():
                return

    writer.write([node])
    monkeypatch.setattr(_graph, "_apply", overtaken)
    with ThreadPoolExecutor() as pool:
        fast = pool.submit(hurry)
        try:
            writer.write([{**node, "properties": {"slow": 1}}])
        finally:
            is_done.set()
        fast.result()
    assert (set(next(writer.read())["properties"]), preceding(writer)) == ({"fast", "slow"}, [])


def test_a_writer_that_has_died_with_precedence_holds_up_no_other(writer: Writer) -> None:
    writer.transaction(lambda tx: tx.run(_graph.PRECEDE, source=_graph.PRECEDENCE, batch="dead").consume())
    writer.write([node := {"label": "File", "id": "a"}])
    assert (list(writer.read()), preceding(writer)) == ([node], [])


def test_nodes_can_be_replaced_with_all_relationships_between_them(writer: Writer) -> None:
    nodes = [{"label": "File", "id": f"{n:02}"} for n in range(40)]
    pairs = combinations([["File", node["id"]] for node in nodes], 2)
    writer.write([{"type": "READ", "from": start, "to": end} for start, end in pairs], 1)
    writer.write([item for node in nodes for item in ({**node, "deleted": True}, node)], 2)
    assert list(writer.read()) == nodes


def test_a_version_in_a_body_decides(writer: Writer) -> None:
    for version, lines in [(20, 2), (30, 3), (10, 1)]:
        writer.write([{"label": "File", "id": "a", "version": version, "properties": {"lines": lines}}])
    assert list(writer.read()) == [{"label": "File", "id": "a", "properties": {"lines": 3}}]


def test_names_and_values_stay_data(writer: Writer) -> None:
    evil = "x`}) DETACH DELETE n //'\"\\ {id: $id} \u2028\n"
    name = evil.replace("\n", "").replace("\u2028", "")
    items = [
        {"label": "File", "id": evil, "properties": {name: evil, "numbers": [1, 2.5], "texts": [evil], "none": []}},
        {"label": "Person", "id": "ada"},
        {"type": "CHANGED", "from": ["Person", "ada"], "to": ["File", evil], "id": evil, "properties": {name: True}},
    ]
    writer.write(items)
    assert list(writer.read()) == items
    writer.write(list(writer.read()))
    assert list(writer.read()) == items


def test_a_missing_right_is_reported(driver: neo4j.Driver, monkeypatch: pytest.MonkeyPatch) -> None:
    run = neo4j.Transaction.run

    def refused(tx: neo4j.Transaction, statement: str, **more: Any) -> neo4j.Result:
        if statement.startswith("CREATE CONSTRAINT"):
            raise Forbidden("no")
        return run(tx, statement, **more)

    Writer(driver, ["File"], database="neo4j").prepare()
    monkeypatch.setattr(neo4j.Transaction, "run", refused)
    Writer(driver, ["File"], database="neo4j").prepare()
    statement = r"let an administrator run: CREATE CONSTRAINT .* FOR \(n:`Fresh`\) REQUIRE n.id IS UNIQUE"
    with pytest.raises(SetupError, match=statement):
        Writer(driver, ["Fresh"], database="neo4j").prepare()


def test_a_node_of_another_program_is_kept(driver: neo4j.Driver, writer: Writer) -> None:
    writer.prepare()
    driver.execute_query("CREATE (:File {id: 'a', lines: 1, by: 'hand'})-[:READ]->(:File {id: 'b'})", database_="neo4j")
    writer.write([{"type": "CHANGED", "from": ["File", "a"], "to": ["File", "b"], "deleted": True}])
    writer.write([{"label": "File", "id": "a", "properties": {"lines": 2}}])
    assert list(writer.read()) == [
        {"label": "File", "id": "a", "properties": {"by": "hand", "lines": 2}},
        {"label": "File", "id": "b"},
        {"type": "READ", "from": ["File", "a"], "to": ["File", "b"]},
    ]


def test_nodes_are_locked_before_they_are_read(writer: Writer, monkeypatch: pytest.MonkeyPatch) -> None:
    """The database of these tests notices conflicts at the commit, so that it would hide a missing lock."""
    between = {"type": "READ", "from": ["File", "a"], "to": ["Person", "b"]}
    writer.write([between])
    statements = []
    run = neo4j.Transaction.run

    def recorded(tx: neo4j.Transaction, statement: str, **more: Any) -> neo4j.Result:
        statements.append(statement)
        return run(tx, statement, **more)

    monkeypatch.setattr(neo4j.Transaction, "run", recorded)
    writer.write([between])
    locks = [n for n, statement in enumerate(statements) if "MERGE" in statement and "SET n.synod_turns" in statement]
    reads = [n for n, statement in enumerate(statements) if "RETURN" in statement and statement != _graph.PRECEDING]
    assert len(locks) == 2
    assert max(locks) < min(reads)


def test_a_position_moves_only_with_what_was_read(writer: Writer, monkeypatch: pytest.MonkeyPatch) -> None:
    between = {"type": "READ", "from": ["File", "a"], "to": ["File", "b"]}
    changes = writer.schema.changes(between, (1,))
    with monkeypatch.context() as patch:
        patch.setattr(_graph, "_write_relationships", lambda *_: 1 / 0)
        with pytest.raises(ZeroDivisionError):
            writer.apply(changes, Move("facts", None, "5"))
    assert (writer.position("facts"), list(writer.read())) == (None, [])
    with pytest.raises(MovedError):
        writer.apply(changes, Move("facts", "4", "5"))
    assert (writer.position("facts"), list(writer.read())) == (None, [])
    writer.apply(changes, Move("facts", None, "5"))
    assert (writer.position("facts"), list(writer.read())[-1]) == ("5", between)


FILE = {"label": "File", "id": "a"}
BETWEEN = {"type": "READ", "from": ["File", "a"], "to": ["File", "b"]}


@pytest.mark.parametrize(
    ("body", "problem"),
    [
        (None, "expected an object with `label` or `type`, not None"),
        ([FILE, "a"], "item 1: expected an object"),
        ({**FILE, "label": "Robot"}, "label 'Robot' is not allowed"),
        ({**FILE, "label": "File`) DETACH DELETE n //"}, "is not allowed"),
        ({**FILE, "label": ["File"]}, "is not allowed"),
        ({**BETWEEN, "type": "WROTE"}, "type 'WROTE' is not allowed"),
        ({**BETWEEN, "to": ["Robot", "a"]}, "label 'Robot' is not allowed"),
        ({**BETWEEN, "to": "a"}, "`from` and `to` take a label and an id"),
        ({"type": "READ", "from": ["File", "a"]}, "`from` and `to` take a label and an id"),
        ({**FILE, "id": 17}, "`id` takes a text that is not empty, not 17"),
        ({**FILE, "id": ""}, "`id` takes a text"),
        ({**FILE, "id": "\ud800"}, "is not valid Unicode"),
        ({**FILE, "id": "a" * 1_001}, "1001 bytes"),
        ({**FILE, "lines": 30}, "unknown field 'lines'"),
        ({**FILE, "deleted": 1}, "`deleted` takes true or false"),
        ({**FILE, "deleted": True, "properties": {"lines": 1}}, "a deleted item has no properties"),
        ({**FILE, "version": "1"}, "`version` takes a whole number"),
        ({**FILE, "version": True}, "`version` takes a whole number"),
        ({**FILE, "version": -1}, "`version` takes a whole number"),
        ({**FILE, "properties": [1]}, "`properties` an object"),
        ({**FILE, "properties": {"id": "b"}}, "property 'id' cannot be set"),
        ({**FILE, "properties": {"synod_versions": "{}"}}, "property 'synod_versions' cannot be set"),
        ({**FILE, "properties": {"": 1}}, "takes a text that is not empty"),
        ({**FILE, "properties": {"a": {"b": 1}}}, "property 'a' is nested"),
        ({**FILE, "properties": {"a": [[1]]}}, "property 'a' is nested"),
        ({**FILE, "properties": {"a": [1, "b"]}}, "must have the same type"),
        ({**FILE, "properties": {"a": [None]}}, "must have the same type"),
        ({**FILE, "properties": {"a": 2**63}}, "too large"),
        ({**FILE, "properties": {"a": float("inf")}}, "not a finite number"),
        ({**FILE, "properties": {"a": "\ud800"}}, "not valid Unicode"),
    ],
)
def test_a_malformed_body_is_refused(body: Any, problem: str) -> None:
    with pytest.raises(BodyError) as refused:
        Schema(LABELS, TYPES).changes(body, (1,))
    assert problem in str(refused.value)


@pytest.mark.parametrize("name", ["", "a b", "File`", "File) DELETE n //", "SynodDeleted"])
def test_only_identifiers_can_be_allowed(name: str) -> None:
    with pytest.raises(ValueError, match=r"is not a name|is reserved"):
        Schema([name])
    with pytest.raises(ValueError, match=r"is not a name|is reserved"):
        Schema([], [name])

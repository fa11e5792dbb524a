"""Writes changes into the database, each batch in one transaction.

    lock the nodes ─▶ read versions and deletions ─▶ merge ─▶ write nodes, deletions, relationships ─▶ move the cursor

A plain read takes no lock, and would miss what another writer commits between the read and the write. So each node is
first written to, and then read. Both nodes of a relationship are locked, so a relationship needs no lock of its own.

The statements are plain Cypher. Names of labels and types in them come from `Schema`, everything else is a parameter.
"""

from __future__ import annotations

import json
import random
import time
import uuid
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import groupby, product
from typing import Any, NamedTuple, TypeVar

from neo4j import Driver, Transaction
from neo4j.exceptions import AuthError, ClientError, ConstraintError, DriverError, Neo4jError, TransientError

from .._errors import SetupError
from .._transport.http import cancellation
from ._changes import RESERVED, Change, Key, NodeKey, RelationshipKey, Schema, Version
from ._faults import is_outage
from ._merge import News, collect, deletion, load, merge

T = TypeVar("T")

PATIENCE = 60.0
"""How long a transaction is tried again that conflicts with others, in seconds."""
PAUSE_FIRST = 0.02
"""The longest pause before the second try, in seconds; it doubles with each try."""
PAUSE_MAX = 0.5
STARVING = 3.0
"""After conflicts for so many seconds, a batch makes other writers wait. A large one would lose to each small one."""
PRECEDENCE = "precedence of a writer"
"""The source of the cursor that names that batch."""

LOCK = (
    "UNWIND $ids AS id MERGE (n:`{}` {{id: id}}) ON CREATE SET n.synod_versions = '{{}}' "
    # A database without locks, such as ArcadeDB, finds a conflict only if both transactions change the node.
    "SET n.synod_turns = coalesce(n.synod_turns, 0) + 1"
)
READ = "UNWIND $ids AS id MATCH (n:`{}` {{id: id}}) RETURN id, n.synod_versions AS versions"
CHANGE = "UNWIND $rows AS row MATCH (n:`{}` {{id: row.id}}) SET n += row.properties"
DELETE = "UNWIND $ids AS id MATCH (n:`{}` {{id: id}}) DETACH DELETE n"

DELETIONS = "UNWIND $keys AS key MATCH (d:SynodDeleted {key: key}) RETURN key, d.version AS version"
REMEMBER = "UNWIND $rows AS row MERGE (d:SynodDeleted {key: row.key}) SET d.version = row.version"

AROUND = "UNWIND $rows AS row MATCH (n:`{}` {{id: row.id}})-[r]-() "
AROUND_READ = (
    AROUND + "WHERE r.synod_versions IS NOT NULL RETURN row.id AS id, elementId(r) AS r, r.synod_versions AS versions"
)
AROUND_CHANGE = AROUND + "WITH r, row.changes[elementId(r)] AS change WHERE change IS NOT NULL SET r += change"
AROUND_DELETE = (
    AROUND + "WITH r, row WHERE elementId(r) IN row.deleted "
    # All are found before the first one is deleted.
    "WITH collect(DISTINCT r) AS gone UNWIND gone AS r DELETE r"
)

ENDS = "UNWIND $rows AS row MATCH (a:`{}` {{id: row.start}}) MATCH (b:`{}` {{id: row.end}}) "
BETWEEN = ENDS + "MATCH (a)-[r:`{}`]->(b) WHERE coalesce(r.id, '') = row.id "
BETWEEN_READ = BETWEEN + "RETURN row.n AS n, r.synod_versions AS versions"
BETWEEN_CREATE = ENDS + "CREATE (a)-[r:`{}`]->(b) SET r += row.properties"
BETWEEN_CHANGE = BETWEEN + "SET r += row.properties"
BETWEEN_DELETE = BETWEEN + "DELETE r"

ALL_NODES = "MATCH (n:`{}`) WHERE n.id IS NOT NULL RETURN n.id AS id, properties(n) AS properties ORDER BY id"
ALL_BETWEEN = (
    "MATCH (a:`{}`)-[r:`{}`]->(b:`{}`) RETURN a.id AS start, b.id AS end, coalesce(r.id, '') AS id, "
    "properties(r) AS properties ORDER BY start, end, id"
)

CONSTRAINT = "CREATE CONSTRAINT IF NOT EXISTS FOR (n:`{}`) REQUIRE n.{} IS UNIQUE"
TURN = "MERGE (c:SynodCursor {source: $source}) SET c.turns = coalesce(c.turns, 0) + 1"
PRECEDE = "MERGE (c:SynodCursor {source: $source}) SET c.batch = $batch"
PRECEDING = "MATCH (c:SynodCursor {source: $source}) RETURN c.batch AS batch"
YIELD = "MATCH (c:SynodCursor {source: $source}) WHERE c.batch = $batch DELETE c"


class Move(NamedTuple):
    """Moves the stored position in a source, in the transaction that writes what was read from there."""

    source: str
    expected: str | None
    position: str


class MovedError(Exception):
    """The stored position is not the expected one: another program has moved it, or a commit whose answer was lost."""

    def __init__(self, position: str | None) -> None:
        super().__init__(f"the stored position is {position}")
        self.position = position


class _ConflictError(TransientError):
    """Another transaction goes first, or has deleted a node before this one could lock it."""


def _is_conflict(error: Neo4jError, last: str) -> bool:
    """Whether a transaction may succeed if it is tried again at once. `last`: the text of the error before."""
    code = error.code or ""
    if isinstance(error, ConstraintError) or code.endswith(".EntityNotFound"):
        # Two transactions that create the same node can violate the constraint; the second try finds the node.
        # Another transaction can have deleted what a statement had found.
        # If the data is the reason, the same happens again.
        return str(error) != last
    return isinstance(error, _ConflictError) or code.startswith("Neo.TransientError.Transaction.")


class Writer:
    """Writes nodes and relationships. Several writers can work on the same database.

    Args:
        driver: A driver of the package `neo4j`.
        labels: The labels that may be written.
        types: The types of relationships that may be written.
        database: The database. Default: the home database of the user.
    """

    def __init__(
        self, driver: Driver, labels: Collection[str], types: Collection[str] = (), *, database: str | None = None
    ) -> None:
        self.schema = Schema(labels, types)
        self._driver, self._database = driver, database
        self._is_prepared = False
        self._unconstrained: set[str] = set()
        """Labels whose ids have an ordinary index, which rules out a constraint."""

    def write(self, items: Iterable[Mapping[str, Any]], version: int | None = None) -> None:
        """Write items in one transaction. It is safe to repeat.

        Raises `BodyError` if an item is malformed; then nothing is written.

        Args:
            items: Nodes and relationships, in the form that `synod.neo4j` describes.
            version: The version of items that have none of their own. Default: the time in nanoseconds.
        """
        self.apply(self.schema.changes(list(items), (time.time_ns() if version is None else version,)))

    def apply(self, changes: Iterable[Change], move: Move | None = None) -> None:
        """Write changes in one transaction. Raises `MovedError` if the stored position is not the expected one."""
        self.prepare()
        news = collect(changes)
        shared = sorted(self._unconstrained & {key.label for key in news if isinstance(key, NodeKey)})

        batch, since, has_asked = uuid.uuid4().hex, time.monotonic(), False

        def send(statement: str) -> None:
            self.transaction(lambda tx: tx.run(statement, source=PRECEDENCE, batch=batch).consume())

        def after_conflict() -> None:
            nonlocal since, has_asked
            # This also takes the place of a writer that has died.
            if time.monotonic() > since + STARVING:
                has_asked = True
                send(PRECEDE)
                since = time.monotonic()

        def work(tx: Transaction) -> None:
            if any(row["batch"] != batch for row in tx.run(PRECEDING, source=PRECEDENCE).data()):
                raise _ConflictError("another writer goes first")
            # Without a constraint, two transactions could create the same node; so they take turns.
            for label in shared:
                tx.run(TURN, source=f"label {label}").consume()
            _apply(tx, news, move)

        try:
            self.transaction(work, after_conflict)
        finally:
            if has_asked:
                with suppress(Neo4jError, DriverError):  # The next writer takes its place.
                    send(YIELD)

    def position(self, source: str) -> str | None:
        """Return the stored position in a source."""
        self.prepare()
        return self.transaction(lambda tx: _position(tx, source))

    def prepare(self) -> None:
        """Create the unique constraints that are missing."""
        if self._is_prepared:
            return
        own = [("SynodDeleted", "key"), ("SynodCursor", "source")]
        for label, name in [*((label, "id") for label in self.schema.labels), *own]:
            statement = CONSTRAINT.format(label, name)
            try:
                self.transaction(lambda tx, statement=statement: tx.run(statement).consume())  # type: ignore[misc]
            except ClientError as error:
                code = error.code or ""
                if isinstance(error, AuthError) or code.startswith("Neo.ClientError.Database.") or is_outage(error):
                    raise  # It would refuse everything.
                if code == "Neo.ClientError.Schema.IndexAlreadyExists" and name == "id":
                    self._unconstrained.add(label)
                    continue
                if self._has_constraint(label, name):
                    continue
                raise SetupError(
                    f"cannot create a unique constraint: {error.message}; let an administrator run: {statement}"
                ) from None
        self._is_prepared = True

    def _has_constraint(self, label: str, name: str) -> bool:
        """Whether an administrator or another writer has created the constraint, or a node key."""
        rows = self.transaction(lambda tx: tx.run("SHOW CONSTRAINTS").data())
        kinds = [row["type"] for row in rows if (row["labelsOrTypes"], row["properties"]) == ([label], [name])]
        return any("UNIQUE" in kind or kind == "NODE_KEY" for kind in kinds)

    def transaction(self, work: Callable[[Transaction], T], after_conflict: Callable[[], None] | None = None) -> T:
        """Carry out a transaction, again if it conflicts with another one."""
        pause, last, late = PAUSE_FIRST, "", time.monotonic() + PATIENCE
        while True:
            try:
                with self._driver.session(database=self._database) as session, session.begin_transaction() as tx:
                    result = work(tx)
                    tx.commit()
                    return result
            except Neo4jError as error:
                if time.monotonic() > late or not _is_conflict(error, last):
                    raise
                last = str(error)
            if after_conflict:
                after_conflict()
            cancellation().wait(random.uniform(0, pause))
            pause = min(pause * 2, PAUSE_MAX)

    def read(self) -> Iterator[dict[str, Any]]:
        """Read all nodes and relationships that may be written, sorted, in the form in which they are written."""
        with self._driver.session(database=self._database) as session:
            labels, types = self.schema.labels, self.schema.types
            for label in labels:
                for row in session.run(ALL_NODES.format(label)):
                    yield {"label": label, "id": row["id"], **_shown(row["properties"])}
            for kind, start, end in product(types, labels, labels):
                for row in session.run(ALL_BETWEEN.format(start, kind, end)):
                    ends = {"type": kind, "from": [start, row["start"]], "to": [end, row["end"]]}
                    yield {**ends, **({"id": row["id"]} if row["id"] else {}), **_shown(row["properties"])}


def _shown(properties: Mapping[str, Any]) -> dict[str, Any]:
    """Return the properties without those of this module, if there are any."""
    shown = {name: properties[name] for name in sorted(properties) if name != "id" and not name.startswith(RESERVED)}
    return {"properties": shown} if shown else {}


def _apply(tx: Transaction, news: Mapping[Key, News], move: Move | None) -> None:
    """Merge the news of a batch into the database."""
    if move:
        tx.run("MERGE (c:SynodCursor {source: $source}) SET c.synod_lock = true", source=move.source).consume()
        if (stored := _position(tx, move.source)) != move.expected:
            raise MovedError(stored)
    nodes = {
        label: list(keys)
        for label, keys in groupby((key for key in news if isinstance(key, NodeKey)), lambda key: key.label)
    }
    for label, keys in nodes.items():
        tx.run(LOCK.format(label), ids=[key.id for key in keys]).consume()
    # Only now: what is read after the lock stays as it is until the commit.
    names = {json.dumps(key, ensure_ascii=False): key for key in news}
    deleted = {names[row["key"]]: tuple(row["version"]) for row in tx.run(DELETIONS, keys=list(names))}
    fresh = {names[name]: news[key].deleted for name, key in names.items() if news[key].deleted > deleted.get(key, ())}
    deleted.update(fresh)
    for label, keys in nodes.items():
        _write_nodes(tx, label, keys, news, deleted, fresh)
    remembered = [{"key": name, "version": list(fresh[key])} for name, key in names.items() if key in fresh]
    if remembered:
        tx.run(REMEMBER, rows=remembered).consume()
    relationships = (key for key in news if isinstance(key, RelationshipKey))
    for place, between in groupby(sorted(relationships, key=_place), _place):
        _write_relationships(tx, place, list(between), news, deleted)
    if move:
        statement = "MATCH (c:SynodCursor {source: $source}) SET c.position = $position REMOVE c.synod_lock"
        tx.run(statement, source=move.source, position=move.position).consume()


def _position(tx: Transaction, source: str) -> str | None:
    row = tx.run("MATCH (c:SynodCursor {source: $source}) RETURN c.position AS position", source=source).single()
    return row["position"] if row else None


def _place(key: RelationshipKey) -> tuple[str, str, str]:
    """Return the labels and the type, which are a part of the statement."""
    return key.start.label, key.type, key.end.label


def _write_nodes(
    tx: Transaction,
    label: str,
    keys: Sequence[NodeKey],
    news: Mapping[Key, News],
    deleted: Mapping[Key, Version],
    fresh: Collection[Key],
) -> None:
    """Write the nodes of a label, which are locked."""
    stored = {row["id"]: load(row["versions"]) for row in tx.run(READ.format(label), ids=[key.id for key in keys])}
    if len(stored) < len(keys):
        raise _ConflictError("a node was deleted")
    changes, gone, around = [], [], []
    for key in keys:
        properties = merge(stored[key.id], news[key], deletion(key, deleted))
        if properties is None:
            gone.append(key.id)
            continue
        changes.append({"id": key.id, "properties": properties})
        if key in fresh:
            around.append(key)
    if changes:
        tx.run(CHANGE.format(label), rows=changes).consume()
    if gone:
        tx.run(DELETE.format(label), ids=gone).consume()
    if around:
        _clear_around(tx, label, {key.id: deleted[key] for key in around})


def _clear_around(tx: Transaction, label: str, deleted: Mapping[str, Version]) -> None:
    """Delete what is older than the deletion of a node that exists again, from the relationships of the node."""
    rows: dict[str, Any] = {node: {"id": node, "changes": {}, "deleted": []} for node in deleted}
    for found in tx.run(AROUND_READ.format(label), rows=list(rows.values())):
        properties = merge(load(found["versions"]), News(), deleted[found["id"]])
        if properties is None:
            rows[found["id"]]["deleted"].append(found["r"])
        else:
            rows[found["id"]]["changes"][found["r"]] = properties
    tx.run(AROUND_CHANGE.format(label), rows=list(rows.values())).consume()
    tx.run(AROUND_DELETE.format(label), rows=list(rows.values())).consume()


def _write_relationships(
    tx: Transaction,
    place: tuple[str, str, str],
    keys: Sequence[RelationshipKey],
    news: Mapping[Key, News],
    deleted: Mapping[Key, Version],
) -> None:
    """Write the relationships of a type between nodes of two labels. The nodes are locked."""
    start, kind, end = place
    rows = [{"n": n, "start": key.start.id, "end": key.end.id, "id": key.id} for n, key in enumerate(keys)]
    statement = BETWEEN_READ.format(start, end, kind)
    stored = {row["n"]: load(row["versions"]) for row in tx.run(statement, rows=rows)}
    todo: dict[str, list[dict[str, Any]]] = {BETWEEN_CREATE: [], BETWEEN_CHANGE: [], BETWEEN_DELETE: []}
    for n, (key, row) in enumerate(zip(keys, rows, strict=True)):
        properties = merge(stored.get(n, {}), news[key], deletion(key, deleted))
        if properties is not None:
            row["properties"] = {**properties, "id": key.id or None}
            todo[BETWEEN_CHANGE if n in stored else BETWEEN_CREATE].append(row)
        elif n in stored:
            todo[BETWEEN_DELETE].append(row)
    for statement, some in todo.items():
        if some:
            tx.run(statement.format(start, end, kind), rows=some).consume()

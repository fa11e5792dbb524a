"""Faults of Neo4j, as its driver reports them, in front of a real database."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import neo4j
import pytest
from neo4j.exceptions import Neo4jError

from synod import Client, SetupError
from synod._transport.http import Cancellation
from synod.neo4j import Writer, _feed, _graph, _run
from synod.neo4j._pipeline import Stage
from synod.neo4j._report import Report

FILES = [{"label": "File", "id": f"f{n}"} for n in range(8)]
sources = pytest.mark.parametrize("source", ["topic", "pipeline"])
pytest_plugins = ["graphs"]


def error(code: str, message: str = "no") -> Neo4jError:
    return Neo4jError._hydrate_neo4j(code=f"Neo.{code}", message=message)


def failing(monkeypatch: pytest.MonkeyPatch, fault: Callable[[list[str]], Any]) -> None:
    """Let each batch end with the error that `fault` returns for its ids, if any."""
    apply = _graph._apply

    def faulty(tx: Any, news: Any, move: Any) -> None:
        apply(tx, news, move)
        if news and (found := fault([key.id for key in news])):
            raise found

    monkeypatch.setattr(_graph, "_apply", faulty)


def draining(client: Client, writer: Writer, source: str) -> Callable[[], None]:
    """Fill a source, and return a function that writes all of it, skipping what is invalid."""
    client.pipeline.define("facts", stages=[{"name": "graph", "attempts_max": 1}])
    for body in FILES:
        (client.topic.publish if source == "topic" else client.pipeline.start)("facts", body=body)

    def drain() -> None:
        report, stop = Report(), Cancellation()
        feed = _feed.Feed("topic facts", _feed.topic("facts"), writer, report, stop, batch=8, skip_invalid=True)
        stage = Stage("facts", "graph", writer, report, stop, batch=8)
        _run.run(feed if source == "topic" else stage, client, writer, "database", report, stop, drain=True)

    return drain


@sources
@pytest.mark.parametrize(
    "code", ["ClientError.Transaction.TransactionHookFailed", "DatabaseError.General.UnknownError"]
)
def test_a_full_or_broken_database_stops_it_and_loses_nothing(
    client: Client, writer: Writer, monkeypatch: pytest.MonkeyPatch, source: str, code: str
) -> None:
    drain, faults = draining(client, writer, source), [error(code)]
    failing(monkeypatch, lambda _: faults and faults[0])
    with pytest.raises(Neo4jError):
        drain()
    faults.clear()
    drain()
    assert list(writer.read()) == FILES


@sources
def test_faults_that_pass_are_waited_for_with_growing_pauses(
    client: Client, writer: Writer, monkeypatch: pytest.MonkeyPatch, source: str
) -> None:
    codes = ["DatabaseError.Transaction.TransactionCommitFailed", "ClientError.Transaction.LockClientStopped"]
    codes += ["ClientError.General.WriteOnReadOnlyAccessDatabase", "ClientError.Transaction.Terminated"]
    pauses: list[float] = []
    failing(monkeypatch, lambda _: codes and error(codes.pop()))
    monkeypatch.setattr(_run, "_wait_for", lambda _, pause: pauses.append(pause) or 0.0)
    draining(client, writer, source)()
    assert (list(writer.read()), pauses) == (FILES, [0.1, 0.2, 0.4, 0.8])


@sources
def test_a_batch_that_is_too_large_is_halved(
    client: Client, writer: Writer, monkeypatch: pytest.MonkeyPatch, source: str
) -> None:
    failing(monkeypatch, lambda ids: len(ids) > 2 and error("TransientError.General.MemoryPoolOutOfMemoryError"))
    draining(client, writer, source)()
    assert list(writer.read()) == FILES


@sources
def test_only_bad_data_is_left_out(
    client: Client, writer: Writer, monkeypatch: pytest.MonkeyPatch, source: str
) -> None:
    bad = {
        "f1": error("ClientError.Statement.TypeError"),
        "f6": error("DatabaseError.Statement.ExecutionFailed", "Property value is too large to index"),
    }
    failing(monkeypatch, lambda ids: next((bad[name] for name in ids if name in bad), None))
    draining(client, writer, source)()
    assert list(writer.read()) == [file for file in FILES if file["id"] not in bad]


def refusing(monkeypatch: pytest.MonkeyPatch, label: str, code: str, kinds: list[str]) -> None:
    """Refuse the constraint of a label, which has these constraints already."""
    run = neo4j.Transaction.run
    rows = [{"labelsOrTypes": [label], "properties": ["id"], "type": kind} for kind in kinds]

    def faulty(tx: Any, statement: str, **parameters: Any) -> Any:
        if statement == _graph.CONSTRAINT.format(label, "id"):
            raise error(f"ClientError.Schema.{code}")
        if statement == "SHOW CONSTRAINTS":
            return type("Rows", (), {"data": lambda: rows})
        return run(tx, statement, **parameters)

    monkeypatch.setattr(neo4j.Transaction, "run", faulty)


@pytest.mark.parametrize("kind", ["NODE_KEY", "UNIQUENESS"])
def test_a_constraint_of_another_is_accepted(writer: Writer, monkeypatch: pytest.MonkeyPatch, kind: str) -> None:
    refusing(monkeypatch, "File", "ConstraintAlreadyExists", ["NODE_PROPERTY_EXISTENCE"])
    with pytest.raises(SetupError, match="cannot create a unique constraint"):
        writer.prepare()
    refusing(monkeypatch, "File", "EquivalentSchemaRuleAlreadyExists", [kind])
    writer.write(FILES)
    assert list(writer.read()) == FILES


def test_with_an_ordinary_index_writers_create_no_node_twice(
    driver: neo4j.Driver, monkeypatch: pytest.MonkeyPatch
) -> None:
    refusing(monkeypatch, "Indexed", "IndexAlreadyExists", [])
    writers = [Writer(driver, ["Indexed"], database="neo4j") for _ in range(4)]
    nodes = [{"label": "Indexed", "id": f"n{n:02}"} for n in range(20)]
    writers[0].write(nodes[:1])
    with ThreadPoolExecutor(len(writers)) as pool:
        list(pool.map(lambda writer: [writer.write([node]) for node in nodes], writers))
    assert list(writers[0].read()) == nodes

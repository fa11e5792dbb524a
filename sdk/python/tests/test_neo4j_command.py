"""The program `synod-neo4j` on a real node and a real database, both of which are killed."""

import json
import os
import random
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

import pytest
from conftest import Node, closed_port
from graphs import LABELS, TYPES, Database, Graph, environment

from synod import Client
from synod._neo4j import main

GRAPH = [word for label in LABELS for word in ("--label", label)] + [
    word for kind in TYPES for word in ("--type", kind)
]
MAP = """
import sys

def aloud(job):
    print("writing", job.body["id"], file=sys.stderr, flush=True)
    return job.body

def order(event):
    if event.type == "Placed":
        return {"type": "READ", "from": ["Person", event.data["by"]], "to": ["File", event.journal]}
    return []
"""


started: list[subprocess.Popen[str]] = []


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Database]:
    database = Database(tmp_path_factory.mktemp("graph"))
    yield database
    database.kill()


@pytest.fixture
def database(server: Database) -> Iterator[Database]:
    """An empty database."""
    if not server.process:
        server.start()
    with server.driver() as driver:
        driver.execute_query("MATCH (n) DETACH DELETE n", database_="neo4j")
    yield server
    while started:
        started.pop().kill()  # After a failed test, one may still run.


class Program:
    """A running `synod-neo4j`."""

    def __init__(self, database: Database, client: Client, *words: str, cwd: Path | None = None) -> None:
        env = environment(**database.env, SYNOD_SPACE=client.space_name)
        command = [sys.executable, "-m", "synod._neo4j", *words, *GRAPH]
        self.process = subprocess.Popen(
            command, env=env, cwd=cwd, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE
        )
        started.append(self.process)

    def says(self, text: str) -> str:
        """Wait for a line on standard error."""
        assert self.process.stderr
        lines = []
        for line in self.process.stderr:
            lines.append(line)
            if text in line:
                return line
        raise AssertionError(f"no {text!r} in {lines}")

    def end(self) -> tuple[int, str, str]:
        """Wait for its end. Returns the exit code, and what it printed."""
        out, error = self.process.communicate(timeout=60)
        return self.process.returncode, out, error

    def stop(self) -> None:
        self.process.send_signal(signal.SIGTERM)
        code, _, error = self.end()
        assert code == 0, error

    def kill(self) -> None:
        self.process.kill()
        self.process.communicate()


def written(database: Database, client: Client) -> list[dict[str, Any]]:
    """What the database contains, as the program prints it."""
    database.driver().close()  # It may have been started again after the last write.
    code, out, error = Program(database, client, "read").end()
    assert (code, error) == (0, "")
    return [json.loads(line) for line in out.splitlines()]


def start(client: Client, items: Sequence[Any]) -> None:
    """Start items of the pipeline `changes`."""
    for begin in range(0, len(items), 250):
        with client.txn() as txn:
            for item in items[begin : begin + 250]:
                txn.pipeline.start("changes", item)


def define(client: Client, **options: Any) -> None:
    client.pipeline.define("changes", stages=[{"name": "graph", "backoff_ms": 0, **options}])


def done(client: Client) -> int:
    finished: int = client.pipeline.stages("changes").stages[0].counts.done
    return finished


def until(condition: Callable[[], bool]) -> None:
    late = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < late
        time.sleep(0.02)


def history(dice: random.Random, count: int) -> list[dict[str, Any]]:
    """Changes of files by people."""
    items: list[dict[str, Any]] = []
    for n in range(count):
        name = f"{dice.randrange(count // 4)}.rs"
        if dice.random() < 0.1:
            items.append({"label": "File", "id": name, "deleted": True})
        else:
            ends = {"from": ["Person", f"{dice.randrange(100)}"], "to": ["File", name]}
            items.append({"type": dice.choice(TYPES), **ends, "properties": {dice.choice("pqr"): n}})
    return items


@pytest.mark.sample(0)
@pytest.mark.restarts
def test_killed_processes_lose_no_job(node: Node, client: Client, database: Database) -> None:
    seed = random.randrange(2**32)
    dice = random.Random(seed)
    items = history(dice, 10_000 if os.environ.get("SYNOD_LONG") else 2_500)
    # The writer renews the leases of a batch one by one, which a busy machine must manage within a lease.
    define(client, lease_ms=3_000, attempts_max=1_000)
    start(client, items)
    begun, kills = time.monotonic(), Counter[str]()
    program = Program(database, client, "pipeline", "changes", "graph", "--batch", "50")
    for kill in range(9):
        enough = kill * len(items) // 9 + dice.randrange(len(items) // 20)
        until(lambda enough=enough: done(client) >= enough)  # type: ignore[misc]
        time.sleep(dice.uniform(0, 0.2))  # Any moment is good.
        victim = ("writer", "node", "database")[kill % 3]
        kills[victim] += 1
        if victim == "database":
            database.kill()
            database.start()
        elif victim == "node":
            node.kill()
            node.start()
        else:
            program.kill()
            program = Program(database, client, "pipeline", "changes", "graph", "--batch", "50")
    until(lambda: done(client) == len(items))
    program.stop()
    print(f"seed {seed}: {len(items)} jobs in {time.monotonic() - begun:.1f} s, killed {dict(kills)}")
    assert written(database, client) == list(Graph(items).items())


def test_killed_followers_lose_no_message(node: Any, client: Client, database: Database) -> None:
    seed = random.randrange(2**32)
    dice = random.Random(seed)
    print("seed", seed)
    items = history(dice, 3_000)
    words = ["topic", "facts.>", "--batch", "50"]
    with database.driver() as driver:

        def position() -> str:
            rows = driver.execute_query("MATCH (c:SynodCursor) RETURN c.position AS at", database_="neo4j").records
            return rows[0]["at"] if rows else ""

        for begin in range(0, len(items), 500):
            before = position()
            for n in range(begin, begin + 500, 10):
                messages = [{"body": item} for item in items[n : n + 10]]
                client.topic.publish_all(f"facts.{n % 3}", messages=messages)
            program = Program(database, client, *words)
            until(lambda before=before: position() != before)  # type: ignore[misc]
            time.sleep(dice.uniform(0, 0.1))
            program.kill()
    database.kill()
    two = [Program(database, client, *words, "--drain", "--json") for _ in range(2)]
    two[0].says("has been unavailable since")
    database.start()
    assert [program.end()[0] for program in two] == [0, 0]
    assert written(database, client) == list(Graph(items).items())


def test_of_two_followers_one_writes_each_message(node: Any, client: Client, database: Database) -> None:
    items = [{"label": "File", "id": str(n % 7), "properties": {"n": n}} for n in range(1_000)]
    client.topic.publish_all("facts", messages=[{"body": item} for item in items])
    two = [Program(database, client, "topic", "facts", "--batch", "10", "--drain", "--json") for _ in range(2)]
    counts = []
    for program in two:
        code, out, error = program.end()
        assert code == 0, error
        counts += [json.loads(out.splitlines()[-1]).get("written", 0)] if out else []
    assert sum(counts) == len(items)
    assert written(database, client) == list(Graph(items).items())


def test_jobs_wait_for_the_database(node: Any, client: Client, database: Database) -> None:
    items = [{"label": "File", "id": str(n)} for n in range(20)]
    define(client, attempts_max=1)
    start(client, items[:10])
    database.kill()
    program = Program(database, client, "pipeline", "changes", "graph")
    for some in (10, 20):
        assert " UTC: " in program.says("has been unavailable since")
        counts = client.pipeline.stages("changes").stages[0].counts
        assert (counts.ready, counts.leased, counts.dead, counts.done) == (10, 0, 0, some - 10)
        assert {job.attempts for job in client.pipeline.jobs("changes", state="ready")} == {0}
        until(
            lambda: any(
                "database unavailable since" in (one.description or "") for one in client.agent.list(state="here")
            )
        )
        database.start()
        program.says("is available again after")
        until(lambda some=some: done(client) == some)  # type: ignore[misc]
        if some == 10:
            database.kill()
            start(client, items[10:])
    database.kill()
    start(client, items[:1])
    program.says("has been unavailable since")
    program.stop()
    assert client.pipeline.stages("changes").stages[0].counts.ready == 1


def test_it_hands_jobs_back_if_the_database_hangs(
    node: Any, client: Client, database: Database, tmp_path: Path
) -> None:
    define(client, attempts_max=1)
    (tmp_path / "graph.py").write_text(MAP)
    program = Program(database, client, "pipeline", "changes", "graph", "--map", "graph:aloud", cwd=tmp_path)
    start(client, [{"label": "File", "id": "a"}])
    until(lambda: done(client) == 1)
    assert database.process
    database.process.send_signal(signal.SIGSTOP)
    try:
        start(client, [{"label": "File", "id": "b"}])
        # The node shows the lease before the program has it, and a signal would then end its wait instead.
        program.says("writing b")
        program.process.send_signal(signal.SIGTERM)
        code, _, error = program.end()
    finally:
        database.process.send_signal(signal.SIGCONT)
    assert (code, "did not end" in error) == (0, True)
    assert [job.attempts for job in client.pipeline.jobs("changes", state="ready")] == [0]


def test_drain_waits_for_the_jobs_of_a_dead_writer(node: Any, client: Client, database: Database) -> None:
    define(client, backoff_ms=1_500)
    items = [{"label": "File", "id": name} for name in "abc"]
    start(client, items)
    dead, slow = client.pipeline.take("changes", "graph", max=2, lease_ms=600_000).jobs
    program = Program(database, client, "pipeline", "changes", "graph", "--drain")
    program.says("waiting for jobs: 2 leased to other writers")
    client.pipeline.finish(slow.job, slow.fence)
    client.pipeline.fail(dead.job, dead.fence, reason="as at the end of its lease")
    code, _, error = program.end()
    assert code == 0, error
    assert written(database, client) == [items[0], items[2]]


def test_a_bad_job_does_not_hold_up_the_others(node: Any, client: Client, database: Database) -> None:
    define(client, attempts_max=1)
    with database.driver() as driver:
        statement = "CREATE CONSTRAINT IF NOT EXISTS FOR (n:Person) REQUIRE n.mail IS UNIQUE"
        driver.execute_query(statement, database_="neo4j")
    people = [{"label": "Person", "id": str(n), "properties": {"mail": f"{n % 9}@example.org"}} for n in range(10)]
    start(client, [{"label": "Robot", "id": "r2"}, *people, "text", {"label": "File", "id": "a"}])
    code, _, error = Program(database, client, "pipeline", "changes", "graph", "--drain").end()
    assert code == 1, error
    dead = [job.history[0].reason for job in client.pipeline.jobs("changes", state="dead")]
    assert len(dead) == 3
    assert "label 'Robot' is not allowed" in dead[0]
    assert "mail" in dead[1]
    assert "expected an object with `label` or `type`, not 'text'" in dead[2]
    assert [item["id"] for item in written(database, client)] == ["a", *(str(n) for n in range(9))]


def test_the_newest_item_stays_however_long_its_stages_took(node: Any, client: Client, database: Database) -> None:
    client.pipeline.define("changes", stages=[{"name": "read"}, {"name": "graph"}])
    first, second = ({"label": "File", "id": "a", "properties": {"title": title}} for title in ("first", "second"))
    start(client, [first, second])
    slow, quick = client.pipeline.take("changes", "read", max=2).jobs
    for job in (quick, slow):
        client.pipeline.finish(job.job, job.fence, job.body)
        code, _, error = Program(database, client, "pipeline", "changes", "graph", "--drain").end()
        assert code == 0, error
    assert written(database, client) == [second]


def test_a_stage_that_gathers_gets_lists(node: Any, client: Client, database: Database) -> None:
    stages: Any = [{"name": "split", "fan_out": True}, {"name": "graph", "gather": "split", "fan_out": True}]
    client.pipeline.define("changes", stages=stages)
    client.pipeline.start("changes")
    job = client.pipeline.take("changes", "split").jobs[0]
    items = [{"label": "File", "id": name} for name in "abc"]
    client.pipeline.finish(job.job, job.fence, outputs=[{"body": items[0]}, {"body": items[1:]}])
    code, _, error = Program(database, client, "pipeline", "changes", "graph", "--drain").end()
    assert code == 0, error
    assert written(database, client) == items


def test_a_malformed_message_stops_the_program(node: Any, client: Client, database: Database) -> None:
    items = [{"label": "File", "id": "a"}, {"label": "Robot", "id": "r2"}, {"label": "File", "id": "b"}]
    client.topic.publish_all("facts", messages=[{"body": item} for item in items])
    code, _, error = Program(database, client, "topic", "facts", "--drain").end()
    assert code == 1
    assert "cannot write message 1 of topic facts: label 'Robot' is not allowed" in error
    assert "--skip-invalid" in error
    code, _, error = Program(database, client, "topic", "facts", "--drain", "--skip-invalid").end()
    assert code == 0, error
    assert "skipped message 1 of topic facts" in error
    assert written(database, client) == [items[0], items[2]]


def test_a_function_turns_events_into_a_graph(node: Any, client: Client, database: Database, tmp_path: Path) -> None:
    (tmp_path / "graph.py").write_text(MAP)
    for number, person in enumerate(["ada", "bo"]):
        placed = {"type": "Placed", "data": {"by": person}}
        client.journal.append(f"order-{number}", events=[placed, {"type": "Paid", "data": {}}])
    for words in (["order-1"], ["--category", "order"], ["--pattern", "order-*"]):
        program = Program(database, client, "journal", *words, "--map", "graph:order", "--drain", cwd=tmp_path)
        code, _, error = program.end()
        assert code == 0, error
        both = [item["from"][1] for item in written(database, client) if "from" in item]
        assert both == (["bo"] if words == ["order-1"] else ["ada", "bo"])


def test_it_reads_everything_again_on_request(node: Any, client: Client, database: Database) -> None:
    client.topic.publish("facts", {"label": "File", "id": "a"})
    for words, count in ([], 1), ([], 0), (["--from-start"], 1):
        code, out, error = Program(database, client, "topic", "facts", "--drain", "--json", *words).end()
        assert code == 0, error
        assert [json.loads(line)["written"] for line in out.splitlines()] == [1] * count


def test_lost_messages_are_reported(node: Any, client: Client, database: Database) -> None:
    client.topic.create("facts", max_count=1)
    for name in "abc":
        client.topic.publish("facts", {"label": "File", "id": name})
        if name == "a":
            assert Program(database, client, "topic", "facts", "--drain").end()[0] == 0
    code, _, error = Program(database, client, "topic", "facts", "--drain").end()
    assert (code, "gone: " in error, "--from-start" in error) == (1, True, True)
    assert Program(database, client, "topic", "facts", "--drain", "--from-start").end()[0] == 0
    assert [item["id"] for item in written(database, client)] == ["a", "c"]


def test_refusals_say_what_to_do(node: Any, client: Client, database: Database) -> None:
    code, _, error = Program(database, client, "pipeline", "changes", "graph").end()
    assert code == 1
    assert error.startswith("synod-neo4j: not_found: there is no pipeline `changes`")
    assert "SYNOD_SPACE" in error
    env = environment(**{**database.env, "NEO4J_PASSWORD": "wrong"})
    words = [sys.executable, "-m", "synod._neo4j", "read", "--label", "File"]
    refused = subprocess.run(words, env=env, capture_output=True, text=True, timeout=60)
    assert refused.returncode == 1
    assert "set NEO4J_USERNAME and NEO4J_PASSWORD" in refused.stderr


@pytest.mark.parametrize(
    ("words", "problem"),
    [
        ("read", "--label"),
        ("topic facts --label File`", "is not a name of a label"),
        ("topic facts --label File --batch 0", "--batch takes 1 to 1000"),
        ("topic facts --label File --map nothing:here", "cannot import --map nothing:here"),
        ("topic facts --label File --map os:sep", "is not a function"),
        ("journal --label File", "journal"),
        ("read --label File --user ada", "set NEO4J_PASSWORD"),
        ("read --label File --uri http://127.0.0.1", "http://127.0.0.1 is not an address of Neo4j"),
    ],
)
def test_wrong_arguments(
    words: str, problem: str, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("NEO4J_PASSWORD", raising=False)
    monkeypatch.setattr(sys, "argv", ["synod-neo4j", *words.split()])
    with closed_port() as port:
        monkeypatch.setenv("NEO4J_URI", f"bolt://127.0.0.1:{port.getsockname()[1]}")
        try:
            code = main()
        except SystemExit as end:
            code = end.code  # type: ignore[assignment]
    assert code == 2
    assert problem in capsys.readouterr().err


def test_a_missing_driver_is_reported(capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch) -> None:
    for name in [name for name in sys.modules if name.startswith("synod.neo4j")]:
        monkeypatch.delitem(sys.modules, name)
    monkeypatch.setitem(sys.modules, "neo4j", None)
    assert main() == 2
    assert "pip install 'synod-node[neo4j]'" in capsys.readouterr().err


@pytest.mark.parametrize("command", ["", "pipeline", "topic", "journal", "read"])
def test_help_fits_100_columns(
    command: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("COLUMNS", "300")
    monkeypatch.setattr(sys, "argv", ["synod-neo4j", *command.split(), "--help"])
    with pytest.raises(SystemExit):
        main()
    assert max(map(len, capsys.readouterr().out.splitlines())) <= 100

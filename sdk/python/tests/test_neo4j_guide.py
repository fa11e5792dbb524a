"""Runs the commands of the guide's page about graph databases, and `synod demo --neo4j`."""

import re
import subprocess
from pathlib import Path

import pytest
from conftest import Node
from graphs import Database, environment, programs

PAGE = Path(__file__).parents[3] / "docs/guide/neo4j.md"


def test_the_guide_works_as_written(tmp_path: Path) -> None:
    data = tmp_path / "synod-guide/graph/node"
    data.mkdir(parents=True)
    graph = tmp_path / "database"
    graph.mkdir()
    node, database = Node(data), Database(graph)
    try:
        database.start()
        database.driver().close()
        env = environment(**database.env, **programs(tmp_path), HOME=str(tmp_path), SYNOD_SPACE="default")
        blocks = re.findall(r"^```(sh|json)\n(.*?)^```", PAGE.read_text(), re.MULTILINE | re.DOTALL)
        assert len(blocks) > 8
        first, printed = blocks[0][1], ""
        for kind, text in blocks:
            if kind == "json":
                assert printed.endswith(text)
                continue
            done = subprocess.run(
                ["sh", "-ec", first + text], env=env, capture_output=True, text=True, timeout=60, cwd=tmp_path
            )
            assert done.returncode == 0, f"{text}\n{done.stderr}"
            printed = done.stdout
    finally:
        node.kill()
        database.kill()


@pytest.mark.sample(0)
def test_the_demo_fills_a_database(tmp_path: Path) -> None:
    database = Database(tmp_path)
    env = environment(**database.env, **programs(tmp_path))
    try:
        database.start()
        driver = database.driver()

        def demo(*words: str) -> tuple[int, str]:
            command = ["synod", "demo", "--neo4j", database.env["NEO4J_URI"], *words]
            done = subprocess.run(command, env=env, capture_output=True, text=True, timeout=120, cwd=tmp_path)
            return done.returncode, done.stdout + done.stderr

        for _ in range(2):  # The second one replaces the graph of the first.
            code, text = demo()
            assert code == 0, text
            assert "the graph in the database is the same" in text
        driver.execute_query("CREATE (:File {id: 'mine'})", database_="neo4j")
        code, text = demo("--out", "other")
        assert code == 2, text
        assert "the demo needs an empty database" in text
        driver.close()
    finally:
        database.kill()

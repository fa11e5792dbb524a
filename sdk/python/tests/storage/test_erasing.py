"""Each way to select payloads finds them, also when the log has lost the request that made them."""

import json
from contextlib import suppress
from pathlib import Path

import pytest
from disks import cli, site
from workers import working

from synod import Client, FailedError, FatalError, Task


def test_every_selector_works_after_a_trim(tmp_path: Path) -> None:
    with site(tmp_path) as node:
        run = node.run("task", steps=1, sleeps=True)
        node.run("task", steps=1, parent=run.task)
        node.run("label", steps=2, account="ada")
        node.run("stays", steps=2, account="bob")
        message = node.do("mail.send", to="wren", body="<mail>")["message"]
        offset = node.do("topic.publish", topic="t", body="<topic>")["first"]
        revision = node.do(
            "journal.append", journal="j", events=[{"type": "e", "data": "<journal>", "metadata": "<journal>"}]
        )["first"]
        *_, last = (node.do("kv.put", key=key, value=f"<{key}>") for key in ("key", "key", "containing", "index"))
        node.trim()
        for mark, *words in (
            ("task", run.task),
            ("label", "account=ada"),
            ("mail", message),
            ("topic", "t", "--offset", offset),
            ("journal", "j", "--revision", revision),
            ("key", "key"),
            ("containing", "<containing>"),
            ("index", last["index"]),
        ):
            before = node.marks() - {"other"}
            node.redact(f"--{mark}", *words)
            assert before - node.marks() == {mark}


def test_a_label_covers_all_that_its_runs_have_said(tmp_path: Path) -> None:
    def handler(task: Task) -> str:
        task.progress("<ada>")
        if task.body == "<ada> child":
            raise FatalError("no route to <ada>")
        task.step("large", lambda: "<ada>" * 400_000)
        task.step("file", lambda: f"blob:{task.client.blob.store(b'<ada>').blob} blob:{prices}".split())
        with suppress(FailedError):
            task.gather([task.spawn("work", "<ada> child")])
        task.client.queue.annotate(task.id, task.fence, warning="<ada>")
        task.client.mail.send("wren", "<ada>")
        task.client.topic.publish("orders", "<ada>")
        task.client.journal.append("conversation-17", [{"type": "Turn", "data": "<ada>"}])
        task.client.journal.append("stock", [{"type": "Sold", "data": "<state>"}])
        task.client.kv.put("newest", "<state>")
        task.receive("go")
        task.ask("Send it to <ada>?", ["<ada>", "no"], details="<ada>")
        return "<ada>"

    with site(tmp_path) as node, working(client := Client(data=node.data), handler):
        prices = client.blob.store(b"<prices>").blob
        client.queue.push("idle", f"blob:{prices}")
        client.fleet.alert("pager")
        task = client.queue.push("work", "<ada>", labels=["order=17"]).task
        client.queue.signal(task, "go", "<ada>")
        assert next(iter(client.events(after="0", event="queue.parked"))).data["question"] == "Send it to <ada>?"
        client.queue.answer(task, "<ada>")
        assert client.queue.await_(task, wait_ms=60_000).state == "done"
        pushed = client.queue.push_all("idle", [{"body": "<bob>"}, *[{"body": "<ada>", "labels": ["order=17"]}] * 2])
        waiting, cancelled = (one.task for one in pushed.tasks[1:])
        client.queue.cancel([cancelled], reason="<ada> has left")
        assert "of 4 tasks" in node.cli("redact", "--label", "order=17", "--reason", "r", status=2)
        assert node.marks() == {"ada", "bob", "prices", "state"}
        left = " ".join(node.redact("--label", "order=17")["not_erased"])
        assert node.marks() == {"bob", "prices", "state"}
        for what in "label `order=17` itself", f"write later: {waiting};", "journal `stock`, the key `newest`", prices:
            assert what in left
        for words in ("queue", "steps", task, "--all"), ("mail", "inbox", "pager"), ("log", "export"):
            shown = node.cli(*words, "--json")
            assert ("<ada>" in shown, "[erased]" in shown) == (False, True), words
        assert next(iter(client.events(after="0", event="queue.failed"))).data["reason"] == "[erased]"
        node.redact("--label", "order=17", "--state")
        assert node.marks() == {"bob", "prices"}


def test_all_tasks_that_match_are_cancelled_and_retried(tmp_path: Path) -> None:
    with site(tmp_path) as node:
        tasks = node.do(
            "queue.push_all", queue="q", tasks=[{"labels": [f"n={n % 2}"], "unique": str(n)} for n in range(250)]
        )["tasks"]
        assert json.loads(node.cli("queue", "cancel", "--label", "n=0", "--json"))["tasks"] == [
            one["task"] for one in tasks[::2]
        ]
        assert "no task that matches" in node.cli("queue", "retry", "--label", "n=0", status=3)
        node.do("queue.push", queue="q", unique="0")
        assert "retried 124 tasks, but not task" in node.cli(
            "queue", "retry", "--queue", "q", "--state", "cancelled", "--force", status=1
        )
        node.do("queue.cancel", tasks=[tasks[1]["task"]])
        node.do("queue.push", queue="q", unique="1")
        said = node.cli("queue", "retry", "--queue", "q", "--state", "cancelled", "--force", status=1)
        assert ("but not the 2 above" in said, sum(line.startswith("task ") for line in said.splitlines())) == (True, 2)


@pytest.mark.parametrize(
    "words", ["backup gs://b/p", "restore https://127.0.0.1/p", "serve --data s3://b/p", "agent token a --out s3://b/p"]
)
def test_a_url_is_not_taken_for_a_path(words: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    assert ("is a URL" in cli(*words.split(), status=2), list(tmp_path.iterdir())) == (True, [])


def test_those_who_wait_for_an_erased_result_are_named_or_told(tmp_path: Path) -> None:
    with site(tmp_path) as node:
        parent = node.do("queue.push", queue="batch")["task"]
        node.run("child", steps=1, parent=parent, labels=["ada"], unique="key", unique_for_ms=10**6)
        for bound, count in ("--since", 1), ("--until", 0):
            assert len(json.loads(node.cli("queue", "list", "--label", "ada", bound, "1d", "--json"))["tasks"]) == count
        assert f"an erased result: {parent}" in str(node.redact("--label", "ada")["not_erased"])
        with pytest.raises(FailedError, match="its result was redacted"):
            node.client.queue.call("work", unique="key", wait_ms=10_000)

"""Runs, retention, redaction and kills on a small disk, against a model of what is kept and what is erased."""

import random
from contextlib import suppress
from pathlib import Path

import pytest
from disks import IS_LONG, MIB, Run, Site, cli, site, until

from synod import UnavailableError


class Model:
    def __init__(self, node: Site, seed: int) -> None:
        self.node, self.dice, self.keep = node, random.Random(seed), 1_000
        self.ended: list[Run] = []
        self.sleeping: list[Run] = []
        self.customers: dict[str, int] = {}
        self.erased: set[str] = set()

    def work(self) -> None:
        for _ in range(12):
            mark, customer, sleeps = f"run{len(self.customers)}", self.dice.randrange(8), self.dice.random() < 0.04
            self.customers[mark] = customer
            run = self.node.run(mark, steps=self.dice.randint(1, 16), sleeps=sleeps, labels=[f"customer={customer}"])
            (self.sleeping if sleeps else self.ended).append(run)

    def wake(self) -> None:
        for run in [run for run in self.sleeping if run.mark not in self.erased][:1]:
            self.node.do("queue.signal", task=run.task, name="go", body=f"<{run.mark}>")
            self.node.do("queue.finish", **self.node.claim("work"), result=run.text(5_000))
            self.sleeping.remove(run)
            self.ended.append(run)

    def retain(self) -> None:
        self.keep = self.dice.choice([5, 30, 60])
        self.node.do("space.set", name="task_keep_max", value=self.keep)

    def erase(self) -> None:
        kept = [run for run in self.ended + self.sleeping if run.mark not in self.erased]
        if not kept:
            return
        run, how = self.dice.choice(kept), self.dice.choice(["--label", "--task", "--containing"])
        customer = self.customers[run.mark]
        said = self.node.redact(how, {"--label": f"customer={customer}", "--task": run.task}.get(how, f"<{run.mark}>"))
        is_whole = not any("deleted before" in what for what in said.get("not_erased", ()))
        reached = self.customers if is_whole else [one.mark for one in kept]
        self.erased |= (
            {mark for mark in reached if self.customers[mark] == customer} if how == "--label" else {run.mark}
        )
        assert not self.erased & self.node.marks()

    def check(self, node: Site) -> None:
        for run in self.ended + self.sleeping:
            assert node.shown(run) == ([None] * len(run.payloads) if run.mark in self.erased else run.payloads), (
                run.mark
            )


@pytest.mark.sample(1)
@pytest.mark.parametrize("seed", range(24 if IS_LONG else 2))
def test_what_is_kept_is_whole_and_what_is_erased_is_in_no_file(tmp_path: Path, seed: int) -> None:
    with site(tmp_path, disk_mib=200) as node:
        model, (name, value) = Model(node, seed), [("bytes", 8 * MIB), ("ms", 0), ("ms", 2_000)][seed % 3]
        node.do("space.set", name=f"retain_log_{name}", value=value)
        model.retain()
        for _ in range(60 if IS_LONG else 24):
            until(lambda: node.number("disk_free_bytes") > node.number("disk_margin_bytes") + 8 * MIB)
            for act in (
                model.work,
                model.dice.choice([model.wake, model.retain, model.erase, node.restart, lambda: model.check(node)]),
            ):
                act()
                del model.ended[: -model.keep]
        model.check(node)
        node.cli("backup", tmp_path / "copy")
        node.kill()
        node.cli("log", "verify")
        node.start()
    cli("restore", tmp_path / "copy", "--data", tmp_path / "restored")
    other = Site(tmp_path / "restored")
    try:
        model.check(other)
    finally:
        other.kill()
    marks = other.marks()
    assert (marks & model.erased, {run.mark for run in model.ended} - model.erased - marks) == (set(), set())


def test_a_sleeper_keeps_nothing_but_itself(tmp_path: Path) -> None:
    with site(tmp_path) as node:
        sleeper = node.run("sleeper", sleeps=True)
        node.do(
            "schedule.set", schedule="s", every_ms=10**9, commands=[{"topic.publish": {"topic": "t", "body": "later"}}]
        )
        node.run("deleted", steps=1)
        until(lambda: node.run("deleted") and any(node.space.glob("checkpoints/*.checkpoint")))
        node.do("queue.purge", queue="work", ended=True)
        node.trim()
        until(lambda: node.trim() or "deleted" not in node.marks())
        node.restart()
        node.do("schedule.fire", schedule="s")
        assert (node.shown(sleeper), node.client.topic.read("t").messages[0].body) == (sleeper.payloads, "later")
        assert sum(path.stat().st_size for path in node.space.glob("retained/*")) < MIB / 4
        node.cli("log", "verify")
        file = min(node.space.glob("retained/*"))
        file.write_bytes(file.read_bytes()[:-1])
        assert f"{file.name} is damaged" in node.cli("log", "verify", status=5)


def test_an_erased_run_is_not_in_a_trimmed_segment_that_is_used_again(tmp_path: Path) -> None:
    def recycle() -> None:
        """Leave the reserve and a spare file as a trim would, with the bytes of a segment."""
        for path in node.space.glob("log/spare-*"):
            path.unlink()
        old = min(node.space.glob("log/*.segment")).read_bytes()
        for name in "spare-98", "spare-99":
            (node.space / "log" / name).write_bytes(old)

    with site(tmp_path) as node:
        run = node.run("sleeper", sleeps=True)
        node.restart(recycle)
        node.redact("--task", run.task)
        assert run.mark not in node.marks()


def test_ended_runs_are_compressed_searched_and_removed(tmp_path: Path) -> None:
    with site(tmp_path) as node:
        runs = [node.run(f"run{n}") for n in range(85)]
        until(lambda: any(path.read_bytes()[8] == 3 for path in node.space.glob("log/*.segment")))
        assert node.number("state_bytes") < MIB
        found = node.do("queue.list", text="<RUN7", limit=3)
        assert [task["task"] for task in found["tasks"]] == [runs[n].task for n in (7, 70, 71)]
        assert "keeps only" not in node.cli("status")
        node.cli("space", "set", "task_keep_max", 80)
        assert "`work` keeps only its newest 80" in node.cli("status")
        node.do("space.set", name="task_keep_ms", value=0)
        node.do("queue.purge", queue="work", ended=True)
        until(lambda: not node.marks() & {run.mark for run in runs[:30]})


@pytest.mark.parametrize("by_others", [False, True])
def test_on_a_full_disk_the_node_starts_reads_deletes_and_recovers(tmp_path: Path, by_others: bool) -> None:
    with site(tmp_path, disk_mib=120 if by_others else 24) as node:
        first = node.run("first")

        def fill() -> None:
            for n in range(2_000):
                node.run("more")
                if by_others and n > 130 and (node.space / "ballast").exists():
                    node.fill()

        with pytest.raises(UnavailableError, match="the node's disk is full"):
            fill()
        node.restart(node.fill if by_others else None)
        assert node.shown(first) == first.payloads
        node.do("queue.purge", queue="work", ended=True)
        until(lambda: node.number("ready"))
        # It is ready with room for one request, which can be before compaction has freed the room for a run.
        until(lambda: node.number("disk_free_bytes") > node.number("disk_margin_bytes") + 2 * MIB)
        node.run("again", queue="again")


def test_a_disk_that_a_backlog_has_filled_recovers(tmp_path: Path) -> None:
    with site(tmp_path, disk_mib=100) as node:
        for _ in range(4):  # Each begins a larger segment.
            node.redact("--task", node.run("first").task)
        with suppress(UnavailableError):
            for n in range(9_000):
                node.do("queue.push", queue="backlog", body="x" * 30_000) if n < 400 else node.run("more")
        assert node.number("full_total")
        node.restart()
        node.do("queue.purge", queue="work", ended=True)
        until(lambda: node.number("ready"))

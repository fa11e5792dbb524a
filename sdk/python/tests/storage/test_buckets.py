"""Backups in a bucket."""

# ruff: noqa: F811

import json
import os
import signal
import subprocess
from pathlib import Path
from typing import Any

from buckets import FILER, Passing, Storage, ask, storage, weed  # noqa: F401
from conftest import SYNOD
from disks import Run, Site, cli, site, until


def manifest(prefix: str) -> Any:
    return json.loads(ask(FILER, "GET", f"/buckets/bucket/{prefix}/backup.json")[1] or '{"spaces":[{"index":0}]}')


def is_tidy(prefix: str) -> bool:
    listed = json.loads(
        ask(FILER, "GET", f"/buckets/bucket/{prefix}/files/?limit=9999", None, {"accept": "application/json"})[1]
    )
    return {Path(one["FullPath"]).name for one in listed["Entries"]} == {
        piece for file in manifest(prefix)["files"] for piece, _ in file.get("pieces", ())
    }


def restored(url: str, data: Path, runs: list[Run]) -> set[str]:
    cli("restore", url, "--data", data)
    node = Site(data)
    try:
        assert [node.shown(run) for run in runs] == [run.payloads for run in runs]
    finally:
        node.kill()
    return node.marks()


def test_a_kill_in_mid_upload_leaves_the_last_backup_whole(tmp_path: Path, storage: Storage) -> None:
    def kill_at_the_second(request: Passing) -> Any:
        if int(request.headers["content-length"] or 0) > 1_000_000 and next(large):
            backup.kill()
            return "down"

    with site(tmp_path) as node:
        url, runs, large = "s3://bucket/killed", [node.run("first")], iter([False, True])
        node.cli("backup", url)
        runs += [node.run("later") for _ in range(30)]
        storage.trouble = kill_at_the_second
        backup = subprocess.Popen([SYNOD, "backup", url, "--data", node.data])
        assert backup.wait() == -signal.SIGKILL
        storage.trouble = lambda _: None
        assert restored(url, tmp_path / "before", runs[:1]) == {"first"}
        # More than one page of what other interrupted backups would leave.
        for n in range(1_010):
            ask(FILER, "PUT", f"/buckets/bucket/killed/files/{n:064x}", b"x")
        node.cli("backup", url)
        assert (restored(url, tmp_path / "after", runs), is_tidy("killed")) == ({"first", "later"}, True)


def test_following_outlasts_outages_and_removes_what_is_redacted(tmp_path: Path, storage: Storage) -> None:
    with site(tmp_path) as node:
        url, secret, runs = "s3://bucket/followed", node.run("secret"), []
        backup = subprocess.Popen([SYNOD, "backup", url, "--follow", "--data", node.data])
        try:
            for trouble, name in (
                ("lost answer", "backup.json"),
                ("slow down", "files"),
                ("down", "files"),
                ("lost answer", "backup.json"),
            ):
                left = [trouble] * 3
                storage.trouble = lambda it, left=left, name=name: (
                    it.command == "PUT" and name in it.path and left and left.pop()
                )
                if len(runs) == 2:
                    node.redact("--task", secret.task)
                    node.restart()
                runs.append(node.run("kept"))
                until(lambda left=left: not left and manifest("followed")["spaces"][0]["index"] == node.number("index"))
        finally:
            backup.terminate()
        assert (backup.wait(), restored(url, tmp_path / "restored", runs), is_tidy("followed")) == (0, {"kept"}, True)


def test_tls_and_wrong_input(tmp_path: Path, storage: Storage, weed: Path) -> None:
    with site(tmp_path) as node:
        run, url = node.run("kept"), "s3://bucket/a b+é/"
        for _ in range(2):
            said = node.cli(
                "backup", url, "--json", AWS_ENDPOINT_URL_S3="https://127.0.0.1:8443", AWS_CA_BUNDLE=str(weed)
            )
        assert (restored(url, tmp_path / "restored", [run]), json.loads(said)["copied"] < 10_000) == ({"kept"}, True)
        assert "SignatureDoesNotMatch" in node.cli("backup", url, status=1, AWS_SECRET_ACCESS_KEY="wrong")
        assert "no credentials" in node.cli("backup", url, status=2, AWS_ACCESS_KEY_ID="")
        assert "create the bucket" in node.cli("backup", "s3://missing/p", status=1)
        assert "choose an empty prefix" in node.cli("backup", "s3://bucket/used", status=1)
        node.cli("backup", url := "s3://bucket/damaged")
        ask(FILER, "PUT", f"/buckets/bucket/damaged/files/{manifest('damaged')['files'][0]['pieces'][0][0]}", b"x")
        assert "does not match its hash" in cli("restore", url, "--data", tmp_path / "none", status=5)
        node.cli("backup", url)
        assert restored(url, tmp_path / "none", [run]) == {"kept"}


def test_a_second_writer_is_noticed(tmp_path: Path, storage: Storage) -> None:
    storage.trouble = lambda it: (
        it.command == "PUT" and ask(FILER, "PUT", "/buckets/bucket/shared/backup.json", os.urandom(9))
    )
    with site(tmp_path) as node:
        assert "another backup has written" in node.cli("backup", "s3://bucket/shared", status=1)


def test_a_restore_keeps_up_with_a_backup_that_replaces_lost_objects(tmp_path: Path, storage: Storage) -> None:
    def write() -> None:
        node.run("later", steps=2)
        until(lambda: manifest("busy")["spaces"][0]["index"] == node.number("index"))

    def outrun(request: Passing) -> None:
        for _ in rounds if request.command == "GET" and "files/" in request.path else ():
            write()

    with site(tmp_path) as node:
        url, runs, rounds = "s3://bucket/busy", [node.run("first")], iter(range(4))
        node.cli("backup", url)
        backup = subprocess.Popen([SYNOD, "backup", url, "--follow", "--data", node.data])
        try:
            storage.trouble = outrun
            assert restored(url, tmp_path / "restored", runs) == {"first", "later"}
            [[(name, _)]] = [file["pieces"] for file in manifest("busy")["files"] if file["path"] == "token"]
            path = f"/buckets/bucket/busy/files/{name}"
            assert ask(FILER, "DELETE", path)[0].status == 204
            until(lambda: node.do("kv.increment", key="n") and ask(FILER, "GET", path)[0].status == 200)
        finally:
            backup.kill()
            backup.wait()

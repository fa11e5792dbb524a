"""Seeded histories of writes, deleted spaces, flipped bits, kills, expiry and a second writer.

The model is one rule: a backup that has exited with 0 restores what was acknowledged before it began.
"""

import json
import random
import subprocess
from contextlib import suppress
from pathlib import Path

import pytest
from buckets import FILER, Storage, ask, storage, weed  # noqa: F401
from conftest import SYNOD
from disks import IS_LONG, TEXT, Site, cli

from synod import SynodError

Model = dict[str, dict[str, str]]
"""The keys and values of each space."""


class Folder:
    def __init__(self, path: Path) -> None:
        self.url, self.path = str(path), path

    def names(self) -> list[str]:
        return [str(one.relative_to(self.path)) for one in sorted(self.path.rglob("*")) if one.is_file()]

    def read(self, name: str) -> bytes:
        return (self.path / name).read_bytes()

    def write(self, name: str, content: bytes | None) -> None:
        (self.path / name).unlink() if content is None else (self.path / name).write_bytes(content)


class Bucket:
    def __init__(self, prefix: str) -> None:
        self.url, self.path = f"s3://bucket/{prefix}", f"/buckets/bucket/{prefix}"

    def names(self) -> list[str]:
        answer, listed = ask(FILER, "GET", f"{self.path}/files/?limit=9999", None, {"accept": "application/json"})
        entries = json.loads(listed)["Entries"] if answer.status == 200 else None
        return ["backup.json", *(f"files/{Path(one['FullPath']).name}" for one in entries or ())]

    def read(self, name: str) -> bytes:
        return ask(FILER, "GET", f"{self.path}/{name}")[1]

    def write(self, name: str, content: bytes | None) -> None:
        ask(FILER, "DELETE" if content is None else "PUT", f"{self.path}/{name}", content)


class History:
    def __init__(self, seed: int, folder: Path, place: Folder | Bucket) -> None:
        self.dice, self.folder, self.place = random.Random(seed), folder, place
        self.node, self.model = Site(folder / "node"), Model(default={})
        self.flipped: list[tuple[Path, int]] = []
        """The bits that are damaged on the node."""
        self.is_manifest_damaged = False
        self.twin: Path | None = None
        self.restores = 0

    def backup(self, *words: str, data: Path | None = None) -> subprocess.Popen[str]:
        command = [SYNOD, "backup", self.place.url, "--data", str(data or self.node.data), *words]
        return subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)

    def write(self) -> None:
        for _ in range(self.dice.randint(1, 6)):
            space, key = self.dice.choice(["default", "ada", "bob"]), f"k{self.dice.randrange(40)}"
            value = TEXT[(at := self.dice.randrange(50_000)) : at + self.dice.choice([9, 900, 40_000])]
            self.node.client.in_space(space).kv.put(key, value)
            self.model.setdefault(space, {})[key] = value

    def delete_a_space(self) -> None:
        if self.model.pop(space := self.dice.choice(["ada", "bob"]), None) is not None:
            self.node.cli("space", "delete", space, "--agreed")

    def flip_on_the_node(self) -> None:
        path = self.dice.choice(sorted(self.node.data.glob("spaces/*/log/*.segment")))
        if used := len(path.read_bytes().rstrip(b"\0")):
            self.flipped.append((path, self.dice.randrange(used * 8)))
            _flip(*self.flipped[-1])
            self.back_up()
            _flip(*self.flipped.pop())

    def damage_the_copy(self) -> None:
        for name in self.dice.sample(names := self.place.names(), min(2, len(names))):
            content = bytearray(self.place.read(name))
            if content and self.dice.random() < 0.5:
                content[self.dice.randrange(len(content))] ^= 1 << self.dice.randrange(8)
                self.place.write(name, bytes(content))
                self.is_manifest_damaged |= name == "backup.json"
            else:
                self.place.write(name, None)

    def kill_a_backup(self) -> None:
        backup = self.backup()
        with suppress(subprocess.TimeoutExpired):
            backup.wait(self.dice.random() / 10)
        backup.kill()
        backup.communicate()

    def kill_the_node(self) -> None:
        self.node.restart()

    def follow_and_stop(self) -> None:
        if self.back_up():
            backup = subprocess.Popen(
                [SYNOD, "backup", self.place.url, "--data", self.node.data, "--follow"], stdout=subprocess.PIPE
            )
            assert backup.stdout
            assert backup.stdout.readline()
            self.write()
            backup.terminate()
            backup.communicate()
            assert backup.returncode == 0
            self.check()

    def back_up_a_twin(self) -> None:
        """A restored copy has taken more writes than the original, and is backed up to the same place."""
        self.write()
        if (twin := self.twin) and self.back_up():
            other = Site(twin)
            for space in self.model:
                for _ in range(60):
                    other.client.in_space(space).kv.put("twin", 1)
            backup = self.backup(data=twin)
            said = backup.communicate()[1]
            other.kill()
            assert (backup.returncode, "--replace" in said) == (1, True), said
            self.check()

    def back_up(self) -> bool:
        backup = self.backup()
        said = backup.communicate()[1]
        if backup.returncode and self.is_manifest_damaged and "--replace" in said:
            backup = self.backup("--replace")
            said = backup.communicate()[1]
        if backup.returncode:
            assert self.flipped, said
            assert "damaged" in said
            return False
        self.is_manifest_damaged = False
        self.check()
        return True

    def check(self) -> None:
        self.restores += 1
        cli("backup", self.place.url, "--verify")
        cli("restore", self.place.url, "--data", data := self.folder / f"restored-{self.restores}")
        copy = Site(data)
        try:
            assert {space: _content(copy, space) for space in copy.client.spaces()} == self.model
            assert all(json.loads(copy.cli("log", "verify", "--space", it, "--json"))["clean"] for it in self.model)
        finally:
            copy.kill()
        self.twin = self.twin or data


def _flip(path: Path, bit: int) -> None:
    with path.open("r+b", buffering=0) as file:
        file.seek(bit // 8)
        byte = file.read(1)[0] ^ 1 << bit % 8
        file.seek(bit // 8)
        file.write(bytes([byte]))


def _content(node: Site, space: str) -> dict[str, str]:
    client, found = node.client.in_space(space), {}
    for key in (f"k{n}" for n in range(40)):
        with suppress(SynodError):
            found[key] = client.call("kv", "get", {"key": key})["value"]
    return found


@pytest.mark.parametrize("seed", range(20 if IS_LONG else 1))
@pytest.mark.parametrize("kind", ["folder", "bucket"])
def test_a_backup_that_reports_success_restores(tmp_path: Path, storage: Storage, kind: str, seed: int) -> None:  # noqa: F811
    own = History(seed, tmp_path, Folder(tmp_path / "backup") if kind == "folder" else Bucket(f"model-{seed}"))
    events = [own.delete_a_space, own.flip_on_the_node, own.damage_the_copy, own.kill_a_backup, own.kill_the_node]
    events = [*events * 3, *[own.back_up] * 4, own.follow_and_stop, own.back_up_a_twin]
    own.dice.shuffle(events)
    try:
        for event in [own.back_up, *events, own.back_up]:
            own.write()
            event()
    finally:
        own.node.kill()

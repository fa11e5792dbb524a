"""Runs the histories of `crates/synod-client/tests/histories.rs`, which describes them."""

import json
import os
from hashlib import sha256
from pathlib import Path
from typing import Any

import pytest

from synod import DocCopy, Refusal, SynodError
from synod._values.merge import RULES

RECORDED = (Path(__file__).parents[2] / "histories.txt").read_text().split()
LINES = len(RECORDED) if os.environ.get("SYNOD_LONG") else 1


class Random:
    def __init__(self, seed: int) -> None:
        self.state = seed

    def below(self, limit: int) -> int:
        self.state = (self.state * 6_364_136_223_846_793_005 + 1_442_695_040_888_963_407) % 2**64
        return (self.state >> 33) % limit


def value(rule: str, random: Random) -> Any:
    n = random.below(41) - 20
    if rule in ("count", "sum", "max", "min"):
        return n
    if rule == "flag":
        return n > 0
    return ("a", "é😀\n", [1, 2, {"b": 1, "a": None}], None, n)[n % 5]


def history(seed: int) -> str:
    random = Random(seed)
    copies = [DocCopy("d", actor) for actor in ("heron@laptop", "wren@phone", "robin@😀")]
    for copy in copies:
        for rule in RULES:
            copy.declare(rule, rule)
    refused = ""
    for _ in range(5 + random.below(36)):
        copy, what, rule = copies[random.below(3)], random.below(10), RULES[random.below(9)]
        written = value(rule, random)
        ms, other = 1_000 + random.below(50), copies[random.below(3)].state
        try:
            if what < 6:
                copy.write(rule, written, ms=ms)
            elif what == 6:
                copy.remove(rule, written)
            elif what == 7:
                copy.remove(rule)
            else:
                copy.join(other)
            refused += "-"
        except Refusal as refusal:
            refused += refusal.code
    texts = [
        copy.text() + json.dumps(list(copy.values().items()), separators=(",", ":"), ensure_ascii=False) + copy.digest
        for copy in copies
    ]
    return "".join(texts) + refused


@pytest.mark.parametrize("line", range(LINES))
def test_histories_end_as_in_rust(line: int) -> None:
    texts = "".join(history(seed) for seed in range(100 * line, 100 * line + 100))
    assert sha256(texts.encode()).hexdigest() == RECORDED[line]


def test_a_copy_survives_its_text() -> None:
    copy = DocCopy("d", "heron@laptop")
    copy.write("title", {"b": 1, "a": "é\n"})
    copy.remove("title")
    assert DocCopy.parse(copy.text()).text() == copy.text()
    with pytest.raises(SynodError, match="not a copy"):
        DocCopy.parse('{"doc":"d"}')

"""A result and an exception come back as they went in, or the step says why not."""

import datetime
import json
import subprocess
from collections import Counter
from dataclasses import dataclass
from decimal import Decimal
from enum import Enum
from pathlib import Path
from random import Random
from typing import Any, Generic, NamedTuple, TypeVar
from uuid import UUID

import pydantic
import pytest
from test_replay import resumed, run, why

from synod import Client, PayloadError, Queue, Task
from synod._replay import failures, results

T = TypeVar("T")


@dataclass
class Approved:
    reason: Any


@dataclass
class Rejected:
    reason: Any


@dataclass
class Urgent(Approved):
    hours: int


class Parsed(pydantic.BaseModel, Generic[T]):
    parsed: T


class Point(NamedTuple):
    x: Any


class Colour(str, Enum):
    RED = "red"


LEAVES = [
    None,
    True,
    1,
    1.0,
    "$",
    b"\xff",
    float("inf"),
    Colour.RED,
    Decimal("1.10"),
    UUID(int=7),
    Path("a"),
    Counter("aa"),
]
LEAVES += [
    datetime.date(2026, 1, 2),
    datetime.timedelta(1, 2, 3),
    pydantic.AnyUrl("https://a.example/"),
    {1},
    {(1, 2): 3},
]
AROUND = [Approved, Rejected, Point, lambda x: [x], lambda x: (x, 1), lambda x: {"$": x}, lambda x: {7: x}]
AROUND += [lambda x: Parsed(parsed=x), lambda x: Urgent(x, 2)]


def returning(kind: Any, value: Any) -> Any:
    def function() -> Any:
        return value

    function.__annotations__["return"] = kind
    return function


def test_every_generated_value_comes_back() -> None:
    random = Random(1)
    for _ in range(2_000):
        value = random.choice(LEAVES)
        for _ in range(random.randint(1, 3)):
            value = random.choice(AROUND)(value)
        function = returning(random.choice([Any, type(value)]), value)
        record = json.loads(json.dumps(results.stored(function, value, "s", pytest.fail)))
        assert repr(results.result(1, {"name": "s", **record}, function)) == repr(value)


def test_annotated_and_large_results_come_back(client: Client) -> None:
    cases = [
        (Approved | Rejected, Rejected("fraud")),
        (list[Approved], [Urgent("now", 2)]),
        (Parsed[None], Parsed[Approved](parsed=Approved("n"))),
        (Rejected, Rejected(b"\xff")),
        (Any, "é" * 600_000),
        (Any, b"\xff" * 2_000_000),
        (Approved | Rejected, Rejected("x" * 2_000_000)),
    ]

    def handle(task: Task) -> Any:
        assert all(task.step("value", returning(kind, value)) == value for kind, value in cases)
        task.receive("delivered")
        return "".join(task.step("due", returning(set[str], set("hgfedcba"))))

    assert resumed(client, handle, handle).result == "abcdefgh"


def test_a_secret_is_not_stored_silently(client: Client) -> None:
    kind = Parsed[pydantic.SecretStr]
    shown = run(client, lambda task: bool(task.step("key", returning(kind, kind(parsed="hidden")))))
    assert (shown.state == "dead", "parsed is a secret" in why(client, shown.task)) == (True, True)


def test_a_body_that_would_change_its_class_is_refused(client: Client) -> None:
    with pytest.raises(PayloadError, match="another class"):
        Queue("work", Approved | Rejected, Any, client=client).push_sync(Rejected("fraud"))


@pytest.mark.parametrize(
    ("fail", "read"),
    [
        (lambda: Path("/missing").read_text(), lambda error: (str(error), error.errno)),
        (lambda: {}[1, 2], str),
        (b"\xff".decode, str),
        (lambda: json.loads("{"), lambda error: (str(error), error.pos)),
        (lambda: subprocess.run("false", check=True), str),
        (lambda: Parsed[int](parsed="x"), lambda error: [(one["loc"], one["msg"]) for one in error.errors()]),
    ],
)
def test_a_copy_of_an_exception_has_its_class_and_content(fail: Any, read: Any) -> None:
    with pytest.raises((OSError, KeyError, ValueError, subprocess.SubprocessError)) as raised:
        fail()
    copy = failures.copied(json.loads(json.dumps(failures.described(raised.value))))
    assert (type(copy), read(copy)) == (raised.type, read(raised.value))

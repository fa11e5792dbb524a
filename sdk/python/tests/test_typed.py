"""Bodies and results follow the annotations of a function."""

from __future__ import annotations

import asyncio
import datetime
import enum
from dataclasses import dataclass, field
from typing import Annotated, Any, Generic, Literal, TypedDict, TypeVar

import pydantic
import pytest
from pydantic.alias_generators import to_camel
from workers import working

import synod
from synod import AsyncTask, Client, Task
from synod._values.types import Shapes, read

T = TypeVar("T")


class Level(enum.Enum):
    LOW = "low"


@dataclass
class File:
    path: str
    lines: list[int] = field(default_factory=list)


@dataclass
class Review:
    files: list[File]
    due: datetime.date | None = None


class Verdict(TypedDict):
    level: Literal["fine", "bad"]
    lines: int


class Model(pydantic.BaseModel):
    files: list[File]
    due: datetime.date | None = None


@dataclass
class Box(Generic[T]):
    content: T


class Rank(enum.IntEnum):
    FIRST = 1


@dataclass
class Named:
    path: str


class Aliased(pydantic.BaseModel, alias_generator=to_camel, extra="forbid"):
    user_id: int
    max_tokens: int = pydantic.Field(100, validation_alias="limit")

    @pydantic.computed_field
    def twice(self) -> int:
        return 2 * self.user_id


@pydantic.dataclasses.dataclass
class Checked:
    max_tokens: int = pydantic.Field(100, alias="maxTokens")


def by_dataclass(task: Task[Review]) -> Verdict:
    assert task.body.due == datetime.date(2030, 1, 2)
    return {"level": "fine", "lines": sum(len(file.lines) for file in task.body.files)}


async def by_model(task: AsyncTask[Model]) -> File:
    return task.body.files[0]


def test_a_handle_submits_and_awaits(client: Client) -> None:
    files = [File("a.rs", [1, 2])]
    with working(client, by_dataclass):
        review = synod.Queue("work", Review, Verdict, client=client)
        assert review.call_sync(Review(files, datetime.date(2030, 1, 2))) == {"level": "fine", "lines": 2}
    with working(client, by_model):
        first = synod.Worker("work", by_model, client=client)
        assert asyncio.run(first.call(Model(files=files))) == files[0]


@pytest.mark.parametrize("handler", [by_dataclass, by_model])
def test_a_body_that_does_not_fit_fails_once_and_names_the_field(client: Client, handler: Any) -> None:
    body = {"files": [{"path": "a.rs", "lines": [1, "two"]}]}
    with working(client, handler), pytest.raises(synod.FailedError, match=r"is dead: .*body\.files\[0\]\.lines\[1\]"):
        client.queue.call("work", body)
    [task] = client.queue.list("work")
    assert task.attempts == 1
    with pytest.raises(synod.PayloadError, match=r"body\.files\[0\]"):
        synod.Worker("work", handler, client=client).push_sync(body)
    assert client.queue.stats("work").pushed == 1


def test_a_result_that_does_not_fit_fails_once(client: Client) -> None:
    def wrong(task: Task[int]) -> Verdict:
        return {"level": "fine"}

    with working(client, wrong), pytest.raises(synod.FailedError, match=r"result\.lines: it is missing"):
        client.queue.call("work", 1)
    assert [task.attempts for task in client.queue.list("work")] == [1]


def test_a_function_without_a_type_of_bodies_is_not_checked(client: Client) -> None:
    def loose(task: Task) -> str:
        return task.body

    with working(client, loose):
        assert client.queue.call("work", 7) == 7


def test_a_call_in_a_function_pushes_a_subtask(client: Client) -> None:
    inner = synod.Queue("work", int, int)

    def factorial(task: Task[int]) -> int:
        return task.body * inner.call_sync(task.body - 1) if task.body else 1

    with working(client, factorial, concurrency=4):
        assert client.queue.call("work", 3) == 6
    shown = [client.queue.show(task.task) for task in client.queue.list("work")]
    assert [task.parent for task in shown] == [None] + [task.task for task in shown[:-1]]


def test_a_call_ends_at_its_time_limit_and_at_a_cancel(client: Client) -> None:
    with pytest.raises(TimeoutError, match="has not ended within 20 ms; it goes on"):
        client.queue.call("work", wait_ms=20)

    def cancel(task: Task) -> None:
        client.queue.cancel(task.id)

    with working(client, cancel), pytest.raises(synod.FailedError, match="is cancelled"):
        client.queue.call("work")


@pytest.mark.parametrize(
    ("kind", "value", "expected"),
    [
        (float, 1, 1.0),
        (float | int, 1, 1),
        (tuple[int, str], [1, "a"], (1, "a")),
        (set[int], [1, 1], {1}),
        (dict[int, Level], {"7": "low"}, {7: Level.LOW}),
        (Box[File], {"content": {"path": "a", "newer": 1}}, Box(File("a"))),
        (datetime.datetime, "2030-01-02T03:04:05Z", datetime.datetime(2030, 1, 2, 3, 4, 5, 0, datetime.timezone.utc)),
    ],
)
def test_values_are_read_as_their_types(kind: Any, value: Any, expected: Any) -> None:
    found = read(kind, value, "body")
    assert (found, set if isinstance(found, set) else type(found)) == (expected, type(expected))


@pytest.mark.parametrize(
    ("kind", "value", "error"),
    [
        (int, True, "body: expected a whole number, not true"),
        (int, 1.5, "body: expected a whole number, not 1.5"),
        (File, None, "body: expected an object for File, not null"),
        (tuple[int, int], [1], "body: expected a list of 2"),
        (Verdict, {"level": "good", "lines": 1}, "body.level: expected one of"),
        (Box[Level], {"content": "high"}, "body.content: no valid Level"),
        (Annotated[int, pydantic.Field(gt=0)], -1, "body: Input should be greater than 0"),
        (Client, {}, "body: cannot read a Client"),
    ],
)
def test_values_that_do_not_fit_are_named(kind: Any, value: Any, error: str) -> None:
    with pytest.raises(synod.PayloadError, match=error):
        read(kind, value, "body")


@pytest.mark.parametrize(("number", "whole"), [(0.93, 93), (1.005, 101), (-0.005, -1), (0.004, 0)])
def test_a_scale_rounds_halves_away_from_zero(number: float, whole: int) -> None:
    assert synod.Scale(100).whole(number) == whole


@pytest.mark.parametrize(
    ("kind", "value"),
    [
        (Aliased, Aliased(userId=1, limit=7)),
        (Checked, Checked(maxTokens=7)),
        (Named | File, File("a.rs", [1])),
        (Named | File, Named("a.rs")),
        (dict[Level, dict[Rank, dict[datetime.date, int]]], {Level.LOW: {Rank.FIRST: {datetime.date.min: 1}}}),
        (Literal[Level.LOW], Level.LOW),
    ],
)
def test_a_value_arrives_as_it_was_sent(kind: Any, value: Any) -> None:
    shapes = Shapes(kind)
    assert shapes.read_body(shapes.write_body(value)) == value


def test_a_field_without_a_form_in_json_is_named() -> None:
    with pytest.raises(synod.PayloadError, match=r"body\.content: JSON has no form for a value of type bytes"):
        Shapes(Box[bytes]).write_body(Box(b"1"))

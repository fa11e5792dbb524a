"""Answers whose usage is not in the usual place. The tests of TypeScript read the same file."""

import json
from pathlib import Path
from typing import Any

import pytest

from synod._meter import prices
from synod._meter.apis import Reading, Request

CASES = [json.loads(line) for line in Path(__file__).with_name("answers.jsonl").read_text().splitlines()]


def text(value: Any) -> bytes:
    return (value if isinstance(value, str) else json.dumps(value, separators=(",", ":"))).encode()


@pytest.mark.parametrize("case", CASES, ids=lambda case: case["name"])
def test_all_tokens_count(case: Any) -> None:
    request = Request.of(f"http://127.0.0.1/v1/{case['path']}", lambda: text(case["request"]))
    assert request
    reading = Reading(request, is_stream=isinstance(case["answer"], str), hides_usage=False)
    passed = reading.feed(text(case["answer"])) + reading.end()
    tokens = reading.tokens() or reading.assumed(passed)
    assert (request.model, tokens.input + tokens.output) == (case["model"], case["tokens"])
    if "dollars" in case:
        assert prices.dollars(request.model, tokens, request, reading.summary) == pytest.approx(case["dollars"])


@pytest.mark.parametrize(("limit", "counts"), [(None, [4_096, 15_000, 32_768]), (500, [500, 500, 500])])
def test_a_long_wait_without_an_answer_counts_as_a_long_answer(limit: int | None, counts: list[int]) -> None:
    fields = {"model": "slow", "messages": [], "max_tokens": limit}
    request = Request.of("http://127.0.0.1/v1/chat/completions", lambda: text(fields))
    assert request
    reading = Reading(request, is_stream=False, hides_usage=False)
    assert [reading.assumed(b"", seconds).output for seconds in (1, 30, 600)] == counts


def test_a_cut_stream_counts_its_seconds_up_to_the_longest_answer() -> None:
    request = Request.of("http://127.0.0.1/v1/chat/completions", lambda: b'{"model":"cut","messages":[],"stream":true}')
    assert request
    earlier, cut = (Reading(request, is_stream=is_stream, hides_usage=False) for is_stream in (False, True))
    earlier.feed(b'{"usage":{"prompt_tokens":1,"completion_tokens":20000}}')
    earlier.end()
    assert earlier.tokens()
    assert [cut.assumed(b"", seconds).output for seconds in (1, 30, 600)] == [4_096, 15_000, 20_000]

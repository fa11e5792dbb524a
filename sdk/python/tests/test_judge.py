"""Generated programs replay as they ran, in each SDK; and the judge notices an SDK that lacks a record."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

JUDGE = Path(__file__).parents[2] / "judge/judge.py"


def wrong(sdk: str, programs: int, *more: str, **env: str) -> int:
    command = [sys.executable, JUDGE, sdk, "--programs", str(programs), *more]
    said = subprocess.run(command, stdout=subprocess.PIPE, text=True, env={**os.environ, **env}).stdout
    print(said)
    [count] = re.findall(rf"(\d+) wrong of {programs} programs", said)
    return int(count)


@pytest.mark.parametrize(
    ("sdk", "programs"), [("async", 100), ("def", 40), ("typescript", 100), ("rust", 60), ("shell", 10)]
)
def test_no_program_goes_wrong(sdk: str, programs: int) -> None:
    assert wrong(sdk, programs) == 0


@pytest.mark.parametrize("record", ["failures", "order"])
def test_programs_go_wrong_without_a_record(record: str) -> None:
    # Without ops in which a wrong program could wait until the judge gives up.
    assert wrong("async", 30, "--without", "stories", "receive", "hold", "child", "ask", "retries", BROKEN=record) > 0

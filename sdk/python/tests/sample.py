"""`pytest --sample` runs what CI has time for: each test with each value of its arguments, but not in all combinations.

A slow test that repeats itself for several frameworks, clients or seeds says with `sample(N)` how many cases stay.
"""

from collections import defaultdict

import pytest


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--sample", action="store_true", help="run only a sample of the cases of each test")


def _sample(cases: list[pytest.Function]) -> list[pytest.Function]:
    """Choose among the cases of one test, always the one with the most new values."""
    params = {case: case.callspec.params if cases[1:] else {} for case in cases}
    left = {case: {(name, repr(value)) for name, value in own.items()} for case, own in params.items()}
    chosen = []
    while left:
        chosen.append(best := max(left, key=lambda case: len(left[case])))
        covered = left[best]
        left = {case: rest for case, values in left.items() if (rest := values - covered)}
    mark = cases[0].get_closest_marker("sample")
    return chosen[: mark.args[0]] if mark else chosen


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Function]) -> None:
    if config.getoption("--sample"):
        tests = defaultdict(list)
        for item in items:
            tests[item.parent, item.originalname].append(item)
        kept = {case for cases in tests.values() for case in _sample(cases)}
        config.hook.pytest_deselected(items=[item for item in items if item not in kept])
        items[:] = [item for item in items if item in kept]

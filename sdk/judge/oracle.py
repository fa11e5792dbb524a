"""Judges what the runs of one task have reported. It knows neither records nor their order."""

from __future__ import annotations

from collections.abc import Iterator, Set
from typing import NamedTuple


class Line(NamedTuple):
    """What an interpreter reports. A site is a place in the program; a value begins with the site that has made it.

    `did`: the function of a step has finished. `got`, `signal`: the program has a result, or the body of a signal.
    `chose`: a race or a `try` is decided. `acted`: a step has followed that.
    """

    task: int
    fence: int
    what: str
    site: str
    value: str


def faults(lines: list[Line], killed: Set[int], accepted: Set[str], unread: int, dropped: int) -> Iterator[str]:
    """Name each broken promise. `killed` has the fences of the runs that have lost their leases."""
    fixed: dict[str, str] = {}
    did: dict[str, Line] = {}
    receivers: dict[str, str] = {}
    for line in sorted(lines, key=lambda line: line.fence):
        _, _, what, site, value = line
        if what == "did":
            if site in fixed or (site in did and did[site].fence not in killed):
                yield f"the effect at {site} was repeated"
            did[site] = line
            continue
        if fixed.get(site, value) != value:
            yield f"the outcome at {site} has changed from {fixed[site]} to {value}"
        if what != "chose":
            fixed[site] = value
        if what == "got" and value.partition(" ")[0] != site:
            yield f"the call at {site} has got the outcome {value}"
        if what == "signal" and receivers.setdefault(value, site) != site:
            yield f"the signal {value} was received twice"
    # The loser of a race may or may not have told of its signal.
    if not unread <= len(accepted - receivers.keys()) <= unread + dropped:
        yield f"of {len(accepted)} signals, {len(receivers)} were received and {unread} reported as unread"

"""Fractions as whole numbers. The node computes only with those, so that every machine gets the same result."""

from __future__ import annotations

from dataclasses import dataclass
from decimal import ROUND_HALF_UP, Decimal


@dataclass(frozen=True)
class Scale:
    """Counts in parts of one, for bids, amounts and the values of documents: `Scale(100).whole(0.93)` is 93."""

    parts: int

    def whole(self, number: float | Decimal) -> int:
        """Return the nearest number of parts; a half is rounded away from zero."""
        return int((Decimal(str(number)) * self.parts).to_integral_value(ROUND_HALF_UP))

    def fraction(self, whole: int) -> float:
        """Return the number that so many parts stand for."""
        return whole / self.parts

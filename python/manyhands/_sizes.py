"""Chooses the number of calls per unit, balancing parallelism against per-unit overhead."""

from __future__ import annotations

import math
from typing import Any, Dict, List, NamedTuple, Optional, Sequence

MICRO_CREDITS_PER_SECOND = 5_000
"""The credit rate of a typical core, for converting counted work into time."""

SECONDS_MIN = 2
"""Shorter units are dominated by overhead."""

SECONDS_MAX = 60
"""Longer units lose too much work when a host disappears."""

UNITS_TARGET = 64
"""The number of units to aim for, so that this many hosts can work in parallel."""

UNITS_MAX = 100_000
"""A job's file axis has at most this many files, one per unit."""

OVERRUN_FACTOR = 10
"""If a unit exceeds its estimated time by this factor, its calls are retried individually."""

UNMEASURED_MAX = 256
"""Up to this many calls of unknown duration get a unit each. Larger jobs are sampled first."""

CALL_SECONDS_MAX = 1e9
"""A longer duration is not believed."""

SAMPLE = [4, 4, 4, 4]
"""The calls per unit of a timing sample."""


class Plan(NamedTuple):
    """A division of calls into units."""

    counts: Sequence[int]
    """The number of calls in each unit."""
    seconds: Optional[float] = None
    """The estimated time per call, if known."""

    def limit(self, timeout: float) -> float:
        """A unit's CPU limit for this per-call timeout, tight enough to stop an endless call early.
        """
        largest = max(self.counts)
        expected = math.inf if self.seconds is None else largest * self.seconds
        return min(largest * timeout, timeout + OVERRUN_FACTOR * expected)


class Timings:
    """The durations that native calls report, unless their replicas are compared."""

    def __init__(self) -> None:
        self.seconds, self.calls = 0.0, 0

    def add(self, outcomes: Sequence[Dict[str, Any]]) -> None:
        """Adds a unit's untrusted outcomes. The first of several pays for imports and compilers."""
        for seconds in (outcome.get("seconds") for outcome in outcomes[1:] or outcomes):
            if type(seconds) is float and 0 < seconds < CALL_SECONDS_MAX:
                self.seconds, self.calls = self.seconds + seconds, self.calls + 1

    def mean(self) -> Optional[float]:
        return self.seconds / self.calls if self.calls else None


def planned(calls: int, seconds: Optional[float]) -> Plan:
    return Plan(sizes(calls, seconds), seconds)


def sizes(calls: int, seconds: Optional[float]) -> List[int]:
    """The number of calls in each unit. Without an estimate, each call gets its own unit."""
    total = calls * (SECONDS_MAX if seconds is None else seconds)
    target = max(total / SECONDS_MAX, min(total / SECONDS_MIN, UNITS_TARGET))
    units = min(calls, UNITS_MAX, max(1, round(target)))
    return [calls * (unit + 1) // units - calls * unit // units for unit in range(units)]

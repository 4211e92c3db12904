"""How many calls make a unit: few enough to spread over many machines, enough to be worth the way there."""

from __future__ import annotations

from typing import List, NamedTuple, Optional, Sequence

MICRO_CREDITS_PER_SECOND = 5_000
"""What a core of an ordinary machine earns: the grid counts work, not time."""

SECONDS_MIN = 2
"""A unit that takes less is mostly its way to the machine and back."""

SECONDS_MAX = 60
"""A unit that takes more is much to lose when a machine goes away."""

SPREAD = 64
"""Work that can be shared is shared among so many machines, if there are as many."""

UNITS_MAX = 100_000
"""A job has no more files on an axis."""

OVER = 10
"""A unit may take so many times what its calls took before. If it needs more, each of them is computed alone."""

UNMEASURED_MAX = 256
"""Up to so many calls of unknown duration are a unit each. More are timed first."""

SAMPLE = [4, 4, 4, 4]
"""The units of the job that times a sample of the calls."""


class Plan(NamedTuple):
    """How calls are divided."""

    counts: Sequence[int]
    """How many each unit has."""
    seconds: Optional[float] = None
    """How long a call takes, if that is known."""

    def limit(self, timeout: float) -> float:
        """Processor time for a unit in which no call may take longer than `timeout`: an endless one is to be noticed soon."""
        most = max(self.counts)
        return most * timeout if self.seconds is None else min(most * timeout, timeout + OVER * most * self.seconds)


def planned(calls: int, seconds: Optional[float]) -> Plan:
    """Units of a good size."""
    return Plan(sizes(calls, seconds), seconds)


def sizes(calls: int, seconds: Optional[float]) -> List[int]:
    """How many calls each unit gets, if one takes so long; without that, each is a unit."""
    total = calls * (SECONDS_MAX if seconds is None else seconds)
    wanted = max(total / SECONDS_MAX, min(total / SECONDS_MIN, SPREAD))
    units = min(calls, UNITS_MAX, max(1, round(wanted)))
    return [calls * (unit + 1) // units - calls * unit // units for unit in range(units)]

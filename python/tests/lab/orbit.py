"""A module that imports from its parent package and from a subpackage."""

import math

from . import tools
from .tools.units import KM

MASS = 5.972e24
CACHE: "dict[float, float]" = {}


def period(height: float) -> float:
    """The orbital period in seconds, at a height in kilometres."""
    if height not in CACHE:
        radius = (6371 + height) * KM
        CACHE[height] = 2 * math.pi * math.sqrt(radius**3 / (tools.constants.G * MASS))
    return CACHE[height]


def clipped(height: float) -> float:
    """Imports from the package above while it runs."""
    from . import LIMIT

    return min(height, LIMIT)


def broken(height: float) -> float:
    """Fails in a second function."""
    return period(height) / divisor(height)


def divisor(height: float) -> float:
    """Fails."""
    return 1 / (height - height)

"""A sample package, like one that a scientist keeps beside a script."""

from .orbit import period

LIMIT = 10
__all__ = ["LIMIT", "period"]

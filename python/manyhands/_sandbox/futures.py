"""Turns the futures among a call's arguments into the results of other units."""

from __future__ import annotations

import warnings
from typing import Any, Dict, List, Sequence, Tuple

from .._values import decode

LOCATIONS: List[Tuple[str, int]] = []
"""For each future of the current call: the file with its unit's outcomes, and its position."""

OUTCOMES: Dict[str, List[Dict[str, Any]]] = {}
"""The files that this unit has read. Values are still encoded, so no call can change them."""


def argument(number: int, classes: Sequence[type]) -> Any:
    """Loads the result of the current call's future with this index."""
    path, position = LOCATIONS[number]
    if path not in OUTCOMES:
        with open(path, "rb", buffering=0) as file:
            OUTCOMES[path] = decode(file.read())
    outcome = OUTCOMES[path][position]
    if "value" not in outcome:
        raise RuntimeError("a future passed as an argument to this call has no result")
    return decode(outcome["value"], classes, warnings.warn)


def copied(value: Any) -> Any:
    """Marks the result of a future from another executor, which was sent with the call."""
    return value

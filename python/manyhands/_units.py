"""The records of `manyhands units --json` as tables."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, Dict, List, Optional, Sequence

if TYPE_CHECKING:
    import pandas

Record = Dict[str, Any]

FIRST = ["job", "stage", "unit"]
FIGURES = ["wait_ms", "cpu_ms", "wall_ms", "memory_bytes", "output_bytes", "ended_at_ms"]
LAST = ["state", "attempts", "hosts", *FIGURES, "partial", "reused", "error", "stderr", "stdout"]

INTEGER = re.compile(r"-?(0|[1-9][0-9]{0,17})")
DECIMAL = re.compile(r"-?((0|[1-9][0-9]{0,14})(\.[0-9]*)?|\.[0-9]+)([eE][-+]?[0-9]+)?")


def units_frame(records: Sequence[Record]) -> pandas.DataFrame:
    """A parameter that is named like another column gets braces. What is unknown is missing."""
    import pandas

    columns = {name: [it[name] for it in records] for name in FIRST}
    for name in records[0]["parameters"] if records else ():
        values = [it["parameters"][name] for it in records]
        columns[f"{{{name}}}" if name in FIRST + LAST else name] = typed(values)
    columns.update({name: [it[name] for it in records] for name in LAST})
    return pandas.DataFrame(columns).astype(dict.fromkeys(FIGURES, "Int64"))


def typed(values: Sequence[str]) -> List[Optional[Any]]:
    """Numbers if all values are written as such, so that a name such as 007 stays text."""
    for pattern, kind in (INTEGER, int), (DECIMAL, float):
        if all(pattern.fullmatch(it) for it in set(values) if it):
            return [kind(it) if it else None for it in values]
    return [it or None for it in values]


def failures_frame(groups: Sequence[Record]) -> pandas.DataFrame:
    import pandas

    columns = ["job", "stage", "count", "cause", "detail", "shared", "units", "repeat", "retry"]
    return pandas.DataFrame(list(groups), columns=columns)

"""A Snakemake job, or a group of them, as a unit of the grid."""

from __future__ import annotations

import enum
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple

from ._files import Selection


class Shape(NamedTuple):
    """What the units of one grid job have in common."""

    image: str | None
    cores: int
    memory_mb: int | None
    minutes: int | None
    # The files that all units get, each under its own name.
    shared: tuple[Path, ...]


class Kind(enum.Enum):
    FILE = enum.auto()
    FOLDER = enum.auto()
    LOG = enum.auto()


class Returned(NamedTuple):
    """A declared path. In the result's archive, its name is its index in `Unit.returned`."""

    path: str
    kind: Kind


@dataclass
class Unit:
    job: Any
    shape: Shape
    selection: Selection
    # Generated files, by their paths from the unit's top folder. `runner.sh` reads `plan.sh`.
    generated: dict[str, bytes] = field(default_factory=dict)
    returned: list[Returned] = field(default_factory=list)
    # Logs that stay on the hosts, because they would differ between replicas.
    omitted_logs: list[str] = field(default_factory=list)

    @property
    def members(self) -> list[Any]:
        return members(self.job)


def members(job: Any) -> list[Any]:
    """The jobs of a group, or the job itself."""
    return list(job) if job.is_group() else [job]

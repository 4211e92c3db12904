"""Writes a unit's `plan.sh`, which consists of calls to the functions of `runner.sh`."""

from __future__ import annotations

import os
import shlex
from collections.abc import Iterator
from typing import Any

from snakemake.io import is_flagged

from ._mirror import ROOT, TOP, remote
from ._record import Recording
from ._unit import Kind, Unit


def is_stream(path: Any) -> bool:
    """Whether an output exists only while its job runs."""
    return bool(is_flagged(path, "pipe") or is_flagged(path, "service"))


def write(
    unit: Unit,
    recordings: dict[Any, list[Recording]],
    variables: dict[str, str],
    *,
    is_replicated: bool,
    keeps_incomplete: bool,
) -> None:
    jobs = unit.members
    outputs = [path for job in jobs for path in job.output]
    logs = [remote(path) for job in jobs for path in job.log]
    here = remote(os.getcwd())
    # A path such as `a/../b` needs `a`, so it is not normalised.
    declared = [os.path.join(os.getcwd(), it) for job in jobs for it in (*job.input, *job.output)]
    folders = {here, *map(os.path.dirname, [*logs, *(ROOT + it.rstrip("/") for it in declared)])}
    lines = [
        f"replicated={int(is_replicated)} keep_incomplete={int(keeps_incomplete)}",
        _array("returned", [remote(it.path) for it in unit.returned]),
        _array("is_log", [str(int(it.kind is Kind.LOG)) for it in unit.returned]),
        _array("logs", logs),
        _array("streams", [remote(path) for path in outputs if is_stream(path)]),
        _array("stale", [remote(path) for path in outputs if not is_flagged(path, "update")]),
        _array("folders", sorted(folders)),
        _array("pipes", [remote(path) for path in outputs if is_flagged(path, "pipe")]),
        _array("variables", [f"{name}={value}" for name, value in variables.items()]),
        shlex.join(["prepare", here]),
    ]
    numbers = {job: number for number, job in enumerate(jobs)}
    for stage in _stages(unit):
        for job in stage:
            steps = "; ".join(_steps(unit, job, numbers[job], recordings[job]))
            lines.append(f"{{ {steps}; }} &" + ("" if job.is_service else " started+=($!)"))
        lines.append("await")
    unit.generated["plan.sh"] = os.fsencode("\n".join(lines) + "\n")


def _array(name: str, values: list[str]) -> str:
    return f"{name}=({shlex.join(values)})"


def _stages(unit: Unit) -> Iterator[list[Any]]:
    """The sets of jobs that run at the same time."""
    if not unit.job.is_group():
        yield [unit.job]
        return
    for level in unit.job.toposorted:
        if sum(job.threads for job in level) <= unit.shape.cores:
            yield list(level)
            continue
        connected: dict[Any, list[Any]] = {}
        for job in level:
            connected.setdefault(job.pipe_group or job, []).append(job)
        yield from connected.values()


def _steps(unit: Unit, job: Any, number: int, recordings: list[Recording]) -> Iterator[str]:
    for repeat, recording in enumerate(recordings):
        name = f"{job.name}-{number}-{repeat}.sh"
        unit.generated[f"steps/{name}"] = os.fsencode(recording.command + "\n")
        if script := recording.script:
            unit.generated[os.path.relpath(remote(script.path), TOP)] = script.content
        measure = ["measure", str(number)] if job.benchmark else []
        command = [*measure, recording.shell, f"{TOP}/steps/{name}"]
        yield f"{shlex.join(command)} || exit"
    # Later jobs of a group read these. Snakemake touches them again on this machine.
    touched = [it for it in job.output if is_flagged(it, "touch") and not it.is_directory]
    if touched:
        yield shlex.join(["touch", *map(remote, touched)])

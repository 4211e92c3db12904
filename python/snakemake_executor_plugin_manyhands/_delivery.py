"""Puts a unit's result where Snakemake expects it."""

from __future__ import annotations

import os
import sys
import tarfile
from pathlib import Path

from snakemake.io import is_flagged

from . import _benchmark, _messages
from ._errors import JobFailure
from ._messages import Warnings
from ._mirror import ROOT
from ._result import Result
from ._unit import Kind, Unit

_OMITTED_LOG = "This log is not returned with a quorum, because it may differ between hosts.\n"


def deliver(unit: Unit, result: Path | str, warn: Warnings) -> None:
    """Installs the outputs and logs. A string is the outcome of a unit without a result."""
    try:
        if isinstance(result, str):
            result = _messages.printable(result.removeprefix("failed: "))
            logs = [it.path for it in unit.returned if it.kind is Kind.LOG]
            for log in logs + unit.omitted_logs:
                Path(log).write_text(f"{result}\n", encoding="utf-8")
            raise JobFailure(_messages.explain(unit, result, result))
        with tarfile.open(result, "r:") as archive:
            _install(unit, Result(archive), warn)
    except (OSError, ValueError, tarfile.TarError) as error:
        raise JobFailure(f"cannot store the result: {error}") from error


def _install(unit: Unit, result: Result, warn: Warnings) -> None:
    if "failure" not in result:
        raise JobFailure("the result is incomplete")
    failure = _messages.printable(result.text("failure"))
    rules = ", ".join(sorted({job.name for job in unit.members}))
    for name, stream in ("stdout", sys.stdout), ("stderr", sys.stderr):
        print(_messages.printable(result.text(name)), end="", file=stream, flush=True)
    # A folder comes before the outputs and logs in it.
    for index, (path, kind) in sorted(enumerate(unit.returned), key=lambda it: it[1].path):
        if str(index) not in result:
            continue
        if kind is not Kind.LOG and result.is_folder(str(index)) != (kind is Kind.FOLDER):
            failure = failure or f"the output {path} must be a folder only if it is a `directory()`"
        elif result.install(str(index), path) and kind is not Kind.LOG:
            warn(
                f"An output of rule {rules} contains absolute paths. They start with {ROOT}, "
                "unlike those of a local run."
            )
    for path in unit.omitted_logs:
        Path(path).write_text(_OMITTED_LOG, encoding="utf-8")
    failure = failure or _missing(unit)
    if failure:
        logs = [str(index) for index, it in enumerate(unit.returned) if it.kind is Kind.LOG]
        output = "\n".join([failure, *map(result.text, ["stderr", *logs])])
        raise JobFailure(_messages.explain(unit, failure, output))
    for number, job in enumerate(unit.members):
        if job.benchmark:
            _benchmark.write(job, result.text(f"benchmark-{number}"))
    undeclared = result.text("undeclared")
    if undeclared and not all(job.is_shadow for job in unit.members):
        warn(_messages.undeclared(rules, undeclared), topic=f"undeclared outputs of {rules}")


def _missing(unit: Unit) -> str:
    """Snakemake would wait for a missing output, in case the file system is slow."""
    for path in (path for job in unit.members for path in job.output):
        is_optional = any(is_flagged(path, flag) for flag in ("touch", "pipe", "service"))
        if not is_optional and not os.path.exists(path):
            return f"the command did not write the output {path}"
    return ""

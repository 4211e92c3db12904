"""Turns Snakemake's jobs into units."""

from __future__ import annotations

import functools
import os
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from snakemake.io import is_flagged
from snakemake.sourcecache import LocalSourceFile
from snakemake_interface_common.exceptions import WorkflowError

from . import _archive, _plan, _sources, _words
from ._errors import JobFailure
from ._files import Finder, Selection
from ._images import Images
from ._library import write_library
from ._messages import Warnings
from ._mirror import Mirror
from ._record import LIBRARY, Recording, record
from ._settings import ExecutorSettings, quorum
from ._unit import Kind, Returned, Shape, Unit, members
from ._workspace import Workspace

# Rules often derive their memory from the size of the inputs. Rounding it up lets such jobs share
# a grid job.
_EXACT_MEMORY_MB = 1_024
_MEMORY_STEP_MB = 250


class Planner:
    def __init__(self, workflow: Any, settings: ExecutorSettings, workspace: Workspace) -> None:
        self._workflow = workflow
        self._workspace = workspace
        self._is_replicated = quorum(settings) > 1
        self._images = Images(settings.image, workflow.sourcecache, workspace)
        self._extra = [os.path.abspath(path) for path in settings.send or []]
        for path in self._extra:
            if not os.path.exists(path):
                raise WorkflowError(f"--manyhands-send: {path} does not exist")
        self._warn = Warnings()
        self._jobs_seen = -1
        self._inputs: set[str] = set()
        self._outputs: set[str] = set()
        self._finder = Finder(self._outputs, self._warn)

    def refresh(self) -> None:
        """Starts a scheduling round. Files have changed, and a checkpoint may have added jobs."""
        jobs = self._workflow.dag.jobs
        if len(jobs) != self._jobs_seen:
            self._jobs_seen = len(jobs)
            for job in jobs:
                self._inputs.update(_absolute(job.input))
                self._outputs.update(_absolute(_written(job)))
        self._finder = Finder(self._outputs, self._warn)

    def plan(self, job: Any) -> Unit:
        try:
            return self._plan(job)
        except JobFailure:
            raise
        except Exception as error:
            # The workflow's own code runs here, and may raise anything.
            raise JobFailure(f"{type(error).__name__}: {error}") from error

    def _plan(self, job: Any) -> Unit:
        jobs = members(job)
        written = [path for member in jobs for path in _written(member)]
        read = [path for member in jobs for path in member.input]
        mirror = Mirror([*self._folders, *self._extra, *map(str, read + written)])
        recordings = {}
        for number, member in enumerate(jobs):
            self._workflow.async_run(_prepare(member))
            self._check(member)
            rounds = range(member.benchmark_repeats) if member.benchmark else [None]
            recordings[member] = [record(member, mirror, f"{number}-{it}", it) for it in rounds]
        updated = {os.path.abspath(path) for path in written if is_flagged(path, "update")}
        own = set(_absolute(written)) - updated
        inputs = [path for path in _absolute(read) if path not in own]
        inputs += filter(os.path.exists, updated)
        words = [word for it in jobs for word in _named(it, recordings[it][0], mirror)]
        selection = self._finder.select([*inputs, *self._extra], words, own)
        unit = Unit(job, self._shape(job, recordings), selection)
        self._choose_returned(unit)
        variables = self._workflow.spawned_job_args_factory.envvars()
        _plan.write(
            unit,
            recordings,
            {name: mirror.text(value) for name, value in variables.items()},
            is_replicated=self._is_replicated,
            keeps_incomplete=self._workflow.execution_settings.keep_incomplete,
        )
        return unit

    def _check(self, job: Any) -> None:
        if job.is_run or job.is_cwl or job.is_template_engine:
            raise JobFailure(f"rule {job.name} must run here, so it cannot use a pipe or service")
        if any(job.resources.get(name) for name in ("gpu", "gpus", "nvidia_gpu")):
            raise JobFailure(f"rule {job.name} needs a GPU, which no unit has: make it local")
        if job.benchmark and self._is_replicated:
            raise JobFailure(
                f"the benchmark of rule {job.name} would differ between hosts: set "
                "--manyhands-hosts or --manyhands-quorum 1"
            )

    def _shape(self, job: Any, recordings: dict[Any, list[Recording]]) -> Shape:
        scripts = [it[0].script for it in recordings.values()]
        needs_python = any(script and script.is_python for script in scripts)
        images = {self._images.of(member, needs_python) for member in recordings}
        if len(images) > 1:
            names = ", ".join(sorted({member.name for member in recordings}))
            raise JobFailure(
                f"the rules {names} share a pipe or service, so they need the same `conda:` file"
            )
        memory = _number(job, "mem_mb")
        if memory is not None and memory > _EXACT_MEMORY_MB:
            memory += -memory % _MEMORY_STEP_MB
        shared = (self._source_archive, *([self._library] if needs_python else []))
        return Shape(images.pop(), max(job.threads, 1), memory, _number(job, "runtime"), shared)

    def _choose_returned(self, unit: Unit) -> None:
        for job in unit.members:
            for path in job.output:
                if not _plan.is_stream(path):
                    kind = Kind.FOLDER if path.is_directory else Kind.FILE
                    unit.returned.append(Returned(os.path.abspath(path), kind))
            for path in _absolute(job.log):
                if self._is_replicated and path not in self._inputs:
                    unit.omitted_logs.append(path)
                else:
                    unit.returned.append(Returned(path, Kind.LOG))

    @functools.cached_property
    def _folders(self) -> list[str]:
        """The working folder, and that of the Snakefile."""
        folders = {os.getcwd()}
        for rule in self._workflow.rules:
            if isinstance(rule.basedir, LocalSourceFile):
                folders.add(os.path.abspath(rule.basedir.get_path_or_uri(secret_free=True)))
        if os.path.isdir(self._workflow.basedir):
            folders.add(os.path.abspath(self._workflow.basedir))
        return sorted(folders)

    @functools.cached_property
    def _source_archive(self) -> Path:
        files = _sources.find(self._folders, self._inputs, self._outputs, self._warn)
        path = self._workspace.path("sources.tar")
        _archive.write(path, Selection(set(files)), {})
        return path

    @functools.cached_property
    def _library(self) -> Path:
        path = self._workspace.path(LIBRARY)
        write_library(path)
        return path


async def _prepare(job: Any) -> None:
    """Like `job.prepare`, but without the shadow and temporary folders."""
    await job.check_protected_output()
    await job.remove_existing_output()
    for path in _written(job):
        if is_flagged(path, "update") and await path.exists():
            job.dag.workflow.persistence.backup_output(Path(path))
        if not _plan.is_stream(path):
            path.prepare()


def _named(job: Any, recording: Recording, mirror: Mirror) -> Iterator[str]:
    yield from _words.in_command(recording.command)
    if script := recording.script:
        yield from _words.in_script(script.path, mirror.text(script.source))
        yield from map(mirror.text, _words.in_value([script.origin, list(job.params)]))
        config = job.rule.run_func.__globals__["config"]
        if "config" in script.source:
            keys = {*re.findall(r"[\w-]+", script.source), *job.wildcards}
            yield from map(mirror.text, _words.in_config(config, keys))


def _written(job: Any) -> list[Any]:
    return [*job.output, *job.log, *([job.benchmark] if job.benchmark else [])]


def _absolute(paths: Iterable[Any]) -> Iterator[str]:
    return (os.path.abspath(str(path)) for path in paths if path != os.devnull)


def _number(job: Any, resource: str) -> int | None:
    value = job.resources.get(resource)
    return value if isinstance(value, int) and value > 0 else None

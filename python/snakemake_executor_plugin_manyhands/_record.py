"""Turns a job into a shell command and a script, without running them.

Snakemake compiles each rule into a function that calls `shell` or evaluates a script. Here that
function runs with both replaced by recorders. So Snakemake itself formats the command and writes
the script's preamble, and a unit does not have to start Snakemake or parse the workflow.
"""

from __future__ import annotations

import contextvars
import inspect
import io
import os
import shlex
import types
from dataclasses import dataclass
from typing import Any

from snakemake import utils
from snakemake.common.tbdstring import TBDString
from snakemake.notebook import JupyterNotebook
from snakemake.script import PythonScript, ScriptBase
from snakemake.shell import shell
from snakemake.sourcecache import LocalSourceFile

from . import _mirror
from ._errors import JobFailure
from ._mirror import Mirror

# Snakemake's modules in a unit, for the `snakemake` object of Python scripts.
LIBRARY = "snakemake.zip"


@dataclass
class Script:
    # The local file, unless it is from a URL.
    origin: str | None
    source: str
    # Its path in the unit, relative to the working folder, and its text with the preamble.
    path: str
    content: bytes
    is_python: bool


@dataclass
class Recording:
    shell: str
    command: str = ""
    script: Script | None = None


_current: contextvars.ContextVar[_Recorder | None] = contextvars.ContextVar("job", default=None)
_evaluate_here = ScriptBase.evaluate


def _evaluate(script: Any, edit: Any = False) -> None:
    # Local rules evaluate their scripts at the same time, in other threads.
    recorder = _current.get()
    if recorder is None:
        _evaluate_here(script, edit)
    else:
        recorder.script(script)


ScriptBase.evaluate = _evaluate


def record(job: Any, mirror: Mirror, name: str, iteration: int | None) -> Recording:
    """Records a job's command. `name` is unique in its unit; `iteration` counts for benchmarks."""
    executable = job.resources.get("shell_exec") or shell.get_executable() or "sh"
    recorder = _Recorder(mirror, name, Recording(os.path.basename(executable)))
    original = job.rule.run_func
    variables = {**original.__globals__, "shell": recorder.shell}
    if not job.is_shell:
        variables["config"] = mirror.value(variables["config"])
    function = types.FunctionType(original.__code__, variables, argdefs=original.__defaults__)
    arguments: dict[str, Any] = {
        key: None for key, parameter in inspect.signature(original).parameters.items()
        if parameter.default is parameter.empty
    }
    arguments.update(_arguments(job, mirror), bench_iteration=iteration)
    token = _current.set(recorder)
    try:
        function(**arguments)
    finally:
        _current.reset(token)
    recording = recorder.recording
    parts = shell._get_process_prefix(executable), recording.command, shell._process_suffix
    recording.command = mirror.text(" ".join(parts).strip())
    return recording


def _arguments(job: Any, mirror: Mirror) -> dict[str, Any]:
    def mapped(values: Any, function: Any) -> Any:
        return type(values)(toclone=values, custom_map=function)

    def parameter(value: Any) -> Any:
        if isinstance(value, TBDString):
            raise JobFailure("a parameter depends on a file that does not exist yet")
        return mirror.value(value)

    resources = job.resources._clone()
    for key, (index, _) in resources._get_names():
        if key == "tmpdir":
            resources[index] = "/tmp"
            resources._set_name(key, index)
    cache = job.dag.workflow.sourcecache
    return {
        "input": mapped(job.input._plainstrings(), mirror.value),
        "output": mapped(job.output._plainstrings(), mirror.value),
        "log": mapped(job.log._plainstrings(), mirror.value),
        "params": mapped(job.params, parameter),
        "wildcards": job.wildcards,
        "threads": job.threads,
        "resources": resources,
        "rule": job.rule.name,
        "jobid": job.jobid,
        "is_shell": job.is_shell,
        "basedir": job.rule.basedir,
        "sourcecache_path": cache.cache_path,
        "runtime_sourcecache_path": cache.runtime_cache_path,
    }


@dataclass
class _Recorder:
    mirror: Mirror
    name: str
    recording: Recording

    def shell(self, command: str, *arguments: Any, **variables: Any) -> None:
        # The placeholders are the variables of the caller.
        self.recording.command = utils.format(command, *arguments, stepout=2, **variables)

    def script(self, script: Any) -> None:
        source, origin = script.source, None
        path = f".snakemake/scripts/{self.name}.{script.path.get_filename()}"
        if script.is_local:
            origin = os.path.abspath(script.local_path)
            script.path = LocalSourceFile(_mirror.remote(origin))
        script.source = self.mirror.text(source)
        # The preamble appends this file's folder to `sys.path`.
        script.cache_path = f"{_mirror.TOP}/{LIBRARY}/script"
        preamble = script.get_preamble()
        if isinstance(script, JupyterNotebook):
            here = os.getcwd()
            for call in "chdir(r'{}')", "setwd('{}')":
                preamble = preamble.replace(call.format(here), call.format(_mirror.remote(here)))
            self.recording.command = _notebook_command(path, script.log.get("notebook"))
        else:
            script._execute_cmd = self._script_command
            script.execute_script(path)
        content = io.BytesIO()
        script.write_script(preamble, content)
        is_python = isinstance(script, PythonScript) or "Python" in type(script).__name__
        self.recording.script = Script(origin, source, path, content.getvalue(), is_python)

    def _script_command(self, command: str, **variables: Any) -> None:
        variables["py_exec"] = '"$(command -v python || echo python3)"'
        self.recording.command = utils.format(command, **variables)


def _notebook_command(path: str, log: str | None) -> str:
    notebook = shlex.quote(path)
    executed = shlex.quote(_mirror.remote(_mirror.local(log)) if log else "/tmp/executed.ipynb")
    return (
        f"if command -v papermill >/dev/null; then papermill --log-level ERROR {notebook} "
        f"{executed}; else jupyter-nbconvert --log-level ERROR --execute --to notebook "
        f"--ExecutePreprocessor.timeout=-1 --output {executed} {notebook}; fi"
    )

"""The forms in which the benchmark runs a program: native builds, and modules in the sandbox."""

import os
import shutil
import tomllib
from contextlib import ExitStack
from pathlib import Path
from subprocess import DEVNULL, PIPE, Popen
from tempfile import TemporaryDirectory
from typing import Any

from lockstep import Task


class RunError(Exception):
    """A program failed, or its forms gave different results."""


def read_job(folder: Path) -> dict[str, Any]:
    return tomllib.loads((folder / "job.toml").read_text(encoding="utf-8"))


def unit_arguments(folder: Path) -> list[str]:
    """The arguments that describe the job in `folder` to `manyhands-twin`."""
    job = read_job(folder)
    arguments = [str(folder / job["module"])]
    arguments += [f"--input={path}" for path in sorted((folder / "input").iterdir())]
    arguments += [f"--stdin={folder / job['stdin']['file']}"] if "stdin" in job else []
    arguments += [f"--env={name}={value}" for name, value in job.get("env", {}).items()]
    arguments += [f"--output={pattern}" for pattern in job.get("outputs", [])]
    return [*arguments, "--", *job.get("args", [])]


def spawn(cleanup: ExitStack, command: list[str], **options: Any) -> Popen[bytes]:
    process = cleanup.enter_context(Popen(command, **options))
    cleanup.callback(process.kill)
    return process


class Native:
    """A native build. Each run is a new process, in a copy of the input folder."""

    def __init__(self, cleanup: ExitStack, folder: Path, build: str, **env: str) -> None:
        self.env = {"OMP_NUM_THREADS": "1", **env}
        self.further_args: list[str] = []
        self.cleanup, self.folder, self.job = cleanup, folder, read_job(folder)
        self.binary = folder / build / Path(self.job["module"]).relative_to("grid")

    def start(self, weight: float) -> Task:
        scratch = Path(self.cleanup.enter_context(TemporaryDirectory()))
        shutil.copytree(self.folder / "input", scratch, dirs_exist_ok=True)
        stdin = self.folder / self.job.get("stdin", {}).get("file", os.devnull)
        command = [str(self.binary), *self.job.get("args", []), *self.further_args]
        with stdin.open("rb") as source, (scratch / "stdout").open("wb") as sink:
            self.process = spawn(self.cleanup, command, cwd=scratch, stdin=source, stdout=sink,
                                 stderr=DEVNULL, env=self.env)
        exited = os.pidfd_open(self.process.pid)
        self.cleanup.callback(os.close, exited)
        task = Task(self.process.pid, exited, weight)
        task.started_s = 0
        return task

    def finish(self) -> None:
        successes = ["0", *self.job.get("env", {}).get("MANYHANDS_SUCCESS", "").split()]
        if str(self.process.wait()) not in successes:
            raise RunError(f"{self.binary} exited with {self.process.returncode}")


class Sandboxed:
    """A module in `manyhands-twin serve`. The first task compiles it, and each other runs it."""

    def __init__(self, cleanup: ExitStack, folder: Path, twin: Path, form: str) -> None:
        command = [str(twin), "serve", f"--form={form}", *unit_arguments(folder)]
        process = spawn(cleanup, command, stdin=PIPE, stdout=PIPE, bufsize=0)
        assert process.stdin and process.stdout
        self.pid, self.requests, self.replies = process.pid, process.stdin, process.stdout
        self.module_bytes = (folder / read_job(folder)["module"]).stat().st_size
        self.further_args: list[str] = []
        self.finish()

    def start(self, weight: float) -> Task:
        task = Task(self.pid, self.replies.fileno(), weight)
        self.requests.write(" ".join(self.further_args).encode() + b"\n")
        return task

    def compile_alone(self) -> float:
        """Compiles outside of any round. Returns the seconds that the optimising tier took."""
        self.requests.write(b"\n")
        self.finish()
        return float(self.reply.split()[1])

    def finish(self) -> None:
        self.reply = self.replies.readline().decode().strip()
        if not self.reply.startswith(("ready", "success")):
            raise RunError(f"the sandbox failed: {self.reply or 'see above'}")

"""Runs the real Snakemake in a workflow's folder."""

import os
import signal
import subprocess
import sys
import textwrap
import time
from pathlib import Path

PACKAGES = Path(__file__).resolve().parents[1]


def eventually(condition, seconds=240):
    """Polls until a condition holds, and returns its value."""
    deadline = time.monotonic() + seconds
    while not (value := condition()):
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.05)
    return value


class Project:
    """A workflow's folder."""

    def __init__(self, folder, lab):
        self.folder = folder
        self.lab = lab
        self.processes = []
        self.env = {**os.environ, "MANYHANDS_PROFILE": lab.profile, "PYTHONPATH": str(PACKAGES)}

    def write(self, files):
        for name, text in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(textwrap.dedent(text).lstrip("\n"))

    def read(self, name):
        return (self.folder / name).read_text()

    def start(self, *options, hosts=("--manyhands-hosts", "lab")):
        return self._start("--executor", "manyhands", "--jobs", "1000", *hosts, *options)

    def _start(self, *options):
        process = subprocess.Popen(
            [sys.executable, "-m", "snakemake", *options],
            cwd=self.folder, env=self.env, text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            # A shell's background job ignores this signal, and its children inherit that.
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
        )
        self.processes.append(process)
        return process

    def run(self, *options, code=0, **settings):
        return finish(self.start(*options, **settings), code)

    def run_locally(self, *options):
        return finish(self._start("--cores", "2", *options))

    def files(self, name):
        """The contents of the files in a folder."""
        top = self.folder / name
        return {str(it.relative_to(top)): it.read_bytes() for it in top.rglob("*") if it.is_file()}


def finish(process, code=0):
    output = process.communicate()[0]
    assert process.returncode == code, output
    return output

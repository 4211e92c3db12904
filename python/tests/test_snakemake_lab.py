"""The grid and the fixtures of the other test_snakemake files."""

import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import textwrap
import time
from pathlib import Path

import pytest

from manyhands._program import find_program

PACKAGES = Path(__file__).resolve().parents[1]
WORKERS = ("first", "second")


def eventually(condition, seconds=240):
    """Polls until a condition holds, and returns its value."""
    deadline = time.monotonic() + seconds
    while not (value := condition()):
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.05)
    return value


class Lab:
    """A coordinator, and two workers in the group `lab` that allow the scientist's native jobs."""

    def __init__(self, folder):
        self.folder = folder
        self.processes = {}
        self.env = {**os.environ, "MANYHANDS_PROFILE": str(folder / "ada")}
        self.env["PYTHONPATH"] = str(PACKAGES)
        with socket.socket() as listener:
            listener.bind(("127.0.0.1", 0))
            self.address = f"127.0.0.1:{listener.getsockname()[1]}"

    def open(self):
        (self.folder / "coordinator.toml").write_text("lan = false\n")
        self.start("coordinator")
        eventually(self._join)
        for name in WORKERS:
            invite = self.manyhands("invite", "--data", "grid", "--group", "lab")
            (self.folder / f"{name}.toml").write_text(
                f'data_dir = "{self.folder / name}"\nalways = true\nlan = false\nslots = 2\n'
                f'priority = "inherited"\npeers.mode = "off"\n[[project]]\ninvite = "{invite}"\n'
                f'native.signers = ["{self.manyhands("key")}"]\n'
            )
            self.start(name)

    def _join(self):
        try:
            invite = self.manyhands("invite", "--data", "grid", "--role", "scientist")
            self.manyhands("join", invite)
        except subprocess.CalledProcessError:
            return False
        return True

    def start(self, name):
        if name == "coordinator":
            arguments = ["coordinator", "--data", "grid", "--listen", self.address]
        else:
            arguments = ["worker", "--yes"]
        with open(self.folder / f"{name}.log", "a") as log:
            self.processes[name] = subprocess.Popen(
                [find_program(), *arguments, "--config", f"{name}.toml"],
                cwd=self.folder, env=self.env, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
            )

    def kill(self, name):
        process = self.processes.pop(name)
        process.kill()
        process.wait()

    def manyhands(self, *arguments):
        return subprocess.run(
            [find_program(), *arguments],
            cwd=self.folder, env=self.env, check=True, capture_output=True, text=True,
        ).stdout.strip()

    def jobs(self):
        return sorted(json.loads(self.manyhands("jobs", "--json")), key=lambda job: job["id"])

    def unit_file(self, name):
        """The file that a running unit has written to its /tmp, and that unit's worker."""
        for worker in WORKERS:
            for folder, children, files in os.walk(self.folder / worker):
                children[:] = set(children) - {"usr", "opt"}
                if name in files:
                    return Path(folder, name), worker
        return None


class Project:
    """A workflow's folder."""

    def __init__(self, folder, lab):
        self.folder = folder
        self.lab = lab
        self.processes = []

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
            cwd=self.folder, env=self.lab.env, text=True,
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


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    pytest.importorskip("snakemake")
    if not shutil.which("bwrap") or not any(map(shutil.which, ["micromamba", "mamba", "conda"])):
        pytest.skip("needs bubblewrap and a conda client")
    lab = Lab(tmp_path_factory.mktemp("lab"))
    try:
        lab.open()
        yield lab
    finally:
        for name in list(lab.processes):
            lab.kill(name)
        # The workers' images may have gigabytes.
        for name in ("grid", *WORKERS):
            shutil.rmtree(lab.folder / name, ignore_errors=True)


@pytest.fixture
def project(lab, tmp_path):
    project = Project(tmp_path / "my project", lab)
    yield project
    for process in project.processes:
        process.kill()
        process.wait()
        process.stdout.close()

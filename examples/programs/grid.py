"""A local grid as a context manager: one coordinator, some volunteers and one scientist."""

import json
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Self

VOLUNTEERS = ("ada", "grace")
START_S_MAX = 60
STOP_S_MAX = 30


class Grid:
    """Keeps its files and logs in `folder`, and uses only loopback."""

    def __init__(self, manyhands: Path, folder: Path, names: Sequence[str] = VOLUNTEERS) -> None:
        self.manyhands = manyhands
        self.folder = folder
        self.volunteers = names
        self.processes: list[subprocess.Popen[bytes]] = []

    def __enter__(self) -> Self:
        self.folder.mkdir(parents=True)
        data = str(self.folder / "coordinator")
        try:
            args = ["coordinator", "--data", data, "--listen", "127.0.0.1:0"]
            self.start("coordinator", args, "manyhands://")
            self.run("join", self.run("invite", "--data", data, "--role", "scientist").strip())
            for name in self.volunteers:
                invite = self.run("invite", "--data", data, "--role", "worker", "--volunteer", name)
                self.write_settings(name, invite.strip())
                self.start_worker(name)
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(self, *exception: object) -> None:
        self.stop()

    def write_settings(self, name: str, invite: str) -> Path:
        """Writes the settings of a worker that always computes, without peer discovery."""
        settings = {"invite": invite, "data_dir": str(self.folder / name), "nickname": name}
        settings |= {"slot_memory": "1 GiB", "priority": "inherited"}
        # A JSON string is also a valid TOML string.
        lines = [f"{key} = {json.dumps(value)}" for key, value in settings.items()]
        lines += ["slots = 1", "always = true", "lan = false"]
        lines += ["[peers]", 'mode = "off"', 'listen = "127.0.0.1:0"']
        path = self._settings_path(name)
        path.write_text("\n".join(lines) + "\n", encoding="utf-8")
        return path

    def _settings_path(self, name: str) -> Path:
        return self.folder / f"{name}.toml"

    def start_worker(self, name: str) -> None:
        config = str(self._settings_path(name))
        self.start(name, ["worker", "--yes", "--config", config], "connected")

    def start(self, name: str, arguments: list[str], ready: str) -> None:
        """Starts a process, and waits until it prints a line that begins with `ready`."""
        log = self.folder / f"{name}.log"
        with log.open("wb") as file:
            process = subprocess.Popen(
                [self.manyhands, *arguments], stdin=subprocess.DEVNULL, stdout=file, stderr=file)
        self.processes.append(process)
        deadline = time.monotonic() + START_S_MAX
        while f"\n{ready}" not in "\n" + log.read_text(encoding="utf-8"):
            if process.poll() is not None or time.monotonic() > deadline:
                raise RuntimeError(f"{name} did not start, see {log}")
            time.sleep(0.05)

    def stop(self) -> None:
        """Stops the workers first, so that they can disconnect cleanly."""
        while self.processes:
            self.stop_last()

    def stop_last(self) -> None:
        process = self.processes.pop()
        process.terminate()
        try:
            process.wait(STOP_S_MAX)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()

    def run(self, *arguments: str, timeout_s: float = 60) -> str:
        """Runs a command as the scientist and returns its standard output."""
        command = [str(self.manyhands), "--profile", str(self.folder / "profile"), *arguments]
        return subprocess.check_output(
            command, stderr=subprocess.PIPE, text=True, timeout=timeout_s)

    def compute(self, job_file: Path, results: Path, timeout_s: float) -> dict[str, Any]:
        """Runs a job, writes its outputs to `results`, and returns its receipt."""
        job = str(json.loads(self.run("submit", str(job_file), "--json"))["job"])
        self.run("watch", job, timeout_s=timeout_s)
        self.run("fetch", job, "--to", str(results))
        receipt: dict[str, Any] = json.loads(self.run("receipt", job, "--json"))
        return receipt

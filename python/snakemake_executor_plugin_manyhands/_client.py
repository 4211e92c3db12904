"""Calls the `manyhands` program."""

from __future__ import annotations

import contextlib
import csv
import json
import os
import signal
import subprocess
import threading
from pathlib import Path
from typing import Any

from manyhands._program import find_program

# For requests that transfer no files.
_REQUEST_SECONDS = 60


class ClientError(Exception):
    def __init__(self, message: str, is_invalid: bool = False) -> None:
        super().__init__(message)
        # Whether the request itself is wrong, so that repeating it cannot help.
        self.is_invalid = is_invalid


class Client:
    def __init__(self) -> None:
        self._program = find_program()
        self._lock = threading.Lock()
        self._running: set[subprocess.Popen[str]] = set()
        self._is_stopped = False

    def build_image(self, source: str | None) -> None:
        self._run("image", *([source] if source else []), seconds=None)

    def submit(self, job_file: Path) -> Any:
        return json.loads(self._run("submit", "--json", str(job_file), seconds=None))

    def job(self, number: int) -> Any:
        return json.loads(self._run("jobs", "--json", str(number)))

    def jobs(self) -> Any:
        return json.loads(self._run("jobs", "--json"))

    def cancel(self, number: int) -> None:
        self._run("cancel", str(number))

    def fetch(self, number: int, folder: Path) -> dict[int, Path | str]:
        """Returns the result file of each unit that has ended, or else its outcome."""
        self._run("fetch", str(number), "--to", str(folder), seconds=None)
        # A failure's message includes standard error.
        csv.field_size_limit(max(csv.field_size_limit(), 4 << 20))
        with open(folder / "results.csv", newline="", encoding="utf-8", errors="replace") as file:
            return {
                int(row["unit"]): folder / row["file"] if row["file"] else row["outcome"]
                for row in csv.DictReader(file)
            }

    def stop(self) -> None:
        """Ends the running calls, and refuses further ones."""
        with self._lock:
            self._is_stopped = True
            for process in self._running:
                _kill(process)

    def _run(self, *arguments: str, seconds: float | None = _REQUEST_SECONDS) -> str:
        with self._lock:
            if self._is_stopped:
                raise ClientError("the workflow has been cancelled")
            # In its own session, Ctrl-C does not reach it, and `stop` reaches its conda client.
            process = subprocess.Popen(
                [self._program, *arguments],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                encoding="utf-8",
                errors="replace",
                start_new_session=True,
            )
            self._running.add(process)
        try:
            output, errors = process.communicate(timeout=seconds)
        except subprocess.TimeoutExpired:
            _kill(process)
            process.communicate()
            raise ClientError("the coordinator is not responding") from None
        finally:
            with self._lock:
                self._running.remove(process)
        if process.returncode != 0:
            message = errors.strip() or f"`manyhands` exited with code {process.returncode}"
            raise ClientError(message.removeprefix("error: "), is_invalid=process.returncode == 2)
        return output


def _kill(process: subprocess.Popen[str]) -> None:
    if os.name == "nt":
        process.kill()
    elif process.returncode is None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)

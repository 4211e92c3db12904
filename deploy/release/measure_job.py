#!/usr/bin/env python3
"""Runs a command, and prints its time and its peak disk use.

    measure_job.py NAME COMMAND...

The disk use is the growth of the file systems of the current, home and temporary folders. It
includes what other programs write meanwhile.
"""

import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

SAMPLE_SECONDS = 1


def used_bytes() -> int:
    """The space in use, with each file system counted once."""
    folders = {os.stat(it).st_dev: it for it in (Path(), Path.home(), Path(tempfile.gettempdir()))}
    return sum(shutil.disk_usage(it).used for it in folders.values())


def measure(name: str, command: list[str]) -> int:
    """Returns the command's exit status."""
    started_at = time.monotonic()
    before = peak = used_bytes()
    with subprocess.Popen(command) as process:
        while process.returncode is None:
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(SAMPLE_SECONDS)
            peak = max(peak, used_bytes())
    minutes, seconds = divmod(round(time.monotonic() - started_at), 60)
    note = " (FAILED)" if process.returncode else ""
    print(f"{name}: {minutes}:{seconds:02} minutes, {(peak - before) >> 20} MiB of disk{note}")
    return process.returncode


if __name__ == "__main__":
    sys.exit(measure(sys.argv[1], sys.argv[2:]))

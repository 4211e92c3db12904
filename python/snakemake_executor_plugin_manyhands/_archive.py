"""Packs the files that are sent to a unit."""

from __future__ import annotations

import io
import os
import tarfile
from pathlib import Path

from ._files import Selection
from ._mirror import TOP, remote

# `runner.sh` recognises the files that a job wrote by a later time.
_EPOCH = 1_000_000_000


def write(path: Path, selection: Selection, generated: dict[str, bytes]) -> None:
    with tarfile.open(path, "w", format=tarfile.GNU_FORMAT) as archive:
        for folder in sorted(selection.folders):
            entry = _entry(_name(folder), 0, is_executable=True)
            entry.type = tarfile.DIRTYPE
            archive.addfile(entry)
        for name in sorted(selection.files):
            try:
                file = open(name, "rb")
            except FileNotFoundError:
                # Snakemake has removed a temporary output, which this job did not declare.
                continue
            with file:
                status = os.fstat(file.fileno())
                is_executable = bool(status.st_mode & 0o100)
                archive.addfile(_entry(_name(name), status.st_size, is_executable), file)
        for name, content in generated.items():
            archive.addfile(_entry(name, len(content), is_executable=False), io.BytesIO(content))


def _name(path: str) -> str:
    return remote(path)[len(TOP) + 1:]


def _entry(name: str, size: int, is_executable: bool) -> tarfile.TarInfo:
    entry = tarfile.TarInfo(name)
    entry.size, entry.mtime, entry.mode = size, _EPOCH, 0o755 if is_executable else 0o644
    return entry

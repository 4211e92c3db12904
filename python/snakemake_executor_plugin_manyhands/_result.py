"""Reads a unit's `result.tar`, which is untrusted."""

from __future__ import annotations

import os
import shutil
import tarfile
import uuid
from typing import IO

from ._errors import JobFailure
from ._files import PARTIAL
from ._mirror import ROOT

_CHUNK_BYTES = 1 << 20
_TEXT_BYTES_MAX = 1 << 20
# A unit cannot have more files.
_ENTRIES_MAX = 1_000_000


class Result:
    def __init__(self, archive: tarfile.TarFile) -> None:
        self._archive = archive
        # The entries by their first name, each with the rest of its path.
        self._entries: dict[str, list[tuple[list[str], tarfile.TarInfo]]] = {}
        for count, entry in enumerate(archive):
            if entry.name == ".":
                continue
            first, *rest = entry.name.removeprefix("./").split("/")
            is_plain = entry.isdir() or (entry.isreg() and not entry.issparse())
            if not is_plain or any(name in ("", ".", "..") for name in [first, *rest]):
                raise JobFailure(f"the result has {entry.name!r}, which is no plain file or folder")
            if count > _ENTRIES_MAX:
                raise JobFailure("the result has more than a million files")
            self._entries.setdefault(first, []).append((rest, entry))

    def __contains__(self, name: str) -> bool:
        return name in self._entries

    def is_folder(self, name: str) -> bool:
        return any(rest or entry.isdir() for rest, entry in self._entries[name])

    def text(self, name: str) -> str:
        """The end of a file, or nothing if there is none."""
        if name not in self or self.is_folder(name):
            return ""
        entry = self._entries[name][0][1]
        file = self._open(entry)
        file.seek(max(entry.size - _TEXT_BYTES_MAX, 0))
        return file.read().decode(errors="replace")

    def install(self, name: str, destination: str) -> bool:
        """Writes a file or folder, which appears at once. Returns whether it has a unit's paths."""
        parent = os.path.dirname(destination)
        os.makedirs(parent, exist_ok=True)
        partial = os.path.join(parent, PARTIAL + uuid.uuid4().hex)
        has_paths = False
        try:
            for rest, entry in self._entries[name]:
                path = os.path.join(partial, *rest)
                if entry.isdir():
                    os.mkdir(path)
                else:
                    has_paths |= self._copy(entry, path)
            if os.path.isdir(partial):
                _remove(destination)
            os.replace(partial, destination)
        finally:
            _remove(partial)
        return has_paths

    def _copy(self, entry: tarfile.TarInfo, path: str) -> bool:
        mode = 0o777 if entry.mode & 0o100 else 0o666
        source, marker, tail, has_marker = self._open(entry), ROOT.encode(), b"", False
        with open(path, "xb", opener=lambda name, flags: os.open(name, flags, mode)) as file:
            while chunk := source.read(_CHUNK_BYTES):
                file.write(chunk)
                has_marker = has_marker or marker in tail + chunk
                tail = chunk[-len(marker):]
        return has_marker

    def _open(self, entry: tarfile.TarInfo) -> IO[bytes]:
        file = self._archive.extractfile(entry)
        assert file is not None
        return file


def _remove(path: str) -> None:
    if os.path.isdir(path) and not os.path.islink(path):
        shutil.rmtree(path)
    elif os.path.lexists(path):
        os.remove(path)

"""Compares a wheel or a source archive with an installed package, without running its code."""

from __future__ import annotations

import email
import re
import tarfile
import zipfile
from pathlib import Path
from typing import Iterator, Optional, Tuple

from .. import _wheels
from .._build.package import Files, installed_files, sha256
from .installed import NATIVE, Installation

GENERATED_NAME = re.compile(r"(^|/)_*(\w+_)?(version|config|build|revision)(_?info)?_*\.py$")
GENERATED_TEXT = re.compile(rb"(?i)generated (by|from|with)|auto(matically)?[- ]?generated")

FIELDS = ("Summary", "Author", "Author-email")
"""Metadata that all versions of a build backend write alike."""

CORRUPT = (*_wheels.CORRUPT, tarfile.TarError)


def is_installed_wheel(wheel: Path, local: Installation) -> bool:
    """Whether the wheel has every installed file, including the binaries."""
    files = installed_files(wheel)
    # An installation into a folder also lists its scripts and shared data.
    names = [it for it in local.paths if it in files or it.endswith(".py") or NATIVE.search(it)]
    return bool(names) and all(files.get(it) == local.paths[it].read_bytes() for it in names)


def members(archive: Path) -> Iterator[Tuple[str, bytes]]:
    if zipfile.is_zipfile(archive):
        with zipfile.ZipFile(archive) as packed:
            yield from ((name, packed.read(name)) for name in packed.namelist())
        return
    with tarfile.open(archive) as tar:
        for member in filter(tarfile.TarInfo.isfile, tar):
            file = tar.extractfile(member)
            assert file is not None
            yield member.name, file.read()


def is_generated(name: str, content: bytes) -> bool:
    """Whether a build may have written this file."""
    return bool(NATIVE.search(name) or GENERATED_TEXT.search(content[:1000])
                or GENERATED_NAME.search(name) or name.endswith((".a", ".pyc")))


def file_difference(files: Files, local: Installation) -> Optional[str]:
    """Names an installed file that a wheel or source archive cannot have produced."""
    # A build may move files, so they are found by content.
    digests = set(map(sha256, files.values()))
    for name, path in local.paths.items():
        content = path.read_bytes()
        if not content or sha256(content) in digests or is_generated(name, content):
            continue
        if any(f"/{it}".endswith(f"/{name}") for it in files):
            return f"{name} differs"
        if name.endswith(".py") and not any(f"{path.name}." in it for it in files):  # a template
            return f"{name} is missing"
    return None


def source_difference(archive: Path, local: Installation) -> Optional[str]:
    """Why an archive is not known to be the source of the installed package."""
    files = dict(members(archive))
    infos = (it for it in files if re.fullmatch(r"[^/]*(/PKG-INFO|\.dist-info/METADATA)", it))
    theirs = email.message_from_string(files.get(next(infos, ""), b"").decode(errors="replace"))
    ours = email.message_from_string(local.core_metadata)
    is_described = False
    for field in FIELDS:
        one, other = (" ".join(str(it.get(field, "")).split()) for it in (ours, theirs))
        if {one, other}.isdisjoint({"", "UNKNOWN"}):
            if one != other:
                return f"its {field} differs"
            is_described = True
    difference = file_difference(files, local)
    if difference is not None:
        return difference
    contents = set(filter(bytes.strip, files.values()))
    if is_described or any(it.read_bytes() in contents for it in local.paths.values()):
        return None
    return "it has neither files nor metadata to compare"

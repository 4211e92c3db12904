"""Keeps the added packages, each in a folder that never changes."""

from __future__ import annotations

import functools
import os
import secrets
import shutil
from pathlib import Path
from typing import Dict, Iterable, NamedTuple, Tuple

from .. import _runtime
from .._build.package import MANIFEST, Package

LINKED = "linked."
"""Starts the names of the programs that were linked with added packages."""


class Added(NamedTuple):
    package: Package
    folder: Path


def root() -> Path:
    return _runtime.cache_folder() / "python-packages"


def listing() -> Tuple[Path, ...]:
    """The packages' folders. Those that start with a dot are incomplete."""
    folder = root()
    try:
        return tuple(folder / name for name in sorted(os.listdir(folder)) if name[0] != ".")
    except FileNotFoundError:
        return ()


@functools.lru_cache(maxsize=1)
def read(folders: Tuple[Path, ...]) -> Dict[str, Added]:
    """The packages by name. If a replacement was interrupted, the newer build wins."""
    complete = [it for it in folders if (it / MANIFEST).is_file()]
    complete.sort(key=lambda it: (it / MANIFEST).stat().st_mtime_ns)
    entries = [Added(Package.read(folder), folder) for folder in complete]
    return {entry.package.name: entry for entry in entries}


def packages() -> Dict[str, Added]:
    return read(listing())


def closure(names: Iterable[str], entries: Dict[str, Added]) -> Dict[str, Added]:
    """These packages and their dependencies, as far as they are added."""
    found: Dict[str, Added] = {}
    pending = list(names)
    for name in pending:
        if name in entries and name not in found:
            found[name] = entries[name]
            pending += entries[name].package.requires
    return found


def insert(package: Package, staged: Path) -> None:
    """Moves a package into the store, in place of any earlier build."""
    package.write(staged)
    earlier = folders_of(package.name)
    staged.rename(root() / f"{package.name}.{secrets.token_hex(8)}")
    delete(earlier)


def folders_of(name: str) -> Tuple[Path, ...]:
    return tuple(folder for folder in listing() if folder.stem == name)


def delete(folders: Iterable[Path]) -> None:
    """Deletes packages, and the programs that may contain them."""
    for folder in folders:
        shutil.rmtree(folder.rename(folder.with_name(f".{folder.name}")))
        for program in _runtime.runtimes_folder().glob(f"{LINKED}*"):
            program.unlink(missing_ok=True)

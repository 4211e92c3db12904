"""Packs the modules of Snakemake that Python scripts import, since images do not have them."""

from __future__ import annotations

import importlib.util
import marshal
import sys
import zipfile
from pathlib import Path

# All are pure Python. The first four give a script its `snakemake` object.
_PACKAGES = (
    "snakemake",
    "snakemake_interface_common",
    "snakemake_interface_logger_plugins",
    "snakemake_interface_storage_plugins",
    "snakemake_interface_executor_plugins",
    "tenacity",
)

# The header of a bytecode file that is not checked against its source (PEP 552).
_UNCHECKED = importlib.util.MAGIC_NUMBER + (1).to_bytes(4, "little") + bytes(8)


def write_library(path: Path) -> None:
    with zipfile.ZipFile(path, "w") as archive:
        for package in _PACKAGES:
            spec = importlib.util.find_spec(package)
            for folder in map(Path, spec and spec.submodule_search_locations or []):
                for file in sorted(folder.rglob("*.py")):
                    _add(archive, file, file.relative_to(folder.parent).as_posix())


def _add(archive: zipfile.ZipFile, file: Path, name: str) -> None:
    # A `ZipInfo` has a fixed time, so that hosts find the archive in their caches.
    source = file.read_bytes()
    archive.writestr(zipfile.ZipInfo(name), source, zipfile.ZIP_DEFLATED)
    if name.removesuffix(".py").removesuffix("/__init__").replace("/", ".") in sys.modules:
        # Other versions of Python ignore the bytecode.
        code = marshal.dumps(compile(source, name, "exec", dont_inherit=True))
        archive.writestr(zipfile.ZipInfo(f"{name}c"), _UNCHECKED + code, zipfile.ZIP_DEFLATED)

"""The HDF5 of `manyhands cc --install`, which a runtime links once: modules share its handles."""

from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Dict, Optional

from .._program import find_program

INSTALL = "manyhands cc --install hdf5"

RECORD = "hdf5.txt"
"""In the folder of a package that uses HDF5: the prefix of the one that it was built with."""


def prefix() -> Optional[Path]:
    """Where HDF5 is installed. The path names its version and the calling convention."""
    command = [find_program(), "cc", "-print-file-name=libhdf5.a"]
    archive = Path(subprocess.check_output(command, text=True).rstrip("\n"))
    return archive.parents[1] if archive.is_absolute() else None


def archives(installed: Optional[Path]) -> Dict[str, Path]:
    """The libraries in a prefix, by their `-l` option."""
    paths = sorted(installed.glob("lib/lib*.a")) if installed else []
    return {f"-l{path.stem.removeprefix('lib')}": path for path in paths}


def recorded(folder: Path) -> Optional[Path]:
    """The prefix that the package in `folder` was built with, if it uses HDF5."""
    record = folder / RECORD
    return Path(record.read_text("utf-8")) if record.exists() else None


def is_outdated(folder: Path) -> bool:
    """Whether the package in `folder` was built with another HDF5 than the installed one."""
    built_with = recorded(folder)
    return built_with is not None and built_with != prefix()


def build_variables() -> Dict[str, str]:
    """Hides a native HDF5 from a build, and tells h5py what it would find by loading ours."""
    installed = prefix()
    return {
        **dict.fromkeys(["HDF5_INCLUDEDIR", "HDF5_LIBDIR", "HDF5_PKGCONFIG_NAME", "HDF5_MPI"], ""),
        "HDF5_DIR": str(installed or ""),
        "HDF5_VERSION": installed.name.split("-")[1] if installed else "",
        "H5PY_ROS3": "0",
        "H5PY_DIRECT_VFD": "0",
    }

"""Finds the SDK: the headers and objects with which packages are built and linked."""

from __future__ import annotations

import contextlib
import tempfile
import zipfile
from pathlib import Path
from typing import Dict

from .. import _runtime
from .._build.package import MANIFEST, Package

PACKAGE = "manyhands_runtime_sdk"


def find() -> Path:
    """The SDK's folder. A wheel in MANYHANDS_RUNTIMES is unpacked into the cache."""
    for wheel in _runtime.local_wheels(PACKAGE):
        unpacked = _runtime.runtimes_folder() / f"sdk.{_runtime.digest(wheel)}"
        if not unpacked.is_dir():
            unpacked.parent.mkdir(parents=True, exist_ok=True)
            with tempfile.TemporaryDirectory(dir=unpacked.parent) as folder:
                with zipfile.ZipFile(wheel) as archive:
                    archive.extractall(folder)
                with contextlib.suppress(OSError):  # another process was faster
                    Path(folder, PACKAGE).rename(unpacked)
        return unpacked
    for folder in _runtime.site_folders():
        if Path(folder, PACKAGE, "include").is_dir():
            return Path(folder, PACKAGE)
    raise RuntimeError(f"compiled packages need the wheel {PACKAGE} from the release files; "
                       "install it with pip")


def packages(sdk: Path) -> Dict[str, Package]:
    """The packages of the runtimes, by name."""
    found = (Package.read(path.parent) for path in sdk.glob(f"packages/*/{MANIFEST}"))
    return {package.name: package for package in found}


def compiled_packages(sdk: Path) -> Dict[str, Package]:
    return {name: package for name, package in packages(sdk).items() if package.extensions}


def objects(sdk: Path) -> Dict[str, Path]:
    """The objects of the runtimes' extension modules."""
    return {path.stem: path for path in sdk.glob("packages/*/*.o")}

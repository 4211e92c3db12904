"""Finds the SDK: the headers and objects with which packages are built and linked."""

from __future__ import annotations

import contextlib
import tempfile
import zipfile
from pathlib import Path
from typing import Dict, Optional

from .. import _release, _runtime, _wheels
from .._build.package import MANIFEST, Package

PACKAGE = "manyhands_runtime_sdk"


def find(release: Optional[str] = None, profile: Optional[str] = None) -> Path:
    """The SDK's folder. If there is no local SDK, downloads it for the runtimes of `release`.

    That is by default the version of the preferred runtime.
    """
    for local in _runtime.local_wheels(PACKAGE):
        return unpack(local)
    for folder in _runtime.site_folders():
        if Path(folder, PACKAGE, "include").is_dir():
            return Path(folder, PACKAGE)
    wheel = _release.download_wheel(PACKAGE, profile)
    if wheel is None:
        raise RuntimeError(f"compiled packages need the wheel {PACKAGE}; run `manyhands download "
                           "runtime-sdk --from URL-OR-FOLDER` with the location of the release "
                           "files, or ask your grid's operator to run `manyhands coordinator "
                           "release`")
    release = release or _release.runtimes(profile)[0].release
    if _wheels.release(wheel, PACKAGE) != release:
        raise RuntimeError(f"{wheel.name} does not fit the local runtime wheels of version "
                           f"{release}; upgrade or remove them")
    return unpack(wheel)


def unpack(wheel: Path) -> Path:
    """Unpacks the SDK's wheel into the cache, unless that has it."""
    unpacked = _runtime.runtimes_folder() / f"sdk.{_runtime.digest(wheel)}"
    if not unpacked.is_dir():
        unpacked.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=unpacked.parent) as folder:
            with zipfile.ZipFile(wheel) as archive:
                archive.extractall(folder)
            with contextlib.suppress(OSError):  # another process was faster
                Path(folder, PACKAGE).rename(unpacked)
    return unpacked


def packages(sdk: Path) -> Dict[str, Package]:
    """The packages of the runtimes, by name."""
    found = (Package.read(path.parent) for path in sdk.glob(f"packages/*/{MANIFEST}"))
    return {package.name: package for package in found}


def compiled_packages(sdk: Path) -> Dict[str, Package]:
    return {name: package for name, package in packages(sdk).items() if package.extensions}


def objects(sdk: Path) -> Dict[str, Path]:
    """The objects of the runtimes' extension modules."""
    return {path.stem: path for path in sdk.glob("packages/*/*.o")}

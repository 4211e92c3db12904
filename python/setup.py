"""Adds the licence files to a wheel that pip builds. pyproject.toml has all other settings."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

from setuptools import setup

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent


def rust_target() -> str:
    """The target that the programs in the wheel are built for."""
    version = subprocess.check_output(["rustc", "-vV"], text=True)
    return os.environ.get("CARGO_BUILD_TARGET") or version.partition("host: ")[2].split()[0]


def write_licences(folder: Path) -> None:
    """Writes the project's licences and those of its dependencies."""
    folder.mkdir(exist_ok=True)
    for name in "LICENSE-APACHE", "LICENSE-MIT":
        shutil.copy(ROOT / name, folder)
    command = [sys.executable, str(ROOT / "deploy/packages/notices.py"), rust_target()]
    (folder / "licences.txt").write_bytes(subprocess.check_output(command))


write_licences(HERE / "licences")
setup()

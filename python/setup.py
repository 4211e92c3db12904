"""Generates the licence files for pip's build, and renames it for `client/python`.

pyproject.toml has all other settings.
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

from setuptools import Distribution, setup

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent


class FormerName(Distribution):  # type: ignore[misc, unused-ignore]
    """The same package as `manyhands`, its name up to 0.3.0, for requirements with that name."""

    def parse_config_files(self, *args: Any, **options: Any) -> None:
        super().parse_config_files(*args, **options)
        self.metadata.name = "manyhands"
        # The epoch outranks PyPI's `manyhands`, so that an upgrade never switches to that project.
        self.metadata.version = f"1!{self.metadata.version}"
        # manyhands/_rename.py recognises our installations by this.
        self.metadata.classifiers = ["Private :: Do Not Upload"]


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
setup(distclass=FormerName if os.environ.get("MANYHANDS_FORMER_NAME") else Distribution)

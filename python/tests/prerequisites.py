"""What tests need from their surroundings: the program, the extension, and a release."""

import os
import re
from pathlib import Path

import pytest

PYPROJECT = (Path(__file__).parents[1] / "pyproject.toml").read_text(encoding="utf-8")
VERSION = re.findall(r'^version = "(.+)"', PYPROJECT, re.MULTILINE)[0]


def write_empty_release(folder: Path) -> None:
    """A release of this version that offers nothing. An empty folder would cause a warning."""
    folder.mkdir()
    (folder / "SHA256SUMS").write_text(f"{'0' * 64}  manyhands-{VERSION}-none.gz\n")


def require_grid() -> None:
    if not os.environ.get("MANYHANDS"):
        pytest.skip("set MANYHANDS to the `manyhands` program to test", allow_module_level=True)
    pytest.importorskip("manyhands._native", reason="build the extension with python/check.sh")

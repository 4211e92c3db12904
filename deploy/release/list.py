#!/usr/bin/env python3
"""Writes a release folder's index files: the description of its runtimes, and SHA256SUMS.

    list.py FOLDER VERSION
"""

import hashlib
import json
import re
import sys
import zipfile
from pathlib import Path

LIST = "SHA256SUMS"
RUNTIMES = "manyhands_runtime", "manyhands_runtime_numpy", "manyhands_runtime_science"

# GitHub renames files with other characters, and URLs would need escapes.
NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._+-]*")


def describe_runtimes(folder: Path, version: str) -> None:
    """Collects the wheels' descriptions, so that a client downloads only the wheel it needs."""
    descriptions = {}
    for package in RUNTIMES:
        for wheel in folder.glob(f"{package}-{version}-*.whl"):
            try:
                with zipfile.ZipFile(wheel) as archive:
                    descriptions[package] = json.loads(archive.read(f"{package}/runtime.json"))
            except (zipfile.BadZipFile, KeyError, ValueError) as error:
                sys.exit(f"{wheel} is not a runtime's wheel: {error}")
    if descriptions:
        text = json.dumps(descriptions, separators=(",", ":"))
        (folder / f"manyhands-runtimes-{version}.json").write_text(text + "\n", encoding="utf-8")


def line(path: Path) -> str:
    """A file's line, as `sha256sum` writes it."""
    if not NAME.fullmatch(path.name) or not path.is_file():
        sys.exit(f"{path} must be a file whose name has only letters, digits and ._+-")
    return f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}\n"


def write_list(folder: Path) -> None:
    """Lists all files but the list and its signature."""
    paths = sorted(it for it in folder.iterdir() if it.stem != LIST)
    (folder / LIST).write_text("".join(map(line, paths)), encoding="utf-8")


if __name__ == "__main__":
    describe_runtimes(Path(sys.argv[1]), sys.argv[2])
    write_list(Path(sys.argv[1]))

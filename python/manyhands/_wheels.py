"""Downloads wheels with the installer of this environment and reads files from them."""

from __future__ import annotations

import contextlib
import importlib.util
import os
import shutil
import subprocess
import sys
import zipfile
import zlib
from pathlib import Path
from typing import IO, Iterator, List, Optional

CORRUPT = (zipfile.BadZipFile, zlib.error, EOFError)
"""The exceptions that reading a corrupt wheel raises."""

# The wheels hold data for the sandbox, so their Requires-Python does not apply to this interpreter.
OPTIONS = ["--no-deps", "--only-binary", ":all:", "--python-version", "3.13"]


class DownloadError(Exception):
    """The installer failed, or there is none."""


@contextlib.contextmanager
def open_member(source: Path, member: str) -> Iterator[IO[bytes]]:
    """Opens a file of a wheel, or of a folder into which a wheel was installed."""
    if source.is_dir():
        with (source / member).open("rb") as file:
            yield file
    else:
        with zipfile.ZipFile(source) as wheel, wheel.open(member) as packed:
            yield packed


def release(source: Path, package: str) -> str:
    """The version of a wheel or of a package installed in a folder; empty if it is unknown."""
    if source.is_dir():
        return next((info.stem.split("-")[1] for info in source.glob(f"{package}-*.dist-info")), "")
    return source.stem.split("-")[1]


def download(requirement: str, folder: Path) -> Path:
    """Downloads a package into `folder` and returns its wheel, or the folder with its files.

    Uses this environment's installer, so that the user's index settings apply.
    """
    has_pip = importlib.util.find_spec("pip") is not None
    uv = find_uv()
    if uv is not None and (is_uv_environment() or not has_pip):
        target = folder / "unpacked"
        # Without --no-cache, uv would keep a second copy of the runtime.
        location = ["--no-cache", "--python", sys.executable, "--target", str(target)]
        run("uv", [uv, "pip", "install", "--quiet", *OPTIONS, *location, requirement])
        return target
    if not has_pip:
        raise DownloadError("this environment has no pip, and uv is not on the PATH")
    pip = [sys.executable, "-m", "pip", "download", "--quiet", "--disable-pip-version-check"]
    run("pip", [*pip, *OPTIONS, "--dest", str(folder), requirement])
    for wheel in folder.glob("*.whl"):
        return wheel
    raise DownloadError("pip did not download a wheel")


def manual_command(requirement: str) -> str:
    """The command that downloads a package by hand, on any version of Python."""
    return " ".join(["pip", "download", *OPTIONS, "--dest", "FOLDER", requirement])


def find_uv() -> Optional[str]:
    """Finds uv. `uv run` sets UV to its path; a notebook's PATH may lack its default folders."""
    folders = [os.path.dirname(sys.executable), "~/.local/bin", "~/.cargo/bin"]
    path = os.pathsep.join([*os.get_exec_path(), *map(os.path.expanduser, folders)])
    return shutil.which(os.environ.get("UV") or "uv", path=path)


def is_uv_environment() -> bool:
    """Whether uv created this virtual environment."""
    try:
        lines = Path(sys.prefix, "pyvenv.cfg").read_text(encoding="utf-8").splitlines()
    except (OSError, UnicodeError):
        return False
    return any(line.partition("=")[0].strip() == "uv" for line in lines)


def run(installer: str, command: List[str]) -> None:
    """Runs an installer and reports the end of its error output if it fails."""
    process = subprocess.run(
        command, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", errors="replace"
    )
    if process.returncode != 0:
        lines = [line.strip() for line in process.stderr.splitlines() if line.strip()]
        raise DownloadError("\n  ".join([f"{installer} failed", *lines[-4:]]))

"""Leaves one copy of this package where it was installed under both of its distribution's names.

Up to 0.3.0 the distribution was `manyhands`; now it is `manyhands-grid`. Installers do not know
that one replaces the other. They overwrite the files and keep the old record, so uninstalling or
upgrading that record would delete our files. Importing this module removes it.
"""

from __future__ import annotations

import base64
import contextlib
import csv
import hashlib
import importlib
import os
import shutil
import sys
import uuid
import warnings
from pathlib import Path
from typing import Dict, Iterable

PACKAGE = "manyhands"

FORMER_METADATA = {
    "Summary: Python functions on a volunteer computing grid, and the program that runs one",
    "Classifier: Private :: Do Not Upload",
}
"""PyPI refuses this classifier, so its unrelated `manyhands` cannot have these lines."""


class Installation:
    """A `.dist-info` folder and the files that it lists."""

    def __init__(self, info: Path) -> None:
        self.info = info
        self.site = info.parent
        metadata = (info / "METADATA").read_text(encoding="utf-8", errors="replace")
        headers = set(metadata.partition("\n\n")[0].splitlines())
        self.is_ours = "Name: manyhands-grid" in headers or FORMER_METADATA <= headers
        self.installed_at = (info / "RECORD").stat().st_mtime_ns
        with (info / "RECORD").open(encoding="utf-8", newline="") as record:
            rows = [row for row in csv.reader(record) if len(row) == 3]
        self.digests: Dict[Path, str] = {Path(row[0]): row[1] for row in rows}

    def is_intact(self) -> bool:
        """Whether the package's modules are those that this installation wrote."""
        modules = [it for it in self.digests if it.parts[:1] == (PACKAGE,) and it.suffix == ".py"]
        return bool(modules) and all(digest(self.site / it) == self.digests[it] for it in modules)

    def remove(self, kept: Iterable[Path]) -> None:
        """Removes its files, except those in `kept`. Other processes may be doing the same."""
        for path in self.digests.keys() - set(kept):
            # The only file outside site-packages is the program, which the successor owns.
            if not (path.anchor or ".." in path.parts or self.info.name in path.parts):
                remove_file(self.site, path)
        # Last and in one step, so that the next import completes an interrupted removal.
        removed = self.site / f".{PACKAGE}-removed-{uuid.uuid4().hex}"
        self.info.rename(removed)
        shutil.rmtree(removed)


def digest(file: Path) -> str:
    """A file's digest in the notation of RECORD; `missing` if there is no such file."""
    try:
        value = hashlib.sha256(file.read_bytes()).digest()
    except FileNotFoundError:
        return "missing"
    return "sha256=" + base64.urlsafe_b64encode(value).rstrip(b"=").decode()


def remove_file(site: Path, path: Path) -> None:
    """Removes a file, its bytecode, and the folders that this leaves empty."""
    cache = path.parent / "__pycache__"
    (site / path).unlink(missing_ok=True)
    with contextlib.suppress(OSError):
        for bytecode in (site / cache).glob(f"{path.stem}.*.pyc") if path.suffix == ".py" else ():
            bytecode.unlink(missing_ok=True)
    for folder in [cache, *cache.parents][:-1]:
        with contextlib.suppress(OSError):
            (site / folder).rmdir()


def remove_replaced(site: Path) -> None:
    """Removes the installations in `site` whose files another one of ours has overwritten."""
    prefixes = f"{PACKAGE}-", f"{PACKAGE}_grid-"
    try:
        names = [it for it in os.listdir(site) if it.startswith(prefixes)]
        infos = [site / it for it in names if it.endswith(".dist-info")]
        if len(infos) < 2:
            return
        ours = [it for it in map(Installation, infos) if it.is_ours]
        intact = [it for it in ours if it.is_intact()]
    except (OSError, UnicodeError, csv.Error):
        # Another process has just removed a record, or the records are not for us to judge.
        return
    if not intact:
        return
    # Both are intact if they have the same modules.
    current = max(intact, key=lambda it: (it.installed_at, it.info.name))
    for replaced in (it for it in ours if it is not current):
        try:
            replaced.remove(kept=current.digests)
        except FileNotFoundError:
            pass
        except OSError as error:
            warnings.warn(
                f"cannot remove {replaced.info}, the record of a replaced installation: "
                f"{error.strerror}. Uninstalling or upgrading it would break Manyhands. As the "
                f'owner of that folder, run: {sys.executable} -c "import manyhands"'
            )
    importlib.invalidate_caches()


remove_replaced(Path(__file__).parent.parent)

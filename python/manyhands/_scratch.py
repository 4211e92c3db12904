"""Temporary folders that a forked process leaves alone."""

from __future__ import annotations

import contextlib
import os
import shutil
import tempfile
from pathlib import Path
from typing import Iterator, Optional


@contextlib.contextmanager
def scratch_folder(prefix: str = "tmp", parent: Optional[Path] = None) -> Iterator[Path]:
    """Like `TemporaryDirectory`, which a child also deletes when it exits."""
    folder, owner = tempfile.mkdtemp(prefix=prefix, dir=parent), os.getpid()
    try:
        yield Path(folder)
    finally:
        if os.getpid() == owner:
            shutil.rmtree(folder, ignore_errors=True)

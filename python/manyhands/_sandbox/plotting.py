"""Lets Matplotlib run from a runtime that stores its fonts and styles in an archive."""

from __future__ import annotations

import io
import os
from typing import Any, List

from .files import SCRATCH

HOME = f"{SCRATCH}/matplotlib"
ARCHIVES: List[Any] = []


def before_import(module: Any) -> None:
    """Points Matplotlib at unpacked data, which it expects beside its `__file__`."""
    os.environ.setdefault("MPLBACKEND", "agg")
    os.environ["MPLCONFIGDIR"] = f"{HOME}/config"
    archive = os.path.join(os.path.dirname(module.__file__), "mpl-data.zip")
    try:
        ARCHIVES.append(module.__loader__.get_data(archive))
    except OSError:
        return
    module.__file__ = f"{HOME}/__init__.py"
    unpack()


def unpack() -> None:
    """Writes the data, if Matplotlib is loaded. Units do not inherit files from the warm-up."""
    for data in ARCHIVES:
        import zipfile

        zipfile.ZipFile(io.BytesIO(data)).extractall(f"{HOME}/mpl-data")

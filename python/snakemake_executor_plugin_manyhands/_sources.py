"""Lists the workflow's sources, which every job gets: scripts import and include each other."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Callable, Iterable, Iterator

FILE_BYTES_MAX = 1 << 20
_FILES_MAX = 500
_BYTES_MAX = 16 << 20
# The search for code ends after this many names, since the folder may hold any amount of data.
_SEARCHED_MAX = 50_000

_CODE = (
    ".awk", ".bash", ".gp", ".jl", ".js", ".lua", ".m", ".mplstyle", ".pl", ".pm", ".py", ".qmd",
    ".r", ".rb", ".rmd", ".sed", ".sh", ".sql", ".stan", "/matplotlibrc",
)


def is_code(path: str) -> bool:
    return path.lower().endswith(_CODE)


def find(
    folders: Iterable[str], inputs: set[str], outputs: set[str], warn: Callable[[str], None]
) -> list[str]:
    """The small files that are code, or that Git tracks and no job declares."""
    found: set[str] = set()
    for folder in folders:
        found.update(_code(folder))
        found.update(path for path in _tracked(folder) if is_code(path) or path not in inputs)
    chosen: list[str] = []
    total = 0
    for path in sorted(found - outputs, key=lambda it: (not is_code(it), it.count("/"), it)):
        if not os.path.isfile(path) or (size := os.path.getsize(path)) > FILE_BYTES_MAX:
            continue
        total += size
        if len(chosen) == _FILES_MAX or total > _BYTES_MAX:
            warn(
                f"the workflow has too many source files to send them all; {path} and others "
                "reach only the jobs that declare or name them"
            )
            break
        if os.access(path, os.R_OK):
            chosen.append(path)
    return chosen


def _code(top: str) -> Iterator[str]:
    searched = 0
    folders = [top]
    # Breadth first: the loop appends to the list.
    for folder in folders:
        _, children, files = next(os.walk(folder), (folder, [], []))
        if "pyvenv.cfg" in files or "conda-meta" in children:
            continue
        paths = (os.path.join(folder, name) for name in files if not name.startswith("."))
        yield from filter(is_code, paths)
        paths = (os.path.join(folder, name) for name in sorted(children) if name[0] != ".")
        folders.extend(path for path in paths if not os.path.islink(path))
        searched += len(files) + len(children)
        if searched > _SEARCHED_MAX:
            return


def _tracked(folder: str) -> Iterator[str]:
    try:
        listing = subprocess.run(["git", "ls-files", "-z"], cwd=folder, capture_output=True).stdout
    except OSError:
        return
    for name in map(os.fsdecode, listing.split(b"\0")):
        if name and "/." not in f"/{name}":
            yield os.path.join(folder, name)

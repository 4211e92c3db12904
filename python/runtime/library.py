"""Selects and compiles the files of the standard library."""

import re
from pathlib import Path
from typing import Iterator, List, Tuple

from manyhands._build.package import Files, top_level_modules
from manyhands._sandbox.bytecode import bytecode

HERE = Path(__file__).parent
GUEST_PATH = "usr/local/lib/python313.zip"

OMITTED = frozenset("""
    _aix_support _android_support _apple_support _ios_support _osx_support antigravity curses
    ensurepip idlelib pydoc_data site-packages ssl test tkinter turtle turtledemo venv
""".split())
"""Parts of the standard library that cannot be imported in the sandbox or have no use there."""


def tree(root: Path, prefix: str = "") -> Iterator[Tuple[str, bytes]]:
    """Yields the name and content of each file below `root`."""
    for path in sorted(root.rglob("*")):
        if path.is_file() and "__pycache__" not in path.parts:
            yield prefix + path.relative_to(root).as_posix(), path.read_bytes()


def files(work: Path) -> Files:
    """Returns the contents of the library's archive."""
    found = {
        name: data
        for name, data in tree(work / "src/cpython/Lib")
        if name.endswith(".py") and re.split(r"[/.]", name)[0] not in OMITTED
    }
    for path in work.glob("cpython/build/lib.*/_sysconfigdata_*.py"):
        text = path.read_bytes().replace(bytes(work), b"/build")
        found[path.name] = text.replace(bytes(HERE), b"/source")
    found.update(tree(work / "src/tzdata/tzdata", "tzdata/"))
    found.update(tree(HERE / "overlay"))
    sources = {name: found.pop(name) for name in list(found) if name.endswith(".py")}
    return dict(sorted({**found, **bytecode(sources, f"/{GUEST_PATH}")}.items()))


def importable(work: Path, library: Files) -> List[str]:
    """Returns the top-level modules: those of the library and those that are built in."""
    table = (work / "cpython/Modules/config.c").read_text()
    return [*re.findall(r'^\s*\{"(\w+)", ', table, re.MULTILINE), *top_level_modules(library)]

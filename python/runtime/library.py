"""Selects and compiles the files of a runtime's `library.zip`."""

import json
import re
import subprocess
import tempfile
from pathlib import Path
from typing import Dict, Iterator, List, Tuple

HERE = Path(__file__).parent
GUEST_PATH = "usr/local/lib/python313.zip"

OMITTED = frozenset("""
    _aix_support _android_support _apple_support _ios_support _osx_support antigravity ctypes curses
    ensurepip idlelib pty pydoc_data site-packages ssl test tkinter tty turtle turtledemo venv
""".split())
"""Parts of the standard library that cannot be imported in the sandbox or have no use there."""

Files = Dict[str, bytes]


def tree(root: Path, prefix: str = "") -> Iterator[Tuple[str, bytes]]:
    """Yields the name and content of each file below `root`."""
    for path in sorted(root.rglob("*")):
        if path.is_file() and "__pycache__" not in path.parts:
            yield prefix + path.relative_to(root).as_posix(), path.read_bytes()


def top_level(name: str) -> str:
    """Returns the top-level module to which a file belongs."""
    return re.split(r"[/.]", name)[0]


def sources(work: Path, runtime: str) -> Files:
    """Returns the library's files before compilation."""
    files = {
        name: data
        for name, data in tree(work / "src/cpython/Lib")
        if name.endswith(".py") and top_level(name) not in OMITTED
    }
    generated = list(work.glob("cpython/build/lib.*/_sysconfigdata_*.py"))
    files.update((path.name, path.read_bytes()) for path in generated)
    files.update(tree(work / "src/tzdata/tzdata", "tzdata/"))
    files.update(tree(HERE / "overlay"))
    if runtime == "numpy":
        files.update(tree(work / "numpy/site"))
    # Generated configuration modules name the build folder.
    return {name: data.replace(bytes(work), b"/build") for name, data in files.items()}


def compiled(work: Path, files: Files) -> Files:
    """Replaces each Python source with its bytecode."""
    modules = sorted(name for name in files if name.endswith(".py"))
    result = {name: data for name, data in files.items() if not name.endswith(".py")}
    with tempfile.TemporaryDirectory() as folder:
        jobs = []
        for number, name in enumerate(modules):
            source = Path(folder, f"{number}.py")
            source.write_bytes(files[name])
            jobs.append([str(source), f"/{GUEST_PATH}/{name}", f"{source}c"])
        command = [str(work / "host/python"), "-S", str(HERE / "bytecode.py")]
        subprocess.run(command, input=json.dumps(jobs), text=True, check=True)
        for name, (_, _, output) in zip(modules, jobs):
            result[name + "c"] = Path(output).read_bytes()
    return result


def importable(work: Path, files: Files) -> List[str]:
    """Returns the top-level modules: those of the library and those that are linked in."""
    table = (work / "cpython/Modules/config.c").read_text()
    built_in = re.findall(r'^\s*\{"(\w+)", ', table, re.MULTILINE)
    packed = (top_level(name) for name in files if name.endswith(".pyc"))
    return sorted({*built_in, *packed})

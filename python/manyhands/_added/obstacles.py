"""Tells from an installed package's binaries whether `manyhands python add` could build it."""

from __future__ import annotations

import itertools
import mmap
import re
from pathlib import Path
from typing import Iterable, Iterator, List, NamedTuple, Optional

COMPILED = re.compile(r"\.(so[.\d]*|pyd|dll|dylib)$")

MAGIC = (b"\x7fELF", b"\xcf\xfa\xed\xfe", b"\xca\xfe\xba\xbe", b"MZ")
"""How binaries start on Linux, macOS and Windows."""

FILES_MAX = 200

LIBRARY = re.compile(rb"\0lib([A-Za-z][\w+]*)[\w.+-]*?\.(?:so(?:\.\d+)*|dylib)(?=\0)")
"""The name of a shared library, as a binary lists the ones that it needs."""

AVAILABLE = re.compile(
    r"c|m|dl|rt|util|pthread|mvec|gcc_s|stdc\+\+|c\+\+\w*|System|python\w*|atomic|gfortran|quadmath"
    r"|g?omp|iomp5|\w*blas\w*|\w*lapack\w*|mkl\w*"
    r"|z|bz2|lzma|gmp\w*|mpfr|gsl\w*|fftw3\w*|boost\w*"
)
"""What the toolchain has, and what `manyhands cc --install` builds. The libraries of file formats
do not count: each module would link a copy of its own, and they must share their state."""


class Binary(NamedTuple):
    is_rust: bool
    is_module: bool
    libraries: List[str]


def obstacle(paths: Iterable[str]) -> Optional[str]:
    """Why the package in these files and folders cannot be added, as a predicate; or None."""
    found = [(path, inspect(path)) for path in itertools.islice(binaries(paths), FILES_MAX)]
    # Libraries that are copied into a wheel are in hidden folders or beside the package.
    own = {re.split(r"[.-]", path.name)[0] for path, _ in found if path.parent.name[:1] != "."}
    known = [binary for _, binary in found if binary is not None]
    if any(binary.is_rust for binary in known):
        return "is written in Rust"
    if known and not any(binary.is_module for binary in known):
        return "loads its library with ctypes or CFFI"
    for name in (name for binary in known for name in binary.libraries):
        if not AVAILABLE.fullmatch(name) and f"lib{name}" not in own:
            return f"links to lib{name}"
    return None


def binaries(paths: Iterable[str]) -> Iterator[Path]:
    for path in map(Path, filter(None, paths)):
        files = sorted(path.rglob("*")) if path.is_dir() else [path]
        yield from (file for file in files if COMPILED.search(file.name))


def inspect(path: Path) -> Optional[Binary]:
    """None if the file is unreadable, or is no binary."""
    try:
        with path.open("rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as data:
            if not data[:4].startswith(MAGIC):
                return None
            libraries = [name.decode() for name in LIBRARY.findall(data)]
            is_module = data.find(b"PyInit") >= 0 or data.find(b"PyModExport") >= 0
            return Binary(data.find(b"/rustc/") >= 0, is_module, libraries)
    except (OSError, ValueError):  # an empty file cannot be mapped
        return None

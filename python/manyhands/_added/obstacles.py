"""Tells from an installed package's binaries whether `manyhands python add` could build it."""

from __future__ import annotations

import itertools
import mmap
import re
from pathlib import Path
from typing import Iterable, Iterator, List, NamedTuple, Optional, Set, Tuple

COMPILED = re.compile(r"\.(so[.\d]*|pyd|dll|dylib)$")

MAGIC = (b"\x7fELF", b"\xcf\xfa\xed\xfe", b"\xca\xfe\xba\xbe", b"MZ")
"""How binaries start on Linux, macOS and Windows."""

FILES_MAX = 200

LIBRARY = re.compile(rb"\0lib([A-Za-z][\w+]*)[\w.+-]*?\.(?:so(?:\.\d+)*|dylib)(?=\0)")
"""The name of a shared library, as a binary lists the ones that it needs."""

AVAILABLE = re.compile(
    r"c|m|dl|rt|util|pthread|mvec|gcc_s|stdc\+\+|c\+\+\w*|System|python\w*|atomic|gfortran|quadmath"
    r"|g?omp|iomp5|\w*blas\w*|\w*lapack\w*|mkl\w*|z|bz2|lzma"
)
"""The libraries that the toolchain and the runtimes have."""

INSTALLABLE = {"gmp": "gmp", "mpfr": "mpfr", "gsl": "gsl", "fftw3": "fftw", "boost": "boost",
               "hdf5": "hdf5"}
"""The names for `manyhands cc --install`, by the start of a library's name. netCDF and htslib do
not count: each module would link a copy of its own, and they must share their state."""


class Binary(NamedTuple):
    is_rust: bool
    is_module: bool
    libraries: List[str]


class Needs(NamedTuple):
    obstacle: Optional[str] = None
    """Why the package cannot be added, as a predicate."""
    libraries: Tuple[str, ...] = ()
    """What `manyhands cc --install` must build first."""


def needs(paths: Iterable[str]) -> Needs:
    """What it takes to add the package in these files and folders."""
    found = [(path, inspect(path)) for path in itertools.islice(binaries(paths), FILES_MAX)]
    # Libraries that are copied into a wheel are in hidden folders or beside the package.
    own = {re.split(r"[.-]", path.name)[0] for path, _ in found if path.parent.name[:1] != "."}
    known = [binary for _, binary in found if binary is not None]
    if any(binary.is_rust for binary in known):
        return Needs("is written in Rust")
    if known and not any(binary.is_module for binary in known):
        return Needs("loads its library with ctypes or CFFI")
    libraries: Set[str] = set()
    for name in (name for binary in known for name in binary.libraries):
        if AVAILABLE.fullmatch(name) or f"lib{name}" in own:
            continue
        recipes = [recipe for start, recipe in INSTALLABLE.items() if name.startswith(start)]
        if not recipes:
            return Needs(f"links to lib{name}")
        libraries.update(recipes)
    return Needs(libraries=tuple(sorted(libraries)))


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

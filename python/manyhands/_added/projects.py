"""Prepares the scientist's own sources for a build, which must not touch their folder."""

from __future__ import annotations

import os
import re
import shutil
from pathlib import Path
from typing import Dict, Iterator, List

from .._runtime import digest

MODULE_SUFFIXES = ".c .cc .cpp .cxx .f .f90 .f95 .for .pyx".split()
HEADER_SUFFIXES = ".h .hh .hpp .inc .pxd .pxi .pyf".split()
BUILD_FILES = ("CMakeLists.txt", "meson.build", "pyproject.toml", "setup.cfg", "setup.py")
PRODUCT_SUFFIXES = ".a .mod .o .pyc .so".split()

REFERENCE = re.compile(r"""(?im)^[ \t#]*(?:include|cdef extern from|distutils: *sources *=)(.*)""")
"""A line of C, C++, Cython or Fortran that names other source files."""


def build_system(files: List[Path]) -> str:
    """The build requirements of sources that declare none."""
    tools = ["cython", "numpy", "pybind11", "setuptools"]
    texts = (it.read_bytes() for it in files if it.suffix in (".pxd", ".pxi", ".pyx"))
    if any(re.search(rb"\bscipy\b.*\bcimport\b|\bcimport +scipy\b", it) for it in texts):
        tools.append("scipy")
    return f"[build-system]\nrequires = {tools}\n"


def project_files(root: Path) -> Iterator[Path]:
    """A project's files, without environments and the products of native builds."""
    for parent, folders, names in os.walk(root, followlinks=True):
        folders[:] = sorted(
            it for it in folders
            if it[0] != "." and it != "build" and not it.endswith(".egg-info")
            and not Path(parent, it, "pyvenv.cfg").exists()
            and not Path(parent).resolve().is_relative_to(Path(parent, it).resolve())
        )
        paths = (Path(parent, name) for name in sorted(names))
        yield from (it for it in paths if it.suffix not in PRODUCT_SUFFIXES and it.is_file())


def is_generated(path: Path) -> bool:
    """Whether Cython writes this file in each native build."""
    return path.suffix in (".c", ".cpp") and path.with_suffix(".pyx").exists()


def is_project(path: Path) -> bool:
    return any((path / name).is_file() for name in ("pyproject.toml", "setup.py"))


def copy_files(files: List[Path], root: Path, target: Path) -> None:
    """Copies the files that are below `root`."""
    for path in (it for it in files if it.is_relative_to(root)):
        copy = target / path.relative_to(root)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(path, copy)


def copy_project(root: Path, target: Path) -> List[Path]:
    """Copies a project's files, and returns the originals."""
    if not is_project(root):
        raise ValueError(f"{root} has no pyproject.toml or setup.py; name a module's source file")
    files = list(project_files(root))
    copy_files(files, root, target)
    # A plain `setup.py` expects its tools to be installed, but pip builds in a new environment.
    with (target / "pyproject.toml").open("a+b") as settings:
        settings.seek(0)
        if b"build-system" not in settings.read():
            settings.write(b"\n" + build_system(files).encode())
    if (root / ".git").is_dir():
        (target / ".git").symlink_to(root / ".git")  # many builds take their version from it
    return files


def module_files(source: Path) -> List[Path]:
    """A module's source, the headers beside it, and all files that these refer to."""
    # A macro or `cimport` may name any of the headers beside it.
    files = [source, *sorted(it for it in source.parent.iterdir()
                             if it.suffix in HEADER_SUFFIXES and it.is_file())]
    for path in files:
        lines = " ".join(REFERENCE.findall(path.read_text("utf-8", "replace")))
        for name in re.findall(r"""[^\s"'<>,\[\]]+""", lines):
            candidates = (Path(os.path.abspath(it.parent / name)) for it in (path, source))
            files += [it for it in dict.fromkeys(candidates)
                      if it not in files and os.path.isfile(it)]
    return files


def wrap_module(source: Path, target: Path) -> List[Path]:
    """Writes a project for one module, and returns the files that it is built from."""
    if source.with_name("__init__.py").exists():
        raise ValueError(f"{source} is part of a package; add the folder with its pyproject.toml "
                         "or setup.py")
    if not source.stem.isidentifier():
        raise ValueError(f"{source.stem} is not a module's name; name the file after its module")
    files = module_files(source)
    copy_files(files, source.parent, target)
    shutil.copy(Path(__file__).with_name("single_module.py"), target / "setup.py")
    (target / "pyproject.toml").write_text(build_system(files))
    (target / "source.txt").write_text(str(source), "utf-8")
    return files


def digests_of(files: List[Path]) -> Dict[Path, str]:
    """Identifies the files' contents. Taken before a build, so that an edit during it is seen."""
    return {path: digest(path) or "" for path in files if not is_generated(path)}


def affects(path: Path, modules: List[str]) -> bool:
    """Whether a file, by its path within a project, is an input of these top-level modules."""
    is_compiled = path.suffix.lower() in MODULE_SUFFIXES + HEADER_SUFFIXES
    is_packaged = any(it.removesuffix(".py") in modules for it in path.parts)
    return is_compiled or is_packaged or path.name in BUILD_FILES

"""The `setup.py` for a module that is one source file. `source.txt` beside it has the path."""

import importlib
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import numpy
from setuptools import Extension, setup


def fortran_extension(source: Path) -> Any:
    """What `f2py -c -m NAME` would build."""
    f2py = importlib.import_module("numpy.f2py")
    generate = [sys.executable, "-m", "numpy.f2py", "--lower", "-m", source.stem, str(source)]
    subprocess.run(generate, check=True)
    objects = []
    for index, file in enumerate([source, *sorted(Path().glob("*-f2pywrappers*"))]):
        objects.append(f"{index}.o")
        subprocess.run([os.environ["FC"], "-O2", "-c", str(file), "-o", objects[-1]], check=True)
    sources = [f"{source.stem}module.c", shutil.copy(f"{f2py.get_include()}/fortranobject.c", ".")]
    folders = [numpy.get_include(), f2py.get_include()]
    return Extension(source.stem, sources, folders, extra_objects=objects)


def extension(source: Path) -> Any:
    if source.suffix.lower().startswith(".f"):
        return fortran_extension(source)
    pybind11, cython = map(importlib.import_module, ("pybind11", "Cython.Build"))
    folders = [str(source.parent), numpy.get_include(), pybind11.get_include()]
    module = Extension(source.stem, [source.name], folders)
    return cython.cythonize([module])[0] if source.suffix == ".pyx" else module


if __name__ == "__main__":
    path = Path(Path("source.txt").read_text("utf-8"))
    setup(name=path.stem.strip("_"), version="0", py_modules=[], ext_modules=[extension(path)])

"""Builds a package's wheel for the sandbox, with pip and the package's own build system.

The build runs in a native Python of any version. Only the compilers are replaced, and they find the
sandbox's `Python.h` before any other. Each extension module in the wheel is then a shared library
of `manyhands cc`, although its name has the native suffix.
"""

from __future__ import annotations

import shlex
import subprocess
import sys
from pathlib import Path
from typing import Dict, List

from .._program import find_program
from . import hdf5

COMPILERS = {"CC": ("gcc", "cc"), "CXX": ("g++", "c++"), "FC": ("gfortran", "fc")}
"""By variable: the name under which builds know a compiler, and its subcommand."""

# Code for WASI assumes 32 bits. Cython marks its start-up code as cold only for GCC.
C_OPTIONS = ["-U__wasi__", "-DCYTHON_SMALL_CODE=__attribute__((cold,minsize))"]

CROSS_FILE = """\
[binaries]
c = '{CC}'
cpp = '{CXX}'
fortran = '{FC}'
ar = 'ar'
strip = 'strip'
pkg-config = 'pkg-config'
numpy-config = 'numpy-config'
pybind11-config = 'pybind11-config'
exe_wrapper = ['{manyhands}', 'cc-run']

[host_machine]
system = 'linux'
cpu_family = 'wasm64'
cpu = 'wasm64'
endian = 'little'
"""


def write_compilers(sdk: Path, folder: Path) -> Dict[str, str]:
    """Writes a script for each compiler, and returns their paths by variable."""
    folder.mkdir(parents=True, exist_ok=True)
    paths = {}
    for variable, (name, subcommand) in COMPILERS.items():
        options = [] if variable == "FC" else [f"-I{sdk / 'include'}", *C_OPTIONS]
        command = shlex.join([find_program(), subcommand, *options])
        script = folder / name
        script.write_text(f'#!/bin/sh\nexec {command} "$@" -fno-lto -g0\n')
        script.chmod(0o755)
        paths[variable] = str(script)
    return paths


def pip_wheel(python: str, sdk: Path, scratch: Path) -> List[str]:
    """Writes the tools into `scratch`, and returns the command `pip wheel` that uses them."""
    compilers = write_compilers(sdk, scratch)
    cross_file = scratch / "cross.ini"
    text = CROSS_FILE.format(manyhands=find_program(), **compilers)
    if not cross_file.exists() or cross_file.read_text() != text:
        cross_file.write_text(text)
    variables = {
        **compilers,
        **hdf5.build_variables(),
        "LDSHARED": shlex.join([compilers["CC"], "-shared"]),
        "LDCXXSHARED": shlex.join([compilers["CXX"], "-shared"]),
        "SKBUILD_STRICT_CONFIG": "false",  # else scikit-build-core refuses Meson's setting
    }
    command = [find_program(), "cc", "--run", "env", *map("=".join, variables.items())]
    # A cached wheel would later be installed in place of a native one.
    command += [python, "-m", "pip", "wheel", "--no-deps", "--no-cache-dir"]
    return [*command, f"--config-settings=setup-args=--cross-file={cross_file}"]


if __name__ == "__main__":
    pip = pip_wheel(sys.executable, Path(sys.argv[1]), Path(sys.argv[2]))
    sys.exit(subprocess.call(pip + sys.argv[3:]))

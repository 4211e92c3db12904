"""Builds the parts of a configured NumPy that the runtime needs. Runs in the work folder `numpy`.

Meson would link each extension module as a shared library. This compiles only their objects, and
writes `libnumpy.a`, the table `numpy_modules.h`, the Python files in `site` and `licenses`.
"""

import argparse
import json
import re
import shutil
import subprocess
from pathlib import Path
from typing import Dict, List

MODULES = """
    _core._multiarray_umath fft._pocketfft_umath linalg._umath_linalg linalg.lapack_lite
    random._bounded_integers random._common random._generator random._mt19937 random._pcg64
    random._philox random._sfc64 random.bit_generator random.mtrand
""".split()

OMITTED = {"tests", "distutils", "_examples", "_pyinstaller", "conftest.py"}

BUILD = Path("build")
SOURCE = Path("../src/numpy")


def objects() -> List[str]:
    """Returns the modules' object files, one for each source: modules share some sources."""
    links = [f"numpy/{module.replace('.', '/')}." for module in MODULES]
    result: Dict[str, str] = {}
    for command in json.loads((BUILD / "compile_commands.json").read_text()):
        output = command["output"]
        static = ".a.p/" in output and not re.search("_simd|_tests", output)
        if output.endswith(".o") and (static or output.startswith(tuple(links))):
            result.setdefault(command["file"], output)
    return sorted(result.values())


def python_files() -> Dict[Path, Path]:
    """Maps the package's Python files, as installed, to their paths in the source or build."""
    installed = json.loads((BUILD / "meson-info/intro-installed.json").read_text())
    result = {}
    for origin, destination in installed.items():
        source, target = Path(origin), Path(destination.rpartition("-packages/")[2])
        for file in source.rglob("*.py") if source.is_dir() else [source]:
            name = target / file.relative_to(source)
            if name.suffix == ".py" and OMITTED.isdisjoint(name.parts):
                result[name] = file
    return result


def licence_files() -> Dict[Path, Path]:
    """Maps the licences that NumPy declares to their paths in the source."""
    project = (SOURCE / "pyproject.toml").read_text("utf-8")
    declared = re.findall(r"^license-files = \[(.*?)^\]", project, re.MULTILINE | re.DOTALL)[0]
    patterns = re.findall(r"^\s*['\"](.+?)['\"]", declared, re.MULTILINE)
    return {file.relative_to(SOURCE): file for name in patterns for file in SOURCE.glob(name)}


def copy(files: Dict[Path, Path], folder: Path) -> None:
    """Copies files to their names in `folder`."""
    for name, file in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(file, folder / name)


def main() -> None:
    """Compiles and collects."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", default="1")
    compiled = objects()
    subprocess.run(["ninja", "-j", parser.parse_args().jobs, *compiled], cwd=BUILD, check=True)
    Path("libnumpy.a").unlink(missing_ok=True)
    subprocess.run(["llvm-ar-22", "qcs", "../libnumpy.a", *compiled], cwd=BUILD, check=True)
    table = (f'MODULE("numpy.{name}", PyInit_{name.partition(".")[2]})\n' for name in MODULES)
    Path("numpy_modules.h").write_text("".join(table))
    copy(python_files(), Path("site"))
    copy(licence_files(), Path("licenses"))


if __name__ == "__main__":
    main()

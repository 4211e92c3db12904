"""Converts the wheel of a package that the runtimes include, and puts the result into the SDK."""

import re
import sys
from pathlib import Path

from manyhands._build import package
from manyhands._sandbox.bytecode import bytecode


def convert(work: Path, name: str) -> None:
    """Also writes an archive with the package's tests, which no release contains."""
    (wheel,) = work.glob(f"wheels/{name}/*.whl")
    files = package.installed_files(wheel)
    for path in filter(re.compile(r"__config__\.py$").search, files):
        files[path] = files[path].replace(bytes(work), b"/build")
    # Other packages link NumPy's static libraries.
    for path in filter(re.compile(r"^numpy/.*\.a$").search, files):
        (work / "sdk/lib" / Path(path).name).write_bytes(files[path])
    folder = work / "sdk/packages" / name
    package.convert(work / "sdk", files, folder, bytecode).write(folder)
    tests = {path: data for path, data in files.items()
             if not path.endswith((".a", ".so"))}
    wheel.with_name("tests.zip").write_bytes(package.archive(tests))


if __name__ == "__main__":
    convert(Path(sys.argv[1]), sys.argv[2])

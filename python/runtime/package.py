"""Writes the wheel of one runtime from the products of the build steps."""

import argparse
import base64
import hashlib
import io
import json
import os
import re
import zipfile
from pathlib import Path

import library
from library import HERE, Files

LICENCES = {
    "manyhands/LICENSE-APACHE": f"{HERE}/../../LICENSE-APACHE",
    "manyhands/LICENSE-MIT": f"{HERE}/../../LICENSE-MIT",
    "cpython/LICENSE": "src/cpython/LICENSE",
    "cpython/incorporated-software.rst": "src/cpython/Doc/license.rst",
    "cpython/expat": "src/cpython/Modules/expat/COPYING",
    "cpython/hacl": "src/cpython/Modules/_hacl/Hacl_Hash_SHA2.h",
    "bzip2/LICENSE": "src/bzip2/LICENSE",
    "sqlite/LICENSE.md": "src/sqlite/LICENSE.md",
    "xz/COPYING": "src/xz/COPYING",
    "xz/COPYING.0BSD": "src/xz/COPYING.0BSD",
    "zlib/LICENSE": "src/zlib/LICENSE",
    "wasi-libc/copyright": "sysroot/usr/share/doc/wasi-libc/copyright",
    "llvm/copyright": "/usr/share/doc/libclang-rt-22-dev-wasm32/copyright",
}
"""Relative paths are in the work folder. LLVM's licence covers compiler-rt and libc++."""


def archive(files: Files) -> bytes:
    """Returns a ZIP file that depends only on the names, order and contents of `files`."""
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as output:
        for name, data in files.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = 0o100644 << 16
            output.writestr(entry, data, zipfile.ZIP_DEFLATED, 9)
    return buffer.getvalue()


def version_in(pyproject: Path) -> str:
    """Returns the version that a `pyproject.toml` declares."""
    return str(re.findall(r'^version = "(.+)"', pyproject.read_text("utf-8"), re.MULTILINE)[0])


def payload(work: Path, runtime: str) -> Files:
    """Returns the program, the library and their description."""
    files = library.compiled(work, library.sources(work, runtime))
    program = (work / f"{runtime}-program/python.wasm").read_bytes()
    packed = archive(dict(sorted(files.items())))
    versions = {}
    if runtime == "numpy":
        versions["numpy"] = version_in(work / "src/numpy/pyproject.toml")
    description = {
        "format": 1,
        "python": [3, 13],
        "module": {"member": "python.wasm", "sha256": hashlib.sha256(program).hexdigest()},
        "files": [{
            "path": library.GUEST_PATH,
            "member": "library.zip",
            "sha256": hashlib.sha256(packed).hexdigest(),
        }],
        "modules": library.importable(work, files),
        "versions": versions,
    }
    text = json.dumps(description, indent=1) + "\n"
    return {"python.wasm": program, "library.zip": packed, "runtime.json": text.encode()}


def licences(work: Path, runtime: str) -> Files:
    """Returns the licences of everything in the runtime."""
    files = {name: (work / path).read_bytes() for name, path in LICENCES.items()}
    files.update(library.tree(next(work.glob("src/tzdata/*.dist-info/licenses")), "tzdata/"))
    if runtime == "numpy":
        files.update(library.tree(work / "numpy/licenses", "numpy/"))
    return files


def record(files: Files, record_name: str) -> bytes:
    """Returns the wheel's RECORD."""
    lines = []
    for name, data in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
        lines.append(f"{name},sha256={digest},{len(data)}\n")
    return "".join([*lines, f"{record_name},,\n"]).encode()


def write_wheel(work: Path, runtime: str, out: Path) -> Path:
    """Writes the wheel atomically and returns its path."""
    package = "manyhands_runtime_numpy" if runtime == "numpy" else "manyhands_runtime"
    version = version_in(HERE.parent / "pyproject.toml")
    info = f"{package}-{version}.dist-info"
    notices = licences(work, runtime)
    contents = "CPython with NumPy" if runtime == "numpy" else "CPython"
    metadata = [
        "Metadata-Version: 2.4",
        f"Name: {package.replace('_', '-')}",
        f"Version: {version}",
        f"Summary: {contents} for the Manyhands sandbox, compiled to WebAssembly",
        "Requires-Python: >=3.9",
        *(f"License-File: {name}" for name in notices),
    ]
    files = {f"{package}/{name}": data for name, data in payload(work, runtime).items()}
    files.update((f"{info}/licenses/{name}", data) for name, data in notices.items())
    files[f"{info}/METADATA"] = "\n".join([*metadata, ""]).encode()
    files[f"{info}/WHEEL"] = (
        b"Wheel-Version: 1.0\nGenerator: manyhands\nRoot-Is-Purelib: true\nTag: py3-none-any\n"
    )
    files[f"{info}/RECORD"] = record(files, f"{info}/RECORD")
    wheel = out / f"{package}-{version}-py3-none-any.whl"
    partial = wheel.with_suffix(".partial")
    partial.write_bytes(archive(files))
    os.replace(partial, wheel)
    return wheel


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runtime", choices=["plain", "numpy"])
    parser.add_argument("--work", type=Path, required=True)
    parser.add_argument("--out", type=Path, required=True)
    options = parser.parse_args()
    print(write_wheel(options.work, options.runtime, options.out))

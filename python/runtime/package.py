"""Writes one wheel of the release from the products of the build steps."""

import argparse
import base64
import hashlib
import json
import os
import re
from pathlib import Path
from typing import Any, Dict, List

import library
from library import HERE
from licences import licences
from manyhands._build.package import LIBRARY, Files, archive, sha256
from tiers import ALL, TIERS

WHEELS = {
    "plain": ("manyhands_runtime", "CPython"),
    "numpy": ("manyhands_runtime_numpy", "CPython with NumPy"),
    "science": ("manyhands_runtime_science", "SciPy, pandas, scikit-learn and related packages"),
    "sdk": ("manyhands_runtime_sdk", "The headers and objects of CPython and its packages"),
    "tests": ("manyhands_runtime_science", "The scientific packages with their tests"),
}
"""The distribution's name and its contents."""


def version_in(pyproject: Path) -> str:
    """Returns the version that a `pyproject.toml` declares."""
    return str(re.findall(r'^version = "(.+)"', pyproject.read_text("utf-8"), re.MULTILINE)[0])


def runtimes(work: Path, tiers: List[str]) -> Files:
    """Returns the programs and archives of some tiers, and their description."""
    files: Files = {}

    def member(name: str, content: bytes) -> Dict[str, str]:
        files[name] = content
        return {"member": name, "sha256": sha256(content)}

    standard = library.files(work)
    shared = {"path": library.GUEST_PATH, **member("library.zip", archive(standard))}
    descriptions: List[Dict[str, Any]] = []
    for name in tiers:
        packages = TIERS[name].folders(work)
        versions = {module: it.version for it in packages.values() for module in it.modules}
        archives = [
            {"path": it.job_path, **member(f"{it.name}.zip", (folder / LIBRARY).read_bytes())}
            for folder, it in packages.items()
        ]
        for it in packages.values() if TIERS[name].wheel == "tests" else ():
            tests = member(f"{it.name}.tests", (work / f"wheels/{it.name}/tests.zip").read_bytes())
            archives.append({"path": f"{it.job_path}.tests", **tests})
        descriptions.append({
            "python": [3, 13],
            "bits": 64,
            "module": member(f"{name}.wasm", (work / f"programs/{name}.wasm").read_bytes()),
            "files": [shared, *archives],
            "modules": sorted({*library.importable(work, standard), *versions}),
            "extensions": sorted(TIERS[name].objects(work)),
            "versions": versions,
            "memory": "1 GiB" if TIERS[name].wheel == "science" else None,
        })
    manifest = {"format": 1, **descriptions[0], "further": descriptions[1:]}
    return {**files, "runtime.json": json.dumps(manifest, indent=1).encode()}


def sdk(work: Path) -> Files:
    """Returns what `manyhands python add` compiles and links with."""
    return {name: data for name, data in library.tree(work / "sdk") if not name.endswith(LIBRARY)}


def record(files: Files, record_name: str) -> bytes:
    """Returns the wheel's RECORD."""
    lines = []
    for name, data in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
        lines.append(f"{name},sha256={digest},{len(data)}\n")
    return "".join([*lines, f"{record_name},,\n"]).encode()


def write_wheel(work: Path, kind: str, out: Path) -> Path:
    """Writes the wheel atomically and returns its path."""
    package, contents = WHEELS[kind]
    version = version_in(HERE.parent / "pyproject.toml")
    info = f"{package}-{version}.dist-info"
    tiers = [name for name, tier in TIERS.items() if tier.wheel == kind]
    included = {name for tier in tiers for name in TIERS[tier].packages} if tiers else set(ALL)
    notices = licences(work, included)
    metadata = [
        "Metadata-Version: 2.4",
        f"Name: {package.replace('_', '-')}",
        f"Version: {version}",
        f"Summary: {contents} for the Manyhands sandbox, compiled to WebAssembly",
        "Requires-Python: >=3.9",
        *(f"License-File: {name}" for name in notices),
        "Description-Content-Type: text/plain",
        "",
        f"{contents} for the sandbox of Manyhands, a volunteer computing grid.",
        f"This wheel holds data for manyhands-grid {version}, and no code for your own Python.",
    ]
    payload = runtimes(work, tiers) if tiers else sdk(work)
    files = {f"{package}/{name}": data for name, data in payload.items()}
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
    parser.add_argument("wheel", choices=WHEELS)
    parser.add_argument("--work", type=Path, required=True)
    parser.add_argument("--out", type=Path, required=True)
    options = parser.parse_args()
    print(write_wheel(options.work, options.wheel, options.out))

"""Packs the Python client's wheel from files that are already built. Needs Python 3.11.

    wheel.py OUT PLATFORM PROGRAM EXTENSION NOTICES

NOTICES is the output of notices.py. The wheel has the same files as the one that pip builds from
python. setuptools-rust is not used here because a release cross-compiles, and ships the same
program in all of its packages. RELEASE_REPOSITORY, if set, becomes the link to the source.
"""

import base64
import hashlib
import os
import sys
import time
import tomllib
import zipfile
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent.parent
PACKAGE = ROOT / "python"
LICENSES = ("LICENSE-APACHE", "LICENSE-MIT")
NOTICES = "licences.txt"
ZIP_EPOCH = 315532800


def metadata(project: dict[str, Any]) -> str:
    """The core metadata for the `project` table of pyproject.toml."""
    repository = os.environ.get("RELEASE_REPOSITORY")
    lines = [
        "Metadata-Version: 2.4",
        f"Name: {project['name']}",
        f"Version: {project['version']}",
        f"Summary: {project['description']}",
        f"License-Expression: {project['license']}",
        f"Requires-Python: {project['requires-python']}",
        *(f"License-File: {name}" for name in (*LICENSES, NOTICES)),
        *(f"Classifier: {classifier}" for classifier in project.get("classifiers", [])),
        *(f"Requires-Dist: {requirement}" for requirement in project.get("dependencies", [])),
        *([f"Project-URL: Source, {repository}"] if repository else []),
        f"Description-Content-Type: {project['readme']['content-type']}",
    ]
    return "\n".join([*lines, "", project["readme"]["text"]])


def record_line(name: str, content: bytes) -> str:
    """A file's line in RECORD."""
    digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
    return f"{name},sha256={digest},{len(content)}\n"


def pack(out: Path, platform: str, program: Path, extension: Path, notices: Path) -> None:
    """Writes the wheel. The same inputs and SOURCE_DATE_EPOCH give the same bytes."""
    settings = tomllib.loads((PACKAGE / "pyproject.toml").read_text(encoding="utf-8"))
    project, sources = settings["project"], PACKAGE / "manyhands"
    stem = f"{project['name'].replace('-', '_')}-{project['version']}"
    tag = f"{settings['tool']['distutils']['bdist_wheel']['py-limited-api']}-abi3-{platform}"
    patterns = ["*.py", *settings["tool"]["setuptools"]["package-data"]["manyhands"]]
    paths = sorted({path for pattern in patterns for path in sources.rglob(pattern)})
    is_windows = platform.startswith("win")
    suffix, module = (".exe", "_native.pyd") if is_windows else ("", "_native.abi3.so")
    info, script = f"{stem}.dist-info", f"{stem}.data/scripts/manyhands{suffix}"
    wheel = f"Wheel-Version: 1.0\nGenerator: manyhands\nRoot-Is-Purelib: false\nTag: {tag}\n"
    files = {
        **{path.relative_to(PACKAGE).as_posix(): path.read_bytes() for path in paths},
        f"manyhands/{module}": extension.read_bytes(),
        script: program.read_bytes(),
        **{f"{info}/licenses/{name}": (ROOT / name).read_bytes() for name in LICENSES},
        f"{info}/licenses/{NOTICES}": notices.read_bytes(),
        f"{info}/METADATA": metadata(project).encode(),
        f"{info}/WHEEL": wheel.encode(),
    }
    record = [*(record_line(*file) for file in files.items()), f"{info}/RECORD,,\n"]
    files[f"{info}/RECORD"] = "".join(record).encode()
    date = time.gmtime(max(int(os.environ.get("SOURCE_DATE_EPOCH", 0)), ZIP_EPOCH))[:6]
    with zipfile.ZipFile(out / f"{stem}-{tag}.whl", "w") as archive:
        for name, content in files.items():
            entry = zipfile.ZipInfo(name, date)
            entry.external_attr = (0o100755 if name == script else 0o100644) << 16
            archive.writestr(entry, content, zipfile.ZIP_DEFLATED)


if __name__ == "__main__":
    pack(Path(sys.argv[1]), sys.argv[2], Path(sys.argv[3]), Path(sys.argv[4]), Path(sys.argv[5]))

"""Converts a wheel into a package for the sandbox: an archive of bytecode and data, and objects."""

from __future__ import annotations

import email.message
import hashlib
import io
import json
import re
import zipfile
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Callable, Dict, List

from . import hdf5
from .link import extension_object, uses

ARCHIVES = "usr/local/lib/packages"
"""Where python/runtime/overlay/_site_packages.py looks for the packages."""

MANIFEST, LIBRARY = "package.json", "library.zip"

FOR_DEVELOPERS = re.compile(r"\.(a|c|cpp|h|hpp|pxd|pxi|pyi|pyx|tp)$|\.dist-info/(RECORD$|licen)")
TESTS = re.compile(r"(^|/)tests/(.*/|test_)|(^|/)conftest\.py$")
"""Other files in `tests` stay, because some packages import their test runner."""

Files = Dict[str, bytes]


@dataclass
class Package:
    """The manifest in a package's folder."""

    name: str
    version: str
    modules: List[str]
    """The top-level modules."""
    extensions: Dict[str, str]
    """The digest of each extension module's object."""
    requires: List[str] = field(default_factory=list)
    """The names of the added packages that it depends on."""
    imports: List[str] = field(default_factory=list)
    """The compiled packages of a runtime that it depends on, by top-level module."""
    origin: str = ""
    """The argument of `manyhands python add`; empty for a dependency."""
    sources: Dict[str, str] = field(default_factory=dict)
    """The digests of the scientist's own source files, by path."""

    @staticmethod
    def read(folder: Path) -> Package:
        return Package(**json.loads((folder / MANIFEST).read_bytes()))

    def write(self, folder: Path) -> None:
        (folder / MANIFEST).write_text(json.dumps(asdict(self), indent=1))

    @property
    def job_path(self) -> str:
        """The archive's path among a job's inputs."""
        return f"{ARCHIVES}/{self.name}.zip"

    def objects(self, folder: Path) -> Dict[str, Path]:
        """The object of each extension module."""
        return {module: folder / f"{module}.o" for module in self.extensions}


def canonical(name: str) -> str:
    """The normal form of a distribution's name."""
    return re.sub(r"[-_.]+", "-", name).lower()


def sha256(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


def archive(files: Files) -> bytes:
    """Returns a ZIP file that depends only on the names, order and contents of `files`."""
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as output:
        for name, data in files.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = 0o100644 << 16
            output.writestr(entry, data, zipfile.ZIP_DEFLATED)
    return buffer.getvalue()


def installed_files(wheel: Path) -> Files:
    """The files that pip would put into `site-packages`."""
    with zipfile.ZipFile(wheel) as packed:
        names = {re.sub(r"^[^/]*\.data/(pure|plat)lib/", "", it): it for it in packed.namelist()}
        return {name: packed.read(member) for name, member in names.items()
                if not re.search(r"^[^/]*\.data/|/$|__pycache__/", name)}


def metadata_of(files: Files) -> email.message.Message:
    """The core metadata among a package's files."""
    name = next(it for it in files if re.fullmatch(r"[^/]*\.dist-info/METADATA", it))
    return email.message_from_string(files[name].decode(errors="replace"))


def top_level_modules(files: Files) -> List[str]:
    """The names that these files make importable."""
    names = {re.split(r"[/.]", name)[0] for name in files if name.endswith((".py", ".pyc", ".so"))}
    return sorted(filter(str.isidentifier, names))


def record_hdf5(library: bytes, folder: Path) -> None:
    """Records which HDF5 the package in `folder` uses, if this module of it links one."""
    prefix = hdf5.prefix()
    if prefix and uses(library, hdf5.archives(prefix)):
        (folder / hdf5.RECORD).write_text(str(prefix), "utf-8")


def convert(sdk: Path, files: Files, folder: Path, compiler: Callable[[Files], Files]) -> Package:
    """Writes the archive and the objects. `compiler` runs `bytecode` in the sandbox's version."""
    library: Files = {}
    sources: Files = {}
    extensions = {}
    for name, content in files.items():
        if name.endswith(".so"):
            path = re.sub(r"\.[^/]*$", "", name)
            module = path.replace("/", ".")
            try:
                linked = extension_object(sdk, module, content)
            except ValueError as error:
                raise ValueError(f"{name} is not an extension module: {error}") from None
            (folder / f"{module}.o").write_bytes(linked)
            library[f"{path}.so"], extensions[module] = b"", sha256(linked)
            record_hdf5(content, folder)
        elif not (FOR_DEVELOPERS.search(name) or TESTS.search(name)):
            (sources if name.endswith(".py") else library)[name] = content
    library.update(compiler(sources))
    (folder / LIBRARY).write_bytes(archive(dict(sorted(library.items()))))
    metadata = metadata_of(files)
    name, version = canonical(metadata["Name"]), metadata["Version"]
    return Package(name, version, top_level_modules(library), extensions)

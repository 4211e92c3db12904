"""Presents the packages' archives as one `site-packages` folder.

Modules are imported straight from the archives. Packages find their data files by path, so
src/site_packages.c calls `extract` before any access to the folder.
"""

from __future__ import annotations

import os
import sys
import zipimport
from importlib import machinery

import _manyhands

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Callable, Iterable

ROOT = "/usr/local/lib/python3.13/site-packages"
ARCHIVES = "/usr/local/lib/packages"

FILES: dict[str, Callable[[str], bytes]] = {}
"""The function that reads each file, by absolute path. An extension module is an empty file."""

FOLDERS: dict[str, set[str]] = {ROOT: set()}
"""The names in each folder."""


def add_files(paths: Iterable[str], get_data: Callable[[str], bytes]) -> None:
    """Adds files below `ROOT` to the index. `get_data` takes a path relative to `ROOT`."""
    for name in paths:
        parent = f"{ROOT}/{name}"
        FILES[parent] = get_data
        while parent != ROOT:
            parent, _, child = parent.rpartition("/")
            FOLDERS.setdefault(parent, set()).add(child)


def read(path: str) -> bytes:
    """The content of a file. Raises `OSError` if no archive has it."""
    path = os.path.normpath(path)
    if path not in FILES:
        raise FileNotFoundError(path)
    return FILES[path](path[len(ROOT) + 1:])


def extract(spelling: bytes | str, is_listed: bool = False) -> None:
    """Creates a file or folder unless it exists. A unit inherits no files from the warm-up."""
    text = os.fsdecode(spelling)
    if "/.." in text:
        extract(text.rpartition("/..")[0])
    path = os.path.normpath(text)
    if path in FOLDERS:
        os.makedirs(path, exist_ok=True)
        for name in sorted(FOLDERS[path]) if is_listed else ():
            extract(f"{path}/{name}")
    elif path in FILES and not os.path.exists(path):
        extract(os.path.dirname(path))
        with open(f"{path}.partial", "wb") as file:
            file.write(read(path))
        os.rename(file.name, path)


class BytecodeLoader(machinery.SourcelessFileLoader):
    """Loads a module without extracting it."""

    def get_data(self, path: str) -> bytes:
        return read(path)


LOADERS: dict[str, type] = {
    ".so": machinery.ExtensionFileLoader,
    ".pyc": BytecodeLoader,
    ".py": machinery.SourceFileLoader,
}


class Finder(machinery.FileFinder):
    """Finds modules in one folder without listing it, which would extract all its files."""

    def __init__(self, path: str) -> None:
        if path not in FOLDERS:
            raise ImportError("not a folder of a package", path=path)
        super().__init__(path)

    def find_spec(self, fullname: str, target: object = None) -> machinery.ModuleSpec | None:
        base = f"{self.path}/{fullname.rpartition('.')[2]}"
        for stem, folders in ((f"{base}/__init__", [base]), (base, None)):
            for suffix, loader in LOADERS.items():
                file = stem + suffix
                if file in FILES:
                    spec = machinery.ModuleSpec(fullname, loader(fullname, file), origin=file)
                    spec.has_location, spec.submodule_search_locations = True, folders
                    return spec
        if base not in FOLDERS:
            return None
        namespace = machinery.ModuleSpec(fullname, None)
        namespace.submodule_search_locations = [base]
        return namespace


_manyhands.set_extractor(extract)
sys.path_hooks.insert(0, Finder)
if os.path.isdir(ARCHIVES):
    for entry in sorted(os.listdir(ARCHIVES)):
        archive = zipimport.zipimporter(f"{ARCHIVES}/{entry}")
        add_files(getattr(archive, "_get_files")(), archive.get_data)
    sys.path.append(ROOT)

"""Installed packages that the sandbox lacks: those in pure Python travel as their files, with those that they import."""

from __future__ import annotations

import importlib.util
import os
import re
import sys
from importlib import metadata
from typing import Collection, Dict, Iterable, List, Set, Tuple

from .._values import CannotTravel
from .._values.records import is_library

PACKAGES_BYTES_MAX = 32 * 2**20
COMPILED = (".so", ".pyd", ".dll", ".dylib")
IMPORT = re.compile(
    rb"^([ \t]*)(?:import +([\w., ]+?) *(?:#|\r?$)|from +(\w[\w.]*) +import\b)", re.MULTILINE
)
"""Parsing a large package would take many seconds."""
LEFT_OUT = ("__pycache__", "tests", "test")


class Packages:
    """The files that travel along."""

    def __init__(self, modules: Collection[str]) -> None:
        self.modules = modules
        """The top-level names that the sandbox's Python has."""
        self.needs: Set[str] = set()
        """Those of them that the packages import when they are loaded."""
        self.files: Dict[str, bytes] = {}
        self.seen: Set[str] = set()
        self.size = 0

    def add(self, top: str, user: str) -> None:
        """Adds a package or module, and what it imports as it is loaded; all of it or nothing."""
        if top in self.seen:
            return
        before = dict(self.files), set(self.seen), self.size
        self.seen.add(top)
        try:
            self.add_files(top, user)
        except CannotTravel:
            self.files, self.seen, self.size = before
            raise

    def add_files(self, top: str, user: str) -> None:
        """Adds the files of a package, and the packages that it imports."""
        spec = importlib.util.find_spec(top)
        if spec is None:
            raise CannotTravel(f"it needs the module {top}, which is neither installed here nor in the sandbox", user)
        place = spec.origin
        if place is None and spec.submodule_search_locations:
            place = os.path.join(list(spec.submodule_search_locations)[0], "__init__.py")
        if place is None or not place.endswith(".py"):
            raise CannotTravel(self.compiled(top), user)
        if "site-packages" not in place and "dist-packages" not in place and is_library(top):
            raise CannotTravel(f"it needs the module {top} of Python {version()}, which the sandbox's Python doesn't have", user)
        folder = os.path.dirname(place)
        single = os.path.basename(place) != "__init__.py"
        for name, path in [(f"{top}.py", place)] if single else self.walk(folder, top, user):
            self.read(name, path, top, user)
        self.describe(top)
        for name, must in sorted(self.imported(top).items()):
            if must and name in self.modules:
                self.needs.add(name)
            known = name in self.seen or name in self.modules or name == "__main__"
            if known or importlib.util.find_spec(name) is None:
                continue
            try:
                self.add(name, user)
            except CannotTravel:
                if must:
                    raise

    def walk(self, folder: str, top: str, user: str) -> List[Tuple[str, str]]:
        """All files of a package, in a fixed order."""
        found = []
        for here, folders, files in os.walk(folder):
            folders[:] = sorted(name for name in folders if name not in LEFT_OUT)
            for file in sorted(files):
                if file.endswith(COMPILED):
                    raise CannotTravel(self.compiled(top), user)
                inside = os.path.relpath(os.path.join(here, file), folder).replace(os.sep, "/")
                found.append((f"{top}/{inside}", os.path.join(here, file)))
        return found

    def compiled(self, top: str) -> str:
        """Why a package is refused."""
        return f"it needs {top}, which has compiled code and isn't in the sandbox's Python; compute this part without it"

    def read(self, name: str, path: str, top: str, user: str) -> None:
        """Adds a file."""
        self.size += os.path.getsize(path)
        if self.size > PACKAGES_BYTES_MAX:
            size = f"{PACKAGES_BYTES_MAX >> 20} MiB"
            raise CannotTravel(f"it needs {top}, but packages may travel only up to {size}; copy what you use of it", user)
        with open(path, "rb") as file:
            self.files[name] = file.read()

    def describe(self, top: str) -> None:
        """Adds the package's name and version, for which many ask when they are loaded."""
        for name in (top, top.replace("_", "-")):
            try:
                found = metadata.metadata(name)
            except metadata.PackageNotFoundError:
                continue
            text = f"Metadata-Version: 2.1\nName: {found['Name']}\nVersion: {found['Version']}\n"
            self.files[f"{found['Name'].replace('-', '_')}-{found['Version']}.dist-info/METADATA"] = text.encode()
            return

    def imported(self, top: str) -> Dict[str, bool]:
        """The modules that a package imports, and whether it cannot be loaded without them.

        Indented imports, and those of submodules that are not loaded here, are optional. Of these
        only declared dependencies count: others are tools such as IPython or pytest.
        """
        found: Dict[str, bool] = {}
        for file, data in self.files.items():
            if file.partition("/")[0] in (top, f"{top}.py") and file.endswith(".py"):
                module = file[:-len(".py")].replace("/__init__", "").replace("/", ".")
                is_loaded = module == top or module in sys.modules or top not in sys.modules
                for indent, plain, source in IMPORT.findall(data):
                    for name in re.findall(rb"(?:^|,)\s*(\w+)", plain or source):
                        must = is_loaded and not indent
                        found[name.decode()] = found.get(name.decode(), False) or must
        extras = undeclared(top, found)
        return {
            name: must
            for name, must in found.items()
            if name not in extras or (must and top in sys.modules)
        }


def undeclared(top: str, names: Iterable[str]) -> Set[str]:
    """The names that are not among a package's unconditional requirements, if it has metadata."""
    try:
        required = " ".join(it for it in metadata.requires(top) or () if "extra ==" not in it)
    except metadata.PackageNotFoundError:
        return set()
    return {name for name in names if name.lower() not in required.lower().replace("-", "_")}


def version() -> str:
    """This Python's version."""
    return ".".join(map(str, sys.version_info[:2]))

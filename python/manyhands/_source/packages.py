"""Collects the files of pure-Python packages that the sandbox lacks, and of their dependencies."""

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
"""Matches import statements. Parsing a large package would take many seconds."""
EXCLUDED = ("__pycache__", "tests", "test")


class Packages:
    """The package files to send with a job."""

    def __init__(self, modules: Collection[str]) -> None:
        self.modules = modules
        """The top-level names that the sandbox's Python has."""
        self.needs: Set[str] = set()
        """The runtime's modules that the packages import when they are loaded."""
        self.files: Dict[str, bytes] = {}
        self.seen: Set[str] = set()
        self.size = 0

    def add(self, top: str, user: str) -> None:
        """Adds a package or module and its load-time imports. Adds nothing if that fails."""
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
            raise CannotTravel(f"it needs the module {top}, which is not installed", user)
        origin = spec.origin
        if origin is None and spec.submodule_search_locations:
            origin = os.path.join(list(spec.submodule_search_locations)[0], "__init__.py")
        if origin is None or not origin.endswith(".py"):
            raise CannotTravel(self.compiled_reason(top), user)
        if "site-packages" not in origin and "dist-packages" not in origin and is_library(top):
            raise CannotTravel(f"it needs the standard module {top}, which the sandbox lacks", user)
        folder = os.path.dirname(origin)
        single = os.path.basename(origin) != "__init__.py"
        for name, path in [(f"{top}.py", origin)] if single else self.walk(folder, top, user):
            self.read(name, path, top, user)
        self.add_metadata(top)
        for name, needed in sorted(self.imported(top).items()):
            if needed and name in self.modules:
                self.needs.add(name)
            known = name in self.seen or name in self.modules or name == "__main__"
            if known or importlib.util.find_spec(name) is None:
                continue
            try:
                self.add(name, user)
            except CannotTravel:
                if needed:
                    raise

    def walk(self, folder: str, top: str, user: str) -> List[Tuple[str, str]]:
        """All files of a package, in a fixed order."""
        paths = []
        for parent, folders, files in os.walk(folder):
            folders[:] = sorted(name for name in folders if name not in EXCLUDED)
            for file in sorted(files):
                if file.endswith(COMPILED):
                    raise CannotTravel(self.compiled_reason(top), user)
                inside = os.path.relpath(os.path.join(parent, file), folder).replace(os.sep, "/")
                paths.append((f"{top}/{inside}", os.path.join(parent, file)))
        return paths

    def compiled_reason(self, top: str) -> str:
        return f"it needs {top}, a compiled package that the sandbox lacks; use another package"

    def read(self, name: str, path: str, top: str, user: str) -> None:
        self.size += os.path.getsize(path)
        if self.size > PACKAGES_BYTES_MAX:
            reason = f"it needs {top}, but packages are limited to {PACKAGES_BYTES_MAX >> 20} MiB"
            raise CannotTravel(f"{reason}; copy the parts that you use into your code", user)
        with open(path, "rb") as file:
            self.files[name] = file.read()

    def add_metadata(self, top: str) -> None:
        """Adds the package's name and version, which many packages look up on import."""
        for name in (top, top.replace("_", "-")):
            try:
                info = metadata.metadata(name)
            except metadata.PackageNotFoundError:
                continue
            name, version = info["Name"], info["Version"]
            text = f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n"
            self.files[f"{name.replace('-', '_')}-{version}.dist-info/METADATA"] = text.encode()
            return

    def imported(self, top: str) -> Dict[str, bool]:
        """The modules that a package imports, and whether each is required to load it.

        Indented imports, and those of submodules that are not loaded here, are optional. Of these,
        only declared dependencies count: others are tools such as IPython or pytest.
        """
        imports: Dict[str, bool] = {}
        for file, data in self.files.items():
            if file.partition("/")[0] in (top, f"{top}.py") and file.endswith(".py"):
                module = file[:-len(".py")].replace("/__init__", "").replace("/", ".")
                is_loaded = module == top or module in sys.modules or top not in sys.modules
                for indent, plain, source in IMPORT.findall(data):
                    for name in re.findall(rb"(?:^|,)\s*(\w+)", plain or source):
                        needed = is_loaded and not indent
                        imports[name.decode()] = imports.get(name.decode(), False) or needed
        extras = undeclared(top, imports)
        return {name: needed for name, needed in imports.items()
                if name not in extras or (needed and top in sys.modules)}


def undeclared(top: str, names: Iterable[str]) -> Set[str]:
    """The names that are not among a package's unconditional requirements, if it has metadata."""
    try:
        required = " ".join(item for item in metadata.requires(top) or () if "extra ==" not in item)
    except metadata.PackageNotFoundError:
        return set()
    return {name for name in names if name.lower() not in required.lower().replace("-", "_")}

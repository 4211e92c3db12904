"""Collects the Python files of packages that the sandbox lacks, and of their dependencies."""

from __future__ import annotations

import contextlib
import functools
import importlib.util
import os
import re
import sys
from importlib import metadata
from typing import Collection, Dict, FrozenSet, Iterable, List, Optional, Set, Tuple

from .._added.obstacles import needs
from .._build.package import canonical
from .._sandbox import stand_ins
from .._values import CannotTravel
from .._values.records import is_library
from . import numba
from .library import is_installed

PACKAGES_BYTES_MAX = 32 * 2**20
COMPILED = (".so", ".pyd", ".dll", ".dylib")
IMPORT = re.compile(
    rb"^([ \t]*)(?:import +([\w., ]+?) *(?:#|\r?$)|from +(\w[\w.]*) +import\b)", re.MULTILINE
)
"""Matches import statements. Parsing a large package would take many seconds."""
EXCLUDED = ("__pycache__", "tests", "test")


class NeedsOtherRuntime(CannotTravel):
    """A module cannot be sent, but another runtime has it."""


class Packages:
    """The package files to send with a job."""

    def __init__(self, modules: Collection[str], known: Optional[Collection[str]] = None) -> None:
        self.known = known
        """The modules of all runtimes. If given, others that cannot be sent become stand-ins."""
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
        if top == "numba" and self.known is not None:
            self.files["numba.py"] = numba.MODULE
            return
        origin = spec.origin
        if origin is None and spec.submodule_search_locations:
            origin = os.path.join(list(spec.submodule_search_locations)[0], "__init__.py")
        if origin is None or not origin.endswith(".py"):
            self.add_stand_in(top, compiled_reason(top), user)
            return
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
            is_present = name in self.seen or name in self.modules or name == "__main__"
            if is_present or importlib.util.find_spec(name) is None:
                continue
            if needed:
                self.add_dependency(name, user)
            else:
                self.add_optional(name, user)

    def add_dependency(self, top: str, user: str) -> None:
        """Adds a package that another imports when it is loaded, or else a stand-in."""
        try:
            self.add(top, user)
        except NeedsOtherRuntime:
            raise
        except CannotTravel as error:
            self.add_stand_in(top, error.reason, user)
            self.seen.add(top)

    def add_optional(self, top: str, user: str) -> None:
        """Adds a package if all of it can be sent."""
        known, self.known = self.known, None
        with contextlib.suppress(CannotTravel):
            self.add(top, user)
        self.known = known

    def add_stand_in(self, path: str, reason: str, user: str) -> None:
        """Adds a stand-in for the module at this path, or refuses it."""
        if self.known is None:
            raise CannotTravel(reason, user)
        if path.partition("/")[0] in self.known:
            raise NeedsOtherRuntime(reason, user)
        self.files[path + stand_ins.SUFFIX] = reason.encode()

    def walk(self, folder: str, top: str, user: str) -> List[Tuple[str, str]]:
        """The files of a package, in a fixed order. Adds stand-ins for the compiled ones."""
        paths = []
        for parent, folders, files in os.walk(folder):
            folders[:] = sorted(name for name in folders if name not in EXCLUDED)
            for file in sorted(files):
                inside = os.path.relpath(os.path.join(parent, file), folder).replace(os.sep, "/")
                if file.endswith(COMPILED):
                    module = f"{top}/{inside.removesuffix(file)}{file.partition('.')[0]}"
                    self.add_stand_in(module, compiled_reason(top), user)
                else:
                    paths.append((f"{top}/{inside}", os.path.join(parent, file)))
        return paths

    def read(self, name: str, path: str, top: str, user: str) -> None:
        self.size += os.path.getsize(path)
        if self.size > PACKAGES_BYTES_MAX:
            if any(it.startswith(f"{top}/") and it.endswith(stand_ins.SUFFIX) for it in self.files):
                raise CannotTravel(compiled_reason(top), user)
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


@functools.lru_cache(maxsize=None)
def compiled_reason(top: str) -> str:
    """Why a compiled package cannot be sent, and how to use it anyway."""
    spec = importlib.util.find_spec(top)
    if top in getattr(sys, "stdlib_module_names", ()) or spec is None:
        return f"it needs the standard module {top}, which the sandbox lacks"
    folders = [spec.origin or "", *(spec.submodule_search_locations or ())]
    obstacle, libraries = needs(folders)
    reason = f"it needs {top}, a compiled package that the sandbox lacks"
    if obstacle is not None:
        return f"{reason}. It {obstacle}, so run it natively with `Grid(image=...)`"
    if any("-packages" in folder for folder in folders):
        argument, explanation = distribution_of(top), ""
    else:
        argument, explanation = "PATH", ", with its source file or project folder"
    if libraries:
        return (f"{reason}; run `manyhands cc --install {' '.join(libraries)}` first, then build "
                f"{argument} with `manyhands python add`{explanation}")
    return f"{reason}; build it with `manyhands python add {argument}`{explanation}"


def distribution_of(top: str) -> str:
    """The name under which pip knows an installed module."""
    for distribution in metadata.distributions():
        if re.search(rf"(?m)^{re.escape(top)}[/.]", distribution.read_text("RECORD") or ""):
            return str(distribution.metadata["Name"])
    return top


@functools.lru_cache(maxsize=64)
def is_dependency(top: str, users: FrozenSet[str]) -> bool:
    """Whether one of the `users` declares a module as its dependency, possibly an optional one."""
    declared = []
    for user in users.difference(getattr(sys, "stdlib_module_names", ())):
        with contextlib.suppress(metadata.PackageNotFoundError):
            declared += metadata.requires(distribution_of(user)) or []
    names = {canonical(re.split(r"[^\w.-]", item)[0]) for item in declared}
    return canonical(distribution_of(top)) in names and is_installed(top)


def undeclared(top: str, names: Iterable[str]) -> Set[str]:
    """The names that are not among a package's unconditional requirements, if it has metadata."""
    try:
        required = " ".join(item for item in metadata.requires(top) or () if "extra ==" not in item)
    except metadata.PackageNotFoundError:
        return set()
    return {name for name in names if name.lower() not in required.lower().replace("-", "_")}

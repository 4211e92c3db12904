"""Builds packages and their dependencies for the sandbox, and stores them."""

from __future__ import annotations

import contextlib
import copy
import functools
import re
import sys
import zipfile
from pathlib import Path
from typing import Dict, List, NamedTuple, Optional, Set, Tuple

from .. import Grid
from .._build import cross, hdf5, link, package
from .._build.package import Files, Package, canonical
from .._sandbox.bytecode import bytecode
from . import addresses, installed, piplib, projects, provenance, sdk, store, uv_settings
from .fetcher import Fetched, Fetcher
from .piplib import Requirement
from .use import changed_source

PYTHON = (3, 13)

REQUIREMENT = re.compile(r"\s*([A-Za-z0-9][\w.-]*)\s*(\[[^\]]*\])?\s*([<>=!~(@].*)?")

C_APIS = {"numpy": re.compile(rb"_ARRAY_API"), "scipy": re.compile(rb"\0scipy\.\w+\.cython_")}
"""Finds the packages that an object imports, whether or not its metadata says so."""

METADATA = re.compile(r"[^/]*\.dist-info/METADATA")


class Request(NamedTuple):
    requirement: Requirement
    parent: str = ""
    """The package that depends on it; empty for an argument of the command."""


class Entry(NamedTuple):
    """A package that this run has built, or has found to be current in the store."""

    package: Package
    folder: Path
    declared: List[str]
    """Its `Requires-Dist`."""
    is_new: bool
    is_fallback: bool = False
    """Whether it came from an index only because nothing had named another source yet."""


def requirement_of(argument: str) -> Requirement:
    is_module = Path(argument).suffix.lower() in projects.MODULE_SUFFIXES
    if REQUIREMENT.fullmatch(argument) and not is_module:
        with contextlib.suppress(ValueError):
            return piplib.parse(argument)
    raise ValueError(f"{addresses.redact(argument)} is neither an existing file nor a package's "
                     "name")


def declared_by(files: Files) -> List[str]:
    return list(map(str, package.metadata_of(files).get_all("Requires-Dist", [])))


def without_credentials(files: Files) -> Files:
    """Cleans the metadata, which is stored and sent to volunteers."""
    def clean(content: bytes) -> bytes:
        return addresses.redact(content.decode(errors="replace")).encode()

    return {name: clean(it) if METADATA.fullmatch(name) else it for name, it in files.items()}


class Builder:
    """One run of `manyhands python add`. `scratch` is on the store's file system."""

    def __init__(self, scratch: Path, resources: contextlib.ExitStack) -> None:
        self.resources = resources
        self.sdk = sdk.find()
        self.included = sdk.compiled_packages(self.sdk)
        self.bundled = sdk.packages(self.sdk).keys()
        self.fetcher = Fetcher(scratch, lambda python, tools:
                               cross.pip_wheel(python, self.sdk, tools))
        self.entries: Dict[str, Entry] = {}
        self.pending: List[Request] = []
        self.seen: Set[Request] = set()
        self.named: Dict[str, str] = {}
        """The arguments that are requirements, by the package's name."""
        self.projects: List[Path] = []
        """The folders whose `[tool.uv.sources]` apply."""

    def add(self, *arguments: str) -> None:
        """Adds what the arguments of the command name."""
        self.entries, self.pending, self.seen, self.named = {}, [], set(), {}
        self.projects = uv_settings.project_folders() if self.fetcher.indexes.has_uv else []
        try:
            for argument in arguments:
                self.add_argument(argument)
            while self.pending:
                request = min(self.pending, key=self.rank)
                self.satisfy(request)
                self.pending = [it for it in self.pending if it is not request]
        finally:
            self.store_complete()

    def add_argument(self, argument: str) -> None:
        path = Path(argument)
        is_name = REQUIREMENT.fullmatch(argument) and not projects.is_project(path)
        if not argument or "://" in argument or not path.exists() or path.is_dir() and is_name:
            requirement = requirement_of(argument)
            self.named[requirement.name] = addresses.redact(argument)
            return self.request(Request(requirement))
        self.convert(self.fetcher.from_path(path.resolve(), argument), str(path.resolve()))

    def rank(self, request: Request) -> Tuple[int, bool]:
        """Indexes are asked last, because any other package may name a dependency's address."""
        name = request.requirement.name
        if request.requirement.url:
            return 0, request.parent != ""
        is_known = name in self.entries or name in self.included or installed.find(name)
        if is_known or isinstance(uv_settings.source_of(name, self.projects), str):
            return 1, request.parent != ""
        return 2, request.parent != ""

    def request(self, request: Request) -> None:
        if request not in self.seen:
            self.seen.add(request)
            self.pending.append(request)

    def satisfy(self, request: Request) -> None:
        requirement, name = request.requirement, request.requirement.name
        if name in self.included:
            self.check_included(request)
            local = installed.find(name)
            declared = local.declared if local else []
        else:
            entry = self.entries.get(name)
            if entry is None or entry.is_fallback and requirement.url:
                self.forget(name)
                self.obtain(request)
            declared = self.entries[name].declared
        # Whoever asks for an extra depends on its packages.
        owner = self.entries.get(request.parent or name)
        if owner is not None and requirement.extras:
            always = piplib.applicable(declared)
            for needed in piplib.applicable(declared, requirement.extras):
                if needed not in always:
                    self.depend(owner.package, needed)

    def forget(self, name: str) -> None:
        """Drops a package's entry, and its requests for dependencies."""
        self.entries.pop(name, None)
        self.pending = [it for it in self.pending if it.parent != name]
        self.seen = {it for it in self.seen if it.parent != name}

    def check_included(self, request: Request) -> None:
        name, url = request.requirement.name, request.requirement.url
        local, version = installed.find(name), self.included[name].version
        if url:
            raise ValueError(f"{name} from {addresses.display(url)} cannot replace the runtimes' "
                             f"{name} {version}; require {name} without an address")
        if local is not None and local.address:
            print(f"warning: {name} is installed from {addresses.display(local.address)}, but "
                  f"calls use the runtimes' {name} {version}", file=sys.stderr)
        elif not request.parent:
            print(f"{name} {version} is part of the runtimes already")

    def obtain(self, request: Request) -> None:
        """Makes the entry of a package."""
        requirement, name = request.requirement, request.requirement.name
        local, earlier = installed.find(name), store.packages().get(name)
        if not requirement.url and not (local and (local.address or local.is_pure)):
            source = uv_settings.source_of(name, self.projects)
            if isinstance(source, uv_settings.Index):
                self.fetcher.indexes.pinned[name] = source
            elif source is not None:
                requirement = requirement._replace(url=source)
        if earlier and name not in self.named and self.is_current(earlier, requirement):
            return self.keep(earlier)
        is_pinned = not request.parent and "==" in requirement.specifier
        if requirement.url and (local is None or not request.parent and request.requirement.url):
            fetched = self.fetcher.from_address(name, requirement.url)
        elif local is not None and (not is_pinned or requirement.allows(local.version)):
            fetched = self.fetcher.from_installation(local, requirement.url)
        else:
            address = provenance.read(earlier).address if earlier and local is None else ""
            if address:
                raise ValueError(f"{name} was added from {addresses.display(address)}, so it is "
                                 "not taken from an index; add it by its path or address, or run "
                                 f"`manyhands python remove {name}` first")
            fetched = self.fetcher.from_index(requirement, local)
        origin = self.named.get(name, "")
        if not origin and earlier and earlier.package.origin:
            is_same = provenance.read(earlier).address == addresses.redact(fetched.address)
            origin = earlier.package.origin if is_same else name
        if fetched.address and name in self.bundled:
            print(f"warning: {name} comes from {addresses.display(fetched.address)}, but a runtime "
                  f"that includes {name} uses its own", file=sys.stderr)
        self.convert(fetched, origin, is_fallback=local is None and not fetched.address)

    def is_current(self, earlier: store.Added, requirement: Requirement) -> bool:
        """Whether a stored package can serve as this dependency."""
        built, record = earlier.package, provenance.read(earlier)
        local = installed.find(built.name)
        if built.sources and built.origin.startswith("/"):
            return True  # the scientist's own choice, which each call checks
        if changed_source(built) or hdf5.is_outdated(earlier.folder):
            return False
        if requirement.url and not (local and local.address):
            if addresses.redact(requirement.url) != record.address:
                return False
        if local is not None:
            return record.fingerprint == local.fingerprint and built.version == local.version
        return bool(record.address or record.fingerprint) and requirement.allows(built.version)

    def keep(self, earlier: store.Added) -> None:
        """Uses a stored package. Its dependencies may have changed."""
        with zipfile.ZipFile(earlier.folder / package.LIBRARY) as library:
            files = {it: library.read(it) for it in filter(METADATA.fullmatch, library.namelist())}
        self.note_project(provenance.read(earlier).address)
        built, declared = copy.deepcopy(earlier.package), declared_by(files)
        self.enter(Entry(built, earlier.folder, declared, False))
        requested = {it.requirement.name for it in self.seen if it.parent == built.name}
        for name in sorted(set(built.requires) - requested):  # those of extras
            self.depend(built, Requirement(name))

    def note_project(self, address: str) -> Optional[Path]:
        path = addresses.local_path(address)
        if path is None or not path.is_dir():
            return None
        self.projects.append(path)
        return path

    def convert(self, fetched: Fetched, origin: str, is_fallback: bool = False) -> None:
        folder = self.fetcher.new_folder() / "package"
        folder.mkdir()
        built = package.convert(self.sdk, without_credentials(fetched.files), folder, self.bytecode)
        if built.name == "unknown" and built.modules:
            built.name = canonical(built.modules[0].strip("_"))
        if built.name in self.included:
            raise ValueError(f"{addresses.display(fetched.address)} cannot replace the runtimes' "
                             f"{built.name}; give the package another name")
        project = self.note_project(fetched.address)
        built.origin = origin
        built.sources = {
            str(file): digest for file, digest in fetched.digests.items()
            if project is None or projects.affects(file.relative_to(project), built.modules)
        }
        objects = built.objects(folder)
        if objects:
            link.link_program(self.sdk, objects)  # finds undefined symbols now, not in a call
        provenance.write(folder, built.name, fetched.address, fetched.files)
        self.enter(Entry(built, folder, declared_by(fetched.files), True, is_fallback))

    def enter(self, entry: Entry) -> None:
        """Records a package, and requests its dependencies."""
        self.entries[entry.package.name] = entry
        needed = piplib.applicable(entry.declared)
        # Packages choose other algorithms if the optional SciPy is missing.
        mentions_scipy = any(re.match(r"(?i)scipy(?![\w-])", it) for it in entry.declared)
        if mentions_scipy and installed.find("scipy"):
            needed.append(Requirement("scipy"))
        for content in map(Path.read_bytes, entry.package.objects(entry.folder).values()):
            needed += [Requirement(it) for it, marker in C_APIS.items() if marker.search(content)]
        for requirement in needed:
            self.depend(entry.package, requirement)

    def depend(self, built: Package, requirement: Requirement) -> None:
        name = requirement.name
        if name in self.included:
            built.imports += [it for it in self.included[name].modules if it not in built.imports]
        elif name not in (built.name, *built.requires):
            built.requires.append(name)
        self.request(Request(requirement, built.name))

    def store_complete(self) -> None:
        """Stores the new packages that have all their dependencies, also after a failure."""
        known = {name: store.Added(it.package, it.folder) for name, it in self.entries.items()}
        waiting = {it.parent or it.requirement.name for it in self.pending}
        for name, entry in reversed(self.entries.items()):
            parts = store.closure([name], known)
            has_all = all(it in known for part in parts.values() for it in part.package.requires)
            if entry.is_new and has_all and waiting.isdisjoint(parts):
                self.insert(entry.package, entry.folder)

    def insert(self, built: Package, folder: Path) -> None:
        # The same module may have been added from another file or under another name.
        for name, (other, _) in store.packages().items():
            if name != built.name and other.extensions.keys() & built.extensions.keys():
                store.delete(store.folders_of(name))
                print(f"removed {name}, which had the same modules")
        store.insert(built, folder)
        print(f"added {built.name} {built.version}", flush=True)

    @functools.cached_property
    def grid(self) -> Grid:
        return self.resources.enter_context(Grid.local(slots=1, memory="1 GiB"))

    def bytecode(self, sources: Files) -> Files:
        """Compiles modules, in the sandbox unless this Python has its version."""
        if not sources or sys.version_info[:2] == PYTHON:
            return bytecode(sources)
        compiled: Files = self.grid.submit(bytecode, sources).result()
        return compiled

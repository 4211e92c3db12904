"""Extends a runtime with the added packages that a program needs."""

from __future__ import annotations

import dataclasses
import functools
import os
import shlex
import subprocess
import sys
from importlib import metadata
from pathlib import Path
from typing import AbstractSet, FrozenSet, List, Optional, Tuple

from .. import _runtime
from .._build import hdf5
from .._build.link import link_program
from .._build.package import LIBRARY, Package, sha256
from .._runtime import Runtime
from .._scratch import scratch_folder
from .._values import CannotTravel
from . import addresses, installed, provenance, sdk, store


@functools.lru_cache(maxsize=None)
def local_version(name: str) -> Optional[str]:
    """The version of a distribution in this environment, if it is installed."""
    try:
        return metadata.version(name)
    except metadata.PackageNotFoundError:
        return None


def own_modules() -> FrozenSet[str]:
    """The top-level modules that were built from the scientist's own sources."""
    packages = (it.package for it in store.packages().values())
    own = (it for it in packages if it.sources and (it.origin or it.extensions))
    return frozenset(name for it in own for name in it.modules)


@functools.lru_cache(maxsize=64)
def offered_modules(runtime: Runtime, folders: Tuple[Path, ...]) -> FrozenSet[str]:
    """A runtime's top-level modules, and those of the added packages that can run on it."""
    entries = store.read(folders) if runtime.bits == 64 else {}
    modules = runtime.modules
    for name, (package, _) in entries.items():
        # A mere dependency must not replace the version that this environment has.
        is_wanted = package.origin or package.extensions and local_version(name) == package.version
        parts = store.closure([name], entries).values()
        if is_wanted and all(runtime.modules.issuperset(it.package.imports) for it in parts):
            modules |= frozenset(package.modules)
    return modules


def extended(runtime: Runtime, needs: AbstractSet[str]) -> Runtime:
    """The runtime with the added packages that have these modules."""
    if not needs:
        return runtime
    entries = store.packages()
    names = [name for name, it in entries.items() if not needs.isdisjoint(it.package.modules)]
    chosen = [it for _, it in sorted(store.closure(names, entries).items())
              if not runtime.modules.issuperset(it.package.modules)]
    for added in chosen:
        check_is_current(added)
    versions = {name: it.package.version for it in chosen for name in it.package.modules}
    return dataclasses.replace(runtime, added=tuple(it.folder for it in chosen),
                               modules=runtime.modules.union(versions),
                               versions={**runtime.versions, **versions})


def changed_source(package: Package) -> Optional[str]:
    """A source file that was edited or removed after the build."""
    sources = package.sources.items()
    return next((path for path, digest in sources if _runtime.digest(Path(path)) != digest), None)


def check_is_current(added: store.Added) -> None:
    """Refuses a build that is older than what the scientist runs locally."""
    package, record = added.package, provenance.read(added)
    path, local = changed_source(package), local_version(package.name)
    if path is not None:
        argument = shlex.quote(addresses.display(record.address))
        raise CannotTravel(f"{path} has changed since it was built for the sandbox; run "
                           f"`manyhands python add {argument}` again")
    if package.origin and not package.sources and local not in (None, package.version):
        raise CannotTravel(f"{package.name} is version {local} here, but {package.version} was "
                           f"built for the sandbox; run `manyhands python add {package.name}`")
    here = installed.find(package.name)
    if here and local == package.version and not package.sources and not record.fits(here):
        raise CannotTravel(f"the {package.name} {local} that is installed here is not the one "
                           f"that was added; run `manyhands python add {package.name}`")


def files_of(runtime: Runtime) -> List[Tuple[str, Path]]:
    """Like `_runtime.files_of`, with the archives of the added packages."""
    added = [(Package.read(folder).job_path, folder / LIBRARY) for folder in runtime.added]
    return _runtime.files_of(runtime) + added


def program_of(runtime: Runtime, profile: Optional[str] = None) -> Path:
    """Like `_runtime.program_of`. Links each combination with added modules on its first use."""
    packages = {folder: Package.read(folder) for folder in runtime.added}
    digests = sorted(pair for it in packages.values() for pair in it.extensions.items())
    if not digests:
        return _runtime.program_of(runtime)
    key = sha256(f"{runtime.module.sha256}{digests}".encode())
    program = _runtime.runtimes_folder() / f"{store.LINKED}{key}"
    with _runtime.FETCH_LOCK:
        if not program.exists():
            names = ", ".join(it.name for it in packages.values() if it.extensions)
            print(f"linking a Python runtime with {names} (first use only)", file=sys.stderr)
            root = sdk.find(runtime.release, profile)
            objects = {name: it for name, it in sdk.objects(root).items()
                       if name in runtime.extensions}
            for folder, package in packages.items():
                if hdf5.is_outdated(folder):
                    raise RuntimeError(f"the HDF5 that {package.name} was built with is no longer "
                                       f"installed; run `{hdf5.INSTALL}`, and add it again")
                objects.update(package.objects(folder))
            program.parent.mkdir(parents=True, exist_ok=True)
            with scratch_folder(parent=program.parent) as scratch:
                try:
                    Path(scratch, key).write_bytes(link_program(root, objects))
                except subprocess.CalledProcessError:
                    raise RuntimeError(f"could not link {names}; see the errors above") from None
                os.replace(Path(scratch, key), program)
    return program

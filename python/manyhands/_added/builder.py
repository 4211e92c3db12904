"""Builds a package and its dependencies for the sandbox, and stores them."""

from __future__ import annotations

import contextlib
import functools
import importlib.util
import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import List, Set

from .. import Grid, _wheels
from .._build import cross, link, package
from .._build.package import Files, Package, canonical
from .._sandbox.bytecode import bytecode
from . import projects, sdk, store
from .build_log import failure_causes
from .use import local_version

PYTHON = (3, 13)

REQUIREMENT = re.compile(r"\s*([A-Za-z0-9][\w.-]*)\s*(\[[^\]]*\])?\s*([<>=!~(@].*)?")

C_APIS = {"numpy": re.compile(rb"_ARRAY_API"), "scipy": re.compile(rb"\0scipy\.\w+\.cython_")}
"""Finds the packages that an object imports, whether or not its metadata says so."""

# pip has the only parser of environment markers that is certain to be installed.
APPLICABLE = """\
import json, sys
from pip._vendor.packaging.requirements import Requirement
sandbox = {"extra": "", "python_version": "3.13", "python_full_version": "3.13.5"}
declared = map(Requirement, sys.argv[1:])
needed = (it for it in declared if not it.marker or it.marker.evaluate(sandbox))
print(json.dumps([f"{it.name}{it.specifier}" for it in needed]))
"""


def name_of(requirement: str) -> str:
    match = REQUIREMENT.fullmatch(requirement)
    if match is None or Path(requirement).suffix.lower() in projects.MODULE_SUFFIXES:
        raise ValueError(f"{requirement} is neither an existing file nor a package's name")
    return canonical(match[1])


class Builder:
    """One run of `manyhands python add`. `scratch` is on the store's file system."""

    def __init__(self, scratch: Path, resources: contextlib.ExitStack) -> None:
        self.scratch, self.resources = scratch, resources
        self.sdk = sdk.find()
        self.included = sdk.compiled_packages(self.sdk)
        self.started: Set[str] = set()
        self.log = store.root() / ".build.log"
        self.python = sys.executable
        if importlib.util.find_spec("pip") is None:  # as in the environments of uv
            subprocess.run([self.python, "-m", "venv", str(scratch / "venv")], check=True)
            self.python = str(scratch / "venv/bin/python")

    def add(self, argument: str) -> None:
        """Adds what an argument of the command names."""
        path, folder = Path(argument), self.new_folder()
        is_name = REQUIREMENT.fullmatch(argument) and not projects.is_project(path)
        if not argument or not path.exists() or path.is_dir() and is_name:
            return self.add_requirement(argument, argument)
        path, copy = path.resolve(), folder / "project"
        if path.is_dir():
            files = projects.copy_project(path, copy)
        elif path.suffix.lower() in projects.MODULE_SUFFIXES:
            files = projects.wrap_module(path, copy)
        else:
            files, copy = [], path
        digests = projects.digests_of(files)
        self.compile(argument, folder, [str(copy)])
        built = self.convert(folder)
        built.origin = str(path)
        built.sources = {
            str(file): digest for file, digest in digests.items()
            if not path.is_dir() or projects.affects(file.relative_to(path), built.modules)
        }
        self.insert(built, folder)

    def add_requirement(self, requirement: str, origin: str = "") -> None:
        """Adds a package of the index, in the version that is installed here if there is one."""
        name = name_of(requirement)
        if name in self.included:
            return print(f"{name} {self.included[name].version} is part of the runtimes already")
        local, earlier = local_version(name), store.packages().get(name)
        is_current = earlier is not None and local == earlier.package.version
        if not origin and (name in self.started or is_current or earlier and earlier[0].sources):
            return None
        self.started.add(name)
        if local is not None and not (origin and re.search("==|@", origin)):
            requirement = f"{name}=={local}"
        folder = self.new_folder()
        download = [self.python, "-m", "pip", "download", *_wheels.OPTIONS]
        download += ["--platform", "any", "--dest", str(folder)]
        if subprocess.run([*download, requirement], capture_output=True).returncode != 0:
            self.compile(requirement, folder, ["--no-binary", name, requirement])
        built = self.convert(folder)
        built.origin = origin or (earlier.package.origin if earlier else "")
        self.insert(built, folder)

    def new_folder(self) -> Path:
        return Path(tempfile.mkdtemp(dir=self.scratch))

    def compile(self, label: str, folder: Path, arguments: List[str]) -> None:
        """Builds a wheel in `folder`."""
        print(f"building {label}; the log is {self.log}", flush=True)
        options = ["-v", f"--config-settings=build-dir={folder / 'build'}", "-w", str(folder)]
        command = cross.pip_wheel(self.python, self.sdk, folder / "tools") + options + arguments
        with self.log.open("wb") as log:
            process = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        if process.returncode != 0:
            causes = failure_causes(self.log.read_text(errors="replace"))
            raise RuntimeError("\n  ".join([f"the build of {label} failed", *causes]))

    def convert(self, folder: Path) -> Package:
        """Converts the wheel in `folder`, and adds its dependencies."""
        (wheel,) = folder.glob("*.whl")
        files = package.installed_files(wheel)
        (folder / "package").mkdir()
        built = package.convert(self.sdk, files, folder / "package", self.bytecode)
        if built.name == "unknown" and built.modules:
            built.name = canonical(built.modules[0].strip("_"))
        self.started.add(built.name)
        objects = built.objects(folder / "package")
        if objects:
            link.link_program(self.sdk, objects)  # finds undefined symbols now, not in a call
        declared = package.metadata_of(files).get_all("Requires-Dist", [])
        needed = json.loads(subprocess.check_output([self.python, "-c", APPLICABLE, *declared]))
        # Packages choose other algorithms if the optional SciPy is missing.
        if local_version("scipy") and any(re.match(r"(?i)scipy(?![\w-])", it) for it in declared):
            needed.append("scipy")
        for content in map(Path.read_bytes, objects.values()):
            needed += [name for name, marker in C_APIS.items() if marker.search(content)]
        for requirement in dict.fromkeys(needed):
            name = name_of(requirement)
            if name in self.included:
                built.imports += self.included[name].modules
            else:
                built.requires.append(name)
                self.add_requirement(requirement)
        return built

    def insert(self, built: Package, folder: Path) -> None:
        # The same module may have been added from another file or under another name.
        for name, (other, _) in store.packages().items():
            if name != built.name and other.extensions.keys() & built.extensions.keys():
                store.delete(store.folders_of(name))
                print(f"removed {name}, which had the same modules")
        store.insert(built, folder / "package")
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

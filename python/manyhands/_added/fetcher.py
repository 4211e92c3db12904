"""Obtains a package's files for the sandbox: from its installation, an address or an index."""

from __future__ import annotations

import re
import subprocess
import tempfile
from pathlib import Path
from typing import Callable, Dict, List, NamedTuple, Optional, Sequence
from urllib.parse import urlsplit

from .. import _wheels
from .._build import package
from .._build.package import Files
from . import addresses, matching, origins, piplib, projects, relay, store
from .build_log import failure_causes
from .indexes import Indexes
from .installed import Installation
from .piplib import Requirement


class Fetched(NamedTuple):
    files: Files
    address: str = ""
    """The folder, archive or repository; empty for an index."""
    digests: Dict[Path, str] = {}
    """Of the scientist's own source files."""


class Fetcher:
    """`pip_wheel` gives the command `pip wheel` for a Python and a folder for its tools."""

    def __init__(self, scratch: Path, pip_wheel: Callable[[str, Path], List[str]]) -> None:
        self.scratch, self.pip_wheel = scratch, pip_wheel
        self.log = store.root() / ".build.log"
        self.python = piplib.load(scratch)
        self.indexes = Indexes(scratch)

    def from_path(self, path: Path, label: str) -> Fetched:
        """Builds a project's folder, a module's source file or an archive."""
        copy = self.new_folder() / "project"
        if path.is_dir():
            files = projects.copy_project(path, copy)
        elif path.suffix.lower() in projects.MODULE_SUFFIXES:
            files = projects.wrap_module(path, copy)
        else:
            files, copy = [], path
        digests = projects.digests_of(files)
        return Fetched(self.compile(label, [str(copy)]), path.as_uri(), digests)

    def from_address(self, name: str, address: str) -> Fetched:
        path, shown = addresses.local_path(address), addresses.display(address)
        advice = (f"install {name} again from where it is now, or add its folder or source "
                  "archive by path")
        if not urlsplit(address).scheme:
            raise ValueError(f"{name} comes from {shown}, which is not a URL; {advice}")
        if path is not None and not path.exists():
            raise ValueError(f"{name} comes from {shown}, which does not exist; {advice}")
        if path is not None and path.is_dir():
            fetched = self.from_path(path, f"{name} from {shown}")
        elif re.search(r"(?<!-any)\.whl$", urlsplit(address).path):
            raise ValueError(f"{name} comes from {shown}, a compiled wheel that cannot run in the "
                             "sandbox; add its folder or source archive by path")
        else:
            hint = f"if that address has moved, changed or needs credentials, {advice}"
            files = self.compile(f"{name} from {shown}", [address], [hint])
            fetched = Fetched(files, address)
        found = package.canonical(package.metadata_of(fetched.files)["Name"])
        if found != name:
            raise ValueError(f"{shown} has the package {found}, not {name}; {advice}")
        return fetched

    def from_installation(self, local: Installation, declared: str = "") -> Fetched:
        """Reproduces an installed package. `declared` is its address in a requirement."""
        if local.is_pure and (local.address or not declared):
            return Fetched(local.files(), local.address)
        address = addresses.with_credentials(local.address, declared) or declared
        if not address:
            archive = origins.find(self.indexes, local).archive
            if archive.suffix == ".whl":
                return Fetched(package.installed_files(archive))
            return Fetched(self.compile(f"{local.name}=={local.version}", [str(archive)]))
        fetched = self.from_address(local.name, address)
        if local.is_editable:
            return fetched
        difference = matching.file_difference(fetched.files, local)
        if difference is not None:
            raise ValueError(f"{addresses.display(address)} is not the {local.name} that is "
                             f"installed: {difference}; install it from there, or add it by path")
        return Fetched(fetched.files, address)

    def from_index(self, requirement: Requirement, local: Optional[Installation]) -> Fetched:
        """Takes a version that is not installed. `local` is the installed one."""
        name, text = requirement.name, requirement.name + requirement.specifier
        if local is not None and local.address:
            raise ValueError(f"{name} {local.version} is installed from "
                             f"{addresses.display(local.address)}, so {text} is not taken from an "
                             f"index; install that version first, or add `{name} @ URL`")
        if local is not None:
            self.indexes.pinned[name] = origins.find(self.indexes, local).source
        folder = self.new_folder()
        download = [self.python, "-m", "pip", "download", *_wheels.OPTIONS]
        download += ["--platform", "any", "--dest", str(folder), text]
        errors: List[str] = []
        with relay.pip_environment(self.indexes, errors) as environment:
            process = subprocess.run(download, env=environment, capture_output=True)
        if errors:
            raise RuntimeError(f"{errors[0]}; check the index settings, or install {name} first")
        if process.returncode != 0:
            return Fetched(self.compile(text, ["--no-binary", name, text]))
        (wheel,) = folder.glob("*.whl")
        return Fetched(package.installed_files(wheel))

    def new_folder(self) -> Path:
        return Path(tempfile.mkdtemp(dir=self.scratch))

    def compile(self, label: str, arguments: List[str], hints: Sequence[str] = ()) -> Files:
        """Builds a wheel, and returns its files."""
        print(f"building {label}; the log is {self.log}", flush=True)
        folder = self.new_folder()
        options = ["-v", f"--config-settings=build-dir={folder / 'build'}", "-w", str(folder)]
        command = self.pip_wheel(self.python, folder / "tools") + options + arguments
        errors: List[str] = []
        with relay.pip_environment(self.indexes, errors) as environment:
            status = self.run_logged(command, environment)
        if status != 0:
            causes = [*errors, *failure_causes(self.log.read_text("utf-8")), *hints]
            raise RuntimeError("\n  ".join([f"the build of {label} failed", *causes]))
        (wheel,) = folder.glob("*.whl")
        return package.installed_files(wheel)

    def run_logged(self, command: List[str], environment: Dict[str, str]) -> int:
        with self.log.open("w", buffering=1, encoding="utf-8") as log, subprocess.Popen(
            command, env=environment, encoding="utf-8", errors="replace",
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        ) as process:
            assert process.stdout is not None
            log.writelines(map(addresses.redact, process.stdout))
        return process.returncode

"""Reads the distributions that are installed in this environment."""

from __future__ import annotations

import csv
import functools
import json
import re
from importlib import metadata
from pathlib import Path
from typing import Dict, Iterator, List, Optional, Set

from .._build.package import Files, canonical, sha256
from . import addresses, projects

NATIVE = re.compile(r"\.so(\.\d+)*$")
NOT_CONTENT = re.compile(r"^\.\./|^/|(^|/)__pycache__/|^[^/]*\.(dist|egg)-info/")


class Installation:
    def __init__(self, distribution: metadata.Distribution) -> None:
        self.distribution = distribution
        self.name = canonical(distribution.metadata["Name"])
        self.version = distribution.version
        self.root = Path(str(distribution.locate_file("")))
        self.installer = self.read("INSTALLER").strip().lower()

    def read(self, name: str) -> str:
        return self.distribution.read_text(name) or ""

    @functools.cached_property
    def is_from_conda(self) -> bool:
        if self.installer == "conda":
            return True
        # Some conda packages name the installer of their build. A record counts only while the
        # files are those that conda installed.
        records = self.root.parent.parent.parent.glob(f"conda-meta/*-{self.version}-*.json")
        text = self.read("RECORD")  # read with universal newlines
        digests = [sha256(text.replace("\n", end).encode()) for end in ("\n", "\r\n") if text]
        return any(digest in it.read_text("utf-8") for it in records for digest in digests)

    @property
    def is_repackaged(self) -> bool:
        """Whether conda or the system installed it, with binaries of their own."""
        return not self.read("RECORD") or self.installer in ("debian", "rpm") or self.is_from_conda

    @functools.cached_property
    def develop_folder(self) -> Optional[Path]:
        """The project of `setup.py develop`, which keeps the metadata among the sources."""
        if self.read("METADATA") or self.root.name.endswith("-packages"):
            return None
        root = self.root.resolve()
        return next(filter(projects.is_project, (root, root.parent)), None)

    @functools.cached_property
    def address(self) -> str:
        """The folder, archive or repository that it came from; empty if none is recorded."""
        if self.develop_folder:
            return self.develop_folder.as_uri()
        text = self.read("direct_url.json")
        if not text or self.is_from_conda:
            return ""  # conda records a folder of the machine that built the package
        try:
            return addresses.from_direct_url(json.loads(text))
        except (AttributeError, KeyError, TypeError, ValueError):
            raise ValueError(f"the direct_url.json of {self.name} is corrupt; install the package "
                             "again") from None

    @property
    def is_editable(self) -> bool:
        is_recorded = re.search(r'"editable"\s*:\s*true', self.read("direct_url.json"))
        return bool(self.address and (self.develop_folder or is_recorded))

    @property
    def tags(self) -> Set[str]:
        """The tags of the wheel that was installed."""
        return set(re.findall(r"(?m)^Tag: *(\S+)", self.read("WHEEL")))

    @property
    def declared(self) -> List[str]:
        return self.distribution.requires or []

    @functools.cached_property
    def paths(self) -> Dict[str, Path]:
        """Its files in `site-packages`, without metadata and cached bytecode."""
        rows = csv.reader(self.read("RECORD").splitlines())
        names = [row[0] for row in rows if row and not NOT_CONTENT.search(row[0])]
        if not names and not self.is_editable:
            names = [it for it in self.unlisted_files() if not NOT_CONTENT.search(it)]
        return {name: self.root / name for name in sorted(names) if (self.root / name).is_file()}

    def unlisted_files(self) -> Iterator[str]:
        """The files of the top-level modules, for installers that write no RECORD."""
        for module in self.read("top_level.txt").split() or [self.name.replace("-", "_")]:
            for path in (*self.root.glob(f"{module}.*"), *self.root.glob(f"{module}/**/*")):
                yield path.relative_to(self.root).as_posix()

    @property
    def is_pure(self) -> bool:
        """Whether the installed files are all that the sandbox needs."""
        is_known = bool(self.paths or self.read("RECORD")) and not self.is_editable
        return is_known and not any(map(NATIVE.search, self.paths))

    @property
    def core_metadata(self) -> str:
        """Its METADATA. An `.egg-info` keeps the requirements in a file of their own."""
        text = self.read("METADATA") or self.read("PKG-INFO") or self.read("")
        if re.search(r"(?m)^Requires-Dist:", text):
            return text
        first, _, rest = text.partition("\n")
        return "\n".join([first, *(f"Requires-Dist: {it}" for it in self.declared), rest])

    def files(self) -> Files:
        """The files of the wheel that would install it."""
        files = {name: path.read_bytes() for name, path in self.paths.items()}
        info = f"{self.name.replace('-', '_')}-{self.version}.dist-info"
        texts = {it: self.read(it) for it in ("WHEEL", "entry_points.txt", "top_level.txt")}
        texts["METADATA"] = self.core_metadata
        return {**files, **{f"{info}/{name}": it.encode() for name, it in texts.items() if it}}

    @functools.cached_property
    def fingerprint(self) -> str:
        """Tells this installation from another of the same version."""
        files = {name: path.read_bytes() for name, path in self.paths.items()}
        return fingerprint(self.address, files)

    @functools.cached_property
    def python_fingerprint(self) -> str:
        """Like `fingerprint`, but equal for the builds of one release for different Pythons."""
        files = {name: it.read_bytes() for name, it in self.paths.items() if name.endswith(".py")}
        return fingerprint(self.address, files)


def fingerprint(address: str, files: Files) -> str:
    digests = sorted((name, sha256(content)) for name, content in files.items())
    return sha256(json.dumps([addresses.redact(address), digests]).encode())


@functools.lru_cache(maxsize=None)
def find(name: str) -> Optional[Installation]:
    """The installation of a canonical name."""
    # Python 3.9 does not normalise the dots in a name.
    spellings = dict.fromkeys([name, name.replace("-", "."), name.replace("-", ".", 1)])
    found = [Installation(it) for text in spellings for it in metadata.distributions(name=text)
             if it.metadata["Name"]]
    # A build leaves an `.egg-info` in its project, which `python -m` finds in the working folder.
    return min(found, key=lambda it: it.develop_folder is not None and it.root.samefile("."),
               default=None)

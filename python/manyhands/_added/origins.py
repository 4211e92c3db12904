"""Finds the index that an installed package came from. Installers do not record it."""

from __future__ import annotations

import platform
import re
from pathlib import Path
from typing import Dict, List, NamedTuple, Optional

from .._build.package import sha256
from . import addresses, matching, piplib
from .indexes import Indexes, Link, Unreachable, is_buildable
from .installed import Installation
from .uv_settings import Index


class Origin(NamedTuple):
    source: Index
    archive: Path
    """A pure-Python wheel or a source archive of the installed version."""


def find(indexes: Indexes, local: Installation) -> Origin:
    """Returns the origin, or refuses. No code of the package runs."""
    search = Search(indexes, local)
    try:
        origin = search.by_wheel() or search.by_sources()
    except matching.CORRUPT as error:
        raise RuntimeError(f"an index has a corrupt file of {local.name}: {error}") from None
    if origin is not None:
        return origin
    raise ValueError("\n  ".join([
        f"no index is known to have the sources of the installed {local.name} {local.version}",
        *search.reasons,
        "put the index that it came from into the settings of pip or uv, or add its source "
        "archive or folder by path",
    ]))


def is_prebuilt(local: Installation) -> bool:
    """Whether it is a published binary. Some backends tag a local build with the local glibc."""
    own = f"manylinux_{platform.libc_ver()[1].replace('.', '_')}_"
    return any(re.search("-(many|musl)linux", it) and own not in it for it in local.tags)


class Search:
    def __init__(self, indexes: Indexes, local: Installation) -> None:
        self.indexes, self.local = indexes, local
        self.reasons: List[str] = []
        self.without_wheel: Dict[Index, List[Link]] = {}
        """The indexes from which an installer would have taken the sources."""
        self.needs_wheel = not local.is_repackaged and is_prebuilt(local)
        """Whether similar sources are too little evidence."""

    def reject(self, index: Index, reason: str) -> None:
        self.reasons.append(f"{addresses.display(index.url)}: {reason}")

    def release(self, index: Index) -> List[Link]:
        name, version = self.local.name, self.local.version
        links = self.indexes.links(index, name)
        links = [it for it in links if piplib.is_same_version(it.version(name) or "", version)]
        return sorted(links, key=lambda it: not it.tags)

    def by_wheel(self) -> Optional[Origin]:
        """Looks for the very wheel that was installed, and takes the sources beside it."""
        native = set() if self.local.is_repackaged else piplib.native_tags() | self.local.tags
        for index in self.indexes.candidates(self.local.name):
            try:
                links = self.release(index)
            except Unreachable as error:
                self.reasons.append(str(error))
                self.needs_wheel = True
                continue
            wheels = sorted((it for it in links if it.tags & native),
                            key=lambda it: it.tags != self.local.tags)
            sources = list(filter(is_buildable, links))
            if not wheels and sources:
                self.without_wheel[index] = sources
            elif not wheels:
                self.reject(index, "has no sources of this version")
            elif not any(matching.is_installed_wheel(self.indexes.download(it), self.local)
                         for it in wheels):
                self.reject(index, "its wheel has other files")
            elif sources:
                return Origin(index, self.indexes.download(sources[0]))
            else:
                self.reject(index, "has the installed wheel, but no sources")
                self.needs_wheel = True
        return None

    def by_sources(self) -> Optional[Origin]:
        """Compares source archives with a package that was built here, or by conda."""
        found: Dict[str, Origin] = {}
        for index, links in self.without_wheel.items():
            if self.needs_wheel:
                self.reject(index, "does not have the installed wheel")
                continue
            archive = self.indexes.download(links[0])
            difference = matching.source_difference(archive, self.local)
            if difference is not None:
                self.reject(index, difference)
            elif self.indexes.is_ordered:
                return Origin(index, archive)
            else:
                found.setdefault(sha256(archive.read_bytes()), Origin(index, archive))
        if len(found) == 1:
            return found.popitem()[1]
        for origin in found.values():
            self.reject(origin.source, "has one of several different archives that fit")
        return None

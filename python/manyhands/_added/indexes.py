"""Lists and downloads the files that the indexes of this environment have for a package."""

from __future__ import annotations

import functools
import hashlib
import os
import re
import shutil
import tempfile
from html.parser import HTMLParser
from importlib import metadata
from pathlib import Path
from typing import Any, Dict, List, NamedTuple, Optional, Set, Tuple
from urllib.parse import unquote, urljoin, urlsplit

from .. import _wheels
from .._build.package import canonical
from . import addresses, piplib, uv_settings
from .uv_settings import Index

ARCHIVE = re.compile(r"(.+)\.(whl|zip|tgz|tar|tar\.(?:gz|bz2|xz))")


class Unreachable(RuntimeError):
    """An index gave no answer about a package, so another must not be taken in its place."""


class Link(NamedTuple):
    url: str
    attributes: Dict[str, Optional[str]]

    @property
    def file_name(self) -> str:
        return Path(unquote(urlsplit(self.url).path)).name

    @property
    def tags(self) -> Set[str]:
        """A wheel's tags; empty for a source archive."""
        parts = self.file_name.removesuffix(".whl").split("-")
        is_wheel = self.file_name.endswith(".whl") and len(parts) >= 5
        return piplib.expand_tag("-".join(parts[-3:])) if is_wheel else set()

    def version(self, name: str) -> Optional[str]:
        """The version, if this is a file of the package."""
        match = ARCHIVE.fullmatch(self.file_name)
        parts = match[1].split("-") if match else []
        for count in range(1, len(parts)):
            if canonical("-".join(parts[:count])) == name:
                version = parts[count] if self.tags else "-".join(parts[count:])
                return version if re.match(r"v?\d", version) else None
        return None


class Page(HTMLParser):
    def __init__(self, url: str, text: str) -> None:
        super().__init__()
        self.base = url
        self.links: List[Link] = []
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: List[Tuple[str, Optional[str]]]) -> None:
        target = dict(attrs).get("href")
        if target and tag == "base":
            self.base = urljoin(self.base, target)
        elif target and tag == "a":
            self.links.append(Link(urljoin(self.base, target), dict(attrs)))


def is_managed_by_uv() -> bool:
    installers = ((it.read_text("INSTALLER") or "").strip() for it in metadata.distributions())
    return not piplib.IS_INSTALLED or _wheels.is_uv_environment() or "uv" in installers


class Indexes:
    """The indexes in uv's settings where uv manages this environment, and otherwise in pip's."""

    def __init__(self, scratch: Path) -> None:
        self.scratch = scratch
        self.has_uv = is_managed_by_uv()
        self.uv = uv_settings.read() if self.has_uv else None
        if self.uv is not None and not (self.uv.indexes or self.uv.has_default):
            self.uv = None
        self.pinned: Dict[str, Index] = {}
        """The packages that must come from one index."""

    @functools.cached_property
    def pip(self) -> Tuple[Any, Any]:
        return piplib.connect()

    @property
    def is_ordered(self) -> bool:
        """Whether the indexes have priorities. Those of pip are all equal."""
        return self.uv is not None and self.uv.is_first_index

    def candidates(self, name: str) -> List[Index]:
        """The indexes that a package may come from."""
        if name in self.pinned:
            return [self.pinned[name]]
        found = list(self.uv.indexes) if self.uv else []
        if self.uv is None or not self.uv.has_default:
            options, _ = self.pip
            urls = [] if options.no_index else [*options.extra_index_urls, options.index_url]
            for url, is_flat in [*((it, True) for it in options.find_links),
                                 *((it, False) for it in urls)]:
                url = uv_settings.absolute(os.path.expanduser(url), Path.cwd())
                # pip ignores a folder that does not exist.
                if (addresses.local_path(url) or Path()).exists():
                    found.append(Index(url, is_flat))
        return list(dict.fromkeys(found))

    def offered(self, name: str) -> List[Link]:
        """The files that the installer would choose from."""
        links: List[Link] = []
        for index in self.candidates(name):
            links += self.links(index, name)
            if links and self.is_ordered:
                break
        return links

    def links(self, index: Index, name: str) -> List[Link]:
        url = index.url
        if not index.is_flat:
            parts = urlsplit(url)
            url = parts._replace(path=f"{parts.path.rstrip('/')}/{name}/").geturl()
        path, root = addresses.local_path(url), addresses.local_path(index.url)
        if root is not None and not root.exists():
            raise Unreachable(f"the index {root} does not exist")
        if path is None:
            response = self.get(url, index.absent, "text/html")
            links = Page(response.url, response.text).links if response.ok else []
        else:
            page = path / "index.html" if path.is_dir() and not index.is_flat else path
            if page.is_file() and page.suffix in (".htm", ".html"):
                links = Page(page.as_uri(), page.read_text("utf-8", "replace")).links
            else:
                paths = sorted(path.iterdir()) if path.is_dir() else filter(Path.exists, [path])
                links = [Link(it.as_uri(), {}) for it in paths]
        return [it for it in links if it.version(name)]

    def get(self, url: str, absent: Tuple[int, ...] = (), accept: str = "*/*") -> Any:
        headers = {"Accept": accept, "Accept-Encoding": "identity"}
        try:
            response = self.pip[1].get(url, headers=headers, stream=accept == "*/*")
        except (EOFError, OSError) as error:
            raise Unreachable(addresses.redact(f"could not read {url}: {error}")) from None
        if not response.ok and response.status_code not in absent:
            raise Unreachable(f"could not read {addresses.redact(url)}: HTTP status "
                              f"{response.status_code}")
        return response

    def download(self, link: Link) -> Path:
        """Downloads a file. Unlike `pip download`, this never runs a build backend."""
        target = Path(tempfile.mkdtemp(dir=self.scratch), link.file_name)
        source, errors = addresses.local_path(link.url), piplib.vendored("urllib3.exceptions")
        if source is not None:
            shutil.copyfile(source, target)
        else:
            with self.get(link.url) as response, target.open("wb") as file:
                try:
                    shutil.copyfileobj(response.raw, file)
                except errors.HTTPError as error:
                    raise Unreachable(f"could not download {link.file_name}: {error}") from None
        algorithm, _, digest = urlsplit(link.url).fragment.partition("=")
        if algorithm in hashlib.algorithms_guaranteed and not algorithm.startswith("shake"):
            if hashlib.new(algorithm, target.read_bytes()).hexdigest() != digest.lower():
                raise RuntimeError(f"{link.file_name} does not have the hash that its index lists")
        return target


def is_buildable(link: Link) -> bool:
    """Whether a file is a source archive, or a wheel that runs in the sandbox as it is."""
    portable = (re.fullmatch(r"(py3\d*|cp313)-none-any", it) for it in link.tags)
    return not link.file_name.endswith(".whl") or any(portable)

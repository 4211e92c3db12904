"""An index on loopback through which pip sees only the files that uv would choose from.

pip takes the highest version from any of its indexes, also for build requirements. It has no
setting that gives an index priority, or that ties a package to one.
"""

from __future__ import annotations

import contextlib
import html
import os
import secrets
import shutil
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any, Dict, Iterator, List
from urllib.parse import quote

from .._build.package import canonical
from .indexes import Indexes, Link

ATTRIBUTES = ("data-requires-python", "data-yanked")

DOWNLOAD_TIMEOUT_S = 3600
"""A file is downloaded completely before pip gets its first byte."""


class Relay(HTTPServer):
    def __init__(self, indexes: Indexes, errors: List[str]) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.indexes, self.errors = indexes, errors
        self.prefix = f"/{secrets.token_hex(16)}/"  # other users must not read private packages
        self.links: List[Link] = []

    def page(self, name: str) -> bytes:
        lines = ["<!DOCTYPE html>"]
        for link in self.indexes.offered(name):
            target = f"{self.prefix}{len(self.links)}/{quote(link.file_name)}"
            self.links.append(link)
            kept = (f' {key}="{html.escape(value or "")}"'
                    for key, value in link.attributes.items() if key in ATTRIBUTES)
            lines.append(f'<a href="{target}"{"".join(kept)}>{html.escape(link.file_name)}</a>')
        return "\n".join(lines).encode()


class Handler(BaseHTTPRequestHandler):
    server: Relay

    def do_GET(self) -> None:
        if not self.path.startswith(self.server.prefix):
            return self.send_error(404)
        first, _, file_name = self.path.removeprefix(self.server.prefix).partition("/")
        try:
            if not file_name:
                page = self.server.page(canonical(first))
                self.send_headers("text/html", len(page))
                self.wfile.write(page)
                return
            path = self.server.indexes.download(self.server.links[int(first)])
            self.send_headers("application/octet-stream", path.stat().st_size)
            with path.open("rb") as file:
                shutil.copyfileobj(file, self.wfile)
            path.unlink()
        except (OSError, RuntimeError) as error:
            self.server.errors.append(str(error))
            self.send_error(404)

    def send_headers(self, kind: str, length: int) -> None:
        self.send_response(200)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(length))
        self.end_headers()

    def log_message(self, format: str, *args: Any) -> None:
        pass


@contextlib.contextmanager
def pip_environment(indexes: Indexes, errors: List[str]) -> Iterator[Dict[str, str]]:
    """The environment variables for a run of pip. `errors` gets those of the indexes."""
    if indexes.uv is None and not indexes.pinned:
        yield dict(os.environ)
        return
    with Relay(indexes, errors) as relay:
        threading.Thread(target=relay.serve_forever, args=(0.02,), daemon=True).start()
        direct = os.environ.get("no_proxy") or os.environ.get("NO_PROXY", "")
        timeout = str(DOWNLOAD_TIMEOUT_S)
        try:
            # pip ignores an empty variable, but a blank one overrides a list in its files.
            yield dict(os.environ, PIP_EXTRA_INDEX_URL=" ", PIP_FIND_LINKS=" ", PIP_NO_INDEX="0",
                       PIP_INDEX_URL=f"http://127.0.0.1:{relay.server_port}{relay.prefix}",
                       PIP_TIMEOUT=timeout, PIP_DEFAULT_TIMEOUT=timeout,
                       PIP_DISABLE_PIP_VERSION_CHECK="1", no_proxy=f"127.0.0.1,{direct}")
        finally:
            relay.shutdown()

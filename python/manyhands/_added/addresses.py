"""The URLs of folders, archives and repositories, in the form that pip accepts."""

from __future__ import annotations

import hashlib
import os
import re
from pathlib import Path
from typing import Any, Dict, Optional
from urllib.parse import parse_qs, unquote, urlsplit

USER = re.compile(r"(?<=://)(?!git@)[^/\s]*@")
QUERY = re.compile(r"""(://[^\s?#]*|(?<=url: )/[^\s?#]*)\?[^\s#'"]*""")
"""A query may hold a token. Connection errors show it after a bare path."""


def redact(text: str) -> str:
    """Removes the credentials from all URLs in a text."""
    return QUERY.sub(r"\1", USER.sub("", text))


def compose(url: str, revision: str = "", subdirectory: str = "", digest: str = "") -> str:
    parts = filter(None, [digest, subdirectory and f"subdirectory={subdirectory}"])
    return f"{url}{'@' if revision else ''}{revision}#{'&'.join(parts)}".rstrip("#")


def from_direct_url(record: Dict[str, Any]) -> str:
    """The address in a `direct_url.json`, pinned to its commit or hash."""
    url, subdirectory = record["url"].partition("#")[0], record.get("subdirectory") or ""
    url = USER.sub(lambda it: os.path.expandvars(it[0]), url)  # may be `${USER}:${PASSWORD}@`
    if "vcs_info" in record:
        prefix = record["vcs_info"]["vcs"] + "+"
        url = prefix + url.removeprefix(prefix)
        return compose(url, record["vcs_info"]["commit_id"], subdirectory)
    archive = record.get("archive_info", {})
    hashes = sorted(archive.get("hashes", {}).items(), key=lambda it: it[0] != "sha256")
    usable = (f"{name}={value}" for name, value in hashes if name in hashlib.algorithms_guaranteed)
    return compose(url, "", subdirectory, next(usable, archive.get("hash", "").replace(":", "=")))


def with_credentials(address: str, other: str) -> str:
    """Gives a recorded address, which has no credentials, those of another on the same host."""
    host, full = urlsplit(address).netloc, urlsplit(other).netloc
    is_same_scheme = urlsplit(address).scheme == urlsplit(other).scheme
    is_same_host = is_same_scheme and host and full.endswith(f"@{host}")
    return address.replace(host, full, 1) if is_same_host else address


def local_path(address: str) -> Optional[Path]:
    """The file or folder of a `file:` URL."""
    parts = urlsplit(address)
    if parts.scheme != "file":
        return None
    path = Path(unquote(parts.path))
    subdirectory = parse_qs(parts.fragment).get("subdirectory", [""])[0]
    return path / subdirectory if path.is_dir() else path


def display(address: str) -> str:
    return str(local_path(address) or redact(address))

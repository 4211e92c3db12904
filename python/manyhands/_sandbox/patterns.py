"""The patterns of `outputs=`. The sandbox selects files with them, and the client checks again."""

from __future__ import annotations

from fnmatch import fnmatchcase
from typing import List


def matches(pattern: str, name: str) -> bool:
    """Whether the pattern matches the file or a parent folder. `**` matches any folders."""
    if pattern.startswith("/") != name.startswith("/"):
        return False
    return match([part for part in pattern.split("/") if part != "."], name.split("/"))


def match(pattern: List[str], parts: List[str]) -> bool:
    """Compares component by component. As in a shell, wildcards never match a leading dot."""
    if not pattern:
        return not any(part.startswith(".") for part in parts)
    if not parts:
        return False
    hidden = parts[0].startswith(".")
    if pattern[0] == "**":
        return match(pattern[1:], parts) or (not hidden and match(pattern, parts[1:]))
    if hidden and (parts[0] == ".." or not pattern[0].startswith(".")) and pattern[0] != parts[0]:
        return False
    return (pattern[0] == parts[0] or fnmatchcase(parts[0], pattern[0])) and match(
        pattern[1:], parts[1:]
    )

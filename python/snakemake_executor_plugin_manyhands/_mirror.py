"""Translates this machine's paths to a unit's.

A unit cannot create `/home/ada`. It has the files under `ROOT` at their absolute paths, and starts
in the copy of the working folder. So only absolute paths need translating.
"""

from __future__ import annotations

import copy
import os
import re
from collections.abc import Iterable
from pathlib import PurePath
from typing import Any

# The unit's working folder, as `pwd -P` prints it.
TOP = "/scratch/work"
ROOT = f"{TOP}/mirror"

# These belong to the image, unless a job declares a path in them.
_SYSTEM = ("bin", "dev", "etc", "lib", "lib64", "opt/env", "proc", "sbin", "sys", "usr", "var/tmp")
_FIXED = {"/", os.devnull}

# A path starts a word, or follows an option such as `-I`.
_BEFORE = r"(?:(?<![\w.~/*})\]])|(?<=(?<![\w./-])-[A-Za-z]))"
_AFTER = r"(?![\w.+@-])"
# With a single name, `/data/` would be taken for a path in `awk '/data/'`.
_TWO_NAMES = r"/[\w.+@-]+/\.?[\w+@-][\w.+@-]*"


def is_system(path: str) -> bool:
    return any(f"{path}/".startswith(f"/{folder}/") for folder in _SYSTEM)


def remote(path: str) -> str:
    """The absolute path of a local file in a unit."""
    return ROOT + os.path.abspath(path)


def local(path: str) -> str:
    """Undoes the translation of a path."""
    return path[len(ROOT):] if path.startswith(f"{ROOT}/") else path


class Mirror:
    def __init__(self, declared: Iterable[str]) -> None:
        """Translates the `declared` absolute paths, and others that start in a local folder."""
        self._known = {_anchor(path) for path in declared if os.path.isabs(path)} - _FIXED
        known = map(re.escape, sorted(self._known, key=lambda path: (-len(path), path)))
        starts = "|".join([*known, _TWO_NAMES])
        self._pattern = re.compile(f"{_BEFORE}(?!{ROOT}/)(?:{starts}){_AFTER}")

    def text(self, text: str) -> str:
        return self._pattern.sub(self._replace, text) if "/" in text else text

    def _replace(self, match: re.Match[str]) -> str:
        path = match[0]
        is_local = path in self._known or (not is_system(path) and os.path.exists(path))
        return ROOT + path if is_local else path

    def value(self, value: Any) -> Any:
        """Translates the strings and paths in a parameter or a configuration."""
        if isinstance(value, str):
            return self.text(str(value))
        if isinstance(value, PurePath):
            return type(value)(self.text(str(value)))
        if isinstance(value, dict):
            # A copy keeps the type, such as `OrderedDict`.
            mapping = copy.copy(value)
            mapping.update((key, self.value(item)) for key, item in value.items())
            return mapping
        if type(value) in (list, tuple):
            return type(value)(map(self.value, value))
        return value


def _anchor(path: str) -> str:
    """The start of an absolute path by which it and its neighbours are recognised."""
    return path if is_system(path) else "/".join(path.split("/")[:3])

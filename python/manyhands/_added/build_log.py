"""Finds the cause of a failed build in its log."""

from __future__ import annotations

import re
from typing import List

from .._build import hdf5

LINES_MAX, LINE_LENGTH_MAX = 30, 300

ERROR = re.compile(r"(?im)^ *(CMake Error.*\n.*|\S+:\d+:\d+: .*|.*(?:\berror\b|hint:).*)")
"""CMake gives its reason in a second line, and Cython's errors have only a position."""

NOISE = re.compile(r"(?i)warning:|note:|dependency resolver|subprocess-exited|building wheel"
                   r"|failed to build|error: command")
"""Lines that are no cause, such as those that pip prints after every failure."""

RUST = re.compile(r"\b(?:maturin|cargo) (?:pep517|build|rustc)\b|can't find Rust compiler")


def failure_causes(log: str) -> List[str]:
    """The lines to show to the user."""
    if RUST.search(log):
        return ["it is written in Rust, which cannot be built for the sandbox"]
    if "Unable to load dependency HDF5" in log:
        return [f"it needs HDF5; run `{hdf5.INSTALL}` first"]
    errors = (" ".join(it.split())[:LINE_LENGTH_MAX] for it in ERROR.findall(log))
    return list(dict.fromkeys(it for it in errors if not NOISE.search(it)))[:LINES_MAX]

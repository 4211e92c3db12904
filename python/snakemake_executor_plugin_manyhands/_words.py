"""Finds the words in commands, scripts and parameters that may be paths."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from typing import Any

_QUOTED = re.compile(r"""'([^'\n]*)'|"([^"\n]*)\"""")
_WORD = re.compile(r"""(?:\\ |[^\s'"`;|&<>()=,{}$\\])+""")
_SHELL_SUFFIXES = (".sh", ".bash")


def in_command(text: str) -> Iterator[str]:
    yield from _quoted(text)
    for word in _WORD.findall(text):
        word = word.replace("\\ ", " ")
        yield word
        if ":" in word:
            yield from word.split(":")
        if word.startswith(("-", "@")):
            yield word[2:] if word[0] == "-" else word[1:]


def in_script(name: str, text: str) -> Iterator[str]:
    """Outside of shell scripts, only string literals count."""
    if name.endswith(_SHELL_SUFFIXES):
        yield from in_command(text)
        return
    if name.endswith(".ipynb"):
        # Each line of a cell is a JSON string.
        text = text.replace('\\"', "'")
    for literal in _quoted(text):
        yield literal
        yield from in_command(literal)


def in_value(value: Any) -> Iterator[str]:
    if isinstance(value, (str, os.PathLike)):
        yield str(value)
        yield from in_command(str(value))
    elif isinstance(value, (dict, list, tuple, set)):
        for item in value.values() if isinstance(value, dict) else value:
            yield from in_value(item)


def in_config(config: Any, keys: set[str]) -> Iterator[str]:
    """Descends only by `keys`, so that a job does not get the files of all samples."""
    if not isinstance(config, dict):
        yield from in_value(config)
        return
    for key, value in config.items():
        if str(key) in keys:
            yield from in_config(value, keys)


def _quoted(text: str) -> Iterator[str]:
    return (single or double for single, double in _QUOTED.findall(text))

"""Decides which local files a job gets.

Rules often read more than they declare: the script in a command, an index beside an input, or the
folder in a parameter. All paths here are absolute.
"""

from __future__ import annotations

import bisect
import functools
import glob
import itertools
import os
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field

from . import _mirror, _sources, _words
from ._errors import JobFailure

# A word may match a folder by chance, so a larger one must be declared.
_NAMED_FILES_MAX = 2_000
_NAMED_BYTES_MAX = 256 << 20
# Outputs are downloaded beside their destinations, under names with this prefix.
PARTIAL = ".manyhands-partial-"


@dataclass
class Selection:
    files: set[str] = field(default_factory=set)
    folders: set[str] = field(default_factory=set)


def walk(path: str, parents: tuple[str, ...] = ()) -> Iterator[tuple[str, bool]]:
    """Yields a path and everything in it, and whether each is a folder. Follows links."""
    if os.path.isfile(path):
        yield path, False
    elif os.path.isdir(path) and (real := os.path.realpath(path)) not in parents:
        yield path, True
        for name in _names(path):
            if not name.startswith(PARTIAL) and name not in (".snakemake", "__pycache__"):
                yield from walk(os.path.join(path, name), (*parents, real))


def _names(folder: str) -> list[str]:
    try:
        return sorted(os.listdir(folder))
    except FileNotFoundError:
        # Snakemake removes temporary outputs at any time.
        return []


class Finder:
    """Selects files for the jobs of one scheduling round, and caches what it has listed."""

    def __init__(self, outputs: set[str], warn: Callable[[str], None]) -> None:
        # The outputs and logs of all jobs.
        self._outputs = outputs
        self._warn = warn
        self._listing = functools.cache(_names)
        self._contents = functools.cache(self._list_contents)
        self._script_words = functools.cache(_read_words)

    def select(self, inputs: Iterable[str], words: Iterable[str], own: set[str]) -> Selection:
        """The files of a job that writes the paths `own`."""
        selection = Selection()
        for path in inputs:
            if not os.path.isfile(path) and not os.path.isdir(path):
                raise JobFailure(f"the input {path} is not a file or folder, so it cannot be sent")
            _add(selection, walk(path))
            _add(selection, self._companions(path))
        written = {parent for path in own for parent in _parents(path)}
        for word in set(words):
            self._add_named(selection, word, own, written)
        for script in [path for path in selection.files if _sources.is_code(path)]:
            for word in self._script_words(script):
                self._add_named(selection, word, own, written)
        selection.files -= own
        return selection

    def _add_named(self, selection: Selection, word: str, own: set[str], written: set[str]) -> None:
        if not word.strip("/") or "\0" in word or len(word) > 4_096:
            return
        if os.path.isabs(word) and not word.startswith(f"{_mirror.ROOT}/"):
            # The unit would not look for it in the mirror.
            return
        word = _mirror.local(word)
        # A lone `*` is more often a product or a regular expression.
        is_pattern = glob.has_magic(word) and any(map(str.isalnum, word))
        for match in [word, *(glob.glob(word) if is_pattern and word[0] != "[" else [])]:
            path = os.path.abspath(match)
            if path in own or path in selection.files or _mirror.is_system(path):
                continue
            if os.path.isfile(path):
                selection.files.add(path)
            elif os.path.isdir(path):
                selection.folders.add(path)
                if not f"{os.getcwd()}/".startswith(f"{path.rstrip('/')}/"):
                    _add(selection, self._contents(path, path in written))
                continue
            elif "/" not in match:
                continue
            _add(selection, self._companions(path))

    def _companions(self, path: str) -> Iterator[tuple[str, bool]]:
        """`genome.fa.fai` for `genome.fa`, or `index.1.bt2` for the prefix `index`."""
        folder, name = os.path.split(path)
        if not os.path.isdir(folder) or not os.access(folder, os.R_OK):
            return
        names = self._listing(folder)
        for index in range(bisect.bisect(names, f"{name}."), bisect.bisect(names, f"{name}/")):
            if os.path.isfile(companion := os.path.join(folder, names[index])):
                yield companion, False

    def _list_contents(self, folder: str, is_written: bool) -> list[tuple[str, bool]]:
        """What a command may read in a folder that it names."""
        entries = walk(folder)
        if is_written:
            # It is the command's output folder, and other jobs' results do not concern it.
            entries = (it for it in entries if not it[1] and not self._is_output(it[0]))
        try:
            contents = list(itertools.islice(entries, _NAMED_FILES_MAX + 1))
            size = sum(os.path.getsize(path) for path, _ in contents if os.path.exists(path))
        except OSError as error:
            self._warn(f"the folder {folder} is not sent to the jobs that name it: {error}")
            return []
        if len(contents) > _NAMED_FILES_MAX or size > _NAMED_BYTES_MAX:
            self._warn(
                f"the folder {folder} is too large to be sent to every job that names it; if a "
                "rule reads it, add it to that rule's `input:`"
            )
            return []
        return contents

    def _is_output(self, path: str) -> bool:
        return path in self._outputs or not self._outputs.isdisjoint(_parents(path))


def _add(selection: Selection, entries: Iterable[tuple[str, bool]]) -> None:
    for path, is_folder in entries:
        (selection.folders if is_folder else selection.files).add(path)


def _parents(path: str) -> Iterator[str]:
    while (parent := os.path.dirname(path)) != path:
        yield (path := parent)


def _read_words(script: str) -> set[str]:
    try:
        with open(script, encoding="utf-8", errors="replace") as file:
            return set(_words.in_script(script, file.read(_sources.FILE_BYTES_MAX)))
    except OSError:
        return set()

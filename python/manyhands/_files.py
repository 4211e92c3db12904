"""The files of `inputs=` and `outputs=` on the scientist's machine."""

from __future__ import annotations

import glob
import itertools
import os
import posixpath
import threading
from dataclasses import dataclass, field, replace
from pathlib import Path, PurePath
from typing import Any, Dict, Iterable, List, Tuple, Union

from ._sandbox.files import ABSOLUTE, WORK, content_of, digest_of
from ._sandbox.patterns import matches

Patterns = Union[str, "os.PathLike[str]", Iterable[Union[str, "os.PathLike[str]"]]]

INPUTS_MAX = 10_000
FOLDERS_MAX = 1_000

CODE_SUFFIXES = (".py", ".pyc", ".pyw", ".pth", ".so", ".pyd", ".dll", ".dylib")
"""Python could load these files, so wildcards never let a host write them."""

WRITE_LOCK = threading.RLock()


@dataclass(frozen=True)
class Files:
    """Patterns of files, which are relative to the working folder when a call is submitted."""

    inputs: Tuple[str, ...] = ()
    outputs: Tuple[str, ...] = ()
    folder: str = field(default_factory=os.getcwd)

    @classmethod
    def parse(cls, inputs: Patterns, outputs: Patterns) -> "Files":
        """Accepts one path or pattern, or several, for each argument."""
        return cls(normalized(inputs), normalized(outputs))

    def expanded(self) -> "Files":
        """A copy whose input patterns are replaced by the files that match now."""
        names: Dict[str, None] = {}
        for pattern in self.inputs:
            result = [pattern] if os.path.exists(pattern) else glob.glob(pattern, recursive=True)
            if not result:
                raise FileNotFoundError(f"inputs: nothing matches {pattern!r} in {os.getcwd()}")
            for path in sorted(result):
                names.update(dict.fromkeys(normalized(files_below(path))))
            if len(names) > INPUTS_MAX:
                raise ValueError(
                    f"inputs= matches over {INPUTS_MAX:,} files; pack them in an archive"
                )
        return replace(self, inputs=tuple(names), folder=os.getcwd())

    def cwd(self) -> str:
        """The sandbox's working folder: deep enough for the paths that start with `..`."""
        names = (*self.inputs, *self.outputs)
        return WORK + "/_" * max((name.split("/").count("..") for name in names), default=0)

    def input_paths(self) -> Dict[str, str]:
        """For each input, its path among the job's inputs."""
        cwd = self.cwd()
        return {
            name: ABSOLUTE + name if name.startswith("/") else posixpath.normpath(f"{cwd}/{name}")
            for name in self.inputs
        }

    def layout(self) -> Dict[str, Any]:
        """The description of the files that is sent to the sandbox."""
        folders = {folder for pattern in self.outputs for folder in self.folders(pattern)}
        return {
            "cwd": self.cwd(),
            "alias": self.folder if self.inputs or self.outputs else "",
            "inputs": self.input_paths(),
            "outputs": self.outputs,
            "folders": sorted(folders - {""}),
        }

    def folders(self, pattern: str) -> List[str]:
        """The local folders into which an output pattern may lead; the sandbox creates them."""
        fixed = pattern
        while fixed.strip("/") and not os.path.isdir(self.local(fixed)):
            fixed = posixpath.dirname(fixed)
        rest = "**" if fixed == pattern else posixpath.dirname(pattern[len(fixed):].lstrip("/"))
        root = self.local(fixed)
        found = glob.iglob(os.path.join(glob.escape(root), rest, ""), recursive=True)
        below = (os.path.relpath(path, root) for path in itertools.islice(found, FOLDERS_MAX))
        return [fixed, *normalized(os.path.join(fixed, it) for it in below if it != ".")]

    def local(self, name: str) -> str:
        """The path of a file on this machine."""
        return os.path.join(self.folder, name)

    def accepts(self, name: str) -> bool:
        """Whether an untrusted file name matches the output patterns."""
        if name in self.outputs:
            return True
        if name != posixpath.normpath(name) or not name.isprintable() or "\\" in name:
            return False
        if name.lower().rstrip(". ").endswith(CODE_SUFFIXES) or (os.name == "nt" and ":" in name):
            return False
        return any(matches(pattern, name) for pattern in self.outputs)

    def update(self, name: str, base: str, content: bytes) -> None:
        """Writes an output, provided that the file still has the digest `base`."""
        with WRITE_LOCK:
            if digest_of(content_of(self.local(name))) == base:
                return self.write(name, False, content)
            raise FileExistsError(
                f"{name!r} changed after a call was submitted, so that call's edit was discarded; "
                "have each call write its own file, or return the data"
            )

    def repeats_header(self, name: str, content: bytes) -> bool:
        """Whether text that is to be appended has several lines and repeats the file's header."""
        header, _, rest = content.partition(b"\n")
        if not rest or not header.strip() or not os.path.isfile(self.local(name)):
            return False
        with open(self.local(name), "rb") as file:
            return file.read(len(header) + 1) == header + b"\n"

    def write(self, name: str, append: bool, content: bytes) -> None:
        """Writes an output. An existing file is replaced atomically, or appended to."""
        path = Path(self.local(name))
        with WRITE_LOCK:
            path.parent.mkdir(parents=True, exist_ok=True)
            if append:
                with path.open("ab") as file:
                    file.write(content)
                return
            partial = path.with_name(f".manyhands-{os.getpid()}")
            try:
                partial.write_bytes(content)
                os.replace(partial, path)
            finally:
                partial.unlink(missing_ok=True)


def normalized(patterns: Patterns) -> Tuple[str, ...]:
    """Paths with slashes, and without redundant parts."""
    provided = [patterns] if isinstance(patterns, (str, os.PathLike)) else patterns
    return tuple(posixpath.normpath(PurePath(pattern).as_posix()) for pattern in provided)


def files_below(path: str) -> List[str]:
    """The file itself, or a folder's files except hidden ones such as `.env` or `.git`."""
    if not os.path.isdir(path):
        return [path]
    result = glob.glob(os.path.join(glob.escape(path), "**"), recursive=True)
    return sorted(file for file in result if os.path.isfile(file))

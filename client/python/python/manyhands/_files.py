"""The files of `inputs=` and `outputs=` on the scientist's machine."""

from __future__ import annotations

import glob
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

CODE = (".py", ".pyc", ".pyw", ".pth", ".so", ".pyd", ".dll", ".dylib")
"""Python could load such a file, so no wildcard lets a volunteer's machine write one."""

WRITING = threading.RLock()


@dataclass(frozen=True)
class Files:
    """Patterns of files, which are relative to the working folder when a call is submitted."""

    inputs: Tuple[str, ...] = ()
    outputs: Tuple[str, ...] = ()
    folder: str = field(default_factory=os.getcwd)

    @classmethod
    def of(cls, inputs: Patterns, outputs: Patterns) -> "Files":
        """Takes one path or pattern, or several."""
        return cls(normalized(inputs), normalized(outputs))

    def expanded(self) -> "Files":
        """The same with the names of the input files that exist now."""
        names: Dict[str, None] = {}
        for pattern in self.inputs:
            found = [pattern] if os.path.exists(pattern) else glob.glob(pattern, recursive=True)
            if not found:
                raise FileNotFoundError(f"inputs: nothing matches {pattern!r} in {os.getcwd()}")
            for path in sorted(found):
                names.update(dict.fromkeys(normalized(files_below(path))))
            if len(names) > INPUTS_MAX:
                raise ValueError(
                    f"inputs has more than {INPUTS_MAX:,} files; put them in an archive"
                )
        return replace(self, inputs=tuple(names), folder=os.getcwd())

    def cwd(self) -> str:
        """The sandbox's working folder: deep enough for the paths that start with `..`."""
        names = (*self.inputs, *self.outputs)
        return WORK + "/_" * max((name.split("/").count("..") for name in names), default=0)

    def places(self) -> Dict[str, str]:
        """For each input, its path among the job's inputs."""
        cwd = self.cwd()
        return {
            name: ABSOLUTE + name if name.startswith("/") else posixpath.normpath(f"{cwd}/{name}")
            for name in self.inputs
        }

    def layout(self) -> Dict[str, Any]:
        """What the sandbox needs to know."""
        folders = sorted({folder for folder in map(self.fixed_folder, self.outputs) if folder})
        return {
            "cwd": self.cwd(),
            "alias": self.folder if self.inputs or self.outputs else "",
            "inputs": self.places(),
            "outputs": self.outputs,
            "folders": folders,
        }

    def fixed_folder(self, pattern: str) -> str:
        """The deepest folder of an output pattern that exists here, so that calls find it too."""
        while pattern.strip("/") and not os.path.isdir(self.local(pattern)):
            pattern = posixpath.dirname(pattern)
        return pattern

    def local(self, name: str) -> str:
        """The path of a file on this machine."""
        return os.path.join(self.folder, name)

    def accepts(self, name: str) -> bool:
        """Whether a name that a volunteer's machine has sent is one of the outputs."""
        if name in self.outputs:
            return True
        if name != posixpath.normpath(name) or not name.isprintable() or "\\" in name:
            return False
        if name.lower().rstrip(". ").endswith(CODE) or (os.name == "nt" and ":" in name):
            return False
        return any(matches(pattern, name) for pattern in self.outputs)

    def update(self, name: str, base: str, content: bytes) -> None:
        """Writes an output that builds on the content with this digest, if that is still there."""
        with WRITING:
            if digest_of(content_of(self.local(name))) == base:
                return self.write(name, False, content)
            raise FileExistsError(
                f"a call changed {name!r} without seeing its present content, so the file was left "
                "as it is; let each call write a new file, or return the data"
            )

    def repeats_header(self, name: str, content: bytes) -> bool:
        """Whether text that is to be appended has several lines and begins as the file does."""
        header, _, rest = content.partition(b"\n")
        if not rest or not header.strip() or not os.path.isfile(self.local(name)):
            return False
        with open(self.local(name), "rb") as file:
            return file.read(len(header) + 1) == header + b"\n"

    def write(self, name: str, append: bool, content: bytes) -> None:
        """Writes an output. An existing file is replaced in one step, or appended to."""
        path = Path(self.local(name))
        with WRITING:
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
    given = [patterns] if isinstance(patterns, (str, os.PathLike)) else patterns
    return tuple(posixpath.normpath(PurePath(pattern).as_posix()) for pattern in given)


def files_below(path: str) -> List[str]:
    """The file itself, or those of a folder. Hidden ones, such as `.env` or `.git`, stay here."""
    if not os.path.isdir(path):
        return [path]
    found = glob.glob(os.path.join(glob.escape(path), "**"), recursive=True)
    return sorted(file for file in found if os.path.isfile(file))

"""The working folder: places the inputs, and records which files a call looked for or changed."""

from __future__ import annotations

import contextlib
import hashlib
import os
import sys
from typing import Any, Callable, Dict, List, Optional, Set, Tuple

from .patterns import matches

WORK = "sandbox"
"""The folder with the inputs that have relative paths."""

ABSOLUTE = "absolute"
"""The folder with the inputs that have absolute paths."""

SCRATCH = "/tmp/.manyhands"
"""Files of libraries, which are neither reported nor removed between calls."""

SYSTEM = ("/in/", "/out/", "/dev/", "/proc/", "/sys/", "/usr/", "/etc/", "/lib/", SCRATCH)
PATHS_MAX = 200
"""Missing files and listed folders that one call reports."""

REPLACE, APPEND, UPDATE = "replace", "append", "update"
"""How a call wrote a file. An update, as by a database, depends on the previous content."""

Output = Tuple[str, str, bytes]
"""How a file was written, the digest of what the call found there, and the new content."""

Notice = Tuple[str, str]


class Probe:
    """Stands in for `os.stat` and its kin, which raise no audit event."""

    def __init__(self, function: Callable[..., Any], missed: Callable[[Any], None]) -> None:
        self.function, self.missed = function, missed

    def __call__(self, path: Any, *arguments: Any, **options: Any) -> Any:
        try:
            found = self.function(path, *arguments, **options)
        except FileNotFoundError:
            self.missed(path)
            raise
        if found is False:
            self.missed(path)
        return found


class Files:
    """Watches file access. `layout` is what `manyhands._files.Files.layout` returns."""

    def __init__(self, root: str, layout: Dict[str, Any]) -> None:
        self.root, self.outputs = root.rstrip("/"), layout["outputs"]
        self.cwd = f"{self.root}/{layout['cwd']}"
        self.inputs: Dict[str, str] = layout["inputs"]
        self.originals: Dict[str, str] = {}
        self.is_linked = False
        self.alias: str = layout["alias"]
        """The scientist's working folder, which leads here too."""
        self.folders: List[str] = layout["folders"]
        self.system = (*SYSTEM, *(f"{path}/" for path in sys.path if path), f"{self.root}/in/")
        self.watching = False
        self.read: Dict[Notice, None] = {}
        self.changed: Dict[str, Tuple[str, int]] = {}
        """Paths that may have changed: how, and for appends the size before the call."""
        self.seen: Set[str] = set()
        """The inputs that the call has read."""
        self.has_globbed = False
        self.made: Set[str] = set()
        self.moved = False
        self.handlers: Dict[str, Callable[..., None]] = {
            "open": self.opened,
            "os.listdir": lambda path: self.note("listed", path),
            "os.scandir": lambda path: self.note("listed", path),
            "os.mkdir": lambda path, *_: self.made.add(self.locate(path) or ""),
            "os.remove": lambda path, _: self.change(path),
            "os.truncate": lambda path, _: self.change(path),
            "os.rename": self.renamed,
            "os.link": lambda _, path, *__: self.change(path),
            "os.symlink": lambda _, path, __: self.change(path),
            "os.chdir": lambda _: setattr(self, "moved", True),
            "sqlite3.connect": lambda path: self.change(path, UPDATE),
            "glob.glob": lambda pattern, _: self.globbed(pattern),
            "pathlib.Path.glob": lambda path, pattern: self.globbed(path / pattern),
            "pathlib.Path.rglob": lambda path, pattern: self.globbed(path / "**" / pattern),
        }
        sys.addaudithook(self.audit)
        for name in ("stat", "lstat", "access"):
            setattr(os, name, Probe(getattr(os, name), self.missed))

    def enter(self) -> None:
        """Prepares the working folder. Nothing written during the warm-up reaches a unit."""
        os.makedirs(self.cwd, exist_ok=True)
        if self.alias.startswith("/") and not os.path.exists(self.alias):
            parent = os.path.dirname(self.alias)
            with contextlib.suppress(OSError):
                os.makedirs(parent, exist_ok=True)
                os.symlink(os.path.relpath(self.cwd, parent), self.alias)
                self.is_linked = True
        self.originals = {self.absolute(name): place for name, place in self.inputs.items()}
        for folder in self.folders:
            os.makedirs(self.absolute(folder), exist_ok=True)
        for name, place in self.inputs.items():
            if os.path.isabs(name):
                os.renames(f"{self.root}/{place}", self.absolute(name))
        os.chdir(self.cwd)

    def absolute(self, name: str) -> str:
        """The path in the sandbox of a file that the scientist calls `name`."""
        return self.unaliased(os.path.normpath(os.path.join(self.cwd, name)))

    def unaliased(self, path: str) -> str:
        """The same path without the link from the scientist's working folder."""
        is_below = self.is_linked and f"{path}/".startswith(f"{self.alias}/")
        return self.cwd + path[len(self.alias):] if is_below else path

    def name_of(self, path: str) -> str:
        """What the scientist calls the file at this path."""
        inside = f"{path}/".startswith(f"{self.root}/{WORK}/")
        return os.path.relpath(path, self.cwd) if inside else path

    def locate(self, path: Any) -> Optional[str]:
        """The absolute path, or None for descriptors and the files of the system."""
        if isinstance(path, int):
            return None
        found = self.unaliased(os.path.abspath(os.fsdecode(path or ".")))
        return None if f"{found}/".startswith(self.system) else found

    def audit(self, event: str, arguments: Tuple[Any, ...]) -> None:
        """The audit hook."""
        if event in self.handlers and self.watching:
            self.watching = False
            try:
                self.handlers[event](*arguments)
            except (TypeError, ValueError, OSError):
                pass  # the operation itself reports an invalid path
            finally:
                self.watching = True

    def note(self, kind: str, path: Any) -> None:
        """Records a file that is missing or a folder that was listed."""
        found = self.locate(path)
        if found is not None and len(self.read) < PATHS_MAX:
            # A path that leaves the working folder has its meaning only as it was written.
            given = os.fsdecode(path or ".")
            self.read[kind, self.name_of(found) if self.moved else os.path.normpath(given)] = None

    def globbed(self, pattern: Any) -> None:
        """Records a pattern, which says more than the folders that are listed for it."""
        self.has_globbed = True
        self.note("globbed", pattern)

    def missed(self, path: Any) -> None:
        """Records a file that was looked for in vain."""
        if self.watching:
            self.note("missing", path)

    def opened(self, path: Any, mode: Any, flags: int) -> None:
        """Records a file that is being opened."""
        found = self.locate(path)
        if found is None:
            return
        exists = os.path.exists(found)
        access = flags & (os.O_RDONLY | os.O_WRONLY | os.O_RDWR)
        if access != os.O_RDONLY:
            size = os.path.getsize(found) if exists else 0
            if flags & os.O_TRUNC and not flags & os.O_EXCL:
                self.change(found)
            elif flags & os.O_APPEND:
                self.changed.setdefault(found, (APPEND, size))
            else:
                self.change(found, UPDATE)
        elif found in self.originals and found not in self.changed:
            self.seen.add(found)
        reads_old = access == os.O_RDWR and flags & os.O_APPEND
        if not exists and (reads_old or not flags & os.O_CREAT):
            self.note("missing", path)

    def change(self, path: Any, mode: str = REPLACE) -> None:
        """Records a file that is being written or removed."""
        found = self.locate(path)
        if found is not None and self.changed.get(found, (APPEND, 0))[0] != REPLACE:
            self.changed[found] = mode, 0

    def renamed(self, source: Any, target: Any, *descriptors: Any) -> None:
        """Records both names of a file, or of all files in a folder."""
        inner = [os.path.join(here, name) for here, _, names in os.walk(source) for name in names]
        for path in inner or [source]:
            self.change(path)
            self.change(os.path.join(target, os.path.relpath(path, source)))

    def collect(self, keep: bool = False) -> Tuple[Dict[str, Output], List[Notice]]:
        """The outputs, each with how it was written, and notices about other files.

        The folder is restored for the next call, unless `keep` makes the changes permanent.
        """
        self.watching = False
        outputs = {}
        notices = [it for it in self.read if it[0] != "listed" or not self.has_globbed]
        for path, (mode, size) in self.changed.items():
            name, content, original = self.name_of(path), content_of(path), self.original(path)
            if content is not None and content != original:
                known = self.output_name(name)
                if known is not None:
                    how = UPDATE if mode == REPLACE and path in self.seen else mode
                    outputs[known] = how, digest_of(original), content[size:]
                else:
                    notices.append(("written", name))
            elif content is None and original is not None:
                notices.append(("removed", name))
            if not keep and content != original:
                restore(path, original)
        for path in sorted(self.made - {""}, reverse=True) if not keep else ():
            if (
                os.path.isdir(path)
                and not os.listdir(path)
                and self.name_of(path) not in self.folders
            ):
                os.rmdir(path)
        if self.moved:
            os.chdir(self.cwd)
        self.read, self.changed, self.made, self.moved = {}, {}, set(), False
        self.seen, self.has_globbed = set(), False
        return outputs, notices

    def output_name(self, name: str) -> Optional[str]:
        """The file's relative or absolute name, whichever an output pattern matches."""
        names = (name, os.path.normpath(os.path.join(self.alias, name)))
        return next((it for it in names if any(matches(one, it) for one in self.outputs)), None)

    def original(self, path: str) -> Optional[bytes]:
        """The content of the input at this path, if there is one."""
        place = self.originals.get(path)
        return None if place is None else content_of(f"{self.root}/in/{place}")


def digest_of(content: Optional[bytes]) -> str:
    """Identifies a file's content; empty if there is no file."""
    return "" if content is None else hashlib.sha256(content).hexdigest()


def content_of(path: str) -> Optional[bytes]:
    """The bytes of a file, or None if there is none."""
    if not os.path.isfile(path):
        return None
    with open(path, "rb") as file:
        return file.read()


def restore(path: str, content: Optional[bytes]) -> None:
    """Gives a file this content, or removes it."""
    if content is None:
        os.remove(path)
        return
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "wb") as file:
        file.write(content)

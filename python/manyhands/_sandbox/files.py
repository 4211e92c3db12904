"""The working folder: sets up the inputs, and records which files a call looked for or changed."""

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
"""The limit of missing files and listed folders that one call reports."""

REPLACE, APPEND, UPDATE = "replace", "append", "update"
"""How a call wrote a file. An update, as by a database, depends on the previous content."""

Output = Tuple[str, str, bytes]
"""The write mode, the digest of the file's previous content, and the new content."""

Notice = Tuple[str, str]


class Probe:
    """Wraps `os.stat` and similar functions, which raise no audit event."""

    def __init__(self, function: Callable[..., Any], on_missing: Callable[[Any], None]) -> None:
        self.function, self.on_missing = function, on_missing

    def __call__(self, path: Any, *arguments: Any, **options: Any) -> Any:
        try:
            result = self.function(path, *arguments, **options)
        except FileNotFoundError:
            self.on_missing(path)
            raise
        if result is False:
            self.on_missing(path)
        return result


class Files:
    """Watches file access. `layout` is what `manyhands._files.Files.layout` returns."""

    def __init__(self, root: str, layout: Dict[str, Any]) -> None:
        self.root, self.outputs = root.rstrip("/"), layout["outputs"]
        self.cwd = f"{self.root}/{layout['cwd']}"
        self.inputs: Dict[str, str] = layout["inputs"]
        self.originals: Dict[str, str] = {}
        self.is_linked = False
        self.alias: str = layout["alias"]
        """The scientist's working folder, which is a symlink to the sandbox's."""
        self.folders: List[str] = layout["folders"]
        self.system = (*SYSTEM, *(f"{path}/" for path in sys.path if path), f"{self.root}/in/")
        self.watching = False
        self.lookups: Dict[Notice, None] = {}
        self.changed: Dict[str, Tuple[str, int]] = {}
        """Paths that may have changed, with the write mode and, for appends, the previous size."""
        self.read_inputs: Set[str] = set()
        """The inputs that the call has read."""
        self.has_globbed = False
        self.new_folders: Set[str] = set()
        self.cwd_changed = False
        self.handlers: Dict[str, Callable[..., None]] = {
            "open": self.on_open,
            "os.listdir": lambda path: self.record_lookup("listed", path),
            "os.scandir": lambda path: self.record_lookup("listed", path),
            "os.mkdir": lambda path, *_: self.new_folders.add(self.locate(path) or ""),
            "os.remove": lambda path, _: self.record_change(path),
            "os.truncate": lambda path, _: self.record_change(path),
            "os.rename": self.on_rename,
            "os.link": lambda _, path, *__: self.record_change(path),
            "os.symlink": lambda _, path, __: self.record_change(path),
            "os.chdir": lambda _: setattr(self, "cwd_changed", True),
            "sqlite3.connect": lambda path: self.record_change(path, UPDATE),
            "glob.glob": lambda pattern, _: self.on_glob(pattern),
            "pathlib.Path.glob": lambda path, pattern: self.on_glob(path / pattern),
            "pathlib.Path.rglob": lambda path, pattern: self.on_glob(path / "**" / pattern),
        }
        sys.addaudithook(self.audit)
        for name in ("stat", "lstat", "access"):
            setattr(os, name, Probe(getattr(os, name), self.on_missing))

    def enter(self) -> None:
        """Prepares the working folder. Nothing written during the warm-up reaches a unit."""
        os.makedirs(self.cwd, exist_ok=True)
        if self.alias.startswith("/") and not os.path.exists(self.alias):
            parent = os.path.dirname(self.alias)
            with contextlib.suppress(OSError):
                os.makedirs(parent, exist_ok=True)
                os.symlink(os.path.relpath(self.cwd, parent), self.alias)
                self.is_linked = True
        self.originals = {self.absolute(name): path for name, path in self.inputs.items()}
        for folder in self.folders:
            os.makedirs(self.absolute(folder), exist_ok=True)
        for name, input_path in self.inputs.items():
            if os.path.isabs(name):
                os.renames(f"{self.root}/{input_path}", self.absolute(name))
        os.chdir(self.cwd)

    def absolute(self, name: str) -> str:
        """The path in the sandbox of a file that the scientist calls `name`."""
        return self.unaliased(os.path.normpath(os.path.join(self.cwd, name)))

    def unaliased(self, path: str) -> str:
        """The same path without the link from the scientist's working folder."""
        is_below = self.is_linked and f"{path}/".startswith(f"{self.alias}/")
        return self.cwd + path[len(self.alias):] if is_below else path

    def name_of(self, path: str) -> str:
        """The scientist's name for the file at this path."""
        inside = f"{path}/".startswith(f"{self.root}/{WORK}/")
        return os.path.relpath(path, self.cwd) if inside else path

    def locate(self, path: Any) -> Optional[str]:
        """The absolute path, or None for descriptors and the files of the system."""
        if isinstance(path, int):
            return None
        resolved = self.unaliased(os.path.abspath(os.fsdecode(path or ".")))
        return None if f"{resolved}/".startswith(self.system) else resolved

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

    def record_lookup(self, kind: str, path: Any) -> None:
        """Records a file that is missing or a folder that was listed."""
        resolved = self.locate(path)
        if resolved is not None and len(self.lookups) < PATHS_MAX:
            # A path outside the working folder is only meaningful as it was written.
            original_path = os.fsdecode(path or ".")
            name = self.name_of(resolved) if self.cwd_changed else os.path.normpath(original_path)
            self.lookups[kind, name] = None

    def on_glob(self, pattern: Any) -> None:
        """Records a glob pattern, which is more precise than the folders that it lists."""
        self.has_globbed = True
        self.record_lookup("globbed", pattern)

    def on_missing(self, path: Any) -> None:
        """Records a lookup of a missing file. Pillow looks only to clean up after a failed save."""
        if self.watching and sys._getframe(3).f_globals.get("__name__") != "PIL.Image":
            self.record_lookup("missing", path)

    def on_open(self, path: Any, mode: Any, flags: int) -> None:
        """Records a file that is being opened."""
        resolved = self.locate(path)
        if resolved is None:
            return
        exists = os.path.exists(resolved)
        access = flags & (os.O_RDONLY | os.O_WRONLY | os.O_RDWR)
        if access != os.O_RDONLY:
            size = os.path.getsize(resolved) if exists else 0
            if flags & os.O_TRUNC and not flags & os.O_EXCL:
                self.record_change(resolved)
            elif flags & os.O_APPEND:
                self.changed.setdefault(resolved, (APPEND, size))
            else:
                self.record_change(resolved, UPDATE)
        elif resolved in self.originals and resolved not in self.changed:
            self.read_inputs.add(resolved)
        reads_old = access == os.O_RDWR and flags & os.O_APPEND
        if not exists and (reads_old or not flags & os.O_CREAT):
            self.record_lookup("missing", path)

    def record_change(self, path: Any, mode: str = REPLACE) -> None:
        """Records a file that is being written or removed."""
        resolved = self.locate(path)
        if resolved is not None and self.changed.get(resolved, (APPEND, 0))[0] != REPLACE:
            self.changed[resolved] = mode, 0

    def on_rename(self, source: Any, target: Any, *descriptors: Any) -> None:
        """Records both names of a file, or of all files in a folder."""
        files = [os.path.join(root, name) for root, _, names in os.walk(source) for name in names]
        for path in files or [source]:
            self.record_change(path)
            self.record_change(os.path.join(target, os.path.relpath(path, source)))

    def collect(self, keep: bool = False) -> Tuple[Dict[str, Output], List[Notice]]:
        """The outputs, each with its write mode, and notices about other files.

        The folder is restored for the next call, unless `keep` makes the changes permanent.
        """
        self.watching = False
        outputs = {}
        notices = [item for item in self.lookups if item[0] != "listed" or not self.has_globbed]
        for path, (mode, size) in self.changed.items():
            name, content, original = self.name_of(path), content_of(path), self.original(path)
            if content is not None and content != original:
                output = self.output_name(name)
                if output is not None:
                    final_mode = UPDATE if mode == REPLACE and path in self.read_inputs else mode
                    outputs[output] = final_mode, digest_of(original), content[size:]
                else:
                    notices.append(("written", name))
            elif content is None and original is not None:
                notices.append(("removed", name))
            if not keep and content != original:
                restore(path, original)
        for path in sorted(self.new_folders - {""}, reverse=True) if not keep else ():
            if (
                os.path.isdir(path)
                and not os.listdir(path)
                and self.name_of(path) not in self.folders
            ):
                os.rmdir(path)
        if self.cwd_changed:
            os.chdir(self.cwd)
        self.lookups, self.changed, self.new_folders, self.cwd_changed = {}, {}, set(), False
        self.read_inputs, self.has_globbed = set(), False
        return outputs, notices

    def output_name(self, name: str) -> Optional[str]:
        """The file's relative or absolute name, whichever an output pattern matches."""
        names = (name, os.path.normpath(os.path.join(self.alias, name)))
        return next((x for x in names if any(matches(item, x) for item in self.outputs)), None)

    def original(self, path: str) -> Optional[bytes]:
        """The content of the input at this path, if there is one."""
        input_path = self.originals.get(path)
        return None if input_path is None else content_of(f"{self.root}/in/{input_path}")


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
    """Writes the content to a file, or removes the file if the content is None."""
    if content is None:
        os.remove(path)
        return
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "wb") as file:
        file.write(content)

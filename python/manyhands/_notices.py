"""Warns when a call behaves differently than in a process pool, based on sandbox notices."""

from __future__ import annotations

import glob
import itertools
import os
import sys
import threading
import warnings
from pathlib import Path
from typing import Any, Dict, Iterable, List, Optional, Set, Tuple

from ._errors import GridWarning
from ._files import INPUTS_MAX, Files
from ._values.untrusted import sanitize

PACKAGE = os.path.dirname(__file__) + os.sep
REPEATS_MAX = 5
"""The limit of warnings per kind and job, such as for files that were not sent back."""

SUBJECT_MAX = 200

INT32 = (
    "NumPy's default integer has 32 bits: integer arrays overflow at 2**31 unless they have "
    "dtype=numpy.int64"
)

TEXTS = {
    "int32": "a library used by {name} loaded NumPy in the sandbox, where " + INT32,
    "state": (
        "{name} changed {subject}, but every call starts from the state that was submitted; "
        "return the changed value instead, or use functools.lru_cache if it is a cache"
    ),
    "iterator": (
        "{subject} holds an iterator or an open file, so calls of {name} may read the same "
        "items again; use a list, or open the file in the call"
    ),
    "generator": (
        "several calls of {name} draw from the seeded generator {subject}: only the first "
        "call gets the same numbers as it would locally; "
        "pass each call its own seed"
    ),
    "environment": (
        "{name} read the environment variable {subject}, which was not sent to the grid; "
        "send it with env=[{subject!r}]"
    ),
    "all variables": "{name} read all environment variables, but only those in env=[...] were sent",
    "missing": (
        "{name} looked for {subject!r}, which exists locally but not in the sandbox; "
        "send it with inputs=[{subject!r}]"
    ),
    "listed": (
        "{name} listed the folder {subject!r}, but not all its files are in the sandbox; "
        "send them with inputs=[...]"
    ),
    "globbed": (
        "{name} searched for {subject!r}, which matches local files that are not in the sandbox; "
        "send them with inputs=[{subject!r}]"
    ),
    "header": (
        "{name} wrote the header of {subject!r} again, because each call finds the file empty; "
        "write the header before the calls"
    ),
    "written": (
        "{name} wrote {subject!r}, which was discarded with the sandbox; "
        "download it with outputs=[{subject!r}]"
    ),
    "windows path": (
        "{name} used the Windows path {subject!r}, but the sandbox has POSIX paths; "
        "use a relative path with slashes, or a relative pathlib.Path"
    ),
    "initializer": "the initializer wrote {subject!r}, but only files from calls are sent back",
    "removed": "{name} removed {subject!r} in the sandbox only; the local file still exists",
    "created": (
        "several calls of {name} wrote {subject!r} from compiled code or a child process, so each "
        "replaced it, even if it appended; have each call write its own file"
    ),
    "stderr": (
        "what {name} wrote to standard error was discarded, because replicas must agree and logs "
        "often have times; see it with grid.check, or use quorum=1 or hosts=GROUP"
    ),
    "stand-in": "{name} used something that could not be sent: {subject}",
    "stub": "{name} made a call that the sandbox does not support: {subject}",
    "memory": '{name} ran out of memory in the sandbox; raise the limit, as in memory="2 GiB"',
    "threads": "{name} failed to start a thread, because the sandbox has none; use a plain loop",
    "processes": (
        "{name} failed to start a process, because the sandbox has none; "
        "do that work in the function itself, or before the call"
    ),
    "network": (
        "{name} failed to use the network, because the sandbox has none; "
        "download the data first, and send it with inputs=[...]"
    ),
}


def is_windows_path(path: str) -> bool:
    """Whether a path means something different locally than in the sandbox."""
    return os.name == "nt" and ("\\" in path or path[1:2] == ":")


class Warner:
    """Emits each warning once per grid, and attributes it to the line that last submitted calls."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.emitted: Set[str] = set()
        self.caller: Tuple[str, int] = ("<grid>", 0)

    def note_caller(self) -> None:
        """Remembers the first frame outside this package."""
        frame: Any = sys._getframe(1)
        while frame.f_back is not None and frame.f_code.co_filename.startswith(PACKAGE):
            frame = frame.f_back
        self.caller = frame.f_code.co_filename, frame.f_lineno

    def warn(self, text: str) -> None:
        """Emits the warning. If a filter turns warnings into errors, raises it every time."""
        with self.lock:
            if text not in self.emitted:
                warnings.warn_explicit(text, GridWarning, *self.caller)
                self.emitted.add(text)

    def report(self, text: str) -> None:
        """Warns of something that happened in a call. Only a specific filter can hide that."""
        with self.lock:
            if text not in self.emitted and is_ignored_by_accident(text):
                warnings.showwarning(GridWarning(text), GridWarning, *self.caller)
                self.emitted.add(text)
        self.warn(text)


def is_ignored_by_accident(text: str) -> bool:
    """Whether a warning is ignored, but by no filter that names its category or message."""
    filters: Any = warnings.filters
    matching = [
        (action, category is GridWarning or message is not None)
        for action, message, category, module, _ in filters
        if issubclass(GridWarning, category) and module is None
        and (message is None or message.match(text))
    ]
    return matching[:1] == [("ignore", False)] and ("ignore", True) not in matching


class Notices:
    """Turns the sandbox's notices for one job into warnings."""

    def __init__(self, name: str, files: Files) -> None:
        self.name, self.files = name, files
        self.subjects: Dict[str, Set[str]] = {}
        self.incomplete: Dict[Tuple[str, str], bool] = {}
        self.created: Set[str] = set()
        paths = [Path(os.path.abspath(files.local(name))) for name in files.inputs]
        self.sent = {str(item) for path in paths for item in (path, *path.parents)}

    def texts(self, notices: Iterable[Tuple[str, str]]) -> List[str]:
        """The warnings for those notices that apply."""
        return list(filter(None, itertools.starmap(self.text, notices)))

    def text(self, kind: str, subject: str) -> Optional[str]:
        """The warning for an untrusted notice; None if the call would behave the same locally."""
        subject = sanitize(subject[:SUBJECT_MAX])
        kind = "all variables" if (kind, subject) == ("environment", "*") else kind
        if kind not in TEXTS or not self.is_relevant(kind, subject):
            return None
        if kind in ("missing", "listed", "globbed", "written") and is_windows_path(subject):
            kind = "windows path"
        reported = self.subjects.setdefault(kind, set())
        if len(reported) < REPEATS_MAX:
            reported.add(subject)
        example = subject if subject in reported else min(reported)
        return TEXTS[kind].format(name=self.name, subject=example)

    def is_relevant(self, kind: str, subject: str) -> bool:
        """Whether the file or variable that the call did not find exists on this machine.

        A file whose write mode is unknown matters once a second call has written it.
        """
        if kind == "created":
            is_repeated = subject in self.created
            self.created.add(subject)
            return is_repeated
        if kind == "environment":
            return subject in os.environ
        if kind not in ("missing", "listed", "globbed"):
            return True
        path = self.files.local(subject)
        if os.name == "nt" and subject.replace("/", "\\").startswith("\\\\"):
            return False  # accessing a network path would contact a host that the sender chose
        if kind == "missing":
            # Resolving a path accesses each of its parent folders.
            is_above = f"{self.files.folder}{os.sep}".startswith(os.path.join(path, ""))
            return os.path.exists(path) and not is_above
        if kind == "listed":
            pattern = os.path.join(glob.escape(path), "*")
        else:
            pattern = os.path.join(glob.escape(self.files.folder), subject)
        if (kind, subject) not in self.incomplete:
            result = itertools.islice(glob.iglob(pattern, recursive=True), INPUTS_MAX + 1)
            self.incomplete[kind, subject] = any(
                os.path.abspath(item) not in self.sent for item in result
            )
        return self.incomplete[kind, subject]

"""The working folder in a container, where compiled code and child processes write files too."""

from __future__ import annotations

import os
import shutil
import sys
import threading
from typing import Any, Dict, List, Optional, Tuple

from .._sandbox.files import REPLACE, UPDATE, WORK, Files, Notice, Output

Stamps = Dict[str, Optional[Tuple[int, int, int]]]
"""By path: a file's inode, size and modification time, or None for a folder."""

SYSTEM = ("/bin/", "/sbin/", "/lib64/", "/opt/env/", "/run/")

MODIFIED = 1_500_000_000
"""The time of restored files. The current time could equal that of the next call's change."""


def copy_inputs(work: str) -> str:
    """Creates the root that `Guest` expects, with a copy of the inputs for calls to change."""

    def copy(source: str, target: str) -> None:
        if os.access(source, os.W_OK):
            shutil.copy2(source, target)
        else:  # the host mounts large inputs read-only
            os.symlink(source, target)

    root = f"{work}/root"
    os.mkdir(root)
    for name in ("in", "out"):
        os.symlink(work, f"{root}/{name}")
    if os.path.isdir(f"{work}/{WORK}"):
        shutil.copytree(f"{work}/{WORK}", f"{root}/{WORK}", copy_function=copy)
    return root


class ScannedFiles(Files):
    """Compares the folder after each call, to find the changes that raise no audit event."""

    def __init__(self, root: str, layout: Dict[str, Any]) -> None:
        self.renew_lock()
        os.register_at_fork(after_in_child=self.renew_lock)
        # The image is read-only, so the scientist's working folder cannot be linked into it.
        super().__init__(root, {**layout, "alias": ""})
        package = os.path.dirname(os.path.dirname(__file__))
        caches = os.path.expanduser("~/.")
        self.system += (*SYSTEM, f"{sys.prefix}/", f"{package}/", caches)
        self.stamps: Stamps = {}

    def renew_lock(self) -> None:
        self.lock = threading.RLock()

    def audit(self, event: str, arguments: Tuple[Any, ...]) -> None:
        """One thread at a time, because a handler turns watching off."""
        if event in self.handlers:
            with self.lock:
                super().audit(event, arguments)

    def enter(self) -> None:
        super().enter()
        self.stamps = scan(f"{self.root}/{WORK}")

    def collect(self, keep: bool = False) -> Tuple[Dict[str, Output], List[Notice]]:
        with self.lock:
            self.watching = False
            stamps = scan(f"{self.root}/{WORK}")
            differing = sorted(dict(stamps.items() ^ self.stamps.items()))
            created = []
            for path in differing:
                if path in stamps and stamps[path] is None:
                    self.new_folders.add(path)
                elif path in self.stamps:
                    self.changed.setdefault(path, (UPDATE, 0))
                elif path not in self.changed:
                    self.changed[path] = REPLACE, 0
                    created.append(self.name_of(path))
            # Threads record their files in any order.
            self.changed = dict(sorted(self.changed.items()))
            self.lookups = dict.fromkeys(sorted(self.lookups))
            outputs, notices = super().collect(keep)
            if differing:
                for path in filter(os.path.lexists, differing):
                    os.utime(path, (MODIFIED, MODIFIED), follow_symlinks=False)
                self.stamps = scan(f"{self.root}/{WORK}")
            return outputs, notices + [("created", name) for name in created if name in outputs]


def scan(folder: str) -> Stamps:
    """Everything below a folder, without following links."""
    stamps: Stamps = {}
    for entry in list(os.scandir(folder)):
        if entry.is_dir(follow_symlinks=False):
            stamps[entry.path] = None
            stamps.update(scan(entry.path))
        else:
            status = entry.stat(follow_symlinks=False)
            stamps[entry.path] = status.st_ino, status.st_size, status.st_mtime_ns
    return stamps

"""`os.environ` in the sandbox: the variables of `env=`, and a record of others that are read."""

from __future__ import annotations

import os
import sys
from typing import Any, Dict, Iterator, List, Tuple

from .._values.records import is_library
from .packages import ROOT

SYSTEM = ("HOME", "LANG", "LC_", "PATH", "PWD", "SHELL", "TERM", "TMPDIR", "TZ", "USER", "XDG_")
"""Prefixes of variables that describe the machine. Packages read them without effect on results."""

NAMES_MAX = 50
ALL = "*"


class Environment:
    """Replaces the class of `os.environ`, so that every way to read a variable is seen."""

    def __init__(self, variables: Dict[str, str]) -> None:
        os.environ.update(variables)
        self.data: Dict[Any, Any] = os.environ._data  # type: ignore[attr-defined]
        self.provided = set(variables)
        self.accessed: Dict[str, None] = {}
        self.save_baseline()
        record_read = self.record_read

        class Watched(type(os.environ)):  # type: ignore[misc]
            def __getitem__(self, name: str) -> Any:
                record_read(name)
                return super().__getitem__(name)

            def __iter__(self) -> Iterator[str]:
                record_read(ALL)
                return super().__iter__()  # type: ignore[no-any-return]

        os.environ.__class__ = Watched

    def save_baseline(self) -> None:
        """Records the current variables as those that each call starts with."""
        self.initial = dict(self.data)

    def record_read(self, name: str) -> None:
        """Records a variable that is read by the scientist's code or a bundled package."""
        frame: Any = sys._getframe(2)
        while frame.f_back is not None and frame.f_globals.get("__name__") in WRAPPER_MODULES:
            frame = frame.f_back
        file = frame.f_code.co_filename
        is_bundled = file.startswith(ROOT) and not name.startswith(SYSTEM)
        if not is_bundled and is_library(str(frame.f_globals.get("__name__"))):
            return
        key = os.fsencode(name)
        set_by_call = self.data.get(key) != self.initial.get(key)
        if name not in self.provided and not set_by_call and len(self.accessed) < NAMES_MAX:
            if ALL not in self.accessed and not (is_bundled and name == ALL):
                self.accessed[name] = None

    def reset(self) -> List[Tuple[str, str]]:
        """Undoes a call's changes, and returns notices about the variables that it read."""
        if self.data != self.initial:
            self.data.clear()
            self.data.update(self.initial)
        accessed, self.accessed = self.accessed, {}
        return [("environment", name) for name in accessed]


WRAPPER_MODULES = ("os", "collections.abc", "_collections_abc", "posixpath")
"""Modules that read variables on behalf of their callers."""

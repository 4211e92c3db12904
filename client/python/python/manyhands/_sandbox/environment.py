"""`os.environ` in the sandbox: the variables of `env=`, and a record of others that are read."""

from __future__ import annotations

import os
import sys
from typing import Any, Dict, Iterator, List, Tuple

from .._values.records import is_library
from .packages import ROOT

STANDARD = ("HOME", "LANG", "LC_", "PATH", "PWD", "SHELL", "TERM", "TMPDIR", "TZ", "USER", "XDG_")
"""Prefixes of variables that describe the machine. Packages read them without effect on results."""

NAMES_MAX = 50
ALL = "*"


class Environment:
    """Replaces the class of `os.environ`, so that every way to read a variable is seen."""

    def __init__(self, variables: Dict[str, str]) -> None:
        os.environ.update(variables)
        self.data: Dict[Any, Any] = os.environ._data  # type: ignore[attr-defined]
        self.given = set(variables)
        self.asked: Dict[str, None] = {}
        self.remember()
        note = self.note

        class Watched(type(os.environ)):  # type: ignore[misc]
            def __getitem__(self, name: str) -> Any:
                note(name)
                return super().__getitem__(name)

            def __iter__(self) -> Iterator[str]:
                note(ALL)
                return super().__iter__()  # type: ignore[no-any-return]

        os.environ.__class__ = Watched

    def remember(self) -> None:
        """Takes the current variables as the ones that each call starts with."""
        self.initial = dict(self.data)

    def note(self, name: str) -> None:
        """Records a variable that the scientist's code or a package that travelled asks for."""
        frame: Any = sys._getframe(2)
        while frame.f_back is not None and frame.f_globals.get("__name__") in PLUMBING:
            frame = frame.f_back
        travelled = frame.f_code.co_filename.startswith(ROOT) and not name.startswith(STANDARD)
        if not travelled and is_library(str(frame.f_globals.get("__name__"))):
            return
        key = os.fsencode(name)
        set_by_call = self.data.get(key) != self.initial.get(key)
        if name not in self.given and not set_by_call and len(self.asked) < NAMES_MAX:
            if ALL not in self.asked and not (travelled and name == ALL):
                self.asked[name] = None

    def reset(self) -> List[Tuple[str, str]]:
        """Undoes a call's changes, and returns notices about the variables that it asked for."""
        if self.data != self.initial:
            self.data.clear()
            self.data.update(self.initial)
        asked, self.asked = self.asked, {}
        return [("environment", name) for name in asked]


PLUMBING = ("os", "collections.abc", "_collections_abc", "posixpath")
"""Modules that read variables on behalf of their callers."""

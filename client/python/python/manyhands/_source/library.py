"""Names the functions, classes and objects of libraries, so that the sandbox finds its own."""

from __future__ import annotations

import importlib.util
import sys
import types
from typing import Any, Dict, Optional, Tuple

from .._values.records import is_library, is_library_file

PORTABLE = {"posix": "os", "nt": "os"}
"""Modules whose functions have another home on other systems."""


def place(value: Any) -> Optional[Tuple[str, str]]:
    """The module and name under which a library has this object, preferably a public one."""
    declared = declared_place(value)
    if declared is not None and not is_library(declared[0]):
        declared = None
    found = declared if declared and not is_private(*declared) else INDEX.find(value) or declared
    return found and (PORTABLE.get(found[0], found[0]), found[1])


def declared_place(value: Any) -> Optional[Tuple[str, str]]:
    """The module and name that an object states, if they lead back to it."""
    if not callable(value):
        return None
    module = getattr(value, "__module__", None)
    path = getattr(value, "__qualname__", None) or getattr(value, "__name__", None)
    if isinstance(module, str) and isinstance(path, str) and get(module, path) is value:
        return module, path
    return None


class Index:
    """The objects of all libraries that are loaded, each under its shortest public name."""

    def __init__(self) -> None:
        self.places: Dict[int, Tuple[str, str]] = {}
        self.modules = 0

    def find(self, value: Any) -> Optional[Tuple[str, str]]:
        """The module and name of an object."""
        if self.modules != len(sys.modules):
            self.modules = len(sys.modules)
            self.places = {}
            names = sorted((name.count("."), name) for name in list(sys.modules) if not is_private(name, "") and is_library(name))
            for _, name in names:
                module = sys.modules.get(name)
                for key, part in list(vars(module).items()) if isinstance(module, types.ModuleType) else ():
                    if not key.startswith("_"):
                        self.places.setdefault(id(part), (name, key))
        found = self.places.get(id(value))
        return found if found is not None and get(*found) is value else None


INDEX = Index()


def get(module: str, path: str) -> Any:
    """What a dotted path in a module leads to, or None."""
    found: Any = sys.modules.get(module)
    for name in path.split("."):
        found = getattr(found, name, None)
    return found


def is_private(module: str, path: str) -> bool:
    """Whether a name may be another one in the next version of its library."""
    return any(part.startswith("_") for part in f"{module}.{path}".split(".")) and module != "__future__"


def is_installed(name: str) -> bool:
    """Whether a module that may not be loaded is a library's, or not there at all."""
    top = name.partition(".")[0]
    if top in sys.modules:
        return is_library(top)
    spec = importlib.util.find_spec(top)
    return spec is None or not spec.has_location or is_library_file(str(spec.origin))

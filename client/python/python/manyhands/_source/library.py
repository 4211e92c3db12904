"""Names the functions, classes and objects of libraries, so that the sandbox finds its own."""

from __future__ import annotations

import enum
import importlib.util
import sys
import types
from typing import Any, Dict, List, Optional, Tuple

from .._values.records import is_library, is_library_file

PORTABLE = {"posix": "os", "nt": "os"}
"""Modules whose functions have another home on other systems."""

Place = Tuple[str, str]
"""A module, and a dotted path in it."""


def place(value: Any) -> Optional[Place]:
    """Where the library that defines an object has it, preferably under a public name.

    A module that merely imports the object does not count: the sandbox may lack that module, or
    have a version of it without the import.
    """
    found = declared_place(value)
    if found is not None and not is_library(found[0]):
        found = None
    if found is None or is_private(*found):
        found = public_place(value, found) or found
    return found and (PORTABLE.get(found[0], found[0]), found[1])


def public_place(value: Any, declared: Optional[Place]) -> Optional[Place]:
    """The best public name of an object in the package that defines it."""
    holders = INDEX.holders(value)
    if not holders:
        return None
    # An importer finishes loading after the module that it imports from.
    definer = (declared or holders[0])[0]
    if declared is None and is_foreign_constant(value, definer):
        return None

    def is_above(module: str) -> bool:
        return f"{definer}.".lstrip("_").startswith(f"{module}.")

    def is_interface(module: str, name: str) -> bool:
        return is_above(module) or is_exported(module, name) and is_same_library(module, definer)

    def rank(holder: Place) -> Tuple[bool, bool, int, bool]:
        module, name = holder
        is_renamed = callable(value) and name != getattr(value, "__name__", name)
        return not is_exported(module, name), not is_above(module), module.count("."), is_renamed

    public = [it for it in holders if not is_private(*it) and is_interface(*it)]
    return min(public, key=rank, default=None)


def is_foreign_constant(value: Any, module: str) -> bool:
    """Whether a module has only stored an immutable value of another library, such as a dtype."""
    kind: Any = type(value)
    is_value = kind.__eq__ is not object.__eq__ and kind.__hash__ is not None
    is_constant = is_value and not callable(value) or isinstance(value, enum.Enum)
    is_hint = kind.__module__ == "typing" or kind.__name__ in ("GenericAlias", "UnionType")
    return (is_constant or is_hint) and not is_same_library(kind.__module__, module)


def is_exported(module: str, name: str) -> bool:
    """Whether a module lists the name in `__all__`."""
    names = vars(sys.modules[module]).get("__all__")
    return isinstance(names, (list, tuple)) and name in names


def is_same_library(one: str, other: str) -> bool:
    """Whether two modules belong to one package, or both to the standard library."""
    first, second = (name.partition(".")[0].lstrip("_") for name in (one, other))
    return first == second or is_standard(one) and is_standard(other)


def is_standard(module: str) -> bool:
    """Whether a library's module comes with Python."""
    top = sys.modules.get(module.partition(".")[0])
    place = getattr(top, "__file__", None) or next(iter(getattr(top, "__path__", ())), "")
    return top is not None and not any(it in place for it in ("site-packages", "dist-packages"))


def declared_place(value: Any) -> Optional[Place]:
    """The module and name that an object states, if they lead back to it."""
    if not callable(value):
        return None
    module = getattr(value, "__module__", None)
    path = getattr(value, "__qualname__", None) or getattr(value, "__name__", None)
    if isinstance(module, str) and isinstance(path, str) and get(module, path) is value:
        return module, path
    return None


class Index:
    """The attributes of all library modules that are loaded, by the identity of their values."""

    def __init__(self) -> None:
        self.places: Dict[int, List[Place]] = {}
        self.modules = 0

    def holders(self, value: Any) -> List[Place]:
        """The attributes that refer to an object, in the order in which their modules finished
        loading. The import system keeps `sys.modules` in that order."""
        if self.modules != len(sys.modules):
            self.modules = len(sys.modules)
            self.places = {}
            for name, module in list(sys.modules.items()):
                if isinstance(module, types.ModuleType) and is_library(name) and is_own(name):
                    self.add(name, vars(module))
        return [it for it in self.places.get(id(value), ()) if get(*it) is value]

    def add(self, module: str, attributes: Dict[str, Any]) -> None:
        """Indexes one module."""
        for name, value in list(attributes.items()):
            if isinstance(name, str) and not name.startswith("__"):
                self.places.setdefault(id(value), []).append((module, name))


def is_own(name: str) -> bool:
    """Whether a module is loaded under its own name, not as an alias that an importer made."""
    return getattr(sys.modules.get(name), "__name__", name) == name or is_standard(name)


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

"""Finds importable names for library objects, so that the sandbox can use its own copies."""

from __future__ import annotations

import enum
import importlib.util
import sys
import types
from typing import Any, Dict, List, Optional, Tuple

from .._values.records import is_library, is_library_file

PORTABLE = {"posix": "os", "nt": "os"}
"""Platform-specific modules, and the portable modules that re-export them."""

Location = Tuple[str, str]
"""A module, and a dotted path in it."""


def locate(value: Any) -> Optional[Location]:
    """The module and path of an object in the library that defines it, preferably a public one.

    A module that merely imports the object does not count: the sandbox may lack that module, or
    have a version of it without the import.
    """
    location = declared_location(value)
    if location is not None and not is_library(location[0]):
        location = None
    if location is None or is_private(*location):
        location = public_location(value, location) or location
    return location and (PORTABLE.get(location[0], location[0]), location[1])


def public_location(value: Any, declared: Optional[Location]) -> Optional[Location]:
    """The best public name of an object in the package that defines it."""
    aliases = INDEX.aliases(value)
    if not aliases:
        return None
    # An importer finishes loading after the module that it imports from.
    definer = (declared or aliases[0])[0]
    if declared is None and is_foreign_constant(value, definer):
        return None

    def is_parent(module: str) -> bool:
        return f"{definer}.".lstrip("_").startswith(f"{module}.")

    def is_interface(module: str, name: str) -> bool:
        return is_parent(module) or is_exported(module, name) and is_same_library(module, definer)

    def rank(alias: Location) -> Tuple[bool, bool, int, bool]:
        module, name = alias
        is_renamed = callable(value) and name != getattr(value, "__name__", name)
        return not is_exported(module, name), not is_parent(module), module.count("."), is_renamed

    public = [item for item in aliases if not is_private(*item) and is_interface(*item)]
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
    path = getattr(top, "__file__", None) or next(iter(getattr(top, "__path__", ())), "")
    return top is not None and not any(item in path for item in ("site-packages", "dist-packages"))


def declared_location(value: Any) -> Optional[Location]:
    """The module and name that an object declares, if they resolve to the object."""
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
        self.locations: Dict[int, List[Location]] = {}
        self.modules = 0

    def aliases(self, value: Any) -> List[Location]:
        """The attributes that refer to an object, in the order in which their modules finished
        loading. The import system keeps `sys.modules` in that order."""
        if self.modules != len(sys.modules):
            self.modules = len(sys.modules)
            self.locations = {}
            for name, module in list(sys.modules.items()):
                if isinstance(module, types.ModuleType) and is_library(name) and is_canonical(name):
                    self.add(name, vars(module))
        return [item for item in self.locations.get(id(value), ()) if get(*item) is value]

    def add(self, module: str, attributes: Dict[str, Any]) -> None:
        for name, value in list(attributes.items()):
            if isinstance(name, str) and not name.startswith("__"):
                self.locations.setdefault(id(value), []).append((module, name))


def is_canonical(name: str) -> bool:
    """Whether a module is loaded under its own name, not as an alias that an importer created."""
    return getattr(sys.modules.get(name), "__name__", name) == name or is_standard(name)


INDEX = Index()


def get(module: str, path: str) -> Any:
    """Resolves a dotted path in a loaded module, or returns None."""
    value: Any = sys.modules.get(module)
    for name in path.split("."):
        value = getattr(value, name, None)
    return value


def is_private(module: str, path: str) -> bool:
    """Whether a name is private, and so may change in the library's next version."""
    return module != "__future__" and "._" in f".{module}.{path}"


def is_installed(name: str) -> bool:
    """Whether a possibly unloaded module is a library or missing, as opposed to user code."""
    top = name.partition(".")[0]
    if top in sys.modules or is_library(top):
        return is_library(top)
    spec = importlib.util.find_spec(top)
    return spec is None or not spec.has_location or is_library_file(str(spec.origin))

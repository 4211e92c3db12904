"""Stand-ins for objects of unknown classes, and helpers for inspecting classes."""

from __future__ import annotations

import functools
import os
import sys
import types

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Dict, Iterable, Set, Tuple

RUNTIME_LIBRARIES = "/usr/local/lib/"

BUILT_FOR_SANDBOX: Set[str] = set()
"""The scientist's own packages that the sandbox has, so that they count as libraries."""


class Record:
    """Stands in for an object of an unknown class. Its fields are attributes."""

    def __init__(self, name: str, fields: Dict[str, Any]) -> None:
        self.__dict__.update(fields)
        self.__dict__["__record__"] = name

    def __getattr__(self, name: str) -> Any:
        kind = self.__dict__.get("__record__", "a record")
        raise AttributeError(f"{kind} has no field {name!r} (it came back without its methods)")

    def __repr__(self) -> str:
        return record_repr(vars(self)["__record__"], vars(self).items())

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Record) and vars(self) == vars(other)

    __hash__ = None  # type: ignore[assignment]


class RecordTuple(tuple[object, ...]):
    """Stands in for a named tuple of an unknown class."""

    __record__: str
    _fields: Tuple[str, ...]

    def __getattr__(self, name: str) -> Any:
        if name in self.__dict__.get("_fields", ()):
            return self[self._fields.index(name)]
        raise missing_field(self, name)

    def __repr__(self) -> str:
        return record_repr(self.__record__, zip(self._fields, self))


class RecordDict(dict[object, object]):
    """Stands in for an unknown dict subclass, such as a SciPy result. Keys are also attributes."""

    __record__: str

    def __getattr__(self, name: str) -> Any:
        try:
            return self[name]
        except KeyError:
            raise missing_field(self, name) from None


def record_repr(kind: str, fields: Iterable[Tuple[str, Any]]) -> str:
    texts = (f"{name}={value!r}" for name, value in fields if name != "__record__")
    return f"{kind}({', '.join(texts)})"


def missing_field(record: object, name: str) -> AttributeError:
    return AttributeError(f"{vars(record).get('__record__', 'a record')} has no field {name!r}")


def name_of(kind: type) -> str:
    """A class's qualified name, without enclosing functions."""
    return kind.__qualname__.rpartition("<locals>.")[2]


@functools.lru_cache(maxsize=256)
def slots_of(kind: type) -> Dict[str, Any]:
    """The descriptors of all `__slots__`, by their mangled names."""
    return {
        name: member
        for base in reversed(kind.__mro__)
        if "__slots__" in vars(base)
        for name, member in sorted(vars(base).items(), key=lambda item: str(item[0]))
        if isinstance(member, types.MemberDescriptorType)
    }


def dict_of(value: Any) -> Dict[str, Any]:
    """An object's `__dict__`, or an empty dict if it has none. Bypasses `__getattr__`."""
    try:
        attributes: Dict[str, Any] = object.__getattribute__(value, "__dict__")
    except AttributeError:
        return {}
    return attributes


def fields_of(value: Any) -> Dict[str, Any]:
    """An object's slots that are set, then its `__dict__`."""
    fields = {}
    kind: type = type(value)
    for name, member in slots_of(kind).items():
        try:
            fields[name] = member.__get__(value)
        except AttributeError:
            pass
    fields.update(dict_of(value))
    return fields


def set_fields(value: Any, fields: Dict[str, Any]) -> None:
    """Sets an object's fields without running any code of its class."""
    kind: type = type(value)
    slots = slots_of(kind)
    try:
        for name, field in fields.items():
            if name in slots:
                slots[name].__set__(value, field)
            else:
                object.__getattribute__(value, "__dict__")[name] = field
    except AttributeError:
        problem = f"the received {kind.__qualname__} has an unexpected field {name[:60]!r}"
        raise ValueError(problem) from None


def is_library(name: str) -> bool:
    """Whether a module comes with Python or from an installed package."""
    module = sys.modules.get(name)
    top = name.partition(".")[0]
    if top == "manyhands" or top in BUILT_FOR_SANDBOX:
        return True  # even if it is not installed
    if name == "__main__" or module is None:
        return False
    file = getattr(module, "__file__", None)
    if file is None:
        return getattr(module, "__spec__", None) is not None  # built in, not created dynamically
    return is_library_file(file)


def is_library_file(file: str) -> bool:
    """Whether a file belongs to the standard library or an installed package, or is compiled."""
    if "site-packages" in file or "dist-packages" in file or file.endswith((".so", ".pyd")):
        return True
    if file.startswith(RUNTIME_LIBRARIES):
        rest = file[len(RUNTIME_LIBRARIES):]
        if sys.platform == "wasi" or ".zip/" in rest or rest.startswith("python"):
            return True
    standard = os.path.dirname(getattr(os, "__file__", None) or "")
    return len(standard) > 1 and file.startswith(standard + os.sep)

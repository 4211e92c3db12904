"""The built-in contents of objects: a list subclass's items, an int subclass's number, and so on.

Only the methods of the base are used, so an object's overrides neither run nor hide anything.
"""

from __future__ import annotations

import collections
import sys
import types

from . import buffers, frames, sequences
from .catalog import is_value_type
from .hashing import read_pairs
from .records import is_library

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Dict, Optional

    from .decoder import Decoder, Reading
    from .encoder import Encoder, Writing

HEAP_TYPE = 1 << 9
IMMUTABLE: Dict[str, Any] = {
    kind.__name__: kind for kind in (tuple, frozenset, str, bytes, int, float, complex)
}
MUTABLE: Dict[str, Any] = {
    kind.__name__: kind
    for kind in (object, dict, list, set, bytearray, types.SimpleNamespace, collections.deque,
                 collections.OrderedDict, collections.defaultdict)
}
BUILT_IN = {**IMMUTABLE, **MUTABLE}
LIBRARY = {"ndarray": "numpy", "DataFrame": "pandas", "Series": "pandas"}
OPAQUE = ("numpy", "pandas", "pathlib", "sympy", "mpmath")
"""Packages whose classes' fields are internal and depend on the version."""
NO_FACTORY = (
    "a defaultdict came back without its default_factory, because a function cannot travel as a "
    "result; missing keys raise KeyError"
)


def base_of(kind: type) -> Optional[str]:
    """The name of the base that holds a class's contents; None if it is not supported."""
    for base in kind.__mro__:
        name, package = base.__name__, base.__module__.partition(".")[0]
        if BUILT_IN.get(name) is base or LIBRARY.get(name) == package:
            return name
        native = isinstance(vars(base).get("__new__"), types.BuiltinFunctionType)
        if native or not base.__flags__ & HEAP_TYPE or base.__module__.startswith("scipy.sparse._"):
            return None
        if package in OPAQUE and not (issubclass(base, tuple) or name.endswith("Mixin")):
            return None
    return None


def class_of(base: str) -> Any:
    """The class of a base's name."""
    if base in BUILT_IN:
        return BUILT_IN[base]
    return getattr(buffers.load() if LIBRARY[base] == "numpy" else frames.load(), base)


def has_portable_factory(value: Any) -> bool:
    """Whether a defaultdict's factory is None or a class that may be a value."""
    factory = value.default_factory
    if not isinstance(factory, type):
        return factory is None
    return not is_library(factory.__module__) or is_value_type(factory)


def write(to: Encoder, base: str, value: Any) -> Optional[Writing]:
    """Writes an object's contents."""
    kind = class_of(base)
    if base == "defaultdict":
        to.put(value.default_factory if has_portable_factory(value) else None)
    elif base == "deque":
        to.put(value.maxlen)
    if issubclass(kind, dict):
        return to.pairs(dict(kind.items(value)))
    if base in ("list", "tuple", "deque"):
        return sequences.write_items(to, list(kind.__iter__(value)))
    if base in ("set", "frozenset"):
        return sequences.write_set(to, kind.__iter__(value))
    if base == "bytearray":
        to.put(bytes(memoryview(value)))
    elif base in IMMUTABLE:
        contents = kind.__getnewargs__(value)
        to.put(complex(*contents) if base == "complex" else contents[0])
    elif base == "ndarray":
        to.parts(value, sys.modules["numpy"].asarray(value))
    elif base in LIBRARY:
        bare = kind(value)
        bare.attrs = value.attrs
        bare.flags.allows_duplicate_labels = value.flags.allows_duplicate_labels
        to.parts(value, bare)
    return None


def read(source: Decoder, at: int, base: str, kind: Any) -> Reading:
    """Reads an object's contents into a new instance of `kind`, whose tag is at `at`."""
    parent = class_of(base)
    if base in IMMUTABLE:
        if base == "tuple":
            contents = tuple((yield sequences.read_items(source, [])))
        elif base == "frozenset":
            contents = yield from sequences.read_frozenset(source)
        else:
            contents = read_exactly(source, parent)
        return parent.__new__(kind, contents)
    if base == "ndarray":
        return source.keep(at, read_exactly(source, parent).view(kind))
    if base in LIBRARY:
        bare = read_exactly(source, parent)
        made = object.__new__(kind)
        parent.__init__(made, bare)
        made.attrs = bare.attrs
        made.flags.allows_duplicate_labels = bare.flags.allows_duplicate_labels
        return source.keep(at, made)
    made = source.keep(at, parent.__new__(kind))
    if base == "defaultdict":
        factory = source.parts()
        if factory is not None and not isinstance(factory, type):
            raise ValueError("a defaultdict's factory is no class")
        parent.__init__(made, factory)
    elif base == "deque":
        parent.__init__(made, (), source.parts())
    if issubclass(parent, dict):
        for key, item in (yield from read_pairs(source, {})).items():
            parent.__setitem__(made, key, item)
    elif base in ("list", "deque"):
        parent.extend(made, (yield sequences.read_items(source, [])))
    elif base == "set":
        yield from sequences.read_set(source, made)
    elif base == "bytearray":
        parent.extend(made, read_exactly(source, bytes))
    return made


def read_exactly(source: Decoder, kind: type) -> Any:
    """Reads a value that must have this type."""
    value = source.parts()
    if type(value) is not kind:
        raise ValueError(f"an object's contents are no {kind.__name__}")
    return value

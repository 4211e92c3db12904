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
    "a defaultdict was returned without its default_factory, because functions cannot be "
    "returned; missing keys raise KeyError"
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


def write(enc: Encoder, base: str, value: Any) -> Optional[Writing]:
    """Writes an object's contents."""
    kind = class_of(base)
    if base == "defaultdict":
        enc.write(value.default_factory if has_portable_factory(value) else None)
    elif base == "deque":
        enc.write(value.maxlen)
    if issubclass(kind, dict):
        return enc.pairs(dict(kind.items(value)))
    if base in ("list", "tuple", "deque"):
        return sequences.write_items(enc, list(kind.__iter__(value)))
    if base in ("set", "frozenset"):
        return sequences.write_set(enc, kind.__iter__(value))
    if base == "bytearray":
        enc.write(bytes(memoryview(value)))
    elif base in IMMUTABLE:
        contents = kind.__getnewargs__(value)
        enc.write(complex(*contents) if base == "complex" else contents[0])
    elif base == "ndarray":
        enc.parts(value, sys.modules["numpy"].asarray(value))
    elif base in LIBRARY:
        bare = kind(value)
        bare.attrs = value.attrs
        bare.flags.allows_duplicate_labels = value.flags.allows_duplicate_labels
        enc.parts(value, bare)
    return None


def read(dec: Decoder, at: int, base: str, kind: Any) -> Reading:
    """Reads an object's contents into a new instance of `kind`, whose tag is at `at`."""
    parent = class_of(base)
    if base in IMMUTABLE:
        if base == "tuple":
            contents = tuple((yield sequences.read_items(dec, [])))
        elif base == "frozenset":
            contents = yield from sequences.read_frozenset(dec)
        else:
            contents = read_exactly(dec, parent)
        return parent.__new__(kind, contents)
    if base == "ndarray":
        return dec.memoize(at, read_exactly(dec, parent).view(kind))
    if base in LIBRARY:
        bare = read_exactly(dec, parent)
        result = object.__new__(kind)
        parent.__init__(result, bare)
        result.attrs = bare.attrs
        result.flags.allows_duplicate_labels = bare.flags.allows_duplicate_labels
        return dec.memoize(at, result)
    result = dec.memoize(at, parent.__new__(kind))
    if base == "defaultdict":
        factory = dec.parts()
        if factory is not None and not isinstance(factory, type):
            raise ValueError("a defaultdict's factory is not a class")
        parent.__init__(result, factory)
    elif base == "deque":
        parent.__init__(result, (), dec.parts())
    if issubclass(parent, dict):
        for key, item in (yield from read_pairs(dec, {})).items():
            parent.__setitem__(result, key, item)
    elif base in ("list", "deque"):
        parent.extend(result, (yield sequences.read_items(dec, [])))
    elif base == "set":
        yield from sequences.read_set(dec, result)
    elif base == "bytearray":
        parent.extend(result, read_exactly(dec, bytes))
    return result


def read_exactly(dec: Decoder, kind: type) -> Any:
    """Reads a value that must have this type."""
    value = dec.parts()
    if type(value) is not kind:
        raise ValueError(f"the data is damaged: expected a value of type {kind.__name__}")
    return value

"""Reads the tags that only release 0.2 wrote: containers, and records named without a module."""

from __future__ import annotations

import types

from . import objects
from .hashing import read_pairs
from .records import Record, RecordDict, RecordTuple, set_fields

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Dict, Tuple

    from .decoder import Decoder, Reading

FACTORIES = {
    kind.__name__: kind for kind in (bool, int, float, complex, str, bytes, list, tuple, dict, set)
}


def unshared(dec: Decoder) -> Any:
    """The next value, in which nothing refers to an earlier one."""
    memo, dec.memo = dec.memo, None
    value = dec.get()
    dec.memo = memo
    return value


def read_container(dec: Decoder) -> Any:
    """Reads a container of the standard library."""
    import array
    import collections

    name, parts = dec.text(), unshared(dec)
    if name == "array.array" and isinstance(parts, tuple) and isinstance(parts[1], list):
        return array.array(*parts)
    if name in ("collections.Counter", "collections.OrderedDict") and isinstance(parts, dict):
        return getattr(collections, name.partition(".")[2])(parts)
    if name == "collections.deque" and isinstance(parts, tuple) and isinstance(parts[1], list):
        return collections.deque(parts[1], parts[0])
    if name == "collections.defaultdict" and type(parts) is tuple and isinstance(parts[1], dict):
        return collections.defaultdict(FACTORIES[parts[0]] if parts[0] else None, parts[1])
    raise ValueError("a container is malformed")


def read_namespace(dec: Decoder) -> Reading:
    return types.SimpleNamespace(**(yield from dec.fields()))


def read_class(dec: Decoder) -> Tuple[str, Any]:
    """A record's name, and its class if that is known."""
    name = dec.text()
    kind = dec.catalog.by_name(name)
    if kind is None:
        dec.warn(objects.stand_in_warning(name))
    return name, kind


def read_enum(dec: Decoder) -> Any:
    name, kind = read_class(dec)
    return objects.member_of(name, kind, unshared(dec), unshared(dec))


def read_tuple(dec: Decoder) -> Any:
    name, kind = read_class(dec)
    names, items = unshared(dec), unshared(dec)
    if not isinstance(names, tuple) or not isinstance(items, tuple) or len(names) != len(items):
        raise ValueError("a named tuple must have a name for each item")
    if not all(isinstance(field, str) and field.isidentifier() for field in names):
        raise ValueError("a named tuple has an invalid field name")
    if kind is not None:
        if not issubclass(kind, tuple) or getattr(kind, "_fields", None) != names:
            raise ValueError(f"the received {name} has different fields than your class")
        return tuple.__new__(kind, items)
    record = RecordTuple(items)
    record.__dict__.update(__record__=name, _fields=names)
    return record


def read_dict(dec: Decoder) -> Reading:
    name, kind = read_class(dec)
    items = yield from read_pairs(dec, {})
    if kind is not None:
        if not issubclass(kind, dict):
            raise ValueError(f"the received {name} is a dict, but your class of that name is not")
        known = dict.__new__(kind)
        dict.update(known, items)
        return known
    record = RecordDict(items)
    record.__dict__["__record__"] = name
    return record


def read_object(dec: Decoder) -> Reading:
    """Reads an object that has only fields."""
    name, kind = read_class(dec)
    fields = yield from dec.fields()
    if kind is None:
        return Record(name, fields)
    result = object.__new__(kind)
    set_fields(result, fields)
    return result


READERS: Dict[bytes, Callable[[Any], Any]] = {
    b"K": read_container,
    b"n": read_namespace,
    b"E": read_enum,
    b"U": read_tuple,
    b"M": read_dict,
    b"R": read_object,
}

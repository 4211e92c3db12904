"""Instances of classes, members of enums, and classes as values.

An instance is its class, its base, the base's contents and its fields. No constructor runs when it
is read. If the reader does not know the class, a stand-in holds the contents and fields.
"""

from __future__ import annotations

import enum
import functools
import sys

from . import adapters, bases, catalog, hooks
from .records import Record, RecordDict, RecordTuple, dict_of, fields_of, is_library, set_fields
from .refusal import CannotTravel, reason_of
from .untrusted import is_special, sanitize

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Dict, Optional, Tuple

    from .decoder import Decoder, Reading
    from .encoder import Encoder, Writer, Writing

CLASS_COST = 500
"""The decoding budget that one class lookup costs."""


class Layout:
    """The cached encoding strategy for the instances of one class."""

    def __init__(self, value: Any) -> None:
        kind = type(value)
        base = bases.base_of(kind)
        library = is_library(kind.__module__)
        listed = library and adapters.is_listed(kind)
        if base is None or (library and not listed and not is_library_data(kind, base)):
            raise CannotTravel(reason_of(value))
        self.base = base
        self.hooked = not listed and hooks.has_hooks(kind)
        self.adapted = adapters.is_adapted(kind)
        names = getattr(kind, "_fields", ()) if base == "tuple" else ()
        named = type(names) is tuple and all(type(name) is str for name in names)
        shape = " ".join((base, *(names if named else ())))
        self.header = f"{shape}\n{catalog.reference_to(kind)}"


def is_library_data(kind: type, base: str) -> bool:
    """Whether instances of a library class that is not on the allow-list are plain data."""
    if base in bases.LIBRARY or kind.__module__ == "builtins":
        return False
    if base != "object" or hasattr(kind, "__dataclass_fields__"):
        return True
    file = getattr(sys.modules.get(kind.__module__), "__file__", None) or ""
    return ("site-packages" in file or "dist-packages" in file) and catalog.is_passive(kind)


def writer_for(kind: type) -> Writer:
    """The writer for any type that has no writer of its own."""
    if issubclass(kind, type):
        return write_class
    return write_member if issubclass(kind, enum.Enum) else write


def write_class(enc: Encoder, kind: type) -> None:
    if not is_library(kind.__module__):
        enc.classes.setdefault(kind)
    elif not catalog.is_value_type(kind):
        raise CannotTravel(reason_of(kind))
    enc.out += b"C"
    enc.text(catalog.reference_to(kind))


def write_member(enc: Encoder, value: Any) -> None:
    kind = type(value)
    enc.classes.setdefault(kind)
    enc.out += b"I"
    enc.text(catalog.reference_to(kind))
    # A combination of flags has a name in some versions of Python only.
    enc.write(value.name if value.name in kind.__members__ else None)
    enc.parts(None, value.value)


def write(enc: Encoder, value: Any) -> Optional[Writing]:
    kind = type(value)
    layout: Optional[Layout] = enc.layouts.get(kind)
    if layout is None:
        layout = enc.layouts[kind] = Layout(value)
        enc.classes.setdefault(kind)
    if layout.hooked:
        if enc.originals is None:
            raise hooks.HookFound
        if id(value) in enc.originals:
            raise CannotTravel(f"a {kind.__name__} singleton cannot be sent; use an enum instead")
    if layout.base in bases.LIBRARY and layout.base != "ndarray":
        fields = {name: vars(value)[name] for name in value._metadata if name in vars(value)}
    else:
        fields = fields_of(value)
    fields.pop("__orig_class__", None)  # the type argument in `Box[int]()`, an annotation only
    for name in fields:
        if type(name) is not str or (name[:2] == "__" and is_special(name)):
            if not layout.adapted or name != "__networkx_cache__":
                raise CannotTravel(f"an attribute called {name!r} cannot be sent; remove it")
    warnings = adapters.before_encode(kind, fields) if layout.adapted else []
    if layout.base == "defaultdict" and not bases.has_portable_factory(value):
        warnings.append(bases.NO_FACTORY)
    for warning in warnings:
        enc.warning(warning)
    if layout.base not in bases.IMMUTABLE and enc.seen(value):
        return None
    enc.out += b"O"
    enc.text(layout.header)
    if layout.base == "object":
        return enc.fields(fields)
    return write_contents(enc, layout.base, value, fields)


def write_contents(enc: Encoder, base: str, value: Any, fields: Dict[str, Any]) -> Writing:
    """Writes an instance's contents, then its fields."""
    contents = bases.write(enc, base, value)
    if contents is not None:
        yield from contents
    yield from enc.fields(fields)


def stand_in_warning(name: str) -> str:
    """The warning for an object whose class is not used."""
    return (
        f"an object of class {name} was returned as a stand-in with its data but no methods, "
        "because the class is unknown locally or unsafe to build from remote data"
    )


@functools.lru_cache(maxsize=256)
def stand_in_class(name: str, base: str) -> type:
    """A class for unknown subclasses of a base."""
    known = {"object": Record, "dict": RecordDict, "tuple": RecordTuple}.get(base)
    return known or type(name[:200], (bases.class_of(base),), {"__module__": Record.__module__})


class Target:
    """The class to instantiate for objects with a given header."""

    def __init__(self, dec: Decoder, header: str) -> None:
        dec.charge(CLASS_COST)
        layout, _, reference = sanitize(header).partition("\n")
        self.base, *names = layout.split(" ")
        self.names = tuple(names)
        if self.base not in bases.BUILT_IN and self.base not in bases.LIBRARY:
            raise ValueError("an object has an unknown base class")
        name = reference.partition(":")[2].rpartition("<locals>.")[2]
        kind = dec.catalog.find(reference)
        if kind is not None and not self.fits(kind):
            if not is_library(kind.__module__):
                raise ValueError(f"the received {name} does not match your class's definition")
            kind = None
        self.marks: Dict[str, Any] = {}
        self.library = kind is not None and is_library(kind.__module__)
        self.adapted = kind is not None and adapters.is_adapted(kind)
        if kind is None:
            dec.warn(stand_in_warning(reference[1:].replace(":", ".")))
            kind = stand_in_class(name, self.base)
            if kind in (Record, RecordDict, RecordTuple):
                self.marks["__record__"] = name
            if kind is RecordTuple:
                self.marks["_fields"] = self.names
        self.kind = kind

    def fits(self, kind: type) -> bool:
        """Whether a class has the base and the named items that the sender's had."""
        if issubclass(kind, enum.Enum) or bases.base_of(kind) != self.base:
            return False
        return not self.names or getattr(kind, "_fields", None) == self.names


def read(dec: Decoder) -> Reading:
    at = dec.at - 1
    header = dec.text()
    target = dec.cache.get(header)
    if target is None:
        target = dec.cache[header] = Target(dec, header)
    if target.base == "object":
        result = dec.memoize(at, object.__new__(target.kind))
    else:
        result = yield from bases.read(dec, at, target.base, target.kind)
    if target.names and (target.base != "tuple" or tuple.__len__(result) != len(target.names)):
        raise ValueError("a named tuple must have a name for each item")
    fields = yield from dec.fields()
    if target.library and target.base != "SimpleNamespace":
        for name, field in fields.items():
            if callable(field) and callable(getattr(target.kind, name, None)):
                raise ValueError(f"a returned object's field hides its method {name[:60]!r}")
    set_fields(result, fields)
    if target.marks:
        dict_of(result).update(target.marks)
    if target.adapted:
        adapters.after_decode(result, fields)
    return result


def lookup(dec: Decoder, find: Callable[[str], Optional[type]]) -> Tuple[str, Any]:
    """The reference that comes next, and its class."""
    reference = dec.text()
    if (find, reference) not in dec.cache:
        dec.charge(CLASS_COST)
        dec.cache[find, reference] = find(reference)
    return reference, dec.cache[find, reference]


def read_member(dec: Decoder) -> Any:
    reference, kind = lookup(dec, dec.catalog.find)
    if kind is None:
        dec.warn(stand_in_warning(reference[1:].replace(":", ".")))
    name = reference.partition(":")[2].rpartition("<locals>.")[2]
    member = dec.parts()
    warnings = dict(dec.warnings)
    value = dec.parts()
    if kind is not None:
        dec.warnings = warnings  # the member's own value is used, not the one that was sent
    return member_of(name, kind, member, value)


def member_of(name: str, kind: Any, member: Any, value: Any) -> Any:
    """The member of an enum, or a record with its name and value."""
    if kind is None:
        return Record(name, {"name": member, "value": value})
    if not issubclass(kind, enum.Enum):
        raise ValueError(f"the received {name} is an enum, but your class of that name is not")
    members = kind.__members__
    if isinstance(member, str) and member in members:
        return members[member]
    if issubclass(kind, enum.Flag) and type(value) is int and value.bit_length() <= 4096:
        return kind(value)
    raise ValueError(f"the received value is not a member of your enum {name}")


READERS: Dict[bytes, Callable[[Any], Any]] = {
    b"O": read,
    b"I": read_member,
    b"C": lambda dec: lookup(dec, dec.catalog.find_value)[1],
}

"""Instances of classes, members of enums, and classes as values.

An instance is its class, its base, the base's contents and its fields. No constructor runs when it
is read. If the class is not known there, a stand-in has the contents and fields.
"""

from __future__ import annotations

import enum
import functools
import sys

from . import adapters, bases, catalog, hooks
from .records import Record, RecordDict, RecordTuple, dict_of, fields_of, is_library, set_fields
from .refusal import CannotTravel, reason_of
from .untrusted import is_special, plain

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Dict, Optional, Tuple

    from .decoder import Decoder, Reading
    from .encoder import Encoder, Writer, Writing

CLASS_COST = 500
"""What looking up a class is charged."""


class Layout:
    """How the instances of one class are written."""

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


def write_class(to: Encoder, kind: type) -> None:
    """Writes a class as a value."""
    if not is_library(kind.__module__):
        to.classes.setdefault(kind)
    elif not catalog.is_value_type(kind):
        raise CannotTravel(reason_of(kind))
    to.out += b"C"
    to.text(catalog.reference_to(kind))


def write_member(to: Encoder, value: Any) -> None:
    """Writes a member of an enum."""
    kind = type(value)
    to.classes.setdefault(kind)
    to.out += b"I"
    to.text(catalog.reference_to(kind))
    # A combination of flags has a name in some versions of Python only.
    to.put(value.name if value.name in kind.__members__ else None)
    to.parts(None, value.value)


def write(to: Encoder, value: Any) -> Optional[Writing]:
    """Writes an instance."""
    kind = type(value)
    layout: Optional[Layout] = to.layouts.get(kind)
    if layout is None:
        layout = to.layouts[kind] = Layout(value)
        to.classes.setdefault(kind)
    if layout.hooked:
        if to.originals is None:
            raise hooks.HookFound
        if id(value) in to.originals:
            raise CannotTravel(f"a {kind.__name__} is pickled by reference; use an enum instead")
    if layout.base in bases.LIBRARY and layout.base != "ndarray":
        fields = {name: vars(value)[name] for name in value._metadata if name in vars(value)}
    else:
        fields = fields_of(value)
    fields.pop("__orig_class__", None)  # the type argument in `Box[int]()`, an annotation only
    for name in fields:
        if type(name) is not str or (name[:2] == "__" and is_special(name)):
            if not layout.adapted or name != "__networkx_cache__":
                raise CannotTravel(f"an attribute called {name!r} cannot travel; remove it")
    remarks = adapters.outgoing(kind, fields) if layout.adapted else []
    if layout.base == "defaultdict" and not bases.has_portable_factory(value):
        remarks.append(bases.NO_FACTORY)
    for remark in remarks:
        to.remark(remark)
    if layout.base not in bases.IMMUTABLE and to.seen(value):
        return None
    to.out += b"O"
    to.text(layout.header)
    if layout.base == "object":
        return to.fields(fields)
    return write_contents(to, layout.base, value, fields)


def write_contents(to: Encoder, base: str, value: Any, fields: Dict[str, Any]) -> Writing:
    """Writes an instance's contents, then its fields."""
    contents = bases.write(to, base, value)
    if contents is not None:
        yield from contents
    yield from to.fields(fields)


def stand_in_warning(name: str) -> str:
    """The warning for an object whose class is not used."""
    return (
        f"an object of the class {name} came back as a stand-in that has its data but not its "
        "methods, because the class is not known here or not safe to fill with remote data"
    )


@functools.lru_cache(maxsize=256)
def stand_in_class(name: str, base: str) -> type:
    """A class for unknown subclasses of a base."""
    known = {"object": Record, "dict": RecordDict, "tuple": RecordTuple}.get(base)
    return known or type(name[:200], (bases.class_of(base),), {"__module__": Record.__module__})


class Target:
    """The class as which the instances with one header are read."""

    def __init__(self, source: Decoder, header: str) -> None:
        source.charge(CLASS_COST)
        layout, _, reference = plain(header).partition("\n")
        self.base, *names = layout.split(" ")
        self.names = tuple(names)
        if self.base not in bases.BUILT_IN and self.base not in bases.LIBRARY:
            raise ValueError("an object has no base that is known here")
        name = reference.partition(":")[2].rpartition("<locals>.")[2]
        kind = source.catalog.find(reference)
        if kind is not None and not self.fits(kind):
            if not is_library(kind.__module__):
                raise ValueError(f"{name} has other fields or another base here")
            kind = None
        self.marks: Dict[str, Any] = {}
        self.library = kind is not None and is_library(kind.__module__)
        self.adapted = kind is not None and adapters.is_adapted(kind)
        if kind is None:
            source.warn(stand_in_warning(reference[1:].replace(":", ".")))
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


def read(source: Decoder) -> Reading:
    """Reads an instance."""
    at = source.at - 1
    header = source.text()
    target = source.cache.get(header)
    if target is None:
        target = source.cache[header] = Target(source, header)
    if target.base == "object":
        made = source.keep(at, object.__new__(target.kind))
    else:
        made = yield from bases.read(source, at, target.base, target.kind)
    if target.names and (target.base != "tuple" or tuple.__len__(made) != len(target.names)):
        raise ValueError("a named tuple must have a name for each item")
    fields = yield from source.fields()
    if target.library and target.base != "SimpleNamespace":
        for name, field in fields.items():
            if callable(field) and callable(getattr(target.kind, name, None)):
                raise ValueError(f"a field would replace the method {name[:60]!r}")
    set_fields(made, fields)
    if target.marks:
        dict_of(made).update(target.marks)
    if target.adapted:
        adapters.incoming(made, fields)
    return made


def looked_up(source: Decoder, find: Callable[[str], Optional[type]]) -> Tuple[str, Any]:
    """The reference that comes next, and its class."""
    reference = source.text()
    if (find, reference) not in source.cache:
        source.charge(CLASS_COST)
        source.cache[find, reference] = find(reference)
    return reference, source.cache[find, reference]


def read_member(source: Decoder) -> Any:
    """Reads a member of an enum."""
    reference, kind = looked_up(source, source.catalog.find)
    if kind is None:
        source.warn(stand_in_warning(reference[1:].replace(":", ".")))
    name = reference.partition(":")[2].rpartition("<locals>.")[2]
    member = source.parts()
    warnings = dict(source.warnings)
    value = source.parts()
    if kind is not None:
        source.warnings = warnings  # the member's own value is used, not the one that was sent
    return member_of(name, kind, member, value)


def member_of(name: str, kind: Any, member: Any, value: Any) -> Any:
    """The member of an enum, or a record with its name and value."""
    if kind is None:
        return Record(name, {"name": member, "value": value})
    if not issubclass(kind, enum.Enum):
        raise ValueError(f"{name} is no enum here")
    members = kind.__members__
    if isinstance(member, str) and member in members:
        return members[member]
    if issubclass(kind, enum.Flag) and type(value) is int and value.bit_length() <= 4096:
        return kind(value)
    raise ValueError(f"{name} has no such member here")


READERS: Dict[bytes, Callable[[Any], Any]] = {
    b"O": read,
    b"I": read_member,
    b"C": lambda source: looked_up(source, source.catalog.find_value)[1],
}

"""Decides which classes a message may instantiate.

A message names a class as `module:qualname`, after `+` for the scientist's own and `-` for a
library's. The sender controls an instance's fields, so a library class is used only if it is on an
allow-list or its methods have no side effects.
"""

from __future__ import annotations

import builtins
import enum
import sys
import types

from . import adapters
from .records import is_library, name_of
from .untrusted import imported_class

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Dict, Iterable, Iterator, List, Optional

GENERATED = ("builtins", "abc", "collections", "dataclasses", "enum", "reprlib", "typing")
"""Modules whose bases and generated methods only store, compare and show fields."""
CONSTRUCTORS = ("__init__", "__new__", "__post_init__", "__init_subclass__", "__annotate_func__")
IMPLICIT_HOOKS = ("__del__", "__call__", "__getattr__", "__getattribute__")
HARMLESS = frozenset(
    """abs all any bool bytes complex dict divmod enumerate filter float frozenset hash id int
    isinstance iter len list map max min next NotImplemented pow range repr reversed round set slice
    sorted str sum super tuple type zip""".split()
)
VALUE_TYPES = {
    "builtins": "bool bytearray bytes complex dict float frozenset int list object range set slice "
    "str tuple",
    "collections": "Counter OrderedDict defaultdict deque",
    "datetime": "date datetime time timedelta",
    "decimal": "Decimal",
    "fractions": "Fraction",
}
"""Library classes that may be values, besides their exceptions and NumPy's scalar types."""


def reference_to(kind: type) -> str:
    """The name of a class in a message."""
    return f"{'-' if is_library(kind.__module__) else '+'}{kind.__module__}:{kind.__qualname__}"


def methods_of(kind: type) -> Iterator[Any]:
    """The hand-written methods and descriptors that an existing instance can run."""
    for base in kind.__mro__:
        if base.__module__ in GENERATED and base is not kind or base is object:
            continue
        for name, member in vars(base).items():
            if name in CONSTRUCTORS or isinstance(member, type):
                continue
            parts = [member.__func__ if type(member) in (classmethod, staticmethod) else member]
            if type(member) is property:
                parts = [part for part in (member.fget, member.fset, member.fdel) if part]
            for part in parts:
                if isinstance(part, types.FunctionType):
                    generated = part.__code__.co_filename.startswith(("<string>", "<attrs"))
                    source = part.__globals__.get("__name__")
                    if not generated and source not in GENERATED:
                        yield part
                elif callable(part) or hasattr(type(part), "__get__"):
                    if not is_field_accessor(part):
                        yield part


def is_field_accessor(member: Any) -> bool:
    """Whether a descriptor only gives access to a slot, a tuple's item or `__dict__`."""
    return type(member).__name__ in ("member_descriptor", "getset_descriptor", "_tuplegetter")


def is_pure(code: types.CodeType, scope: Dict[str, Any], kind: type) -> bool:
    """Whether code imports nothing and uses only constants, `math` and harmless built-ins."""
    import dis

    for instruction in dis.get_instructions(code):
        if instruction.opname == "IMPORT_NAME":
            return False
        if instruction.opname in ("LOAD_GLOBAL", "LOAD_NAME"):
            name = instruction.argval
            if name not in scope and name in HARMLESS:
                continue
            value = scope.get(name, vars(builtins).get(name))
            error = isinstance(value, type) and issubclass(value, Exception)
            mathematical = value is sys.modules.get("math") or (
                isinstance(value, types.BuiltinFunctionType) and value.__module__ == "math"
            )
            if not (error or mathematical or value is kind or type(value) in (int, float, str)):
                return False
    inner = (part for part in code.co_consts if isinstance(part, types.CodeType))
    return all(is_pure(part, scope, kind) for part in inner)


def is_passive(kind: type) -> bool:
    """Whether a library class has no implicit hooks, and only methods without side effects."""
    bases = [base for base in kind.__mro__ if base.__module__ != "builtins"]
    if any(name in vars(base) for base in bases for name in IMPLICIT_HOOKS):
        return False
    return all(
        isinstance(method, types.FunctionType)
        and set(method.__code__.co_freevars) <= {"__class__"}
        and is_pure(method.__code__, method.__globals__, kind)
        for method in methods_of(kind)
    )


def is_data_only(kind: type) -> bool:
    """Whether a class is an enum, or a named tuple or dataclass without methods of its own."""
    if issubclass(kind, enum.Enum):
        return True
    declared = any("_fields" in vars(base) for base in kind.__mro__) and issubclass(kind, tuple)
    declared = declared or any("__dataclass_fields__" in vars(base) for base in kind.__mro__)
    return declared and next(methods_of(kind), None) is None and is_passive(kind)


def is_value_type(kind: type) -> bool:
    """Whether a library class may be a value, which the scientist's code could call."""
    if kind.__name__ in VALUE_TYPES.get(kind.__module__, "").split():
        return True
    if kind.__module__ == "numpy":
        return issubclass(kind, sys.modules["numpy"].generic)
    return kind.__module__ in ("builtins", "decimal") and issubclass(kind, Exception)


class Catalog:
    """The classes that one message may use."""

    def __init__(self, classes: Iterable[type]) -> None:
        self.provided = list(classes)
        self.names: Optional[Dict[str, List[type]]] = None

    def candidates(self, name: str) -> List[type]:
        """The provided classes, and those defined inside them, that have this name."""
        if self.names is None:
            self.names = {}
            pending = list(self.provided)
            for kind in pending:
                known = self.names.setdefault(name_of(kind), [])
                if kind not in known:
                    known.append(kind)
                    pending += [
                        part
                        for part in vars(kind).values()
                        if isinstance(part, type)
                        and part.__qualname__ == f"{kind.__qualname__}.{part.__name__}"
                    ]
        return self.names.get(name, [])

    def by_name(self, name: str) -> Optional[type]:
        """The usable provided class with this name, in any module."""
        return unique(name, [kind for kind in self.candidates(name) if is_usable(kind)])

    def find(self, reference: str) -> Optional[type]:
        """The class that a message may instantiate for this reference."""
        module, _, qualname = reference[1:].partition(":")
        name = qualname.rpartition("<locals>.")[2]
        named = self.candidates(name)
        same = [cls for cls in named if (cls.__module__, cls.__qualname__) == (module, qualname)]
        if reference[:1] == "+" and not same:  # the job may come from another script
            same = [kind for kind in named if not is_library(kind.__module__)]
        kind = unique(name, [kind for kind in same if is_usable(kind)])
        if kind is None and reference[:1] == "-":
            kind = adapters.find(module, qualname)
        if kind is None and reference[:1] == "-":
            kind = imported_class(module, qualname)
            return kind if kind and is_library(kind.__module__) and is_data_only(kind) else None
        return kind

    def find_value(self, reference: str) -> type:
        """The class that a message may use as a value under this reference."""
        module, _, qualname = reference[1:].partition(":")
        if reference[:1] == "+":
            kind = self.find(reference)
            if kind is not None and not is_library(kind.__module__):
                return kind
        elif module in VALUE_TYPES or module == "numpy":
            __import__(module)
            kind = imported_class(module, qualname)
            if kind is None and reference == "-numpy:bool":  # its name before NumPy 2
                kind = imported_class(module, "bool_")
            if kind is not None and is_value_type(kind):
                return kind
        raise ValueError(f"the class {qualname[:100]!r} in the result is not defined in your code")


def is_usable(kind: type) -> bool:
    """Whether a message may instantiate a class that the caller provided."""
    return not is_library(kind.__module__) or issubclass(kind, enum.Enum) or is_passive(kind)


def unique(name: str, kinds: List[type]) -> Optional[type]:
    """The only candidate, or None. Raises if the name is ambiguous."""
    if len(kinds) > 1:
        raise ValueError(f"there are several classes called {name}; rename all but one")
    return kinds[0] if kinds else None

"""Constructors for the scientist's modules, functions and classes, called by pickles.

Each is created empty and filled by later steps, so that definitions can refer to one another.
"""

from __future__ import annotations

import builtins
import collections
import enum
import importlib
import sys
import types
import typing
from typing import Any, Dict, List, Optional, Tuple

from .source import Source, compiled, register_source

TABLE: List[Any] = []
"""The program's definitions. Calls refer to them by index."""

CREATED: List[Any] = []
"""Every namespace, function and class that was created: the owners of the program's state."""

MODULES: Dict[str, types.ModuleType] = {}

LIBRARY_OBJECTS: Dict[int, Any] = {}
"""Objects that belong to a library, by id. A variable may refer to one, but does not own it."""


class CannotRebuild(Exception):
    """The function or an argument cannot be restored in the sandbox."""


def lookup(index: int) -> Any:
    """A definition of the program."""
    return TABLE[index]


def ignore(*values: Any) -> None:
    """Discards values that were unpickled for their side effects."""


def resolve(module: str, path: str = "") -> Any:
    """A library's module, or one of its attributes."""
    try:
        result: Any = importlib.import_module(module)
    except ImportError as error:
        raise CannotRebuild(f"the sandbox's Python cannot import {module}: {error}") from error
    for name in path.split(".") if path else ():
        if not hasattr(result, name):
            raise CannotRebuild(f"the sandbox's version of {module} has no {path}")
        result = getattr(result, name)
    LIBRARY_OBJECTS[id(result)] = result
    return result


def new_module(name: str, file: str, package: str) -> types.ModuleType:
    """One of the scientist's modules, importable and with its parent packages."""
    if name not in MODULES:
        MODULES[name] = sys.modules[name] = types.ModuleType(name)
        CREATED.append(vars(MODULES[name]))
        parent, _, last = name.rpartition(".")
        if parent:
            setattr(MODULES.get(parent) or new_module(parent, last, parent), last, MODULES[name])
    module = MODULES[name]
    vars(module).update(__file__=file, __package__=package, __builtins__=builtins)
    if package == name:
        module.__path__ = []
    return module


def new_namespace(name: Optional[str]) -> Dict[str, Any]:
    """Globals that belong to no module, such as those of `exec`."""
    CREATED.append({"__name__": name, "__builtins__": builtins})
    return CREATED[-1]  # type: ignore[no-any-return]


def new_cell() -> types.CellType:
    """An empty closure variable."""
    return types.CellType()


def new_function(fields: Tuple[Any, ...], namespace: Dict[str, Any],
                 cells: Tuple[types.CellType, ...],
                 attributes: Dict[str, Any]) -> types.FunctionType:
    """A function from the fields of its `Source`."""
    source = Source(*fields)
    code = compiled(source)
    register_source(source)
    by_name = dict(zip(source.free, cells))
    closure = tuple(by_name[name] if name in by_name else new_cell() for name in code.co_freevars)
    function = types.FunctionType(code, namespace, None, None, closure)
    for name, value in attributes.items():
        setattr(function, name, value)
    CREATED.append(function)
    return function


def new_class(meta: type, name: str, bases: Tuple[type, ...], body: Dict[str, Any]) -> type:
    """A class. The scientist's creation hooks do not run again: their effects are in the state."""
    created_ids = {id(created) for created in CREATED if isinstance(created, type)}
    parents = {parent for base in bases for parent in base.__mro__ if id(parent) in created_ids}
    hooks = {x: vars(x)["__init_subclass__"] for x in parents if "__init_subclass__" in vars(x)}
    library_meta: Any = next(
        x for x in meta.__mro__ if id(x) not in created_ids and issubclass(x, type)
    )
    for parent in hooks:
        type.__delattr__(parent, "__init_subclass__")
    try:
        namespace = library_meta.__prepare__(name, bases)
        for key, value in body.items():
            namespace[key] = value
        created: type = library_meta.__new__(meta, name, bases, namespace)
        library_meta.__init__(created, name, bases, namespace)
    finally:
        for parent, hook in hooks.items():
            type.__setattr__(parent, "__init_subclass__", hook)
    CREATED.append(created)
    return created


def new_enum(meta: type, name: str, bases: Tuple[type, ...], body: Dict[str, Any],
             members: Dict[str, Tuple[Any, Tuple[Any, ...]]]) -> type:
    """An enum. Each member has its value and the arguments for its mixed-in type, such as int."""

    def create(kind: Any, key: str) -> Any:
        value, arguments = members[key]
        member = (kind._member_type_ if arguments else object).__new__(kind, *arguments)
        member._value_ = value
        return member

    hooks = {"__new__": create, "__init__": ignore} if members else {}
    created = new_class(meta, name, bases, {**body, **hooks, **{key: key for key in members}})
    for key in ("__init__", "__new_member__") if members else ():
        type.__delattr__(created, key)
    assert issubclass(created, enum.Enum)
    return created


def new_named_tuple(name: str, fields: Tuple[str, ...], body: Dict[str, Any]) -> type:
    """A class that `namedtuple` or `NamedTuple` created."""
    created: type = collections.namedtuple(name, fields, rename=True)  # type: ignore[misc]
    for key, value in body.items():
        setattr(created, key, value)
    CREATED.append(created)
    return created


def set_tuple_defaults(kind: Any, defaults: Optional[Tuple[Any, ...]]) -> None:
    """Gives a named tuple its default values."""
    kind.__new__.__defaults__ = defaults


def new_typed_dict(name: str, fields: Dict[str, Any], total: bool) -> Any:
    """A class that `TypedDict` created."""
    return typing.TypedDict(name, fields, total=total)  # type: ignore[operator]


def assign(owner: Any, name: str, value: Any) -> None:
    """Sets a global or an attribute, without calling the scientist's `__setattr__`."""
    if isinstance(owner, dict):
        owner[name] = value
    elif isinstance(owner, type):
        type.__setattr__(owner, name, value)
    else:
        object.__setattr__(owner, name, value)


def make_protocol(kind: Any) -> None:
    """Makes `typing` collect a protocol's members again, after they have been assigned."""
    type(kind).__init__(kind, kind.__name__, kind.__bases__, dict(vars(kind)))
    if getattr(kind, "_is_runtime_protocol", False):
        typing.runtime_checkable(kind)


def make_dataclass(kind: Any, options: Dict[str, bool], fields: Dict[str, Dict[str, Any]]) -> None:
    """Generates a dataclass's methods, which have no source to send."""
    import dataclasses

    markers: Dict[str, Any] = {"_FIELD_INITVAR": dataclasses.InitVar}
    markers["_FIELD_CLASSVAR"] = typing.ClassVar
    hints = dict(getattr(kind, "__annotations__", {}))
    before = {name: value for name, value in vars(kind).items() if "__annotat" not in name}
    assign(kind, "__annotations__", {k: markers.get(x["kind"], object) for k, x in fields.items()})
    for name, field in fields.items():
        field_options = dict(field["options"])
        is_slot = isinstance(getattr(kind, name, None), types.MemberDescriptorType)
        if is_slot and not field_options["init"] and "default" in field_options:
            field_options["default_factory"] = lambda default=field_options.pop("default"): default
        assign(kind, name, dataclasses.field(**field_options))
    dataclasses.dataclass(kind, **options)  # type: ignore[call-overload,unused-ignore]
    for name in fields:
        kind.__dataclass_fields__[name].type = hints.get(name)
        if name in before:
            assign(kind, name, before[name])
        elif name in vars(kind):
            type.__delattr__(kind, name)
    assign(kind, "__annotations__", hints)

"""The reducer for the scientist's classes: a shell with the same bases, then its attributes.

A shell is a class without its attributes. Methods that the standard library generates have no
source and vary by Python version, so dataclasses, enums and named tuples are sent as descriptions.
"""

from __future__ import annotations

import dataclasses
import enum
import types
from typing import Any, Dict, Set, Tuple

from .._sandbox import definitions
from . import hints
from .program import Step
from .scheduler import Scheduler

HEAP_TYPE = 1 << 9

IN_SHELL = ("__module__", "__doc__", "__slots__", "__orig_bases__")

INTERNAL = {
    *IN_SHELL,
    *"""__dict__ __weakref__ __annotations__ __annotate__ __annotate_func__ __annotations_cache__
    __firstlineno__ __static_attributes__ __slotnames__ __type_params__ __parameters__
    __dataclass_fields__ __dataclass_params__ __protocol_attrs__ __non_callable_proto_members__
    __callable_proto_members_only__ _abc_impl __new_member__""".split(),
}
"""Attributes that Python maintains."""

GENERATORS = {"collections", "dataclasses", "enum", "reprlib", "typing"}
"""Modules that put their own functions into the classes that they process."""

ENUM_HOOKS = ("_missing_", "_numeric_repr_", "_boundary_")
FIELD_OPTIONS = ("default", "default_factory", "init", "repr", "hash", "compare")


def reduce_class(pickler: Scheduler, kind: Any) -> Any:
    """The class's shell. Its attributes follow as steps."""
    if type(kind).__name__ == "_TypedDictMeta":
        return definitions.new_typed_dict, (kind.__name__, hints.portable(kind), kind.__total__)
    name = kind.__qualname__.rpartition("<locals>.")[2]
    body = {key: vars(kind)[key] for key in IN_SHELL if key in vars(kind)}
    body["__qualname__"] = kind.__qualname__
    skipped = set(INTERNAL)
    shell = shell_of(pickler, kind, body, skipped)
    annotations = (kind, "__annotations__", hints.portable(kind))
    pickler.early.append(Step(f"the annotations of {name}", definitions.assign, annotations))
    if "__dataclass_fields__" in vars(kind):
        step = Step(f"the fields of {name}", definitions.make_dataclass, (kind, *describe(kind)))
        pickler.late.append(step._replace(rank=len(kind.__mro__)))
    if vars(kind).get("_is_protocol"):
        pickler.late.append(Step(f"the members of {name}", definitions.make_protocol, (kind,), 1))
    for key, value in vars(kind).items():
        if key not in skipped and not is_generated(kind, value):
            pickler.add(f"{name}.{key}", kind, key, value)
    return shell


def shell_of(pickler: Scheduler, kind: Any, body: Dict[str, Any], skipped: Set[str]) -> Any:
    """The constructor of the empty class. Adds the attributes that it creates to `skipped`."""
    if issubclass(kind, enum.Enum):
        skipped.update(key for key in vars(kind) if is_sunder(key) and key not in ENUM_HOOKS)
        skipped.update(kind.__members__, ["__new__"])
        members = {key: describe_member(pickler, key, x) for key, x in kind.__members__.items()}
        return definitions.new_enum, (type(kind), kind.__name__, kind.__bases__, body, members)
    if tuple in kind.__bases__ and "_field_defaults" in vars(kind):
        skipped.update(kind._fields, ["_fields", "_fields_defaults", "__new__"])
        arguments = (kind, kind.__new__.__defaults__)
        pickler.add_step(
            Step(f"{kind.__name__}'s defaults", definitions.set_tuple_defaults, arguments)
        )
        return definitions.new_named_tuple, (kind.__name__, kind._fields, body)
    if type(body.get("__slots__")) not in (tuple, str) and "__slots__" in body:
        body["__slots__"] = tuple(body["__slots__"])
    return definitions.new_class, (type(kind), kind.__name__, kind.__bases__, body)


def is_sunder(name: str) -> bool:
    """Whether `enum` reserves the name."""
    return name[:1] == name[-1:] == "_" and not name.startswith("__")


def describe_member(pickler: Scheduler, name: str, member: Any) -> Tuple[Any, Tuple[Any, ...]]:
    """An enum member's value and content. Attributes that `__init__` gave it follow as steps."""
    for key, value in vars(member).items():
        if not is_sunder(key) and key != "__objclass__":
            step = Step(
                f"{type(member).__name__}.{name}.{key}", definitions.assign, (member, key, value)
            )
            pickler.late.append(step)
    mixed = type(member)._member_type_
    return member._value_, mixed.__getnewargs__(member) if hasattr(mixed, "__getnewargs__") else ()


def is_generated(kind: type, value: Any) -> bool:
    """Whether creating the class in the sandbox creates this attribute, too."""
    if isinstance(value, (types.MemberDescriptorType, types.GetSetDescriptorType)):
        return value.__objclass__ is kind
    function = getattr(value, "__func__", value) if isinstance(value, classmethod) else value
    if not isinstance(function, types.FunctionType):
        return False
    if function.__name__ in ("_dataclass_getstate", "_dataclass_setstate"):
        return False
    if function.__code__.co_filename == "<string>":
        return "__dataclass_fields__" in vars(kind)
    wrapped = getattr(function, "__wrapped__", None)
    if wrapped is not None:
        return is_generated(kind, wrapped)
    return function.__globals__.get("__name__") in GENERATORS and not issubclass(kind, enum.Enum)


def describe(kind: Any) -> Tuple[Dict[str, bool], Dict[str, Dict[str, Any]]]:
    """The options of a dataclass, and the fields that it does not inherit."""
    names = ("init", "repr", "eq", "order", "unsafe_hash", "frozen")
    options = {name: getattr(kind.__dataclass_params__, name) for name in names}
    inherited = [getattr(base, "__dataclass_fields__", {}) for base in kind.__mro__[1:]]
    fields = {}
    for name, field in kind.__dataclass_fields__.items():
        if not any(others.get(name) is field for others in inherited):
            settings = {key: getattr(field, key) for key in FIELD_OPTIONS}
            settings = {key: value
                        for key, value in settings.items() if value is not dataclasses.MISSING}
            settings["metadata"] = dict(field.metadata)
            if getattr(field, "kw_only", False) is True:
                settings["kw_only"] = True
            fields[name] = {"kind": field._field_type.name, "options": settings}
    return options, fields

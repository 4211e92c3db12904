"""Converts annotations, so that a type hint alone never makes the sandbox import a library."""

from __future__ import annotations

import enum
import sys
import typing
from typing import Any, Dict


def portable(owner: Any) -> Dict[str, Any]:
    """The annotations of a function or class; hints that use libraries become strings."""
    if sys.version_info >= (3, 14):
        import annotationlib

        result = annotationlib.get_annotations(owner, format=annotationlib.Format.FORWARDREF)
    elif isinstance(owner, type):
        result = vars(owner).get("__annotations__", {})
    else:
        result = owner.__annotations__
    return {name: hint if is_portable(hint) else as_text(hint) for name, hint in result.items()}


def is_portable(hint: Any) -> bool:
    """Whether the hint consists of built-in types, enums and dataclasses."""
    if hint is None or hint is ... or hint is Any or isinstance(hint, str):
        return True
    origin = typing.get_origin(hint)
    if origin is not None:
        modules = ("builtins", "typing", "types", "collections", "collections.abc")
        return origin.__module__ in modules and all(map(is_portable, typing.get_args(hint)))
    if not isinstance(hint, type):
        return False
    is_record = issubclass(hint, enum.Enum) or hasattr(hint, "__dataclass_fields__")
    return hint.__module__ == "builtins" or is_record


def as_text(hint: Any) -> str:
    """A hint as source text."""
    return str(
        getattr(hint, "__forward_arg__", None) or getattr(hint, "__qualname__", None) or hint
    )

"""Annotations for the sandbox. One must not make a function need a library that it never uses."""

from __future__ import annotations

import enum
import sys
import typing
from typing import Any, Dict


def portable(owner: Any) -> Dict[str, Any]:
    """The annotations of a function or class; those that name libraries become text."""
    if sys.version_info >= (3, 14):
        import annotationlib

        found = annotationlib.get_annotations(owner, format=annotationlib.Format.FORWARDREF)
    elif isinstance(owner, type):
        found = vars(owner).get("__annotations__", {})
    else:
        found = owner.__annotations__
    return {name: hint if is_portable(hint) else as_text(hint) for name, hint in found.items()}


def is_portable(hint: Any) -> bool:
    """Whether the hint consists of built-in types, enums and dataclasses."""
    if hint is None or hint is ... or hint is Any or isinstance(hint, str):
        return True
    origin = typing.get_origin(hint)
    if origin is not None:
        homes = ("builtins", "typing", "types", "collections", "collections.abc")
        return origin.__module__ in homes and all(map(is_portable, typing.get_args(hint)))
    if not isinstance(hint, type):
        return False
    is_record = issubclass(hint, enum.Enum) or hasattr(hint, "__dataclass_fields__")
    return hint.__module__ == "builtins" or is_record


def as_text(hint: Any) -> str:
    """A hint as one would write it."""
    return str(
        getattr(hint, "__forward_arg__", None) or getattr(hint, "__qualname__", None) or hint
    )

"""Handles the names and texts of an untrusted message."""

from __future__ import annotations

import sys
import types

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Optional

ORDINARY = ("__notes__", "__doc__", "__name__", "__version__")
"""Names with double underscores that are only data."""


def sanitize(text: str) -> str:
    """Untrusted text without the characters that control a terminal."""
    return "".join(item if item.isprintable() or item in "\n\t" else "\ufffd" for item in text)


def imported_class(module: str, qualname: str) -> Optional[type]:
    """A class of an already imported module. Triggers no import and no `__getattr__`."""
    owner: Any = sys.modules.get(module)
    for name in qualname.split("."):
        if not issubclass(type(owner), (types.ModuleType, type)):
            return None
        lookup: Any = type if issubclass(type(owner), type) else object
        owner = lookup.__getattribute__(owner, "__dict__").get(name)
    return owner if issubclass(type(owner), type) else None


def is_special(name: str) -> bool:
    """Whether a field's name could change how Python or a library treats the object."""
    special = len(name) > 4 and name.startswith("__") and name.endswith("__")
    return special and name not in ORDINARY and not name.startswith("__pydantic_")

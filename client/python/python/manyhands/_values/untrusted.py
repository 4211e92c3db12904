"""Handles the names and texts of an untrusted message."""

from __future__ import annotations

import sys
import types

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Optional

ORDINARY = ("__notes__", "__doc__", "__name__", "__version__")
"""Names with double underscores that are only data."""


def plain(text: str) -> str:
    """Untrusted text without the characters that control a terminal."""
    return "".join(one if one.isprintable() or one in "\n\t" else "\ufffd" for one in text)


def imported_class(module: str, qualname: str) -> Optional[type]:
    """A class of an already imported module. Triggers no import and no `__getattr__`."""
    found: Any = sys.modules.get(module)
    for name in qualname.split("."):
        if not issubclass(type(found), (types.ModuleType, type)):
            return None
        lookup: Any = type if issubclass(type(found), type) else object
        found = lookup.__getattribute__(found, "__dict__").get(name)
    return found if issubclass(type(found), type) else None


def is_special(name: str) -> bool:
    """Whether a field's name could change how Python or a library treats the object."""
    special = len(name) > 4 and name.startswith("__") and name.endswith("__")
    return special and name not in ORDINARY and not name.startswith("__pydantic_")

"""Imports the library that a value needs, when such a value is first read."""

from __future__ import annotations

import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def required(module: str, value: str) -> Any:
    """Imports a module, or raises a `ValueError` with advice. `module` must be a trusted name."""
    try:
        __import__(module)
    except ImportError:
        package = module.partition(".")[0]
        raise ValueError(f"this value contains {value}: install {package} to read it") from None
    return sys.modules[module]

"""Replaces what Numba has compiled with its Python source."""

from __future__ import annotations

from typing import Any

from .._sandbox.numba import vectorized
from .._sandbox.objects import same
from .._values import CannotTravel
from .program import Program

WARNING = (
    "the sandbox has no Numba, so its functions run as Python: they are much slower, their "
    "integers do not wrap at 64 bits, and the signatures of jit do not convert values"
)

MODULE = b"from manyhands._sandbox.numba import install\ninstall()\n"
"""The source of the sandbox's module `numba`."""


def reduce(program: Program, value: Any) -> Any:
    """Reduces an object whose type is Numba's, or returns NotImplemented."""
    kind = type(value)
    if kind.__module__.startswith("numba.experimental.jitclass"):
        name = (value if isinstance(value, type) else kind).__name__
        raise CannotTravel(f"{name} is a Numba jitclass, which cannot be sent; remove @jitclass")
    if kind.__name__ == "DUFunc":
        program.hazards.setdefault(WARNING)
        program.require("numpy", value.__name__)
        # The codes of C's `long` have 32 bits in some runtimes.
        loops = [loop.replace("l", "q").replace("L", "Q") for loop in value.types]
        return vectorized, (value._dispatcher.py_func, loops if value._frozen else [])
    if hasattr(value, "py_func"):
        program.hazards.setdefault(WARNING)
        return same, (value.py_func,)
    return NotImplemented

"""Replaces what Numba has compiled with its Python source."""

from __future__ import annotations

from typing import Any, Tuple

from .._sandbox.numba import DTYPES, Type
from .._sandbox.objects import same
from .._sandbox.stand_ins import StandIn
from .._sandbox.ufuncs import Generalized, Vectorized
from .._values import CannotTravel
from .program import Program

WARNING = (
    "the sandbox has no Numba, so its functions run as Python: they are much slower, their "
    "integers overflow differently, and the signatures of jit do not convert values"
)

MODULE = b"from manyhands._sandbox.numba import install\ninstall()\n"
"""The source of the sandbox's module `numba`."""


def reduce(program: Program, value: Any) -> Any:
    """Reduces an object whose type is Numba's."""
    kind = type(value)
    if kind.__module__.startswith("numba.experimental.jitclass"):
        name = (value if isinstance(value, type) else kind).__name__
        raise CannotTravel(f"{name} is a Numba jitclass, which cannot be sent; remove @jitclass")
    program.hazards.setdefault(WARNING)
    if kind.__module__.startswith("numba.core.types."):
        return Type, operand(value)
    if kind.__module__.startswith("numba.typed.") and kind.__name__ in ("Dict", "List"):
        return same, (dict(value) if kind.__name__ == "Dict" else list(value),)
    if kind.__name__ in ("DUFunc", "GUFunc"):
        program.require("numpy", value.__name__)
        return reduce_ufunc(value)
    if hasattr(value, "py_func"):
        return same, (value.py_func,)
    return StandIn, (f"it needs a {kind.__name__} of Numba, which the sandbox lacks",)


def operand(kind: Any) -> Tuple[str, bool]:
    """The dtype of one of Numba's types if it has one, and whether it is an array."""
    is_array = hasattr(kind, "ndim")
    name = str(kind.dtype if is_array else kind)
    return name if name in (*DTYPES, "bool") else "", is_array


def reduce_ufunc(ufunc: Any) -> Any:
    """The signatures of a dynamic ufunc only record its earlier calls."""
    function = ufunc._dispatcher.py_func
    if type(ufunc).__name__ == "GUFunc":
        signatures = [] if ufunc.is_dynamic else ufunc.gufunc_builder._sigs
        loops = [list(map(operand, signature.args)) for signature in signatures]
        return Generalized, (function, loops, ufunc.gufunc_builder.signature)
    # The codes of C's `long` have 32 bits in some runtimes.
    codes = [it.replace("l", "q").replace("L", "Q").replace("->", "") for it in ufunc.types]
    loops = [[(code, False) for code in loop] for loop in codes if ufunc._frozen]
    return Vectorized, (function, loops)

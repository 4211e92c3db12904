"""Polynomials, splines and operators of NumPy and SciPy, rebuilt by their public constructors."""

from __future__ import annotations

import sys

from . import buffers
from .dtypes import AXES_MAX
from .libraries import required
from .untrusted import imported_class

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Optional

    from .decoder import Decoder
    from .encoder import Encoder, Writer

SERIES = ("Polynomial", "Chebyshev", "Legendre", "Laguerre", "Hermite", "HermiteE")
PIECEWISE = (
    "PPoly", "BPoly", "CubicSpline", "CubicHermiteSpline", "PchipInterpolator",
    "Akima1DInterpolator",
)
CLASSES = {
    "poly1d": ("numpy", "coeffs variable"),
    "LbfgsInvHessProduct": ("scipy.optimize", "sk yk"),
    "BSpline": ("scipy.interpolate", "t c k extrapolate axis"),
    **{name: ("numpy.polynomial", "coef domain window symbol") for name in SERIES},
    **{name: ("scipy.interpolate", "c x extrapolate axis") for name in PIECEWISE},
}
"""The public module of each class, and the attributes that determine an instance."""


def writer_for(kind: type) -> Optional[Writer]:
    """The writer for one of `CLASSES`."""
    name = kind.__name__
    return write if name in CLASSES and imported_class(CLASSES[name][0], name) is kind else None


def write(enc: Encoder, value: Any) -> None:
    """Writes a class's name and the attributes."""
    if not enc.seen(value):
        name = type(value).__name__
        enc.out += b"J"
        enc.parts(value, (name, *(getattr(value, part, "x") for part in CLASSES[name][1].split())))


def read(dec: Decoder) -> Any:
    """Reads one of `CLASSES`."""
    at = dec.at - 1
    numpy = buffers.load()
    parts = dec.parts()
    if type(parts) is not tuple or parts[0] not in CLASSES:
        raise ValueError("a polynomial, spline or linear operator is malformed")
    name, *parts = parts
    for part in parts:
        if type(part) is numpy.ndarray:
            cells = set(map(type, part.flat)) if part.dtype.hasobject else set()
            numeric = part.dtype.kind in "biufcO" and all(map(is_number, cells))
        else:
            numeric = part is None or type(part) is str or is_number(type(part))
        if not numeric:
            raise ValueError(f"a {name} has parts that are not numbers")
    module = required(CLASSES[name][0], f"a {name}")
    return dec.memoize(at, build(module, name, *parts))


def is_number(kind: type) -> bool:
    """Whether a type is one of the common numbers."""
    if kind.__module__ == "numpy":
        return issubclass(kind, (sys.modules["numpy"].number, sys.modules["numpy"].bool_))
    return kind in (bool, int, float, complex) or kind.__name__ in ("Fraction", "Decimal", "mpf")


def build(module: Any, name: str, first: Any, *more: Any) -> Any:
    """An instance from its attributes."""
    kind = getattr(module, name)
    if type(first) is not sys.modules["numpy"].ndarray:
        raise ValueError(f"a {name} is malformed")
    if name == "poly1d":
        return kind(first, variable=more[0])
    if name in SERIES:
        domain, window, symbol = more
        return kind(first, domain, window, **({} if symbol == "x" else {"symbol": symbol}))
    if name == "LbfgsInvHessProduct":
        return kind(first, *more)
    # The stored coefficients have the interpolation axis first, whatever `axis` says.
    *data, extrapolate, axis = more
    if type(axis) is not int or not 0 <= axis < AXES_MAX:
        raise ValueError(f"a {name} has a malformed axis")
    if name == "BSpline":
        checked = kind(first, *data, extrapolate)
        return kind.construct_fast(checked.t, checked.c, checked.k, checked.extrapolate, axis)
    checked = module.PPoly(first, *data, extrapolate)
    return kind.construct_fast(checked.c, checked.x, checked.extrapolate, axis)

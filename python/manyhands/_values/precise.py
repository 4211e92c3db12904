"""Encodes mpmath numbers and matrices exactly, regardless of the working precision."""

from __future__ import annotations

import sys

from .libraries import required
from .refusal import CannotTravel

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Optional, Tuple

    from .decoder import Decoder
    from .encoder import Encoder, Writer

SPECIAL = ("fzero", "finf", "fninf", "fnan")


def writer_for(kind: type) -> Optional[Writer]:
    """The writer for a number or matrix of mpmath's default context."""
    mpmath = sys.modules.get("mpmath")
    if mpmath is None or not kind.__module__.startswith("mpmath"):
        return None
    if kind is mpmath.pi.__class__:
        return refuse_constant
    return write if kind in (mpmath.mpf, mpmath.mpc, mpmath.matrix) else None


def refuse_constant(enc: Encoder, value: Any) -> None:
    """Refuses a constant such as `mp.pi`, which has no digits until it is used."""
    raise CannotTravel("an mpmath constant cannot be sent; evaluate it, as in +mp.pi")


def plain_real(raw: Tuple[Any, ...]) -> Any:
    """A raw mpf as a signed mantissa and an exponent, or the name of a special value."""
    sign, mantissa, exponent, _ = raw
    if mantissa:
        return -int(mantissa) if sign else int(mantissa), int(exponent)
    library = sys.modules["mpmath"].libmp
    return next(name for name in SPECIAL if tuple(raw) == getattr(library, name))


def raw_real(plain: Any) -> Any:
    """The raw mpf for a result of `plain_real`."""
    library = load().libmp
    if type(plain) is str and plain in SPECIAL:
        return getattr(library, plain)
    if type(plain) is not tuple or list(map(type, plain)) != [int, int] or not plain[0] & 1:
        raise ValueError("an mpmath number is malformed")
    mantissa, exponent = plain
    return int(mantissa < 0), library.MPZ(abs(mantissa)), exponent, mantissa.bit_length()


def write(enc: Encoder, value: Any) -> None:
    """Writes a real number, a complex number or a matrix."""
    mpmath = sys.modules["mpmath"]
    parts: Tuple[Any, ...]
    if type(value) is mpmath.mpf:
        parts = "mpf", plain_real(value._mpf_)
    elif type(value) is mpmath.mpc:
        parts = ("mpc", *map(plain_real, value._mpc_))
    elif enc.seen(value):
        return
    else:
        cells = [value[row, column] for row in range(value.rows) for column in range(value.cols)]
        parts = "matrix", value.rows, value.cols, cells
    enc.out += b"m"
    enc.parts(value, parts)


def load() -> Any:
    """The mpmath module."""
    return required("mpmath", "an mpmath number")


def read(dec: Decoder) -> Any:
    """Reads a real number, a complex number or a matrix."""
    at = dec.at - 1
    mpmath = load()
    parts = dec.parts()
    if type(parts) is not tuple or parts[0] not in ("mpf", "mpc", "matrix"):
        raise ValueError("an mpmath number is malformed")
    if parts[0] == "mpf":
        return mpmath.mp.make_mpf(raw_real(parts[1]))
    if parts[0] == "mpc":
        return mpmath.mp.make_mpc((raw_real(parts[1]), raw_real(parts[2])))
    _, rows, columns, cells = parts
    if (
        (type(rows), type(columns), type(cells)) != (int, int, list)
        or min(rows, columns) < 0
        or rows * columns != len(cells)
        or not set(map(type, cells)) <= {mpmath.mpf, mpmath.mpc}
    ):
        raise ValueError("an mpmath matrix is malformed")
    dec.charge_implicit(rows + columns)
    result = mpmath.matrix(rows, columns)
    for position, cell in enumerate(cells):
        result[divmod(position, columns)] = cell
    return dec.memoize(at, result)

"""The numbers and matrices of mpmath, bit for bit and whatever the working precision is."""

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


def refuse_constant(to: Encoder, value: Any) -> None:
    """Refuses a constant such as `mp.pi`, which has no digits until it is used."""
    raise CannotTravel("a constant of mpmath cannot travel; evaluate it, as in +mp.pi")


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
        raise ValueError("a number of mpmath is malformed")
    mantissa, exponent = plain
    return int(mantissa < 0), library.MPZ(abs(mantissa)), exponent, mantissa.bit_length()


def write(to: Encoder, value: Any) -> None:
    """Writes a real number, a complex number or a matrix."""
    mpmath = sys.modules["mpmath"]
    parts: Tuple[Any, ...]
    if type(value) is mpmath.mpf:
        parts = "mpf", plain_real(value._mpf_)
    elif type(value) is mpmath.mpc:
        parts = ("mpc", *map(plain_real, value._mpc_))
    elif to.seen(value):
        return
    else:
        cells = [value[row, column] for row in range(value.rows) for column in range(value.cols)]
        parts = "matrix", value.rows, value.cols, cells
    to.out += b"m"
    to.parts(value, parts)


def load() -> Any:
    """The mpmath module."""
    return required("mpmath", "a number of mpmath")


def read(source: Decoder) -> Any:
    """Reads what `write` wrote."""
    at = source.at - 1
    mpmath = load()
    parts = source.parts()
    if type(parts) is not tuple or parts[0] not in ("mpf", "mpc", "matrix"):
        raise ValueError("a number of mpmath is malformed")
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
        raise ValueError("a matrix of mpmath is malformed")
    source.charge_implicit(rows + columns)
    made = mpmath.matrix(rows, columns)
    for position, cell in enumerate(cells):
        made[divmod(position, columns)] = cell
    return source.keep(at, made)

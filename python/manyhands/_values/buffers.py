"""Encodes NumPy arrays with fixed-size items as raw memory."""

from __future__ import annotations

import math
import sys

from .dtypes import AXES_MAX, describe, describe_exactly, packed_type, read_type
from .libraries import required
from .refusal import CannotTravel

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, List, Tuple

    from .decoder import Decoder
    from .encoder import Encoder


def load() -> Any:
    """Imports NumPy, or raises a `ValueError` that says to install it."""
    return required("numpy", "a NumPy array")


def write_numbers(enc: Encoder, kind: type, values: Any) -> bool:
    """Writes many NumPy numbers of one kind as an array; False if the kind has no fixed size."""
    numpy = sys.modules["numpy"]
    if not issubclass(kind, (numpy.number, numpy.bool_)) or kind is numpy.timedelta64:
        return False
    enc.out += b"n"
    write_buffer(numpy, enc, numpy.array(values, dtype=kind))
    return True


def read_numbers(dec: Decoder) -> List[Any]:
    array = read_buffer(load(), dec)
    if array.ndim != 1 or array.dtype.kind not in "biufc":
        raise ValueError("a list of numbers is malformed")
    return list(array)


def is_fortran(array: Any) -> bool:
    """Whether an array is written in Fortran order."""
    return bool(array.ndim > 1 and array.flags.f_contiguous and not array.flags.c_contiguous)


def write_buffer(numpy: Any, enc: Encoder, array: Any) -> None:
    """Writes type, order, shape and memory."""
    fortran = is_fortran(array)
    kind = packed_type(numpy, array.dtype)
    if not kind.itemsize:
        raise CannotTravel("an array with zero-size items cannot be sent; send its shape instead")
    if kind.names is not None:
        exact = describe_exactly(numpy, array.dtype)
        if exact != describe_exactly(numpy, kind):
            enc.out += b"="
            enc.parts(None, exact)
    enc.parts(None, describe(kind))
    array = array.astype(kind, order="K", copy=False)
    enc.out += b"F" if fortran else b"C"
    enc.write(tuple(map(int, array.shape)))
    flat = numpy.ascontiguousarray(array.T if fortran else array).reshape(-1)
    flat = canonical_nans(numpy, flat)
    enc.check_size(flat.nbytes)
    enc.count(flat.nbytes)
    enc.out += flat.view(numpy.uint8).data


def canonical_nans(numpy: Any, flat: Any) -> Any:
    """Returns the array with every NaN canonicalised to one bit pattern."""
    if flat.dtype.names is not None:
        if any(has_floats(flat.dtype[name]) for name in flat.dtype.names):
            flat = flat.copy()
            for name in flat.dtype.names:
                flat[name] = canonical_nans(numpy, flat[name])
        return flat
    if flat.dtype.kind == "c":
        floats = numpy.ascontiguousarray(flat).view(f"<f{flat.itemsize // 2}")
        return canonical_nans(numpy, floats).view(flat.dtype)
    if flat.dtype.kind != "f":
        return flat
    is_nan = numpy.isnan(flat)
    if is_nan.any():
        flat = flat.copy()
        flat[is_nan] = math.nan
    return flat


def has_floats(kind: Any) -> bool:
    """Whether there may be a NaN in a field of this type."""
    if kind.names is not None:
        return any(has_floats(kind[name]) for name in kind.names)
    return bool(kind.base.kind in "fc")


def read_buffer(numpy: Any, dec: Decoder, exact: Any = None) -> Any:
    """Reads type, order, shape and memory. `exact` is the layout of a structured array."""
    kind = read_type(numpy, dec.parts())
    order = dec.take(1)
    shape = read_shape(dec)
    size = dec.count()
    if order not in (b"C", b"F") or not kind.itemsize or math.prod(shape) * kind.itemsize != size:
        raise ValueError("an array's size does not match its shape")
    array = numpy.frombuffer(dec.view(size), kind, -1) if size else numpy.empty(0, kind)
    array = array.copy()
    check(numpy, array)
    if sys.byteorder == "big":
        array = array.astype(kind.newbyteorder("="))
    if exact is not None:
        if exact.names is None or packed_type(numpy, exact) != kind:
            raise ValueError("a structured array's field offsets do not match its dtype")
        dec.charge(len(array) * exact.itemsize // 16)
        packed, array = array, numpy.zeros(len(array), exact)
        array[...] = packed
        check(numpy, array)  # fields may overlap
    return array.reshape(shape[::-1]).T if order == b"F" else array.reshape(shape)


def check(numpy: Any, array: Any) -> None:
    """Rejects bit patterns that are invalid for the dtype and could break NumPy later."""
    if array.dtype.names is not None:
        for name in array.dtype.names:
            check(numpy, array[name])
    elif array.dtype.kind == "b" and (array.view(numpy.uint8) > 1).any():
        raise ValueError("a boolean array has values other than 0 and 1")
    elif array.dtype.kind == "U" and array.size:
        codes = numpy.ascontiguousarray(array).reshape(-1).view(array.dtype.str[0] + "u4")
        if codes.size and codes.max() > sys.maxunicode:
            raise ValueError("a string array has invalid code points")


def read_shape(dec: Decoder) -> Tuple[int, ...]:
    shape = dec.parts()
    if not isinstance(shape, tuple) or len(shape) > AXES_MAX:
        raise ValueError("an array's shape is missing or has too many axes")
    if not all(type(side) is int and 0 <= side < 2**48 for side in shape):
        raise ValueError("an array's shape is malformed")
    if 0 in shape:
        dec.charge_implicit(math.prod(side or 1 for side in shape))
    return shape

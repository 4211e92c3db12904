"""NumPy arrays whose items have a fixed size, which travel as raw memory."""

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
    """NumPy, or a plain word that it is missing."""
    return required("numpy", "a NumPy array")


def write_numbers(to: Encoder, kind: type, values: Any) -> bool:
    """Writes many NumPy numbers of one kind as an array; False if the kind has no fixed size."""
    numpy = sys.modules["numpy"]
    if not issubclass(kind, (numpy.number, numpy.bool_)) or kind is numpy.timedelta64:
        return False
    to.out += b"n"
    write_buffer(numpy, to, numpy.array(values, dtype=kind))
    return True


def read_numbers(source: Decoder) -> List[Any]:
    """Many NumPy numbers."""
    array = read_buffer(load(), source)
    if array.ndim != 1 or array.dtype.kind not in "biufc":
        raise ValueError("a list of numbers is malformed")
    return list(array)


def is_turned(array: Any) -> bool:
    """Whether an array is written in Fortran order."""
    return bool(array.ndim > 1 and array.flags.f_contiguous and not array.flags.c_contiguous)


def write_buffer(numpy: Any, to: Encoder, array: Any) -> None:
    """Writes type, order, shape and memory."""
    turned = is_turned(array)
    kind = packed_type(numpy, array.dtype)
    if not kind.itemsize:
        raise CannotTravel("an array whose items have no size cannot travel; use its shape")
    if kind.names is not None:
        exact = describe_exactly(numpy, array.dtype)
        if exact != describe_exactly(numpy, kind):
            to.out += b"="
            to.parts(None, exact)
    to.parts(None, describe(kind))
    array = array.astype(kind, order="K", copy=False)
    to.out += b"F" if turned else b"C"
    to.put(tuple(map(int, array.shape)))
    flat = numpy.ascontiguousarray(array.T if turned else array).reshape(-1)
    flat = one_nan(numpy, flat)
    to.room(flat.nbytes)
    to.count(flat.nbytes)
    to.out += flat.view(numpy.uint8).data


def one_nan(numpy: Any, flat: Any) -> Any:
    """The same numbers with one pattern of bits for every NaN."""
    if flat.dtype.names is not None:
        if any(has_floats(flat.dtype[name]) for name in flat.dtype.names):
            flat = flat.copy()
            for name in flat.dtype.names:
                flat[name] = one_nan(numpy, flat[name])
        return flat
    if flat.dtype.kind == "c":
        return one_nan(numpy, numpy.ascontiguousarray(flat).view(f"<f{flat.itemsize // 2}")).view(flat.dtype)
    if flat.dtype.kind != "f":
        return flat
    wrong = numpy.isnan(flat)
    if wrong.any():
        flat = flat.copy()
        flat[wrong] = math.nan
    return flat


def has_floats(kind: Any) -> bool:
    """Whether there may be a NaN in a field of this type."""
    if kind.names is not None:
        return any(has_floats(kind[name]) for name in kind.names)
    return bool(kind.base.kind in "fc")


def read_buffer(numpy: Any, source: Decoder, exact: Any = None) -> Any:
    """Reads type, order, shape and memory. `exact` is the layout of a structured array."""
    kind = read_type(numpy, source.parts())
    order = source.take(1)
    shape = read_shape(source)
    size = source.count()
    if order not in (b"C", b"F") or not kind.itemsize or math.prod(shape) * kind.itemsize != size:
        raise ValueError("an array has another size than its shape says")
    array = numpy.frombuffer(source.view(size), kind, -1) if size else numpy.empty(0, kind)
    array = array.copy()
    check(numpy, array)
    if sys.byteorder == "big":
        array = array.astype(kind.newbyteorder("="))
    if exact is not None:
        if exact.names is None or packed_type(numpy, exact) != kind:
            raise ValueError("an array's layout does not fit its fields")
        source.charge(len(array) * exact.itemsize // 16)
        packed, array = array, numpy.zeros(len(array), exact)
        array[...] = packed
        check(numpy, array)  # fields may overlap
    return array.reshape(shape[::-1]).T if order == b"F" else array.reshape(shape)


def check(numpy: Any, array: Any) -> None:
    """Refuses memory that no array of this type has, on which NumPy would stumble later."""
    if array.dtype.names is not None:
        for name in array.dtype.names:
            check(numpy, array[name])
    elif array.dtype.kind == "b" and (array.view(numpy.uint8) > 1).any():
        raise ValueError("an array of truth values has others")
    elif array.dtype.kind == "U" and array.size:
        letters = numpy.ascontiguousarray(array).reshape(-1).view(array.dtype.str[0] + "u4")
        if letters.size and letters.max() > sys.maxunicode:
            raise ValueError("an array of text has characters that don't exist")


def read_shape(source: Decoder) -> Tuple[int, ...]:
    """Reads a shape."""
    shape = source.parts()
    if not isinstance(shape, tuple) or len(shape) > AXES_MAX:
        raise ValueError("an array has no shape")
    if not all(type(side) is int and 0 <= side < 2**48 for side in shape):
        raise ValueError("an array's shape is malformed")
    if 0 in shape:
        source.charge_implicit(math.prod(side or 1 for side in shape))
    return shape

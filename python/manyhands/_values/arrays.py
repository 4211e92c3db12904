"""Encodes NumPy's arrays and scalars as a dtype, a shape and their memory.

Memory is sent little-endian and without padding. An array of numbers is decoded in native byte
order; a structured array keeps its exact layout.
"""

from __future__ import annotations

import math
import sys

from . import sequences
from .buffers import is_fortran, load, read_buffer, read_shape, write_buffer
from .dtypes import AXES_MAX, describe_exactly, packed_type, read_exact_type, read_type
from .hashing import charge_hashing
from .refusal import CannotTravel

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Optional

    from .decoder import Decoder
    from .encoder import Encoder, Writer

CLASSES = {b"a": "ndarray", b"x": "matrix", b"r": "recarray", b"p": "memmap"}


def writer_for(kind: type) -> Optional[Writer]:
    """The writer for one of NumPy's own array, scalar and dtype classes."""
    numpy = sys.modules.get("numpy")
    if numpy is None or kind.__module__.partition(".")[0] != "numpy":
        return None
    if issubclass(kind, numpy.dtype):
        return write_dtype
    if issubclass(kind, numpy.generic):
        return write_scalar
    if any(kind is getattr(numpy, name) for name in CLASSES.values()):
        return write
    if kind.__name__ == "MaskedConstant":
        return lambda enc, value: enc.out.extend(b"A-")
    return write_masked if kind.__name__ == "MaskedArray" else None


def write(enc: Encoder, value: Any) -> None:
    if enc.seen(value):
        return
    numpy = sys.modules["numpy"]
    tag = next(tag for tag, name in CLASSES.items() if type(value) is getattr(numpy, name))
    enc.out += b"A" + tag
    if tag != b"a":
        enc.unfinished.add(id(value))
    write_array(numpy, enc, numpy.asarray(value))
    enc.unfinished.discard(id(value))


def write_dtype(enc: Encoder, value: Any) -> None:
    numpy = sys.modules["numpy"]
    if value.kind not in "OT":
        packed_type(numpy, value)  # refuses fields that are objects
    enc.out += b"Ad"
    enc.parts(value, describe_exactly(numpy, value))


def write_scalar(enc: Encoder, value: Any) -> None:
    numpy = sys.modules["numpy"]
    enc.out += b"As"
    write_array(numpy, enc, numpy.array(value))


def write_masked(enc: Encoder, value: Any) -> None:
    """Writes a masked array with the data under its mask and its fill value."""
    if enc.seen(value):
        return
    numpy = sys.modules["numpy"]
    fill = None if value._fill_value is None else numpy.asarray(value._fill_value)
    enc.out += b"AM"
    enc.parts(value, (value.data, numpy.ma.getmaskarray(value), fill, bool(value.hardmask)))


def write_array(numpy: Any, enc: Encoder, array: Any) -> None:
    """Writes type, order, shape and memory."""
    if array.ndim > AXES_MAX:
        raise CannotTravel(f"an array with more than {AXES_MAX} axes cannot be sent; reshape it")
    if array.dtype.kind in "OT":
        write_objects(numpy, enc, array, is_fortran(array))
    else:
        write_buffer(numpy, enc, array)


def write_objects(numpy: Any, enc: Encoder, array: Any, fortran: bool) -> None:
    """Writes an array of Python objects or variable-length strings as items with a shape."""
    if array.dtype.kind == "T":
        enc.out += b"="
        enc.parts(None, describe_exactly(numpy, array.dtype))
    enc.out += b"o" if fortran else b"O"
    enc.write(tuple(map(int, array.shape)))
    enc.out += b"l"
    sharing, enc.sharing = enc.sharing, True
    enc.finish(sequences.write_items(enc, array.ravel("F" if fortran else "C").tolist()))
    enc.sharing = sharing


def read(dec: Decoder) -> Any:
    """Reads an array, a scalar or a data type."""
    at = dec.at - 1
    tag = dec.take(1)
    numpy = load()
    if tag == b"t":
        return read_type(numpy, dec.parts())
    if tag == b"d":
        return read_exact_type(numpy, dec.parts())
    if tag == b"-":
        return numpy.ma.masked
    if tag == b"M":
        return dec.memoize(at, masked(numpy, dec, *dec.parts()))
    array = read_array(dec, at if tag == b"a" else -1)
    if tag == b"a":
        return dec.memoize(at, array)
    if tag == b"s" and array.ndim == 0 and not array.dtype.hasobject:
        return array[()]
    if tag in CLASSES and (tag != b"x" or array.ndim == 2):
        return dec.memoize(at, array.view(getattr(numpy, CLASSES[tag])))
    if tag == b"m":
        return masked(numpy, dec, array, read_array(dec), None, False)
    raise ValueError("an array is malformed")


def masked(numpy: Any, dec: Decoder, data: Any, mask: Any, fill: Any, hard: Any) -> Any:
    """A masked array."""
    if not isinstance(data, numpy.ndarray) or type(mask) is not numpy.ndarray:
        raise ValueError("a masked array is malformed")
    dec.charge(data.itemsize)  # an empty array's default fill value has this size, too
    if mask.shape != data.shape or mask.dtype != numpy.ma.make_mask_descr(data.dtype):
        raise ValueError("a masked array's mask does not match its data")
    result = numpy.ma.MaskedArray(data, mask, hard_mask=hard is True)
    if fill is not None:
        if type(fill) is not numpy.ndarray or fill.ndim:
            raise ValueError("a masked array's fill value is malformed")
        result._fill_value = fill  # the setter rejects NumPy's own default for narrow integers
    return result


def read_array(dec: Decoder, at: int = -1) -> Any:
    """Reads type, order, shape and memory. Cells may refer to the array by the offset `at`."""
    numpy = load()
    exact = None
    if dec.data[dec.at:dec.at + 1] == b"=":
        dec.take(1)
        exact = read_exact_type(numpy, dec.parts())
    if dec.data[dec.at:dec.at + 1] in (b"O", b"o"):
        return read_objects(numpy, dec, at, exact)
    return read_buffer(numpy, dec, exact)


def read_objects(numpy: Any, dec: Decoder, at: int, exact: Any) -> Any:
    """Reads an array of Python objects, or of strings of the type `exact`."""
    order = "F" if dec.take(1) == b"o" else "C"
    shape = read_shape(dec)
    size = math.prod(shape)
    if dec.take(1) != b"l" or size > len(dec.data) - dec.at:
        raise ValueError("an array's size does not match its shape")
    dec.charge(size)  # nested arrays could each claim the rest of the message
    flat = numpy.empty(size, object)
    array = flat.reshape(shape, order=order)
    if exact is None and at >= 0:
        dec.memoize(at, array)
    sharing, dec.sharing = dec.sharing, True
    items = dec.finish(sequences.read_items(dec, []))
    dec.sharing = sharing
    if len(items) != size:
        raise ValueError("an array's size does not match its shape")
    if not sharing:
        charge_hashing(dec, items)  # the cells may become the labels of an index
    for position, item in enumerate(items):
        flat[position] = item
    if exact is None:
        return array
    missing = type(getattr(exact, "na_object", ""))
    if exact.kind != "T" or not set(map(type, items)) <= {str, missing}:
        raise ValueError("an array of strings contains items that are not strings")
    return array.astype(exact)
